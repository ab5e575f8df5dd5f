//! Observes a simulation at intervals rather than after every step, for the gateway's live view.

use super::{Observer, Touched, touch};
use crate::base::reports::Situation;
use crate::machine::{Fact, SharePartitionEvent};
use crate::sim::{TraceEvent, TraceKind, World};
use terrarium_model::scene::{Delta, Scene};
use terrarium_model::timeline::{Line, Weight};

/// Beyond this many events per sample, facts about individual batches only mark their partitions as changed. The scene's
/// numbers stay right, but records no longer slide into place.
const MAX_DETAILED_EVENTS: usize = 300;

/// An observer that does little work per event, and whose memory doesn't grow with the length of the run.
pub struct Sampler {
    observer: Observer,
    events: Vec<TraceEvent>,
    touched: Touched,
}

impl Default for Sampler {
    fn default() -> Self {
        let mut observer = Observer::default();
        observer.digest.is_sampled = true;
        Self { observer, events: Vec::new(), touched: Touched::default() }
    }
}

impl Sampler {
    /// Takes in events. It must receive all of them, from the start of the trace.
    pub fn on_events(&mut self, events: &[TraceEvent]) {
        for event in events {
            self.observer.digest.on_traffic(event);
            match &event.kind {
                TraceKind::Fact(fact) if self.events.len() >= MAX_DETAILED_EVENTS && is_per_batch(fact) => {
                    touch(fact, &mut self.touched)
                }
                TraceKind::Fact(_) | TraceKind::Started { .. } | TraceKind::Exited | TraceKind::Commanded { .. } => {
                    self.events.push(event.clone());
                }
                _ => {}
            }
        }
    }

    /// Brings the scene up to date. Returns the changes, and the notable lines for the event log.
    pub fn sample(&mut self, world: &World) -> (Delta, Vec<Line>) {
        // Without the messages, there's no telling which servers did something.
        let mut touched =
            Touched { groups: true, zookeeper: world.spec().has_zookeeper(), ..std::mem::take(&mut self.touched) };
        touched.hosts.extend(world.servers().map(|(host, _)| host).chain(world.application_hosts()));
        let mut frame = self.observer.frame_touching(world, &std::mem::take(&mut self.events), touched).base;
        frame.lines.retain(|line| line.weight > Weight::Routine);
        (frame.delta, frame.lines)
    }

    /// Returns what was going wrong at the last sample.
    pub fn situation(&self) -> &Situation {
        &self.observer.situation
    }

    /// Returns the scene as of the last sample.
    pub fn scene(&self) -> &Scene {
        self.observer.stage_scene()
    }
}

fn is_per_batch(fact: &Fact) -> bool {
    matches!(
        fact,
        Fact::Appended { .. }
            | Fact::Replicated { .. }
            | Fact::HighWatermark { .. }
            | Fact::Rewritten { .. }
            | Fact::Acknowledged { .. }
            | Fact::Polled { .. }
            | Fact::Processed { .. }
            | Fact::OffsetsCommitted { .. }
            | Fact::CommitAcknowledged { .. }
            | Fact::SharePartition {
                event: SharePartitionEvent::Records { .. } | SharePartitionEvent::StartMoved { .. },
                ..
            }
    )
}
