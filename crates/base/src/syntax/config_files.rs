//! Recognizes compose files and properties files.

/// What a file holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FileKind {
    /// Docker Compose's services.
    Compose,
    /// A broker's or a controller's properties.
    Server,
    /// A producer's or a consumer's properties.
    Client,
}

impl FileKind {
    /// Whether a file's name says that it is one of these, and no script.
    pub fn is_named(name: &str) -> bool {
        let name = name.to_ascii_lowercase();
        [".yml", ".yaml", ".properties"].iter().any(|ending| name.ends_with(ending))
    }

    /// What a text looks like, if it looks like any of these.
    pub fn of_text(text: &str) -> Option<Self> {
        let has = |starts: &[&str]| text.lines().any(|line| starts.iter().any(|it| line.trim_start().starts_with(it)));
        if has(&["services:", "image:", "environment:"]) {
            Some(Self::Compose)
        } else if has(&["node.id", "broker.id", "process.roles", "listeners", "advertised.listeners", "log.dir"]) {
            Some(Self::Server)
        } else {
            let of_client = ["bootstrap.servers", "group.id", "acks", "client.id", "auto.offset.reset"];
            has(&of_client).then_some(Self::Client)
        }
    }

    /// What a file holds: by its name if that says it, or else by its text.
    pub fn of(name: &str, text: &str) -> Self {
        let name = name.rsplit(['/', '\\']).next().unwrap_or(name).to_ascii_lowercase();
        match Self::of_text(text) {
            _ if name.ends_with(".yml") || name.ends_with(".yaml") => Self::Compose,
            _ if name == "server.properties" => Self::Server,
            kind => kind.unwrap_or(Self::Server),
        }
    }
}
