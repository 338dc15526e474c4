//! Administrator that creates the topics for all clients, then creates and deletes other topics, changes retention,
//! deletes records and moves replicas.

use std::collections::BTreeMap;

use kr_wire::error_code::ErrorCode;
use kr_wire::ids::Offset;
use kr_wire::message::{RequestKind, ResponseKind, StrBytes};
use kr_wire::messages::alter_partition_reassignments_request::{ReassignablePartition, ReassignableTopic};
use kr_wire::messages::create_topics_request::{CreatableTopic, CreatableTopicConfig};
use kr_wire::messages::delete_records_request::{DeleteRecordsPartition, DeleteRecordsTopic};
use kr_wire::messages::delete_topics_request::DeleteTopicState;
use kr_wire::messages::incremental_alter_configs_request::{AlterConfigsResource, AlterableConfig};
use kr_wire::messages::{
    AlterPartitionReassignmentsRequest, CreateTopicsRequest, DeleteRecordsRequest, DeleteTopicsRequest,
    IncrementalAlterConfigsRequest, TopicName,
};

use super::Context;
use super::calls::{Body, Calls, Outcome, Reply, any_broker};
use super::routes::Routes;
use crate::sim::agenda::MS;
use crate::sim::plan::Plan;
use crate::sim::transactions::{LEDGER, LEDGER_PARTITIONS};

#[derive(Clone, Debug, PartialEq, Eq)]
enum Task {
    Create {
        name: String,
        partitions: i32,
        configs: Vec<(&'static str, String)>,
    },
    Delete {
        name: String,
    },
    /// Set or remove a config of a topic.
    Configure {
        topic: &'static str,
        key: &'static str,
        value: Option<u64>,
    },
    /// Delete the records of a partition below an offset.
    Trim {
        topic: &'static str,
        partition: i32,
        offset: i64,
    },
    /// Assign other replicas to a partition.
    Move {
        topic: &'static str,
        partition: i32,
        replicas: Vec<i32>,
    },
}

/// Resource type of topics in IncrementalAlterConfigs.
const TOPIC: i8 = 2;

/// Operations of IncrementalAlterConfigs.
const SET: i8 = 0;
const DELETE: i8 = 1;

/// Client that acts as an administrator.
pub struct Admin {
    pub(super) calls: Calls,
    routes: Routes,
    /// Pending tasks, in order.
    tasks: Vec<Task>,
    in_flight: BTreeMap<u64, Task>,
    not_before: u64,
    made: u32,
}

impl Admin {
    /// Creates an administrator that first creates the topics of the plan.
    pub fn new(plan: &Plan) -> Self {
        let tasks = plan.topics.iter().map(|topic| Task::Create {
            name: topic.name.to_owned(),
            partitions: topic.partitions,
            configs: if topic.is_compacted { compacted(plan) } else { Vec::new() },
        });
        let ledger =
            Task::Create { name: LEDGER.to_owned(), partitions: LEDGER_PARTITIONS, configs: Vec::new() };
        let tasks = tasks.chain((plan.transactors > 0).then_some(ledger));
        Self {
            calls: Calls::default(),
            routes: Routes::new(),
            tasks: tasks.collect(),
            in_flight: BTreeMap::new(),
            not_before: 0,
            made: 0,
        }
    }

    pub(super) fn run(&mut self, ctx: &mut Context<'_>) {
        if !self.in_flight.is_empty() || self.not_before > ctx.agenda.now() {
            return;
        }
        if self.tasks.is_empty() {
            if !ctx.is_busy {
                return;
            }
            self.add_random_task(ctx);
        }
        self.routes.run(&mut self.calls, ctx);
        let task = self.tasks.remove(0);
        let mut node = any_broker(ctx);
        let (version, request) = match &task {
            Task::Create { name, partitions, configs } => {
                (7, RequestKind::CreateTopics(create(name, *partitions, configs)))
            }
            Task::Delete { name } => (6, RequestKind::DeleteTopics(delete(name))),
            Task::Configure { topic, key, value } => {
                (1, RequestKind::IncrementalAlterConfigs(configure(topic, key, *value)))
            }
            Task::Trim { topic, partition, offset } => {
                node = self.routes.leader(topic, *partition).unwrap_or(node);
                (2, RequestKind::DeleteRecords(trim(topic, *partition, *offset)))
            }
            Task::Move { topic, partition, replicas } => {
                (0, RequestKind::AlterPartitionReassignments(reassign(topic, *partition, replicas)))
            }
        };
        let tag = self.calls.call(node, version, &Body::Message(Box::new(request)), ctx);
        self.in_flight.insert(tag, task);
        self.not_before = ctx.agenda.now() + ctx.chance.between(100, 800) * MS;
    }

