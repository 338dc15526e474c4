//! Tests of the comparison of a change with the review that a dialog has shown.

use kr_client::admin::TopicPartition;
use kr_wire::ids::{NodeId, PartitionId};

use super::deletion;
use crate::change::{Change, Intent, Source};
use crate::reassign::plan::Move;
use crate::review::Reviewed;
use crate::review::shown::ShownReview;
use crate::review::state::State;

/// Returns the error for sending `now` after `shown` was confirmed, or an empty text.
fn refusal(shown: impl Into<Intent>, now: impl Into<Intent>) -> String {
    let reviewed = |intent| Reviewed::of(&State::default(), intent);
    let checked = ShownReview::of(&reviewed(shown.into())).check(&reviewed(now.into()));
    checked.err().map(|error| error.message).unwrap_or_default()
}

#[test]
fn new_warning_stops_a_change_but_new_numbers_do_not() {
    assert_eq!(refusal(deletion("t", 1, 1), deletion("t", 50, 50)), "");
    assert_eq!(refusal(deletion("t", 1, 1), deletion("t", 0, 1)), "");
    assert!(refusal(deletion("t", 0, 0), deletion("t", 1, 1)).contains("did not show this: deletes topic"));
}

#[test]
fn new_target_or_higher_risk_stops_a_change() {
    assert!(refusal(deletion("t", 0, 0), deletion("u", 0, 0)).contains("a change of u"));

    let careful = || Intent { source: Source::Computed, ..Intent::default() };
    assert!(refusal(Intent::default(), careful()).contains("risk"));
    assert_eq!(refusal(careful(), Intent::default()), "");
}

#[test]
fn other_replicas_stop_a_change() {
    let to = |broker| {
        let partition = TopicPartition::new("t", PartitionId(0));
        Change::from(vec![Move { partition, from: vec![NodeId(3)], to: vec![NodeId(broker)], bytes: None }])
    };

    assert_eq!(refusal(to(1), to(1)), "");
    assert!(refusal(to(1), to(2)).contains("t-0 gets the replicas 2"));
}
