//! Derives ACLs from the accesses that a cluster has seen.
//!
//! A node that learns ACLs appends each new access to a file. An access is stored as the ACL that allows exactly it.

use std::collections::BTreeSet;

use kr_wire::primitives::{Reader, Writer};

use super::index::{AclIndex, AclQuestion};
use super::types::{ALL, Acl, AclOperation, PatternType, Permission, ResourceType};

/// Value of `authorizer.class.name` that allows everything and records the accesses.
pub const LEARNING_AUTHORIZER: &str = "kr.LearningAuthorizer";

/// Name of the file with the accesses, in the first log directory of a node.
pub const LEARNED_FILE: &str = "learned-acls";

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
    needed.sort_by(|a, b| a.principal.cmp(&b.principal));
    needed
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
}
