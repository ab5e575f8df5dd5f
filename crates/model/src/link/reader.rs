//! A postcard decoder for the page, where postcard's own would take twice as much code.
//!
//! Derived `Deserialize` code checks for an error after each field, and drops the earlier fields if there is one. This
//! decoder's error type has no values, so the compiler removes all of that. Instead, invalid input sets a flag, and
//! everything after it reads as zero, `None`, empty, or the first variant. The result is then discarded.

use serde::de::value::U32Deserializer;
use serde::de::{self, DeserializeOwned, DeserializeSeed, Visitor};
use std::fmt;

/// Like [`super::decode`], but generates less code. `T` must be plain data, such as [`super::ToPage`].
///
/// # Panics
/// Panics if a type in `T` rejects a well-formed value, as `NonZeroU32` and `Uuid` can.
pub fn decode_plain<T: DeserializeOwned>(bytes: &[u8]) -> Option<T> {
    let mut reader = Reader { rest: bytes, has_failed: false };
    let Ok(value) = T::deserialize(&mut reader);
    (!reader.has_failed).then_some(value)
}

#[derive(Debug)]
enum Never {}

impl fmt::Display for Never {
    fn fmt(&self, _: &mut fmt::Formatter<'_>) -> fmt::Result {
        match *self {}
    }
}

impl std::error::Error for Never {}

impl de::Error for Never {
    fn custom<T: fmt::Display>(_: T) -> Self {
        not_plain()
    }
}

fn not_plain() -> ! {
    panic!("cannot decode a message: it contains a type that isn't plain data")
}

struct Reader<'de> {
    rest: &'de [u8],
    has_failed: bool,
}

/// Defines methods that read a variable-length integer.
macro_rules! varints {
    ($($type:ident)+) => {$(
        #[inline(never)]
        fn $type(&mut self) -> $type {
            let mut value = 0;
            for shift in (0..$type::BITS).step_by(7) {
                let byte = self.u8();
                let bits = $type::from(byte & 0x7f);
                if bits.leading_zeros() < shift {
                    break;
                }
                value |= bits << shift;
                if byte < 0x80 {
                    return value;
                }
            }
            self.fail()
        }
    )+};
}

impl<'de> Reader<'de> {
    varints!(u16 u32 u64 u128);

    /// Marks the input as invalid, and returns a placeholder.
    fn fail<T: Default>(&mut self) -> T {
        (self.rest, self.has_failed) = (&[], true);
        T::default()
    }

    fn take(&mut self, count: usize) -> &'de [u8] {
        self.rest.split_off(..count).unwrap_or_else(|| self.fail())
    }

    fn u8(&mut self) -> u8 {
        self.rest.split_off_first().copied().unwrap_or_else(|| self.fail())
    }

    #[inline(never)]
    fn bool(&mut self) -> bool {
        match self.u8() {
            byte @ (0 | 1) => byte == 1,
            _ => self.fail(),
        }
    }

    fn length(&mut self) -> usize {
        self.u32() as usize
    }

    fn bytes(&mut self) -> &'de [u8] {
        let length = self.length();
        self.take(length)
    }

    #[inline(never)]
    fn str(&mut self) -> &'de str {
        str::from_utf8(self.bytes()).unwrap_or_else(|_| self.fail())
    }

    /// Reads the index of one of `count` variants.
    #[inline(never)]
    fn variant(&mut self, count: usize) -> u32 {
        let index = self.u32();
        if (index as usize) < count { index } else { self.fail() }
    }
}

/// Defines `Deserializer` methods that read one value and pass it to the visitor.
macro_rules! scalars {
    ($($method:ident => $visit:ident(|$reader:ident| $value:expr);)+) => {$(
        fn $method<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Never> {
            let $reader = self;
            visitor.$visit($value)
        }
    )+};
}

/// Decodes a signed integer, which postcard stores with the sign in the lowest bit.
macro_rules! zigzag {
    ($unsigned:expr) => {{
        let unsigned = $unsigned;
        (unsigned >> 1).cast_signed() ^ -(unsigned & 1).cast_signed()
    }};
}

