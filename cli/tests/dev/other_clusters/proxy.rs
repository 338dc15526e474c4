//! A proxy before each broker of a dev cluster, which makes it answer like another server.
//!
//! It changes only what an [`Imitation`] lists. All other behaviour stays that of Kafka 4.4.

use std::collections::BTreeMap;
use std::io::{Read, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::{Arc, Mutex};

use bytes::Bytes;
use kr_wire::api::ApiKey;
use kr_wire::error_code::ErrorCode;
use kr_wire::header::{RequestHeader, decode_response_header};
use kr_wire::message::{ResponseKind, decode_response, encode_response};
use kr_wire::messages::api_versions_response::ApiVersion;
use kr_wire::messages::{ApiVersionsResponse, DescribeConfigsResponse, DescribeLogDirsResponse};

/// `ResourceType` of a broker in DescribeConfigs.
const BROKER_RESOURCE: i8 = 4;

/// Description of a server.
pub struct Imitation {
    /// APIs that it offers, as `KEY:HIGHEST_VERSION`.
    pub apis: &'static str,
    pub quirks: &'static [Quirk],
}

/// Behaviour that differs from Apache Kafka.
#[derive(Clone, Copy, PartialEq)]
pub enum Quirk {
    /// It closes the connection at an unknown version of ApiVersions.
    ClosesAtNewApiVersions,
    /// Partitions have a leader, but no replicas.
    ListsNoReplicas,
    /// ListGroups leaves out the groups without members.
    HidesEmptyGroups,
    /// The configs of every broker fail with this error.
    RejectsBrokerConfigs(ErrorCode),
    /// Topics have no `min.insync.replicas`.
    HasNoMinIsr,
    /// CreateTopics and IncrementalAlterConfigs make their change in spite of `validate_only`.
    IgnoresValidateOnly,
    /// DescribeLogDirs and DescribeQuorum are denied to every user.
    DeniesDisksAndQuorum,
    /// DescribeLogDirs lists each replica again in the bucket of tiered storage.
    ListsBucketAsLogDir,
}

/// Running proxy.
pub struct Proxy {
    /// Value for `--address-map`.
    pub address_map: String,
    /// Keys and versions of the requests that the server does not offer.
    pub unoffered: Arc<Mutex<Vec<(i16, i16)>>>,
}

impl Proxy {
    /// Starts a proxy for each of these addresses. They run until the process ends.
    pub fn start(imitation: &'static Imitation, brokers: &str) -> Self {
        let unoffered = Arc::default();
        let mut rules = Vec::new();
        for broker in brokers.split(',') {
            let listener = TcpListener::bind("127.0.0.1:0").unwrap();
            rules.push(format!("{broker}={}", listener.local_addr().unwrap()));

            let server = Server { imitation, broker: broker.to_owned(), unoffered: Arc::clone(&unoffered) };
            std::thread::spawn(move || {
                for client in listener.incoming().flatten() {
                    let server = server.clone();
                    std::thread::spawn(move || server.serve(client));
                }
            });
        }
        Self { address_map: rules.join(","), unoffered }
    }
}

#[derive(Clone)]
struct Server {
    imitation: &'static Imitation,
    broker: String,
    unoffered: Arc<Mutex<Vec<(i16, i16)>>>,
}

impl Server {
    fn serve(&self, mut client: TcpStream) -> Option<()> {
        let mut broker = TcpStream::connect(&self.broker).ok()?;
        client.set_nodelay(true).ok()?;
        let highest = self.imitation.highest_versions();

        loop {
            let request = read_frame(&mut client)?;
            let (header, _) = RequestHeader::decode(&request[4..]).ok()?;
            let is_offered = highest.get(&header.api_key).is_some_and(|most| header.api_version <= *most);

            let response = if header.api_key == ApiKey::ApiVersions as i16 {
                self.versions(&header, is_offered)?
            } else if is_offered {
                broker.write_all(&self.as_understood(&header, request.to_vec())).ok()?;
                self.changed(&header, read_frame(&mut broker)?)
            } else {
                self.unoffered.lock().unwrap().push((header.api_key, header.api_version));
                return None;
            };
            client.write_all(&response).ok()?;
        }
    }

    fn as_understood(&self, header: &RequestHeader, mut request: Vec<u8>) -> Vec<u8> {
        let has_flag =
            [ApiKey::CreateTopics as i16, ApiKey::IncrementalAlterConfigs as i16].contains(&header.api_key);
        if has_flag && self.imitation.quirks.contains(&Quirk::IgnoresValidateOnly) {
            // In flexible versions, only the empty list of tagged fields follows `validate_only`.
            let flag = request.len() - 2;
            request[flag] = 0;
        }
        request
    }

    fn versions(&self, header: &RequestHeader, is_offered: bool) -> Option<Bytes> {
        if !is_offered && self.imitation.quirks.contains(&Quirk::ClosesAtNewApiVersions) {
            return None;
        }

        let row = |(key, highest)| ApiVersion::default().with_api_key(key).with_max_version(highest);
        let apis = self.imitation.highest_versions().into_iter().map(row).collect();
        let response = ApiVersionsResponse::default().with_api_keys(apis);
        if is_offered {
            return Some(frame(header, header.api_version, &response.into()));
        }
        Some(frame(header, 0, &response.with_error_code(ErrorCode::UNSUPPORTED_VERSION.0).into()))
    }

    fn changed(&self, header: &RequestHeader, answer: Bytes) -> Bytes {
        let has_records = [ApiKey::Produce as i16, ApiKey::Fetch as i16].contains(&header.api_key);
        if has_records {
            return answer;
        }

        let (_, length) = decode_response_header(header.api_key, header.api_version, &answer[4..]).unwrap();
        let body = answer.slice(4 + length..);
        let mut response = decode_response(header.api_key, header.api_version, body).unwrap();
        for quirk in self.imitation.quirks {
            quirk.apply(&mut response);
        }
        frame(header, header.api_version, &response)
    }
}

impl Imitation {
    fn highest_versions(&self) -> BTreeMap<i16, i16> {
        let pairs = self.apis.split_whitespace().filter_map(|api| api.split_once(':'));
        pairs.map(|(key, highest)| (key.parse().unwrap(), highest.parse().unwrap())).collect()
    }
}

impl Quirk {
    fn apply(self, response: &mut ResponseKind) {
        let denied = ErrorCode::CLUSTER_AUTHORIZATION_FAILED.0;
        match (self, response) {
            (Self::ListsNoReplicas, ResponseKind::Metadata(metadata)) => {
                for partition in metadata.topics.iter_mut().flat_map(|topic| &mut topic.partitions) {
                    partition.replica_nodes.clear();
                    partition.isr_nodes.clear();
                }
            }
            (Self::HidesEmptyGroups, ResponseKind::ListGroups(listed)) => {
                listed.groups.retain(|group| group.group_state.as_str() != "Empty");
            }
            (Self::RejectsBrokerConfigs(code), ResponseKind::DescribeConfigs(described)) => {
                reject_brokers(described, code);
            }
            (Self::HasNoMinIsr, ResponseKind::DescribeConfigs(described)) => {
                for result in &mut described.results {
                    result.configs.retain(|config| config.name.as_str() != "min.insync.replicas");
                }
            }
            (Self::DeniesDisksAndQuorum, ResponseKind::DescribeLogDirs(described)) => {
                described.error_code = denied;
                described.results.clear();
            }
            (Self::DeniesDisksAndQuorum, ResponseKind::DescribeQuorum(described)) => {
                described.error_code = denied;
                described.topics.clear();
                described.nodes.clear();
            }
            (Self::ListsBucketAsLogDir, ResponseKind::DescribeLogDirs(described)) => add_bucket(described),
            _ => {}
        }
    }
}

fn reject_brokers(described: &mut DescribeConfigsResponse, code: ErrorCode) {
    for result in described.results.iter_mut().filter(|result| result.resource_type == BROKER_RESOURCE) {
        result.error_code = code.0;
        result.configs.clear();
    }
}

fn add_bucket(described: &mut DescribeLogDirsResponse) {
    let local = described.results.first().filter(|dir| !dir.topics.is_empty()).cloned();
    described.results.extend(local.map(|dir| dir.with_log_dir("remote://bucket".into())));
}

fn frame(header: &RequestHeader, version: i16, response: &ResponseKind) -> Bytes {
    encode_response(header.correlation_id, header.api_key, version, response).unwrap().concat().into()
}

/// Reads a frame with its length field.
fn read_frame(from: &mut TcpStream) -> Option<Bytes> {
    let mut length = [0; 4];
    from.read_exact(&mut length).ok()?;

    let mut frame = length.to_vec();
    frame.resize(4 + u32::from_be_bytes(length) as usize, 0);
    from.read_exact(&mut frame[4..]).ok()?;
    Some(frame.into())
}
