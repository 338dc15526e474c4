//! Configuration of share groups: the configs of the group, and otherwise those of the broker.

use std::time::Duration;

use kr_coordinator::ShareConfig;
use kr_kafka::configs::{GROUP_KEYS, iso_duration};
use kr_kafka::features::{SHARE_LEVEL_WITH_DEAD_LETTERS, SHARE_VERSION};
use kr_metadata::ResourceType;

use crate::view::ClusterView;

/// Start position of a new share group (`share.auto.offset.reset`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum OffsetReset {
    Earliest,
    Latest,
    /// The first record that is not older.
    ByDuration(Duration),
}

impl ClusterView<'_> {
    /// Configs that the leader of a partition applies to a share group.
    pub(crate) fn share_config(&self, group: &str) -> ShareConfig {
        let number = |key| self.share_value(group, key).parse::<i64>().unwrap_or(0);
        let has_dead_letters = self.image.feature_level(SHARE_VERSION) >= SHARE_LEVEL_WITH_DEAD_LETTERS;
        let lock_millis = u64::try_from(number("share.record.lock.duration.ms")).unwrap_or(0);
        ShareConfig {
            lock_duration: Duration::from_millis(lock_millis),
            delivery_limit: i16::try_from(number("share.delivery.count.limit")).unwrap_or(i16::MAX),
            max_record_locks: number("share.partition.max.record.locks"),
            allows_renewal: self
                .share_value(group, "share.renew.acknowledge.enable")
                .eq_ignore_ascii_case("true"),
            has_dead_letter_topic: has_dead_letters && !self.dead_letter_topic_name(group).is_empty(),
            #[cfg(feature = "mutants")]
            mutants: self.config.mutants.groups,
        }
    }

    /// Returns true if the group must not see records of open and aborted transactions.
    pub(super) fn share_reads_committed(&self, group: &str) -> bool {
        self.share_value(group, "share.isolation.level") == "read_committed"
    }

    /// Name of the dead-letter topic of a group; empty if it has none.
    pub(super) fn dead_letter_topic_name(&self, group: &str) -> String {
        self.share_value(group, "errors.deadletterqueue.topic.name")
    }

    /// Returns true if dead letters contain the key and the value of the record.
    pub(super) fn copies_whole_records(&self, group: &str) -> bool {
        self.share_value(group, "errors.deadletterqueue.copy.record.enable").eq_ignore_ascii_case("true")
    }

    pub(super) fn share_offset_reset(&self, group: &str) -> OffsetReset {
        let value = self.share_value(group, "share.auto.offset.reset");
        match value.strip_prefix("by_duration:").map(iso_duration) {
            Some(duration) => OffsetReset::ByDuration(duration.unwrap_or_default()),
            None if value == "earliest" => OffsetReset::Earliest,
            None => OffsetReset::Latest,
        }
    }

    /// Returns the effective value of a group config.
    fn share_value(&self, group: &str, key: &str) -> String {
        let of_broker = format!("group.{key}");
        let scope = self.configs();
        let own = scope.configs.get(ResourceType::Group, group, key);
        let default = || GROUP_KEYS.iter().find(|known| known.name == key).and_then(|known| known.default);
        own.or_else(|| scope.broker(&of_broker)).or_else(default).unwrap_or_default().trim().to_owned()
    }
}
