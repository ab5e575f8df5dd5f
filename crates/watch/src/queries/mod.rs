//! Answers the page's questions: about one moment of a world, or about text that the user enters.

mod browse;
mod catalog;
mod client_configs;
mod dissect;
mod experiment_form;
mod lag;
mod logs;
mod parsing;
mod programs;
mod rebalances;
mod record_view;
mod segments;
mod settings;
mod vocabulary;

pub(crate) use browse::browse;
pub use catalog::{catalog, check_line, check_value};
pub use client_configs::{consumer_configs, producer_configs};
pub(crate) use client_configs::{consumer_settings, producer_settings};
pub use dissect::dissect;
pub(crate) use dissect::with_avro;
pub use experiment_form::check_experiment_form;
pub(crate) use lag::LagLog;
pub use logs::log_page_from_worlds;
pub use parsing::{check_draft, cluster_numbers, parse_config, parse_describe_output, topic_configs_error};
pub use programs::instances;
pub(crate) use rebalances::RebalanceLog;
pub(crate) use record_view::record_view;
pub use settings::{effective_setting, settings};
pub use vocabulary::{complete, help, vocabulary};
