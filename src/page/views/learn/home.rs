//! The home page: a live cluster, the core path, the two tracks, and the full course.

use super::hero::Hero;
use super::{LearnView, Msg, playlist};
use crate::browser::icons::icon;
use crate::store::own;
use crate::store::progress::interrupted_lesson;
use crate::store::progress::{exam_route, lesson_route, task_id, today};
use crate::widgets::cluster::{Action, Opening};
use crate::widgets::links::WATCH;
use crate::widgets::terms::figure::shape;
use crate::widgets::text::plain_prose;
use terrarium_course::{CORE_PARTS, ExamKind, Module, Outline, Path, lesson, lessons, modules};
use terrarium_model::link::ToWorker;
use terrarium_model::route::{Route, View};
use terrarium_model::scene::Shape;
use yew::prelude::*;

pub(crate) fn home(view: &LearnView, ctx: &Context<LearnView>) -> Html {
    let (modules, count) = (modules(), lessons().len());
    let done = lessons().iter().filter(|lesson| view.progress.has_had(&lesson.id)).count();
    let current = up_next(view, Path::Full).and_then(Outline::module);
    let take_final =
        || ctx.props().shell.link(exam_route(ExamKind::Final), "link", html! { "Take the final assessment" });
    let why = ctx.props().shell.follow(Route { rest: vec![WATCH.into()], ..lesson_route("6.1", Path::Full) });
    html! {
        <div class="course">
            <main>
                <Hero {why} still={ctx.props().preferences.still} dark={ctx.props().preferences.dark} />
                { core(view, ctx) }
                { again(view, ctx) }
                <section class="doors" aria-label="Where to go next">
                    { track(view, ctx, Path::Build, "code", "Connect a client, commit offsets, retry safely, and use transactions.") }
                    { track(view, ctx, Path::Run, "gear", "Keep records safe through crashes, restarts, and incidents.") }
                    <article>
                        <i>{ icon("broker", 40) }</i>
                        <div>
                            <h2>{ "Experiment" }</h2><p>{ "Measure a deploy or an outage, check a broker restart, or break a cluster." }</p>
                            <button class="link" onclick={ctx.props().shell.go(View::Experiments(String::new()))}>{ "Run an experiment" }</button>
                            <button class="link" onclick={ctx.props().shell.go(View::Sandbox)}>{ "Open the sandbox" }</button>
                            <button class="link" onclick={ctx.props().shell.go(View::Lab(String::new()))}>{ "Run your own code" }</button>
                        </div>
                    </article>
                </section>
                <p class="invitation">
                    <b>{ "Going on call?" }</b>{ " Get paged, find the cause with charts, logs, and a terminal, and see what your fix cost. " }
                    <button class="link" onclick={ctx.props().shell.go(View::OnCall)}>{ "Practice an incident" }</button>
                </p>
                <p class="invitation">
                    <b>{ "Teaching a class?" }</b>{ " Pick lessons, share one link, present them, and see what your students predicted. " }
                    <button class="link" onclick={ctx.props().shell.go(View::Teach)}>{ "Prepare a class" }</button>
                </p>
                <section aria-label="The full course">
                    <header class="heading">
                        <h2>{ "The full course" }</h2><p>{ format!("{count} lessons in {} modules. Start anywhere.", modules.len()) }</p>
                        if done > 0 { <b>{ format!("{done} of {count} done") }</b>{ playlist::hand_in_link(ctx) } }
                        { resume(view, ctx) }
                    </header>
                    <div class="modules">{ for modules.iter().map(|it| module(view, ctx, it, current == Some(it.number))) }</div>
                    <p class="after">{ "Finished? " }{ result(view, ctx, Path::Full).unwrap_or_else(take_final) }</p>
                </section>
                { yours(ctx) }
                <footer>
                    { "A simulator of Apache Kafka 4.1. Your progress is saved in this browser." }
                    <span>if let Some(href) = crate::browser::url::manual() { <a class="link" {href}>{ "Manual" }</a> }{ download() }</span>
                </footer>
            </main>
        </div>
    }
}

/// The lesson of a path that the learner was in the middle of, or else the first one that they haven't taken.
fn up_next(view: &LearnView, path: Path) -> Option<&'static Outline> {
    let (lessons, interrupted) = (path.lessons(), interrupted_lesson(&view.progress));
    let resumed = lessons.iter().find(|lesson| interrupted.as_deref() == Some(&*lesson.id));
    resumed.or_else(|| lessons.iter().find(|lesson| !view.progress.has_had(&lesson.id))).copied()
}

