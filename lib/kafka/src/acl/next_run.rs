//! Extends learned accesses to the ACLs that the next run of the same applications needs.
//!
//! One run cannot show which names change, so these are guesses. Each of them is returned for the user to review.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use super::learn::minimized;
use super::types::{ALL, Acl, AclOperation, PatternType, ResourceType};

/// Minimum length of a decimal number that is taken to be random or a timestamp.
const GENERATED_DECIMAL_DIGITS: usize = 5;
/// Minimum length of a hexadecimal number that is taken to be random. The first part of a UUID has this length.
const GENERATED_HEX_DIGITS: usize = 8;
const UUID_LENGTH: usize = 36;

/// ACLs for the next run, with the guesses that led to them.
#[derive(Debug, Default)]
pub struct NextRun {
    /// ACLs, of which none implies another.
    pub acls: Vec<Acl>,
    /// Names that were replaced by their prefix.
    pub widened: Vec<SimilarNames>,
    /// Names that may change from run to run, but have literal ACLs.
    pub kept: Vec<SimilarNames>,
    /// ACLs for operations that were not seen, and that Kafka Streams needs later.
    pub added: Vec<Acl>,
}

/// Names that one principal has used, and that start alike.
#[derive(Debug, PartialEq, Eq)]
pub struct SimilarNames {
    /// Principal, such as `User:billing`.
    pub principal: String,
    /// Type of the resources.
    pub resource_type: ResourceType,
    /// Text before the part that changes. It can be empty.
    pub prefix: String,
    /// Names that were used.
    pub names: BTreeSet<String>,
}

/// Part of a name that may change.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Variable {
    /// UUID, random number or timestamp.
    Generated,
    /// Numbers after a separator at the end, as in `pay-tx-0`.
    Counter,
    /// Number at the end of the last word, as in `tx0` or `v2`.
    AttachedNumber,
}

/// Properties of the names that differ only in their variable part.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Family<'a> {
    principal: &'a str,
    resource_type: ResourceType,
    prefix: &'a str,
    variable: Variable,
    suffix: &'a str,
}

/// Names of a family that were used.
#[derive(Debug, Default)]
struct Members<'a> {
    names: BTreeSet<&'a str>,
    is_created: bool,
}

/// Names by principal, resource type and prefix.
type NamesByPrefix<'a> = BTreeMap<(&'a str, ResourceType, &'a str), BTreeSet<&'a str>>;

/// Returns the ACLs that the next run of the same applications needs: changing names become prefixes, and Kafka Streams
/// may restore and purge its internal topics.
pub fn for_next_run(accesses: Vec<Acl>) -> NextRun {
    let (widened, kept) = sort_names(&accesses);
    let widen = |access: &Acl| {
        let is_widened = |family: &Family<'_>| {
            let names = widened.get(&(family.principal, family.resource_type, family.prefix));
            names.is_some_and(|names| names.contains(access.resource_name.as_str()))
        };
        match Family::of(access).filter(is_widened).map(|family| family.prefix) {
            None => access.clone(),
            Some("") => Acl { resource_name: ALL.to_owned(), ..access.clone() },
            Some(prefix) => {
                Acl { resource_name: prefix.to_owned(), pattern: PatternType::Prefixed, ..access.clone() }
            }
        }
    };
    let used: BTreeSet<Acl> = accesses.iter().map(widen).collect();
    let later = accesses
        .iter()
        .filter_map(|access| Some(Acl { operation: later_operation(access)?, ..widen(access) }));
    let acls = minimized(used.iter().cloned().chain(later).collect());
    let added = acls.iter().filter(|acl| !used.contains(acl)).cloned().collect();
    NextRun { acls, added, widened: similar_names(&widened), kept: similar_names(&kept) }
}

/// Returns the names that become prefixes, and the other names that may change.
fn sort_names(accesses: &[Acl]) -> (NamesByPrefix<'_>, NamesByPrefix<'_>) {
    let mut families: BTreeMap<Family<'_>, Members<'_>> = BTreeMap::new();
    for access in accesses {
        let Some(family) = Family::of(access) else { continue };
        let members = families.entry(family).or_default();
        members.names.insert(&access.resource_name);
        members.is_created |= access.operation == AclOperation::Create;
    }

    let mut widened = NamesByPrefix::new();
    let mut kept = NamesByPrefix::new();
    for (family, members) in families {
        let names = if family.changes(&members) {
            &mut widened
        } else if family.variable == Variable::Generated || members.names.len() > 1 {
            &mut kept
        } else {
            continue;
        };
        names
            .entry((family.principal, family.resource_type, family.prefix))
            .or_default()
            .extend(members.names);
    }
    (widened, kept)
}

fn similar_names(by_prefix: &NamesByPrefix<'_>) -> Vec<SimilarNames> {
    let similar = by_prefix.iter().map(|((principal, resource_type, prefix), names)| SimilarNames {
        principal: (*principal).to_owned(),
        resource_type: *resource_type,
        prefix: (*prefix).to_owned(),
        names: names.iter().map(|name| (*name).to_owned()).collect(),
    });
    similar.collect()
}

