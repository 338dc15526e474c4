//! Compares the partitions and configs of a target topic with those of its source. Replicas are not compared.

use kr_ops::manifest::local_copy::is_foreign_config;
use kr_ops::report::Failure;
use kr_ops::review::copies::{RETAINING_CONFIGS, limit};
use kr_text::count::counted;
use kr_text::shell::{operand, option, word};

use super::ClusterCopy;
use super::topics::TargetTopic;
use crate::losses::difference;

const TIMESTAMP_TYPE: &str = "message.timestamp.type";

impl ClusterCopy {
    /// Returns the differences of a topic. `has_append_time` is true if the target has replaced timestamps.
    pub(super) fn topic_differences(
        &self,
        source: &str,
        topic: &TargetTopic,
        has_append_time: bool,
    ) -> Vec<Failure> {
        let (name, described) = (&topic.name, &self.source.contents.topics[source]);
        let differs = |text: String| difference(name, format!("topic \"{name}\" {text}"));
        if topic.new.is_some() && self.options.only_compares {
            return vec![differs("does not exist in the target".to_owned())];
        }
        let mut found = Vec::new();
        if has_append_time
            && self.options.configs.get(TIMESTAMP_TYPE).is_none_or(|kind| kind != "LogAppendTime")
        {
            let hint = format!(
                "copy to a new topic with -C {TIMESTAMP_TYPE}=CreateTime, or accept this with -C {TIMESTAMP_TYPE}=LogAppendTime"
            );
            found.push(differs("has replaced the timestamps of the records".to_owned()).hint(hint));
        }
        // With --append, the topic is not meant to be like the source.
        if self.options.appends && topic.new.is_none() {
            return found;
        }
        if topic.partitions != described.partitions {
            found.push(differs(format!(
                "has {}, and its source {}",
                counted(topic.partitions, "partition"),
                described.partitions
            )));
        }
        let Some(own) =
            described.configs.as_ref().filter(|_| !topic.configs.is_empty() || topic.new.is_some())
        else {
            let hint =
                "both sides need DescribeConfigs on the topic; --exclude-config '*' leaves all configs out";
            let is_wanted = !self.source.selection.excludes_config("*");
            found.extend(
                is_wanted
                    .then(|| differs("may have other configs: they cannot be read".to_owned()).hint(hint)),
            );
            return found;
        };
        let mut wanted = described.effective_configs.clone();
        wanted.retain(|key, _| RETAINING_CONFIGS.contains(&key.as_str()));
        wanted.extend(own.clone());
        wanted.retain(|key, value| {
            !self.source.selection.excludes_config(key) && !is_foreign_config(key, value)
        });
        wanted.extend(self.options.configs.clone());
        for (key, value) in &wanted {
            let Some(actual) = topic.configs.get(key).filter(|actual| !is_same(actual, value)) else {
                continue;
            };
            // A target may accept and keep more than the defaults of the source's cluster allow.
            let is_default = !own.contains_key(key) && !self.options.configs.contains_key(key);
            let is_higher = limit(&topic.configs, key)
                .zip(limit(&wanted, key))
                .is_some_and(|(actual, wanted)| actual >= wanted);
            if !(is_default && is_higher) {
                let set =
                    format!("kr topic config set {} {}", operand(name), word(&format!("{key}={value}")));
                let hint = format!("run `{set}`, or accept this with {}", option("--exclude-config", key));
                found.push(differs(format!("has {key}={actual} instead of {value}")).hint(hint));
            }
        }
        found
    }
}

/// Returns true if two values differ only in their spelling, or in the order of a list.
fn is_same(a: &str, b: &str) -> bool {
    let items = |text: &str| {
        text.split(',').map(|item| item.trim().to_lowercase()).collect::<std::collections::BTreeSet<_>>()
    };
    items(a) == items(b) || a.parse::<f64>().is_ok_and(|number| b.parse() == Ok(number))
}
