//! An in-memory store that lasts as long as its owner.

use super::{Change, Condition, Store, StoreError, free_name};
use crate::base::SortedMap;
use std::cell::RefCell;

#[derive(Debug, Default)]
pub struct Memory(RefCell<SortedMap<String, Vec<u8>>>);

impl Store for Memory {
    async fn get(&self, key: &str) -> Result<Option<Vec<u8>>, StoreError> {
        Ok(self.0.borrow().get(key).cloned())
    }

    async fn keys(&self) -> Result<Vec<String>, StoreError> {
        Ok(self.0.borrow().keys().cloned().collect())
    }

    async fn change(
        &self,
        condition: Option<Condition<'_>>,
        changes: Vec<Change>,
    ) -> Result<Option<Vec<String>>, StoreError> {
        let mut entries = self.0.borrow_mut();
        if condition.is_some_and(|c| !(c.allows)(entries.get(c.key).map(Vec::as_slice))) {
            return Ok(None);
        }
        let mut generated_keys = Vec::new();
        for change in changes {
            let (stem, bytes) = match change {
                Change::Put(key, bytes) => {
                    entries.insert(key, bytes);
                    continue;
                }
                Change::Remove(key) => {
                    entries.remove(&key);
                    continue;
                }
                Change::Add(stem, bytes) => (stem, bytes),
                Change::Move(key, stem) => match entries.remove(&key) {
                    Some(bytes) => (stem, bytes),
                    None => continue,
                },
            };
            let name = free_name(stem, |name| entries.contains_key(name));
            entries.insert(name.clone(), bytes);
            generated_keys.push(name);
        }
        Ok(Some(generated_keys))
    }
}
