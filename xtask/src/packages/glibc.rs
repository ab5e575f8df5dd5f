//! Checks that the Linux release files work with an old glibc.

use crate::steps::output;
use anyhow::{Context, Result, ensure};
use std::path::Path;
use std::process::Command;

/// The oldest glibc that we support is 2.28, which RHEL 8 and Debian 10 have.
const MINOR: u32 = 28;

/// Returns the wheel's platform tag, without the architecture.
pub fn tag() -> String {
    format!("manylinux_2_{MINOR}")
}

/// Checks the binary's symbol versions, and the tag of the wheel that contains it.
pub fn check(binary: &Path, wheel: &Path) -> Result<()> {
    let listing = output(Command::new("readelf").args(["--version-info", "--wide"]).arg(binary).env("LC_ALL", "C"))
        .context("cannot read the binary's symbol versions (Debian: binutils)")?;
    check_versions(&listing).with_context(|| binary.display().to_string())?;
    let name = wheel.file_name().unwrap_or_default().to_string_lossy();
    ensure!(name.contains(&tag()), "expected a {} wheel, found {name}", tag());
    Ok(())
}

fn check_versions(listing: &str) -> Result<()> {
    let versions: Vec<&str> = listing.split_whitespace().filter_map(|word| word.strip_prefix("GLIBC_")).collect();
    ensure!(!versions.is_empty(), "missing glibc versions in readelf's output");
    for version in versions {
        let minor = version.strip_prefix("2.").and_then(|rest| rest.split('.').next()?.parse::<u32>().ok());
        let is_old = minor.is_some_and(|minor| minor <= MINOR);
        ensure!(is_old, "expected symbols from glibc 2.{MINOR} or earlier, found GLIBC_{version}");
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rejects_symbols_from_a_newer_glibc() {
        let line = |name: &str| format!("  0x0030:   Name: {name}  Flags: none  Version: 2\n");
        let old = ["GLIBC_2.2.5", "GLIBC_2.9", "GLIBC_2.28", "GCC_3.3"].map(line).concat();
        check_versions(&old).unwrap();
        for name in ["GLIBC_2.29", "GLIBC_ABI_DT_RELR"] {
            let error = check_versions(&format!("{old}{}", line(name))).unwrap_err();
            assert!(error.to_string().ends_with(name), "{error}");
        }
        assert!(check_versions("").is_err());
    }
}
