//! Produce: appends batches to the partitions that this broker leads.
//!
//! versions: 3-13
//! behaviours: acks 0, 1 and all; idempotent producers; batches are stored unchanged; requests are processed in order;
//! the first batch of a transaction waits until the transaction coordinator has added the partition
//! kips: 13 (quotas), 98, 219, 467 (record errors), 516 (topic ids), 890 (transactions), 951 (leader hints)
//! left out: nothing

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use kr_coordinator::Producer;
use kr_kafka::acl::AclOperation;
use kr_maps::CollectMap;
use kr_metadata::image::Image;
use kr_wire::api::ApiKey;
use kr_wire::batch::BatchHeader;
use kr_wire::error_code::ErrorCode;
use kr_wire::header::RequestHeader;
use kr_wire::produce::ProduceRequest;

use crate::access::Access;
use crate::broker::driver::BrokerDriver;
use crate::broker::replica::Replicas;
use crate::broker::replica::produce::{FIRST_IMPLICIT, allows_transaction, append};
use crate::broker::replica::verified::RefusedPartitions;
use crate::broker::txn::writes::{TxnClient, TxnWrite, Work};
use crate::partition_key::PartitionKey;
use crate::request::{Answer, Context};

/// First version with the error TRANSACTION_ABORTABLE (KIP-890).
const FIRST_WITH_ABORTABLE: i16 = 11;

/// Handles Produce. A write in a transaction waits until the coordinator has confirmed its partitions.
pub(crate) fn handle(driver: &mut BrokerDriver<'_>, ctx: &Context, request: ProduceRequest) -> Answer {
    let view = &driver.quorum.view(driver.env);
    let replicas = &mut driver.broker.replicas;
    let Some(transactional_id) = request.transactional_id.as_ref().map(ToString::to_string) else {
        return append(view, replicas, ctx, &request, &RefusedPartitions::new());
    };

    let (producers, partitions) = transactional_batches(view.image, &view.access(ctx), replicas, &request);
    match producers.first().copied() {
        Some(producer) if producers.len() == 1 => {
            let write = TxnWrite {
                ctx: ctx.clone(),
                transactional_id,
                producer,
                client: client(ctx.version),
                partitions,
                work: Work::Produce(request),
            };
            driver.txn_driver().write_in_transaction(write)
        }
        // Without a transactional batch, there are no partitions to reject.
        _ => {
            let refused = partitions.into_keys().map(|key| (key, ErrorCode::INVALID_PRODUCER_ID_MAPPING));
            append(view, replicas, ctx, &request, &refused.collect_map())
        }
    }
}

/// Returns true if a frame is a write to a partition whose directory cannot be created yet.
pub(crate) fn awaits_directory(image: &Image, replicas: &Replicas, frame: &Bytes) -> bool {
    let Ok((header, length)) = RequestHeader::decode(frame) else { return false };
    if header.api_key != ApiKey::Produce as i16 {
        return false;
    }

    let Ok(request) = ProduceRequest::decode(header.api_version, &frame.slice(length..)) else {
        return false;
    };
    request.topics.iter().any(|topic| {
        let keys = topic
            .partitions
            .iter()
            .map(|partition| replicas.find_partition(image, &topic.topic, partition.index));
        keys.flatten().any(|key| replicas.awaits_directory(key))
    })
}

fn client(version: i16) -> TxnClient {
    match version {
        FIRST_IMPLICIT.. => TxnClient::Implicit,
        FIRST_WITH_ABORTABLE.. => TxnClient::Verified,
        _ => TxnClient::Old,
    }
}

/// Returns the producers of the transactional batches in a request, and their partitions with the first sequence
/// numbers. Denied batches are left out, so that their partitions are not added to the transaction.
fn transactional_batches(
    image: &Image,
    access: &Access<'_>,
    replicas: &Replicas,
    request: &ProduceRequest,
) -> (BTreeSet<Producer>, BTreeMap<PartitionKey, i32>) {
    let mut producers = BTreeSet::new();
    let mut partitions = BTreeMap::new();
    if !allows_transaction(access, request) {
        return (producers, partitions);
    }

    let topics = request.topics.iter();
    let allowed = topics.filter(|t| access.require_on_topic(AclOperation::Write, &t.topic, image).is_ok());
    let all = allowed.flat_map(|t| t.partitions.iter().map(|p| (&t.topic, p)));
    for (topic, partition) in all {
        let header =
            partition.records.as_ref().and_then(|records| BatchHeader::parse_unchecked(records).ok());
        let header = header.filter(|header| header.attributes.is_transactional());
        let Some((header, id)) = header.and_then(|header| Some((header, header.producer_id?))) else {
            continue;
        };
        producers.insert(Producer { id, epoch: header.producer_epoch });
        if let Ok(key) = replicas.find_partition(image, topic, partition.index) {
            partitions.insert(key, header.base_sequence.unwrap_or_default());
        }
    }
    (producers, partitions)
}
