//! `cargo xtask dist`: builds the release files: an archive of the static site, an archive of the `terrarium` binary,
//! the npm package, and the Python wheel.

pub mod paths;

use crate::offline;
use crate::pack::{self, CargoOutput, Site};
use crate::packages;
use crate::project::{ENGINE_BIN, GATEWAY_BIN, PAGE_BIN, Project};
use crate::steps::run;
use anyhow::{Context, Result};
use std::env::consts::{ARCH, OS};
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

/// The repository's files that both archives include.
pub const DOCUMENTS: [&str; 2] = ["LICENSE", "NOTICE"];

pub const SITE_README: &str = include_str!("dist/site.md");
pub const BINARY_README: &str = include_str!("dist/binary.md");

/// Each archive contains one folder, whose name is the archive's without this extension.
pub const EXTENSION: &str = ".tar.gz";

pub const VERSION: &str = env!("CARGO_PKG_VERSION");

/// The paths of the release archives.
pub struct Archives {
    /// The page, for any static web host.
    pub site: PathBuf,
    /// The `terrarium` binary for this platform, with the page inside.
    pub binary: PathBuf,
}

/// Builds the release files and prints their paths and sizes.
pub fn run_all(project: &Project) -> Result<()> {
    let Archives { site, binary } = build(project, &build_page(project)?)?;
    let packages = packages::Packages::find(&folder(project))?;
    for path in [site, binary, packages.npm, packages.wheel] {
        println!("{} ({:.1} MB)", path.display(), fs::metadata(&path)?.len() as f64 / 1e6);
    }
    Ok(())
}

/// Builds the release page, including the code lab and the service worker.
pub fn build_page(project: &Project) -> Result<Site> {
    let mut site = pack::build_site(
        project,
        pack::BuildOptions { release: true, ..pack::BuildOptions::default() },
        CargoOutput::Inherit,
    )?;
    offline::add(&mut site);
    Ok(site)
}

/// Returns the directory of the release files.
pub fn folder(project: &Project) -> PathBuf {
    project.target.join("dist")
}

/// Writes the release files for `page` to [`folder`].
pub fn build(project: &Project, page: &Site) -> Result<Archives> {
    let page_folder = project.target.join("dist-page");
    // Rewriting an unchanged page would make cargo rebuild the binary, which takes minutes.
    let mut previous = Site::new();
    if pack::add_folder(&mut previous, &page_folder, "").is_err() || previous != *page {
        pack::write(page, &page_folder)?;
    }
    // Building the wheel compiles the binary, and the archive reuses it.
    let (packages, program) = packages::build_release(project, &page_folder)?;
    for bin in [PAGE_BIN, ENGINE_BIN, GATEWAY_BIN] {
        paths::check(&pack::wasm_dir(project, true).join(format!("{bin}.wasm")))?;
    }
    paths::check(&program)?;
    let out = folder(project);
    let archives = write(&project.root, page, &program, &out)?;
    copy_into(&packages.npm, &out)?;
    copy_into(&packages.wheel, &out)?;
    Ok(archives)
}

/// Replaces the contents of `out` with the two archives. The [`DOCUMENTS`] come from `root`.
pub fn write(root: &Path, page: &Site, program: &Path, out: &Path) -> Result<Archives> {
    if out.exists() {
        fs::remove_dir_all(out)?;
    }
    let site = format!("kafka-terrarium-{VERSION}-site");
    pack::write(page, &out.join(&site))?;
    let binary = format!("kafka-terrarium-{VERSION}-{ARCH}-{OS}");
    fs::create_dir_all(out.join(&binary))?;
    copy_into(program, &out.join(&binary))?;
    Ok(Archives { site: archive(root, out, &site, SITE_README)?, binary: archive(root, out, &binary, BINARY_README)? })
}

/// Adds the documents to the folder `name` in `out`, and replaces that folder with its archive.
fn archive(root: &Path, out: &Path, name: &str, readme: &str) -> Result<PathBuf> {
    fs::write(out.join(name).join("README.md"), readme)?;
    for document in DOCUMENTS {
        copy_into(&root.join(document), &out.join(name))?;
    }
    let file = format!("{name}{EXTENSION}");
    // COPYFILE_DISABLE stops tar on macOS from adding `._` metadata files.
    run(Command::new("tar").args(["-czf", &file, name]).current_dir(out).env("COPYFILE_DISABLE", "1"))?;
    fs::remove_dir_all(out.join(name))?;
    Ok(out.join(file))
}

fn copy_into(file: &Path, folder: &Path) -> Result<()> {
    let name = file.file_name().context("missing file name")?;
    fs::copy(file, folder.join(name)).with_context(|| format!("cannot copy {}", file.display()))?;
    Ok(())
}