    /// Adds a random task.
    fn add_random_task(&mut self, ctx: &mut Context<'_>) {
        if ctx.plan.retains && ctx.chance.percent(50) {
            let topic = ctx.chance.pick(&ctx.plan.topics).expect("there are topics").name;
            // Segments are closed by age, because Kafka does not accept a segment size below 1 MiB.
            let draws = [("segment.ms", 20, 300), ("retention.bytes", 1, 20_000), ("retention.ms", 50, 2000)];
            let (key, low, high) = *ctx.chance.pick(&draws).expect("there are three");
            let value = ctx.chance.percent(80).then(|| ctx.chance.between(low, high));
            self.tasks.push(Task::Configure { topic, key, value });
            return;
        }
        if ctx.plan.trims && ctx.chance.percent(60) {
            let topic = ctx.chance.pick(&ctx.plan.topics).expect("there are topics");
            let partition = ctx.chance.below(topic.partitions as u64) as i32;
            self.tasks.push(if ctx.chance.percent(50) {
                let end = ctx.checks.committed_end(topic.name, partition).0;
                Task::Trim { topic: topic.name, partition, offset: ctx.chance.below(end as u64 + 1) as i64 }
            } else {
                Task::Move { topic: topic.name, partition, replicas: some_brokers(ctx) }
            });
            return;
        }
        self.made += 1;
        let name = format!("other-{}", self.made);
        self.tasks.push(Task::Create { name: name.clone(), partitions: 1, configs: Vec::new() });
        if ctx.chance.percent(70) {
            self.tasks.push(Task::Delete { name });
        }
    }

    pub(super) fn handle_outcome(
        &mut self,
        tag: u64,
        outcome: Outcome,
        ctx: &mut Context<'_>,
    ) -> Result<(), String> {
        if self.routes.handle_outcome(tag, &outcome) {
            return Ok(());
        }
        let Some(task) = self.in_flight.remove(&tag) else { return Ok(()) };
        let code = match &outcome {
            Some(Reply::Message(reply)) => match &**reply {
                ResponseKind::CreateTopics(response) => response.topics.first().map(|topic| topic.error_code),
                ResponseKind::DeleteTopics(response) => {
                    response.responses.first().map(|topic| topic.error_code)
                }
                ResponseKind::IncrementalAlterConfigs(response) => {
                    response.responses.first().map(|resource| resource.error_code)
                }
                ResponseKind::DeleteRecords(response) => {
                    response.topics.first().and_then(|topic| topic.partitions.first()).map(|p| p.error_code)
                }
                ResponseKind::AlterPartitionReassignments(response) => {
                    let partition = response.responses.first().and_then(|topic| topic.partitions.first());
                    partition.map(|p| p.error_code).or(Some(response.error_code))
                }
                _ => None,
            },
            _ => None,
        };
        let code = code.map(ErrorCode);
        let is_done = match (&task, code) {
            (_, None) => false,
            (_, Some(ErrorCode::NONE)) => true,
            // An earlier attempt without a response may have succeeded.
            (Task::Create { .. }, Some(ErrorCode::TOPIC_ALREADY_EXISTS)) => true,
            (Task::Delete { .. }, Some(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION)) => true,
            (Task::Configure { .. }, Some(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION)) => false,
            // A new leader may not know the latest high watermark yet, and replicas that are down are not waited for.
            (Task::Trim { .. }, Some(_)) => true,
            // One of the brokers has not registered yet.
            (Task::Move { .. }, Some(ErrorCode::INVALID_REPLICA_ASSIGNMENT)) => true,
            // Too few brokers have registered.
            (_, Some(ErrorCode::INVALID_REPLICATION_FACTOR)) => false,
            (_, Some(code)) if code.is_retriable() => false,
            (task, Some(code)) => {
                return Err(format!("the cluster refused with a fatal error: {task:?}: {code}"));
            }
        };
        if code != Some(ErrorCode::NONE) {
            self.routes.mark_stale();
        } else if let Task::Trim { topic, partition, offset } = task {
            ctx.checks.trim_acknowledged(topic, partition, Offset(offset));
        }
        if !is_done {
            self.tasks.insert(0, task);
            self.not_before = ctx.agenda.now() + 50 * MS;
        }
        Ok(())
    }

