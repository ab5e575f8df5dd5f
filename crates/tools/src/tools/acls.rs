//! Implements `kafka-acls.sh` (`AclCommand`).

use super::files::{Files, apply_configs, command_config};
use super::options::{BOOTSTRAP_SERVER, COMMAND_CONFIG, HELP, Options, Spec, VERSION, optional, switch, valued};
use super::out::{Out, ToolOutput};
use super::topics::parse_failure;
use super::{AdminTool, Rejection, future_get};
use crate::base::{SortedMap, SortedSet};
use crate::client::admin::{Admin, AdminConfig, Step, Throwable};
use crate::wire::acl::{Acl, AclFilter, AclOperation, AclPermission, AclResource, CLUSTER_NAME, PatternType, WILDCARD};
use crate::wire::str_bytes;
use std::fmt;
use std::sync::Arc;

const OPTIONS: &[Spec] = &[
    switch("add", "Add ACLs."),
    valued("allow-host", "<String: allow-host>", "Host that --allow-principal can connect from (default: any host)."),
    valued(
        "allow-principal",
        "<String: allow-principal>",
        "Principal to allow, such as User:alice, or User:* for all users.",
    ),
    valued("bootstrap-controller", "<String: controller to connect to>", "Controllers to connect to.").unsimulated(),
    BOOTSTRAP_SERVER,
    switch("cluster", "Select the cluster's ACLs."),
    COMMAND_CONFIG,
    switch("consumer", "Shortcut for a consumer: READ and DESCRIBE on --topic, READ on --group."),
    valued("delegation-token", "<String: delegation-token>", "Select this delegation token's ACLs."),
    valued("deny-host", "<String: deny-host>", "Host that --deny-principal is blocked from (default: any host)."),
    valued("deny-principal", "<String: deny-principal>", "Principal to deny. A deny overrides any allow."),
    switch("force", "Remove ACLs without asking for confirmation."),
    valued("group", "<String: group>", "Select this group's ACLs. Use * for all groups."),
    HELP,
    switch("idempotent", "With --producer: also include IDEMPOTENT_WRITE on the cluster."),
    switch("list", "List ACLs."),
    valued(
        "operation",
        "<String>",
        "Operation to allow or deny, such as Read, Write, Create, Delete, Alter, or Describe (default: All).",
    ),
    optional("principal", "With --list: show only this principal's ACLs."),
    switch("producer", "Shortcut for a producer: WRITE, DESCRIBE, and CREATE on --topic."),
    switch("remove", "Remove ACLs."),
    valued(
        "resource-pattern-type",
        "<ANY|MATCH|LITERAL|PREFIXED>",
        "How resource names are matched (default: LITERAL).",
    ),
    valued("topic", "<String: topic>", "Select this topic's ACLs. Use * for all topics."),
    valued("transactional-id", "<String: transactional-id>", "Select this transactional ID's ACLs. Use * for all IDs."),
    valued("user-principal", "<String: user-principal>", "Select this user's ACLs for delegation tokens."),
    VERSION,
];

const ABOUT: &str = "This tool helps to manage acls on kafka.";

/// The operations that each resource type supports, in the order that Kafka prints them.
const SUPPORTED_OPERATIONS: [(AclResource, &[AclOperation]); 6] = {
    use AclOperation as Operation;
    [
        (
            AclResource::Topic,
            &[
                Operation::AlterConfigs,
                Operation::DescribeConfigs,
                Operation::Delete,
                Operation::Write,
                Operation::Describe,
                Operation::All,
                Operation::Create,
                Operation::Read,
                Operation::Alter,
            ],
        ),
        (
            AclResource::Group,
            &[
                Operation::AlterConfigs,
                Operation::DescribeConfigs,
                Operation::Delete,
                Operation::Describe,
                Operation::All,
                Operation::Read,
            ],
        ),
        (
            AclResource::Cluster,
            &[
                Operation::AlterConfigs,
                Operation::DescribeConfigs,
                Operation::ClusterAction,
                Operation::Describe,
                Operation::All,
                Operation::Create,
                Operation::IdempotentWrite,
                Operation::Alter,
            ],
        ),
        (
            AclResource::TransactionalId,
            &[Operation::Write, Operation::Describe, Operation::TwoPhaseCommit, Operation::All],
        ),
        (AclResource::DelegationToken, &[Operation::Describe, Operation::All]),
        (AclResource::User, &[Operation::CreateTokens, Operation::DescribeTokens, Operation::All]),
    ]
};

