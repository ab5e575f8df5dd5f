//! The first page: what Kafka is, in one picture, and the course.

pub(crate) mod class;
pub(crate) mod handout;
pub(crate) mod lesson;
pub(crate) mod maker;
pub(crate) mod own;
pub(crate) mod sick;

use crate::app::preferences::Preference;
use crate::app::{App, Msg, files};
use crate::browser::icons::icon;
use crate::terms::figure::{px, shape, text};
use gloo::utils::document;
use lesson::today;
use own::Own;
use terrarium_course::Outline;
use terrarium_course::{Module, lessons, modules};
use terrarium_model::address::{Dialog, View};
use terrarium_model::link::ToWorker;
use terrarium_model::scene::Shape;
use yew::prelude::*;

/// The page.
pub(super) fn course(app: &App, ctx: &Context<App>) -> Html {
    let modules = modules();
    let count: usize = modules.iter().map(|module| module.lessons.len()).sum();
    let had = lessons().iter().filter(|lesson| app.learner.progress.has_had(&lesson.id)).count();
    html! {
        <div class="course">
            { top(app, ctx) }
            <main>
                <section class="hero">
                    <div>
                        <h1>{ "Learn Apache Kafka by breaking it" }</h1>
                        <p>{ "Kafka passes events between programs, such as orders in a shop, and keeps them safe. Here a whole Kafka cluster runs in your browser." }</p>
                        <div class="ways">
                            { start(app, ctx) }
                            <button class="btn big line" onclick={go(ctx, View::Sandbox)}>{ "Open the sandbox" }</button>
                            <button class="btn big line" onclick={go(ctx, View::Lab(String::new()))}>{ "Run your own code" }</button>
                        </div>
                        <p class="free">{ "Free. No account, nothing to install." }</p>
                    </div>
                    { picture() }
                </section>
                { again(app, ctx) }
                <section aria-label="Course">
                    <header class="heading"><h2>{ "Course" }</h2><p>{ format!("{count} lessons of 3 to 8 minutes. Start anywhere.") }</p>
                        if had > 0 { <b>{ format!("{had} of {count} done") }</b>{ class::button(ctx) } }</header>
                    <div class="modules">{ for modules.iter().map(|it| module(app, ctx, it)) }</div>
                </section>
                { sick::section(ctx) }
                { yours(ctx) }
                <footer>
                    { "A simulator of Apache Kafka 4.1. Where it simplifies, it says so." }
                    <span>{ take_along() }<button class="link" onclick={go(ctx, View::Class)}>{ "For teachers: results of a class" }</button></span>
                </footer>
            </main>
        </div>
    }
}

/// Goes to another view.
pub(super) fn go(ctx: &Context<App>, view: View) -> Callback<MouseEvent> {
    ctx.link().callback(move |_| Msg::Go(view.clone()))
}

/// The top bar of pages without a cluster.
pub(super) fn top(app: &App, ctx: &Context<App>) -> Html {
    let theme = ctx.link().callback(|_| Msg::Preference(Preference::Theme));
    let terms = ctx.link().callback(|_| Msg::Open(Dialog::Terms));
    html! {
        <header class="topbar">
            <button class="brand" onclick={go(ctx, View::Course)}>{ icon("logo", 24) }<span>{ "Kafka Terrarium" }</span></button>
            <span class="grow"></span>
            <button class="btn" onclick={terms} aria-haspopup="dialog">{ icon("book", 18) }<span>{ "Terms" }</span></button>
            <button class="btn" onclick={go(ctx, View::Sandbox)}>{ icon("broker", 18) }<span>{ "Sandbox" }</span></button>
            <button class="btn" onclick={theme} aria-pressed={app.preferences.dark.to_string()} aria-label="Dark theme">{ icon("theme", 18) }<span>{ "Theme" }</span></button>
        </header>
    }
}

