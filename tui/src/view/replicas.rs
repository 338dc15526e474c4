//! Replicas and leader epochs of a partition, as bars and as lines.

use std::time::Duration;

use kr_client::admin::TopicPartition;
use kr_monitor::format;
use kr_monitor::format::words::text_or;
use kr_monitor::replicated_log::{ReplicaLog, ReplicatedLog};
use kr_monitor::snapshot::{EpochStart, Partition};
use kr_monitor::state::ClusterState;
use kr_wire::ids::{NodeId, Offset};
use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::{Line, Span};

use super::text::{outdated, wrap};
use super::widgets::{DataTable, Heading, LogPane};
use crate::layout::below;
use crate::layout::picture::Density;
use crate::model::Model;
use crate::model::placement::ReplicaRole;
use crate::tables::brokers;
use crate::theme::Tone;

/// Minimum width of the pane with the bars.
const LOG_WIDTH_MIN: u16 = 60;
/// Height that the details keep below the bars.
const DETAIL_ROWS_MIN: u16 = 14;

/// Draws the replicas as bars at the top of an area if it is large enough, and returns the rest of the area.
pub fn draw_log(frame: &mut Frame<'_>, model: &Model, name: &TopicPartition, area: Rect) -> Rect {
    let cluster = model.cluster_state();
    let Some(partition) = cluster.partition(name) else { return area };
    let log = replicated_log(cluster, name, &partition);
    if log.replicas.iter().all(|replica| replica.offsets.is_none()) {
        return area;
    }

    let heights = [Density::Regular, Density::Compact].map(|density| density.height_of(&log));
    let has_room = |height: &u16| area.width >= LOG_WIDTH_MIN && area.height >= height + DETAIL_ROWS_MIN;
    let Some(height) = heights.into_iter().find(has_room) else { return area };

    let is_current = cluster.ends_age(name).is_none() && cluster.lost_since().is_none();
    LogPane::new(model.theme, &log).without_start().current(is_current).draw(frame, Rect { height, ..area });
    below(area, height)
}

/// Returns the replicas as the brokers report them. Only those in the ISR are known to have the leader's epochs.
fn replicated_log(cluster: &ClusterState, name: &TopicPartition, partition: &Partition<'_>) -> ReplicatedLog {
    let ends = cluster.ends.get(name).map(|track| &track.latest.value);
    let history = cluster.epochs.get(name).and_then(|history| history.value.epochs.as_ref().ok());
    let starts = history.into_iter().flatten().rev();
    let starts: Vec<_> = starts.filter_map(|epoch| Some((epoch.epoch, epoch.start.clone().ok()?))).collect();

    let replica = |id: &NodeId| {
        let end = ends.and_then(|ends| ends.ends.iter().find(|(node, _)| node == id)?.1.clone().ok());
        let role = ReplicaRole::reported(partition, cluster.reassignment(name), *id).next();
        let role = role.map(|role| role.verified(cluster, *id));
        let has_epochs = matches!(role, Some(ReplicaRole::Leader | ReplicaRole::InSync));
        let failed = cluster.broker(*id).filter(|broker| brokers::state(cluster, broker).1 == Tone::Bad);
        ReplicaLog {
            node: format!("broker {id}"),
            role: match role {
                Some(ReplicaRole::Leader) => "leader",
                Some(ReplicaRole::InSync) => "in sync",
                Some(ReplicaRole::OutOfSync) => "out of sync",
                Some(ReplicaRole::Adding) => "being added",
                Some(ReplicaRole::Unknown | ReplicaRole::Removing) | None => "unknown",
            },
            is_leader: role == Some(ReplicaRole::Leader),
            fault: failed.map(|broker| brokers::label(cluster, broker).trim_end_matches(" !")),
            offsets: end.map(|end| Offset::ZERO..end),
            epochs: starts.iter().copied().filter(|(_, start)| has_epochs && Some(*start) < end).collect(),
            truncated: None,
        }
    };
    ReplicatedLog {
        name: "Log".to_owned(),
        high_watermark: ends.and_then(|ends| ends.high_watermark.clone().ok()),
        replicas: partition.replicas.iter().map(replica).collect(),
        ..ReplicatedLog::default()
    }
}

/// Returns a table of the replicas, and the reasons for unknown log ends.
pub fn lines(
    model: &Model,
    topic_partition: &TopicPartition,
    partition: &Partition<'_>,
    width: u16,
) -> Vec<Line<'static>> {
    let theme = model.theme;
    let cluster = model.cluster_state();
    let headings = vec![
        Heading::right("ID"),
        Heading::left("ROLE"),
        Heading::left("IN-ISR"),
        Heading::right("LOG-END"),
        Heading::right("BEHIND"),
        Heading::right("RECORDS/S").rank(1),
        Heading::right("CATCH-UP").rank(2),
        Heading::right("SIZE").rank(3),
    ];
    let rows = partition.replicas.iter().map(|id| cells(model, topic_partition, partition, *id)).collect();
    let mut lines = DataTable::new(theme, headings, rows).into_lines(width);

    if let Some(age) = cluster.ends_age(topic_partition) {
        lines.push(theme.dim("log ends and rates are") + outdated(theme, Some(age)));
    }
    for (id, end) in cluster.ends.get(topic_partition).iter().flat_map(|track| &track.latest.value.ends) {
        if let Err(gap) = end {
            lines.extend(wrap(theme.dim(format!("log end of broker {id}: {gap}")), width, 2));
        }
    }
    lines
}

