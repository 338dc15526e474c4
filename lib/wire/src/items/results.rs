//! Results of items in a response: adds those of rejected items, and reads or replaces their errors.

use super::keys::{Path, Resource, Scalar, Side, edit_list, resource_of, show_list};
use crate::api::ApiKey;
use crate::error_code::ErrorCode;
use crate::messages::ResponseKind;
use crate::messages::fields::{List, Slot, Struct, View};
use crate::messages::layout::{ItemList, Key, Role};
use crate::text::StrBytes;

/// Reason why a request or an item is rejected.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Rejection {
    /// Error code.
    pub code: ErrorCode,
    /// Error message, for responses that have one.
    pub message: StrBytes,
    /// Name to report for a topic that the request identifies by id.
    pub topic_name: Option<StrBytes>,
}

impl Rejection {
    /// Creates a rejection with its own message.
    pub fn new(code: ErrorCode, message: &str) -> Self {
        Self { code, message: StrBytes::from_string(message.to_owned()), topic_name: None }
    }

    fn value_of(&self, role: Role) -> Option<Scalar> {
        match role {
            Role::Code => Some(Scalar::Number(self.code.0.into())),
            Role::Message => Some(Scalar::Text(self.message.clone())),
            _ => None,
        }
    }
}

impl From<ErrorCode> for Rejection {
    fn from(code: ErrorCode) -> Self {
        Self { code, message: StrBytes::from_static_str(code.message()), topic_name: None }
    }
}

/// Item that was removed from a request, or that lost some of its nested items.
#[derive(Clone, Debug)]
pub struct RejectedItem {
    list: &'static ItemList,
    /// Index of the item in the request.
    position: usize,
    resource: Option<Resource>,
    /// False if only nested items have an error.
    has_error: bool,
    /// Fields of the result.
    fields: Vec<(&'static str, Scalar)>,
    nested: Vec<Self>,
}

impl RejectedItem {
    pub(super) fn new(
        element: View<'_>,
        list: &'static ItemList,
        position: usize,
        error: Option<&Rejection>,
        nested: Vec<Self>,
    ) -> Self {
        let topic_name = error.and_then(|error| error.topic_name.as_ref());
        let mut fields = Vec::new();
        for key in list.keys.iter().filter(|key| !key.in_response.is_empty()) {
            let value = match (key.role, topic_name) {
                (Role::Code | Role::Message, _) => error.and_then(|error| error.value_of(key.role)),
                (Role::Unset, _) => Some(Scalar::Number(-1)),
                (Role::TopicOrNull, Some(name)) => Some(Scalar::Text(name.clone())),
                _ => Some(Scalar::read(element, key.in_request)),
            };
            fields.extend(value.map(|value| (key.in_response, value)));
        }
        let resource = resource_of(element, list.keys, Side::Request);
        Self { list, position, resource, has_error: error.is_some(), fields, nested }
    }

    fn write(&self, mut result: Slot<'_>) {
        if let Slot::Struct(result) = &mut result {
            for (field, value) in &self.fields {
                result.edit_field(field, &mut |slot| value.write(slot));
            }
        }
        append(&mut result, &self.nested);
    }

    /// Returns true if a result is that of this item. Depending on the version, an id replaces the name of a topic.
    fn has_result(&self, result: &Option<Resource>) -> bool {
        match (&self.resource, result) {
            (Some(Resource::Topic(own)), Some(Resource::Topic(other))) => match own.id.is_nil() {
                true if own.name.is_some() => own.name == other.name,
                _ => own.id == other.id,
            },
            (own, other) => own == other,
        }
    }
}

impl ResponseKind {
    /// Builds the response to a request whose items were all rejected.
    pub fn of_rejected(api: ApiKey, rejected: &[RejectedItem]) -> Self {
        let mut response = Self::blank(api);
        response.add_rejected(rejected);
        response
    }

    /// Inserts the results of rejected items at their positions in the request. Rejected partitions follow the other
    /// partitions of their topic. A response or group that fails as a whole stays unchanged.
    pub fn add_rejected(&mut self, rejected: &[RejectedItem]) {
        if code_of(View::Struct(self.message()), self.key().layout().keys).is_none_or(|code| code.is_ok()) {
            merge(&mut Slot::Struct(self.message_mut()), rejected, true);
        }
    }

