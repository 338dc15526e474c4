//! Outcome of the creation of topics.
//!
//! After a lost response, the retry reports that the topic exists. That is a success only if it did not exist before.

use std::collections::BTreeMap;
use std::sync::Arc;

use kr_maps::CollectMap;
use kr_wire::error_code::ErrorCode;

use super::topics::{CreatedTopic, NewTopic, TopicResult};
use crate::Client;
use crate::attempt::Attempt;
use crate::cluster_view::Topic;
use crate::error::Error;
use crate::metadata_request::{Topics, metadata_request};
use crate::pool::ConnectionUse;
use crate::routing::Route;

/// True for each name that a topic has, and false for each free one. A name whose state is unknown is missing.
type TakenNames = BTreeMap<String, bool>;

impl Client {
    /// Creates topics, or only checks the request if `validate_only` is true.
    ///
    /// TOPIC_ALREADY_EXISTS means a usable topic that this call has not created. If [`Client::can_validate`] is false, a
    /// check finds only such topics.
    pub async fn create_topics(
        &self,
        topics: &[NewTopic],
        validate_only: bool,
    ) -> Result<TopicResult<CreatedTopic>, Error> {
        if validate_only && self.can_validate().await? {
            return self.send_creation(topics, validate_only).await;
        }
        if validate_only {
            let taken = self.taken_names(topics).await;
            return Ok(topics.iter().map(|new| (new.name.clone(), expected_result(new, &taken))).collect());
        }

        // A broker handles the requests of a connection in order, so this read costs no round trip.
        let unconfirmed = self.unconfirmed_attempts();
        let (taken, results) =
            tokio::join!(biased; self.taken_names(topics), self.send_creation(topics, false));
        if self.unconfirmed_attempts() == unconfirmed {
            return results;
        }

        let by_name = topics.iter().map(|new| (&new.name, new)).collect_map();
        let settle = |(name, result): (String, Result<CreatedTopic, Error>)| {
            let result = result.or_else(|error| self.after_lost_response(by_name[&name], error, &taken));
            (name, result)
        };
        Ok(results?.into_iter().map(settle).collect())
    }

    /// Returns true for each of these names that a topic has, and false for each free one. The others are unknown.
    pub async fn taken_names(&self, topics: &[NewTopic]) -> TakenNames {
        let names: Vec<&str> = topics.iter().map(|topic| topic.name.as_str()).collect();
        let build = |_| metadata_request(Topics::Named(&names));
        let wait = self.options().deadline.limit(self.options().request_timeout.min(self.options().timeout));
        // Without an answer, the state of all names is unknown.
        let Ok(answer) = self.once(Route::Controller, ConnectionUse::Control, wait, build).await else {
            return TakenNames::new();
        };

        let known = answer.response.topics.into_iter().filter_map(|topic| {
            let is_taken = match ErrorCode(topic.error_code) {
                ErrorCode::NONE | ErrorCode::LEADER_NOT_AVAILABLE => true,
                ErrorCode::UNKNOWN_TOPIC_OR_PARTITION => false,
                _ => return None,
            };
            Some((topic.name?.as_str().to_owned(), is_taken))
        });
        known.collect_map()
    }

    /// Returns the outcome for a topic whose repeated creation has failed. `taken` is the state before the first attempt.
    fn after_lost_response(
        &self,
        new: &NewTopic,
        error: Error,
        taken: &TakenNames,
    ) -> Result<CreatedTopic, Error> {
        let is_conflict = error.code() == Some(ErrorCode::TOPIC_ALREADY_EXISTS)
            || matches!(error, Error::TakenButUnlisted { .. });
        match (taken.get(&new.name), self.view().topic(&new.name)) {
            _ if !is_conflict => Err(error),
            (Some(true), _) => Err(error),
            (Some(false), Some(topic)) if new.has_layout_of(topic) => Ok(created(topic)),
            // Someone else has created it.
            (Some(false), Some(_)) => Err(error),
            _ => Err(Error::Unconfirmed(Arc::new(error))),
        }
    }
}

fn expected_result(new: &NewTopic, taken: &TakenNames) -> Result<CreatedTopic, Error> {
    if taken.get(&new.name) == Some(&true) {
        let what = Attempt::on_topic("create", &new.name);
        return Err(Error::broker(what, ErrorCode::TOPIC_ALREADY_EXISTS, None));
    }
    Ok(CreatedTopic {
        partitions: new.partitions,
        replication_factor: new.replication_factor,
        ..CreatedTopic::default()
    })
}

fn created(topic: &Topic) -> CreatedTopic {
    CreatedTopic {
        id: topic.id,
        partitions: i32::try_from(topic.partitions.len()).ok(),
        replication_factor: topic
            .partitions
            .first()
            .and_then(|first| i16::try_from(first.replicas.len()).ok()),
        configs: BTreeMap::new(),
    }
}