/// Returns the row of the replica on broker `id`, in the order of the headings in [`lines`].
fn cells(
    model: &Model,
    topic_partition: &TopicPartition,
    partition: &Partition<'_>,
    id: NodeId,
) -> Vec<Span<'static>> {
    let theme = model.theme;
    let cluster = model.cluster_state();
    let is_leader = partition.leader == Some(id);
    let track = cluster.ends.get(topic_partition);
    let end = match track.and_then(|track| track.latest.value.ends.iter().find(|(node, _)| *node == id)) {
        Some((_, Ok(end))) => format::count(end.0),
        Some((_, Err(_))) => "?".to_owned(),
        None => "-".to_owned(),
    };
    let behind = if is_leader { None } else { cluster.behind(topic_partition, id) };
    let rate = |node: NodeId| track?.samples.get(&node)?.rate();
    let role = ReplicaRole::reported(partition, None, id).next().map(|role| role.verified(cluster, id));

    vec![
        theme.plain(id.to_string()),
        if is_leader { theme.span("leader", Tone::Leader) } else { theme.plain("follower") },
        match role {
            Some(ReplicaRole::Leader | ReplicaRole::InSync) => theme.span("yes", Tone::Good),
            Some(ReplicaRole::Unknown) => theme.dim("?"),
            _ => theme.span("NO !", Tone::Warn),
        },
        theme.plain(end),
        theme.plain(text_or(behind.map(format::count), "-")),
        theme.plain(text_or(rate(id).map(format::rate), "-")),
        theme.plain(catch_up(behind, rate(id), partition.leader.and_then(rate))),
        match (cluster.size(topic_partition, id).map(format::bytes), cluster.disks_age(id)) {
            (Some(size), Some(age)) => theme.dim(format!("{size} ({} old)", format::seconds(age))),
            (size, _) => theme.plain(text_or(size, "-")),
        },
    ]
}

/// Estimated time until a replica has caught up, at current rates.
fn catch_up(behind: Option<i64>, own: Option<f64>, leader: Option<f64>) -> String {
    match (behind, own, leader) {
        (Some(0), ..) => "-".to_owned(),
        (Some(behind), Some(own), Some(leader)) if own > leader => {
            let left = Duration::try_from_secs_f64(behind as f64 / (own - leader));
            left.map_or("never".to_owned(), format::span)
        }
        // The replica keeps up with the leader, and the missing records are being copied.
        (Some(behind), Some(own), Some(leader)) if behind <= 100 && own > leader * 0.9 => "<1s".to_owned(),
        (Some(_), Some(_), Some(_)) => "never".to_owned(),
        _ => "-".to_owned(),
    }
}

/// Leader epochs of a partition, newest first.
pub fn epochs(model: &Model, partition: &TopicPartition, width: u16) -> Vec<Line<'static>> {
    let theme = model.theme;
    let cluster = model.cluster_state();
    let epochs = match cluster.epochs.get(partition).map(|history| &history.value.epochs) {
        None => return vec![theme.line("not loaded yet: press h", Tone::Dim)],
        Some(Err(gap)) => return wrap(theme.dim(format!("unknown: {gap}")), width, 0),
        Some(Ok(epochs)) if epochs.is_empty() => {
            return vec![theme.line("none: the partition has no records yet", Tone::Dim)];
        }
        Some(Ok(epochs)) => epochs,
    };

    let headings = vec![
        Heading::right("EPOCH"),
        Heading::right("LEADER"),
        Heading::right("START-OFFSET"),
        Heading::left("FIRST-BATCH").rank(1),
        Heading::left("SOURCE").rank(2),
    ];
    let current = cluster.partition(partition);
    let cells = |start: &EpochStart| {
        // The current leader is known even if the source of the epoch does not include it.
        let current_leader = current
            .as_ref()
            .filter(|current| current.epoch == Some(start.epoch))
            .and_then(|current| current.leader);
        vec![
            theme.plain(start.epoch.to_string()),
            theme.span(text_or(start.leader.or(current_leader), "?"), Tone::Leader),
            theme.plain(start.start.as_ref().map_or("?".to_owned(), |offset| format::count(offset.0))),
            theme.plain(text_or(start.at.map(|at| cluster.zone.moment(at, cluster.now)), "?")),
            theme.dim(start.known_from.name()),
        ]
    };
    DataTable::new(theme, headings, epochs.iter().map(cells).collect()).into_lines(width)
}
