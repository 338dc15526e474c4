//! Details of a group as lines: members with their epochs, partitions with their lag.

use kr_client::admin::TopicPartition;
use kr_text::shell::operand;
use ratatui::text::Line;

use crate::model::clock;
use crate::model::cluster_state::{ClusterState, GroupTrack};
use crate::model::groups::{CatchUp, catch_up};
use crate::snapshot::{GroupDetail, GroupMember, GroupOffset};
use crate::theme::{Part, Theme, Tone};

use super::text::wrap;

/// Maximum number of listed partitions.
const SHOWN_MAX: usize = 500;

/// Returns the lines of a group.
pub fn lines(theme: Theme, cluster: &ClusterState, id: &str, width: u16) -> Vec<Line<'static>> {
    let Some(track) = cluster.group_track(id) else {
        let why = cluster.diagnosis.undescribed.get(id);
        return wrap(theme.dim(why.map_or("loading".to_owned(), |why| format!("unknown: {why}"))), width, 0);
    };
    let detail = &track.latest.value;
    let mut lines = wrap(head(theme, track), width, 0);
    lines.extend(warnings(cluster, detail).flat_map(|text| wrap(theme.span(text, Tone::Warn), width, 0)));
    lines.push(Line::default());
    lines.push(theme.line(clock::counted(detail.members.len() as i64, "member"), Part::Title));
    lines.extend(
        detail.members.iter().flat_map(|member| wrap(self::member(theme, member, detail.epoch), width, 2)),
    );
    lines.push(Line::default());
    match &detail.offsets {
        Ok(offsets) => {
            // If there is little room, omit the offsets so that the lag is visible.
            let is_narrow = width < 63;
            let head = row("partition", ["committed", "end", "lag"], is_narrow);
            lines.push(theme.line(head, Part::Head));
            lines.extend(offsets.iter().take(SHOWN_MAX).map(|offset| self::offset(theme, offset, is_narrow)));
            // Assigned partitions without a committed offset are being read as well.
            let is_new = |partition: &&TopicPartition| {
                offsets.binary_search_by(|offset| offset.topic_partition.cmp(partition)).is_err()
            };
            let assigned = detail.members.iter().flat_map(|member| &member.assigned).filter(is_new);
            let new = |partition: &TopicPartition| {
                theme.line(row(&partition.to_string(), ["none", "-", "-"], is_narrow), Tone::Plain)
            };
            lines.extend(assigned.take(SHOWN_MAX).map(new));
            if offsets.len() > SHOWN_MAX {
                let more = offsets.len() - SHOWN_MAX;
                lines.push(theme.line(
                    format!("{} more: kr group lag --partitions {}", clock::count(more as i64), operand(id)),
                    Tone::Dim,
                ));
            }
        }
        Err(gap) => lines.push(theme.line(format!("offsets unknown: {gap}"), Tone::Dim)),
    }
    lines
}

/// Returns a line if the rebalance of the group is stuck, and one if its lag may be incomplete.
fn warnings(cluster: &ClusterState, detail: &GroupDetail) -> impl Iterator<Item = String> {
    let mut rebalances = cluster.diagnosis.rebalances.found.iter();
    let stuck = rebalances.find(|stuck| *stuck.group == *detail.id && *stuck.state == *detail.state);
    let stuck = stuck.map(|stuck| format!("the rebalance is stuck: {} !", stuck.describe()));
    let hidden = cluster.diagnosis.hidden.topics.as_ref();
    stuck.into_iter().chain(hidden.map(|hidden| format!("the lag covers only visible topics; {hidden}")))
}

