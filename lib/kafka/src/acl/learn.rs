//! Derives ACLs from the accesses that a cluster has seen.
//!
//! A node that learns ACLs appends each new access to a file. An access is stored as the ACL that allows exactly it.

use std::collections::BTreeSet;

use kr_collections::OrderBy as _;
use kr_wire::primitives::{Reader, Writer};

use super::index::{AclIndex, AclQuestion};
use super::types::{ALL, Acl, AclOperation, PatternType, Permission, ResourceType};

/// Value of `authorizer.class.name` that allows everything and records the accesses.
pub const LEARNING_AUTHORIZER: &str = "kr.LearningAuthorizer";

/// Name of the file with the accesses, in the first log directory of a node.
pub const LEARNED_FILE: &str = "learned-acls";

/// Minimum length of a decimal number that is taken to be random or a timestamp.
const GENERATED_DECIMAL_DIGITS: usize = 5;
/// Minimum length of a hexadecimal number that is taken to be random. The first part of a UUID has this length.
const GENERATED_HEX_DIGITS: usize = 8;

impl AclQuestion<'_> {
    /// Returns the ACL that allows exactly this access, from any host.
    pub fn allowing_acl(&self) -> Acl {
        Acl {
            resource_type: self.resource_type,
            resource_name: self.resource_name.to_owned(),
            pattern: PatternType::Literal,
            principal: self.principal.to_owned(),
            host: ALL.to_owned(),
            operation: self.operation,
            permission: Permission::Allow,
        }
    }
}

/// Encodes an access for [`LEARNED_FILE`].
pub fn encode_access(access: &Acl) -> Vec<u8> {
    let mut writer = Writer::new(true);
    writer.string(&access.principal);
    writer.i8(access.operation.to_wire());
    writer.i8(access.resource_type.to_wire());
    writer.string(&access.resource_name);
    writer.into_vec()
}

/// Decodes [`LEARNED_FILE`]. An incomplete last entry, which a node is just writing, is left out.
pub fn decode_accesses(file: &[u8]) -> Vec<Acl> {
    let mut reader = Reader::new(file, true);
    let next = || {
        let access = AclQuestion {
            principal: reader.string().ok()?,
            host: ALL,
            operation: AclOperation::from_wire(reader.i8().ok()?),
            resource_type: ResourceType::from_wire(reader.i8().ok()?),
            resource_name: reader.string().ok()?,
        };
        Some(access.allowing_acl())
    };
    std::iter::from_fn(next).collect()
}

/// Returns the accesses that the next run of the same applications needs: generated names become prefixes, and Kafka
/// Streams may restore and purge its internal topics.
pub fn for_next_run(accesses: Vec<Acl>) -> Vec<Acl> {
    let mut acls = Vec::new();
    for mut acl in accesses {
        let later = later_operations(&acl);
        if let Some(start) =
            generated_part(&acl.resource_name).filter(|_| acl.resource_type != ResourceType::User)
        {
            acl.resource_name.truncate(start);
            match start {
                0 => acl.resource_name.push_str(ALL),
                _ => acl.pattern = PatternType::Prefixed,
            }
        }
        acls.extend(later.iter().map(|operation| Acl { operation: *operation, ..acl.clone() }));
        acls.push(acl);
    }
    acls
}

/// Removes the ACLs that others imply. The result is sorted by principal.
pub fn minimized(acls: Vec<Acl>) -> Vec<Acl> {
    // No resource has an empty name, and a request with one fails anyway.
    let acls: BTreeSet<Acl> = acls.into_iter().filter(|acl| !acl.resource_name.is_empty()).collect();
    let acls: Vec<Acl> = acls.into_iter().collect();
    let index = AclIndex::new(&acls, true);
    let writes =
        |acl: &&Acl| (acl.resource_type, acl.operation) == (ResourceType::Topic, AclOperation::Write);
    let writers: BTreeSet<&str> = acls.iter().filter(writes).map(|acl| acl.principal.as_str()).collect();
    let is_implied = |acl: &Acl| match acl.operation {
        AclOperation::IdempotentWrite => writers.contains(acl.principal.as_str()),
        _ => index.covering(acl).iter().any(|wider| *wider != acl),
    };
    let mut needed: Vec<Acl> = acls.iter().filter(|acl| !is_implied(acl)).cloned().collect();
    needed.order_by(|a, b| a.principal.cmp(&b.principal));
    needed
}

