//! `kr wait --for CONDITION`: waits until conditions are met. Exits with 3 if the time limit is reached.
//!
//! If the cluster is unreachable, its conditions are not met yet.

use std::time::Duration;

use kr_client::options::Deadline;
use kr_connect::Connect;
use kr_ops::condition::{Condition, ConnectorCondition};
use kr_text::causes::with_causes;
use kr_text::duration::parse_duration;
use tokio::time::Instant;

use crate::commands::prelude::*;

declare!("wait", selects: Cluster, needs: [], covers: Visible);

const HELP: &str = "Conditions:
  isr-full             all replicas of every partition are in sync
  isr-full=TOPIC       all replicas of this topic are in sync
  topic=NAME           the topic exists and every partition has a leader
  topic=NAME:absent    the topic does not exist
  group=G:STATE        the group is in this state: empty, stable, dead, ...
  lag=G<N              the lag of the group is less than N records
  reassign=done        no reassignment is running
  quorum               the metadata quorum has a leader, and all voters follow it
  brokers=N            the cluster answers, and at least N brokers are not fenced
  broker=ID:unfenced   the broker is registered and not fenced
  broker=ID:fenced     the broker is fenced
  feature=NAME>=LEVEL  the finalized level of the feature is at least LEVEL
  connector=NAME       the connector and all its tasks are running
  connector=NAME:STATE it is in this state: paused, stopped, failed, absent, ...

isr-full waits for the new replicas of a reassignment only while their partition is below min ISR.
isr-full without a topic and lag= fail with exit code 5 if topics may be hidden from this user.

Examples:
  kr wait --for brokers=3 --timeout 5m
  kr wait --for isr-full --timeout 2m
  kr wait --for topic=orders --for 'lag=billing<100'";

/// Default time to wait.
const DEFAULT_TIMEOUT: Duration = Duration::from_secs(60);

/// Additional time for the answers to the last check.
const LAST_CHECK_GRACE: Duration = Duration::from_secs(2);

const CONDITION_NAMES: Names = Names::AnyOf(&[
    Names::Words(&["brokers=", "isr-full", "quorum", "reassign=done"]),
    Names::After("broker=", &Names::BROKERS),
    Names::After("connector=", &Names::CONNECTORS),
    Names::After("feature=", &Names::Features),
    Names::After("group=", &Names::GROUPS),
    Names::After("isr-full=", &Names::TOPICS),
    Names::After("lag=", &Names::GROUPS),
    Names::After("topic=", &Names::TOPICS),
]);

/// Arguments of `kr wait`.
#[derive(Debug, Args)]
#[command(after_help = HELP)]
pub struct WaitArgs {
    /// Condition to wait for; if repeated, all must be true
    #[arg(long = "for", value_name = "CONDITION", required = true, value_parser = Awaited::parse)]
    #[arg(add = CONDITION_NAMES)]
    conditions: Vec<Awaited>,
    /// Time between two checks
    #[arg(long, value_name = "DURATION", default_value = "500ms", value_parser = parse_duration)]
    interval: Duration,
}

/// Condition, by the servers that answer it.
#[derive(Clone, Debug)]
enum Awaited {
    OfBrokers(Condition),
    OfWorkers(ConnectorCondition),
}

impl Awaited {
    fn parse(text: &str) -> Result<Self, String> {
        match text.strip_prefix("connector=") {
            Some(rest) => ConnectorCondition::parse(rest).map(Self::OfWorkers),
            None => text.parse().map(Self::OfBrokers),
        }
    }
}

#[derive(Debug, Serialize, JsonSchema)]
struct WaitRow {
    condition: String,
    /// True if it holds.
    holds: bool,
    /// Last observed state.
    seen: String,
    /// Milliseconds from the start of the command until the condition was last checked.
    after_ms: u128,
}

impl Item for WaitRow {
    const KIND: &'static str = "kr.wait/v1";
    const COLUMNS: Columns<Self> = &[
        ("CONDITION", |row| Cell::text(&row.condition)),
        ("HOLDS", |row| {
            if row.holds {
                Cell::text("yes").styled(TextStyle::Good)
            } else {
                Cell::text("no").styled(TextStyle::Bad)
            }
        }),
        ("SEEN", |row| Cell::text(&row.seen)),
    ];
}

published!(WaitRow, "wait");

/// Runs `kr wait`: checks the conditions at each interval, until all hold or no further check fits into the time limit.
pub async fn run(args: &WaitArgs, context: &mut Context) -> Result<Exit, CliError> {
    let time_limit = context.global.timeout.unwrap_or(DEFAULT_TIMEOUT);
    let began = Instant::now();
    // A single request must not exceed the total time by much, but the last one still needs time for its response.
    context.connections.deadline = Deadline::after(time_limit.saturating_add(LAST_CHECK_GRACE));
    let needs_brokers = args.conditions.iter().any(|condition| matches!(condition, Awaited::OfBrokers(_)));
    let needs_workers = args.conditions.iter().any(|condition| matches!(condition, Awaited::OfWorkers(_)));
    let connect = if needs_workers { Some(context.required_connect().await?) } else { None };

    let mut client: Option<Client> = None;
    loop {
        context.start_poll();
        if needs_brokers && client.is_none() {
            client = connect_if_reachable(context).await?;
        }
        let rows = check_conditions(args, client.as_ref(), connect.as_ref(), began).await?;
        if rows.iter().all(|row| row.holds) {
            return context.show(&Report::of(rows));
        }

        let is_last_check = began.elapsed() + args.interval > time_limit;
        if is_last_check {
            context.show(&Report::of(rows))?;
            let message = format!("condition not reached within {time_limit:?}");
            return Err(CliError::new(Kind::Condition, message).hint("wait longer with --timeout 5m"));
        }

        if let Some(row) = rows.iter().find(|row| !row.holds) {
            context.status(format!("{}: {}", row.condition, row.seen));
        }
        tokio::time::sleep(args.interval).await;
    }
}

/// Connects, or returns `None` while the cluster is unreachable. Waiting does not cure other errors, such as an invalid
/// configuration.
async fn connect_if_reachable(context: &mut Context) -> Result<Option<Client>, CliError> {
    match context.client_without_waiting().await {
        Ok(client) => Ok(Some(client)),
        Err(error) if error.kind == Kind::Unreachable => Ok(None),
        Err(error) => Err(error),
    }
}

async fn check_conditions(
    args: &WaitArgs,
    client: Option<&Client>,
    connect: Option<&Connect>,
    began: Instant,
) -> Result<Vec<WaitRow>, CliError> {
    let mut rows = Vec::new();
    for condition in &args.conditions {
        let (condition, checked) = match condition {
            Awaited::OfBrokers(condition) => {
                (condition.to_string(), async { Some(condition.check(client?).await) }.await)
            }
            Awaited::OfWorkers(condition) => {
                (condition.to_string(), async { Some(condition.check(connect?).await) }.await)
            }
        };
        let (holds, seen) = match checked {
            None => (false, "the cluster cannot be reached".to_owned()),
            Some(Ok(seen)) => seen,
            Some(Err(error)) if error.kind == Kind::Denied => return Err(error),
            Some(Err(error)) => (false, with_causes(&error)),
        };
        let after_ms = began.elapsed().as_millis();
        rows.push(WaitRow { condition, holds, seen, after_ms });
    }
    Ok(rows)
}
