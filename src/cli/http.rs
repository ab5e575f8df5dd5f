//! A minimal web server for the page. It only handles GET requests.

#![expect(clippy::disallowed_methods, clippy::disallowed_types, reason = "the server uses real sockets")]

use std::io::{self, BufRead as _, BufReader, Read as _, Write as _};
use std::net::{Ipv4Addr, TcpListener, TcpStream};
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::thread;
use std::time::Duration;

/// The timeout for each read and write.
const IO_TIMEOUT: Duration = Duration::from_secs(25);

/// The maximum size of the request line and headers.
const MAX_HEAD_BYTES: u64 = 64 << 10;

pub(crate) struct HttpResponse {
    /// A status such as `200 OK`.
    pub(crate) status: &'static str,
    pub(crate) cache_control: &'static str,
    /// All other headers except `Content-Length` and `Connection`, each ending in CRLF.
    pub(crate) headers: String,
    pub(crate) body: Vec<u8>,
}

impl HttpResponse {
    /// Returns a response that a later visit won't reuse, with the content type that the file name implies.
    pub(crate) fn file(name: &str, body: Vec<u8>) -> Self {
        let content_type = media_type(name);
        // With `no-store`, Chromium downloads the icon sprite again for each icon on the page.
        let cache_control = if content_type == "image/svg+xml" { "no-cache" } else { "no-store" };
        Self { status: "200 OK", cache_control, headers: format!("Content-Type: {content_type}\r\n"), body }
    }

    pub(crate) fn not_found() -> Self {
        Self { status: "404 Not Found", ..Self::file("error.txt", b"not found\n".to_vec()) }
    }
}

/// A request handler. It receives the URL's path and query.
pub(crate) type Handler = dyn Fn(&str) -> HttpResponse + Send + Sync;

/// Returns the file name in a URL, which for a folder is its `index.html`.
pub(crate) fn file_name(url: &str) -> Option<String> {
    let path = url.split(['?', '#']).next().unwrap_or_default();
    let name = path.strip_prefix('/')?;
    Some(format!("{name}{}", if path.ends_with('/') { "index.html" } else { "" }))
}

/// Returns a file's content type. Browsers only stream-compile WebAssembly that is served as `application/wasm`.
pub(crate) fn media_type(name: &str) -> &'static str {
    match name.rsplit('.').next().unwrap_or_default() {
        "html" => "text/html; charset=utf-8",
        "js" | "mjs" => "text/javascript; charset=utf-8",
        "css" => "text/css; charset=utf-8",
        "wasm" => "application/wasm",
        "json" => "application/json",
        "webmanifest" => "application/manifest+json",
        "svg" => "image/svg+xml",
        "xml" => "application/xml",
        "png" => "image/png",
        "ico" => "image/x-icon",
        "woff2" => "font/woff2",
        "txt" | "md" | "terra" => "text/plain; charset=utf-8",
        _ => "application/octet-stream",
    }
}

/// Binds a port on the loopback interface. Port 0 picks any free port.
///
/// # Errors
/// Fails if the port can't be bound. The message suggests a fix where there is one.
pub(crate) fn listen(port: u16) -> Result<TcpListener, String> {
    TcpListener::bind((Ipv4Addr::LOCALHOST, port)).map_err(|error| match error.kind() {
        io::ErrorKind::AddrInUse => format!("port {port} is already in use: choose another with --port N"),
        _ => format!("cannot listen on 127.0.0.1:{port}: {error}"),
    })
}

/// Starts serving in the background, and returns the page's URL.
///
/// Each connection gets its own thread and closes after one response, so idle browser connections never block others.
///
/// # Errors
/// Fails if the listener has no local address.
pub(crate) fn start(listener: TcpListener, handler: Arc<Handler>) -> io::Result<String> {
    let address = format!("http://{}/", listener.local_addr()?);
    serve_each(listener, move |stream| respond(&stream, &*handler));
    Ok(address)
}

/// Calls `serve` on a new thread for each connection.
pub(crate) fn serve_each(listener: TcpListener, serve: impl Fn(TcpStream) -> io::Result<()> + Send + Sync + 'static) {
    let serve = Arc::new(serve);
    thread::spawn(move || {
        for stream in listener.incoming().flatten() {
            let serve = Arc::clone(&serve);
            // Ignore errors, which just mean that the browser disconnected.
            thread::spawn(move || drop(serve(stream)));
        }
    });
}

/// Reads one request, and writes its response.
pub(crate) fn respond(stream: &TcpStream, handler: &Handler) -> io::Result<()> {
    respond_with(stream, &|url, _| handler(url))
}

