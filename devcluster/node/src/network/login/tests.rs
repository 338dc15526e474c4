//! Tests of the mechanisms: valid logins, each cause of a rejection, and seeded mutations of valid messages.

use std::path::Path;

use base64::Engine;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};
use kr_kafka::sasl::Mechanism;
use kr_kafka::scram::{Hash, MIN_ITERATIONS, token_hmac};
use kr_log::Disk;
use kr_log::testing::MemDisk;
use kr_metadata::image::Image;
use kr_wire::metadata_records::DelegationTokenRecord;
use rand_chacha::ChaCha8Rng;
use rand_chacha::rand_core::{Rng, SeedableRng};
use ring::rand::SystemRandom;
use ring::signature::{ECDSA_P256_SHA256_FIXED_SIGNING, EcdsaKeyPair, KeyPair};
use serde_json::{Value, json};

use super::failures::UNKNOWN_USER;
use super::sasl::{Exchange, Identity, LoginInputs, Rejection, Step};
use super::{advance, scram_records};
use crate::config::listeners::Listeners;
use crate::config::login::SaslSettings;

const PASSWORD: &str = "geheim";
/// Current time in seconds.
const NOW: i64 = 1_700_000_000;
const SCRAM: Mechanism = Mechanism::Scram(Hash::Sha256);

/// Listener with all mechanisms, the user `a,b=c`, and a valid and an expired delegation token.
struct Fixture {
    settings: SaslSettings,
    image: Image,
    disk: MemDisk,
    key: EcdsaKeyPair,
}

fn new_key() -> EcdsaKeyPair {
    let (algorithm, random) = (&ECDSA_P256_SHA256_FIXED_SIGNING, SystemRandom::new());
    let document = EcdsaKeyPair::generate_pkcs8(algorithm, &random).unwrap();
    EcdsaKeyPair::from_pkcs8(algorithm, document.as_ref(), &random).unwrap()
}

fn bearer(header: &Value, claims: &Value, key: Option<&EcdsaKeyPair>) -> String {
    let signed = [header, claims].map(|part| URL_SAFE_NO_PAD.encode(part.to_string())).join(".");
    let sign = |key: &EcdsaKeyPair| key.sign(&SystemRandom::new(), signed.as_bytes()).unwrap();
    let signature = key.map(|key| URL_SAFE_NO_PAD.encode(sign(key))).unwrap_or_default();
    format!("n,,\x01auth=Bearer {signed}.{signature}\x01trace=1\x01\x01")
}

fn claims() -> Value {
    json!({"sub": "alice", "iat": NOW, "exp": NOW + 60, "iss": "idp", "aud": ["other", "kafka"]})
}

impl Fixture {
    fn signed() -> Self {
        Self::with(&[
            ("sasl.oauthbearer.jwks.endpoint.url", "file:///jwks.json"),
            ("sasl.oauthbearer.expected.audience", "kafka"),
            ("sasl.oauthbearer.expected.issuer", "idp"),
        ])
    }

    fn with(more: &[(&str, &str)]) -> Self {
        let common = [
            ("listeners", "SASL_PLAINTEXT://:1"),
            ("sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256,OAUTHBEARER"),
            ("listener.name.sasl_plaintext.plain.sasl.jaas.config", "X required user_alice=geheim;"),
            ("delegation.token.secret.key", "key"),
        ];
        let properties = common.iter().chain(more).map(|(key, value)| (key.to_string(), value.to_string()));
        let settings = Listeners::read(&properties.collect()).unwrap().brokers.remove(0).sasl.unwrap();
        let mut records = scram_records("a,b=c", PASSWORD, b"salt");
        for (id, seconds) in [("valid", NOW + 1), ("old", NOW)] {
            let (token_id, owner) = (id.to_owned(), "User:owner".to_owned());
            let expiration_timestamp = seconds * 1000;
            records.push(
                DelegationTokenRecord { token_id, owner, expiration_timestamp, ..Default::default() }.into(),
            );
        }
        let mut image = Image::default();
        records.iter().for_each(|record| image.apply(record).unwrap());
        let (disk, key) = (MemDisk::new(0), new_key());
        let (x, y) = key.public_key().as_ref()[1..].split_at(32);
        let [x, y] = [x, y].map(|number| URL_SAFE_NO_PAD.encode(number));
        let keys = json!({"keys": [{"kty": "EC", "crv": "P-256", "kid": "1", "x": x, "y": y}]});
        disk.put(Path::new("/jwks.json"), keys.to_string().as_bytes(), false).unwrap();
        Self { settings, image, disk, key }
    }

    fn advance(&self, exchange: Exchange, message: &[u8]) -> Result<Step, Rejection> {
        let Self { settings, image, disk, .. } = self;
        advance(exchange, message, &LoginInputs { settings, image, disk, wall_ms: NOW * 1000, random: 7 })
    }