impl<'a> Family<'a> {
    /// Returns the family of a name that has a variable part.
    fn of(access: &'a Acl) -> Option<Self> {
        let name = access.resource_name.as_str();
        let resource_type = access.resource_type;
        if resource_type == ResourceType::User {
            return None;
        }

        let (variable, part) = match generated_part(name) {
            Some(part) => (Variable::Generated, part),
            None => final_number(name)?,
        };
        let prefix = &name[..part.start];
        let suffix = &name[part.end..];
        Some(Self { principal: &access.principal, resource_type, prefix, variable, suffix })
    }

    /// Returns true if the next run probably uses other names of this family.
    fn changes(&self, members: &Members<'_>) -> bool {
        let are_several = members.names.len() > 1;
        match (self.resource_type, self.variable) {
            // Fixed topics contain ids of tenants and accounts, and a prefix would open the data of the others.
            (ResourceType::Topic, Variable::Generated) => are_several || members.is_created,
            // Spring and Flink count their producers from 0, and need more of them under load.
            (_, Variable::Generated) | (ResourceType::TransactionalId, Variable::Counter) => true,
            (ResourceType::TransactionalId, Variable::AttachedNumber) => {
                are_several || members.names.contains(format!("{}0", self.prefix).as_str())
            }
            _ => false,
        }
    }
}

/// Returns the operation that Kafka Streams needs on an internal topic only after a restart or a longer run.
fn later_operation(access: &Acl) -> Option<AclOperation> {
    match (access.resource_type, access.operation) {
        (ResourceType::Topic, AclOperation::Write) if access.resource_name.ends_with("-changelog") => {
            Some(AclOperation::Read)
        }
        (ResourceType::Topic, AclOperation::Read) if access.resource_name.ends_with("-repartition") => {
            Some(AclOperation::Delete)
        }
        _ => None,
    }
}

/// Returns the position of the numbers at the end of a name that does not only consist of numbers.
fn final_number(name: &str) -> Option<(Variable, Range<usize>)> {
    if !name.ends_with(|c: char| c.is_ascii_digit()) {
        return None;
    }
    let stem = name.trim_end_matches(|c: char| !c.is_alphabetic()).len();
    let first_digit = |from: usize| Some(from + name[from..].find(|c: char| c.is_ascii_digit())?);
    match name[stem..].find(|c: char| !c.is_ascii_digit()) {
        _ if stem == 0 => None,
        Some(separator) => Some((Variable::Counter, first_digit(stem + separator)?..name.len())),
        None => Some((Variable::AttachedNumber, stem..name.len())),
    }
}

/// Returns the position of the first part of a name that looks like a UUID, a random number or a timestamp.
fn generated_part(name: &str) -> Option<Range<usize>> {
    let words: Vec<&[u8]> = name.as_bytes().split(|byte| !byte.is_ascii_alphanumeric()).collect();
    // Kafka Streams numbers its topics with leading zeros, in the same way in every run.
    let is_number =
        |word: &&&[u8]| !word.is_empty() && word.iter().all(u8::is_ascii_digit) && !word.starts_with(b"000");
    let mut start = 0;
    for (index, word) in words.iter().enumerate() {
        // Adjacent numbers count together, as in a date or in a process id with a random number.
        let numbers = || words[index..].iter().take_while(is_number);
        let digits: usize = numbers().map(|word| word.len()).sum();
        let is_hex = word.len() >= GENERATED_HEX_DIGITS
            && word.iter().all(u8::is_ascii_hexdigit)
            && word.iter().any(u8::is_ascii_digit)
            && word.iter().any(u8::is_ascii_alphabetic);
        if name.as_bytes().get(start..).is_some_and(starts_with_uuid) {
            return Some(start..start + UUID_LENGTH);
        } else if digits >= GENERATED_DECIMAL_DIGITS {
            return Some(start..start + digits + numbers().count() - 1);
        } else if is_hex {
            return Some(start..start + word.len());
        }
        start += word.len() + 1;
    }
    None
}

fn starts_with_uuid(text: &[u8]) -> bool {
    let fits = |(at, byte): (usize, &u8)| match at {
        8 | 13 | 18 | 23 => *byte == b'-',
        _ => byte.is_ascii_hexdigit(),
    };
    text.get(..UUID_LENGTH).is_some_and(|uuid| uuid.iter().enumerate().all(fits))
}

#[cfg(test)]
mod tests {
    use super::super::index::tests::acl;
    use super::*;

    /// Returns the ACLs of the user `a` for accesses in the form `operation name`.
    fn acls(resource_type: ResourceType, accesses: &[&str]) -> Vec<Acl> {
        accesses.iter().map(|access| Acl { resource_type, ..acl(&format!("allow a {access} *")) }).collect()
    }

    fn topics(accesses: &[&str]) -> Vec<Acl> {
        acls(ResourceType::Topic, accesses)
    }

