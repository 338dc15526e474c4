//! Parts of a log that take no memory until they are changed.
//!
//! A broker can have 100,000 logs, most of them without records.

use std::ops::{Deref, DerefMut};

/// Type with a constant that equals its default value.
pub(crate) trait Empty: Default + 'static {
    /// Default value.
    const EMPTY: &'static Self;
}

/// Value that is allocated by the first mutable access. Until then, it has the size of a pointer and reads as empty.
#[derive(Debug, Default)]
pub(crate) struct Lazy<T>(Option<Box<T>>);

impl<T> From<T> for Lazy<T> {
    fn from(value: T) -> Self {
        Self(Some(Box::new(value)))
    }
}

impl<T: Empty> Deref for Lazy<T> {
    type Target = T;

    fn deref(&self) -> &T {
        self.0.as_deref().unwrap_or(T::EMPTY)
    }
}

impl<T: Empty> DerefMut for Lazy<T> {
    fn deref_mut(&mut self) -> &mut T {
        self.0.get_or_insert_default()
    }
}
