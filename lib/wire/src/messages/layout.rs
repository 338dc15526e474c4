//! Notation for the items of an API: the fields of its request that name resources, and the fields of its response that
//! hold their results. [`crate::items`] works with these tables.
//!
//! ```text
//! items! {
//!     refusal (keys of the request itself) {
//!         list in the request => list in the response (keys of an element) { nested lists }
//!     }
//! }
//! ```
//!
//! A key has a [`Role`], a field of the request, and after `=>` a field of the response. `self` stands for the element of
//! a list of names or numbers. A list without `=>` has no results of its own.

/// Items of an API.
#[derive(Debug)]
pub struct Layout {
    pub refusal: Refusal,
    pub keys: &'static [Key],
    pub lists: &'static [ItemList],
}

/// Place of the error in a response that refuses a whole request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Refusal {
    AtTop,
    InItems,
    AtTopAndInItems,
    /// Only a handler can build a valid response.
    Nowhere,
}

/// List of items in a request.
#[derive(Debug)]
pub struct ItemList {
    pub field: &'static str,
    /// List in the response with one result for each item. Empty if there is none.
    pub results: &'static str,
    pub keys: &'static [Key],
    pub lists: &'static [ItemList],
}

impl ItemList {
    pub fn has(&self, role: Role) -> bool {
        self.keys.iter().any(|key| key.role == role)
    }

    /// Returns true if the results, or those of nested items, have an error code.
    pub fn has_errors(&self) -> bool {
        self.has(Role::Code) || self.lists.iter().any(Self::has_errors)
    }
}

/// Field that identifies an item or reports its error. A name is empty if that message lacks the field.
#[derive(Debug)]
pub struct Key {
    pub role: Role,
    pub in_request: &'static str,
    pub in_response: &'static str,
}

/// Meaning of a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    Topic,
    /// Topic name that is null if the item has a topic id.
    TopicOrNull,
    TopicId,
    Partition,
    Group,
    TransactionalId,
    ConfigType,
    ConfigName,
    CoordinatorType,
    CoordinatorKey,
    /// Field that the result only repeats.
    Echo,
    Code,
    Message,
    /// Field of a result that is -1 or null after an error.
    Unset,
}

/// Declares the [`Layout`] of an API.
macro_rules! items {
    ($refusal:ident $keys:tt $lists:tt) => {
        pub(super) static LAYOUT: $crate::messages::layout::Layout = {
            use $crate::messages::layout::*;

            Layout { refusal: Refusal::$refusal, keys: items!(@keys $keys), lists: items!(@lists $lists) }
        };
    };
    (@keys ($($role:ident $($request:ident)? $(=> $response:ident)?),*)) => {
        &[$(Key {
            role: Role::$role,
            in_request: stringify!($($request)?),
            in_response: stringify!($($response)?),
        }),*]
    };
    (@lists { $($field:ident $(=> $results:ident)? ($($keys:tt)*) $lists:tt)* }) => {
        &[$(ItemList {
            field: stringify!($field),
            results: stringify!($($results)?),
            keys: items!(@keys ($($keys)*)),
            lists: items!(@lists $lists),
        }),*]
    };
}

pub(crate) use items;
