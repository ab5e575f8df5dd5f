//! The course as a package for a learning platform: a ZIP by SCORM 1.2, with the page that is one file, and an entry for each
//! lesson. The platform needs to know nothing else, and keeps who has done what.

use crate::one_file;
use crate::pack::Site;
use crate::prerender::{self, escaped};
use crate::project::Project;
use anyhow::Result;
use flate2::write::DeflateEncoder;
use flate2::{Compression, Crc};
use std::fmt::Write as _;
use std::io::Write as _;

/// The package's name.
pub const NAME: &str = "kafka-terrarium-scorm.zip";

/// What the platform opens, with the lesson behind its address.
const LESSON: &str = "lesson.html";

/// The files of the package; `page` is the page that is one file.
pub fn files(project: &Project, page: &[u8]) -> Result<Site> {
    let lessons: Vec<_> = prerender::lessons(project)?.into_iter().map(|it| (it.id, it.title)).collect();
    Ok(Site::from([
        ("imsmanifest.xml".to_owned(), manifest(&lessons).into_bytes()),
        (LESSON.to_owned(), include_bytes!("scorm.html").to_vec()),
        (one_file::NAME.to_owned(), page.to_vec()),
    ]))
}

/// What tells a platform what is in the package.
fn manifest(lessons: &[(String, String)]) -> String {
    let mut items = String::new();
    for (id, title) in lessons {
        // Text takes text.
        let _ = writeln!(
            items,
            "      <item identifier=\"lesson-{id}\" identifierref=\"page\" parameters=\"?lesson={id}\">\n        \
             <title>{id} {}</title>\n      </item>",
            escaped(title)
        );
    }
    format!(
        r#"<?xml version="1.0" encoding="UTF-8"?>
<manifest identifier="kafka-terrarium" version="1.2"
    xmlns="http://www.imsproject.org/xsd/imscp_rootv1p1p2" xmlns:adlcp="http://www.adlnet.org/xsd/adlcp_rootv1p2">
  <metadata><schema>ADL SCORM</schema><schemaversion>1.2</schemaversion></metadata>
  <organizations default="course">
    <organization identifier="course">
      <title>Learn Apache Kafka by breaking it</title>
{items}    </organization>
  </organizations>
  <resources>
    <resource identifier="page" type="webcontent" adlcp:scormtype="sco" href="{LESSON}">
      <file href="{LESSON}"/>
      <file href="{page}"/>
    </resource>
  </resources>
</manifest>
"#,
        page = one_file::NAME
    )
}

/// Files as a ZIP. Each has the same date, so that the same files make the same bytes.
pub fn zip(files: &Site) -> Result<Vec<u8>> {
    /// The first of January 1980, as ZIP counts.
    const DATE: u16 = 0x21;
    let (mut out, mut directory) = (Vec::new(), Vec::new());
    for (name, bytes) in files {
        let mut packer = DeflateEncoder::new(Vec::new(), Compression::best());
        packer.write_all(bytes)?;
        let (packed, mut sum) = (packer.finish()?, Crc::new());
        sum.update(bytes);
        let lengths = [sum.sum(), u32::try_from(packed.len())?, u32::try_from(bytes.len())?];
        // Version 2.0, names in UTF-8, deflated, midnight.
        let mut about: Vec<u8> = [20, 0x800, 8, 0, DATE].into_iter().flat_map(u16::to_le_bytes).collect();
        about.extend(lengths.into_iter().flat_map(u32::to_le_bytes));
        about.extend(u16::try_from(name.len())?.to_le_bytes());
        about.extend([0, 0]);
        let at = u32::try_from(out.len())?;
        for part in [b"PK\x03\x04".as_slice(), &about, name.as_bytes(), &packed] {
            out.extend_from_slice(part);
        }
        // The same once more at the end, with where it is: no comment, first disk, no attributes.
        for part in [b"PK\x01\x02\x14\x00".as_slice(), &about, &[0; 10], &at.to_le_bytes(), name.as_bytes()] {
            directory.extend_from_slice(part);
        }
    }
    let (count, at) = (u16::try_from(files.len())?.to_le_bytes(), u32::try_from(out.len())?.to_le_bytes());
    let size = u32::try_from(directory.len())?.to_le_bytes();
    for part in [&directory, b"PK\x05\x06\0\0\0\0".as_slice(), &count, &count, &size, &at, &[0, 0]] {
        out.extend_from_slice(part);
    }
    Ok(out)
}

#[cfg(test)]
mod tests {
    use super::*;
    use flate2::read::DeflateDecoder;
    use std::io::Read as _;

    #[test]
    fn a_platform_finds_each_lesson() {
        let manifest = manifest(&[("1.1".into(), "Is \"a < b\" & so on?".into())]);
        assert!(manifest.contains("identifierref=\"page\" parameters=\"?lesson=1.1\""), "{manifest}");
        assert!(manifest.contains("<title>1.1 Is &quot;a &lt; b&quot; &amp; so on?</title>"), "{manifest}");
    }

    #[test]
    fn a_zip_holds_its_files() {
        let text = "a page ".repeat(100);
        let files = Site::from([("a.html".to_owned(), text.clone().into_bytes()), ("b".to_owned(), Vec::new())]);
        let zip = zip(&files).unwrap();
        let number = |at: usize| u32::from_le_bytes(zip[at..at + 4].try_into().unwrap()) as usize;
        let end = zip.len() - 22;
        assert_eq!(
            (&zip[end..end + 4], zip[end + 10], number(end + 12) + number(end + 16)),
            (&b"PK\x05\x06"[..], 2, end)
        );
        let directory = number(end + 16);
        assert_eq!(&zip[directory..directory + 4], b"PK\x01\x02");
        assert_eq!(&zip[directory + 46..directory + 52], b"a.html");
        let (packed, whole) = (number(directory + 20), number(directory + 24));
        let mut read = String::new();
        DeflateDecoder::new(&zip[36..36 + packed]).read_to_string(&mut read).unwrap();
        assert_eq!((read.len(), read), (whole, text));
    }
}
