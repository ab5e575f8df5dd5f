//! The forms that add things and change configs.

mod addition;
mod configs;

pub use addition::{Addition, Draft, FormField, free_client, group_hosts, member_line};
pub use configs::{ConfigCatalog, KnownConfig, Owner, Settings, Verdict};
