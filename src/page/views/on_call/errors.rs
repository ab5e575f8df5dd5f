//! The error catalog: its list, or one message's page. The HTML is downloaded from `www/errors`.

use super::tabs;
use crate::browser::files::fetch_static_text;
use crate::browser::{clipboard, dom, icons};
use crate::widgets::notices::download_failure;
use crate::widgets::shell::{Shell, ViewProps};
use gloo::events::EventListener;
use gloo::utils::{document, window};
use js_sys::Reflect;
use std::cell::RefCell;
use terrarium_model::route::{Route, View};
use wasm_bindgen::JsCast;
use wasm_bindgen_futures::spawn_local;
use web_sys::Element;
use yew::prelude::*;

thread_local! {
    /// The articles so far. The Back button restores the scroll position only if its page is there immediately.
    static ARTICLES: RefCell<Vec<(&'static str, Element)>> = const { RefCell::new(Vec::new()) };
}

#[function_component(ErrorPage)]
pub(crate) fn error_page(ViewProps { route, shell, is_landing, .. }: &ViewProps) -> Html {
    let View::Errors(id) = &route.view else { unreachable!("the route is the catalog's") };
    let name = terrarium_errors::message(id).map_or("index", |message| message.id);
    // `None` during the download, and `Some(None)` if it failed.
    let article = use_state(|| {
        ARTICLES.with_borrow_mut(|articles| {
            articles.extend(static_article().filter(|_| *is_landing).map(|article| (name, article)));
            let (_, article) = articles.iter().find(|(other, _)| *other == name)?;
            stop_player(article);
            Some(Some(article.clone()))
        })
    });
    let loaded = article.clone();
    use_effect_with((), move |()| {
        if loaded.is_none() {
            spawn_local(async move { loaded.set(Some(download(name).await)) });
        }
        let listener = EventListener::new(&window(), "message", |event| {
            reveal_player(event);
        });
        move || drop(listener)
    });
    let content = match &*article {
        None => Html::default(),
        Some(None) => download_failure("this page"),
        Some(Some(element)) => Html::VRef(element.clone().into()),
    };
    let click_shell = shell.clone();
    let onclick = move |event: MouseEvent| {
        on_click(event, &click_shell);
    };
    html! {
        <div class="course errors"><main>
            { tabs(shell, &View::Errors(String::new())) }
            if !id.is_empty() && name != id { <p role="alert">{ format!("There’s no page for “{id}”.") }</p> }
            <div {onclick}>{ content }</div>
        </main></div>
    }
}

/// Returns the article of the static page that the visitor is already reading. `start.js` keeps it.
fn static_article() -> Option<Element> {
    Reflect::get(&window(), &"terrarium-article".into()).ok()?.dyn_into().ok()
}

async fn download(name: &'static str) -> Option<Element> {
    let mut html = icons::with_sprite(&fetch_static_text(&format!("errors/pages/{name}.html")).await?);
    for rest in html.clone().split("data-picture=\"").skip(1) {
        let (scenario, _) = rest.split_once('"')?;
        let picture = fetch_static_text(&format!("errors/pages/{scenario}.svg")).await?;
        html = html.replace(&format!("data-picture=\"{scenario}\">"), &format!(">{picture}"));
    }
    let article = document().create_element("article").ok()?;
    article.set_inner_html(&html);
    ARTICLES.with_borrow_mut(|all| all.push((name, article.clone())));
    Some(article)
}

/// Handles the article's links and buttons.
fn on_click(event: MouseEvent, shell: &Shell) -> Option<()> {
    let target = event.target_dyn_into::<Element>()?.closest("article :is(a, button)").ok()??;
    let Some(href) = target.get_attribute("href") else {
        let (command, label) = (target.previous_sibling()?.text_content()?, target.last_child()?);
        spawn_local(async move {
            label.set_text_content(Some(if clipboard::copy(&command).await { "Copied" } else { "Cannot copy" }));
        });
        return Some(());
    };
    let route = match href.strip_prefix("error-") {
        Some(file) => View::Errors(file.strip_suffix(".html")?.into()).into(),
        None => Route::parse(href.strip_prefix("./")?),
    };
    if target.has_attribute("data-play") {
        event.prevent_default();
        return play(&target.parent_element()?.previous_element_sibling()?, route);
    }
    shell.link_callback(route).emit(event);
    Some(())
}

/// Embeds a scenario over its picture. Only one plays at a time.
fn play(stage: &Element, route: Route) -> Option<()> {
    stop_player(&stage.closest("article").ok()??);
    let query = Route { embed: true, ..route }.query();
    stage.insert_adjacent_html("beforeend", &format!("<iframe title=\"Scenario\" src=\"{query}\"></iframe>")).ok()
}

fn stop_player(article: &Element) {
    if let Ok(Some(player)) = article.query_selector("iframe") {
        player.remove();
    }
}

/// Shows the embedded scenario once it reports that it's running. Until then, the picture stays.
fn reveal_player(message: &Event) -> Option<()> {
    let frame = dom::find(".error-stage iframe")?;
    let is_from_frame = Reflect::get(message, &"source".into()) == Reflect::get(&frame, &"contentWindow".into());
    is_from_frame.then(|| frame.set_class_name("ready"))
}
