//! The replay on the stage, step by step: first the incident and its best fix, and then the player's own run.

use super::postmortem::layout;
use super::{CAUSE_STEP, REPLAY_STEP, REVIEW_STEP};
use crate::base::SimTime;
use crate::base::format::format_time_of_day;
use crate::browser::{dom, tab_storage};
use crate::session::Session;
use crate::session::actions::PlaybackAction;
use crate::widgets::cluster::{Action, Cluster};
use crate::widgets::presentation;
use crate::widgets::shell::ViewProps;
use crate::widgets::stage::caption;
use crate::widgets::stage::lesson::stage;
use crate::widgets::text::plain_prose;
use std::rc::Rc;
use terrarium_model::incident::Postmortem;
use terrarium_model::tour::TourStep;
use yew::prelude::*;

/// The key for the replay's session, which always starts over.
const SESSION_KEY: &str = "terrarium-incident-replay";

#[derive(Clone, Copy, Default, PartialEq)]
pub(crate) enum ReplayKind {
    #[default]
    Incident,
    /// The same run, played from the alert.
    BestFix,
    OwnRun,
}

#[derive(PartialEq, Properties)]
pub(super) struct Props {
    pub(super) kind: ReplayKind,
    pub(super) page: ViewProps,
    pub(super) postmortem: Rc<Postmortem>,
    pub(super) seed: u64,
    pub(super) start_of_day: u32,
    pub(super) paged_at: u32,
    pub(super) navigation: Html,
    pub(super) verdict: Html,
    /// Opens another step of the postmortem.
    pub(super) go_to: Callback<u32>,
    pub(super) watch: Callback<ReplayKind>,
}

impl Props {
    /// The second to play from. Without one, the replay opens at its first step.
    fn starts_at(&self) -> Option<u32> {
        (self.kind == ReplayKind::BestFix).then_some(self.paged_at)
    }

    fn leads_to_own_run(&self) -> bool {
        self.kind == ReplayKind::Incident && self.postmortem.own_replay.is_some()
    }
}

pub(super) struct Replay {
    cluster: Cluster,
    /// A session opens at its end, so the stage stays hidden until it has rewound.
    has_rewound: bool,
    is_rewinding: bool,
}

impl Component for Replay {
    type Message = Action;
    type Properties = Props;

    fn create(ctx: &Context<Self>) -> Self {
        let props = ctx.props();
        tab_storage::remove(SESSION_KEY);
        let own = props.postmortem.own_replay.as_ref().filter(|_| props.kind == ReplayKind::OwnRun);
        let script = own.unwrap_or(&props.postmortem.replay).clone();
        let session = Session::in_tab(SESSION_KEY.into(), None, script, Some(props.seed));
        session.stop_at_last_step();
        let mut cluster = Cluster::new(session, &props.page, ctx.link().callback(|action: Action| action));
        cluster.start_of_day = Some(props.start_of_day);
        cluster.session.start_once();
        Self { cluster, has_rewound: false, is_rewinding: false }
    }

    fn changed(&mut self, ctx: &Context<Self>, _: &Props) -> bool {
        self.cluster.changed(&ctx.props().page);
        true
    }

    fn update(&mut self, ctx: &Context<Self>, action: Action) -> bool {
        let (session, props) = (self.cluster.session.clone(), ctx.props());
        let has_opened = matches!(action, Action::Opened);
        match action {
            Action::Playback(PlaybackAction::Slide(true)) if self.is_at_end() && props.leads_to_own_run() => {
                props.watch.emit(ReplayKind::OwnRun);
            }
            Action::Playback(PlaybackAction::Slide(true)) if self.is_at_end() => props.go_to.emit(REVIEW_STEP),
            Action::Playback(PlaybackAction::Slide(false)) if session.current_step().is_none_or(|step| step == 0) => {
                props.go_to.emit(if props.kind == ReplayKind::OwnRun { REPLAY_STEP } else { CAUSE_STEP });
            }
            // On a phone, the stage is below the verdict.
            Action::Playback(PlaybackAction::Slide(_) | PlaybackAction::Seek(_))
                if let Some(stage) = dom::find(".replaying .lesson-stage") =>
            {
                stage.scroll_into_view()
            }
            _ => {}
        }
        let mut has_changed = self.cluster.update(action);
        if has_opened && let Some(tour) = session.tour() {
            let start = props.starts_at().map_or(tour.steps[0].key, |second| SimTime(u64::from(second) * 1_000_000));
            PlaybackAction::Seek(start).perform(&session, true);
        }
        self.is_rewinding |= has_opened;
        if !session.is_seeking() && std::mem::take(&mut self.is_rewinding) {
            self.has_rewound = true;
            has_changed = true;
            self.cluster.parts.invalidate_all();
            if props.starts_at().is_some() {
                PlaybackAction::Slide(true).perform(&session, props.page.preferences.reduced_motion);
            }
        }
        self.cluster.commit();
        has_changed
    }

