//! Registration of this node as a controller, which is repeated after each change of the quorum leader (KIP-919).

use kr_kafka::features;
use kr_wire::ids::Uuid;
use kr_wire::message::{RequestKind, ResponseKind};
use kr_wire::messages::ControllerRegistrationRequest;
use kr_wire::messages::controller_registration_request::{Feature, Listener};

use crate::config::NodeConfig;
use crate::env::Env;
use crate::network::links::CallTag;
use crate::quorum::Quorum;

/// `metadata.version` from which controllers register themselves (3.7-IV0).
const FIRST_LEVEL: i16 = 15;

/// State of the registration.
pub(crate) struct ControllerRegistration {
    /// Incarnation id of this run.
    incarnation: Uuid,
    /// True if the current leader of the quorum has the registration, or a request is pending.
    is_registered: bool,
}

impl ControllerRegistration {
    pub(crate) fn new(incarnation: Uuid) -> Self {
        Self { incarnation, is_registered: false }
    }

    /// Sends the registration if this node is a controller and the metadata lacks it.
    pub(crate) fn tick(&mut self, env: &mut Env, quorum: &Quorum) {
        let image = quorum.image();
        if self.is_registered
            || !env.config.roles.is_controller()
            || image.metadata_version().unwrap_or(0) < FIRST_LEVEL
        {
            return;
        }
        if image.controllers().any(|c| c.id == env.config.node_id && c.incarnation == self.incarnation) {
            self.is_registered = true;
            return;
        }
        let request = request(&env.config, self.incarnation);
        self.is_registered = env.call_controller(quorum, CallTag::RegisterController, request);
    }

    /// Handles the response of the active controller, or `None` if there is none.
    pub(crate) fn answered(&mut self, response: Option<ResponseKind>) {
        self.is_registered =
            matches!(response, Some(ResponseKind::ControllerRegistration(r)) if r.error_code == 0);
    }

    pub(crate) fn controller_moved(&mut self) {
        self.is_registered = false;
    }
}

fn request(config: &NodeConfig, incarnation: Uuid) -> RequestKind {
    let listener = Listener::default()
        .with_name(config.controller_listener().into())
        .with_host(config.host.clone().into())
        .with_port(config.controller_port);
    let features = features::supported().into_iter().map(|(name, min, max)| {
        Feature::default()
            .with_name(name.into())
            .with_min_supported_version(min)
            .with_max_supported_version(max)
    });
    let request = ControllerRegistrationRequest::default()
        .with_controller_id(config.node_id.0)
        .with_incarnation_id(incarnation)
        .with_listeners(vec![listener])
        .with_features(features.collect());
    RequestKind::ControllerRegistration(request)
}
