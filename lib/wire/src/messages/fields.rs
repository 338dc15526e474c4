//! Access to the fields of any message without its type.
//!
//! A field only lends its value, as a [`View`] or a [`Slot`]. All code that works on messages is therefore compiled once,
//! and not for each of the five hundred structs.

use std::mem::size_of;

use bytes::Bytes;
use kafka_protocol::messages::{BrokerId, GroupId, ProducerId, TopicName, TransactionalId};
use uuid::Uuid;

use super::schema::FieldSpec;
use crate::text::StrBytes;

/// Value of a field. `None` stands for null.
#[derive(Clone, Copy)]
pub enum View<'a> {
    Bool(bool),
    I8(i8),
    I16(i16),
    U16(u16),
    I32(i32),
    I64(i64),
    F64(f64),
    Uuid(&'a Uuid),
    Text(Option<&'a StrBytes>),
    Bytes(Option<&'a Bytes>),
    List(Option<&'a dyn List>),
    Struct(&'a dyn Struct),
    /// Struct that is encoded with a marker for null.
    NullableStruct(Option<&'a dyn Struct>),
}

impl View<'_> {
    /// Returns a number that identifies the default value: the value of a number, `None` for null, 0 for other empty
    /// values, and another number for everything else.
    pub fn number(self) -> Option<i64> {
        Some(match self {
            Self::Bool(value) => value.into(),
            Self::I8(value) => value.into(),
            Self::I16(value) => value.into(),
            Self::U16(value) => value.into(),
            Self::I32(value) => value.into(),
            Self::I64(value) => value,
            Self::F64(value) => value.to_bits().cast_signed(),
            Self::Uuid(value) => (!value.is_nil()).into(),
            Self::Text(text) => (!text?.is_empty()).into(),
            Self::Bytes(bytes) => (!bytes?.is_empty()).into(),
            Self::List(list) => (list?.count() > 0).into(),
            Self::Struct(value) => (!value.is_initial()).into(),
            Self::NullableStruct(value) => (!value?.is_initial()).into(),
        })
    }
}

/// Mutable reference to the value of a field.
pub enum Slot<'a> {
    Bool(&'a mut bool),
    I8(&'a mut i8),
    I16(&'a mut i16),
    U16(&'a mut u16),
    I32(&'a mut i32),
    I64(&'a mut i64),
    F64(&'a mut f64),
    Uuid(&'a mut Uuid),
    Text(&'a mut StrBytes),
    Bytes(&'a mut Bytes),
    List(&'a mut dyn List),
    Struct(&'a mut dyn Struct),
    Nullable(&'a mut dyn Nullable),
}

/// Field of any type.
pub trait Field {
    fn view(&self) -> View<'_>;
    fn slot(&mut self) -> Slot<'_>;
}

/// Function that gets the rows of a struct with its fields.
pub type Visitor<'a> = &'a mut dyn FnMut(&'static [FieldSpec], &[&dyn Field]);

/// Function that gets the rows of a struct with its mutable fields.
pub type Editor<'a> = &'a mut dyn FnMut(&'static [FieldSpec], &mut [&mut dyn Field]);

/// Struct of a message.
pub trait Struct {
    fn show(&self, to: Visitor<'_>);
    fn edit(&mut self, with: Editor<'_>);
}

impl dyn Struct + '_ {
    /// Passes the field with this name to `to`, if there is one.
    pub(crate) fn show_field(&self, name: &str, to: &mut dyn FnMut(&FieldSpec, View<'_>)) {
        self.show(&mut |rows, fields| {
            if let Some(position) = rows.iter().position(|row| row.name == name) {
                to(&rows[position], fields[position].view());
            }
        });
    }

    /// Passes the field with this name to `with`, if there is one.
    pub(crate) fn edit_field(&mut self, name: &str, with: &mut dyn FnMut(Slot<'_>)) {
        self.edit(&mut |rows, fields| {
            if let Some(position) = rows.iter().position(|row| row.name == name) {
                with(fields[position].slot());
            }
        });
    }

    /// Returns the position of a numeric field in the table and its value, if the version has a field with this name.
    pub(crate) fn find_number(&self, name: &str, version: i16) -> Option<(usize, i64)> {
        let mut found = None;
        self.show(&mut |rows, fields| {
            let position = rows.iter().position(|row| row.name == name && row.is_in(version));
            found = position.and_then(|position| Some((position, fields[position].view().number()?)));
        });
        found
    }

    fn is_initial(&self) -> bool {
        let mut is_initial = true;
        self.show(&mut |rows, fields| {
            is_initial = rows.iter().zip(fields).all(|(row, field)| field.view().number() == row.initial);
        });
        is_initial
    }
}

/// Array of any type.
pub trait List {
    fn count(&self) -> usize;
    /// Returns the size of an element in memory.
    fn element_bytes(&self) -> usize;
    fn element(&self, index: usize) -> View<'_>;
    fn element_mut(&mut self, index: usize) -> Slot<'_>;
    /// Drops the last elements, or appends default ones. Allocates no spare capacity.
    fn set_count(&mut self, count: usize);
    fn swap_elements(&mut self, first: usize, second: usize);
}

/// Field that can be null.
pub trait Nullable {
    fn set_null(&mut self);
    /// Returns the value, unless it is null.
    fn value(&mut self) -> Option<Slot<'_>>;
    /// Sets the empty value and returns it.
    fn reset(&mut self) -> Slot<'_>;
}

/// Type that can be null: text, bytes, arrays and structs.
pub trait Value: Field + Default {
    fn nullable_view(value: Option<&Self>) -> View<'_>;
}

/// Implements [`Field`] for numbers, and for the ids that wrap one.
macro_rules! numbers {
    ($($type:ty => $variant:ident $(.$inner:tt)?;)*) => {$(
        impl Field for $type {
            fn view(&self) -> View<'_> {
                let value = *self;
                View::$variant(value$(.$inner)?)
            }

            fn slot(&mut self) -> Slot<'_> {
                Slot::$variant(&mut (*self)$(.$inner)?)
            }
        }
    )*};
}

numbers! {
    bool => Bool;
    i8 => I8;
    i16 => I16;
    u16 => U16;
    i32 => I32;
    i64 => I64;
    f64 => F64;
    BrokerId => I32.0;
    ProducerId => I64.0;
}

impl Field for Uuid {
    fn view(&self) -> View<'_> {
        View::Uuid(self)
    }

    fn slot(&mut self) -> Slot<'_> {
        Slot::Uuid(self)
    }
}

/// Implements [`Field`] and [`Value`] for text and bytes, and for the names that wrap a text.
macro_rules! strings {
    ($($type:ty => $variant:ident $(.$inner:tt)?;)*) => {$(
        impl Field for $type {
            fn view(&self) -> View<'_> {
                Self::nullable_view(Some(self))
            }

            fn slot(&mut self) -> Slot<'_> {
                Slot::$variant(&mut (*self)$(.$inner)?)
            }
        }

        impl Value for $type {
            fn nullable_view(value: Option<&Self>) -> View<'_> {
                View::$variant(value$(.map(|name| &name.$inner))?)
            }
        }
    )*};
}

strings! {
    StrBytes => Text;
    GroupId => Text.0;
    TopicName => Text.0;
    TransactionalId => Text.0;
    Bytes => Bytes;
}

impl<T: Struct> Field for T {
    fn view(&self) -> View<'_> {
        View::Struct(self)
    }

    fn slot(&mut self) -> Slot<'_> {
        Slot::Struct(self)
    }
}

impl<T: Struct + Default> Value for T {
    fn nullable_view(value: Option<&Self>) -> View<'_> {
        View::NullableStruct(value.map(|value| value as _))
    }
}

impl<T: Field + Default> Field for Vec<T> {
    fn view(&self) -> View<'_> {
        View::List(Some(self))
    }

    fn slot(&mut self) -> Slot<'_> {
        Slot::List(self)
    }
}

impl<T: Field + Default> Value for Vec<T> {
    fn nullable_view(value: Option<&Self>) -> View<'_> {
        View::List(value.map(|list| list as _))
    }
}

impl<T: Field + Default> List for Vec<T> {
    fn count(&self) -> usize {
        self.len()
    }

    fn element_bytes(&self) -> usize {
        size_of::<T>()
    }

    fn element(&self, index: usize) -> View<'_> {
        self[index].view()
    }

    fn element_mut(&mut self, index: usize) -> Slot<'_> {
        self[index].slot()
    }

    fn set_count(&mut self, count: usize) {
        self.truncate(count);
        self.reserve_exact(count - self.len());
        while self.len() < count {
            self.push(T::default());
        }
    }

    fn swap_elements(&mut self, first: usize, second: usize) {
        self.swap(first, second);
    }
}

impl<T: Value> Field for Option<T> {
    fn view(&self) -> View<'_> {
        T::nullable_view(self.as_ref())
    }

    fn slot(&mut self) -> Slot<'_> {
        Slot::Nullable(self)
    }
}

impl<T: Value> Nullable for Option<T> {
    fn set_null(&mut self) {
        *self = None;
    }

    fn value(&mut self) -> Option<Slot<'_>> {
        Some(self.as_mut()?.slot())
    }

    fn reset(&mut self) -> Slot<'_> {
        self.insert(T::default()).slot()
    }
}
