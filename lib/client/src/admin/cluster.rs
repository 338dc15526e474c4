//! Id, brokers and features of a cluster.

use std::time::Duration;

use kafka_protocol::messages::DescribeClusterRequest;
use kr_kafka::profile::ClusterProfile;
use kr_wire::api::ApiKey;
use kr_wire::ids::NodeId;
use kr_wire::messages::describe_cluster_response::DescribeClusterBroker;
use tokio::time::Instant;

use crate::Client;
use crate::calls::{Call, our_versions};
use crate::error::Error;
use crate::metadata_request::{CONTROLLERS, Topics};
use crate::options::Address;
use crate::pool::ConnectionUse;
use crate::routing::Route;
use crate::versions::{Feature, NodeVersions};

/// Description of a cluster.
#[derive(Clone, Debug)]
pub struct ClusterInfo {
    /// Its id.
    pub cluster_id: Option<String>,
    /// Active controller. Brokers in KRaft mode or in migration mode do not report it.
    pub controller: Option<NodeId>,
    /// Brokers, ascending by id. Includes fenced brokers only on Kafka 4.0 and newer.
    pub brokers: Vec<ClusterNode>,
    /// Features, ascending by name.
    pub features: Vec<Feature>,
}

/// A broker.
#[derive(Clone, Debug)]
pub struct ClusterNode {
    /// Its id.
    pub id: NodeId,
    /// Listener address.
    pub address: Address,
    /// Its rack.
    pub rack: Option<String>,
    /// True if the broker is registered but fenced; `None` if the cluster does not report this.
    pub is_fenced: Option<bool>,
}

impl ClusterNode {
    /// Returns true if the cluster counts the broker as alive. One that does not report fencing lists no others. The broker
    /// may still not answer.
    pub fn is_in_service(&self) -> bool {
        self.is_fenced != Some(true)
    }
}

impl Client {
    /// Describes the cluster (DescribeCluster; Metadata on clusters older than 2.8).
    pub async fn describe_cluster(&self) -> Result<ClusterInfo, Error> {
        let what = "describe the cluster";
        let versions = self.node_versions(Route::Any).await?;
        if versions.range(DescribeClusterRequest::KEY).is_none() {
            self.refresh(Topics::Named(&[]), self.options().request_timeout).await?;
            return Ok(self.of_view(versions));
        }
        let of_controllers = self.options().controllers;
        let build = |version| {
            let request = DescribeClusterRequest::default()
                .with_include_fenced_brokers(version >= 2 && !of_controllers);
            if of_controllers { request.with_endpoint_type(CONTROLLERS) } else { request }
        };
        let answer = self.ask(Route::Any, what, build).await?;
        let knows_fenced = answer.version >= 2 && !of_controllers;
        let response = answer.response;
        let broker = |broker| cluster_node(broker, knows_fenced);
        let mut brokers: Vec<ClusterNode> = response.brokers.iter().filter_map(broker).collect();
        brokers.sort_by_key(|broker| broker.id);

        let names_controller = of_controllers || versions.names_active_controller();
        Ok(ClusterInfo {
            cluster_id: Some(response.cluster_id.as_str().to_owned()),
            controller: if names_controller { NodeId::from_wire(response.controller_id.0) } else { None },
            brokers,
            features: versions.features,
        })
    }

    /// Updates the cached list of brokers, without retries. A command that runs repeatedly calls this before each run, so
    /// that it also asks the brokers that have returned. After an error, the old list stays.
    pub async fn refresh_brokers(&self) -> Result<(), Error> {
        self.refresh(Topics::Named(&[]), self.options().request_timeout).await.map(drop)
    }

    /// Returns the broker that is most likely to answer at once.
    pub fn nearest_broker(&self) -> Option<NodeId> {
        let addresses = self.addresses_to_ask(ConnectionUse::Control, None);
        let view = self.view();
        addresses
            .iter()
            .find_map(|address| Some(view.brokers().find(|broker| broker.address == *address)?.id))
    }

    /// Returns the API versions and features that a node reports.
    pub async fn node_versions(&self, route: Route<'_>) -> Result<NodeVersions, Error> {
        let connection = self.reach(route, ConnectionUse::Control).await?;
        connection.check_cluster(ApiKey::ApiVersions as i16, self.options().request_timeout).await?;
        let known = connection.versions().cloned();
        match known {
            Some(versions) => Ok(versions),
            None => connection.handshake(self.options().request_timeout).await.cloned(),
        }
    }

