//! Change of one value, whose old value was read from the cluster.
//!
//! Commands, cluster files and undos all state only the wanted values. So none of them can review, show or journal an old
//! value that the cluster did not have.

use std::collections::BTreeMap;

use kr_client::admin::{Acl, QuotaEntity};

/// Addition or removal of an ACL.
pub type AclEdit = Edit<Acl, ()>;

/// Change of the quota of an entity that has this name.
pub type QuotaEdit = Edit<(QuotaEntity, String), f64>;

/// Change of the value with a key. `None` stands for a value that is not set.
#[derive(Clone, Debug)]
pub struct Edit<K, V> {
    key: K,
    before: Option<V>,
    after: Option<V>,
}

/// Returns the edits that give the wanted values to a cluster that has those in `now`.
///
/// A value that is already as wanted keeps its edit, because a busy broker may report an outdated one.
pub fn edits<K: Ord, V: Copy>(
    now: &BTreeMap<K, V>,
    wanted: impl IntoIterator<Item = (K, Option<V>)>,
) -> Vec<Edit<K, V>> {
    wanted.into_iter().map(|(key, after)| Edit { before: now.get(&key).copied(), key, after }).collect()
}

impl<K, V: Copy + PartialEq> Edit<K, V> {
    /// Returns the key.
    pub fn key(&self) -> &K {
        &self.key
    }

    /// Returns the value in the cluster.
    pub fn before(&self) -> Option<V> {
        self.before
    }

    /// Returns the wanted value.
    pub fn after(&self) -> Option<V> {
        self.after
    }

    /// Returns true if the values differ.
    pub fn is_change(&self) -> bool {
        self.before != self.after
    }
}
