//! Formats bytes the way Kafka's deserializers do (`org.apache.kafka.common.serialization`).

use crate::client::admin::Throwable;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Deserializer {
    /// Leaves the bytes as they are. Used for strings, or if there's no deserializer.
    Text,
    Boolean,
    Short,
    Integer,
    Long,
    Float,
    Double,
    Uuid,
}

const ALL: [(&str, Deserializer); 11] = [
    ("String", Deserializer::Text),
    ("ByteArray", Deserializer::Text),
    ("ByteBuffer", Deserializer::Text),
    ("Bytes", Deserializer::Text),
    ("Boolean", Deserializer::Boolean),
    ("Short", Deserializer::Short),
    ("Integer", Deserializer::Integer),
    ("Long", Deserializer::Long),
    ("Float", Deserializer::Float),
    ("Double", Deserializer::Double),
    ("UUID", Deserializer::Uuid),
];

impl Deserializer {
    /// Returns the deserializer for a class name, or `None` if the class is unknown.
    pub(super) fn for_class(class: &str) -> Option<Self> {
        let name = class.strip_prefix("org.apache.kafka.common.serialization.")?.strip_suffix("Deserializer")?;
        ALL.iter().find(|(known, _)| *known == name).map(|(_, deserializer)| *deserializer)
    }

    /// Deserializes `bytes` and formats the value as Java would.
    ///
    /// # Errors
    /// Fails if the length is wrong for the type.
    pub(super) fn deserialize(self, bytes: &[u8]) -> Result<String, Throwable> {
        let size_error = |name: &str, size_error: usize| {
            let message = format!("Size of data received by {name} is not {size_error}");
            Throwable::new("org.apache.kafka.common.errors.SerializationException", message)
        };
        Ok(match self {
            Self::Text | Self::Uuid => String::from_utf8_lossy(bytes).into_owned(),
            Self::Boolean => match bytes {
                [byte] => (*byte != 0).to_string(),
                _ => return Err(size_error("BooleanDeserializer", 1)),
            },
            Self::Short => {
                i16::from_be_bytes(bytes.try_into().map_err(|_| size_error("ShortDeserializer", 2))?).to_string()
            }
            Self::Integer => {
                i32::from_be_bytes(bytes.try_into().map_err(|_| size_error("IntegerDeserializer", 4))?).to_string()
            }
            Self::Long => {
                i64::from_be_bytes(bytes.try_into().map_err(|_| size_error("LongDeserializer", 8))?).to_string()
            }
            Self::Float => {
                let number = f32::from_be_bytes(bytes.try_into().map_err(|_| size_error("Deserializer", 4))?);
                to_java_float(format!("{number:?}"))
            }
            Self::Double => {
                let number = f64::from_be_bytes(bytes.try_into().map_err(|_| size_error("Deserializer", 8))?);
                to_java_float(format!("{number:?}"))
            }
        })
    }
}

fn to_java_float(number: String) -> String {
    match number.split_once('e') {
        Some((digits, power)) if digits.contains('.') => format!("{digits}E{power}"),
        Some((digits, power)) => format!("{digits}.0E{power}"),
        None => number.replace("inf", "Infinity"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn formats_numbers_like_java() {
        let text = |class: &str, bytes: &[u8]| {
            let class = format!("org.apache.kafka.common.serialization.{class}Deserializer");
            Deserializer::for_class(&class)
                .expect("Kafka has it")
                .deserialize(bytes)
                .map_err(|thrown| thrown.message().to_owned())
        };
        assert_eq!(text("Long", &300_i64.to_be_bytes()), Ok("300".into()));
        assert_eq!(text("Double", &2.0_f64.to_be_bytes()), Ok("2.0".into()));
        assert_eq!(text("Integer", b"null"), Ok("1853189228".into()));
        assert_eq!(text("Long", b"hello"), Err("Size of data received by LongDeserializer is not 8".into()));
        assert_eq!(Deserializer::for_class("Banana"), None);
    }
}
