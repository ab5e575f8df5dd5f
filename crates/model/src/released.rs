//! The released types and methods that live code has replaced. They convert their arguments, and call the live code.

mod frames;
mod moved;
mod stills;

pub(crate) use frames::refresh_details_client;
pub use frames::{PairResponse, SeekResult, with_details_client};

use crate::caption::{Caption, Captioner};
use crate::compare::PairPlayer;
use crate::inspector::{BrowsedRecord, CauseKind, SegmentView};
use crate::lesson::{Draft, DraftProblem, LessonFinding, ResolvedLesson, Slide, Step};
use crate::metrics::Gauges;
use crate::playback::{Frame, Player, ToolOutputUpdate};
use crate::scenarios::{STORY_SEED, Scenario};
use crate::scene::{
    AssignmentStatus, ConsumerView, PacketView, PartitionView, Process, ReplicaStatus, ReplicaView, Scene,
};
use crate::stage::Selection;
use crate::timeline::{TimelineDelta, TimelineLog};
use terrarium_base::syntax::Error;
use terrarium_base::{SimTime, TopicPartition};

impl Scenario {
    /// Returns the seed that its story needs, or `None` if any seed will do.
    pub fn seed(&self) -> Option<u64> {
        self.group.map(|_| STORY_SEED)
    }
}

impl PairPlayer {
    #[deprecated(note = "renamed to `handle_response`")]
    pub fn hear(&mut self, response: PairResponse) {
        self.handle_response(response)
    }

    #[deprecated(note = "renamed to `adjacent_difference`")]
    pub fn beside(&self, next: bool) -> SimTime {
        self.adjacent_difference(next)
    }
}

impl Captioner {
    /// The current caption.
    #[deprecated(note = "renamed to `caption`")]
    pub fn story(&self) -> &Caption {
        self.caption()
    }
}

impl CauseKind {
    #[deprecated(note = "renamed to `css_class`")]
    pub fn word(self) -> &'static str {
        self.css_class()
    }
}

impl BrowsedRecord {
    #[deprecated(note = "renamed to `contains_text`")]
    pub fn holds(&self, needle: &str) -> bool {
        self.contains_text(needle)
    }
}

impl SegmentView {
    #[deprecated(note = "renamed to `retention_status`")]
    pub fn fate(&self) -> String {
        self.retention_status()
    }

    #[deprecated(note = "renamed to `deletion_explanation`")]
    pub fn why(&self) -> String {
        self.deletion_explanation()
    }
}

impl Draft {
    #[deprecated(note = "renamed to `has_default_chain`")]
    pub fn has_first_chain(&self) -> bool {
        self.has_default_chain()
    }

    #[deprecated(note = "renamed to `problem_from_error`")]
    pub fn wrong(&self, error: Error, seed: Option<u64>) -> DraftProblem {
        self.problem_from_error(error, seed)
    }

    #[deprecated(note = "renamed to `problems_from_findings`")]
    pub fn found(&self, found: Vec<LessonFinding>) -> Vec<DraftProblem> {
        self.problems_from_findings(found)
    }
}

impl Step {
    #[deprecated(note = "renamed to `css_class`")]
    pub fn word(self) -> &'static str {
        self.css_class()
    }
}

impl ResolvedLesson {
    #[deprecated(note = "renamed to `correct_choice`")]
    pub fn right(&self) -> Option<usize> {
        self.correct_choice()
    }

    #[deprecated(note = "renamed to `speaker_notes`")]
    pub fn said_with(&self, slide: Slide) -> Vec<String> {
        self.speaker_notes(slide)
    }
}

impl Gauges {
    #[deprecated(note = "renamed to `observe`")]
    pub fn look(&mut self, scene: &Scene, now: f64) {
        self.observe(scene, now)
    }
}

impl Player {
    #[deprecated(note = "renamed to `load_history`")]
    pub fn recall(&mut self, recent: Frame, history: TimelineDelta) {
        self.load_history(recent, history)
    }

