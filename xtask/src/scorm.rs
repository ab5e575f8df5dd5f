//! Packages the course for a learning management system (LMS).
//!
//! The package is a SCORM 1.2 ZIP with the single-file page and one item per lesson. The LMS needs nothing else, and it
//! tracks each learner's progress.

use crate::one_file;
use crate::pack::Site;
use crate::prerender::{self, escaped};
use crate::project::Project;
use anyhow::Result;
use flate2::write::DeflateEncoder;
use flate2::{Compression, Crc};
use std::fmt::Write as _;
use std::io::Write as _;

pub const NAME: &str = "kafka-terrarium-scorm.zip";

/// The file that the LMS opens, with the lesson in its query string.
const LESSON: &str = "lesson.html";

/// Returns the package's files. `page` is the single-file page.
pub fn files(project: &Project, page: &[u8]) -> Result<Site> {
    let lessons: Vec<_> = prerender::lessons(project)?.into_iter().map(|it| (it.id, it.title)).collect();
    Ok(Site::from([
        ("imsmanifest.xml".to_owned(), manifest(&lessons).into_bytes()),
        (LESSON.to_owned(), include_bytes!("../../www/teach/scorm.html").to_vec()),
        (one_file::NAME.to_owned(), page.to_vec()),
    ]))
}

/// Returns the manifest that describes the package to the LMS.
fn manifest(lessons: &[(String, String)]) -> String {
    let mut items = String::new();
    for (id, title) in lessons {
        // Writing to a `String` can't fail.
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

/// Creates a ZIP archive. All files get the same date, so the output is reproducible.
pub fn zip(files: &Site) -> Result<Vec<u8>> {
    /// January 1, 1980, in ZIP's date format.
    const DATE: u16 = 0x21;
    let (mut out, mut directory) = (Vec::new(), Vec::new());
    for (name, bytes) in files {
        let mut packer = DeflateEncoder::new(Vec::new(), Compression::best());
        packer.write_all(bytes)?;
        let (packed, mut sum) = (packer.finish()?, Crc::new());
        sum.update(bytes);
        let lengths = [sum.sum(), u32::try_from(packed.len())?, u32::try_from(bytes.len())?];
        // Version 2.0, UTF-8 names, deflate compression, midnight.
        let mut about: Vec<u8> = [20, 0x800, 8, 0, DATE].into_iter().flat_map(u16::to_le_bytes).collect();
        about.extend(lengths.into_iter().flat_map(u32::to_le_bytes));
        about.extend(u16::try_from(name.len())?.to_le_bytes());
        about.extend([0, 0]);
        let at = u32::try_from(out.len())?;
        for part in [b"PK\x03\x04".as_slice(), &about, name.as_bytes(), &packed] {
            out.extend_from_slice(part);
        }
        // The central directory repeats the header and adds its offset. No comment, first disk, no attributes.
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
    fn the_manifest_lists_each_lesson() {
        let manifest = manifest(&[("1.1".into(), "Is \"a < b\" & so on?".into())]);
        assert!(manifest.contains("identifierref=\"page\" parameters=\"?lesson=1.1\""), "{manifest}");
        assert!(manifest.contains("<title>1.1 Is &quot;a &lt; b&quot; &amp; so on?</title>"), "{manifest}");
    }

    #[test]
    fn the_zip_contains_its_files() {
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
