//! Conditions that select requests.

use std::fmt;

use kr_text::{shell, wildcard};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::api::Api;
use super::request::{RegistryRequest, RequestInfo, Source, Subject};

/// Conditions that select requests. A request must match one value of every list that is not empty. In names, `*`
/// stands for any text.
#[derive(Clone, Debug, Default, PartialEq, Eq, JsonSchema, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Selector {
    /// APIs.
    pub apis: Vec<Api>,
    /// Topic names.
    pub topics: Vec<String>,
    /// Partition indexes.
    pub partitions: Vec<i32>,
    /// Group ids.
    pub groups: Vec<String>,
    /// Transactional ids.
    pub transactional_ids: Vec<String>,
    /// Client ids.
    pub client_ids: Vec<String>,
    /// User names, without `User:`.
    pub users: Vec<String>,
    /// Ids of the nodes that receive the request.
    pub nodes: Vec<i32>,
    /// Kinds of senders. If empty: clients, and those parts of `kr` whose exact client id is in `client_ids`.
    pub from: Vec<Source>,
    /// Requests to the schema registry, such as `POST /subjects/*/versions`. If there is one, no request to a node matches.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub registry_requests: Vec<String>,
}

/// Reason why a selector can never match.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SelectorError {
    /// The requests of an API lack a kind of resource that the selector asks for.
    #[error("{api} requests name no {resource}")]
    NotNamed {
        /// The API.
        api: Api,
        /// Kind of resource, such as `group`.
        resource: &'static str,
    },
    /// Only nodes send the API, and the selector leaves them out.
    #[error("only nodes send {0} requests")]
    BetweenNodes(Api),
    /// The login handles the API before requests are selected.
    #[error("{0} requests belong to authentication and cannot be selected")]
    Login(Api),
    /// The selector is for the schema registry, but has a condition that only requests to nodes can meet.
    #[error("requests to the schema registry have no API, node, topic, partition, group or transactional id")]
    NotOfRegistry,
}

impl SelectorError {
    /// Returns advice for the user.
    pub fn hint(&self) -> Option<String> {
        match self {
            Self::NotNamed { .. } => {
                Some("select them with --client-id or --user, or leave out the API".to_owned())
            }
            Self::BetweenNodes(_) => Some("add --from node".to_owned()),
            Self::NotOfRegistry => Some(
                "select them by method and path, such as --schema-registry='POST /subjects/orders-*'"
                    .to_owned(),
            ),
            Self::Login(_) => None,
        }
    }
}

impl Selector {
    /// Returns true if the API, sender and receiver of a request match.
    pub fn matches_request(&self, request: &RequestInfo<'_>) -> bool {
        self.registry_requests.is_empty()
            && self.has_source(request.source, request.has_own_client_id().then_some(request.client_id))
            && (self.apis.is_empty() || self.apis.iter().any(|api| api.key() == request.api_key))
            && has_number(&self.nodes, Some(request.node))
            && has_name(&self.client_ids, Some(request.client_id))
            && has_name(&self.users, Some(request.user))
    }

    /// Returns true if a request to the schema registry matches.
    pub fn matches_registry(&self, request: &RegistryRequest<'_>) -> bool {
        !self.needs_node()
            && self.has_source(request.source(), Some(request.client_id))
            && has_name(&self.registry_requests, Some(request.line))
            && has_name(&self.client_ids, Some(request.client_id))
            && has_name(&self.users, Some(request.user.unwrap_or("ANONYMOUS")))
    }

    /// Returns true if there is a condition that only requests to nodes can meet.
    pub(crate) fn needs_node(&self) -> bool {
        let has_no_names =
            [&self.topics, &self.groups, &self.transactional_ids].iter().all(|names| names.is_empty());
        !(has_no_names && self.apis.is_empty() && self.partitions.is_empty() && self.nodes.is_empty())
    }

    /// Returns true if the kind of sender matches. `own_client_id` is the client id of a part of `kr`.
    fn has_source(&self, source: Source, own_client_id: Option<&str>) -> bool {
        match self.from.as_slice() {
            [] => {
                source == Source::Client
                    || self.client_ids.iter().any(|id| Some(id.as_str()) == own_client_id)
            }
            sources => sources.contains(&source),
        }
    }

    /// Returns true if a subject matches. A request is selected if it matches and so does one of its subjects.
    pub fn matches_subject(&self, subject: &Subject) -> bool {
        has_number(&self.partitions, subject.partition)
            && has_name(&self.topics, subject.topic_name.as_deref())
            && has_name(&self.groups, subject.group.as_deref())
            && has_name(&self.transactional_ids, subject.transactional_id.as_deref())
    }
}

fn has_number(wanted: &[i32], number: Option<i32>) -> bool {
    wanted.is_empty() || number.is_some_and(|number| wanted.contains(&number))
}

fn has_name(patterns: &[String], name: Option<&str>) -> bool {
    patterns.is_empty()
        || name.is_some_and(|name| patterns.iter().any(|pattern| wildcard::matches(pattern, name)))
}