    /// Returns the error code at the top level. If the API has none, returns that of the first item.
    pub fn leading_error(&self) -> Option<ErrorCode> {
        let layout = self.key().layout();
        let response = View::Struct(self.message());
        let mut code = code_of(response, layout.keys);
        if let (None, Some(list)) = (code, layout.lists.first()) {
            show_list(response, list.results, &mut |results| {
                code = (results.count() > 0).then(|| code_of(results.element(0), list.keys)).flatten();
            });
        }
        code
    }

    /// Passes the path and the error code of each innermost result to `replace`, and sets the error that it returns.
    pub fn replace_errors(&mut self, replace: Replace<'_>) {
        let lists = self.key().layout().lists;
        replace_errors(&mut Slot::Struct(self.message_mut()), lists, &mut Path::default(), replace);
    }
}

/// Function that can replace the error of the result with a path.
type Replace<'a> = &'a mut dyn FnMut(&[Resource], ErrorCode) -> Option<Rejection>;

/// Sets the error code and the message of a result or response.
pub(super) fn set_error(result: &mut dyn Struct, keys: &[Key], rejection: &Rejection) {
    for key in keys {
        if let Some(value) = rejection.value_of(key.role) {
            result.edit_field(key.in_response, &mut |slot| value.write(slot));
        }
    }
}

/// Appends one result for each item.
pub(super) fn append(parent: &mut Slot<'_>, items: &[RejectedItem]) {
    for items in items.chunk_by(|a, b| a.list.results == b.list.results) {
        edit_list(parent, items[0].list.results, &mut |results| {
            let first = results.count();
            results.set_count(first + items.len());
            items.iter().zip(first..).for_each(|(item, index)| item.write(results.element_mut(index)));
        });
    }
}

fn merge(parent: &mut Slot<'_>, items: &[RejectedItem], keeps_positions: bool) {
    for items in items.chunk_by(|a, b| std::ptr::eq(a.list, b.list)) {
        edit_list(parent, items[0].list.results, &mut |results| merge_list(results, items, keeps_positions));
    }
}

/// Adds items of one list to its results. They are appended first and moved afterwards, so that each moves only once.
fn merge_list(results: &mut dyn List, items: &[RejectedItem], keeps_positions: bool) {
    let list = items[0].list;
    let count = results.count();
    let mut known: Vec<Option<Resource>> =
        (0..count).map(|index| resource_of(results.element(index), list.keys, Side::Response)).collect();
    let mut order: Vec<usize> = (0..count).collect();

    results.set_count(count + items.len());
    for item in items {
        let same =
            if item.has_error { None } else { known.iter().position(|result| item.has_result(result)) };
        if let Some(index) = same {
            if code_of(results.element(index), list.keys).is_none_or(|code| code.is_ok()) {
                merge(&mut results.element_mut(index), &item.nested, false);
            }
        } else if item.has_error || !list.has(Role::Group) {
            item.write(results.element_mut(known.len()));
            let position = if keeps_positions { item.position.min(order.len()) } else { order.len() };
            order.insert(position, known.len());
            known.push(item.resource.clone());
        }
    }
    results.set_count(known.len());
    reorder(results, order);
}

/// Sorts the results in place. `order` has the index of the result that belongs at each position.
fn reorder(results: &mut dyn List, mut order: Vec<usize>) {
    // Follows each cycle of the permutation.
    for start in 0..order.len() {
        let mut position = start;
        while order[position] != start {
            let source = std::mem::replace(&mut order[position], position);
            results.swap_elements(position, source);
            position = source;
        }
        order[position] = position;
    }
}

fn replace_errors(parent: &mut Slot<'_>, lists: &[ItemList], path: &mut Path, replace: Replace<'_>) {
    let depth = path.resources.len();
    for list in lists {
        edit_list(parent, list.results, &mut |results| {
            for index in 0..results.count() {
                path.enter(results.element(index), list.keys, Side::Response);
                if list.lists.iter().any(ItemList::has_errors) {
                    replace_errors(&mut results.element_mut(index), list.lists, path, replace);
                } else if let Some(code) = code_of(results.element(index), list.keys)
                    && let Some(rejection) = replace(&path.resources, code)
                    && let Slot::Struct(result) = results.element_mut(index)
                {
                    set_error(result, list.keys, &rejection);
                }
                path.resources.truncate(depth);
            }
        });
    }
}

fn code_of(result: View<'_>, keys: &[Key]) -> Option<ErrorCode> {
    let key = keys.iter().find(|key| key.role == Role::Code)?;
    Some(ErrorCode(Scalar::read(result, key.in_response).number() as i16))
}
