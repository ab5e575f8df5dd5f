//! Losses on purpose: while somebody allows them, they break no law.

use super::world::World;
use std::fmt;
use std::sync::Arc;

/// What has to be true of a world for its losses to be allowed. It asks for no law.
pub trait Permission: fmt::Debug + Send + Sync {
    /// Whether it is, now.
    fn holds(&self, world: &World) -> bool;
}

impl World {
    /// From now on records may be lost as long as this holds.
    pub fn allow(&mut self, permission: Arc<dyn Permission>) {
        self.permissions.push_back(permission);
    }

    /// Whether the losses so far are allowed.
    pub fn allows_losses(&self) -> bool {
        self.permissions.iter().any(|permission| permission.holds(self))
    }
}
