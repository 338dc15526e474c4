//! Tables as data: columns with names, widths and values. Filters, sorting, drawing and exports all use the same
//! columns.
//!
//! A [`RowId`] is a number whose meaning depends on the table. The object of a row is an [`Entity`], which stays the
//! same when rows move.

pub mod acls;
pub mod brokers;
pub mod events;
pub mod filter;
pub mod group_partitions;
pub mod groups;
pub mod lab;
pub mod list;
pub mod map;
pub mod measure;
pub mod notable_events;
pub mod partitions;
pub mod quorum;
pub mod recent;
pub mod topics;
pub mod transactions;

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use kr_client::admin::{Acl, TopicPartition};
use kr_monitor::state::ClusterState;
use kr_monitor::state::tally::Tally;
use kr_wire::ids::{NodeId, Offset, PartitionId};

use crate::theme::Tone;
use measure::Measure;

/// Row of a table; valid only for one snapshot.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct RowId(pub u64);

/// Object of a row.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Entity {
    /// Broker.
    Broker(NodeId),
    /// Topic.
    Topic(Arc<str>),
    /// Partition.
    Partition(TopicPartition),
    /// Consumer group.
    Group(Arc<str>),
    /// Event with this number.
    Event(u64),
    /// Replica of the metadata quorum.
    Voter(NodeId),
    /// Records of a topic or partition.
    Records(RecordSource),
    /// Record at an offset.
    Record(TopicPartition, Offset),
    /// Transaction.
    Transaction(TransactionKey),
    /// ACL.
    Acl(Arc<Acl>),
}

/// Identity of a transaction.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum TransactionKey {
    /// Transaction of a producer that hangs, or may hang, in a partition.
    Blocking(TopicPartition, i64),
    /// Current transaction of a transactional id.
    Id(Arc<str>),
}

impl fmt::Display for TransactionKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Blocking(partition, producer_id) => write!(f, "producer {producer_id} in {partition}"),
            Self::Id(id) => f.write_str(id),
        }
    }
}

/// Topic or partition whose records are listed.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct RecordSource {
    /// Topic.
    pub topic: Arc<str>,
    /// Partition; absent for all partitions.
    pub partition: Option<PartitionId>,
    /// Group at whose committed offset the list starts.
    pub group: Option<Arc<str>>,
}

impl RecordSource {
    /// Creates the source for the newest records of a topic or partition.
    pub fn new(topic: Arc<str>, partition: Option<PartitionId>) -> Self {
        Self { topic, partition, group: None }
    }

    /// Returns the partition, if there is only one.
    pub fn topic_partition(&self) -> Option<TopicPartition> {
        Some(TopicPartition::new(self.topic.clone(), self.partition?))
    }
}

impl fmt::Display for RecordSource {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.topic_partition() {
            Some(partition) => write!(f, "{partition}"),
            None => f.write_str(&self.topic),
        }
    }
}

