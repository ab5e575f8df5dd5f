//! Kafka's command-line tools, built on the simulated clients.

mod released;
pub mod tools;

use terrarium_base as base;
use terrarium_clients::client;
use terrarium_protocol::{machine, wire};
use terrarium_server::{cluster, zookeeper};

#[cfg(test)]
mod tests {
    use crate::base::syntax::commands::TOOLS;
    use crate::tools::{names, other_names};

    #[test]
    fn the_script_reader_knows_every_tool() {
        assert_eq!(names().chain(other_names()).collect::<Vec<_>>(), TOOLS);
    }
}