    /// Sends the messages of a login. Returns the identity, or the cause for the log.
    fn log_in(&self, mechanism: Mechanism, messages: &[impl AsRef<[u8]>]) -> Result<Identity, String> {
        let mut exchange = Exchange::First(mechanism);
        for message in messages {
            exchange = match self.advance(exchange, message.as_ref()) {
                Ok(Step::Done(_, identity)) => return Ok(identity),
                Ok(Step::Continue(_, Exchange::Doomed(rejection))) | Err(rejection) => {
                    return Err(rejection.cause);
                }
                Ok(Step::Continue(_, next)) => next,
            };
        }
        Err("incomplete".to_owned())
    }

    fn outcome(&self, mechanism: Mechanism, messages: &[impl AsRef<[u8]>]) -> String {
        self.log_in(mechanism, messages).map_or_else(|cause| cause, |identity| identity.principal.to_string())
    }

    /// Returns the messages of a SCRAM client.
    fn scram(&self, bare: &str, password: &str) -> Vec<String> {
        let first = format!("n,,{bare}");
        let Ok(Step::Continue(reply, _)) = self.advance(Exchange::First(SCRAM), first.as_bytes()) else {
            return vec![first];
        };
        let reply = String::from_utf8(reply).unwrap();
        let parts: Vec<&str> = reply.split(',').collect();
        let salt = STANDARD.decode(&parts[1][2..]).unwrap();
        let salted = Hash::Sha256.salted_password(password, &salt, MIN_ITERATIONS);
        let start = format!("c=biws,{}", parts[0]);
        let proof = STANDARD.encode(Hash::Sha256.proof(&salted, &format!("{bare},{reply},{start}")));
        vec![first, format!("{start},p={proof}")]
    }
}

#[test]
fn plain_accepts_only_the_password_of_the_user() {
    let fixture = Fixture::with(&[]);
    for (message, expected) in [
        ("\0alice\0geheim", "User:alice"),
        ("alice\0alice\0geheim", "User:alice"),
        ("admin\0alice\0geheim", "the authorization id differs from the user name"),
        ("\0alice\0geheim2", "wrong password for user \"alice\""),
        ("\0geheim\0alice", UNKNOWN_USER),
        ("\0alice\0", "the password is empty"),
        ("\0alice\0geheim\0", "the message is not valid for PLAIN"),
    ] {
        assert_eq!(fixture.outcome(Mechanism::Plain, &[message]), expected);
    }
}

#[test]
fn scram_accepts_users_and_delegation_tokens() {
    let fixture = Fixture::with(&[]);
    let hmac = |id| STANDARD.encode(token_hmac("key", id));
    for (bare, password, expected) in [
        ("n=a=2Cb=3Dc,r=x", PASSWORD, "User:a,b=c"),
        ("n=a=2Cb=3Dc,r=x", "other", "wrong password for user \"a,b=c\""),
        ("n=a=b,r=x", PASSWORD, "the first message is not valid for SCRAM"),
        ("n=valid,r=x", &hmac("valid"), UNKNOWN_USER),
        ("n=aG1hYw,r=x,tokenauth=true", "valid", "unknown delegation token"),
        ("n=valid,r=x,tokenauth=true", &hmac("valid"), "User:owner"),
        ("n=valid,r=x,tokenauth=true", &hmac("old"), "wrong HMAC for a delegation token of user \"owner\""),
        ("n=old,r=x,tokenauth=true", &hmac("old"), "delegation token \"old\" has expired"),
    ] {
        assert_eq!(fixture.outcome(SCRAM, &fixture.scram(bare, password)), expected, "{bare}");
    }
    let token = fixture.log_in(SCRAM, &fixture.scram("n=valid,r=x,tokenauth=true", &hmac("valid"))).unwrap();
    assert!(token.principal.is_token());
    assert_eq!(token.expires_ms, Some((NOW + 1) * 1000));
}

