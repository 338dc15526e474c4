//! Reads the partitions that a frame draws, on the map or in a table.

use std::collections::BTreeSet;

use super::frame::{Drawn, Frame, Page, Pane, TableRow};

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
        if pane.title.starts_with(&Page::Overview.title()) {
            partitions.extend(pane.lines.iter().filter_map(|line| from_map(pane, line)));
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

fn from_map(map: &Pane, line: &str) -> Option<DrawnPartition> {
    let name = line.split_whitespace().next().filter(|name| name.contains('-'))?;
    let headings = &map.lines[0];
    let epoch_end = headings.find("epoch")? + "epoch".len();
    let up_to_epoch: String = line.chars().take(epoch_end).collect();
    let (replicas, epoch) = up_to_epoch.rsplit_once(' ')?;

    let brokers_with = |symbol| brokers_at(headings, replicas, symbol);
    let leaders = BTreeSet::from_iter(brokers_with('●'));
    assert!(leaders.len() <= 1, "several leaders: {line}");
    let leader = leaders.first().copied();
    let unknown_replicas = BTreeSet::from_iter(brokers_with('?'));

    let shaft = brokers_with('─');
    let rightwards = shaft.first().copied().zip(brokers_with('▶').pop());
    let arrow = rightwards.or(shaft.last().copied().zip(brokers_with('◀').pop()));
    assert!(arrow.is_none_or(|(_, to)| Some(to) == leader), "the arrow misses the leader: {line}");

    Some(DrawnPartition {
        name: name.to_owned(),
        leader: Drawn {
            before: arrow.map(|(from, _)| Some(from)),
            value: leader,
            is_unknown: leader.is_none() && !unknown_replicas.is_empty(),
        },
        epoch: Some(Drawn::parse(epoch)),
        isr: brokers_with('○').into_iter().chain(leader).collect(),
        unknown_replicas,
        lacks_replicas: Some(replicas.contains('✕')),
        is_below_min_isr: line.contains("ISR"),
        is_offline: line.contains("offline"),
    })
}

/// Returns the broker with the nearest heading for each occurrence of a symbol, from left to right.
fn brokers_at(headings: &str, line: &str, symbol: char) -> Vec<u64> {
    let mut brokers = Vec::new();
    for (column, _) in line.chars().enumerate().filter(|(_, drawn)| *drawn == symbol) {
        let titles = headings.match_indices("broker ");
        let nearest = titles.min_by_key(|(start, word)| column.abs_diff(start + word.len() / 2));
        let id = nearest.and_then(|(start, _)| headings[start..].split(' ').nth(1)?.parse::<u64>().ok());
        brokers.push(id.expect("each broker has a heading"));
    }
    brokers
}
