//! Packages the course for a learning management system (LMS).
//!
//! The package is a SCORM 1.2 ZIP with the single-file page and one item per lesson. The LMS needs nothing else, and it
//! tracks each learner's progress.

#[path = "../../crates/course/src/scorm.rs"]
#[cfg_attr(not(test), expect(dead_code, reason = "only the page imports packages"))]
mod package;

use crate::one_file;
use crate::pack::Site;
use crate::prerender;
use crate::project::Project;
use anyhow::{Context, Result};

pub const NAME: &str = "kafka-terrarium-scorm.zip";

/// Returns the package's files. `page` is the single-file page.
pub fn files(project: &Project, page: &[u8]) -> Result<Site> {
    let lessons = prerender::lessons(project)?;
    let lessons: Vec<_> = lessons.iter().map(|it| (it.id.clone(), it.title.replace('`', ""))).collect();
    let manifest =
        package::manifest("kafka-terrarium", "Learn Apache Kafka by breaking it", &lessons, Some(one_file::NAME));
    Ok(Site::from([
        (package::MANIFEST.to_owned(), manifest.into_bytes()),
        (package::LESSON.to_owned(), include_bytes!("../../www/teach/scorm.html").to_vec()),
        (one_file::NAME.to_owned(), page.to_vec()),
    ]))
}

pub fn zip(files: &Site) -> Result<Vec<u8>> {
    let files: Vec<_> = files.iter().map(|(name, bytes)| (name.as_str(), bytes.as_slice())).collect();
    package::zip(&files).context("the files are too large for a ZIP archive")
}
