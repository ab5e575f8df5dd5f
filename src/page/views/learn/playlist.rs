//! A playlist's overview, and the result code at its end.

use super::{LearnView, Msg};
use crate::browser::clipboard;
use crate::browser::icons::icon;
use crate::browser::url;
use crate::store::playlist::{
    MISSING_LESSON_MESSAGE, describe_size, homework, is_lesson, read, route_of, shared_name, skips, varies_numbers,
};
use crate::store::{classes, custom_lessons, incidents, progress};
use crate::widgets::text::plain_prose;
use terrarium_course::gradebook::LessonKey;
use terrarium_course::{Answer, Playlist, Submission, incident_id};
use terrarium_model::route::{Route, View};
use web_sys::HtmlInputElement;
use yew::prelude::*;

/// The parameter that asks for a code with all of the student's results.
const HAND_IN_PARAMETER: &str = "hand-in";

const HOMEWORK_RULES: &str = "You get a point for each right prediction and Check answer, and only your first try \
                              counts. If a lesson has a challenge, you can retry it until you earn its point. Your \
                              work is saved in this browser.";

/// An action on the result code.
pub(crate) enum CodeAction {
    Name(String),
    Copy(String),
    /// The text that was copied, or `None` if the browser blocked that.
    Copied(Option<String>),
}

/// The student who hands in results.
pub(crate) struct Student {
    id: u64,
    name: String,
    /// The outcome of the last attempt to copy.
    copied: Option<Option<String>>,
}

impl Student {
    pub(crate) fn load() -> Self {
        let (id, name) = progress::student();
        Self { id, name, copied: None }
    }

