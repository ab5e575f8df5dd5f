//! Reads the numbers and lengths in a frame, for both the codec and the inspector.

use super::message::FrameError;
use std::ops::Range;

/// A position in a frame.
pub(super) struct Cursor<B> {
    pub(super) frame: B,
    pub(super) position: usize,
}

impl<B: AsRef<[u8]>> Cursor<B> {
    /// Returns the number of unread bytes.
    pub(super) fn unread(&self) -> usize {
        self.frame.as_ref().len() - self.position
    }

    /// Moves past `length` bytes and returns their range.
    pub(super) fn skip(&mut self, length: usize) -> Result<Range<usize>, FrameError> {
        if length > self.unread() {
            return Err(self.malformed("the frame ends too early"));
        }
        let start = self.position;
        self.position += length;
        Ok(start..self.position)
    }

    pub(super) fn take(&mut self, length: usize) -> Result<&[u8], FrameError> {
        let range = self.skip(length)?;
        Ok(&self.frame.as_ref()[range])
    }

    /// Reads a signed big-endian integer of `width` bytes.
    pub(super) fn int(&mut self, width: usize) -> Result<i64, FrameError> {
        let bytes = self.take(width)?;
        let sign = if bytes[0] & 0x80 != 0 { -1 } else { 0 };
        Ok(bytes.iter().fold(sign, |value, byte| value << 8 | i64::from(*byte)))
    }

    pub(super) fn unsigned_varint(&mut self) -> Result<u32, FrameError> {
        let mut value = 0u32;
        for shift in (0..35).step_by(7) {
            let byte = self.take(1)?[0];
            value |= u32::from(byte & 0x7f).wrapping_shl(shift);
            if byte & 0x80 == 0 {
                return Ok(value);
            }
        }
        Err(self.malformed("a number is too long"))
    }

    /// Reads a length, or `None` for null. The compact form stores the length plus one, with 0 for null. The
    /// `width`-byte form uses a negative number for null.
    pub(super) fn length(&mut self, width: usize, compact: bool) -> Result<Option<usize>, FrameError> {
        let length = if compact { i64::from(self.unsigned_varint()?) - 1 } else { self.int(width)? };
        Ok(usize::try_from(length).ok())
    }

    /// Builds an error at the current position. The wording is frozen, because a rejected frame's error goes into the
    /// trace hash.
    pub(super) fn malformed(&self, reason: &str) -> FrameError {
        FrameError::Malformed(format!("{reason}, at byte {}", self.position))
    }
}
