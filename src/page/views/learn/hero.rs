//! The top of the home page: a live cluster whose leader the visitor can crash.

use crate::base::TopicPartition;
use crate::browser::icons::icon;
use crate::session::{Event, Phase, Session, SessionOptions};
use crate::widgets::cluster::frame::FrameLoop;
use crate::widgets::notices::reload_button;
use crate::widgets::stage::canvas::Canvas;
use crate::widgets::stage::caption::render_caption;
use crate::widgets::stage::screen::{CastSource, Screen, StageOptions, text_size};
use std::cell::RefCell;
use std::rc::Rc;
use terrarium_model::presentation::Subject;
use terrarium_model::scenarios::{HOME, STORY_SEED};
use terrarium_model::scene::Scene;
use web_sys::Element;
use yew::prelude::*;

thread_local! {
    /// The prerendered frame that stands in until the engine has loaded.
    static FIRST_FRAME: RefCell<String> = const { RefCell::new(String::new()) };
}

/// Takes the prerendered frame from the static page, before the app replaces it.
pub(crate) fn save_first_frame() {
    let frame = gloo::utils::document().query_selector(".first-frame").ok().flatten();
    FIRST_FRAME.set(frame.map(|frame| frame.inner_html()).unwrap_or_default());
}

#[derive(PartialEq, Properties)]
pub(super) struct Props {
    /// Opens the failover lesson.
    pub(super) on_find_out_why: Callback<MouseEvent>,
    pub(super) reduced_motion: bool,
    pub(super) is_dark: bool,
}

pub(super) enum Msg {
    Opened,
    Refresh,
    Crash,
}

/// How far the failover has progressed.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Failover {
    /// The visitor hasn't asked for one.
    None,
    /// The visitor has asked for one, and the engine is still loading.
    Requested,
    /// This broker has crashed, and is still the leader.
    Crashed(i32),
    /// Another broker leads now. The producer had this many acknowledgments at the election.
    Elected(i32, u64),
    /// Writes have resumed, and the crashed broker is restarting.
    Resumed,
}

pub(super) struct Hero {
    session: Rc<Session>,
    canvas: Canvas,
    failover: Failover,
    /// The caption, and whether the leader can be crashed.
    shown: (String, bool),
    _frames: FrameLoop,
}

fn orders() -> TopicPartition {
    TopicPartition::new("orders", 0)
}

impl Component for Hero {
    type Message = Msg;
    type Properties = Props;

    fn create(ctx: &Context<Self>) -> Self {
        let session = Session::new(
            false,
            SessionOptions { seed: Some(STORY_SEED), scenario: Some(&HOME), is_ephemeral: true, is_illustration: true },
        );
        let (canvas, link) = (Canvas::default(), ctx.link().clone());
        session.listen(move |event| {
            link.send_message_batch(Vec::from_iter((*event == Event::Opened).then_some(Msg::Opened)))
        });
        session.start();
        let refresh = ctx.link().callback(|()| Msg::Refresh);
        let _frames = FrameLoop::start(session.clone(), canvas.screen.clone(), canvas.options.clone(), refresh);
        Self { session, canvas, failover: Failover::None, shown: (idle_caption(1), true), _frames }
    }

    fn changed(&mut self, _: &Context<Self>, _: &Props) -> bool {
        self.canvas.screen.with(Screen::restyle);
        true
    }

