//! Topics: list, describe, create, delete.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use kafka_protocol::messages::create_partitions_request::{
    CreatePartitionsAssignment, CreatePartitionsTopic,
};
use kafka_protocol::messages::create_topics_request::{
    CreatableReplicaAssignment, CreatableTopic, CreatableTopicConfig,
};
use kafka_protocol::messages::delete_topics_request::DeleteTopicState;
use kafka_protocol::messages::metadata_request::MetadataRequestTopic;
use kafka_protocol::messages::{
    BrokerId, CreatePartitionsRequest, CreateTopicsRequest, DeleteTopicsRequest, MetadataRequest, TopicName,
};
use kr_maps::CollectMap;
use kr_wire::api::ApiKey;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::{NodeId, PartitionId, TopicId};
use kr_wire::messages::create_topics_response::CreatableTopicResult;
use kr_wire::messages::delete_topics_response::DeletableTopicResult;
use tokio::time::Instant;

use super::name_scope::NameScope;
use super::target_replicas::Reassignments;
use super::{Listing, check_code, wire_text};
use crate::attempt::Attempt;
use crate::cluster_view::Topic;
use crate::error::Error;
use crate::metadata_request::Topics;
use crate::pool::ConnectionUse;
use crate::retry::{self, RetryDecision, StaleCache};
use crate::routing::{RetryLoop, Route};
use crate::{BoxFuture, Client};

/// Maximum number of metadata records that a controller writes for one request.
const RECORDS_PER_REQUEST: usize = 10_000;

/// Maximum number of topics in a request that changes them.
const TOPICS_PER_REQUEST: usize = 1_000;

/// Assumed number of partitions of a topic that leaves it to the cluster.
const ASSUMED_PARTITIONS: usize = 50;

/// Maximum time to wait for the name of a deleted topic. It takes longer only while one of its brokers is down.
const DELETED_WITHIN: Duration = Duration::from_secs(10);
/// Pause between two attempts to take such a name.
const DELETION_POLL: Duration = Duration::from_millis(200);

/// A topic to create.
#[derive(Clone, Debug, Default)]
pub struct NewTopic {
    /// Its name.
    pub name: String,
    /// Number of partitions; the default of the cluster if absent (Kafka 2.4 and newer).
    pub partitions: Option<i32>,
    /// Number of replicas per partition; the default of the cluster if absent.
    pub replication_factor: Option<i16>,
    /// Replicas of each partition, starting with partition 0. Replaces the two fields above.
    pub assignments: Vec<Vec<NodeId>>,
    /// Configs by name.
    pub configs: BTreeMap<String, String>,
}

impl NewTopic {
    /// Returns true if a topic has the partitions and replicas of this definition.
    pub fn has_layout_of(&self, topic: &Topic) -> bool {
        let mut replicas = topic.partitions.iter().map(|partition| &partition.replicas);
        if !self.assignments.is_empty() {
            return replicas.eq(&self.assignments);
        }

        let has_count =
            self.partitions.is_none_or(|count| usize::try_from(count) == Ok(topic.partitions.len()));
        let has_factor = |factor| replicas.all(|replicas| usize::try_from(factor) == Ok(replicas.len()));
        has_count && self.replication_factor.is_none_or(has_factor)
    }

    /// Returns the number of metadata records that create the topic.
    fn records(&self) -> usize {
        let partitions = match self.partitions.and_then(|count| usize::try_from(count).ok()) {
            _ if !self.assignments.is_empty() => self.assignments.len(),
            count => count.unwrap_or(ASSUMED_PARTITIONS),
        };
        1 + partitions + self.configs.len()
    }
}

/// Topic that was created, or would be created with `validate_only`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CreatedTopic {
    /// Id; `None` with `validate_only` or on old clusters.
    pub id: Option<TopicId>,
    /// Number of partitions; `None` before Kafka 2.4.
    pub partitions: Option<i32>,
    /// Number of replicas per partition; `None` before Kafka 2.4.
    pub replication_factor: Option<i16>,
    /// Values of all configs, with the defaults. Empty before Kafka 2.4, and if the user may not describe them.
    pub configs: BTreeMap<String, String>,
}