    pub(crate) fn update(&mut self, ctx: &Context<LearnView>, action: CodeAction) {
        match action {
            CodeAction::Name(name) => {
                progress::set_student_name(&name);
                self.name = name;
            }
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

/// The home page's link to a code with all of the student's results.
pub(crate) fn hand_in_link(ctx: &Context<LearnView>) -> Html {
    ctx.props().shell.link(
        Route { rest: vec![HAND_IN_PARAMETER.into()], ..Route::default() },
        "btn line",
        "Hand in my results".into(),
    )
}

/// Renders a playlist's overview or the student's results, if the route asks for either.
pub(crate) fn overview(view: &LearnView, ctx: &Context<LearnView>) -> Option<Html> {
    let taken = || {
        let items = view.progress.taken();
        ctx.props().route.extra_param(HAND_IN_PARAMETER).map(|_| Ok(Playlist { title: "Your results".into(), items }))
    };
    let content = match read(&ctx.props().route).or_else(taken)? {
        Ok(list) => items(view, ctx, &list),
        Err(message) => {
            html! { <><h1>{ "Cannot open this playlist" }</h1><p class="text" role="alert">{ message }</p></> }
        }
    };
    Some(html! { <div class="course playlist"><main>{ content }</main></div> })
}

fn items(view: &LearnView, ctx: &Context<LearnView>, list: &Playlist) -> Html {
    let (route, shell) = (&ctx.props().route, &ctx.props().shell);
    let homework = homework(route);
    let is_done = |item: &String| {
        Answer::from_progress(&view.progress, item).is_some_and(|it| homework.is_none() || it.check.is_some())
    };
    let is_remaining = |item: &String| !is_done(item) && is_lesson(item);
    let (mut rows, mut answers, mut minutes) = (Vec::new(), Vec::new(), 0);
    let (mut earned, mut possible) = (0, 0);
    for item in &list.items {
        let (answer, mut target) = (Answer::from_progress(&view.progress, item), route_of(route, Some(item)));
        let mut key = LessonKey::new(item, custom_lessons::text(item).as_deref());
        key.has_challenge &= !skips(route, "challenges");
        let (points, max_points) = key.points(answer.as_ref());
        if is_lesson(item) {
            earned += points;
            possible += max_points;
        }
        let points = homework.map(|_| match &answer {
            _ if !is_lesson(item) => "Not graded".to_owned(),
            Some(answer) if is_done(item) && key.has_challenge && !answer.result.solved => {
                target.step = Some("task".into());
                format!("{points} of {max_points} points, challenge unsolved")
            }
            _ if is_done(item) => format!("{points} of {max_points} points"),
            _ => format!("{max_points} points"),
        });
        if let Some(mut answer) = answer {
            answer.result.id = shared_name(item);
            answers.push(answer);
        }
        let Some((title, length)) = custom_lessons::heading(item) else { continue };
        minutes += length;
        let (class, mark) = match () {
            () if is_done(item) || homework.is_none() && incident_id(item).and_then(incidents::best).is_some() => {
                ("done", html! { <>{ icon("check", 14) }<span class="vh">{ "Done: " }</span></> })
            }
            () if is_remaining(item) => ("", Html::default()),
            () => ("", icon("play", 11)),
        };
        let content = html! { <><i>{ mark }</i><span>{ plain_prose(&title) }</span><b>{ points }</b></> };
        rows.push(html! { <li>{ shell.link(target, class, content) }</li> });
    }
    // A scenario leaves no trace, so continue right after the last completed lesson.
    let next = list.items.iter().position(is_remaining).or(answers.is_empty().then_some(0));
    let next = next.map(|at| list.items[..at].iter().rposition(is_done).map_or(0, |done| done + 1));
    let has_all_items = Playlist::from_route(route).is_none_or(|linked| linked.as_ref() == Ok(list));
    let is_complete = next.is_none() && has_all_items && route.extra_param(HAND_IN_PARAMETER).is_none();
    let (heading, detail) = match (is_complete, homework) {
        (true, None) => ("Playlist complete", list.title.clone()),
        (true, Some(_)) => ("Ready to hand in", format!("{} · {earned} of {possible} points", list.title)),
        (false, None) => (&*list.title, format!("{} · {minutes} min · No account needed", describe_size(list))),
        (false, Some(_)) => {
            (&*list.title, format!("Homework · {} · {minutes} min. {HOMEWORK_RULES}", describe_size(list)))
        }
    };
    let start = match classes::for_route(route) {
        Some(_) => Some((Route { present: true, ..route.clone() }, "Resume presenting")),
        None => next
            .filter(|at| *at < list.items.len())
            .map(|at| (route_of(route, list.items.get(at)), if answers.is_empty() { "Start" } else { "Continue" })),
    };
    let has_code = !answers.is_empty() && !skips(route, "codes");
    let code = Submission {
        learner: view.student.id,
        name: view.student.name.clone(),
        homework,
        varies_numbers: varies_numbers(route),
        answers,
    };
    html! {
        <>
            <header class={is_complete.then_some("complete")}>
                if is_complete { { icon("check", 22) } }
                <h1>{ heading }</h1>
                <p>{ detail }</p>
            </header>
            if !has_all_items { <p class="local-warning" role="alert">{ MISSING_LESSON_MESSAGE }</p> }
            <ol>{ for rows }</ol>
            { start.map(|(route, label)| shell.link(route, "btn big primary", label.into())) }
            if classes::for_route(route).is_some() {
                { shell.link(View::Teach.into(), "btn big line", "Back to your class and its results".into()) }
            }
            if has_code { { hand_in_section(view, ctx, &code, next.is_none()) } }
        </>
    }
}

/// The result code, with the student's name and the buttons that copy it.
fn hand_in_section(view: &LearnView, ctx: &Context<LearnView>, submission: &Submission, is_main: bool) -> Html {
    let Student { name, copied, .. } = &view.student;
    let (code, is_homework) = (&submission.write(), submission.homework.is_some());
    let needs_name = is_homework && name.trim().is_empty();
    let oninput = ctx.link().callback(|event: InputEvent| {
        Msg::Code(CodeAction::Name(event.target_unchecked_into::<HtmlInputElement>().value()))
    });
    let copy = |text: String, class: &'static str, label: &'static str| {
        let label = if copied.as_ref().is_some_and(|it| it.as_ref() == Some(&text)) { "Copied" } else { label };
        let onclick = ctx.link().callback(move |_: MouseEvent| Msg::Code(CodeAction::Copy(text.clone())));
        html! { <button {class} {onclick}>{ icon("copy", 16) }{ label }</button> }
    };
    let status = match () {
        () if *copied == Some(None) => "This browser blocked copying. Select the code and copy it yourself.",
        () if needs_name => "Enter your name to get your code.",
        () if is_homework => "It contains your name and your answers. If you do more later, send the new code too.",
        () if name.trim().is_empty() => {
            "It contains your predictions, how sure you were, and the challenges you solved. It doesn’t \
             include your name."
        }
        () => "It contains your name, your predictions, how sure you were, and the challenges you solved.",
    };
    html! {
        <section class="hand-in">
            <h2>{ "Send this code to your teacher" }</h2>
            <label>
                { if is_homework { "Your name" } else { "Your name (optional)" } }
                <input maxlength="40" autocomplete="name" value={name.clone()} {oninput} />
            </label>
            if !needs_name {
                <code translate="no">{ code }</code>
                { copy(code.to_owned(), if is_main { "btn big primary" } else { "btn big line" }, "Copy code") }
                { copy(format!("{}?teach#results={code}", url::public_page()), "btn big line", "Copy as a link") }
            }
            <p role="status">{ status }</p>
        </section>
    }
}
