//! Checks that the page's imports point one way: from the root to the views, the widgets, and the session client.

use super::{assert_none, sources};

/// The page's top-level modules. Each may import only those before it.
const LAYERS: [&str; 8] = ["base", "browser", "store", "session", "widgets", "api", "views", "app"];

/// Returns the forbidden paths in a file, given its name inside `src/page`.
fn violations(name: &str, source: &str) -> Vec<String> {
    let module: Vec<&str> = name.trim_end_matches(".rs").split('/').collect();
    let layer = |name: &str| LAYERS.iter().position(|layer| *layer == name);
    let code = source.lines().filter(|line| !line.trim_start().starts_with("//"));
    let paths = code.flat_map(|line| line.split(|c: char| !c.is_alphanumeric() && !"_:".contains(c)));
    let is_forbidden = |path: &&str| {
        let parts: Vec<&str> = path.split("::").collect();
        let target = match parts.iter().take_while(|part| **part == "super").count() {
            _ if parts.len() == 1 => return false,
            0 if parts[0] == "crate" => parts[1..].to_vec(),
            0 => return false,
            up => [&module[..module.len().saturating_sub(up)], &parts[up..]].concat(),
        };
        // A group such as `crate::{a, b}` has no layer, so it can't hide anything.
        let is_lower = layer(target[0]).is_some_and(|target| Some(target) <= layer(module[0]));
        !is_lower || target[0] == "views" && module[0] == "views" && target.get(1) != module.get(1)
    };
    paths.filter(is_forbidden).map(|path| format!("{name} imports {path}")).collect()
}

#[test]
fn planted_violations_are_found() {
    let allowed = "use crate::widgets::{rail, shell};\nuse super::Learner;\npub(crate) fn f() {}\n// crate::app";
    assert_none(&violations("views/lesson/panel.rs", allowed));
    for (name, line) in [
        ("views/lesson/panel.rs", "fn f(app: &crate::app::App) {}"),
        ("views/lesson/panel.rs", "use crate::views::maker::Maker;"),
        ("views/lesson.rs", "use super::maker;"),
        ("widgets/stage.rs", "use crate::{session, views};"),
        ("widgets/stage.rs", "use super::super::views::lesson;"),
        ("session/steps.rs", "use crate::widgets::stage;"),
        ("unlisted.rs", "use crate::browser;"),
    ] {
        assert_eq!(violations(name, line).len(), 1, "{name}: {line}");
    }
}

#[test]
fn the_page_imports_one_way() {
    let files = sources("src/page");
    assert!(files.iter().any(|(name, _)| name == "src/page/app.rs"));
    let all = files.iter().flat_map(|(name, source)| violations(name.trim_start_matches("src/page/"), source));
    assert_none(&all.collect::<Vec<_>>());
}
