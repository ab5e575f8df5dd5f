//! The incidents that ship with Kafka Terrarium, and the names of all incidents.

use terrarium_model::route::INCIDENT_PREFIX;

/// The ID, difficulty, and title of each incident. An ID is a number, so that a URL gives nothing away.
pub const INCIDENTS: &[(&str, &str, &str)] = include!(concat!(env!("OUT_DIR"), "/incidents.rs"));

/// The file of each of [`INCIDENTS`]. The page downloads these instead, so the linker leaves them out of it.
const FILES: &[&str] = include!(concat!(env!("OUT_DIR"), "/incident_files.rs"));

pub fn incident_file(id: &str) -> Option<&'static str> {
    INCIDENTS.iter().position(|incident| incident.0 == id).map(|index| FILES[index])
}

/// Returns the ID in a playlist's item, if the item is an incident.
pub fn incident_id(item: &str) -> Option<&str> {
    item.strip_prefix(INCIDENT_PREFIX)
}

/// Returns a custom incident's ID. Every edit changes it, because an attempt only fits the version that it was made in.
pub fn custom_incident_id(text: &str) -> String {
    crate::custom_lesson_id(crc32c::crc32c(text.as_bytes()))
}

/// Returns the title of an incident's file, or `None` if the text isn't one.
pub fn incident_title(text: &str) -> Option<&str> {
    let is_heading = |line: &&str| line.starts_with("incident ") || line.starts_with("lesson ");
    let heading = text.lines().map(|line| line.trim_start_matches([' ', '\t', '\u{feff}'])).find(is_heading)?;
    heading.strip_prefix("incident ")?.split('"').nth(1)
}
