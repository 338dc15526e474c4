//! Secured cluster with a super user, who creates its contents, and a stranger, for whom there is no ACL.

use std::time::Duration;

use bytes::Bytes;
use kr_metadata::Image;
use kr_node::{ConnId, Listener};
use kr_wire::api::{self, ApiKey};
use kr_wire::header::{RequestHeader, decode_response_header};
use kr_wire::ids::{Offset, Uuid};
use kr_wire::message::{self, RequestKind, ResponseKind};
use kr_wire::messages as m;

use super::requests::requests;
use crate::answers::access::STANDARD;
use crate::answers::solo::Solo;

pub const TOPIC: &str = "orders";
pub const METADATA_TOPIC: &str = "__cluster_metadata";
pub const METADATA_TOPIC_ID: Uuid = Uuid::from_u128(1);
/// A classic group with offsets, a consumer group, a share group and a streams group.
pub const GROUPS: [&str; 4] = ["billing", "crew", "workers", "pipeline"];
pub const TRANSACTIONAL_ID: &str = "payments";

const USERS: &str = "X required user_admin=p user_stranger=p;";
const PROPERTIES: [(&str, &str); 16] = [
    STANDARD,
    ("super.users", "User:admin"),
    ("listeners", "SASL_PLAINTEXT://:9092"),
    ("sasl.enabled.mechanisms", "PLAIN"),
    ("listener.name.sasl_plaintext.plain.sasl.jaas.config", USERS),
    ("delegation.token.secret.key", "key"),
    ("group.initial.rebalance.delay.ms", "0"),
    ("group.streams.initial.rebalance.delay.ms", "0"),
    ("offsets.topic.num.partitions", "1"),
    ("offsets.topic.replication.factor", "1"),
    ("share.coordinator.state.topic.min.isr", "1"),
    ("share.coordinator.state.topic.num.partitions", "1"),
    ("share.coordinator.state.topic.replication.factor", "1"),
    ("transaction.state.log.min.isr", "1"),
    ("transaction.state.log.num.partitions", "1"),
    ("transaction.state.log.replication.factor", "1"),
];

/// Ids that the cluster has chosen. The requests of the stranger use them.
#[derive(Default)]
pub struct Names {
    pub topic_id: Uuid,
    pub producer_id: m::ProducerId,
    pub producer_epoch: i16,
    pub member_id: message::StrBytes,
    pub token_hmac: Bytes,
}

/// Everything that a request could change.
#[derive(PartialEq)]
pub struct State {
    metadata: Image,
    /// Start and end of each log, which includes the records of all coordinators.
    logs: Vec<(String, Offset, Offset)>,
    /// State that is only in memory or in the file system, as the super user sees it.
    descriptions: Vec<ResponseKind>,
}

pub struct Cluster {
    solo: Solo,
    admin: ConnId,
    /// Connections of the stranger to the broker listener and the controller listener.
    stranger: [ConnId; 2],
}

impl Cluster {
    pub fn empty() -> Self {
        let mut solo = Solo::start(&PROPERTIES);
        let (broker, controller) = ((Listener::Broker, 9092), (Listener::Controller, 9093));
        let admin = log_in(&mut solo, broker, "admin");
        let stranger = [broker, controller].map(|listener| log_in(&mut solo, listener, "stranger"));
        Self { solo, admin, stranger }
    }

