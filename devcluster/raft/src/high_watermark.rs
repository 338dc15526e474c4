//! Rules for the high watermark: it follows the records that a majority of voters has flushed, once these include a
//! record of the leader's own epoch.
//!
//! Pure functions. The leader chooses the offsets to pass in.

use kr_wire::ids::Offset;

/// Returns the highest offset that a majority of voters has reached, or `None` while it is unknown.
///
/// `ends` has one entry per voter: its end offset, or `None` if the voter has not fetched yet.
pub(crate) fn majority_end(ends: impl IntoIterator<Item = Option<Offset>>) -> Option<Offset> {
    let mut ends: Vec<Option<Offset>> = ends.into_iter().collect();
    // Sorted in descending order. `None` is below every offset, so unknown voters come last.
    ends.sort_unstable_by(|a, b| b.cmp(a));
    *ends.get(ends.len() / 2)?
}

/// Returns true if `end`, the offset that a majority has reached, may become the high watermark.
///
/// Records of earlier epochs can still be replaced until a majority has a record of the leader's own epoch (KIP-595).
/// `end` must therefore lie beyond the LEADER_CHANGE record at `epoch_start`.
pub(crate) fn may_advance(current: Option<Offset>, end: Offset, epoch_start: Offset) -> bool {
    end > epoch_start && current.is_none_or(|current| end > current)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn end(ends: &[i64]) -> Option<i64> {
        majority_end(ends.iter().map(|end| (*end >= 0).then_some(Offset(*end)))).map(|end| end.0)
    }

    #[test]
    fn majority_end_is_the_median_or_the_lower_of_two() {
        assert_eq!(end(&[7]), Some(7));
        assert_eq!(end(&[7, 5]), Some(5));
        assert_eq!(end(&[3, 7, 5]), Some(5));
        assert_eq!(end(&[3, 7, 5, 6]), Some(5));
        assert_eq!(end(&[1, 9, 5, 6, 7]), Some(6));
    }

    #[test]
    fn majority_end_is_unknown_until_a_majority_is_known() {
        assert_eq!(end(&[9, -1, -1]), None);
        assert_eq!(end(&[9, -1, 4]), Some(4));
        assert_eq!(end(&[]), None);
    }

    #[test]
    fn high_watermark_needs_a_record_of_the_current_epoch() {
        assert!(!may_advance(None, Offset(10), Offset(10)));
        assert!(may_advance(None, Offset(11), Offset(10)));
    }

    #[test]
    fn high_watermark_never_decreases() {
        assert!(!may_advance(Some(Offset(12)), Offset(11), Offset(10)));
        assert!(!may_advance(Some(Offset(12)), Offset(12), Offset(10)));
    }
}
