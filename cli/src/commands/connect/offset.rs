//! `kr connect offset`: lists and resets the offsets of a connector.

use kr_ops::connectors::ConnectorAction;
use kr_ops::undo::connectors::require_stopped;
use serde_json::Value;

use super::outcome::Plan;
use super::row::parse_name;
use crate::commands::prelude::*;

declare!("connect offset list" | "connect offset reset", selects: Cluster, needs: []);

/// Verbs of `kr connect offset`.
#[derive(Debug, Subcommand)]
pub enum OffsetCommand {
    /// List the offsets of a connector
    ///
    /// A source stores them every minute by default, and when `kr connect stop` ends its tasks. This needs
    /// workers of Kafka 3.5 or newer.
    #[command(aliases = ["ls", "get"], after_help = "Examples:\n  kr connect offset list orders-sink")]
    List(ListArgs),
    /// Remove all offsets of a stopped connector
    ///
    /// After `kr connect resume`, it starts like a new connector, so it may copy everything again. This needs
    /// workers of Kafka 3.6 or newer.
    #[command(after_help = "Examples:\n  kr connect offset reset orders-sink --yes")]
    Reset(ResetArgs),
}

/// Arguments of `kr connect offset list`.
#[derive(Debug, Args)]
pub struct ListArgs {
    /// Name of the connector
    #[arg(value_name = "CONNECTOR", value_parser = parse_name)]
    #[arg(add = Names::CONNECTORS, add = Dash::PipedNames)]
    name: String,
}

/// Arguments of `kr connect offset reset`.
#[derive(Debug, Args)]
pub struct ResetArgs {
    /// Name of the connector
    #[arg(value_name = "CONNECTOR", value_parser = parse_name)]
    #[arg(add = Names::CONNECTORS, add = Dash::PipedNames)]
    name: String,
    #[command(flatten)]
    change: ChangeArgs,
}

#[derive(Debug, Serialize, JsonSchema)]
struct ConnectorOffsetRow {
    /// Part of the data, as the plugin describes it. A sink has `kafka_topic` and `kafka_partition`.
    partition: Value,
    /// Position in that part. A sink has `kafka_offset`.
    offset: Value,
}

impl Item for ConnectorOffsetRow {
    const KIND: &'static str = "kr.connect.offset.list/v1";
    const COLUMNS: Columns<Self> = &[
        ("PARTITION", |row| {
            match (row.partition["kafka_topic"].as_str(), row.partition["kafka_partition"].as_i64()) {
                (Some(topic), Some(partition)) => Cell::text(format!("{topic}-{partition}")),
                _ => Cell::text(row.partition.to_string()),
            }
        }),
        ("OFFSET", |row| Cell::text(row.offset.get("kafka_offset").unwrap_or(&row.offset).to_string())),
    ];
    const IF_EMPTY: &str = "no offsets";
}

published!(ConnectorOffsetRow, "connect offset list");

/// Runs a subcommand of `kr connect offset`.
pub async fn run(command: OffsetCommand, context: &mut Context) -> Result<Exit, CliError> {
    match command {
        OffsetCommand::List(args) => list(&args, context).await,
        OffsetCommand::Reset(args) => reset(&args, context).await,
    }
}

async fn list(args: &ListArgs, context: &mut Context) -> Result<Exit, CliError> {
    let connect = context.required_connect().await?;
    let config = connect.connector(&args.name).await?.config;
    let row = |entry: Value| ConnectorOffsetRow {
        partition: config.mask_in_json(&entry["partition"]),
        offset: config.mask_in_json(&entry["offset"]),
    };

    let mut rows: Vec<_> = connect.offsets(&args.name).await?.into_iter().map(row).collect();
    rows.sort_by_cached_key(|row| {
        (row.partition["kafka_topic"].to_string(), row.partition["kafka_partition"].as_i64())
    });
    context.show_list(Report::of(rows))
}

async fn reset(args: &ResetArgs, context: &mut Context) -> Result<Exit, CliError> {
    let connect = context.required_connect().await?;
    let connector = connect.connector(&args.name).await?;
    // An old worker must say that it lacks offsets, and not advise a stop that it lacks too.
    connect.offsets(&args.name).await?;
    require_stopped(&connect, &connector).await?;
    // A task may have committed while it stopped.
    let offsets = connect.offsets(&args.name).await?;

    let mut plan = Plan::default();
    plan.add(
        &args.name,
        ConnectorAction::ResetOffsets { current: connector.into(), offsets: offsets.into() },
    );
    plan.make(&connect, &args.change, context).await
}
