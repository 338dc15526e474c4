//! Cache of topic configs: determines which topics must be asked for `min.insync.replicas`, how long responses remain
//! valid, and which changes from the metadata log brokers have not applied yet. Pure.
//!
//! The minimum is needed for all topics with missing in-sync replicas, even if they are not displayed, because it
//! determines whether writes are rejected. Other topics are asked only before Kafka 3.7, where a full ISR can be too small,
//! and while the effect of a broker's failure is displayed.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use kr_kafka::configs::MIN_ISR;
use kr_wire::time::Mono;

use crate::event::{Change, Event};
use crate::snapshot::{TopicChange, TopicColumns, TopicConfig};

/// Maximum number of topics per request.
const BATCH: usize = 200;
/// Time for which a response is reused while no changes are reported.
const POLLED: Duration = Duration::from_secs(10);

/// The same for a healthy topic, if one request cannot cover all.
const POLLED_AMONG_MANY: Duration = Duration::from_secs(60);
/// Time for which a response is reused if the metadata log reports changes.
const FOLLOWED: Duration = Duration::from_secs(24 * 3_600);
/// Time within which all brokers apply a changed default.
const DEFAULT_CHANGE_DELAY: Duration = Duration::from_secs(1);

/// Configs set on a topic, by name; `None` for a removed one.
type Overrides = BTreeMap<Arc<str>, Option<Arc<str>>>;

/// Cached topic configs.
#[derive(Debug, Default)]
pub struct TopicConfigs {
    /// Topics with a partition that lacks in-sync replicas.
    ill: BTreeSet<Arc<str>>,
    /// All topics.
    all: BTreeSet<Arc<str>>,
    /// True if even a full ISR can be below the minimum.
    pub needs_all: bool,
    /// True while the screen shows a count that depends on the minimum of every topic.
    pub shows_all: bool,
    /// Topics with a known minimum or a reason why it is unknown, and the time until which that is valid.
    known: BTreeMap<Arc<str>, Mono>,
    /// Responses with all configs. Responses with only the minimum are completed from them.
    whole: BTreeMap<Arc<str>, TopicConfig>,
    /// Overrides from the metadata log.
    told: BTreeMap<Arc<str>, Overrides>,
    /// Time until which brokers may return an old default.
    settled: Mono,
    is_followed: bool,
}

impl TopicConfigs {
    /// Sets whether the metadata log is followed. Overrides from the log are discarded when it is lost, because they
    /// may be outdated later.
    pub fn follow(&mut self, is_followed: bool) {
        self.is_followed = is_followed;
        self.known.clear();
        if !is_followed {
            self.told.clear();
        }
    }

    /// Processes changed topics.
    pub fn observe(&mut self, turns: &[TopicChange]) {
        for turn in turns {
            let Some(name) = turn.name() else { continue };
            let is_problem = |topic: &Arc<TopicColumns>| {
                topic.partitions().any(|(_, found)| found.isr.len() < found.replicas.len())
            };
            match &turn.now {
                Some(topic) if is_problem(topic) => _ = self.ill.insert(Arc::clone(name)),
                _ => _ = self.ill.remove(name),
            }
            if turn.now.is_some() {
                self.all.insert(Arc::clone(name));
            } else {
                self.all.remove(name);
            }

            let id = |topic: &Option<Arc<TopicColumns>>| topic.as_ref().map(|topic| topic.id);
            // A new topic of the same name has different configs.
            if turn.before.is_some() && id(&turn.before) != id(&turn.now) {
                self.known.remove(name);
                self.whole.remove(name);
            }
        }
    }

    /// Processes responses. Corrects those of brokers that have not applied the latest changes of the metadata log.
    pub fn learn(&mut self, answers: &mut [TopicConfig], now: Mono) {
        for answer in answers {
            self.correct(answer);
            self.apply_answer(answer, now);
            self.whole.insert(Arc::clone(&answer.topic), answer.clone());
        }
    }

