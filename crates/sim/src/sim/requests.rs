//! Counts requests by API.

use super::host::client_of;
use super::world::World;
use crate::base::{HostId, OrdMap};
use crate::wire::ApiKey;

/// The number of requests that hosts have sent.
#[derive(Clone, Debug, Default)]
pub(super) struct Requests {
    by_api: OrdMap<i16, u64>,
    /// Counts by host and API, since the host's process last started.
    by_host: OrdMap<(HostId, i16), u64>,
}

impl Requests {
    pub(super) fn on_sent(&mut self, host: HostId, api: i16) {
        *self.by_api.entry(api).or_default() += 1;
        *self.by_host.entry((host, api)).or_default() += 1;
    }

    /// Resets a host's counts when its process starts.
    pub(super) fn on_started(&mut self, host: HostId) {
        self.by_host.retain(|(sender, _), _| *sender != host);
    }
}

impl World {
    /// Returns the total number of requests sent for an API.
    pub fn requests(&self, api: ApiKey) -> u64 {
        self.requests.by_api.get(&(api as i16)).copied().unwrap_or(0)
    }

    /// Returns how many requests a client has sent for an API since it last started, or `None` if the client is
    /// unknown.
    pub fn requests_of(&self, api: ApiKey, client: &str) -> Option<u64> {
        let host = self.client_named(client)?;
        Some(self.requests.by_host.get(&(host, api as i16)).copied().unwrap_or(0))
    }

    /// Returns the host of the client with this name, running or closed.
    fn client_named(&self, name: &str) -> Option<HostId> {
        let short_name = |host| {
            client_of(host)
                .map(|(_, short_name)| short_name)
                .or(super::process_of(host).map(|(_, short_name)| short_name))
        };
        let has_name = |(id, _): &(HostId, _)| short_name(self.host_name(*id)) == Some(name);
        self.hosts().find(has_name).map(|(id, _)| id)
    }
}
