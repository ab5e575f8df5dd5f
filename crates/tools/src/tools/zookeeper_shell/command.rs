//! Parses and runs a single ZooKeeper shell command.

use crate::tools::java::date_text;
use crate::tools::out::Out;
use crate::wire::zookeeper::{ANY_VERSION, CreateMode, Op, Reply, Stat, ZkError, ZkOpResult};
use crate::zookeeper::check_path;

/// The name, usage, and help text of each simulated command.
pub(super) const COMMANDS: [(&str, &str, &str); 8] = [
    ("create", "[-s] [-e] path [data]", "Create a znode. -s makes it sequential, and -e makes it ephemeral"),
    ("delete", "[-v version] path", "Delete a znode that has no children"),
    ("deleteall", "path", "Delete a znode and all its descendants"),
    ("get", "[-s] [-w] path", "Print a znode's data. -s adds its stat, and -w sets a watch"),
    ("ls", "[-s] [-w] [-R] path", "List a znode's children. -R lists all its descendants"),
    ("quit", "", "Close the session and exit"),
    ("set", "[-s] [-v version] path data", "Replace a znode's data"),
    ("stat", "[-w] path", "Print a znode's versions, zxids, and owner"),
];

/// ZooKeeper's other commands, which aren't simulated.
const UNSIMULATED_COMMANDS: &str = "addWatch addauth close config connect delquota getAcl getAllChildrenNumber getEphemerals \
    history listquota printwatches reconfig redo removewatches setAcl setquota sync version whoami";

/// The exit status for an unknown command.
const EXIT_NOT_FOUND: i32 = 127;

/// A failed command's message and exit status.
pub(super) type Failure = (String, i32);

#[derive(Clone, Debug)]
pub(super) struct Command {
    name: &'static str,
    /// The letters of the given options.
    options: String,
    version: i32,
    path: String,
    data: Option<String>,
    /// For `ls -R` and `deleteall`: a stack of the znodes whose children haven't been read yet.
    unvisited: Vec<String>,
    /// For `deleteall`: the znodes found so far, each one after its parent.
    found: Vec<String>,
}

/// Splits a line into words. Quotes only count around a whole word, so JSON only needs quoting if it contains spaces.
pub(super) fn split_words(line: &str) -> Vec<String> {
    let (mut words, mut rest) = (Vec::new(), line.trim_start());
    while let Some(first) = rest.chars().next() {
        let quoted = matches!(first, '"' | '\'').then(|| rest[1..].split_once(first)).flatten();
        let (word, after) = quoted.or_else(|| rest.split_once(char::is_whitespace)).unwrap_or((rest, ""));
        words.push(word.to_owned());
        rest = after.trim_start();
    }
    words
}

fn unknown_command(name: &str) -> Failure {
    if UNSIMULATED_COMMANDS.split(' ').any(|known| known == name) {
        return (format!("`{name}` isn't simulated yet"), 1);
    }
    let usages: String = COMMANDS.iter().map(|(name, usage, _)| format!("\t{name} {usage}\n")).collect();
    (
        format!("ZooKeeper -server host:port cmd args\n{usages}Command not found: Command not found {name}"),
        EXIT_NOT_FOUND,
    )
}

impl Command {
    /// Parses a command from its name and arguments.
    pub(super) fn parse(name: &str, words: &[String]) -> Result<Self, Failure> {
        let (name, usage, _) =
            COMMANDS.into_iter().find(|(known, ..)| *known == name).ok_or_else(|| unknown_command(name))?;
        let usage_error = || (format!("{name} {usage}"), 1);
        let (mut options, mut version, mut positional) = (String::new(), ANY_VERSION, Vec::new());
        let mut words = words.iter();
        while let Some(word) = words.next() {
            match word.strip_prefix('-').filter(|letters| letters.starts_with(char::is_alphabetic)) {
                Some("c" | "t") if name == "create" => return Err((format!("`create {word}` isn't simulated yet"), 1)),
                Some(letters) if !letters.chars().all(|letter| usage.contains(&format!("[-{letter}"))) => {
                    let error = "org.apache.commons.cli.UnrecognizedOptionException: Unrecognized option";
                    return Err((format!("{error}: {word}"), 1));
                }
                Some("v") => version = words.next().and_then(|word| word.parse().ok()).ok_or_else(usage_error)?,
                Some(letters) => options += letters,
                None => positional.push(word.clone()),
            }
        }
        let mut positional = positional.into_iter();
        let (path, data) = (positional.next().ok_or_else(usage_error)?, positional.next());
        match name {
            "set" if data.is_none() => return Err(usage_error()),
            "create" if positional.next().is_some() => {
                return Err(("ACLs aren't simulated yet. If the data contains spaces, put it in quotes.".into(), 1));
            }
            // Older tutorials use the form `get path watch`.
            "get" | "ls" | "stat" if data.is_some() => options.push('w'),
            _ => {}
        }
        // A sequential znode's name can be just its sequence number.
        let number = if name == "create" && options.contains('s') && path.ends_with('/') { "0" } else { "" };
        check_path(&format!("{path}{number}")).map_err(|message| (message, 1))?;
        let unvisited = if name == "deleteall" || options.contains('R') { vec![path.clone()] } else { Vec::new() };
        Ok(Self { name, options, version, found: unvisited.clone(), unvisited, path, data })
    }

