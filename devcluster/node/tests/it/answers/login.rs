//! Tests of logins: the gate in front of all APIs, framing, re-authentication, and the endpoints of each listener.

use std::time::Duration;

use bytes::Bytes;
use kr_node::{ConnId, Event, Listener, NODE_LOGIN_PREFIX, NodeSecret};
use kr_wire::api;
use kr_wire::error_code::ErrorCode;
use kr_wire::header::{self, RequestHeader};
use kr_wire::message::{self, RequestKind, ResponseKind};
use kr_wire::messages::incremental_alter_configs_request::{AlterConfigsResource, AlterableConfig};
use kr_wire::messages::{
    ApiKey, DescribeConfigsRequest, EnvelopeRequest, IncrementalAlterConfigsRequest, MetadataRequest,
    SaslAuthenticateRequest, SaslAuthenticateResponse, SaslHandshakeRequest, describe_configs_request,
};

use crate::answers::solo::Solo;

const SASL: (Listener, u16) = (Listener::Broker, 9092);
const TLS: (Listener, u16) = (Listener::Broker, 9192);
const OPEN: (Listener, u16) = (Listener::Broker, 9292);
const CONTROLLER: (Listener, u16) = (Listener::Controller, 9093);
const JAAS: &str = "listener.name.users.plain.sasl.jaas.config";
const NODE_SECRET: [u8; 32] = [7; 32];

fn start() -> Solo {
    let properties = [
        ("listeners", "USERS://:9092,SSL://:9192,PLAINTEXT://:9292"),
        ("advertised.listeners", "SSL://kafka.example.org:443"),
        ("listener.security.protocol.map", "USERS:SASL_PLAINTEXT"),
        ("sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-512"),
        (JAAS, "X required user_alice=geheim user_bob=geheim;"),
        ("listener.name.users.plain.connections.max.reauth.ms", "5000"),
        ("ssl.keystore.location", "/keys"),
        ("ssl.principal.mapping.rules", "RULE:CN=(.*)/$1/"),
    ];
    Solo::start_with(&properties, |config| {
        config.node_secret = Some(NodeSecret::new(NODE_SECRET));
        config.first_records = kr_node::scram_records("carol", "geheim", b"salt");
    })
}

fn frame(version: i16, request: &RequestKind) -> Bytes {
    let api_key = message::request_key(request);
    let header = RequestHeader { api_key, api_version: version, correlation_id: 1, client_id: None };
    Bytes::from(message::encode_request(&header, request).expect("valid").concat()).slice(4..)
}

/// Returns the response, or `None` if the node closes the connection without one.
fn call(solo: &mut Solo, conn: ConnId, version: i16, request: &RequestKind) -> Option<ResponseKind> {
    let (key, bytes) = (message::request_key(request), solo.exchange(conn, frame(version, request))?);
    let (_, length) = header::decode_response_header(key, version, &bytes).expect("a header");
    Some(message::decode_response(key, version, bytes.slice(length..)).expect("a response"))
}

fn handshake(solo: &mut Solo, conn: ConnId, version: i16, mechanism: &'static str) -> ErrorCode {
    let request =
        RequestKind::SaslHandshake(SaslHandshakeRequest::default().with_mechanism(mechanism.into()));
    let Some(ResponseKind::SaslHandshake(response)) = call(solo, conn, version, &request) else { panic!() };
    ErrorCode(response.error_code)
}

fn authenticate(solo: &mut Solo, conn: ConnId, message: &'static str) -> SaslAuthenticateResponse {
    let request =
        RequestKind::SaslAuthenticate(SaslAuthenticateRequest::default().with_auth_bytes(message.into()));
    let Some(ResponseKind::SaslAuthenticate(response)) = call(solo, conn, 2, &request) else { panic!() };
    response
}

fn log_in(solo: &mut Solo, conn: ConnId, message: &'static str) -> SaslAuthenticateResponse {
    assert_eq!(handshake(solo, conn, 1, "PLAIN"), ErrorCode::NONE);
    authenticate(solo, conn, message)
}

/// Returns the address of the broker in a Metadata response, or `None` if the request is refused.
fn advertised(solo: &mut Solo, conn: ConnId) -> Option<String> {
    let response = call(solo, conn, 12, &RequestKind::Metadata(MetadataRequest::default()))?;
    let ResponseKind::Metadata(response) = response else { panic!() };
    Some(format!("{}:{}", response.brokers[0].host, response.brokers[0].port))
}

