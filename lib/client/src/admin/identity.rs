//! Checks that the address of a broker leads to that broker. A forwarded port, a load balancer or a wrong
//! `advertised.listeners` can lead the addresses of several brokers to one, which then answers for all of them.
//!
//! No response names its sender, but a broker refuses to describe the configs of another one. For users who may not
//! describe configs, only the addresses can be compared.

use std::time::Duration;

use kafka_protocol::messages::DescribeConfigsRequest;
use kafka_protocol::messages::describe_configs_request::DescribeConfigsResource;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::NodeId;

use super::{ConfigTarget, wire_text};
use crate::error::Error;
use crate::options::Address;
use crate::pool::ConnectionUse;
use crate::routing::Route;
use crate::{BoxFuture, Client};

/// Maximum time to wait for the answer.
const ANSWER_WITHIN: Duration = Duration::from_secs(3);

/// Start of Kafka's message if a broker is asked for the configs of another one. Hosted services that describe no broker
/// at all use the same error code.
const OTHER_BROKER: &str = "Unexpected broker id";

impl Client {
    /// Fails with [`Error::WrongBroker`] if another broker answers at the address of this one, or if brokers share the
    /// address and it is unknown which of them answers.
    pub fn check_identity(&self, id: NodeId) -> BoxFuture<'_, Result<(), Error>> {
        Box::pin(async move {
            let Some(address) = self.view().broker(id).map(|broker| broker.address.clone()) else {
                return Ok(());
            };
            let reason = match (self.is_answered_by(id).await, self.broker_at_same_address(id)) {
                (Some(true), _) | (None, None) => return Ok(()),
                (Some(false), _) => "another broker answers there".to_owned(),
                (None, Some(other)) => format!("broker {other} has the same address"),
            };
            Err(Error::WrongBroker { id, address: self.options().tunnel.target(&address), reason })
        })
    }

    /// Like [`Client::check_identity`], but sends a request only if another broker has the same address. For the
    /// listings of ordinary users, whose denied requests would fill the log of the authorizer.
    pub(super) async fn check_shared_address(&self, id: NodeId) -> Result<(), Error> {
        if self.broker_at_same_address(id).is_some() { self.check_identity(id).await } else { Ok(()) }
    }

    /// Returns true if the broker itself answers at its address, or `None` if the response does not show it.
    async fn is_answered_by(&self, id: NodeId) -> Option<bool> {
        let connection = self.reach(Route::Broker(id), ConnectionUse::Control).await.ok()?;
        if connection.peer.get() == Some(&id) {
            return Some(true);
        }
        let (kind, name) = ConfigTarget::Broker(id).resource();
        let resource = DescribeConfigsResource::default()
            .with_resource_type(kind)
            .with_resource_name(wire_text(&name))
            .with_configuration_keys(Some(vec![wire_text("node.id"), wire_text("broker.id")]));
        let build = |_| DescribeConfigsRequest::default().with_resources(vec![resource.clone()]);
        let answer =
            self.once(Route::Broker(id), ConnectionUse::Control, self.patience(ANSWER_WITHIN), build);
        let result = answer.await.ok()?.response.results.into_iter().next()?;
        if ErrorCode(result.error_code) == ErrorCode::INVALID_REQUEST {
            return result.error_message?.as_str().contains(OTHER_BROKER).then_some(false);
        }
        let mut values = result.configs.iter().filter_map(|config| config.value.as_ref());
        values.any(|value| value.as_str() == name).then(|| *connection.peer.get_or_init(|| id) == id)
    }

    /// Returns another broker whose connections look the same to the server. With TLS, they also differ in the advertised
    /// host name, by which a gateway can route them.
    fn broker_at_same_address(&self, id: NodeId) -> Option<NodeId> {
        let has_tls = self.options().security.protocol().is_tls();
        let route = |address: &Address| {
            (self.options().tunnel.target(address), has_tls.then(|| address.host.clone()))
        };
        let view = self.view();
        let own = route(&view.broker(id)?.address);
        view.brokers().find(|other| other.id != id && route(&other.address) == own).map(|other| other.id)
    }
}