    /// Returns each prefix with its names, as `prefix: name name`.
    fn shown(all: &[SimilarNames]) -> Vec<String> {
        let names = |similar: &SimilarNames| similar.names.iter().cloned().collect::<Vec<_>>().join(" ");
        all.iter().map(|similar| format!("{}: {}", similar.prefix, names(similar))).collect()
    }

    #[test]
    fn generated_names_of_groups_become_prefixes() {
        for (name, pattern) in [
            ("app-0f8e2a9c-1b2d-4e5f-8a9b-0c1d2e3f4a5b-1", "app-..."),
            ("app-01234567-1b2d-4e5f-8a9b-0c1d2e3f4a5b-1", "app-..."),
            ("console-consumer-48213", "console-consumer-..."),
            ("größe.1766725200000", "größe...."),
            ("connect-824-31-status", "connect-..."),
            ("run_9f86d081884c", "run_..."),
            ("0f8e2a9c-1b2d-4e5f-8a9b-0c1d2e3f4a5b", "*"),
            ("app-KSTREAM-STORE-0000000003-x", "app-KSTREAM-STORE-0000000003-x"),
            ("orders-2024-v2-", "orders-2024-v2-"),
            ("billing-2", "billing-2"),
        ] {
            let group = |name: &str| acls(ResourceType::Group, &[&format!("read {name}")]);
            let next = for_next_run(group(name));
            assert_eq!(next.acls, group(pattern));
            assert_eq!(next.widened.len(), usize::from(name != pattern), "{name}");
        }
    }

    #[test]
    fn counted_transactional_ids_become_prefixes() {
        let ids = |names: &str| {
            let write = |name| acls(ResourceType::TransactionalId, &[&format!("write {name}")]);
            names.split(' ').flat_map(write).collect::<Vec<_>>()
        };
        for (names, expected) in [
            ("pay-tx-0 pay-tx-1", "pay-tx-..."),
            ("pay-tx-0", "pay-tx-..."),
            ("pay-v2-0", "pay-v2-..."),
            ("sink-0-17", "sink-..."),
            ("tx0", "tx..."),
            ("tx1 tx2", "tx..."),
            ("pay-v2", "pay-v2"),
            ("1 2", "1 2"),
        ] {
            assert_eq!(for_next_run(ids(names)).acls, ids(expected));
        }
        assert_eq!(shown(&for_next_run(ids("tx-0 tx-1")).widened), ["tx-: tx-0 tx-1"]);
    }

    #[test]
    fn fixed_topics_with_numbers_stay_literal_and_are_named() {
        for accesses in [
            &["write tenant-10234.orders"][..],
            &["write tenant-10234.orders", "write tenant-10234.payments"],
            &["write tenant-10234.orders", "read tenant-10235.payments"],
            &["write audit.2026.01"],
            &["write 481516234200.orders"],
            &["write orders-retry-0", "write orders-retry-1"],
        ] {
            let next = for_next_run(topics(accesses));
            assert_eq!(next.acls, topics(accesses));
            assert!(next.widened.is_empty(), "{accesses:?}");
            assert_eq!(next.kept.iter().map(|similar| similar.names.len()).sum::<usize>(), accesses.len());
        }
        assert!(for_next_run(topics(&["write orders-v2", "write orders-1"])).kept.is_empty());
    }

    #[test]
    fn generated_topics_become_prefixes_if_they_are_several_or_created() {
        let next = for_next_run(topics(&["write app-48213", "write app-99999", "describe app-1"]));
        assert_eq!(next.acls, topics(&["write app-..."]));
        assert_eq!(shown(&next.widened), ["app-: app-48213 app-99999"]);

        let mut accesses = topics(&["create run-48213", "write run-48213"]);
        accesses.push(acl("allow b read run-48213 *"));
        let next = for_next_run(accesses);
        let expected = [topics(&["write run-...", "create run-..."]), vec![acl("allow b read run-48213 *")]];
        assert_eq!(next.acls, expected.concat());
        assert_eq!(shown(&next.kept), ["run-: run-48213"]);
    }

    #[test]
    fn streams_may_restore_and_purge_its_internal_topics() {
        let next = for_next_run(topics(&["write s-changelog", "read s-repartition"]));
        let expected =
            ["read s-changelog", "write s-changelog", "read s-repartition", "delete s-repartition"];
        assert_eq!(next.acls, topics(&expected));
        assert_eq!(next.added, topics(&["read s-changelog", "delete s-repartition"]));
        assert!(for_next_run(topics(&["write s-changelog", "read s-changelog"])).added.is_empty());
    }

    proptest::proptest! {
        #[test]
        fn any_name_stays_allowed(name in "[a0-2ä€_-]{1,12}") {
            let next = for_next_run(acls(ResourceType::TransactionalId, &[&format!("write {name}")]));
            let learned = &next.acls[0];
            proptest::prop_assert!(learned.has_wildcard_name() || name.starts_with(&learned.resource_name));
        }
    }
}
