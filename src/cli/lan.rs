//! `terrarium serve --lan`: serves the page to the phones in a room.

#![expect(clippy::disallowed_types, reason = "the server uses real sockets and threads")]

use super::http::{self, Handler, HttpResponse};
use flate2::Compression;
use flate2::write::GzEncoder;
use qrcodegen::{QrCode, QrCodeEcc};
use std::collections::BTreeMap;
use std::io::Write as _;
use std::net::{IpAddr, Ipv4Addr, SocketAddr, TcpListener, UdpSocket};
use std::sync::{Arc, Mutex, OnceLock, PoisonError};

/// The width of a QR code's quiet zone, in modules.
const QR_QUIET_ZONE: i32 = 4;

/// Starts serving on loopback and on `address`. Returns the local URL, and the text that tells a room how to join.
pub(super) fn start(address: &str, port: u16, page: Arc<Handler>) -> Result<(String, String), String> {
    let ip = match address {
        "" => {
            main_address().ok_or("cannot find this machine's network address: name it, as in `--lan 192.168.1.20`")?
        }
        _ => address.parse::<IpAddr>().ok().filter(|ip| !ip.is_unspecified()).ok_or_else(|| {
            format!("invalid address `{address}`: expected one of this machine's IP addresses, such as 192.168.1.20")
        })?,
    };
    // The browser keeps a teacher's classes by address, so they need the local one, which never changes.
    let local = http::listen(port)?;
    let local_address = local.local_addr().map_err(|error| error.to_string())?;
    let (shared, mut listeners) = (SocketAddr::new(ip, local_address.port()), vec![local]);
    if shared != local_address {
        listeners.push(TcpListener::bind(shared).map_err(|error| format!("cannot listen on {shared}: {error}"))?);
    }
    let files = Arc::new(CompressedFiles { page, cache: Mutex::default() });
    for listener in listeners {
        let files = files.clone();
        http::serve_each(listener, move |stream| http::respond_with(&stream, &|url, gzip| files.respond(url, gzip)));
    }
    let url = format!("http://{shared}/");
    let invitation = format!(
        "Anyone on this network can open the page at {url}\n\
         To use that address in a class's links, enter it on the Teach page.\n\n{}",
        qr_code(&url)
    );
    Ok((format!("http://{local_address}/"), invitation))
}

/// Returns the address of the interface with the default route. Connecting a UDP socket sends nothing.
fn main_address() -> Option<IpAddr> {
    let socket = UdpSocket::bind((Ipv4Addr::UNSPECIFIED, 0)).ok()?;
    socket.connect((Ipv4Addr::new(192, 0, 2, 1), 9)).ok()?;
    Some(socket.local_addr().ok()?.ip())
}

/// The page's files, each compressed once, because a whole room shares one wireless network.
struct CompressedFiles {
    page: Arc<Handler>,
    cache: Mutex<BTreeMap<String, Arc<OnceLock<Vec<u8>>>>>,
}

impl CompressedFiles {
    fn respond(&self, url: &str, accepts_gzip: bool) -> HttpResponse {
        let mut response = (self.page)(url);
        let Some(name) = http::file_name(url).filter(|_| response.status == "200 OK") else { return response };
        // Without HTTPS, there's no service worker to keep the files.
        if url.contains("?v=") {
            response.cache_control = "max-age=86400";
            response.headers += "Vary: Accept-Encoding\r\n";
        }
        if accepts_gzip {
            let entry = self.cache.lock().unwrap_or_else(PoisonError::into_inner).entry(name).or_default().clone();
            response.body = entry.get_or_init(|| gzip(&response.body)).clone();
            response.headers += "Content-Encoding: gzip\r\n";
        }
        response
    }
}

fn gzip(bytes: &[u8]) -> Vec<u8> {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::default());
    encoder.write_all(bytes).and_then(|()| encoder.finish()).expect("writing to memory can't fail")
}

/// Draws a QR code with two modules per character, in black on white whatever the terminal's colors are.
fn qr_code(url: &str) -> String {
    let code = QrCode::encode_text(url, QrCodeEcc::Low).expect("an address is short");
    let modules = -QR_QUIET_ZONE..code.size() + QR_QUIET_ZONE;
    let line = |y: i32| {
        let block = |x: i32| {
            [[' ', '▄'], ['▀', '█']][usize::from(code.get_module(x, y))][usize::from(code.get_module(x, y + 1))]
        };
        format!("\x1b[30;107m{}\x1b[0m\n", modules.clone().map(block).collect::<String>())
    };
    modules.clone().step_by(2).map(line).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_that_no_phone_could_open_is_rejected() {
        for address in ["0.0.0.0", "my-laptop"] {
            let error = start(address, 0, Arc::new(|_| HttpResponse::not_found())).unwrap_err();
            assert!(error.starts_with("invalid address"), "{error}");
        }
    }
}