/// Partitions to add to a topic.
#[derive(Clone, Debug, Default)]
pub struct NewPartitions {
    /// Name of the topic.
    pub name: String,
    /// Total number of partitions after the change.
    pub count: i32,
    /// Replicas of each new partition, with the preferred leader first. If empty, the cluster selects them.
    pub assignments: Vec<Vec<NodeId>>,
}

impl NewPartitions {
    /// Returns the reason if the new partitions would or could get the temporary replica count of a reassignment.
    fn why_too_many_replicas(&self, topic: &Topic, reassignments: &Reassignments) -> Option<String> {
        let first = topic.partition(PartitionId(0))?;
        let moving = reassignments.of(&topic.name, first.id);
        let listed = moving.map_or(first.replicas.len(), |moving| moving.replicas.len());
        if self.assignments.first().is_some_and(|replicas| replicas.len() == listed) {
            return None;
        }

        // A partition with that many replicas in sync shows that the number is the usual one.
        let is_usual = topic.partitions.iter().any(|partition| partition.isr.len() == listed);
        if reassignments.is_reassigning(&topic.name, first).is_none() && !is_usual {
            return Some(format!(
                "cannot check if the {listed} replicas of partition 0 are temporary; wait until they are in sync, or assign the new replicas"
            ));
        }

        let target = moving?.target().len();
        (listed != target).then(|| {
            format!("partition 0 is being reassigned, so new partitions would get {listed} replicas instead of {target}")
        })
    }

    fn to_wire(&self) -> CreatePartitionsTopic {
        let assignment = |nodes: &Vec<NodeId>| {
            let ids = nodes.iter().map(|node| BrokerId(node.0)).collect();
            CreatePartitionsAssignment::default().with_broker_ids(ids)
        };
        let assignments: Vec<_> = self.assignments.iter().map(assignment).collect();
        CreatePartitionsTopic::default()
            .with_name(TopicName(wire_text(&self.name)))
            .with_count(self.count)
            .with_assignments((!assignments.is_empty()).then_some(assignments))
    }
}

/// Result of each topic, in the given order.
pub type TopicResult<T> = Vec<(String, Result<T, Error>)>;

impl Client {
    /// Describes a topic; `None` if it does not exist.
    ///
    /// # Errors
    /// The request fails, or the topic may not be described.
    pub async fn find_topic(&self, name: &str) -> Result<Option<Topic>, Error> {
        match self.describe_topics(&[name]).await?.pop() {
            Some((_, Ok(topic))) => Ok(Some(topic)),
            Some((_, Err(error))) if error.code() != Some(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION) => {
                Err(error)
            }
            _ => Ok(None),
        }
    }

    /// Returns all topics, ascending by name, including internal ones. Records whether some may be hidden.
    pub async fn list_topics(&self) -> Result<Vec<Topic>, Error> {
        let rights = async { Ok(self.hidden(Listing::Topics).await) };
        Ok(tokio::try_join!(biased; self.visible_topics(), rights)?.0)
    }

    /// Like [`Client::list_topics`], but only records whether topics within these scopes may be hidden.
    pub async fn list_topics_for(&self, scopes: &[NameScope]) -> Result<Vec<Topic>, Error> {
        let rights = async { Ok(self.hidden_within(Listing::Topics, scopes).await) };
        Ok(tokio::try_join!(biased; self.visible_topics(), rights)?.0)
    }

    /// Like [`Client::list_topics`], but shares the topics with the cached metadata instead of copying them.
    pub async fn list_shared_topics(&self) -> Result<Vec<Arc<Topic>>, Error> {
        let topics =
            async { self.refresh_with_retries(Topics::All).await.map(|_| self.view().shared_topics()) };
        let rights = async { Ok(self.hidden(Listing::Topics).await) };
        Ok(tokio::try_join!(biased; topics, rights)?.0)
    }

