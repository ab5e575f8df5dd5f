//! The play bar: play and pause, the step buttons, the clock, the scrubber with its episodes, and a tour's steps.

use super::caption::tone_class;
use crate::base::SimTime;
use crate::base::format::{format_seconds, format_time_of_day};
use crate::base::reports::plain_text;
use crate::browser::icons::icon;
use crate::session::actions::PlaybackAction;
use crate::widgets::cluster::Cluster;
use crate::widgets::episodes::EpisodeAction;
use crate::widgets::panels::timeline::{position_style, span_style};
use crate::widgets::rail::tools_button;
use terrarium_model::activity::UserAction;
use terrarium_model::episode::{Span, spans};
use terrarium_model::lesson::Step;
use terrarium_model::playback::Player;
use terrarium_model::route::Tab;
use terrarium_model::scene::Tone;
use terrarium_model::tour::Tour;
use web_sys::HtmlInputElement;
use yew::prelude::*;

const POSITIONS_PER_SEGMENT: f64 = 1_000.0;

/// The width of an action's mark, in CSS pixels.
const MARK_WIDTH: f64 = 24.0;

/// The approximate width of the play bar's other controls, in CSS pixels.
const CONTROLS_WIDTH: f64 = 850.0;

/// The play bar, with `extra` at its right end.
pub(crate) fn playbar(cluster: &Cluster, extra: Html) -> Html {
    let is_playing = cluster.session.is_playing();
    let (name, label) = if is_playing { ("pause", "Pause") } else { ("play", "Play") };
    let (now, rate) =
        cluster.session.with_player(|player| (player.now(), player.seconds_per_second())).unwrap_or_default();
    let time = cluster
        .start_of_day
        .map_or(format_seconds(now as u64, 2), |start| format_time_of_day(start + (now / 1e6) as u32));
    let tempo = if is_playing { tempo_label(rate) } else { "Paused".into() };
    // Before the prediction, scrubbing would give the answer away.
    let has_scrubber = !cluster.session.is_for_lessons() || cluster.lesson.step >= Step::Run;
    html! {
        <div class="playbar" role="group" aria-label="Playback">
            <button
                class="play"
                onclick={cluster.sender.callback(|_| PlaybackAction::Toggle)}
                aria-label={label}
                title={label}
            >
                { icon(name, 20) }
            </button>
            if cluster.has_panels() && cluster.session.tour().is_none() || cluster.panels.steps_every_event {
                { event_buttons(cluster) }
            }
            <div class="time">
                <b role="timer" translate="no" aria-live="off" aria-label="Simulated time">{ time }</b>
                if cluster.has_panels() {
                    { super::clock::menu(cluster, tempo) }
                } else {
                    <small>{ tempo }</small>
                }
            </div>
            if has_scrubber { { scrubber(cluster) } } else { <span class="grow"></span> }
            { extra }
            { tools_button(&cluster.shell) }
        </div>
    }
}

