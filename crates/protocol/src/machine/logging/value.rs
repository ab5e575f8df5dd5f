//! The values in a log event, which print the way Java prints them.

use crate::base::{Endpoint, TopicPartition, uuid_text};
use crate::wire::{ErrorCode, StrBytes};
use std::fmt;
use std::sync::Arc;
use uuid::Uuid;

#[derive(Clone, Debug)]
pub enum Value {
    Number(i64),
    Id(Uuid),
    Text(Arc<str>),
    /// A pattern, and a value for each `{}`.
    Pattern(&'static str, Arc<[Value]>),
    /// A separator, and the values that it joins.
    List(&'static str, Arc<[Value]>),
}

impl Value {
    #[inline(never)]
    pub fn of(pattern: &'static str, values: &[&dyn ToValue]) -> Self {
        debug_assert_eq!(pattern.matches("{}").count(), values.len(), "{pattern}");
        Self::Pattern(pattern, values.iter().map(|value| value.to_value()).collect())
    }

    pub fn list(separator: &'static str, values: impl IntoIterator<Item: ToValue>) -> Self {
        Self::join(separator, &mut values.into_iter().map(|value| value.to_value()))
    }

    #[inline(never)]
    fn join(separator: &'static str, values: &mut dyn Iterator<Item = Self>) -> Self {
        Self::List(separator, values.collect())
    }

    /// Kafka's `Node`.
    pub fn node(id: i32, endpoint: &Endpoint, rack: Option<&str>) -> Self {
        Self::of("{} (id: {} rack: {} isFenced: false)", &[endpoint, &id, &rack])
    }

    /// Java's `Optional`.
    pub fn optional(value: Option<impl ToValue>) -> Self {
        value.map_or_else(|| Self::of("Optional.empty", &[]), |value| Self::of("Optional[{}]", &[&value]))
    }

    /// Estimates the size in bytes, with the same result on every platform.
    pub fn estimated_size(&self) -> u64 {
        48 + match self {
            Self::Number(_) | Self::Id(_) => 0,
            Self::Text(text) => text.len() as u64,
            Self::Pattern(_, values) | Self::List(_, values) => values.iter().map(Self::estimated_size).sum(),
        }
    }
}

impl fmt::Display for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Number(number) => number.fmt(f),
            Self::Id(id) => f.write_str(&uuid_text(*id)),
            Self::Text(text) => f.write_str(text),
            Self::Pattern(pattern, values) => pattern.split("{}").enumerate().try_for_each(|(index, text)| {
                f.write_str(text)?;
                values.get(index).map_or(Ok(()), |value| value.fmt(f))
            }),
            Self::List(separator, values) => values.iter().enumerate().try_for_each(|(index, value)| {
                f.write_str(if index == 0 { "" } else { separator })?;
                value.fmt(f)
            }),
        }
    }
}

pub trait ToValue {
    fn to_value(&self) -> Value;
}

macro_rules! to_value {
    ($($type:ty: |$it:ident| $value:expr;)*) => {$(
        impl ToValue for $type {
            fn to_value(&self) -> Value {
                let $it = self;
                $value
            }
        }
    )*};
}

to_value! {
    Value: |it| it.clone();
    bool: |it| Value::of(if *it { "true" } else { "false" }, &[]);
    i16: |it| Value::Number((*it).into());
    i32: |it| Value::Number((*it).into());
    u32: |it| Value::Number((*it).into());
    i64: |it| Value::Number(*it);
    u64: |it| Value::Number(*it as i64);
    usize: |it| Value::Number(*it as i64);
    Uuid: |it| Value::Id(*it);
    str: |it| Value::Text(it.into());
    String: |it| it.as_str().to_value();
    StrBytes: |it| it.as_str().to_value();
    Arc<str>: |it| Value::Text(it.clone());
    ErrorCode: |it| Value::of(it.name(), &[]);
    TopicPartition: |it| Value::of("{}-{}", &[&it.topic, &it.partition]);
    Endpoint: |it| Value::of("{}:{}", &[&it.host, &i32::from(it.port)]);
    Vec<TopicPartition>: |it| Value::list(", ", it);
    // Brokers list replicas without spaces.
    Vec<i32>: |it| Value::list(",", it);
}

impl<T: ToValue + ?Sized> ToValue for &T {
    fn to_value(&self) -> Value {
        (**self).to_value()
    }
}

impl<T: ToValue> ToValue for Option<T> {
    fn to_value(&self) -> Value {
        self.as_ref().map_or_else(|| Value::of("null", &[]), T::to_value)
    }
}
