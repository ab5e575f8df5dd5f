//! Parses the flags for a broker's listeners and container (`--listeners`, `--advertised-listeners`, `--container`, and
//! `--publish`), and `--in`, which says where a client runs.

use super::flags::{self, Flag};
use crate::base::Endpoint;
use crate::broker::Listener;
use crate::script::cursor::{Cursor, Word};
use crate::script::error::Error;
use crate::sim::{BrokerSpec, GATEWAY_LISTENER};
use std::sync::Arc;

/// The flags that [`ListenerFlags::apply_flag`] handles.
pub(super) const FLAGS: [&str; 4] = ["--listeners", "--advertised-listeners", "--container", "--publish"];

const EXPECTED_LISTENERS: &str = "listeners such as INTERNAL://kafka:29092,EXTERNAL://localhost:9092";

/// A flag's value and the named endpoints parsed from it.
type ListenerList = (Word, Vec<(Arc<str>, Endpoint)>);

/// The listener flags from one `broker N` line.
#[derive(Default)]
pub(super) struct ListenerFlags {
    sockets: Option<ListenerList>,
    advertised: Option<ListenerList>,
    /// The first `--container` or `--publish` flag.
    container_flag: Option<Word>,
}

impl ListenerFlags {
    pub(super) fn apply_flag(
        &mut self,
        broker: &mut BrokerSpec,
        flag: Flag,
        cursor: &mut Cursor<'_>,
    ) -> Result<(), Error> {
        let name = flag.name.clone();
        match name.text.as_str() {
            "--listeners" => {
                return flags::set_once(
                    &mut self.sockets,
                    parse_listeners(flag.value(cursor, EXPECTED_LISTENERS)?)?,
                    &name,
                );
            }
            "--advertised-listeners" => {
                return flags::set_once(
                    &mut self.advertised,
                    parse_listeners(flag.value(cursor, EXPECTED_LISTENERS)?)?,
                    &name,
                );
            }
            "--container" => {
                let names = flag.value(cursor, "comma-separated container names")?;
                for text in names.text.split(',') {
                    let name = flags::name(Word { text: text.to_owned(), at: names.at }, "container name")?;
                    broker.container.get_or_insert_default().names.push(name.into());
                }
            }
            _ => {
                let word = flag.value(cursor, "a port mapping such as `9092:9092`")?;
                let ports = word.text.split_once(':').and_then(|(on_host, inner)| port(on_host).zip(port(inner)));
                let invalid =
                    || word.error(format!("invalid port mapping `{}`: expected HOST_PORT:CONTAINER_PORT", word.text));
                broker.container.get_or_insert_default().published.push(ports.ok_or_else(invalid)?);
            }
        }
        self.container_flag.get_or_insert(name);
        Ok(())
    }

    /// Adds the listeners to the broker in their advertised order. As in Kafka, each list defaults to the other, and a
    /// listener without a host is advertised under its machine's name.
    pub(super) fn finish(self, broker: &mut BrokerSpec) -> Result<(), Error> {
        let container_name = broker.container.as_ref().map(|container| container.names.first().cloned());
        if let (Some(flag), Some(None)) = (&self.container_flag, &container_name) {
            return Err(flag.error("missing `--container`: `--publish` only works for a broker in a container"));
        }
        let Some((word, advertised)) = self.advertised.as_ref().or(self.sockets.as_ref()) else {
            return match self.container_flag.filter(|_| broker.listeners.is_empty()) {
                Some(flag) => {
                    Err(flag.error(format!("missing `--advertised-listeners`: a container needs {EXPECTED_LISTENERS}")))
                }
                None => Ok(()),
            };
        };
        let machine_name = container_name.flatten().unwrap_or_else(|| "localhost".into());
        broker.listeners.clear();
        for (name, address) in advertised {
            let socket = match &self.sockets {
                None => Endpoint { host: "".into(), port: address.port },
                Some((word, sockets)) => {
                    let found = sockets.iter().find(|(other, _)| other == name).map(|(_, socket)| socket.clone());
                    found.ok_or_else(|| {
                        word.error(format!(
                            "missing listener `{name}`: it's in `--advertised-listeners` but not in `--listeners`"
                        ))
                    })?
                }
            };
            if broker.listeners.iter().any(|other| other.name == *name || other.socket.port == socket.port) {
                return Err(
                    word.error(format!("invalid listener `{name}`: another listener has the same name or port"))
                );
            }
            let is_wildcard = matches!(&*address.host, "" | "0.0.0.0");
            let advertised =
                Endpoint { host: if is_wildcard { &machine_name } else { &address.host }.clone(), ..*address };
            broker.listeners.push(Listener { name: name.clone(), socket, advertised });
        }
        let sockets = self.sockets.iter().flat_map(|(_, sockets)| sockets);
        match sockets.map(|(name, _)| name).find(|name| advertised.iter().all(|(other, _)| other != *name)) {
            Some(name) => Err(word.error(format!(
                "missing listener `{name}`: it's in `--listeners` but not in `--advertised-listeners`"
            ))),
            None => Ok(()),
        }
    }
}

/// Finalizes a broker's address at the end of the setup. If the broker has named listeners, the first one becomes its
/// address, and any `--host` or `--port` becomes an extra listener for the gateway.
pub(super) fn finalize_address(broker: &mut BrokerSpec, has_explicit_address: bool) {
    let Some(first) = broker.listeners.first().map(|listener| listener.advertised.clone()) else { return };
    let gateway_address = std::mem::replace(&mut broker.listener, first);
    if has_explicit_address {
        broker.listeners.push(Listener { name: GATEWAY_LISTENER.into(), ..Listener::plaintext(&gateway_address) });
    }
}

/// Parses `--in docker` or `--in host`. Returns `true` for `docker`.
pub(super) fn is_in_docker(flag: Flag, cursor: &mut Cursor<'_>) -> Result<bool, Error> {
    let word = flag.value(cursor, "`docker` or `host`")?;
    match word.text.as_str() {
        "docker" => Ok(true),
        "host" => Ok(false),
        other => Err(word.error(format!("expected `docker` or `host`, found `{other}`"))),
    }
}

fn port(text: &str) -> Option<u16> {
    text.parse().ok().filter(|port| *port > 0)
}

fn parse_listeners(word: Word) -> Result<ListenerList, Error> {
    let entry = |text: &str| {
        let (name, address) = text.trim().split_once("://")?;
        let (host, number) = address.rsplit_once(':')?;
        let name = name.to_ascii_uppercase();
        let is_valid_name = !name.is_empty() && name != GATEWAY_LISTENER;
        is_valid_name.then_some((name.into(), Endpoint { host: host.into(), port: port(number)? }))
    };
    match word.text.split(',').map(entry).collect() {
        Some(entries) => Ok((word, entries)),
        None => Err(word.error(format!(
            "invalid listeners `{}`: expected {EXPECTED_LISTENERS} (the name {GATEWAY_LISTENER} is reserved)",
            word.text
        ))),
    }
}
