//! Errors of all calls, and their classification for callers.

use std::io;
use std::time::Duration;

use kr_kafka::acl::AclOperation;
use kr_kafka::profile::OLDEST_SUPPORTED;
use kr_os::errors::blocked_connection_hint;
use kr_text::duration::show_duration;
use kr_wire::api::ApiKey;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::{NodeId, TopicId};
use kr_wire::message::EncodeError;
use kr_wire::primitives::DecodeError;

use crate::attempt::{Attempt, ResourceName};
use crate::expected_cluster::OtherCluster;
use crate::options::{Address, OptionsError};
use crate::required_right::{RequiredRight, denied_resource};
use crate::safety::Refusal;
use crate::security_error::SecurityError;

/// Advice for an advertised address that cannot be reached.
const ADVERTISED_HINT: &str = "the cluster advertises this address; behind a forwarded port, use --address-map, for which \
                               `kr context doctor` suggests the value";

kr_text::named_enum! {
    /// Class of an error, which determines what the caller can do.
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    pub enum ErrorClass {
        /// The request is invalid, so a retry does not help.
        Caller = "INVALID",
        /// No broker could be reached.
        Unreachable = "UNREACHABLE",
        /// No response in time.
        TimedOut = "TIMED_OUT",
        /// Authentication or authorization failed.
        Denied = "DENIED",
        /// The broker sent an invalid response, or lacks a required feature.
        Peer = "INVALID_RESPONSE",
        /// Temporary error. A retry may succeed.
        Temporary = "RETRIABLE",
        /// A safety rule of this client blocked the request.
        Refused = "REFUSED",
    }

    /// Returns the name that output shows in place of Kafka's error code.
    pub fn name;
}