/// The link back to an interrupted lesson that the core path doesn't offer.
fn resume(view: &LearnView, ctx: &Context<LearnView>) -> Option<Html> {
    let lesson = lesson(&interrupted_lesson(&view.progress)?)
        .filter(|it| it.module().is_some() && !Path::Core.covers(&it.id))?;
    let label = plain_prose(&format!("Continue with {}", terrarium_course::quoted_title(lesson)));
    Some(ctx.props().shell.link(lesson_route(&lesson.id, Path::Full), "link", label))
}

/// The link that starts or continues a path. After its last lesson comes an assessment.
pub(super) fn start(view: &LearnView, ctx: &Context<LearnView>, path: Path, class: &'static str) -> Html {
    let has_started = path.lessons().first().is_some_and(|lesson| view.progress.has_had(&lesson.id));
    let (route, label) = match up_next(view, path) {
        Some(Outline { id, .. }) => {
            let (position, _) = path.position(id).unwrap_or_default();
            (
                lesson_route(id, path),
                format!("{} with lesson {position}", if has_started { "Continue" } else { "Start" }),
            )
        }
        None if view.exams.get(path.exam()).next().is_none() => {
            (exam_route(path.exam()), "See your results".to_owned())
        }
        None => (exam_route(path.exam()), "Take the assessment".to_owned()),
    };
    ctx.props().shell.link(route, class, html! { <>{ label }{ icon("right", 16) }</> })
}

/// The result of a path's assessment, if the learner has finished it.
fn result(view: &LearnView, ctx: &Context<LearnView>, path: Path) -> Option<Html> {
    let exam = Some(view.exams.get(path.exam())).filter(|exam| exam.next().is_none())?;
    let (points, (pass, most)) = (exam.points(), exam.kind.points());
    let (class, words) =
        if points >= pass { ("exam-result passed", "Passed") } else { ("exam-result", "Not passed yet") };
    Some(ctx.props().shell.link(exam_route(exam.kind), class, format!("{words}: {points} of {most} points").into()))
}

