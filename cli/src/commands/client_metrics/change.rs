//! `kr client-metrics set` and `delete`. A subscription consists only of configs.

use std::time::Duration;

use kr_client::admin::{ConfigEdit, ConfigTarget};
use kr_text::duration::parse_with_unit;

use super::list::describe_subscriptions;
use crate::change::resource_configs::set;
use crate::commands::prelude::*;

declare!("client-metrics set" | "client-metrics delete", selects: Cluster, needs: []);

/// Configs of a subscription.
const KEYS: [&str; 3] = ["interval.ms", "match", "metrics"];

const EXAMPLES: &str = "\
Examples:
  kr client-metrics set slow --metrics org.apache.kafka.producer. --interval 30s
  kr client-metrics set all --metrics '*' --match client_software_name=apache-kafka-java";

/// Arguments of `kr client-metrics set`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct SetArgs {
    /// Name of the subscription
    #[arg(value_name = "NAME", add = Names::SUBSCRIPTIONS, add = Dash::PipedNames)]
    name: String,
    /// Metric name prefixes, separated by commas; `*` is every metric
    #[arg(long, value_name = "PREFIXES", add = Names::FreeText)]
    metrics: Option<String>,
    /// Interval between pushes of a client, from 100ms to 1h
    #[arg(long, value_name = "DURATION", value_parser = parse_with_unit)]
    interval: Option<Duration>,
    /// Only clients that match NAME=REGEX; may be repeated, and all must match
    #[arg(long = "match", value_name = "NAME=REGEX", add = Names::FreeText)]
    matches: Vec<String>,
    #[command(flatten)]
    change: ChangeArgs,
}

/// Arguments of `kr client-metrics delete`.
#[derive(Debug, Args)]
pub struct DeleteArgs {
    /// Names of the subscriptions
    #[arg(value_name = "NAME", required = true, add = Names::SUBSCRIPTIONS, add = Dash::PipedNames)]
    names: Vec<String>,
    #[command(flatten)]
    change: ChangeArgs,
}

/// Runs `kr client-metrics set`.
pub async fn set(args: &SetArgs, context: &mut Context) -> Result<Exit, CliError> {
    let mut edits = Vec::new();
    edits.extend(
        args.interval.map(|interval| ConfigEdit::set("interval.ms", interval.as_millis().to_string())),
    );
    edits.extend(args.metrics.as_ref().map(|metrics| ConfigEdit::set("metrics", metrics)));
    if !args.matches.is_empty() {
        edits.push(ConfigEdit::set("match", args.matches.join(",")));
    }
    if edits.is_empty() {
        return Err(CliError::usage("specify what to set").hint("use --metrics, --interval or --match"));
    }
    let target = ConfigTarget::ClientMetrics(args.name.clone());
    set::run(vec![(target, edits)], Vec::new(), args.change, context).await
}

/// Runs `kr client-metrics delete`.
pub async fn delete(args: &DeleteArgs, context: &mut Context) -> Result<Exit, CliError> {
    let client = context.client().await?;
    let (names, failures) = describe_subscriptions(&client, &args.names).await?;
    let changes = names.into_iter().map(|name| {
        let edits = KEYS.iter().map(|key| ConfigEdit::unset(*key)).collect();
        (ConfigTarget::ClientMetrics(name), edits)
    });
    set::run(changes.collect(), failures, args.change, context).await
}
