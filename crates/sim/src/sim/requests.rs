//! How many requests were sent, by API.

use super::host::client_of;
use super::world::World;
use crate::base::{HostId, OrdMap};
use crate::wire::ApiKey;

/// The requests that hosts have sent.
#[derive(Clone, Debug, Default)]
pub(super) struct Requests {
    /// By API.
    all: OrdMap<i16, u64>,
    /// Those of each host's process, since it started.
    own: OrdMap<(HostId, i16), u64>,
}

impl Requests {
    /// A host has sent one.
    pub(super) fn sent(&mut self, host: HostId, api: i16) {
        *self.all.entry(api).or_default() += 1;
        *self.own.entry((host, api)).or_default() += 1;
    }

    /// A host's process starts.
    pub(super) fn started(&mut self, host: HostId) {
        self.own.retain(|(of, _), _| *of != host);
    }
}

impl World {
    /// How many requests of an API were sent, by whomever.
    pub fn requests(&self, api: ApiKey) -> u64 {
        self.requests.all.get(&(api as i16)).copied().unwrap_or(0)
    }

    /// How many requests of an API a client has sent since it last started; none if there is no such client.
    pub fn requests_of(&self, api: ApiKey, client: &str) -> Option<u64> {
        let host = self.client_named(client)?;
        Some(self.requests.own.get(&(host, api as i16)).copied().unwrap_or(0))
    }

    /// The host of the client with this name, running or closed.
    fn client_named(&self, name: &str) -> Option<HostId> {
        let own = |host| client_of(host).map(|(_, own)| own).or(super::process_of(host).map(|(_, own)| own));
        let is_it = |(id, _): &(HostId, _)| own(self.host_name(*id)) == Some(name);
        self.hosts().find(is_it).map(|(id, _)| id)
    }
}