#[test]
fn signed_token_needs_a_known_key_and_valid_claims() {
    let fixture = Fixture::signed();
    let outcome = |header: &Value, claims: &Value, key| {
        fixture.outcome(Mechanism::OauthBearer, &[bearer(header, claims, key)])
    };
    let (header, key, other_key) = (json!({"alg": "ES256", "kid": "1"}), Some(&fixture.key), new_key());
    assert_eq!(outcome(&header, &claims(), key), "User:alice");
    for (header, key, expected) in [
        (header.clone(), Some(&other_key), "wrong signature"),
        (header.clone(), None, "wrong signature"),
        (json!({"alg": "none"}), None, "not signed"),
        (json!({"alg": "none"}), key, "unsupported algorithm"),
        (json!({"alg": "HS256", "kid": "1"}), key, "unsupported algorithm"),
        (json!({"alg": "RS256", "kid": "1"}), key, "wrong signature"),
        (json!({"alg": "ES256", "kid": "2"}), key, "unknown key \"2\""),
        (json!({"alg": "ES256", "crit": ["x"]}), key, "critical header"),
    ] {
        let outcome = outcome(&header, &claims(), key);
        assert!(outcome.contains(expected), "{header}: {outcome}");
    }
    for (claim, value, expected) in [
        ("exp", json!(NOW - 29), "User:alice"),
        ("exp", json!(NOW - 30), "has expired"),
        ("exp", json!("never"), "no valid claim \"exp\""),
        ("nbf", json!(NOW + 31), "not valid yet"),
        ("iat", Value::Null, "no valid claim \"iat\""),
        ("sub", json!(" "), "no valid claim \"sub\""),
        ("iss", json!("other"), "has the issuer \"other\", not \"idp\""),
        ("aud", json!("other"), "has the audience \"other\", not \"kafka\""),
        ("aud", Value::Null, "has the audience \"\""),
    ] {
        let mut claims = claims();
        claims[claim] = value;
        let outcome = outcome(&header, &claims, key);
        assert!(outcome.contains(expected), "{claims}: {outcome}");
    }
}

#[test]
fn unsecured_token_follows_the_options_of_the_jaas_entry() {
    let jaas = "X required unsecuredValidatorRequiredScope=write;";
    let fixture = Fixture::with(&[("listener.name.sasl_plaintext.oauthbearer.sasl.jaas.config", jaas)]);
    let outcome = |algorithm, scope, key| {
        let claims = json!({"sub": "alice", "exp": NOW as f64 + 0.5, "scope": scope});
        fixture.outcome(Mechanism::OauthBearer, &[bearer(&json!({"alg": algorithm}), &claims, key)])
    };
    assert_eq!(outcome("none", "read write", None), "User:alice");
    assert_eq!(outcome("none", "read", None), "the token lacks the scope \"write\"");
    assert!(outcome("ES256", "write", Some(&fixture.key)).starts_with("the token is signed, but"));
}

/// Inserts, removes, replaces or repeats some bytes.
fn mutate(message: &mut Vec<u8>, rng: &mut ChaCha8Rng) {
    const SPECIAL: &[u8] = b"\0\x01,=. \n\xc3\xa4\xffanp2C";
    let mut below = |end: usize| rng.next_u32() as usize % end;
    for _ in 0..=below(3) {
        let at = below(message.len() + 1);
        let end = (at + below(8)).min(message.len());
        let replacement = match below(5) {
            0 => Vec::new(),
            1 => message[at..end].repeat(2),
            2 => vec![below(256) as u8],
            3 => vec![SPECIAL[below(SPECIAL.len())]],
            _ => return message.truncate(at),
        };
        message.splice(at..end, replacement);
    }
}

#[test]
fn mutated_messages_never_panic_change_the_user_or_reveal_a_secret() {
    let fixture = Fixture::signed();
    let token = bearer(&json!({"alg": "ES256"}), &claims(), Some(&fixture.key));
    let scram = fixture.scram("n=a=2Cb=3Dc,r=nonce", PASSWORD);
    for (mechanism, valid, user, secret) in [
        (Mechanism::Plain, vec![format!("\0alice\0{PASSWORD}")], "alice", PASSWORD),
        (SCRAM, scram.clone(), "a,b=c", &scram[1][scram[1].len() - 40..]),
        (Mechanism::OauthBearer, vec![token.clone()], "alice", &token[token.len() - 60..token.len() - 20]),
    ] {
        let valid: Vec<Vec<u8>> = valid.into_iter().map(String::into_bytes).collect();
        assert!(fixture.log_in(mechanism, &valid).is_ok());
        for seed in 0..2000 {
            let mut messages = valid.clone();
            mutate(&mut messages[seed % valid.len()], &mut ChaCha8Rng::seed_from_u64(seed as u64));
            let case = format!("{mechanism:?}, seed {seed}");
            match fixture.log_in(mechanism, &messages) {
                Ok(identity) => {
                    assert_eq!(identity.principal.name(), user, "{case}");
                    // SCRAM signs every byte. The other mechanisms have optional fields.
                    assert!(mechanism != SCRAM || messages == valid, "{case}");
                    assert!(String::from_utf8_lossy(&messages.concat()).contains(secret), "{case}");
                }
                // A moved separator turns the password into the user name, which is logged.
                Err(cause) if cause.starts_with("unknown user") => assert!(!cause.contains('\n'), "{case}"),
                Err(cause) => assert!(!cause.contains(secret) && !cause.contains('\n'), "{case}: {cause}"),
            }
        }
    }
}
