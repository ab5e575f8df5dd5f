//! Parses a rack map, such as `a=1,4,7 b=2,5,8`.

use super::super::parse_non_negative;
use super::MAX_BROKERS;

/// Each rack's name and brokers, in the order that they were given.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Racks(pub(super) Vec<(String, Vec<i32>)>);

impl Racks {
    /// Parses racks. Spaces, commas, and semicolons all separate, and `:` works like `=`.
    ///
    /// # Errors
    /// Fails if the text is invalid, or puts a broker in two racks.
    pub fn parse(text: &str) -> Result<Self, String> {
        let invalid =
            |found: &str| format!("invalid racks at `{found}`: expected names and broker IDs, such as a=1,4 b=2,5");
        let spaced = text.replace(['=', ':'], " = ").replace([',', ';'], " ");
        let mut words = spaced.split_whitespace().peekable();
        let (mut racks, mut current, mut count) = (Self::default(), None, 0);
        while let Some(word) = words.next() {
            if words.next_if_eq(&"=").is_some() {
                let is_name = word.starts_with(|c: char| c.is_ascii_alphanumeric())
                    && word.chars().all(|c| c.is_ascii_alphanumeric() || "._-".contains(c));
                if !is_name || words.peek().is_none_or(|next| parse_non_negative(next).is_none()) {
                    return Err(invalid(word));
                }
                current = Some(word);
                continue;
            }
            let (name, id) = current.zip(parse_non_negative(word)).ok_or_else(|| invalid(word))?;
            match (racks.rack_of(id), racks.0.iter().position(|(known, _)| known == name)) {
                (Some(other), _) if other != name => {
                    return Err(format!("cannot put broker {id} in both rack {other} and rack {name}"));
                }
                (Some(_), _) => {}
                (None, Some(index)) => racks.0[index].1.push(id),
                (None, None) => racks.0.push((name.into(), vec![id])),
            }
            count += 1;
            if count > MAX_BROKERS {
                return Err(format!("cannot read racks with more than {MAX_BROKERS} brokers"));
            }
        }
        Ok(racks)
    }

    pub(in crate::import) fn rack_of(&self, broker: i32) -> Option<&str> {
        self.0.iter().find(|(_, brokers)| brokers.contains(&broker)).map(|(name, _)| name.as_str())
    }

    pub(in crate::import) fn brokers(&self) -> impl Iterator<Item = i32> {
        self.0.iter().flat_map(|(_, brokers)| brokers).copied()
    }
}
