//! The live view: shows a running gateway, and sends it commands.
//!
//! The cluster runs in the gateway, so this view doesn't use the worker. It has its own player, frame loop, and keys.

mod connect;
mod panels;
mod socket;
mod stage;

use crate::base::SimTime;
use crate::browser::clipboard;
use crate::widgets::rail::{Rail, Tool, tools_button};
use crate::widgets::shell::ViewProps;
use crate::widgets::stage::canvas::Canvas;
use crate::widgets::stage::menu::{self, Menu};
use crate::widgets::stage::screen::Screen;
use gloo::render::{AnimationFrame, request_animation_frame};
use panels::Tab;
use socket::Socket;
use terrarium_model::live::LivePlayer;
use terrarium_model::route::View;
use terrarium_model::stage::{NavDirection, Selection};
use yew::prelude::*;

/// The time between redraws of the stage, and between renders of everything else, in milliseconds. The
/// application under test shares the CPU, so the stage skips every other frame.
const DRAW_MS: f64 = 30.0;
const REFRESH_MS: f64 = 250.0;

#[derive(Clone, Copy, Default, PartialEq)]
enum Connection {
    /// The page wasn't opened from a gateway's link.
    #[default]
    None,
    Opening,
    Open,
    /// It never opened.
    Failed,
    Closed,
}

#[derive(Clone)]
pub(crate) enum LiveMsg {
    Update(Vec<u8>),
    Closed,
    Frame(f64),
    /// Run a script command in the gateway.
    Run(String),
    /// A click on the stage.
    Click(f64, f64),
    Move(NavDirection),
    /// Open (`true`) or close the selection's menu.
    Menu(bool),
    Seek(SimTime),
    Replay,
    GoLive,
    /// Open a panel, or close it if it's open.
    Tab(Tab),
    /// Show or hide a client's requests.
    Requests(u32),
    Language(usize),
    Copy(String),
    /// The text that was just copied, until the confirmation goes away.
    Copied(Option<String>),
}

#[derive(Default)]
pub(crate) struct Live {
    socket: Option<Socket>,
    connection: Connection,
    player: LivePlayer,
    canvas: Canvas,
    selected: Option<Selection>,
    menu: Option<Menu>,
    is_menu_focused: bool,
    tab: Option<Tab>,
    /// The client whose requests are listed.
    expanded: Option<u32>,
    /// Whether a client has ever connected. Until then, the view explains how to connect.
    has_had_clients: bool,
    has_run_command: bool,
    language: usize,
    copied: Option<String>,
    drawn_ms: f64,
    rendered_ms: f64,
    frame: Option<AnimationFrame>,
}

impl Component for Live {
    type Message = LiveMsg;
    type Properties = ViewProps;

    fn create(ctx: &Context<Self>) -> Self {
        let View::Live(token) = &ctx.props().route.view else { unreachable!("the route is the live view's") };
        if token.is_empty() {
            return Self::default();
        }
        ctx.link().send_message(LiveMsg::Frame(0.0));
        let socket =
            Socket::open(token, ctx.link().callback(|bytes: Option<_>| bytes.map_or(LiveMsg::Closed, LiveMsg::Update)));
        Self {
            connection: if socket.is_some() { Connection::Opening } else { Connection::Failed },
            socket,
            ..Self::default()
        }
    }

    fn changed(&mut self, _: &Context<Self>, _: &ViewProps) -> bool {
        self.canvas.screen.with(Screen::restyle);
        true
    }

    fn update(&mut self, ctx: &Context<Self>, msg: LiveMsg) -> bool {
        match msg {
            LiveMsg::Update(bytes) => {
                self.on_update(ctx, bytes);
                return false;
            }
            LiveMsg::Closed => {
                self.socket = None;
                let was_open = matches!(self.connection, Connection::Open | Connection::Closed);
                self.connection = if was_open { Connection::Closed } else { Connection::Failed };
            }
            LiveMsg::Frame(now) => return self.on_frame(ctx, now),
            LiveMsg::Run(line) => {
                if let Some(socket) = &self.socket {
                    socket.send(&line);
                }
                self.player.go_live();
                self.selected.take_if(|_| self.menu.is_some());
                self.menu = None;
                self.has_run_command = true;
            }
            LiveMsg::Click(x, y) => {
                self.selected = self.canvas.screen.actor_at(x, y);
                self.menu = self.selected.clone().map(|selection| Menu { subject: selection, x, y });
            }
            LiveMsg::Move(direction) => {
                let rows = self.canvas.screen.rows();
                let next = self.selected.as_ref().and_then(|from| from.moved_in(direction, &rows));
                self.selected = next.or(self.selected.take()).or_else(|| rows.into_iter().flatten().next());
            }
            LiveMsg::Menu(is_open) => {
                let menu_at = |selection: Selection| {
                    self.canvas.screen.area_of(&selection).map(|area| Menu {
                        subject: selection,
                        x: area.x,
                        y: area.middle(),
                    })
                };
                self.menu = self.selected.clone().filter(|_| is_open).and_then(menu_at);
            }
            LiveMsg::Seek(at) => self.player.seek(at),
            LiveMsg::Replay => self.player.toggle_replay(),
            LiveMsg::GoLive => self.player.go_live(),
            LiveMsg::Tab(tab) => self.tab = (self.tab != Some(tab)).then_some(tab),
            LiveMsg::Requests(host) => self.expanded = (self.expanded != Some(host)).then_some(host),
            LiveMsg::Language(language) => self.language = language,
            LiveMsg::Copy(text) => {
                let link = ctx.link().clone();
                wasm_bindgen_futures::spawn_local(async move {
                    link.send_message(LiveMsg::Copied(clipboard::copy(&text).await.then_some(text)));
                    gloo::timers::future::TimeoutFuture::new(2_000).await;
                    link.send_message(LiveMsg::Copied(None));
                });
            }
            LiveMsg::Copied(text) => self.copied = text,
        }
        self.canvas.screen.with(Screen::invalidate);
        true
    }