/// Value of a column in a row.
#[derive(Clone, Debug, PartialEq)]
pub enum Field<'a> {
    /// Text that is not escaped yet.
    Text(Cow<'a, str>),
    /// Plain number.
    Number(i64),
    /// Number among the objects that could be read.
    AtLeast(i64),
    /// Number per second.
    Rate(f64),
    /// Size in bytes.
    Bytes(u64),
    /// Duration.
    Span(Duration),
    /// List of nodes. Comparisons use their number.
    Nodes(&'a [NodeId]),
    /// Rank and label of a state. The worst state has the highest rank.
    Ranked(u8, &'static str),
    /// Text for a missing or unknown value: `-`, `?` or `none`.
    Missing(&'static str),
}

impl Field<'_> {
    /// Returns the value as a number, if it is one.
    pub fn number(&self) -> Option<f64> {
        match self {
            Self::Number(number) | Self::AtLeast(number) => Some(*number as f64),
            Self::Rate(rate) => Some(*rate),
            Self::Bytes(bytes) => Some(*bytes as f64),
            Self::Span(span) => Some(span.as_secs_f64()),
            Self::Nodes(nodes) => Some(nodes.len() as f64),
            Self::Ranked(rank, _) => Some(f64::from(*rank)),
            Self::Text(_) | Self::Missing(_) => None,
        }
    }

    /// Returns the value as text, if it is text.
    pub fn text(&self) -> Option<&str> {
        match self {
            Self::Text(text) => Some(text),
            Self::Ranked(_, word) => Some(word),
            _ => None,
        }
    }

    /// Creates a number, or a missing value if it is unknown.
    pub fn maybe(number: Option<i64>, missing: &'static str) -> Self {
        number.map_or(Self::Missing(missing), Self::Number)
    }
}

impl<'a> Field<'a> {
    /// Creates a text, or a missing value if it is unknown.
    pub fn maybe_text(text: Option<&'a str>, missing: &'static str) -> Self {
        text.map_or(Self::Missing(missing), |text| Self::Text(Cow::Borrowed(text)))
    }
}

impl From<Tally> for Field<'_> {
    fn from(tally: Tally) -> Self {
        match tally {
            Tally::Exact(count) => Self::Number(count),
            Tally::AtLeast(count) => Self::AtLeast(count),
            Tally::Unknown => Self::Missing("?"),
        }
    }
}

/// Returns the tone for a number of problems, which is dim unless there are some.
fn tone_if_any(problems: Tally, tone: Tone) -> Tone {
    if problems.is_positive() { tone } else { Tone::Dim }
}

/// Column of a table.
pub struct Column {
    /// Name in filters, in the line that shows the sort order, and in exports.
    pub id: &'static str,
    /// Heading.
    pub title: &'static str,
    /// Width on the screen.
    pub width: u16,
    /// True if the column uses the remaining width.
    pub grows: bool,
    /// True if the column is right-aligned.
    pub is_right: bool,
    /// Order in which columns are dropped if there is not enough room: highest first, 0 never.
    pub rank: u8,
    /// Unit of the numbers.
    pub measure: Measure,
    /// Description for the help.
    pub about: &'static str,
    /// Returns the value in a row.
    pub value: for<'a> fn(&'a ClusterState, RowId) -> Field<'a>,
    /// Returns the text for the screen, if that differs from the value. Exports use the value.
    pub label: fn(&ClusterState, RowId) -> Option<String>,
    /// Returns the earlier value while its change is marked.
    pub before: fn(&ClusterState, RowId) -> Option<String>,
    /// Meaning of the value.
    pub tone: fn(&ClusterState, RowId) -> Tone,
    /// Returns the age of the value in a row if it is outdated.
    pub age: fn(&ClusterState, RowId) -> Option<Duration>,
    /// Returns true if the real value in a row may be larger.
    pub is_lower_bound: fn(&ClusterState, RowId) -> bool,
    /// Returns a number that sorts like the text and is equal for rows with equal text.
    pub order: Option<fn(RowId) -> u64>,
    /// All possible values, if the column has a fixed set of words.
    pub words: Option<&'static [&'static str]>,
    /// Other words that filters accept, each with the value that it stands for.
    pub synonyms: &'static [(&'static str, &'static str)],
    /// True for names. They are shortened in the middle, because they often differ at both ends.
    pub has_names: bool,
    /// True if long values leave the room to the other columns.
    pub is_secondary: bool,
    /// Returns the rows that have a value, in ascending order. Used if only few rows have one.
    pub filled: Option<fn(&ClusterState) -> Vec<RowId>>,
    /// Computes [`Field::number`] for many rows at once; requires a settled snapshot.
    pub numbers: Option<Numbers>,
    /// Returns for each number of [`Column::order`] whether its text contains a word; requires a settled snapshot.
    pub search: Option<fn(&ClusterState, &str) -> Vec<bool>>,
    /// Returns true if a word is part of a name such as `orders-7` or `broker 2`, which no single cell has.
    pub has_name: Option<fn(&ClusterState, RowId, &str) -> bool>,
}

/// Appends a number for each row; NaN if there is none.
pub type Numbers = fn(&ClusterState, &[RowId], &mut Vec<f64>);

impl Column {
    /// Returns true if the name is the id or the heading of the column.
    pub fn is_called(&self, name: &str) -> bool {
        self.id == name || self.title.eq_ignore_ascii_case(name)
    }

    /// Returns the label of a row if filters must search it. Without a fixed set of words, the synonyms cannot list every
    /// label.
    fn searched_label(&self, cluster_state: &ClusterState, row: RowId) -> Option<String> {
        let has_other_labels = !self.synonyms.is_empty() && self.words.is_none();
        if has_other_labels { (self.label)(cluster_state, row) } else { None }
    }

