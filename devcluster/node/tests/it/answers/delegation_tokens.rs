//! Tests of the APIs for delegation tokens. `admin` is a super user, and there are no ACLs.

use std::time::Duration;

use bytes::Bytes;
use kr_kafka::scram::token_hmac;
use kr_node::{ConnId, Listener};
use kr_wire::error_code::ErrorCode;
use kr_wire::header::{RequestHeader, decode_response_header};
use kr_wire::message::{self, RequestKind, ResponseKind};
use kr_wire::messages as m;

use crate::answers::access::STANDARD;
use crate::answers::solo::Solo;

const SECRET: (&str, &str) = ("delegation.token.secret.key", "key");

/// Connection to a node.
#[derive(Clone, Copy)]
struct Client(ConnId);

macro_rules! ask {
    ($solo:expr, $client:expr, $api:ident $version:literal, $request:expr) => {
        match $client.call($solo, $version, &RequestKind::$api($request)) {
            ResponseKind::$api(response) => response,
            other => panic!("unexpected {other:?}"),
        }
    };
}

fn start(properties: &[(&str, &str)]) -> Solo {
    let common = [
        STANDARD,
        ("super.users", "User:admin"),
        ("listeners", "SASL_PLAINTEXT://:9092,PLAINTEXT://:9292"),
        ("sasl.enabled.mechanisms", "PLAIN"),
        (
            "listener.name.sasl_plaintext.plain.sasl.jaas.config",
            "X required user_admin=p user_alice=p user_bob=p;",
        ),
    ];
    Solo::start(&[&common[..], properties].concat())
}

impl Client {
    fn of(solo: &mut Solo, user: &str) -> Self {
        let client = Self(solo.open((Listener::Broker, 9092)));
        ask!(solo, client, SaslHandshake 1, m::SaslHandshakeRequest::default().with_mechanism("PLAIN".into()));
        let login = m::SaslAuthenticateRequest::default().with_auth_bytes(format!("\0{user}\0p").into());
        assert_eq!(ask!(solo, client, SaslAuthenticate 2, login).error_code, 0);
        client
    }

    fn call(self, solo: &mut Solo, api_version: i16, request: &RequestKind) -> ResponseKind {
        let api_key = message::request_key(request);
        let header = RequestHeader { api_key, api_version, correlation_id: 1, client_id: None };
        let frame = Bytes::from(message::encode_request(&header, request).unwrap().concat()).slice(4..);
        let bytes = solo.exchange(self.0, frame).unwrap();
        let (_, length) = decode_response_header(api_key, api_version, &bytes).unwrap();
        message::decode_response(api_key, api_version, bytes.slice(length..)).unwrap()
    }

    fn create(self, solo: &mut Solo, owner: &'static str) -> m::CreateDelegationTokenResponse {
        let request = m::CreateDelegationTokenRequest::default()
            .with_owner_principal_type(Some("User".into()))
            .with_owner_principal_name(Some(owner.into()))
            .with_max_lifetime_ms(10_000);
        ask!(solo, self, CreateDelegationToken 3, request)
    }

    fn renew(self, solo: &mut Solo, hmac: &Bytes, period_ms: i64) -> (ErrorCode, i64) {
        let request = m::RenewDelegationTokenRequest::default().with_hmac(hmac.clone());
        let response = ask!(solo, self, RenewDelegationToken 2, request.with_renew_period_ms(period_ms));
        (ErrorCode(response.error_code), response.expiry_timestamp_ms)
    }

    fn expire(self, solo: &mut Solo, hmac: &Bytes, period_ms: i64) -> ErrorCode {
        let request = m::ExpireDelegationTokenRequest::default().with_hmac(hmac.clone());
        ErrorCode(
            ask!(solo, self, ExpireDelegationToken 2, request.with_expiry_time_period_ms(period_ms))
                .error_code,
        )
    }

    fn hmacs(self, solo: &mut Solo) -> Vec<Bytes> {
        let request = m::DescribeDelegationTokenRequest::default().with_owners(None);
        ask!(solo, self, DescribeDelegationToken 3, request)
            .tokens
            .into_iter()
            .map(|token| token.hmac)
            .collect()
    }
}

#[test]
fn only_the_owner_sees_renews_and_expires_a_token() {
    let solo = &mut start(&[SECRET]);
    let (alice, bob) = (Client::of(solo, "alice"), Client::of(solo, "bob"));
    let token = alice.create(solo, "");
    assert_eq!((token.error_code, token.principal_name.as_str()), (0, "alice"));
    assert_eq!(token.hmac, token_hmac("key", &token.token_id));
    assert_eq!((alice.hmacs(solo), bob.hmacs(solo)), (vec![token.hmac.clone()], Vec::new()));
    assert_eq!(bob.renew(solo, &token.hmac, 1000).0, ErrorCode::DELEGATION_TOKEN_OWNER_MISMATCH);
    assert_eq!(bob.expire(solo, &token.hmac, -1), ErrorCode::DELEGATION_TOKEN_OWNER_MISMATCH);
    assert_eq!(alice.renew(solo, &token.hmac, 99_000), (ErrorCode::NONE, token.issue_timestamp_ms + 10_000));
    assert_eq!(alice.expire(solo, &token.hmac, -1), ErrorCode::NONE);
    assert_eq!(alice.renew(solo, &token.hmac, 1000).0, ErrorCode::DELEGATION_TOKEN_NOT_FOUND);
}

#[test]
fn expired_token_cannot_be_renewed_and_is_removed() {
    let solo = &mut start(&[SECRET, ("delegation.token.expiry.check.interval.ms", "5000")]);
    let alice = Client::of(solo, "alice");
    let hmac = alice.create(solo, "").hmac;
    assert_eq!(alice.expire(solo, &hmac, 100), ErrorCode::NONE);
    solo.run_for(Duration::from_secs(1));
    assert_eq!(alice.renew(solo, &hmac, 1000).0, ErrorCode::DELEGATION_TOKEN_EXPIRED);
    solo.run_for(Duration::from_secs(5));
    assert!(alice.hmacs(solo).is_empty());
}

#[test]
fn token_for_another_owner_needs_a_right() {
    let solo = &mut start(&[SECRET]);
    let (admin, alice) = (Client::of(solo, "admin"), Client::of(solo, "alice"));
    assert_eq!(alice.create(solo, "bob").error_code, ErrorCode::DELEGATION_TOKEN_AUTHORIZATION_FAILED.0);
    let token = admin.create(solo, "alice");
    assert_eq!(token.token_requester_principal_name.as_str(), "admin");
    assert_eq!(alice.hmacs(solo), [token.hmac]);
}

#[test]
fn tokens_need_a_login_and_a_secret_key() {
    let solo = &mut start(&[]);
    let (alice, anonymous) = (Client::of(solo, "alice"), Client(solo.open((Listener::Broker, 9292))));
    assert_eq!(alice.create(solo, "").error_code, ErrorCode::DELEGATION_TOKEN_AUTH_DISABLED.0);
    assert_eq!(anonymous.create(solo, "").error_code, ErrorCode::DELEGATION_TOKEN_REQUEST_NOT_ALLOWED.0);
}