/// A resource pattern from the command line.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Pattern {
    resource: AclResource,
    name: String,
    pattern: PatternType,
}

impl fmt::Display for Pattern {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (kind, pattern) = (self.resource.name(), self.pattern.name());
        write!(f, "ResourcePattern(resourceType={kind}, name={}, patternType={pattern})", self.name)
    }
}

/// Allows or denies an operation for a principal and host.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Entry {
    principal: String,
    host: String,
    operation: AclOperation,
    permission: AclPermission,
}

impl fmt::Display for Entry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (operation, permission) = (self.operation.name(), self.permission.name());
        let Self { principal, host, .. } = self;
        write!(f, "(principal={principal}, host={host}, operation={operation}, permissionType={permission})")
    }
}

type Entries = SortedMap<Pattern, SortedSet<Entry>>;

enum AclCommandError {
    /// The tool prints its usage and exits.
    Usage(ToolOutput),
    Thrown(Throwable),
}

impl From<Throwable> for AclCommandError {
    fn from(thrown: Throwable) -> Self {
        Self::Thrown(thrown)
    }
}

#[derive(Debug)]
struct Acls {
    options: Options,
    files: Files,
}

pub(super) fn parse(args: &[String], files: &Files) -> Result<Arc<dyn AdminTool>, Rejection> {
    let options = Options::parse(OPTIONS, args).map_err(parse_failure)?;
    options.help_or_version(ABOUT).map_or(Ok(()), Err)?;
    check_args(&options)?;
    let tool = Acls { options, files: files.clone() };
    if !tool.options.has("list")
        && let Err(AclCommandError::Usage(usage)) = tool.entries()
    {
        return Err(usage.into());
    }
    Ok(Arc::new(tool))
}

/// Validates the combination of options (`AclCommandOptions.checkArgs`).
fn check_args(options: &Options) -> Result<(), ToolOutput> {
    let has = |name: &str| options.has(name);
    let reject = |message: &str| Err(options.usage(message));
    if ["add", "remove", "list"].iter().filter(|action| has(action)).count() != 1 {
        return reject("Command must include exactly one action: --list, --add, --remove. ");
    }
    let principal_options = ["allow-host", "allow-principal", "deny-host", "deny-principal"];
    options.check_not_combined("list", &["producer", "consumer"])?;
    options.check_not_combined("list", &principal_options)?;
    options.check_not_combined("producer", &["operation", "deny-principal", "deny-host"])?;
    options.check_not_combined("consumer", &["operation", "deny-principal", "deny-host"])?;
    if has("principal") && !has("list") {
        return reject("The --principal option is only available if --list is set");
    }
    if has("producer") && !has("topic") {
        return reject("With --producer you must specify a --topic");
    }
    if has("idempotent") && !has("producer") {
        return reject("The --idempotent option is only available if --producer is set");
    }
    let lacks_topic_or_group = !has("topic") || !has("group");
    if has("consumer") && (lacks_topic_or_group || (!has("producer") && (has("cluster") || has("transactional-id")))) {
        let message = "With --consumer you must specify a --topic and a --group and no --cluster or \
                       --transactional-id option should be specified.";
        return reject(message);
    }
    Ok(())
}

impl AdminTool for Acls {
    fn configure(&self, config: &mut AdminConfig) -> Result<(), Throwable> {
        apply_configs(config, &command_config(&self.options, "command-config", &self.files)?)
    }