    #[deprecated(note = "renamed to `redo`")]
    pub fn redone(&mut self) {
        self.redo()
    }

    #[deprecated(note = "renamed to `set_pauses`")]
    pub fn let_pass(&mut self, pauses: &[(SimTime, SimTime)]) {
        self.set_pauses(pauses)
    }

    #[deprecated(note = "renamed to `set_min_rate`")]
    pub fn set_least(&mut self, seconds: f64) {
        self.set_min_rate(seconds)
    }

    #[deprecated(note = "renamed to `take_tool_output`")]
    pub fn take_said(&mut self) -> Vec<(u32, ToolOutputUpdate)> {
        self.take_tool_output()
    }

    #[deprecated(note = "renamed to `timeline`")]
    pub fn chronicle(&self) -> &TimelineLog {
        self.timeline()
    }

    #[deprecated(note = "renamed to `last_loaded_line`")]
    pub fn recalled(&self) -> u64 {
        self.last_loaded_line()
    }

    #[deprecated(note = "renamed to `layout_version`")]
    pub fn shape(&self) -> u64 {
        self.layout_version()
    }
}

impl Scene {
    #[deprecated(note = "renamed to `is_application_topic`")]
    pub fn hides(&self, topic: &str) -> bool {
        self.is_application_topic(topic)
    }

    #[deprecated(note = "renamed to `assignment_statuses`")]
    pub fn holdings(&self, consumer: &ConsumerView) -> Vec<(TopicPartition, AssignmentStatus)> {
        self.assignment_statuses(consumer)
    }

    #[deprecated(note = "renamed to `is_starting`")]
    pub fn starts(&self, broker: i32) -> bool {
        self.is_starting(broker)
    }

    #[deprecated(note = "renamed to `has_stale_leader`")]
    pub fn leads_with_old_copy(&self, tp: &TopicPartition) -> bool {
        self.has_stale_leader(tp)
    }

    #[deprecated(note = "renamed to `replica_status`")]
    pub fn standing(&self, tp: &TopicPartition, broker: i32) -> ReplicaStatus {
        self.replica_status(tp, broker)
    }

    #[deprecated(note = "renamed to `max_connected_zookeepers`")]
    pub fn zookeepers_together(&self) -> usize {
        self.max_connected_zookeepers()
    }
}

impl PartitionView {
    #[deprecated(note = "renamed to `replication_factor`")]
    pub fn copies(&self) -> usize {
        self.replication_factor()
    }

    #[deprecated(note = "renamed to `replica_status`")]
    pub fn standing(
        &self,
        broker: i32,
        process: Process,
        replica: Option<&ReplicaView>,
        leader_leo: Option<i64>,
    ) -> ReplicaStatus {
        self.replica_status(broker, process, replica, leader_leo)
    }
}

impl PacketView {
    #[deprecated(note = "renamed to `first_partition`")]
    pub fn about(&self) -> Option<&TopicPartition> {
        self.first_partition()
    }

    #[deprecated(note = "renamed to `is_record_traffic`")]
    pub fn is_of_records(&self) -> bool {
        self.is_record_traffic()
    }

    #[deprecated(note = "renamed to `is_group_traffic`")]
    pub fn is_of_group(&self) -> bool {
        self.is_group_traffic()
    }

    #[deprecated(note = "renamed to `is_rejection`")]
    pub fn is_refusal(&self) -> bool {
        self.is_rejection()
    }
}

impl Selection {
    #[deprecated(note = "renamed to `exists`")]
    pub fn is_there(&self, scene: &Scene, flights: &[PacketView]) -> bool {
        self.exists(scene, flights)
    }
}

impl TimelineLog {
    #[deprecated(note = "renamed to `apply`")]
    pub fn hear(&mut self, delta: TimelineDelta) {
        self.apply(delta)
    }
}
