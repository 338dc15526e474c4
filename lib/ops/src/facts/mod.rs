//! Reads the [`Facts`] about a cluster once, for `kr doctor`, `kr pulse` and `kr explain`.

mod gaps;
mod group_list;
mod nodes;
mod second_look;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use kr_client::admin::{ClusterInfo, ConfigTarget, GroupListing, Listing, Reassignment, TopicPartition};
use kr_client::cluster_view::Topic;
use kr_client::{Client, Error, ErrorClass, Route};
use kr_collect::{GroupSurvey, NodeRequest, ThrottleWatch};
use kr_connect::Connect;
use kr_health::BlockingTransaction;
use kr_health::GroupSummary;
use kr_health::nodes::{NodeFacts, Settings};
use kr_health::{
    ConnectFacts, Data, Excused, Expectations, Fact, Facts, History, Missing, StandingThrottles,
};
use kr_kafka::profile::MetadataStore;
use kr_kafka::rules::Rule;
use kr_maps::CollectMap;
use kr_text::causes::with_causes;
use kr_wire::ids::{NodeId, Offset};
use tokio::time::timeout;

pub use self::gaps::Gaps;
use self::group_list::EarlyGroupList;
use self::nodes::NodeAnswers;
use crate::cluster::unconfirmed;
use crate::error::{Kind, OpsError};
use crate::report::Failure;
use crate::topic::health::led_by_answering;

/// Maximum time to wait for nodes that may be down.
const NODE_TIMEOUT: Duration = Duration::from_secs(3);

/// Data that each broker reports only for itself.
const OF_EACH_BROKER: &[Data] = &[
    Data::BrokerConfigs,
    Data::LogDirs,
    Data::Certificates,
    Data::Versions,
    Data::Groups,
    Data::Transactions,
];

/// Configs that a command needs.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Configs {
    /// All of them.
    All,
    /// Those that causes depend on.
    #[default]
    OfCauses,
    /// The same, but none of a topic whose full ISR is known to be enough. Those need no right then.
    OfSuspects,
}

/// Facts that a command needs. The brokers, the quorum and the metadata of all topics are always read.
#[derive(Clone, Debug, Default)]
pub struct Wanted {
    /// Kinds of data.
    pub data: BTreeSet<Data>,
    /// Configs of brokers and topics.
    pub configs: Configs,
    /// True to read the metadata log also with SASL and without a sign of a failure.
    pub always_reads_log: bool,
    /// Topics that the command is about; `None` for all.
    pub topics: Option<BTreeSet<String>>,
    /// Expectations for groups, and the data whose denial is no gap.
    pub expectations: Arc<Expectations>,
    /// Workers whose connectors are read.
    pub connect: Option<Connect>,
    /// Throttles that are not stale, although no reassignment needs them at the moment.
    pub intended_throttles: StandingThrottles,
}

impl Wanted {
    /// Returns what the causes in the cluster depend on, without the groups.
    pub fn causes() -> Self {
        use Data::*;
        Self {
            data: [
                Topics,
                TopicConfigs,
                BrokerConfigs,
                Replicas,
                LogDirs,
                DiskSpace,
                Certificates,
                Quorum,
                Reassignments,
                Transactions,
                Connectors,
            ]
            .into(),
            ..Self::default()
        }
    }

    /// Returns a value as a fact, which is a selection unless all its data is wanted for all topics.
    fn fact<T>(&self, data: &[Data], value: T) -> Fact<T> {
        let is_all = self.topics.is_none() && data.iter().all(|data| self.data.contains(data));
        if is_all { Fact::complete(value) } else { Fact::selection(value) }
    }
}

/// Facts with the reasons why some are missing.
#[derive(Debug)]
pub struct Reading {
    /// Facts that were read.
    pub facts: Facts,
    /// Data that could not be read.
    pub gaps: Gaps,
    /// Wanted data that is missing without being a gap.
    pub excused: Excused,
    /// Parts of the responses on which no cause depends.
    pub details: Details,
}