/// Writes the selector as options of the command line.
impl fmt::Display for Selector {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fn list<T: ToString>(option: &str, values: impl IntoIterator<Item = T>) -> Vec<String> {
            let values: Vec<String> = values.into_iter().map(|value| value.to_string()).collect();
            if values.is_empty() { Vec::new() } else { vec![format!("{option} {}", values.join(","))] }
        }
        fn each(option: &str, names: &[String]) -> Vec<String> {
            names.iter().map(|name| shell::option(option, name)).collect()
        }
        let registry = |request: &String| match request.as_str() {
            "*" => "--schema-registry".to_owned(),
            request => format!("--schema-registry={}", shell::operand(request)),
        };
        let options = [
            self.registry_requests.iter().map(registry).collect(),
            list("--api", &self.apis),
            each("--topic", &self.topics),
            list("--partition", &self.partitions),
            each("--group", &self.groups),
            each("--transactional-id", &self.transactional_ids),
            each("--client-id", &self.client_ids),
            each("--user", &self.users),
            list("--node", &self.nodes),
            list("--from", self.from.iter().map(|source| source.name())),
        ];
        f.write_str(&options.concat().join(" "))
    }
}

#[cfg(test)]
mod tests {
    use kr_wire::api::ApiKey;

    use super::*;

    const REQUEST: RequestInfo<'_> =
        RequestInfo { node: 2, api_key: 0, client_id: "billing-1", user: "alice", source: Source::Client };

    fn names(names: &[&str]) -> Vec<String> {
        names.iter().map(|name| (*name).to_owned()).collect()
    }

    #[test]
    fn request_must_match_one_value_of_every_list() {
        let selector = Selector {
            apis: vec![ApiKey::Fetch.into(), ApiKey::Produce.into()],
            client_ids: names(&["billing-*"]),
            users: names(&["bob", "alice"]),
            nodes: vec![2],
            ..Selector::default()
        };
        assert!(selector.matches_request(&REQUEST));
        for other in [
            RequestInfo { node: 1, ..REQUEST },
            RequestInfo { api_key: 3, ..REQUEST },
            RequestInfo { client_id: "shipping-1", ..REQUEST },
            RequestInfo { user: "carol", ..REQUEST },
        ] {
            assert!(!selector.matches_request(&other), "{other:?}");
        }
    }

    #[test]
    fn own_traffic_matches_only_on_request() {
        let command = RequestInfo { client_id: "kr", source: Source::Kr, ..REQUEST };
        let node = RequestInfo { client_id: "1", source: Source::Node, ..REQUEST };
        let matched = |client_ids: &[&str], from: &[Source]| {
            let selector =
                Selector { client_ids: names(client_ids), from: from.to_vec(), ..Selector::default() };
            [REQUEST, command, node].map(|request| selector.matches_request(&request))
        };
        assert_eq!(matched(&[], &[]), [true, false, false]);
        assert_eq!(matched(&["*"], &[]), [true, false, false]);
        assert_eq!(matched(&["kr", "1"], &[]), [false, true, false]);
        assert_eq!(matched(&[], &[Source::Client, Source::Kr]), [true, true, false]);
        assert_eq!(matched(&[], &[Source::Node]), [false, false, true]);
    }

    #[test]
    fn registry_is_selected_by_method_and_path_and_never_with_a_condition_for_nodes() {
        let request = RegistryRequest { line: "GET /schemas/ids/1", client_id: "curl", user: None };
        let reads = Selector { registry_requests: names(&["GET /schemas/*"]), ..Selector::default() };
        assert!(reads.matches_registry(&request) && !reads.matches_request(&REQUEST));
        assert!(!reads.matches_registry(&RegistryRequest { line: "GET /subjects", ..request }));
        assert!(!reads.matches_registry(&RegistryRequest { client_id: "kr", ..request }));
        assert!(!Selector { topics: names(&["*"]), ..Selector::default() }.matches_registry(&request));
        assert_eq!(reads.to_string(), "--schema-registry='GET /schemas/*'");
    }

    #[test]
    fn subject_without_a_selected_resource_does_not_match() {
        let selector = Selector { topics: names(&["*"]), groups: names(&["billing"]), ..Selector::default() };
        let group = Subject { group: Some("billing".into()), ..Subject::default() };
        assert!(!selector.matches_subject(&group));
        assert!(selector.matches_subject(&Subject { topic_name: Some("orders".into()), ..group }));
    }

    #[test]
    fn selector_is_written_as_options() {
        let selector = Selector {
            apis: vec![ApiKey::Fetch.into(), ApiKey::Produce.into()],
            topics: names(&["a", "b*"]),
            from: vec![Source::Kr],
            ..Selector::default()
        };
        assert_eq!(selector.to_string(), "--api Fetch,Produce --topic a --topic 'b*' --from kr");
    }
}