    /// Like [`Client::list_topics`], for callers that draw no conclusion from a missing topic.
    pub async fn visible_topics(&self) -> Result<Vec<Topic>, Error> {
        self.refresh_with_retries(Topics::All).await?;
        Ok(self.view().topics().cloned().collect())
    }

    /// Returns the visible topics with these names, and the names that this user may not describe. Unlike
    /// [`Client::describe_topics`], it does not wait for unknown topics.
    pub async fn visible_topics_among(
        &self,
        names: &[&str],
    ) -> Result<(Vec<Topic>, BTreeSet<String>), Error> {
        let failed = self.refresh_with_retries(Topics::Named(names)).await?;
        let denied = failed.into_iter().filter(|(_, code)| *code == ErrorCode::TOPIC_AUTHORIZATION_FAILED);
        let visible = names.iter().filter_map(|name| self.view().topic(name).cloned()).collect();
        Ok((visible, denied.map(|(name, _)| name).collect()))
    }

    async fn refresh_with_retries(&self, topics: Topics<'_>) -> Result<Vec<(String, ErrorCode)>, Error> {
        let mut tries = RetryLoop::new(self, "list topics");
        loop {
            match self.refresh(topics, tries.wait()).await {
                Ok(failed) => return Ok(failed),
                Err(error) => tries.again(error, Route::Any).await?,
            }
        }
    }

