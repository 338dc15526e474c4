//! Updates of single configs of a topic.

use std::sync::Arc;

use kr_kafka::configs::MIN_ISR;

use super::{Known, TopicConfig, UnknownReason};

impl TopicConfig {
    /// Returns true if a config is set on the topic itself.
    pub fn overrides(&self, key: &str) -> bool {
        self.overrides.iter().any(|(known, _)| **known == *key)
    }

    /// Sets or removes an override, and updates the effective minimum.
    pub fn set(&mut self, key: &Arc<str>, value: Option<Arc<str>>) {
        if &**key == MIN_ISR {
            self.min_isr = min_isr(value.as_ref());
        }
        self.overrides.retain(|(known, _)| known != key);
        if let Some(value) = value {
            let at = self.overrides.partition_point(|(known, _)| known < key);
            self.overrides.insert(at, (Arc::clone(key), Some(value)));
        }
    }
}

/// Parses the minimum. Without a value it is unknown, because a default applies.
pub fn min_isr(value: Option<&Arc<str>>) -> Known<i32> {
    value.and_then(|value| value.parse().ok()).ok_or(UnknownReason::NotAsked)
}
