//! **What happened**: the list of episodes, one episode with its waits, and its reruns.

mod detail;
mod diagram;
mod list;
mod protocols;
mod rebalances;
mod rerun;
pub(crate) mod slide;
mod waits;

use crate::base::reports::StallKind;
use crate::base::{SimDuration, SimTime};
use crate::browser::tab_storage;
use crate::widgets::cluster::{Action, Cluster};
use crate::widgets::stage::caption::render_caption;
use std::rc::Rc;
use std::sync::Arc;
use terrarium_model::episode::{EpisodeKey, EpisodeList, Knob, KnobChoice, Outage, RerunResult};
use terrarium_model::link::requests::CompareRerun;
use terrarium_model::picture::Spotlight;
use terrarium_model::playback::{Goal, Player};
use terrarium_model::route::{Section, Tab};
use yew::prelude::*;

/// For this long after the drawer has opened by itself, the stage ignores clicks.
const OPENING_MS: f64 = 300.0;

/// After a timer expires, the clients need about this long to get going again.
const RECOVERY_SECONDS: f64 = 2.0;

/// In CSS pixels.
const PHONE_WIDTH: f64 = 620.0;

const SETTLING_TIME: SimDuration = SimDuration::from_secs(10);

pub(crate) enum EpisodeAction {
    ShowList,
    Show(EpisodeKey),
    /// Show an episode, and go to its start.
    Replay(EpisodeKey),
    /// Show this client's outage, or else the lost records.
    Choose(Option<(StallKind, String)>),
    /// Go to the diagram's next (`true`) or previous row.
    Step(bool),
    /// Fast-forward to just after a timer expires.
    SkipTo(SimTime),
    /// Rerun the session with another value, and compare the episode that's on screen.
    Try(Box<(Knob, KnobChoice)>),
    /// Rerun it with each of a group's other protocols.
    CompareProtocols(Arc<str>),
    /// Run this command, let the group react, and then compare its protocols.
    CompareAfter(Arc<str>, String),
    AddStaticMembership,
    /// Put the protocol with this branch on the stage.
    ShowProtocol(u32),
    RerunFinished(bool),
    Compared(Option<Box<RerunResult>>),
    /// Stop comparing, and continue in the rerun (`true`) or in the original.
    Keep(bool),
}

#[derive(Default)]
pub(crate) struct State {
    /// Without a choice, the panel follows the playhead.
    chosen: Option<EpisodeKey>,
    shows_list: bool,
    /// The chosen tile. The inner `None` is the one for lost records.
    tile: Option<Option<(StallKind, String)>>,
    /// When the user acted, until that action has an episode.
    awaited: Option<SimTime>,
    /// The group whose protocols to compare, once the history has reached this time.
    awaited_comparison: Option<(Arc<str>, SimTime)>,
    /// The rerun that a lesson asked for, until the episode has arrived.
    awaited_rerun: Option<Box<(Knob, KnobChoice)>>,
    opened_at_ms: f64,
    rerun: Option<Rerun>,
    /// The choice that a reload returns to. It's `None` until a session has opened.
    stored: Option<Choice>,
}

/// An episode, and one of its clients.
type Choice = (Option<EpisodeKey>, Option<(StallKind, String)>);

struct Rerun {
    parent: u32,
    /// The parent's episode, and where the user was in that branch.
    original: EpisodeKey,
    playhead: SimTime,
    /// The outage that was on screen, to show until the rerun has finished.
    outage: Option<Outage>,
    knob: Knob,
    value: String,
    /// The rerun's branch, once it exists.
    branch: Option<u32>,
    /// The comparison, or why there is none.
    result: Option<Result<RerunResult, String>>,
    protocols: Option<Protocols>,
}

/// A comparison of protocols, which reruns them one at a time.
struct Protocols {
    group: Arc<str>,
    waiting: Vec<KnobChoice>,
    finished: Vec<ProtocolRun>,
}

struct ProtocolRun {
    protocol: String,
    branch: u32,
    result: RerunResult,
}

