//! Checks each way of installing the project: `cargo install --git` and the two release archives.

use crate::dist::{self, Archives};
use crate::pack::{self, CargoOutput, Site};
use crate::project::Project;
use crate::report::Outcome;
use crate::server::{self, LiveSite};
use crate::setup::Tool;
use crate::steps::{output, run, step};
use crate::{http, lab, offline, test};
use anyhow::{Context, Result, bail, ensure};
use serde_json::Value;
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::TcpStream;
use std::path::{Path, PathBuf};
use std::process::{self, Child, Command, Stdio};
use std::{env, fs};

/// Profile overrides for our own packages. The installed program only serves a few files, so it needs no optimization.
/// The unusual number of codegen units keeps cargo from confusing this build with the working copy's, which shares the
/// target folder.
const FAST_BUILD_PROFILE: &str = "{ opt-level = 0, codegen-units = 255 }";

/// Installs the project each way and loads the page.
pub fn test_part(project: &Project) -> Result<Outcome> {
    if let Some(skipped) = test::skip_without_node(project) {
        return Ok(skipped);
    }
    let page = dist::build_page(project)?;
    let archives = dist::build(project, &page)?;
    step("checking the archives", || check_archives(&archives, &page))?;
    step("installing from git", || check_git_install(project))?;
    Ok(test::passed())
}

/// Unpacks both archives outside the checkout, and checks that each one serves `page`.
fn check_archives(archives: &Archives, page: &Site) -> Result<()> {
    ensure!(page.keys().any(|name| name.starts_with(lab::FOLDER)), "missing code lab in the release page");
    let folder = env::temp_dir().join(format!("terrarium-archives-{}", process::id()));
    fs::create_dir(&folder).with_context(|| format!("cannot create {}", folder.display()))?;
    let check = || {
        let mut site = Site::new();
        pack::add_folder(&mut site, &unpack(&archives.site, &folder, dist::SITE_README)?, "")?;
        let url = server::start(server::listen(0)?, LiveSite::new(site, false))?;
        fetch_all(&url, page, |_| true).context("the site archive")?;
        let program = unpack(&archives.binary, &folder, dist::BINARY_README)?
            .join(format!("terrarium{}", env::consts::EXE_SUFFIX));
        check_served_page(&program, page, |_| true).context("the binary archive")
    };
    let checked = check();
    fs::remove_dir_all(&folder)?;
    checked
}

/// Unpacks an archive into `parent`, checks its documents, and returns its top-level folder.
fn unpack(archive: &Path, parent: &Path, readme: &str) -> Result<PathBuf> {
    run(Command::new("tar").arg("-xzf").arg(archive).arg("-C").arg(parent))?;
    let name = archive.file_name().unwrap_or_default().to_string_lossy();
    let folder = parent.join(name.trim_end_matches(dist::EXTENSION));
    for document in dist::DOCUMENTS {
        ensure!(folder.join(document).is_file(), "missing {document} in {name}");
    }
    let has_readme = fs::read_to_string(folder.join("README.md")).is_ok_and(|found| found == readme);
    ensure!(has_readme, "missing or wrong README.md in {name}");
    Ok(folder)
}

/// Returns a cargo config file that applies [`FAST_BUILD_PROFILE`] to every package in the workspace.
fn fast_profile(project: &Project) -> Result<String> {
    let metadata = output(&mut project.cargo(&["metadata", "--no-deps", "--format-version=1"]))?;
    let metadata: Value = serde_json::from_str(&metadata)?;
    let packages = metadata["packages"].as_array().context("missing package list in `cargo metadata`")?;
    let names = packages.iter().filter_map(|package| package["name"].as_str());
    let lines: Vec<String> = names.map(|name| format!("{name} = {FAST_BUILD_PROFILE}\n")).collect();
    Ok(format!("[profile.dev.package]\n{}", lines.concat()))
}