/// Data that only the figures of `kr pulse` need.
#[derive(Debug, Default)]
pub struct Details {
    /// Description of the cluster, unless the client is connected to controllers.
    pub cluster: Option<ClusterInfo>,
    /// Brokers that have answered, each with the last metadata offset that it has applied, if it tells.
    pub applied: BTreeMap<NodeId, Option<Offset>>,
    /// Groups that these brokers have listed.
    pub groups: Vec<GroupListing>,
}

impl Reading {
    /// Reads facts. Fails only if the list of brokers or topics is unavailable. Controllers report only the quorum.
    pub async fn of(client: &Client, wanted: &Wanted) -> Result<Self, OpsError> {
        let facts = Facts { standing_throttles: wanted.intended_throttles.clone(), ..Facts::unread() };
        let mut reading =
            Self { facts, gaps: Gaps::default(), excused: Excused::default(), details: Details::default() };
        if client.options().controllers {
            let data = [OF_EACH_BROKER, &[Data::Topics, Data::TopicConfigs, Data::Reassignments]].concat();
            reading
                .gaps
                .add(&data, Failure::new("INCOMPLETE", "brokers", "controllers report only the quorum"));
            reading.add_nodes(NodeAnswers::ask(client, BTreeSet::new()).await);
            reading.facts.nodes = node_details(client, wanted, &reading.facts, &mut reading.gaps).await;
        } else {
            let brokers = client.view().brokers().map(|broker| broker.id).collect();
            let timing = async {
                Ok(kr_collect::response_times(client, brokers, client.patience(NODE_TIMEOUT)).await)
            };
            let ((), times) =
                tokio::try_join!(Box::pin(reading.read_from_brokers(client, wanted)), Box::pin(timing))?;
            reading.facts.nodes.response_times = times;
        }
        reading.gaps.mark(&mut reading.facts);
        reading.find_missing_groups(&wanted.expectations);
        reading.excuse(wanted);
        Ok(reading)
    }

    /// Excuses the denied data if the user has rights only on its own topics, and returns true in that case.
    pub async fn limit_to_own_topics(&mut self, client: &Client) -> bool {
        let denied = &self.gaps.denied() & &BTreeSet::from(Data::DENIABLE);
        let hides_topics = denied.contains(&Data::Topics) || self.excused.denied.contains(&Data::Topics);
        if denied.is_empty() || !hides_topics || !client.sees_only_own_topics().await {
            return false;
        }
        self.excused.not_visible = self.gaps.excuse(&denied).denied;
        true
    }

    fn find_missing_groups(&mut self, expectations: &Expectations) {
        if let Some(groups) = self.facts.groups.if_complete() {
            self.facts.missing_groups =
                expectations.missing_groups(&self.facts, |id| groups.iter().any(|group| *group.id == *id));
        }
    }

    fn excuse(&mut self, wanted: &Wanted) {
        let mut excused = self.gaps.excuse(&wanted.expectations.denied);
        excused.not_offered.extend(&self.facts.nodes.not_offered);
        if self.facts.partitions().any(|(_, partition)| partition.hides_replicas()) {
            excused.not_offered.insert(Data::Replicas);
        }

        excused.not_offered.retain(|data| wanted.data.contains(data));
        excused.denied.retain(|data| wanted.data.contains(data));
        if let Some(why) = wanted.expectations.unchecked_limits(&excused.not_offered) {
            self.gaps.add(&[Data::GroupProgress], Failure::new("INCOMPLETE", "groups", why));
        }
        excused.unread_history = self.facts.unread_history();
        self.excused = excused;
    }