impl Rerun {
    fn has_branch(&self, branch: u32) -> bool {
        let mut others = self.protocols.iter().flat_map(|it| &it.finished);
        self.branch == Some(branch) || others.any(|it| it.branch == branch)
    }
}

impl State {
    pub(crate) fn is_opening(&self) -> bool {
        js_sys::Date::now() - self.opened_at_ms < OPENING_MS
    }

    fn show(&mut self, key: EpisodeKey) {
        if self.chosen.replace(key) != Some(key) {
            self.tile = None;
        }
        self.shows_list = false;
    }
}

/// Renders the wait that a lesson explains: its headline, its bar, and the settings to try.
pub(crate) fn lesson_wait(cluster: &Cluster, client: &str) -> Option<Html> {
    let list = cluster.session.episodes(None);
    let view = list.open.as_ref()?;
    let outage = view.outages.iter().find(|outage| outage.client == client)?;
    Some(html! {
        <section class="episode" aria-label="Where the time went">
            <h2>{ "Where the time went" }</h2>
            <p>{ render_caption(&outage.headline) }</p>
            { waits::bar(cluster, outage, outage.length, true) }
            { waits::waits(cluster, view, outage) }
        </section>
    })
}

impl Cluster {
    /// Opens a detour at the end of a lesson's run, and reruns a client's wait there.
    pub(crate) fn try_in_detour(&mut self, client: &str, choice: Box<(Knob, KnobChoice)>) {
        let list = self.session.episodes(None);
        let outage = list.open.iter().flat_map(|view| &view.outages).find(|outage| outage.client == client);
        let tile = EpisodeAction::Choose(outage.map(|outage| (outage.kind, outage.client.clone())));
        if let Some(lesson) = self.session.lesson() {
            self.session.pause_at(lesson.moments.end);
        }
        self.start_detour(vec![Action::Tab(Tab::Episodes), tile.into(), EpisodeAction::Try(choice).into()]);
    }

    /// A lesson shows none, because they would give away its run.
    pub(crate) fn episode_list(&self) -> Rc<EpisodeList> {
        if self.session.is_for_lessons() { Rc::default() } else { self.session.episodes(self.episodes.chosen) }
    }

    /// A presentation has no room for the list, so it always shows one episode.
    pub(crate) fn shows_episode_list(&self) -> bool {
        self.episodes.shows_list && !self.route.present
    }

    /// Returns the period of the moves that belong to the episode on screen.
    pub(crate) fn episode_period(&self) -> Option<(SimTime, SimTime)> {
        let is_shown = self.route.tab == Tab::Episodes && !self.shows_episode_list();
        let (_, end) = is_shown.then(|| self.open_episode_period())??;
        Some((self.episode_list().open.as_ref()?.moves_from, end))
    }

    /// Returns the start and the end of the chosen episode, or else of the one at the playhead.
    pub(crate) fn open_episode_period(&self) -> Option<(SimTime, SimTime)> {
        let list = self.episode_list();
        let view = list.open.as_ref()?;

        // An episode without a stall ends with its command, and its moves come a little later.
        let end = if view.is_ongoing() { SimTime(u64::MAX) } else { view.entry.end + SETTLING_TIME };
        Some((view.entry.key.start, end))
    }

    pub(crate) fn presents_episode(&self) -> bool {
        self.route.present && self.has_drawer() && self.episode_list().open.is_some()
    }

    /// Returns the actors to show if an episode leaves too little room for the others. A detour keeps its lesson's
    /// picture.
    pub(crate) fn spotlight(&self) -> Option<Spotlight> {
        let is_cramped = (self.route.present || self.canvas.width < PHONE_WIDTH) && !self.route.detour;
        let is_open = self.section() == Some(Section::WhatHappened) && !self.shows_episode_list();
        let list = (is_cramped && is_open).then(|| self.episode_list())?;

        let view = list.open.as_ref()?;
        let outage = detail::chosen_outage(self, view).or(view.outages.first()).filter(|it| !it.is_idle())?;
        Some(Spotlight { subject: outage.subject.clone(), partitions: outage.sample.clone() })
    }

