//! What members of groups are called.
//!
//! A coordinator begins a member's id with its client's name: `c1-14a348ac-1c16-437f-aabb-fccd23c53267`. Clients that make
//! their ids themselves (KIP-1082) make a UUID in base64, from which nobody sees whose it is. The trace puts the client's
//! name before those, too.

use super::uuid_from_text;
use uuid::Uuid;

/// The lengths of a UUID, as digits with dashes and in base64.
const UUID_LENGTHS: [usize; 2] = [36, 22];

/// The name of a member in the trace.
pub fn of(client: &str, member_id: &str) -> String {
    match member_id.strip_prefix(client).is_some_and(|rest| rest.starts_with('-')) || client.is_empty() {
        true => member_id.to_owned(),
        false => format!("{client}-{member_id}"),
    }
}

/// A member's name as that of its client, or its instance id, and the UUID behind it, if there is one.
pub fn split(member: &str) -> (&str, Option<&str>) {
    for length in UUID_LENGTHS {
        let Some(at) = member.len().checked_sub(length).filter(|at| member.is_char_boundary(*at)) else { continue };
        let (client, id) = member.split_at(at);
        let uuid = if length == 22 { uuid_from_text(id).ok() } else { Uuid::parse_str(id).ok() };
        // Random ones alone, so that other words are not taken for one.
        if uuid.is_some_and(|uuid| uuid.get_version_num() == 4)
            && let Some(client) = client.strip_suffix('-').or(client.is_empty().then_some(""))
        {
            return (client, Some(id));
        }
    }
    (member, None)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_is_the_clients_and_a_uuid() {
        let classic = "c1-14a348ac-1c16-437f-aabb-fccd23c53267";
        assert_eq!((of("c1", classic), split(classic)), (classic.into(), ("c1", Some(&classic[3..]))));
        let own = "4AjxQIRkRdm5tZE18a67IQ";
        assert_eq!(of("c1", own), format!("c1-{own}"));
        assert_eq!(split(&of("c1", own)), ("c1", Some(own)));
        assert_eq!((split(own), of("", own)), (("", Some(own)), own.into()));
        for other in ["i1", "", "a-static-member-of-some-service", &"ü".repeat(40)] {
            assert_eq!(split(other), (other, None));
        }
    }
}
