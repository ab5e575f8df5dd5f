//! The presentation view of one side of a comparison.

use super::Hall;
use terrarium_model::compare::{PairPlayer, shared_producer};
use terrarium_model::playback::Player;
use terrarium_model::presentation::Subject;

impl Hall {
    /// Returns one side's presentation view, or `None` if the whole cluster is shown. Both sides get the same
    /// producers, and the same consumers of a topic. `still` leaves out the messages in flight.
    pub(crate) fn of_side(pair: &PairPlayer, side: usize, still: bool) -> Option<Hall> {
        let subject = pair.comparison.subject.as_ref()?;
        let draw = |player: &Player| {
            let flights = if still { &[] } else { player.flights() };
            Hall::new(subject, player.scene(), player.waits(), flights, player.now())
        };
        let player = &pair.players()[side];
        let mut hall = draw(player);
        match subject {
            Subject::Partition(tp) => {
                hall.show_stragglers(tp, player.scene(), player.now());
                if let Some(name) = shared_producer(pair, tp) {
                    hall.show_producer(name, player.scene());
                }
            }
            Subject::Topic(_) => hall.add_clients_of(&draw(&pair.players()[1 - side])),
            // Which consumers are in a group is part of the result.
            Subject::Group(_) => {}
        }
        Some(hall)
    }
}
