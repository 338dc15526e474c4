//! SCRAM-SHA-256 and SCRAM-SHA-512 (RFC 5802, RFC 7677). Client and broker both prove that they know the password.
//!
//! ```text
//! n,,n=user,r=NONCE[,tokenauth=true]          ->
//!                        <-  r=NONCE..MORE,s=SALT,i=ITERATIONS
//! c=biws,r=NONCE..MORE,p=PROOF                ->
//!                        <-  v=SIGNATURE  or  e=ERROR
//! ```
//! Names and passwords are used as UTF-8 without SASLprep, as in brokers. Channel binding is not supported.

use std::num::NonZeroU32;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use kr_kafka::scram::{Hash, MIN_ITERATIONS, is_same_secret};

use super::exchange::{ClientMessage, Credentials};
use crate::security_error::SecurityError;

/// Maximum number of iterations. More would take seconds. Kafka itself allows 16,384.
const MAX_ITERATIONS: u32 = 1_000_000;

/// Maximum size of a broker's message in bytes.
const MAX_MESSAGE_BYTES: usize = 16 * 1024;

/// Header for "no channel binding", plain and as base64.
const GS2_HEADER: &str = "n,,";
const GS2_HEADER_BASE64: &str = "biws";

/// State of an authentication.
pub struct Scram {
    hash: Hash,
    credentials: Credentials,
    nonce: String,
    state: State,
}

enum State {
    Begin,
    First { client_first_bare: String },
    Final { server_key: Vec<u8>, auth_message: String },
    Done,
}

impl Scram {
    /// Starts an authentication. The nonce must be printable and contain no comma.
    pub fn new(hash: Hash, credentials: Credentials, nonce: String) -> Self {
        Self { hash, credentials, nonce, state: State::Begin }
    }

    /// Returns a random nonce of 128 bits.
    pub fn fresh_nonce() -> String {
        STANDARD.encode(rand::random::<[u8; 16]>())
    }

    /// Returns the next message in response to that of the broker.
    pub async fn next(&mut self, received: &[u8]) -> Result<ClientMessage, SecurityError> {
        let received = std::str::from_utf8(received).ok().filter(|text| text.len() <= MAX_MESSAGE_BYTES);
        let received = received.ok_or_else(|| self.broken("the broker sent invalid text"))?;
        match std::mem::replace(&mut self.state, State::Done) {
            State::Begin => Ok(self.begin()),
            State::First { client_first_bare } => self.prove(&client_first_bare, received).await,
            State::Final { server_key, auth_message } => self.verify(&server_key, &auth_message, received),
            State::Done => Ok(ClientMessage::Done),
        }
    }

    fn begin(&mut self) -> ClientMessage {
        let user = self.credentials.username.replace('=', "=3D").replace(',', "=2C");
        let token = if self.credentials.is_delegation_token { ",tokenauth=true" } else { "" };
        let client_first_bare = format!("n={user},r={}{token}", self.nonce);
        let message = format!("{GS2_HEADER}{client_first_bare}").into_bytes();
        self.state = State::First { client_first_bare };
        ClientMessage::Send(message)
    }

    async fn prove(
        &mut self,
        client_first_bare: &str,
        server_first: &str,
    ) -> Result<ClientMessage, SecurityError> {
        let challenge = Challenge::parse(server_first).map_err(|why| self.broken(why))?;
        if !challenge.nonce.starts_with(&self.nonce) || challenge.nonce.len() == self.nonce.len() {
            return Err(self.broken("the broker's nonce does not start with ours"));
        }

        let salted = self.salted_password(&challenge).await?;
        let without_proof = format!("c={GS2_HEADER_BASE64},r={}", challenge.nonce);
        let auth_message = format!("{client_first_bare},{server_first},{without_proof}");
        let proof = self.hash.proof(&salted, &auth_message);
        let server_key = self.hash.server_key(&salted);
        self.state = State::Final { server_key, auth_message };
        Ok(ClientMessage::Send(format!("{without_proof},p={}", STANDARD.encode(proof)).into_bytes()))
    }

    /// Computes the salted password. PBKDF2 is slow by design, so it runs on a separate thread and does not delay other
    /// connections.
    async fn salted_password(&self, challenge: &Challenge) -> Result<Vec<u8>, SecurityError> {
        let hash = self.hash;
        let password = self.credentials.password.clone();
        let salt = challenge.salt.clone();
        let iterations = challenge.iterations;
        let derive = move || hash.salted_password(password.expose(), &salt, iterations);
        tokio::task::spawn_blocking(derive).await.map_err(|_| self.broken("the connection is closing"))
    }

    fn verify(
        &self,
        server_key: &[u8],
        auth_message: &str,
        server_final: &str,
    ) -> Result<ClientMessage, SecurityError> {
        let mechanism = self.hash.mechanism().name();
        if let Some(reason) = server_final.strip_prefix("e=") {
            return Err(SecurityError::Denied { mechanism, reason: reason.to_owned() });
        }
        let signature = server_final.strip_prefix("v=").map(|rest| rest.split(',').next().unwrap_or(rest));
        let signature = signature.and_then(|text| STANDARD.decode(text).ok());
        let signature = signature.ok_or_else(|| self.broken("the last message of the broker is invalid"))?;
        if !is_same_secret(&self.hash.sign(server_key, auth_message), &signature) {
            return Err(self.broken("the signature of the broker is wrong: it does not know the password"));
        }
        Ok(ClientMessage::Done)
    }