/// Copies the working tree's tracked and unignored files. Skips `.cargo`, because its settings already apply inside the
/// target directory and would be applied twice.
fn copy_working_tree(project: &Project, checkout: &Path) -> Result<()> {
    let list = output(project.command("git").args(["ls-files", "-z", "--cached", "--others", "--exclude-standard"]))?;
    for name in list.split_terminator('\0') {
        let (from, to) = (project.root.join(name), checkout.join(name));
        if from.is_file() && !name.starts_with(".cargo/") {
            fs::create_dir_all(to.parent().context("missing parent directory")?)?;
            fs::copy(&from, &to).with_context(|| format!("copying {name}"))?;
        }
    }
    Ok(())
}

/// Installs from a checkout like the one that `cargo install --git` makes, in the dev profile to save time.
fn check_git_install(project: &Project) -> Result<()> {
    let folder = project.target.join("install");
    if folder.exists() {
        fs::remove_dir_all(&folder)?;
    }
    fs::create_dir_all(folder.join(".cargo"))?;
    fs::write(folder.join(".cargo/config.toml"), fast_profile(project)?)?;
    let mut site = pack::build_site(project, pack::BuildOptions::default(), CargoOutput::Inherit)?;
    offline::add(&mut site);
    let checkout = &folder.join("checkout");
    copy_working_tree(project, checkout)?;
    // The build uses this file to detect a checkout made by `cargo install --git`.
    fs::write(checkout.join(".cargo-ok"), "")?;
    // The page's build is nested inside the binary's build, which holds the lock on the target directory.
    let target = checkout.with_file_name("target");
    for built in ["debug", "web-dev", "wasm32-unknown-unknown/web-dev"] {
        copy_artifacts(&project.target.join(built).join("build"), &target.join(built).join("build"))?;
    }
    let program = install(project, checkout, &target)?;
    // The wasm is recompiled, which also changes the version in other files, so only compare the static ones.
    let must_match = |name: &str| name.starts_with("www/");
    // That build doesn't use Node.js, so it has no code lab.
    site.retain(|name, _| !name.starts_with(lab::FOLDER));
    check_served_page(&program, &site, must_match)?;
    fs::remove_dir_all(folder).context("cannot remove the test installation")
}

/// Copies the build artifacts of third-party packages. Preserves their mtimes, so cargo sees them as up to date.
fn copy_artifacts(from: &Path, to: &Path) -> Result<()> {
    fs::create_dir_all(to)?;
    for entry in fs::read_dir(from).with_context(|| format!("reading {}", from.display()))? {
        let (entry, name) = entry.map(|entry| (entry.path(), entry.file_name()))?;
        let text = name.to_string_lossy();
        if ["terrarium", "xtask"].iter().any(|own_package| text.contains(own_package)) {
            continue;
        }
        let to = to.join(&name);
        if entry.is_dir() {
            copy_artifacts(&entry, &to)?;
        } else {
            fs::copy(&entry, &to)?;
            fs::File::options().write(true).open(&to)?.set_modified(fs::metadata(&entry)?.modified()?)?;
        }
    }
    Ok(())
}

/// Installs the binary from source and returns its path.
fn install(project: &Project, sources: &Path, page_target: &Path) -> Result<PathBuf> {
    let root = sources.with_file_name("root");
    let mut install = project.cargo(&["install", "--debug", "--locked", "--force", "--no-track", "--path"]);
    install.arg(sources).arg("--root").arg(&root).current_dir(sources);
    // Reuse the dependencies that the other parts already built.
    install.env("CARGO_TARGET_DIR", &project.target).env("TERRARIUM_PAGE_TARGET", page_target);
    // The nested build includes the manual only if it finds mdBook, which may be in our target directory.
    let path = env::var_os("PATH").unwrap_or_default();
    install.env("PATH", env::join_paths(std::iter::once(Tool::bin_dir(project)).chain(env::split_paths(&path)))?);
    run(&mut install)?;
    Ok(root.join("bin").join(format!("terrarium{}", env::consts::EXE_SUFFIX)))
}

