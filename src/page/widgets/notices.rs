//! Notices about the session, shown above everything else until they're dismissed.

use crate::browser::icons::icon;
use crate::session::host::release;
use crate::session::{Phase, Session};
use crate::widgets::cluster::{Action, Cluster};
use terrarium_model::link::Notice;
use yew::prelude::*;

pub(crate) fn notice_text(notice: &Notice) -> String {
    match notice {
        Notice::NoStorage { .. } => {
            "This browser is blocking storage, so you’ll lose this session when you close the tab.".into()
        }
        Notice::OtherTab => {
            "Another tab has this session open. Changes here won’t be saved unless you save a copy under \
             Clusters > Sessions. To save here, close the other tab and reload this one."
                .into()
        }
        Notice::SetAside { key, reason } => {
            format!(
                "Couldn’t read the saved session: {reason}. It was set aside as “{key}”, and a new session has \
             started."
            )
        }
        Notice::HistoryDiffers { how: difference, .. } => difference.clone(),
        Notice::ScriptStopped { reason } => {
            format!("The scenario stopped at line {reason}. The cluster keeps running.")
        }
        Notice::NotOpened { reason } => {
            format!("That session could not be opened: {reason}. Your current session is still open.")
        }
        Notice::Recovered { reason } => format!("{reason} The session continues from its last save."),
        Notice::SaveFailed { reason } => {
            format!("Saving failed: {reason}. You can keep working in this tab, and we’ll keep trying.")
        }
        Notice::ScriptRan { seed, failed } => {
            let outcome = match failed[..] {
                [] => String::new(),
                [line] => format!(" Line {line} failed."),
                [first, ..] => format!(" {} lines failed, starting with line {first}.", failed.len()),
            };
            format!(
                "The script ran with seed {seed}.{outcome} Its output is in the terminal. To watch the run, drag the \
                 play bar’s slider back."
            )
        }
        Notice::TourProblem { reason } => format!("The script ran, but its steps have a problem on line {reason}."),
        Notice::SavedAgain => "Saving works again. Your session is stored in this browser.".into(),
        Notice::NewVersion => {
            "A new version of Kafka Terrarium is ready. Your session will be saved and carried over.".into()
        }
    }
}

fn icon_name(notice: &Notice) -> &'static str {
    match notice {
        Notice::SavedAgain => "check",
        Notice::ScriptRan { failed, .. } if failed.is_empty() => "check",
        Notice::NewVersion => "restart",
        _ => "warn",
    }
}

/// Returns a notice's topic, if a later notice on the same topic replaces it.
fn category(notice: &Notice) -> Option<&'static str> {
    match notice {
        Notice::SaveFailed { .. } | Notice::SavedAgain => Some("saving"),
        Notice::Recovered { .. } | Notice::SetAside { .. } => Some("restart"),
        Notice::NewVersion => Some("version"),
        Notice::HistoryDiffers { .. } => Some("history"),
        _ => None,
    }
}

/// Renders the notices that haven't been dismissed.
pub(crate) fn notices(cluster: &Cluster) -> Html {
    let notices = cluster.session.notices();
    let is_latest = |n: usize| {
        category(&notices[n]).is_none_or(|kind| notices[n + 1..].iter().all(|later| category(later) != Some(kind)))
    };
    let is_outdated = |n: usize| {
        matches!((&notices[n], cluster.session.phase()), (Notice::Recovered { .. }, Phase::Failed(_))) || !is_latest(n)
    };
    let shown = (0..notices.len()).filter(|n| !cluster.session.is_notice_dismissed(*n) && !is_outdated(*n));
    shown.map(|n| render_notice(cluster, n, &notices[n])).collect()
}

