//! Names of each kind, from the tables of `kr`, from local files and from [`super::cache`]. Errors give no names.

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
use super::kinds::Kind;
use super::typed::TypedCommand;
use crate::config::{Store, store};
use crate::output::schemas;

/// Returns the names of a kind that may complete the word `current`. The caller drops those with another start.
pub(super) fn of(kind: Kind, current: &str, typed: &TypedCommand) -> Vec<String> {
    match kind {
        Kind::Listed(listing) => cache::names(listing, typed).unwrap_or_default(),
        Kind::Words(words) => texts(words),
        Kind::After(start, kind) => match current.strip_prefix(start) {
            Some(rest) => of(*kind, rest, typed).iter().map(|name| format!("{start}{name}")).collect(),
            None => vec![start.to_owned()],
        },
        Kind::Pairs(kind) => match current.split_once('=') {
            Some((key, _)) => {
                let before_value = current.trim_end_matches(|c| c != '=' && c != ',');
                values_of(*kind, key).iter().map(|value| format!("{before_value}{value}")).collect()
            }
            None => of(*kind, current, typed).iter().map(|key| format!("{key}=")).collect(),
        },
        Kind::Later(kind) if typed.has_values => of(*kind, current, typed),
        Kind::Later(_) | Kind::Paths => Vec::new(),
        Kind::Fields => schemas::field_names(&typed.path),
        Kind::TopicConfigs => texts(TOPIC_KEYS.iter().map(|key| key.name)),
        Kind::GroupConfigs => texts(GROUP_KEYS.iter().map(|key| key.name)),
        Kind::BrokerConfigs => texts(broker_keys().map(|key| key.name)),
        Kind::ClientProperties => texts(properties::known().flat_map(properties::Property::names)),
        Kind::Quotas => texts(quota::CLIENT_KEYS.into_iter().chain([quota::IP_KEY])),
        Kind::Features => texts(features::supported().iter().map(|(name, ..)| name)),
        Kind::Releases => texts(features::releases().map(|(release, _)| release)),
        Kind::MetadataVersions => texts(features::VERSIONS.iter().map(|version| version.name)),
        Kind::AclOperations => texts(AclOperation::KNOWN),
        Kind::ResourceTypes => texts(ResourceType::KNOWN),
        Kind::Operations => texts(Operation::ALL.iter().map(|operation| operation.name())),
        Kind::Apis => texts(Api::all().filter(|api| is_served(*api)).map(Api::name)),
        Kind::Errors => texts(ErrorCode::all().map(ErrorCode::name)),
        Kind::ChaosFaults => texts(ChaosKind::of_cluster().map(ChaosKind::name)),
        Kind::ClientFindings => texts(FindingKind::ALL.map(FindingKind::name)),
        Kind::DoctorChecks => texts(kr_health::checks::checks().map(|check| check.id)),
        Kind::MigrationChecks => texts(kr_migrate::checks::all().map(|check| check.id)),
        Kind::MigrationPhases => texts(Phase::ALL.map(Phase::name)),
        Kind::Contexts => contexts(typed).unwrap_or_default(),
        Kind::Changes => changes(typed).unwrap_or_default(),
        Kind::DevClusters | Kind::DevNodes | Kind::DevRacks | Kind::DevUsers | Kind::DevSnapshots => {
            of_dev_clusters(kind, typed).unwrap_or_default()
        }
    }
}

/// Returns the values of a key that has only a few.
fn values_of(kind: Kind, name: &str) -> Vec<String> {
    const BOOLEANS: [&str; 2] = ["false", "true"];
    let key = match (kind, name) {
        (Kind::TopicConfigs, _) => TOPIC_KEYS.iter().find(|key| key.name == name),
        (Kind::GroupConfigs, _) => GROUP_KEYS.iter().find(|key| key.name == name),
        (Kind::BrokerConfigs, _) => broker_keys().find(|key| key.name == name),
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

fn contexts(typed: &TypedCommand) -> Option<Vec<String>> {
    let file = store::path(typed.global.config.as_deref(), &typed.environment)?;
    Some(Store::read(&file, false).ok()?.contexts.into_keys().collect())
}

fn changes(typed: &TypedCommand) -> Option<Vec<String>> {
    let entries = Journal::at(typed.environment.journal_file()?).entries().ok()?;
    Some(entries.into_iter().filter(|entry| entry.is_undoable()).map(|entry| entry.id).collect())
}

fn of_dev_clusters(kind: Kind, typed: &TypedCommand) -> Option<Vec<String>> {
    let root = typed.environment.clusters_dir()?;
    let name = typed.dev_cluster.as_deref().filter(|name| is_valid_name(name));
    let cluster_dir = name.map(|name| ClusterDir::of(&root, name));
    let state = |cluster_dir: &ClusterDir| cluster_dir.state().ok().flatten();
    Some(match kind {
        Kind::DevClusters => {
            ClusterDir::all(&root).iter().filter_map(state).map(|state| state.name).collect()
        }
        Kind::DevSnapshots => Snapshots::of(&root).names().ok()?,
        Kind::DevUsers => SecurityDir::of(&cluster_dir?).users().ok()?.into_keys().collect(),
        Kind::DevRacks => state(&cluster_dir?)?.nodes.into_iter().filter_map(|node| node.rack).collect(),
        _ => texts(state(&cluster_dir?)?.nodes.iter().map(|node| node.id)),
    })
}
