//! Dead-letter topic of a share group: the checks of its name and configs, and its creation (KIP-1191).

use kr_metadata::Topic;
use kr_wire::message::StrBytes;
use kr_wire::messages::TopicName;
use kr_wire::messages::create_topics_request::{CreatableTopic, CreatableTopicConfig};

use super::ShareDriver;

/// Config of a topic that allows share groups to write their dead letters to it.
const ALLOWS_GROUPS: &str = "errors.deadletterqueue.group.enable";
const AUTO_CREATE: &str = "errors.deadletterqueue.auto.create.topics.enable";
const PREFIX: &str = "errors.deadletterqueue.topic.name.prefix";

impl ShareDriver<'_> {
    /// Returns the dead-letter topic of a share group, or `None` if it must be created first.
    ///
    /// # Errors
    /// The reason why the group cannot use the topic.
    pub(super) fn dead_letter_topic(&self, group: &str) -> Result<Option<&Topic>, String> {
        let name = self.view().dead_letter_topic_name(group);
        if name.is_empty() {
            return Err("the group has no dead-letter topic any more".to_owned());
        }
        let scope = self.view().configs();
        let topic = self.quorum.image().topic_by_name(&name);
        if topic.is_some() && !scope.topic_bool(&name, ALLOWS_GROUPS) {
            return Err(format!("{ALLOWS_GROUPS} of topic {name:?} is not true"));
        }
        if topic.is_none() && !scope.broker_bool(AUTO_CREATE) {
            return Err(format!("topic {name:?} does not exist, and {AUTO_CREATE} is not true"));
        }
        let prefix = scope.broker(PREFIX).unwrap_or_default();
        if !name.starts_with(prefix) {
            return Err(format!("topic {name:?} does not begin with {prefix:?} ({PREFIX})"));
        }
        Ok(topic)
    }

    /// Requests the creation of the dead-letter topic of a share group. Returns the reason if the last attempt failed.
    pub(super) fn create_dead_letter_topic(&mut self, group: &str) -> Option<String> {
        let name = self.view().dead_letter_topic_name(group);
        let config = |key, value| {
            CreatableTopicConfig::default()
                .with_name(StrBytes::from_static_str(key))
                .with_value(Some(StrBytes::from_static_str(value)))
        };
        let topic = CreatableTopic::default()
            .with_name(TopicName(StrBytes::from_string(name)))
            .with_num_partitions(-1)
            .with_replication_factor(-1)
            .with_configs(vec![
                config(ALLOWS_GROUPS, "true"),
                config("message.timestamp.type", "CreateTime"),
            ]);
        self.auto_create.want_specified(topic, self.env.now.mono)
    }
}
