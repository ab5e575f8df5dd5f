//! An outage's bar, its waits, and the settings that rerun it.

use super::EpisodeAction;
use crate::base::format::{count, format_elapsed};
use crate::base::{SimDuration, SimTime};
use crate::browser::icons::icon;
use crate::session::actions::PlaybackAction;
use crate::widgets::cluster::Cluster;
use crate::widgets::rail::use_popup;
use crate::widgets::text::plain_prose;
use terrarium_model::episode::{EpisodeView, Knob, KnobChoice, Outage, Segment};
use web_sys::HtmlInputElement;
use yew::prelude::*;

/// A narrower segment has no room for its label.
const MIN_LABELED_FRACTION: f64 = 0.3;

/// Renders the bar, on a scale where the full width is `total`. With `is_live`, it shows and moves the playhead.
pub(super) fn bar(cluster: &Cluster, outage: &Outage, total: SimDuration, is_live: bool) -> Html {
    let (end, fraction) = (outage.start + outage.length, |us: f64| us / total.0.max(1) as f64);
    let segment = |segment: &Segment| {
        let (wait, class) = (&segment.wait, segment.kind.css_class());
        let width = if total.0 == 0 { 1.0 } else { fraction(wait.length(end).0 as f64) };
        let label = (width >= MIN_LABELED_FRACTION).then_some(&wait.label);

        let start = wait.start;
        let onclick = is_live.then(|| cluster.sender.callback(move |_: MouseEvent| PlaybackAction::Seek(start)));
        html! {
            <span {class} {onclick} style={format!("flex: {width:.4} 1 0")} title={wait.label.clone()}>{ label }</span>
        }
    };

    let rest = fraction(total.0.saturating_sub(outage.length.0) as f64);
    let left = outage.deadline().filter(|_| is_live).map(|deadline| time_left(deadline, end));
    let playhead = fraction(cluster.session.playhead() - outage.start.0 as f64);
    let class = classes!("outage", (outage.end.is_none() && left.is_none()).then_some("unfinished"));
    html! {
        <div {class} aria-hidden="true">
            { for outage.segments.iter().map(segment) }
            if rest > 0.0 {
                <i class={left.is_some().then_some("left")} style={format!("flex: {rest:.4} 1 0")}>
                    { left.filter(|_| rest >= MIN_LABELED_FRACTION / 2.0).map(|time| format!("{time} left")) }
                </i>
            }
            if is_live && (0.0..=1.0).contains(&playhead) { <u style={format!("left: {:.2}%", playhead * 100.0)}></u> }
        </div>
    }
}

/// Rounds to the nearest second, but never down to zero.
pub(super) fn time_left(deadline: SimTime, now: SimTime) -> String {
    format_elapsed(((deadline.since(now).as_millis() + 500) / 1_000).max(1))
}

pub(super) fn waits(cluster: &Cluster, view: &EpisodeView, outage: &Outage) -> Html {
    let item = |(index, segment): (usize, &Segment)| {
        let is_repeat = outage.segments[..index].iter().any(|earlier| earlier.wait.setting == segment.wait.setting);
        let title =
            (segment.merged > 0).then(|| format!("This includes {}.", count(segment.merged as i64, "shorter wait")));
        html! {
            <li>
                <span class={classes!("length", segment.kind.css_class())} {title}>{ segment.length_text() }</span>
                <p>{ plain_prose(&segment.wait.text) }</p>
                if !is_repeat { { setting(cluster, view, outage, segment) } }
            </li>
        }
    };
    html! { <ol class="waits">{ for outage.segments.iter().enumerate().map(item) }</ol> }
}

/// Renders the setting that controls a wait, if one does.
pub(super) fn setting(cluster: &Cluster, view: &EpisodeView, outage: &Outage, segment: &Segment) -> Option<Html> {
    let setting = segment.wait.setting.as_ref()?;
    let found = cluster.session.with_player(|it| Knob::of(setting, outage, view, it.scene()));
    Some(match found.flatten() {
        Some(it) => knob(cluster, it, Html::default()),
        None => html! { <div class="knob"><code>{ &setting.name }</code><b>{ setting.value_text() }</b></div> },
    })
}

