//! Reads the sender of any request, and the topics, partitions, groups and transactional ids that it names.
//!
//! `selection::Api` lists the kinds of resources that each API names here.

use std::sync::Arc;

use kr_metadata::image::Image;
use kr_wire::fetch::FetchRequest;
use kr_wire::ids::{TopicId, Uuid};
use kr_wire::message::{RequestKind, StrBytes};
use kr_wire::messages::ShareFetchRequest;
use kr_wire::topic_ref::TopicRef;

use super::body::Body;
use super::items::{Item, config_resource, coordinator_key, topic_ref};
use crate::broker::Broker;
use crate::broker::share::sessions::ShareMember;
use crate::env::Env;
use crate::event::{ConnId, Listener};
use crate::request::Context;
use crate::selection::{RequestInfo, Source, Subject};

/// Returns the API, sender and receiver of a request on a connection.
pub(super) fn request_info<'a>(env: &Env, conn: ConnId, ctx: &'a Context, body: &Body) -> RequestInfo<'a> {
    let software = match body.message() {
        Some(RequestKind::ApiVersions(request)) => {
            Some(request.client_software_name.as_str()).filter(|name| !name.is_empty())
        }
        _ => env.conns.get(conn).and_then(|state| state.software_name()),
    };
    RequestInfo {
        node: env.config.node_id.0,
        api_key: ctx.api_key,
        client_id: &ctx.client_id,
        user: ctx.principal.name(),
        source: if ctx.is_node() { Source::Node } else { Source::of(&ctx.client_id, software) },
    }
}

/// Returns the subjects of a request, at least one. Those of a fetch include the partitions in its session, so the
/// handler must not have seen the request yet.
pub(super) fn subjects(image: &Image, broker: Option<&Broker>, ctx: &Context, body: &Body) -> Vec<Subject> {
    let broker = broker.filter(|_| ctx.listener == Listener::Broker);
    let mut reader = SubjectReader { image, broker, owner: Subject::default(), subjects: Vec::new() };
    match body {
        Body::Produce(request) => {
            reader.owner.transactional_id.clone_from(&request.transactional_id);
            for topic in &request.topics {
                reader.topic(topic.topic.clone(), topic.partitions.iter().map(|p| p.index.0));
            }
        }
        Body::Fetch(request) => reader.fetch(request),
        Body::Message(request) => {
            reader.owner.group = group_id(request).cloned();
            reader.owner.transactional_id = transactional_id(request).cloned();
            reader.partitions(request);
            reader.entries(request);
            reader.nested(request);
        }
    }
    if reader.subjects.is_empty() { vec![reader.owner] } else { reader.subjects }
}

/// Returns the group of a request that has a single one.
pub(super) fn group_id(request: &RequestKind) -> Option<&StrBytes> {
    macro_rules! group_id {
        ($($api:ident)*; as text: $($state:ident)*) => {
            match request {
                $(RequestKind::$api(r) => Some(&r.group_id.0),)*
                $(RequestKind::$state(r) => Some(&r.group_id),)*
                RequestKind::OffsetFetch(r) if r.groups.is_empty() => Some(&r.group_id.0),
                RequestKind::ShareFetch(r) => r.group_id.as_ref().map(|id| &id.0),
                RequestKind::ShareAcknowledge(r) => r.group_id.as_ref().map(|id| &id.0),
                _ => None,
            }
        };
    }
    group_id! {
        AddOffsetsToTxn AlterShareGroupOffsets ConsumerGroupHeartbeat DeleteShareGroupOffsets Heartbeat JoinGroup
        LeaveGroup OffsetCommit OffsetDelete ShareGroupHeartbeat StreamsGroupHeartbeat SyncGroup TxnOffsetCommit;
        as text: DeleteShareGroupState InitializeShareGroupState ReadShareGroupState ReadShareGroupStateSummary
        WriteShareGroupState
    }
}

/// Returns the transactional id of a request that has a single one.
pub(super) fn transactional_id(request: &RequestKind) -> Option<&StrBytes> {
    match request {
        RequestKind::AddOffsetsToTxn(r) => Some(&r.transactional_id.0),
        RequestKind::AddPartitionsToTxn(r) if r.transactions.is_empty() => {
            Some(&r.v3_and_below_transactional_id.0)
        }
        RequestKind::EndTxn(r) => Some(&r.transactional_id.0),
        RequestKind::InitProducerId(r) => r.transactional_id.as_ref().map(|id| &id.0),
        RequestKind::TxnOffsetCommit(r) => Some(&r.transactional_id.0),
        _ => None,
    }
}

struct SubjectReader<'a> {
    image: &'a Image,
    broker: Option<&'a Broker>,
    /// Group and transactional id that the next subjects belong to.
    owner: Subject,
    subjects: Vec<Subject>,
}

