//! Decoded body of a request.

use bytes::Bytes;
use kr_wire::api::ApiKey;
use kr_wire::fetch::FetchRequest;
use kr_wire::ids::{PartitionId, TopicId};
use kr_wire::message::{self, RequestKind};
use kr_wire::messages;
use kr_wire::primitives::DecodeError;
use kr_wire::produce::{ProducePartition, ProduceRequest, ProduceTopic};
use kr_wire::topic_ref::TopicRef;

/// Body of a request. Produce and Fetch have their own types, which do not copy record batches.
pub(crate) enum Body {
    Produce(ProduceRequest),
    Fetch(FetchRequest),
    Message(Box<RequestKind>),
}

impl Body {
    pub(super) fn decode(api_key: i16, version: i16, body: Bytes) -> Result<Self, DecodeError> {
        const PRODUCE: i16 = ApiKey::Produce as i16;
        const FETCH: i16 = ApiKey::Fetch as i16;
        match api_key {
            PRODUCE => ProduceRequest::decode(version, &body).map(Self::Produce),
            FETCH => FetchRequest::decode(version, &body).map(Self::Fetch),
            _ => message::decode_request(api_key, version, body).map(Self::from),
        }
    }

    /// Returns the request, unless the API is Produce or Fetch.
    pub(super) fn message(&self) -> Option<&RequestKind> {
        match self {
            Self::Message(request) => Some(request),
            Self::Produce(_) | Self::Fetch(_) => None,
        }
    }

    /// Returns the request of an API other than Produce and Fetch.
    pub(super) fn into_message(self) -> RequestKind {
        match self {
            Self::Message(request) => *request,
            Self::Produce(_) | Self::Fetch(_) => unreachable!("their rows have routes for their own types"),
        }
    }
}

impl From<RequestKind> for Body {
    fn from(request: RequestKind) -> Self {
        match request {
            RequestKind::Produce(request) => Self::Produce(own_produce(request)),
            request => Self::Message(Box::new(request)),
        }
    }
}

/// Converts a request of this broker to itself, which names topics by id and has no transaction.
fn own_produce(request: messages::ProduceRequest) -> ProduceRequest {
    let topics = request.topic_data.into_iter().map(|topic| {
        let partitions = topic.partition_data.into_iter();
        let partitions =
            partitions.map(|p| ProducePartition { index: PartitionId(p.index), records: p.records });
        ProduceTopic { topic: TopicRef::Id(TopicId(topic.topic_id)), partitions: partitions.collect() }
    });
    ProduceRequest {
        transactional_id: None,
        acks: request.acks,
        timeout_ms: request.timeout_ms,
        topics: topics.collect(),
    }
}
