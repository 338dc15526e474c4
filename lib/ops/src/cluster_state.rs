//! Reads a cluster into the form of a cluster file, for `kr export`, `kr diff FILE` and `kr apply`.
//!
//! A section or the configs of a topic that cannot be read are absent in the result, which means unknown.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::admin::{
    Acl, AclFilter, AclOperation, ConfigDetail, ConfigSource, ConfigTarget, Listing, PatternType, Permission,
    ResourceType,
};
use kr_client::{Attempt, Client, Error, ErrorCode, cluster_view};
use kr_kafka::configs::MIN_ISR;
use kr_kafka::scram::ScramMechanism;
use kr_maps::CollectMap;
use kr_wire::api::ApiKey;

use crate::cluster::unconfirmed::outdated;
use crate::manifest::plan::{ClusterState, PlanOptions};
use crate::manifest::{Manifest, Object, Section, Topic, User};
use crate::report::{Failure, successes};
use crate::topic::lookup::is_unknown;
use crate::topic_query::TopicQuery;

/// Result of reading a cluster.
#[derive(Debug, Default)]
pub struct ClusterRead {
    /// Objects that were read.
    pub content: Manifest,
    /// Parts that could not be read, by section.
    pub failures: Vec<(Section, Failure)>,
    /// Sections that the cluster does not have, such as ACLs without an authorizer, with the cause.
    pub unsupported: Vec<(Section, Failure)>,
    /// Requested names that this user may not describe; `None` if the topics were not requested by name.
    pub denied_topics: Option<BTreeSet<String>>,
}

impl ClusterRead {
    /// Reads these sections, without internal topics. `needs_configs` selects the topics whose configs are read, and `keys`
    /// limits those configs.
    pub(crate) async fn of(
        client: &Client,
        sections: &[Section],
        query: &TopicQuery,
        needs_configs: impl Fn(&str) -> bool,
        keys: Option<&[&str]>,
    ) -> Self {
        let wants = |section| sections.contains(&section);
        let mut config_failures = Vec::new();
        let mut denied_topics = None;
        let read_topics = async {
            let (listed, denied) = query.read(client).await?;
            denied_topics = denied;
            topics(client, listed, needs_configs, keys, &mut config_failures).await
        };
        let (topics, acls, quotas, users) = tokio::join!(
            only_if(wants(Section::Topics), read_topics),
            only_if(wants(Section::Acls), acls(client)),
            only_if(wants(Section::Quotas), client.list_quotas()),
            only_if(wants(Section::Users), users(client)),
        );

        let mut read = Self { denied_topics, ..Self::default() };
        read.content.topics = read.known(Section::Topics, topics);
        read.content.acls = read.known(Section::Acls, acls);
        read.content.quotas = read.known(Section::Quotas, quotas);
        read.content.users = read.known(Section::Users, users);
        read.failures.extend(config_failures.into_iter().map(|failure| (Section::Topics, failure)));
        read
    }

    fn known<T>(&mut self, section: Section, result: Result<Option<T>, Error>) -> Option<T> {
        result.unwrap_or_else(|error| {
            let is_absent = error.is_unsupported() || error.code() == Some(ErrorCode::SECURITY_DISABLED);
            let list = if is_absent { &mut self.unsupported } else { &mut self.failures };
            list.push((section, Failure::of(section.name(), &error)));
            None
        })
    }
}

async fn only_if<T>(
    is_wanted: bool,
    read: impl Future<Output = Result<T, Error>>,
) -> Result<Option<T>, Error> {
    if is_wanted { read.await.map(Some) } else { Ok(None) }
}

/// Reads what is needed to compare a cluster with files. The failures name the declared parts that are unknown.
pub(crate) async fn read_to_compare(
    client: &Client,
    wanted: &Manifest,
    options: PlanOptions<'_>,
) -> (ClusterState, Vec<Failure>) {
    read_with_query(client, wanted, &TopicQuery::for_planning(wanted), options).await
}

/// Like [`read_to_compare`], but reads no topics besides the declared ones. That is not enough to plan changes.
pub(crate) async fn read_declared(client: &Client, wanted: &Manifest) -> (ClusterState, Vec<Failure>) {
    let options = PlanOptions { finds_kept: true, ..PlanOptions::default() };
    read_with_query(client, wanted, &TopicQuery::for_declared(wanted), options).await
}

async fn read_with_query(
    client: &Client,
    wanted: &Manifest,
    query: &TopicQuery,
    PlanOptions { prune, finds_kept, .. }: PlanOptions<'_>,
) -> (ClusterState, Vec<Failure>) {
    let sections: Vec<Section> =
        Section::OF_BROKERS.into_iter().filter(|section| wanted.has(*section)).collect();
    let needs_configs = |name: &str| match wanted.topics.as_ref().and_then(|topics| topics.get(name)) {
        Some(topic) => topic.configs.is_some(),
        // An undo needs the configs to create a pruned topic again.
        None => prune && wanted.scope.may_prune(&Object::Topic(name.to_owned())),
    };

    // Without any key, Kafka would send all.
    let declared = wanted.topics.iter().flatten().flat_map(|(_, topic)| topic.configs.iter().flatten());
    let keys = Vec::from_iter(BTreeSet::from_iter(declared.map(|(key, _)| key.as_str()).chain([MIN_ISR])));
    let keys = (!prune && !finds_kept).then_some(&keys[..]);
    let ClusterRead { content, failures, unsupported, denied_topics } =
        ClusterRead::of(client, &sections, query, needs_configs, keys).await;

    let is_declared = |section: &Section| match section {
        Section::Topics | Section::Schemas => true,
        Section::Acls => wanted.acls.iter().flatten().next().is_some(),
        Section::Quotas => wanted.quotas.iter().flatten().next().is_some(),
        Section::Users => wanted.users.iter().flatten().next().is_some(),
    };
    // A section that the cluster does not support is no failure if the files leave it empty.
    let unsupported = unsupported.into_iter().filter(|(section, _)| is_declared(section));
    let mut failures: Vec<Failure> =
        failures.into_iter().chain(unsupported).map(|(_, failure)| failure).collect();
    failures.extend(outdated(client));

    let mut state = ClusterState { content, hidden_topics: BTreeSet::new() };
    failures.extend(find_hidden_topics(client, wanted, denied_topics, &mut state).await);
    (state, failures)
}

