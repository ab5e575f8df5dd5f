//! What a lesson's panel shows during the run: the steps so far, and the legend.

use super::LearnerAction;
use super::{LessonView, Msg};
use crate::widgets::text::plain_prose;
use terrarium_model::picture::{self, Picture};
use terrarium_model::tour::{Cast, Tour, TourStep};
use yew::prelude::*;

/// The list of steps. Those that the learner hasn't reached are blank.
pub(super) fn steps(view: &LessonView, ctx: &Context<LessonView>, tour: &Tour) -> Html {
    let current = view.cluster.session.current_step();
    let one = |(n, step): (usize, &TourStep)| {
        if Some(n) > view.learner.furthest.max(current) {
            return html! { <li class="unseen"><i>{ n + 1 }</i><span><span class="vh">{ "Not reached yet" }</span></span></li> };
        }
        let key = step.key;
        let see = ctx.link().callback(move |_| Msg::Learn(LearnerAction::See(key)));
        html! {
            <li><button onclick={see} aria-current={(current == Some(n)).then_some("step")}><i>{ n + 1 }</i><span>{ plain_prose(&step.title) }</span></button></li>
        }
    };
    html! { <ol class="tour-steps" aria-label="Steps of the run">{ for tour.steps.iter().enumerate().map(one) }</ol> }
}

#[derive(PartialEq, Properties)]
pub(super) struct Props {
    pub(super) cast: Cast,
}

/// The marks that this cast's picture uses.
#[function_component(Legend)]
pub(super) fn legend(props: &Props) -> Html {
    let one = |(name, mark): (&'static str, Picture)| {
        html! { <li><span aria-hidden="true">{ Html::from_html_unchecked(mark.svg().into()) }</span>{ name }</li> }
    };
    html! { <ul class="legend" aria-label="Legend">{ for picture::legend(&props.cast).into_iter().map(one) }</ul> }
}
