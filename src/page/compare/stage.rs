//! One side of a comparison: its name, how it ends, and its picture.

use super::Around;
use crate::browser::icons::icon;
use crate::course::lesson::narrow;
use crate::course::lesson::panel::plain_prose;
use crate::panels::topic;
use crate::stage::paint::{BELOW, Look, Painter};
use terrarium_model::compare::PairPlayer;
use terrarium_model::playback::Player;
use terrarium_model::presentation::HallShape;
use terrarium_model::scene::Tone;
use terrarium_model::stage::Room;
use web_sys::HtmlCanvasElement;
use yew::prelude::*;

/// Below this width of the window, pictures are those of a phone.
const PHONE: f64 = 560.0;

/// The height that the whole cluster has at least; what does not fit is scrolled to.
const LEAST: f64 = 368.0;

/// The canvases on which a side's whole cluster is drawn.
#[derive(Default)]
pub(super) struct Stage {
    canvases: [NodeRef; BELOW + 1],
    painter: Option<(Painter, Room)>,
}

impl Stage {
    /// The canvases, their size or their colours are new.
    pub(super) fn forget(&mut self) {
        self.painter = None;
    }

    /// Draws the whole cluster, `ms` after the last time.
    pub(super) fn paint(&mut self, player: &Player, still: bool, ms: f64) {
        if self.painter.is_none() {
            self.painter = self.new_painter();
        }
        if let Some((painter, room)) = &mut self.painter {
            painter.paint(player, &Look { room: *room, selected: None, still }, ms);
        }
    }

    fn new_painter(&self) -> Option<(Painter, Room)> {
        let pile: Vec<HtmlCanvasElement> = self.canvases.iter().filter_map(NodeRef::cast).collect();
        let frame = pile.first()?.parent_element()?;
        let (width, height) = (f64::from(frame.client_width()), f64::from(frame.client_height()).max(LEAST));
        Some((Painter::new(pile.try_into().ok()?)?, Room { width, height, large: false }))
    }

    /// The card of side `n`.
    pub(super) fn card(&self, pair: &PairPlayer, n: usize, around: &Around) -> Html {
        let (side, player) = (&pair.comparison.sides[n], &pair.players()[n]);
        let result = side.result.as_ref().map(|(text, tone)| {
            let (class, sign) = match tone {
                Tone::Bad | Tone::Warn => ("worse", Some("x")),
                Tone::Plain => ("better", Some("check")),
                Tone::Quiet => ("", None),
            };
            html! { <span class={classes!("ending", class)} title="How it ends">{ for sign.map(|it| icon(it, 14)) }<span>{ plain_prose(text) }</span></span> }
        });
        let picture = pair.hall(n, around.still).map(|hall| {
            match (hall.shape, around.size.0 < PHONE) {
                _ if hall.rows.is_empty() && hall.clients.is_empty() => {
                    html! { <p>{ "It is not there at this moment." }</p> }
                }
                // One partition is larger from top to bottom.
                (HallShape::Topic, phone) if phone || hall.rows.len() == 1 => topic::picture(&hall, topic::Room::Phone),
                (HallShape::Topic, _) => topic::picture(&hall, topic::Room::Page),
                (_, true) => narrow::picture(&hall),
                (_, false) => narrow::half_page(&hall),
            }
        });
        html! {
            <section class={classes!("future", (n == 1).then_some("forked"))} aria-label={side.name.clone()}>
                <header>
                    <h2>if n == 1 { { icon("branch", 16) } }{ &side.name }</h2>
                    <code title={side.change.clone()}>{ &side.change }</code><b class="mono">{ &side.value }</b>
                    { for result }
                </header>
                if let Some(picture) = picture { <div class="its-picture">{ picture }</div> } else {
                    <div class="its-cluster" tabindex="0" role="img" aria-label={format!("The cluster, {} messages under way", player.flights().len())}>
                        { for self.canvases.iter().map(|it| html! { <canvas ref={it.clone()}></canvas> }) }
                    </div>
                }
            </section>
        }
    }
}