/// Adds the declared topics that this user may not describe to the state, and returns a failure for each. If they cannot be
/// determined, all topics become unknown.
async fn find_hidden_topics(
    client: &Client,
    wanted: &Manifest,
    denied_topics: Option<BTreeSet<String>>,
    state: &mut ClusterState,
) -> Vec<Failure> {
    let (Some(declared), Some(listed)) = (&wanted.topics, &state.content.topics) else { return Vec::new() };
    // The result is not needed: the client itself notes the gap if the list may lack topics of the scope.
    client.hidden_within(Listing::Topics, &wanted.scope.topic_names()).await;

    // A declared topic that is not listed may exist, but be hidden from this user.
    let unlisted: Vec<&str> =
        declared.keys().filter(|name| !listed.contains_key(*name)).map(String::as_str).collect();
    let hidden: Result<BTreeSet<String>, Error> = match denied_topics {
        Some(denied) => {
            Ok(unlisted.into_iter().filter(|name| denied.contains(*name)).map(str::to_owned).collect())
        }
        None => client.hidden_topics(&unlisted).await,
    };
    match hidden {
        Ok(hidden) => {
            let code = ErrorCode::TOPIC_AUTHORIZATION_FAILED;
            let denied = |name: &String| {
                Failure::of(
                    name,
                    &Error::from_response(ApiKey::Metadata, Attempt::on_topic("find", name), code, None),
                )
            };
            let failures = hidden.iter().map(denied).collect();
            state.hidden_topics = hidden;
            failures
        }
        Err(error) => {
            state.content.topics = None;
            vec![Failure::of(Section::Topics.name(), &error)]
        }
    }
}

async fn topics(
    client: &Client,
    mut listed: Vec<cluster_view::Topic>,
    needs_configs: impl Fn(&str) -> bool,
    keys: Option<&[&str]>,
    failures: &mut Vec<Failure>,
) -> Result<BTreeMap<String, Topic>, Error> {
    listed.retain(|topic| !topic.is_internal);
    let listed = client.with_target_replicas(listed).await;
    let topic = |topic: &cluster_view::Topic| {
        let replicas =
            |partition: &cluster_view::Partition| partition.replicas.iter().map(|node| node.0).collect();
        (topic.name.clone(), Topic::assigned(topic.partitions.iter().map(replicas).collect()))
    };
    let mut topics: BTreeMap<String, Topic> = listed.iter().map(topic).collect_map();
    let targets: Vec<ConfigTarget> =
        topics.keys().filter(|name| needs_configs(name)).cloned().map(ConfigTarget::Topic).collect();
    let mut described =
        client.describe_all_configs(&targets, ConfigDetail { keys, ..ConfigDetail::default() }).await?;

    // These topics were deleted after the listing.
    for (target, _) in described.extract_if(.., |(_, configs)| configs.as_ref().is_err_and(is_unknown)) {
        topics.remove(&target.resource().1);
    }

    for (target, configs) in successes(described, failures) {
        let own = configs.into_iter().filter(|config| config.source == ConfigSource::Topic);
        if let Some(topic) = topics.get_mut(&target.resource().1) {
            topic.configs = Some(own.filter_map(|config| Some((config.name, config.value?))).collect_map());
        }
    }
    Ok(topics)
}

/// Returns the ACLs. One with a value that this version does not know makes the whole section unknown.
async fn acls(client: &Client) -> Result<BTreeSet<Acl>, Error> {
    let acls = client.list_acls(&AclFilter::default()).await?;
    let is_known = |acl: &&Acl| {
        ResourceType::KNOWN.contains(&acl.resource_type)
            && PatternType::KNOWN.contains(&acl.pattern)
            && AclOperation::KNOWN.contains(&acl.operation)
            && Permission::KNOWN.contains(&acl.permission)
    };
    match acls.iter().find(|acl| !is_known(acl)) {
        Some(acl) => Err(Error::Records {
            what: "read the ACLs".to_owned(),
            reason: format!("this version of kr does not know a value in '{acl}'"),
        }),
        None => Ok(acls.into_iter().collect()),
    }
}

async fn users(client: &Client) -> Result<BTreeMap<String, User>, Error> {
    let mut users = BTreeMap::new();
    for (name, credentials) in client.describe_users(None).await? {
        let credentials = credentials?.into_iter().filter_map(|credential| {
            Some((ScramMechanism::named(credential.mechanism.name())?, Some(credential.iterations)))
        });
        users.insert(name, User { credentials: credentials.collect_map(), password: None });
    }
    Ok(users)
}
