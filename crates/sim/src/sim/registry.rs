//! Starts a world's schema registry, and decodes records using its schemas.

use super::host::Node;
use super::world::World;
use super::{Applied, CommandError};
use crate::base::{HostId, Json};
use crate::client::registry::{Registry, RegistryConfig};
use crate::sim::CommandLine;
use crate::wire::avro::{Unions, unframed};

/// The name of the registry's host.
pub const REGISTRY: &str = "registry";

impl World {
    /// Returns the schema registry, running or not.
    pub fn registry(&self) -> Option<(HostId, &Registry)> {
        match &self.host(self.registry?).node {
            Node::Registry(registry) => Some((self.registry?, registry)),
            _ => None,
        }
    }

    /// Decodes an Avro key or value and returns it with its schema ID. Returns `None` if the registry can't decode it.
    pub fn decoded(&self, bytes: &[u8]) -> Option<(i32, Json)> {
        let (id, bytes) = unframed(bytes)?;
        let (value, length) = self.registry()?.1.store().schema(id)?.decode(bytes, Unions::Bare).ok()?;
        (length == bytes.len()).then_some((id, value))
    }

    pub(super) fn start_registry(
        &mut self,
        line: &CommandLine,
        name: &str,
        config: &RegistryConfig,
    ) -> Result<Applied, CommandError> {
        if self.registry.is_some() {
            return Err(CommandError(
                "a registry already exists, and only one is supported: use `start registry` to start it again".into(),
            ));
        }
        self.check_free_port(config.port)?;
        let registry = Registry::new(name, config.clone(), self.bootstrap());
        self.registry = Some(HostId(self.host_count() as u32));
        Ok(self.start_client(line, REGISTRY.into(), Node::Registry(Box::new(registry))))
    }
}
