//! Exchange of SASL messages, independent of how they are framed. Each mechanism is a function from a message of the
//! client to a [`Step`] or a [`Rejection`].

use kr_kafka::sasl::Mechanism;
use kr_kafka::scram::Hash;
use kr_log::Disk;
use kr_metadata::image::Image;

use crate::access::principal::Principal;
use crate::config::login::SaslSettings;

/// Inputs of a mechanism.
pub(crate) struct LoginInputs<'a> {
    pub(crate) settings: &'a SaslSettings,
    pub(crate) image: &'a Image,
    pub(crate) disk: &'a dyn Disk,
    pub(crate) wall_ms: i64,
    /// Random number for a nonce.
    pub(crate) random: u128,
}

/// Message that the node expects next.
#[derive(Debug)]
pub(crate) enum Exchange {
    First(Mechanism),
    ScramFinal(ScramChallenge),
    /// Any message, which is answered with this rejection.
    Doomed(Rejection),
}

/// State between the two messages of a SCRAM client.
pub(crate) struct ScramChallenge {
    pub(crate) hash: Hash,
    pub(crate) identity: Identity,
    pub(crate) stored_key: bytes::Bytes,
    pub(crate) server_key: bytes::Bytes,
    /// Nonces of client and server.
    pub(crate) nonce: String,
    /// Expected value of the attribute `c`.
    pub(crate) channel_binding: String,
    /// First messages of client and server, which both sign.
    pub(crate) transcript: String,
}

/// Omits the keys.
impl std::fmt::Debug for ScramChallenge {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "ScramChallenge({})", self.identity.principal)
    }
}

/// Result of a valid message, with the reply for the client.
#[derive(Debug)]
pub(crate) enum Step {
    Continue(Vec<u8>, Exchange),
    Done(Vec<u8>, Identity),
}

/// Identity that a client has proved.
#[derive(Debug)]
pub(crate) struct Identity {
    pub(crate) principal: Principal,
    /// Expiry of the credential in milliseconds since 1970.
    pub(crate) expires_ms: Option<i64>,
}

/// Reason why a login fails.
#[derive(Debug)]
pub(crate) struct Rejection {
    /// Cause for the log. It contains no secret.
    pub(crate) cause: String,
    /// Message for the client, as from Kafka. By default, it only says that the credentials are invalid.
    pub(crate) message: Option<String>,
}

impl Rejection {
    /// Creates a rejection whose cause the client does not learn.
    pub(crate) fn because(cause: impl Into<String>) -> Self {
        Self { cause: cause.into(), message: None }
    }

    pub(crate) fn with_message(self, message: impl Into<String>) -> Self {
        Self { message: Some(message.into()), ..self }
    }
}

/// Rejects a client that wants to act as another user.
pub(crate) fn check_authorization_id(requested: &str, user: &str) -> Result<(), Rejection> {
    if requested.is_empty() || requested == user {
        return Ok(());
    }
    Err(Rejection::because("the authorization id differs from the user name").with_message(
        "Authentication failed: Client requested an authorization id that is different from username",
    ))
}

/// Splits off the header `n,[a=NAME],` (RFC 5801). Returns the authorization id and the rest.
pub(crate) fn split_gs2_header(message: &str) -> Option<(String, &str)> {
    let (id, rest) = message.strip_prefix("n,")?.split_once(',')?;
    Some((if id.is_empty() { String::new() } else { decode_name(id.strip_prefix("a=")?)? }, rest))
}

/// Decodes a name in which commas and equals signs are escaped.
pub(crate) fn decode_name(text: &str) -> Option<String> {
    let is_valid = text.split('=').skip(1).all(|rest| rest.starts_with("2C") || rest.starts_with("3D"));
    (is_valid && !text.is_empty() && !text.contains('\0'))
        .then(|| text.replace("=2C", ",").replace("=3D", "="))
}
