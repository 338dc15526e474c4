//! Table notation for messages.
//!
//! A struct is a table with one row per field: name, name of its builder method, type, default value, and [the versions
//! that have it](FieldSpec). The codec processes the fields of every struct with its rows, so that the five hundred
//! structs need little code of their own.

use kafka_protocol::messages::{BrokerId, ProducerId};
use uuid::Uuid;

use super::fields::Value;

/// Versions, tag and default of a field.
#[derive(Clone, Copy, Debug)]
pub struct FieldSpec {
    pub(crate) name: &'static str,
    /// Default value as returned by `View::number`. A tagged field with this value is left out.
    pub(crate) initial: Option<i64>,
    since: i16,
    until: i16,
    pub(crate) null_since: i16,
    pub(crate) ignorable: bool,
    pub(crate) tag: Option<u32>,
}

impl FieldSpec {
    pub const fn new(name: &'static str, initial: Option<i64>) -> Self {
        Self { name, initial, since: 0, until: i16::MAX, null_since: 0, ignorable: false, tag: None }
    }

    /// Sets the first version that has the field.
    pub const fn since(self, since: i16) -> Self {
        Self { since, ..self }
    }

    /// Sets the last version that has the field.
    pub const fn until(self, until: i16) -> Self {
        Self { until, ..self }
    }

    /// Sets the first version in which the field may be null.
    pub const fn null_since(self, null_since: i16) -> Self {
        Self { null_since, ..self }
    }

    /// Marks a field that may be null only in versions that Kafka no longer supports.
    pub const fn never_null(self) -> Self {
        self.null_since(i16::MAX)
    }

    /// Marks a field whose value may be dropped in versions without it. Otherwise, encoding fails if it is set.
    pub const fn ignorable(self) -> Self {
        Self { ignorable: true, ..self }
    }

    /// Makes the field a tagged field (KIP-482).
    pub const fn tag(self, tag: u32) -> Self {
        Self { tag: Some(tag), ..self }
    }

    pub(crate) fn is_in(&self, version: i16) -> bool {
        self.since <= version && version <= self.until
    }
}

/// Default value in a table, if it is not zero, empty or null: a number, `true`, or `"empty"` for an empty value
/// instead of null.
pub struct Literal<T>(pub T);

impl Literal<i64> {
    pub const fn number(self) -> i64 {
        self.0
    }
}

impl Literal<bool> {
    pub const fn number(self) -> i64 {
        self.0 as i64
    }
}

impl Literal<&'static str> {
    pub const fn number(self) -> i64 {
        0
    }
}

/// Default value of a type.
pub trait DefaultValue: Sized {
    /// Result of `View::number` for the default.
    const NUMBER: Option<i64> = Some(0);

    /// Returns the value of a [`Literal`].
    fn first(_: i64) -> Self {
        unreachable!("only numbers and nullable fields have literals")
    }
}

/// Implements [`DefaultValue`] for numbers and ids.
macro_rules! numbers {
    ($($type:ty: $first:ident => $value:expr;)*) => {$(
        impl DefaultValue for $type {
            #[inline]
            fn first($first: i64) -> Self {
                $value
            }
        }
    )*};
}

numbers! {
    bool: first => first != 0;
    i8: first => first as Self;
    i16: first => first as Self;
    u16: first => first as Self;
    i32: first => first as Self;
    i64: first => first;
    f64: first => first as Self;
    Uuid: _first => Self::nil();
    BrokerId: first => Self(first as i32);
    ProducerId: first => Self(first);
}

impl<T: Value> DefaultValue for T {}

impl<T: Value> DefaultValue for Option<T> {
    const NUMBER: Option<i64> = None;

    fn first(_: i64) -> Self {
        Some(T::default())
    }
}

macro_rules! first_number {
    ($type:ty) => {
        <$type as $crate::messages::schema::DefaultValue>::NUMBER
    };
    ($type:ty, $initial:literal) => {
        Some($crate::messages::schema::Literal($initial).number())
    };
}

macro_rules! first_value {
    () => {
        Default::default()
    };
    ($initial:literal) => {
        $crate::messages::schema::DefaultValue::first($crate::messages::schema::Literal($initial).number())
    };
}

/// Declares the structs of a message in a separate module. The first one is the message itself.
macro_rules! message {
    (
        $module:ident $message:ident
        $(
            $name:ident {
                $(
                    $field:ident $with:ident : $type:ty $(= $initial:literal)?
                    $(, $how:ident $($argument:literal)?)* ;
                )*
            }
        )*
    ) => {
        pub use $module::$message;

        pub mod $module {
            use $crate::messages::schema::types::*;

            $(
                #[derive(Clone, Debug, PartialEq)]
                pub struct $name {
                    $(pub $field: $type,)*
                }

                impl $name {
                    const ROWS: &'static [FieldSpec] = &[$(
                        FieldSpec::new(stringify!($field), $crate::messages::schema::first_number!($type $(, $initial)?))
                            $(.$how($($argument)?))*,
                    )*];

                    $(
                        #[inline]
                        pub fn $with(mut self, value: $type) -> Self {
                            self.$field = value;
                            self
                        }
                    )*
                }

                impl Default for $name {
                    fn default() -> Self {
                        Self { $($field: $crate::messages::schema::first_value!($($initial)?),)* }
                    }
                }

                impl Struct for $name {
                    fn show(&self, to: Visitor<'_>) {
                        to(Self::ROWS, &[$(&self.$field),*]);
                    }

                    fn edit(&mut self, with: Editor<'_>) {
                        with(Self::ROWS, &mut [$(&mut self.$field),*]);
                    }
                }
            )*
        }
    };
}

/// Types used in the tables.
pub mod types {
    pub use bytes::Bytes;
    pub use uuid::Uuid;

    pub use super::FieldSpec;
    pub use crate::messages::fields::{Editor, Struct, Visitor};
    pub use crate::messages::*;
    pub use crate::text::StrBytes;
}

pub(crate) use {first_number, first_value, message};