/// Renders a setting with its other values, and **Try** or else `instead`.
pub(super) fn knob(cluster: &Cluster, knob: Knob, instead: Html) -> Html {
    let choose = try_callback(cluster, &knob);
    let suggestion = knob.suggestion.and_then(|index| knob.choices.get(index)).cloned();
    let try_button = suggestion.map(|choice| {
        let label = format!("Try {}", choice.label);
        html! {
            <button class="btn rerun" onclick={choose.reform(move |_| choice.clone())}>
                { icon("branch", 15) }{ label }
            </button>
        }
    });
    html! { <div class="knob"><Values {knob} {choose} />{ try_button.unwrap_or(instead) }</div> }
}

pub(super) fn try_callback(cluster: &Cluster, knob: &Knob) -> Callback<KnobChoice> {
    let knob = knob.clone();
    cluster.sender.callback(move |choice| EpisodeAction::Try(Box::new((knob.clone(), choice))))
}

#[derive(Properties)]
pub(super) struct Props {
    pub(super) knob: Knob,
    pub(super) choose: Callback<KnobChoice>,
    /// The value to show instead of the knob's own.
    #[prop_or_default]
    pub(super) value: Option<String>,
}

/// Playback re-renders the panel all the time, which must not clear what the user is typing.
impl PartialEq for Props {
    fn eq(&self, other: &Self) -> bool {
        (&self.knob, &self.value) == (&other.knob, &other.value)
    }
}

/// A setting's name and value, which opens its other values.
#[function_component(Values)]
pub(super) fn values(props: &Props) -> Html {
    let (is_open, is_invalid, input) = (use_state_eq(|| false), use_state_eq(|| false), use_node_ref());
    let (set_open, was_open) = (is_open.setter(), *is_open);
    let close = Callback::from(move |()| set_open.set(false));
    let backdrop = use_popup(was_open, ".values button", close.clone());

    let outer = props.choose.clone();
    let choose = Callback::from(move |choice| {
        close.emit(());
        outer.emit(choice);
    });
    let item = |choice: &KnobChoice| {
        let chosen = choice.clone();
        html! {
            <button onclick={choose.reform(move |_| chosen.clone())}><b>{ &choice.label }</b>{ choice.hint }</button>
        }
    };

    let (knob, field, set_invalid, submit) = (props.knob.clone(), input.clone(), is_invalid.setter(), choose.clone());
    let onsubmit = move |event: SubmitEvent| {
        event.prevent_default();
        let choice = field.cast::<HtmlInputElement>().and_then(|field| knob.parse_choice(&field.value()));
        set_invalid.set(choice.is_none());
        choice.into_iter().for_each(|choice| submit.emit(choice));
    };
    let example = if props.knob.name.ends_with(".ms") { "a duration, such as 6 s" } else { "a whole number" };

    html! {
        <div class="chooser">
            <button onclick={move |_| is_open.set(!was_open)} aria-expanded={was_open.to_string()}>
                <code>{ &props.knob.name }</code>
                <b>{ props.value.as_ref().unwrap_or(&props.knob.value) }</b>
                { icon("down", 13) }
            </button>
            { backdrop }
            if was_open {
                <div class="popup values" role="group" aria-label="Rerun with">
                    <small>{ "Rerun with" }</small>
                    { for props.knob.choices.iter().map(item) }
                    if props.knob.takes_any_number() {
                        <form {onsubmit}>
                            <label>
                                <b>{ "Other" }</b>
                                <input
                                    ref={input}
                                    placeholder={
                                        if props.knob.name.ends_with(".ms") { "Such as 6 s" } else { "A whole number" }
                                    }
                                    aria-invalid={is_invalid.to_string()}
                                />
                            </label>
                            if *is_invalid {
                                <p class="bad" role="alert">{ format!("Invalid value: expected {example}.") }</p>
                            }
                        </form>
                    }
                </div>
            }
        </div>
    }
}
