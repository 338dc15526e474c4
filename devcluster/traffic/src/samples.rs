//! Served requests for tests.

use kr_log::Piece;
use kr_node::{ConnId, Listener, RequestOutcome, ServedRequest, Source};
use kr_wire::api;
use kr_wire::batch::BatchBuilder;
use kr_wire::header::RequestHeader;
use kr_wire::ids::{Offset, ProducerId};
use kr_wire::message::{self, RequestKind, ResponseKind};
use kr_wire::time::Now;

/// Returns a request of the client `app` in the newest version, or in version 12 for APIs that later use topic ids.
pub(crate) fn served(request: impl Into<RequestKind>, response: Option<ResponseKind>) -> ServedRequest {
    let request = request.into();
    let api_key = request.key() as i16;
    let api_version = api::row(api_key).unwrap().max.min(12);
    let body = message::encode_request_body(&request, api_version).unwrap();
    let (mut errors, mut frame) = (Vec::new(), Vec::new());
    if let Some(response) = response {
        response.errors(api_version, |code| errors.push(code));
        errors.dedup();
        frame = message::encode_response(1, api_key, api_version, &response).unwrap();
    }
    ServedRequest {
        conn: ConnId(1),
        address: ([127, 0, 0, 1], 5000).into(),
        listener: Listener::Broker,
        source: Source::Client,
        user: None,
        header: RequestHeader { api_key, api_version, correlation_id: 1, client_id: Some("app".to_owned()) },
        received: Now::default(),
        request_bytes: body.len(),
        request: body,
        response: frame.into_iter().map(Piece::from).collect(),
        errors,
        faults: Vec::new(),
        outcome: RequestOutcome::Answered,
        reason: None,
        subjects: Vec::new(),
        topic_names: Default::default(),
    }
}

/// Returns a Produce request for `orders-0`. `producer` has the id and the first sequence number.
pub(crate) fn produce(acks: i16, values: &[&[u8]], producer: Option<(i64, i32)>) -> RequestKind {
    use kr_wire::messages::produce_request::{PartitionProduceData, ProduceRequest, TopicProduceData};
    let mut batch = BatchBuilder::new(Offset::ZERO);
    if let Some((id, sequence)) = producer {
        batch = batch.producer(ProducerId(id), 0, Some(sequence));
    }
    values.iter().for_each(|value| batch.push(0, None, Some(value), &[]));
    let partition = PartitionProduceData::default().with_records(Some(batch.build()));
    let topic = TopicProduceData::default().with_name(text("orders")).with_partition_data(vec![partition]);
    ProduceRequest::default().with_acks(acks).with_topic_data(vec![topic]).into()
}

/// Converts a text to one of the types of names in messages.
pub(crate) fn text<T: From<message::StrBytes>>(text: &str) -> T {
    message::StrBytes::from_string(text.to_owned()).into()
}