    /// Returns the current state of topics.
    ///
    /// An unknown topic is requested a few more times, because brokers learn about new topics with a delay.
    pub fn describe_topics<'a>(
        &'a self,
        names: &'a [&'a str],
    ) -> BoxFuture<'a, Result<TopicResult<Topic>, Error>> {
        Box::pin(async move {
            let mut tries = RetryLoop::new(self, "describe topics");
            let mut attempt = 0;
            loop {
                let failed = match self.refresh(Topics::Named(names), tries.wait()).await {
                    Ok(failed) => failed.into_iter().collect_map(),
                    Err(error) => {
                        tries.again(error, Route::Any).await?;
                        continue;
                    }
                };

                let described = |name: &&str| {
                    let known = self.view().topic(name).cloned();
                    let code = failed.get(*name).copied().unwrap_or(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);
                    let result = known.ok_or_else(|| {
                        Error::from_response(ApiKey::Metadata, Attempt::on_topic("find", name), code, None)
                    });
                    ((*name).to_owned(), result)
                };
                let results: TopicResult<Topic> = names.iter().map(described).collect();

                let unknown = ErrorCode::UNKNOWN_TOPIC_OR_PARTITION;
                let mut errors = results.iter().filter_map(|(_, result)| result.as_ref().err());
                let has_unknown_topic = errors.any(|error| error.code() == Some(unknown));
                if !has_unknown_topic || retry::after_code(unknown, attempt) == RetryDecision::GiveUp {
                    return Ok(results);
                }
                tokio::time::sleep(retry::pause(self.options(), attempt, rand::random())).await;
                attempt += 1;
            }
        })
    }

    /// Sends the creation of topics, or only its validation.
    ///
    /// Temporary errors are retried until the deadline. With ZooKeeper, the name of a deleted topic stays taken for a while.
    /// This waits for such a name, so that TOPIC_ALREADY_EXISTS always means a topic that can be used.
    pub(super) async fn send_creation(
        &self,
        topics: &[NewTopic],
        validate_only: bool,
    ) -> Result<TopicResult<CreatedTopic>, Error> {
        let mut results = self.request_creation(topics, validate_only).await?;
        let give_up = Instant::now() + self.patience(DELETED_WITHIN);

        let mut taken = self.taken_but_unlisted(&results).await;
        while !taken.is_empty() && Instant::now() < give_up {
            tokio::time::sleep(DELETION_POLL).await;
            let waiting: Vec<NewTopic> =
                topics.iter().filter(|topic| taken.contains(&topic.name)).cloned().collect();
            let retried = match self.request_creation(&waiting, validate_only).await {
                Ok(retried) => retried,
                Err(error) => failed_together("create topics", Vec::from_iter(taken), &error),
            };
            taken = self.taken_but_unlisted(&retried).await;
            replace_results(&mut results, retried);
        }

        replace_results(
            &mut results,
            taken.into_iter().map(|topic| (topic.clone(), Err(Error::TakenButUnlisted { topic }))).collect(),
        );
        Ok(results)
    }

    /// Returns the names that are taken although the metadata has no such topic.
    async fn taken_but_unlisted(&self, results: &TopicResult<CreatedTopic>) -> BTreeSet<String> {
        let is_taken = |error: &Error| error.code() == Some(ErrorCode::TOPIC_ALREADY_EXISTS);
        let taken = results.iter().filter(|(_, result)| result.as_ref().is_err_and(is_taken));
        let names: Vec<&str> = taken.map(|(name, _)| name.as_str()).collect();
        if names.is_empty() {
            return BTreeSet::new();
        }

        let failed =
            self.refresh(Topics::Named(&names), self.options().request_timeout).await.unwrap_or_default();
        failed
            .into_iter()
            .filter(|(_, code)| *code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION)
            .map(|(name, _)| name)
            .collect()
    }

    /// Sends the CreateTopics requests, with retries. Also records if the user may not describe the configs of a new topic.
    async fn request_creation(
        &self,
        topics: &[NewTopic],
        validate_only: bool,
    ) -> Result<TopicResult<CreatedTopic>, Error> {
        let what = if validate_only { "try to create topics" } else { "create topics" };
        let timeout_ms = i32::try_from(self.options().request_timeout.as_millis()).unwrap_or(i32::MAX);
        let by_name: BTreeMap<&String, &NewTopic> =
            topics.iter().map(|topic| (&topic.name, topic)).collect_map();
        let max_records_per_topic = topics.iter().map(NewTopic::records).max().unwrap_or(1);

        self.change_topics(
            what,
            topics.iter().map(|topic| topic.name.clone()).collect(),
            max_records_per_topic,
            async |names, wait| {
                let wanted = names.iter().filter_map(|name| by_name.get(name).copied());
                let wanted: Vec<CreatableTopic> = wanted.map(creatable).collect();
                let build = |_| {
                    CreateTopicsRequest::default()
                        .with_topics(wanted.clone())
                        .with_timeout_ms(timeout_ms)
                        .with_validate_only(validate_only)
                };
                let answer = self.once(Route::Controller, ConnectionUse::Control, wait, build).await?;

                let version = answer.version;
                let results = answer.response.topics.into_iter().map(|result| {
                    let name = result.name.as_str().to_owned();
                    // Without the right to describe configs, the response also lacks these counts.
                    let describing = Attempt::on_topic("describe the configs of", &name);
                    let described =
                        check_code(ApiKey::DescribeConfigs, describing, result.topic_config_error_code, None);
                    self.note_denials("partition and replica counts", [&described]);

                    let what = Attempt::on_topic("create", &name);
                    let checked = check_code(
                        ApiKey::CreateTopics,
                        what,
                        result.error_code,
                        result.error_message.as_ref(),
                    );
                    (name, checked.map(|()| created(&result, version)))
                });
                Ok(results.collect())
            },
        )
        .await
    }

    /// Adds partitions to topics, or only checks the request if `validate_only` is true. A topic fails while a reassignment
    /// would give the new partitions too many replicas.
    pub async fn add_partitions(
        &self,
        topics: &[NewPartitions],
        validate_only: bool,
    ) -> Result<TopicResult<()>, Error> {
        let timeout_ms = i32::try_from(self.options().request_timeout.as_millis()).unwrap_or(i32::MAX);
        let refused = self.refuse_temporary_replicas(topics).await?;
        if validate_only && !self.can_validate().await? {
            return Ok(refused);
        }
        let is_sent = |name: &String| refused.iter().all(|(refused, _)| refused != name);
        let names = topics.iter().map(|topic| topic.name.clone()).filter(is_sent).collect();
        let sent = self.change_topics("add partitions", names, RECORDS_PER_REQUEST, async |names, wait| {
            let wanted = topics.iter().filter(|topic| names.contains(&topic.name));
            let wanted: Vec<CreatePartitionsTopic> = wanted.map(NewPartitions::to_wire).collect();
            let build = |_| {
                CreatePartitionsRequest::default()
                    .with_topics(wanted.clone())
                    .with_timeout_ms(timeout_ms)
                    .with_validate_only(validate_only)
            };
            let answer = self.once(Route::Controller, ConnectionUse::Control, wait, build).await?;
            let results = answer.response.results.into_iter().map(|result| {
                let name = result.name.as_str().to_owned();
                let what = Attempt::on_topic("add partitions to", &name);
                (
                    name,
                    check_code(
                        ApiKey::CreatePartitions,
                        what,
                        result.error_code,
                        result.error_message.as_ref(),
                    ),
                )
            });
            Ok(results.collect())
        });
        Ok(sent.await?.into_iter().chain(refused).collect())
    }

    /// Returns an error for each topic whose first partition is about to lose replicas. A KRaft controller gives new
    /// partitions as many replicas as that one lists, and accepts no other number in an assignment.
    async fn refuse_temporary_replicas(&self, wanted: &[NewPartitions]) -> Result<TopicResult<()>, Error> {
        let mut refused = Vec::new();
        // Controllers do not describe topics.
        if self.options().controllers {
            return Ok(refused);
        }

        let names: Vec<&str> = wanted.iter().map(|topic| topic.name.as_str()).collect();
        let mut topics = BTreeMap::new();
        for (name, topic) in self.describe_topics(&names).await? {
            match topic {
                Ok(topic) => drop(topics.insert(name, topic)),
                Err(error) if error.required_right().is_some() => refused.push((name, Err(error))),
                // The controller may know a topic that this broker does not.
                Err(_) => {}
            }
        }
        let reassignments = self.reassignments_of(topics.values()).await;

        for new in wanted {
            if let Some(topic) = topics.get(&new.name)
                && let Some(reason) = new.why_too_many_replicas(topic, &reassignments)
            {
                let what = Attempt::on_topic("add partitions to", &new.name);
                let error = Error::broker(what, ErrorCode::REASSIGNMENT_IN_PROGRESS, Some(&reason));
                refused.push((new.name.clone(), Err(error)));
            }
        }
        Ok(refused)
    }

    /// Returns the names of topics with these ids (KIP-516; Kafka 3.1 and newer).
    ///
    /// Fails with [`Error::Unsupported`] if the cluster cannot look up ids.
    pub async fn topic_names(&self, ids: &[TopicId]) -> Result<Vec<(TopicId, Result<String, Error>)>, Error> {
        let what = "find topics by id";
        self.require::<MetadataRequest>(12).await?;
        let topic = |id: &TopicId| MetadataRequestTopic::default().with_name(None).with_topic_id(id.0);
        let topics: Vec<MetadataRequestTopic> = ids.iter().map(topic).collect();
        let build = |_| {
            MetadataRequest::default().with_topics(Some(topics.clone())).with_allow_auto_topic_creation(false)
        };
        let answer = self.ask(Route::Any, what, build).await?;
        let found = answer.response.topics;
        let result = |id: &TopicId| {
            let what = format!("find a topic with id {id}");
            let known = found.iter().find(|topic| topic.topic_id == id.0);
            let code = known.map_or(ErrorCode::UNKNOWN_TOPIC_ID.0, |topic| topic.error_code);
            let name = known.and_then(|topic| topic.name.as_ref()).map(|name| name.as_str().to_owned());
            let missing = || Error::broker(what.clone(), ErrorCode::UNKNOWN_TOPIC_ID, None);
            (
                *id,
                check_code(ApiKey::Metadata, what.clone(), code, None)
                    .and_then(|()| name.ok_or_else(missing)),
            )
        };
        Ok(ids.iter().map(result).collect())
    }

    /// Deletes topics. One with an id is deleted by that id if the broker can do so (Kafka 2.8), which spares a later topic
    /// with its name.
    pub async fn delete_topics(&self, topics: &[(&str, Option<TopicId>)]) -> Result<TopicResult<()>, Error> {
        let timeout_ms = i32::try_from(self.options().request_timeout.as_millis()).unwrap_or(i32::MAX);
        let ids = topics.iter().filter_map(|(name, id)| Some((*name, (*id)?))).collect_map();
        let names_by_id = ids.iter().map(|(name, id)| (*id, *name)).collect_map();
        let entry = |name: &String| match ids.get(name.as_str()) {
            Some(id) => DeleteTopicState::default().with_name(None).with_topic_id(id.0),
            None => DeleteTopicState::default().with_name(Some(TopicName(wire_text(name)))),
        };

        let all = topics.iter().map(|(name, _)| (*name).to_owned()).collect();
        self.change_topics("delete topics", all, 1, async |names, wait| {
            let build = |version| {
                let request = DeleteTopicsRequest::default().with_timeout_ms(timeout_ms);
                match version {
                    0..6 => request
                        .with_topic_names(names.iter().map(|name| TopicName(wire_text(name))).collect()),
                    _ => request.with_topics(names.iter().map(entry).collect()),
                }
            };
            let answer = self.once(Route::Controller, ConnectionUse::Control, wait, build).await?;
            let results = answer.response.responses.iter().filter_map(|result| {
                let by_id = names_by_id.get(&TopicId(result.topic_id)).copied();
                let name = by_id.or(result.name.as_ref().map(|name| name.as_str()))?;
                Some((name.to_owned(), check_deletion(name, result)))
            });
            Ok(results.collect())
        })
        .await
    }

    /// Changes topics in requests that a controller accepts, if a topic needs up to `records` metadata records.
    async fn change_topics<T>(
        &self,
        what: &str,
        names: Vec<String>,
        records: usize,
        ask: impl AsyncFn(&[String], Duration) -> Result<Vec<(String, Result<T, Error>)>, Error>,
    ) -> Result<TopicResult<T>, Error> {
        let mut results = TopicResult::new();
        for part in names.chunks((RECORDS_PER_REQUEST / records).clamp(1, TOPICS_PER_REQUEST)) {
            match self.change_some_topics(what, part.to_vec(), &ask).await {
                Ok(more) => results.extend(more),
                Err(error) if results.is_empty() => return Err(error),
                Err(error) => {
                    results.extend(failed_together(what, names[results.len()..].to_vec(), &error));
                    break;
                }
            }
        }
        Ok(results)
    }

    /// Repeats a change until every topic has succeeded or has a permanent error. Returns the results in the order of
    /// `names`. Fails as a whole only if the retries end before any topic has a result.
    async fn change_some_topics<T>(
        &self,
        what: &str,
        names: Vec<String>,
        ask: &impl AsyncFn(&[String], Duration) -> Result<Vec<(String, Result<T, Error>)>, Error>,
    ) -> Result<TopicResult<T>, Error> {
        let mut tries = RetryLoop::new(self, what);
        let mut left = names.clone();
        let mut done: BTreeMap<String, Result<T, Error>> = BTreeMap::new();
        let mut attempt = 0;
        loop {
            let error_to_retry = match ask(&left, tries.wait()).await {
                Ok(results) => keep_final_results(&mut done, results, &left, attempt),
                Err(error) => Some(error),
            };
            left.retain(|name| !done.contains_key(name));

            let Some(error) = error_to_retry else {
                // The response has omitted the topics that are left. Requesting them again would never end.
                for name in left {
                    let error = missing_in_response(what, &name);
                    done.insert(name, Err(error));
                }
                break;
            };
            attempt += 1;
            if let Err(error) = tries.again(error, Route::Controller).await {
                if done.is_empty() {
                    return Err(error);
                }
                done.extend(failed_together(what, left, &error));
                break;
            }
        }

        Ok(names.into_iter().filter_map(|name| done.remove(&name).map(|result| (name, result))).collect())
    }
}

