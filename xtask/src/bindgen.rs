//! Post-processes a compiled wasm file for a browser or Node.js: generates its JavaScript glue, and runs wasm-opt for a
//! release. The result is cached until its input changes.

use crate::project::Project;
use crate::steps::run;
use anyhow::{Context, Result};
use std::collections::hash_map::DefaultHasher;
use std::env::consts::EXE_SUFFIX;
use std::fs;
use std::hash::{Hash, Hasher};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};

/// What the output depends on besides the input: our settings and the wasm-opt version. The wasm-bindgen version
/// is already in the input.
const CACHE_INPUTS: [&str; 3] =
    [include_str!("bindgen.rs"), include_str!("../bindgen/main.rs"), include_str!("../../package.json")];

/// Cargo's argument for the program that runs wasm-bindgen.
pub const PACKAGE: &str = "--package=xtask-bindgen";

/// Builds the program that runs wasm-bindgen, and returns its path. Only the first call runs cargo, so that `serve`
/// doesn't wait for the build directory's lock while tests are compiling.
pub fn program(project: &Project) -> Result<PathBuf> {
    static IS_BUILT: AtomicBool = AtomicBool::new(false);

    if !IS_BUILT.load(Ordering::Relaxed) {
        // The wasm build runs at the same time, and has its own progress bar.
        run(project.cargo(&["build", PACKAGE]).env("CARGO_TERM_PROGRESS_WHEN", "never"))?;
        IS_BUILT.store(true, Ordering::Relaxed);
    }
    Ok(project.target.join(format!("debug/xtask-bindgen{EXE_SUFFIX}")))
}

/// The environment that loads the output.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BindgenTarget {
    /// A browser, as an ES module.
    Browser,
    /// A browser, as a self-contained script.
    OneFile,
    /// Node.js (CommonJS, loaded synchronously).
    Node,
}

impl BindgenTarget {
    fn name(self) -> &'static str {
        match self {
            Self::Browser => "web",
            Self::OneFile => "one-file",
            Self::Node => "node",
        }
    }
}

/// The post-processing of one binary.
pub struct Job<'a> {
    /// The binary's name. `page` produces page.js and page_bg.wasm.
    pub bin: &'a str,
    /// The compiler's output.
    pub wasm: PathBuf,
    pub target: BindgenTarget,
    /// wasm-opt's arguments for a release. If the list is empty, wasm-opt is skipped.
    pub wasm_opt_args: Option<&'a [String]>,
    pub keep_names: bool,
}

impl Job<'_> {
    /// Generates the files unless they're up to date, and returns their directory.
    pub fn run(&self, project: &Project) -> Result<PathBuf> {
        let input = fs::read(&self.wasm).with_context(|| format!("reading {}", self.wasm.display()))?;
        let stamp = self.stamp(&input);
        let kind = self.target.name();
        let profile = if self.wasm_opt_args.is_some() { "release" } else { "dev" };
        let names = if self.keep_names { "-names" } else { "" };
        let folder = project.target.join("bindgen").join(format!("{}-{kind}-{profile}{names}", self.bin));
        let stamp_file = folder.with_extension("stamp");
        if fs::read_to_string(&stamp_file).is_ok_and(|saved_stamp| saved_stamp == stamp) {
            return Ok(folder);
        }
        if folder.exists() {
            fs::remove_dir_all(&folder).with_context(|| format!("removing {}", folder.display()))?;
        }
        self.generate(project, &folder)?;
        fs::write(&stamp_file, stamp).with_context(|| format!("writing {}", stamp_file.display()))?;
        Ok(folder)
    }

    fn generate(&self, project: &Project, folder: &Path) -> Result<()> {
        // wasm-opt sorts the functions by name, and then removes the names itself.
        let keeps_names = self.keep_names || matches!(self.wasm_opt_args, Some([_, ..]));
        let mut bindgen = project.command(program(project)?);
        run(bindgen.arg(&self.wasm).arg(folder).args([self.target.name(), &keeps_names.to_string()]))?;

        if let Some(arguments @ [_, ..]) = self.wasm_opt_args {
            self.run_wasm_opt(project, folder, arguments)?;
        }
        Ok(())
    }

    fn run_wasm_opt(&self, project: &Project, folder: &Path, arguments: &[String]) -> Result<()> {
        let wasm = folder.join(format!("{}_bg.wasm", self.bin));
        let mut command = project.command("node");
        command.arg("node_modules/binaryen/bin/wasm-opt").args(arguments);
        // wasm-opt detects the allowed WebAssembly features from the file, where rustc lists the ones it used.
        command.args(self.keep_names.then_some("-g")).arg("--strip-producers").arg(&wasm).arg("-o").arg(&wasm);
        run(&mut command)
    }

    /// Hashes everything that the output depends on, to detect stale files.
    fn stamp(&self, input: &[u8]) -> String {
        let mut hasher = DefaultHasher::new();
        hasher.write(input);
        (self.wasm_opt_args, CACHE_INPUTS).hash(&mut hasher);
        format!("{:016x}", hasher.finish())
    }
}
