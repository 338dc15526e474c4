//! Captions of the steps. Each function returns `None` until its event has been observed, and takes every figure from the
//! observations. A caption has at most two sentences, for a reader who knows only topics and partitions.
//!
//! A time is given only if one of Kafka's timeouts decides it.

pub(crate) mod cleaning;
pub(crate) mod group;
pub(crate) mod partition;
pub(crate) mod quorum;
pub(crate) mod topic;

use std::collections::BTreeSet;

use kr_monitor::format::{counted, span};
use kr_monitor::lab::report::Report;
use kr_text::list::enumeration;
use kr_wire::ids::NodeId;

use crate::cast::VOTERS;
use crate::history::Term;
use crate::log_files::Record;
use crate::observed::Observed;

/// Returns the start of a sentence about an election, as in `After 8.1s, `. Somebody may have caused it before the step.
fn after(seen: &Observed, election: &Term) -> String {
    match election.time > seen.step_began {
        true => format!("After {}, ", span(election.time.since(seen.step_began))),
        false => "Before this step, ".to_owned(),
    }
}

/// Returns the size of a majority, as in `2 of the 3 controllers`.
fn majority() -> String {
    format!("{} of the {} controllers", VOTERS.len() / 2 + 1, VOTERS.len())
}

/// Returns a clause about the records that a probe has lost.
fn losses(probe: &Report) -> String {
    match probe.counts.lost {
        0 => "no record is lost".to_owned(),
        lost => format!("the probe misses {}", counted(lost as i64, "acknowledged record")),
    }
}

/// Returns ids in ascending order, as in `1, 2 and 3`.
fn listed(nodes: &[NodeId]) -> String {
    enumeration(BTreeSet::from_iter(nodes))
}

/// Returns the number of some records, as in `2 records`, if there are any.
fn how_many(records: &[&Record]) -> Option<String> {
    (!records.is_empty()).then(|| counted(records.len() as i64, "record"))
}
