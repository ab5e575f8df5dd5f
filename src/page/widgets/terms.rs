//! Glossary terms on the page. Each has a dotted underline, and hovering, clicking, or pressing E opens its card.
//!
//! Any element with `data-term` is a term, so no callbacks have to be passed down to it. Only one card is open at a
//! time. It's rendered in the same layer as its term, so that it's reachable from inside a dialog.

pub(crate) mod card;
pub(crate) mod figure;
pub(crate) mod list;
pub(crate) mod pointer;

use crate::browser::dom::{self, KeyOrder};
use crate::session::Session;
use crate::widgets::cluster::Cluster;
use crate::widgets::panels::groups;
use crate::widgets::stage::canvas::{SharedScreen, to_window_area};
use gloo::events::EventListener;
use gloo::utils::document;
pub(crate) use list::list;
use std::rc::Rc;
use terrarium_model::forms::Owner;
use terrarium_model::link::Question;
use terrarium_model::playback::Player;
use terrarium_model::route::Tab;
use terrarium_model::stage::{Rect, Selection};
use terrarium_model::terms::{Moment, Term, position_card, term, term_for_guarantee, with_lesson_terms};
use wasm_bindgen::JsCast;
use web_sys::{Element, HtmlElement};
use yew::prelude::*;

/// A glossary card action.
#[derive(Clone, Debug)]
pub(crate) enum CardAction {
    /// Show this element's card.
    Element(HtmlElement, OpenedBy),
    /// Show the card for the label at a position on the stage.
    Stage(f64, f64, OpenedBy),
    /// Show the card for whatever has the focus.
    Focused,
    Close,
}

/// How a card was opened.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum OpenedBy {
    /// By hovering. The card closes when the pointer leaves.
    Hover,
    /// By a click, a tap, or a key.
    Press,
}

/// The open card.
struct OpenCard {
    term: &'static Term<'static>,
    opened_by: OpenedBy,
    /// The term's area in the window, and the area that the card must not cover.
    areas: (Rect, Rect),
    /// What the card's live values describe.
    subject: Option<Selection>,
    /// The owner of the setting that the card shows.
    owner: Option<Owner>,
    /// The element to focus when the card closes.
    opener: Option<HtmlElement>,
    /// The element that the card is rendered into.
    layer: Element,
}

/// The cluster whose live values the cards show.
#[derive(Clone)]
pub(crate) struct CardSubject {
    session: Rc<Session>,
    screen: SharedScreen,
    canvas: NodeRef,
    selected: Option<Selection>,
    /// The group in the Groups tab, if that's open.
    group: Option<Selection>,
    /// During a diagnosis, live values could give away the cause.
    hides_causes: bool,
}

impl CardSubject {
    pub(crate) fn of(cluster: &Cluster) -> Self {
        Self {
            session: cluster.session.clone(),
            screen: cluster.canvas.screen.clone(),
            canvas: cluster.canvas.node.clone(),
            selected: cluster.selected(),
            group: (cluster.route.tab == Tab::Groups)
                .then(|| groups::selected_group(cluster))
                .flatten()
                .map(Selection::Group),
            hides_causes: cluster.lesson.hides_causes,
        }
    }
}

impl PartialEq for CardSubject {
    /// The session may have new values whenever the view is refreshed.
    fn eq(&self, _: &Self) -> bool {
        false
    }
}

#[derive(PartialEq, Properties)]
pub(crate) struct Props {
    #[prop_or_default]
    pub(crate) subject: Option<CardSubject>,
    /// Whether E opens a card.
    pub(crate) has_letter_shortcuts: bool,
}

pub(crate) struct TermCards {
    open: Option<OpenCard>,
    card: NodeRef,
    line: NodeRef,
    /// The card's size when it was last positioned.
    positioned_size: (i32, i32),
    /// The moment for which the card's setting was last requested.
    requested_for: Option<u64>,
    pointer: pointer::Pointer,
    _key: EventListener,
}

impl Component for TermCards {
    type Message = CardAction;
    type Properties = Props;

