//! Writes a SCORM 1.2 package for a learning management system (LMS).
//!
//! `xtask` includes this file to package the whole course, so it must use only `std`, `flate2`, and `markup`.

use crate::markup::escape_html;
use flate2::Compression;
use flate2::read::DeflateDecoder;
use flate2::write::DeflateEncoder;
use std::fmt::Write as _;
use std::io::{Read as _, Write as _};

pub const MANIFEST: &str = "imsmanifest.xml";

/// The file that the LMS opens, with the lesson in its query string.
pub const LESSON: &str = "lesson.html";

/// A page that links to the playlist. It's a package's first file, so that importing only has to read the start.
pub const PLAYLIST: &str = "playlist.html";

/// Escapes text for XML or HTML, and drops the characters that XML doesn't allow.
pub fn escaped(text: &str) -> String {
    escape_html(&text.replace(|c: char| c.is_control() || matches!(c, '\u{fffe}' | '\u{ffff}'), ""))
}

/// Returns the manifest that describes the package to the LMS. `page` names the single-file page, if it's included.
pub fn manifest(identifier: &str, title: &str, lessons: &[(String, String)], page: Option<&str>) -> String {
    let mut items = String::new();
    for (id, title) in lessons {
        // Writing to a `String` can't fail.
        let _ = writeln!(
            items,
            "      <item identifier=\"lesson-{id}\" identifierref=\"page\" parameters=\"?lesson={id}\">\n        \
             <title>{}</title>\n      </item>",
            escaped(title)
        );
    }
    format!(
        r#"<?xml version="1.0" encoding="UTF-8"?>
<manifest identifier="{identifier}" version="1.2"
    xmlns="http://www.imsproject.org/xsd/imscp_rootv1p1p2" xmlns:adlcp="http://www.adlnet.org/xsd/adlcp_rootv1p2">
  <metadata><schema>ADL SCORM</schema><schemaversion>1.2</schemaversion></metadata>
  <organizations default="course">
    <organization identifier="course">
      <title>{title}</title>
{items}    </organization>
  </organizations>
  <resources>
    <resource identifier="page" type="webcontent" adlcp:scormtype="sco" href="{LESSON}">
      <file href="{LESSON}"/>
      {page}
    </resource>
  </resources>
</manifest>
"#,
        title = escaped(title),
        page = page.map(|name| format!("<file href=\"{name}\"/>")).unwrap_or_default(),
    )
}

/// ZIP's checksum. `flate2` has it too, but with 16 kB of tables.
fn crc32(bytes: &[u8]) -> u32 {
    let shift = |sum: u32, _| if sum & 1 == 1 { sum >> 1 ^ 0xedb8_8320 } else { sum >> 1 };
    !bytes.iter().fold(u32::MAX, |sum, byte| (0..8).fold(sum ^ u32::from(*byte), shift))
}

/// Creates a ZIP archive, or returns `None` if it would be too large. All files get the same date, so the output is
/// reproducible.
pub fn zip(files: &[(&str, &[u8])]) -> Option<Vec<u8>> {
    /// January 1, 1980, in ZIP's date format.
    const DATE: u16 = 0x21;
    let (mut out, mut directory) = (Vec::new(), Vec::new());
    for (name, bytes) in files {
        let mut encoder = DeflateEncoder::new(Vec::new(), Compression::best());
        encoder.write_all(bytes).ok()?;
        let compressed = encoder.finish().ok()?;
        let lengths = [crc32(bytes), u32::try_from(compressed.len()).ok()?, u32::try_from(bytes.len()).ok()?];
        // Version 2.0, UTF-8 names, deflate compression, midnight.
        let mut header: Vec<u8> = [20, 0x800, 8, 0, DATE].into_iter().flat_map(u16::to_le_bytes).collect();
        header.extend(lengths.into_iter().flat_map(u32::to_le_bytes));
        header.extend(u16::try_from(name.len()).ok()?.to_le_bytes());
        header.extend([0, 0]);
        let offset = u32::try_from(out.len()).ok()?;
        for part in [b"PK\x03\x04".as_slice(), &header, name.as_bytes(), &compressed] {
            out.extend_from_slice(part);
        }
        // The central directory repeats the header and adds its offset. No comment, first disk, no attributes.
        for part in [b"PK\x01\x02\x14\x00".as_slice(), &header, &[0; 10], &offset.to_le_bytes(), name.as_bytes()] {
            directory.extend_from_slice(part);
        }
    }
    let (count, offset) =
        (u16::try_from(files.len()).ok()?.to_le_bytes(), u32::try_from(out.len()).ok()?.to_le_bytes());
    let size = u32::try_from(directory.len()).ok()?.to_le_bytes();
    for part in [&directory, b"PK\x05\x06\0\0\0\0".as_slice(), &count, &count, &size, &offset, &[0, 0]] {
        out.extend_from_slice(part);
    }
    Some(out)
}