    /// Starts a cluster with a topic, records, groups of each type, offsets, an open transaction, a config, a quota, a user,
    /// a token and an ACL. The super user sends the same requests that the stranger tries later.
    pub fn populated() -> (Self, Names) {
        let (mut cluster, mut names) = (Self::empty(), Names::default());
        let ResponseKind::CreateTopics(created) = cluster.succeed(&names, ApiKey::CreateTopics, 7) else {
            panic!()
        };
        names.topic_id = created.topics[0].topic_id;
        cluster.succeed(&names, ApiKey::FindCoordinator, 4);
        cluster.succeed(&names, ApiKey::Produce, 9);
        cluster.succeed(&names, ApiKey::OffsetCommit, 8);
        let ResponseKind::JoinGroup(joined) = cluster.succeed(&names, ApiKey::JoinGroup, 3) else { panic!() };
        names.member_id = joined.member_id;
        let ResponseKind::InitProducerId(producer) = cluster.succeed(&names, ApiKey::InitProducerId, 4)
        else {
            panic!()
        };
        (names.producer_id, names.producer_epoch) = (producer.producer_id, producer.producer_epoch);
        cluster.succeed(&names, ApiKey::AddPartitionsToTxn, 3);
        let ResponseKind::CreateDelegationToken(token) =
            cluster.succeed(&names, ApiKey::CreateDelegationToken, 3)
        else {
            panic!()
        };
        names.token_hmac = token.hmac;
        for api in [
            ApiKey::SyncGroup,
            ApiKey::ConsumerGroupHeartbeat,
            ApiKey::ShareGroupHeartbeat,
            ApiKey::StreamsGroupHeartbeat,
            ApiKey::IncrementalAlterConfigs,
            ApiKey::AlterClientQuotas,
            ApiKey::AlterUserScramCredentials,
            ApiKey::CreateAcls,
        ] {
            cluster.succeed(&names, api, api::row(api as i16).expect("an API").max);
        }
        cluster.finish_background_work();
        (cluster, names)
    }

    /// Repeats the requests of an API as the super user until they have no errors. Returns the first response.
    fn succeed(&mut self, names: &Names, api: ApiKey, version: i16) -> ResponseKind {
        let mut responses = Vec::new();
        for request in requests(names, Listener::Broker, api, version) {
            let mut attempts = 0;
            responses.push(loop {
                let response = call(&mut self.solo, self.admin, version, &request);
                if super::errors(&response, version).is_empty() {
                    break response;
                }
                attempts += 1;
                assert!(attempts < 50, "{response:?}");
                self.solo.run_for(Duration::from_millis(20));
            });
        }
        responses.remove(0)
    }

    /// Waits for work that a request starts without awaiting it, such as the creation of a topic.
    pub fn finish_background_work(&mut self) {
        self.solo.run_for(Duration::from_secs(2));
    }

    pub fn ask_as_stranger(
        &mut self,
        listener: Listener,
        version: i16,
        request: &RequestKind,
    ) -> ResponseKind {
        call(&mut self.solo, self.stranger[usize::from(listener == Listener::Controller)], version, request)
    }

    pub fn state(&mut self) -> State {
        let describe = |api| {
            let version = api::row(api as i16).expect("an API").max;
            call(
                &mut self.solo,
                self.admin,
                version,
                &requests(&Names::default(), Listener::Broker, api, version)[0],
            )
        };
        let descriptions =
            [ApiKey::DescribeGroups, ApiKey::DescribeLogDirs, ApiKey::ListGroups].map(describe).to_vec();
        let node = self.solo.node().inspect();
        let logs =
            node.replicas().map(|r| (r.topic().to_owned(), r.log().start_offset(), r.log().end_offset()));
        State { metadata: node.image().clone(), logs: logs.collect(), descriptions }
    }
}

fn log_in(solo: &mut Solo, listener: (Listener, u16), user: &str) -> ConnId {
    let conn = solo.open(listener);
    call(solo, conn, 1, &m::SaslHandshakeRequest::default().with_mechanism("PLAIN".into()).into());
    let login = m::SaslAuthenticateRequest::default().with_auth_bytes(format!("\0{user}\0p").into());
    assert_eq!(super::errors(&call(solo, conn, 2, &login.into()), 2), [], "{user} on {listener:?}");
    conn
}

fn call(solo: &mut Solo, conn: ConnId, api_version: i16, request: &RequestKind) -> ResponseKind {
    let api_key = message::request_key(request);
    let header = RequestHeader { api_key, api_version, correlation_id: 1, client_id: None };
    let frame = message::encode_request(&header, request).unwrap_or_else(|error| panic!("{error}"));
    let bytes = solo.exchange(conn, Bytes::from(frame.concat()).slice(4..));
    let bytes = bytes.unwrap_or_else(|| panic!("no response to {request:?}: {:?}", solo.lines.last()));
    let (_, length) = decode_response_header(api_key, api_version, &bytes).expect("a header");
    message::decode_response(api_key, api_version, bytes.slice(length..)).expect("a response")
}