    /// Starts over for a session that has just opened. After a reload, it returns to the episode that was on screen.
    pub(super) fn reset_episodes(&mut self) {
        let is_reload = self.episodes.stored.is_none();
        let stored: Choice = tab_storage::get(self.episode_storage_key()).unwrap_or_default();
        let (chosen, tile) = if is_reload { stored.clone() } else { Choice::default() };
        self.episodes = State { chosen, tile: tile.map(Some), stored: Some(stored), ..State::default() };
    }

    fn store_episode_choice(&mut self) {
        let choice = (self.episodes.chosen, self.episodes.tile.clone().flatten());
        if self.episodes.stored.as_ref().is_some_and(|stored| *stored != choice) {
            tab_storage::set(self.episode_storage_key(), &choice);
            self.episodes.stored = Some(choice);
        }
    }

    fn episode_storage_key(&self) -> &'static str {
        match () {
            () if self.route.detour => "terrarium-detour-episode",
            () if self.session.is_for_lessons() => "terrarium-lesson-episode",
            () => "terrarium-episode",
        }
    }

    /// Notes that the user is about to act, so that the action's episode opens.
    pub(crate) fn await_episode(&mut self) {
        self.episodes.awaited = Some(SimTime(self.session.playhead() as u64));
        self.episodes.rerun.take_if(|rerun| rerun.result.is_some());
    }

    /// Opens the episode of the user's latest action, and ends a comparison whose branch isn't open anymore.
    pub(super) fn follow_episodes(&mut self) {
        self.store_episode_choice();

        let open = self.session.branches().open;
        self.episodes.rerun.take_if(|rerun| rerun.branch.is_some() && !rerun.has_branch(open));

        if self.episodes.awaited_rerun.is_some() && self.episode_list().open.is_some() {
            let choice = self.episodes.awaited_rerun.take().expect("it was just checked");
            return self.handle_episode_action(EpisodeAction::Try(choice));
        }

        let is_ready = |(_, at): &(Arc<str>, SimTime)| self.episode_list().time >= *at && !self.session.is_playing();
        if let Some((group, _)) = self.episodes.awaited_comparison.clone().filter(is_ready) {
            (self.episodes.awaited_comparison, self.episodes.awaited) = (None, None);
            return self.compare_protocols(group);
        }

        let Some(at) = self.episodes.awaited.filter(|_| !self.sections().is_empty()) else { return };
        let list = self.episode_list();
        if list.entries.iter().any(|entry| entry.last_cause_at == at) {
            // Which of several actions matters only shows later, so the panel follows the playhead.
            (self.episodes.chosen, self.episodes.tile, self.episodes.shows_list) = (None, None, false);
        } else {
            // A repair has no episode, but the broker that it starts shows up as idle in the fault's episode.
            let Some(view) = &list.open else { return };
            let Some(idle) = view.outages.iter().find(|it| it.is_idle() && it.start >= at) else { return };
            self.episodes.show(view.entry.key);
            self.episodes.tile = Some(Some((idle.kind, idle.client.clone())));
        }
        self.episodes.awaited = None;

        // A card would lose its place, and the code lab needs the room. A teacher decides when to give the answer.
        let has_room = self.selection.menu.is_none() && self.lab_example().is_none() && self.has_panels();
        if self.route.tab == Tab::Closed && !self.panels.was_closed && has_room {
            self.open_tab(Tab::Episodes);
            self.episodes.opened_at_ms = js_sys::Date::now();
            self.parts.invalidate_all();
        }
    }

    pub(super) fn handle_episode_action(&mut self, action: EpisodeAction) {
        match action {
            EpisodeAction::ShowList => {
                self.episodes.shows_list = true;
                self.open_tab(Tab::Episodes);
            }
            EpisodeAction::Show(key) => self.episodes.show(key),
            EpisodeAction::Replay(key) => {
                self.episodes.show(key);
                self.open_tab(Tab::Episodes);
                self.session.seek(Goal::Time(key.start));
            }
            EpisodeAction::Choose(tile) => self.episodes.tile = Some(tile),
            EpisodeAction::Step(is_forward) => self.step_through_diagram(is_forward),
            EpisodeAction::SkipTo(at) => {
                self.session.advance((at.0 as f64 - self.session.playhead()).max(0.0) / 1e6 + RECOVERY_SECONDS);
            }
            EpisodeAction::Try(choice) if self.episodes.rerun.is_none() && self.episode_list().open.is_none() => {
                self.episodes.awaited_rerun = Some(choice);
            }
            EpisodeAction::Try(choice) => {
                // A protocol's own setting is tried in that protocol's branch.
                self.episodes.rerun.take_if(|rerun| rerun.protocols.is_some());
                self.start_rerun(choice.0, choice.1, None);
            }
            EpisodeAction::CompareAfter(group, line) => self.compare_after(group, line),
            EpisodeAction::AddStaticMembership => {
                let Some(rerun) = &mut self.episodes.rerun else { return };
                if let (knob, Some(protocols)) = (rerun.knob.clone(), rerun.protocols.take()) {
                    self.start_rerun(knob, Knob::static_membership(&protocols.group), Some(protocols));
                }
            }
            EpisodeAction::CompareProtocols(group) => self.compare_protocols(group),
            EpisodeAction::ShowProtocol(branch) => self.show_protocol(branch),
            EpisodeAction::RerunFinished(succeeded) => self.finish_rerun(succeeded),
            EpisodeAction::Compared(result) => self.show_comparison(result.map(|it| *it)),
            EpisodeAction::Keep(is_kept) => {
                if let Some(rerun) = self.episodes.rerun.take().filter(|_| !is_kept) {
                    self.episodes.chosen = Some(rerun.original);
                    self.session.cancel_what_if();
                    self.session.open_branch(rerun.parent, rerun.playhead);
                }
            }
        }
        self.store_episode_choice();
    }

    fn step_through_diagram(&mut self, is_forward: bool) {
        let (list, now) = (self.episode_list(), SimTime(self.session.playhead().ceil() as u64));
        let Some(view) = &list.open else { return };
        let outage = detail::chosen_outage(self, view).or(view.outages.first());
        let mut times = outage.iter().flat_map(|it| &it.diagram.rows).map(|row| row.at);

        if let Some(at) = if is_forward { times.find(|at| *at > now) } else { times.rfind(|at| *at < now) } {
            self.episodes.show(view.entry.key);
            self.session.set_playing(false);
            self.session.seek(Goal::Time(at));
        }
    }

    fn start_rerun(&mut self, knob: Knob, choice: KnobChoice, protocols: Option<Protocols>) {
        let Some(what_if) = choice.what_if else { return self.handle_episode_action(EpisodeAction::Keep(false)) };

        // Another value for the same episode starts from the original too.
        let earlier = self.episodes.rerun.take().map(|it| (it.parent, it.original, it.playhead, it.outage));
        let current = || {
            let (list, playhead) = (self.episode_list(), SimTime(self.session.with_player(Player::now)? as u64));
            let view = list.open.as_ref()?;
            Some((self.session.branches().open, view.entry.key, playhead, detail::chosen_outage(self, view).cloned()))
        };
        let Some((parent, original, playhead, outage)) = earlier.or_else(current) else { return };

        self.session.start_rerun(parent, what_if);
        self.episodes.rerun = Some(Rerun {
            parent,
            original,
            playhead,
            outage,
            knob,
            value: choice.label,
            branch: None,
            result: None,
            protocols,
        });
    }

    fn compare_after(&mut self, group: Arc<str>, line: String) {
        let ready_at = SimTime(self.session.playhead() as u64) + SETTLING_TIME;
        self.session.set_playing(false);
        self.session.run_control(&line);
        self.session.advance(SETTLING_TIME.0 as f64 / 1e6);

        let stored = self.episodes.stored.take();
        self.episodes = State { awaited_comparison: Some((group, ready_at)), stored, ..State::default() };
        self.open_tab(Tab::Episodes);
    }

    fn compare_protocols(&mut self, group: Arc<str>) {
        let Some(knob) = self.session.with_player(|player| Knob::protocol(&group, player.scene())).flatten() else {
            return;
        };
        let mut waiting = Vec::from_iter(knob.choices.iter().rev().filter(|choice| choice.what_if.is_some()).cloned());
        if let Some(choice) = waiting.pop() {
            self.start_rerun(knob, choice, Some(Protocols { group, waiting, finished: Vec::new() }));
        }
    }

    fn show_protocol(&mut self, branch: u32) {
        let Some(rerun) = &mut self.episodes.rerun else { return };
        let Some(run) = rerun.protocols.iter().flat_map(|it| &it.finished).find(|it| it.branch == branch) else {
            return;
        };
        let entry = run.result.rerun.as_ref().map(|view| &view.entry);

        self.episodes.chosen = entry.map(|entry| entry.key);
        self.session.open_branch(branch, entry.map_or(rerun.original.start, |entry| entry.end));
        (rerun.value, rerun.branch, rerun.result) = (run.protocol.clone(), Some(branch), Some(Ok(run.result.clone())));
    }

    fn finish_rerun(&mut self, succeeded: bool) {
        let Some(rerun) = &mut self.episodes.rerun else { return };
        let branches = self.session.branches();
        if !succeeded {
            rerun.result = Some(Err(branches.refused.unwrap_or_else(|| "it was canceled".into())));
            return;
        }

        rerun.branch = Some(branches.open);
        let name = format!("{}: {}", rerun.knob.name, rerun.value);
        self.session.edit_branch(terrarium_model::compare::BranchEdit::Rename(branches.open, name));

        let (sender, group) = (self.sender.clone(), rerun.protocols.as_ref().map(|it| it.group.to_string()));
        self.session.request(CompareRerun { original: rerun.original, group }, move |_, result| {
            sender.send_message(EpisodeAction::Compared(result.map(Box::new)));
        });
    }

    /// Shows a rerun's result, unless another protocol has to run first.
    fn show_comparison(&mut self, result: Option<RerunResult>) {
        let Some(rerun) = &mut self.episodes.rerun else { return };
        if let (Some(protocols), Some(branch), Some(result)) = (&mut rerun.protocols, rerun.branch, &result) {
            protocols.finished.push(ProtocolRun { protocol: rerun.value.clone(), branch, result: result.clone() });
            if let Some(next) = protocols.waiting.pop() {
                let (knob, protocols) = (rerun.knob.clone(), rerun.protocols.take());
                return self.start_rerun(knob, next, protocols);
            }
        }

        let entry = result.as_ref().and_then(|result| Some(&result.rerun.as_ref()?.entry));
        self.episodes.chosen = entry.map(|entry| entry.key);
        self.session.seek(Goal::Time(entry.map_or(rerun.original.start, |entry| entry.end)));
        rerun.result = Some(result.ok_or_else(|| "the original episode is no longer available".into()));
    }
}

