//! Data that `kr diff` compares: objects by name, each with values by key.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::admin::{AclFilter, ConfigDetail, ConfigEntry, ConfigSource, ConfigTarget, Listing};
use kr_client::cluster_view::Topic;
use kr_client::{Client, Error, ErrorCode, Route};
use kr_maps::CollectMap;

use crate::config::entity::name_of;
use crate::report::{Failure, hidden_failure, successes};
use crate::topic::pattern::NamePattern;

/// Value with its origin.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ObjectValue {
    /// Value; absent if it is secret.
    pub value: Option<String>,
    /// True if the value was set explicitly.
    pub is_set: bool,
}

impl ObjectValue {
    fn set(value: impl ToString) -> Self {
        Self { value: Some(value.to_string()), is_set: true }
    }
}

/// Values of an object by key.
pub type ObjectValues = BTreeMap<String, ObjectValue>;

/// Objects by name.
pub type Objects = BTreeMap<String, ObjectValues>;

/// Objects of a section, as far as they could be read.
#[derive(Debug, Default)]
pub struct SectionContent {
    /// Objects that were read.
    pub objects: Objects,
    /// Reasons why objects are missing or may be missing.
    pub gaps: Vec<Failure>,
}

impl From<Objects> for SectionContent {
    fn from(objects: Objects) -> Self {
        Self { objects, gaps: Vec::new() }
    }
}

/// Topics to compare.
#[derive(Clone, Copy, Debug)]
pub struct ComparedTopics<'a> {
    /// Names or patterns; empty for all topics.
    pub patterns: &'a [NamePattern],
    /// True to include Kafka's internal topics.
    pub include_internal: bool,
}

impl ComparedTopics<'_> {
    /// Returns the selected topics of a cluster, and the reason why some may be missing.
    pub async fn list(self, client: &Client) -> Result<(Vec<Topic>, Vec<Failure>), Error> {
        let scopes = Vec::from_iter(self.patterns.iter().map(NamePattern::scope));
        let (mut topics, gap) = match scopes.is_empty() {
            true => (client.list_topics().await?, client.hidden(Listing::Topics).await),
            false => {
                (client.list_topics_for(&scopes).await?, client.hidden_within(Listing::Topics, &scopes).await)
            }
        };

        topics.retain(|topic| self.include_internal || !topic.is_internal);
        topics.retain(|topic| {
            scopes.is_empty() || self.patterns.iter().any(|pattern| pattern.matches(&topic.name))
        });
        Ok((topics, gap.iter().map(hidden_failure).collect()))
    }
}

/// Compared data of a cluster.
#[derive(Debug)]
pub struct ComparedCluster {
    /// Requested sections in order.
    pub sections: Vec<(Section, Result<SectionContent, Error>)>,
}

impl ComparedCluster {
    /// Reads a cluster. Sections that cannot be read contain the error.
    pub async fn read(client: &Client, sections: &[Section], selected: ComparedTopics<'_>) -> Self {
        client.catch_up(&[]).await;
        let mut read = Vec::new();
        for section in sections {
            let objects = match section {
                Section::Topics => topics(client, selected).await,
                Section::Configs => configs(client, selected).await,
                Section::Acls => acls(client).await.map(SectionContent::from),
                Section::Quotas => quotas(client).await.map(SectionContent::from),
                Section::Users => users(client).await.map(SectionContent::from),
                Section::Groups => groups(client).await,
                Section::Features => features(client).await.map(SectionContent::from),
                Section::Schemas => continue,
            };
            read.push((*section, objects));
        }
        Self { sections: read }
    }
}

/// Returns those of the names that certainly do not exist in a cluster whose list may be incomplete. Kafka checks the
/// right to a name before it checks that the name exists.
pub async fn confirm_absent(client: &Client, section: Section, names: Vec<String>) -> BTreeSet<String> {
    let is_absent = |error: &Error| error.unknown_resource().is_some();
    match section {
        Section::Topics => {
            let names: Vec<&str> = names.iter().map(String::as_str).collect();
            let described = client.describe_topics(&names).await.unwrap_or_default().into_iter();
            described
                .filter(|(_, topic)| topic.as_ref().is_err_and(is_absent))
                .map(|(name, _)| name)
                .collect()
        }
        Section::Groups => {
            let described = client.describe_groups(&names).await.into_iter();
            described
                .filter(|(_, group)| group.as_ref().is_err_and(is_absent))
                .map(|(name, _)| name)
                .collect()
        }
        _ => BTreeSet::new(),
    }
}

async fn topics(client: &Client, selected: ComparedTopics<'_>) -> Result<SectionContent, Error> {
    let (topics, gaps) = selected.list(client).await?;
    let reassignments = client.reassignments_of(&topics).await;
    let object = |topic: Topic| {
        let replicas = reassignments.replication_factor(&topic);
        let facts = [
            ("partitions".to_owned(), ObjectValue::set(topic.partitions.len())),
            ("replication-factor".to_owned(), ObjectValue::set(replicas)),
        ];
        (topic.name, ObjectValues::from(facts))
    };
    Ok(SectionContent { objects: topics.into_iter().map(object).collect_map(), gaps })
}