/// The button that begins: with the first lesson, or the one that is next.
fn start(app: &App, ctx: &Context<App>) -> Html {
    let progress = &app.learner.progress;
    let next = lessons().iter().find(|lesson| !progress.has_had(&lesson.id)).or_else(|| lessons().first());
    let Some(Outline { id, title, minutes, .. }) = next else { return Html::default() };
    let had = lessons().iter().filter(|lesson| progress.has_had(&lesson.id)).count();
    let (label, detail) = match had {
        0 => ("Start lesson 1".to_owned(), format!("{minutes} minutes")),
        n if n == lessons().len() => ("Begin again".to_owned(), format!("Lesson {id}, {minutes} minutes")),
        _ => (format!("Continue with lesson {id}"), title.clone()),
    };
    html! {
        <button class="btn big primary" onclick={go(ctx, View::Lesson(id.clone()))}>{ icon("play", 18) }<span>{ label }<small>{ detail }</small></span></button>
    }
}

/// The whole page as one file, if it lies beside this one.
fn take_along() -> Html {
    let file =
        document().query_selector("link[rel=alternate]").ok().flatten().and_then(|link| link.get_attribute("href"));
    let link = |href| html! { <a class="link" {href} download="">{ "Take it along: the page as one file" }</a> };
    file.map(link).unwrap_or_default()
}

/// The lessons that somebody made here, or opened from a file or a link.
fn yours(ctx: &Context<App>) -> Html {
    let one = |(name, text): &(String, String)| {
        let (title, minutes) = own::title(text);
        let (asked, removed) = (title.clone(), name.clone());
        let remove = ctx.link().batch_callback(move |_: MouseEvent| {
            let sure = gloo::dialogs::confirm(&format!("Remove “{asked}” for good?"));
            sure.then(|| Msg::Own(Own::Remove(removed.clone())))
        });
        html! {
            <li key={name.clone()}>
                <button onclick={go(ctx, View::Lesson(name.clone()))}><span>{ &title }</span><small>{ format!("{minutes} min") }</small></button>
                <button class="btn line" onclick={go(ctx, View::Make(name.clone()))} aria-label={format!("Edit {title}")}>{ "Edit" }</button>
                <button class="btn line" onclick={remove} aria-label={format!("Remove {title}")}>{ "Remove" }</button>
            </li>
        }
    };
    let open = files::chooser(ctx, |file| Msg::Own(Own::Read(file)));
    let make = ctx.link().callback(|_| Msg::Wish(ToWorker::Record));
    let all = own::all();
    html! {
        <section class="yours" aria-label="Your lessons">
            <header class="heading"><h2>{ "Your lessons" }</h2>
                <p>{ "Do something in the sandbox, and make a lesson of it. Or open one that somebody sent you." }</p></header>
            if !all.is_empty() { <ol class="module">{ for all.iter().map(one) }</ol> }
            <div class="ways">
                <button class="btn line" onclick={make}>{ "Make a lesson of the sandbox" }</button>
                <label class="btn line file">{ "Open a lesson file" }<input type="file" accept=".lesson,.terra" onchange={open} /></label>
            </div>
        </section>
    }
}

/// Bets that come back today.
fn again(app: &App, ctx: &Context<App>) -> Html {
    let one = |id: &str| {
        let (title, _) = own::heading(id)?;
        Some(html! { <button class="btn line" onclick={go(ctx, View::Lesson(id.to_owned()))}>{ title }</button> })
    };
    let due: Vec<Html> = app.learner.progress.due(today()).into_iter().filter_map(one).take(3).collect();
    if due.is_empty() {
        return Html::default();
    }
    html! {
        <section class="again" aria-label="Bet again">
            <p><b>{ "Do you still know?" }</b>{ " The same question, with other names and another run." }</p>
            { for due }
        </section>
    }
}

fn module(app: &App, ctx: &Context<App>, it: &Module) -> Html {
    let progress = &app.learner.progress;
    let one = |lesson: &&'static Outline| {
        let Outline { id, title, minutes, .. } = lesson;
        let had = progress.has_had(id);
        let mark = if had { icon("check", 12) } else { Html::default() };
        html! {
            <li key={id.clone()}>
                <button class={had.then_some("done")} onclick={go(ctx, View::Lesson(id.clone()))}>
                    <i>{ mark }</i><span>{ title }if had { <span class="vh">{ ", done" }</span> }</span><small>{ format!("{minutes} min") }</small>
                </button>
            </li>
        }
    };
    html! {
        <section class="module" key={it.number}>
            <h3><span class="mono">{ it.number }</span>{ it.title }
                <button class="btn" onclick={go(ctx, View::Handout(it.number))} title="Print this module" aria-label={format!("Print module {}", it.number)}>{ icon("print", 17) }</button></h3>
            <ol>{ for it.lessons.iter().map(one) }</ol>
        </section>
    }
}

