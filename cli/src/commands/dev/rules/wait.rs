//! `kr dev fault wait`: waits until fault rules have fired, so that a test notices a fault that never happened.

use std::time::Duration;

use kr_devcluster::{RuleState, RuleStatus, awaited_hits};
use kr_text::duration::show_duration;

use super::row::show_rules;
use crate::commands::dev::clusters::{WhichArgs, remote_error, running};
use crate::commands::prelude::*;

declare!("dev fault wait", selects: DevCluster, needs: []);

/// Time to wait without `--timeout`.
const DEFAULT_TIMEOUT: Duration = Duration::from_secs(30);

const EXAMPLES: &str = "\
Examples:
  kr dev fault wait
  kr dev fault wait 2 --hits 10 --timeout 1m
  kr dev fault wait --timeout 0";

/// Arguments of `kr dev fault wait`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct WaitForHitsArgs {
    /// Ids of the rules [default: all]
    #[arg(value_name = "ID", add = Names::FreeText, add = Dash::PipedNames)]
    ids: Vec<u64>,

    /// Number of hits that each rule must have [default: its --times, or 1]
    #[arg(long, value_name = "COUNT", value_parser = clap::value_parser!(u64).range(1..))]
    hits: Option<u64>,

    #[command(flatten)]
    name: WhichArgs,
}

/// Runs `kr dev fault wait`.
pub async fn run(args: WaitForHitsArgs, context: &mut Context) -> Result<Exit, CliError> {
    // `--timeout` limits the wait. A short one must still leave time to read the hits once.
    let remote = running(context, &args.name.name(context)?)?.with_timeout(None);
    let timeout = context.global.timeout.unwrap_or(DEFAULT_TIMEOUT);
    let mut ids = args.ids;
    if ids.is_empty() {
        ids = remote.rules().await.map_err(remote_error)?.iter().map(|status| status.id).collect();
    }
    if ids.is_empty() {
        let error = CliError::new(Kind::Condition, "the cluster has no fault rules to wait for");
        return Err(error.hint("add one with `kr dev fault add`"));
    }
    let rules = remote.wait_for_hits(&ids, args.hits, timeout).await.map_err(remote_error)?;
    let missing = rules.iter().filter(|status| status.hits < awaited_hits(status, args.hits));
    // A rule that can no longer fire has ended the wait early, so it is the one to report.
    match missing.min_by_key(|status| status.state == RuleState::Active) {
        Some(status) => Err(too_few_hits(status, awaited_hits(status, args.hits), timeout)),
        None => show_rules(rules, context),
    }
}

fn too_few_hits(status: &RuleStatus, awaited: u64, timeout: Duration) -> CliError {
    let RuleStatus { id, rule, hits, state, .. } = status;
    let when = match state {
        RuleState::Active => format!("after {}", show_duration(timeout)),
        RuleState::Done => "and has reached its limit".to_owned(),
        RuleState::Expired => "and has expired".to_owned(),
    };
    let message = format!("fault rule {id} has {hits} of {} {when}: {rule}", counted(awaited, "hit"));
    let error = CliError::new(Kind::Condition, message);
    match hits {
        0 if rule.selector.from.is_empty() => error.hint(
            "see the requests of clients with `kr dev trace`; requests of kr itself match only with --from kr",
        ),
        _ => error,
    }
}
