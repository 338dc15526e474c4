//! Formats the values of a list as one word, for tables and messages.

use std::fmt::{Display, Write as _};

/// Returns the items separated by commas: `1,2,3`.
pub fn comma_separated<T: Display>(items: impl IntoIterator<Item = T>) -> String {
    let mut text = String::new();
    items.into_iter().for_each(|item| push_item(&mut text, &item));
    text.pop();
    text
}

fn push_item(text: &mut String, item: &dyn Display) {
    // Writing to a string cannot fail.
    let _ = write!(text, "{item},");
}
