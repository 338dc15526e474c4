//! Evaluation of ACLs: who has access, which ACLs have no effect, and the settings of the authorizer.

pub mod access;
pub mod authorizer;
pub mod lint;
pub mod right;

use kr_kafka::acl::{Acl, Permission};

/// Returns the name of an ACL in `-o name`, failures and the journal.
pub fn name(acl: &Acl) -> String {
    let Acl { principal, permission, operation, resource_type, resource_name, pattern, host } = acl;
    format!("{permission}/{principal}/{operation}/{resource_type}/{pattern}/{resource_name}/{host}")
}

/// Returns true for an allow rule that the review would refuse to add. An export leaves it out, so that it can be applied.
pub(crate) fn is_ineffective_grant(acl: &Acl) -> bool {
    let knows_subnets = true;
    acl.permission == Permission::Allow && acl.mistake(knows_subnets).is_some()
}

/// Adds `User:` to a plain name. Text with a colon is used unchanged.
pub fn principal(text: &str) -> String {
    if text.contains(':') { text.to_owned() } else { format!("User:{text}") }
}
