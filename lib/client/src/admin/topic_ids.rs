//! Compares the ids of topics at the broker that receives a change. Most requests name a topic only by its name, which may
//! belong to a later topic, or to one of another cluster with the same cluster id.

use std::collections::BTreeMap;
use std::time::Duration;

use kr_wire::ids::TopicId;

use crate::Client;
use crate::cluster_view::Topic;
use crate::connection::Connection;
use crate::error::Error;
use crate::metadata_request::{Topics, metadata_request};
use crate::pool::ConnectionUse;
use crate::routing::{RetryLoop, Route};

/// Topic with an expected name, but another id.
pub(super) struct OtherTopic {
    found: TopicId,
    expected: TopicId,
}

impl OtherTopic {
    pub(super) fn error(&self, topic: &str, connection: &Connection) -> Error {
        let Self { found, expected } = *self;
        Error::OtherTopic { topic: topic.to_owned(), address: connection.address().clone(), found, expected }
    }
}

impl Client {
    /// Fails with [`Error::OtherTopic`] if the broker on a route has another id for one of these topics.
    pub async fn check_topic_ids(
        &self,
        route: Route<'_>,
        expected: &BTreeMap<&str, TopicId>,
    ) -> Result<(), Error> {
        let mut tries = RetryLoop::new(self, "compare the ids of topics");
        loop {
            let attempt = async {
                let connection = self.reach(route, ConnectionUse::Control).await?;
                let others = self.other_topics(&connection, tries.wait(), expected).await?;
                others.first_key_value().map_or(Ok(()), |(name, other)| Err(other.error(name, &connection)))
            };
            match attempt.await {
                Ok(()) => return Ok(()),
                Err(error) => tries.again(error, route).await?,
            }
        }
    }

    /// Returns the topics for which a connection reports another id. A topic that it lacks, or has without an id, passes.
    pub(super) async fn other_topics(
        &self,
        connection: &Connection,
        wait: Duration,
        expected: &BTreeMap<&str, TopicId>,
    ) -> Result<BTreeMap<String, OtherTopic>, Error> {
        let mut others = BTreeMap::new();
        if expected.is_empty() {
            return Ok(others);
        }

        let names: Vec<&str> = expected.keys().copied().collect();
        let answer = self.once_on(connection, wait, |_| metadata_request(Topics::Named(&names))).await?;
        for topic in answer.response.topics.into_iter().filter_map(Topic::of) {
            if let (Some(found), Some(&expected)) = (topic.id, expected.get(topic.name.as_str()))
                && found != expected
            {
                others.insert(topic.name, OtherTopic { found, expected });
            }
        }
        Ok(others)
    }
}
