//! Lists all groups of a cluster.

use std::collections::BTreeMap;
use std::time::Duration;

use kafka_protocol::messages::ListGroupsRequest;
use kr_wire::ids::NodeId;
use kr_wire::message::StrBytes;
use kr_wire::messages::list_groups_response::ListedGroup;

use super::super::{Listing, NameScope, all_results};
use crate::Client;
use crate::error::Error;
use crate::routing::{CoordinatorKind, Route};

/// Group as listed by its coordinator.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GroupListing {
    /// Its id.
    pub id: String,
    /// `consumer` for consumers of both protocols; empty for committed offsets without members.
    pub protocol_type: String,
    /// State; absent before Kafka 2.6.
    pub state: Option<String>,
    /// `Classic`, `Consumer`, `Share` or `Streams`; absent before Kafka 3.8.
    pub group_type: Option<String>,
    /// Id of the coordinator.
    pub coordinator: NodeId,
}

impl Client {
    /// Forgets the coordinators of groups that no longer exist, so that a client can run for months.
    pub fn retain_groups(&self, exists: impl Fn(&str) -> bool) {
        self.inner.coordinators().retain(|(kind, id), _| *kind != CoordinatorKind::Group || exists(id));
        self.visibility().of_groups.retain(|id, _| exists(id));
    }

    /// Returns all groups, ascending by id, and the brokers that did not answer. Records whether some may be hidden.
    pub async fn list_groups(&self) -> Result<(Vec<GroupListing>, Vec<(NodeId, Error)>), Error> {
        let brokers = self.brokers_in_service().await?;
        Ok(self.list_groups_on(brokers).await)
    }

    /// Like [`Client::list_groups`], but only records whether groups within these scopes may be hidden.
    pub async fn list_groups_for(
        &self,
        scopes: &[NameScope],
    ) -> Result<(Vec<GroupListing>, Vec<(NodeId, Error)>), Error> {
        let brokers = self.brokers_in_service().await?;
        Ok(tokio::join!(self.visible_groups_on(brokers), self.hidden_within(Listing::Groups, scopes)).0)
    }

    /// Like [`Client::list_groups`], for callers that draw no conclusion from a missing group.
    pub async fn visible_groups(&self) -> Result<(Vec<GroupListing>, Vec<(NodeId, Error)>), Error> {
        self.list_groups_for(&[]).await
    }

    /// Like [`Client::list_groups`], but asks only these brokers.
    pub async fn list_groups_on(&self, brokers: Vec<NodeId>) -> (Vec<GroupListing>, Vec<(NodeId, Error)>) {
        tokio::join!(self.visible_groups_on(brokers), self.hidden(Listing::Groups)).0
    }

    async fn visible_groups_on(&self, brokers: Vec<NodeId>) -> (Vec<GroupListing>, Vec<(NodeId, Error)>) {
        let asked = brokers.into_iter().map(|broker| {
            let client = self.clone();
            async move { (broker, client.list_groups_of(broker).await) }
        });
        let answers = all_results(asked.collect()).await;

        let mut groups = BTreeMap::new();
        let mut failed = Vec::new();
        for (broker, listed) in answers {
            match listed {
                Ok(listed) => groups.extend(listed.into_iter().map(|group| (group.id.clone(), group))),
                Err(error) => failed.push((broker, error)),
            }
        }
        failed.sort_by_key(|(broker, _)| *broker);

        // A broker lists the groups that it coordinates, so later requests need not look up the coordinators.
        let known = groups
            .values()
            .map(|group: &GroupListing| ((CoordinatorKind::Group, group.id.clone()), group.coordinator));
        self.inner.coordinators().extend(known);
        (groups.into_values().collect(), failed)
    }

    /// Returns the brokers. While a cluster starts or the controller changes, brokers may report an empty list for a
    /// moment. An empty list is therefore requested again, because it would look as if there were no groups.
    async fn brokers_in_service(&self) -> Result<Vec<NodeId>, Error> {
        const TRIES: u32 = 20;
        const PAUSE: Duration = Duration::from_millis(100);
        for _ in 1..TRIES {
            let brokers: Vec<NodeId> = self.view().brokers().map(|broker| broker.id).collect();
            if !brokers.is_empty() {
                return Ok(brokers);
            }
            tokio::time::sleep(PAUSE).await;
            self.describe_topics(&[]).await?;
        }
        Ok(self.describe_cluster().await?.brokers.iter().map(|broker| broker.id).collect())
    }

    async fn list_groups_of(&self, broker: NodeId) -> Result<Vec<GroupListing>, Error> {
        let what = format!("list the groups of broker {broker}");
        let answer = self.ask(Route::Broker(broker), &what, |_| ListGroupsRequest::default()).await?;
        self.check_shared_address(broker).await?;
        let tells = |text: &StrBytes| Some(text.as_str().to_owned()).filter(|text| !text.is_empty());
        let listing = |group: &ListedGroup| GroupListing {
            id: group.group_id.as_str().to_owned(),
            protocol_type: group.protocol_type.as_str().to_owned(),
            state: tells(&group.group_state),
            group_type: tells(&group.group_type).map(canonical),
            coordinator: broker,
        };
        Ok(answer.response.groups.iter().map(listing).collect())
    }
}

/// Normalises the name of a type, because older brokers write `classic` instead of `Classic`.
fn canonical(name: String) -> String {
    let mut letters = name.chars();
    letters.next().map_or_else(String::new, |first| {
        first.to_uppercase().chain(letters.flat_map(char::to_lowercase)).collect()
    })
}

#[cfg(test)]
mod tests {
    use super::canonical;

    #[test]
    fn type_names_are_normalised() {
        assert_eq!(
            ["classic", "Share", "CONSUMER", ""].map(|name| canonical(name.to_owned())),
            ["Classic", "Share", "Consumer", ""]
        );
    }
}
