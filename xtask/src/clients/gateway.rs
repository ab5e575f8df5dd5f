//! Starts and stops a gateway for one test run.

use super::tail;
use crate::project::Project;
use anyhow::{Context, Result, bail};
use serde_json::Value;
use std::ffi::OsStr;
use std::fs;
use std::io::{BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdin, Stdio};

/// A running gateway. It exits when this process does, even after a crash.
pub struct Gateway {
    child: Child,
    /// The gateway exits when its stdin closes.
    stdin: Option<ChildStdin>,
    log: PathBuf,
    pub bootstrap: String,
    pub control: String,
}

impl Gateway {
    /// Starts a gateway on free ports, with `extra_args` as extra arguments. The script and the log are saved in `folder`.
    pub fn start(project: &Project, folder: &Path, script: &str, extra_args: &[&OsStr]) -> Result<Self> {
        let (file, log) = (folder.join("cluster.terra"), folder.join("gateway.log"));
        fs::write(&file, script).with_context(|| format!("writing {}", file.display()))?;
        let terrarium = project.terrarium("debug");
        let mut command =
            project.command(terrarium.to_str().context("invalid target directory: its path isn't UTF-8")?);
        command.arg("gateway").arg(&file).args(["--listen", "127.0.0.1:0", "--until-eof"]).args(extra_args);
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(fs::File::create(&log)?);
        let mut child = command.spawn().context("cannot start the gateway")?;
        let stdin = child.stdin.take();
        let mut out = BufReader::new(child.stdout.take().context("cannot read the gateway's stdout")?);
        let mut line = String::new();
        out.read_line(&mut line)?;
        let ready: Value = match serde_json::from_str(&line) {
            Ok(ready) => ready,
            Err(_) => bail!("expected the gateway's ready line, found: {line}{}", tail(&log)),
        };
        let field = |name: &str| {
            ready["ready"][name].as_str().map(str::to_owned).context("missing field in the gateway's ready line")
        };
        let (bootstrap, control) = (field("bootstrap")?, field("control")?);
        // Drain the rest of its output, so the pipe doesn't fill up.
        std::thread::spawn(move || std::io::copy(&mut out, &mut std::io::sink()));
        Ok(Self { child, stdin, log, bootstrap, control })
    }

    /// Stops the gateway. Fails if it reported a problem in its simulation.
    pub fn stop(mut self) -> Result<()> {
        drop(self.stdin.take());
        let status = self.child.wait()?;
        match status.success() {
            true => Ok(()),
            false => bail!("the gateway failed ({status}):\n{}", tail(&self.log)),
        }
    }
}
