//! Metadata of topics as undecoded bytes. For 100,000 partitions, the response has 5 MB, so the caller can decode it on
//! another thread. The client does not store these topics, only the brokers after [`Client::learn_brokers`].

use bytes::Bytes;
use kafka_protocol::messages::MetadataRequest;
use kr_wire::error_code::ErrorCode;
use kr_wire::messages::MetadataResponse;

use crate::Client;
use crate::calls::{Call, decode};
use crate::error::Error;
use crate::metadata_request::{Topics, metadata_request};
use crate::options::Address;
use crate::pool::ConnectionUse;
use crate::routing::Route;

/// Metadata response that has not been decoded.
#[derive(Clone, Debug)]
pub struct MetadataBytes {
    body: Bytes,
    version: i16,
    address: Address,
}

impl MetadataBytes {
    /// Returns the size in bytes.
    pub fn len(&self) -> usize {
        self.body.len()
    }

    /// Returns true if the response is empty.
    pub fn is_empty(&self) -> bool {
        self.body.is_empty()
    }

    /// Returns the version of the response. Leader epochs are reliable from version 9 on (KAFKA-9212).
    pub fn version(&self) -> i16 {
        self.version
    }

    /// Decodes the response. This takes 10 to 25 ms for 100,000 partitions.
    pub fn decode(self) -> Result<MetadataResponse, Error> {
        let Self { body, version, address } = self;
        let response = decode::<MetadataRequest>(&address, version, body)?;
        ErrorCode(response.error_code)
            .ok()
            .map_err(|code| Error::broker("read the cluster's metadata", code, None))?;
        Ok(response)
    }
}

impl Client {
    /// Requests the metadata of these topics, or of all, without retries.
    pub async fn metadata_bytes(&self, route: Route<'_>, topics: Topics<'_>) -> Result<MetadataBytes, Error> {
        let connection = self.reach(route, ConnectionUse::Control).await?;
        let version = connection.choose(MetadataRequest::KEY, MetadataRequest::NAME)?;
        let wait = self.options().request_timeout.min(self.options().timeout);
        let request = metadata_request(topics).encode_body(version);
        let answered = connection.ask(MetadataRequest::KEY, version, request, wait).await;
        let address = connection.address().clone();
        match answered {
            Ok(body) => Ok(MetadataBytes { body, version, address }),
            Err(error) => {
                self.note_failure(&address);
                Err(error)
            }
        }
    }

    /// Stores the brokers of a Metadata response, but not its topics.
    pub fn learn_brokers(&self, response: &MetadataResponse) {
        let brokers = MetadataResponse::default()
            .with_cluster_id(response.cluster_id.clone())
            .with_controller_id(response.controller_id)
            .with_brokers(response.brokers.clone());
        self.view().update(brokers, false);
    }
}
