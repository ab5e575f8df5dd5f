//! Implements `curl` with the options that tutorials use. It can only reach the simulation's HTTP servers.

use super::files::Files;
use super::out::Out;
use super::{ParseResult, Rejection, ToolOutput, UnsimulatedFeature};
use crate::base::{Endpoint, SimDuration, SimTime};
use crate::client::{HttpCall, HttpError};
use crate::machine::{Ctx, Input};
use crate::wire::http::{HttpRequest, HttpResponse, NOTE_HEADER, Url, is_local};

/// Each option's short name, long name, value placeholder, and help text.
const OPTIONS: [(&str, &str, &str, &str); 21] = [
    ("-X", "--request", "<method>", "HTTP method to use"),
    ("-H", "--header", "<header>", "Add a header, such as 'Content-Type: application/json'"),
    ("-d", "--data", "<data>", "Request body. @FILE reads a file, and @- reads stdin"),
    ("", "--data-raw", "<data>", "Like --data, but @ has no special meaning"),
    ("", "--data-binary", "<data>", "Like --data, but keeps a file's line breaks"),
    ("", "--json", "<data>", "Like --data, but also sets the JSON headers"),
    ("", "--url", "<url>", "URL to request"),
    ("-i", "--include", "", "Also print the response headers"),
    ("-v", "--verbose", "", "Print request and response headers to stderr"),
    ("-s", "--silent", "", "Don't print errors"),
    ("-S", "--show-error", "", "Print errors even with -s"),
    ("-f", "--fail", "", "Fail if the status is 400 or higher"),
    ("-o", "--output", "<file>", "Only /dev/null is supported. Use > FILE to write a file"),
    ("-w", "--write-out", "<format>", "Print this text at the end. %{http_code} is the status"),
    ("-m", "--max-time", "<seconds>", "Time out after this many seconds (default: 300)"),
    ("-u", "--user", "<user:password>", "Ignored: no simulated server needs HTTP credentials"),
    ("-L", "--location", "", "Ignored: no simulated server redirects"),
    ("-k", "--insecure", "", "Ignored: TLS isn't simulated"),
    ("-g", "--globoff", "", "Ignored: URLs are never treated as patterns"),
    ("", "--no-progress-meter", "", "Ignored: there is no progress meter"),
    ("-h", "--help", "", "Show this help"),
];

/// Real curl waits forever, but a script has to continue eventually.
const DEFAULT_MAX_TIME: SimDuration = SimDuration::from_secs(300);

/// A parsed curl command.
#[derive(Clone, Debug)]
pub(super) struct Curl {
    server: Endpoint,
    request: HttpRequest,
    max_time: SimDuration,
    options: CurlOptions,
}

