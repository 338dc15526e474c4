//! Reads the recent events of brokers from the end of the metadata log, for a command that does not follow the log.

use std::time::Duration;

use jiff::Timestamp;
use kr_client::Client;
use kr_client::admin::{MetadataLogRequest, MetadataLogResponse, QuorumStatus};
use kr_health::{BrokerEvent, BrokerStep, History};
use kr_wire::batch::Batches;
use kr_wire::compression::Limit;
use kr_wire::ids::{NodeId, Offset};
use kr_wire::metadata_records::{FencedChange, MetadataRecord};
use tokio::time::timeout;

/// Number of records to read. An idle controller writes 1,200 in ten minutes, and a fencing one for each partition that
/// it affects.
const TAIL_RECORDS: i64 = 20_000;
/// Maximum size of these records.
const TAIL_BYTES: i32 = 4 * 1024 * 1024;
/// Maximum time to wait. Controllers are often closed to clients.
const WAIT: Duration = Duration::from_secs(1);

/// Returns the events in [`History::WINDOW`], or none if the cluster does not offer its log.
pub async fn broker_events(client: &Client, quorum: &QuorumStatus) -> Vec<BrokerEvent> {
    // A controller's listener has its own security settings, and a rejected password can lock the account.
    if client.options().security.protocol().is_sasl() {
        return Vec::new();
    }
    timeout(client.patience(WAIT), read_tail(client, quorum)).await.ok().flatten().unwrap_or_default()
}

async fn read_tail(client: &Client, quorum: &QuorumStatus) -> Option<Vec<BrokerEvent>> {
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
    Some(events_in(&batches, Timestamp::now().as_millisecond()))
}

fn events_in(batches: &[u8], now_ms: i64) -> Vec<BrokerEvent> {
    let mut events = Vec::new();
    // The last batch may be incomplete.
    for batch in
        Batches::new(batches).map_while(Result::ok).filter(|batch| !batch.header.attributes.is_control())
    {
        let Ok(payload) = batch.payload(Limit::default()) else { continue };
        for record in payload.records().map_while(Result::ok) {
            let age = Duration::from_millis(u64::try_from(now_ms - record.timestamp_ms).unwrap_or(0));
            if age < History::WINDOW
                && let Ok((record, _)) = MetadataRecord::decode(record.value.unwrap_or_default())
                && let Some((broker, step)) = step_of(&record)
            {
                events.push(BrokerEvent { broker, step, age });
            }
        }
    }
    events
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
