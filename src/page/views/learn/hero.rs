//! The top of the home page: a live cluster whose leader the visitor can crash.

use crate::base::TopicPartition;
use crate::browser::icons::icon;
use crate::session::{Event, Phase, Session, SessionOptions};
use crate::widgets::cluster::frame::FrameLoop;
use crate::widgets::notices::reload_button;
use crate::widgets::stage::canvas::Canvas;
use crate::widgets::stage::caption::sentence;
use crate::widgets::stage::screen::{Casting, Look, Screen, text_size};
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
pub(crate) fn keep_first_frame() {
    let frame = gloo::utils::document().query_selector(".first-frame").ok().flatten();
    FIRST_FRAME.set(frame.map(|frame| frame.inner_html()).unwrap_or_default());
}

#[derive(PartialEq, Properties)]
pub(super) struct Props {
    /// Opens the failover lesson.
    pub(super) why: Callback<MouseEvent>,
    pub(super) still: bool,
    pub(super) dark: bool,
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
    Wanted,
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
            SessionOptions { seed: Some(STORY_SEED), scenario: Some(&HOME), alone: true, is_aside: true },
        );
        let (canvas, link) = (Canvas::default(), ctx.link().clone());
        session.listen(move |event| {
            link.send_message_batch(Vec::from_iter((*event == Event::Opened).then_some(Msg::Opened)))
        });
        session.start();
        let refresh = ctx.link().callback(|()| Msg::Refresh);
        let _frames = FrameLoop::start(session.clone(), canvas.screen.clone(), canvas.look.clone(), refresh);
        Self { session, canvas, failover: Failover::None, shown: (calm(1), true), _frames }
    }

    fn changed(&mut self, _: &Context<Self>, _: &Props) -> bool {
        self.canvas.screen.with(Screen::restyle);
        true
    }

    fn update(&mut self, ctx: &Context<Self>, msg: Msg) -> bool {
        match msg {
            Msg::Opened => self.session.play(!ctx.props().still),
            Msg::Crash if self.shown.1 => self.failover = Failover::Wanted,
            Msg::Crash | Msg::Refresh => {}
        }
        self.settle(ctx);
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
        let Some((leader, in_sync, acked, is_whole)) = self.session.with(|player| state(player.scene())).flatten()
        else {
            return matches!(msg, Msg::Crash | Msg::Opened);
        };
        self.failover = match self.failover {
            Failover::Wanted => {
                self.session.command(&format!("crash broker {leader}"));
                self.session.play(true);
                Failover::Crashed(leader)
            }
            Failover::Crashed(old) if leader != old => Failover::Elected(old, acked),
            Failover::Elected(old, before) if acked > before => {
                self.session.command(&format!("start broker {old}"));
                Failover::Resumed
            }
            same => same,
        };
        let caption = match self.failover {
            Failover::None | Failover::Wanted => calm(leader),
            Failover::Crashed(old) => format!("Broker {old} *crashed*. The controller is waiting for its heartbeat."),
            Failover::Elected(..) => format!("The controller *elected broker {leader}*. `checkout` has to find it."),
            Failover::Resumed if is_whole => format!("Broker {leader} took over, and *no order was lost*."),
            Failover::Resumed => format!("Broker {leader} *took over*."),
        };
        let shown = (caption, in_sync == 3 && matches!(self.failover, Failover::None | Failover::Resumed));
        if shown.1 && !self.shown.1 && ctx.props().still {
            self.session.play(false);
        }
        std::mem::replace(&mut self.shown, shown) != self.shown || matches!(msg, Msg::Opened)
    }

    fn view(&self, ctx: &Context<Self>) -> Html {
        let (caption, is_ready) = (&self.shown.0, self.shown.1 && self.failover != Failover::Wanted);
        let first_frame = || Html::from_html_unchecked(FIRST_FRAME.with_borrow(String::clone).into());
        html! {
            <section class="hero">
                <div class="pitch">
                    <h1>{ "Learn Kafka by breaking it" }</h1>
                    <p>{ "This is a simulated Kafka cluster, running right now. Take down a broker and watch what happens, one message at a time." }</p>
                </div>
                <p class="hero-caption tone-plain" role="status">{ sentence(caption) }</p>
                <div class="hero-stage">
                    <canvas ref={self.canvas.node.clone()} role="img" aria-label="A producer writes to a partition that has a replica on each of three brokers." />
                    if self.session.with(|_| ()).is_none() { <div class="first-frame" aria-hidden="true">{ first_frame() }</div> }
                </div>
                <div class="hero-actions">
                    // A button that became `disabled` would lose the focus.
                    <button class="crash" onclick={ctx.link().callback(|_| Msg::Crash)} aria-disabled={(!is_ready).then_some("true")}>{ icon("crash", 24) }{ "Crash the leader" }</button>
                    if let Phase::Failed(message) = self.session.phase() { <small role="alert">{ message }{ " " }{ reload_button("link") }</small> }
                    else if self.failover == Failover::Resumed { <button class="link" onclick={ctx.props().why.clone()}>{ "Find out why" }{ icon("right", 16) }</button> }
                    else if self.failover == Failover::Wanted { <small>{ "Loading the simulator…" }</small> }
                    else { <small>{ "Runs in your browser. No install, no account." }</small> }
                </div>
            </section>
        }
    }

    fn rendered(&mut self, ctx: &Context<Self>, _: bool) {
        self.canvas.settle();
        self.settle(ctx);
    }
}

impl Hero {
    /// Follows the window's size, and stops drawing while the stage is scrolled out of view.
    fn settle(&mut self, ctx: &Context<Self>) {
        (self.canvas.width, self.canvas.height) = crate::browser::dom::window_size();
        let is_visible =
            self.canvas.node.cast::<Element>().is_some_and(|it| it.get_bounding_client_rect().bottom() > 0.0);
        self.canvas.look.replace(Look {
            text: if is_visible { text_size((self.canvas.width, self.canvas.height), true, false) } else { 0.0 },
            zoom: 1.0,
            casting: Casting::Around(Some(Subject::Partition(orders()))),
            still: ctx.props().still,
            ..Look::default()
        });
    }
}

fn calm(leader: i32) -> String {
    format!("Broker {leader} is the *leader*. The other two replicate it.")
}
