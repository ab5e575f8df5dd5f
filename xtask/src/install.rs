//! The program as people install it: from git, where its build makes the page, and from the package, which holds it.

use crate::http;
use crate::pack::{self, Cargo, Site};
use crate::project::Project;
use crate::report::Outcome;
use crate::steps::{output, run, step};
use crate::{offline, test};
use anyhow::{Context, Result, bail};
use std::fs;
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::TcpStream;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

/// The programs serve a few files each: the fastest build is the best one. Cargo also tells what is built so from what is
/// built of the working copy, which lies in the same target folder.
const FAST: &str = "[profile.dev.package.kafka-terrarium]\nopt-level = 0\n";

/// Installs the program both ways and loads its page.
pub fn part(project: &Project) -> Result<Outcome> {
    let folder = project.target.join("install");
    if folder.exists() {
        fs::remove_dir_all(&folder)?;
    }
    fs::create_dir_all(folder.join(".cargo"))?;
    fs::write(folder.join(".cargo/config.toml"), FAST)?;
    let mut site = pack::pack(project, pack::Kind::default(), Cargo::Inherit)?;
    offline::add(&mut site);

    let checkout = folder.join("checkout");
    copy(project, &checkout)?;
    step("installing from git", || from_git(project, &checkout, &site))?;
    step("installing from the package", || from_package(project, &checkout, &site))?;
    fs::remove_dir_all(folder).context("removing what was installed")?;
    Ok(test::passed())
}

/// Copies the files that git knows or would add, as they are now. The settings in `.cargo` hold in the target folder already,
/// and would hold twice.
fn copy(project: &Project, checkout: &Path) -> Result<()> {
    let list = output(project.command("git").args(["ls-files", "-z", "--cached", "--others", "--exclude-standard"]))?;
    for name in list.split_terminator('\0') {
        let (from, to) = (project.root.join(name), checkout.join(name));
        if from.is_file() && !name.starts_with(".cargo/") {
            fs::create_dir_all(to.parent().context("a file has a folder")?)?;
            fs::copy(&from, &to).with_context(|| format!("copying {name}"))?;
        }
    }
    Ok(())
}

fn from_git(project: &Project, checkout: &Path, site: &Site) -> Result<()> {
    // By this file the build knows a checkout that `cargo install --git` made.
    let mark = checkout.join(".cargo-ok");
    fs::write(&mark, "")?;
    // The page's build runs within the program's, which holds the lock of the target folder.
    let target = checkout.with_file_name("target");
    for built in ["debug", "wasm32-unknown-unknown/debug"] {
        for part in ["deps", "build", ".fingerprint"] {
            copy_built(&project.target.join(built).join(part), &target.join(built).join(part))?;
        }
    }
    let program = install(project, checkout, &[("TERRARIUM_PAGE_TARGET", &target)])?;
    fs::remove_file(mark)?;
    // The program in the page is compiled once more; its other files are the same, but for its version in them.
    let is_same = |name: &str| name.starts_with("www/");
    // That build uses no Node.js, so it has no code lab.
    let mut site = site.clone();
    site.retain(|name, _| !name.starts_with(crate::lab::FOLDER));
    shows_its_page(&program, &site, is_same)
}

fn from_package(project: &Project, checkout: &Path, site: &Site) -> Result<()> {
    pack::write(site, &checkout.join("dist"))?;
    let packages = checkout.with_file_name("packages");
    let mut package = project.cargo(&["package", "--package=kafka-terrarium", "--allow-dirty", "--no-verify"]);
    run(package.current_dir(checkout).env("CARGO_TARGET_DIR", &packages))?;
    let files = fs::read_dir(packages.join("package"))?.map(|entry| Ok(entry?.path())).collect::<Result<Vec<_>>>()?;
    let package = files.iter().find(|path| path.extension().is_some_and(|extension| extension == "crate"));
    let package = package.context("cargo package made no package")?;
    // As new files: cargo gives all in a package one time long past, and what was built since would pass for theirs.
    run(project.command("tar").arg("-xmzf").arg(package).arg("-C").arg(&packages))?;
    let sources = packages.join(package.file_stem().context("a package has a name")?);
    if sources.join("tests").exists() {
        bail!("the package holds the tests: see `include` in Cargo.toml");
    }
    // It lies in the project's folder and is none of its members.
    let manifest = fs::read_to_string(sources.join("Cargo.toml"))? + "\n[workspace]\n";
    fs::write(sources.join("Cargo.toml"), manifest)?;
    let program = install(project, &sources, &[])?;
    shows_its_page(&program, site, |_| true)
}

/// Copies what is built of other people's packages, with its times, by which cargo knows that it is up to date.
fn copy_built(from: &Path, to: &Path) -> Result<()> {
    fs::create_dir_all(to)?;
    for entry in fs::read_dir(from).with_context(|| format!("reading {}", from.display()))? {
        let (entry, name) = entry.map(|entry| (entry.path(), entry.file_name()))?;
        let text = name.to_string_lossy();
        if ["terrarium", "xtask"].iter().any(|ours| text.contains(ours)) || text == "incremental" {
            continue;
        }
        let to = to.join(&name);
        if entry.is_dir() {
            copy_built(&entry, &to)?;
        } else {
            fs::copy(&entry, &to)?;
            fs::File::options().write(true).open(&to)?.set_modified(fs::metadata(&entry)?.modified()?)?;
        }
    }
    Ok(())
}

/// Installs the program from its sources; returns it.
fn install(project: &Project, sources: &Path, variables: &[(&str, &PathBuf)]) -> Result<PathBuf> {
    let root = sources.with_file_name("root");
    let mut install = project.cargo(&["install", "--debug", "--locked", "--force", "--no-track", "--path"]);
    install.arg(sources).arg("--root").arg(&root).current_dir(sources);
    // What the program depends on is built already, by the other parts.
    install.env("CARGO_TARGET_DIR", &project.target).envs(variables.iter().copied());
    run(&mut install)?;
    Ok(root.join("bin").join(format!("terrarium{}", std::env::consts::EXE_SUFFIX)))
}

/// Starts `terrarium serve` and loads every file of the page from it; `is_same`: whether a file is as in `site`.
fn shows_its_page(program: &Path, site: &Site, is_same: impl Fn(&str) -> bool) -> Result<()> {
    let mut server = Command::new(program).args(["serve", "--port", "0"]).stdout(Stdio::piped()).spawn()?;
    let compared = compare(&mut server, site, is_same);
    server.kill().context("ending the server")?;
    server.wait()?;
    compared
}

fn compare(server: &mut Child, site: &Site, is_same: impl Fn(&str) -> bool) -> Result<()> {
    let mut line = String::new();
    BufReader::new(server.stdout.take().context("it prints")?).read_line(&mut line)?;
    let address = line.split("http://").nth(1).and_then(|rest| rest.split('/').next());
    let address = address.with_context(|| format!("terrarium serve said {line:?}"))?;
    for (name, expected) in site {
        let mut stream = TcpStream::connect(address)?;
        write!(stream, "GET /{name} HTTP/1.1\r\nHost: {address}\r\n\r\n")?;
        let mut answer = Vec::new();
        stream.read_to_end(&mut answer)?;
        let head = String::from_utf8_lossy(&answer[..answer.len().min(300)]).into_owned();
        let kind = format!("Content-Type: {}\r\n", http::media_type(name));
        let is_there = head.starts_with("HTTP/1.1 200") && head.contains(&kind);
        if !is_there || is_same(name) && !answer.ends_with(expected) {
            bail!("terrarium serve does not answer {name} as it was built");
        }
    }
    Ok(())
}
