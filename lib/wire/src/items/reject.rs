//! Rejects a whole request, or removes the rejected items from it.

use super::keys::{Path, Resource, Side, edit_list, show_list};
use super::results::{RejectedItem, Rejection, append, set_error};
use crate::messages::fields::{List, Slot, View};
use crate::messages::layout::{ItemList, Refusal, Role};
use crate::messages::{RequestKind, ResponseKind};

/// Items that a check decides about.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Level {
    /// Topics, groups and all other resources except partitions. The topics of a rejected group are not checked.
    Entries,
    /// Partitions. A topic that loses all its partitions is removed too.
    Partitions,
}

/// Function that accepts or rejects the item with a path.
type Check<'a> = &'a mut dyn FnMut(&[Resource]) -> Result<(), Rejection>;

impl RequestKind {
    /// Builds the response that rejects the whole request. Returns `None` if only a handler can build one.
    pub fn refuse(&self, rejection: &Rejection) -> Option<ResponseKind> {
        let layout = self.key().layout();
        let mut response = match layout.refusal {
            Refusal::Nowhere => return None,
            Refusal::InItems => return Some(self.refuse_items(rejection)),
            Refusal::AtTop => ResponseKind::blank(self.key()),
            Refusal::AtTopAndInItems => self.refuse_items(rejection),
        };
        set_error(response.message_mut(), layout.keys, rejection);
        Some(response)
    }

    /// Builds the response with an error for each item, and also at the top level if the version has a field for it.
    pub fn refuse_with_items(&self, rejection: &Rejection, version: i16) -> ResponseKind {
        let mut response = self.refuse_items(rejection);
        if response.message().find_number("error_code", version).is_some() {
            set_error(response.message_mut(), self.key().layout().keys, rejection);
        }
        response
    }

    fn refuse_items(&self, rejection: &Rejection) -> ResponseKind {
        let mut response = ResponseKind::blank(self.key());
        let items = reject_all(View::Struct(self.message()), self.key().layout().lists, rejection);
        append(&mut Slot::Struct(response.message_mut()), &items);
        response
    }

    /// Returns true if this version has lists of items, and [`Self::take_rejected`] checks the entries of all of them.
    pub fn has_separate_items(&self, version: i16) -> bool {
        let mut has_list = false;
        let mut has_unchecked_list = false;
        for list in self.key().layout().lists {
            self.message().show_field(list.field, &mut |row, _| {
                has_list |= row.is_in(version);
                has_unchecked_list |= row.is_in(version) && !is_separable(list);
            });
        }
        has_list && !has_unchecked_list
    }

    /// Removes and returns the items that `check` rejects. It gets them in the order of the request.
    pub fn take_rejected(&mut self, version: i16, level: Level, check: Check<'_>) -> Vec<RejectedItem> {
        let path = Path::of_request(self, version);
        let lists = self.key().layout().lists;
        Splitter { level, path, check }.split(&mut Slot::Struct(self.message_mut()), lists)
    }
}

/// Returns true if the items of a list name resources and have their own errors.
fn is_separable(list: &ItemList) -> bool {
    let is_named = list.keys.iter().any(|key| !key.in_request.is_empty() && key.role != Role::Echo);
    is_named && list.has_errors() && !list.results.is_empty()
}

/// Rejects all items in the lists of a struct.
fn reject_all(parent: View<'_>, lists: &'static [ItemList], rejection: &Rejection) -> Vec<RejectedItem> {
    let mut items = Vec::new();
    for list in lists {
        show_list(parent, list.field, &mut |elements| {
            for position in 0..elements.count() {
                match list.results {
                    "" => items.extend(reject_all(elements.element(position), list.lists, rejection)),
                    _ => items.push(reject(elements.element(position), list, position, rejection)),
                }
            }
        });
    }
    items
}

/// Rejects an item. The error belongs to its nested items if they have errors, unless their list is null.
fn reject(
    element: View<'_>,
    list: &'static ItemList,
    position: usize,
    rejection: &Rejection,
) -> RejectedItem {
    let mut has_nested_errors = false;
    for nested in list.lists.iter().filter(|nested| nested.has_errors()) {
        show_list(element, nested.field, &mut |_| has_nested_errors = true);
    }
    let error = (!has_nested_errors).then_some(rejection);
    RejectedItem::new(element, list, position, error, reject_all(element, list.lists, rejection))
}

struct Splitter<'a> {
    level: Level,
    path: Path,
    check: Check<'a>,
}

impl Splitter<'_> {
    fn split(&mut self, parent: &mut Slot<'_>, lists: &'static [ItemList]) -> Vec<RejectedItem> {
        let mut rejected = Vec::new();
        for list in lists.iter().filter(|list| is_separable(list)) {
            if self.level == Level::Partitions || !list.has(Role::Partition) {
                edit_list(parent, list.field, &mut |elements| self.split_list(elements, list, &mut rejected));
            }
        }
        rejected
    }

    /// Checks the elements of a list and of their nested lists, and moves the rejected ones to `rejected`. The others keep
    /// their order.
    fn split_list(
        &mut self,
        elements: &mut dyn List,
        list: &'static ItemList,
        rejected: &mut Vec<RejectedItem>,
    ) {
        // Partitions are checked at their own level, and all other resources at the other one.
        let is_checked = list.has(Role::Partition) == (self.level == Level::Partitions);
        let depth = self.path.resources.len();
        let mut kept_count = 0;
        for position in 0..elements.count() {
            self.path.enter(elements.element(position), list.keys, Side::Request);
            let decision = if is_checked { (self.check)(&self.path.resources) } else { Ok(()) };

            let is_kept = match decision {
                Ok(()) => self.split_nested(elements, position, list, rejected),
                Err(rejection) => {
                    let element = elements.element(position);
                    let item = if list.has(Role::Group) {
                        // A rejected group has the error itself, without items for its topics.
                        RejectedItem::new(element, list, position, Some(&rejection), Vec::new())
                    } else {
                        reject(element, list, position, &rejection)
                    };
                    rejected.push(item);
                    false
                }
            };

            if is_kept {
                elements.swap_elements(kept_count, position);
                kept_count += 1;
            }
            self.path.resources.truncate(depth);
        }
        elements.set_count(kept_count);
    }

    /// Checks the nested lists of an accepted element, and adds an item with the rejected ones to `rejected`. Returns false if
    /// the element must be removed, because it has lost all its nested items. A group is never removed for that.
    fn split_nested(
        &mut self,
        elements: &mut dyn List,
        position: usize,
        list: &'static ItemList,
        rejected: &mut Vec<RejectedItem>,
    ) -> bool {
        let nested = self.split(&mut elements.element_mut(position), list.lists);
        if nested.is_empty() {
            return true;
        }

        let element = elements.element(position);
        rejected.push(RejectedItem::new(element, list, position, None, nested));
        list.has(Role::Group) || has_items(element, list.lists)
    }
}

fn has_items(parent: View<'_>, lists: &[ItemList]) -> bool {
    let mut count = 0;
    lists.iter().for_each(|list| show_list(parent, list.field, &mut |elements| count += elements.count()));
    count > 0
}
