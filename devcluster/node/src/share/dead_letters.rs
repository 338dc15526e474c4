//! Copies of dead letters to the dead-letter topics of share groups (KIP-1191, Kafka: `ShareGroupDLQStateManager`).
//!
//! The share partition returns the records to copy when the share coordinator has saved that they are to be archived.
//! Members do not wait for the copy. If it fails permanently, the error is logged and the records are archived anyway.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use kr_coordinator::DeadLetters;
use kr_wire::ids::Offset;
use kr_wire::time::Mono;

use super::key::ShareKey;

mod run;

/// First pause before a copy is repeated; it doubles with each attempt.
const FIRST_BACKOFF: Duration = Duration::from_millis(10);
/// Longest pause before a copy is repeated.
const MAX_BACKOFF: Duration = Duration::from_millis(500);
/// Time without progress after which a copy has failed. Kafka's five attempts take about as long.
const MAX_WAIT: Duration = Duration::from_secs(15);

/// Copies that have not ended, by number.
#[derive(Default)]
pub(crate) struct DeadLetterCopies {
    copies: BTreeMap<u64, Copying>,
    due: BTreeSet<(Mono, u64)>,
    next: u64,
}

/// Dead letters of one share partition that are being copied.
struct Copying {
    key: ShareKey,
    /// Number of the share partition, which another leader or a later run of this one may have replaced.
    share_partition: u64,
    letters: DeadLetters,
    /// Offset of the first dead letter that is not copied.
    next: Offset,
    /// Offset after the last dead letter in the request that is under way.
    sent: Offset,
    give_up_at: Mono,
    backoff: Duration,
}

impl DeadLetterCopies {
    pub(super) fn next_deadline(&self) -> Option<Mono> {
        self.due.first().map(|(at, _)| *at)
    }

    /// Adds dead letters of a share partition, which are sent in this turn.
    pub(super) fn add(&mut self, key: &ShareKey, share_partition: u64, letters: DeadLetters, now: Mono) {
        let (next, sent) = (letters.first, letters.first);
        let (key, give_up_at, backoff) = (key.clone(), now + MAX_WAIT, FIRST_BACKOFF);
        let copying = Copying { key, share_partition, letters, next, sent, give_up_at, backoff };
        self.copies.insert(self.next, copying);
        self.due.insert((now, self.next));
        self.next += 1;
    }
}
