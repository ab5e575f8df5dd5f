//! The Share dialog. Its link opens the same session at the same moment, or the same lesson.

use crate::base::SimTime;
use crate::base::format::format_seconds;
use crate::base::link::MAX_LINK_LEN;
use crate::browser::{clipboard, download, url};
use crate::store::custom_lessons;
use crate::widgets::cluster::{Action, Cluster};
use crate::widgets::dialog;
use crate::widgets::stage::export;
use crate::widgets::text::plain_prose;
use terrarium_model::lesson::{Step, file_name};
use terrarium_model::route::View;
use wasm_bindgen::JsCast;
use web_sys::HtmlInputElement;
use yew::prelude::*;

/// Renders the Share dialog, with the share link.
pub(crate) fn share(cluster: &Cluster) -> Html {
    let save = cluster.sender.callback(|()| Action::ExportSave(None));
    if let Some(text) = custom_lesson_source(cluster) {
        let save = Callback::from({
            let text = text.clone();
            move |()| download::save_bytes(&file_name(&custom_lessons::title(&text).0), text.as_bytes())
        });
        let (link_url, description) = (
            url::lesson_url(&text),
            match url::is_local() {
                true => "This link works only on your computer. To share it, enter a public address on the Teach page.",
                false => {
                    "Anyone with the link can open this lesson. If you correct it, the new link replaces their copy."
                }
            },
        );
        let link = html! { <Link url={link_url} {description} {save} noun="lesson" /> };
        return share_frame(cluster, if custom_lessons::has_passed(&text) { link } else { warning(cluster, link) });
    }
    let (link_url, description) = match &cluster.route.view {
        View::Lesson(id) if cluster.session.is_for_lessons() => {
            let step = cluster.lesson.step;
            (Some(url::step_url(id, step)), Some(describe_lesson_link(step)))
        }
        _ => {
            let shared = cluster.session.share_link();
            let link_url = shared.as_ref().map(|shared| url::session_url(&shared.link));
            (link_url, shared.map(|shared| describe_session_link(&cluster.session.title(), shared.at)))
        }
    };
    share_frame(cluster, html! { <Link url={link_url} {description} {save} noun="session" /> })
}

/// Returns the source of the open lesson, if it's one of the user's own.
pub(crate) fn custom_lesson_source(cluster: &Cluster) -> Option<String> {
    match &cluster.route.view {
        View::Lesson(name) | View::Make(name) if cluster.session.is_for_lessons() => custom_lessons::text(name),
        _ => None,
    }
}

/// Hides a lesson's link until the lesson passes its check, and shows the check's progress or problems instead.
fn warning(cluster: &Cluster, link: Html) -> Html {
    let checked = cluster.session.lesson_check_progress();
    let problems = checked.iter().flat_map(|checked| &checked.problems).take(4);
    let status = match &checked {
        Some(checked) if checked.is_finished => {
            "This lesson fails its check, so it may not work for students.".to_owned()
        }
        Some(checked) if checked.done > 0 => format!("Checking the lesson: run {} of {}…", checked.done, checked.total),
        _ => "Checking the lesson…".to_owned(),
    };
    html! {
        <div class="share-warning">
            <p role="status">{ status }</p>
            <ul>{ for problems.map(|problem| html! { <li>{ plain_prose(&problem.message) }</li> }) }</ul>
            <details><summary>{ "Share it anyway" }</summary>{ link }</details>
        </div>
    }
}

fn share_frame(cluster: &Cluster, link: Html) -> Html {
    let close = cluster.sender.callback(|()| Action::Close);
    let close_click = cluster.sender.callback(|_: MouseEvent| Action::Close);
    dialog::frame(
        "Share",
        close,
        html! { <>{ link }{ export::section(cluster) }</> },
        html! { <button class="btn line" onclick={close_click}>{ "Close" }</button> },
    )
}

fn describe_session_link(title: &str, at: SimTime) -> String {
    format!("It opens “{title}” at {}, paused, with its full history.", format_seconds(at.0, 1))
}

fn describe_lesson_link(step: Step) -> String {
    let place = match step {
        Step::SetUp => "at the start",
        Step::Task => "at the challenge",
        Step::Bet | Step::Run | Step::Look | Step::Why => "at the prediction",
    };
    format!("It opens this lesson {place}.")
}

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    /// The URL, once it's ready.
    pub(crate) url: Option<String>,
    /// A description of what the link opens.
    pub(crate) description: Option<String>,
    /// Saves the session or lesson as a file.
    pub(crate) save: Callback<()>,
    /// The noun for what's being shared.
    pub(crate) noun: AttrValue,
}

/// The link and its Copy button. Anything too long for a link is offered as a file instead.
#[function_component(Link)]
pub(crate) fn link(props: &Props) -> Html {
    let copied = use_state(|| None::<bool>);
    let field = use_node_ref();
    let link_url = props.url.clone().unwrap_or_default();
    let length = link_url.chars().count();
    let (is_ready, is_long) = (props.url.is_some(), length > MAX_LINK_LEN);
    let copy_or_save = {
        let (copied, field, save) = (copied.clone(), field.clone(), props.save.clone());
        Callback::from(move |_: MouseEvent| {
            if is_long {
                return save.emit(());
            }
            let Some(input) = field.cast::<HtmlInputElement>() else { return };
            input.select();
            let (copied, text) = (copied.clone(), input.value());
            wasm_bindgen_futures::spawn_local(async move { copied.set(Some(clipboard::copy(&text).await)) });
        })
    };
    let select = Callback::from(|event: FocusEvent| {
        if let Some(input) = event.target().and_then(|target| target.dyn_into::<HtmlInputElement>().ok()) {
            input.select();
        }
    });
    let open_instructions = match props.noun.as_str() {
        "lesson" => "“Open a lesson file” on the home page",
        "incident" => "“Open a file” in On call",
        _ => "“Import a file” under Clusters > Sessions",
    };
    let (label, status) = match *copied {
        _ if is_long => ("Save as a file", ""),
        Some(true) => ("Copied", "Link copied."),
        Some(false) => ("Copy link", "This browser blocked copying. The link is selected, so press Ctrl+C."),
        None => ("Copy link", ""),
    };
    html! {
        <div class="share">
            if is_long {
                <p>
                    { format!(
                        "This {} is too long for a link. It would need {length} characters, and email and chat apps \
                         cut off links longer than {MAX_LINK_LEN}.",
                        props.noun
                    ) }
                </p>
                <p>{ format!("Send it as a file instead. To open it, use {open_instructions}.") }</p>
            } else if is_ready {
                <input ref={field} type="text" readonly=true value={link_url} aria-label="Link" onfocus={select} />
            } else {
                <span class="q">{ "Creating the link…" }</span>
            }
            // Use `aria-disabled`, because a `disabled` button can't take the dialog's initial focus.
            <button class="btn line first" aria-disabled={(!is_ready).then_some("true")} onclick={copy_or_save}>
                { label }
            </button>
            if !is_long { <p>{ props.description.clone() }</p> }
            <p class="q" role="status">{ status }</p>
        </div>
    }
}
