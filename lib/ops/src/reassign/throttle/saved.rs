//! Tells the part of a throttle config that `kr` has set from the part that was there before.
//!
//! A saved value is in one of two states. While `written` has entries, a move of `kr` may still have its throttle in the
//! cluster, and `original` is restored when that is no longer needed. Afterwards, `original` only marks the value as a
//! standing one, and is never written to the cluster again.

use std::collections::BTreeSet;

use kr_client::admin::list_items;
use kr_health::ALL_REPLICAS;
use serde::{Deserialize, Serialize};

/// Earlier value of one throttle config, and the changes that `kr` has made to it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct SavedValue {
    /// Value before the first change; `None` if the config was not set.
    pub original: Option<String>,
    /// Rates or list entries that were sent since then. All are kept, because any request may have failed.
    pub written: BTreeSet<String>,
    /// True if the original value belonged to a move that another tool or machine had started.
    pub is_temporary: bool,
    /// Last throttle that a command has replaced with the original value. An undo can set it again.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cleared: Option<ClearedThrottle>,
}

/// Throttle config before it was cleared.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct ClearedThrottle {
    /// Value of the config.
    pub value: Option<String>,
    /// Content of [`SavedValue::written`] at that time.
    pub written: BTreeSet<String>,
}

impl SavedValue {
    /// Records a change before it is sent. `is_for_a_move` is true if a running move has been given the value `now`.
    pub fn record(&mut self, now: Option<&str>, new: &str, is_for_a_move: bool) {
        let foreign = self.without_own(now);
        // A rate that someone has adjusted during a move does not replace the one from before the move.
        let is_adjustment = is_for_a_move && self.is_changed();
        if foreign != self.original && !is_adjustment {
            self.original.clone_from(&foreign);
            self.is_temporary = is_for_a_move;
        }

        let foreign = items(foreign.as_deref());
        self.written.extend(list_items(new).filter(|item| !foreign.contains(item)).map(str::to_owned));
    }

    /// Returns a value without the changes of `kr`. The changes of others stay.
    pub fn without_own(&self, now: Option<&str>) -> Option<String> {
        let now = now?;
        let (own, foreign): (Vec<&str>, Vec<&str>) =
            list_items(now).partition(|item| self.written.contains(*item));
        if own.is_empty() {
            return Some(now.to_owned());
        }

        let has_replaced_original = now == ALL_REPLICAS || now.parse::<u64>().is_ok();
        if has_replaced_original
            || BTreeSet::from_iter(foreign.iter().copied()) == items(self.original.as_deref())
        {
            return self.original.clone();
        }
        (!foreign.is_empty()).then(|| foreign.join(","))
    }

    /// Returns true if changes of `kr` may still be in the cluster.
    pub fn is_changed(&self) -> bool {
        !self.written.is_empty()
    }

    /// Returns the value that the operator wants while nothing moves.
    pub fn standing(&self) -> Option<&str> {
        self.original.as_deref().filter(|_| !self.is_temporary)
    }
}

/// Returns the entries of a list, or a rate as the only entry.
pub(super) fn items(value: Option<&str>) -> BTreeSet<&str> {
    value.into_iter().flat_map(list_items).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn changed(original: Option<&str>, new: &str) -> SavedValue {
        let mut saved = SavedValue::default();
        saved.record(original, new, false);
        saved
    }

    #[test]
    fn original_rate_returns_whichever_request_has_arrived() {
        let mut saved = changed(Some("70"), "7");
        saved.record(Some("7"), "9", true);

        for now in ["70", "7", "9"] {
            assert_eq!(saved.without_own(Some(now)).as_deref(), Some("70"), "{now}");
        }
    }

    #[test]
    fn changes_of_others_stay() {
        assert_eq!(changed(Some("70"), "7").without_own(Some("8")).as_deref(), Some("8"));
        assert_eq!(changed(Some("70"), "7").without_own(None), None);
        assert_eq!(changed(None, "0:1").without_own(Some("0:1,5:2")).as_deref(), Some("5:2"));
        assert_eq!(changed(None, "0:1").without_own(Some("*")).as_deref(), Some("*"));
    }

    #[test]
    fn lists_return_as_they_were_written() {
        for (original, new) in [
            (None, "0:1"),
            (Some(""), "0:1"),
            (Some("7:1, 0:1"), "7:1,0:1,0:2"),
            (Some("7:1"), "*"),
            (Some("*"), "*"),
        ] {
            assert_eq!(changed(original, new).without_own(Some(new)).as_deref(), original, "{new}");
        }
    }

    #[test]
    fn rate_that_was_set_by_hand_stands_unless_it_was_for_the_move() {
        for (is_for_a_move, standing) in [(true, "70"), (false, "8")] {
            let mut saved = changed(Some("70"), "7");
            saved.record(Some("8"), "9", is_for_a_move);
            assert_eq!(saved.standing(), Some(standing));
        }
    }

    #[test]
    fn rate_of_another_tools_move_is_restored_but_does_not_stand() {
        let mut saved = SavedValue::default();
        saved.record(Some("5"), "9", true);

        assert_eq!(saved.without_own(Some("9")).as_deref(), Some("5"));
        assert_eq!(saved.standing(), None);
    }
}