    fn update(&mut self, ctx: &Context<Self>, msg: Msg) -> bool {
        match msg {
            Msg::Opened => self.session.set_playing(!ctx.props().reduced_motion),
            Msg::Crash if self.shown.1 => self.failover = Failover::Requested,
            Msg::Crash | Msg::Refresh => {}
        }
        self.sync_canvas(ctx);
        if matches!(self.session.phase(), Phase::Failed(_)) {
            self.shown.1 = false;
            return true;
        }
        let state = |scene: &Scene| {
            let partition = scene.partitions.get(&orders())?;
            Some((
                partition.leader?,
                partition.isr.len(),
                scene.producers.values().next()?.acked,
                scene.losses.is_empty(),
            ))
        };
        let Some((leader, in_sync, acked, has_no_losses)) =
            self.session.with_player(|player| state(player.scene())).flatten()
        else {
            return matches!(msg, Msg::Crash | Msg::Opened);
        };
        self.failover = match self.failover {
            Failover::Requested => {
                self.session.run_command(&format!("crash broker {leader}"));
                self.session.set_playing(true);
                Failover::Crashed(leader)
            }
            Failover::Crashed(old) if leader != old => Failover::Elected(old, acked),
            Failover::Elected(old, before) if acked > before => {
                self.session.run_command(&format!("start broker {old}"));
                Failover::Resumed
            }
            same => same,
        };
        let caption = match self.failover {
            Failover::None | Failover::Requested => idle_caption(leader),
            Failover::Crashed(old) => format!("Broker {old} *crashed*. The controller is waiting for its heartbeat."),
            Failover::Elected(..) => format!("The controller *elected broker {leader}*. `checkout` has to find it."),
            Failover::Resumed if has_no_losses => format!("Broker {leader} took over, and *no order was lost*."),
            Failover::Resumed => format!("Broker {leader} *took over*."),
        };
        let shown = (caption, in_sync == 3 && matches!(self.failover, Failover::None | Failover::Resumed));
        if shown.1 && !self.shown.1 && ctx.props().reduced_motion {
            self.session.set_playing(false);
        }
        std::mem::replace(&mut self.shown, shown) != self.shown || matches!(msg, Msg::Opened)
    }

    fn view(&self, ctx: &Context<Self>) -> Html {
        let (caption, is_ready) = (&self.shown.0, self.shown.1 && self.failover != Failover::Requested);
        let first_frame = || Html::from_html_unchecked(FIRST_FRAME.with_borrow(String::clone).into());
        html! {
            <section class="hero">
                <div class="pitch">
                    <h1>{ "Learn Kafka by breaking it" }</h1>
                    <p>
                        { "This is a simulated Kafka cluster, running right now. Take down a broker and watch what \
                           happens, one message at a time." }
                    </p>
                </div>
                <p class="hero-caption tone-plain" role="status">{ render_caption(caption) }</p>
                <div class="hero-stage">
                    <canvas
                        ref={self.canvas.node.clone()}
                        role="img"
                        aria-label="A producer writes to a partition that has a replica on each of three brokers."
                    />
                    if self.session.with_player(|_| ()).is_none() {
                        <div class="first-frame" aria-hidden="true">{ first_frame() }</div>
                    }
                </div>
                <div class="hero-actions">
                    // A button that became `disabled` would lose the focus.
                    <button
                        class="crash"
                        onclick={ctx.link().callback(|_| Msg::Crash)}
                        aria-disabled={(!is_ready).then_some("true")}
                    >
                        { icon("crash", 24) }{ "Crash the leader" }
                    </button>
                    if let Phase::Failed(message) = self.session.phase() {
                        <small role="alert">{ message }{ " " }{ reload_button("link") }</small>
                    } else if self.failover == Failover::Resumed {
                        <button class="link" onclick={ctx.props().on_find_out_why.clone()}>
                            { "Find out why" }{ icon("right", 16) }
                        </button>
                    } else if self.failover == Failover::Requested {
                        <small>{ "Loading the simulator…" }</small>
                    } else {
                        <small>{ "Runs in your browser. No install, no account." }</small>
                    }
                </div>
            </section>
        }
    }

    fn rendered(&mut self, ctx: &Context<Self>, _: bool) {
        self.canvas.attach_screen();
        self.sync_canvas(ctx);
    }
}

impl Hero {
    /// Follows the window's size, and stops drawing while the stage is scrolled out of view.
    fn sync_canvas(&mut self, ctx: &Context<Self>) {
        (self.canvas.width, self.canvas.height) = crate::browser::dom::window_size();
        let is_visible =
            self.canvas.node.cast::<Element>().is_some_and(|it| it.get_bounding_client_rect().bottom() > 0.0);
        self.canvas.options.replace(StageOptions {
            text_size: if is_visible { text_size((self.canvas.width, self.canvas.height), true, false) } else { 0.0 },
            zoom: 1.0,
            cast_source: CastSource::Around(Some(Subject::Partition(orders()))),
            reduced_motion: ctx.props().reduced_motion,
            ..StageOptions::default()
        });
    }
}

fn idle_caption(leader: i32) -> String {
    format!("Broker {leader} is the *leader*. The other two replicate it.")
}
