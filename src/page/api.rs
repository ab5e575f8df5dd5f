//! `window.terrarium`: the JavaScript API for teachers, embedding pages, and tests.
//!
//! It takes and returns plain JavaScript values, and it can't do anything that the page's own controls can't.
//! It controls the sandbox's cluster, or the detour or the playlist's scenario that's on screen.
//!
//! | Call | Description |
//! |---|---|
//! | `state()` | Returns a snapshot of the current moment (see below), or `null` until the session is open. |
//! | `play()`, `pause()` | Same as the buttons. |
//! | `step()` | Steps forward one event. Returns a promise that resolves once it's shown. |
//! | `advance(seconds)` | Fast-forwards by that much simulated time. Returns a promise that resolves once it's shown. |
//! | `stepBack()` | Steps back one event. Returns a promise that resolves once it's shown. |
//! | `seek(seconds)` | Goes to that simulated time, or to the end of a shorter history. Returns a promise. |
//! | `seekMark(next)` | Goes to the next notable event, or the previous one if `next` is `false`. Returns a promise. |
//! | `undo()`, `redo()` | Undoes or redoes the last command. Returns a promise. |
//! | `speed(factor)` | Sets the speed to 1/16, ¼, ½, 1, 4, 16, or 64. Any other value throws. |
//! | `autoTempo(on)` | Sets whether playback speeds up while nothing happens and slows down before important events. |
//! | `command(line, anew)` | Runs a script command. Returns a promise of its output, or of an error with the column. |
//! | `openBranch(name)` | Goes to another branch. Returns a promise. An unknown name throws. |
//! | `save()` | Saves the session. Returns a promise of whether it's stored in the browser. |
//! | `restart(script, seed)` | Starts a new session. The defaults are the first scenario and a random seed. |
//! | `on(event, listener)` | Calls `listener` on `"opened"`, `"advanced"`, or `"notice"`. Returns nothing. |
//!
//! - `command`: As in the terminal, time passes until a Kafka tool exits, even if playback is paused. Opening another
//!   session rejects the promise. In the past, the command is rejected unless `anew` is true, which starts a branch and
//!   continues there.
//! - `openBranch` goes to the same time in that branch, or to its end if that comes first.
//! - `restart`: An invalid script shows a notice, and the current session continues.
//!
//! If a session is still opening, such as right after `restart`, the time controls (`step` through `redo` in the table)
//! wait until it's open. Await their promises: a call to `play`, `pause`, `command`, `save`, or `restart` ends the
//! wait.
//!
//! `state()` returns `{ time, end, played, playing, speed, autoTempo, seed, steps, events, traceHash, marks, inFlight,
//! branch, branches, scene }`:
//!
//! - `time` is the simulated time in seconds, and `end` is where the history ends.
//! - `played` is how many real seconds playback has run.
//! - `marks` is the number of notable events in the history, and `inFlight` is the number of messages in flight.
//! - `seed` and `traceHash` are strings.
//! - `branch` is the name of the open branch, and `branches` is a list of `{ name, parent, from, end }`.
//! - `scene` has the lists `brokers`, `controllers`, `topics`, `partitions`, `producers`, `consumers`, `groups`, and
//!   `laws`.
//!
//! The items in `scene` have these fields:
//!
//! - Broker: `{ id, rack, process, fenced, leads }`. `process` is `running`, `paused`, `down`, or `stopped`.
//! - Controller: `{ id, process, role, active, epoch }`.
//! - Partition: `{ name, leader, leaderEpoch, highWatermark, logEndOffset, logStartOffset, replicas, isr, elr }`.
//! - Consumer: `{ name, delivered, group, assigned }`.
//! - Group: `{ name, state, coordinator, generation, members, committed: [{ partition, offset }], lag }`. `state` uses
//!   Kafka's names, and is `Unknown` while no broker has the group loaded.

use crate::base::{SimTime, TopicPartition};
use crate::session::{Event, Session};
use js_sys::{Error, Function, Object, Promise, Reflect};
use serde::Serialize;
use std::cell::RefCell;
use std::rc::Rc;
use std::sync::Arc;
use terrarium_model::compare::BranchView;
use terrarium_model::playback::{Goal, Player, Speed};
use terrarium_model::scene::{ConsumerView, GroupView, ProducerView, Scene};
use terrarium_model::stage::process_word;
use wasm_bindgen::prelude::*;

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct State {
    time: f64,
    end: f64,
    played: f64,
    playing: bool,
    speed: f64,
    auto_tempo: bool,
    marks: usize,
    in_flight: usize,
    seed: String,
    steps: u64,
    events: u64,
    trace_hash: String,
    branch: Option<String>,
    branches: Vec<BranchState>,
    scene: SceneState,
}

