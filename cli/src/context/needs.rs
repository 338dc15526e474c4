//! Connections and requests that the client starts early for each command. A missing row only costs round trips.

use clap::ArgMatches;
use kr_client::options::Needs;

use crate::args::{innermost, is_below};

/// Commands that confirm that their broker is up to date.
const QUORUM: &[&str] = &[
    "doctor",
    "explain",
    "group explain",
    "partition describe",
    "partition explain",
    "partition list",
    "pulse",
    "topic config append",
    "topic config set",
    "topic config subtract",
    "topic config unset",
    "topic delete",
    "topic describe",
    "topic list",
];

/// Commands that ask leaders or coordinators, or wait for all brokers, besides those that fetch records.
const BROKERS: &[&str] = &[
    "group describe",
    "group lag",
    "group list",
    "offset list",
    "partition describe",
    "partition explain",
    "partition list",
    "topic config append",
    "topic config set",
    "topic config subtract",
    "topic config unset",
    "topic create",
    "topic delete",
    "topic describe",
    "topic groups",
    "topic offsets",
];

/// Commands that usually fetch records.
const RECORDS: &[&str] = &[
    "consume",
    "doctor",
    "explain",
    "group explain",
    "group reset",
    "offset reset",
    "pulse",
    "tail",
    "topic analyze",
    "topic consume",
];

/// Returns the needs of a command that runs once.
pub(crate) fn of(matches: &ArgMatches) -> Needs {
    let (path, _) = innermost(matches);
    let is_among = |commands: &[&str]| commands.iter().any(|command| is_below(&path, command));
    Needs {
        quorum: is_among(QUORUM),
        brokers: is_among(BROKERS) || is_among(RECORDS),
        records: is_among(RECORDS),
    }
}