/// The given options by long name, with their values.
#[derive(Clone, Debug, Default)]
struct CurlOptions(Vec<(&'static str, String)>);

impl CurlOptions {
    fn last(&self, name: &str) -> Option<&str> {
        self.0.iter().rfind(|(option, _)| *option == name).map(|(_, value)| value.as_str())
    }

    fn has(&self, name: &str) -> bool {
        self.last(name).is_some()
    }

    /// Returns curl's output for a failure. The message is omitted in silent mode.
    fn failure(&self, exit: i32, text: &str) -> ToolOutput {
        let is_silent = self.has("--silent") && !self.has("--show-error");
        let stderr = if is_silent { String::new() } else { format!("curl: ({exit}) {text}\n") };
        ToolOutput { stdout: String::new(), stderr, exit }
    }
}

fn usage_error(text: &str) -> Rejection {
    let stderr = format!("curl: {text}\ncurl: try 'curl --help' for more information\n");
    ToolOutput { stdout: String::new(), stderr, exit: 2 }.into()
}

fn unsimulated(argument: Option<usize>, feature: &str) -> Rejection {
    Rejection::Unsimulated(UnsimulatedFeature { argument, what: format!("`curl {feature}`") })
}

fn parse_options(args: &[String]) -> ParseResult<CurlOptions> {
    let (mut options, mut words) = (CurlOptions::default(), args.iter().enumerate());
    while let Some((index, word)) = words.next() {
        if !word.starts_with('-') {
            options.0.push(("--url", word.clone()));
            continue;
        }
        // Short options can be combined, and the last one can have its value attached: `-sXPOST`.
        let is_long = word.starts_with("--");
        let mut rest = &word[1..];
        while let Some(letter) = rest.chars().next() {
            let flag = if is_long { word.clone() } else { format!("-{letter}") };
            rest = if is_long { "" } else { &rest[letter.len_utf8()..] };
            let found = OPTIONS.iter().find(|(short, long, ..)| *short == flag || *long == flag);
            let (_, name, placeholder, _) = found.ok_or_else(|| unsimulated(Some(index), &flag))?;
            let value = match (placeholder.is_empty(), rest.is_empty()) {
                (true, _) => "",
                (false, false) => std::mem::take(&mut rest),
                (false, true) => {
                    words.next().ok_or_else(|| usage_error(&format!("option {flag}: requires parameter")))?.1
                }
            };
            if *name == "--output" && value != "/dev/null" {
                return Err(unsimulated(Some(index), &format!("{flag} FILE")));
            }
            options.0.push((name, value.to_owned()));
        }
    }
    Ok(options)
}

fn help() -> String {
    let mut text = String::from("Send an HTTP request to a service of this cluster.\nUsage: curl [options...] <url>\n");
    for (short, long, placeholder, about) in OPTIONS {
        let title = format!("{short}{} {long} {placeholder}", if short.is_empty() { "   " } else { "," });
        text += &format!(" {title:<30}  {about}\n");
    }
    text
}

/// Returns the request body from the options, if there is one.
fn request_body(options: &CurlOptions, files: &Files) -> ParseResult<Option<String>> {
    let mut parts = Vec::new();
    for (name, value) in options.0.iter().filter(|(name, _)| name.starts_with("--data") || *name == "--json") {
        let Some(path) = value.strip_prefix('@').filter(|_| *name != "--data-raw") else {
            parts.push(value.clone());
            continue;
        };
        let text = files.read(if path == "-" { "/dev/stdin" } else { path });
        let text = text.map_err(|_| options.failure(26, &format!("Failed to open {path}")))?;
        parts.push(if *name == "--data" { text.replace(['\r', '\n'], "") } else { text.to_owned() });
    }
    Ok((!parts.is_empty()).then(|| parts.join("&")))
}

pub(super) fn parse(args: &[String], files: &Files) -> ParseResult<Curl> {
    let options = parse_options(args)?;
    if options.has("--help") {
        return Err(ToolOutput { stdout: help(), ..ToolOutput::default() }.into());
    }
    if options.0.iter().filter(|(name, _)| *name == "--url").count() > 1 {
        return Err(unsimulated(None, "URL URL"));
    }
    let url = options.last("--url").ok_or_else(|| usage_error("(2) no URL specified"))?;
    let url = Url::parse(url).map_err(|reason| match reason.starts_with("Protocol") {
        true => options.failure(1, &reason),
        false => options.failure(3, &format!("URL rejected: {reason}")),
    })?;
    if !is_local(&url.endpoint.host) {
        let text = format!("Could not resolve host: {} (only this cluster's hosts are simulated)", url.endpoint.host);
        return Err(options.failure(6, &text).into());
    }
    let body = request_body(&options, files)?;
    let method = options.last("--request").unwrap_or(if body.is_some() { "POST" } else { "GET" });
    let mut request = HttpRequest::new(method, &url.target).with_header("Host", &url.endpoint.to_string());
    request = request.with_header("User-Agent", "curl").with_header("Accept", "*/*");
    if options.has("--json") {
        request = request.with_header("Content-Type", "application/json").with_header("Accept", "application/json");
    } else if body.is_some() {
        request = request.with_header("Content-Type", "application/x-www-form-urlencoded");
    }
    let headers = options.0.iter().filter(|(name, _)| *name == "--header");
    for (name, value) in headers.filter_map(|(_, header)| header.split_once(':')) {
        request = request.with_header(name.trim(), value.trim());
    }
    let max_time = match options.last("--max-time").filter(|seconds| *seconds != "0") {
        Some(seconds) => format!("{seconds}s")
            .parse()
            .map_err(|_| usage_error("option --max-time: expected a proper numerical parameter"))?,
        None => DEFAULT_MAX_TIME,
    };
    Ok(Curl { server: url.endpoint, request: request.with_body(body.unwrap_or_default()), max_time, options })
}

/// A curl process that's waiting for its response.
#[derive(Clone, Debug)]
pub(super) struct CurlProcess {
    curl: Curl,
    call: HttpCall,
    started_at: SimTime,
}

impl CurlProcess {
    pub(super) fn start(curl: Curl, ctx: &mut Ctx<'_>) -> Self {
        let call = HttpCall::start(&curl.server, curl.request.clone(), curl.max_time, ctx);
        Self { curl, call, started_at: ctx.now() }
    }

    /// Handles an input. Returns the exit status once curl has finished.
    pub(super) fn handle(&mut self, input: &Input, ctx: &mut Ctx<'_>, out: &mut Out) -> Option<i32> {
        let outcome = self.call.handle(input, ctx)?;
        let Curl { server: Endpoint { host, port }, options, .. } = &self.curl;
        let ms = ctx.now().since(self.started_at).0 / 1_000;
        let failure = match &outcome {
            Ok(response) if response.status >= 400 && options.has("--fail") => {
                options.failure(22, &format!("The requested URL returned error: {}", response.status))
            }
            Ok(response) => {
                self.print(response, out);
                ToolOutput::default()
            }
            Err(HttpError::Refused) => options
                .failure(7, &format!("Failed to connect to {host} port {port} after {ms} ms: Connection refused")),
            Err(HttpError::Closed) => options.failure(52, "Empty reply from server"),
            Err(HttpError::TimedOut) => {
                options.failure(28, &format!("Operation timed out after {ms} milliseconds with 0 bytes received"))
            }
        };
        let status = format!("{:03}", outcome.map_or(0, |response| response.status));
        let format = options.last("--write-out").unwrap_or_default();
        out.print(format.replace("\\n", "\n").replace("%{http_code}", &status).replace("%{response_code}", &status));
        out.error(failure.stderr);
        Some(failure.exit)
    }

    fn print(&self, response: &HttpResponse, out: &mut Out) {
        let options = &self.curl.options;
        if options.has("--verbose") {
            let request = self.curl.request.bytes();
            let request = String::from_utf8_lossy(&request[..request.len() - self.curl.request.body.len()]);
            for line in request.lines() {
                out.error_line(format_args!("> {line}"));
            }
            for line in response.head().lines() {
                out.error_line(format_args!("< {line}"));
            }
        }
        // Start on a new line, because the body doesn't end with a line break.
        let mut gap = "\n";
        for (_, note) in response.headers.iter().filter(|(name, _)| name == NOTE_HEADER) {
            out.error_line(format_args!("{}{note}.", std::mem::take(&mut gap)));
        }
        if options.has("--output") {
            return;
        }
        if options.has("--include") {
            for line in response.head().lines() {
                out.line(line);
            }
        }
        out.print(response.text());
    }

    pub(super) fn deadline(&self) -> SimTime {
        self.call.deadline()
    }
}