/// "Kafka in an hour": one tube for each part, which fills up as the learner finishes its lessons.
fn core(view: &LearnView, ctx: &Context<LearnView>) -> Html {
    const SHAPES: [Shape; 4] = [Shape::Circle, Shape::Square, Shape::Triangle, Shape::Diamond];
    let next = up_next(view, Path::Core);
    let tile = |(n, lesson): (usize, &Outline)| {
        let (class, state) = match () {
            () if next == Some(lesson) && view.progress.has_had(&lesson.id) => ("next", "In progress".to_owned()),
            () if next == Some(lesson) => ("next", "Up next".to_owned()),
            () if view.progress.has_had(&lesson.id) => ("done", "Done".to_owned()),
            () => ("", format!("{} min", lesson.minutes)),
        };
        let content = html! {
            <>
                <svg viewBox="0 0 40 40" aria-hidden="true" style={format!("color: var(--key-{n})")}>
                    <rect x="2" y="2" width="36" height="36" rx="10" /><path d={shape(SHAPES[n], 20.0, 20.0, 9.5)} />
                </svg>
                <span><small>{ format!("{} · {state}", Path::Core.position(&lesson.id).unwrap_or_default().0) }</small>{ plain_prose(&lesson.title) }</span>
            </>
        };
        ctx.props().shell.link(lesson_route(&lesson.id, Path::Core), class, content)
    };
    let tube = |(n, (title, ids)): (usize, &(&'static str, [&str; 4]))| {
        let all = || ids.iter().filter_map(|id| lesson(id));
        html! {
            <div class="tube" style={format!("--tint: var(--part-{})", n * 2)}>
                <h3>{ *title }<small>{ format!("{} min", all().map(|lesson| lesson.minutes).sum::<u32>()) }</small></h3>
                { for all().enumerate().map(tile) }
            </div>
        }
    };
    html! {
        <section class="core" aria-label={Path::Core.title()}>
            <header class="heading">
                <h2>{ Path::Core.title() }</h2><p>{ "12 short lessons. Predict what happens, watch it, and then try it yourself." }</p>
                { result(view, ctx, Path::Core) }{ start(view, ctx, Path::Core, "btn big primary") }
            </header>
            { for CORE_PARTS.iter().enumerate().map(tube) }
        </section>
    }
}

fn track(view: &LearnView, ctx: &Context<LearnView>, path: Path, symbol: &'static str, about: &'static str) -> Html {
    html! {
        <article>
            <i>{ icon(symbol, 40) }</i>
            <div><h2>{ path.title() }</h2><p>{ format!("{about} {} lessons, after the first hour.", path.lessons().len()) }</p>{ start(view, ctx, path, "link") }{ result(view, ctx, path) }</div>
        </article>
    }
}

/// A link to the single-file version of the page, if this build has one.
fn download() -> Html {
    let link = |href| html! { <a class="link" {href} download="">{ "Download for offline use" }</a> };
    crate::browser::url::single_file().map(link).unwrap_or_default()
}

/// The user's own lessons.
fn yours(ctx: &Context<LearnView>) -> Html {
    let one = |(name, text): &(String, String)| {
        let (title, minutes) = own::title(text);
        let removed = name.clone();
        let remove = ctx.link().callback(move |_| Msg::Remove(removed.clone()));
        html! {
            <li key={name.clone()}>
                { ctx.props().shell.link(lesson_route(name, Path::Full), "", html! { <><span>{ &title }</span><small>{ format!("{minutes} min") }</small></> }) }
                <button class="btn line" onclick={ctx.props().shell.go(View::Make(name.clone()))} aria-label={format!("Edit {title}")}>{ "Edit" }</button>
                <button class="btn line" onclick={remove} aria-label={format!("Remove {title}")}>{ "Remove" }</button>
            </li>
        }
    };
    let open = ctx.props().shell.file_chooser(Opening::LessonFile);
    let make = ctx.props().shell.callback(|shell| shell.to.sandbox.send(Action::Saves(ToWorker::Record)));
    let all = own::all();
    html! {
        <section class="yours" aria-label="Your lessons">
            <header class="heading"><h2>{ "Your lessons" }</h2>
                <p>{ "Turn what you did in the sandbox into a lesson, or open one that you were sent." }</p></header>
            if !all.is_empty() { <ol class="module">{ for all.iter().map(one) }</ol> }
            <div class="ways">
                <button class="btn line" onclick={make}>{ "Make a lesson from the sandbox" }</button>
                <label class="btn line file">{ "Open a lesson file" }<input type="file" accept=".lesson,.terra" onchange={open} /></label>
            </div>
        </section>
    }
}

/// The predictions that are due for a review today.
fn again(view: &LearnView, ctx: &Context<LearnView>) -> Html {
    let one = |id: &str| {
        Some(ctx.props().shell.link(lesson_route(id, Path::Full), "btn line", plain_prose(&own::heading(id)?.0)))
    };
    let due: Vec<Html> = view.progress.due(today()).into_iter().filter_map(one).take(3).collect();
    html! {
        if !due.is_empty() {
            <section class="again" aria-label="Review">
                <p><b>{ "Still remember?" }</b>{ " Try these questions again with different names." }</p>{ due }
            </section>
        }
    }
}

/// A module's card. A phone expands only the current one.
fn module(view: &LearnView, ctx: &Context<LearnView>, it: &Module, is_current: bool) -> Html {
    let (progress, core) = (&view.progress, Path::Core.lessons());
    let one = |(n, lesson): (usize, &&'static Outline)| {
        let tag = match () {
            () if progress.has_solved(&lesson.id) => {
                html! { <small class="done">{ icon("check", 11) }{ "Solved" }</small> }
            }
            () if progress.has_had(&lesson.id) => html! { <small class="done">{ "Done" }</small> },
            () if core.contains(lesson) => html! { <small>{ "Core" }</small> },
            () => Html::default(),
        };
        let content = html! { <><b>{ n + 1 }</b>{ " " }<span>{ plain_prose(&lesson.title) }</span>{ tag }</> };
        html! { <li key={lesson.id.clone()}>{ ctx.props().shell.link(lesson_route(&lesson.id, Path::Full), "", content) }</li> }
    };
    let task = if progress.has_solved(&task_id(it.number)) { "Open task: solved" } else { "Open task" };
    let size = match it.lessons.iter().filter(|lesson| progress.has_had(&lesson.id)).count() {
        0 => format!("{} min", it.lessons.iter().map(|lesson| lesson.minutes).sum::<u32>()),
        done => format!("{done} of {} done", it.lessons.len()),
    };
    html! {
        <details class="module" key={it.number} open={is_current || ctx.props().size.0 >= 700.0}>
            <summary><i style={format!("background: var(--part-{})", (it.number - 1) % 8)}>{ it.number }</i><h3>{ it.title }</h3><small>{ size }</small></summary>
            <ol>{ for it.lessons.iter().enumerate().map(one) }</ol>
            <p>
                { ctx.props().shell.link(Route { view: View::Summary(it.number), ..Route::default() }, "link", html! { "Summary" }) }
                { ctx.props().shell.link(View::Task(it.number).into(), "link", task.into()) }
                <button class="link" onclick={ctx.props().shell.go(View::Handout(it.number))} aria-label={format!("Handout for module {}", it.number)}>{ "Handout" }</button>
            </p>
        </details>
    }
}