impl<'de> de::Deserializer<'de> for &mut Reader<'de> {
    type Error = Never;

    scalars! {
        deserialize_bool => visit_bool(|it| it.bool());
        deserialize_u8 => visit_u8(|it| it.u8());
        deserialize_u16 => visit_u16(|it| it.u16());
        deserialize_u32 => visit_u32(|it| it.u32());
        deserialize_u128 => visit_u128(|it| it.u128());
        deserialize_i8 => visit_i8(|it| it.u8().cast_signed());
        deserialize_i16 => visit_i16(|it| zigzag!(it.u16()));
        deserialize_i32 => visit_i32(|it| zigzag!(it.u32()));
        deserialize_i64 => visit_i64(|it| zigzag!(it.u64()));
        deserialize_i128 => visit_i128(|it| zigzag!(it.u128()));
        deserialize_f32 => visit_f32(|it| it.take(4).try_into().map_or(0.0, f32::from_le_bytes));
        deserialize_f64 => visit_f64(|it| it.take(8).try_into().map_or(0.0, f64::from_le_bytes));
        deserialize_char => visit_char(|it| it.str().parse().unwrap_or_else(|_| it.fail()));
        deserialize_str => visit_borrowed_str(|it| it.str());
        deserialize_string => visit_borrowed_str(|it| it.str());
        deserialize_bytes => visit_borrowed_bytes(|it| it.bytes());
        deserialize_byte_buf => visit_borrowed_bytes(|it| it.bytes());
        deserialize_seq => visit_seq(|it| Items { left: it.length(), reader: it });
        deserialize_map => visit_map(|it| Items { left: it.length(), reader: it });
    }

    fn deserialize_u64<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Never> {
        // A `usize` comes here too. In wasm it has 32 bits, and its visitor would reject a larger number.
        if size_of::<V::Value>() == size_of::<u32>() {
            visitor.visit_u32(self.u32())
        } else {
            visitor.visit_u64(self.u64())
        }
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Never> {
        if self.bool() { visitor.visit_some(self) } else { visitor.visit_none() }
    }

    fn deserialize_unit<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Never> {
        visitor.visit_unit()
    }

    fn deserialize_unit_struct<V: Visitor<'de>>(self, _: &str, visitor: V) -> Result<V::Value, Never> {
        visitor.visit_unit()
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(self, _: &str, visitor: V) -> Result<V::Value, Never> {
        visitor.visit_newtype_struct(self)
    }

    fn deserialize_tuple<V: Visitor<'de>>(self, _: usize, visitor: V) -> Result<V::Value, Never> {
        visitor.visit_seq(Fields(self))
    }

    fn deserialize_tuple_struct<V: Visitor<'de>>(self, _: &str, _: usize, visitor: V) -> Result<V::Value, Never> {
        visitor.visit_seq(Fields(self))
    }

    fn deserialize_struct<V: Visitor<'de>>(self, _: &str, _: &[&str], visitor: V) -> Result<V::Value, Never> {
        visitor.visit_seq(Fields(self))
    }

    fn deserialize_enum<V: Visitor<'de>>(self, _: &str, variants: &[&str], visitor: V) -> Result<V::Value, Never> {
        visitor.visit_enum(Variant { index: self.variant(variants.len()), reader: self })
    }

    // Postcard data doesn't describe itself, so postcard doesn't support these either.
    fn deserialize_any<V: Visitor<'de>>(self, _: V) -> Result<V::Value, Never> {
        not_plain()
    }

    serde::forward_to_deserialize_any!(identifier ignored_any);

    fn is_human_readable(&self) -> bool {
        false
    }
}

/// The fields of a struct or a tuple. Their visitor knows how many there are.
struct Fields<'a, 'de>(&'a mut Reader<'de>);

// Inlining lets the compiler see that a field is never missing.
impl<'de> de::SeqAccess<'de> for Fields<'_, 'de> {
    type Error = Never;

    #[inline(always)]
    fn next_element_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<Option<S::Value>, Never> {
        seed.deserialize(&mut *self.0).map(Some)
    }

    #[inline(always)]
    fn next_element<T: de::Deserialize<'de>>(&mut self) -> Result<Option<T>, Never> {
        let Ok(value) = T::deserialize(&mut *self.0);
        Ok(Some(value))
    }
}

/// The rest of a sequence or a map.
struct Items<'a, 'de> {
    reader: &'a mut Reader<'de>,
    left: usize,
}

impl Items<'_, '_> {
    /// Counts off one item, and returns whether there was one.
    #[inline(never)]
    fn advance(&mut self) -> bool {
        let has_item = self.left > 0 && !self.reader.has_failed;
        self.left -= usize::from(has_item);
        has_item
    }
}

impl<'de> de::SeqAccess<'de> for Items<'_, 'de> {
    type Error = Never;

    #[inline(always)]
    fn next_element_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<Option<S::Value>, Never> {
        if self.advance() { seed.deserialize(&mut *self.reader).map(Some) } else { Ok(None) }
    }

    fn size_hint(&self) -> Option<usize> {
        Some(self.left.min(self.reader.rest.len()))
    }
}

