//! `kr feature list`: shows the current level of each feature, and the levels that all nodes or a single one support.

use std::collections::BTreeMap;

use kr_client::Route;
use kr_client::versions::Feature;
use kr_wire::ids::NodeId;

use super::{format_level, level_name};
use crate::commands::prelude::*;

declare!("feature list", selects: Cluster, needs: []);

/// Arguments of `kr feature list`.
#[derive(Debug, Args)]
pub struct ListArgs {
    /// Show the levels that this broker supports, instead of those that all nodes support
    #[arg(long, alias = "node-id", value_name = "ID", add = Names::NODES)]
    node: Option<i32>,
}

#[derive(Debug, Serialize, JsonSchema)]
struct FeatureRow {
    name: String,
    /// Current level; 0 or null means disabled.
    level: Option<i16>,
    /// Kafka's name of the level; only `metadata.version` has names.
    level_name: Option<&'static str>,
    /// Lowest level that all queried nodes support.
    min: Option<i16>,
    /// Highest level that all queried nodes support.
    max: Option<i16>,
}

impl Item for FeatureRow {
    const KIND: &'static str = "kr.feature.list/v1";
    const COLUMNS: Columns<Self> = &[
        ("FEATURE|NAME", |row| Cell::text(&row.name)),
        ("LEVEL", |row| Cell::text_or_dash(row.level.map(|level| format_level(&row.name, level)))),
        ("SUPPORTED", |row| {
            Cell::text_or_dash(row.min.zip(row.max).map(|(min, max)| format!("{min}-{max}")))
        }),
    ];
    const IF_EMPTY: &str = "no features: the cluster is older than Kafka 2.7, or has none";
}

published!(FeatureRow, "feature list");

/// Runs `kr feature list`.
pub async fn run(args: &ListArgs, context: &mut Context) -> Result<Exit, CliError> {
    let client = context.client().await?;
    let rows = match args.node {
        Some(node) => {
            let versions = client.node_versions(Route::Broker(NodeId(node))).await?;
            merged(&[versions.features])
        }
        None => merged(&of_all(&client).await?),
    };
    context.show_list(Report::of(rows))
}

/// Returns the features of every node that responded.
async fn of_all(client: &Client) -> Result<Vec<Vec<Feature>>, CliError> {
    let nodes = client.describe_nodes(true).await?;
    Ok(nodes.nodes.into_iter().filter_map(|node| node.features).collect())
}

/// Merges the features of all nodes. A node that lags behind reports older finalized levels, so the highest counts.
fn merged(nodes: &[Vec<Feature>]) -> Vec<FeatureRow> {
    let mut rows: BTreeMap<&str, FeatureRow> = BTreeMap::new();
    for feature in nodes.iter().flatten() {
        let name = feature.name.as_str();
        let empty =
            || FeatureRow { name: name.to_owned(), level: None, level_name: None, min: None, max: None };
        let row = rows.entry(name).or_insert_with(empty);
        row.level = row.level.max(feature.finalized);
        if let Some((min, max)) = feature.supported {
            row.min = Some(row.min.map_or(min, |known| known.max(min)));
            row.max = Some(row.max.map_or(max, |known| known.min(max)));
        }
    }
    for row in rows.values_mut() {
        row.level_name = row.level.and_then(|level| level_name(&row.name, level));
    }
    rows.into_values().collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn levels_must_be_supported_by_all_nodes() {
        let feature = |supported, finalized| {
            vec![Feature { name: "metadata.version".to_owned(), supported: Some(supported), finalized }]
        };
        let rows = merged(&[feature((7, 27), Some(21)), feature((1, 21), Some(20))]);
        assert_eq!((rows[0].level, rows[0].min, rows[0].max), (Some(21), Some(7), Some(21)));
        assert_eq!(rows[0].level_name, Some("3.9-IV0"));
    }
}
