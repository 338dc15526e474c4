//! `kr cluster balance`: leaders, replicas and bytes per broker or rack, compared to an even distribution.

use std::collections::BTreeMap;

use kr_client::admin::LogDir;
use kr_ops::cluster::load::loads;
use kr_text::size::human_bytes;

use crate::commands::prelude::*;

declare!("cluster balance", selects: Cluster, needs: []);

/// Arguments of `kr cluster balance`.
#[derive(Debug, Args)]
pub struct BalanceArgs {
    /// Compare brokers or racks
    #[arg(long, value_enum, default_value_t)]
    by: BalanceUnit,
}

/// Unit of comparison.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
enum BalanceUnit {
    /// Brokers
    #[default]
    Broker,
    /// Racks
    Rack,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, JsonSchema)]
struct BrokerBalanceRow {
    /// The broker's id or the rack; null for brokers without a rack.
    name: Option<String>,
    brokers: usize,
    leaders: usize,
    /// Partitions of which one of its brokers is the preferred leader.
    preferred_leaders: usize,
    /// Replicas after the reassignments in progress.
    replicas: usize,
    /// Size of all replicas in bytes; null if a broker did not report it.
    bytes: Option<u64>,
    /// Leaders in percent of an even share.
    leaders_percent: Option<f64>,
    /// Bytes in percent of an even share.
    bytes_percent: Option<f64>,
}

impl Item for BrokerBalanceRow {
    const KIND: &'static str = "kr.cluster.balance/v1";
    const COLUMNS: Columns<Self> = &[
        ("NAME", |row| Cell::text_or_dash(row.name.as_deref())),
        ("BROKERS", |row| Cell::number(row.brokers)),
        ("LEADERS", |row| Cell::number(row.leaders)),
        ("PREFERRED|PREFERRED LEADERS", |row| Cell::number(row.preferred_leaders)),
        ("REPLICAS", |row| Cell::number(row.replicas)),
        ("SIZE", |row| Cell::maybe(row.bytes.map(human_bytes))),
        ("LEADERS %", |row| percent_cell(row.leaders_percent)),
        ("SIZE %", |row| percent_cell(row.bytes_percent)),
    ];

    fn name(&self) -> String {
        self.name.clone().unwrap_or_default()
    }
}

published!(BrokerBalanceRow, "cluster balance");

fn percent_cell(percent: Option<f64>) -> Cell {
    Cell::maybe(percent.map(|percent| format!("{percent:.0}")))
}

/// Runs `kr cluster balance`.
pub async fn run(args: &BalanceArgs, context: &mut Context) -> Result<Exit, CliError> {
    let client = context.client().await?;
    let mut report = Report::default();
    let (brokers, racks) = brokers(&client, &mut report, context).await?;
    report.items = match args.by {
        BalanceUnit::Broker => brokers,
        BalanceUnit::Rack => by_rack(brokers, &racks),
    };
    add_shares(&mut report.items);
    context.show(&report)
}

/// Returns a row per broker, and the rack of each. Log directories that cannot be read become failures of the report.
async fn brokers(
    client: &Client,
    report: &mut Report<BrokerBalanceRow>,
    context: &mut Context,
) -> Result<(Vec<BrokerBalanceRow>, Vec<Option<String>>), CliError> {
    let cluster = client.describe_cluster().await?;
    let mut topics = client.list_topics().await?;
    let reassignments = client.reassignments_of(&topics).await;
    if !reassignments.under_way.is_empty() {
        let partitions = counted(reassignments.under_way.len(), "partition");
        context.note(format!("{partitions} being reassigned: only the target replicas are counted"));
    }
    reassignments.set_targets(&mut topics);
    let loads = loads(&topics, &reassignments);

    let active = cluster.brokers.iter().filter(|broker| broker.is_in_service());
    let ids: Vec<_> = active.map(|broker| broker.id).collect();
    let mut directories = client.describe_log_dirs(&ids, None).await;

    let mut rows = Vec::new();
    let mut racks = Vec::new();
    for broker in &cluster.brokers {
        let load = loads.get(&broker.id).copied().unwrap_or_default();
        // Fenced brokers were not asked for their directories.
        let bytes = match directories.remove(&broker.id).as_ref().map(size_of_broker) {
            Some(Ok(bytes)) => Some(bytes),
            Some(Err(error)) => {
                report.failures.push(Failure::of(broker.id.to_string(), error));
                None
            }
            None => None,
        };

        racks.push(broker.rack.clone());
        rows.push(BrokerBalanceRow {
            name: Some(broker.id.to_string()),
            brokers: 1,
            leaders: load.leaders,
            preferred_leaders: load.preferred,
            replicas: load.replicas,
            bytes,
            ..BrokerBalanceRow::default()
        });
    }
    Ok((rows, racks))
}

