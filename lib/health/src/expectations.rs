//! What a user expects of groups and topics. Pure.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use kr_kafka::topic_name::CONSUMER_OFFSETS;
use kr_text::count::counted;
use kr_text::duration::show_duration;
use kr_text::shell::option;
use kr_text::wildcard::{matches, specificity};
use serde::{Deserialize, Serialize};

use crate::cause::Subject;
use crate::data::Data;

/// Command that stores expectations for the selected cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ContextCommand {
    /// Command line without the expectations, such as `kr context edit prod`.
    pub start: String,
    /// Rest of the sentence, if the user must do more.
    pub afterwards: String,
}

/// Expectations of a context. In their patterns, `*` stands for any text.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Expectations {
    /// Command that changes these expectations.
    #[serde(skip)]
    pub context: Option<ContextCommand>,
    /// Patterns of groups that cause no finding.
    pub ignored_groups: Vec<String>,
    /// Patterns of topics whose partitions and lag cause no finding.
    pub ignored_topics: Vec<String>,
    /// Age that unread records may have, by pattern of groups. The pattern with the most fixed characters applies.
    pub max_lag: BTreeMap<String, Duration>,
    /// Data whose denial is no failure.
    pub denied: BTreeSet<Data>,
}

impl Expectations {
    /// Returns true if a group is ignored.
    pub fn ignores_group(&self, id: &str) -> bool {
        self.ignored_groups.iter().any(|pattern| matches(pattern, id))
    }

    /// Returns true if a topic is ignored. The offsets topic never is, because all groups depend on it.
    pub fn ignores_topic(&self, name: &str) -> bool {
        name != CONSUMER_OFFSETS && self.ignored_topics.iter().any(|pattern| matches(pattern, name))
    }

    /// Returns true if an object is ignored.
    pub fn ignores(&self, subject: &Subject) -> bool {
        match subject {
            Subject::Node(_) | Subject::Connector(_) => false,
            Subject::Topic(name) => self.ignores_topic(name),
            Subject::Partition(partition) => self.ignores_topic(&partition.topic),
            Subject::Group(id) => self.ignores_group(id),
        }
    }

    /// Returns a sentence if limits are declared, and the cluster does not offer the data to check them.
    pub fn unchecked_limits(&self, not_offered: &BTreeSet<Data>) -> Option<&'static str> {
        let lacks_lag = not_offered.contains(&Data::Groups) || not_offered.contains(&Data::GroupProgress);
        (lacks_lag && !self.max_lag.is_empty()).then_some(
            "cannot check max_lag: the cluster does not support the requests for groups and their lag",
        )
    }

    /// Returns the age that the unread records of a group may have.
    pub fn max_lag_of(&self, id: &str) -> Option<Duration> {
        let matching = self.max_lag.iter().filter(|(pattern, _)| matches(pattern, id));
        let (_, allowed) = matching.max_by_key(|(pattern, _)| (*pattern == id, specificity(pattern)))?;
        Some(*allowed)
    }

    /// Returns the groups that must exist: those with a limit for their exact name, unless they are ignored.
    pub fn required_groups(&self) -> impl Iterator<Item = &str> {
        self.max_lag.keys().map(String::as_str).filter(|id| !id.contains('*') && !self.ignores_group(id))
    }

    /// Returns true if a group is one of the [`Self::required_groups`].
    pub fn requires_group(&self, id: &str) -> bool {
        self.required_groups().any(|required| required == id)
    }

    /// Says what is expected of a group, if anything.
    pub fn describe_group(&self, id: &str) -> Option<String> {
        if self.ignores_group(id) {
            return Some("the context ignores this group".to_owned());
        }
        Some(format!("the context allows a lag of {}", show_duration(self.max_lag_of(id)?)))
    }

    /// Says how many of these groups and topics are ignored, if any are.
    pub fn describe_ignored<'a>(
        &self,
        groups: impl Iterator<Item = &'a str>,
        topics: impl Iterator<Item = &'a str>,
    ) -> Option<String> {
        if self.ignored_groups.is_empty() && self.ignored_topics.is_empty() {
            return None;
        }

        let groups = groups.filter(|id| self.ignores_group(id)).count();
        let topics = topics.filter(|name| self.ignores_topic(name)).count();
        let ignored = match (groups, topics) {
            (0, 0) => return None,
            (_, 0) => counted(groups, "group"),
            (0, _) => counted(topics, "topic"),
            _ => format!("{} and {}", counted(groups, "group"), counted(topics, "topic")),
        };
        Some(format!("the context ignores {ignored}"))
    }

    /// Returns the advice to declare a limit for a group.
    pub fn declare_hint(&self, group: &str) -> String {
        let start = self.context.as_ref().map_or("kr context edit NAME", |command| &command.start);
        let afterwards = self.context.as_ref().map_or("", |command| &command.afterwards);
        let limit = option("--max-lag", &format!("{group}=15m"));
        format!("to get an alarm, declare a limit: `{start} {limit}`{afterwards}")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn most_specific_pattern_sets_the_limit() {
        let limits = [("b*", 1), ("bill*", 2), ("billing", 3)];
        let max_lag =
            limits.map(|(pattern, seconds)| (pattern.to_owned(), Duration::from_secs(seconds))).into();
        let expectations = Expectations { max_lag, ..Expectations::default() };

        let found =
            ["batch", "bills", "billing", "other"].map(|id| Some(expectations.max_lag_of(id)?.as_secs()));
        assert_eq!(found, [Some(1), Some(2), Some(3), None]);
    }
}