/// The keys of the records in the picture: colour and shape.
const KEYS: [(u8, Shape); 8] = [
    (0, Shape::Circle),
    (1, Shape::Square),
    (2, Shape::Triangle),
    (0, Shape::Circle),
    (3, Shape::Diamond),
    (1, Shape::Square),
    (0, Shape::Circle),
    (2, Shape::Triangle),
];

/// What Kafka does, in three steps.
fn picture() -> Html {
    let step = |(n, x, what, how): (u32, f64, &'static str, &'static str)| {
        html! {
            <>
                <circle cx={px(x)} cy="22" r="14" class="number" />
                { text(x, 27.5, "digit", n) }
                { text(x + 24.0, 19.0, "name", what) }
                { text(x + 24.0, 38.0, "does", how) }
            </>
        }
    };
    let steps = [
        (1, 14.0, "Programs write", "events as they happen"),
        (2, 248.0, "Kafka keeps them", "in order, in three copies"),
        (3, 600.0, "Others read them", "each at its own pace"),
    ];
    let reader = |(y, name, does): (f64, &'static str, &'static str)| {
        html! {
            <>
                <rect x="652" y={px(y)} width="150" height="76" rx="7" class="client" />
                { text(666.0, y + 30.0, "name", name) }
                { text(666.0, y + 54.0, "does", does) }
            </>
        }
    };
    let square = |x: f64, y: f64| html! { <path class="token k1" d={shape(Shape::Square, x, y, 7.0)} /> };
    html! {
        <svg class="kafka-picture" viewBox="0 0 806 324" role="img"
            aria-label="A web shop writes orders. Kafka keeps them on three servers. Billing and shipping read them.">
            { for steps.into_iter().map(step) }
            <rect x="4" y="158" width="150" height="92" rx="7" class="client" />
            { text(18.0, 186.0, "name", "checkout") }
            { text(18.0, 208.0, "does", "the web shop") }
            { text(18.0, 234.0, "does", "new order") }
            { square(98.0, 229.5) }
            <path class="way" d="M154 204H232M224 198l8 6-8 6" />
            <rect x="180" y="190" width="26" height="28" class="letter" />
            { square(193.0, 204.0) }
            <path class="jar" d="M240 306V126Q240 64 306 64H502Q568 64 568 126V306" />
            <rect x="230" y="306" width="348" height="14" rx="2" class="jar" />
            { for (0..3).map(server) }
            <path class="way" d="M552 192H600Q608 192 608 184V142Q608 134 616 134H650M642 128l8 6-8 6M600 192Q608 192 608 200V234Q608 242 616 242H650M642 236l8 6-8 6" />
            { for [(96.0, "billing", "has read all 8"), (204.0, "shipping", "has read 5")].into_iter().map(reader) }
        </svg>
    }
}

fn server(n: usize) -> Html {
    let y = 94.0 + n as f64 * 68.0;
    let cell = |(at, (key, form)): (usize, &(u8, Shape))| {
        let x = 330.0 + at as f64 * 26.0;
        html! {
            <>
                <rect x={px(x)} y={px(y + 10.0)} width="26" height="40" class="record" />
                <path class={format!("token k{key}")} d={shape(*form, x + 13.0, y + 22.0, 6.5)} />
                { text(x + 13.0, y + 43.6, "offset", at) }
            </>
        }
    };
    html! {
        <g class={(n == 1).then_some("leads")}>
            <rect x="256" y={px(y)} width="296" height="60" rx="6" class="client" />
            <rect x="257" y={px(y + 7.0)} width="6" height="46" rx="2" class={format!("bar b{}", n + 1)} />
            { text(272.0, y + 24.0, "does", "server") }
            { text(272.0, y + 44.0, "name", n + 1) }
            { for KEYS.iter().enumerate().map(cell) }
            <path class="edge" d={format!("M330 {:.0}H538V{:.0}H330", y + 10.0, y + 50.0)} />
        </g>
    }
}
