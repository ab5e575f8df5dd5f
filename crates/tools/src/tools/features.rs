//! Implements `kafka-features.sh` (`FeatureCommand`).

use super::arguments::{Argument, Arguments, Grammar, Parser, flag, text};
use super::files::{Files, apply_configs};
use super::java::{hash_order, parse_short};
use super::out::Out;
use super::{AdminTool, Rejection, TERSE_EXCEPTION, future_get};
use crate::base::SortedMap;
use crate::client::admin::{Admin, AdminConfig, FeatureUpdate, Step, Throwable, UpgradeType, caught};
use crate::cluster::MetadataVersion;
use crate::wire::share::SHARE_FEATURE;
use std::sync::Arc;

const CONNECTION: [Argument; 3] = [
    text(&["--bootstrap-server"], "Brokers to connect to. Optional in the simulator."),
    text(&["--bootstrap-controller"], "Controllers to connect to.").unsimulated(),
    text(&["--command-config"], "File of admin client configs. Use /dev/stdin with `<<END` for inline text."),
];
const METADATA: Argument = text(&["--metadata"], "Deprecated. The metadata.version level, such as 4.0.");
const RELEASE: Argument =
    text(&["--release-version"], "Set all features to their levels in this release, such as 4.0.");
const FEATURE: Argument = text(&["--feature"], "Feature and level as feature=level. Can be repeated.");
const UNSAFE: Argument = flag(&["--unsafe"], "Downgrade even if metadata would be lost.");
const DRY_RUN: Argument = flag(&["--dry-run"], "Validate the change without applying it.");

const GRAMMAR: Grammar = Grammar {
    tool: "kafka-features",
    main: Parser {
        name: "",
        usage: "kafka-features [-h] [--command-config COMMAND_CONFIG]
                      (--bootstrap-server BOOTSTRAP_SERVER |
                      --bootstrap-controller BOOTSTRAP_CONTROLLER)
                      {describe,upgrade,downgrade,disable,version-mapping,feature-dependencies}
                      ...",
        help: "Shows and changes feature levels.",
        arguments: &CONNECTION,
        is_simulated: true,
    },
    commands: &[
        command(
            "describe",
            "kafka-features (--bootstrap-server BOOTSTRAP_SERVER |
                      --bootstrap-controller BOOTSTRAP_CONTROLLER) describe
                      [-h]",
            "Show the features and their levels.",
            &[],
        ),
        command(
            "upgrade",
            "kafka-features (--bootstrap-server BOOTSTRAP_SERVER |
                      --bootstrap-controller BOOTSTRAP_CONTROLLER) upgrade
                      [-h] [--metadata METADATA]
                      [--release-version RELEASE_VERSION]
                      [--feature FEATURE] [--dry-run]",
            "Raise feature levels.",
            &[METADATA, RELEASE, FEATURE, DRY_RUN],
        ),
        command(
            "downgrade",
            "kafka-features (--bootstrap-server BOOTSTRAP_SERVER |
                      --bootstrap-controller BOOTSTRAP_CONTROLLER)
                      downgrade [-h] [--metadata METADATA]
                      [--release-version RELEASE_VERSION]
                      [--feature FEATURE] [--unsafe] [--dry-run]",
            "Lower feature levels.",
            &[METADATA, RELEASE, FEATURE, UNSAFE, DRY_RUN],
        ),
        command(
            "disable",
            "kafka-features (--bootstrap-server BOOTSTRAP_SERVER |
                      --bootstrap-controller BOOTSTRAP_CONTROLLER) disable
                      [-h] [--feature FEATURE] [--unsafe] [--dry-run]",
            "Disable features.",
            &[text(&["--feature"], "Feature to disable. Can be repeated."), UNSAFE, DRY_RUN],
        ),
        command(
            "version-mapping",
            "kafka-features (--bootstrap-server BOOTSTRAP_SERVER |
                      --bootstrap-controller BOOTSTRAP_CONTROLLER)
                      version-mapping [-h]
                      [--release-version RELEASE_VERSION]",
            "Show the feature levels for a release.",
            &[text(&["--release-version"], "Release to look up (default: the latest).")],
        ),
        command(
            "feature-dependencies",
            "kafka-features (--bootstrap-server BOOTSTRAP_SERVER |
                      --bootstrap-controller BOOTSTRAP_CONTROLLER)
                      feature-dependencies [-h] --feature FEATURE",
            "Show what a feature level depends on.",
            &[FEATURE.required()],
        ),
    ],
    help_exit: 1,
};