/// Returns the result of a deletion. A missing topic has one error code, whether its name or its id was sent.
fn check_deletion(name: &str, result: &DeletableTopicResult) -> Result<(), Error> {
    let what = Attempt::on_topic("delete", name);
    if result.error_code == ErrorCode::UNKNOWN_TOPIC_ID.0 {
        let reason = format!("no topic has its id {} any more", TopicId(result.topic_id));
        return Err(Error::broker(what, ErrorCode::UNKNOWN_TOPIC_OR_PARTITION, Some(&reason)));
    }
    check_code(ApiKey::DeleteTopics, what, result.error_code, result.error_message.as_ref())
}

/// Adds the successes and permanent errors of the `requested` topics to `done`. Returns the last temporary error.
fn keep_final_results<T>(
    done: &mut BTreeMap<String, Result<T, Error>>,
    results: TopicResult<T>,
    requested: &[String],
    attempt: u32,
) -> Option<Error> {
    let requested: BTreeSet<&String> = requested.iter().collect();
    let mut temporary_error = None;
    for (name, result) in results.into_iter().filter(|(name, _)| requested.contains(name)) {
        let result = match result {
            Err(error) if is_temporary(&error, attempt) => {
                temporary_error = Some(error);
                continue;
            }
            result => result,
        };
        done.insert(name, result);
    }
    temporary_error
}

