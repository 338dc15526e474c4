//! Names of each kind, from the tables of `kr`, from local files and from [`super::cache`]. Errors give no names.

use clap::Command;
use kr_client::admin::{AclOperation, ResourceType};
use kr_client::journal::Journal;
use kr_client::options::properties;
use kr_client::safety::Operation;
use kr_devcluster::{Api, ChaosKind, ClusterDir, FindingKind, SecurityDir, is_served, is_valid_name};
use kr_interchange::Snapshots;
use kr_kafka::configs::{self, GROUP_KEYS, Rule, TOPIC_KEYS, broker_keys};
use kr_kafka::listener::SecurityProtocol;
use kr_kafka::{features, quota};
use kr_migrate::timeline::Phase;
use kr_wire::error_code::ErrorCode;

use super::cache;
use super::typed::TypedCommand;
use crate::config::{Store, store};
use crate::declaration::Names;
use crate::output::schemas;
use crate::parse::tree;

/// Returns the names of a kind that may complete the word `current`. The caller drops those with another start.
pub(super) fn of(kind: Names, current: &str, typed: &TypedCommand) -> Vec<String> {
    match kind {
        Names::AnyOf(kinds) => kinds.iter().flat_map(|kind| of(*kind, current, typed)).collect(),
        Names::Listed(listing) => {
            let mut names = cache::names(listing, typed).unwrap_or_default();
            names.retain(|name| !is_hidden(name, current));
            names
        }
        Names::Words(words) => texts(words),
        Names::After(start, kind) => match current.strip_prefix(start) {
            Some(rest) => of(*kind, rest, typed).iter().map(|name| format!("{start}{name}")).collect(),
            None => vec![start.to_owned()],
        },
        Names::Pairs(kind) => match current.split_once('=') {
            Some((key, _)) => {
                let before_value = current.trim_end_matches(|c| c != '=' && c != ',');
                values_of(*kind, key).iter().map(|value| format!("{before_value}{value}")).collect()
            }
            None => of(*kind, current, typed).iter().map(|key| format!("{key}=")).collect(),
        },
        Names::Later(kind) if typed.has_values => of(*kind, current, typed),
        Names::FreeText | Names::Later(_) | Names::Paths => Vec::new(),
        Names::Commands => subcommands(&typed.operands),
        Names::Fields => schemas::field_names(&typed.path),
        Names::TopicConfigs => texts(TOPIC_KEYS.iter().map(|key| key.name)),
        Names::GroupConfigs => texts(GROUP_KEYS.iter().map(|key| key.name)),
        Names::BrokerConfigs => texts(broker_keys().map(|key| key.name)),
        Names::ClientProperties => texts(properties::known().flat_map(properties::Property::names)),
        Names::Properties => {
            [of(Names::ClientProperties, current, typed), texts(typed.own_properties)].concat()
        }
        Names::Quotas => texts(quota::CLIENT_KEYS.into_iter().chain([quota::IP_KEY])),
        Names::Features => texts(features::supported().iter().map(|(name, ..)| name)),
        Names::Releases => texts(features::releases().map(|(release, _)| release)),
        Names::MetadataVersions => texts(features::VERSIONS.iter().map(|version| version.name)),
        Names::AclOperations => texts(AclOperation::KNOWN),
        Names::ResourceTypes => texts(ResourceType::KNOWN),
        Names::Operations => texts(Operation::ALL.iter().map(|operation| operation.name())),
        Names::Apis => texts(Api::all().filter(|api| is_served(*api)).map(Api::name)),
        Names::Errors => texts(ErrorCode::all().map(ErrorCode::name)),
        Names::ChaosFaults => texts(ChaosKind::of_cluster().map(ChaosKind::name)),
        Names::ClientFindings => texts(FindingKind::ALL.map(FindingKind::name)),
        Names::DoctorChecks => texts(kr_health::checks::checks().map(|check| check.id)),
        Names::MigrationChecks => texts(kr_migrate::checks::all().map(|check| check.id)),
        Names::MigrationPhases => texts(Phase::ALL.map(Phase::name)),
        Names::Contexts => contexts(typed).unwrap_or_default(),
        Names::Changes => changes(current, typed).unwrap_or_default(),
        Names::DevClusters | Names::DevNodes | Names::DevRacks | Names::DevUsers | Names::DevSnapshots => {
            of_dev_clusters(kind, typed).unwrap_or_default()
        }
    }
}

