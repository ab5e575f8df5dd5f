//! The simulated file system. `> FILE` and sink connectors write to it, and `< FILE`, `cat`, tools, and source
//! connectors read from it.

use super::OrdMap;
use std::sync::Arc;

/// The maximum total size of all files, in bytes.
const MAX_TOTAL_BYTES: usize = 16 << 20;

/// Discards writes and reads as empty.
const DEV_NULL: &str = "/dev/null";

/// File contents by path. Cheap to clone.
#[derive(Clone, Debug, Default)]
pub struct Files(OrdMap<Arc<str>, Arc<String>>);

impl Files {
    /// Returns a file's contents, or `None` if it doesn't exist.
    pub fn read(&self, path: &str) -> Option<&str> {
        if path == DEV_NULL { Some("") } else { self.0.get(normalize_path(path)).map(|text| text.as_str()) }
    }

    /// Overwrites a file or appends to it.
    ///
    /// # Errors
    /// Returns the shell's error message if the file system is full.
    pub fn write(&mut self, path: &str, text: &str, appends: bool) -> Result<(), String> {
        if path == DEV_NULL {
            return Ok(());
        }
        let path = normalize_path(path);
        let replaced_len = self.0.get(path).filter(|_| !appends).map_or(0, |text| text.len());
        if self.0.values().map(|text| text.len()).sum::<usize>() - replaced_len + text.len() > MAX_TOTAL_BYTES {
            return Err(format!("{path}: No space left on device"));
        }
        match self.0.get_mut(path).filter(|_| appends) {
            Some(contents) => Arc::make_mut(contents).push_str(text),
            None => {
                self.0.insert(path.into(), Arc::new(text.to_owned()));
            }
        }
        Ok(())
    }

    /// Returns all paths, sorted.
    pub fn paths(&self) -> impl Iterator<Item = &str> {
        self.0.keys().map(|path| &**path)
    }

    /// Returns the name and contents of each file that `words` mention as `FILE`, `--option=FILE`, or curl's `@FILE`.
    /// Names are spelled as they are in `words`.
    pub fn named_by(&self, words: &[String]) -> Vec<(String, String)> {
        let names = words.iter().flat_map(|word| {
            let text_after = |separator: char| word.split_once(separator).map(|(_, value)| value);
            [Some(word.as_str()), text_after('='), text_after('@')]
        });
        names.flatten().filter_map(|name| Some((name.to_owned(), self.read(name)?.to_owned()))).collect()
    }
}

/// Strips any leading `./`.
fn normalize_path(path: &str) -> &str {
    path.trim_start_matches("./")
}