/// Renders the panel, with the drawer's `buttons`.
pub(crate) fn panel(cluster: &Cluster, buttons: Html) -> Html {
    let list = cluster.episode_list();
    let open = list.open.as_ref().filter(|_| !cluster.episodes.shows_list);
    let title = "Compare protocols".to_owned();
    let (causes, body) = match (&cluster.episodes.rerun, open) {
        _ if cluster.route.tab == Tab::Protocols => (Some(&title), protocols::choices(cluster)),
        (Some(rerun), _) if !cluster.episodes.shows_list => {
            (open.map(|it| &it.entry.causes), rerun::rerun(cluster, rerun))
        }
        (_, Some(view)) => (Some(&view.entry.causes), detail::detail(cluster, &list, view)),
        (_, None) => (None, list::list(cluster, &list)),
    };

    let show_list = cluster.sender.callback(|_| EpisodeAction::ShowList);
    html! {
        <>
            <header>
                if let Some(causes) = causes {
                    <button class="back" onclick={show_list} aria-label="All episodes">
                        { crate::browser::icons::icon("left", 14) }{ "All" }
                    </button>
                    <p title={crate::base::reports::plain_text(causes)}>{ super::text::plain_prose(causes) }</p>
                } else {
                    <p>{ "All episodes" }</p>
                }
                { buttons }
            </header>
            <div class="panel episode" tabindex="0">{ body }</div>
        </>
    }
}