const fn command(
    name: &'static str,
    usage: &'static str,
    about: &'static str,
    arguments: &'static [Argument],
) -> Parser {
    Parser { name, usage, help: about, arguments, is_simulated: true }
}

/// The features other than `metadata.version`, in Kafka's order. Each one lists the `metadata.version` levels at which
/// its own levels 1, 2, and so on become the default. Unreleased features use levels that no release has.
const FEATURES: [(&str, &[i16]); 6] = [
    ("kraft.version", &[21]),
    ("transaction.version", &[24, 24]),
    ("group.version", &[22]),
    ("eligible.leader.replicas.version", &[26]),
    ("share.version", &[28]),
    ("streams.version", &[29]),
];

#[derive(Debug)]
struct Features {
    arguments: Arguments,
    files: Files,
}

pub(super) fn parse(args: &[String], files: &Files) -> Result<Arc<dyn AdminTool>, Rejection> {
    Ok(Arc::new(Features { arguments: GRAMMAR.parse(args)?, files: files.clone() }))
}

impl AdminTool for Features {
    fn configure(&self, config: &mut AdminConfig) -> Result<(), Throwable> {
        apply_configs(config, &self.files.load_configs(self.arguments.value_of("--command-config"))?)
    }

    fn ignored_configs(&self) -> Vec<String> {
        let levels = self.arguments.values_of("--feature").filter_map(|text| text.split_once('='));
        let enabled = levels.filter(|(name, level)| *name == "streams.version" && *level != "0");
        enabled.filter(|_| self.arguments.command == "upgrade").map(|(name, _)| name.to_owned()).collect()
    }

    fn run(&self, admin: &mut Admin<'_, '_>, out: &mut Out) -> Step<i32> {
        match self.arguments.command {
            "describe" => describe(admin, out)?,
            "version-mapping" => self.version_mapping(out)?,
            "feature-dependencies" => self.feature_dependencies(out)?,
            "disable" => {
                let updates = self.disable_updates()?;
                self.apply_updates("disable", updates, admin, out)?;
            }
            operation => {
                let mut updates = self.updates(operation, out)?;
                let skipped = skip_enabling_share_groups(&mut updates, admin, out)?;
                if !(skipped && updates.is_empty()) {
                    self.apply_updates(operation, updates, admin, out)?;
                }
            }
        }
        Ok(0)
    }

    fn report_failure(&self, thrown: &Throwable, _: i64, out: &mut Out) -> i32 {
        out.error_line(thrown.message());
        1
    }
}

fn describe(admin: &mut Admin<'_, '_>, out: &mut Out) -> Step<()> {
    let features = future_get(admin.describe_features())?;
    let epoch = features.epoch.map_or("-".to_owned(), |epoch| epoch.to_string());
    for (name, (min, max)) in &features.supported {
        let finalized = features.finalized.get(name).copied().unwrap_or(0);
        let (min, max, level) = (level_text(name, *min), level_text(name, *max), level_text(name, finalized));
        let supported = format!("SupportedMinVersion: {min}\tSupportedMaxVersion: {max}");
        out.line(format_args!("Feature: {name}\t{supported}\tFinalizedVersionLevel: {level}\tEpoch: {epoch}"));
    }
    Ok(())
}

/// Removes an upgrade to `share.version=1` if the cluster is past that level, and returns whether it did. Tutorials for
/// Kafka 4.1 start with that upgrade, which the controller would reject as a downgrade.
fn skip_enabling_share_groups(
    updates: &mut Vec<FeatureUpdate>,
    admin: &mut Admin<'_, '_>,
    out: &mut Out,
) -> Step<bool> {
    let is_enabling = |update: &FeatureUpdate| {
        update.feature == SHARE_FEATURE && update.level == 1 && update.kind == UpgradeType::Upgrade
    };
    let Some(index) = updates.iter().position(is_enabling) else { return Ok(false) };
    let level = future_get(admin.describe_features())?.finalized.get(SHARE_FEATURE).copied().unwrap_or(0);
    if level <= 1 {
        return Ok(false);
    }
    updates.remove(index);
    out.line(format_args!("Share groups are already enabled, so {SHARE_FEATURE} stays at {level}."));
    Ok(true)
}

/// Formats a feature level. `metadata.version` levels are shown by name.
fn level_text(feature: &str, level: i16) -> String {
    match feature == MetadataVersion::FEATURE {
        true => metadata_version_name(level).unwrap_or_else(|| format!("UNKNOWN {level}")),
        false => level.to_string(),
    }
}

fn metadata_version_name(level: i16) -> Option<String> {
    let known = MetadataVersion::MINIMUM.0..=MetadataVersion::LATEST.0;
    known.contains(&level).then(|| MetadataVersion(level).to_string())
}