/// Shows what the page is waiting for, or why it can't continue.
pub(crate) fn progress(cluster: &Cluster) -> Html {
    let start_over = || {
        let (onclick, title) = (
            cluster.sender.callback(|_| Action::StartOver),
            "The saved session stays available under Clusters > Sessions",
        );
        html! {
            if cluster.session.can_start_over() {
                <button class="btn line" {onclick} {title}>{ "Start a new session" }</button>
            }
        }
    };
    let text = match cluster.session.phase() {
        phase if cluster.session.is_switching_slowly() => {
            let text = match phase {
                Phase::Loading(permille) => format!("Replaying the saved session: {}%", permille / 10),
                _ => "Running the new session’s script…".to_owned(),
            };
            let session = cluster.session.clone();
            return html! {
                <div class="notice" role="status">
                    <p>{ text }</p>
                    <button class="btn line" onclick={move |_| session.cancel_switch()}>{ "Cancel" }</button>
                </div>
            };
        }
        Phase::Open => return Html::default(),
        Phase::Starting if let Some(permille) = cluster.session.download_progress() => {
            return html! {
                <div class="notice download">
                    <p role="status">{ "Downloading the simulator…" }</p>
                    <progress aria-label="Download" max="1000" value={permille.to_string()} />
                </div>
            };
        }
        Phase::Starting => "Starting the cluster…".to_owned(),
        Phase::Loading(permille) => format!("Replaying the saved session: {}%", permille / 10),
        Phase::Failed(message) if !cluster.session.has_engine_started() => {
            return html! {
                <div class="startup-failure" role="alert">
                    <h2>{ "Cannot start the simulator" }</h2><p>{ message }</p>{ reload_button("btn line") }
                </div>
            };
        }
        Phase::Failed(message) => {
            return html! {
                <div class="notice failure" role="alert">
                    { icon("warn", 16) }<p>{ message }</p>{ reload_button("btn line") }{ start_over() }
                </div>
            };
        }
    };
    html! { <div class="notice" role="status"><p>{ text }</p>{ start_over() }</div> }
}

/// Renders only the notice about a crash, for a view that doesn't show the session's other notices.
pub(crate) fn crash_notice(cluster: &Cluster) -> Html {
    if matches!(cluster.session.phase(), Phase::Failed(_)) {
        return progress(cluster);
    }
    let notices = cluster.session.notices();
    let last = notices.iter().rposition(|notice| matches!(notice, Notice::Recovered { .. }));
    last.filter(|n| !cluster.session.is_notice_dismissed(*n))
        .map(|n| render_notice(cluster, n, &notices[n]))
        .unwrap_or_default()
}

/// Renders the button that follows a failure.
pub(crate) fn reload_button(class: &'static str) -> Html {
    let onclick = |_| {
        // This fails only for a cross-origin window.
        let _ = gloo::utils::window().location().reload();
    };
    html! { <button {class} {onclick}>{ "Reload the page" }</button> }
}

fn render_notice(cluster: &Cluster, n: usize, notice: &Notice) -> Html {
    let session = cluster.session.clone();
    let dismiss = Callback::from(move |_| session.dismiss_notice(n));
    let session = cluster.session.clone();
    let action_button = match notice {
        Notice::SetAside { key, .. } | Notice::HistoryDiffers { key, .. } => {
            let key = key.clone();
            let export = Callback::from(move |_| session.export(Some(key.clone())));
            let label = if matches!(notice, Notice::SetAside { .. }) { "Download it" } else { "Export the original" };
            html! { <button class="btn line" onclick={export}>{ label }</button> }
        }
        Notice::NewVersion => {
            let load = Callback::from(move |_| release::load(&session));
            html! { <button class="btn line" onclick={load}>{ "Reload to update" }</button> }
        }
        _ => Html::default(),
    };
    html! {
        <div class="notice" role="status" key={n}>
            { icon(icon_name(notice), 16) }<p>{ notice_text(notice) }</p>{ action_button }
            <button class="tbtn" aria-label="Dismiss this notice" onclick={dismiss}>{ icon("x", 14) }</button>
        </div>
    }
}

/// Describes the worker's latest crash, for a view that doesn't show the session.
pub(crate) fn crash_text(session: &Session) -> Option<String> {
    match (session.phase(), session.notices().pop()) {
        (Phase::Failed(reason), _) | (_, Some(Notice::Recovered { reason })) => Some(reason),
        _ => None,
    }
}

/// Replaces a view whose file didn't arrive.
pub(crate) fn download_failure(name: &str) -> Html {
    html! {
        <div class="startup-failure" role="alert">
            <h1>{ "Cannot download " }{ name }</h1>
            { reload_button("btn line") }
        </div>
    }
}
