//! What both ends of a SASL login share: the mechanisms, SCRAM's messages and keys, and JAAS configs.

mod jaas;
pub mod scram;

pub use jaas::Jaas;
pub use scram::Scram;

/// A way to log in.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mechanism {
    /// The client sends its password (RFC 4616).
    Plain,
    /// The client proves that it knows its password (RFC 5802).
    Scram(Scram),
}

impl Mechanism {
    /// Those that are built, in the order in which a broker lists them.
    pub const ALL: [Self; 3] = [Self::Plain, Self::Scram(Scram::Sha512), Self::Scram(Scram::Sha256)];

    /// The mechanism of this name, if it is built.
    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|mechanism| mechanism.name() == name)
    }

    /// Its name in configs and handshakes.
    pub fn name(self) -> &'static str {
        match self {
            Self::Plain => "PLAIN",
            Self::Scram(scram) => scram.name(),
        }
    }
}