    /// Reads the nodes and topics, and then all `wanted` details at once. Details that cannot be read become gaps.
    async fn read_from_brokers(&mut self, client: &Client, wanted: &Wanted) -> Result<(), OpsError> {
        // A broker that is cut off from the controllers keeps reporting its last state.
        client.catch_up(&[]).await;
        // The brokers of the metadata are asked at once, and the client keeps the check of its rights. Each saves a round trip.
        let expected: BTreeSet<NodeId> = client.view().brokers().map(|broker| broker.id).collect();
        let early_groups = EarlyGroupList::start(client, wanted, &expected);
        let nodes = async { Ok(NodeAnswers::ask(client, expected).await) };
        let rights = async { Ok(client.hidden(Listing::Topics).await) };
        let (cluster, topics, mut nodes, _) =
            tokio::try_join!(client.describe_cluster(), client.list_topics(), nodes, rights)?;
        self.facts.brokers = Fact::complete(cluster.brokers.clone());
        self.details.cluster = Some(cluster);

        let in_service: BTreeSet<NodeId> = self.facts.in_service().map(|broker| broker.id).collect();
        if !nodes.are_of(&in_service) {
            nodes = NodeAnswers::ask(client, in_service).await;
        }
        self.add_nodes(nodes);
        self.facts.topics = Fact::complete(topics);

        self.gaps.note_hidden(client, Listing::Topics, Data::Topics).await;
        self.facts.profile = client.node_versions(Route::Any).await?.profile();
        if let Some(outdated) = unconfirmed::outdated(client)
            && self.facts.silent_quorum().is_none()
        {
            self.gaps.add(&[Data::Topics, Data::TopicConfigs], outdated);
        }

        // The concurrent reads cannot share `self.gaps`, so each has its own list.
        let mut gaps: [Gaps; 6] = Default::default();
        let [of_moves, of_nodes, of_configs, of_transactions, of_groups, of_connectors] = &mut gaps;
        let facts = &mut self.facts;
        (
            facts.under_way,
            facts.eligible,
            facts.nodes,
            facts.topic_configs,
            facts.transactions,
            (facts.groups, facts.unread_groups),
            facts.history,
            facts.connect,
        ) = tokio::join!(
            reassignments(client, facts, of_moves),
            eligible_replicas(client, &facts.topics),
            node_details(client, wanted, facts, of_nodes),
            topic_configs(client, wanted, facts, of_configs),
            transactions(client, wanted, facts, of_transactions),
            groups(client, wanted, facts, (early_groups, &mut self.details.groups), of_groups),
            history(client, wanted, facts),
            connectors(client, wanted, of_connectors),
        );
        gaps.into_iter().for_each(|gaps| self.gaps.merge(gaps));
        second_look::confirm_lag(client, &mut self.facts).await;
        // A leader that does not answer would delay the lookups.
        if self.facts.unreachable.is_empty() {
            let suspects = self.facts.history.config_changes.suspects(self.facts.now_ms);
            self.facts.nodes.writes_before_changes =
                Box::pin(kr_collect::writes_before_changes(client, &suspects)).await;
        }
        Ok(())
    }
}

/// Requests the reassignments, which only the controller knows.
async fn reassignments(
    client: &Client,
    facts: &Facts,
    gaps: &mut Gaps,
) -> Fact<BTreeMap<TopicPartition, Reassignment>> {
    if facts.silent_quorum().is_some() {
        return Fact::unread();
    }

    // With ZooKeeper, the request goes to one broker, which may be among those that do not answer.
    let may_be_silent = facts.profile.store == MetadataStore::ZooKeeper && !facts.unreachable.is_empty();
    let wait = if may_be_silent { client.patience(NODE_TIMEOUT) } else { Duration::MAX };
    let failure = match timeout(wait, client.list_reassignments(None)).await {
        Ok(Ok(under_way)) => return Fact::complete(under_way),
        Ok(Err(Error::Unsupported { .. })) => return Fact::missing(Missing::NotOffered),
        Ok(Err(error)) => Failure::of("reassignments", &error),
        Err(_) => silent("reassignments", &unconfirmed::no_controller_within(wait)),
    };
    Fact::missing(gaps.unavailable(Data::Reassignments, failure))
}

