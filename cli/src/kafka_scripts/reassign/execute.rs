//! `--execute`: prints the assignment for a rollback, sets the throttles, and starts the moves without waiting for them.

use kr_ops::change::{Change, ReplicaMoves};
use kr_ops::reassign::execution::ExecutionOptions;
use kr_ops::reassign::plan::{PlanCluster, write_assignment};
use kr_ops::reassign::{plan_cluster, requested};
use kr_ops::report::Failure;
use kr_text::list::comma_separated;

use super::directories::{self, current_assignment};
use super::{Assignment, check_failures, plural, read_assignment, review, send};
use crate::change::reassignment::earlier_runs;
use crate::error::CliError;
use crate::kafka_scripts::call::{Call, ScriptError};

const ALREADY_RUNNING: &str = "Cannot execute because there is an existing partition assignment.  Use --additional to \
    override this and create a new partition assignment in addition to the existing one. The --additional flag can also be \
    used to change the throttle by resubmitting the current reassignment.";
const MUST_VERIFY: &str = "Warning: You must run --verify periodically, until the reassignment completes, to ensure the throttle is removed.";

/// Runs `--execute`.
pub(super) async fn run(call: &mut Call) -> Result<(), ScriptError> {
    let mut wanted = read_assignment(call)?;
    let is_additional = call.options.flag("additional");
    let keeps_factors = call.options.flag("disallow-replication-factor-change");
    let throttle = rate(call, "throttle")?;
    let directory_throttle = rate(call, "replica-alter-log-dirs-throttle")?;
    let timeout = directories::start_timeout(call)?;
    if wanted.is_empty() {
        return Err(CliError::usage("Partition reassignment list cannot be empty").into());
    }
    call.connect().await?;

    let client = call.context.client_to_change().await?;
    let cluster = plan_cluster::describe_cluster(&client, &mut call.context).await?;
    let under_way = client.list_reassignments(None).await?;
    if !is_additional && !under_way.is_empty() {
        call.print(ALREADY_RUNNING)?;
        return Err(ScriptError::Reported(ALREADY_RUNNING.to_owned()));
    }
    plan_cluster::refuse_hidden(&client, &cluster, wanted.keys().map(|name| &*name.topic)).await?;
    requested::check(&wanted, &cluster)?;

    let rollback = write_assignment(&current_assignment(&client, &cluster, &wanted).await);
    let mut failures = if keeps_factors { without_factor_changes(&mut wanted, &cluster) } else { Vec::new() };
    let mut how =
        ExecutionOptions { throttle, directory_throttle, only_starts: true, ..ExecutionOptions::default() };
    if directory_throttle.is_some() && requested::directories(&wanted).next().is_none() {
        call.context
            .note("--replica-alter-log-dirs-throttle has no effect: the plan names no log directories");
        how.directory_throttle = None;
    }
    requested::check_directories(&client, &wanted, how.directory_throttle).await?;

    let moves = requested::remaining_moves(&wanted, &cluster, &under_way);
    let mut step = ReplicaMoves { moves, how, requested: wanted.clone(), ..ReplicaMoves::default() };
    earlier_runs(&client, &call.context).resume(&mut step, &under_way);
    let reviewed = review(call, Change::MoveReplicas(step)).await?;
    call.print(&format!("Current partition replica assignment\n\n{rollback}\n"))?;
    call.print("Save this to use as the --reassignment-json-file option during rollback")?;
    failures.extend(send(call, &reviewed).await?);

    if throttle.or(directory_throttle).is_some() {
        call.print_success(MUST_VERIFY)?;
    }
    check_failures(call, "Error reassigning partition(s):", &failures)?;
    for (kind, rate) in [("inter-broker", throttle), ("replica-alter-dir", directory_throttle)] {
        if let Some(rate) = rate {
            call.print_success(&format!("The {kind} throttle limit was set to {rate} B/s"))?;
        }
    }
    let names = comma_separated(wanted.keys());
    call.print_success(&format!(
        "Successfully started partition reassignment{} for {names}",
        plural(wanted.len())
    ))?;
    directories::wait_for_start(call, &wanted, timeout).await
}

/// Takes a rate in bytes per second. A negative one means no throttle.
fn rate(call: &mut Call, option: &str) -> Result<Option<u64>, CliError> {
    Ok(call.options.number(option)?.and_then(|rate| u64::try_from(rate).ok()))
}

/// Takes the partitions out of a plan whose replication factor would change. As in Kafka, the others still move.
fn without_factor_changes(wanted: &mut Assignment, cluster: &PlanCluster) -> Vec<Failure> {
    let mut failures = Vec::new();
    wanted.retain(|name, wanted| {
        let before = cluster.partitions[name].replicas.len();
        let after = wanted.replicas.len();
        if before != after {
            let message = format!("The replication factor is changed from {before} to {after}");
            failures.push(Failure::new("INVALID_REPLICATION_FACTOR", name.to_string(), message));
        }
        before == after
    });
    failures
}
