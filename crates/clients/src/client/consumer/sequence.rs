//! What a consumer gave its application, in order, for whoever asks. It is kept as long as it is short: whoever compares
//! the order of records looks at few.

use super::application::InHand;
use crate::base::Vector;
use crate::wire::records::Record;
use std::sync::Arc;

/// How many bytes a sequence may take.
const ROOM: usize = 1 << 20;
/// What a value takes besides its text.
const EACH: usize = 32;

/// The values of records in the order in which a consumer got them; none once they are too many.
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
    /// Whether it still wants to know what is in records.
    pub(super) fn is_kept(&self) -> bool {
        self.values.is_some()
    }

    /// The values; none where they were too many.
    pub(super) fn values(&self) -> Option<&Vector<Option<Arc<str>>>> {
        self.values.as_ref()
    }

    /// The application gets records.
    pub(super) fn take(&mut self, records: &[InHand]) {
        let Some(values) = &mut self.values else { return };
        for InHand { record, .. } in records {
            let text =
                |record: &Arc<Record>| record.value.as_ref().map(|it| String::from_utf8_lossy(it).as_ref().into());
            let value: Option<Arc<str>> = record.as_ref().and_then(text);
            self.size += EACH + value.as_ref().map_or(0, |text| text.len());
            values.push_back(value);
        }
        if self.size > ROOM {
            self.values = None;
        }
    }
}
