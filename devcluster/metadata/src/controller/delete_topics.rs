//! DeleteTopics (20) requests, which identify topics by name or id. Brokers delete the logs when they apply the
//! records.

use std::collections::BTreeMap;

use kr_wire::error_code::ErrorCode;
use kr_wire::ids::TopicId;
use kr_wire::messages::delete_topics_response::DeletableTopicResult;
use kr_wire::messages::{DeleteTopicsRequest, DeleteTopicsResponse, TopicName};
use kr_wire::metadata_records::{MetadataRecord, RemoveTopicRecord};

use super::outcome::text;
use super::{Call, Controller, MAX_RECORDS, Outcome};
use crate::refusal::Refusal;

/// Topic in a request, identified by name (all versions) or id (since version 6).
type TopicReference = (Option<String>, TopicId);

impl Controller {
    /// Deletes topics.
    ///
    /// Errors per topic: UNKNOWN_TOPIC_OR_PARTITION, UNKNOWN_TOPIC_ID, TOPIC_DELETION_DISABLED (before version 3:
    /// INVALID_REQUEST), THROTTLING_QUOTA_EXCEEDED, and INVALID_REQUEST for duplicates or if not exactly one of name and
    /// id is set.
    pub fn delete_topics(
        &mut self,
        request: &DeleteTopicsRequest,
        mut call: Call,
    ) -> Outcome<DeleteTopicsResponse> {
        let requested = requested_topics(request);

        // Counting by id also finds a topic that is given once by name and once by id.
        let mut occurrences: BTreeMap<TopicId, usize> = BTreeMap::new();
        for topic in &requested {
            if let Some(id) = self.named_id(topic) {
                *occurrences.entry(id).or_default() += 1;
            }
        }

        let mut records: Vec<MetadataRecord> = Vec::new();
        let mut results = Vec::with_capacity(requested.len());
        for topic in &requested {
            let accepted = self.deletable(topic, call.version).and_then(|(id, name)| {
                if occurrences.get(&id) != Some(&1) {
                    let message = "the topic is named more than once";
                    return Err(Refusal::new(ErrorCode::INVALID_REQUEST, message));
                }
                // Each deleted partition counts against the mutation quota.
                let partitions = self.image.topic(id).map_or(0, |topic| topic.partitions.len());
                call.budget.spend(partitions)?;
                Ok((id, name))
            });

            let (requested_name, requested_id) = topic;
            results.push(match accepted {
                Ok((topic_id, name)) => {
                    records.push(RemoveTopicRecord { topic_id }.into());
                    result(Some(&name), topic_id)
                }
                Err(refusal) => result(requested_name.as_deref(), *requested_id)
                    .with_error_code(refusal.code.0)
                    .with_error_message(refusal.text()),
            });
        }

        if records.len() > MAX_RECORDS {
            let refusal = Refusal::too_many_records();
            for result in &mut results {
                result.error_code = refusal.code.0;
                result.error_message = refusal.text();
            }
            records.clear();
        }
        Outcome::atomic(records, DeleteTopicsResponse::default().with_responses(results))
    }

    fn named_id(&self, (name, id): &TopicReference) -> Option<TopicId> {
        match name {
            Some(name) => self.image.topic_by_name(name).map(|t| t.id),
            None => Some(*id),
        }
    }

    fn deletable(&self, (name, id): &TopicReference, version: i16) -> Result<(TopicId, String), Refusal> {
        let topic = match (name, id.is_zero()) {
            (None, true) => {
                let message = "neither topic name nor topic id is given";
                return Err(Refusal::new(ErrorCode::INVALID_REQUEST, message));
            }
            (Some(_), false) => {
                let message = "both topic name and topic id are given";
                return Err(Refusal::new(ErrorCode::INVALID_REQUEST, message));
            }
            (Some(name), true) => {
                self.image.topic_by_name(name).ok_or(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION)?
            }
            (None, false) => self.image.topic(*id).ok_or(ErrorCode::UNKNOWN_TOPIC_ID)?,
        };
        if !self.scope().broker_bool("delete.topic.enable") {
            let code =
                if version < 3 { ErrorCode::INVALID_REQUEST } else { ErrorCode::TOPIC_DELETION_DISABLED };
            return Err(Refusal::new(code, "delete.topic.enable is false"));
        }
        Ok((topic.id, topic.name.to_string()))
    }
}

/// Returns the topics of a request, which has either a list of names or, since version 6, a list of names and ids.
fn requested_topics(request: &DeleteTopicsRequest) -> Vec<TopicReference> {
    let names = request.topic_names.iter().map(|name| (Some(name.to_string()), TopicId::ZERO));
    let names_and_ids = request
        .topics
        .iter()
        .map(|topic| (topic.name.as_ref().map(|name| name.to_string()), TopicId(topic.topic_id)));
    names.chain(names_and_ids).collect()
}

fn result(name: Option<&str>, id: TopicId) -> DeletableTopicResult {
    DeletableTopicResult::default().with_name(name.map(|n| TopicName(text(n)))).with_topic_id(id.0)
}
