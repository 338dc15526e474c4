//! Headers of dead letters, as Spring, Quarkus, Kafka Connect, Kafka Streams and share groups write them.
//!
//! A record that fails several times can have these headers several times. Its last failure counts, because a service
//! may have copied older headers to a record of another topic.

use std::sync::Arc;

use kr_client::Header;
use kr_kafka::topic_name;
use kr_wire::ids::{Offset, PartitionId};

/// Software that writes dead letters.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Writer {
    /// Spring's `DeadLetterPublishingRecoverer`.
    Spring,
    /// Spring's retry topics.
    SpringRetry,
    /// The Kafka binder of Spring Cloud Stream.
    CloudStream,
    /// Quarkus, with SmallRye Reactive Messaging.
    Quarkus,
    /// A sink connector (KIP-298).
    Connect,
    /// Kafka Streams (KIP-1034).
    Streams,
    /// A share group (KIP-1191).
    ShareGroup,
}

/// Start of the names of the headers `topic`, `partition` and `offset` of each writer.
const ORIGINS: [(Writer, &str); 7] = [
    (Writer::Spring, "kafka_dlt-original-"),
    (Writer::SpringRetry, "kafka_original-"),
    (Writer::CloudStream, "x-original-"),
    (Writer::Quarkus, "dead-letter-"),
    (Writer::Connect, "__connect.errors."),
    (Writer::Streams, "__streams.errors."),
    (Writer::ShareGroup, "__dlq.errors."),
];

/// Start of the names of Spring's headers about failures and retries.
const SPRING: [&str; 7] = [
    "kafka_dlt-",
    "kafka_original-",
    "kafka_exception-",
    "kafka_key-exception-",
    "kafka_deliveryAttempt",
    "retry_topic-",
    "springDeserializerException",
];

/// Start of the names of the headers of Spring Cloud Stream. Applications use `x-original-` too.
const CLOUD_STREAM: [&str; 5] =
    ["x-original-topic", "x-original-partition", "x-original-offset", "x-original-timestamp", "x-exception-"];

impl Writer {
    fn is_spring(self) -> bool {
        matches!(self, Self::Spring | Self::SpringRetry | Self::CloudStream)
    }

    /// Returns true if this writer has added the header.
    pub fn owns(self, header: &Header) -> bool {
        let has = |prefix: &str| header.key.starts_with(prefix.as_bytes());
        match self {
            Self::Spring | Self::SpringRetry => SPRING.into_iter().any(has),
            Self::CloudStream => CLOUD_STREAM.into_iter().any(has),
            _ => ORIGINS.into_iter().any(|(writer, prefix)| writer == self && has(prefix)),
        }
    }

    /// Parses a partition, an offset or a timestamp. Spring writes them as big-endian numbers, the others as text.
    fn number(self, value: &[u8]) -> Option<i64> {
        let number = match (self.is_spring(), value.len()) {
            (true, 4) => i32::from_be_bytes(value.try_into().ok()?).into(),
            (true, _) => i64::from_be_bytes(value.try_into().ok()?),
            (false, _) => str::from_utf8(value).ok()?.parse().ok()?,
        };
        (number >= 0).then_some(number)
    }
}

/// Position of the record that has failed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Origin {
    /// Writer of the dead letter.
    pub writer: Writer,
    /// Topic. Its name is valid.
    pub topic: Arc<str>,
    /// Partition, if its header is valid.
    pub partition: Option<PartitionId>,
    /// Offset, if its header is valid.
    pub offset: Option<Offset>,
    /// Timestamp in milliseconds since 1970, if the writer has recorded it.
    pub timestamp_ms: Option<i64>,
}

/// Returns the origin of a record of `own_topic`, or `None` if its headers name no other topic.
pub fn origin(headers: &[Header], own_topic: &str) -> Option<Origin> {
    let values = |prefix: &str, field: &str| -> Vec<&[u8]> {
        let named = headers.iter().filter(|header| is_named(header, prefix, field));
        named.map(|header| header.value.as_deref().unwrap_or_default()).collect()
    };
    // A consumer of the dead letters may have failed too, and has then added the name of their own topic.
    let is_other = |topic: &[u8]| topic != own_topic.as_bytes();
    let mut latest_first =
        headers.iter().rev().filter(|header| is_other(header.value.as_deref().unwrap_or_default()));
    let (writer, prefix) = latest_first
        .find_map(|header| ORIGINS.into_iter().find(|(_, prefix)| is_named(header, prefix, "topic")))?;
    let topics = values(prefix, "topic");
    let index = match writer {
        // The later ones name the retry topics. Quarkus puts its headers before those of the record.
        Writer::SpringRetry | Writer::Quarkus => topics.iter().position(|topic| is_other(topic))?,
        _ => topics.iter().rposition(|topic| is_other(topic))?,
    };
    let number = |field| {
        // With another count, it is unknown which topic a number belongs to.
        let numbers = Some(values(prefix, field)).filter(|numbers| numbers.len() == topics.len())?;
        writer.number(numbers[index])
    };
    Some(Origin {
        writer,
        topic: str::from_utf8(topics[index]).ok().filter(|name| topic_name::check(name).is_ok())?.into(),
        partition: number("partition").and_then(|number| number.try_into().ok()).map(PartitionId),
        offset: number("offset").map(Offset),
        timestamp_ms: number("timestamp"),
    })
}

