//! Shows two histories side by side.
//!
//! This view has its own playhead, frame loop, and keyboard shortcuts. The session stays paused behind it.

pub(crate) mod parts;
pub(crate) mod stage;

use crate::base::SimTime;
use crate::base::link::MAX_LINK_LEN;
use crate::browser::dom::{self, KeyOrder};
use crate::browser::url;
use crate::session::{Phase, Session};
use crate::widgets::cluster::{Action, Cluster};
use crate::widgets::detour::banner;
use crate::widgets::rail::{Rail, Tool, tools_button};
use crate::widgets::shell::Shell;
use crate::widgets::stage::screen::{CastSource, Screen, StageOptions, text_size};
use crate::widgets::stage::suggestions::Suggestion;
use crate::widgets::text::plain_prose;
use gloo::events::EventListener;
use gloo::render::{AnimationFrame, request_animation_frame};
use parts::CachedMarkup;
use stage::Stage;
use std::rc::Rc;
use terrarium_model::compare::{PairPlayer, PairPlayerExt, PairRequest, PairResponse, PairSpeed, Side, Sides};
use terrarium_model::picture::Detail;
use terrarium_model::playback::Goal;
use terrarium_model::presentation::Subject;
use terrarium_model::route::{Dialog, Route, View};
use terrarium_model::scene::Tone;
use terrarium_model::tour::Cast;
use web_sys::{Element, HtmlElement, HtmlInputElement};
use yew::prelude::*;

/// The time between two renders of the clock and the playhead during playback, in milliseconds.
const REFRESH_MS: f64 = 100.0;

/// Renders the comparison, if one is open. It replaces the view.
pub(crate) fn page(cluster: &Cluster) -> Option<Html> {
    let (Some(Dialog::Compare(sides)), Phase::Open) = (cluster.route.dialog.clone(), cluster.session.phase()) else {
        return None;
    };
    let (is_presenting, is_dark, reduced_motion) =
        (cluster.route.present, cluster.preferences.is_dark, cluster.preferences.reduced_motion);
    let settings = CompareSettings {
        sides,
        is_presenting,
        is_dark,
        reduced_motion,
        detail: cluster.preferences.detail,
        size: (cluster.canvas.width, cluster.canvas.height),
        shell: cluster.shell.clone(),
        place_name: cluster.place_name(),
        back_label: cluster.back_label(),
        is_in_detour: cluster.route.detour,
        link: cluster.session.share_link().map(|it| it.link),
    };
    let (session, send) = (cluster.session.clone(), cluster.sender.callback(|action: Action| action));
    Some(html! { <Compare {session} {send} {settings} /> })
}

/// The state that comes from the rest of the page.
#[derive(PartialEq)]
struct CompareSettings {
    sides: Sides,
    is_presenting: bool,
    is_dark: bool,
    reduced_motion: bool,
    detail: Detail,
    size: (f64, f64),
    shell: Shell,
    /// What is being compared, and the label of the way back there.
    place_name: String,
    back_label: String,
    is_in_detour: bool,
    link: Option<String>,
}

impl CompareSettings {
    /// Whether the stages are stacked. Keep the width in sync with `www/branches.css`.
    fn is_narrow(&self) -> bool {
        self.size.0 < 768.0 && !self.is_presenting
    }

    /// A lesson's picture needs the whole width of a projector, so its two sides take turns there.
    fn takes_turns(&self) -> bool {
        self.is_presenting && matches!(self.sides, Sides::Bet(_))
    }
}

#[derive(Properties)]
struct Props {
    session: Rc<Session>,
    send: Callback<Action>,
    settings: CompareSettings,
}

impl PartialEq for Props {
    fn eq(&self, other: &Self) -> bool {
        self.settings == other.settings && Rc::ptr_eq(&self.session, &other.session)
    }
}

enum CompareMsg {
    /// A message from the worker. `None` means that it opened another session.
    Response(Option<PairResponse>),
    Frame(f64),
    Toggle,
    Seek(SimTime),
    /// Go to the next (`true`) or previous difference.
    SeekDifference(bool),
    Speed(PairSpeed),
    /// Focus on this subject, or show the whole cluster.
    ShowSubject(Option<Subject>),
    /// Show the other side, where the sides take turns.
    Flip,
    /// On a phone, switch between full-size stages and two small ones that fit together.
    ToggleOverview,
    Share,
    Present,
    Leave,
}

