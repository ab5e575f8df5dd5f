//! One side of a comparison: its name, its outcome, and its stage.

use crate::browser::icons::icon;
use crate::widgets::stage::screen::{Screen, StageOptions};
use crate::widgets::text::plain_prose;
use terrarium_model::compare::PairPlayer;
use terrarium_model::playback::Player;
use terrarium_model::scene::Tone;
use web_sys::HtmlCanvasElement;
use yew::prelude::*;

const MAX_DESCRIBED_ACTORS: usize = 24;

/// A side's canvas.
#[derive(Default)]
pub(super) struct Stage {
    canvas: NodeRef,
    pub(super) screen: Option<Screen>,
}

impl Stage {
    /// Brings the canvas up to date. Returns `true` if its description is out of date.
    pub(super) fn show(&mut self, player: &Player, options: &StageOptions, is_moving: bool) -> bool {
        let Some(canvas) = self.canvas.cast::<HtmlCanvasElement>() else { return false };
        if !self.screen.as_ref().is_some_and(|screen| screen.is_on(&canvas)) {
            self.screen = Screen::new(canvas);
        }
        self.screen.as_mut().is_some_and(|screen| {
            let before = screen.layout_version;
            screen.show(player, options, is_moving);
            screen.layout_version != before
        })
    }

    /// Renders the card for side `n`.
    pub(super) fn card(&self, pair: &PairPlayer, n: usize) -> Html {
        let (side, player) = (&pair.comparison.sides[n], &pair.players()[n]);
        let result = side.result.as_ref().map(|(text, tone)| {
            let (class, icon_name) = match tone {
                Tone::Bad | Tone::Warn => ("worse", Some("x")),
                Tone::Plain => ("better", Some("check")),
                Tone::Quiet => ("", None),
            };
            html! {
                <span class={classes!("ending", class)} title="Outcome">
                    { for icon_name.map(|it| icon(it, 14)) }
                    <span>{ plain_prose(text) }</span>
                </span>
            }
        });
        // A description that changes all the time can't be read.
        let actors =
            self.screen.iter().filter(|_| !pair.playing()).flat_map(|screen| screen.picture().rows.iter().flatten());
        let sentences = actors.take(MAX_DESCRIBED_ACTORS).map(|actor| actor.sentence(player.scene(), player.now()));
        let label = std::iter::once("The cluster".to_owned()).chain(sentences).collect::<Vec<_>>().join(". ");
        html! {
            <section class={classes!("future", (n == 1).then_some("forked"))} aria-label={side.name.clone()}>
                <header>
                    <h2>if n == 1 { { icon("branch", 16) } }{ &side.name }</h2>
                    <code title={side.change.clone()}>{ &side.change }</code><b class="mono">{ &side.value }</b>
                    { for result }
                </header>
                <div class="its-cluster" tabindex="0" role="img" aria-label={label}>
                    <canvas ref={self.canvas.clone()}></canvas>
                </div>
            </section>
        }
    }
}