fn is_named(header: &Header, prefix: &str, field: &str) -> bool {
    header.key.strip_prefix(prefix.as_bytes()) == Some(field.as_bytes())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn header(key: &str, value: &[u8]) -> Header {
        Header { key: key.to_owned().into(), value: Some(value.to_vec().into()) }
    }

    fn position(prefix: &str, topic: &str, partition: &[u8], offset: &[u8]) -> Vec<Header> {
        let fields = [("topic", topic.as_bytes()), ("partition", partition), ("offset", offset)];
        fields.map(|(field, value)| header(&format!("{prefix}{field}"), value)).to_vec()
    }

    fn spring(prefix: &str, topic: &str, partition: i32) -> Vec<Header> {
        position(prefix, topic, &partition.to_be_bytes(), &70_i64.to_be_bytes())
    }

    fn found(parts: &[Vec<Header>]) -> Option<String> {
        let Origin { topic, partition, offset, .. } = origin(&parts.concat(), "dead")?;
        Some(format!("{topic} {} {}", PartitionId::to_wire(partition), Offset::to_wire(offset)))
    }

    #[test]
    fn numbers_are_binary_for_spring_and_text_for_the_others() {
        for prefix in ["kafka_dlt-original-", "kafka_original-", "x-original-"] {
            assert_eq!(found(&[spring(prefix, "orders", 49)]).unwrap(), "orders 49 70");
        }
        for prefix in ["__connect.errors.", "__streams.errors.", "__dlq.errors.", "dead-letter-"] {
            assert_eq!(found(&[position(prefix, "orders", b"1234", b"70")]).unwrap(), "orders 1234 70");
        }
    }

    #[test]
    fn last_failure_in_another_topic_counts() {
        let dlt = |topic, partition| spring("kafka_dlt-original-", topic, partition);
        assert_eq!(
            found(&[dlt("orders", 1), dlt("shipments", 2), dlt("dead", 3)]).unwrap(),
            "shipments 2 70"
        );
        let connect = position("__connect.errors.", "shipments", b"2", b"5");
        assert_eq!(found(&[dlt("orders", 1), connect]).unwrap(), "shipments 2 5");
        assert_eq!(found(&[dlt("dead", 3)]), None);
    }

    #[test]
    fn retry_topics_lead_back_to_the_first_topic() {
        let retry = |topic, partition| spring("kafka_original-", topic, partition);
        assert_eq!(found(&[retry("orders", 1), retry("orders-retry-0", 2)]).unwrap(), "orders 1 70");
    }

    #[test]
    fn invalid_numbers_are_unknown_and_invalid_names_are_no_origin() {
        let streams = |topic, partition| position("__streams.errors.", topic, partition, b"-1");
        assert_eq!(found(&[streams("orders", b"9999999999")]).unwrap(), "orders -1 -1");
        let second_topic = vec![header("__streams.errors.topic", b"shipments")];
        assert_eq!(found(&[streams("orders", b"1"), second_topic]).unwrap(), "shipments -1 -1");
        assert_eq!(found(&[streams("orders", b"1"), streams("a b", b"1")]), None);
    }

    #[test]
    fn writer_owns_only_its_own_headers() {
        let owners = |key| ORIGINS.iter().filter(|(writer, _)| writer.owns(&header(key, b""))).count();
        assert_eq!(["retry_topic-attempts", "kafka_dlt-exception-fqcn"].map(owners), [2, 2]);
        assert_eq!(["x-exception-fqcn", "dead-letter-reason", "x-original-url"].map(owners), [1, 1, 0]);
        assert_eq!(["__connect.errors.stage", "kafka_correlationId", "__TypeId__"].map(owners), [1, 0, 0]);
    }
}