    fn create(ctx: &Context<Self>) -> Self {
        let send = ctx.link().callback(|action: CardAction| action);
        let screen = ctx.props().subject.as_ref().map(|subject| subject.screen.clone()).unwrap_or_default();
        let pointer = pointer::Pointer::new(send.clone(), screen);
        let _key = dom::on_key(KeyOrder::Last, move |event| {
            dom::shortcut(event)
                .filter(|key| key.eq_ignore_ascii_case("e"))
                .map(|_| send.emit(CardAction::Focused))
                .is_some()
        });
        Self {
            open: None,
            card: NodeRef::default(),
            line: NodeRef::default(),
            positioned_size: (0, 0),
            requested_for: None,
            pointer,
            _key,
        }
    }

    fn changed(&mut self, _: &Context<Self>, _: &Props) -> bool {
        self.open.is_some()
    }

    fn update(&mut self, ctx: &Context<Self>, action: CardAction) -> bool {
        let props = ctx.props();
        let open = match action {
            CardAction::Element(element, opened_by) => props.card_for_element(&element, opened_by),
            CardAction::Stage(x, y, opened_by) => props.card_on_stage(x, y, opened_by),
            CardAction::Focused if props.has_letter_shortcuts => props.card_for_focus(),
            CardAction::Focused | CardAction::Close => None,
        };
        self.close();
        self.requested_for = None;
        if let Some(open) = open {
            self.show(open);
        }
        true
    }

    fn view(&self, ctx: &Context<Self>) -> Html {
        card::card(self, ctx)
    }

    fn rendered(&mut self, ctx: &Context<Self>, _: bool) {
        self.position_card();
        if let Some(subject) = &ctx.props().subject {
            self.request_setting(&subject.session);
        }
    }
}

impl TermCards {
    /// Requests the current value of the card's setting. During playback, that happens once per simulated second.
    fn request_setting(&mut self, session: &Session) {
        let moment =
            session.with_player(|player| if player.playing() { (player.now() / 1e6) as u64 } else { player.version() });
        if let Some(OpenCard { owner: Some(owner), term, .. }) = &self.open
            && let Some((_, name)) = term.setting
            && std::mem::replace(&mut self.requested_for, moment) != moment
        {
            session.send_query(Question::Setting(owner.clone(), name.to_owned()));
        }
    }

    /// Closes the card. Returns whether one was open.
    fn close(&mut self) -> bool {
        let Some(open) = self.open.take() else { return false };
        let card = self.card.cast::<Element>();
        let has_focus = card.is_some_and(|card| card.contains(document().active_element().as_deref()));
        if let (true, Some(opener)) = (has_focus, open.opener) {
            // A removed element doesn't need focus.
            let _ = opener.focus();
        }
        self.pointer.set_opened_by(None);
        true
    }

    fn show(&mut self, open: OpenCard) {
        self.pointer.set_opened_by(Some(open.opened_by));
        self.open = Some(open);
        self.positioned_size = (0, 0);
    }

    /// Positions the card next to its term, once its size is known. In a narrow window, it's a bottom sheet instead.
    pub(crate) fn position_card(&mut self) {
        let (Some(open), Some(card)) = (&self.open, self.card.cast::<HtmlElement>()) else { return };
        let size = (card.offset_width(), card.offset_height());
        if size == self.positioned_size {
            return;
        }
        self.positioned_size = size;
        let window_size = dom::window_size();
        let placed = position_card(open.areas.0, open.areas.1, (f64::from(size.0), f64::from(size.1)), window_size);
        // This fails only for a read-only style.
        let set = |name: &str, value: f64| drop(card.style().set_property(name, &format!("{value:.0}px")));
        set("--x", placed.x);
        set("--y", placed.y);
        if let Some(line) = self.line.cast::<Element>() {
            let path = placed.line.map(|[a, b]| format!("M{:.0} {:.0}L{:.0} {:.0}", a.0, a.1, b.0, b.1));
            // This fails only for an invalid attribute name.
            let _ = line.set_attribute("d", &path.unwrap_or_default());
        }
    }
}

impl Props {
    fn with_player<T>(&self, read: impl FnOnce(&Player) -> T) -> Option<T> {
        self.subject.as_ref()?.session.with_player(read)
    }