    /// Processes responses that contain only the minimum, and completes them with known configs.
    pub fn learn_minimums(&mut self, answers: &mut [TopicConfig], now: Mono) {
        let minimum: Arc<str> = MIN_ISR.into();
        for answer in answers {
            if let Some(whole) = self.whole.get(&answer.topic) {
                let own = std::mem::replace(&mut answer.overrides, whole.overrides.clone());
                let min_isr = answer.min_isr.clone();
                let value = own.into_iter().find(|(key, _)| **key == *MIN_ISR).and_then(|(_, value)| value);
                answer.set(&minimum, value);
                answer.min_isr = min_isr;
            }
            self.correct(answer);
            self.apply_answer(answer, now);
        }
    }

    fn correct(&self, answer: &mut TopicConfig) {
        for (key, value) in self.told.get(&answer.topic).into_iter().flatten() {
            if value.is_some() || answer.overrides(key) {
                answer.set(key, value.clone());
            }
        }
    }

    fn apply_answer(&mut self, answer: &TopicConfig, now: Mono) {
        let span = match self.is_followed {
            // Brokers that have not applied the last change cannot return the new value.
            _ if answer.min_isr == Err(crate::snapshot::UnknownReason::NotAsked) || now < self.settled => {
                DEFAULT_CHANGE_DELAY
            }
            true => FOLLOWED,
            false if self.all.len() > BATCH && !self.ill.contains(&answer.topic) => POLLED_AMONG_MANY,
            false => POLLED,
        };
        self.known.insert(Arc::clone(&answer.topic), now + span);
    }

    /// Processes a change. Returns true if the displayed configs must be requested again.
    pub fn apply_event(&mut self, event: &Event, now: Mono) -> bool {
        match &event.change {
            Change::TopicDeleted { topic } => {
                self.known.remove(topic);
                self.whole.remove(topic);
                self.told.remove(topic);
                false
            }
            Change::Config { resource, key, value } => match resource.strip_prefix("topic ") {
                Some(topic) => {
                    self.known.remove(topic);
                    self.told.entry(topic.into()).or_default().insert(Arc::clone(key), value.clone());
                    true
                }
                // Default of all topics.
                None if **key == *MIN_ISR => {
                    self.known.clear();
                    self.settled = now + DEFAULT_CHANGE_DELAY;
                    true
                }
                None => false,
            },
            _ => false,
        }
    }

    /// Returns the first of all topics.
    pub fn first_topic(&self) -> Option<&str> {
        self.all.first().map(|topic| &**topic)
    }

    /// Returns the topics that lack in-sync replicas.
    pub fn unhealthy(&self) -> impl Iterator<Item = &str> {
        self.ill.iter().map(|topic| &**topic)
    }

    /// Returns true if brokers may still return an old default.
    pub fn is_settling(&self, now: Mono) -> bool {
        now < self.settled
    }

