//! The home page: a live cluster, the core path, the two tracks, and the full course.

use super::hero::Hero;
use super::{LearnView, Msg, playlist};
use crate::browser::icons::icon;
use crate::store::custom_lessons;
use crate::store::progress::{exam_route, interrupted_lesson, lesson_route, task_id, today};
use crate::widgets::cluster::{Action, OpenRequest};
use crate::widgets::links::WATCH_PARAMETER;
use crate::widgets::terms::figure::shape;
use crate::widgets::text::plain_prose;
use terrarium_course::{CORE_PARTS, ExamKind, Module, Outline, Path, lesson, lessons, modules};
use terrarium_model::route::{Route, View};
use terrarium_model::scene::Shape;
use yew::prelude::*;

/// Renders the home page.
pub(crate) fn home(view: &LearnView, ctx: &Context<LearnView>) -> Html {
    let (modules, count) = (modules(), lessons().len());
    let done = lessons().iter().filter(|lesson| view.progress.has_taken(&lesson.id)).count();
    let current = up_next(view, Path::Full).and_then(Outline::module);
    let take_final =
        || ctx.props().shell.link(exam_route(ExamKind::Final), "link", html! { "Take the final assessment" });
    let on_find_out_why = ctx
        .props()
        .shell
        .link_callback(Route { rest: vec![WATCH_PARAMETER.into()], ..lesson_route("6.1", Path::Full) });
    html! {
        <div class="course">
            <main>
                <Hero
                    {on_find_out_why}
                    reduced_motion={ctx.props().preferences.reduced_motion}
                    is_dark={ctx.props().preferences.is_dark}
                />
                { core_path(view, ctx) }
                { due_reviews(view, ctx) }
                <section class="doors" aria-label="Where to go next">
                    { track(
                        view,
                        ctx,
                        Path::Build,
                        "code",
                        "Connect a client, commit offsets, retry safely, and use transactions.",
                    ) }
                    { track(
                        view,
                        ctx,
                        Path::Run,
                        "gear",
                        "Keep records safe through crashes, restarts, and incidents.",
                    ) }
                    <article>
                        <i>{ icon("broker", 40) }</i>
                        <div>
                            <h2>{ "Experiment" }</h2>
                            <p>{ "Measure a deploy or an outage, check a broker restart, or break a cluster." }</p>
                            <button
                                class="link"
                                onclick={ctx.props().shell.visit_callback(View::Experiments(String::new()))}
                            >
                                { "Run an experiment" }
                            </button>
                            <button class="link" onclick={ctx.props().shell.visit_callback(View::Sandbox)}>
                                { "Open the sandbox" }
                            </button>
                            <button class="link" onclick={ctx.props().shell.visit_callback(View::Lab(String::new()))}>
                                { "Run your own code" }
                            </button>
                        </div>
                    </article>
                </section>
                <p class="invitation">
                    <b>{ "Going on call?" }</b>
                    { " Get paged, find the cause with charts, logs, and a terminal, and see what your fix cost. " }
                    <button class="link" onclick={ctx.props().shell.visit_callback(View::OnCall)}>
                        { "Practice an incident" }
                    </button>
                </p>
                <p class="invitation">
                    <b>{ "Teaching a class?" }</b>
                    { " Pick lessons, share one link, present them, and see what your students predicted. " }
                    <button class="link" onclick={ctx.props().shell.visit_callback(View::Teach)}>
                        { "Prepare a class" }
                    </button>
                </p>
                <section aria-label="The full course">
                    <header class="heading">
                        <h2>{ "The full course" }</h2>
                        <p>{ format!("{count} lessons in {} modules. Start anywhere.", modules.len()) }</p>
                        if done > 0 { <b>{ format!("{done} of {count} done") }</b>{ playlist::hand_in_link(ctx) } }
                        { resume_link(view, ctx) }
                    </header>
                    <div class="modules">
                        { for modules.iter().map(|it| module_card(view, ctx, it, current == Some(it.number))) }
                    </div>
                    <p class="after">
                        { "Finished? " }
                        { exam_result_link(view, ctx, Path::Full).unwrap_or_else(take_final) }
                    </p>
                </section>
                { your_lessons(ctx) }
                <footer>
                    { "A simulator of Apache Kafka 4.1. Your progress is saved in this browser." }
                    <span>
                        if let Some(href) = crate::browser::url::manual() { <a class="link" {href}>{ "Manual" }</a> }
                        { download_link() }
                    </span>
                </footer>
            </main>
        </div>
    }
}

/// The lesson of a path that the learner was in the middle of, or else the first one that they haven't taken.
fn up_next(view: &LearnView, path: Path) -> Option<&'static Outline> {
    let (lessons, interrupted) = (path.lessons(), interrupted_lesson(&view.progress));
    let resumed = lessons.iter().find(|lesson| interrupted.as_deref() == Some(&*lesson.id));
    resumed.or_else(|| lessons.iter().find(|lesson| !view.progress.has_taken(&lesson.id))).copied()
}

