//! The live view's caption, stage, and action menu.

use super::{Connection, Live, LiveMsg};
use crate::base::{SimDuration, SimTime};
use crate::store::preferences::Preferences;
use crate::widgets::shell::ViewProps;
use crate::widgets::stage::caption::render_caption;
use crate::widgets::stage::screen::{StageOptions, text_size};
use crate::widgets::stage::{self, menu};
use terrarium_model::picture::{Moment, Setup, draw};
use terrarium_model::scene::Scene;
use terrarium_model::stage::{Rect, Selection};
use terrarium_model::terminal::CommandKind;
use terrarium_model::text::capitalize;
use terrarium_model::tour::Cast;
use yew::prelude::*;

/// Animations take a fraction of a network hop, but a real hop is too short to see.
const HOP: SimDuration = SimDuration::from_millis(400);

impl Live {
    pub(super) fn draw(&self, props: &ViewProps) {
        let (shown, size) = (self.player.shown(), &props.size);
        let Preferences { detail, reduced_motion: still, .. } = &props.preferences;
        let look = StageOptions {
            text_size: text_size(*size, false, false),
            zoom: 1.0,
            detail: *detail,
            ..StageOptions::default()
        };
        let is_moving = self.player.is_replaying() || self.player.is_live() && self.connection == Connection::Open;
        let picture = |width, height| {
            let (cast, selected) = (Cast::everyone(), self.selected.clone());
            let setup = Setup {
                width,
                height,
                detail: *detail,
                cast,
                selected,
                episode: None,
                spotlight: None,
                has_reduced_motion: *still,
                is_blurred: true,
                is_moving: true,
                has_position_handles: false,
            };
            draw(
                Moment {
                    scene: &shown.scene,
                    situation: &shown.situation,
                    details: None,
                    timeline: None,
                    in_flight: &[],
                    now: shown.now,
                    hop: HOP,
                },
                &setup,
            )
        };
        self.canvas.screen.with(|screen| screen.show_picture(&look, is_moving, &picture));
    }

    /// Returns the caption's headline and detail, and whether it reports trouble.
    fn caption(&self) -> (String, String, bool) {
        // A heartbeat isn't late just because the next update is.
        let at = SimTime(self.player.shown().now as u64).min(self.player.time_range().1);
        let scene = &self.player.shown().scene;
        let (headline, detail) = match self.connection {
            Connection::None => ("No gateway is connected.", "Run the command to open this view."),
            Connection::Opening => ("Connecting to the gateway…", ""),
            Connection::Failed => ("*Can’t connect* to the gateway.", "Start it, and open the link that it prints."),
            Connection::Closed if self.player.is_live() => {
                ("The gateway has *stopped or disconnected*.", "You can still look through the recording.")
            }
            _ if let Some((headline, detail)) = self.player.shown().problem_caption(at) => {
                return (headline, detail, true);
            }
            Connection::Closed => ("You’re looking at *a recording*.", ""),
            Connection::Open if !self.player.is_live() => {
                ("You’re looking at *the past*.", "Your clients are still running.")
            }
            Connection::Open if !self.has_had_clients => {
                ("The cluster is running. *Waiting for your first client.*", "")
            }
            Connection::Open if scene.real.is_empty() => ("The cluster is running. *No clients are connected.*", ""),
            Connection::Open => ("Your application is connected. *Click a broker* to crash it.", ""),
        };
        (headline.into(), detail.into(), false)
    }

    pub(super) fn stage(&self, ctx: &Context<Self>, has_cluster: bool) -> Html {
        let (headline, detail, is_trouble) = self.caption();
        let onkeydown = ctx.link().batch_callback(|event: KeyboardEvent| {
            stage::stage_key(&event).map(|direction| direction.map_or(LiveMsg::Menu(true), LiveMsg::Move))
        });
        let onclick = ctx.link().callback(|event: MouseEvent| {
            event.prevent_default();
            LiveMsg::Click(event.offset_x().into(), event.offset_y().into())
        });
        let (shown, selected) = (self.player.shown(), self.selected.as_ref());
        let options = stage::options(&shown.scene, &self.canvas.screen.rows(), selected, shown.now, false);
        html! {
            <div class="live-stage">
                <section
                    class={if is_trouble { "story tone-warn" } else { "story tone-plain" }}
                    aria-label="Caption"
                    aria-live="polite"
                >
                    <p><b>{ render_caption(&headline) }</b>{ " " }<span>{ render_caption(&detail) }</span></p>
                </section>
                if has_cluster {
                    <section class="glass" aria-label="Stage">
                        <div class="scroll">
                            <canvas
                                ref={self.canvas.node.clone()}
                                class="has-actions"
                                tabindex="0"
                                role="listbox"
                                aria-label="Cluster"
                                aria-activedescendant={selected.map(Selection::id)}
                                {onkeydown}
                                oncontextmenu={onclick.clone()}
                                {onclick}
                            >
                                { options }
                            </canvas>
                        </div>
                    </section>
                }
            </div>
        }
    }

    pub(super) fn menu(&self, ctx: &Context<Self>) -> Html {
        let Some(open) = &self.menu else { return Html::default() };
        let scene = &self.player.shown().scene;
        let (mut notes, mut entries) = (describe_selection(&open.subject, scene, self.player.shown().now), Vec::new());
        if self.connection == Connection::Open && self.player.is_live() {
            let run = ctx.link().callback(LiveMsg::Run);
            // The entries that add simulated consumers belong to the sandbox.
            let is_offered = |line: &str| CommandKind::of(line) != CommandKind::AddConsumer;
            entries.extend(
                menu::ranked_actions(&open.subject, scene)
                    .iter()
                    .filter(|it| is_offered(&it.line))
                    .map(|it| menu::entry(&run, it)),
            );
        } else {
            notes.push("The recording is read-only.".into());
        }
        let at = self.canvas.to_window_area(Rect::new(open.x, open.y, 0.0, 0.0));
        let place = menu::Placement { at, window: ctx.props().size, scale: 1.0, canvas: self.canvas.node.clone() };
        menu::popup(open.subject.name(scene), &notes, entries, place, ctx.link().callback(|()| LiveMsg::Menu(false)))
    }
}

/// Returns the lines that describe a selection in its menu.
fn describe_selection(selection: &Selection, scene: &Scene, now: f64) -> Vec<String> {
    match selection {
        Selection::Broker(id) => {
            let users = scene.real.iter().filter(|(_, client)| client.brokers.contains(id));
            let mut names: Vec<String> = users.map(|(host, _)| scene.host_name(*host).to_string()).collect();
            if names.len() > 4 {
                let rest = names.drain(3..).count();
                names.push(format!("and {rest} more"));
            }
            let used = (!names.is_empty()).then(|| format!("Used by {}", names.join(", ")));
            scene.brokers.get(id).map(|broker| broker.listener.clone()).into_iter().chain(used).collect()
        }
        Selection::Client(host) if scene.real.contains_key(host) => {
            vec![scene.real_role(*host), "This is a real client, so start and stop it where it runs.".into()]
        }
        _ => vec![capitalize(&selection.sentence(scene, now))],
    }
}
