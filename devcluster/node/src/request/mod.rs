//! Request as the handlers get it, and the result of a handler.

pub(crate) mod endpoint;
pub(crate) mod refusals;
pub(crate) mod response_changes;

use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use kr_log::Piece;
use kr_wire::error_code::ErrorCode;
use kr_wire::frame::Frame;
use kr_wire::header::RequestHeader;
use kr_wire::ids::PartitionId;
use kr_wire::message::{EncodeError, ResponseKind};
use kr_wire::topic_ref::TopicRef;

use self::endpoint::LocalEndpoint;
use crate::access::principal::Principal;
use crate::event::{ConnId, Listener};
use crate::fault_rules::effects::ItemErrors;
use crate::fault_rules::errors::Timing;

/// Id of an unanswered request, unique within a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Token(pub(crate) u64);

/// Properties of a request, in addition to its body.
#[derive(Clone, Debug)]
pub(crate) struct Context {
    /// Id of the request until it is answered.
    pub(crate) token: Token,
    /// Connection of the request. `None` if it is forwarded, internal, or a part of another request.
    pub(crate) conn: Option<ConnId>,
    pub(crate) api_key: i16,
    pub(crate) version: i16,
    pub(crate) correlation_id: i32,
    /// Listener that received the request. For forwarded requests, this is the controller listener.
    pub(crate) listener: Listener,
    pub(crate) client_id: String,
    /// Address of the client, even if the request was forwarded.
    pub(crate) client: IpAddr,
    /// Listener and address that the client connected to.
    pub(crate) local: Arc<LocalEndpoint>,
    /// Identity of the client, even if the request was forwarded.
    pub(crate) principal: Arc<Principal>,
    /// Throttle time from the quotas that the request exceeded on arrival. Only handlers that encode their response
    /// need it.
    pub(crate) throttle_time: Duration,
    /// Errors that fault rules inject into the partitions of Produce, Fetch and ShareFetch.
    pub(crate) injected_errors: Option<Arc<ItemErrors>>,
}

/// Identity and network addresses of the sender of a request. [`Context`] describes the fields.
#[derive(Clone, Debug)]
pub(crate) struct Sender {
    pub(crate) listener: Listener,
    pub(crate) client: IpAddr,
    pub(crate) local: Arc<LocalEndpoint>,
    pub(crate) principal: Arc<Principal>,
}

impl Context {
    pub(crate) fn header(&self) -> RequestHeader {
        let Self { api_key, version: api_version, correlation_id, .. } = *self;
        RequestHeader { api_key, api_version, correlation_id, client_id: Some(self.client_id.clone()) }
    }

    pub(crate) fn sender(&self) -> Sender {
        let Self { listener, client, .. } = *self;
        Sender { listener, client, local: self.local.clone(), principal: self.principal.clone() }
    }

    /// Returns true if the sender has proved that it is a node. In an open cluster, only this node itself has.
    pub(crate) fn is_node(&self) -> bool {
        self.principal.is_node()
    }

    /// Returns the error that a fault rule injects into a partition before or after the work.
    pub(crate) fn injected_error(
        &self,
        topic: &TopicRef,
        partition: PartitionId,
        timing: Timing,
    ) -> Option<ErrorCode> {
        self.injected_errors.as_ref()?.of_topic(topic, Some(partition.0), timing)
    }
}

/// Result of a handler.
#[derive(Debug)]
pub(crate) enum Answer {
    /// Send this response.
    Now(Box<ResponseKind>),
    /// Send this encoded response (Produce and Fetch).
    Frame(Frame<Piece>),
    /// Send the encoded response in the answer, and report its errors.
    WithErrors(Vec<ErrorCode>, Box<Answer>),
    /// Mute the connection for this time, and send the answer.
    Throttled(Duration, Box<Answer>),
    /// The response follows later. The request waits in a table with a deadline.
    Later,
    /// Send no response, as requested by the client (Produce with acks=0).
    Nothing,
    /// Close the connection, because the protocol has no response for this case.
    HangUp(String),
}

impl Answer {
    /// Sends a response.
    pub(crate) fn now(response: ResponseKind) -> Self {
        Self::Now(Box::new(response))
    }

    /// Adds the error codes of an encoded response, so that its observation does not have to decode it.
    pub(crate) fn with_errors(self, codes: impl IntoIterator<Item = ErrorCode>) -> Self {
        let mut errors = Vec::new();
        for code in codes {
            if !code.is_ok() && !errors.contains(&code) {
                errors.push(code);
            }
        }
        if errors.is_empty() { self } else { Self::WithErrors(errors, Box::new(self)) }
    }

    /// Sends an encoded response, or closes the connection if encoding failed.
    pub(crate) fn encoded<P: Into<Piece>>(frame: Result<Frame<P>, EncodeError>) -> Self {
        match frame {
            Ok(frame) => Self::Frame(frame.into_iter().map(Into::into).collect()),
            Err(error) => Self::HangUp(error.to_string()),
        }
    }
}