/// The link back to an interrupted lesson that the core path doesn't offer.
fn resume_link(view: &LearnView, ctx: &Context<LearnView>) -> Option<Html> {
    let lesson = lesson(&interrupted_lesson(&view.progress)?)
        .filter(|it| it.module().is_some() && !Path::Core.covers(&it.id))?;
    let label = plain_prose(&format!("Continue with {}", terrarium_course::quoted_title(lesson)));
    Some(ctx.props().shell.link(lesson_route(&lesson.id, Path::Full), "link", label))
}

/// The link that starts or continues a path. After its last lesson comes an assessment.
pub(super) fn start_link(view: &LearnView, ctx: &Context<LearnView>, path: Path, class: &'static str) -> Html {
    let has_started = path.lessons().first().is_some_and(|lesson| view.progress.has_taken(&lesson.id));
    let (route, label) = match up_next(view, path) {
        Some(Outline { id, .. }) => {
            let (position, _) = path.position(id).unwrap_or_default();
            (
                lesson_route(id, path),
                format!("{} with lesson {position}", if has_started { "Continue" } else { "Start" }),
            )
        }
        None if view.exams.get(path.exam()).next_question().is_none() => {
            (exam_route(path.exam()), "See your results".to_owned())
        }
        None => (exam_route(path.exam()), "Take the assessment".to_owned()),
    };
    ctx.props().shell.link(route, class, html! { <>{ label }{ icon("right", 16) }</> })
}

/// The result of a path's assessment, if the learner has finished it.
fn exam_result_link(view: &LearnView, ctx: &Context<LearnView>, path: Path) -> Option<Html> {
    let exam = Some(view.exams.get(path.exam())).filter(|exam| exam.next_question().is_none())?;
    let (points, (pass_points, max_points)) = (exam.points(), exam.kind.points());
    let (class, label) =
        if points >= pass_points { ("exam-result passed", "Passed") } else { ("exam-result", "Not passed yet") };
    Some(ctx.props().shell.link(
        exam_route(exam.kind),
        class,
        format!("{label}: {points} of {max_points} points").into(),
    ))
}