#[derive(Default)]
struct Compare {
    player: Option<PairPlayer>,
    rejection: Option<String>,
    /// The parts that don't depend on the playhead.
    cached: CachedMarkup,
    stages: [Stage; 2],
    /// Whether the lesson's own run is on screen, where the sides take turns.
    shows_lesson: bool,
    is_overview: bool,
    shows_link: bool,
    /// Whether the comparison was opened during a presentation, which then resumes when it closes.
    in_presentation: bool,
    heading: NodeRef,
    /// The difference that was last scrolled into view.
    revealed_difference: Option<usize>,
    last_frame_ms: f64,
    /// When the page was last rendered during playback.
    rendered_ms: f64,
    frame: Option<AnimationFrame>,
    _keys: Option<EventListener>,
}

impl Component for Compare {
    type Message = CompareMsg;
    type Properties = Props;

    fn create(ctx: &Context<Self>) -> Self {
        ctx.link().send_message_batch(vec![CompareMsg::Response(None), CompareMsg::Frame(0.0)]);
        Self {
            in_presentation: ctx.props().settings.is_presenting,
            _keys: Some(listen_for_keys(ctx)),
            ..Self::default()
        }
    }

    fn changed(&mut self, ctx: &Context<Self>, old: &Props) -> bool {
        if ctx.props().settings.sides != old.settings.sides || !Rc::ptr_eq(&ctx.props().session, &old.session) {
            self.open(ctx);
        }
        self.rebuild(ctx);
        true
    }

    fn update(&mut self, ctx: &Context<Self>, action: CompareMsg) -> bool {
        let Props { session, send, settings } = ctx.props();
        match (action, &mut self.player) {
            (CompareMsg::Frame(now), _) => return self.draw_frame(ctx, now),
            (CompareMsg::Response(None), _) => self.open(ctx),
            (CompareMsg::Response(Some(PairResponse::Refused(reason))), _) => {
                (self.player, self.rejection) = (None, Some(reason))
            }
            (CompareMsg::Response(Some(response @ PairResponse::Opened(..))), _) => {
                self.player = PairPlayer::open(response);
                self.rebuild(ctx);
            }
            (CompareMsg::Share, _) => {
                self.shows_link = !self.shows_link;
                session.request_share_link();
            }
            (CompareMsg::ToggleOverview, _) => self.is_overview ^= true,
            (CompareMsg::Leave, _) if !settings.is_presenting || self.in_presentation => send.emit(Action::Close),
            (CompareMsg::Present | CompareMsg::Leave, _) => send.emit(Action::Present),
            (CompareMsg::Flip | CompareMsg::SeekDifference(_), _) if settings.takes_turns() => {
                self.shows_lesson ^= true
            }
            (_, None) | (CompareMsg::Flip, _) => {}
            (CompareMsg::Response(Some(response)), Some(player)) => {
                player.apply(response);
                if player.playing() {
                    return false;
                }
            }
            (CompareMsg::Toggle, Some(player)) => player.toggle(),
            (CompareMsg::Seek(at), Some(player)) => player.seek(at),
            (CompareMsg::SeekDifference(next), Some(player)) => player.seek(player.adjacent_difference(next)),
            (CompareMsg::Speed(speed), Some(player)) => player.speed = speed,
            (CompareMsg::ShowSubject(subject), Some(player)) => {
                player.comparison.subject = subject;
                self.rebuild(ctx);
            }
        }
        for screen in self.screens() {
            screen.invalidate();
        }
        true
    }

    fn view(&self, ctx: &Context<Self>) -> Html {
        let settings = &ctx.props().settings;
        let (sentence, detail) = match &self.player {
            Some(player) => (player.comparison.sentence.as_str(), player.comparison.detail.as_str()),
            None => (self.rejection.as_deref().unwrap_or("Running both to the end…"), ""),
        };
        let comparison = html! {
            <div
                class={classes!(
                    "compare",
                    settings.is_presenting.then_some("presented"),
                    matches!(settings.sides, Sides::Bet(_)).then_some("of-lesson")
                )}
            >
                <main>
                    if self.shows_link { { share_link(settings) } }
                    <div class="says" aria-live="polite">
                        <h1 tabindex="-1" ref={self.heading.clone()}>{ plain_prose(sentence) }</h1>
                        <p>{ plain_prose(detail) }{ self.loss_offer(ctx) }</p>
                    </div>
                    if let Some(player) = &self.player {
                        if settings.is_narrow() {
                            <button
                                class="btn line show-both"
                                onclick={ctx.link().callback(|_| CompareMsg::ToggleOverview)}
                            >
                                { if self.is_overview { "Show at full size" } else { "Show side by side" } }
                            </button>
                        }
                        <div
                            key={usize::from(self.is_overview)}
                            class={classes!(
                                "futures",
                                self.shows_lesson.then_some("shows-lesson"),
                                self.is_overview.then_some("overview")
                            )}
                        >
                            { for self.stages.iter().enumerate().map(|(n, it)| it.card(player, n)) }
                        </div>
                        if settings.takes_turns() {
                            <button class="btn other-side" onclick={ctx.link().callback(|_| CompareMsg::Flip)}>
                                { if self.shows_lesson { "Show the changed run" } else { "Show the lesson’s run" } }
                            </button>
                        } else {
                            { self.cached.differences(ctx, player) }
                        }
                        { self.cached.playback(ctx, player) }
                    }
                </main>
            </div>
        };
        html! { <>{ self.banner(ctx) }{ comparison }if !settings.is_presenting { { self.rail(ctx) } }</> }
    }

