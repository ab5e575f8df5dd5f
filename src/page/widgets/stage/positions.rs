//! Handles on top of the canvas, with which a learner drags a consumer's position. Each is a slider, so keys work too.

use crate::widgets::cluster::{Action, Cluster};
use gloo::timers::callback::Timeout;
use terrarium_model::picture::PositionHandle;
use terrarium_model::stage::Rect;
use web_sys::HtmlInputElement;
use yew::prelude::*;

/// Every arrow key changes a slider, so several presses within this time make one seek.
const SETTLE_MS: u32 = 500;

pub(super) fn handles(cluster: &Cluster) -> Html {
    let seek = cluster.sender.callback(Action::RunCommand);
    let sliders = cluster.canvas.screen.with(|screen| {
        let slider = |handle: &PositionHandle| {
            let (key, track) = (format!("{} {}", handle.consumer, handle.partition), screen.to_pixels(handle.track));
            html! { <Slider {key} handle={handle.clone()} {track} seek={seek.clone()} /> }
        };
        Vec::from_iter(screen.picture().position_handles.iter().map(slider))
    });
    html! { <div class="positions">{ sliders.unwrap_or_default() }</div> }
}

#[derive(Properties)]
struct Props {
    handle: PositionHandle,
    /// In CSS pixels.
    track: Rect,
    seek: Callback<String>,
}

/// Playback re-renders the stage all the time, which must not move a handle that's being dragged.
impl PartialEq for Props {
    fn eq(&self, other: &Self) -> bool {
        (&self.handle, self.track) == (&other.handle, other.track)
    }
}

#[function_component(Slider)]
fn slider(Props { handle, track, seek }: &Props) -> Html {
    let (dragged, timer) = (use_state_eq(|| None::<i64>), use_mut_ref(|| None::<Timeout>));
    let (first, last) = handle.offsets;
    let offset = dragged.unwrap_or(handle.offset);
    let value_of = |event: &Event| event.target_unchecked_into::<HtmlInputElement>().value_as_number() as i64;

    let set_dragged = dragged.setter();
    let oninput = move |event: InputEvent| set_dragged.set(Some(value_of(&event)));

    let (set_dragged, seek, before) = (dragged.setter(), seek.clone(), handle.clone());
    let onchange = move |event: Event| {
        let (set_dragged, seek, to) = (set_dragged.clone(), seek.clone(), value_of(&event));
        let line = (to != before.offset).then(|| format!("seek {} {} {to}", before.consumer, before.partition));
        timer.replace(Some(Timeout::new(SETTLE_MS, move || {
            set_dragged.set(None);
            line.into_iter().for_each(|line| seek.emit(line));
        })));
    };

    let style = format!("left: {:.0}px; top: {:.0}px; width: {:.0}px", track.x, track.y, track.w);
    let percent = (offset.clamp(first, last) - first) as f64 * 100.0 / (last - first) as f64;
    let label = format!("Position of {} in {}", handle.consumer, handle.partition);
    let text = match (*dragged, handle.has_name) {
        (Some(to), _) => format!("Seek to {to}"),
        (None, true) => format!("‹ {} ›", handle.consumer),
        (None, false) => "‹›".into(),
    };
    html! {
        <div {style}>
            <input type="range" min={first.to_string()} max={last.to_string()} value={offset.to_string()}
                aria-label={label.clone()} title={label} {oninput} {onchange} />
            <span aria-hidden="true" translate="no" style={format!("left: {percent:.1}%")}>{ text }</span>
        </div>
    }
}