    fn run(&self, admin: &mut Admin<'_, '_>, out: &mut Out) -> Step<i32> {
        if self.options.has("list") {
            return self.list(admin, out);
        }
        let entries = match self.entries() {
            Ok(entries) => entries,
            Err(AclCommandError::Thrown(thrown)) => return Err(thrown.into()),
            Err(AclCommandError::Usage(_)) => unreachable!("`parse` already handled usage errors"),
        };
        for (pattern, entries) in entries {
            if self.options.has("add") {
                out.line(format_args!("Adding ACLs for resource `{pattern}`: \n {}\n", format_entries(&entries)));
                future_get(admin.create_acls(&entries.iter().map(|entry| acl(&pattern, entry)).collect::<Vec<_>>()))?;
            } else {
                self.remove(&pattern, &entries, admin, out)?;
            }
        }
        Ok(0)
    }

    fn report_failure(&self, thrown: &Throwable, _: i64, out: &mut Out) -> i32 {
        out.line(format_args!("Error while executing ACL command: {}", thrown.message()));
        out.line(thrown.stack_trace());
        1
    }
}

impl Acls {
    fn list(&self, admin: &mut Admin<'_, '_>, out: &mut Out) -> Step<i32> {
        let patterns = self.patterns()?;
        let principals = self.principals("principal")?;
        let filters: Vec<AclFilter> = match patterns.is_empty() {
            true => vec![AclFilter::ANY],
            false => patterns.iter().map(acl_filter).collect(),
        };
        let mut found = Entries::new();
        for filter in &filters {
            for acl in future_get(admin.describe_acls(filter))? {
                let pattern = Pattern { resource: acl.resource, name: acl.name.to_string(), pattern: acl.pattern };
                let (principal, host) = (acl.principal.to_string(), acl.host.to_string());
                let entry = Entry { principal, host, operation: acl.operation, permission: acl.permission };
                found.entry(pattern).or_default().insert(entry);
            }
        }
        if principals.is_empty() {
            print_acls(&found, out);
        }
        for principal in principals {
            out.line(format_args!("ACLs for principal `{principal}`"));
            let for_principal = found.iter().map(|(pattern, entries)| {
                let matching = entries.iter().filter(|entry| entry.principal == principal).cloned();
                (pattern.clone(), matching.collect::<SortedSet<Entry>>())
            });
            print_acls(&for_principal.filter(|(_, entries)| !entries.is_empty()).collect(), out);
        }
        Ok(0)
    }

    fn remove(
        &self,
        pattern: &Pattern,
        entries: &SortedSet<Entry>,
        admin: &mut Admin<'_, '_>,
        out: &mut Out,
    ) -> Step<()> {
        let question = match entries.is_empty() {
            true => format!("Are you sure you want to delete all ACLs for resource filter `{pattern}`? (y/n)"),
            false => {
                let acls = format_entries(entries);
                format!("Are you sure you want to remove ACLs: \n {acls}\n from resource filter `{pattern}`? (y/n)")
            }
        };
        if !self.options.has("force") && !self.confirm(&question, out)? {
            return Ok(());
        }
        let entry_filter = |entry: &Entry| AclFilter {
            principal: Some(str_bytes(&entry.principal)),
            host: Some(str_bytes(&entry.host)),
            operation: entry.operation,
            permission: entry.permission,
            ..acl_filter(pattern)
        };
        let filters =
            if entries.is_empty() { vec![acl_filter(pattern)] } else { entries.iter().map(entry_filter).collect() };
        future_get(admin.delete_acls(&filters))
    }

