//! Options that select requests, for fault rules and the trace.

use clap::builder::{PossibleValuesParser, TypedValueParser};
use kr_devcluster::{Api, Remote, Selector, SelectorError, Source, is_served};
use kr_text::ranges::Ranges;
use kr_text::spelling::nearest;

use super::clusters::remote_error;
use super::process::parse_targets;
use crate::commands::prelude::*;

/// Maximum number of partitions in one option.
const PARTITIONS_MAX: usize = 10_000;

/// Conditions that a request must meet. An option that is repeated matches any of its values.
#[derive(Clone, Debug, Default, Args)]
pub struct SelectorArgs {
    /// APIs, such as Produce or Fetch,ListOffsets [default: all]
    #[arg(long = "api", value_name = "API", value_delimiter = ',', value_parser = parse_api, help_heading = HEADING)]
    #[arg(add = Names::Apis)]
    apis: Vec<Api>,

    /// Topic in the request; in this and the other names, * stands for any text
    #[arg(long = "topic", value_name = "TOPIC", value_delimiter = ',', value_parser = parse_name, help_heading = HEADING)]
    #[arg(add = Names::TOPICS)]
    topics: Vec<String>,

    /// Partitions in the request, such as 0 or 0,2-4
    #[arg(long = "partition", value_name = "PARTITIONS", value_parser = parse_partitions, help_heading = HEADING)]
    partitions: Vec<Ranges>,

    /// Group in the request; Fetch requests name none
    #[arg(long = "group", value_name = "GROUP", value_parser = parse_name, help_heading = HEADING)]
    #[arg(add = Names::GROUPS)]
    groups: Vec<String>,

    /// Transactional id in the request
    #[arg(long = "transactional-id", value_name = "ID", value_parser = parse_name, help_heading = HEADING)]
    #[arg(add = Names::TRANSACTIONS)]
    transactional_ids: Vec<String>,

    /// Client id of the sender
    #[arg(long = "client-id", value_name = "ID", help_heading = HEADING)]
    #[arg(add = Names::CLIENT_IDS)]
    client_ids: Vec<String>,

    /// Authenticated user; ANONYMOUS on a cluster without authentication
    #[arg(long = "user", value_name = "NAME", value_parser = parse_name, help_heading = HEADING)]
    #[arg(add = Names::DevUsers)]
    users: Vec<String>,

    /// Nodes that receive the request: 2, 1-3, or a target such as @leader:orders-0, which is looked up once
    #[arg(long = "node", value_name = "TARGET", help_heading = HEADING)]
    #[arg(add = Names::DEV_TARGETS)]
    nodes: Vec<String>,

    /// Senders: applications, commands of kr, or the cluster's own nodes [default: client]
    #[arg(long, value_name = "SENDER", value_delimiter = ',', value_parser = source_parser(), help_heading = HEADING)]
    from: Vec<Source>,

    /// Requests to the schema registry instead of the nodes: all, or by method and path, such as
    /// --schema-registry='GET /schemas/*'
    #[arg(long = "schema-registry", value_name = "REQUEST", value_parser = parse_request, help_heading = HEADING)]
    #[arg(num_args = 0..=1, require_equals = true, default_missing_value = "*", add = Names::FreeText)]
    registry_requests: Vec<String>,
}

const HEADING: &str = "Selection of requests";

impl SelectorArgs {
    /// Returns the selector, with the nodes that the targets select now.
    pub(super) async fn selector(&self, remote: &Remote) -> Result<Selector, CliError> {
        let mut selector = self.selector_without_nodes()?;
        if !self.nodes.is_empty() {
            let targets = parse_targets(self.nodes.iter().map(String::as_str))?;
            selector.nodes = remote.resolve(targets).await.map_err(remote_error)?;
        }
        Ok(selector)
    }

    /// Returns the part of the selector that needs no cluster. Fails if it can never match.
    pub(super) fn selector_without_nodes(&self) -> Result<Selector, CliError> {
        let user = |name: &String| name.strip_prefix("User:").unwrap_or(name).to_owned();
        let selector = Selector {
            apis: self.apis.clone(),
            topics: self.topics.clone(),
            partitions: self.partitions.iter().flat_map(Ranges::numbers).collect(),
            groups: self.groups.clone(),
            transactional_ids: self.transactional_ids.clone(),
            client_ids: self.client_ids.clone(),
            users: self.users.iter().map(user).collect(),
            nodes: Vec::new(),
            from: self.from.clone(),
            registry_requests: self.registry_requests.clone(),
        };
        let has_both = !self.nodes.is_empty() && !self.registry_requests.is_empty();
        match if has_both { Err(SelectorError::NotOfRegistry) } else { selector.check() } {
            // The trace shows logins. Fault rules refuse them in their own check.
            Ok(()) | Err(SelectorError::Login(_)) => Ok(selector),
            Err(error) => {
                Err(error.hint().into_iter().fold(CliError::usage(error.to_string()), CliError::hint))
            }
        }
    }
}

pub(super) fn parse_api(text: &str) -> Result<Api, String> {
    let api = Api::find(text).ok_or_else(|| match nearest(text, Api::all().map(Api::name)) {
        Some(name) => format!("Kafka has no such API; did you mean {name}?"),
        None => {
            "Kafka has no such API; use a name such as Produce, Fetch, Metadata or OffsetCommit".to_owned()
        }
    })?;
    if is_served(api) { Ok(api) } else { Err(format!("kr dev does not support {api}")) }
}

/// Refuses an empty name, which usually comes from an unset variable.
fn parse_name(text: &str) -> Result<String, String> {
    if text.is_empty() {
        Err("the name is empty; use '*' for any name".to_owned())
    } else {
        Ok(text.to_owned())
    }
}

/// Parses `METHOD PATH`, of which one may be missing, and returns it as a pattern for both.
fn parse_request(text: &str) -> Result<String, String> {
    let (method, path) = match text.split_once(' ') {
        _ if text == "*" => return Ok(text.to_owned()),
        _ if text.starts_with(['/', '*']) && !text.starts_with("* ") => ("*", text),
        Some(parts) => parts,
        None => (text, "*"),
    };
    let method = method.to_ascii_uppercase();
    let path = path.trim();

    let is_valid = ["*", "GET", "HEAD", "POST", "PUT", "DELETE"].contains(&method.as_str())
        && path.starts_with(['/', '*'])
        && !path.contains('?');
    if !is_valid {
        return Err(
            "use a method, a path without a query, or both, such as 'POST /subjects/*/versions'".to_owned()
        );
    }
    Ok(format!("{method} {path}"))
}

fn parse_partitions(text: &str) -> Result<Ranges, String> {
    let partitions = Ranges::parse(text, "partitions")?;
    if partitions.numbers().count() > PARTITIONS_MAX {
        return Err(format!(
            "these are more than {PARTITIONS_MAX} partitions; leave out the option to select all"
        ));
    }
    Ok(partitions)
}

fn source_parser() -> impl TypedValueParser<Value = Source> {
    let find =
        |name: String| Source::ALL.into_iter().find(|source| source.name() == name).ok_or("unknown sender");
    PossibleValuesParser::new(Source::ALL.map(Source::name)).try_map(find)
}