/// Starts `terrarium serve` and fetches every file of the page. Files that match `must_match` must be identical to the
/// ones in `site`.
fn check_served_page(program: &Path, site: &Site, must_match: impl Fn(&str) -> bool) -> Result<()> {
    let mut serve = Command::new(program);
    serve.args(["serve", "--port", "0"]).current_dir(program.parent().context("missing program folder")?);
    let mut server = serve.stdout(Stdio::piped()).spawn()?;
    let compared = compare(&mut server, site, must_match);
    server.kill().context("stopping the server")?;
    server.wait()?;
    compared
}

fn compare(server: &mut Child, site: &Site, must_match: impl Fn(&str) -> bool) -> Result<()> {
    let mut line = String::new();
    BufReader::new(server.stdout.take().context("cannot read the server's stdout")?).read_line(&mut line)?;
    fetch_all(&line, site, must_match)
}

/// Fetches every file of `site` from the server whose URL appears in `text`.
fn fetch_all(text: &str, site: &Site, must_match: impl Fn(&str) -> bool) -> Result<()> {
    let address = text.split("http://").nth(1).and_then(|rest| rest.split('/').next());
    let address = address.with_context(|| format!("expected the server's URL, found {text:?}"))?;
    for (name, expected) in site {
        let mut stream = TcpStream::connect(address)?;
        write!(stream, "GET /{name} HTTP/1.1\r\nHost: {address}\r\n\r\n")?;
        let mut response = Vec::new();
        stream.read_to_end(&mut response)?;
        let head = String::from_utf8_lossy(&response[..response.len().min(300)]).into_owned();
        let content_type = format!("Content-Type: {}\r\n", http::media_type(name));
        let is_served = head.starts_with("HTTP/1.1 200") && head.contains(&content_type);
        if !is_served || must_match(name) && !response.ends_with(expected) {
            bail!("{name} is missing from the served page or differs from the build");
        }
    }
    Ok(())
}

#[cfg(all(test, unix))]
mod tests {
    use super::*;
    use std::os::unix::fs::PermissionsExt as _;

    #[test]
    fn archives_are_unpacked_and_compared_with_the_page() {
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap();
        let folder = env::temp_dir().join(format!("terrarium-dist-test-{}", process::id()));
        fs::create_dir_all(&folder).unwrap();
        let files = ["index.html", "page.wasm", "lab/panel.js"];
        let page: Site = files.map(|name| (name.to_owned(), name.into())).into();
        // The stand-in for `terrarium serve` prints the URL of a server in this process.
        let url = server::start(server::listen(0).unwrap(), LiveSite::new(page.clone(), false)).unwrap();
        let program = folder.join("terrarium");
        fs::write(&program, format!("#!/bin/sh\necho Kafka Terrarium is on {url}\n")).unwrap();
        fs::set_permissions(&program, fs::Permissions::from_mode(0o755)).unwrap();
        let check = |page: &Site, archived: &Site| {
            let archives = dist::write(root, archived, &program, &folder.join("dist")).unwrap();
            assert_eq!(fs::read_dir(folder.join("dist")).unwrap().count(), 2, "only the archives are left");
            check_archives(&archives, page).map_err(|error| format!("{error:#}"))
        };

        assert_eq!(check(&page, &page), Ok(()));
        let mut changed = page.clone();
        changed.insert("page.wasm".to_owned(), b"newer".to_vec());
        assert!(check(&changed, &page).unwrap_err().starts_with("the site archive: page.wasm"));
        assert!(check(&changed, &changed).unwrap_err().starts_with("the binary archive: page.wasm"));
        changed.remove("lab/panel.js");
        assert!(check(&changed, &changed).unwrap_err().starts_with("missing code lab"));
        fs::remove_dir_all(folder).unwrap();
    }
}
