//! Plans a run without the outdated letters: those whose key was updated or deleted in a compacted target.
//!
//! A letter that cannot be checked may be outdated, so it stops the run before the first write.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::produce::partitioner::Partitioner;
use kr_client::{Client, ConsumedRecord};
use kr_wire::ids::{Offset, PartitionId};

use super::plan::{KEYS_MAX, ResendPlan, plan};
use super::{ResendRequest, Scope};
use crate::change::{Resend, ResentKeys};
use crate::error::{Kind, OpsError};
use crate::keys::Doubt;
use crate::report::Failure;
use crate::review::keys::warning;

/// Last hint of each refusal.
const INCLUDE_HINT: &str = "--include-outdated sends the records anyway";

/// Positions of the outdated records for each target that has any.
pub type OutdatedRecords = BTreeMap<String, BTreeSet<(PartitionId, Offset)>>;

/// Treatment of outdated letters.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outdated {
    /// They stay unsent.
    Exclude,
    /// They are sent, as a consequence.
    Include,
}

/// Options of [`prepare`] that do not select records.
pub struct PlanOptions<'a> {
    /// Treatment of outdated letters.
    pub outdated: Outdated,
    /// True to predict what the brokers would deny.
    pub is_dry_run: bool,
    /// Returns the partitioner that the context stores for a topic.
    pub stored_partitioner: &'a dyn Fn(&str) -> Option<Partitioner>,
}

/// Run that is ready for its review.
#[derive(Debug)]
pub struct PreparedResend {
    /// Records to send.
    pub plan: ResendPlan,
    /// Their description.
    pub resend: Resend,
    /// Outdated records, whether they are sent or not.
    pub outdated: OutdatedRecords,
}

/// Selects the records for which `matches` returns true. Its error is the reason why it cannot test a record.
pub async fn prepare(
    client: &Client,
    request: &ResendRequest,
    options: &PlanOptions<'_>,
    mut matches: impl AsyncFnMut(&ConsumedRecord) -> Result<bool, Box<Failure>>,
) -> Result<PreparedResend, OpsError> {
    let mut prepared = prepare_once(client, request, options, &mut matches).await?;
    if options.outdated == Outdated::Include {
        prepared.plan.watches.clear();
        return Ok(prepared);
    }

    let is_checked = prepared.resend.keys.iter().all(|keys| keys.unchecked == 0);
    if is_checked
        && !prepared.outdated.is_empty()
        && let Scope::Range { limit, .. } = request.scope
    {
        let mut keys = prepared.resend.keys;
        if limit.is_some() {
            // Current records take the places of outdated ones, so those beyond the limit are checked too.
            let mut all = plan(client, &without_limit(request), false, &mut matches).await?;
            keys.extend(all.place_keys(client, options.stored_partitioner).await?);
        }

        keys.retain(|keys| keys.is_compacted == Some(true));
        let outdated = outdated_records(&keys);
        let excluded = outdated.values().flatten().copied().collect();
        let current = ResendRequest { excluded, ..request.clone() };
        prepared =
            PreparedResend { outdated, ..prepare_once(client, &current, options, &mut matches).await? };
    }

    prepared.resend.keys.iter().try_for_each(require_current)?;
    Ok(prepared)
}

async fn prepare_once(
    client: &Client,
    request: &ResendRequest,
    options: &PlanOptions<'_>,
    matches: impl AsyncFnMut(&ConsumedRecord) -> Result<bool, Box<Failure>>,
) -> Result<PreparedResend, OpsError> {
    let mut plan = Box::pin(plan(client, request, options.is_dry_run, matches)).await?;
    let resend = plan.describe(client, options.stored_partitioner).await?;
    Ok(PreparedResend { outdated: outdated_records(&resend.keys), plan, resend })
}

fn without_limit(request: &ResendRequest) -> ResendRequest {
    let mut request = request.clone();
    if let Scope::Range { limit, .. } = &mut request.scope {
        *limit = None;
    }
    request
}

fn outdated_records(findings: &[ResentKeys]) -> OutdatedRecords {
    let mut outdated = OutdatedRecords::new();
    for keys in findings.iter().filter(|keys| !keys.outdated.is_empty()) {
        outdated.entry(keys.topic.clone()).or_default().extend(&keys.outdated);
    }
    outdated
}

/// Returns an error unless the findings show that no selected record is outdated.
fn require_current(keys: &ResentKeys) -> Result<(), OpsError> {
    let ResentKeys { topic, is_compacted, doubtful, outdated, unchecked } = keys;
    if *is_compacted == Some(false) {
        return Ok(());
    }

    let mut doubts = doubtful
        .iter()
        .flat_map(|(record, placement)| placement.doubts.iter().map(move |doubt| (record, doubt)));
    let stops =
        |doubt: &Doubt| doubt.is_outdated() || matches!(doubt, Doubt::Incomplete(_) | Doubt::Unstable);
    let reason = if *unchecked > 0 {
        format!("one run can check only {KEYS_MAX} keys of \"{topic}\" for newer records")
    } else if let Some((record, doubt)) = doubts.find(|(_, doubt)| stops(doubt)) {
        format!("record {record} may be outdated in \"{topic}\": {}", warning(doubt, is_compacted.is_none()))
    } else if let Some((partition, offset)) = outdated.first() {
        format!("record {partition}:{offset} may be outdated in \"{topic}\": its key has another value")
    } else {
        return Ok(());
    };

    let mut error = OpsError::new(Kind::Refused, format!("did not resend any record: {reason}"));
    if is_compacted.is_none() {
        error =
            error.hint(format!("with DescribeConfigs on \"{topic}\", kr can tell whether it is compacted"));
    }
    if *unchecked > 0 {
        error = error.hint("select fewer records with --partition, --offset or --until");
    }
    Err(error.hint(INCLUDE_HINT))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::keys::{Gap, Placement, Reason};

    #[test]
    fn only_fully_checked_records_count_as_current_where_compaction_is_possible() {
        let is_current = |is_compacted, doubt| {
            let placement = Placement {
                partition: None,
                reason: Reason::Source,
                replaced: None,
                is_policy_unknown: false,
                doubts: vec![doubt],
                valid_until: None,
            };
            let doubtful = vec![("0:0".to_owned(), placement)];
            require_current(&ResentKeys {
                topic: "t".into(),
                is_compacted,
                doubtful,
                outdated: Vec::new(),
                unchecked: 0,
            })
            .is_ok()
        };

        for doubt in [Doubt::Unstable, Doubt::Vanished, Doubt::Incomplete(Gap::CutShort(5))] {
            let results = [Some(true), None, Some(false)].map(|policy| is_current(policy, doubt.clone()));
            assert_eq!(results, [false, false, true], "{doubt:?}");
        }
        assert!(is_current(Some(true), Doubt::Guessed));
    }
}
