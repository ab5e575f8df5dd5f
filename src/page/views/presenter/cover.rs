//! Presents a playlist: the slides with its QR code, and the clicker's moves from one item to the next.

use crate::app::{App, Msg, navigation};
use crate::browser::icons::icon;
use crate::browser::qr;
use crate::course::lesson::LearnerAction;
use crate::course::lesson::panel::plain_prose;
use crate::course::{own, playlist};
use crate::session::Phase;
use crate::session::actions::PlaybackAction;
use terrarium_model::address::{Address, View};
use terrarium_model::lesson::Step;
use terrarium_model::scenarios::Scenario;
use yew::prelude::*;

/// A longer link is left off the slide, because no one would type it.
const LONGEST_TYPED: usize = 130;

/// Returns `true` if a playlist's first or last slide is on screen.
pub(crate) fn is_on_cover(address: &Address) -> bool {
    address.present && address.view == View::Course && playlist::of(address).is_some()
}

/// Returns the heading and the instruction of a playlist's first or last slide.
pub(crate) fn cover_text(address: &Address) -> (String, &'static str) {
    let title = playlist::of(address).unwrap_or_default().title;
    match address.other("end") {
        None => (title, "Scan the code to follow along."),
        Some(_) if playlist::skips(address, "codes") => (title, "That’s all. Scan the code to take the lessons again."),
        Some(_) => ("Hand in your results".into(), "Finish the playlist, and send your result code to your teacher."),
    }
}

/// Renders a playlist's first or last slide.
pub(super) fn cover(app: &App, ctx: &Context<App>) -> Html {
    let (heading, instruction) = cover_text(&app.address);
    let detail = format!("{} · No account needed", playlist::count(&playlist::of(&app.address).unwrap_or_default()));
    let address = Address { present: false, embed: false, ..playlist::address_of(&app.address, None) };
    let turn = |label: &'static str, next: bool| {
        html! { <button class="btn line" onclick={ctx.link().callback(move |_| Msg::Learn(LearnerAction::Turn(next)))}>{ label }</button> }
    };
    html! {
        <>
            { slide(ctx, &heading, instruction, &detail, &address) }
            <div class="playbar">
                <span class="grow"></span>
                { if app.address.other("end").is_some() { turn("Back", false) } else { turn("Start", true) } }
                { super::speaker::button(app) }{ super::exit_button(ctx) }
            </div>
        </>
    }
}

/// Renders the QR code for what's being presented.
pub(crate) fn current_code(app: &App, ctx: &Context<App>) -> Html {
    let item = match &app.address.view {
        View::Lesson(id) => Some(id.clone()),
        _ => Scenario::titled(&app.session.title()).map(|scenario| scenario.name.to_owned()),
    };
    let mut address = Address { present: false, embed: false, ..playlist::address_of(&app.address, item.as_ref()) };
    // With the same seed, students see the same names and the same order of answers.
    address.seed = app.session.lesson().map(|lesson| lesson.seed).filter(|_| playlist::of(&address).is_none());
    if !qr::fits(&playlist::shared_link(&address)) {
        (address.rest, address.seed) = (Vec::new(), app.session.lesson().map(|lesson| lesson.seed));
    }
    let (heading, instruction) = match item.and_then(|item| own::heading(&item)) {
        Some((title, _)) => (title, "Scan the code to open this on your phone."),
        None => ("Try it yourself".into(), "Scan the code to open Kafka Terrarium."),
    };
    let close = ctx.link().callback(|_| Msg::ShowCode);
    html! { <div class="code-overlay" onclick={close}>{ slide(ctx, &heading, instruction, "Press Q to go back.", &address) }</div> }
}

fn slide(ctx: &Context<App>, heading: &str, instruction: &'static str, detail: &str, address: &Address) -> Html {
    let link = playlist::shared_link(address);
    let typed = link.split("&title=").next().unwrap_or_default().trim_start_matches("https://");
    let typed = (typed.len() <= LONGEST_TYPED && !link.contains('#')).then(|| typed.to_owned());
    let instruction = if qr::fits(&link) {
        instruction
    } else {
        "This link is too long for a QR code. Your teacher will send it to you."
    };
    html! {
        <div class="join">
            <div>
                <p class="brand">{ icon("logo", 40) }{ "Kafka Terrarium" }</p>
                <h1 class={(heading.len() > 44).then_some("long")}>{ plain_prose(heading) }</h1>
                <p>{ instruction }</p><small>{ detail }</small>
                if navigation::is_local() { { local_warning(ctx.link().callback(|()| Msg::Resized)) } } else { <code>{ typed }</code> }
            </div>
            { qr::code(&link, "QR code") }
        </div>
    }
}

/// Says that phones can't open this page's QR codes, and asks for an address that they can. Calls `changed` after that.
pub(crate) fn local_warning(changed: Callback<()>) -> Html {
    let onclick = move |event: MouseEvent| {
        event.stop_propagation();
        let typed = gloo::dialogs::prompt("Enter the address of a hosted copy of Kafka Terrarium", None);
        match typed.map(|typed| navigation::set_public_page(&typed)) {
            Some(Err(message)) => gloo::dialogs::alert(message),
            _ => changed.emit(()),
        }
    };
    html! {
        <p class="local-warning">
            { "Phones can’t open QR codes from this page, because it’s running on your computer. " }
            <button class="link" {onclick}>{ "Enter a public address" }</button>
        </p>
    }
}

impl App {
    /// Returns the playlist's next or previous item, if `msg` turns past the end or the start of the open one.
    pub(crate) fn turned_to(&self, msg: &Msg) -> Option<Address> {
        let next = match msg {
            Msg::Learn(LearnerAction::Turn(next)) | Msg::Time(PlaybackAction::Slide(next)) => *next,
            Msg::Learn(LearnerAction::Space(_)) => true,
            _ => return None,
        };
        let list = playlist::of(&self.address).filter(|_| self.address.present)?;
        let at = match list.position(&self.address.view) {
            Some(at) if self.is_at_edge(next) => at + 1,
            None if self.address.view == View::Course => self.address.other("end").map_or(0, |_| list.items.len() + 1),
            _ => return None,
        };
        let to = if next { at + 1 } else { at.saturating_sub(1) };
        let item = list.items.get(to.wrapping_sub(1));
        let mut address = playlist::address_of(&self.address, item);
        // Going back opens a lesson at its last slide.
        if !next && item.is_some_and(|item| Scenario::named(item).is_none()) {
            address.step = Some(Step::Why.word().to_owned());
        }
        address.rest.extend((to > list.items.len()).then(|| "end".to_owned()));
        Some(address)
    }

    /// Whether the open lesson or scenario has nothing left in this direction.
    fn is_at_edge(&self, next: bool) -> bool {
        let (now, (slide, _)) = (self.session.playhead(), self.learner.slide());
        match (self.session.phase(), self.session.lesson()) {
            (Phase::Failed(_), _) => true,
            (_, Some(lesson)) if next => {
                slide.step == Step::Task || slide.step == Step::Why && slide.reasons == lesson.reasons().count()
            }
            (_, Some(_)) => slide.step == Step::SetUp && !self.learner.opens_at_end,
            (Phase::Open, None) if !self.session.is_for_lessons() => {
                self.session.tour().is_none_or(|tour| match next {
                    true => tour.next_key(now).is_none(),
                    false => now <= tour.start.0 as f64,
                })
            }
            _ => false,
        }
    }
}
