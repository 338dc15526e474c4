//! Reads the resources that the keys of an item name, and reads and writes single fields by name.

use uuid::Uuid;

use crate::ids::TopicId;
use crate::messages::RequestKind;
use crate::messages::fields::{List, Slot, View};
use crate::messages::layout::{Key, Role};
use crate::text::StrBytes;
use crate::topic_ref::TopicRef;

/// Key types of FindCoordinator.
const GROUP_KEY: i64 = 0;
const TRANSACTION_KEY: i64 = 1;

/// Resource that a request or one of its items names.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Resource {
    /// Topic.
    Topic(TopicKey),
    /// Topic of a request that must have either a name or an id, and has both or neither.
    AmbiguousTopic(TopicRef),
    /// Partition of the enclosing topic.
    Partition(i32),
    /// Group.
    Group(StrBytes),
    /// Transactional id.
    TransactionalId(StrBytes),
    /// Owner of configs.
    Config {
        /// Resource type as in the request.
        kind: i8,
        /// Resource name.
        name: StrBytes,
    },
    /// Key of a coordinator that is neither a group nor a transactional id.
    OtherCoordinatorKey,
}

/// Name and id of a topic, as far as a message has them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TopicKey {
    /// Name. It can be empty if the version has ids.
    pub name: Option<StrBytes>,
    /// Id, or nil.
    pub id: Uuid,
}

impl TopicKey {
    /// Returns the id if there is one, otherwise the name.
    pub fn to_ref(&self) -> TopicRef {
        match &self.name {
            Some(name) if self.id.is_nil() => TopicRef::Name(name.clone()),
            _ => TopicRef::Id(TopicId(self.id)),
        }
    }

    /// Returns the resource in a request that must have either a name or an id.
    fn require_name_or_id(self) -> Resource {
        let has_name = self.name.is_some();
        let has_id = !self.id.is_nil();
        match (has_name, has_id) {
            (true, false) | (false, true) => Resource::Topic(self),
            (true, true) => Resource::AmbiguousTopic(self.to_ref()),
            (false, false) => Resource::AmbiguousTopic(TopicRef::Name(StrBytes::default())),
        }
    }
}

/// Message whose keys are read.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Side {
    Request,
    Response,
}

/// Value of a key.
#[derive(Clone, Debug, Default)]
pub(super) enum Scalar {
    #[default]
    Null,
    Number(i64),
    Id(Uuid),
    Text(StrBytes),
}

impl Scalar {
    /// Reads a field of an element, or the element itself if it is not a struct.
    pub(super) fn read(element: View<'_>, field: &str) -> Self {
        match element {
            View::Struct(element) => {
                let mut value = Self::Null;
                element.show_field(field, &mut |_, view| value = Self::read(view, ""));
                value
            }
            View::Uuid(id) => Self::Id(*id),
            View::Text(Some(text)) => Self::Text(text.clone()),
            view => view.number().map_or(Self::Null, Self::Number),
        }
    }

    pub(super) fn write(&self, slot: Slot<'_>) {
        match (self, slot) {
            (Self::Null | Self::Number(_), Slot::Nullable(field)) => field.set_null(),
            (_, Slot::Nullable(field)) => self.write(field.reset()),
            (Self::Number(value), Slot::I8(field)) => *field = *value as i8,
            (Self::Number(value), Slot::I16(field)) => *field = *value as i16,
            (Self::Number(value), Slot::I32(field)) => *field = *value as i32,
            (Self::Number(value), Slot::I64(field)) => *field = *value,
            (Self::Id(id), Slot::Uuid(field)) => *field = *id,
            (Self::Text(text), Slot::Text(field)) => *field = text.clone(),
            _ => unreachable!("the generator pairs only fields of the same type"),
        }
    }

    pub(super) fn number(&self) -> i64 {
        if let Self::Number(number) = self { *number } else { 0 }
    }

    fn into_text(self) -> Option<StrBytes> {
        if let Self::Text(text) = self { Some(text) } else { None }
    }
}