/// Error of a call.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// An option is invalid or not supported.
    #[error(transparent)]
    Options(#[from] OptionsError),
    /// A safety rule of this client blocked the request.
    #[error(transparent)]
    Refused(#[from] Refusal),
    /// The TCP connection failed.
    #[error("cannot connect to {address}")]
    Connect {
        /// Address of the broker.
        address: Address,
        /// Error of the operating system.
        source: io::Error,
    },
    /// No broker is reachable.
    #[error("cannot reach a broker at {addresses}")]
    NoBroker {
        /// Addresses that were tried.
        addresses: String,
        /// Error of the last broker.
        source: Option<Box<Error>>,
    },
    /// TLS, SASL or the request for a token failed.
    #[error("cannot {} {address}", source.step())]
    Security {
        /// Address of the broker.
        address: Address,
        /// Failed step with its cause.
        source: SecurityError,
    },
    /// The connection was lost while it was in use.
    #[error("lost the connection to {address}: {reason}")]
    Disconnected {
        /// Address of the broker.
        address: Address,
        /// Description of the error.
        reason: String,
    },
    /// The connection returned something other than a Kafka response.
    #[error("cannot communicate with {address}: {reason}")]
    NotABroker {
        /// Address of the server.
        address: Address,
        /// Details.
        reason: String,
    },
    /// An address leads to another cluster. No change was sent to it.
    #[error(transparent)]
    OtherCluster(#[from] Box<OtherCluster>),
    /// A broker has another topic with the expected name. No change of it was sent.
    #[error("did not change topic \"{topic}\": at {address} it has the id {found} instead of {expected}")]
    OtherTopic {
        /// Name of both topics.
        topic: String,
        /// Address of the broker.
        address: Address,
        /// Id at the broker.
        found: TopicId,
        /// Id of the topic to change.
        expected: TopicId,
    },
    /// The address of a broker leads to another one, or may do so.
    #[error("cannot reach broker {id} at {address}: {reason}")]
    WrongBroker {
        /// Id of the wanted broker.
        id: NodeId,
        /// Address after the address map.
        address: Address,
        /// Details.
        reason: String,
    },
    /// A request was not answered in time. The cluster may have processed it.
    #[error("{address} did not answer {api} within {}", show_duration(*after))]
    NoAnswer {
        /// Address of the broker.
        address: Address,
        /// Name of the API.
        api: &'static str,
        /// Time waited.
        after: Duration,
    },
    /// A request that needs ZooKeeper was not answered in time, or was held back because an earlier one is unanswered.
    #[error(
        "{address} does not answer {api}, which can mean that ZooKeeper is down, the broker is slow, or the connection was lost"
    )]
    WaitsForZooKeeper {
        /// Address of the broker.
        address: Address,
        /// Name of the API.
        api: &'static str,
    },
    /// The response arrives too slowly, so the connection was closed.
    #[error("{address} responds too slowly: {bytes} bytes in {}", show_duration(*after))]
    TooSlow {
        /// Address of the broker.
        address: Address,
        /// Bytes received.
        bytes: usize,
        /// Time since its first byte.
        after: Duration,
    },
    /// The timeout of a whole call has passed, including all retries.
    #[error("timed out after {}: cannot {what}", show_duration(*after))]
    TimedOut {
        /// Verb and object of the call.
        what: String,
        /// Time spent on all attempts.
        after: Duration,
        /// Error of the last attempt.
        source: Box<Error>,
        /// True if all attempts are known to have failed while connecting.
        is_unsent: bool,
    },
    /// The response could not be decoded.
    #[error("cannot read the response of {address} to {api}")]
    Malformed {
        /// Address of the broker.
        address: Address,
        /// Name of the API.
        api: &'static str,
        /// Details.
        source: DecodeError,
    },
    /// The response was decoded but contains impossible values.
    #[error("{address} sent an invalid response to {api}: {reason}")]
    InvalidResponse {
        /// Address of the broker.
        address: String,
        /// Name of the API.
        api: &'static str,
        /// Details.
        reason: String,
    },
    /// The broker supports no version of an API that this client supports.
    #[error("{address} does not support {api} in version {ours}")]
    Unsupported {
        /// Address of the broker.
        address: Address,
        /// Name of the API.
        api: &'static str,
        /// Versions that this client supports.
        ours: String,
    },
    /// The name of a new topic is taken, but the metadata has no such topic. With ZooKeeper, that happens both during a
    /// deletion and after a creation that has timed out.
    #[error("cannot create topic \"{topic}\": a topic of this name is still being created or deleted")]
    TakenButUnlisted {
        /// Name of the topic.
        topic: String,
    },
    /// The broker has a release of Apache Kafka that this client does not support.
    #[error("{address} is older than Kafka {}, the oldest release that kr supports", OLDEST_SUPPORTED)]
    TooOld {
        /// Address of the broker.
        address: Address,
    },
    /// The request cannot be encoded in the required version.
    #[error("cannot encode {api} version {version}")]
    Encode {
        /// Name of the API.
        api: &'static str,
        /// Required version.
        version: i16,
        /// Reason for the error.
        source: EncodeError,
    },
    /// The broker returned an error code.
    #[error("cannot {what}: {}", describe_code(what, *code, message.as_deref()))]
    Broker {
        /// Verb and object: `create topic "orders"`.
        what: Box<Attempt>,
        /// Error code.
        code: ErrorCode,
        /// Message from the broker, in addition to the code.
        message: Option<String>,
    },
    /// A record batch cannot be read or created.
    #[error("cannot {what}: {reason}")]
    Records {
        /// Verb and object of the operation.
        what: String,
        /// Reason for the error.
        reason: String,
    },
    /// The records were not sent.
    #[error("nothing was sent, so it is safe to try again")]
    NotSent(#[source] Box<Error>),
    /// No attempt was confirmed, but the cluster may have processed one of them.
    #[error("the outcome is unknown")]
    Unconfirmed(#[source] std::sync::Arc<Error>),
    /// The producer or consumer was closed.
    #[error("{0} is closed")]
    Closed(&'static str),
}

/// Returns the broker's message, or this client's description of the code, with the name of the code. A denial names
/// the missing right instead, because the broker's message is a dump of the request.
fn describe_code(what: &Attempt, code: ErrorCode, message: Option<&str>) -> String {
    if let Some(right) = what.right {
        let name = what
            .resource
            .as_ref()
            .map(|(ResourceName::Topic(name) | ResourceName::Group(name))| name.as_str());
        return format!("this user needs {} ({})", right.for_task(name), code.name());
    }

    let message = if denied_resource(code).is_some() { None } else { message };
    let words = message.filter(|message| !message.is_empty()).unwrap_or_else(|| code.message());
    if code.name() == "UNKNOWN" {
        return format!("{words} (error code {})", code.0);
    }
    format!("{} ({})", words.trim_end_matches('.'), code.name())
}

impl Error {
    /// Formats the error with its causes on one line.
    pub fn with_causes(&self) -> String {
        kr_text::causes::with_causes(self)
    }

    /// Creates an error for the error code in a response of an API. A denial gets the right that the API needs.
    pub fn from_response(
        api: ApiKey,
        what: impl Into<Attempt>,
        code: ErrorCode,
        message: Option<&str>,
    ) -> Self {
        let mut what = what.into();
        what.right = RequiredRight::from_response(api, code);
        Self::broker(what, code, message)
    }

    /// Creates the denial that a user without this operation gets. The code names the type of the resource.
    pub fn denied(what: impl Into<Attempt>, operation: AclOperation, code: ErrorCode) -> Self {
        let mut what = what.into();
        what.right = RequiredRight::new(operation, code);
        Self::broker(what, code, None)
    }

    /// Creates an error for an error code that is no denial.
    pub fn broker(what: impl Into<Attempt>, code: ErrorCode, message: Option<&str>) -> Self {
        Self::Broker { what: Box::new(what.into()), code, message: message.map(str::to_owned) }
    }

    /// Returns the error code, if the broker returned one.
    pub fn code(&self) -> Option<ErrorCode> {
        match self {
            Self::Broker { code, .. } => Some(*code),
            Self::TimedOut { source, .. } => source.code(),
            Self::Unconfirmed(source) => source.code(),
            _ => None,
        }
    }

    /// Returns the right that the user lacks, such as `Delete on the topic`, if the broker denied the call.
    pub fn required_right(&self) -> Option<RequiredRight> {
        match self {
            Self::Broker { what, .. } => what.right,
            _ => None,
        }
    }

    /// Returns the topic or group if the call failed because it does not exist.
    pub fn unknown_resource(&self) -> Option<&ResourceName> {
        match self {
            Self::Broker { what, code, .. } => what.resource.as_ref().filter(|resource| match resource {
                ResourceName::Topic(_) => *code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION,
                ResourceName::Group(_) => *code == ErrorCode::GROUP_ID_NOT_FOUND,
            }),
            Self::TimedOut { source, .. } => source.unknown_resource(),
            _ => None,
        }
    }

    /// Returns true if the cluster may have processed the request although the call failed: the request was sent, but
    /// its response is missing, cannot be decoded, or reports a timeout inside the cluster.
    pub fn may_have_been_done(&self) -> bool {
        match self {
            Self::NoAnswer { .. }
            | Self::WaitsForZooKeeper { .. }
            | Self::TooSlow { .. }
            | Self::Disconnected { .. }
            | Self::Malformed { .. }
            | Self::InvalidResponse { .. }
            | Self::Unconfirmed(_) => true,
            Self::TimedOut { is_unsent: true, .. } => false,
            // If the broker rejected the last attempt, nothing was changed. Without a response, an earlier attempt may
            // have succeeded.
            Self::TimedOut { source, .. } => source.may_have_been_done() || source.code().is_none(),
            Self::Broker { code, .. } => *code == ErrorCode::REQUEST_TIMED_OUT,
            _ => false,
        }
    }

    /// Returns true if the same call may succeed later.
    pub fn is_temporary(&self) -> bool {
        crate::retry::is_temporary(self)
    }

    /// Returns true if authentication failed, as opposed to authorization.
    pub fn is_failed_login(&self) -> bool {
        matches!(self, Self::Security { .. } | Self::NoBroker { .. }) && self.class() == ErrorClass::Denied
    }

    /// Returns true if the cluster does not support the request.
    pub fn is_unsupported(&self) -> bool {
        matches!(self, Self::Unsupported { .. }) || self.code() == Some(ErrorCode::UNSUPPORTED_VERSION)
    }

    /// Returns the class of the error.
    pub fn class(&self) -> ErrorClass {
        match self {
            Self::Options(_) | Self::Encode { .. } | Self::Closed(_) | Self::TakenButUnlisted { .. } => {
                ErrorClass::Caller
            }
            Self::Refused(_) | Self::OtherTopic { .. } => ErrorClass::Refused,
            Self::Security { source, .. } if source.is_denial() => ErrorClass::Denied,
            Self::NoBroker { source: Some(source), .. } if source.class() == ErrorClass::Denied => {
                ErrorClass::Denied
            }
            Self::NotSent(source) => source.class(),
            Self::Unconfirmed(source) => source.class(),
            Self::Security { .. } => ErrorClass::Unreachable,
            Self::Connect { .. }
            | Self::NoBroker { .. }
            | Self::Disconnected { .. }
            | Self::TooOld { .. }
            | Self::OtherCluster(_)
            | Self::WrongBroker { .. }
            | Self::NotABroker { .. } => ErrorClass::Unreachable,
            Self::TimedOut { .. }
            | Self::NoAnswer { .. }
            | Self::WaitsForZooKeeper { .. }
            | Self::TooSlow { .. } => ErrorClass::TimedOut,
            Self::Malformed { .. }
            | Self::InvalidResponse { .. }
            | Self::Unsupported { .. }
            | Self::Records { .. } => ErrorClass::Peer,
            Self::Broker { code, .. } if is_denial(*code) => ErrorClass::Denied,
            Self::Broker { code, .. } if code.is_retriable() => ErrorClass::Temporary,
            Self::Broker { .. } => ErrorClass::Caller,
        }
    }

    /// Returns the error of the system if the cause is a failed TCP connection.
    pub fn connect_failure(&self) -> Option<&io::Error> {
        match self {
            Self::Connect { source, .. } => Some(source),
            Self::TimedOut { source, .. }
            | Self::NoBroker { source: Some(source), .. }
            | Self::NotSent(source) => source.connect_failure(),
            _ => None,
        }
    }

    /// Advice for the user.
    pub fn hint(&self) -> Option<&'static str> {
        if let Some(hint) = self.connect_failure().and_then(blocked_connection_hint) {
            return Some(hint);
        }

        match self {
            Self::TimedOut { source, .. } if matches!(**source, Self::Connect { .. }) => {
                Some(ADVERTISED_HINT)
            }
            Self::TimedOut { source, .. } | Self::NotSent(source) => source.hint(),
            Self::Unconfirmed(source) => source.hint(),
            Self::Refused(Refusal::ReadOnly(_)) => {
                Some("select another context, or remove read_only from this one")
            }
            Self::NoBroker { source: Some(source), .. } if !matches!(**source, Self::Connect { .. }) => {
                source.hint()
            }
            // A refusal shows that the address can be reached.
            Self::Connect { source, .. } if source.kind() != io::ErrorKind::ConnectionRefused => {
                Some(ADVERTISED_HINT)
            }
            Self::NoAnswer { api: "DescribeQuorum", .. } => Some(
                "only the active controller knows this, and there is none without a majority of the controllers; \
                 if it is only slow, allow more time with --timeout",
            ),
            Self::WaitsForZooKeeper { .. } => Some(
                "check ZooKeeper before you try again, because each attempt blocks a thread of the broker until it is back; \
                 if the broker is only slow, allow more time with --timeout",
            ),
            Self::NoAnswer { .. } => Some("if the broker is only slow, allow more time with --timeout"),
            Self::OtherCluster(other) => Some(other.hint()),
            Self::OtherTopic { .. } => Some(
                "if the topic was just created again, repeat the command; otherwise that address leads to another \
                 cluster with the same cluster id, and needs --address-map",
            ),
            Self::WrongBroker { .. } => Some(
                "each broker needs its own address: check the address map, forwarded ports and advertised.listeners",
            ),
            Self::Security { source, .. } => source.hint(),
            Self::Options(OptionsError::Security(source)) => source.hint(),
            Self::Disconnected { .. } | Self::NotABroker { .. } | Self::Malformed { .. } => Some(
                "check that this is the listener of a Kafka broker and that security.protocol matches it",
            ),
            Self::Unsupported { .. } => Some(
                "this cluster does not offer the request; `kr cluster api-versions` lists those that it does",
            ),
            Self::TakenButUnlisted { .. } => Some(
                "check `kr topic list` in a moment; a deletion waits for all brokers with its replicas: see `kr broker list`",
            ),
            Self::TooOld { .. } => Some("upgrade the brokers, or use the scripts of their release"),
            Self::Broker { code, .. } => hint_of(*code),
            _ => None,
        }
    }
}

fn is_denial(code: ErrorCode) -> bool {
    denied_resource(code).is_some() || code == ErrorCode::SASL_AUTHENTICATION_FAILED
}

fn hint_of(code: ErrorCode) -> Option<&'static str> {
    Some(match code {
        ErrorCode::TOPIC_ALREADY_EXISTS => "to succeed if it already exists, use --if-not-exists",
        ErrorCode::UNKNOWN_TOPIC_OR_PARTITION => "list the topics with `kr topic list`",
        ErrorCode::LEADER_NOT_AVAILABLE => {
            "no broker with an in-sync replica is running; see `kr topic describe` and `kr broker list`"
        }
        ErrorCode::NETWORK_EXCEPTION => {
            "`kr context doctor` tests the address of each broker; forwarded ports need --address-map"
        }
        ErrorCode::INVALID_REPLICATION_FACTOR => "list the running brokers with `kr broker list`",
        ErrorCode::INVALID_TOPIC_EXCEPTION => {
            "a name has up to 249 characters: letters, digits, '.', '_' and '-'"
        }
        ErrorCode::REASSIGNMENT_IN_PROGRESS => "wait with `kr wait --for reassign=done`, and try again",
        ErrorCode::TOPIC_DELETION_DISABLED => "the brokers have delete.topic.enable=false",
        ErrorCode::GROUP_ID_NOT_FOUND => "list the groups with `kr group list`",
        ErrorCode::MISMATCHED_ENDPOINT_TYPE => {
            "use -b for brokers and --bootstrap-controller for controllers; they have different ports"
        }
        ErrorCode::SECURITY_DISABLED => "ACLs require authorizer.class.name to be set on the brokers",
        ErrorCode::NOT_ENOUGH_REPLICAS | ErrorCode::NOT_ENOUGH_REPLICAS_AFTER_APPEND => {
            "the partition has fewer in-sync replicas than min.insync.replicas; see `kr topic describe`"
        }
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn timed_out(source: Error) -> Error {
        Error::TimedOut {
            what: "delete topics".to_owned(),
            after: Duration::from_secs(1),
            source: Box::new(source),
            is_unsent: false,
        }
    }

    #[test]
    fn failed_connection_is_found_behind_other_errors() {
        let address = Address { host: "b".to_owned(), port: 9092 };
        let connect = Error::Connect { address, source: io::ErrorKind::HostUnreachable.into() };
        let no_broker = |source| Error::NoBroker { addresses: "b:9092".to_owned(), source };

        let error = timed_out(no_broker(Some(Box::new(connect))));
        assert_eq!(error.connect_failure().map(io::Error::kind), Some(io::ErrorKind::HostUnreachable));
        assert!(timed_out(no_broker(None)).connect_failure().is_none());
    }

    #[test]
    fn a_request_without_response_may_have_been_processed() {
        let address = || Address { host: "b".to_owned(), port: 9092 };
        let silent =
            Error::NoAnswer { address: address(), api: "DeleteTopics", after: Duration::from_secs(1) };
        assert!(silent.may_have_been_done() && timed_out(silent).may_have_been_done());
        let refused = |code| Error::broker("delete topics", code, None);
        assert!(refused(ErrorCode::REQUEST_TIMED_OUT).may_have_been_done());
        assert!(!refused(ErrorCode::NOT_CONTROLLER).may_have_been_done());
        assert!(!timed_out(refused(ErrorCode::NOT_CONTROLLER)).may_have_been_done());
        assert!(
            !Error::Refused(Refusal::DryRun(crate::safety::Operation::TOPIC_DELETE)).may_have_been_done()
        );
    }
}
