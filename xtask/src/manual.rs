//! Builds the manual in docs/ with mdBook, and adds it to the site.

use crate::pack::{self, BuildOptions, Site};
use crate::prerender;
use crate::project::Project;
use crate::setup::MDBOOK;
use crate::steps::{run, step};
use anyhow::Result;
use std::path::PathBuf;

/// The manual's folder on the site. Its files are downloaded only when a reader opens them, and aren't cached for offline use.
pub const FOLDER: &str = "manual/";

/// Builds the manual, and returns the folder that it's in.
pub fn build(project: &Project) -> Result<PathBuf> {
    let (mdbook, folder) = (MDBOOK.install(project)?, project.target.join("manual"));
    step("building the manual", || run(project.command(mdbook).args(["build", "docs", "--dest-dir"]).arg(&folder)))?;
    Ok(folder)
}

/// Whether a build gets the manual. Installing mdBook takes minutes, so only a full release insists on it.
pub fn is_included(project: &Project, options: BuildOptions) -> bool {
    options.release && !options.without_node || MDBOOK.find(project).is_some()
}

/// Adds the manual to a site.
pub fn add(project: &Project, site: &mut Site) -> Result<()> {
    add_link(site);
    pack::add_folder(site, &build(project)?, FOLDER)
}

/// Adds the `<link>` that makes the page offer the manual.
pub fn add_link(site: &mut Site) {
    let link = format!("  <link rel=\"help\" href=\"{FOLDER}index.html\">\n  </head>");
    for (_, html) in site.iter_mut().filter(|(name, _)| prerender::is_page(name)) {
        *html = String::from_utf8_lossy(html).replacen("</head>", &link, 1).into_bytes();
    }
}