fn event_buttons(cluster: &Cluster) -> Html {
    let buttons = match cluster.panels.steps_every_event {
        true => [
            (PlaybackAction::StepBack, "Step back one event", "←"),
            (PlaybackAction::Step, "Step forward one event", "→"),
        ],
        false => [
            (PlaybackAction::Mark(false), "Previous notable event", "Shift ←"),
            (PlaybackAction::Mark(true), "Next notable event", "Shift →"),
        ],
    };
    let button = |((action, label, key), name): ((PlaybackAction, &'static str, &str), &str)| {
        let onclick = cluster.sender.callback(move |_| action);
        html! {
            <button class="tbtn step" {onclick} aria-label={label} title={format!("{label} ({key})")}>
                { icon(name, 18) }
            </button>
        }
    };
    buttons.into_iter().zip(["stepb", "stepf"]).map(button).collect()
}

/// Names a tempo, given the simulated seconds that pass in one second on screen.
pub(super) fn tempo_label(rate: f64) -> String {
    match rate {
        rate if rate <= 0.0 => "Playing".into(),
        rate if rate < 0.01 => "Slow motion".into(),
        rate if rate < 0.67 => format!("{:.0}× slower", 1.0 / rate),
        rate if rate < 1.5 => "Real time".into(),
        rate => format!("{rate:.0}× faster"),
    }
}

/// Renders the play bar's scrubber. A tour adds a segment for each step, and previous and next buttons.
fn scrubber(cluster: &Cluster) -> Html {
    let (tour, now) = (cluster.session.tour(), cluster.session.playhead());
    let edges = segment_edges(cluster, tour.as_ref());
    let count = edges.len() - 1;
    let mut fractions: Vec<f64> = edges.windows(2).map(|segment| filled_fraction(segment, now)).collect();
    if tour.as_ref().is_some_and(|tour| now <= tour.end().0 as f64 && count > tour.steps.len()) {
        fractions[count - 1] = 0.0;
    }
    let position: f64 = fractions.iter().sum();
    let segment = |(n, fraction): (usize, &f64)| {
        let class = tour.as_ref().map(|tour| tour.steps.get(n).map_or("after", |step| tone_class(step.tone)));
        html! { <i {class} style={format!("--filled: {:.1}%", fraction * 100.0)}></i> }
    };
    let step = tour.as_ref().zip(cluster.session.current_step());
    let step = step.map(|(tour, n)| format!("Step {} of {}, ", n + 1, tour.steps.len())).unwrap_or_default();
    let (marks, spans) = (action_marks(cluster, &edges, now), episode_spans(cluster, &edges));
    let warnings = log_warnings(cluster, &edges);
    let oninput = cluster.sender.callback(move |event: InputEvent| {
        let position = event.target_unchecked_into::<HtmlInputElement>().value_as_number() / POSITIONS_PER_SEGMENT;
        let n = (position as usize).min(count - 1);
        PlaybackAction::Seek(SimTime((edges[n] + (position - n as f64) * (edges[n + 1] - edges[n])) as u64))
    });
    html! {
        <>
            <div class="scrubber">
                { for fractions.iter().enumerate().map(segment) }
                { warnings }{ spans }
                <input
                    type="range"
                    min="0"
                    max={format!("{:.0}", count as f64 * POSITIONS_PER_SEGMENT)}
                    value={format!("{:.0}", position * POSITIONS_PER_SEGMENT)}
                    {oninput}
                    aria-label="Time"
                    aria-valuetext={format!("{step}{:.2} seconds", now / 1e6)}
                />
                <u style={format!("left: {:.2}%", position / count as f64 * 100.0)}></u>
                { marks }
            </div>
            if let Some(tour) = &tour { { step_buttons(cluster, tour, now) } }
        </>
    }
}

/// Returns a moment's position on the scrubber, as a fraction of its width.
fn position(edges: &[f64], at: SimTime) -> f64 {
    edges.windows(2).map(|segment| filled_fraction(segment, at.0 as f64)).sum::<f64>() / (edges.len() - 1) as f64
}

/// An estimate of the scrubber's width, in CSS pixels.
fn scrubber_width(cluster: &Cluster) -> f64 {
    (cluster.canvas.width - CONTROLS_WIDTH).max(cluster.canvas.width / 3.0)
}

/// Draws the episodes on the scrubber. A span that has several goes to each one in turn.
fn episode_spans(cluster: &Cluster, edges: &[f64]) -> Html {
    if cluster.sections().is_empty() {
        return Html::default();
    }
    let list = cluster.episode_list();
    let open = list.open.as_ref().map(|view| view.entry.key).filter(|_| cluster.route.tab == Tab::Episodes);

    let span = |span: Span<'_>| {
        let current = span.entries.iter().position(|entry| Some(entry.key) == open);
        let entry = span.entries[current.map_or(0, |index| (index + 1) % span.entries.len())];
        let tone =
            span.entries.iter().map(|entry| entry.tone).max_by_key(|tone| (*tone == Tone::Bad, *tone == Tone::Warn));

        let (key, label) =
            (entry.key, format!("{}: {}", span.name, plain_text(&entry.causes)).trim_start_matches(": ").to_owned());
        let class = classes!("episode-span", tone.map(tone_class), current.map(|_| "open"));
        html! {
            <span {class} style={span_style(span.from, span.to)}>
                <button
                    onclick={cluster.sender.callback(move |_| EpisodeAction::Replay(key))}
                    aria-label={label.clone()}
                    title={label}
                >
                    <span>{ span.name }</span>
                </button>
            </span>
        }
    };
    spans(&list.entries, scrubber_width(cluster), &|at| position(edges, at)).into_iter().map(span).collect()
}