/// Parses a release number or a `metadata.version` name (`MetadataVersion.fromVersionString`). Both `4.0` and `4.0.1`
/// mean the last `4.0-IV` level.
fn parse_metadata_version(text: &str) -> Option<MetadataVersion> {
    let mut segments = text.splitn(3, '.');
    let key = match (segments.next(), segments.next()) {
        (Some(major), Some(minor)) => format!("{major}.{minor}"),
        _ => text.to_owned(),
    };
    let levels = (MetadataVersion::MINIMUM.0..=MetadataVersion::LATEST.0).rev().map(MetadataVersion);
    let matches_key = |version: &MetadataVersion| {
        let name = version.to_string();
        name == key || name.split_once("-IV").is_some_and(|(release, _)| release == key)
    };
    levels.into_iter().find(matches_key)
}

/// Returns a feature's default level for a metadata version (`Feature.defaultLevel`).
fn default_level(since: &[i16], version: MetadataVersion) -> i16 {
    since.iter().filter(|level| **level <= version.0).count() as i16
}

impl Features {
    fn version_mapping(&self, out: &mut Out) -> Result<(), Throwable> {
        let latest = MetadataVersion::LATEST.to_string();
        let release = self.arguments.value_of("--release-version").unwrap_or(&latest);
        let version = parse_metadata_version(release).ok_or_else(|| {
            let range = format!("{} to {latest}", MetadataVersion::MINIMUM);
            Throwable::new(
                TERSE_EXCEPTION,
                format!("Unknown release version '{release}'. Supported versions are: {range}"),
            )
        })?;
        out.line(format_args!("metadata.version={} ({release})", version.0));
        for (name, since) in FEATURES {
            out.line(format_args!("{name}={}", default_level(since, version)));
        }
        Ok(())
    }

    fn feature_dependencies(&self, out: &mut Out) -> Result<(), Throwable> {
        for text in self.arguments.values_of("--feature") {
            let (name, level) = parse_name_and_level(text)?;
            if name == MetadataVersion::FEATURE {
                let version = metadata_version_name(level)
                    .ok_or_else(|| Throwable::new(TERSE_EXCEPTION, format!("Unknown metadata.version {level}")))?;
                out.line(format_args!("{name}={level} ({version}) has no dependencies."));
                continue;
            }
            let found = FEATURES.iter().find(|(known, _)| *known == name);
            let (_, since) =
                found.ok_or_else(|| Throwable::new(TERSE_EXCEPTION, format!("Unknown feature: {name}")))?;
            if level < 0 || level as usize > since.len() {
                let message = format!("No feature:{name} with feature level {level}");
                return Err(Throwable::new(Throwable::ILLEGAL_ARGUMENT, message));
            }
            // Only eligible leader replicas have a dependency: the metadata version whose records can store them.
            if name == "eligible.leader.replicas.version" && level == 1 {
                out.line(format_args!("{name}={level} requires:"));
                out.line("    metadata.version=23 (4.0-IV1)");
            } else {
                out.line(format_args!("{name}={level} has no dependencies."));
            }
        }
        Ok(())
    }

    fn downgrade_type(&self) -> UpgradeType {
        if self.arguments.has("--unsafe") { UpgradeType::UnsafeDowngrade } else { UpgradeType::SafeDowngrade }
    }

    /// Returns the feature updates for `upgrade` or `downgrade`.
    fn updates(&self, operation: &str, out: &mut Out) -> Result<Vec<FeatureUpdate>, Throwable> {
        let kind = if operation == "upgrade" { UpgradeType::Upgrade } else { self.downgrade_type() };
        let (metadata, release) = (self.arguments.value_of("--metadata"), self.arguments.value_of("--release-version"));
        if release.is_some() && (metadata.is_some() || self.arguments.has("--feature")) {
            return Err(Throwable::new(TERSE_EXCEPTION, "Can not specify `release-version` with other feature flags."));
        }
        let mut updates = Vec::new();
        if let Some(release) = release {
            let version = require_metadata_version(release)?;
            updates.push(feature_update(MetadataVersion::FEATURE, version.0, kind));
            for (name, since) in FEATURES {
                let level = default_level(since, version);
                if kind != UpgradeType::Upgrade || level > 0 {
                    updates.push(feature_update(name, level, kind));
                }
            }
            return Ok(updates);
        }
        if let Some(metadata) = metadata {
            out.line(" `metadata` flag is deprecated and may be removed in a future release.");
            updates.push(feature_update(MetadataVersion::FEATURE, require_metadata_version(metadata)?.0, kind));
        }
        for text in self.arguments.values_of("--feature") {
            let (name, level) = parse_name_and_level(text)?;
            add_update(&mut updates, feature_update(&name, level, kind))?;
        }
        Ok(updates)
    }