    fn rendered(&mut self, _: &Context<Self>, first: bool) {
        if let Some(heading) = self.heading.cast::<HtmlElement>().filter(|_| first) {
            // A removed element doesn't need focus.
            let _ = heading.focus();
        }
        let current = self.player.as_ref().and_then(PairPlayer::current);
        if current != self.revealed_difference && parts::scroll_into_view(current.unwrap_or(0)).is_some() {
            self.revealed_difference = current;
        }
    }

    fn destroy(&mut self, ctx: &Context<Self>) {
        ctx.props().session.send_comparison_request(PairRequest::Close);
    }
}

impl Compare {
    fn open(&mut self, ctx: &Context<Self>) {
        let Props { session, settings, .. } = ctx.props();
        self.player = None;
        self.rejection = None;
        session.pause_if_playing();
        session.set_comparison_listener(ctx.link().callback(CompareMsg::Response));
        session.send_comparison_request(PairRequest::Open(settings.sides));
    }

    /// Rebuilds the view after a change of size, theme, or subject.
    fn rebuild(&mut self, ctx: &Context<Self>) {
        self.cached = self.player.as_ref().map(|player| self.cached.next_version(ctx, player)).unwrap_or_default();
        for screen in self.screens() {
            screen.restyle();
        }
        self.revealed_difference = None;
    }

    fn screens(&mut self) -> impl Iterator<Item = &mut Screen> {
        self.stages.iter_mut().filter_map(|stage| stage.screen.as_mut())
    }

    /// Draws one frame. Returns whether the rest of the view has to be rendered again.
    fn draw_frame(&mut self, ctx: &Context<Self>, now: f64) -> bool {
        let link = ctx.link().clone();
        self.frame = Some(request_animation_frame(move |now| link.send_message(CompareMsg::Frame(now))));
        let elapsed_ms = (now - std::mem::replace(&mut self.last_frame_ms, now)).clamp(0.0, 100.0);
        let Some(player) = &mut self.player else { return false };
        let was_playing = player.playing();
        if let Some(request) = player.tick(elapsed_ms) {
            ctx.props().session.send_comparison_request(request);
        }
        let settings = &ctx.props().settings;
        let options = StageOptions {
            text_size: text_size(settings.size, false, settings.is_presenting)
                / if self.is_overview && settings.is_narrow() { 2.0 } else { 1.0 },
            zoom: 1.0,
            detail: settings.detail,
            cast_source: cast_source(ctx.props(), player),
            reduced_motion: settings.reduced_motion,
            ..StageOptions::default()
        };
        let mut is_stale = was_playing != player.playing();
        for (stage, side) in self.stages.iter_mut().zip(player.players()) {
            is_stale |= stage.show(side, &options, player.playing()) && !was_playing;
        }
        if was_playing && now - self.rendered_ms >= REFRESH_MS {
            self.rendered_ms = now;
            is_stale = true;
        }
        is_stale
    }

    /// Offers a run that loses a record, if this one didn't show the risk of the weaker `acks` setting.
    fn loss_offer(&self, ctx: &Context<Self>) -> Html {
        let looks_safe = |side: &Side| {
            side.change == "acks" && matches!(&*side.value, "0" | "1") && !matches!(side.result, Some((_, Tone::Bad)))
        };
        let is_offered = self.player.as_ref().is_some_and(|player| player.comparison.sides.iter().any(looks_safe));
        let onclick = ctx.props().send.reform(|_| Action::Suggest(Suggestion::LoseRecord));
        html! { if is_offered && !ctx.props().settings.is_in_detour && !ctx.props().session.is_for_lessons() {
        { " " }<button class="link" {onclick}>{ "See a run that loses records" }</button> } }
    }