    fn broken(&self, reason: &str) -> SecurityError {
        SecurityError::Broken { mechanism: self.hash.mechanism().name(), reason: reason.to_owned() }
    }
}

/// First message of the broker.
struct Challenge {
    nonce: String,
    salt: Vec<u8>,
    iterations: NonZeroU32,
}

impl Challenge {
    fn parse(text: &str) -> Result<Self, &'static str> {
        let mut parts = text.split(',');
        let mut next = |name: &str| parts.next().and_then(|part| part.strip_prefix(name));
        let nonce = next("r=").ok_or("the first message of the broker has no nonce")?.to_owned();
        let salt = next("s=").and_then(|salt| STANDARD.decode(salt).ok());
        let salt = salt.ok_or("the first message of the broker has no salt")?;
        let iterations = next("i=").and_then(|count| count.parse::<u32>().ok());
        let iterations = iterations.ok_or("the first message of the broker has no iteration count")?;
        if iterations < MIN_ITERATIONS.get() {
            return Err("the broker requests fewer than 4096 iterations, which would expose the password");
        }
        if iterations > MAX_ITERATIONS {
            return Err("the broker requests more than a million iterations");
        }
        let iterations = NonZeroU32::new(iterations).ok_or("the broker requests zero iterations")?;
        Ok(Self { nonce, salt, iterations })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::options::Secret;

    fn scram(hash: Hash, nonce: &str) -> Scram {
        let credentials = Credentials {
            username: "user".to_owned(),
            password: Secret::new("pencil"),
            is_delegation_token: false,
        };
        Scram::new(hash, credentials, nonce.to_owned())
    }

    async fn send(scram: &mut Scram, received: &str) -> String {
        match scram.next(received.as_bytes()).await.unwrap() {
            ClientMessage::Send(bytes) => String::from_utf8(bytes).unwrap(),
            ClientMessage::Done => "done".to_owned(),
        }
    }

    /// Example of RFC 7677, section 3.
    #[tokio::test]
    async fn exchange_matches_the_example_of_rfc_7677() {
        let mut scram = scram(Hash::Sha256, "rOprNGfwEbeRWgbNEkqO");
        assert_eq!(send(&mut scram, "").await, "n,,n=user,r=rOprNGfwEbeRWgbNEkqO");
        let challenge =
            "r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096";
        assert_eq!(
            send(&mut scram, challenge).await,
            "c=biws,r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,\
            p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ="
        );
        assert_eq!(send(&mut scram, "v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=").await, "done");
    }

    /// A wrong signature, nonce or iteration count is rejected.
    #[tokio::test]
    async fn invalid_messages_of_brokers_are_rejected() {
        for (challenge, why) in [
            ("r=other,s=W22Z,i=4096", "the broker's nonce does not start with ours"),
            ("r=abc,s=W22Z,i=4096", "the broker's nonce does not start with ours"),
            ("r=abcd,s=!,i=4096", "the first message of the broker has no salt"),
            ("r=abcd,s=W22Z", "the first message of the broker has no iteration count"),
            (
                "r=abcd,s=W22Z,i=1",
                "the broker requests fewer than 4096 iterations, which would expose the password",
            ),
            ("r=abcd,s=W22Z,i=4294967295", "the broker requests more than a million iterations"),
            ("m=x,r=abcd,s=W22Z,i=4096", "the first message of the broker has no nonce"),
            ("", "the first message of the broker has no nonce"),
        ] {
            let mut scram = scram(Hash::Sha512, "abc");
            send(&mut scram, "").await;
            let error = scram.next(challenge.as_bytes()).await.err().unwrap();
            assert_eq!(error.to_string(), format!("SASL SCRAM-SHA-512: {why}"), "{challenge}");
        }
    }

    #[tokio::test]
    async fn a_broker_that_does_not_know_the_password_is_rejected() {
        for (last, why) in [
            ("v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=", "does not know the password"),
            ("v=", "does not know the password"),
            ("", "is invalid"),
            ("e=invalid-proof", "authentication failed: invalid-proof"),
        ] {
            let mut scram = scram(Hash::Sha256, "abc");
            send(&mut scram, "").await;
            send(&mut scram, "r=abcd,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096").await;
            let error = scram.next(last.as_bytes()).await.err().unwrap().to_string();
            assert!(error.contains(why), "{error}");
        }
    }

    #[tokio::test]
    async fn names_are_escaped_and_tokens_are_marked() {
        let credentials = Credentials {
            username: "a=b,c".to_owned(),
            password: Secret::new("x"),
            is_delegation_token: true,
        };
        let mut scram = Scram::new(Hash::Sha256, credentials, "N".to_owned());
        assert_eq!(send(&mut scram, "").await, "n,,n=a=3Db=2Cc,r=N,tokenauth=true");
    }
}
