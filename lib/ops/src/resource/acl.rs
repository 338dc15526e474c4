//! Edits of ACLs. An ACL is a key without a value.

use std::collections::BTreeMap;

use kr_client::admin::{Acl, AclFilter};
use kr_client::undo::AclEntry;
use kr_client::{Client, Error};

use crate::change::Change;
use crate::edit::{AclEdit, edits};
use crate::restored_value::RestoredValue;
use crate::target::Target;

/// ACLs of a cluster.
pub type Acls = BTreeMap<Acl, ()>;

/// Reads all ACLs.
pub async fn read(client: &Client) -> Result<Acls, Error> {
    Ok(client.list_acls(&AclFilter::default()).await?.into_iter().map(|acl| (acl, ())).collect())
}

/// Returns the step that adds ACLs.
pub fn add(now: &Acls, acls: impl IntoIterator<Item = Acl>) -> Change {
    Change::AddAcls(edits(now, acls.into_iter().map(|acl| (acl, Some(())))))
}

/// Returns the step that removes ACLs.
pub fn remove(now: &Acls, acls: impl IntoIterator<Item = Acl>) -> Change {
    Change::RemoveAcls(edits(now, acls.into_iter().map(|acl| (acl, None))))
}

/// Returns the ACLs of all edits, for their request.
pub(crate) fn all(edits: &[AclEdit]) -> Vec<Acl> {
    edits.iter().map(|edit| edit.key().clone()).collect()
}

/// Returns the ACLs that the edits really add or remove.
pub(crate) fn changed(edits: &[AclEdit]) -> Vec<Acl> {
    edits.iter().filter(|edit| edit.is_change()).map(|edit| edit.key().clone()).collect()
}

/// Returns the steps that undo a change in the journal, and the values that they restore.
pub(crate) fn undo(
    now: &Acls,
    added: &[AclEntry],
    removed: &[AclEntry],
) -> (Vec<Change>, Vec<RestoredValue>) {
    let show = |exists: bool| if exists { "exists" } else { "absent" }.to_owned();
    let value = |acl: Acl, is_wanted: bool| RestoredValue {
        target: acl.to_string(),
        now: show(now.contains_key(&acl)),
        then: show(is_wanted),
        is_as_left: now.contains_key(&acl) != is_wanted,
        object: Target::Acl(acl),
    };

    let [added, removed] = [added, removed].map(|entries| entries.iter().map(Acl::from));
    let values =
        added.clone().map(|acl| value(acl, false)).chain(removed.clone().map(|acl| value(acl, true)));
    (vec![add(now, removed), remove(now, added)], values.collect())
}