    fn banner(&self, ctx: &Context<Self>) -> Html {
        let Props { session, send, settings } = ctx.props();
        let list = session.branches();
        let other = match settings.sides {
            Sides::Branches(pair) => pair.into_iter().rfind(|id| *id != list.open).and_then(|id| list.get(id)),
            Sides::Bet(_) | Sides::Modes => None,
        };
        let switch = other.filter(|_| !settings.is_presenting).map(|branch| {
            let (session, id) = (session.clone(), branch.id);
            let onclick = send.reform(move |_| {
                session.seek(Goal::Branch(id));
                Action::Close
            });
            html! { <button class="btn line" {onclick}>{ format!("Continue in “{}”", branch.name) }</button> }
        });
        let description = format!("Comparing two versions of {}.", settings.place_name);
        let buttons = html! { <>{ switch }{ tools_button(&settings.shell) }</> };
        let back =
            if settings.is_presenting && !self.in_presentation { "Exit presenter mode" } else { &settings.back_label };
        banner("What if", &description, buttons, back, ctx.link().callback(|_| CompareMsg::Leave))
    }

    fn rail(&self, ctx: &Context<Self>) -> Html {
        let Props { session, settings, .. } = ctx.props();
        let mut footer = Vec::new();
        if !session.is_for_lessons() {
            footer.push(Tool::share("Share a link to this comparison", ctx.link().callback(|()| CompareMsg::Share)));
        }
        if !settings.is_in_detour {
            footer.push(Tool::present(ctx.link().callback(|()| CompareMsg::Present)));
        }
        html! { <Rail shell={settings.shell.clone()} detail={settings.detail} {footer} /> }
    }
}

/// Shows the link to this comparison.
fn share_link(settings: &CompareSettings) -> Html {
    let Some(link) = &settings.link else { return Html::default() };
    let route = Route { view: View::Sandbox, dialog: Some(Dialog::Compare(settings.sides)), ..Route::default() };
    let value = format!("{}#session={link}", url::route_url(&route));
    if value.len() > MAX_LINK_LEN {
        return html! {
            <p class="its-link" role="status">
                { "This session is too long for a link. Go back and share it as a file." }
            </p>
        };
    }
    let onfocus = Callback::from(|event: FocusEvent| event.target_unchecked_into::<HtmlInputElement>().select());
    html! {
        <label class="its-link">
            { "Link to this comparison" }
            <input class="mono" readonly=true {value} {onfocus} />
        </label>
    }
}

/// Chooses who is on both stages. Each gets only half of the window.
fn cast_source(Props { session, settings, .. }: &Props, pair: &PairPlayer) -> CastSource {
    let subject = pair.comparison.subject.as_ref();
    if session.lesson().is_some_and(|lesson| Some(&lesson.stage) == subject)
        && let Some(cast) = session.with_player(|player| Some(player.tour()?.cast.for_comparison())).flatten()
    {
        return CastSource::Fixed(cast);
    }
    let is_tiny = settings.is_presenting || settings.is_narrow();
    // Next to the consumers, the brokers would have no room for their numbers.
    let is_crowded = is_tiny || settings.detail == Detail::Expert && settings.size.0 < 1_600.0;
    let Some(subject @ Subject::Partition(_)) = subject.filter(|_| is_crowded) else {
        return CastSource::Around(subject.cloned());
    };
    let (mut cast, scene) = (Cast::around(subject), pair.players()[0].scene());
    cast.hidden.extend(scene.consumers.keys().cloned());
    match settings.sides {
        Sides::Modes if is_tiny => cast.hidden.extend(scene.producers.keys().cloned()),
        _ => cast.controller = !is_tiny,
    }
    CastSource::Fixed(cast)
}

fn listen_for_keys(ctx: &Context<Compare>) -> EventListener {
    let link = ctx.link().clone();
    dom::on_key(KeyOrder::View, move |event| message_for_key(event).map(|action| link.send_message(action)).is_some())
}

fn message_for_key(event: &KeyboardEvent) -> Option<CompareMsg> {
    let tag = event.target_dyn_into::<Element>().map(|it| it.tag_name()).unwrap_or_default();
    Some(match event.key().as_str() {
        _ if event.ctrl_key() || event.meta_key() || event.alt_key() => return None,
        "Escape" => CompareMsg::Leave,
        _ if dom::is_in(event, ".search") => return None,
        " " if tag != "BUTTON" && tag != "SELECT" => CompareMsg::Toggle,
        _ if tag == "INPUT" || tag == "SELECT" => return None,
        "ArrowRight" | "PageDown" => CompareMsg::SeekDifference(true),
        "ArrowLeft" | "PageUp" => CompareMsg::SeekDifference(false),
        "Home" => CompareMsg::Seek(SimTime::ZERO),
        "End" => CompareMsg::Seek(SimTime(u64::MAX)),
        "f" | "F" => CompareMsg::Present,
        _ => return None,
    })
}
