//! Records the values that a consumer delivered, in order.
//!
//! The list is dropped once it gets too large, because ordering checks only look at a few records.

use super::application::PolledRecord;
use crate::base::Vector;
use crate::wire::records::Record;
use std::sync::Arc;

/// The maximum size of a sequence, in bytes.
const MAX_BYTES: usize = 1 << 20;
/// The overhead per value, in bytes.
const BYTES_PER_VALUE: usize = 32;

/// Record values in delivery order, or `None` once there are too many.
#[derive(Clone, Debug)]
pub(super) struct Sequence {
    values: Option<Vector<Option<Arc<str>>>>,
    size: usize,
}

impl Default for Sequence {
    fn default() -> Self {
        Self { values: Some(Vector::new()), size: 0 }
    }
}

impl Sequence {
    pub(super) fn is_recording(&self) -> bool {
        self.values.is_some()
    }

    /// Returns the values, or `None` if there were too many.
    pub(super) fn values(&self) -> Option<&Vector<Option<Arc<str>>>> {
        self.values.as_ref()
    }

    /// Appends the records that were delivered to the application.
    pub(super) fn append(&mut self, records: &[PolledRecord]) {
        let Some(values) = &mut self.values else { return };
        for PolledRecord { record, .. } in records {
            let text =
                |record: &Arc<Record>| record.value.as_ref().map(|it| String::from_utf8_lossy(it).as_ref().into());
            let value: Option<Arc<str>> = record.as_ref().and_then(text);
            self.size += BYTES_PER_VALUE + value.as_ref().map_or(0, |text| text.len());
            values.push_back(value);
        }
        if self.size > MAX_BYTES {
            self.values = None;
        }
    }
}
