//! The messages that the root component routes to the parts of the page.

use super::embedding::EmbedRequest;
use super::panels::Panel;
use super::preferences::Preference;
use crate::course::lesson::LearnerAction;
use crate::course::maker::MakerAction;
use crate::course::own::OwnLessonAction;
use crate::course::playlist::CodeAction;
use crate::experiments::ExperimentAction;
use crate::present::notes::line::NotesMessage;
use crate::session::actions::PlaybackAction;
use crate::widgets::dialog;
use crate::widgets::dialog::script::Source;
use crate::widgets::stage::choice::SelectAction;
use crate::widgets::stage::export::Export;
use crate::widgets::stage::suggestions::Suggestion;
use crate::widgets::stage::zoom::Zoom;
use crate::widgets::terminal::TerminalAction;
use crate::widgets::terms::CardAction;
use std::sync::Arc;
use terrarium_course::ExamKind;
use terrarium_model::address::{Address, Dialog, Tab, View};
use terrarium_model::forms::Addition;
use terrarium_model::link::{Question, ToWorker};
use terrarium_model::scenarios::Scenario;

/// Each stateful part has its own message type.
pub(crate) enum Msg {
    /// Something on screen has changed.
    Refresh,
    /// Another session has opened.
    Opened,
    /// The worker failed, and the pending requests will get no response.
    Crashed,
    /// Set the saved session aside, and start a new one.
    StartOver,
    /// The window was resized, or the layout changed.
    Resized,
    /// The browser moved to another history entry.
    Moved,
    /// The URL's fragment changed.
    Linked,
    /// A playback action.
    Time(PlaybackAction),
    /// A selection, or a tool applied to it.
    Choose(SelectAction),
    /// A terminal action.
    Typing(TerminalAction),
    /// A change to a preference, such as the theme.
    Preference(Preference),
    /// Open a dialog, or close it if it's already open.
    Open(Dialog),
    /// Go to a sub-step of a dialog.
    Step(dialog::Step),
    Close,
    /// Dismiss whatever is on top: a menu, a tool, a dialog, or the presentation.
    Leave,
    /// Open or close a glossary card.
    Explain(CardAction),
    /// Open or close a panel.
    Panel(Panel, bool),
    /// Try a suggestion.
    Suggest(Suggestion),
    /// Save the stage as an image or a video.
    Export(Export),
    /// Show a tab.
    Tab(Tab),
    /// Show the tab with this number.
    TabNumber(usize),
    /// Show a group in the Groups tab.
    Group(Arc<str>),
    /// Expand or shrink the panel below the stage.
    Tall(bool),
    /// Show another view.
    Go(View),
    /// Follow a link within the page.
    Visit(Box<Address>),
    /// Open the failover lesson at its run.
    FindOutWhy,
    /// Start another attempt at an assessment.
    Retake(ExamKind),
    /// A learner's action in a lesson.
    Learn(LearnerAction),
    /// An action in the lesson maker.
    Make(MakerAction),
    /// An action on the user's own lessons.
    Own(OwnLessonAction),
    /// Start or exit presenter mode.
    Present,
    /// Blank or unblank the presentation.
    Blank,
    /// Open the speaker notes in another window.
    Notes,
    /// A message from the speaker notes window.
    Noted(NotesMessage),
    /// Mute or unmute screen reader announcements.
    Mute,
    Zoom(Zoom),
    /// Add a broker, topic, client, or group.
    Add(Addition),
    /// Run a script command.
    Do(String),
    /// Send a query to the worker.
    Ask(Question),
    /// A what-if has finished running.
    Branched,
    /// Start a new session with this scenario.
    Begin(&'static Scenario),
    /// Send the worker a request about saved sessions.
    Saves(ToWorker),
    /// Import a save file.
    Read(gloo::file::File),
    /// Open a script as a new session, or show what is wrong with it.
    Script(Source),
    /// Offer to open pasted text if it's a valid script.
    MaybeScript(Source),
    /// Open a script that is known to be valid.
    RunScript(Source),
    /// Show a script in the dialog without opening it.
    EditScript(Source),
    /// A request from the embedding page.
    Asked(EmbedRequest),
    /// An action on the student's result code.
    Code(CodeAction),
    /// Show or hide the QR code for what's being presented.
    ShowCode,
    /// An action in the Experiments view.
    Experiment(ExperimentAction),
    /// Open the experiments with the numbers of the cluster on the stage.
    CompareRuns,
}

impl From<PlaybackAction> for Msg {
    fn from(action: PlaybackAction) -> Self {
        Self::Time(action)
    }
}

impl From<SelectAction> for Msg {
    fn from(action: SelectAction) -> Self {
        Self::Choose(action)
    }
}