/// Returns the [`PLAYLIST`] page from the start of a package that [`zip`] made, if it has one within `max_len` bytes.
pub fn playlist_page(zip: &[u8], max_len: u64) -> Option<String> {
    /// The length of a file's header, up to its name.
    const HEADER_LEN: usize = 30;

    let compressed =
        zip.get(HEADER_LEN..).filter(|_| zip.starts_with(b"PK\x03\x04"))?.strip_prefix(PLAYLIST.as_bytes())?;
    let mut page = String::new();
    DeflateDecoder::new(compressed).take(max_len).read_to_string(&mut page).ok()?;

    let checksum = crc32(page.as_bytes()).to_le_bytes();
    (zip[14..18] == checksum).then_some(page)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_intact_playlist_page_is_read() {
        let page = "<a href=\"?playlist=1.1\">Open</a>";
        let package = zip(&[(PLAYLIST, page.as_bytes()), (MANIFEST, b"<manifest/>")]).unwrap();
        assert_eq!(playlist_page(&package, 1_000).as_deref(), Some(page));
        assert_eq!(playlist_page(&package, 10), None);
        assert_eq!(playlist_page(&zip(&[(MANIFEST, page.as_bytes())]).unwrap(), 1_000), None);

        for index in 0..package.len() {
            for bit in 0..8 {
                let mut damaged = package.clone();
                damaged[index] ^= 1 << bit;
                assert!(playlist_page(&damaged, 1_000).is_none_or(|read| read == page));
            }
            assert!(playlist_page(&package[..index], 1_000).is_none_or(|read| read == page));
        }
    }

    #[test]
    fn the_manifest_lists_each_lesson() {
        let manifest = manifest("a", "Week\u{7} 1", &[("1.1".into(), "1.1 Is \"a < b\" & so on?".into())], None);
        assert!(manifest.contains("<title>Week 1</title>"), "{manifest}");
        assert!(manifest.contains("identifierref=\"page\" parameters=\"?lesson=1.1\""), "{manifest}");
        assert!(manifest.contains("<title>1.1 Is &quot;a &lt; b&quot; &amp; so on?</title>"), "{manifest}");
    }

    #[test]
    fn the_zip_contains_its_files() {
        let text = "a page ".repeat(100);
        let zip = zip(&[("a.html", text.as_bytes()), ("b", &[])]).unwrap();
        assert_eq!(crc32(b"123456789"), 0xcbf4_3926);
        let read_u32 = |offset: usize| u32::from_le_bytes(zip[offset..offset + 4].try_into().unwrap()) as usize;
        let end = zip.len() - 22;
        assert_eq!(
            (&zip[end..end + 4], zip[end + 10], read_u32(end + 12) + read_u32(end + 16)),
            (&b"PK\x05\x06"[..], 2, end)
        );
        let directory = read_u32(end + 16);
        assert_eq!(&zip[directory..directory + 4], b"PK\x01\x02");
        assert_eq!(&zip[directory + 46..directory + 52], b"a.html");
        let (compressed_len, uncompressed_len) = (read_u32(directory + 20), read_u32(directory + 24));
        let mut read = String::new();
        DeflateDecoder::new(&zip[36..36 + compressed_len]).read_to_string(&mut read).unwrap();
        assert_eq!((read.len(), read), (uncompressed_len, text));
    }
}
