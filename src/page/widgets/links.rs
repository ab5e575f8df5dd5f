//! The course: the home page, lessons, summaries, and assessments. This file has the links and the top bar that they share.

pub(crate) mod exam;
pub(crate) mod handout;
pub(crate) mod hero;
pub(crate) mod home;
pub(crate) mod lesson;
pub(crate) mod maker;
pub(crate) mod own;
pub(crate) mod playlist;
pub(crate) mod sick;
pub(crate) mod summary;
pub(crate) mod teach;

use crate::app::preferences::Preference;
use crate::app::{App, Msg};
use crate::browser::icons::icon;
use lesson::panel::plain_prose;
use terrarium_course::{ExamKind, Next, Path, modules};
use terrarium_model::address::{Address, Dialog, View};
use yew::prelude::*;

/// Returns a callback that goes to another view.
pub(super) fn go(ctx: &Context<App>, view: View) -> Callback<MouseEvent> {
    ctx.link().callback(move |_| Msg::Go(view.clone()))
}

/// The address of a lesson on a path.
fn lesson_address(id: &str, path: Path) -> Address {
    Address { view: View::Lesson(id.to_owned()), path: path.word().map(str::to_owned), ..Address::default() }
}

/// A link to another part of the page. A plain click doesn't reload it.
fn link(ctx: &Context<App>, address: Address, class: &'static str, content: Html) -> Html {
    let href = address.query();
    let onclick = ctx.link().batch_callback(move |event: MouseEvent| {
        let is_plain = !(event.ctrl_key() || event.meta_key() || event.shift_key() || event.alt_key());
        is_plain.then(|| {
            event.prevent_default();
            Msg::Visit(Box::new(address.clone()))
        })
    });
    html! { <a {class} {href} {onclick}>{ content }</a> }
}

/// A link to whatever is next on a path. A button has room for its title.
fn to_next(ctx: &Context<App>, path: Path, next: Next, class: &'static str) -> Html {
    let (address, name, title) = match next {
        Next::Lesson(lesson) => {
            (lesson_address(&lesson.id, path), format!("lesson {}", lesson.id), lesson.title.as_str())
        }
        Next::Summary(module) => {
            let address = Address { view: View::Summary(module), ..lesson_address("", path) };
            (address, "the summary".to_owned(), module_title(module))
        }
        Next::Exam(kind) => (exam::address(kind), "the assessment".to_owned(), kind.title()),
    };
    next_link(ctx, address, &name, title, class)
}

fn next_link(ctx: &Context<App>, address: Address, name: &str, title: &str, class: &'static str) -> Html {
    let content = match class.contains("btn") {
        true => {
            html! { <><span><small>{ format!("Next: {name}") }</small>{ plain_prose(title) }</span>{ icon("right", 16) }</> }
        }
        false => html! { <>{ "Skip" }<span>{ format!(" to {name}") }</span></> },
    };
    link(ctx, address, class, content)
}

fn module_title(number: u32) -> &'static str {
    modules().iter().find(|module| module.number == number).map_or("", |module| module.title)
}

/// The browser tab's title for a view.
pub(crate) fn title(view: &View) -> String {
    let name = match view {
        View::Lesson(id) => own::heading(id).map(|(title, _)| title.replace('`', "")),
        View::Summary(module) => Some(format!("Summary: {}", module_title(*module))),
        View::Class => Some("Teach".into()),
        View::Handout(0) => Some("Handout".into()),
        View::Handout(module) => Some(format!("Handout: {}", module_title(*module))),
        View::Experiments(_) => Some("Experiments".into()),
        View::Live(_) => Some("Live".into()),
        View::Exam(kind) => Some(ExamKind::of(kind).title().to_owned()),
        _ => None,
    };
    name.map_or_else(|| "Kafka Terrarium".to_owned(), |name| format!("{name} · Kafka Terrarium"))
}

/// A button that prints the page.
fn print_button(label: &'static str) -> Html {
    // This fails only where nothing can be printed.
    html! { <button class="btn line print" onclick={|_| drop(gloo::utils::window().print())}>{ icon("print", 16) }{ label }</button> }
}

pub(super) fn experiments_button(app: &App, ctx: &Context<App>) -> Html {
    let onclick = go(ctx, View::Experiments(String::new()));
    if app.address.view == View::Sandbox && app.experiments.has_run(&app.session.title()) {
        return html! { <button class="btn line to-results" {onclick} aria-label="Back to results">{ "← Results" }</button> };
    }
    html! { <button class="btn to-experiments" {onclick} title="Compare settings over many runs">{ icon("pulse", 18) }<span>{ "Experiments" }</span></button> }
}

fn teach_button(ctx: &Context<App>) -> Html {
    html! { <button class="btn to-teach" onclick={go(ctx, View::Class)} title="Prepare a class">{ icon("screen", 18) }<span>{ "Teach" }</span></button> }
}

/// The top bar of pages without a cluster.
pub(super) fn top(app: &App, ctx: &Context<App>) -> Html {
    let theme = ctx.link().callback(|_| Msg::Preference(Preference::Theme));
    let terms = ctx.link().callback(|_| Msg::Open(Dialog::Terms));
    html! {
        <header class="topbar">
            <button class="brand" onclick={go(ctx, View::Course)}>{ icon("logo", 24) }<span>{ "Kafka Terrarium" }</span></button>
            <span class="grow"></span>
            if app.address.view != View::Course || app.address.other("playlist").is_some() { <button class="btn" onclick={go(ctx, View::Course)}>{ icon("book", 18) }<span>{ "Course" }</span></button> }
            <button class="btn" onclick={terms} aria-haspopup="dialog">{ icon("search", 18) }<span>{ "Terms" }</span></button>
            <button class="btn" onclick={go(ctx, View::Sandbox)}>{ icon("broker", 18) }<span>{ "Sandbox" }</span></button>
            if !matches!(app.address.view, View::Experiments(_)) { { experiments_button(app, ctx) } }
            { crate::live::top_button(app, ctx) }
            { teach_button(ctx) }
            <button class="btn" onclick={theme} aria-pressed={app.preferences.dark.to_string()} aria-label="Dark theme">{ icon("theme", 18) }<span>{ "Theme" }</span></button>
        </header>
    }
}