    /// Prompts for confirmation on stdin. If there's no input, fails the way Kafka's tool does without a terminal.
    fn confirm(&self, question: &str, out: &mut Out) -> Result<bool, Throwable> {
        out.line(question);
        let input = self.files.read("/dev/stdin").unwrap_or_default();
        let answer = input.lines().next().ok_or_else(|| {
            let message = "Cannot invoke \"java.io.Console.readLine()\" because the return value of \
                        \"java.lang.System.console()\" is null";
            Throwable::new("java.lang.NullPointerException", message)
        })?;
        Ok(answer.eq_ignore_ascii_case("y"))
    }

    /// Returns the resource patterns that the options select (`getResourceFilter`).
    fn patterns(&self) -> Result<SortedSet<Pattern>, Throwable> {
        let options = &self.options;
        let pattern = self.pattern_type()?;
        let kinds = [
            ("topic", AclResource::Topic),
            ("group", AclResource::Group),
            ("transactional-id", AclResource::TransactionalId),
            ("delegation-token", AclResource::DelegationToken),
            ("user-principal", AclResource::User),
        ];
        let named = kinds.into_iter().flat_map(|(option, resource)| {
            options.values_of(option).map(move |name| Pattern { resource, name: name.trim().to_owned(), pattern })
        });
        let mut patterns: SortedSet<Pattern> = named.collect();
        if pattern == PatternType::Literal && (options.has("cluster") || options.has("idempotent")) {
            patterns.insert(cluster_pattern());
        }
        Ok(patterns)
    }

    fn pattern_type(&self) -> Result<PatternType, Throwable> {
        let Some(text) = self.options.value_of("resource-pattern-type")? else { return Ok(PatternType::Literal) };
        let known = PatternType::ALL.iter().filter(|pattern| **pattern != PatternType::Unknown);
        let found = known.clone().find(|pattern| pattern.name().eq_ignore_ascii_case(text));
        found.copied().ok_or_else(|| {
            let names: Vec<&str> = known.map(|pattern| pattern.name()).collect();
            let message = format!("Value [{text}] is not one of [{}]", names.join("|"));
            let cause = Throwable::new("joptsimple.ValueConversionException", message);
            let message = format!("Cannot parse argument '{text}' of option resource-pattern-type");
            Throwable::new("joptsimple.OptionArgumentConversionException", message).caused_by(cause)
        })
    }

    fn principals(&self, option: &str) -> Result<SortedSet<String>, Throwable> {
        let principal = |text: &str| match text.trim().contains(':') {
            true => Ok(text.trim().to_owned()),
            false => {
                let message =
                    format!("expected a string in format principalType:principalName but got {}", text.trim());
                Err(Throwable::new(Throwable::ILLEGAL_ARGUMENT, message))
            }
        };
        self.options.values_of(option).map(principal).collect()
    }

    /// Returns the entries that allow or deny `operations` for the principals and hosts in the options (`getAcl`).
    fn entries_for_principals(&self, operations: &[AclOperation]) -> Result<SortedSet<Entry>, Throwable> {
        let mut entries = SortedSet::new();
        for (permission, principal_option, host_option) in [
            (AclPermission::Allow, "allow-principal", "allow-host"),
            (AclPermission::Deny, "deny-principal", "deny-host"),
        ] {
            let given: Vec<&str> = self.options.values_of(host_option).map(str::trim).collect();
            let hosts = if given.is_empty() { vec![WILDCARD] } else { given };
            for principal in self.principals(principal_option)? {
                for host in &hosts {
                    entries.extend(operations.iter().map(|operation| Entry {
                        principal: principal.clone(),
                        host: (*host).to_owned(),
                        operation: *operation,
                        permission,
                    }));
                }
            }
        }
        Ok(entries)
    }