/// Returns the operations that Kafka Streams needs on an internal topic only after a restart or a longer run.
fn later_operations(acl: &Acl) -> &'static [AclOperation] {
    match (acl.resource_type, acl.operation) {
        (ResourceType::Topic, AclOperation::Write) if acl.resource_name.ends_with("-changelog") => {
            &[AclOperation::Read]
        }
        (ResourceType::Topic, AclOperation::Read) if acl.resource_name.ends_with("-repartition") => {
            &[AclOperation::Delete]
        }
        _ => &[],
    }
}

/// Returns the position of the first word of a name that looks like a UUID, a random number or a timestamp.
fn generated_part(name: &str) -> Option<usize> {
    let words: Vec<&[u8]> = name.as_bytes().split(|byte| !byte.is_ascii_alphanumeric()).collect();
    // Kafka Streams numbers its topics with leading zeros, in the same way in every run.
    let is_number = |word: &&&[u8]| word.iter().all(u8::is_ascii_digit) && !word.starts_with(b"000");
    let mut start = 0;
    for (index, word) in words.iter().enumerate() {
        // Adjacent numbers count together, as in a date or in a process id with a random number.
        let digits: usize = words[index..].iter().take_while(is_number).map(|word| word.len()).sum();
        let is_hex = word.len() >= GENERATED_HEX_DIGITS
            && word.iter().all(u8::is_ascii_hexdigit)
            && word.iter().any(u8::is_ascii_digit)
            && word.iter().any(u8::is_ascii_alphabetic);
        let is_uuid = name.as_bytes().get(start..).is_some_and(starts_with_uuid);
        if !word.is_empty() && (digits >= GENERATED_DECIMAL_DIGITS || is_hex || is_uuid) {
            return Some(start);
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
    text.get(..36).is_some_and(|uuid| uuid.iter().enumerate().all(fits))
}

#[cfg(test)]
mod tests {
    use super::super::index::tests::acl;
    use super::*;

    /// Returns the ACLs of the user `a` for accesses in the form `operation topic`.
    fn acls(accesses: &[&str]) -> Vec<Acl> {
        accesses.iter().map(|access| acl(&format!("allow a {access} *"))).collect()
    }

    #[test]
    fn file_is_read_up_to_an_incomplete_entry() {
        let accesses = acls(&["read t", "write ü\n"]);
        let file: Vec<u8> = accesses.iter().flat_map(encode_access).collect();
        assert_eq!(decode_accesses(&file), accesses);
        assert_eq!(decode_accesses(&file[..file.len() - 1]), accesses[..1]);
    }

    #[test]
    fn implied_operations_are_removed_for_the_same_principal_only() {
        let mut seen = acls(&[
            "describe t",
            "read t",
            "read t",
            "create u",
            "describe u",
            "idempotent-write c",
            "write v",
        ]);
        let other = [acl("allow b idempotent-write c *"), acl("allow b describe t *")];
        seen.extend(other.clone());
        assert_eq!(
            minimized(seen),
            [&acls(&["read t", "create u", "describe u", "write v"])[..], &other].concat()
        );
    }

    #[test]
    fn generated_names_become_prefixes() {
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
        ] {
            assert_eq!(for_next_run(acls(&[&format!("read {name}")])), acls(&[&format!("read {pattern}")]));
        }
    }

    #[test]
    fn prefix_replaces_the_names_that_it_covers() {
        let seen = acls(&["write app-48213", "write app-99999", "describe app-1"]);
        assert_eq!(minimized(for_next_run(seen)), acls(&["write app-..."]));
    }

    #[test]
    fn streams_may_restore_and_purge_its_internal_topics() {
        let needed = minimized(for_next_run(acls(&["write s-changelog", "read s-repartition"])));
        let expected =
            ["read s-changelog", "write s-changelog", "read s-repartition", "delete s-repartition"];
        assert_eq!(needed, acls(&expected));
    }
}