fn replace_results<T>(results: &mut TopicResult<T>, newer: TopicResult<T>) {
    let mut newer = BTreeMap::from_iter(newer);
    for (name, result) in results {
        if let Some(new) = newer.remove(name) {
            *result = new;
        }
    }
}

/// Returns the results of topics whose request failed as a whole.
fn failed_together<T>(what: &str, names: Vec<String>, error: &Error) -> TopicResult<T> {
    let failed = |name: String| {
        let error = Error::Records { what: format!("{what}: {name}"), reason: error.to_string() };
        (name, Err(error))
    };
    names.into_iter().map(failed).collect()
}

/// Returns true for temporary errors. An unknown topic is a permanent error here.
fn is_temporary(error: &Error, attempt: u32) -> bool {
    error.code() != Some(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION)
        && matches!(
            retry::after(error, attempt),
            RetryDecision::Again(StaleCache::Nothing | StaleCache::Metadata)
        )
}

fn missing_in_response(what: &str, name: &str) -> Error {
    Error::Records { what: what.to_owned(), reason: format!("the response does not contain \"{name}\"") }
}

fn creatable(topic: &NewTopic) -> CreatableTopic {
    let is_manual = !topic.assignments.is_empty();
    let configs = topic.configs.iter().map(|(name, value)| {
        CreatableTopicConfig::default().with_name(wire_text(name)).with_value(Some(wire_text(value)))
    });
    let assignments = (0i32..).zip(&topic.assignments).map(|(partition, nodes)| {
        CreatableReplicaAssignment::default()
            .with_partition_index(PartitionId(partition).0)
            .with_broker_ids(nodes.iter().map(|node| BrokerId(node.0)).collect())
    });

    let partitions = if is_manual { None } else { topic.partitions };
    let replication_factor = if is_manual { None } else { topic.replication_factor };
    CreatableTopic::default()
        .with_name(TopicName(wire_text(&topic.name)))
        .with_num_partitions(partitions.unwrap_or(-1))
        .with_replication_factor(replication_factor.unwrap_or(-1))
        .with_assignments(assignments.collect())
        .with_configs(configs.collect())
}

fn created(result: &CreatableTopicResult, version: i16) -> CreatedTopic {
    let tells = version >= 5;
    CreatedTopic {
        id: Some(TopicId(result.topic_id)).filter(|id| !id.is_zero()),
        partitions: Some(result.num_partitions).filter(|count| tells && *count >= 0),
        replication_factor: Some(result.replication_factor).filter(|count| tells && *count >= 0),
        configs: (result.configs.iter().flatten())
            .filter_map(|config| Some((config.name.to_string(), config.value.as_ref()?.to_string())))
            .collect_map(),
    }
}