    fn disable_updates(&self) -> Result<Vec<FeatureUpdate>, Throwable> {
        let mut updates = Vec::new();
        for name in self.arguments.values_of("--feature") {
            add_update(&mut updates, feature_update(name, 0, self.downgrade_type()))?;
        }
        Ok(updates)
    }

    fn apply_updates(
        &self,
        operation: &str,
        updates: Vec<FeatureUpdate>,
        admin: &mut Admin<'_, '_>,
        out: &mut Out,
    ) -> Step<()> {
        if updates.is_empty() {
            return Err(Throwable::new(
                TERSE_EXCEPTION,
                format!("You must specify at least one feature to {operation}"),
            )
            .into());
        }
        let dry_run = self.arguments.has("--dry-run");
        let by_name = updates.into_iter().map(|update| (update.feature.clone(), update)).collect();
        let updates: Vec<FeatureUpdate> = hash_order(by_name).into_iter().map(|(_, update)| update).collect();
        let results = match caught(admin.update_features(&updates, dry_run))? {
            Ok(results) => results,
            Err(error) => vec![Some(error); updates.len()],
        };
        let results: SortedMap<&str, (i16, Option<Throwable>)> = updates
            .iter()
            .zip(results)
            .map(|(update, error)| (update.feature.as_str(), (update.level, error)))
            .collect();
        let failures = results.values().filter(|(_, error)| error.is_some()).count();
        for (name, (level, error)) in results {
            let is_disable = operation == "disable";
            match error {
                Some(error) => {
                    let prefix = if dry_run { "Can not" } else { "Could not" };
                    let to = if is_disable { String::new() } else { format!(" to {level}") };
                    out.line(format_args!("{prefix} {operation} {name}{to}. {}", error.message()));
                }
                None => {
                    let verb = if dry_run { "can be" } else { "was" };
                    let done = if is_disable { "disabled.".to_owned() } else { format!("{operation}d to {level}.") };
                    out.line(format_args!("{name} {verb} {done}"));
                }
            }
        }
        if failures == 0 {
            return Ok(());
        }
        Err(Throwable::new(TERSE_EXCEPTION, format!("{failures} out of {} operation(s) failed.", updates.len())).into())
    }
}

fn feature_update(feature: &str, level: i16, kind: UpgradeType) -> FeatureUpdate {
    FeatureUpdate { feature: feature.to_owned(), level, kind }
}

fn add_update(updates: &mut Vec<FeatureUpdate>, update: FeatureUpdate) -> Result<(), Throwable> {
    if updates.iter().any(|known| known.feature == update.feature) {
        let message = format!("Feature {} was specified more than once.", update.feature);
        return Err(Throwable::new(Throwable::RUNTIME, message));
    }
    updates.push(update);
    Ok(())
}

fn require_metadata_version(text: &str) -> Result<MetadataVersion, Throwable> {
    parse_metadata_version(text).ok_or_else(|| {
        let levels = (MetadataVersion::MINIMUM.0..=MetadataVersion::LATEST.0).map(MetadataVersion);
        let names: Vec<String> = levels.map(|version| version.to_string()).collect();
        let supported = format!("Supported metadata.version are {}", names.join(", "));
        Throwable::new(TERSE_EXCEPTION, format!("Unknown metadata.version {text}. {supported}"))
    })
}

/// Parses `feature=level`.
fn parse_name_and_level(text: &str) -> Result<(String, i16), Throwable> {
    let invalid = |reason: String| {
        Throwable::new(Throwable::RUNTIME, format!("Can't parse feature=level string {text}: {reason}"))
    };
    let (name, level) = text.split_once('=').ok_or_else(|| invalid("equals sign not found.".into()))?;
    let level = level.trim();
    let parsed = parse_short(level).map_err(|_| invalid(format!("unable to parse {level} as a short.")))?;
    Ok((name.trim().to_owned(), parsed))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_release_maps_to_its_last_metadata_version() {
        let level = |text: &str| parse_metadata_version(text).map(|version| version.0);
        assert_eq!(level("4.1"), Some(27));
        assert_eq!(level("4.0"), Some(25));
        assert_eq!(level("3.9"), Some(21));
        assert_eq!(level("4.0.1"), Some(25));
        assert_eq!(level("3.7-IV2"), Some(17));
        assert_eq!(level("9.9"), None);
    }
}
