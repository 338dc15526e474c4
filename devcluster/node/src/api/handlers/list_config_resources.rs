//! ListConfigResources: resources with configs.
//!
//! versions: 0-1
//! behaviours: topics, brokers, groups and client metrics subscriptions, or the requested types; version 0 lists only
//! client metrics subscriptions
//! kips: 714, 1142
//! left out: loggers, which a node does not have

use std::collections::BTreeSet;

use kr_metadata::Image;
use kr_metadata::image::ResourceType;
use kr_wire::error_code::ErrorCode;
use kr_wire::message::{ResponseKind, StrBytes};
use kr_wire::messages::list_config_resources_response::ConfigResource;
use kr_wire::messages::{ListConfigResourcesRequest, ListConfigResourcesResponse};

use crate::request::{Answer, Context};
use crate::view::ClusterView;

/// First version with the requested types.
const FIRST_WITH_KINDS: i16 = 1;

/// Types that are listed by default.
const ALL: [ResourceType; 4] =
    [ResourceType::Topic, ResourceType::Broker, ResourceType::ClientMetrics, ResourceType::Group];

/// Handles ListConfigResources.
pub(crate) fn handle(view: &ClusterView<'_>, ctx: &Context, request: &ListConfigResourcesRequest) -> Answer {
    let asked: Option<Vec<ResourceType>> = match request.resource_types.as_slice() {
        _ if ctx.version < FIRST_WITH_KINDS => Some(vec![ResourceType::ClientMetrics]),
        [] => Some(ALL.to_vec()),
        kinds => kinds.iter().map(|kind| ResourceType::from_wire(*kind)).collect(),
    };
    let response = match asked {
        Some(kinds) => {
            let mut listed = BTreeSet::new();
            let found = kinds
                .iter()
                .filter(|kind| listed.insert(**kind))
                .flat_map(|kind| resources(view.image, *kind));
            ListConfigResourcesResponse::default().with_config_resources(found.collect())
        }
        None => ListConfigResourcesResponse::default().with_error_code(ErrorCode::UNSUPPORTED_VERSION.0),
    };
    Answer::now(ResponseKind::ListConfigResources(response))
}

fn resources(image: &Image, kind: ResourceType) -> Vec<ConfigResource> {
    let names: Vec<String> = match kind {
        ResourceType::Topic => image.topics_by_name().map(|topic| topic.name.to_string()).collect(),
        ResourceType::Broker => image.brokers().map(|broker| broker.id.to_string()).collect(),
        ResourceType::ClientMetrics | ResourceType::Group => {
            image.configs().names(kind).map(str::to_owned).collect()
        }
        ResourceType::BrokerLogger => Vec::new(),
    };
    let resource = |name| {
        ConfigResource::default()
            .with_resource_name(StrBytes::from_string(name))
            .with_resource_type(kind.to_wire())
    };
    names.into_iter().map(resource).collect()
}
