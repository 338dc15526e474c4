//! Reads the recent events from the end of the metadata log, for a command that does not follow the log.

use std::time::Duration;

use jiff::Timestamp;
use kr_client::Client;
use kr_client::admin::{MetadataLogRequest, MetadataLogResponse, QuorumStatus, TopicPartition};
use kr_client::cluster_view::Topic;
use kr_health::{
    BrokerStep, ConfigChange, Fact, FaultTolerance, Handover, History, Missing, PastEvent, Replication,
    shows_recent_failure,
};
use kr_wire::batch::Batches;
use kr_wire::compression::Limit;
use kr_wire::control::ControlRecord;
use kr_wire::ids::{NodeId, Offset};
use kr_wire::metadata_records::{ConfigRecord, FencedChange, LeaderRecoveryState, MetadataRecord};
use tokio::time::timeout;

use crate::isr_history::lag_episodes;

/// Type of the resource in the config records of topics.
const TOPIC_RESOURCE: i8 = 2;
/// Number of records to read. An idle controller writes 1,200 in ten minutes, and a fencing one for each partition that
/// it affects.
const TAIL_RECORDS: i64 = 20_000;
/// Maximum size of these records.
const TAIL_BYTES: i32 = 4 * 1024 * 1024;
/// Maximum time to wait. Controllers are often closed to clients.
const WAIT: Duration = Duration::from_secs(1);
/// The same if the events can decide whether something is an alarm.
const WAIT_AFTER_FAILURE: Duration = Duration::from_secs(3);

/// Returns the recent events of the nodes and of these topics, or the reason why they were not read. With SASL, it
/// tries only after a sign of a failure, or if it `always_tries`.
pub async fn history(
    client: &Client,
    quorum: &QuorumStatus,
    topics: &[Topic],
    always_tries: bool,
) -> Fact<History> {
    let partitions = topics.iter().flat_map(|topic| &topic.partitions);
    let partitions = partitions.map(|partition| Replication::of(partition, &[]));
    let has_signs = shows_recent_failure(Some(&FaultTolerance::of(quorum, None)), partitions);
    // A controller's listener has its own security settings. Regular checks should not fill its log with failed logins.
    if client.options().security.protocol().is_sasl() && !has_signs && !always_tries {
        let why =
            "with SASL, the metadata log is read only after signs of a failure; `kr pulse` always tries";
        return Fact::missing(Missing::Unavailable(why.to_owned()));
    }

    let read = async {
        let history = read_tail(client, quorum, topics).await;
        if history.is_some() || !has_signs {
            return history;
        }
        // The leader of the quorum may be the node that is restarting.
        let newer =
            client.describe_quorum().await.ok().filter(|newer| newer.leader_epoch != quorum.leader_epoch)?;
        read_tail(client, &newer, topics).await
    };
    let wait = if has_signs { WAIT_AFTER_FAILURE } else { WAIT };
    match timeout(client.patience(wait), read).await {
        Ok(Some(history)) => Fact::complete(history),
        Ok(None) | Err(_) => Fact::missing(unreadable_log()),
    }
}

/// Returns the reason for missing events if no controller has sent the metadata log in time.
pub fn unreadable_log() -> Missing {
    Missing::Unavailable("no controller sent its metadata log".to_owned())
}

async fn read_tail(client: &Client, quorum: &QuorumStatus, topics: &[Topic]) -> Option<History> {
    let leader = quorum.nodes.iter().find(|node| Some(node.id) == quorum.leader)?;
    let (_, address) = leader.listeners.first()?;
    let epoch = quorum.leader_epoch?;
    let read = async |from: i64| {
        // The leader accepts its own epoch for every offset except the first.
        let wanted = MetadataLogRequest {
            epoch,
            from: Offset(from.max(1)),
            last_epoch: epoch,
            high_watermark: None,
            max_wait: Duration::ZERO,
            max_bytes: TAIL_BYTES,
        };
        client.read_metadata_log(address, &wanted).await.ok()
    };

    let mut answer = read(quorum.high_watermark?.0 - TAIL_RECORDS).await?;
    if let MetadataLogResponse::Snapshot { log_start, .. } = answer {
        answer = read(log_start.0 + 1).await?;
    }
    let MetadataLogResponse::Part { batches, .. } = answer else { return None };
    Some(History::from_events(events_in(&batches, topics, Timestamp::now().as_millisecond())))
}

