//! Kafka's internal records and its messages as trees of named values, for display.
//!
//! The names are those of the struct fields. Absent values are [`DisplayValue::Null`]. Trees cannot be converted back
//! to records.

use bytes::Bytes;

use crate::ids::{
    BrokerEpoch, DirectoryId, LeaderEpoch, NodeId, Offset, PartitionId, ProducerId, TopicId, Uuid,
};

/// Value in a tree, possibly with further values in it.
#[derive(Clone, Debug, PartialEq)]
pub enum DisplayValue {
    /// Absent value.
    Null,
    /// Boolean.
    Bool(bool),
    /// Integer.
    Integer(i64),
    /// Floating-point number.
    Float(f64),
    /// Text, or an id in Kafka's text format.
    Text(String),
    /// Bytes.
    Bytes(Bytes),
    /// List of values.
    List(Vec<DisplayValue>),
    /// Fields in the order of the schema.
    Struct(Vec<(&'static str, DisplayValue)>),
}

/// Type that can be converted to a tree for display.
pub trait ToDisplayValue {
    /// Returns the value as a tree.
    fn show(&self) -> DisplayValue;
}

macro_rules! integers {
    ($($type:ty)*) => {$(
        impl ToDisplayValue for $type {
            fn show(&self) -> DisplayValue {
                DisplayValue::Integer((*self).into())
            }
        }
    )*};
}

integers!(i8 i16 u16 i32 i64);

macro_rules! wrappers {
    ($($type:ty)*) => {$(
        impl ToDisplayValue for $type {
            fn show(&self) -> DisplayValue {
                self.0.show()
            }
        }
    )*};
}

wrappers!(NodeId PartitionId LeaderEpoch Offset ProducerId BrokerEpoch TopicId DirectoryId);

impl ToDisplayValue for bool {
    fn show(&self) -> DisplayValue {
        DisplayValue::Bool(*self)
    }
}

impl ToDisplayValue for f64 {
    fn show(&self) -> DisplayValue {
        DisplayValue::Float(*self)
    }
}

impl ToDisplayValue for Uuid {
    fn show(&self) -> DisplayValue {
        DisplayValue::Text(self.to_string())
    }
}

impl ToDisplayValue for String {
    fn show(&self) -> DisplayValue {
        DisplayValue::Text(self.clone())
    }
}

impl ToDisplayValue for Bytes {
    fn show(&self) -> DisplayValue {
        DisplayValue::Bytes(self.clone())
    }
}

impl<T: ToDisplayValue> ToDisplayValue for Option<T> {
    fn show(&self) -> DisplayValue {
        self.as_ref().map_or(DisplayValue::Null, ToDisplayValue::show)
    }
}

impl<T: ToDisplayValue> ToDisplayValue for Vec<T> {
    fn show(&self) -> DisplayValue {
        DisplayValue::List(self.iter().map(ToDisplayValue::show).collect())
    }
}
