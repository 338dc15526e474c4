//! Reasons why a target cluster does not get a topic or its records, each with a remedy.

use kr_client::admin::{NewTopic, TopicPartition};
use kr_client::{Error, ErrorCode};
use kr_ops::error::Kind;
use kr_ops::report::Failure;
use kr_ops::topic::retention::TopicConfigs;
use kr_text::list::comma_separated;
use kr_text::shell::{operand, option, word};

use crate::losses::Loss;
use crate::problems::Problem;

/// Returns the advice for a target topic whose copy cannot continue. It may have records that the source no longer has.
pub(super) fn repair_steps(topic: &str) -> String {
    let archive = option("--to-archive", &format!("before-repair-{topic}.kra"));
    let topic = operand(topic);
    format!(
        "save the target topic with `kr copy {topic} {archive}`, delete it with `kr topic delete {topic}`, and copy again"
    )
}

/// Returns the command that sets configs of a target topic.
pub(super) fn set_config_command(topic: &str, configs: &TopicConfigs) -> String {
    let pairs: Vec<String> = configs.iter().map(|(key, value)| word(&format!("{key}={value}"))).collect();
    format!("kr topic config set {} {}", operand(topic), pairs.join(" "))
}

/// Returns the failure for a target with records from elsewhere.
pub(super) fn other_records(topic: &str) -> Failure {
    let message = format!(
        "did not copy to topic \"{topic}\": it has records that this copy has not written, or the source topic was recreated"
    );
    let hint = format!(
        "use --as for another name, or use --append to write after them, which duplicates those that the source has too; \
         an earlier copy continues with the same --offset, --tail and --where, and with its progress files or Read on the target; \
         if the source was created again, {}",
        repair_steps(topic)
    );
    Failure { kind: Kind::Refused, ..Failure::new("TARGET_NOT_EMPTY", topic, message).hint(hint) }
}

/// Returns the problem of a target whose source has got more partitions.
pub(super) fn too_few_partitions(topic: &str, has: i32, needs: i32) -> Problem {
    let hint = format!(
        "repeat with --yes to add the partitions, or run `kr topic add-partitions {} {needs}`; both need Alter on the topic",
        operand(topic)
    );
    Problem::from(Loss::TooFewPartitions { topic: topic.to_owned(), has, needs }).hint(hint)
}

/// Returns the failure for a target that gets no records, because it has too few partitions for them.
pub(super) fn cannot_fit(topic: &str, has: i32, needs: i32) -> Failure {
    let failure = too_few_partitions(topic, has, needs).failure;
    let topic = operand(topic);
    let hint = format!(
        "run `kr topic add-partitions {topic} {needs}`; to keep fewer partitions, consume the source with -J, \
         and pipe that into `kr produce -J --ignore partition {topic}`"
    );
    Failure { message: format!("{}, so nothing was copied to it", failure.message), ..failure.hint(hint) }
}

/// Returns the problem of a target that lacks records that it has acknowledged.
pub(super) fn lost_records(target: &TopicPartition) -> Problem {
    Problem::from(Loss::TargetTruncated { target: target.clone() }).hint(repair_steps(&target.topic))
}

/// Returns the failure for a topic that the target does not create.
pub(super) fn not_created(topic: &NewTopic, failure: Failure) -> Failure {
    let hint = match failure.code.map(ErrorCode) {
        // A response was lost, or another client was faster. The next run examines the topic.
        Some(ErrorCode::TOPIC_ALREADY_EXISTS) => "run the command again".to_owned(),
        Some(ErrorCode::INVALID_CONFIG | ErrorCode::POLICY_VIOLATION) if !topic.configs.is_empty() => {
            format!(
                "choose the replicas with -r, replace configs with -C, or leave them out with --exclude-config: {}",
                comma_separated(topic.configs.keys())
            )
        }
        Some(ErrorCode::INVALID_REPLICATION_FACTOR | ErrorCode::POLICY_VIOLATION) => {
            "choose the replicas with -r".to_owned()
        }
        _ => return failure,
    };
    failure.hint(hint)
}

/// Settings that can explain why a record is rejected.
#[derive(Clone, Copy, Debug)]
pub(super) struct WriteLimits {
    /// True if the target topic is compacted.
    pub needs_keys: bool,
    /// True if the client property `max.request.size` is set.
    pub has_request_limit: bool,
}

/// Returns the failure for the record at a source offset, which the target has not accepted.
pub(super) fn not_written(
    target: &TopicPartition,
    offset: i64,
    error: &Error,
    limits: WriteLimits,
) -> Failure {
    let mut failure = Failure::of(target.to_string(), error);
    failure.message = format!("stopped at offset {offset} of the source: {}", failure.message);

    let topic = operand(&target.topic);
    let set = |cause: &str, configs: &str| {
        format!("{cause}: run `kr topic config set {topic} {configs}`, then copy again")
    };
    let hint = match error.code() {
        Some(ErrorCode::INVALID_TIMESTAMP) => {
            let configs =
                format!("message.timestamp.after.max.ms={0} message.timestamp.before.max.ms={0}", i64::MAX);
            set("the target limits timestamps", &configs)
                + "; before Kafka 3.6, set message.timestamp.difference.max.ms"
        }
        Some(ErrorCode::MESSAGE_TOO_LARGE) if limits.has_request_limit => set(
            "raise max.request.size, or compress the records with -z; if the limit is that of the target",
            "max.message.bytes=BYTES",
        ),
        Some(ErrorCode::MESSAGE_TOO_LARGE) => {
            set("the record is larger than the target allows", "max.message.bytes=BYTES")
        }
        Some(ErrorCode::RECORD_LIST_TOO_LARGE) => {
            set("the record is larger than a segment of the target", "segment.bytes=BYTES")
        }
        Some(ErrorCode::INVALID_RECORD | ErrorCode::CORRUPT_MESSAGE) if limits.needs_keys => {
            set("a compacted topic accepts no record without a key", "cleanup.policy=delete retention.ms=-1")
                + " and restore both configs"
        }
        Some(ErrorCode::UNSUPPORTED_FOR_MESSAGE_FORMAT) => {
            set("the target has an old record format", "message.format.version=2.1")
        }
        Some(ErrorCode::UNSUPPORTED_COMPRESSION_TYPE) => {
            "choose a codec that the target accepts, such as -z gzip".to_owned()
        }
        Some(ErrorCode::INVALID_RECORD | ErrorCode::POLICY_VIOLATION) => {
            format!("the target validates records; `kr topic config get {topic}` shows its configs")
        }
        Some(ErrorCode::OUT_OF_ORDER_SEQUENCE_NUMBER) => {
            "another run of this copy is writing; run the command again when it has ended".to_owned()
        }
        _ if failure.hint.is_some() && !matches!(error, Error::Unconfirmed(_)) => return failure,
        _ => "the same command continues there, without a gap or a duplicate".to_owned(),
    };
    failure.hint(hint)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::contents::partition_of;

    #[test]
    fn advice_on_keys_depends_on_compaction_and_not_on_the_name_of_the_topic() {
        let error = Error::broker("write to keycloak-0", ErrorCode::INVALID_RECORD, None);
        for needs_keys in [false, true] {
            let limits = WriteLimits { needs_keys, has_request_limit: false };
            let hint = not_written(&partition_of("keycloak", 0), 0, &error, limits).hint.unwrap();
            assert_eq!(hint.contains("cleanup.policy=delete"), needs_keys, "{hint}");
        }
    }
}
