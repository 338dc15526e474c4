//! `kafka-reassign-partitions`: plans, starts, lists, verifies and cancels reassignments.
//!
//! No command of `kr` starts a throttled move and leaves it running, so this script describes its changes itself. Runbooks
//! search its output, which therefore has Kafka's exact lines.

mod directories;
mod execute;
mod finish;
mod generate;

use std::collections::{BTreeMap, BTreeSet};

use kr_client::ErrorCode;
use kr_client::admin::TopicPartition;
use kr_ops::change::{Change, Intent};
use kr_ops::reassign::plan::{RequestedReplicas, read_file};
use kr_ops::report::{Failure, Report};
use kr_text::causes::with_causes;
use kr_text::list::comma_separated;
use kr_wire::ids::NodeId;

use super::call::{Call, ScriptError};
use crate::args::{ChangeArgs, ConfirmArgs};
use crate::change::ChangeRun;
use crate::error::CliError;
use crate::inputs::files::read_text;

pub(super) const OPTIONS: &str = "bootstrap-server= bootstrap-controller= command-config= zookeeper= generate execute verify \
    cancel list reassignment-json-file= topics-to-move-json-file= broker-list= disable-rack-aware additional throttle= \
    replica-alter-log-dirs-throttle= disallow-replication-factor-change preserve-throttles timeout= yes y unsafe? dry-run";

/// Content of a reassignment file.
type Assignment = BTreeMap<TopicPartition, RequestedReplicas>;

/// Runs `kafka-reassign-partitions`.
pub(super) async fn run(call: &mut Call) -> Result<(), ScriptError> {
    let action = call.options.action("generate execute verify cancel list")?;
    // Other scripts take this option for the address of the cluster.
    if action != "generate" && call.options.flag("broker-list") {
        return Err(CliError::usage("--broker-list works only with --generate").into());
    }

    let outcome = match action {
        "generate" => generate::run(call).await,
        "execute" => execute::run(call).await,
        "verify" => finish::verify(call).await,
        "cancel" => finish::cancel(call).await,
        _ => list(call).await,
    };
    // Kafka's tool prints its errors to standard output.
    if let Err(ScriptError::Unreported(error)) = &outcome {
        call.print_escaped(&format!("Error: {}", with_causes(error)))?;
    }
    outcome
}

async fn list(call: &mut Call) -> Result<(), ScriptError> {
    call.connect().await?;
    let under_way = call.context.client().await?.list_reassignments(None).await?;
    if under_way.is_empty() {
        return call.print("No partition reassignments found.");
    }

    call.print("Current partition reassignments:")?;
    for (name, moving) in under_way {
        let lists = [("replicas", moving.replicas), ("adding", moving.adding), ("removing", moving.removing)];
        let lists = lists.iter().filter(|(_, brokers)| !brokers.is_empty());
        let parts: Vec<_> =
            lists.map(|(label, brokers)| format!("{label}: {}.", comma_separated(brokers))).collect();
        call.print_escaped(&format!("{name}: {}", parts.join(" ")))?;
    }
    Ok(())
}

/// Takes `--reassignment-json-file`, and reads that file.
fn read_assignment(call: &mut Call) -> Result<Assignment, CliError> {
    let path = call.options.required("reassignment-json-file")?;
    let text = read_text(&path, &mut call.context)?;
    read_file(&text).map_err(|error| CliError::usage(format!("cannot use the plan {path}")).caused_by(error))
}

fn topics_of(assignment: &Assignment) -> BTreeSet<String> {
    assignment.keys().map(|name| name.topic.to_string()).collect()
}

fn brokers_of(assignment: &Assignment) -> BTreeSet<NodeId> {
    assignment.values().flat_map(|wanted| wanted.replicas.iter().copied()).collect()
}

fn plural(count: usize) -> &'static str {
    if count == 1 { "" } else { "s" }
}

/// Reviews a change. As in Kafka, throttles stay until `--verify` or `--cancel` clears them in a step of its own.
async fn review(call: &mut Call, change: Change) -> Result<ChangeRun, CliError> {
    let intent = Intent { keeps_throttles: true, ..change.into() };
    let args = change_args(call);
    ChangeRun::review(&mut call.context, intent, args).await
}

/// Returns the consent to a change. The option that selects the action counts as confirmation.
fn change_args(call: &Call) -> ChangeArgs {
    ChangeArgs {
        dry_run: call.consent.is_dry_run,
        confirm: ConfirmArgs { yes: true },
        ..ChangeArgs::default()
    }
}

/// Sends a change, and returns its failures.
async fn send(call: &mut Call, reviewed: &ChangeRun) -> Result<Vec<Failure>, CliError> {
    let mut report = Report::default();
    reviewed
        .send(&mut call.context, &mut report, |report, sent| {
            // A move that finishes before it is cancelled is no failure.
            sent.accept(ErrorCode::NO_REASSIGNMENT_IN_PROGRESS);
            // The journal tells a partial failure from a complete one by the items.
            report.items.extend(sent.has_effect.then_some(()));
        })
        .await?;
    Ok(report.failures)
}

/// Prints the failures below a heading and fails, if there are any.
fn check_failures(call: &mut Call, heading: &str, failures: &[Failure]) -> Result<(), ScriptError> {
    call.context.print_gaps_and_failures(failures);
    let Some(first) = failures.first() else { return Ok(()) };

    call.print(heading)?;
    for failure in failures {
        call.print_escaped(&format!("{}: {}", failure.target, failure.message))?;
    }
    Err(ScriptError::Reported(first.message.clone()))
}
