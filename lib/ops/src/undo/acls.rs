//! Undo of added and removed ACLs.

use std::collections::BTreeSet;

use kr_client::Client;
use kr_client::admin::{Acl, AclFilter};
use kr_client::undo::AclEntry;

use super::value::RestoredValue;
use crate::error::OpsError;
use crate::send::Target;

/// Returns the ACLs with their current state.
pub async fn compare_acls(
    client: &Client,
    added: &[AclEntry],
    removed: &[AclEntry],
) -> Result<Vec<RestoredValue>, OpsError> {
    let now: BTreeSet<Acl> = client.list_acls(&AclFilter::default()).await?.into_iter().collect();
    let step = |entry: &AclEntry, is_wanted: bool| {
        let acl = Acl::from(entry);
        let exists = now.contains(&acl);
        let show = |exists: bool| if exists { "exists" } else { "absent" }.to_owned();
        RestoredValue {
            target: acl.to_string(),
            object: Target::Acl(acl.clone()),
            now: show(exists),
            then: show(is_wanted),
            is_as_left: exists != is_wanted,
        }
    };
    let gone = added.iter().map(|entry| step(entry, false));
    let back = removed.iter().map(|entry| step(entry, true));
    Ok(gone.chain(back).collect())
}
