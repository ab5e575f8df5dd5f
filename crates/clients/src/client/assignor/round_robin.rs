//! The round-robin assignor, which deals out the partitions of all topics to the members in turn.
//!
//! A member that doesn't subscribe to a partition's topic loses its turn, so unequal subscriptions can produce a very
//! uneven assignment. Racks are ignored.

use super::layout::Layout;

/// Returns each member's slots.
pub(super) fn assign(layout: &Layout<'_>) -> Vec<Vec<usize>> {
    let order = layout.sorted_members();
    let is_subscribed = subscription_table(layout);
    let mut assignment = vec![Vec::new(); layout.members.len()];
    let mut turns = order.iter().cycle();
    for (topic_index, topic) in layout.topics.iter().enumerate() {
        for slot in topic.slots() {
            let member = turns.find(|member| is_subscribed[layout.topic_list_index(**member)][topic_index]);
            assignment[*member.expect("every topic in the layout has a subscriber")].push(slot);
        }
    }
    assignment
}

/// Builds a table of which topics each subscription list contains.
fn subscription_table(layout: &Layout<'_>) -> Vec<Vec<bool>> {
    let mut table = Vec::new();
    for member in 0..layout.members.len() {
        let list = layout.topic_list_index(member);
        if list == table.len() {
            let mut row = vec![false; layout.topics.len()];
            for topic in layout.subscribed(member).iter() {
                row[*topic] = true;
            }
            table.push(row);
        }
    }
    table
}
