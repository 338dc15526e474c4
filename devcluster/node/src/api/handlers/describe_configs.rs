//! DescribeConfigs: configs of topics, brokers, groups and client metrics subscriptions.
//!
//! versions: 1-4
//! behaviours: values with source, synonyms and documentation; a node returns its own configs and the cluster-wide
//! defaults
//! kips: 133, 226, 524, 569, 714, 848
//! left out: loggers (a node has no log levels per class)

use kr_kafka::topic_name;
use kr_metadata::configs::DescribeOptions;
use kr_metadata::image::ResourceType;
use kr_wire::error_code::ErrorCode;
use kr_wire::message::{ResponseKind, StrBytes};
use kr_wire::messages::describe_configs_request::DescribeConfigsResource;
use kr_wire::messages::describe_configs_response::{DescribeConfigsResourceResult, DescribeConfigsResult};
use kr_wire::messages::{DescribeConfigsRequest, DescribeConfigsResponse};

use crate::request::{Answer, Context};
use crate::view::ClusterView;

/// Handles DescribeConfigs.
pub(crate) fn handle(view: &ClusterView<'_>, _: &Context, request: &DescribeConfigsRequest) -> Answer {
    let results = request.resources.iter().map(|resource| {
        let answer = DescribeConfigsResult::default()
            .with_resource_type(resource.resource_type)
            .with_resource_name(resource.resource_name.clone());
        match describe_resource(view, resource, request) {
            Ok(configs) => answer.with_error_message(None).with_configs(configs),
            Err((code, message)) => answer.with_error_code(code.0).with_error_message(message),
        }
    });
    let response = DescribeConfigsResponse::default().with_results(results.collect());
    Answer::now(ResponseKind::DescribeConfigs(response))
}

fn describe_resource(
    view: &ClusterView<'_>,
    resource: &DescribeConfigsResource,
    request: &DescribeConfigsRequest,
) -> Result<Vec<DescribeConfigsResourceResult>, (ErrorCode, Option<StrBytes>)> {
    let name = resource.resource_name.as_str();
    if resource.resource_type == ResourceType::Topic.to_wire() {
        if let Err(error) = topic_name::check(name) {
            let message = StrBytes::from_string(error.to_string());
            return Err((ErrorCode::INVALID_TOPIC_EXCEPTION, Some(message)));
        }
        if view.image.topic_by_name(name).is_none() {
            return Err((ErrorCode::UNKNOWN_TOPIC_OR_PARTITION, None));
        }
    }
    let options = DescribeOptions {
        keys: resource.configuration_keys.as_deref(),
        synonyms: request.include_synonyms,
        documentation: request.include_documentation,
    };
    view.configs()
        .describe(resource.resource_type, name, &options)
        .map_err(|refusal| (refusal.code, refusal.text()))
}
