//! Measured times of the object in question: the response time of a broker, the last write of a topic, and the last signs of
//! life of a group.

use jiff::Timestamp;
use kr_health::{Facts, GroupSummary, Subject};
use kr_ops::topic::writes::LastWrite;
use kr_text::duration::show_duration;
use kr_text::local_time::{show_age, show_time};

use super::scope::Scope;
use crate::commands::prelude::*;

/// Maximum number of changes of configs that are shown after the last write.
const CHANGES_MAX: usize = 3;

/// Times of the named object.
#[derive(Debug, Default, Serialize, JsonSchema)]
pub(super) struct Times {
    /// Mean response time of the named broker in milliseconds; null for other objects, and if it is unknown.
    response_ms: Option<f64>,
    /// Highest timestamp in the named topic, in milliseconds since 1970; null for other objects, and if it is unknown.
    last_write_ms: Option<i64>,
    /// Time of the last commit that changed an offset of the named group; null for other objects, and if it is unknown.
    last_commit_ms: Option<i64>,
    /// Time at which its last member left; null while it has members, for other objects, and if it is unknown.
    last_member_left_ms: Option<i64>,
    /// The same for people, with labels.
    #[serde(skip)]
    pub(super) facts: Vec<(&'static str, String)>,
}

impl Times {
    /// Collects the times. Only the last write needs further requests.
    pub(super) async fn of(
        client: &Client,
        scope: &Scope<'_>,
        facts: &Facts,
        group: Option<&GroupSummary>,
    ) -> Self {
        let mut times = Self::default();
        let Scope::Objects(subjects) = scope else { return times };
        for subject in subjects {
            match subject {
                Subject::Node(id) if facts.in_service().any(|broker| broker.id == *id) => {
                    let mean = facts.nodes.response_times.mean(*id);
                    times.response_ms = mean.map(|mean| mean.as_secs_f64() * 1000.0);
                    times.facts.push(("Response time", mean.map_or_else(unknown, show_duration)));
                }
                Subject::Topic(name) => times.add_topic(client, facts, name).await,
                Subject::Group(_) => group.into_iter().for_each(|group| times.add_group(group)),
                Subject::Node(_) | Subject::Partition(_) | Subject::Connector(_) => {}
            }
        }
        times
    }

    async fn add_topic(&mut self, client: &Client, facts: &Facts, name: &str) {
        let Some(topic) = facts.topics.iter().find(|topic| topic.name == name) else { return };
        let is_readable = |leader| !facts.unreachable.contains_key(&leader);
        let has_leaders = topic.partitions.iter().all(|partition| partition.leader.is_some_and(is_readable));
        let last_write =
            if has_leaders { Box::pin(LastWrite::of(client, topic)).await } else { LastWrite::Unknown };
        let now = Timestamp::now();
        let Some(last_ms) = last_write.time_ms(now) else {
            return self.facts.push(("Last write", last_write.describe(now)));
        };

        self.last_write_ms = Some(last_ms);
        // The causes give their ages for the time of the facts.
        let seen = Timestamp::from_millisecond(facts.now_ms).ok();
        let now = seen.filter(|seen| seen.as_millisecond() > last_ms).unwrap_or(now);
        self.facts.push(("Last write", format!("{}, by the newest timestamp", age_and_time(last_ms, now))));
        let changes = facts.history.config_changes.of_topic(name);
        let mut unproven = Vec::from_iter(changes.filter(|change| change.precedes_silence(last_ms)));
        unproven.sort_by_key(|change| (!change.can_reject_writes(), change.at_ms));
        let described = unproven
            .iter()
            .take(CHANGES_MAX)
            .map(|change| format!("{}: {}", age_and_time(change.at_ms, now), change.describe()));
        self.facts.extend(described.map(|text| ("Config change", text)));
    }

    fn add_group(&mut self, group: &GroupSummary) {
        self.last_commit_ms = group.last.commit_ms();
        self.last_member_left_ms = group.last.left_ms;

        let seen = Timestamp::from_millisecond(group.at_ms).unwrap_or_default();
        let commit = match group.last.commit {
            Some(commit) if commit.is_exact => age_and_time(commit.at_ms, seen),
            Some(commit) => format!("{} ago", commit.describe(group.at_ms)),
            None => unknown(),
        };
        self.facts.push(("Last commit", commit));
        self.facts.extend(group.last.left_ms.map(|at_ms| ("Last member left", age_and_time(at_ms, seen))));
    }
}

fn age_and_time(ms: i64, now: Timestamp) -> String {
    format!("{} ({})", show_age(ms, now), show_time(ms))
}

fn unknown() -> String {
    "unknown".to_owned()
}
