//! Parts of `kr reassign` that other commands share: the option `--by`, and the elections and the environment of an
//! execution.

use std::collections::{BTreeMap, BTreeSet};

use clap::ValueEnum;
use kr_client::Client;
use kr_client::admin::TopicPartition;
use kr_client::journal::Outcome;
use kr_client::safety::Operation;
use kr_ops::change::ReplicaMoves;
use kr_ops::error::Kind;
use kr_ops::reassign::earlier_runs::{EarlierRuns, planned_partitions};
use kr_ops::reassign::execution::ExecutionEnvironment;
use kr_ops::reassign::plan::{self, BalanceMeasure, Plan, PlanCluster, PlanError, PlanRequest, Strategy};
use kr_ops::reassign::planned_leaders::{needed_elections, not_elected};
use kr_ops::send::finish_earlier_runs;
use kr_text::list::comma_separated;
use kr_text::shell::option;

use super::{journal, throttles};
use crate::context::Context;
use crate::context::cluster_identity::cluster_identity;
use crate::error::CliError;
use kr_ops::reassign::plan::Caveat;

/// `--by`
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum BalanceArg {
    /// Number of replicas
    #[default]
    Count,
    /// Bytes on disk
    Bytes,
}

impl From<BalanceArg> for BalanceMeasure {
    fn from(arg: BalanceArg) -> Self {
        match arg {
            BalanceArg::Count => Self::Count,
            BalanceArg::Bytes => Self::Bytes,
        }
    }
}

/// Returns the hints for a command that is interrupted while it may have started moves. `next_step` says how to go on.
pub fn interruption_hints(next_step: &str) -> Vec<String> {
    let state = "the moves that have started continue, and keep their throttle; see `kr reassign status`";
    vec![state.to_owned(), next_step.to_owned()]
}

/// Returns the moves of the cluster in the journal. If that cannot be read, the review warns of what is unknown.
pub fn earlier_runs(client: &Client, context: &Context) -> EarlierRuns {
    let entries = journal::entries(context).unwrap_or_default();
    EarlierRuns::from_journal(&entries, cluster_identity(client, &context.environment).as_deref())
}

/// Returns the plans with waves or pauses that processes of this user are running in a cluster, by their id in the journal.
/// Such a run stops only if one of its running moves is cancelled.
pub fn live_runs(client: &Client, context: &Context) -> BTreeMap<String, BTreeSet<TopicPartition>> {
    let Some(journal) = context.journal() else { return BTreeMap::new() };
    let cluster = cluster_identity(client, &context.environment);

    let mut entries = journal.entries().unwrap_or_default();
    entries.retain(|entry| {
        let has_no_result = entry.ended.as_ref().is_some_and(|ended| ended.outcome == Outcome::Unknown);
        has_no_result && entry.begun.cluster_id == cluster && journal.is_running(&entry.id)
    });
    entries.iter().map(|entry| (entry.id.clone(), planned_partitions(entry))).collect()
}

/// Returns an environment that stores the previous throttles next to the journal.
pub fn environment(client: &Client, context: &Context) -> ExecutionEnvironment {
    ExecutionEnvironment {
        throttle_file: throttles::store_file(context, client),
        may_restore_throttles: throttles::may_restore(context, client),
    }
}

/// Ends the throttles that earlier runs have left, for a command that moves nothing in these topics. `plan` has no
/// remaining move.
pub async fn end_earlier_throttles(
    plan: &ReplicaMoves,
    topics: &BTreeSet<&str>,
    context: &mut Context,
) -> Result<(), CliError> {
    let client = context.client().await?;
    finish_earlier_runs(&client, plan, topics, &environment(&client, context), context).await;
    Ok(())
}

/// Adds the elections that give the partitions their planned leaders, also those that an earlier run has moved. If the
/// command cannot elect, it warns instead, so that the elections never prevent the moves.
pub async fn add_elections(client: &Client, step: &mut ReplicaMoves, context: &mut Context) {
    let moved = step.moves.iter().map(|change| (&change.partition, &change.to));
    let requested = step.requested.iter().map(|(name, wanted)| (name, &wanted.replicas));
    step.elections = needed_elections(client, moved.chain(requested));
    if step.elections.is_empty() {
        return;
    }

    let reason = match why_not_to_elect(step, context) {
        Some(reason) => reason.to_owned(),
        None => match client.check_operations(&[Operation::PARTITION_ELECT]).await {
            Ok(()) => return,
            Err(error) => error.to_string(),
        },
    };
    let message = not_elected(&step.elections, &reason);
    // The replicas are the result. The controller moves the leaders later if it balances them automatically.
    context.note(message);
    step.elections.clear();
}

/// Returns the option or safety rule that excludes the elections but not the moves.
fn why_not_to_elect(step: &ReplicaMoves, context: &Context) -> Option<&'static str> {
    let safety = &context.config.safety;
    let exceeds_limit = |partitions: usize| safety.max_blast.is_some_and(|most| partitions > most);
    if step.how.only_starts {
        Some("this command does not wait for the moves")
    } else if safety.read_only && step.moves.is_empty() {
        Some("the context is read-only")
    } else if safety.protects(&[Operation::PARTITION_ELECT]) && !context.io.can_ask() {
        Some("the context allows elections only at a terminal")
    } else if exceeds_limit(step.partitions().len()) && !exceeds_limit(step.moves.len()) {
        Some("that would exceed max_blast of the context")
    } else {
        None
    }
}

/// Returns the advice for an impossible plan, with the options that would make it possible.
fn plan_hint(error: &PlanError, request: &PlanRequest) -> String {
    /// Maximum number of topics that the hint names.
    const NAMED_TOPICS_MAX: usize = 20;

    let PlanError::TooFew { blocking_topics, .. } = error else { return error.hint().to_owned() };
    let more_brokers = if !request.targets.is_empty() {
        "name more brokers with --to, or leave that option out"
    } else if !request.exclusions.brokers.is_empty() {
        "name fewer brokers with --exclude-broker, add a broker, or use a lower replication factor"
    } else {
        error.hint()
    };
    if blocking_topics.is_empty() || !matches!(request.strategy, Strategy::Drain { .. }) {
        return more_brokers.to_owned();
    }

    let exclusion = if blocking_topics.len() <= NAMED_TOPICS_MAX {
        option("--exclude-topic", &comma_separated(blocking_topics))
    } else {
        format!("--exclude-topic for the {} topics that need more brokers", blocking_topics.len())
    };
    format!("add {exclusion} to move the other topics; otherwise {more_brokers}")
}

/// Makes a plan, and returns it with its warnings. The caveats that remain in the plan only say how even it is.
pub fn make_plan(cluster: &PlanCluster, request: &PlanRequest) -> Result<(Plan, Vec<Caveat>), CliError> {
    let mut plan = plan::plan(cluster, request).map_err(|error| {
        let kind = if error.is_contradiction() { Kind::Usage } else { Kind::Failed };
        let hint = plan_hint(&error, request);
        CliError::new(kind, "cannot create the plan").caused_by(error).hint(hint)
    })?;
    let warnings = plan.caveats.extract_if(.., |caveat| caveat.is_warning()).collect();
    Ok((plan, warnings))
}
