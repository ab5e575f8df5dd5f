//! What can happen to a cluster on screen. Buttons and keys send the same actions.

use super::open_request::OpenRequest;
use crate::session::actions::PlaybackAction;
use crate::widgets::dialog;
use crate::widgets::episodes::EpisodeAction;
use crate::widgets::stage::export::ExportAction;
use crate::widgets::stage::selection::SelectAction;
use crate::widgets::stage::suggestions::Suggestion;
use crate::widgets::stage::zoom::Zoom;
use crate::widgets::terminal::TerminalAction;
use std::sync::Arc;
use terrarium_model::forms::Addition;
use terrarium_model::link::{Instruction, Question};
use terrarium_model::route::{Dialog, Tab};
use yew::Callback;

pub(crate) enum Action {
    /// Something on screen has changed.
    Refresh,
    /// Another session has opened.
    Opened,
    /// The worker failed, and the pending requests will get no response.
    Crashed,
    /// A what-if has finished. These are the branches to compare.
    Branched([u32; 2]),
    /// The session's commands, as a lesson's source.
    Recorded(String),
    /// Set the saved session aside, and start a new one.
    StartOver,
    Playback(PlaybackAction),
    /// Play (`true`) or pause.
    Play(bool),
    /// A selection, or a tool applied to it.
    Select(SelectAction),
    Terminal(TerminalAction),
    /// Open a dialog, or close it if it's already open.
    Open(Dialog),
    /// Go to a sub-step of a dialog.
    Step(dialog::Step),
    Close,
    /// Dismiss whatever is on top: a menu, a tool, a dialog, the detour, or the presentation.
    Dismiss,
    Episode(EpisodeAction),
    /// Make the step buttons move by single events (`true`), or by notable ones.
    StepEveryEvent(bool),
    /// Add a chart to the Charts tab, or remove it.
    ToggleChart(crate::base::reports::Series),
    /// Show only the open episode in the Charts tab, or the whole run.
    ZoomCharts(bool),
    Suggest(Suggestion),
    /// Save the stage as an image or a video.
    Export(ExportAction),
    Tab(Tab),
    /// Show the tab with this number.
    TabNumber(usize),
    /// Show a group in the Groups tab.
    Group(Arc<str>),
    /// Expand or shrink the drawer.
    ExpandPanel(bool),
    /// Start or exit presenter mode.
    Present,
    /// Open a copy of the cluster at this moment.
    Detour,
    /// A key that was pressed in the speaker notes.
    Clicker(String),
    /// A key that only a lesson's view can handle.
    Lesson(LessonKey),
    Zoom(Zoom),
    /// Add a broker, topic, client, or group.
    Add(Addition),
    /// Shut down the newest member of the selected group, or else of the first one.
    RemoveMember,
    RunCommand(String),
    /// Send a query to the worker.
    Query(Question),
    /// Send the worker a request about saved sessions.
    Saves(Instruction),
    /// Download the save with this storage key, or the current session if there is no key.
    ExportSave(Option<String>),
    /// Turn the session into a draft lesson.
    RecordLesson,
    /// Add a file to the saved sessions. It gets this title if it has none.
    Import {
        bytes: Vec<u8>,
        title: String,
    },
    /// Open something in the sandbox.
    Load(OpenRequest),
    /// Open the experiments with this cluster's numbers.
    CompareRuns,
}

/// What a key means in a lesson.
#[derive(Clone, Copy)]
pub(crate) enum LessonKey {
    Space,
    /// The next (`true`) or previous slide.
    TurnSlide(bool),
    Replay,
    Hands,
    /// An answer, by its position on screen.
    Answer(usize),
}

impl Action {
    /// Whether the action changes the cluster, or opens a way to change it.
    pub(super) fn is_intervention(&self) -> bool {
        matches!(
            self,
            Self::Add(_)
                | Self::RemoveMember
                | Self::RunCommand(_)
                | Self::Select(SelectAction::Tool(_) | SelectAction::Adjust(_))
                | Self::Terminal(TerminalAction::Open)
                | Self::Suggest(Suggestion::AddConsumer | Suggestion::CrashLeader)
        )
    }
}

impl From<PlaybackAction> for Action {
    fn from(action: PlaybackAction) -> Self {
        Self::Playback(action)
    }
}

impl From<SelectAction> for Action {
    fn from(action: SelectAction) -> Self {
        Self::Select(action)
    }
}

impl From<EpisodeAction> for Action {
    fn from(action: EpisodeAction) -> Self {
        Self::Episode(action)
    }
}

impl From<OpenRequest> for Action {
    fn from(opening: OpenRequest) -> Self {
        Self::Load(opening)
    }
}

/// Sends actions to the view that owns a cluster. It's like Yew's `Scope`, without the view's type.
#[derive(Clone)]
pub(crate) struct Sender(pub(super) Callback<Action>);

impl Sender {
    pub(crate) fn send_message(&self, action: impl Into<Action>) {
        self.0.emit(action.into());
    }

    pub(crate) fn callback<E, A: Into<Action>>(&self, action: impl Fn(E) -> A + 'static) -> Callback<E> {
        self.0.reform(move |event| action(event).into())
    }

    /// Like [`Self::callback`], for any number of actions.
    pub(crate) fn batch_callback<E, A>(&self, actions: impl Fn(E) -> A + 'static) -> Callback<E>
    where
        A: IntoIterator<Item = Action>,
    {
        let send = self.0.clone();
        Callback::from(move |event| {
            for action in actions(event) {
                send.emit(action);
            }
        })
    }
}
