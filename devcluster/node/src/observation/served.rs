//! Request that a node has served, with its response and the way in which it ended.

use std::collections::BTreeMap;
use std::fmt;
use std::net::SocketAddr;
use std::sync::Arc;

use bytes::Bytes;
use kr_log::Piece;
use kr_wire::error_code::ErrorCode;
use kr_wire::frame::{Frame, LENGTH_BYTES};
use kr_wire::header::{self, RequestHeader};
use kr_wire::ids::TopicId;
use kr_wire::message::{self, RequestKind, ResponseKind};
use kr_wire::time::Now;
use serde::{Deserialize, Serialize};

use super::counts::RequestCounts;
use crate::event::{ConnId, Listener};
use crate::fault_rules::FaultAction;
use crate::selection::{Source, Subject};

/// Requests that a node reports. Each level includes those before it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum ObservedDetail {
    /// No requests.
    #[default]
    Off,
    /// Requests of clients, without their subjects and topic names. Most Produce and Fetch requests are only counted.
    Clients,
    /// Requests of clients and of `kr`, with their subjects and topic names.
    Trace,
    /// Also the requests of nodes.
    TraceWithNodes,
}

/// Report of a node.
#[derive(Debug)]
pub enum Observation {
    /// A request has ended.
    Served(Box<ServedRequest>),
    /// A response to a client or to `kr` has errors. This report comes in addition to the others, at every level of detail.
    /// It lacks the body of a request that is not reported otherwise.
    Refused(Box<ServedRequest>),
    /// Requests of a client were only counted. A report of one of its requests on this connection came before.
    Counted {
        /// The connection.
        conn: ConnId,
        /// Requests since the last report.
        counts: RequestCounts,
    },
    /// A connection has ended, after all its requests.
    Disconnected {
        /// The connection.
        conn: ConnId,
        /// False if the node has closed the connection or has ended.
        is_by_client: bool,
    },
}

/// End of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum RequestOutcome {
    /// The response was sent.
    Answered,
    /// The client wanted no response (Produce with `acks=0`).
    NoResponse,
    /// A fault rule made the node ignore the request.
    Silenced,
    /// The node closed the connection before the response.
    ClosedByNode,
    /// The client closed the connection before the response.
    ClosedByClient,
    /// The node was stopped or killed before the response.
    NodeEnded,
}

/// Fault rule that fired for a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FaultHit {
    /// Id of the rule.
    pub rule: u64,
    /// Action of the rule.
    pub action: FaultAction,
}

/// Request with its response. Both messages may contain credentials.
pub struct ServedRequest {
    /// Connection of the request.
    pub conn: ConnId,
    /// Address of the sender.
    pub address: SocketAddr,
    /// Listener that received the request.
    pub listener: Listener,
    /// Kind of sender.
    pub source: Source,
    /// Name of the user, if the sender has logged in.
    pub user: Option<String>,
    /// Header. If the frame has none, the version is -1, and so is the API key unless the frame is a SASL message.
    pub header: RequestHeader,
    /// Time at which the node began to handle the request.
    pub received: Now,
    /// Encoded body. Empty if the frame has no header.
    pub request: Bytes,
    /// Size of the frame.
    pub request_bytes: usize,
    /// Encoded response. Empty if none was sent.
    pub response: Frame<Piece>,
    /// Different error codes in the response and its items.
    pub errors: Vec<ErrorCode>,
    /// Fault rules that fired.
    pub faults: Vec<FaultHit>,
    /// End of the request.
    pub outcome: RequestOutcome,
    /// Reason why the node refused a login or closed the connection.
    pub reason: Option<String>,
    /// Resources that the request names. Empty if it was not decoded.
    pub subjects: Vec<Subject>,
    /// Names of all topics.
    pub topic_names: Arc<BTreeMap<TopicId, String>>,
}

impl ServedRequest {
    /// Returns true if the request got an error, or lacks a response that the client expects.
    pub fn has_failed(&self) -> bool {
        let is_complete = matches!(self.outcome, RequestOutcome::Answered | RequestOutcome::NoResponse);
        !is_complete || !self.errors.is_empty() || self.reason.is_some()
    }

    /// Returns the id of the fault rule that caused an error of this request.
    pub fn rule_that_returned(&self, code: ErrorCode) -> Option<u64> {
        let returns = |hit: &&FaultHit| matches!(hit.action, FaultAction::Error(name) if name.0 == code);
        self.faults.iter().find(returns).map(|hit| hit.rule)
    }

    /// Returns the size of the response frame.
    pub fn response_bytes(&self) -> usize {
        self.response.iter().map(Piece::len).sum()
    }

    /// Decodes the request, if it is valid.
    pub fn decoded_request(&self) -> Option<RequestKind> {
        message::decode_request(self.header.api_key, self.header.api_version, self.request.clone()).ok()
    }

    /// Decodes the response, if there is one. The records of a fetch may be read from a file.
    pub fn decoded_response(&self) -> Option<ResponseKind> {
        let RequestHeader { api_key, api_version, .. } = self.header;
        let mut frame = vec![0; self.response_bytes()];
        let mut start = 0;
        for piece in &self.response {
            piece.copy_start(&mut frame[start..start + piece.len()]).ok()?;
            start += piece.len();
        }
        let (_, length) =
            header::decode_response_header(api_key, api_version, frame.get(LENGTH_BYTES..)?).ok()?;
        message::decode_response(api_key, api_version, Bytes::from(frame).slice(LENGTH_BYTES + length..)).ok()
    }
}

/// Leaves out the messages, because of their credentials.
impl fmt::Debug for ServedRequest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "ServedRequest({:?}, {:?}, {:?})", self.header, self.outcome, self.errors)
    }
}
