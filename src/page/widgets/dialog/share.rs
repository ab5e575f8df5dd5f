//! The Share dialog. Its link opens the same session at the same moment, or the same lesson.

use crate::base::SimTime;
use crate::base::link::LONGEST_LINK;
use crate::browser::url;
use crate::browser::{clipboard, download};
use crate::store::own;
use crate::widgets::cluster::{Action, Cluster};
use crate::widgets::dialog;
use crate::widgets::stage::export;
use crate::widgets::text::plain_prose;
use terrarium_model::lesson::{Step, file_name};
use terrarium_model::link::ToWorker;
use terrarium_model::route::View;
use wasm_bindgen::JsCast;
use web_sys::HtmlInputElement;
use yew::prelude::*;

pub(crate) fn share(cluster: &Cluster) -> Html {
    let save = cluster.sender.callback(|()| Action::Saves(ToWorker::ExportCurrent));
    if let Some(text) = own_lesson(cluster) {
        let save = Callback::from({
            let text = text.clone();
            move |()| download::offer(&file_name(&own::title(&text).0), text.as_bytes())
        });
        let (address, opens) = (
            url::address_of_lesson(&text),
            match url::is_local() {
                true => "This link works only on your computer. To share it, enter a public address on the Teach page.",
                false => {
                    "Anyone with the link can open this lesson. If you correct it, the new link replaces their copy."
                }
            },
        );
        let link = html! { <Link {address} {opens} {save} what="lesson" /> };
        return framed(cluster, if own::has_passed(&text) { link } else { warning(cluster, link) });
    }
    let (address, opens) = match &cluster.route.view {
        View::Lesson(id) if cluster.session.is_for_lessons() => {
            let step = cluster.lesson.step;
            (Some(url::address_of_step(id, step)), Some(opens_lesson(step)))
        }
        _ => {
            let shared = cluster.session.shared();
            let address = shared.as_ref().map(|shared| url::address_of(&shared.link));
            (address, shared.map(|shared| opens(&cluster.session.title(), shared.at)))
        }
    };
    framed(cluster, html! { <Link {address} {opens} {save} what="session" /> })
}

/// Returns the source of the open lesson, if it's one of the user's own.
pub(crate) fn own_lesson(cluster: &Cluster) -> Option<String> {
    match &cluster.route.view {
        View::Lesson(name) | View::Make(name) if cluster.session.is_for_lessons() => own::text(name),
        _ => None,
    }
}

/// Hides a lesson's link until the lesson passes its check, and shows the check's progress or problems instead.
fn warning(cluster: &Cluster, link: Html) -> Html {
    let checked = cluster.session.checked();
    let problems = checked.iter().flat_map(|checked| &checked.wrong).take(4);
    let status = match &checked {
        Some(checked) if checked.over => "This lesson fails its check, so it may not work for students.".to_owned(),
        Some(checked) if checked.done > 0 => format!("Checking the lesson: run {} of {}…", checked.done, checked.of),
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

fn framed(cluster: &Cluster, link: Html) -> Html {
    let close = cluster.sender.callback(|()| Action::Close);
    let shut = cluster.sender.callback(|_: MouseEvent| Action::Close);
    dialog::frame(
        "Share",
        close,
        html! { <>{ link }{ export::section(cluster) }</> },
        html! { <button class="btn line" onclick={shut}>{ "Close" }</button> },
    )
}

/// Describes what a session's link opens.
fn opens(title: &str, at: SimTime) -> String {
    format!("It opens “{title}” at {:.1} s, paused, with its full history.", at.0 as f64 / 1e6)
}

/// Describes what a lesson's link opens.
fn opens_lesson(step: Step) -> String {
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
    pub(crate) address: Option<String>,
    /// A description of what the link opens.
    pub(crate) opens: Option<String>,
    /// Saves the session or lesson as a file.
    pub(crate) save: Callback<()>,
    /// The noun for what's being shared.
    pub(crate) what: AttrValue,
}

/// The link and its Copy button. Anything too long for a link is offered as a file instead.
#[function_component(Link)]
pub(crate) fn link(props: &Props) -> Html {
    let copied = use_state(|| None::<bool>);
    let field = use_node_ref();
    let address = props.address.clone().unwrap_or_default();
    let length = address.chars().count();
    let (is_ready, is_long) = (props.address.is_some(), length > LONGEST_LINK);
    let act = {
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
    let opener = match props.what.as_str() {
        "lesson" => "“Open a lesson file” on the home page",
        "incident" => "“Open a file” in On call",
        _ => "“Import a file” under Clusters > Sessions",
    };
    let (label, said) = match *copied {
        _ if is_long => ("Save as a file", ""),
        Some(true) => ("Copied", "Link copied."),
        Some(false) => ("Copy link", "This browser blocked copying. The link is selected, so press Ctrl+C."),
        None => ("Copy link", ""),
    };
    html! {
        <div class="share">
            if is_long {
                <p>{ format!("This {} is too long for a link. It would need {length} characters, and email and chat apps \
                 cut off links longer than {LONGEST_LINK}.", props.what) }</p>
                <p>{ format!("Send it as a file instead. To open it, use {opener}.") }</p>
            } else if is_ready {
                <input ref={field} type="text" readonly=true value={address} aria-label="Link" onfocus={select} />
            } else {
                <span class="q">{ "Creating the link…" }</span>
            }
            // Use `aria-disabled`, because a `disabled` button can't take the dialog's initial focus.
            <button class="btn line first" aria-disabled={(!is_ready).then_some("true")} onclick={act}>{ label }</button>
            if !is_long { <p>{ props.opens.clone() }</p> }
            <p class="q" role="status">{ said }</p>
        </div>
    }
}
