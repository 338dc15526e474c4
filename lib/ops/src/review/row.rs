//! Rows of a review: one change of one object each. [`fold`] turns them into lines, on which equal changes stand once.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use kr_client::admin::ConfigTarget;
use kr_text::count::counted;

use crate::finding::FOLDED_MIN;
use crate::manifest::Object;
use crate::manifest::config_value::show_value;
pub use crate::subject::Subject;
use crate::target::Target;

/// Noun of an ACL. Its name is the whole change, so it never shares a line.
pub const ACL: &str = "ACL";

/// Effect of a change on its object, in the order of the lines.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Sign {
    /// The object is new.
    Create,
    /// A value of the object changes.
    Change,
    /// The object is deleted.
    Delete,
    /// The object exists, and stays as it is.
    Keep,
}

impl Sign {
    /// Returns the character with which a line begins.
    pub fn symbol(self) -> char {
        match self {
            Self::Create => '+',
            Self::Change => '~',
            Self::Delete => '-',
            Self::Keep => '=',
        }
    }

    /// Returns the verb in the present tense.
    pub fn verb(self) -> &'static str {
        match self {
            Self::Create => "create",
            Self::Change => "change",
            Self::Delete => "delete",
            Self::Keep => "keep",
        }
    }

    /// Returns the verb in the past tense.
    pub fn past_verb(self) -> &'static str {
        match self {
            Self::Create => "created",
            Self::Change => "changed",
            Self::Delete => "deleted",
            Self::Keep => "kept",
        }
    }
}

impl From<&ConfigTarget> for Subject {
    fn from(target: &ConfigTarget) -> Self {
        match target {
            ConfigTarget::Topic(name) => Self::topic(name),
            ConfigTarget::Group(name) => Self::new("group", name),
            ConfigTarget::Broker(id) | ConfigTarget::BrokerLogger(id) => Self::new("broker", id),
            ConfigTarget::BrokerDefault => Self::new("cluster-wide default", ""),
            ConfigTarget::ClientMetrics(name) => Self::new("subscription", name),
        }
    }
}

impl From<&Object> for Subject {
    fn from(object: &Object) -> Self {
        let noun = match object {
            Object::Topic(_) => "topic",
            Object::Acl(_) => ACL,
            Object::Quota(_) => "quota",
            Object::User(_) => "user",
            Object::Subject(_) => "subject",
        };
        Self::new(noun, object.name())
    }
}

/// Describes the change of a value in the units that people read: `retention.ms 7d -> 3d`.
pub fn describe_value(key: &str, before: Option<&str>, after: Option<&str>) -> String {
    let [before, after] = [before, after].map(|value| show_value(key, value.unwrap_or("(not set)")));
    format!("{key} {before} -> {after}")
}

/// Change of one object.
#[derive(Clone, Debug)]
pub struct ReviewRow {
    /// Effect on the object.
    pub sign: Sign,
    /// Object that changes.
    pub subject: Subject,
    /// Values in the units that people read, such as `retention.ms 7d -> 3d`. Empty if the name says all.
    pub detail: String,
    /// True if the object may lose records, now or later.
    pub loses_records: bool,
    /// Objects under which a failure of the change is reported.
    pub(crate) targets: Vec<Target>,
    /// Index of the step that makes the change.
    pub(crate) step: usize,
}

impl ReviewRow {
    /// Creates a row.
    pub fn new(sign: Sign, subject: Subject, detail: impl Into<String>) -> Self {
        Self { sign, subject, detail: detail.into(), loses_records: false, targets: Vec::new(), step: 0 }
    }

    /// States if the object may lose records.
    pub(super) fn losing_records(self, loses_records: bool) -> Self {
        Self { loses_records, ..self }
    }

    /// Adds the object under which a failure of the change is reported.
    pub(super) fn with_target(mut self, target: Target) -> Self {
        self.targets.push(target);
        self
    }
}

impl fmt::Display for ReviewRow {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.sign.verb(), self.subject)?;
        if self.detail.is_empty() { Ok(()) } else { write!(f, ": {}", self.detail) }
    }
}

/// Line of a review: all changes of one object, or the same changes of several.
#[derive(Debug, PartialEq, Eq)]
pub struct ReviewLine<'a> {
    /// Effect on the objects.
    pub sign: Sign,
    /// Objects of one kind; at least one.
    pub subjects: Vec<&'a Subject>,
    /// Changes of each object.
    pub detail: String,
    /// True if the object may lose records. It never shares a line.
    pub loses_records: bool,
}

impl ReviewLine<'_> {
    /// Returns all that the line says besides the names.
    fn change(&self) -> (Sign, &'static str, String) {
        (self.sign, self.subjects[0].noun, self.detail.clone())
    }

    /// Returns the name of the object, or the number of the objects with the first and the last name.
    pub fn label(&self) -> String {
        let names = || self.subjects.iter().map(|subject| &subject.name);
        match (names().min_by_key(|name| natural(name)), names().max_by_key(|name| natural(name))) {
            (Some(first), Some(last)) if self.subjects.len() > 1 => {
                format!("{}, {first} ... {last}", counted(self.subjects.len(), self.subjects[0].noun))
            }
            _ => self.subjects.iter().map(ToString::to_string).collect(),
        }
    }
}

