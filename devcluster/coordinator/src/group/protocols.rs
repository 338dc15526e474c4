//! Protocols that several members have in common.

use std::collections::{BTreeMap, BTreeSet};

/// Returns the candidates that are among the protocol names of each member. Each name is read once.
pub(crate) fn common_protocols<'a, 'b>(
    candidates: impl IntoIterator<Item = &'a str>,
    members: impl IntoIterator<Item = impl IntoIterator<Item = &'b str>>,
) -> BTreeSet<&'a str> {
    let mut supporters = BTreeMap::new();
    supporters.extend(candidates.into_iter().map(|name| (name, 0_usize)));

    let mut earlier_members = 0;
    for names in members {
        for name in names {
            // The comparison also ignores a name that a member repeats.
            if let Some(count) = supporters.get_mut(name).filter(|count| **count == earlier_members) {
                *count += 1;
            }
        }
        earlier_members += 1;
    }
    supporters.into_iter().filter(|(_, count)| *count == earlier_members).map(|(name, _)| name).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn common(members: &[&[&str]]) -> Vec<&'static str> {
        let members = members.iter().map(|names| names.iter().copied());
        common_protocols(["range", "sticky"], members).into_iter().collect()
    }

    #[test]
    fn protocol_is_common_only_if_every_member_has_it() {
        assert_eq!(common(&[]), ["range", "sticky"]);
        assert_eq!(common(&[&["sticky", "range"], &["other", "sticky"]]), ["sticky"]);
        assert!(common(&[&["range"], &["sticky"]]).is_empty());
    }

    #[test]
    fn repeated_name_does_not_count_for_another_member() {
        assert!(common(&[&["range", "range"], &["other"]]).is_empty());
        assert!(common(&[&["other"], &["range", "range"]]).is_empty());
    }
}