/// Returns the bytes of all replicas of a broker, or the reason why they are unknown.
fn size_of_broker(directories: &Result<Vec<LogDir>, kr_client::Error>) -> Result<u64, &kr_client::Error> {
    let directories = directories.as_ref()?;
    // A failed directory does not report its replicas.
    if let Some(error) = directories.iter().find_map(|directory| directory.failure.as_ref()) {
        return Err(error);
    }

    let replicas = directories.iter().flat_map(|directory| &directory.replicas);
    Ok(replicas.map(|replica| u64::try_from(replica.bytes).unwrap_or(0)).sum())
}

fn by_rack(brokers: Vec<BrokerBalanceRow>, racks: &[Option<String>]) -> Vec<BrokerBalanceRow> {
    let mut sums: BTreeMap<Option<String>, BrokerBalanceRow> = BTreeMap::new();
    for (row, rack) in brokers.into_iter().zip(racks) {
        let empty = || BrokerBalanceRow { name: rack.clone(), bytes: Some(0), ..BrokerBalanceRow::default() };
        let sum = sums.entry(rack.clone()).or_insert_with(empty);
        sum.brokers += 1;
        sum.leaders += row.leaders;
        sum.preferred_leaders += row.preferred_leaders;
        sum.replicas += row.replicas;
        sum.bytes = sum.bytes.zip(row.bytes).map(|(a, b)| a + b);
    }
    sums.into_values().collect()
}

/// Adds the share of each row compared to an even distribution.
#[expect(clippy::cast_precision_loss, reason = "a share in percent needs no more than 52 bits")]
fn add_shares(rows: &mut [BrokerBalanceRow]) {
    let brokers: usize = rows.iter().map(|row| row.brokers).sum();
    let leaders: usize = rows.iter().map(|row| row.leaders).sum();
    let bytes: Option<u64> = rows.iter().map(|row| row.bytes).sum();
    for row in rows {
        let share = row.brokers as f64 / brokers.max(1) as f64;
        let percent = |part: f64, all: f64| (all > 0.0).then(|| part / (all * share) * 100.0);
        row.leaders_percent = percent(row.leaders as f64, leaders as f64);
        row.bytes_percent = row.bytes.zip(bytes).and_then(|(own, all)| percent(own as f64, all as f64));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn row(leaders: usize, bytes: Option<u64>) -> BrokerBalanceRow {
        BrokerBalanceRow { brokers: 1, leaders, bytes, ..BrokerBalanceRow::default() }
    }

    #[test]
    fn even_distribution_is_a_hundred_percent() {
        let mut rows = [row(3, Some(10)), row(1, Some(10))];
        add_shares(&mut rows);
        assert_eq!(rows.clone().map(|row| row.leaders_percent), [Some(150.0), Some(50.0)]);
        assert_eq!(rows.map(|row| row.bytes_percent), [Some(100.0), Some(100.0)]);
    }

    #[test]
    fn total_is_unknown_if_one_broker_is_unknown() {
        let mut rows = [row(0, Some(10)), row(0, None)];
        add_shares(&mut rows);
        assert_eq!(rows.clone().map(|row| row.bytes_percent), [None, None]);
        let racks = [Some("a".to_owned()), Some("a".to_owned())];
        assert_eq!(by_rack(rows.to_vec(), &racks)[0].bytes, None);
    }
}
