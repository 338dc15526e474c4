//! Applies config changes from events to the displayed configs immediately. The next response of a broker may be
//! minutes away, or older than the event.

use std::sync::Arc;

use kr_kafka::configs::MIN_ISR;

use crate::snapshot::{Source, Time, min_isr};

use super::ClusterState;

impl ClusterState {
    /// Applies a config change of a topic (`topic orders`), of all brokers (`brokers`) or of one broker (`broker 3`).
    pub(super) fn change_config(
        &mut self,
        resource: &str,
        key: &Arc<str>,
        value: Option<&Arc<str>>,
        at: Time,
    ) {
        let Some(topic) = resource.strip_prefix("topic ") else {
            if &**key == MIN_ISR && resource.starts_with("broker") {
                let is_cluster_wide = resource == "brokers";
                self.change_default_min_isr(if is_cluster_wide { value } else { None });
            }
            return;
        };

        let Some(seen) = self.configs.get_mut(topic) else { return };
        seen.as_of = seen.as_of.max(at);
        seen.source = Source::MetadataLog;
        seen.value.set(key, value.cloned());
        let topic = seen.value.topic.clone();
        self.recount_topic(&topic);
    }

    /// Applies a new default to all topics without their own minimum. If the default was removed, or set for a single
    /// broker, the effective one is unknown until a broker responds.
    fn change_default_min_isr(&mut self, value: Option<&Arc<str>>) {
        let changed = self.configs.values_mut().filter(|seen| !seen.value.overrides(MIN_ISR));
        let topics: Vec<Arc<str>> = changed
            .map(|seen| {
                seen.value.min_isr = min_isr(value);
                seen.value.topic.clone()
            })
            .collect();
        topics.iter().for_each(|topic| self.recount_topic(topic));
    }
}