    /// Creates a column of text.
    pub const fn text(
        id: &'static str,
        title: &'static str,
        width: u16,
        value: for<'a> fn(&'a ClusterState, RowId) -> Field<'a>,
    ) -> Self {
        Self {
            id,
            title,
            width,
            grows: false,
            is_right: false,
            rank: 0,
            measure: Measure::Count,
            about: "",
            value,
            label: |_, _| None,
            before: |_, _| None,
            tone: plain,
            age: |_, _| None,
            is_lower_bound: |_, _| false,
            order: None,
            words: None,
            synonyms: &[],
            has_names: false,
            is_secondary: false,
            filled: None,
            numbers: None,
            search: None,
            has_name: None,
        }
    }

    /// Creates a column of numbers.
    pub const fn number(
        id: &'static str,
        title: &'static str,
        width: u16,
        value: for<'a> fn(&'a ClusterState, RowId) -> Field<'a>,
    ) -> Self {
        Self { is_right: true, ..Self::text(id, title, width, value) }
    }

    /// Lets the column use the remaining width.
    pub const fn growing(self) -> Self {
        Self { grows: true, ..self }
    }

    /// Sets the order in which the column is dropped if there is not enough room.
    pub const fn ranked(self, rank: u8) -> Self {
        Self { rank, ..self }
    }

    /// Sets the unit of the numbers.
    pub const fn measured(self, measure: Measure) -> Self {
        Self { measure, ..self }
    }

    /// Sets the description.
    pub const fn about(self, about: &'static str) -> Self {
        Self { about, ..self }
    }

    /// Sets a function that returns numbers in the order of the texts.
    pub const fn ordered(self, order: fn(RowId) -> u64) -> Self {
        Self { order: Some(order), ..self }
    }

    /// Sets the fixed set of words that the column contains.
    pub const fn with_words(self, words: &'static [&'static str]) -> Self {
        Self { words: Some(words), ..self }
    }

    /// Sets a function that returns the text for the screen.
    pub const fn labelled(self, label: fn(&ClusterState, RowId) -> Option<String>) -> Self {
        Self { label, ..self }
    }

    /// Sets a function that returns the earlier value after a change.
    pub const fn changing(self, before: fn(&ClusterState, RowId) -> Option<String>) -> Self {
        Self { before, ..self }
    }

    /// Sets other words that filters accept.
    pub const fn with_synonyms(self, synonyms: &'static [(&'static str, &'static str)]) -> Self {
        Self { synonyms, ..self }
    }

    /// Marks the column as one of names.
    pub const fn named(self) -> Self {
        Self { has_names: true, ..self }
    }

    /// Lets long values leave the room to the other columns.
    pub const fn secondary(self) -> Self {
        Self { is_secondary: true, ..self }
    }

    /// Sets a function that returns the rows with a value.
    pub const fn filled(self, filled: fn(&ClusterState) -> Vec<RowId>) -> Self {
        Self { filled: Some(filled), ..self }
    }

    /// Sets a function that returns the numbers of many rows at once.
    pub const fn counted(self, numbers: Numbers) -> Self {
        Self { numbers: Some(numbers), ..self }
    }

    /// Sets a function that searches all texts at once.
    pub const fn searched(self, search: fn(&ClusterState, &str) -> Vec<bool>) -> Self {
        Self { search: Some(search), ..self }
    }

    /// Sets a function that finds rows by their whole names.
    pub const fn found_by_name(self, has_name: fn(&ClusterState, RowId, &str) -> bool) -> Self {
        Self { has_name: Some(has_name), ..self }
    }

    /// Sets a function that returns the age of outdated values.
    pub const fn aged(self, age: fn(&ClusterState, RowId) -> Option<Duration>) -> Self {
        Self { age, ..self }
    }

    /// Sets a function that recognizes lower bounds.
    pub const fn bounded(self, is_lower_bound: fn(&ClusterState, RowId) -> bool) -> Self {
        Self { is_lower_bound, ..self }
    }

    /// Returns the value in a row for output without room for a remark. It is unknown unless it is current and exact.
    pub fn certain_value<'a>(&self, cluster_state: &'a ClusterState, row: RowId) -> Field<'a> {
        match (self.age)(cluster_state, row).is_some() || (self.is_lower_bound)(cluster_state, row) {
            true => Field::Missing("?"),
            false => (self.value)(cluster_state, row),
        }
    }

    /// Sets the tone.
    pub const fn toned(self, tone: fn(&ClusterState, RowId) -> Tone) -> Self {
        Self { tone, ..self }
    }
}

fn plain(_: &ClusterState, _: RowId) -> Tone {
    Tone::Plain
}

/// Combines similar rows. The set contains the batches that remain expanded.
pub type CombineRows = fn(&ClusterState, &mut Vec<RowId>, &BTreeSet<u64>);

/// Table with its columns and rows.
pub struct Table {
    /// Columns from left to right.
    pub columns: &'static [Column],
    /// Returns all rows in their default order.
    pub rows: fn(&ClusterState) -> Vec<RowId>,
    /// Returns the object of a row.
    pub entity: fn(&ClusterState, RowId) -> Option<Entity>,
    /// Returns the row of an object, or `None` if it no longer exists.
    pub row: fn(&ClusterState, &Entity) -> Option<RowId>,
    /// Combines similar rows; used only in the default order.
    pub fold: Option<CombineRows>,
    /// Returns the index of a row's topic, if the table has topics that can be folded.
    pub topic: Option<fn(RowId) -> usize>,
    /// Initial sort column, and true if the largest value comes first. `None` stands for the default order.
    pub sort: Option<(&'static str, bool)>,
}

impl Table {
    /// Returns the column with this id.
    pub fn column(&self, id: &str) -> Option<&'static Column> {
        self.columns.iter().find(|column| column.id == id)
    }
}
