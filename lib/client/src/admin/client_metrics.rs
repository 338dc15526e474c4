//! Subscriptions to client metrics (KIP-714), listed with ListConfigResources (KIP-1142).

use kafka_protocol::messages::ListConfigResourcesRequest;

use crate::Client;
use crate::error::Error;
use crate::routing::Route;

/// `ConfigResource.Type.CLIENT_METRICS`.
const CLIENT_METRICS: i8 = 16;

impl Client {
    /// Returns the names of the subscriptions in ascending order. Requires Kafka 3.7 or newer.
    pub async fn list_client_metrics(&self) -> Result<Vec<String>, Error> {
        let what = "list subscriptions to client metrics";
        // Version 0 always lists client metrics.
        let build = |version| {
            let wanted = if version >= 1 { vec![CLIENT_METRICS] } else { Vec::new() };
            ListConfigResourcesRequest::default().with_resource_types(wanted)
        };
        let answer = self.ask(Route::Any, what, build).await?;
        let resources = answer.response.config_resources.iter();
        let wanted = resources.filter(|resource| resource.resource_type == CLIENT_METRICS);
        let mut names: Vec<String> = wanted.map(|r| r.resource_name.as_str().to_owned()).collect();
        names.sort();
        Ok(names)
    }
}