/// Returns the values of a key that has only a few.
fn values_of(kind: Names, name: &str) -> Vec<String> {
    const BOOLEANS: [&str; 2] = ["false", "true"];
    let key = match (kind, name) {
        (Names::AnyOf(kinds), _) => return kinds.iter().flat_map(|kind| values_of(*kind, name)).collect(),
        (Names::Properties | Names::Words(_), _)
            if name.starts_with("parse.") || name.starts_with("print.") =>
        {
            return texts(BOOLEANS);
        }
        (Names::TopicConfigs, _) => TOPIC_KEYS.iter().find(|key| key.name == name),
        (Names::GroupConfigs, _) => GROUP_KEYS.iter().find(|key| key.name == name),
        (Names::BrokerConfigs, _) => broker_keys().find(|key| key.name == name),
        (_, "security.protocol") => return texts(SecurityProtocol::ALL.map(SecurityProtocol::name)),
        (_, "sasl.mechanism" | "sasl.mechanisms") => {
            return texts([
                "AWS_MSK_IAM",
                "GSSAPI",
                "OAUTHBEARER",
                "PLAIN",
                "SCRAM-SHA-256",
                "SCRAM-SHA-512",
            ]);
        }
        (_, "ssl.keystore.type" | "ssl.truststore.type") => return texts(["JKS", "PEM", "PKCS12"]),
        (_, "ssl.endpoint.identification.algorithm") => return texts(["https", "none"]),
        (_, "enable.ssl.certificate.verification") => return texts(BOOLEANS),
        _ => None,
    };
    match key.map(|key| (key.kind, key.rule)) {
        Some((configs::Kind::Boolean, _)) => texts(BOOLEANS),
        Some((_, Rule::OneOf(values) | Rule::ListOf(values) | Rule::NonEmptyListOf(values))) => texts(values),
        Some((_, Rule::OffsetReset)) => texts(["by_duration:", "earliest", "latest"]),
        _ => Vec::new(),
    }
}

fn texts(names: impl IntoIterator<Item = impl ToString>) -> Vec<String> {
    names.into_iter().map(|name| name.to_string()).collect()
}

/// Returns the commands that may follow these words.
fn subcommands(words: &[String]) -> Vec<String> {
    let root = tree::for_line(words);
    let parent = words.iter().try_fold(&root, |command, word| command.find_subcommand(word));
    let commands = parent.into_iter().flat_map(Command::get_subcommands);
    texts(commands.filter(|command| !command.is_hide_set()).map(Command::get_name))
}

fn contexts(typed: &TypedCommand) -> Option<Vec<String>> {
    let file = store::path(typed.global.config.as_deref(), &typed.environment)?;
    Some(Store::read(&file, false).ok()?.contexts.into_keys().collect())
}

/// Returns the newest changes that can be undone, and all whose id may begin with `current`.
fn changes(current: &str, typed: &TypedCommand) -> Option<Vec<String>> {
    const NEWEST: usize = 200;
    let journal = Journal::at(typed.environment.journal_file()?);
    // An id begins with its time.
    let entries = journal
        .recent_entries(&|entries| {
            entries.len() >= NEWEST && (current.is_empty() || *entries[0].id < *current)
        })
        .ok()?;
    Some(entries.into_iter().filter(|entry| entry.is_undoable()).map(|entry| entry.id).collect())
}

fn of_dev_clusters(kind: Names, typed: &TypedCommand) -> Option<Vec<String>> {
    let root = typed.environment.clusters_dir()?;
    let name = typed.dev_cluster.as_deref().filter(|name| is_valid_name(name));
    let cluster_dir = name.map(|name| ClusterDir::of(&root, name));
    let state = |cluster_dir: &ClusterDir| cluster_dir.state().ok().flatten();
    Some(match kind {
        Names::DevClusters => {
            ClusterDir::all(&root).iter().filter_map(state).map(|state| state.name).collect()
        }
        Names::DevSnapshots => Snapshots::of(&root).names().ok()?,
        Names::DevUsers => SecurityDir::of(&cluster_dir?).users().ok()?.into_keys().collect(),
        Names::DevRacks => state(&cluster_dir?)?.nodes.into_iter().filter_map(|node| node.rack).collect(),
        _ => texts(state(&cluster_dir?)?.nodes.iter().map(|node| node.id)),
    })
}

/// Returns true for a reserved topic until its first character is typed. Their many partitions would bury the user's.
fn is_hidden(name: &str, current: &str) -> bool {
    current.is_empty() && kr_kafka::topic_name::is_reserved(name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reserved_topics_are_offered_only_after_their_first_character() {
        assert!(is_hidden("__consumer_offsets", ""));
        assert!(!is_hidden("__consumer_offsets", "_"));
        assert!(!is_hidden("_orders", ""));
    }
}