/// Marks the warnings in the logs that are on screen.
fn log_warnings(cluster: &Cluster, edges: &[f64]) -> Html {
    let logs = (cluster.route.tab == Tab::Logs).then(|| cluster.session.logs(&cluster.selection.logs_filter));
    let warnings = logs.iter().flat_map(|page| &page.warnings);
    warnings.map(|at| html! { <span class="warning" style={position_style(position(edges, *at))}></span> }).collect()
}

/// Marks the user's other actions on the scrubber. Actions that are too close share a mark, which goes to each one in
/// turn.
fn action_marks(cluster: &Cluster, edges: &[f64], now: f64) -> Html {
    let activity = cluster.session.activity();
    let (width, episodes) = (scrubber_width(cluster), (!cluster.sections().is_empty()).then(|| cluster.episode_list()));
    let starts_episode = |at: SimTime| episodes.iter().flat_map(|list| &list.entries).any(|it| it.key.start == at);

    let mut groups: Vec<(f64, Vec<&UserAction>)> = Vec::new();
    for action in activity.actions.iter().filter(|action| !starts_episode(action.at)) {
        let x = position(edges, action.at);
        match groups.last_mut().filter(|(start, _)| (x - *start) * width < MARK_WIDTH) {
            Some((_, group)) => group.push(action),
            None => groups.push((x, vec![action])),
        }
    }
    let mark = |(x, group): &(f64, Vec<&UserAction>)| {
        let UserAction { at, label, .. } = group.iter().find(|action| action.at.0 as f64 > now).unwrap_or(&group[0]);
        let more = if group.len() > 1 { format!(" (1 of {} actions here)", group.len()) } else { String::new() };
        let (at, title) = (*at, format!("{label} at {}{more}", format_seconds(at.0, 2)));
        let class = classes!("action-mark", group.iter().any(|action| action.is_fault).then_some("is-fault"));
        html! {
            <button {class} style={format!("left: {:.2}%", x * 100.0)} aria-label={title.clone()} {title}
                onclick={cluster.sender.callback(move |_| PlaybackAction::Seek(at))}></button>
        }
    };
    groups.iter().map(mark).collect()
}

/// Returns the fraction of a segment that's before `at`.
fn filled_fraction(segment: &[f64], at: f64) -> f64 {
    if at >= segment[1] { 1.0 } else { ((at - segment[0]) / (segment[1] - segment[0])).max(0.0) }
}

/// The times at which the scrubber's segments start and end. Every step is equally wide, however long it takes.
fn segment_edges(cluster: &Cluster, tour: Option<&Tour>) -> Vec<f64> {
    let lesson = cluster.session.lesson().map(|lesson| (lesson.moments.bet.0 as f64, lesson.moments.end.0 as f64));
    let end = cluster.session.with_player(Player::end).unwrap_or_default();
    let Some(tour) = tour else {
        return match lesson {
            Some((_, task)) if cluster.lesson.step == Step::Task => vec![task, end.max(task)],
            Some((from, to)) => vec![from, to],
            None => vec![0.0, end],
        };
    };
    let keys = std::iter::once(tour.start).chain(tour.steps.iter().map(|step| step.key));
    // A session continues after its tour.
    keys.map(|key| key.0 as f64).chain(lesson.is_none().then(|| end.max(tour.end().0 as f64))).collect()
}

fn step_buttons(cluster: &Cluster, tour: &Tour, now: f64) -> Html {
    let (previous, next) = (
        cluster.sender.callback(|_| PlaybackAction::Slide(false)),
        cluster.sender.callback(|_| PlaybackAction::Slide(true)),
    );
    // After a lesson's last step comes its question.
    let has_next = tour.next_key(now).is_some() || cluster.session.is_for_lessons() && cluster.lesson.step == Step::Run;
    let has_next = has_next
        || cluster.route.present
            && !cluster.session.is_for_lessons()
            && cluster.route.extra_param("playlist").is_some();
    // A button that became `disabled` would lose the focus.
    let disabled_attribute = |is_disabled: bool| is_disabled.then_some("true");
    html! {
        <>
            <button
                class="tbtn previous-step"
                onclick={previous}
                aria-disabled={disabled_attribute(now <= tour.start.0 as f64)}
                aria-label="Previous step"
                title="Previous step (←)"
            >
                { icon("left", 18) }
            </button>
            <button
                class="btn line next-step"
                onclick={next}
                aria-disabled={disabled_attribute(!has_next)}
                aria-label="Next step"
                title="Next step (→)"
            >
                <span>{ "Next" }</span>{ icon("right", 18) }
            </button>
        </>
    }
}