    fn has_option(&self, option: char) -> bool {
        self.options.contains(option)
    }

    pub(super) fn next_op(&self) -> Op {
        let (path, data, version, watch) = (self.path.clone(), self.data.clone(), self.version, self.has_option('w'));
        match (self.name, self.unvisited.last()) {
            (_, Some(path)) => Op::GetChildren { path: path.clone(), watch },
            ("ls", _) => Op::GetChildren { path, watch },
            ("get", _) => Op::GetData { path, watch },
            ("stat", _) => Op::Exists { path, watch },
            ("set", _) => Op::SetData { path, data, version },
            ("delete", _) => Op::Delete { path, version },
            ("deleteall", _) => {
                Op::Multi(self.found.iter().rev().map(|path| Op::Delete { path: path.clone(), version }).collect())
            }
            _ => {
                let mode = match (self.has_option('e'), self.has_option('s')) {
                    (false, false) => CreateMode::Persistent,
                    (true, false) => CreateMode::Ephemeral,
                    (false, true) => CreateMode::PersistentSequential,
                    (true, true) => CreateMode::EphemeralSequential,
                };
                Op::Create { path, data, mode }
            }
        }
    }

    /// Handles the reply to the last operation. Returns `true` if the command is done.
    pub(super) fn handle_reply(&mut self, reply: Reply, out: &mut Out) -> Result<bool, Failure> {
        let stat = match (self.unvisited.pop(), reply) {
            (Some(parent), Ok(ZkOpResult::Children(names, _))) => return Ok(self.walk(&parent, &names, out)),
            // The znode was deleted after its parent was read.
            (Some(path), Err(rejection)) if rejection.error == ZkError::NoNode && path != self.path => {
                self.found.retain(|found| *found != path);
                return Ok(self.walk(&path, &[], out));
            }
            (None, Err(rejection)) if self.name == "deleteall" && rejection.error != ZkError::ConnectionLoss => {
                out.error_line("Failed to delete some node(s) in the subtree!");
                None
            }
            (_, Err(rejection)) => return Err(self.failure(rejection.error)),
            (_, Ok(ZkOpResult::Created(path))) => {
                out.error_line(format_args!("Created {path}"));
                None
            }
            (_, Ok(ZkOpResult::Children(names, stat))) => {
                out.line(format_args!("[{}]", names.join(", ")));
                Some(stat)
            }
            (_, Ok(ZkOpResult::Data(data, stat))) => {
                out.line(data.as_deref().unwrap_or("null"));
                Some(stat)
            }
            (_, Ok(ZkOpResult::Stat(stat))) => Some(stat),
            (_, Ok(ZkOpResult::Done | ZkOpResult::Multi(_))) => None,
        };
        if let Some(stat) = stat.filter(|_| self.name == "stat" || self.has_option('s')) {
            print_stat(&stat, out);
        }
        Ok(true)
    }

    /// Handles a znode's children during a recursive walk. Returns `true` if the command is done.
    fn walk(&mut self, parent: &str, names: &[String], out: &mut Out) -> bool {
        let paths: Vec<String> = names.iter().map(|name| format!("{}/{name}", parent.trim_end_matches('/'))).collect();
        self.unvisited.extend(paths.iter().rev().cloned());
        if self.name == "deleteall" {
            self.found.extend(paths);
            return false;
        }
        for path in (parent == self.path).then_some(&self.path).into_iter().chain(&paths) {
            out.line(path);
        }
        self.unvisited.is_empty()
    }

    pub(super) fn failure(&self, error: ZkError) -> Failure {
        let prefix = match error {
            ZkError::NoNode => "Node does not exist:",
            ZkError::NodeExists => "Node already exists:",
            ZkError::BadVersion => "version No is not valid :",
            ZkError::NotEmpty => "Node not empty:",
            ZkError::NoChildrenForEphemerals => "Ephemerals cannot have children:",
            ZkError::BadArguments => "Arguments are not valid :",
            ZkError::ConnectionLoss => "KeeperErrorCode = ConnectionLoss for",
            ZkError::SessionExpired => "KeeperErrorCode = Session expired for",
        };
        (format!("{prefix} {}", self.path), 1)
    }
}

fn print_stat(stat: &Stat, out: &mut Out) {
    let Stat { czxid, mzxid, pzxid, version, cversion, ephemeral_owner, data_length, num_children, .. } = *stat;
    let (ctime, mtime) = (date_text(stat.ctime), date_text(stat.mtime));
    out.line(format_args!(
        "cZxid = {czxid:#x}\nctime = {ctime}\nmZxid = {mzxid:#x}\nmtime = {mtime}\npZxid = {pzxid:#x}\n\
         cversion = {cversion}\ndataVersion = {version}\naclVersion = 0\nephemeralOwner = {ephemeral_owner:#x}\n\
         dataLength = {data_length}\nnumChildren = {num_children}"
    ));
}
