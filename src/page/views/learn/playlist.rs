//! Follows a teacher's playlist: its overview, the links between its items, and the result code at the end.
//!
//! The playlist is part of the address, so it needs no storage. A scenario in it has the view [`View::Lesson`], with the
//! scenario's name, and runs in a separate session.

use super::lesson::panel::plain_prose;
use super::{link, own, top};
use crate::app::{App, Msg, navigation};
use crate::browser::icons::icon;
use crate::browser::{clipboard, keep};
use terrarium_course::{Playlist, ResultCode, identity, lesson, link_of_lessons};
use terrarium_model::address::{Address, View};
use terrarium_model::scenarios::Scenario;
use web_sys::HtmlInputElement;
use yew::prelude::*;

/// The storage key for the student's ID and name.
const LEARNER: &str = "terrarium-learner";

/// The time to plan for a scenario.
pub(crate) const SCENARIO_MINUTES: u32 = 3;

/// The parameter that asks for a code with all of the student's results.
const HAND_IN: &str = "hand-in";

/// An action on the result code.
pub(crate) enum CodeAction {
    Name(String),
    Copy(String),
    /// The text that was copied, or `None` if the browser blocked that.
    Copied(Option<String>),
}

/// The student who hands in results.
pub(crate) struct Student {
    /// A random number, because two students can have the same name.
    id: u64,
    name: String,
    /// The outcome of the last attempt to copy.
    copied: Option<Option<String>>,
}

impl Student {
    #[expect(clippy::disallowed_methods, reason = "the ID must differ between browsers")]
    pub(crate) fn load() -> Self {
        let (id, name) =
            keep::get(LEARNER).unwrap_or_else(|| (getrandom::u64().unwrap_or_default() >> 34, String::new()));
        Self { id, name, copied: None }
    }

    pub(crate) fn update(&mut self, ctx: &Context<App>, action: CodeAction) {
        match action {
            CodeAction::Name(name) => self.name = name,
            CodeAction::Copied(text) => self.copied = Some(text),
            CodeAction::Copy(text) => {
                let link = ctx.link().clone();
                wasm_bindgen_futures::spawn_local(async move {
                    link.send_message(Msg::Code(CodeAction::Copied(clipboard::copy(&text).await.then_some(text))));
                });
            }
        }
    }
}

/// Reads the playlist in an address. It's an error if this browser doesn't have one of its lessons.
pub(crate) fn read(address: &Address) -> Option<Result<Playlist, String>> {
    Some(Playlist::of(address)?.and_then(|list| match list.items.iter().all(|item| own::heading(item).is_some()) {
        true => Ok(list),
        false => Err("This link is missing a lesson that your teacher wrote. Make sure you copied all of it.".into()),
    }))
}

/// Returns the playlist that the address follows.
pub(crate) fn of(address: &Address) -> Option<Playlist> {
    read(address)?.ok()
}

/// Returns `true` if the teacher turned off `challenges` or `codes`.
pub(crate) fn skips(address: &Address, what: &str) -> bool {
    address.other("skip").is_some_and(|all| all.contains(what))
}

/// Returns the scenario that a view shows as a playlist's item.
pub(crate) fn scenario(view: &View) -> Option<&'static Scenario> {
    if let View::Lesson(name) = view { Scenario::named(name) } else { None }
}

/// Returns the address of an item, or of the overview, in the same playlist and mode.
pub(crate) fn address_of(from: &Address, item: Option<&String>) -> Address {
    let view = item.map_or(View::Course, |item| View::Lesson(item.clone()));
    let mut rest = from.rest.clone();
    rest.retain(|part| part != "end");
    Address { view, rest, present: from.present, embed: from.embed, ..Address::default() }
}

