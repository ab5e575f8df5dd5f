//! The legend of the picture that is on the stage.

use crate::widgets::cluster::Cluster;
use crate::widgets::rail::Dropdown;
use terrarium_model::picture::Mark;
use yew::prelude::*;

/// While time is passing, a mark stays in the legend for this many frames, so that each message doesn't make it
/// flicker.
const LINGER_FRAMES: u32 = 120;

/// The marks that are on a screen, each with the number of frames until it leaves.
#[derive(Default)]
pub(crate) struct RecentMarks(Vec<(Mark, u32)>);

impl RecentMarks {
    /// Takes in a frame's marks, and returns whether the list has changed.
    pub(super) fn update(&mut self, drawn: &[Mark], is_moving: bool) -> bool {
        let before = self.list();
        self.0.retain_mut(|(mark, frames)| {
            *frames -= 1;
            is_moving && *frames > 0 && !drawn.contains(mark)
        });
        for mark in drawn {
            self.0.insert(self.0.partition_point(|(other, _)| other < mark), (*mark, LINGER_FRAMES));
        }
        self.list() != before
    }

    fn list(&self) -> Vec<Mark> {
        self.0.iter().map(|(mark, _)| *mark).collect()
    }
}

/// Renders the button that opens the legend, in a view that doesn't always show it.
pub(super) fn button(cluster: &Cluster) -> Html {
    html! {
        <Dropdown
            name="Symbols"
            class="symbols"
            button_class="legend-button"
            label="Legend"
            face={html! { "Legend" }}
            focus=".symbols"
        >
            <Legend marks={marks(cluster)} />
        </Dropdown>
    }
}

pub(crate) fn legend(cluster: &Cluster) -> Html {
    html! { <Legend marks={marks(cluster)} /> }
}

fn marks(cluster: &Cluster) -> Vec<Mark> {
    cluster.canvas.screen.with(|screen| screen.marks.list()).unwrap_or_default()
}

#[derive(PartialEq, Properties)]
struct Props {
    marks: Vec<Mark>,
}

/// It's a component so that its pictures are only drawn when it's open, and when they change.
#[function_component(Legend)]
fn list(props: &Props) -> Html {
    let entry = |mark: Mark| {
        let picture = Html::from_html_unchecked(mark.picture().svg().into());
        html! { <li><span aria-hidden="true">{ picture }</span>{ mark.name() }</li> }
    };
    html! { <ul class="legend" aria-label="Legend">{ for props.marks.iter().copied().map(entry) }</ul> }
}
