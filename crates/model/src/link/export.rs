//! The formats that a session can be exported in.

use serde::{Deserialize, Serialize};

/// What a session can be exported as.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Format {
    /// A compose file and a shell script.
    #[default]
    Docker,
    /// A test for Node.js's own runner.
    JavaScript,
    /// A test for `unittest` or pytest.
    Python,
    /// A program for `java`.
    Java,
    /// A test for `go test`.
    Go,
}

impl Format {
    /// All of them.
    pub const ALL: [Self; 5] = [Self::Docker, Self::JavaScript, Self::Python, Self::Java, Self::Go];

    /// Its name; on the command line in small letters.
    pub fn name(self) -> &'static str {
        match self {
            Self::Docker => "Docker",
            Self::JavaScript => "JavaScript",
            Self::Python => "Python",
            Self::Java => "Java",
            Self::Go => "Go",
        }
    }

    /// The command that runs its files, in their folder.
    pub fn command(self) -> &'static str {
        match self {
            Self::Docker => "bash session.sh",
            Self::JavaScript => "node --test session.test.mjs",
            Self::Python => "python3 test_session.py",
            Self::Java => "java SessionTest.java",
            Self::Go => "go test session_test.go",
        }
    }
}

/// A file of an export.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct File {
    /// Its name.
    pub name: String,
    /// Its text.
    pub text: String,
}
