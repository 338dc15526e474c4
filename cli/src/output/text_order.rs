//! Order of the texts of cells, for `--sort-by`.

use std::cmp::Ordering;

use kr_text::duration::parse_span;
use kr_text::size::parse_bytes;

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
