//! CreatePartitions (37) requests, which add partitions to existing topics.

use std::collections::BTreeSet;

use kr_wire::error_code::ErrorCode;
use kr_wire::ids::NodeId;
use kr_wire::messages::create_partitions_request::CreatePartitionsTopic;
use kr_wire::messages::create_partitions_response::CreatePartitionsTopicResult;
use kr_wire::messages::{CreatePartitionsRequest, CreatePartitionsResponse};
use kr_wire::metadata_records::MetadataRecord;

use super::outcome::collect;
use super::{Call, Controller, MAX_RECORDS, Outcome};
use crate::refusal::Refusal;

impl Controller {
    /// Adds partitions. Each topic can succeed or fail separately.
    ///
    /// Errors per topic: UNKNOWN_TOPIC_OR_PARTITION, INVALID_PARTITIONS if the new count is not higher,
    /// INVALID_REPLICA_ASSIGNMENT, INVALID_REPLICATION_FACTOR, INVALID_REQUEST for duplicates,
    /// THROTTLING_QUOTA_EXCEEDED.
    pub fn create_partitions(
        &mut self,
        request: &CreatePartitionsRequest,
        mut call: Call,
    ) -> Outcome<CreatePartitionsResponse> {
        let mut seen = BTreeSet::new();
        let duplicates: BTreeSet<&str> =
            request.topics.iter().map(|t| t.name.as_str()).filter(|name| !seen.insert(*name)).collect();

        let mut records = Vec::new();
        let mut results = Vec::with_capacity(request.topics.len());
        let mut answered = BTreeSet::new();
        for topic in &request.topics {
            let name = topic.name.as_str();
            // A topic that is named several times gets only one result.
            if !answered.insert(name) {
                continue;
            }
            let added = if duplicates.contains(name) {
                Err(Refusal::new(ErrorCode::INVALID_REQUEST, "Duplicate topic in request."))
            } else {
                self.added_partitions(topic).and_then(|added| call.budget.spend(added.len()).map(|()| added))
            };
            let (code, message) = collect(&mut records, added);
            let result = CreatePartitionsTopicResult::default().with_name(topic.name.clone());
            results.push(result.with_error_code(code).with_error_message(message));
        }

        if records.len() > MAX_RECORDS {
            let refusal = Refusal::too_many_records();
            for result in &mut results {
                result.error_code = refusal.code.0;
                result.error_message = refusal.text();
            }
            records.clear();
        }
        if request.validate_only {
            records.clear();
        }
        Outcome::atomic(records, CreatePartitionsResponse::default().with_results(results))
    }

    /// Validates the request for one topic, and returns the records of its new partitions. Their replicas are those in the
    /// request, or are placed with the replication factor of the first partition.
    fn added_partitions(&mut self, request: &CreatePartitionsTopic) -> Result<Vec<MetadataRecord>, Refusal> {
        let topic = self
            .image
            .topic_by_name(&request.name)
            .ok_or_else(|| Refusal::from(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION))?;
        let id = topic.id;
        let current = topic.partitions.len();
        let replication_factor = topic.partitions.values().next().map_or(1, |p| p.replicas.len());

        let more = usize::try_from(request.count).ok().and_then(|count| count.checked_sub(current));
        let Some(more) = more.filter(|more| *more > 0) else {
            return Err(Refusal::new(
                ErrorCode::INVALID_PARTITIONS,
                format!("topic {} has {current} partitions already", *request.name),
            ));
        };
        if more > MAX_RECORDS {
            return Err(Refusal::new(
                ErrorCode::POLICY_VIOLATION,
                format!("the request asks for more than {MAX_RECORDS} partitions"),
            ));
        }

        let assignments = match &request.assignments {
            Some(named) if named.len() != more => {
                return Err(Refusal::new(
                    ErrorCode::INVALID_REPLICA_ASSIGNMENT,
                    format!("{} assignments are given for {more} new partitions", named.len()),
                ));
            }
            Some(named) => {
                named.iter().map(|a| a.broker_ids.iter().map(|id| NodeId(id.0)).collect()).collect()
            }
            None => {
                let mut placer = self.placer();
                self.place(&mut placer, more, replication_factor)?
            }
        };

        let first = i32::try_from(current).unwrap_or(i32::MAX);
        let mut records = Vec::with_capacity(more);
        for (index, replicas) in (first..).zip(assignments) {
            if request.assignments.is_some() {
                self.check_assignment(&replicas, Some(replication_factor))?;
            }
            let isr = self.active_of(&replicas);
            if isr.is_empty() {
                return Err(Refusal::new(
                    ErrorCode::INVALID_REPLICA_ASSIGNMENT,
                    format!("all brokers of partition {index} are fenced or shutting down"),
                ));
            }
            records.push(self.new_partition(id, index, replicas, isr).into());
        }
        Ok(records)
    }
}
