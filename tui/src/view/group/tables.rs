//! Tables of a group: its partitions with their owners and lag, and its members.

use std::borrow::Cow;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use kr_client::admin::{TopicPartition, TotalLag};
use kr_health::{Since, is_rebalancing};
use kr_maps::CollectMap;
use kr_monitor::format;
use kr_monitor::snapshot::{GroupMember, GroupOffset, PartitionReport, ReportedOwner};
use kr_monitor::state::tally::Tally;
use kr_monitor::state::{GroupTrack, lag};
use kr_text::list::{and_more, first_few};
use ratatui::text::{Line, Span};

use super::lasting;
use crate::model::Model;
use crate::tables::group_partitions::{offset_of, partition_index, worst_first};
use crate::tables::list::List;
use crate::theme::{Theme, Tone};
use crate::view::text::{TIE, wrap};
use crate::view::widgets::{DataTable, Heading};

/// Number of topics whose lag is named. A filter brings the others forward.
const TOPICS_MAX: usize = 8;

kr_text::named_enum! {
    /// Tables in the order of the page.
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    pub enum GroupTable {
        /// A row per consumed partition.
        Partitions = "Partitions",
        /// A row per member.
        Members = "Members",
    }

    /// Returns the title of the table.
    pub fn title;
}

/// Source of the rows of a group's tables.
pub struct GroupTables<'a> {
    theme: Theme,
    track: &'a GroupTrack,
    partitions: Cow<'a, [PartitionReport]>,
    /// Indexes of the partitions that are shown, in their order.
    shown: Vec<usize>,
    /// Order and filter that the user has chosen, on the page of the group.
    list: Option<&'a List>,
    /// Ids of the members that cause a problem.
    at_fault: BTreeSet<&'a str>,
}

impl<'a> GroupTables<'a> {
    /// Prepares the tables of a group.
    pub fn of(model: &'a Model, id: &str, track: &'a GroupTrack) -> Self {
        let findings = track.report().into_iter().flat_map(|report| &report.findings);
        let at_fault = findings.flat_map(|finding| &finding.members).map(String::as_str).collect();
        let partitions: Cow<'_, [PartitionReport]> = match track.report() {
            Some(report) => report.partitions.as_slice().into(),
            None => unreported(track).into(),
        };