    fn view(&self, ctx: &Context<Self>) -> Html {
        let (cluster, props) = (&self.cluster, ctx.props());
        let review = |class, label: &str| {
            html! {
                <button {class} onclick={props.go_to.reform(|_| REVIEW_STEP)}>{ label }</button>
            }
        };
        if cluster.route.present {
            let heading = || {
                html! {
                    <>
                        <div class={classes!("root-cause", (!self.has_rewound).then_some("rewinding"))}>
                            { props.verdict.clone() }
                        </div>
                        { presentation::headline(cluster) }
                    </>
                }
            };
            return cluster.view(|| presentation::slide(cluster, heading, || review("btn line", "Review")));
        }
        let step = |(n, step): (usize, &TourStep)| {
            let (key, current) = (step.key, (cluster.session.current_step() == Some(n)).then_some("step"));
            html! {
                <li>
                    <button
                        aria-current={current}
                        onclick={cluster.sender.callback(move |_| PlaybackAction::Seek(key))}
                    >
                        <i>{ n + 1 }</i>
                        <time>{ format_time_of_day(props.start_of_day + (key.0 / 1_000_000) as u32) }</time>
                        <span>{ plain_prose(&step.title) }</span>
                    </button>
                </li>
            }
        };
        let steps = cluster.session.tour().map_or(Vec::new(), |tour| tour.steps);
        let is_own = props.kind == ReplayKind::OwnRun;
        let tab = |label: &str, kind: ReplayKind, is_open: bool| {
            html! {
                <button aria-pressed={is_open.to_string()} onclick={props.watch.reform(move |_| kind)}>
                    { label }
                </button>
            }
        };
        let next = match self.is_at_end() {
            true if props.leads_to_own_run() => "Watch your run",
            true => "See the review",
            false => "Next step",
        };
        let body = html! {
            <>
                <h1 class="vh" tabindex="-1">{ "Replay" }</h1>{ props.verdict.clone() }{ cluster.notices() }
                if props.postmortem.own_replay.is_some() {
                    <div class="seg">
                        { tab("Cause and best fix", ReplayKind::Incident, !is_own) }
                        { tab("Your run", ReplayKind::OwnRun, is_own) }
                    </div>
                }
                if !self.has_rewound { <p class="rewinding" role="status">{ "Loading the replay…" }</p> }
                <ol class="tour-steps">{ for steps.iter().enumerate().map(step) }</ol>
                <p>{ plain_prose(&props.postmortem.explanation) }</p>
            </>
        };
        let buttons = html! {
            <>
                <button class="btn big primary" onclick={cluster.sender.callback(|_| PlaybackAction::Slide(true))}>
                    { next }
                </button>
                if !self.is_at_end() || props.leads_to_own_run() { { review("link", "Skip to the review") } }
            </>
        };
        cluster.view(|| layout("replaying", props.navigation.clone(), body, buttons, stage(cluster, None, None)))
    }

    fn rendered(&mut self, ctx: &Context<Self>, _: bool) {
        self.cluster.rendered();
        let Cluster { route, shell, is_shown, .. } = &self.cluster;
        if route.present && *is_shown {
            let text = (caption::current(&self.cluster).headline, ctx.props().postmortem.explanation.clone());
            shell.inboxes.presenter.send(super::presenting::presented_content(route, text));
        }
    }
}

impl Replay {
    fn is_at_end(&self) -> bool {
        let session = &self.cluster.session;
        !session.is_seeking() && session.tour().is_some_and(|tour| tour.next_key(session.playhead()).is_none())
    }
}
