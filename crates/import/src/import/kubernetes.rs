//! Recognizes files for Kubernetes, which can't be imported, and suggests a similar cluster.

use super::yaml::{self, Yaml};
use super::{Report, error};
use crate::script::Error;

/// Keys that are common in Helm values, and that Compose doesn't have.
const HELM_KEYS: [&str; 6] =
    ["replicaCount:", "fullnameOverride:", "nameOverride:", "repository:", "extraConfig:", "configurationOverrides:"];

/// Returns the error for a Strimzi resource, another Kubernetes resource, or a Helm file.
pub(super) fn rejection(text: &str) -> Option<Error> {
    if text.lines().any(|line| line.starts_with("services:")) {
        return None;
    }
    let find = |test: &dyn Fn(&str) -> bool| text.lines().position(test);
    let is_version = |line: &str| line.starts_with("apiVersion:");
    let is_helm_key = |line: &str| HELM_KEYS.iter().any(|key| line.trim_start().starts_with(key));
    let (index, kind) = [
        (find(&|line| is_version(line) && line.contains("strimzi.io")), "a Strimzi resource"),
        (find(&|line| line.contains("{{") && line.contains(".Values.")), "a Helm template"),
        (find(&is_version), "a Kubernetes resource"),
        (find(&is_helm_key), "Helm values"),
    ]
    .into_iter()
    .find_map(|(index, kind)| Some((index?, kind)))?;
    let documents = yaml::read(text, &|_| None, &mut Report::default()).unwrap_or_default();
    let brokers = documents.iter().filter_map(|it| broker_count(it)).map(u32::from).sum::<u32>();
    let message = format!(
        "cannot import {kind}: Kubernetes isn't supported, only Compose files and server.properties. For a similar \
         cluster, start a script with `cluster --brokers {}`, and add `--set NAME=VALUE` for each config",
        if brokers == 0 { 3 } else { brokers }
    );
    Some(error(index as u32 + 1, message))
}

/// Returns the number of brokers that a document asks for.
fn broker_count(document: &Yaml) -> Option<u16> {
    let lookup = |path: &str| path.split('.').try_fold(document, |node, key| node.get(key));
    let is_pool =
        lookup("spec.roles").is_some_and(|roles| roles.items().iter().any(|role| role.text() == Some("broker")));
    let paths = ["spec.kafka.replicas", "broker.replicaCount", "controller.replicaCount", "replicaCount"];
    let mut paths = is_pool.then_some("spec.replicas").into_iter().chain(paths);
    paths.find_map(|path| lookup(path)?.text()?.parse().ok().filter(|count| *count > 0))
}