/// Like [`respond`], but also tells the handler whether the client accepts gzip.
pub(crate) fn respond_with(mut stream: &TcpStream, handler: &dyn Fn(&str, bool) -> HttpResponse) -> io::Result<()> {
    stream.set_write_timeout(Some(IO_TIMEOUT))?;
    stream.set_read_timeout(Some(IO_TIMEOUT))?;
    let mut head = BufReader::new(stream.take(MAX_HEAD_BYTES));
    let mut request = String::new();
    head.read_line(&mut request)?;
    let (mut line, mut accepts_gzip) = (String::new(), false);
    while head.read_line(&mut line)? > 2 {
        line.make_ascii_lowercase();
        accepts_gzip |= line
            .strip_prefix("accept-encoding:")
            .is_some_and(|encodings| encodings.split(',').any(|it| it.trim() == "gzip"));
        line.clear();
    }
    let HttpResponse { status, cache_control, headers, body } = match request.split(' ').collect::<Vec<_>>()[..] {
        ["GET", url, _] => handler(url, accepts_gzip),
        _ => HttpResponse {
            status: "405 Method Not Allowed",
            ..HttpResponse::file("error.txt", b"only GET is supported\n".to_vec())
        },
    };
    write!(stream, "HTTP/1.1 {status}\r\nCache-Control: {cache_control}\r\n{headers}")?;
    write!(stream, "Content-Length: {}\r\nConnection: close\r\n\r\n", body.len())?;
    stream.write_all(&body)
}

/// Opens a URL in the user's browser.
///
/// # Errors
/// Fails if no browser can be started. The user can still copy the URL from the terminal.
pub(crate) fn open_browser(address: &str) -> Result<(), String> {
    let program = match () {
        () if cfg!(target_os = "macos") => "open",
        () if cfg!(windows) => "rundll32",
        () => "xdg-open",
    };
    // Explorer mistakes a URL with a query string for a file name.
    let arguments: &[&str] = if cfg!(windows) { &["url.dll,FileProtocolHandler", address] } else { &[address] };
    let started = Command::new(program).args(arguments).stdin(Stdio::null()).stdout(Stdio::null()).spawn();
    started.map(drop).map_err(|error| format!("cannot open a browser with {program}: {error}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn returns_the_content_types_that_browsers_require() {
        assert_eq!(media_type("web_bg.wasm"), "application/wasm");
        assert!(media_type("www/worker.js").starts_with("text/javascript"));
        assert!(media_type("www/page.css").starts_with("text/css"));
        assert_eq!(media_type("unheard-of"), "application/octet-stream");
    }

    #[test]
    fn maps_a_url_to_a_file_name() {
        assert_eq!(file_name("/").as_deref(), Some("index.html"));
        assert_eq!(file_name("/?lesson=1.1").as_deref(), Some("index.html"));
        assert_eq!(file_name("/www/page.css?v=2").as_deref(), Some("www/page.css"));
        assert_eq!(file_name("/manual/").as_deref(), Some("manual/index.html"));
        assert_eq!(file_name("page.css"), None);
    }

    #[test]
    fn the_port_in_use_error_suggests_a_fix() {
        let taken = listen(0).expect("a free port");
        let port = taken.local_addr().expect("an address").port();
        let message = listen(port).expect_err("it is taken");
        assert!(message.contains(&port.to_string()) && message.contains("--port"), "{message}");
    }

    #[test]
    fn serves_files_over_http_without_caching() {
        let listener = listen(0).expect("a free port");
        let port = listener.local_addr().expect("an address").port();
        let handler = |url: &str| match file_name(url).as_deref() {
            Some("web_bg.wasm") => HttpResponse::file("web_bg.wasm", b"\0asm".to_vec()),
            _ => HttpResponse::not_found(),
        };
        start(listener, Arc::new(handler)).expect("it has an address");
        let send = |request: &str| {
            let mut stream = TcpStream::connect((Ipv4Addr::LOCALHOST, port)).expect("it listens");
            stream.write_all(request.as_bytes()).expect("it reads");
            let mut response = String::new();
            stream.read_to_string(&mut response).expect("text");
            response
        };
        let found = send("GET /web_bg.wasm HTTP/1.1\r\nHost: x\r\n\r\n");
        assert!(found.starts_with("HTTP/1.1 200 OK\r\n") && found.ends_with("\r\n\r\n\0asm"), "{found}");
        assert!(
            found.contains("Content-Type: application/wasm") && found.contains("Cache-Control: no-store"),
            "{found}"
        );
        assert!(send("GET /../Cargo.toml HTTP/1.1\r\n\r\n").starts_with("HTTP/1.1 404"));
        assert!(send("POST / HTTP/1.1\r\n\r\n").starts_with("HTTP/1.1 405"));
    }
}
