//! Implements Confluent's `kafka-avro-console-producer` and `kafka-avro-console-consumer`. They're Kafka's console
//! tools, with Avro JSON on the console and Avro binary in the topic.
//!
//! Confluent's scripts pass their own line reader or formatter to Kafka's tools. We give the tool's producer or
//! consumer an Avro serializer or deserializer instead.

use super::{Properties, get_property, is_enabled, set_property};
use crate::client::AVRO_DESERIALIZER;
use crate::client::admin::Throwable;
use crate::tools::files::Files;

/// The exception that serializers and deserializers throw.
pub(in crate::tools) const SERIALIZATION_EXCEPTION: &str = "org.apache.kafka.common.errors.SerializationException";

pub(super) const ABOUT_PRODUCER: &str = "This tool reads lines of JSON and publishes them as Avro.";
pub(super) const ABOUT_CONSUMER: &str = "This tool reads Avro records and prints them as JSON.";

fn copy_setting(settings: &Properties, name: &str, configs: &mut Properties) {
    if let Some(value) = get_property(settings, name) {
        set_property(configs, name, value);
    }
}

/// Translates the line reader's settings into producer configs.
///
/// # Errors
/// Fails if a schema or its file is missing.
pub(super) fn configure_serializers(
    settings: &Properties,
    files: &Files,
    configs: &mut Properties,
) -> Result<(), Throwable> {
    copy_setting(settings, "schema.registry.url", configs);
    for name in ["auto.register", "auto.register.schemas"] {
        if let Some(value) = get_property(settings, name) {
            set_property(configs, "auto.register.schemas", value);
        }
    }
    let has_key = is_enabled(settings, "parse.key") && get_property(settings, "key.serializer").is_none();
    for part in ["value", "key"].into_iter().take(1 + usize::from(has_key)) {
        let [text, id, file] = ["", ".id", ".file"].map(|suffix| format!("{part}.schema{suffix}"));
        match (get_property(settings, &id), get_property(settings, &text), get_property(settings, &file)) {
            (Some(value), ..) => set_property(configs, &id, value),
            (_, Some(value), _) => set_property(configs, &text, value),
            (.., Some(path)) => set_property(configs, &text, files.read(path)?),
            _ => {
                let message = format!("Must provide the Avro schema string in either {text}, {id}, or {file}");
                return Err(Throwable::new(Throwable::CONFIG, message));
            }
        }
    }
    Ok(())
}

/// Translates the formatter's settings into consumer configs.
pub(super) fn configure_deserializers(settings: &Properties, configs: &mut Properties) {
    copy_setting(settings, "schema.registry.url", configs);
    set_property(configs, "value.deserializer", AVRO_DESERIALIZER);
    if is_enabled(settings, "print.key") && get_property(settings, "key.deserializer").is_none() {
        set_property(configs, "key.deserializer", AVRO_DESERIALIZER);
    }
}