async fn history(client: &Client, wanted: &Wanted, facts: &Facts) -> Fact<History> {
    let Some(quorum) = facts.quorum.as_ref() else { return Fact::unread() };
    let history = kr_collect::history(client, quorum, &facts.topics, wanted.always_reads_log).await;

    // For other data, the history only tells a restart from a crash, so its absence is not worth a remark.
    let is_dispensable = !wanted.data.contains(&Data::Quorum);
    if is_dispensable && history.why_missing().is_some() { Fact::unread() } else { history }
}

async fn connectors(client: &Client, wanted: &Wanted, gaps: &mut Gaps) -> Fact<Arc<ConnectFacts>> {
    let Some(connect) = &wanted.connect else { return Fact::unread() };
    match kr_collect::connectors(connect, client).await {
        Ok(facts) => Fact::complete(facts.into()),
        Err(kr_collect::UnreadConnectors { error, are_workers_down }) => {
            let unavailable = gaps.unavailable(Data::Connectors, Failure::of_service("connectors", &error));
            Fact::missing(if are_workers_down { Missing::NoAnswer(error.to_string()) } else { unavailable })
        }
    }
}

async fn node_details(client: &Client, wanted: &Wanted, facts: &Facts, gaps: &mut Gaps) -> Fact<NodeFacts> {
    let mut request =
        NodeRequest { reads_all_configs: wanted.configs == Configs::All, ..NodeRequest::of(facts) };
    request.disks_of.retain(|_| wanted.data.contains(&Data::LogDirs));
    request.configs_of.retain(|_| wanted.data.contains(&Data::BrokerConfigs));
    if !wanted.data.contains(&Data::Certificates) || wanted.topics.is_some() {
        request.certificates_of.clear();
    }
    // Misrouted brokers are already among those that do not answer.
    request.identities_of.clear();

    if let Some(topics) = &wanted.topics {
        request.lagging_topics.retain(|topic| !topics.contains(topic));
        request.lagging_topics.extend(topics.iter().cloned());
    }
    let (mut nodes, errors) = request.send(client).await;
    for (data, target, error) in errors {
        gaps.add(&[data], Failure::of(target, &error));
    }

    // The measurement takes seconds, and a broker that does not answer would make it longer.
    let wants_moves = wanted.topics.is_none() && wanted.data.contains(&Data::Reassignments);
    if wants_moves && !nodes.log_dirs.is_empty() && !facts.is_quorum_lost() && facts.unreachable.is_empty() {
        match Box::pin(ThrottleWatch::measure(client, &nodes)).await {
            Ok(shortfall) => nodes.throttle_shortfall = shortfall,
            Err(error) => gaps.add(&[Data::Reassignments], Failure::of("throttled reassignments", &error)),
        }
    }
    wanted.fact(&[Data::LogDirs, Data::BrokerConfigs, Data::Certificates], nodes)
}

async fn topic_configs(
    client: &Client,
    wanted: &Wanted,
    facts: &Facts,
    gaps: &mut Gaps,
) -> Fact<BTreeMap<String, Settings>> {
    let skips_healthy = wanted.configs == Configs::OfSuspects && facts.profile.follows(Rule::CapsMinIsr);
    let is_needed = |topic: &&Topic| {
        wanted.topics.as_ref().map_or(!skips_healthy, |topics| topics.contains(&topic.name))
            || topic.partitions.iter().any(|partition| partition.isr.len() < partition.replicas.len())
    };
    let topics: Vec<_> =
        facts.topics.iter().filter(is_needed).map(|topic| ConfigTarget::Topic(topic.name.clone())).collect();
    let keys: Option<&[&str]> =
        if wanted.configs == Configs::All { None } else { Some(&["min.insync.replicas"]) };
    let (configs, errors) = kr_collect::configs(client, &topics, keys).await;
    for (target, error) in errors {
        gaps.add(&[Data::TopicConfigs], Failure::of(target, &error));
    }
    wanted.fact(&[Data::TopicConfigs], configs)
}