/// "Kafka in an hour": one tube for each part, which fills up as the learner finishes its lessons.
fn core_path(view: &LearnView, ctx: &Context<LearnView>) -> Html {
    const SHAPES: [Shape; 4] = [Shape::Circle, Shape::Square, Shape::Triangle, Shape::Diamond];
    let next = up_next(view, Path::Core);
    let tile = |(n, lesson): (usize, &Outline)| {
        let (class, state) = match () {
            () if next == Some(lesson) && view.progress.has_taken(&lesson.id) => ("next", "In progress".to_owned()),
            () if next == Some(lesson) => ("next", "Up next".to_owned()),
            () if view.progress.has_taken(&lesson.id) => ("done", "Done".to_owned()),
            () => ("", format!("{} min", lesson.minutes)),
        };
        let content = html! {
            <>
                <svg viewBox="0 0 40 40" aria-hidden="true" style={format!("color: var(--key-{n})")}>
                    <rect x="2" y="2" width="36" height="36" rx="10" /><path d={shape(SHAPES[n], 20.0, 20.0, 9.5)} />
                </svg>
                <span>
                    <small>{ format!("{} · {state}", Path::Core.position(&lesson.id).unwrap_or_default().0) }</small>
                    { plain_prose(&lesson.title) }
                </span>
            </>
        };
        ctx.props().shell.link(lesson_route(&lesson.id, Path::Core), class, content)
    };
    let part_row = |(n, (title, ids)): (usize, &(&'static str, [&str; 4]))| {
        let part_lessons = || ids.iter().filter_map(|id| lesson(id));
        html! {
            <div class="tube" style={format!("--tint: var(--part-{})", n * 2)}>
                <h3>
                    { *title }
                    <small>{ format!("{} min", part_lessons().map(|lesson| lesson.minutes).sum::<u32>()) }</small>
                </h3>
                { for part_lessons().enumerate().map(tile) }
            </div>
        }
    };
    html! {
        <section class="core" aria-label={Path::Core.title()}>
            <header class="heading">
                <h2>{ Path::Core.title() }</h2>
                <p>{ "12 short lessons. Predict what happens, watch it, and then try it yourself." }</p>
                { exam_result_link(view, ctx, Path::Core) }{ start_link(view, ctx, Path::Core, "btn big primary") }
            </header>
            { for CORE_PARTS.iter().enumerate().map(part_row) }
        </section>
    }
}

fn track(
    view: &LearnView,
    ctx: &Context<LearnView>,
    path: Path,
    symbol: &'static str,
    description: &'static str,
) -> Html {
    html! {
        <article>
            <i>{ icon(symbol, 40) }</i>
            <div>
                <h2>{ path.title() }</h2>
                <p>{ format!("{description} {} lessons, after the first hour.", path.lessons().len()) }</p>
                { start_link(view, ctx, path, "link") }
                { exam_result_link(view, ctx, path) }
            </div>
        </article>
    }
}

/// A link to the single-file version of the page, if this build has one.
fn download_link() -> Html {
    let link = |href| html! { <a class="link" {href} download="">{ "Download for offline use" }</a> };
    crate::browser::url::single_file().map(link).unwrap_or_default()
}

fn your_lessons(ctx: &Context<LearnView>) -> Html {
    let lesson_row = |(name, text): &(String, String)| {
        let (title, minutes) = custom_lessons::title(text);
        let removed = name.clone();
        let remove = ctx.link().callback(move |_| Msg::Remove(removed.clone()));
        html! {
            <li key={name.clone()}>
                { ctx.props().shell.link(
                    lesson_route(name, Path::Full),
                    "",
                    html! { <><span>{ &title }</span><small>{ format!("{minutes} min") }</small></> },
                ) }
                <button
                    class="btn line"
                    onclick={ctx.props().shell.visit_callback(View::Make(name.clone()))}
                    aria-label={format!("Edit {title}")}
                >
                    { "Edit" }
                </button>
                <button class="btn line" onclick={remove} aria-label={format!("Remove {title}")}>{ "Remove" }</button>
            </li>
        }
    };
    let open = ctx.props().shell.file_chooser(OpenRequest::LessonFile);
    let make = ctx.props().shell.callback(|shell| shell.inboxes.sandbox.send(Action::RecordLesson));
    let entries = custom_lessons::all();
    html! {
        <section class="yours" aria-label="Your lessons">
            <header class="heading">
                <h2>{ "Your lessons" }</h2>
                <p>{ "Turn what you did in the sandbox into a lesson, or open one that you were sent." }</p>
            </header>
            if !entries.is_empty() { <ol class="module">{ for entries.iter().map(lesson_row) }</ol> }
            <div class="ways">
                <button class="btn line" onclick={make}>{ "Make a lesson from the sandbox" }</button>
                <label class="btn line file">
                    { "Open a lesson file" }
                    <input type="file" accept=".lesson,.terra" onchange={open} />
                </label>
            </div>
        </section>
    }
}

/// The predictions that are due for a review today.
fn due_reviews(view: &LearnView, ctx: &Context<LearnView>) -> Html {
    let review_link = |id: &str| {
        Some(ctx.props().shell.link(
            lesson_route(id, Path::Full),
            "btn line",
            plain_prose(&custom_lessons::heading(id)?.0),
        ))
    };
    let due: Vec<Html> = view.progress.due(today()).into_iter().filter_map(review_link).take(3).collect();
    html! {
        if !due.is_empty() {
            <section class="again" aria-label="Review">
                <p><b>{ "Still remember?" }</b>{ " Try these questions again with different names." }</p>{ due }
            </section>
        }
    }
}

/// A module's card. A phone expands only the current one.
fn module_card(view: &LearnView, ctx: &Context<LearnView>, module: &Module, is_current: bool) -> Html {
    let (progress, core) = (&view.progress, Path::Core.lessons());
    let lesson_row = |(n, lesson): (usize, &&'static Outline)| {
        let tag = match () {
            () if progress.has_solved(&lesson.id) => {
                html! { <small class="done">{ icon("check", 11) }{ "Solved" }</small> }
            }
            () if progress.has_taken(&lesson.id) => html! { <small class="done">{ "Done" }</small> },
            () if core.contains(lesson) => html! { <small>{ "Core" }</small> },
            () => Html::default(),
        };
        let content = html! { <><b>{ n + 1 }</b>{ " " }<span>{ plain_prose(&lesson.title) }</span>{ tag }</> };
        html! {
            <li key={lesson.id.clone()}>
                { ctx.props().shell.link(lesson_route(&lesson.id, Path::Full), "", content) }
            </li>
        }
    };
    let task = if progress.has_solved(&task_id(module.number)) { "Open task: solved" } else { "Open task" };
    let size = match module.lessons.iter().filter(|lesson| progress.has_taken(&lesson.id)).count() {
        0 => format!("{} min", module.lessons.iter().map(|lesson| lesson.minutes).sum::<u32>()),
        done => format!("{done} of {} done", module.lessons.len()),
    };
    html! {
        <details class="module" key={module.number} open={is_current || ctx.props().size.0 >= 700.0}>
            <summary>
                <i style={format!("background: var(--part-{})", (module.number - 1) % 8)}>{ module.number }</i>
                <h3>{ module.title }</h3>
                <small>{ size }</small>
            </summary>
            <ol>{ for module.lessons.iter().enumerate().map(lesson_row) }</ol>
            <p>
                { ctx.props().shell.link(
                    Route { view: View::Summary(module.number), ..Route::default() },
                    "link",
                    html! { "Summary" },
                ) }
                { ctx.props().shell.link(View::Task(module.number).into(), "link", task.into()) }
                <button
                    class="link"
                    onclick={ctx.props().shell.visit_callback(View::Handout(module.number))}
                    aria-label={format!("Handout for module {}", module.number)}
                >
                    { "Handout" }
                </button>
            </p>
        </details>
    }
}
