//! Formats the values of a list as one word, for tables and messages.

/// Returns the items separated by commas: `1,2,3`.
pub fn comma_separated<T: ToString>(items: impl IntoIterator<Item = T>) -> String {
    items.into_iter().map(|item| item.to_string()).collect::<Vec<_>>().join(",")
}
