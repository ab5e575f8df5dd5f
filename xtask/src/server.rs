//! Serves a page that can be rebuilt, using the same web server as the native binary.

mod notices;

use crate::html;
use crate::http::{self, HttpResponse};
use crate::manual;
use crate::pack::Site;
use crate::prerender;
use crate::steps::Progress;
use anyhow::{Error, Result};
use notices::FirstBuild;
use std::net::TcpListener;
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

/// The endpoint that an open page polls to find out whether it's out of date.
const CHANGED: &str = "/-/changed";

/// The endpoint that the page polls during the first build.
const PROGRESS: &str = "/-/progress";

/// How long a poll waits before the page has to poll again.
const POLL_TIMEOUT: Duration = Duration::from_secs(25);

/// What's currently being served.
struct State {
    site: Arc<Site>,
    /// Incremented by every build. It starts at the current time, so a page from an earlier server is out of date.
    version: u64,
    /// The latest build's error. The previous build is still served in the meantime.
    error: String,
    /// Set until a build succeeds.
    first_build: Option<FirstBuild>,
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
        let state = State { site: Arc::new(site), version, error: String::new(), first_build: None };
        Arc::new(Self { state: Mutex::new(state), changed: Condvar::new(), reload })
    }

    /// Serves the progress of the first build, and then its result.
    pub fn before_first_build(has_manual: bool) -> Arc<Self> {
        let live = Self::new(Site::new(), true);
        live.state().first_build = Some(FirstBuild::start(has_manual));
        live
    }

    pub fn set_progress(&self, progress: Progress) {
        let mut state = self.state();
        if let Some(build) = &mut state.first_build {
            build.progress = progress;
            state.error.clear();
        }
    }

    /// Applies the result of a new build.
    pub fn replace(&self, built: Result<Site>) {
        let mut state = self.state();
        state.version += 1;
        match built {
            Ok(site) => {
                state.site = Arc::new(site);
                state.first_build = None;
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
        let state = self.state();
        let reloading_page = |page: &str| {
            let script = include_str!("reload.js").replace("VERSION", &state.version.to_string());
            HttpResponse::file("index.html", html::append_script(page, &script).into_bytes())
        };

        if let Some(build) = &state.first_build {
            if url == PROGRESS {
                return HttpResponse::file("progress.html", build.status(&state.error).into_bytes());
            }
            // A 503 tells scripts that the server isn't ready yet.
            let page = build.page(&state.error).into_bytes();
            return HttpResponse { status: "503 Service Unavailable", ..HttpResponse::file("index.html", page) };
        }

        let is_in_manual = |name: &String| name.starts_with(manual::FOLDER);
        match state.site.get(&name) {
            Some(page) if self.reload && prerender::is_page(&name) => reloading_page(&String::from_utf8_lossy(page)),
            Some(bytes) => HttpResponse::file(&name, bytes.clone()),
            None if self.reload && is_in_manual(&name) && !state.site.keys().any(is_in_manual) => {
                reloading_page(&notices::missing_manual())
            }
            None => HttpResponse::not_found(),
        }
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
    fn the_first_build_shows_its_progress_and_its_errors() {
        let live = LiveSite::before_first_build(true);
        let text = |url| String::from_utf8(live.respond(url).body).unwrap();
        assert!(live.respond("/?sandbox").status.starts_with("503"));

        live.replace(Err(Error::msg("expected Vec<u8>")));
        assert!(text("/").contains("expected Vec&lt;u8&gt;"));

        live.set_progress(Progress { done: 12, total: 200, crates: "bytes".into() });
        assert!(text(PROGRESS).contains("12 of 200") && text(PROGRESS).contains("bytes"));

        live.replace(Ok(site()));
        assert!(text("/").starts_with("<body>"));
        assert!(live.respond(PROGRESS).status.starts_with("404"));
    }

    #[test]
    fn says_how_to_get_a_missing_manual() {
        let says_how =
            |live: &LiveSite, url| String::from_utf8_lossy(&live.respond(url).body).contains("cargo xtask manual");
        assert!(!says_how(&LiveSite::before_first_build(true), "/"));

        let live = LiveSite::before_first_build(false);
        assert!(says_how(&live, "/"));
        live.replace(Ok(site()));
        assert!(says_how(&live, "/manual/teach/hosting.html"));

        live.replace(Ok(Site::from([("manual/index.html".to_owned(), Vec::new())])));
        assert!(live.respond("/manual/typo.html").status.starts_with("404"));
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