    pub(super) fn unfinished(&self) -> Option<String> {
        let task = self.tasks.first().or(self.in_flight.values().next())?;
        Some(format!("the administrator has yet to finish {task:?}"))
    }
}

/// Returns the configs of the compacted topic.
fn compacted(plan: &Plan) -> Vec<(&'static str, String)> {
    let retention = plan.delete_retention_ms.map(|ms| ("delete.retention.ms", ms.to_string()));
    [("cleanup.policy", "compact".to_owned())].into_iter().chain(retention).collect()
}

pub(super) fn create(name: &str, partitions: i32, configs: &[(&'static str, String)]) -> CreateTopicsRequest {
    let mut topic = CreatableTopic::default();
    let configs = configs.iter().map(|(name, value)| {
        let mut config = CreatableTopicConfig::default();
        config.name = StrBytes::from_static_str(name);
        config.value = Some(StrBytes::from_string(value.clone()));
        config
    });
    topic.configs = configs.collect();
    topic.name = TopicName(StrBytes::from_string(name.to_owned()));
    topic.num_partitions = partitions;
    topic.replication_factor = 3;
    let mut request = CreateTopicsRequest::default();
    request.topics = vec![topic];
    request.timeout_ms = 1000;
    request
}

fn configure(topic: &'static str, key: &'static str, value: Option<u64>) -> IncrementalAlterConfigsRequest {
    let mut config = AlterableConfig::default();
    config.name = StrBytes::from_static_str(key);
    config.config_operation = if value.is_some() { SET } else { DELETE };
    config.value = value.map(|value| StrBytes::from_string(value.to_string()));
    let mut resource = AlterConfigsResource::default();
    resource.resource_type = TOPIC;
    resource.resource_name = StrBytes::from_static_str(topic);
    resource.configs = vec![config];
    let mut request = IncrementalAlterConfigsRequest::default();
    request.resources = vec![resource];
    request
}

/// Returns up to three brokers in random order.
pub(super) fn some_brokers(ctx: &mut Context<'_>) -> Vec<i32> {
    let wanted = ctx.chance.between(ctx.plan.min_replicas(), 3) as usize;
    let mut brokers = Vec::new();
    while brokers.len() < wanted {
        let broker = any_broker(ctx);
        if !brokers.contains(&broker) {
            brokers.push(broker);
        }
    }
    brokers
}

pub(super) fn trim(topic: &'static str, index: i32, offset: i64) -> DeleteRecordsRequest {
    let mut partition = DeleteRecordsPartition::default();
    partition.partition_index = index;
    partition.offset = offset;
    let mut topics = DeleteRecordsTopic::default();
    topics.name = TopicName(StrBytes::from_static_str(topic));
    topics.partitions = vec![partition];
    let mut request = DeleteRecordsRequest::default();
    request.topics = vec![topics];
    request.timeout_ms = 1000;
    request
}

pub(super) fn reassign(topic: &str, index: i32, replicas: &[i32]) -> AlterPartitionReassignmentsRequest {
    let mut partition = ReassignablePartition::default();
    partition.partition_index = index;
    partition.replicas = Some(replicas.iter().map(|id| (*id).into()).collect());
    let mut topics = ReassignableTopic::default();
    topics.name = TopicName(StrBytes::from_string(topic.to_owned()));
    topics.partitions = vec![partition];
    let mut request = AlterPartitionReassignmentsRequest::default();
    request.topics = vec![topics];
    request.timeout_ms = 1000;
    request
}

fn delete(name: &str) -> DeleteTopicsRequest {
    let mut topic = DeleteTopicState::default();
    topic.name = Some(TopicName(StrBytes::from_string(name.to_owned())));
    let mut request = DeleteTopicsRequest::default();
    request.topics = vec![topic];
    request.timeout_ms = 1000;
    request
}
