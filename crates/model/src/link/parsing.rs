//! What the worker's parsers find in a config file or in a tool's output.

use crate::base::reports::RiskSummary;
use serde::{Deserialize, Serialize};

/// What the output of `--describe` shows.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct DescribedCluster {
    /// The cluster, or the line number and message of the error that keeps it from being read.
    pub report: Result<ConfigReport, (u32, String)>,
    /// It's there even if the cluster is too large to open.
    pub risk: Option<RiskSummary>,
    /// Why the rack map was ignored.
    pub rack_error: Option<String>,
}

/// What a config file describes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConfigReport {
    /// A one-sentence summary.
    pub summary: String,
    /// Warnings about what will go wrong.
    pub warnings: Vec<ConfigFinding>,
    /// Informational notes.
    pub notes: Vec<ConfigFinding>,
    /// The script that sets up its cluster. A client's properties file has no script.
    pub script: Option<String>,
}

/// A warning or a note about a config file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConfigFinding {
    pub line: u32,
    /// Other lines with the same problem.
    pub also: Vec<u32>,
    /// What was found.
    pub message: String,
    /// Why it matters.
    pub reason: String,
    /// The lesson that explains it.
    pub lesson: Option<String>,
}
