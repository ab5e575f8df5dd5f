//! A lesson before the engine has run it: its setup, a still picture, and its prediction, from `www/previews`.

use super::panel::{action_callback, arrow_key_handler, choice};
use super::{LearnerAction, LessonView};
use crate::browser::files::{fetch_static_file, version_query};
use crate::browser::icons::icon;
use crate::store::custom_lessons;
use crate::widgets::text::plain_prose;
use gloo::utils::{document, window};
use js_sys::{JSON, Reflect};
use serde::Deserialize;
use terrarium_model::lesson::Step;
use yew::prelude::*;

/// The seed that the previews are made with. Other seeds have other names.
pub(super) const SEED: u64 = 1;

#[derive(Deserialize)]
pub(crate) struct Preview {
    setup: Vec<String>,
    question: String,
    asks_why: bool,
    action: String,
    /// In their order on screen.
    pub(super) options: Vec<PreviewOption>,
}

#[derive(Deserialize)]
pub(super) struct PreviewOption {
    /// Its position in the lesson's file.
    pub(super) index: usize,
    answer: String,
    reason: String,
}

/// Whether this build has a preview of the lesson. Trunk's page and the single-file page have none.
pub(super) fn exists(id: &str) -> bool {
    let list = document().query_selector("meta[name=lesson-previews]").ok().flatten();
    list.and_then(|list| list.get_attribute("content")).is_some_and(|ids| ids.split(' ').any(|it| it == id))
}

/// Downloads a lesson's preview. If that fails, the prediction just waits for the engine.
pub(super) fn load(id: &str, on_loaded: Callback<Preview>) {
    fetch_static_file(&format!("previews/{id}.json"), move |text| {
        let value = text.ok().and_then(|text| JSON::parse(&text).ok());
        if let Some(preview) = value.and_then(|value| serde_wasm_bindgen::from_value(value).ok()) {
            on_loaded.emit(preview);
        }
    });
}

/// Takes the answer that the learner chose on the lesson's static page (`xtask/src/preview.js`).
pub(super) fn take_early_prediction(id: &str) -> Option<usize> {
    let name = "earlyPrediction".into();
    let prediction = Reflect::get(&window(), &name).ok().filter(|value| value.is_object())?;
    Reflect::delete_property(&window(), &name).ok()?;
    let field = |name: &str| Reflect::get(&prediction, &name.into()).ok();
    (field("lesson")?.as_string()? == id).then_some(field("answer")?.as_f64()? as usize)
}

/// The panel's text and its button.
pub(super) fn panel(view: &LessonView, ctx: &Context<LessonView>) -> Html {
    let setup = |paragraphs: &[String]| {
        html! {
            <>
                <h1>{ custom_lessons::heading(&view.id).map(|(title, _)| plain_prose(&title)) }</h1>
                { for paragraphs.iter().map(|text| html! { <p class="text">{ plain_prose(text) }</p> }) }
            </>
        }
    };
    let option = |(position, option): (usize, &PreviewOption)| {
        choice(
            ctx,
            position,
            &option.answer,
            Some(&option.reason),
            view.learner.prediction == Some(option.index),
            false,
        )
    };
    let (body, foot) = match &view.preview {
        None => (setup(&view.cluster.session.early_setup_text()), None),
        Some(preview) if view.learner.step == Step::Bet => (
            html! {
                <>
                    <h1 class="small" tabindex="-1">{ plain_prose(&preview.question) }</h1>
                    <div class="choices" role="radiogroup" aria-label="Answers" onkeydown={arrow_key_handler()}>
                        { for preview.options.iter().enumerate().map(option) }
                    </div>
                </>
            },
            Some(html! {
                <>
                    <button class="btn big primary" disabled=true><span>{ plain_prose(&preview.action) }</span></button>
                    <span>{ "Waiting for the simulator" }</span>
                </>
            }),
        ),
        Some(preview) => (
            setup(&preview.setup),
            Some(html! {
                <button class="btn big primary" onclick={action_callback(ctx, LearnerAction::Next)}>
                    { if preview.asks_why { "See the question" } else { "Make a prediction" } }{ icon("right", 16) }
                </button>
            }),
        ),
    };
    html! {
        <><div class="lesson-body">{ body }</div>if let Some(foot) = foot { <div class="lesson-foot">{ foot }</div> }</>
    }
}

/// What takes the stage's place: the download's progress or failure, and a picture of the setup.
pub(super) fn stage(view: &LessonView) -> Html {
    let theme = if view.cluster.preferences.is_dark { "dark" } else { "light" };
    html! {
        <section class="stage-placeholder" aria-label="Lesson stage">
            { view.cluster.notices() }
            if view.learner.has_preview {
                <img class="setup-picture" alt="" src={format!("lessons/{}.svg{}#{theme}", view.id, version_query())} />
            }
        </section>
    }
}