async fn configs(client: &Client, selected: ComparedTopics<'_>) -> Result<SectionContent, Error> {
    let (topics, mut gaps) = selected.list(client).await?;
    let mut targets: Vec<ConfigTarget> =
        topics.into_iter().map(|topic| ConfigTarget::Topic(topic.name)).collect();
    targets.extend(selected.patterns.is_empty().then_some(ConfigTarget::BrokerDefault));

    let mut objects = Objects::new();
    let described = client.describe_all_configs(&targets, ConfigDetail::default()).await?;
    for (target, configs) in successes(described, &mut gaps) {
        let own = target.own_source();
        let is_compared = |config: &ConfigEntry| {
            // Brokers may have different values in their properties files. Only cluster-wide defaults are compared.
            !matches!(target, ConfigTarget::BrokerDefault) || config.source == ConfigSource::BrokerDefault
        };
        let fact = |config: ConfigEntry| {
            (config.name, ObjectValue { value: config.value, is_set: config.source == own })
        };
        objects.insert(name_of(&target), configs.into_iter().filter(is_compared).map(fact).collect_map());
    }
    Ok(SectionContent { objects, gaps })
}

/// Returns ACLs by their description. Without an authorizer, an entry for the authorizer is missing.
async fn acls(client: &Client) -> Result<Objects, Error> {
    let acls = match client.list_acls(&AclFilter::default()).await {
        Err(error) if error.code() == Some(ErrorCode::SECURITY_DISABLED) => return Ok(Objects::new()),
        acls => acls?,
    };
    let mut objects = Objects::from([("authorizer".to_owned(), ObjectValues::new())]);
    objects.extend(acls.iter().map(|acl| (acl.to_string(), ObjectValues::new())));
    Ok(objects)
}

async fn quotas(client: &Client) -> Result<Objects, Error> {
    let quotas = client.list_quotas().await?;
    let object = |(entity, values): (kr_client::admin::QuotaEntity, BTreeMap<String, f64>)| {
        (
            entity.to_string(),
            values.into_iter().map(|(key, value)| (key, ObjectValue::set(value))).collect_map(),
        )
    };
    Ok(quotas.into_iter().map(object).collect_map())
}

async fn users(client: &Client) -> Result<Objects, Error> {
    let mut objects = Objects::new();
    for (name, credentials) in client.describe_users(None).await? {
        let credentials = credentials?.into_iter();
        let fact = credentials.map(|credential| {
            (credential.mechanism.name().to_owned(), ObjectValue::set(credential.iterations))
        });
        objects.insert(name, fact.collect_map());
    }
    Ok(objects)
}

async fn groups(client: &Client) -> Result<SectionContent, Error> {
    let (groups, failed) = client.list_groups().await?;
    let mut gaps = Vec::from_iter(client.hidden(Listing::Groups).await.iter().map(hidden_failure));
    gaps.extend(failed.iter().map(|(broker, error)| Failure::of(format!("broker {broker}"), error)));
    let object = |group: kr_client::admin::GroupListing| {
        let kind = group.group_type.map(|kind| ("type".to_owned(), ObjectValue::set(kind)));
        (group.id, kind.into_iter().collect_map())
    };
    Ok(SectionContent { objects: groups.into_iter().map(object).collect_map(), gaps })
}

async fn features(client: &Client) -> Result<Objects, Error> {
    let versions = client.node_versions(Route::Any).await?;
    let object = |feature: &kr_client::versions::Feature| {
        let level = ("level".to_owned(), ObjectValue::set(feature.finalized?));
        Some((feature.name.clone(), ObjectValues::from([level])))
    };
    Ok(versions.features.iter().filter_map(object).collect_map())
}

/// Part of a cluster to compare.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Section {
    /// Topics with their partitions and replication factors.
    Topics,
    /// Configs of topics that exist in both, and cluster-wide broker configs.
    Configs,
    /// ACLs, and whether an authorizer is enabled.
    Acls,
    /// Quotas of users, client ids and addresses.
    Quotas,
    /// Users with SCRAM mechanisms and iterations.
    Users,
    /// Groups and their types.
    Groups,
    /// Finalized feature levels.
    Features,
    /// Subjects of the registry. They are compared only with files.
    Schemas,
}

impl Section {
    /// Sections of two clusters, in the order of the output.
    pub const ALL: [Self; 7] =
        [Self::Topics, Self::Configs, Self::Acls, Self::Quotas, Self::Users, Self::Groups, Self::Features];

    /// Returns the name in arguments and output.
    pub fn name(self) -> &'static str {
        match self {
            Self::Topics => "topics",
            Self::Configs => "configs",
            Self::Acls => "acls",
            Self::Quotas => "quotas",
            Self::Users => "users",
            Self::Groups => "groups",
            Self::Features => "features",
            Self::Schemas => "schemas",
        }
    }
}
