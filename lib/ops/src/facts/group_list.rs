//! Lists the groups before it is known which brokers answer. Groups need the most round trips, and this saves one.

use std::collections::BTreeSet;

use kr_client::admin::GroupListing;
use kr_client::{Client, Error};
use kr_health::Data;
use kr_wire::ids::NodeId;
use tokio::task::JoinSet;

use super::Wanted;

/// Groups, and the brokers whose list is missing.
type GroupList = (Vec<GroupListing>, Vec<(NodeId, Error)>);

/// Request for the groups of the brokers that are expected to answer. Dropping it ends the request.
pub(super) struct EarlyGroupList {
    brokers: Vec<NodeId>,
    request: JoinSet<GroupList>,
}

impl EarlyGroupList {
    /// Sends the request if groups are wanted.
    pub(super) fn start(client: &Client, wanted: &Wanted, expected: &BTreeSet<NodeId>) -> Self {
        let brokers: Vec<NodeId> = expected.iter().copied().collect();
        let mut request = JoinSet::new();
        if wanted.data.contains(&Data::GroupProgress) {
            let (client, brokers) = (client.clone(), brokers.clone());
            request.spawn(async move { client.list_groups_on(brokers).await });
        }
        Self { brokers, request }
    }

    /// Returns the groups of the brokers that have answered. Asks again if those are not the expected ones.
    pub(super) async fn finish(mut self, client: &Client, answering: Vec<NodeId>) -> GroupList {
        if answering == self.brokers
            && let Some(Ok(list)) = self.request.join_next().await
        {
            return list;
        }
        self.request.shutdown().await;
        client.list_groups_on(answering).await
    }
}