    fn card_for_element(&self, element: &HtmlElement, opened_by: OpenedBy) -> Option<OpenCard> {
        let term = term(&element.get_attribute("data-term")?)?;
        let rect = rect_of(element);
        let in_groups = element.closest(".groups").ok().flatten().is_some();
        let about = self.subject.clone().and_then(|subject| subject.group.filter(|_| in_groups).or(subject.selected));
        Some(self.card(term, opened_by, (rect, rect.grown(6.0)), about, Some(element.clone())))
    }

    fn card_on_stage(&self, x: f64, y: f64, opened_by: OpenedBy) -> Option<OpenCard> {
        let CardSubject { screen, canvas, .. } = self.subject.as_ref()?;
        let (name, area) = screen.term_at(x, y)?;
        let about = screen.actor_at(x, y);
        let actor_area = about.as_ref().and_then(|about| screen.area_of(about));
        let areas = (
            to_window_area(canvas, area),
            to_window_area(canvas, actor_area.map_or(area, |around| area.around(&around))),
        );
        Some(self.card(term(name)?, opened_by, areas, about, canvas.cast()))
    }

    /// Returns the card for the focused term, or else for the selection on the stage.
    fn card_for_focus(&self) -> Option<OpenCard> {
        let focused = document().active_element();
        let marked = focused.as_ref().and_then(|element| element.closest("[data-term]").ok().flatten());
        if let Some(element) = marked.and_then(|element| element.dyn_into::<HtmlElement>().ok()) {
            return self.card_for_element(&element, OpenedBy::Press);
        }
        let CardSubject { screen, canvas, selected, .. } = self.subject.as_ref()?;
        let about = selected.clone()?;
        let term = term(self.with_player(|p| about.term(p.scene())).flatten()?)?;
        let area = to_window_area(canvas, screen.area_of(&about).unwrap_or_default());
        Some(self.card(term, OpenedBy::Press, (area, area), Some(about), Some(canvas.cast()?)))
    }

    fn card(
        &self,
        term: &'static Term<'static>,
        opened_by: OpenedBy,
        areas: (Rect, Rect),
        about: Option<Selection>,
        opener: Option<HtmlElement>,
    ) -> OpenCard {
        let term = self.with_player(|p| term.in_scene(p.scene())).unwrap_or(term);
        let holder = term.setting.map(|(holder, _)| holder);
        let owner = holder.and_then(|holder| self.with_player(|p| holder.owner(&moment(p, about.as_ref()))));
        let dialog = opener.as_ref().and_then(|element| element.closest(".dialog").ok().flatten());
        let layer = dialog.or_else(|| document().body().map(Into::into)).expect("the document has a body");
        OpenCard { term, opened_by, areas, subject: about, owner, opener, layer }
    }
}

fn moment<'a>(player: &'a Player, selected: Option<&'a Selection>) -> Moment<'a> {
    Moment { scene: player.scene(), now: player.now(), messages: player.flights().len(), selected }
}

fn rect_of(element: &Element) -> Rect {
    let rect = element.get_bounding_client_rect();
    Rect::new(rect.x(), rect.y(), rect.width(), rect.height())
}

/// Renders text with its glossary terms linked.
pub(crate) fn link_terms(text: &str) -> Html {
    link_lesson_terms(text, &[])
}

/// Like [`link_terms`], but for a lesson that teaches these terms.
pub(crate) fn link_lesson_terms(text: &str, taught: &[String]) -> Html {
    let piece = |(text, term): (&str, Option<&'static Term<'static>>)| match term {
        Some(term) => term_span(term, text),
        None => html! { { text } },
    };
    with_lesson_terms(text, taught).into_iter().map(piece).collect()
}

/// Renders `text` as a link to the term `name`. Panics if there's no such term.
pub(crate) fn term_link(name: &str, text: &str) -> Html {
    term_span(term(name).unwrap_or_else(|| panic!("unknown term `{name}`")), text)
}

/// Renders a guarantee's title, linked to its card.
pub(crate) fn guarantee_link(name: &str, title: &str) -> Html {
    term_for_guarantee(name).map_or_else(|| html! { { title } }, |term| term_span(term, title))
}

fn term_span(term: &'static Term<'static>, text: &str) -> Html {
    // A line can break on both sides of a real button, which would separate a term from its punctuation.
    html! {
        <span role="button" tabindex="0" class="explained" data-term={term.name} aria-haspopup="dialog">{ text }</span>
    }
}
