//! Formats lists for tables and messages. All text that names some items and counts the others comes from here.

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

/// Returns the items as in a sentence: `1, 2 and 3`.
pub fn enumeration<T: Display>(items: impl IntoIterator<Item = T>) -> String {
    let items = Vec::from_iter(items.into_iter().map(|item| item.to_string()));
    match items.split_last() {
        Some((last, others)) if !others.is_empty() => format!("{} and {last}", others.join(", ")),
        _ => items.concat(),
    }
}

/// Names the first `max` items, and counts the others: `a, b and 3 more`. A shorter list is `a, b`.
pub fn first_few<T: Display>(items: impl IntoIterator<Item = T>, max: usize) -> String {
    first_few_with(items, max, ", ")
}

/// Like [`first_few`], with another separator.
pub fn first_few_with<T: Display>(items: impl IntoIterator<Item = T>, max: usize, separator: &str) -> String {
    let mut items = items.into_iter().fuse();
    let named: Vec<String> = items.by_ref().take(max).map(|item| item.to_string()).collect();
    and_more(&named.join(separator), items.count())
}

/// Appends the number of omitted items, if there are any: `orders-0 and 3 more`.
pub fn and_more(named: &str, omitted: usize) -> String {
    match remainder(omitted) {
        Some(remainder) => format!("{named} {remainder}"),
        None => named.to_owned(),
    }
}

/// Shortens a list that has a line for each item. Returns the first `max` items, and the [`remainder`].
pub fn first_lines<T>(items: &[T], max: usize) -> (&[T], Option<String>) {
    let (shown, omitted) = items.split_at(items.len().min(max));
    (shown, remainder(omitted.len()))
}

/// Returns the end of a shortened list, such as `and 3 more`; `None` if nothing was omitted.
pub fn remainder(omitted: usize) -> Option<String> {
    (omitted > 0).then(|| format!("and {omitted} more"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_items_beyond_the_maximum_are_counted() {
        let lists = [0, 1, 2, 3, 5].map(|count| first_few(1..=count, 2));
        assert_eq!(lists, ["", "1", "1, 2", "1, 2 and 1 more", "1, 2 and 3 more"]);

        assert_eq!(first_lines(&[1, 2], 2), (&[1, 2][..], None));
        assert_eq!(first_lines(&[1, 2, 3], 2), (&[1, 2][..], Some("and 1 more".to_owned())));
    }
}