/// Returns the link that opens an address on another device. It contains the user's own lessons that the address names.
pub(crate) fn shared_link(address: &Address) -> String {
    let (mut address, mut texts) = (address.clone(), Vec::new());
    let mut share = |item: &mut String| {
        if let Some(text) = own::text(item) {
            *item = identity(&text);
            texts.extend((!texts.contains(&text)).then_some(text));
        }
    };
    if let Some(mut list) = of(&address) {
        list.items.iter_mut().for_each(&mut share);
        address = list.put_in(&address);
    }
    if let View::Lesson(id) = &mut address.view {
        share(id);
    }
    let lessons = if texts.is_empty() { String::new() } else { format!("#lessons={}", link_of_lessons(&texts)) };
    format!("{}{}{lessons}", navigation::public_page(), address.query().replacen("?course&", "?", 1))
}

/// The link to whatever follows the open item. `None` if the item isn't in a playlist.
pub(crate) fn to_next(app: &App, ctx: &Context<App>, class: &'static str) -> Option<Html> {
    let list = of(&app.address)?;
    let at = list.position(&app.address.view)? + 1;
    let next = list.items.get(at);
    let has_lessons = list.items.iter().any(|item| Scenario::named(item).is_none());
    let (name, title) = match next.and_then(|item| own::heading(item)) {
        Some((title, _)) => (format!("{} of {}", at + 1, list.items.len()), title),
        None if !has_lessons || skips(&app.address, "codes") => ("the overview".into(), list.title),
        None => ("your results".into(), "Get your result code".into()),
    };
    Some(super::next_link(ctx, address_of(&app.address, next), &name, &title, class))
}

/// The link back to the overview, with the open item's position.
pub(crate) fn crumb(app: &App, ctx: &Context<App>) -> Option<Html> {
    let list = of(&app.address)?;
    let text = format!("{} of {} · {}", list.position(&app.address.view)? + 1, list.items.len(), list.title);
    Some(link(ctx, address_of(&app.address, None), "crumb link in-playlist", text.into()))
}

/// The bar above a scenario. Unlike a lesson, a scenario has no button to continue.
pub(crate) fn bar(app: &App, ctx: &Context<App>) -> Html {
    let (Some(crumb), Some(next)) = (crumb(app, ctx), to_next(app, ctx, "btn big primary next")) else {
        return Html::default();
    };
    html! { <nav class="playlist-bar" aria-label="Playlist">{ crumb }{ next }</nav> }
}

/// The home page's link to a code with all of the student's results.
pub(crate) fn hand_in_link(ctx: &Context<App>) -> Html {
    link(ctx, Address { rest: vec![HAND_IN.into()], ..Address::default() }, "btn line", "Hand in my results".into())
}

/// Renders a playlist's overview or the student's results, if the address asks for either.
pub(crate) fn overview(app: &App, ctx: &Context<App>) -> Option<Html> {
    let taken = || {
        let items = app.learner.progress.taken();
        app.address.other(HAND_IN).map(|_| Ok(Playlist { title: "Your results".into(), items }))
    };
    let content = match read(&app.address).or_else(taken)? {
        Ok(list) => items(app, ctx, &list),
        Err(message) => {
            html! { <><h1>{ "Cannot open this playlist" }</h1><p class="text" role="alert">{ message }</p></> }
        }
    };
    Some(
        html! { <div class="course playlist">if !app.address.embed { { top(app, ctx) } }<main>{ content }</main></div> },
    )
}