    fn view(&self, ctx: &Context<Self>) -> Html {
        let has_cluster = matches!(self.connection, Connection::Open | Connection::Closed);
        let view = html! {
            <div class={classes!("live-view", (!has_cluster).then_some("no-cluster"))}>
                { self.connection_bar(ctx) }
                <main>
                    if self.has_had_clients {
                        <h1 class="vh">{ "Live view" }</h1>
                    } else {
                        { self.connection_steps(ctx) }
                    }
                    { self.stage(ctx, has_cluster) }
                </main>
                if has_cluster { { self.bottom(ctx) } }
                { self.menu(ctx) }
            </div>
        };
        let ViewProps { shell, preferences, .. } = ctx.props();
        html! {
            <>{ view }<Rail shell={shell.clone()} detail={preferences.detail} tools={vec![Tool::your_app(shell)]} /></>
        }
    }

    fn rendered(&mut self, _: &Context<Self>, _: bool) {
        self.canvas.attach_screen();
        if self.menu.is_some() != std::mem::replace(&mut self.is_menu_focused, self.menu.is_some()) {
            if self.is_menu_focused { menu::focus_first() } else { crate::widgets::stage::focus(&self.canvas.node) }
        }
    }
}

impl Live {
    /// Applies an update from the gateway's WebSocket to the live view.
    fn on_update(&mut self, ctx: &Context<Self>, bytes: Vec<u8>) {
        let last_printed = self.player.printed.last().cloned();
        if !self.player.handle_update(bytes.into()) {
            return ctx.link().send_message(LiveMsg::Closed);
        }
        self.connection = Connection::Open;
        if !self.has_had_clients && !self.player.present().scene.real.is_empty() {
            self.has_had_clients = true;
            // On a phone, the stage needs the room.
            self.tab = self.tab.or((ctx.props().size.0 >= 620.0).then_some(Tab::Clients));
        }
        // A menu's action can fail too.
        let printed = self.player.printed.last();
        if self.has_run_command && printed != last_printed.as_ref() && printed.is_some_and(panels::is_error) {
            self.tab = Some(Tab::Terminal);
        }
    }

    /// Draws the stage if it's due. Returns whether the rest is due too.
    fn on_frame(&mut self, ctx: &Context<Self>, now: f64) -> bool {
        let link = ctx.link().clone();
        self.frame = Some(request_animation_frame(move |now| link.send_message(LiveMsg::Frame(now))));
        if now - self.drawn_ms < DRAW_MS {
            return false;
        }
        self.player.tick((now - std::mem::replace(&mut self.drawn_ms, now)).min(100.0));
        self.draw(ctx.props());
        let is_due = now - self.rendered_ms >= REFRESH_MS;
        if is_due {
            self.rendered_ms = now;
        }
        is_due
    }

    fn connection_bar(&self, ctx: &Context<Self>) -> Html {
        let badge = match self.connection {
            Connection::Open if !self.player.is_live() => {
                button("btn line live-badge", "Back to live", click_callback(ctx, LiveMsg::GoLive))
            }
            Connection::Open => html! { <b class="live-badge on" role="status">{ "Live" }</b> },
            _ => html! { <b class="live-badge" role="status">{ "Not connected" }</b> },
        };
        let bootstrap = &self.player.addresses.bootstrap;
        html! {
            <section class="connection" aria-label="Connection">
                { badge }
                if self.connection == Connection::Open { { self.copyable(ctx, "Bootstrap servers", bootstrap) } }
                <span class="grow"></span>
                { tools_button(&ctx.props().shell) }
            </section>
        }
    }

    /// Renders text with a button that copies it.
    fn copyable(&self, ctx: &Context<Self>, label: &str, text: &str) -> Html {
        let action = if self.copied.as_deref() == Some(text) { "Copied" } else { "Copy" };
        html! {
            <div class="copyable">
                <small>{ label }</small><code title={text.to_owned()}>{ text }</code>
                { button("btn line", action, click_callback(ctx, LiveMsg::Copy(text.to_owned()))) }
            </div>
        }
    }
}

/// Returns a click handler that sends a message.
fn click_callback(ctx: &Context<Live>, msg: LiveMsg) -> Callback<MouseEvent> {
    ctx.link().callback(move |_| msg.clone())
}

fn button(class: &'static str, label: &str, onclick: Callback<MouseEvent>) -> Html {
    html! { <button {class} {onclick}>{ label }</button> }
}

/// Renders a button that stays pressed.
fn toggle(label: &str, is_on: bool, onclick: Callback<MouseEvent>) -> Html {
    html! { <button class="btn" {onclick} aria-pressed={is_on.to_string()}>{ label }</button> }
}