/// Returns the events in batches of the metadata log, with their ages. Skips what cannot be decoded.
fn events_in(batches: &[u8], topics: &[Topic], now_ms: i64) -> Vec<(Duration, PastEvent)> {
    let age_of = |timestamp_ms: i64| elapsed(timestamp_ms, now_ms);
    let mut events = Vec::new();
    let mut epoch = None;
    let mut controller = None;
    let mut last_ms = None;
    let mut partition_changes = Vec::new();

    // The last batch may be incomplete.
    for batch in Batches::new(batches).map_while(Result::ok) {
        let header = &batch.header;
        // Each new leader epoch of the metadata log counts as a change of the active controller.
        let is_new_epoch = epoch
            .replace(header.partition_leader_epoch)
            .is_some_and(|old| old != header.partition_leader_epoch);
        let Ok(payload) = batch.payload(Limit::default()) else { continue };
        let mut records = payload.records().map_while(Result::ok).peekable();
        if is_new_epoch && let Some(first) = records.peek() {
            events.push((age_of(first.timestamp_ms), PastEvent::ControllerChange));
        }

        let mut created = None;
        for record in records {
            let time_ms = record.timestamp_ms;
            let age = age_of(time_ms);
            let previous_ms = last_ms.replace(time_ms);
            if header.attributes.is_control() {
                if let Ok(ControlRecord::LeaderChange(change)) =
                    ControlRecord::decode(record.key, record.value)
                {
                    let from = controller.replace(change.leader_id);
                    let pause = previous_ms.map(|previous_ms| elapsed(previous_ms, time_ms));
                    events.extend(pause.map(|pause| (age, PastEvent::Handover(Handover { from, pause }))));
                }
                continue;
            }

            let Ok((record, _)) = MetadataRecord::decode(record.value.unwrap_or_default()) else { continue };
            if let Some((broker, step)) = step_of(&record) {
                events.push((age, PastEvent::Broker(broker, step)));
            } else if let Some(partition) = unclean_election(&record, topics) {
                events.push((age, PastEvent::UncleanElection(partition)));
            }
            match record {
                MetadataRecord::PartitionChange(change) => partition_changes.push((time_ms, change)),
                // The configs of a new topic follow it in the same batch.
                MetadataRecord::Topic(topic) => {
                    events.push((age, PastEvent::TopicCreated(topic.name.clone())));
                    created = Some(topic.name);
                }
                MetadataRecord::Config(config) if created.as_ref() != Some(&config.resource_name) => {
                    events.extend(
                        config_change(config, time_ms).map(|change| (age, PastEvent::Config(change))),
                    );
                }
                _ => {}
            }
        }
    }

    events.extend(lag_episodes(&partition_changes, topics).events(now_ms));
    events
}

fn config_change(record: ConfigRecord, at_ms: i64) -> Option<ConfigChange> {
    let ConfigRecord { resource_type, resource_name: topic, name: key, value, .. } = record;
    (resource_type == TOPIC_RESOURCE).then_some(ConfigChange { topic, key, value, at_ms })
}

fn elapsed(from_ms: i64, to_ms: i64) -> Duration {
    Duration::from_millis(u64::try_from(to_ms.saturating_sub(from_ms)).unwrap_or(0))
}

/// Returns the partition that a record puts into recovery, as the controller does after an unclean election (KIP-704).
fn unclean_election(record: &MetadataRecord, topics: &[Topic]) -> Option<TopicPartition> {
    let MetadataRecord::PartitionChange(change) = record else { return None };
    if change.leader_recovery_state != Some(LeaderRecoveryState::Recovering) {
        return None;
    }

    let topic = topics.iter().find(|topic| topic.id == Some(change.topic_id))?;
    Some(TopicPartition::new(topic.name.as_str(), change.partition_id))
}

fn step_of(record: &MetadataRecord) -> Option<(NodeId, BrokerStep)> {
    match record {
        MetadataRecord::FenceBroker(record) => Some((record.id, BrokerStep::Fenced)),
        MetadataRecord::UnfenceBroker(record) => Some((record.id, BrokerStep::Unfenced)),
        MetadataRecord::BrokerRegistrationChange(record) => {
            let step = match record.fenced {
                FencedChange::Fence => BrokerStep::Fenced,
                FencedChange::Unfence => BrokerStep::Unfenced,
                FencedChange::Keep if record.in_controlled_shutdown => BrokerStep::ShuttingDown,
                FencedChange::Keep => return None,
            };
            Some((record.broker_id, step))
        }
        _ => None,
    }
}
