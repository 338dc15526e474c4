//! `kr cluster info`: id, release, controller, brokers and features.

use std::time::Duration;

use kr_client::ErrorClass;
use kr_client::versions::Feature;
use kr_ops::cluster::unconfirmed::no_controller_within;
use kr_ops::error::SLOW_OR_BROKEN;
use tokio::time::timeout;

use crate::commands::prelude::*;
use crate::output::hint::MIGRATION_HINT;

declare!("cluster info", selects: Cluster, needs: [], covers: Visible);

/// Maximum time to wait for the active controller. All other data is available from every broker.
const CONTROLLER_WAIT: Duration = Duration::from_secs(2);

#[derive(Debug, Serialize, JsonSchema)]
struct Info {
    cluster_id: Option<String>,
    /// Leader of the metadata quorum; on ZooKeeper the controller.
    controller: Option<i32>,
    brokers: usize,
    fenced: Option<usize>,
    topics: usize,
    partitions: usize,
    features: Vec<ClusterFeatureRow>,
    /// Kafka release of the broker that answered, such as `3.9`, `3.0-3.2` or `4.4+`; null if it cannot be told.
    release: Option<String>,
    /// `KRaft`, `ZooKeeper` or `not disclosed`.
    metadata_store: &'static str,
}

#[derive(Debug, Serialize, JsonSchema)]
struct ClusterFeatureRow {
    name: String,
    level: Option<i16>,
    min: Option<i16>,
    max: Option<i16>,
}

impl ClusterFeatureRow {
    fn of(feature: Feature) -> Self {
        let Feature { name, supported, finalized } = feature;
        Self {
            name,
            level: finalized,
            min: supported.map(|range| range.0),
            max: supported.map(|range| range.1),
        }
    }
}

impl Item for Info {
    const KIND: &'static str = "kr.cluster.info/v1";

    fn write(items: &[Self], page: &mut Page) {
        for info in items {
            let or_none = |text: Option<String>| text.unwrap_or_else(|| "-".to_owned());
            let brokers = match info.fenced {
                Some(fenced) if fenced > 0 => format!("{} ({fenced} down)", info.brokers),
                _ => info.brokers.to_string(),
            };
            page.fields([
                ("Cluster ID", or_none(info.cluster_id.clone())),
                ("Kafka release", info.release.clone().unwrap_or_else(|| "unknown".to_owned())),
                ("Metadata", info.metadata_store.to_owned()),
                ("Active controller", or_none(info.controller.map(|id| id.to_string()))),
                ("Brokers", brokers),
                ("Topics", info.topics.to_string()),
                ("Partitions", info.partitions.to_string()),
            ]);

            let table = Table::of_items(
                &info.features,
                &[
                    ("FEATURE", |row| Cell::text(&row.name)),
                    ("LEVEL", |row| Cell::maybe(row.level)),
                    ("SUPPORTED", |row| {
                        Cell::text(
                            row.min.zip(row.max).map_or("-".to_owned(), |(min, max)| format!("{min}-{max}")),
                        )
                    }),
                ],
            );
            if !table.is_empty() {
                page.gap();
                page.table(&table);
            }
        }
    }

    fn name(&self) -> String {
        self.cluster_id.clone().unwrap_or_default()
    }
}

published!(Info, "cluster info");

/// Runs `kr cluster info`.
pub async fn run(context: &mut Context) -> Result<Exit, CliError> {
    let client = context.client().await?;
    let cluster = client.describe_cluster().await?;
    let topics = client.list_topics().await?;

    // In KRaft mode, brokers return a random broker as the controller. Only the quorum knows its leader.
    let mut failures = Vec::new();
    let wait = client.patience(CONTROLLER_WAIT);
    let quorum = timeout(wait, client.describe_quorum()).await;
    let controller = match quorum {
        Ok(Ok(quorum)) => quorum.leader,
        Ok(Err(kr_client::Error::Unsupported { .. })) => cluster.controller,
        Ok(Err(error)) if error.class() == ErrorClass::Denied => None,
        Ok(Err(error)) => return Err(error.into()),
        Err(_timed_out) => {
            failures.push(no_controller(wait));
            None
        }
    };

    if client.is_migrating().await {
        context.status(MIGRATION_HINT);
    }

    let knows_fenced = cluster.brokers.iter().any(|broker| broker.is_fenced.is_some());
    let fenced = cluster.brokers.iter().filter(|broker| !broker.is_in_service()).count();
    let profile = client.profile().await;
    let info = Info {
        cluster_id: cluster.cluster_id,
        controller: controller.map(|id| id.0),
        brokers: cluster.brokers.len(),
        fenced: knows_fenced.then_some(fenced),
        topics: topics.len(),
        partitions: topics.iter().map(|topic| topic.partitions.len()).sum(),
        features: cluster.features.into_iter().map(ClusterFeatureRow::of).collect(),
        release: profile.release.map(|range| range.to_string()),
        metadata_store: profile.store.name(),
    };
    context.show(&Report { failures, ..Report::of(vec![info]) })
}

fn no_controller(wait: Duration) -> Failure {
    let failure = Failure::new(ErrorClass::TimedOut.name(), "quorum", no_controller_within(wait));
    Failure { kind: Kind::Unreachable, ..failure.hint(SLOW_OR_BROKEN) }
}