fn head(theme: Theme, track: &GroupTrack) -> Line<'static> {
    let detail = &track.latest.value;
    let total = track.total();
    let lag = total.exact().map_or_else(|| total.to_string(), clock::count);
    let left = match catch_up(track) {
        CatchUp::Done => "caught up".to_owned(),
        CatchUp::In(span) => format!("lag {lag}, falling: caught up in {}", clock::span(span)),
        CatchUp::Never => format!("lag {lag}, rising !"),
        CatchUp::Steady => format!("lag steady at {lag}"),
        CatchUp::Unknown if total.at_least().is_some() => format!("lag {lag}"),
        CatchUp::Unknown if has_nothing_committed(detail) => "no committed offsets".to_owned(),
        CatchUp::Unknown => "lag unknown yet".to_owned(),
    };
    let mut line = theme.line(&*detail.state, Tone::Plain);
    if let Some(assignor) = &detail.assignor {
        line += theme.dim(format!("  assignor {assignor}"));
    }
    if let Some(epoch) = detail.epoch {
        let is_late = detail.assignment_epoch.is_some_and(|assigned| assigned < epoch);
        line += theme.plain(format!("  epoch {epoch}"));
        if let Some(assigned) = detail.assignment_epoch {
            line += theme
                .span(format!("  assignment {assigned}"), if is_late { Tone::Warn } else { Tone::Plain });
        }
    }
    let tone = if catch_up(track) == CatchUp::Never { Tone::Warn } else { Tone::Leader };
    line + theme.span(format!("  {left}"), tone)
}

fn has_nothing_committed(detail: &GroupDetail) -> bool {
    detail.offsets.as_ref().is_ok_and(|offsets| offsets.iter().all(|offset| offset.committed.is_none()))
}

/// Formats a member. Marks it if its epoch is behind that of the group, or if its assignment differs from the target.
fn member(theme: Theme, member: &GroupMember, group_epoch: Option<i32>) -> Line<'static> {
    let name = member.instance.as_deref().unwrap_or(&member.client);
    let mut line = theme.line(
        format!("{name}  {}  has {}", member.host, clock::counted(member.assigned.len() as i64, "partition")),
        Tone::Plain,
    );
    if let Some(epoch) = member.epoch {
        let is_late = group_epoch.is_some_and(|group| epoch < group);
        line += theme.span(format!("  epoch {epoch}"), if is_late { Tone::Warn } else { Tone::Plain });
    }
    if let Some(target) = member.target.as_ref().filter(|target| **target != member.assigned) {
        line += theme.span(format!("  will have {} !", target.len()), Tone::Warn);
    }
    line + theme.dim(format!("  {}", member.id))
}

/// Formats a partition with committed offset, end offset and lag, or only with the lag if there is little room.
fn row(partition: &str, [committed, end, lag]: [&str; 3], is_narrow: bool) -> String {
    match is_narrow {
        true => format!("{partition:<28} {lag:>10}"),
        false => format!("{partition:<24} {committed:>12} {end:>12} {lag:>10}"),
    }
}

fn offset(theme: Theme, offset: &GroupOffset, is_narrow: bool) -> Line<'static> {
    let committed = offset.committed.map_or("none".to_owned(), |at| clock::count(at.0));
    let (end, lag) = match (&offset.end, offset.committed) {
        (Ok(end), Some(_)) => (clock::count(end.0), offset.unread().map_or("?".to_owned(), clock::count)),
        (Ok(end), None) => (clock::count(end.0), "-".to_owned()),
        (Err(_), _) => ("?".to_owned(), "?".to_owned()),
    };
    theme.line(row(&offset.topic_partition.to_string(), [&committed, &end, &lag], is_narrow), Tone::Plain)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::snapshot::{Observation, ObservedValue, Source, Time};
    use crate::theme::{Glyphs, Palette};

    #[test]
    fn group_without_committed_offsets_is_not_loading() {
        let detail = GroupDetail {
            id: "billing".into(),
            state: "Empty".into(),
            assignor: None,
            epoch: None,
            assignment_epoch: None,
            members: Vec::new(),
            offsets: Ok(Vec::new()),
        };
        let mut cluster = ClusterState::default();
        cluster.observe(Observation::GroupDetails(ObservedValue::new(
            vec![detail],
            Time(1),
            Source::Metadata,
        )));
        let theme = Theme { palette: Palette::Mono, glyphs: Glyphs::Ascii, has_256: false };
        let head = format!("{:?}", lines(theme, &cluster, "billing", 80)[0]);
        assert!(head.contains("no committed offsets"), "{head}");
    }
}
