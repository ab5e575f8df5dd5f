//! Adds offline support to a built page.
//!
//! A service worker caches every file of the page, and switches to a new version once all of it has downloaded. `serve`
//! doesn't add one, so a rebuild is never stale.

use crate::pack::Site;
use crate::{manual, prerender};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use sha2::{Digest as _, Sha256};

const WORKER: &str = include_str!("offline.js");
const REGISTER: &str = include_str!("register.js");

/// Adds the service worker to a complete site, and adds the registration script to its HTML files.
pub fn add(site: &mut Site) {
    let version = format!("{:016x}", version(site));
    let head = format!(
        "  <meta name=\"version\" content=\"{version}\">\n    <script src=\"./offline.js\" defer></script>\n  </head>"
    );
    let pages: Vec<String> = site.keys().filter(|name| prerender::is_page(name)).cloned().collect();
    for name in pages {
        let html = versioned(&String::from_utf8_lossy(&site[&name]), site, &version);
        site.insert(name, html.replacen("</head>", &head, 1).into_bytes());
    }
    site.insert("offline.js".to_owned(), REGISTER.into());
    site.insert("sw.js".to_owned(), worker(site, &version).into_bytes());
}

/// Adds the version to every file URL in the HTML. That way, even a browser without a service worker (for example,
/// without HTTPS) never mixes two versions.
fn versioned(html: &str, site: &Site, version: &str) -> String {
    let with_version = |quoted: &str| {
        let name = quoted.trim_start_matches("./");
        if site.contains_key(name) && !prerender::is_page(name) {
            format!("{quoted}?v={version}")
        } else {
            quoted.to_owned()
        }
    };
    html.split('"').map(with_version).collect::<Vec<_>>().join("\"")
}

/// Returns the service worker's source for these files.
fn worker(site: &Site, version: &str) -> String {
    // HTML pages are checked by version instead of by hash, because some hosts add lines to them.
    let files = site.iter().filter(|(name, _)| !prerender::is_page(name) && !name.starts_with(manual::FOLDER));
    let files: Vec<String> = files
        .map(|(name, bytes)| format!("  [\"./{name}\", \"sha256-{}\"],\n", STANDARD.encode(Sha256::digest(bytes))))
        .collect();
    let version = format!("const VERSION = \"{version}\";");
    let files = format!("const FILES = [\n{}];", files.concat());
    WORKER.replacen("const VERSION = \"\";", &version, 1).replacen("const FILES = [];", &files, 1)
}

/// Hashes all the files, plus the scripts that this module adds.
fn version(site: &Site) -> u64 {
    let mut hasher = Sha256::new().chain_update(WORKER).chain_update(REGISTER);
    for (name, content) in site {
        hasher.update(name);
        hasher.update(content);
    }
    u64::from_be_bytes(hasher.finalize()[..8].try_into().expect("the slice has 8 bytes"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_worker_lists_every_file_and_changes_with_them() {
        let page = r#"<head><script src="./page.js"></script><link href="www/a.css"></head>"#;
        let files = [("page.js", "1"), ("www/a.css", ""), ("index.html", page)];
        let mut site: Site = files.map(|(name, text)| (name.to_owned(), text.into())).into();
        let before = version(&site);
        add(&mut site);
        let text = |site: &Site, name: &str| String::from_utf8(site[name].clone()).expect("text");
        let worker = text(&site, "sw.js");
        assert!(
            worker.contains("[\"./page.js\", \"sha256-a4ayc/80/OGda4BO/1o/V0etpOqiLx1JwB5S3beHW0s=\"],"),
            "{worker}"
        );
        assert!(worker.contains("[\"./offline.js\","), "{worker}");
        let has_version = |name: &str| text(&site, name).contains(&format!("\"{before:016x}\""));
        assert!(has_version("sw.js") && has_version("index.html"));
        for address in ["./page.js", "www/a.css"] {
            assert!(text(&site, "index.html").contains(&format!("\"{address}?v={before:016x}\"")));
        }
        site.insert("page.js".to_owned(), b"2".to_vec());
        assert_ne!(version(&site), before);
    }
}
