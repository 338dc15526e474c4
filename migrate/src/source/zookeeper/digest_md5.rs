//! SASL DIGEST-MD5 (RFC 2831) as implemented by ZooKeeper: only authentication, one challenge, one response.
//!
//! MD5 is broken and the mechanism is obsolete, but a broker uses it if its JAAS file contains `DigestLoginModule`.

use std::collections::BTreeMap;

use kr_client::options::Secret;
use md5::{Digest, Md5};

/// Service and host name of every ZooKeeper server (`zookeeper.sasl.client.username` only affects Kerberos).
const URI: &str = "zookeeper/zk-sasl-md5";

/// Credentials for SASL DIGEST-MD5.
#[derive(Clone, Debug)]
pub struct DigestLogin {
    /// User name.
    pub username: String,
    /// Password.
    pub password: Secret,
}

/// Response to a challenge, and the reply expected from a server that knows the password.
pub(super) struct Response {
    pub(super) message: Vec<u8>,
    pub(super) expected: String,
}

/// Creates the response to a server's challenge.
///
/// # Errors
/// Returns an error if the challenge is invalid.
pub(super) fn respond(login: &DigestLogin, challenge: &[u8], nonce: &str) -> Result<Response, &'static str> {
    let text = std::str::from_utf8(challenge).map_err(|_| "the challenge is not text")?;
    let directives = directives(text).ok_or("the challenge is malformed")?;
    let server_nonce = directives.get("nonce").ok_or("the challenge has no nonce")?;
    let offers_auth = directives.get("qop").is_none_or(|qop| qop.split(',').any(|qop| qop.trim() == "auth"));
    if !offers_auth {
        return Err("the server requires integrity protection, which is not supported");
    }
    let realm = directives.get("realm").map_or("", String::as_str);
    let secret = [latin1(&login.username), latin1(realm), latin1(login.password.expose())].join(&b':');
    let nonces = (server_nonce.as_str(), nonce);
    let quoted = |text: &str| text.replace('\\', "\\\\").replace('"', "\\\"");
    let message = format!(
        "charset=utf-8,username=\"{}\",realm=\"{}\",nonce=\"{}\",nc=00000001,cnonce=\"{nonce}\",\
         digest-uri=\"{URI}\",maxbuf=65536,response={},qop=auth",
        quoted(&login.username),
        quoted(realm),
        quoted(server_nonce),
        proof(&secret, nonces, &format!("AUTHENTICATE:{URI}")),
    );
    let expected = format!("rspauth={}", proof(&secret, nonces, &format!(":{URI}")));
    Ok(Response { message: message.into_bytes(), expected })
}

/// Computes the proof that the client knows the secret, `username:realm:password`. The nonces are those of the server
/// and the client.
fn proof(secret: &[u8], (server_nonce, nonce): (&str, &str), request: &str) -> String {
    let mut session = Md5::digest(secret).to_vec();
    session.extend(format!(":{server_nonce}:{nonce}").as_bytes());
    let session = hex(&session);
    let request = hex(request.as_bytes());
    hex(format!("{session}:{server_nonce}:00000001:{nonce}:auth:{request}").as_bytes())
}

/// Returns the MD5 hash as hexadecimal digits.
fn hex(bytes: &[u8]) -> String {
    hex::encode(Md5::digest(bytes))
}

/// Encodes a text for hashing: as ISO 8859-1 if possible, otherwise as UTF-8.
fn latin1(text: &str) -> Vec<u8> {
    let bytes: Result<Vec<u8>, _> = text.chars().map(u8::try_from).collect();
    bytes.unwrap_or_else(|_| text.as_bytes().to_vec())
}

/// Parses comma-separated directives of the form `name=value` or `name="value"`. If a name occurs several times, the
/// first one applies.
fn directives(text: &str) -> Option<BTreeMap<String, String>> {
    let mut found = BTreeMap::new();
    let mut rest = text.trim_start_matches([',', ' ']);
    while !rest.is_empty() {
        let (name, after) = rest.split_once('=')?;
        let mut value = String::new();
        rest = if let Some(quoted) = after.strip_prefix('"') {
            let mut chars = quoted.char_indices();
            let end = loop {
                match chars.next()? {
                    (_, '\\') => value.push(chars.next()?.1),
                    (at, '"') => break at,
                    (_, c) => value.push(c),
                }
            };
            &quoted[end + 1..]
        } else {
            let end = after.find(',').unwrap_or(after.len());
            value.push_str(after[..end].trim());
            &after[end..]
        };
        found.entry(name.trim().to_ascii_lowercase()).or_insert(value);
        rest = rest.trim_start_matches([',', ' ']);
    }
    Some(found)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Uses the example in section 4 of RFC 2831.
    #[test]
    fn proofs_match_the_example_of_the_rfc() {
        let (secret, nonces) = (b"chris:elwood.innosoft.com:secret", ("OA6MG9tEQGm2hh", "OA6MHXh6VqTrRk"));
        let ours = proof(secret, nonces, "AUTHENTICATE:imap/elwood.innosoft.com");
        let theirs = proof(secret, nonces, ":imap/elwood.innosoft.com");
        assert_eq!(ours, "d388dad90d4bbd760a152321f2143af7");
        assert_eq!(theirs, "ea40f60335c427b5527b84dbabcdfffd");
    }

    #[test]
    fn response_uses_the_realm_of_the_challenge() {
        let login = DigestLogin { username: "k\"a".to_owned(), password: Secret::new("geheim") };
        let challenge = br#"realm="zk-sasl-md5",nonce="n\"1",charset=utf-8,algorithm=md5-sess"#;
        let response = respond(&login, challenge, "c1").expect("the challenge is valid");
        let message = String::from_utf8(response.message).expect("the bytes are UTF-8");
        let begin =
            r#"charset=utf-8,username="k\"a",realm="zk-sasl-md5",nonce="n\"1",nc=00000001,cnonce="c1""#;
        assert!(message.starts_with(begin) && !message.contains("geheim"), "{message}");
    }

    #[test]
    fn invalid_challenge_is_rejected() {
        let login = DigestLogin { username: String::new(), password: Secret::default() };
        for challenge in
            [&b""[..], b"nonce", b"realm=\"x\"", b"nonce=\"x", b"\xff", b"nonce=x,qop=\"auth-int\""]
        {
            assert!(respond(&login, challenge, "c").is_err(), "{challenge:?}");
        }
    }

    proptest::proptest! {
        #[test]
        fn any_challenge_is_answered_or_rejected_without_a_panic(challenge: Vec<u8>) {
            let login = DigestLogin { username: "u".to_owned(), password: Secret::new("p") };
            let _ = respond(&login, &challenge, "c");
        }
    }
}
