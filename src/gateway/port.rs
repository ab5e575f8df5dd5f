//! A broker's or a service's port, open while its process is running.
//!
//! While a broker is down, connections to it are refused. When it comes back, it listens on the same port. In between,
//! a socket stays bound without listening. This keeps other processes from taking the port, and keeps a retrying
//! loopback client from connecting to itself, which can happen when it picks a free ephemeral port as its source.

use mio::net::{TcpListener, TcpStream};
use mio::{Interest, Registry, Token};
use socket2::{Domain, Socket, Type};
use std::io;
use std::net::SocketAddr;

/// The maximum number of connections waiting to be accepted.
const BACKLOG: i32 = 1_024;

pub(super) struct Port {
    address: SocketAddr,
    state: State,
}

enum State {
    /// Bound, but not listening.
    Bound(Socket),
    Listening(TcpListener),
    /// Not bound, because another process took the port as it was closed.
    Lost,
}

impl Port {
    /// Binds an address without listening. Port 0 picks any free port.
    pub(super) fn reserve(address: SocketAddr) -> io::Result<Self> {
        let socket = bind_socket(address)?;
        let address = socket.local_addr()?.as_socket().expect("the socket has an IP address");
        Ok(Self { address, state: State::Bound(socket) })
    }

    pub(super) fn address(&self) -> SocketAddr {
        self.address
    }

    /// Starts listening.
    pub(super) fn open(&mut self, registry: &Registry, token: Token) -> io::Result<()> {
        let socket = match std::mem::replace(&mut self.state, State::Lost) {
            State::Bound(socket) => socket,
            State::Listening(_) => panic!("the port is already open"),
            State::Lost => bind_socket(self.address)?,
        };
        socket.listen(BACKLOG)?;
        socket.set_nonblocking(true)?;
        let mut listener = TcpListener::from_std(socket.into());
        registry.register(&mut listener, token, Interest::READABLE)?;
        self.state = State::Listening(listener);
        Ok(())
    }

    /// Stops listening, so new connections are refused.
    pub(super) fn close(&mut self, registry: &Registry) -> io::Result<()> {
        if let State::Listening(mut listener) = std::mem::replace(&mut self.state, State::Lost) {
            registry.deregister(&mut listener)?;
            drop(listener);
        }
        self.state = State::Bound(bind_socket(self.address)?);
        Ok(())
    }

    /// Accepts a pending connection, or fails with `WouldBlock`.
    pub(super) fn accept(&self) -> io::Result<(TcpStream, SocketAddr)> {
        match &self.state {
            State::Listening(listener) => listener.accept(),
            State::Bound(_) | State::Lost => Err(io::ErrorKind::WouldBlock.into()),
        }
    }
}

fn bind_socket(address: SocketAddr) -> io::Result<Socket> {
    let socket = Socket::new(Domain::for_address(address), Type::STREAM, None)?;
    // A recently closed port may still have lingering connections, so it needs `SO_REUSEADDR`. Leave that off when
    // picking a free port, because two sockets that both set it can get the same port.
    let reuses_address = cfg!(unix) && address.port() != 0;
    socket.set_reuse_address(reuses_address)?;
    socket.bind(&address.into())?;
    socket.set_reuse_address(cfg!(unix))?;
    Ok(socket)
}
