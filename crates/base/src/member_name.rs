//! Names for group members.
//!
//! A coordinator starts each member ID with the client ID: `c1-14a348ac-1c16-437f-aabb-fccd23c53267`. Clients that
//! generate their own IDs (KIP-1082) use a base64 UUID, which doesn't identify the client, so the trace adds the client
//! ID as a prefix.

use super::uuid_from_text;
use uuid::Uuid;

/// The length of a UUID in hex with dashes, and in base64.
const UUID_LENGTHS: [usize; 2] = [36, 22];

/// Returns a member's name in the trace.
pub fn of(client: &str, member_id: &str) -> String {
    match member_id.strip_prefix(client).is_some_and(|rest| rest.starts_with('-')) || client.is_empty() {
        true => member_id.to_owned(),
        false => format!("{client}-{member_id}"),
    }
}

/// Splits a member's name into its client ID (or instance ID) and the trailing UUID, if any.
pub fn split(member: &str) -> (&str, Option<&str>) {
    for length in UUID_LENGTHS {
        let Some(at) = member.len().checked_sub(length).filter(|at| member.is_char_boundary(*at)) else { continue };
        let (client, id) = member.split_at(at);
        let uuid = if length == 22 { uuid_from_text(id).ok() } else { Uuid::parse_str(id).ok() };
        // Accept only random (version 4) UUIDs, so ordinary words aren't mistaken for one.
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
    fn a_member_name_is_a_client_id_and_a_uuid() {
        let classic = "c1-14a348ac-1c16-437f-aabb-fccd23c53267";
        assert_eq!((of("c1", classic), split(classic)), (classic.into(), ("c1", Some(&classic[3..]))));
        let client_generated = "4AjxQIRkRdm5tZE18a67IQ";
        assert_eq!(of("c1", client_generated), format!("c1-{client_generated}"));
        assert_eq!(split(&of("c1", client_generated)), ("c1", Some(client_generated)));
        assert_eq!(
            (split(client_generated), of("", client_generated)),
            (("", Some(client_generated)), client_generated.into())
        );
        for other in ["i1", "", "a-static-member-of-some-service", &"ü".repeat(40)] {
            assert_eq!(split(other), (other, None));
        }
    }
}
