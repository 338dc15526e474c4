//! Rules of `--sort-by` that all formats share: the column that a name stands for, and the order of its texts.

use std::cmp::Ordering;

use kr_text::duration::parse_span;
use kr_text::size::parse_bytes;

use super::Page;
use super::arrange::tables;
use super::fields::ItemFields;
use super::items::AnyItems;
use super::options::{ViewOptions, normal};
use crate::error::CliError;

/// Returns the options with the whole heading if `--sort-by` has only its first words: `size` for `SIZE OF LEADERS`.
pub(super) fn with_whole_heading(items: &dyn AnyItems, view: &ViewOptions) -> Result<ViewOptions, CliError> {
    let mut view = view.clone();
    let Some(sort) = &mut view.sort else { return Ok(view) };
    let mut page = Page::new(false);
    items.write(&mut page);
    let headings: Vec<String> = tables(&mut page).flat_map(|table| table.head().to_vec()).collect();
    let name = normal(&sort.column);
    let whole = headings.iter().find(|heading| normal(heading).starts_with(&format!("{name}_")));
    if let Some(whole) = whole
        && !headings.iter().any(|heading| normal(heading) == name)
        && ItemFields::of(items)?.find(&name).is_none()
    {
        sort.column.clone_from(whole);
    }
    Ok(view)
}

/// Returns a warning if the items cannot be sorted, because none has a value in the field.
pub(crate) fn warning(items: &dyn AnyItems, view: &ViewOptions) -> Option<String> {
    let sort = view.sort.as_ref()?;
    if items.count() <= 1 {
        return None;
    }

    let fields = ItemFields::of(items).ok()?;
    let field = fields.find(&sort.column)?;
    let is_empty = (0..items.count()).all(|index| fields.sort_key(index, &field).is_null());
    is_empty.then(|| format!("--sort-by has no effect: no item has a value for \"{field}\""))
}

/// Compares the texts of cells by their amounts, then as text. `-` comes last in both directions.
pub(super) fn compare_texts(a: &str, b: &str, is_descending: bool) -> Ordering {
    let amounts = match (amount(a), amount(b)) {
        (Some(a), Some(b)) => a.total_cmp(&b),
        (a, b) => b.is_some().cmp(&a.is_some()),
    };
    let known = amounts.then_with(|| a.cmp(b));
    (a == "-").cmp(&(b == "-")).then(if is_descending { known.reverse() } else { known })
}

/// Returns the bytes of a size, the seconds of a duration, or the number at the beginning of a text. A lower bound counts
/// as its number.
#[expect(clippy::cast_precision_loss, reason = "a table shows only three digits of a size")]
fn amount(text: &str) -> Option<f64> {
    let text = text.strip_prefix("at least ").unwrap_or(text);
    let text = text.strip_suffix(" ago").unwrap_or(text);
    let end = text.find(|c: char| !c.is_ascii_digit() && c != '.' && c != '-').unwrap_or(text.len());
    let number = text[..end].parse().ok()?;
    let with_unit = match text.chars().last()? {
        'B' => parse_bytes(text).ok().map(|bytes| bytes as f64),
        's' | 'm' | 'h' | 'd' => parse_span(text).map(|span| span.as_secs_f64()),
        _ => None,
    };
    Some(with_unit.unwrap_or(number))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn texts_are_ordered_by_their_amounts_with_unknown_ones_last() {
        for ascending in [
            &["0", "9", "at least 900", "1000"][..],
            &["900 B", "1.20 KiB", "99.0 KiB", "2.00 GiB"],
            &["900ms ago", "30s ago", "2m ago"],
            &["900ms", "30s", "1m05s", "2h00m", "1d02h"],
        ] {
            for pair in ascending.windows(2) {
                assert!(compare_texts(pair[0], pair[1], false).is_lt(), "{pair:?}");
                assert!(compare_texts(pair[0], pair[1], true).is_gt(), "{pair:?}");
                assert!([false, true].iter().all(|order| compare_texts(pair[0], "-", *order).is_lt()));
            }
        }
    }
}
