//! The files of a script: what `> FILE` wrote, for `< FILE`, `cat` and the options of tools that name a file.

use crate::base::OrdMap;
use std::sync::Arc;

/// How many bytes all files together may hold.
const ROOM: usize = 16 << 20;

/// Where nothing arrives and nothing is read.
const NOWHERE: &str = "/dev/null";

/// Files by their paths. Cloning is cheap.
#[derive(Clone, Debug, Default)]
pub(super) struct Files(OrdMap<Arc<str>, Arc<str>>);

impl Files {
    /// A file's text, if it is there.
    pub(super) fn read(&self, path: &str) -> Option<&str> {
        if path == NOWHERE { Some("") } else { self.0.get(plain(path)).map(|text| &**text) }
    }

    /// Writes a file, or writes on at its end.
    ///
    /// # Errors
    /// What a shell says when it cannot.
    pub(super) fn write(&mut self, path: &str, text: &str, appends: bool) -> Result<(), String> {
        if path == NOWHERE {
            return Ok(());
        }
        let path = plain(path);
        let before = self.0.get(path).map_or("", |text| &**text);
        let others = self.0.values().map(|text| text.len()).sum::<usize>() - before.len();
        let text = if appends { format!("{before}{text}") } else { text.to_owned() };
        if others + text.len() > ROOM {
            return Err(format!("{path}: No space left on device"));
        }
        self.0.insert(path.into(), text.into());
        Ok(())
    }

    /// The paths, in order.
    pub(super) fn paths(&self) -> impl Iterator<Item = &str> {
        self.0.keys().map(|path| &**path)
    }

    /// The files that words name, as `FILE`, `--option=FILE` or curl's `@FILE`, each under the name that the word has for it.
    pub(super) fn named_by(&self, words: &[String]) -> Vec<(String, String)> {
        let names = words.iter().flat_map(|word| {
            let behind = |sign: char| word.split_once(sign).map(|(_, value)| value);
            [Some(word.as_str()), behind('='), behind('@')]
        });
        names.flatten().filter_map(|name| Some((name.to_owned(), self.0.get(plain(name))?.to_string()))).collect()
    }
}

/// A path without what changes nothing.
fn plain(path: &str) -> &str {
    path.trim_start_matches("./")
}