#[derive(Serialize)]
struct BranchState {
    name: String,
    parent: Option<String>,
    from: f64,
    end: f64,
}

#[derive(Serialize)]
struct SceneState {
    brokers: Vec<BrokerState>,
    controllers: Vec<ControllerState>,
    topics: Vec<String>,
    partitions: Vec<PartitionState>,
    producers: Vec<ProducerState>,
    consumers: Vec<ConsumerState>,
    groups: Vec<GroupInfo>,
    laws: Vec<GuaranteeState>,
}

#[derive(Serialize)]
struct BrokerState {
    id: i32,
    rack: Option<String>,
    process: &'static str,
    fenced: bool,
    leads: u32,
}

#[derive(Serialize)]
struct ControllerState {
    id: i32,
    process: &'static str,
    role: String,
    active: bool,
    epoch: i32,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct PartitionState {
    name: String,
    leader: Option<i32>,
    leader_epoch: i32,
    high_watermark: i64,
    log_end_offset: i64,
    log_start_offset: i64,
    replicas: Vec<i32>,
    isr: Vec<i32>,
    elr: Vec<i32>,
}

#[derive(Serialize)]
struct ProducerState {
    name: String,
    acks: &'static str,
    acked: u64,
    pending: u64,
    failed: u64,
}

#[derive(Serialize)]
struct ConsumerState {
    name: String,
    delivered: u64,
    group: Option<String>,
    assigned: Vec<String>,
}

#[derive(Serialize)]
struct GroupInfo {
    name: String,
    state: &'static str,
    coordinator: Option<i32>,
    generation: i32,
    members: Vec<String>,
    committed: Vec<CommittedState>,
    lag: i64,
}

#[derive(Serialize)]
struct CommittedState {
    partition: String,
    offset: i64,
}

#[derive(Serialize)]
struct GuaranteeState {
    name: String,
    holds: bool,
}

fn state(session: &Session, player: &Player) -> State {
    let position = player.position();
    let list = session.branches();
    let name = |id| list.get(id).map(|branch| branch.name.clone());
    let branch = |BranchView { branch, end }: &BranchView| BranchState {
        name: branch.name.clone(),
        parent: branch.fork.as_ref().and_then(|fork| name(fork.parent)),
        from: branch.fork.as_ref().map_or(0.0, |fork| fork.at.0 as f64 / 1e6),
        end: end.0 as f64 / 1e6,
    };
    State {
        time: player.now() / 1e6,
        end: player.end() / 1e6,
        played: player.played_ms() / 1e3,
        playing: player.playing(),
        speed: player.speed().factor(),
        auto_tempo: player.auto_tempo(),
        marks: player.timeline().marks().len(),
        in_flight: player.flights().len(),
        seed: session.seed().to_string(),
        steps: position.steps,
        events: position.events,
        trace_hash: format!("{:016x}", position.hash),
        branch: name(list.open),
        branches: list.all.iter().map(branch).collect(),
        scene: scene_state(player.scene()),
    }
}

fn scene_state(scene: &Scene) -> SceneState {
    let producer = |(name, p): (&Arc<str>, &ProducerView)| ProducerState {
        name: name.to_string(),
        acks: p.acks_label(),
        acked: p.acked,
        pending: p.pending,
        failed: p.failed,
    };
    let consumer = |(name, c): (&Arc<str>, &ConsumerView)| ConsumerState {
        name: name.to_string(),
        delivered: c.delivered,
        group: c.group.as_deref().map(Into::into),
        assigned: c.assigned.iter().map(TopicPartition::to_string).collect(),
    };
    SceneState {
        brokers: scene.brokers.keys().map(|id| broker_state(scene, *id)).collect(),
        controllers: scene.controllers.keys().map(|id| controller_state(scene, *id)).collect(),
        topics: scene.topics.keys().map(|t| t.to_string()).collect(),
        partitions: scene.partitions.keys().map(|tp| partition_state(scene, tp)).collect(),
        producers: scene.producers.iter().map(producer).collect(),
        consumers: scene.consumers.iter().map(consumer).collect(),
        groups: scene.groups.iter().map(|(id, view)| group_info(scene, id, view)).collect(),
        laws: scene.laws.iter().map(|l| GuaranteeState { name: l.name.clone(), holds: l.holds }).collect(),
    }
}

fn group_info(scene: &Scene, id: &str, view: &GroupView) -> GroupInfo {
    let committed =
        |(tp, offset): &(TopicPartition, i64)| CommittedState { partition: tp.to_string(), offset: *offset };
    GroupInfo {
        name: id.to_owned(),
        state: view.state.name(),
        coordinator: view.coordinator,
        generation: view.generation,
        members: view.members.iter().map(|member| member.client.to_string()).collect(),
        committed: view.committed.iter().map(committed).collect(),
        lag: scene.group_lag(view),
    }
}

fn broker_state(scene: &Scene, id: i32) -> BrokerState {
    let view = &scene.brokers[&id];
    BrokerState {
        id,
        rack: view.rack.as_deref().map(str::to_owned),
        process: process_word(scene.broker_process(id)).unwrap_or("running"),
        fenced: view.fenced,
        leads: view.leads,
    }
}

fn controller_state(scene: &Scene, id: i32) -> ControllerState {
    let view = &scene.controllers[&id];
    ControllerState {
        id,
        process: process_word(scene.controller_process(id)).unwrap_or("running"),
        role: view.role.to_string(),
        active: scene.quorum_of(id).active == Some(id),
        epoch: view.epoch,
    }
}

fn partition_state(scene: &Scene, tp: &TopicPartition) -> PartitionState {
    let view = &scene.partitions[tp];
    let replica = scene.foremost_replica(tp).cloned().unwrap_or_default();
    PartitionState {
        name: tp.to_string(),
        leader: view.leader,
        leader_epoch: view.leader_epoch,
        high_watermark: replica.hw,
        log_end_offset: scene.log_end_offset(tp),
        log_start_offset: replica.start,
        replicas: view.replicas.clone(),
        isr: view.isr.clone(),
        elr: view.elr.clone(),
    }
}

thread_local! {
    /// The sessions that the API can control, each with its layer.
    static SESSIONS: RefCell<Vec<(u8, Rc<Session>)>> = const { RefCell::new(Vec::new()) };
    /// Each event's name and listener.
    static LISTENERS: RefCell<Vec<(String, Function)>> = const { RefCell::new(Vec::new()) };
}

/// The session that the API controls.
fn current_session() -> Rc<Session> {
    SESSIONS
        .with_borrow(|all| all.iter().max_by_key(|(layer, _)| *layer).map(|(_, session)| session.clone()))
        .expect("the sandbox's session is never unregistered")
}

/// Like [`current_session`], but first runs any time controls that are waiting, so that calls stay in order.
fn flushed_session() -> Rc<Session> {
    let session = current_session();
    session.flush_deferred_controls();
    session
}

/// Makes the API control a session while none has a higher `layer`. The first call installs `window.terrarium`.
pub(crate) fn register(session: &Rc<Session>, layer: u8) {
    if SESSIONS.with_borrow(Vec::is_empty) {
        install();
    }
    SESSIONS.with_borrow_mut(|all| all.push((layer, session.clone())));
    let source = Rc::downgrade(session);
    session.listen(move |event| {
        if source.as_ptr() == Rc::as_ptr(&current_session()) {
            notify(event);
        }
    });
}

pub(crate) fn unregister(session: &Rc<Session>) {
    SESSIONS.with_borrow_mut(|all| all.retain(|(_, other)| other != session));
}

fn install() {
    let api = Object::new();
    add_state_function(&api);
    add_control_functions(&api);
    add_seek_functions(&api);
    add_listener_function(&api);
    set_property(&gloo::utils::window(), "terrarium", &api);
}

fn set_property(object: &JsValue, name: &str, value: &JsValue) {
    // This fails only for frozen objects, and ours aren't.
    let _ = Reflect::set(object, &name.into(), value);
}

/// Adds a function that takes no arguments.
fn add_function(api: &Object, name: &str, f: impl Fn() -> JsValue + 'static) {
    set_property(api, name, &Closure::<dyn Fn() -> JsValue>::new(f).into_js_value());
}

fn add_state_function(api: &Object) {
    add_function(api, "state", move || {
        // An API caller counts as a viewer, so the session runs even while the page is showing the course.
        current_session().set_visible(true);
        let state = current_session().with_player(|player| state(&current_session(), player));
        let serializer = serde_wasm_bindgen::Serializer::json_compatible();
        state.and_then(|s| s.serialize(&serializer).ok()).unwrap_or(JsValue::NULL)
    });
}

fn add_control_functions(api: &Object) {
    for (name, play) in [("play", true), ("pause", false)] {
        add_function(api, name, move || {
            flushed_session().set_playing(play);
            JsValue::UNDEFINED
        });
    }
    let restart = move |script: Option<String>, seed: Option<f64>| {
        flushed_session().start_new_session(script, seed.map(|seed| seed as u64))
    };
    set_property(api, "restart", &Closure::<dyn Fn(Option<String>, Option<f64>)>::new(restart).into_js_value());
    add_function(api, "step", move || run_when_open(Session::step));
    add_function(api, "save", move || {
        let id = flushed_session().save();
        promise(&current_session(), id)
    });
    let advance = move |seconds: f64| run_when_open(move |session| session.advance(seconds));
    set_property(api, "advance", &Closure::<dyn Fn(f64) -> JsValue>::new(advance).into_js_value());
    let command = move |line: String, starts_branch: JsValue| {
        promise(&current_session(), flushed_session().run_awaited(&line, starts_branch.is_truthy()))
    };
    set_property(api, "command", &Closure::<dyn Fn(String, JsValue) -> JsValue>::new(command).into_js_value());
    let speed = move |factor: f64| match Speed::of(factor) {
        Some(speed) => current_session().set_speed(speed),
        None => {
            wasm_bindgen::throw_val(Error::new("invalid speed: expected 0.0625, 0.25, 0.5, 1, 4, 16, or 64").into())
        }
    };
    set_property(api, "speed", &Closure::<dyn Fn(f64)>::new(speed).into_js_value());
}

/// Adds the functions that move through time.
fn add_seek_functions(api: &Object) {
    add_function(api, "stepBack", move || run_when_open(Session::step_back));
    for (name, goal) in [("undo", Goal::Undo), ("redo", Goal::Redo)] {
        add_function(api, name, move || run_when_open(move |session| session.seek(goal)));
    }
    let seek = move |seconds: f64| {
        run_when_open(move |session| session.seek(Goal::Time(SimTime((seconds.max(0.0) * 1e6) as u64))))
    };
    set_property(api, "seek", &Closure::<dyn Fn(f64) -> JsValue>::new(seek).into_js_value());
    set_property(
        api,
        "openBranch",
        &Closure::<dyn Fn(String) -> Result<JsValue, JsValue>>::new(open_branch).into_js_value(),
    );
    let mark = move |next: JsValue| run_when_open(move |session| session.seek_mark(next != JsValue::FALSE));
    set_property(api, "seekMark", &Closure::<dyn Fn(JsValue) -> JsValue>::new(mark).into_js_value());
    let tempo = move |on: bool| current_session().set_auto_tempo(on);
    set_property(api, "autoTempo", &Closure::<dyn Fn(bool)>::new(tempo).into_js_value());
}

/// A session that's still opening has no branches yet, so then an unknown name rejects the promise instead of throwing.
fn open_branch(name: String) -> Result<JsValue, JsValue> {
    let error = Error::new(&format!("unknown branch `{name}`"));
    let find =
        move |session: &Session| session.branches().all.iter().find(|it| it.branch.name == name).map(|it| it.branch.id);
    if !current_session().is_opening() && find(&current_session()).is_none() {
        return Err(error.into());
    }

    let mut reject = None;
    let failure = Promise::new(&mut |_, callback| reject = Some(callback));
    let success = run_when_open(move |session| match (find(session), &reject) {
        (Some(id), _) => session.seek(Goal::Branch(id)),
        // A promise's reject function doesn't throw.
        (None, reject) => drop(reject.as_ref().map(|reject| reject.call1(&JsValue::NULL, &error))),
    });
    Ok(Promise::race(&js_sys::Array::of2(&failure, &success)).into())
}

fn run_when_open(control: impl Fn(&Session) + 'static) -> JsValue {
    current_session().run_when_open(Box::new(control)).into()
}

fn promise(session: &Rc<Session>, id: u32) -> JsValue {
    Promise::new(&mut |resolve, reject| session.register_promise(id, resolve, reject)).into()
}

fn add_listener_function(api: &Object) {
    let on = |name: String, listener: Function| LISTENERS.with_borrow_mut(|all| all.push((name, listener)));
    set_property(api, "on", &Closure::<dyn Fn(String, Function)>::new(on).into_js_value());
}

fn notify(event: &Event) {
    let (name, value) = match event {
        Event::Opened => ("opened", JsValue::UNDEFINED),
        Event::Advanced => ("advanced", JsValue::UNDEFINED),
        Event::Notice(notice) => ("notice", crate::widgets::notices::notice_text(notice).into()),
        Event::Changed | Event::Branched(_) | Event::RerunFinished(_) => return,
        Event::Crashed | Event::Download(..) | Event::Recorded(_) => return,
    };
    for (_, listener) in LISTENERS.with_borrow(Vec::clone).iter().filter(|(wanted, _)| wanted == name) {
        // Ignore exceptions from the caller's listener.
        let _ = listener.call1(&JsValue::NULL, &value);
    }
}