    /// Returns the topics whose minimum should be requested next.
    pub fn wanted(&self, now: Mono) -> Vec<Arc<str>> {
        let is_known = |topic: &&Arc<str>| self.known.get(*topic).is_some_and(|until| now < *until);
        let healthy = (self.needs_all || self.shows_all).then(|| self.all.difference(&self.ill));
        self.ill
            .iter()
            .chain(healthy.into_iter().flatten())
            .filter(|topic| !is_known(topic))
            .take(BATCH)
            .cloned()
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use kr_wire::ids::NodeId;

    use super::*;
    use crate::event::EventTime;
    use crate::snapshot::{Partition, Source, Time};

    fn topic(name: &str, in_sync: usize) -> Arc<TopicColumns> {
        let replicas = [NodeId(1), NodeId(2), NodeId(3)];
        let mut columns = TopicColumns::new(name, None, false);
        let isr = &replicas[..in_sync];
        columns.push(Partition {
            leader: Some(NodeId(1)),
            epoch: None,
            replicas: &replicas,
            isr,
            offline: &[],
        });
        Arc::new(columns)
    }

    fn turned(topics: &[(&str, usize)]) -> Vec<TopicChange> {
        topics
            .iter()
            .map(|(name, in_sync)| TopicChange { before: None, now: Some(topic(name, *in_sync)) })
            .collect()
    }

    fn at(seconds: u64) -> Mono {
        Mono::default() + Duration::from_secs(seconds)
    }

    fn config(topic: &str, min_isr: i32, overrides: &[(&str, &str)]) -> TopicConfig {
        let overrides = overrides.iter().map(|(key, value)| ((*key).into(), Some((*value).into()))).collect();
        TopicConfig { topic: topic.into(), min_isr: Ok(min_isr), overrides }
    }

    fn changed(resource: &str, key: &str, value: Option<&str>) -> Event {
        let change =
            Change::Config { resource: resource.into(), key: key.into(), value: value.map(Arc::from) };
        Event { when: EventTime::At(Time(1)), source: Source::MetadataLog, offset: None, batch: 1, change }
    }

    #[test]
    fn only_topics_with_missing_replicas_are_asked() {
        let mut configs = TopicConfigs::default();
        configs.observe(&turned(&[("a", 3), ("b", 2), ("c", 1)]));
        assert_eq!(configs.wanted(at(0)), ["b".into(), "c".into()]);
        configs.learn(&mut [config("b", 2, &[])], at(0));
        configs.observe(&turned(&[("c", 3)]));
        assert!(configs.wanted(at(0)).is_empty());
    }

    /// Without the metadata log, changes of the minimum are not reported.
    #[test]
    fn response_expires_soon_unless_the_log_is_followed() {
        for (is_followed, wanted) in [(false, 1), (true, 0)] {
            let mut configs = TopicConfigs::default();
            configs.follow(is_followed);
            configs.observe(&turned(&[("b", 2)]));
            configs.learn(&mut [config("b", 2, &[])], at(0));
            assert_eq!(configs.wanted(at(9)).len(), 0);
            assert_eq!(configs.wanted(at(11)).len(), wanted);
        }
    }

    #[test]
    fn outdated_response_of_a_broker_is_corrected() {
        let mut configs = TopicConfigs::default();
        configs.follow(true);
        configs.observe(&turned(&[("b", 2)]));
        assert!(configs.apply_event(&changed("topic b", MIN_ISR, Some("3")), at(0)));
        let mut late = [config("b", 2, &[(MIN_ISR, "2"), ("retention.ms", "5")])];
        configs.learn(&mut late, at(0));
        assert_eq!(late, [config("b", 3, &[(MIN_ISR, "3"), ("retention.ms", "5")])]);
        assert!(configs.wanted(at(60)).is_empty());
        // After a removal, only a broker that has applied it knows the effective default.
        configs.apply_event(&changed("topic b", MIN_ISR, None), at(60));
        let mut late = [config("b", 3, &[(MIN_ISR, "3")])];
        configs.learn(&mut late, at(60));
        assert!(late[0].min_isr.is_err() && late[0].overrides.is_empty());
        assert_eq!(configs.wanted(at(62)), ["b".into()]);
        configs.learn(&mut [config("b", 1, &[])], at(62));
        assert!(configs.wanted(at(99)).is_empty());
    }

    #[test]
    fn changed_default_is_requested_until_all_brokers_have_applied_it() {
        let mut configs = TopicConfigs::default();
        configs.follow(true);
        configs.observe(&turned(&[("b", 2)]));
        configs.learn(&mut [config("b", 2, &[])], at(0));
        assert!(configs.apply_event(&changed("brokers", MIN_ISR, Some("1")), at(5)));
        assert!(!configs.apply_event(&changed("brokers", "log.retention.ms", Some("1")), at(5)));
        assert_eq!(configs.wanted(at(5)), ["b".into()]);
        configs.learn(&mut [config("b", 2, &[])], at(5));
        assert_eq!(configs.wanted(at(6)), ["b".into()]);
        configs.learn(&mut [config("b", 1, &[])], at(6));
        assert!(configs.wanted(at(60)).is_empty());
    }

    #[test]
    fn response_with_only_the_minimum_keeps_other_configs() {
        let mut configs = TopicConfigs::default();
        configs.learn(&mut [config("b", 2, &[(MIN_ISR, "2"), ("retention.ms", "5")])], at(0));
        let mut answers = [config("b", 1, &[]), config("c", 2, &[(MIN_ISR, "2")])];
        configs.learn_minimums(&mut answers, at(1));
        assert_eq!(answers, [config("b", 1, &[("retention.ms", "5")]), config("c", 2, &[(MIN_ISR, "2")])]);
    }
}
