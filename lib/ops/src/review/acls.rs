//! Warnings about new ACLs.

use std::collections::BTreeSet;

use kr_client::Client;
use kr_client::admin::Acl;

use crate::acl::authorizer::why_not_enforced;
use crate::observer::Observer;

/// Reports a warning for the first ACL with each kind of mistake.
pub fn warn_of_mistakes(acls: &[Acl], knows_subnets: bool, observer: &mut dyn Observer) {
    let mut seen = BTreeSet::new();
    for acl in acls {
        let warning = match acl.mistake(knows_subnets) {
            Some(mistake) => format!("will not match as intended: {mistake}"),
            None if acl.principal.starts_with("User:") => continue,
            None => "matches only with a custom authorizer or principal builder: Kafka's own principals start with User:".to_owned(),
        };
        if seen.insert(warning.clone()) {
            observer.warn(format!("the ACL '{acl}' {warning}"));
        }
    }
}

/// Warns and returns true if the cluster stores ACLs but does not enforce them.
pub async fn warn_if_not_enforced(client: &Client, observer: &mut dyn Observer) -> bool {
    let Some(reason) = why_not_enforced(client).await else { return false };
    observer.warn(format!("this cluster stores ACLs but does not enforce them: {reason}"));
    true
}