fn items(app: &App, ctx: &Context<App>, list: &Playlist) -> Html {
    let progress = &app.learner.progress;
    let is_left = |item: &String| !progress.has_had(item) && Scenario::named(item).is_none();
    let (mut rows, mut lessons, mut minutes) = (Vec::new(), Vec::new(), 0);
    for item in &list.items {
        if let Some((mut result, sure)) = progress.result(item) {
            own::text(item).iter().for_each(|text| result.id = identity(text));
            lessons.push((result, sure));
        }
        let Some((title, length)) = own::heading(item) else { continue };
        minutes += length;
        let (class, mark) = match () {
            () if progress.has_had(item) => {
                ("done", html! { <>{ icon("check", 14) }<span class="vh">{ "Done: " }</span></> })
            }
            () if is_left(item) => ("", Html::default()),
            () => ("", icon("play", 11)),
        };
        let number = lesson(item).map(|_| item.clone());
        let content = html! { <><i>{ mark }</i><b>{ number }</b><span>{ plain_prose(&title) }</span></> };
        rows.push(html! { <li>{ link(ctx, address_of(&app.address, Some(item)), class, content) }</li> });
    }
    // A scenario leaves no trace, so continue right after the last completed lesson.
    let next = list.items.iter().position(is_left).or(lessons.is_empty().then_some(0));
    let next =
        next.map(|at| list.items[..at].iter().rposition(|item| progress.has_had(item)).map_or(0, |done| done + 1));
    let is_complete = next.is_none() && app.address.other(HAND_IN).is_none();
    let (class, heading, detail) = match is_complete {
        true => ("complete", "Playlist complete", list.title.clone()),
        false => ("", &*list.title, format!("{} · {minutes} min · No account needed", count(list))),
    };
    let start = next.and_then(|at| list.items.get(at)).map(|item| {
        let label = if lessons.is_empty() { "Start" } else { "Continue" };
        link(ctx, address_of(&app.address, Some(item)), "btn big primary", label.into())
    });
    let has_code = !lessons.is_empty() && !skips(&app.address, "codes");
    let code = ResultCode { learner: app.student.id, name: app.student.name.clone(), lessons };
    html! {
        <>
            <header {class}>if is_complete { { icon("check", 22) } }<h1>{ heading }</h1><p>{ detail }</p></header>
            <ol>{ for rows }</ol>
            { start }
            if has_code { { hand_in(app, ctx, &code.write(), next.is_none()) } }
        </>
    }
}

/// Describes a playlist's size, such as "5 lessons and 1 scenario".
pub(crate) fn count(list: &Playlist) -> String {
    let scenarios = list.items.iter().filter(|item| Scenario::named(item).is_some()).count();
    let of = |n: usize, noun: &str| format!("{n} {noun}{}", if n == 1 { "" } else { "s" });
    match (list.items.len() - scenarios, scenarios) {
        (lessons, 0) => of(lessons, "lesson"),
        (0, _) => of(scenarios, "scenario"),
        (lessons, _) => format!("{} and {}", of(lessons, "lesson"), of(scenarios, "scenario")),
    }
}

/// The result code, with the student's name and the buttons that copy it.
fn hand_in(app: &App, ctx: &Context<App>, code: &str, is_main: bool) -> Html {
    let Student { id, name, copied } = &app.student;
    // From now on, the teacher may have a code with this ID.
    keep::set(LEARNER, (*id, name));
    let oninput = ctx.link().callback(|event: InputEvent| {
        Msg::Code(CodeAction::Name(event.target_unchecked_into::<HtmlInputElement>().value()))
    });
    let copy = |text: String, class: &'static str, label: &'static str| {
        let label = if copied.as_ref().is_some_and(|it| it.as_ref() == Some(&text)) { "Copied" } else { label };
        let onclick = ctx.link().callback(move |_: MouseEvent| Msg::Code(CodeAction::Copy(text.clone())));
        html! { <button {class} {onclick}>{ icon("copy", 16) }{ label }</button> }
    };
    let about = match () {
        () if *copied == Some(None) => "This browser blocked copying. Select the code and copy it yourself.",
        () if name.trim().is_empty() => {
            "It contains your predictions, how sure you were, and the challenges you solved. It doesn’t include your name."
        }
        () => "It contains your name, your predictions, how sure you were, and the challenges you solved.",
    };
    html! {
        <section class="hand-in">
            <h2>{ "Send this code to your teacher" }</h2>
            <label>{ "Your name (optional)" }<input maxlength="40" autocomplete="name" value={name.clone()} {oninput} /></label>
            <code>{ code }</code>
            { copy(code.to_owned(), if is_main { "btn big primary" } else { "btn big line" }, "Copy code") }
            { copy(format!("{}?teach#results={code}", navigation::public_page()), "btn big line", "Copy as a link") }
            <p role="status">{ about }</p>
        </section>
    }
}