async fn transactions(
    client: &Client,
    wanted: &Wanted,
    facts: &Facts,
    gaps: &mut Gaps,
) -> Fact<Vec<BlockingTransaction>> {
    if !wanted.data.contains(&Data::Transactions) {
        return Fact::unread();
    }
    let mut partitions = led_by_answering(&facts.topics, |leader| facts.features.contains_key(&leader));
    partitions
        .retain(|partition| wanted.topics.as_ref().is_none_or(|topics| topics.contains(&*partition.topic)));
    let survey = kr_collect::blocking_transactions(client, partitions).await;
    for (target, error) in &survey.unread {
        gaps.add(&[Data::Transactions], Failure::of(target, error));
    }
    wanted.fact(&[Data::Transactions], survey.found)
}

/// Fills `listed`. Returns the summaries of these groups, and the ids of those that could not be read.
async fn groups(
    client: &Client,
    wanted: &Wanted,
    facts: &Facts,
    (early, listed): (EarlyGroupList, &mut Vec<GroupListing>),
    gaps: &mut Gaps,
) -> (Fact<Vec<Arc<GroupSummary>>>, Vec<Arc<str>>) {
    if !wanted.data.contains(&Data::GroupProgress) {
        return (Fact::unread(), Vec::new());
    }
    let failed;
    (*listed, failed) = early.finish(client, facts.features.keys().copied().collect()).await;
    gaps.note_hidden(client, Listing::Groups, Data::Groups).await;
    for (_, error) in failed {
        gaps.add(&[Data::Groups], Failure::of("groups", &error));
    }
    let names: Vec<String> = listed.iter().map(|group| group.id.clone()).collect();
    let unreachable = facts.unreachable.keys().copied().collect();
    let mut survey = GroupSurvey::new(client, &unreachable, &wanted.expectations);
    let summaries = survey.summarize(&names).await;
    let summaries =
        summaries.inspect_err(|error| gaps.add(&[Data::GroupProgress], Failure::of("groups", error)));
    for (group, error) in &survey.unread {
        gaps.add(&[Data::GroupProgress], Failure::of(format!("group {group}"), error));
    }
    // A broker that does not answer is a gap already.
    if facts.unreachable.is_empty() {
        for why in summaries.iter().flatten().filter_map(|group| group.unknown_lateness.as_ref()) {
            gaps.add(&[Data::GroupProgress], Failure::new("INCOMPLETE", "groups", why));
        }
    }

    let unread = survey.unread.into_iter().map(|(group, _)| group.into());
    (Fact::complete(summaries.into_iter().flatten().map(Arc::new).collect()), unread.collect())
}

/// Returns the failure for a node that did not answer in time.
fn silent(target: &str, message: &str) -> Failure {
    Failure { kind: Kind::Unreachable, ..Failure::new(ErrorClass::TimedOut.name(), target, message) }
}

/// Requests the eligible leader replicas of the topics with offline partitions. They do not exist before Kafka 4.0.
pub(crate) async fn eligible_replicas(
    client: &Client,
    topics: &[Topic],
) -> Fact<BTreeMap<TopicPartition, Vec<NodeId>>> {
    let lacks_leader = |topic: &&Topic| topic.partitions.iter().any(|p| p.leader.is_none());
    let names: Vec<&str> = topics.iter().filter(lacks_leader).map(|t| t.name.as_str()).collect();
    if names.is_empty() {
        return Fact::complete(BTreeMap::new());
    }

    let eligible = match client.eligible_replicas(&names).await {
        Ok(Some(eligible)) => eligible,
        Ok(None) => return Fact::missing(Missing::NotOffered),
        Err(error) => return Fact::missing(Missing::Unavailable(with_causes(&error))),
    };
    Fact::complete(
        eligible.into_iter().filter_map(|(partition, e)| Some((partition, e.eligible?))).collect_map(),
    )
}
