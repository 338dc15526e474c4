//! Text output of `kr group describe`.
//!
//! ```text
//! Group billing
//! Type   Classic
//! State  Stable
//! Lag    2
//!
//! TOPIC   PARTITION  COMMITTED  END  LAG  MEMBER ...
//! ```

use std::fmt::Display;

use super::{Description, GroupTopicRow, MemberRow, OffsetRow, Section, tasks};
use crate::output::rows::lag::lag_cell;
use crate::output::schemas::published;
use crate::output::{Cell, Item, Page, Table};

/// Number of characters that remain of a shortened member id.
const SHORT_ID_CHARS: usize = 8;

impl Item for Description {
    const KIND: &'static str = "kr.group.describe/v1";

    fn write(items: &[Self], page: &mut Page) {
        for group in items {
            page.heading(&format!("Group {}", group.group));
            for (at, section) in group.sections.iter().enumerate() {
                if at > 0 {
                    page.gap();
                }
                write_section(group, *section, page);
            }
        }
    }

    fn name(&self) -> String {
        self.group.clone()
    }
}

published!(Description, "group describe", "group get");

fn write_section(group: &Description, section: Section, page: &mut Page) {
    match section {
        Section::Summary => write_summary(group, page),
        Section::Lag => write_lag(group, page),
        Section::Members => page.table_or(&members_table(group), "no members"),
        Section::Assignment if group.topology.is_some() => {
            page.table_or(&tasks::table(group), "no members");
        }
        Section::Assignment => page.table_or(&assignment_table(&group.members), "no members"),
        Section::Offsets => page.table_or(&offsets_table(&group.offsets), "no committed offsets"),
    }
}

fn or_none<T: Display>(value: Option<T>) -> String {
    value.map_or_else(|| "-".to_owned(), |value| value.to_string())
}

fn write_summary(group: &Description, page: &mut Page) {
    page.fields([
        ("Type", group.group_type.to_owned()),
        ("State", group.state.clone()),
        ("Assignor", or_none(group.assignor.as_ref())),
        ("Coordinator", or_none(group.coordinator)),
        ("Members", group.members.len().to_string()),
        ("Lag", group.total.text()),
    ]);
    if group.epoch.is_some() {
        page.fields([
            ("Group epoch", or_none(group.epoch)),
            ("Target assignment epoch", or_none(group.assignment_epoch)),
        ]);
    }
}

fn write_lag(group: &Description, page: &mut Page) {
    let mut table = lag_table(&group.offsets, |row| Cell::text_or_dash(row.member_id.as_ref()));
    if !page.shows_all() && page.terminal_width().is_some_and(|width| !table.fits(width)) {
        table = lag_table(&group.offsets, |row| Cell::text_or_dash(row.member_id.as_deref().map(short_id)));
    }
    page.table_or(&table, "no committed offsets");

    if group.topics.len() > 1 {
        page.gap();
        page.table(&topics_table(&group.topics));
    }
    let idle: Vec<&MemberRow> =
        group.members.iter().filter(|m| m.partitions.as_ref().is_none_or(Vec::is_empty)).collect();
    if !idle.is_empty() {
        page.gap();
        page.table(&idle_table(&idle));
    }
}

/// Returns the random end of a member id. Its beginning usually repeats the client id.
fn short_id(id: &str) -> String {
    match id.char_indices().nth_back(SHORT_ID_CHARS - 1) {
        Some((start, _)) if start > 0 => format!("…{}", &id[start..]),
        _ => id.to_owned(),
    }
}

fn lag_table(offsets: &[OffsetRow], member: fn(&OffsetRow) -> Cell) -> Table {
    Table::of_items(
        offsets,
        &[
            ("TOPIC", |row| Cell::text(&row.topic)),
            ("PARTITION", |row| Cell::number(row.partition)),
            ("COMMITTED", |row| Cell::maybe(row.committed)),
            ("END", |row| Cell::maybe(row.end)),
            ("LAG", |row| lag_cell(row.lag)),
            ("MEMBER", member),
            ("CLIENT ID", |row| Cell::text_or_dash(row.client_id.as_ref())),
            ("HOST", |row| Cell::text_or_dash(row.host.as_ref())),
        ],
    )
}

fn topics_table(topics: &[GroupTopicRow]) -> Table {
    Table::of_items(
        topics,
        &[
            ("TOPIC", |row| Cell::text(&row.topic)),
            ("PARTITIONS", |row| Cell::number(row.partitions)),
            ("LAG", |row| row.total.cell()),
        ],
    )
}

fn idle_table(members: &[&MemberRow]) -> Table {
    Table::of_items(
        members,
        &[
            ("IDLE MEMBER", |row| Cell::text(&row.member_id)),
            ("CLIENT ID", |row| Cell::text(&row.client_id)),
            ("HOST", |row| Cell::text(&row.host)),
        ],
    )
}

fn members_table(group: &Description) -> Table {
    let members: Vec<_> = group.members.iter().map(|member| (group, member)).collect();
    Table::of_items(
        &members,
        &[
            ("MEMBER", |(_, member)| Cell::text(&member.member_id)),
            ("INSTANCE", |(_, member)| Cell::text_or_dash(member.instance_id.as_ref())),
            ("CLIENT ID", |(_, member)| Cell::text(&member.client_id)),
            ("HOST", |(_, member)| Cell::text(&member.host)),
            ("RACK", |(_, member)| Cell::text_or_dash(member.rack.as_ref())),
            ("EPOCH", |(_, member)| Cell::maybe(member.epoch)),
            ("PROTOCOL", |(group, member)| match member.is_classic {
                Some(true) => Cell::text("classic"),
                _ => Cell::text(group.group_type.to_lowercase()),
            }),
            ("PARTITIONS", |(_, member)| Cell::maybe(member.partitions.as_ref().map(Vec::len))),
            ("SUBSCRIPTION", |(_, member)| Cell::text(subscription(member))),
        ],
    )
}

/// Formats the subscribed topics, and a pattern between slashes.
fn subscription(member: &MemberRow) -> String {
    let mut parts: Vec<String> = member.topics.iter().flatten().cloned().collect();
    parts.extend(member.topic_pattern.as_ref().map(|pattern| format!("/{pattern}/")));
    if parts.is_empty() { "-".to_owned() } else { parts.join(",") }
}

fn assignment_table(members: &[MemberRow]) -> Table {
    Table::of_items(
        members,
        &[
            ("MEMBER", |row| Cell::text(&row.member_id)),
            ("CLIENT ID", |row| Cell::text(&row.client_id)),
            ("EPOCH", |row| Cell::maybe(row.epoch)),
            ("CURRENT", |row| Cell::list(row.partitions.iter().flatten())),
            ("TARGET", |row| Cell::list(row.target.iter().flatten())),
        ],
    )
}

fn offsets_table(offsets: &[OffsetRow]) -> Table {
    Table::of_items(
        offsets,
        &[
            ("TOPIC", |row| Cell::text(&row.topic)),
            ("PARTITION", |row| Cell::number(row.partition)),
            ("COMMITTED", |row| Cell::maybe(row.committed)),
            ("LEADER EPOCH", |row| Cell::maybe(row.committed_leader_epoch)),
            ("START", |row| Cell::maybe(row.start)),
            ("STABLE END", |row| Cell::maybe(row.stable_end)),
            ("END", |row| Cell::maybe(row.end)),
            ("LAG", |row| lag_cell(row.lag)),
            ("METADATA", |row| Cell::text_or_dash(row.metadata.as_ref().filter(|text| !text.is_empty()))),
        ],
    )
}