        let is_open = model.open_group().is_some_and(|open| **open == *id);
        let list = (is_open && track.report().is_some()).then_some(&model.group_partitions);
        let shown = match list {
            Some(list) => list
                .rows
                .iter()
                .map(|row| partition_index(*row))
                .filter(|index| *index < partitions.len())
                .collect(),
            None => worst_first(&partitions),
        };
        Self { theme: model.theme, track, partitions, shown, list, at_fault }
    }

    /// Returns true if a filter may hide rows of a table.
    pub fn is_filtered(&self, table: GroupTable) -> bool {
        table == GroupTable::Partitions && self.list.is_some_and(|list| !list.filter.is_empty())
    }

    /// Returns the lag of the shown partitions by topic, the largest first. Empty for a group with only one topic.
    pub fn lag_by_topic(&self, width: u16) -> Vec<Line<'static>> {
        if self
            .partitions
            .chunk_by(|one, other| one.topic_partition.topic == other.topic_partition.topic)
            .count()
            < 2
        {
            return Vec::new();
        }

        let mut lags: BTreeMap<&str, Vec<Option<i64>>> = BTreeMap::new();
        for partition in self.shown.iter().map(|index| &self.partitions[*index]) {
            lags.entry(&partition.topic_partition.topic).or_default().push(partition.lag);
        }
        let mut sums: Vec<(&str, TotalLag)> =
            lags.into_iter().map(|(topic, lags)| (topic, lags.into_iter().collect())).collect();
        sums.sort_by_key(|(_, lag)| Reverse(lag.at_least()));

        let sums = sums.into_iter().map(|(topic, lag)| format!("{topic}{TIE}{}", lag_text(lag)));
        wrap(self.theme.dim("lag by topic: ") + self.theme.plain(first_few(sums, TOPICS_MAX)), width, 2)
    }

    /// Names the partition with the most lag and its owner. Empty if no partition is known to have any.
    pub fn describe_most_lag(&self) -> Line<'static> {
        let shown = self.shown.iter().map(|index| &self.partitions[*index]);
        let lagging = shown.filter(|partition| partition.lag > Some(0));
        let Some(worst) = lagging.max_by_key(|partition| partition.lag) else { return Line::default() };

        let [name, owner, ..] = &self.partition(worst)[..] else { return Line::default() };
        self.theme.dim("most lag in ") + name.clone() + self.theme.dim(", owner ") + owner.clone()
    }

    /// Returns the number of rows of a table.
    pub fn len(&self, table: GroupTable) -> usize {
        match table {
            GroupTable::Partitions => self.shown.len(),
            GroupTable::Members => self.members().len(),
        }
    }

    /// Returns the title of a table with its number of rows. Without offsets, only the assigned partitions are known.
    pub fn title(&self, table: GroupTable) -> String {
        let is_complete = table == GroupTable::Members || self.track.latest.value.offsets.is_ok();
        let title = format!("{}: {}", table.title(), Tally::new(self.len(table) as i64, is_complete));
        match self.list.filter(|_| self.is_filtered(table)) {
            Some(list) => format!("{title} of {}  filter: {}", self.partitions.len(), list.filter.text()),
            None => title,
        }
    }

    /// Returns some rows of a table.
    pub fn rows(&self, table: GroupTable, rows: Range<usize>) -> DataTable {
        match table {
            GroupTable::Partitions => {
                let headings = vec![
                    Heading::left(self.heading("PARTITION")).names(),
                    Heading::left(self.heading("OWNER")).names(),
                    Heading::left(self.heading("HOST")).rank(4),
                    Heading::right("OWNED FOR").rank(2),
                    Heading::right(self.heading("COMMITTED")).rank(3),
                    Heading::right(self.heading("END")).rank(5),
                    Heading::right(self.heading("LAG")),
                    Heading::right(self.heading("BEHIND")).rank(1),
                ];
                let rows = self.shown[rows].iter().map(|index| self.partition(&self.partitions[*index]));
                DataTable::new(self.theme, headings, rows.collect())
            }
            GroupTable::Members => self.member_rows(rows),
        }
    }

    /// Returns the heading of a column of the partitions, with an arrow if the user has sorted by it.
    fn heading(&self, title: &str) -> String {
        let symbols = self.theme.symbols();
        match self.list.and_then(|list| list.sort).filter(|(id, _)| id.eq_ignore_ascii_case(title)) {
            Some((_, true)) => format!("{title} {}", symbols.down),
            Some((_, false)) => format!("{title} {}", symbols.up),
            None => title.to_owned(),
        }
    }

    fn members(&self) -> &'a [GroupMember] {
        &self.track.latest.value.members
    }

    /// Returns the name of a member, with a mark if it causes a problem.
    fn name(&self, member: &GroupMember, remark: &str) -> Span<'static> {
        let name = member.instance.as_deref().unwrap_or(&member.client);
        match self.at_fault.contains(&*member.id) {
            true => self.theme.span(format!("{name}{remark} !"), Tone::Bad),
            false => self.theme.plain(format!("{name}{remark}")),
        }
    }

    /// Returns the row of a partition: its owner, the committed and end offsets, and the lag in records and time.
    fn partition(&self, partition: &PartitionReport) -> Vec<Span<'static>> {
        let theme = self.theme;
        let as_of = self.track.latest.as_of;
        let number = |number: Option<i64>, missing| {
            number.map_or_else(|| theme.dim(missing), |number| theme.plain(format::count(number)))
        };

        let owner =
            partition.owners.first().and_then(|owner| Some((owner, self.members().get(owner.member)?)));
        let [name, host, owned_for] = match owner {
            Some((owner, member)) => {
                let remark = match partition.owners.len() - 1 {
                    0 if owner.is_former => " (former)".to_owned(),
                    others => and_more("", others),
                };
                let owned_for = match self.track.report() {
                    Some(_) => theme.plain(lasting(owner.since, as_of)),
                    None => theme.dim("-"),
                };
                [self.name(member, &remark), theme.dim(&*member.host), owned_for]
            }
            // Some brokers hide the assignments of a classic group while it rebalances.
            None if is_rebalancing(&self.track.latest.value.state) => {
                ["unknown", "-", "-"].map(|text| theme.dim(text))
            }
            None => ["none", "-", "-"].map(|text| theme.dim(text)),
        };

        let offset = offset_of(self.track, &partition.topic_partition);
        let time_lag = match partition.unread_since {
            Some(since) if lag::time_lag(since, as_of).is_some() => theme.plain(lasting(since, as_of)),
            _ => theme.dim("-"),
        };
        let no_offset = if self.track.latest.value.offsets.is_ok() { "none" } else { "?" };
        vec![
            theme.plain(partition.topic_partition.to_string()),
            name,
            host,
            owned_for,
            number(offset.and_then(|offset| offset.committed).map(|committed| committed.0), no_offset),
            number(offset.and_then(|offset| offset.end.as_ref().ok()).map(|end| end.0), "-"),
            number(partition.lag, "unknown"),
            time_lag,
        ]
    }

    /// Returns rows of members. Those that cause a problem come first.
    fn member_rows(&self, rows: Range<usize>) -> DataTable {
        let theme = self.theme;
        let group_epoch = self.track.latest.value.epoch;
        let mut order: Vec<(usize, &GroupMember)> = self.members().iter().enumerate().collect();
        order.sort_by_key(|(_, member)| !self.at_fault.contains(&*member.id));

        let mut lags_by_member: BTreeMap<usize, Vec<Option<i64>>> = BTreeMap::new();
        for partition in self.partitions.iter() {
            for owner in &partition.owners {
                lags_by_member.entry(owner.member).or_default().push(partition.lag);
            }
        }

        // Some brokers hide the assignments of a classic group while it rebalances.
        let hides_assignments = is_rebalancing(&self.track.latest.value.state)
            && self.members().iter().all(|member| member.assigned.is_empty());
        let row = |(index, member): &(usize, &GroupMember)| {
            let lag: TotalLag = lags_by_member.get(index).into_iter().flatten().copied().collect();
            let partitions = match member.target.as_ref().filter(|target| **target != member.assigned) {
                Some(target) => {
                    let text =
                        format!("{} {} {}", member.assigned.len(), theme.symbols().arrow, target.len());
                    theme.span(text, Tone::Warn)
                }
                None if member.assigned.is_empty() && hides_assignments => theme.dim("?"),
                None => theme.plain(member.assigned.len().to_string()),
            };
            let mut cells =
                vec![self.name(member, ""), theme.dim(&*member.host), partitions, theme.plain(lag_text(lag))];
            if group_epoch.is_some() {
                let tone = if member.epoch < group_epoch { Tone::Warn } else { Tone::Plain };
                cells.push(theme.span(member.epoch.map_or("-".to_owned(), |epoch| epoch.to_string()), tone));
            }
            cells.push(theme.dim(&*member.id));
            cells
        };

        let mut headings = vec![
            Heading::left("MEMBER").names(),
            Heading::left("HOST").rank(2),
            Heading::right("PARTITIONS"),
            Heading::right("LAG"),
        ];
        headings.extend(group_epoch.map(|_| Heading::right("EPOCH").rank(1)));
        headings.push(Heading::left("MEMBER ID").names().rank(3));
        DataTable::new(theme, headings, order[rows].iter().map(row).collect())
    }
}

fn lag_text(lag: TotalLag) -> String {
    lag.exact().map_or_else(|| lag.to_string(), format::count)
}

/// Returns the partitions of a group without a report. They have owners and lag, but no times.
fn unreported(track: &GroupTrack) -> Vec<PartitionReport> {
    let detail = &track.latest.value;
    let mut owners: BTreeMap<&TopicPartition, Vec<ReportedOwner>> =
        detail.offsets.iter().flatten().map(|offset| (&offset.topic_partition, Vec::new())).collect_map();
    for (member, assigned) in detail.members.iter().map(|member| &member.assigned).enumerate() {
        let owner = ReportedOwner { member, since: Since::default(), is_former: false };
        assigned.iter().for_each(|partition| owners.entry(partition).or_default().push(owner));
    }
    let partition = |(topic_partition, owners): (&TopicPartition, _)| PartitionReport {
        topic_partition: topic_partition.clone(),
        owners,
        lag: offset_of(track, topic_partition).and_then(GroupOffset::unread),
        unread_since: None,
    };
    owners.into_iter().map(partition).collect()
}
