//! Identity of the sender of a request (Kafka: `KafkaPrincipal`), and its encoding in an Envelope.

use std::fmt;

use bytes::Bytes;
use kr_wire::primitives::{Reader, Writer};

/// Type of all principals that a client can obtain.
const USER: &str = "User";
const ANONYMOUS: &str = "User:ANONYMOUS";
const NODE: &str = "Node:kr";
/// Version of the encoding (Kafka: `DefaultPrincipalData`).
const VERSION: i16 = 0;

/// Identity of a client or of a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Principal {
    /// Type and name, separated by a colon.
    text: String,
    proof: Proof,
}

/// Source of an identity, where it affects what the sender may do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Proof {
    Client,
    DelegationToken,
    Node,
}

impl Principal {
    /// Returns the principal of a client on a listener without authentication.
    pub(crate) fn anonymous() -> Self {
        Self { text: ANONYMOUS.to_owned(), proof: Proof::Client }
    }

    /// Returns the principal of a user who has logged in.
    pub(crate) fn user(name: &str) -> Self {
        Self { text: format!("{USER}:{name}"), proof: Proof::Client }
    }

    /// Returns the principal of a client that has logged in with a delegation token of this user.
    pub(crate) fn token_owner(name: &str) -> Self {
        Self { proof: Proof::DelegationToken, ..Self::user(name) }
    }

    /// Returns the principal of the nodes. No user name or certificate results in it.
    pub(crate) fn node() -> Self {
        Self { text: NODE.to_owned(), proof: Proof::Node }
    }

    /// Returns type and name as in ACLs, for example `User:alice`.
    pub(crate) fn as_str(&self) -> &str {
        &self.text
    }

    /// Returns the type, for example `User`.
    pub(crate) fn kind(&self) -> &str {
        self.text.split_once(':').map_or(USER, |(kind, _)| kind)
    }

    /// Returns the name without the type.
    pub(crate) fn name(&self) -> &str {
        self.text.split_once(':').map_or(&self.text, |(_, name)| name)
    }

    /// Returns true if the sender has not logged in.
    pub(crate) fn is_anonymous(&self) -> bool {
        self.text == ANONYMOUS
    }

    /// Returns true if the client has logged in with a delegation token. The principal is then the token's owner.
    pub(crate) fn is_token(&self) -> bool {
        self.proof == Proof::DelegationToken
    }

    /// Returns true if the sender has proved that it is a node of this cluster.
    pub(crate) fn is_node(&self) -> bool {
        self.proof == Proof::Node
    }

    /// Encodes the principal for an Envelope.
    pub(crate) fn encode(&self) -> Bytes {
        let mut writer = Writer::new(true);
        writer.i16(VERSION);
        writer.string(self.kind());
        writer.string(self.name());
        writer.bool(self.is_token());
        writer.no_tags();
        writer.into_vec().into()
    }

    /// Decodes the principal of an Envelope, which may be trusted only if a node has sent it.
    pub(crate) fn decode(bytes: &[u8]) -> Option<Self> {
        let mut reader = Reader::new(bytes, true);
        reader.i16().ok().filter(|version| *version == VERSION)?;
        let text = format!("{}:{}", reader.string().ok()?, reader.string().ok()?);
        let proof = match reader.bool().ok()? {
            true => Proof::DelegationToken,
            false if text == NODE => Proof::Node,
            false => Proof::Client,
        };
        reader.skip_tags().ok()?;
        reader.finish().ok()?;
        Some(Self { text, proof })
    }
}

impl fmt::Display for Principal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn envelope_keeps_name_and_token_flag() {
        let owner = Principal::token_owner("CN=a:b");
        assert_eq!((owner.kind(), owner.name()), ("User", "CN=a:b"));
        for principal in [owner, Principal::anonymous(), Principal::node()] {
            assert_eq!(Principal::decode(&principal.encode()), Some(principal));
        }
        assert_eq!(Principal::decode(b"\0\x01"), None);
    }

    #[test]
    fn no_user_name_becomes_a_node_in_an_envelope() {
        for name in [NODE, "kr", ":Node:kr"] {
            assert!(!Principal::decode(&Principal::user(name).encode()).expect("a principal").is_node());
        }
    }
}
