//! `kr feature check`: lists the nodes that do not support the levels of a release. This includes ghosts, because the
//! controller uses the versions in the registrations, and a lost node never updates its own.

use kr_client::admin::Node;
use kr_kafka::features::METADATA_VERSION;

use super::{format_level, release};
use crate::commands::prelude::*;
use crate::context::warnings::note_unknown_registrations;

declare!("feature check", selects: Cluster, needs: []);

/// Arguments of `kr feature check`.
#[derive(Debug, Args)]
pub struct CheckArgs {
    /// Release such as 4.1, or a metadata.version such as 4.0-IV1
    #[arg(long = "to", value_name = "RELEASE", value_parser = release, add = Names::Releases)]
    release: i16,
}

#[derive(Debug, PartialEq, Eq, Serialize, JsonSchema)]
struct FeatureCheckRow {
    node: i32,
    /// Requested level of `metadata.version`.
    wanted: i16,
    /// The lowest and highest level of `metadata.version` that the node supports; null when it did not answer.
    min: Option<i16>,
    max: Option<i16>,
    /// `ready`, `too-old`, `too-new`, `no-answer` or `ghost`.
    verdict: &'static str,
}

impl FeatureCheckRow {
    fn of(node: &Node, wanted: i16) -> Self {
        let is_metadata = |feature: &&kr_client::versions::Feature| feature.name == METADATA_VERSION;
        let range = node.features.as_ref().and_then(|f| f.iter().find(is_metadata)).and_then(|f| f.supported);
        let verdict = match range {
            _ if node.is_ghost() => "ghost",
            None => "no-answer",
            Some((_, max)) if max < wanted => "too-old",
            Some((min, _)) if min > wanted => "too-new",
            Some(_) => "ready",
        };
        let (min, max) = range.unzip();
        Self { node: node.id.0, wanted, min, max, verdict }
    }
}

impl Item for FeatureCheckRow {
    const KIND: &'static str = "kr.feature.check/v1";
    const COLUMNS: Columns<Self> = &[
        ("NODE", |row| Cell::number(row.node)),
        ("WANTED", |row| Cell::text(format_level(METADATA_VERSION, row.wanted))),
        ("SUPPORTED", |row| {
            Cell::text_or_dash(row.min.zip(row.max).map(|(min, max)| format!("{min}-{max}")))
        }),
        ("VERDICT", |row| {
            Cell::text(row.verdict).styled(if row.verdict == "ready" {
                TextStyle::Good
            } else {
                TextStyle::Bad
            })
        }),
    ];
}

published!(FeatureCheckRow, "feature check");

/// Runs `kr feature check`.
pub async fn run(args: &CheckArgs, context: &mut Context) -> Result<Exit, CliError> {
    let nodes = context.client().await?.describe_nodes(true).await?;
    note_unknown_registrations(&nodes, context);
    let rows: Vec<FeatureCheckRow> =
        nodes.nodes.iter().map(|node| FeatureCheckRow::of(node, args.release)).collect();
    if rows.iter().any(|row| row.verdict == "ghost") {
        context.note(
            "a lost controller blocks the upgrade: start it once more with the new \
        version, or remove its registration with the tools of Kafka 4.4",
        );
    }
    let is_ready = rows.iter().all(|row| row.verdict == "ready");
    let exit = context.show(&Report::of(rows))?;
    Ok(if is_ready { exit } else { Exit::CONDITION })
}
