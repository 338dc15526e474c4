//! Keeps the timestamps of the records. A topic with `LogAppendTime` would replace them, so a target gets `CreateTime`.
//!
//! The copy does not switch back, because it cannot know which run is the last one.

use kr_ops::observer::Observer;
use kr_ops::topic::retention::TopicConfigs;
use kr_text::count::counted;
use kr_text::shell::operand;

use super::ClusterCopy;
use super::failures::{repair_steps, set_config_command};
use crate::losses::{Difference, difference};

pub(super) const TIMESTAMP_TYPE: &str = "message.timestamp.type";
const CREATE_TIME: &str = "CreateTime";
const LOG_APPEND_TIME: &str = "LogAppendTime";

/// Returns the config with which a topic keeps the timestamps of its records.
pub(super) fn create_time() -> TopicConfigs {
    TopicConfigs::from([(TIMESTAMP_TYPE.to_owned(), CREATE_TIME.to_owned())])
}

fn has_type(configs: &TopicConfigs, kind: &str) -> bool {
    configs.get(TIMESTAMP_TYPE).is_some_and(|own| own == kind)
}

impl ClusterCopy {
    /// Returns true if a target with these configs would replace timestamps, and no option asks for that.
    pub(super) fn needs_create_time(&self, configs: &TopicConfigs) -> bool {
        has_type(configs, LOG_APPEND_TIME)
            && !has_type(&self.options.configs, LOG_APPEND_TIME)
            && !self.source.selection.excludes_config(TIMESTAMP_TYPE)
    }

    /// Returns true if the target of a source topic has another timestamp type only to keep the timestamps.
    pub(super) fn differs_to_keep_timestamps(&self, source: &str) -> bool {
        has_type(&self.topics[source].planned_configs(), CREATE_TIME)
            && self.needs_create_time(&self.wanted_configs(source))
    }

    /// Names the topics that this run has switched, and the command that switches them back. A cut-over with `--strict` also
    /// names those of earlier runs.
    pub(super) fn report_timestamp_types(&self, observer: &mut dyn Observer) {
        let mut names = Vec::new();
        for (source, topic) in &self.topics {
            let is_switched = topic.gets_create_time && has_type(&topic.configs, CREATE_TIME);
            if is_switched || (self.tally.is_strict && self.differs_to_keep_timestamps(source)) {
                names.push(operand(&topic.name));
            }
        }

        if !names.is_empty() {
            observer.status(format!(
                "{TIMESTAMP_TYPE}={CREATE_TIME} keeps the timestamps in {}; before producers write there, switch back with \
                 `kr topic config set {} message.timestamp.type=LogAppendTime`",
                counted(names.len(), "topic"),
                names.join(" ")
            ));
        }
    }

    /// Returns the difference for a source topic whose target has replaced timestamps. It is a loss while that continues.
    pub(super) fn replaced_timestamps(&self, source: &str) -> Option<Difference> {
        if has_type(&self.options.configs, LOG_APPEND_TIME) {
            return None;
        }

        let topic = &self.topics[source];
        let name = &topic.name;
        let replaced = |records: &str| {
            difference(name, format!("topic \"{name}\" has replaced the timestamps of {records}"))
        };
        if has_type(&topic.configs, CREATE_TIME) {
            let hint = format!("to get them back, {}", repair_steps(name));
            return Some(Difference::Harmless(replaced("earlier records").hint(hint)));
        }
        let set = set_config_command(name, &create_time());
        Some(Difference::Loss(
            replaced("the records").hint(format!("to keep the timestamps of future records, run `{set}`")),
        ))
    }
}