/// Resources of an item and of everything that encloses it.
#[derive(Default)]
pub(super) struct Path {
    pub(super) resources: Vec<Resource>,
    coordinator_type: i64,
}

impl Path {
    /// Returns the resources that a request names outside of its lists.
    pub(super) fn of_request(request: &RequestKind, version: i16) -> Self {
        let mut path = Self::default();
        let message = request.message();
        for key in request.key().layout().keys {
            // The type of coordinator has its default in versions without the field.
            let mut is_read = key.role == Role::CoordinatorType;
            message.show_field(key.in_request, &mut |row, _| is_read |= row.is_in(version));
            if is_read {
                path.enter(View::Struct(message), std::slice::from_ref(key), Side::Request);
            }
        }
        path
    }

    /// Adds the resource that an element names. Returns false if it names none. Also remembers a coordinator type, for the
    /// coordinator keys that follow.
    pub(super) fn enter(&mut self, element: View<'_>, keys: &[Key], side: Side) -> bool {
        let mut resource = None;
        let mut config_type = 0;
        // A topic can have two keys, so its resource is created after all of them have been read.
        let mut topic_name = None;
        let mut topic_id = None;
        let mut needs_name_or_id = false;
        for key in keys {
            let field = if side == Side::Request { key.in_request } else { key.in_response };
            let value = || Scalar::read(element, field);
            match key.role {
                // The key has no field on this side.
                _ if field.is_empty() => {}
                Role::Topic => topic_name = value().into_text(),
                Role::TopicOrNull => {
                    topic_name = value().into_text();
                    needs_name_or_id = side == Side::Request;
                }
                Role::TopicId => topic_id = if let Scalar::Id(id) = value() { Some(id) } else { None },
                Role::Partition => resource = Some(Resource::Partition(value().number() as i32)),
                Role::Group => resource = value().into_text().map(Resource::Group),
                Role::TransactionalId => resource = value().into_text().map(Resource::TransactionalId),
                Role::ConfigType => config_type = value().number() as i8,
                Role::ConfigName => {
                    resource = value().into_text().map(|name| Resource::Config { kind: config_type, name });
                }
                Role::CoordinatorType => self.coordinator_type = value().number(),
                Role::CoordinatorKey => resource = value().into_text().map(|key| self.coordinator(key)),
                Role::Echo | Role::Code | Role::Message | Role::Unset => {}
            }
        }

        if topic_name.is_some() || topic_id.is_some() {
            let topic = TopicKey { name: topic_name, id: topic_id.unwrap_or_default() };
            resource =
                Some(if needs_name_or_id { topic.require_name_or_id() } else { Resource::Topic(topic) });
        }

        let is_named = resource.is_some();
        self.resources.extend(resource);
        is_named
    }

    fn coordinator(&self, key: StrBytes) -> Resource {
        match self.coordinator_type {
            GROUP_KEY => Resource::Group(key),
            TRANSACTION_KEY => Resource::TransactionalId(key),
            _ => Resource::OtherCoordinatorKey,
        }
    }
}

/// Returns the resource that an element names by itself.
pub(super) fn resource_of(element: View<'_>, keys: &[Key], side: Side) -> Option<Resource> {
    let mut path = Path::default();
    path.enter(element, keys, side);
    path.resources.pop()
}

/// Passes a list of a struct to `to`, unless it is null.
pub(super) fn show_list(parent: View<'_>, field: &str, to: &mut dyn FnMut(&dyn List)) {
    let View::Struct(parent) = parent else { return };
    parent.show_field(field, &mut |_, view| {
        if let View::List(Some(list)) = view {
            to(list);
        }
    });
}

/// Passes a list of a struct to `with`, unless it is null.
pub(super) fn edit_list(parent: &mut Slot<'_>, field: &str, with: &mut dyn FnMut(&mut dyn List)) {
    let Slot::Struct(parent) = parent else { return };
    parent.edit_field(field, &mut |slot| {
        let slot = if let Slot::Nullable(field) = slot { field.value() } else { Some(slot) };
        if let Some(Slot::List(list)) = slot {
            with(list);
        }
    });
}