/// Returns the key that sorts `t9` before `t10`.
fn natural(name: &str) -> Vec<(usize, &[u8])> {
    let runs = name.as_bytes().chunk_by(|one, other| one.is_ascii_digit() && other.is_ascii_digit());
    runs.map(|run| (if run[0].is_ascii_digit() { run.len() } else { usize::MAX }, run)).collect()
}

/// Returns one line for each object: creations, changes and deletions, each in the order of the rows.
pub fn by_object(rows: &[ReviewRow]) -> Vec<ReviewLine<'_>> {
    let mut lines: Vec<ReviewLine<'_>> = Vec::new();
    let mut indexes = BTreeMap::new();
    for row in rows {
        let index = *indexes.entry((row.sign, &row.subject)).or_insert(lines.len());
        match lines.get_mut(index) {
            Some(line) => {
                line.detail.extend([", ", &row.detail]);
                line.loses_records |= row.loses_records;
            }
            None => lines.push(ReviewLine {
                sign: row.sign,
                subjects: vec![&row.subject],
                detail: row.detail.clone(),
                loses_records: row.loses_records,
            }),
        }
    }

    lines.sort_by_key(|line| line.sign);
    lines
}

/// Like [`by_object`], but objects with equal changes share the line of the first one.
pub fn fold(rows: &[ReviewRow]) -> Vec<ReviewLine<'_>> {
    let lines = by_object(rows);
    let mut equal: BTreeMap<_, Vec<&Subject>> = BTreeMap::new();
    for line in lines.iter().filter(|line| !line.loses_records) {
        equal.entry(line.change()).or_default().extend(&line.subjects);
    }

    let mut folded = Vec::new();
    for mut line in lines {
        if !line.loses_records && line.subjects[0].noun != ACL {
            let Entry::Occupied(subjects) = equal.entry(line.change()) else { continue };
            if subjects.get().len() >= FOLDED_MIN {
                line.subjects = subjects.remove();
            }
        }
        folded.push(line);
    }
    folded
}

/// Counts the objects by effect and kind. `phrase` words one count, given as `2 topics`.
pub fn tally(rows: &[ReviewRow], phrase: impl Fn(Sign, String) -> String) -> String {
    let objects: BTreeSet<_> = rows.iter().map(|row| (row.sign, &row.subject)).collect();
    let mut counts: BTreeMap<_, usize> = BTreeMap::new();
    for (sign, subject) in objects {
        // Topics come first.
        *counts.entry((sign, subject.noun != "topic", subject.noun)).or_default() += 1;
    }

    let phrases = counts.into_iter().map(|((sign, _, noun), count)| phrase(sign, counted(count, noun)));
    phrases.collect::<Vec<_>>().join(", ")
}

/// Returns the rows as an action: `create 1 topic, change 101 topics`.
pub fn action(rows: &[ReviewRow]) -> String {
    tally(rows, |sign, objects| format!("{} {objects}", sign.verb()))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn retention(topic: &str) -> ReviewRow {
        ReviewRow::new(Sign::Change, Subject::topic(topic), "retention.ms 7d -> 3d")
    }

    fn texts(lines: &[ReviewLine<'_>]) -> Vec<String> {
        lines.iter().map(|line| format!("{} {}: {}", line.sign.symbol(), line.label(), line.detail)).collect()
    }

    #[test]
    fn equal_changes_share_a_line_unless_an_object_has_more() {
        let mut rows = Vec::from(["a", "b", "c", "d", "e"].map(retention));
        rows.push(ReviewRow::new(Sign::Change, Subject::topic("c"), "partitions 1 -> 2"));
        rows.push(ReviewRow::new(Sign::Create, Subject::topic("new"), "1 partition"));

        let expected = [
            "+ new: 1 partition",
            "~ 4 topics, a ... e: retention.ms 7d -> 3d",
            "~ c: retention.ms 7d -> 3d, partitions 1 -> 2",
        ];
        assert_eq!(texts(&fold(&rows)), expected);
        assert_eq!(by_object(&rows).len(), 6);
        assert_eq!(action(&rows), "create 1 topic, change 5 topics");
    }

    #[test]
    fn object_that_loses_records_keeps_its_line() {
        let rows = ["a", "b", "c", "d", "e"].map(|topic| retention(topic).losing_records(topic == "c"));

        assert_eq!(
            texts(&fold(&rows)),
            ["~ 4 topics, a ... e: retention.ms 7d -> 3d", "~ c: retention.ms 7d -> 3d"]
        );
    }

    #[test]
    fn few_objects_other_kinds_and_acls_keep_their_lines() {
        let mut rows = Vec::from(["a", "b", "c"].map(retention));
        rows.push(ReviewRow::new(Sign::Change, Subject::new("group", "d"), "retention.ms 7d -> 3d"));
        rows.extend((0..5).map(|acl| ReviewRow::new(Sign::Create, Subject::new(ACL, acl), "")));

        assert_eq!(fold(&rows).len(), rows.len());
    }
}
