//! Input and output of the mechanisms.

use crate::options::Secret;

/// User and password, or id and HMAC of a delegation token.
#[derive(Clone, Debug)]
pub struct Credentials {
    /// Name of the user.
    pub username: String,
    /// Password of the user.
    pub password: Secret,
    /// True if it is a delegation token (KIP-48).
    pub is_delegation_token: bool,
}

/// Next message of the client.
pub enum ClientMessage {
    /// Send this message. The broker answers it.
    Send(Vec<u8>),
    /// Nothing to send: the authentication is complete on both sides.
    Done,
}