fn count_lines(solo: &Solo, text: &str) -> usize {
    solo.lines.iter().filter(|line| line.contains(text)).count()
}

#[test]
fn every_other_api_is_refused_before_a_login_on_every_listener() {
    let mut solo = start();
    for listener in [SASL, TLS, CONTROLLER] {
        for row in api::rows() {
            let is_login = [ApiKey::ApiVersions as i16, ApiKey::SaslHandshake as i16].contains(&row.key);
            if is_login && listener != TLS {
                continue;
            }
            // A header without a body. If it passed the gate, the log would report an unreadable request.
            let header =
                [&row.key.to_be_bytes()[..], &row.max.to_be_bytes(), &[0, 0, 0, 1, 0xff, 0xff, 0]].concat();
            let conn = solo.open(listener);
            assert_eq!(solo.exchange(conn, header.into()), None, "{} on {listener:?}", row.name);
        }
    }
    assert_eq!(count_lines(&solo, "closing"), 0, "{:?}", solo.lines);
    assert!(
        count_lines(&solo, "sent Produce before authenticating; use security.protocol=SASL_PLAINTEXT") > 0
    );
}

#[test]
fn request_between_handshake_and_login_is_refused() {
    let mut solo = start();
    let conn = solo.open(SASL);
    handshake(&mut solo, conn, 1, "PLAIN");
    assert_eq!(advertised(&mut solo, conn), None);
}

#[test]
fn api_versions_may_be_repeated_before_a_login_only_after_an_error() {
    let mut solo = start();
    let conn = solo.open(SASL);
    let mut ask = |software: &'static str| {
        let request = kr_wire::messages::ApiVersionsRequest::default()
            .with_client_software_name(software.into())
            .with_client_software_version("1".into());
        let ResponseKind::ApiVersions(response) = call(&mut solo, conn, 3, &request.into())? else {
            panic!()
        };
        Some(ErrorCode(response.error_code))
    };
    assert_eq!(
        [ask("?"), ask("a"), ask("a")],
        [Some(ErrorCode::INVALID_REQUEST), Some(ErrorCode::NONE), None]
    );
    assert_eq!(count_lines(&solo, "repeated ApiVersions"), 1);
}

#[test]
fn each_listener_advertises_its_own_endpoint() {
    let mut solo = start();
    let [sasl, tls, open] = [SASL, TLS, OPEN].map(|listener| solo.open(listener));
    log_in(&mut solo, sasl, "\0alice\0geheim");
    solo.handle(Event::TlsEstablished { conn: tls, subject: Some("CN=app".to_owned()) });
    let addresses = [sasl, tls, open].map(|conn| advertised(&mut solo, conn).expect("logged in"));
    assert_eq!(addresses, ["127.0.0.1:9092", "kafka.example.org:443", "127.0.0.1:9292"]);
}

#[test]
fn certificate_without_a_mapping_rule_is_refused() {
    let mut solo = start();
    let conn = solo.open(TLS);
    solo.handle(Event::TlsEstablished { conn, subject: Some("O=other".to_owned()) });
    assert_eq!(advertised(&mut solo, conn), None);
    assert_eq!(
        count_lines(
            &solo,
            "for a client at 127.0.0.1: no rule of ssl.principal.mapping.rules matches \"O=other\""
        ),
        1
    );
}

#[test]
fn repeated_failure_is_answered_like_in_kafka_and_logged_once() {
    let mut solo = start();
    for _ in 0..50 {
        let conn = solo.open(SASL);
        let response = log_in(&mut solo, conn, "\0alice\0geheim2");
        assert_eq!(ErrorCode(response.error_code), ErrorCode::SASL_AUTHENTICATION_FAILED);
        assert_eq!(
            response.error_message.as_deref(),
            Some("Authentication failed: Invalid username or password")
        );
        assert!(solo.is_closed(conn));
    }
    let conn = solo.open(SASL);
    assert_eq!(handshake(&mut solo, conn, 1, "GSSAPI"), ErrorCode::UNSUPPORTED_SASL_MECHANISM);
    assert_eq!(count_lines(&solo, "PLAIN: wrong password for user \"alice\""), 1);
    assert_eq!(count_lines(&solo, "\"GSSAPI\" is not enabled; use PLAIN or SCRAM-SHA-512"), 1);
    assert_eq!(count_lines(&solo, "geheim"), 0);
}