    /// Returns true if requests with `validate_only` may be sent. Some servers make the change instead, so only those get
    /// them that are known not to, and a read-only client sends none.
    pub async fn can_validate(&self) -> Result<bool, Error> {
        let profile = self.node_versions(Route::Any).await?.profile();
        Ok(profile.follows(kr_kafka::rules::Rule::HonoursValidateOnly) && !self.options().guard.read_only)
    }

    /// Returns the kind and the release of the cluster, which an open connection already knows. Without one, they are unknown.
    pub async fn profile(&self) -> ClusterProfile {
        self.node_versions(Route::Any).await.map(|versions| versions.profile()).unwrap_or_default()
    }

    /// Returns true if the broker in use is in migration mode, which an open connection already knows.
    pub async fn is_migrating(&self) -> bool {
        self.node_versions(Route::Any).await.is_ok_and(|versions| versions.is_migrating_broker())
    }

    /// Like [`Client::node_versions`], but always sends a new request, without retries. Needed for
    /// [`NodeVersions::finalized_epoch`], the metadata offset that a KRaft broker has applied, because a cached
    /// response is outdated.
    pub async fn node_versions_now(&self, route: Route<'_>) -> Result<NodeVersions, Error> {
        Ok(self.ask_for_versions(route, ConnectionUse::Control).await?.0)
    }

    /// Like [`Client::node_versions_now`], and also returns the time that the broker took. The request has its own
    /// connection, and opening that does not count.
    pub async fn timed_versions(&self, broker: NodeId) -> Result<(NodeVersions, Duration), Error> {
        self.ask_for_versions(Route::Broker(broker), ConnectionUse::Timed).await
    }

    /// Opens the connection of [`Client::timed_versions`].
    pub async fn prepare_timing(&self, broker: NodeId) -> Result<(), Error> {
        self.reach(Route::Broker(broker), ConnectionUse::Timed).await.map(drop)
    }

    async fn ask_for_versions(
        &self,
        route: Route<'_>,
        usage: ConnectionUse,
    ) -> Result<(NodeVersions, Duration), Error> {
        let is_unknown = matches!(route, Route::Broker(id) if self.view().broker(id).is_none());
        if is_unknown {
            // The broker may have started since the last metadata request. There are no retries that would update the
            // metadata.
            self.refresh(Topics::Named(&[]), self.options().request_timeout).await?;
        }
        let connection = self.reach(route, usage).await?;
        let began = Instant::now();
        let versions =
            connection.versions_now(self.options().request_timeout.min(self.options().timeout)).await?;
        Ok((versions, began.elapsed()))
    }

    /// Fails with [`Error::Unsupported`] unless a broker supports this API in this version or a newer one.
    pub(crate) async fn require<R: Call>(&self, version: i16) -> Result<(), Error> {
        let connection = self.reach(Route::Any, ConnectionUse::Control).await?;
        if connection.versions().is_none() {
            connection.handshake(self.options().request_timeout).await?;
        }
        if connection.choose(R::KEY, R::NAME)? >= version {
            return Ok(());
        }
        let ours = format!("{version} to {}", our_versions(R::KEY).1);
        Err(Error::Unsupported { address: connection.address().clone(), api: R::NAME, ours })
    }

    fn of_view(&self, versions: NodeVersions) -> ClusterInfo {
        let view = self.view();
        let node = |broker: &crate::cluster_view::Broker| ClusterNode {
            id: broker.id,
            address: broker.address.clone(),
            rack: broker.rack.clone(),
            is_fenced: None,
        };
        ClusterInfo {
            cluster_id: view.cluster_id.clone(),
            controller: if versions.names_active_controller() { view.controller } else { None },
            brokers: view.brokers().map(node).collect(),
            features: versions.features,
        }
    }
}

/// Converts a node of the response. Returns `None` if it has no id or port.
pub(super) fn cluster_node(node: &DescribeClusterBroker, knows_fenced: bool) -> Option<ClusterNode> {
    Some(ClusterNode {
        id: NodeId::from_wire(node.broker_id.0)?,
        address: Address { host: node.host.as_str().to_owned(), port: u16::try_from(node.port).ok()? },
        rack: node.rack.as_ref().map(|rack| rack.as_str().to_owned()),
        is_fenced: knows_fenced.then_some(node.is_fenced),
    })
}
