//! Items of requests, for all APIs alike: the resources that they name, and responses that reject them.
//!
//! The generator derives the items of each API from its schemas (`messages/layout.rs`), so no list of APIs is needed
//! here. An item is identified by its path: the resources of the request and of the enclosing items, then its own. The
//! path of a partition in OffsetCommit is group, topic, partition.

mod keys;
mod reject;
mod results;
#[cfg(test)]
mod tests;

use self::keys::{Path, Side, show_list};
pub use self::keys::{Resource, TopicKey};
pub use self::reject::Level;
pub use self::results::{RejectedItem, Rejection};
use crate::api::ApiKey;
use crate::messages::RequestKind;
use crate::messages::fields::View;
use crate::messages::layout::{ItemList, Key, Role};

/// Kinds of resources that the requests of an API can name.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ResourceKinds {
    /// Topics, by name or id.
    pub topics: bool,
    /// Partitions.
    pub partitions: bool,
    /// Groups.
    pub groups: bool,
    /// Transactional ids.
    pub transactional_ids: bool,
}

impl ResourceKinds {
    /// Returns the kinds of resources that the requests of an API can name.
    pub fn of(api: ApiKey) -> Self {
        let mut kinds = Self::default();
        kinds.add(api.layout().keys, api.layout().lists);
        kinds
    }

    fn add(&mut self, keys: &[Key], lists: &[ItemList]) {
        for Key { role, .. } in keys {
            self.topics |= matches!(role, Role::Topic | Role::TopicOrNull | Role::TopicId | Role::ConfigName);
            self.partitions |= matches!(role, Role::Partition);
            self.groups |= matches!(role, Role::Group | Role::ConfigName | Role::CoordinatorKey);
            self.transactional_ids |= matches!(role, Role::TransactionalId | Role::CoordinatorKey);
        }
        lists.iter().for_each(|list| self.add(list.keys, list.lists));
    }
}

impl RequestKind {
    /// Returns the resources that the request names outside of its lists, such as its only group.
    pub fn own_resources(&self, version: i16) -> Vec<Resource> {
        Path::of_request(self, version).resources
    }

    /// Passes the path of each innermost item to `found`: of each partition, of each topic without partitions, and so on.
    pub fn visit_items(&self, version: i16, found: &mut dyn FnMut(&[Resource])) {
        let mut path = Path::of_request(self, version);
        visit(View::Struct(self.message()), self.key().layout().lists, &mut path, found);
    }
}

/// Returns true if an item was found.
fn visit(parent: View<'_>, lists: &[ItemList], path: &mut Path, found: &mut dyn FnMut(&[Resource])) -> bool {
    let depth = path.resources.len();
    let mut has_items = false;
    for list in lists {
        show_list(parent, list.field, &mut |elements| {
            for element in (0..elements.count()).map(|index| elements.element(index)) {
                let is_named = path.enter(element, list.keys, Side::Request);
                if visit(element, list.lists, path, found) {
                    has_items = true;
                } else if is_named {
                    found(&path.resources);
                    has_items = true;
                }
                path.resources.truncate(depth);
            }
        });
    }
    has_items
}
