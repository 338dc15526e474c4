//! `kr client-metrics list` and `describe`: show subscriptions.

use kr_client::admin::ConfigTarget;
use kr_client::{Error, ErrorCode};

use crate::change::resource_configs::get;
use crate::commands::prelude::*;

declare!("client-metrics list" | "client-metrics describe", selects: Cluster, needs: []);

/// Arguments of `kr client-metrics describe`.
#[derive(Debug, Args)]
pub struct DescribeArgs {
    /// Names of the subscriptions [default: all]
    #[arg(value_name = "NAME", add = Names::SUBSCRIPTIONS, add = Dash::PipedNames)]
    names: Vec<String>,
}

#[derive(Debug, Serialize, JsonSchema)]
struct MetricsSubscriptionRow {
    name: String,
}

impl Item for MetricsSubscriptionRow {
    const KIND: &'static str = "kr.client-metrics.list/v1";
    const COLUMNS: Columns<Self> = &[("NAME", |row| Cell::text(&row.name))];
    const IF_EMPTY: &str = "no subscriptions";
}

published!(MetricsSubscriptionRow, "client-metrics list");

/// Runs `kr client-metrics list`.
pub async fn run(context: &mut Context) -> Result<Exit, CliError> {
    let names = context.client().await?.list_client_metrics().await?;
    let rows = names.into_iter().map(|name| MetricsSubscriptionRow { name }).collect();
    context.show_list(Report::of(rows))
}

/// Runs `kr client-metrics describe`.
pub async fn describe(args: &DescribeArgs, context: &mut Context) -> Result<Exit, CliError> {
    let client = context.client().await?;
    let (names, failures) = match args.names.as_slice() {
        [] => (client.list_client_metrics().await?, Vec::new()),
        names => describe_subscriptions(&client, names).await?,
    };
    let targets: Vec<ConfigTarget> = names.into_iter().map(ConfigTarget::ClientMetrics).collect();
    let select = get::SelectArgs { all: true, keys: Vec::new() };
    get::run(&targets, &select, failures, context).await
}

/// Returns the existing subscriptions, and failures for the others, because brokers return defaults for unknown names.
/// If the cluster cannot list subscriptions, all names are returned.
pub async fn describe_subscriptions(
    client: &Client,
    names: &[String],
) -> Result<(Vec<String>, Vec<Failure>), CliError> {
    let existing = match client.list_client_metrics().await {
        Err(Error::Unsupported { .. }) => return Ok((names.to_vec(), Vec::new())),
        listed => listed?,
    };
    let (found, missing): (Vec<String>, Vec<String>) =
        names.iter().cloned().partition(|name| existing.contains(name));
    let code = ErrorCode::RESOURCE_NOT_FOUND;
    let failure = |name: String| Failure {
        code: Some(code.0),
        name: code.name().to_owned(),
        message: format!("there is no subscription \"{name}\""),
        target: name,
        hint: Some("list the subscriptions with `kr client-metrics list`".to_owned()),
        kind: Kind::Failed,
        unknown: None,
        may_have_succeeded: false,
    };
    Ok((found, missing.into_iter().map(failure).collect()))
}
