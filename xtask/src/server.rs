//! Serves a page that can be rebuilt, using the same web server as the native binary.

use crate::html;
use crate::http::{self, HttpResponse};
use crate::pack::Site;
use crate::prerender;
use crate::project::ENGINE_BIN;
use anyhow::{Error, Result};
use std::net::TcpListener;
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

/// The endpoint that an open page polls to find out whether it's out of date.
const CHANGED: &str = "/-/changed";

/// How long a poll waits before the page has to poll again.
const POLL_TIMEOUT: Duration = Duration::from_secs(25);

/// What's currently being served.
struct State {
    site: Arc<Site>,
    /// Incremented by every build. It starts at the current time, so a page from an earlier server is out of date.
    version: u64,
    /// The latest build's error. The previous build is still served in the meantime.
    error: String,
    /// Whether the engine's files are missing because they're still being built.
    is_engine_pending: bool,
}

/// A page that can be replaced while it's being served.
pub struct LiveSite {
    state: Mutex<State>,
    changed: Condvar,
    reload: bool,
}

impl LiveSite {
    /// Serves `site`. With `reload`, open pages reload after every change.
    pub fn new(site: Site, reload: bool) -> Arc<Self> {
        let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
        let version = u64::try_from(since.as_millis()).unwrap_or_default();
        let state = State { site: Arc::new(site), version, error: String::new(), is_engine_pending: false };
        Arc::new(Self { state: Mutex::new(state), changed: Condvar::new(), reload })
    }

    /// Makes requests for the engine wait for the next build, and makes the pages say so.
    pub fn expect_engine(&self) {
        self.state().is_engine_pending = true;
    }

    /// Applies the result of a new build.
    pub fn replace(&self, built: Result<Site>) {
        let mut state = self.state();
        state.version += 1;
        state.is_engine_pending = false;
        match built {
            Ok(site) => {
                state.site = Arc::new(site);
                state.error.clear();
            }
            Err(error) => state.error = format!("{error:#}"),
        }
        self.changed.notify_all();
    }

    /// Ignores poisoning: updates replace whole values, so a thread that panicked can't have left the state invalid.
    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the response to `CHANGED`: the version on the first line, followed by any build error. Waits until the
    /// version is different from `seen`, or until the poll times out.
    fn wait_for_change(&self, seen: &str) -> String {
        let state = self.state();
        let waited = self.changed.wait_timeout_while(state, POLL_TIMEOUT, |state| state.version.to_string() == seen);
        let (state, _) = waited.unwrap_or_else(PoisonError::into_inner);
        format!("{}\n{}", state.version, state.error)
    }

    /// Responds to a request. Only the site's files can be served, whatever the path contains.
    fn respond(&self, url: &str) -> HttpResponse {
        if let Some(seen) = url.strip_prefix(CHANGED).and_then(|query| query.strip_prefix("?seen="))
            && self.reload
        {
            return HttpResponse::file("changed.txt", self.wait_for_change(seen).into_bytes());
        }
        let Some(name) = http::file_name(url) else { return HttpResponse::not_found() };
        let must_wait = |state: &mut State| state.is_engine_pending && name.starts_with(ENGINE_BIN);
        let state = self.changed.wait_while(self.state(), must_wait).unwrap_or_else(PoisonError::into_inner);
        let Some((name, bytes)) = state.site.get_key_value(&name) else { return HttpResponse::not_found() };
        if !prerender::is_page(name) || !self.reload {
            return HttpResponse::file(name, bytes.clone());
        }
        let script = include_str!("reload.js")
            .replace("VERSION", &state.version.to_string())
            .replace("isEnginePending = false", &format!("isEnginePending = {}", state.is_engine_pending));
        HttpResponse::file(name, html::append_script(&String::from_utf8_lossy(bytes), &script).into_bytes())
    }
}

/// Binds a loopback port, or any free one for 0. Call it before building, so a busy port doesn't waste a long build.
pub fn listen(port: u16) -> Result<TcpListener> {
    http::listen(port).map_err(Error::msg)
}

/// Starts serving, and returns the page's URL.
pub fn start(listener: TcpListener, live: Arc<LiveSite>) -> Result<String> {
    Ok(http::start(listener, Arc::new(move |url: &str| live.respond(url)))?)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn site() -> Site {
        let file = |name: &str, text: &str| (name.to_owned(), text.as_bytes().to_vec());
        Site::from([file("index.html", "<body></body>"), file("www/app.css", "a{}")])
    }

    #[test]
    fn serves_only_the_sites_files() {
        let live = LiveSite::new(site(), false);
        assert_eq!(live.respond("/www/app.css?v=2").body, b"a{}");
        for outside in ["/../Cargo.toml", "/www/../Cargo.toml", "/%2e%2e/Cargo.toml", "//etc/passwd", "/www", ""] {
            assert!(live.respond(outside).status.starts_with("404"), "{outside}");
        }
    }

    #[test]
    fn adds_the_reload_script_only_if_enabled() {
        let text = |reload| String::from_utf8(LiveSite::new(site(), reload).respond("/").body).unwrap();
        assert!(text(true).contains(CHANGED));
        assert_eq!(text(false), "<body></body>");
    }

    #[test]
    fn a_request_for_the_engine_waits_until_it_is_built() {
        let live = LiveSite::new(site(), true);
        let says_so = || String::from_utf8(live.respond("/").body).unwrap().contains("isEnginePending = true");
        live.expect_engine();
        std::thread::scope(|scope| {
            let engine = scope.spawn(|| live.respond("/engine.js").body);
            assert!(says_so());
            assert!(live.respond("/missing.js").status.starts_with("404"));
            let mut complete = site();
            complete.insert("engine.js".into(), b"engine".into());
            live.replace(Ok(complete));
            assert_eq!(engine.join().unwrap(), b"engine");
        });
        assert!(!says_so());
    }

    #[test]
    fn a_failed_build_keeps_the_page_and_reports_the_error() {
        let live = LiveSite::new(site(), true);
        live.replace(Err(Error::msg("no such type")));
        assert!(live.wait_for_change("0").ends_with("\nno such type"));
        assert_eq!(live.respond("/www/app.css").body, b"a{}");
        live.replace(Ok(Site::new()));
        assert!(live.wait_for_change("0").ends_with('\n'));
        assert!(live.respond("/www/app.css").status.starts_with("404"));
    }
}