impl SubjectReader<'_> {
    /// Adds the partitions of a topic, or the topic itself if there are none.
    fn topic(&mut self, topic: TopicRef, partitions: impl IntoIterator<Item = i32>) {
        let topic_name = match &topic {
            TopicRef::Name(name) => Some(Arc::from(name.as_str())),
            TopicRef::Id(id) => self.image.topic(*id).map(|topic| Arc::clone(&topic.name)),
        };
        let subject = Subject { topic: Some(topic), topic_name, ..self.owner.clone() };
        let before = self.subjects.len();
        let partitions = partitions.into_iter();
        self.subjects.extend(partitions.map(|index| Subject { partition: Some(index), ..subject.clone() }));
        if self.subjects.len() == before {
            self.subjects.push(subject);
        }
    }

    fn item(&mut self, item: Item<'_>) {
        let text = |id: &str| Some(StrBytes::from_string(id.to_owned()));
        match item {
            Item::Topic(topic) => self.topic(topic, []),
            Item::Group(id) => self.subjects.push(Subject { group: text(id), ..Subject::default() }),
            Item::TransactionalId(id) => {
                self.subjects.push(Subject { transactional_id: text(id), ..Subject::default() });
            }
            Item::Cluster | Item::Other => self.subjects.push(Subject::default()),
        }
    }

    /// Reads the requests with one list of topics, each with a list of partitions.
    fn partitions(&mut self, request: &RequestKind) {
        macro_rules! lists {
            ($($api:ident($r:ident): $t:ident in $topics:expr => $topic:expr, $list:ident $(.$index:ident)?;)*) => {
                match request {
                    $(RequestKind::$api($r) => for $t in $topics {
                        self.topic($topic, $t.$list.iter().map(|p| (*p)$(.$index)?));
                    })*
                    _ => {}
                }
            };
        }
        lists! {
            AddPartitionsToTxn(r): t in &r.v3_and_below_topics => named(&t.name), partitions;
            AlterPartition(r): t in &r.topics => by_id(t.topic_id), partitions.partition_index;
            AlterPartitionReassignments(r): t in &r.topics => named(&t.name), partitions.partition_index;
            AlterReplicaLogDirs(r): t in r.dirs.iter().flat_map(|dir| &dir.topics) => named(&t.name), partitions;
            AlterShareGroupOffsets(r): t in &r.topics => named(&t.topic_name), partitions.partition_index;
            DeleteRecords(r): t in &r.topics => named(&t.name), partitions.partition_index;
            DeleteShareGroupState(r): t in &r.topics => by_id(t.topic_id), partitions.partition;
            DescribeLogDirs(r): t in r.topics.iter().flatten() => named(&t.topic), partitions;
            DescribeProducers(r): t in &r.topics => named(&t.name), partition_indexes;
            ElectLeaders(r): t in r.topic_partitions.iter().flatten() => named(&t.topic), partitions;
            InitializeShareGroupState(r): t in &r.topics => by_id(t.topic_id), partitions.partition;
            ListOffsets(r): t in &r.topics => named(&t.name), partitions.partition_index;
            ListPartitionReassignments(r): t in r.topics.iter().flatten() => named(&t.name), partition_indexes;
            OffsetCommit(r): t in &r.topics => topic_ref(&t.name, t.topic_id), partitions.partition_index;
            OffsetDelete(r): t in &r.topics => named(&t.name), partitions.partition_index;
            OffsetFetch(r): t in r.topics.iter().flatten() => named(&t.name), partition_indexes;
            OffsetForLeaderEpoch(r): t in &r.topics => named(&t.topic), partitions.partition;
            ReadShareGroupState(r): t in &r.topics => by_id(t.topic_id), partitions.partition;
            ReadShareGroupStateSummary(r): t in &r.topics => by_id(t.topic_id), partitions.partition;
            ShareAcknowledge(r): t in &r.topics => by_id(t.topic_id), partitions.partition_index;
            ShareFetch(r): t in &r.topics => by_id(t.topic_id), partitions.partition_index;
            TxnOffsetCommit(r): t in &r.topics => topic_ref(&t.name, t.topic_id), partitions.partition_index;
            WriteShareGroupState(r): t in &r.topics => by_id(t.topic_id), partitions.partition;
            WriteTxnMarkers(r): t in r.markers.iter().flat_map(|m| &m.topics) => named(&t.name), partition_indexes;
        }
    }

    /// Reads the requests with a list of topics, groups or transactional ids.
    fn entries(&mut self, request: &RequestKind) {
        macro_rules! lists {
            ($($api:ident($r:ident): $entry:ident in $entries:expr => $item:expr;)*) => {
                match request {
                    $(RequestKind::$api($r) => for $entry in $entries { self.item($item); })*
                    _ => {}
                }
            };
        }
        lists! {
            AlterConfigs(r): e in &r.resources => config_resource(e.resource_type, &e.resource_name);
            ConsumerGroupDescribe(r): id in &r.group_ids => Item::Group(id);
            CreatePartitions(r): t in &r.topics => Item::Topic(named(&t.name));
            CreateTopics(r): t in &r.topics => Item::Topic(named(&t.name));
            DeleteGroups(r): id in &r.groups_names => Item::Group(id);
            DeleteShareGroupOffsets(r): t in &r.topics => Item::Topic(named(&t.topic_name));
            DeleteTopics(r): name in &r.topic_names => Item::Topic(named(name));
            DescribeConfigs(r): e in &r.resources => config_resource(e.resource_type, &e.resource_name);
            DescribeGroups(r): id in &r.groups => Item::Group(id);
            DescribeTopicPartitions(r): t in &r.topics => Item::Topic(named(&t.name));
            DescribeTransactions(r): id in &r.transactional_ids => Item::TransactionalId(id);
            FindCoordinator(r): key in &r.coordinator_keys => coordinator_key(r.key_type, key);
            IncrementalAlterConfigs(r): e in &r.resources => config_resource(e.resource_type, &e.resource_name);
            ShareGroupDescribe(r): id in &r.group_ids => Item::Group(id);
            StreamsGroupDescribe(r): id in &r.group_ids => Item::Group(id);
        }
    }

    /// Reads the lists that are nested in others or exist only in some versions, and share sessions.
    fn nested(&mut self, request: &RequestKind) {
        macro_rules! groups {
            ($request:ident: $t:ident => $topic:expr, $list:ident) => {
                for group in &$request.groups {
                    self.owner.group = Some(group.group_id.0.clone());
                    if group.topics.as_ref().is_none_or(Vec::is_empty) {
                        self.subjects.push(self.owner.clone());
                    }
                    for $t in group.topics.iter().flatten() {
                        self.topic($topic, $t.$list.iter().copied());
                    }
                }
            };
        }
        match request {
            RequestKind::AddPartitionsToTxn(r) => {
                for transaction in &r.transactions {
                    self.owner.transactional_id = Some(transaction.transactional_id.0.clone());
                    for topic in &transaction.topics {
                        self.topic(named(&topic.name), topic.partitions.iter().copied());
                    }
                }
            }
            RequestKind::DeleteTopics(r) => {
                for topic in &r.topics {
                    self.topic(topic_ref(&topic.name.clone().unwrap_or_default(), topic.topic_id), []);
                }
            }
            RequestKind::DescribeShareGroupOffsets(r) => groups!(r: t => named(&t.topic_name), partitions),
            RequestKind::FindCoordinator(r) if r.coordinator_keys.is_empty() => {
                self.item(coordinator_key(r.key_type, &r.key));
            }
            RequestKind::Metadata(r) => {
                for topic in r.topics.iter().flatten() {
                    self.topic(topic_ref(&topic.name.clone().unwrap_or_default(), topic.topic_id), []);
                }
            }
            RequestKind::OffsetFetch(r) => groups!(r: t => topic_ref(&t.name, t.topic_id), partition_indexes),
            RequestKind::ShareFetch(r) => self.share_session(r),
            _ => {}
        }
    }

    fn fetch(&mut self, request: &FetchRequest) {
        for topic in &request.topics {
            self.topic(topic.topic.clone(), topic.partitions.iter().map(|p| p.index.0));
        }
        let Some(broker) = self.broker else { return };
        for (topic, partition) in broker.replicas.fetch_sessions.implied_partitions(request) {
            self.topic(topic, [partition.0]);
        }
    }

    /// Adds the partitions that a ShareFetch fetches without naming them.
    fn share_session(&mut self, request: &ShareFetchRequest) {
        let (Some(broker), Some(group), Some(member)) = (self.broker, &request.group_id, &request.member_id)
        else {
            return;
        };
        if request.share_session_epoch <= 0 || request.is_renew_ack {
            return;
        }
        let member = ShareMember { group: Arc::from(group.as_str()), member: Arc::from(member.as_str()) };
        for key in broker.shares.sessions.partitions(&member) {
            let (id, index) = (key.topic.0, key.partition.0);
            let mut named = request.topics.iter().filter(|t| t.topic_id == id).flat_map(|t| &t.partitions);
            let mut forgotten = request.forgotten_topics_data.iter().filter(|t| t.topic_id == id);
            if !named.any(|p| p.partition_index == index) && !forgotten.any(|t| t.partitions.contains(&index))
            {
                self.topic(by_id(id), [index]);
            }
        }
    }
}

fn named(name: &StrBytes) -> TopicRef {
    TopicRef::Name(name.clone())
}

fn by_id(id: Uuid) -> TopicRef {
    TopicRef::Id(TopicId(id))
}