    /// Returns the ACLs to add or remove (`getResourceFilterToAcls`).
    fn entries(&self) -> Result<Entries, AclCommandError> {
        use AclOperation::{Create, Describe, IdempotentWrite, Read, Write};
        let options = &self.options;
        let reject = |message: &str| Err(AclCommandError::Usage(options.usage(message)));
        let is_add = options.has("add");
        let pattern = self.pattern_type()?;
        if is_add && matches!(pattern, PatternType::Any | PatternType::Match) {
            let name = pattern.name();
            return reject(&format!("A '--resource-pattern-type' value of '{name}' is not valid when adding acls."));
        }
        let patterns = self.patterns()?;
        let mut entries = Entries::new();
        let mut add_entries = |resource: Option<AclResource>, operations: &[AclOperation]| -> Result<(), Throwable> {
            for pattern in patterns.iter().filter(|pattern| resource.is_none_or(|kind| pattern.resource == kind)) {
                entries.entry(pattern.clone()).or_default().extend(self.entries_for_principals(operations)?);
            }
            Ok(())
        };
        if !options.has("producer") && !options.has("consumer") {
            add_entries(None, &self.operations())?;
        }
        if patterns.is_empty() {
            let message = "You must provide at least one resource: --topic <topic> or --cluster or --group <group> or \
                           --delegation-token <Delegation Token ID>";
            return reject(message);
        }
        if options.has("producer") {
            add_entries(Some(AclResource::Topic), &[Write, Describe, Create])?;
            add_entries(Some(AclResource::TransactionalId), &[Write, Describe])?;
            if options.has("idempotent") {
                add_entries(Some(AclResource::Cluster), &[IdempotentWrite])?;
            }
        }
        if options.has("consumer") {
            add_entries(Some(AclResource::Topic), &[Read, Describe])?;
            add_entries(Some(AclResource::Group), &[Read])?;
        }
        for (pattern, entries) in &entries {
            let (_, supported) = SUPPORTED_OPERATIONS
                .iter()
                .find(|(kind, _)| *kind == pattern.resource)
                .expect("every resource type is in `SUPPORTED_OPERATIONS`");
            if entries.iter().any(|entry| !supported.contains(&entry.operation)) {
                let names: Vec<&str> = supported.iter().map(|operation| operation.name()).collect();
                let (kind, names) = (pattern.resource.name(), names.join(", "));
                return reject(&format!("ResourceType {kind} only supports operations [{names}]"));
            }
        }
        if is_add && entries.values().any(SortedSet::is_empty) {
            return reject("You must specify one of: --allow-principal, --deny-principal when trying to add ACLs.");
        }
        Ok(entries)
    }

    fn operations(&self) -> Vec<AclOperation> {
        let parse = |text: &str| {
            let has_name =
                |operation: &&AclOperation| operation.name().replace('_', "").eq_ignore_ascii_case(text.trim());
            AclOperation::ALL.iter().find(has_name).copied().unwrap_or(AclOperation::Unknown)
        };
        let given: Vec<AclOperation> = self.options.values_of("operation").map(parse).collect();
        if given.is_empty() { vec![AclOperation::All] } else { given }
    }
}

fn cluster_pattern() -> Pattern {
    Pattern { resource: AclResource::Cluster, name: CLUSTER_NAME.to_owned(), pattern: PatternType::Literal }
}

fn acl_filter(pattern: &Pattern) -> AclFilter {
    AclFilter {
        resource: pattern.resource,
        name: Some(str_bytes(&pattern.name)),
        pattern: pattern.pattern,
        ..AclFilter::ANY
    }
}

fn acl(pattern: &Pattern, entry: &Entry) -> Acl {
    Acl {
        resource: pattern.resource,
        name: str_bytes(&pattern.name),
        pattern: pattern.pattern,
        principal: str_bytes(&entry.principal),
        host: str_bytes(&entry.host),
        operation: entry.operation,
        permission: entry.permission,
    }
}

fn format_entries(entries: &SortedSet<Entry>) -> String {
    entries.iter().map(|entry| format!("\t{entry}")).collect::<Vec<_>>().join("\n")
}

fn print_acls(found: &Entries, out: &mut Out) {
    for (pattern, entries) in found {
        out.line(format_args!("Current ACLs for resource `{pattern}`:\n{}\n", format_entries(entries)));
    }
}
