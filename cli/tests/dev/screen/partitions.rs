//! Reads the partitions that a frame draws, on the overview or in a table.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use regex::Regex;

use super::frame::{Drawn, Frame, TableRow};

/// Row of the overview, such as `orders-0  leader 1→2, epoch 0→1  2,3 ✕1`.
static OVERVIEW_ROW: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"(\S+) +leader (\S+), epoch (\S+) +(\S+)").unwrap());

/// Nodes of a default dev cluster.
const NODES: [u64; 3] = [1, 2, 3];

#[derive(Debug)]
pub struct DrawnPartition {
    pub name: String,
    pub leader: Drawn,
    /// Leader epoch, unless the table is too narrow for it.
    pub epoch: Option<Drawn>,
    pub isr: BTreeSet<u64>,
    /// Replicas that are marked as unknown. They are not in `isr`.
    pub unknown_replicas: BTreeSet<u64>,
    /// Absent if the table is too narrow for the replicas.
    pub lacks_replicas: Option<bool>,
    pub is_below_min_isr: bool,
    pub is_offline: bool,
}

pub fn parse(frame: &Frame) -> Vec<DrawnPartition> {
    let mut partitions = Vec::new();
    for pane in &frame.panes {
        if pane.title == "Topics" {
            partitions.extend(pane.lines.iter().filter_map(|line| from_overview(line)));
        }
        for row in pane.rows("PART") {
            // The details of a topic follow the list of topics, and have its name as their title.
            let topic = row.get("TOPIC").copied().unwrap_or_else(|| &frame.panes[1].title);
            partitions.push(from_table(topic, &row));
        }
    }
    partitions
}

fn from_table(topic: &str, row: &TableRow<'_>) -> DrawnPartition {
    let isr = ids(row["ISR"]);
    let unknown_replicas = if row["ISR"].contains('?') { NODES.into() } else { BTreeSet::new() };
    DrawnPartition {
        name: format!("{topic}-{}", row["PART"]),
        leader: Drawn::parse(row.get("LEAD").unwrap_or_else(|| &row["LEADER"])),
        epoch: row.get("EPOCH").copied().map(Drawn::parse),
        isr: &isr - &unknown_replicas,
        unknown_replicas,
        lacks_replicas: row.get("REPLICAS").map(|replicas| ids(replicas) != isr),
        is_below_min_isr: row["STATE"].starts_with("below min"),
        is_offline: row["STATE"].starts_with("offline"),
    }
}

/// Parses the list at the start of `1,3 (broker 2 out)`.
fn ids(cell: &str) -> BTreeSet<u64> {
    let list = cell.split([' ', '?']).next().unwrap_or_default();
    list.split(',').filter_map(|id| id.parse().ok()).collect()
}

fn from_overview(line: &str) -> Option<DrawnPartition> {
    let (_, [name, leader, epoch, isr]) = OVERVIEW_ROW.captures(line)?.extract();
    let members = |is_unknown: bool| {
        let marked = isr.split(',').filter(|id| id.ends_with('?') == is_unknown);
        marked.filter_map(|id| id.trim_end_matches('?').parse().ok()).collect()
    };
    Some(DrawnPartition {
        name: name.to_owned(),
        leader: Drawn::parse(leader),
        epoch: Some(Drawn::parse(epoch)),
        isr: members(false),
        unknown_replicas: members(true),
        lacks_replicas: Some(line.contains('✕')),
        is_below_min_isr: line.contains("ISR"),
        is_offline: line.contains("offline"),
    })
}
