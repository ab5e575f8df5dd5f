//! The files that a tool's arguments name.

use crate::base::Files;

impl Files {
    /// The files that words name, as `FILE`, `--option=FILE` or curl's `@FILE`, each under the name that the word has for it.
    pub(super) fn named_by(&self, words: &[String]) -> Vec<(String, String)> {
        let names = words.iter().flat_map(|word| {
            let behind = |sign: char| word.split_once(sign).map(|(_, value)| value);
            [Some(word.as_str()), behind('='), behind('@')]
        });
        names.flatten().filter_map(|name| Some((name.to_owned(), self.read(name)?.to_owned()))).collect()
    }
}