#[test]
fn handshake_version_0_is_followed_by_raw_messages() {
    let mut solo = start();
    let conn = solo.open(SASL);
    handshake(&mut solo, conn, 0, "PLAIN");
    assert_eq!(solo.exchange(conn, "\0alice\0geheim".into()), Some(Bytes::new()));
    assert!(advertised(&mut solo, conn).is_some());
}

#[test]
fn first_records_create_scram_users() {
    let mut solo = start();
    let conn = solo.open(SASL);
    handshake(&mut solo, conn, 1, "SCRAM-SHA-512");
    assert!(authenticate(&mut solo, conn, "n,,n=carol,r=x").auth_bytes.ends_with(b",s=c2FsdA==,i=4096"));
}

#[test]
fn session_ends_unless_the_same_user_authenticates_again() {
    let mut solo = start();
    let [renewed, expired, changed] = [SASL; 3].map(|listener| solo.open(listener));
    for conn in [renewed, expired, changed] {
        assert_eq!(log_in(&mut solo, conn, "\0alice\0geheim").session_lifetime_ms, 5000);
    }
    solo.run_for(Duration::from_secs(6));
    assert_eq!(log_in(&mut solo, renewed, "\0alice\0geheim").error_code, 0);
    assert_eq!(handshake(&mut solo, renewed, 1, "PLAIN"), ErrorCode::ILLEGAL_SASL_STATE, "too soon");
    assert!(advertised(&mut solo, renewed).is_some());
    assert_eq!(advertised(&mut solo, expired), None);
    let message = log_in(&mut solo, changed, "\0bob\0geheim").error_message;
    assert_eq!(
        message.as_deref(),
        Some("Cannot change principals during re-authentication from User.alice: User.bob")
    );
}

#[test]
fn only_a_node_may_send_an_envelope() {
    let mut solo = start();
    let [client, node, impostor] = [CONTROLLER; 3].map(|listener| solo.open(listener));
    let login = |secret: [u8; 32]| Bytes::from([&NODE_LOGIN_PREFIX[4..], &secret].concat());
    assert_eq!(solo.exchange(impostor, login([8; 32])), None);
    assert_eq!(solo.exchange(node, login(NODE_SECRET)), Some(Bytes::new()));
    log_in(&mut solo, client, "\0alice\0geheim");
    let envelope = RequestKind::Envelope(EnvelopeRequest::default());
    for (conn, expected) in
        [(client, ErrorCode::CLUSTER_AUTHORIZATION_FAILED), (node, ErrorCode::INVALID_REQUEST)]
    {
        let Some(ResponseKind::Envelope(response)) = call(&mut solo, conn, 0, &envelope) else { panic!() };
        assert_eq!(ErrorCode(response.error_code), expected);
    }
}

#[test]
fn dynamic_configs_change_passwords_and_reload_key_stores() {
    const BROKER: i8 = 4;
    let mut solo = start();
    let admin = solo.open(OPEN);
    let set = |solo: &mut Solo, key: &'static str, value: &'static str| {
        let config = AlterableConfig::default().with_name(key.into()).with_value(Some(value.into()));
        let resource =
            AlterConfigsResource::default().with_resource_type(BROKER).with_resource_name("1".into());
        let request = IncrementalAlterConfigsRequest::default()
            .with_resources(vec![resource.with_configs(vec![config])]);
        call(solo, admin, 1, &RequestKind::IncrementalAlterConfigs(request)).expect("a response");
    };
    for reloads in 1..=2 {
        set(&mut solo, "listener.name.ssl.ssl.keystore.location", "/keys");
        assert_eq!(solo.reloads, reloads);
    }
    set(&mut solo, JAAS, "X required user_dave=geheim;");
    // An invalid value is rejected, so it causes no reload.
    set(&mut solo, JAAS, "X user_dave");
    assert_eq!((solo.reloads, count_lines(&solo, "keep their settings")), (3, 0));
    let [dave, alice] = [SASL; 2].map(|listener| solo.open(listener));
    assert_eq!(log_in(&mut solo, dave, "\0dave\0geheim").error_code, 0);
    assert_ne!(log_in(&mut solo, alice, "\0alice\0geheim").error_code, 0);

    let resource = describe_configs_request::DescribeConfigsResource::default().with_resource_type(BROKER);
    let request =
        DescribeConfigsRequest::default().with_resources(vec![resource.with_resource_name("1".into())]);
    let described =
        call(&mut solo, admin, 4, &RequestKind::DescribeConfigs(request.with_include_synonyms(true)));
    let described = format!("{described:?}");
    assert!(described.contains(JAAS) && !described.contains("geheim"));
}
