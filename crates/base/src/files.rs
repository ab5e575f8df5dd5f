//! The files of a world: what `> FILE` or a sink connector wrote, for `< FILE`, `cat`, tools and source connectors.

use super::OrdMap;
use std::sync::Arc;

/// How many bytes all files together may hold.
const ROOM: usize = 16 << 20;

/// Where nothing arrives and nothing is read.
const NOWHERE: &str = "/dev/null";

/// Files by their paths. Cloning is cheap.
#[derive(Clone, Debug, Default)]
pub struct Files(OrdMap<Arc<str>, Arc<String>>);

impl Files {
    /// A file's text, if it is there.
    pub fn read(&self, path: &str) -> Option<&str> {
        if path == NOWHERE { Some("") } else { self.0.get(plain(path)).map(|text| text.as_str()) }
    }

    /// Writes a file, or writes on at its end.
    ///
    /// # Errors
    /// What a shell says when it cannot.
    pub fn write(&mut self, path: &str, text: &str, appends: bool) -> Result<(), String> {
        if path == NOWHERE {
            return Ok(());
        }
        let path = plain(path);
        let replaced = self.0.get(path).filter(|_| !appends).map_or(0, |text| text.len());
        if self.0.values().map(|text| text.len()).sum::<usize>() - replaced + text.len() > ROOM {
            return Err(format!("{path}: No space left on device"));
        }
        match self.0.get_mut(path).filter(|_| appends) {
            Some(before) => Arc::make_mut(before).push_str(text),
            None => drop(self.0.insert(path.into(), Arc::new(text.to_owned()))),
        }
        Ok(())
    }

    /// The paths, in order.
    pub fn paths(&self) -> impl Iterator<Item = &str> {
        self.0.keys().map(|path| &**path)
    }

    /// The files that words name, as `FILE`, `--option=FILE` or curl's `@FILE`, each under the name that the word has for it.
    pub fn named_by(&self, words: &[String]) -> Vec<(String, String)> {
        let names = words.iter().flat_map(|word| {
            let behind = |sign: char| word.split_once(sign).map(|(_, value)| value);
            [Some(word.as_str()), behind('='), behind('@')]
        });
        names.flatten().filter_map(|name| Some((name.to_owned(), self.read(name)?.to_owned()))).collect()
    }
}

/// A path without what changes nothing.
fn plain(path: &str) -> &str {
    path.trim_start_matches("./")
}
