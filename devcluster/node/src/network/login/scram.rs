//! Server side of SCRAM-SHA-256 and SCRAM-SHA-512 (RFC 5802), for users and delegation tokens in the metadata.
//!
//! ```text
//! n,,n=USER,r=NONCE[,tokenauth=true]          ->
//!                        <-  r=NONCE..MORE,s=SALT,i=ITERATIONS
//! c=biws,r=NONCE..MORE,p=PROOF                ->
//!                        <-  v=SIGNATURE
//! ```
//! As in Kafka, there is no channel binding and no SASLprep.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use kr_kafka::scram::{Hash, token_hmac};
use kr_wire::metadata_records::{MetadataRecord, UserScramCredentialRecord};

use super::failures::{UNKNOWN_USER, quoted};
use super::sasl::{
    Exchange, Identity, LoginInputs, Rejection, ScramChallenge, Step, check_authorization_id, decode_name,
    split_gs2_header,
};
use crate::access::principal::Principal;

/// Maximum size of the first message, which is kept until the second one arrives.
const MAX_FIRST_BYTES: usize = 4096;

/// Returns the records that create a user with credentials for both SCRAM mechanisms. `salt` must be random.
pub fn scram_records(user: &str, password: &str, salt: &[u8]) -> Vec<MetadataRecord> {
    Hash::ALL.into_iter().map(|hash| hash.credential_for(user, password, salt).into()).collect()
}

/// First message of a client.
struct ClientFirst<'a> {
    authorization_id: String,
    user: String,
    nonce: &'a str,
    is_token: bool,
    /// Message without its GS2 header.
    bare: &'a str,
}

impl<'a> ClientFirst<'a> {
    fn parse(message: &'a str) -> Option<Self> {
        if message.len() > MAX_FIRST_BYTES {
            return None;
        }

        let (authorization_id, bare) = split_gs2_header(message)?;
        let mut attributes = bare.split(',');
        let user = decode_name(attributes.next()?.strip_prefix("n=")?)?;
        let nonce = attributes.next()?.strip_prefix("r=")?;

        let mut is_token = false;
        for extension in attributes {
            let (name, value) = extension.split_once('=')?;
            is_token |= name == "tokenauth" && value.eq_ignore_ascii_case("true");
        }

        let is_printable = !nonce.is_empty() && nonce.bytes().all(|byte| byte.is_ascii_graphic());
        is_printable.then_some(Self { authorization_id, user, nonce, is_token, bare })
    }
}

/// Answers the first message of a client with the salt of its credential.
pub(super) fn challenge(hash: Hash, message: &str, inputs: &LoginInputs<'_>) -> Result<Step, Rejection> {
    let first = ClientFirst::parse(message);
    let first = first.ok_or_else(|| Rejection::because("the first message is not valid for SCRAM"))?;
    let find = if first.is_token { token_credential } else { user_credential };
    let (credential, identity) = find(hash, &first.user, inputs)?;
    check_authorization_id(&first.authorization_id, &first.user)?;
    let nonce = format!("{}{:032x}", first.nonce, inputs.random);
    let reply = format!("r={nonce},s={},i={}", STANDARD.encode(&credential.salt), credential.iterations);
    let challenge = ScramChallenge {
        hash,
        identity,
        stored_key: credential.stored_key,
        server_key: credential.server_key,
        nonce,
        channel_binding: STANDARD.encode(&message[..message.len() - first.bare.len()]),
        transcript: format!("{},{reply}", first.bare),
    };
    Ok(Step::Continue(reply.into_bytes(), Exchange::ScramFinal(challenge)))
}

type Found = Result<(UserScramCredentialRecord, Identity), Rejection>;

fn user_credential(hash: Hash, user: &str, inputs: &LoginInputs<'_>) -> Found {
    let find = |hash: Hash| inputs.image.scram().get(&(hash.mechanism().to_wire(), user.to_owned()));
    let Some(credential) = find(hash) else {
        return Err(Rejection::because(match Hash::ALL.into_iter().find(|other| find(*other).is_some()) {
            Some(other) => {
                format!("user {} has a password only for {}", quoted(user), other.mechanism().name())
            }
            None => UNKNOWN_USER.to_owned(),
        }));
    };
    Ok((credential.clone(), Identity { principal: Principal::user(user), expires_ms: None }))
}

fn token_credential(hash: Hash, id: &str, inputs: &LoginInputs<'_>) -> Found {
    let Some(secret) = &inputs.settings.token_secret else {
        return Err(Rejection::because("delegation tokens need delegation.token.secret.key"));
    };
    // An unknown id may be the HMAC.
    let token =
        inputs.image.tokens().get(id).ok_or_else(|| Rejection::because("unknown delegation token"))?;
    if token.expiration_timestamp <= inputs.wall_ms {
        return Err(Rejection::because(format!("delegation token {} has expired", quoted(id))));
    }
    let owner = token.owner.split_once(':').map_or(token.owner.as_str(), |(_, name)| name);
    let identity =
        Identity { principal: Principal::token_owner(owner), expires_ms: Some(token.expiration_timestamp) };
    let password = STANDARD.encode(token_hmac(secret, id));
    Ok((hash.credential_for(id, &password, id.as_bytes()), identity))
}

/// Checks the proof in the second message of a client.
pub(super) fn verify(challenge: ScramChallenge, message: &str) -> Result<Step, Rejection> {
    let invalid = || Rejection::because("the second message is not valid for SCRAM");
    let (without_proof, proof) = message.rsplit_once(",p=").ok_or_else(invalid)?;
    let proof = STANDARD.decode(proof).map_err(|_| invalid())?;
    let mut attributes = without_proof.split(',');
    let mut next = |name: &str| attributes.next().and_then(|attribute| attribute.strip_prefix(name));
    let binding = next("c=").ok_or_else(invalid)?;
    let nonce = next("r=").ok_or_else(invalid)?;

    // Before version 2.6.1, librdkafka repeats its own nonce in front. Kafka accepts that too.
    if binding != challenge.channel_binding || !nonce.ends_with(&challenge.nonce) {
        return Err(Rejection::because("the second message does not belong to this exchange"));
    }

    let ScramChallenge { hash, identity, stored_key, server_key, transcript, .. } = challenge;
    let auth_message = format!("{transcript},{without_proof}");
    if !hash.is_valid_proof(&stored_key, &auth_message, &proof) {
        let is_token = identity.principal.is_token();
        let secret = if is_token { "HMAC for a delegation token of" } else { "password for" };
        return Err(Rejection::because(format!("wrong {secret} user {}", quoted(identity.principal.name()))));
    }

    let reply = format!("v={}", STANDARD.encode(hash.sign(&server_key, &auth_message)));
    Ok(Step::Done(reply.into_bytes(), identity))
}