impl<'de> de::MapAccess<'de> for Items<'_, 'de> {
    type Error = Never;

    #[inline(always)]
    fn next_key_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<Option<S::Value>, Never> {
        de::SeqAccess::next_element_seed(self, seed)
    }

    fn next_value_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<S::Value, Never> {
        seed.deserialize(&mut *self.reader)
    }
}

/// An enum whose variant index has been read.
struct Variant<'a, 'de> {
    reader: &'a mut Reader<'de>,
    index: u32,
}

impl<'de> de::EnumAccess<'de> for Variant<'_, 'de> {
    type Error = Never;
    type Variant = Self;

    #[inline(always)]
    fn variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Result<(S::Value, Self), Never> {
        let Ok(variant) = seed.deserialize(U32Deserializer::<Never>::new(self.index));
        Ok((variant, self))
    }
}

impl<'de> de::VariantAccess<'de> for Variant<'_, 'de> {
    type Error = Never;

    fn unit_variant(self) -> Result<(), Never> {
        Ok(())
    }

    fn newtype_variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Result<S::Value, Never> {
        seed.deserialize(self.reader)
    }

    fn tuple_variant<V: Visitor<'de>>(self, _: usize, visitor: V) -> Result<V::Value, Never> {
        visitor.visit_seq(Fields(self.reader))
    }

    fn struct_variant<V: Visitor<'de>>(self, _: &[&str], visitor: V) -> Result<V::Value, Never> {
        visitor.visit_seq(Fields(self.reader))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::Rng;
    use crate::link::{ToPage, decode, encode};
    use crate::scene::{Scene, fixture};
    use serde::Serialize;

    /// Asserts that postcard decodes the same value or fails too, and returns whether the bytes were valid. Compares
    /// the encodings, because NaN isn't equal to itself.
    fn matches_postcard<T: DeserializeOwned + Serialize>(bytes: &[u8]) -> bool {
        let [ours, theirs] = [decode_plain::<T>(bytes), decode::<T>(bytes)].map(|value| value.as_ref().map(encode));
        assert_eq!(ours, theirs, "{bytes:?}");
        ours.is_some()
    }

    #[test]
    fn decodes_the_extremes_of_each_type() {
        let unsigned = (u8::MAX, u16::MAX, u32::MAX, u64::MAX, u128::MAX, usize::MAX);
        let lowest = (i8::MIN, i16::MIN, i32::MIN, i64::MIN, i128::MIN, f32::MIN);
        let highest = (i8::MAX, i16::MAX, i32::MAX, i64::MAX, i128::MAX, f64::MAX);
        let all = (unsigned, lowest, highest, 'é', (), [Some(true), None], vec![Ok(-1), Err("no".to_owned())]);
        assert_eq!(decode_plain(&encode(&all)), Some(all));
    }

    #[test]
    fn rejects_a_number_that_overflows() {
        assert_eq!(decode_plain::<u16>(&encode(&(1_u32 << 16))), None);
        assert_eq!(decode_plain::<u32>(&encode(&(1_u64 << 32))), None);
        assert_eq!(decode_plain::<u64>(&encode(&(1_u128 << 64))), None);
        assert_eq!(decode_plain::<Vec<u8>>(&encode(&u32::MAX)), None);
    }

    /// This also checks that every message is plain data, so that one from another version can't panic the page.
    #[test]
    fn matches_postcard_on_random_messages() {
        let mut rng = Rng::stream(1, "messages");
        let mut valid = 0;
        for _ in 0..20_000 {
            // Small bytes are valid in most places, so they reach the deeply nested types.
            let mut bytes = vec![rng.below(50) as u8];
            let rarity = 2 << rng.below(7);
            for _ in 0..rng.below(300) {
                let bound = if rng.below(rarity) == 0 { [4, 16, 256][rng.below(3) as usize] } else { 2 };
                bytes.push(rng.below(bound) as u8);
            }
            valid += usize::from(matches_postcard::<ToPage>(&bytes));
        }
        assert!((2_000..18_000).contains(&valid), "{valid}");
    }

    #[test]
    fn matches_postcard_on_damaged_scenes() {
        let bytes = encode(&fixture::scene(&[("orders", 3)], &["a"], &["b"]));
        assert!(matches_postcard::<Scene>(&bytes));
        let mut rng = Rng::stream(1, "scenes");
        for _ in 0..500 {
            let (mut damaged, at) = (bytes.clone(), rng.below(bytes.len() as u64) as usize);
            assert!(!matches_postcard::<Scene>(&bytes[..at]));
            damaged[at] = rng.below(256) as u8;
            matches_postcard::<Scene>(&damaged);
        }
    }
}
