//! Description of a request, as a selector sees it: its sender, and the resources that it names.

use std::sync::Arc;

use kr_wire::message::StrBytes;
use kr_wire::topic_ref::TopicRef;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Software name with which a node introduces itself to another one (KIP-511).
pub(crate) const NODE_SOFTWARE: &str = "kr-node";
/// Software name and default client id of the commands.
const KR: &str = "kr";
/// Client ids of the supervisor and the built-in schema registry.
const SERVICES: [&str; 2] = ["kr-dev", "kr-schema-registry"];

kr_text::named_enum! {
    /// Kind of sender of a request.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, JsonSchema, Serialize, Deserialize)]
    #[serde(rename_all = "lowercase")]
    pub enum Source {
        /// An application, or a command of `kr` with another client id than `kr`.
        Client = "client",
        /// A command of `kr`.
        Kr = "kr",
        /// The cluster itself: a node, the supervisor or the built-in schema registry.
        Node = "node",
    }

    /// Returns the name on the command line.
    pub fn name;
}

impl Source {
    /// Classifies a sender by its client id and the name of its software. Both are claims of the sender, so the result
    /// must not grant any right.
    pub(crate) fn of(client_id: &str, software: Option<&str>) -> Self {
        match software {
            Some(NODE_SOFTWARE) => Self::Node,
            Some(KR) | None if SERVICES.contains(&client_id) => Self::Node,
            Some(KR) if client_id == KR => Self::Kr,
            _ => Self::Client,
        }
    }
}

/// API, sender and receiver of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RequestInfo<'a> {
    /// Id of the node that received the request.
    pub node: i32,
    /// Key of the API.
    pub api_key: i16,
    /// Client id in the header. Empty if there is none.
    pub client_id: &'a str,
    /// Name of the principal, without its type.
    pub user: &'a str,
    /// Kind of sender.
    pub source: Source,
}

impl RequestInfo<'_> {
    /// Returns true if the client id is one that `kr` uses by default.
    pub(super) fn has_own_client_id(&self) -> bool {
        self.client_id == KR || SERVICES.contains(&self.client_id)
    }
}

/// HTTP request to the schema registry of the cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RegistryRequest<'a> {
    /// Method and decoded path without the query, such as `GET /subjects`.
    pub line: &'a str,
    /// First product in the header `User-Agent`, without its version. It takes the place of the client id.
    pub client_id: &'a str,
    /// Name of the user that has logged in with a password.
    pub user: Option<&'a str>,
}

impl RegistryRequest<'_> {
    /// Returns the kind of sender.
    pub(super) fn source(&self) -> Source {
        if self.client_id == KR { Source::Kr } else { Source::Client }
    }
}

/// Resource that a request names, with those that it belongs to: an OffsetCommit has one subject per partition, each
/// with the topic and the group. A request that names nothing has one empty subject.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Subject {
    /// Topic as the request identifies it.
    pub topic: Option<TopicRef>,
    /// Name of the topic, unless the request has an unknown topic id.
    pub topic_name: Option<Arc<str>>,
    /// Index of the partition.
    pub partition: Option<i32>,
    /// Group id.
    pub group: Option<StrBytes>,
    /// Transactional id.
    pub transactional_id: Option<StrBytes>,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn senders_are_classified_by_software_and_client_id() {
        for (client_id, software, source) in [
            ("broker-1-fetcher-2", Some(NODE_SOFTWARE), Source::Node),
            ("kr-dev", None, Source::Node),
            ("kr-schema-registry", Some("kr"), Source::Node),
            ("kr", Some("kr"), Source::Kr),
            ("billing", Some("kr"), Source::Client),
            // `kr context export` writes this client id into the files of other clients.
            ("kr", Some("apache-kafka-java"), Source::Client),
            ("kr", None, Source::Client),
            ("1", None, Source::Client),
        ] {
            assert_eq!(Source::of(client_id, software), source, "{client_id} {software:?}");
        }
    }
}
