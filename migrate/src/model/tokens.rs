//! Delegation tokens; their HMACs are not stored in ZooKeeper.

use std::collections::BTreeMap;

use kr_kafka::java;

use super::acls::principal;
use super::json::{Fields, Json, other};
use super::read::{Read, children};
use crate::tree::Tree;

const TOKENS: &str = "/delegation_token/tokens";
/// Formats of the node that Kafka 3.9 knows; version 3 adds the requester.
const VERSIONS: std::ops::RangeInclusive<i32> = 1..=3;

/// A delegation token.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Token {
    /// Its id, which need not be the node's name.
    pub id: String,
    /// Owner, as "Type:name".
    pub owner: String,
    /// Principal that requested the token.
    pub requester: String,
    /// Principals that may renew it.
    pub renewers: Vec<String>,
    /// Milliseconds since 1970.
    pub issued_ms: i64,
    /// Milliseconds since 1970.
    pub max_ms: i64,
    /// Milliseconds since 1970.
    pub expires_ms: i64,
}

/// Reads the nodes of all tokens. A node is skipped if it is null, empty, or not JSON.
pub(super) fn read(tree: &Tree) -> BTreeMap<String, Read<Option<Token>>> {
    children(tree, TOKENS, |node, _| token(node.data.as_deref()))
}

/// Parses the data of a token's znode. Returns `None` if it is empty or not JSON.
fn token(data: Option<&[u8]>) -> Result<Option<Token>, String> {
    if data.is_none_or(<[u8]>::is_empty) {
        return Ok(None);
    }
    let Some(object) = Json::read(data).object()? else { return Ok(None) };
    let version = object.int("version")?;
    if !VERSIONS.contains(&version) {
        return Err(format!("has version {version}, but only versions up to 3 are supported"));
    }

    let decode_principal = |text: &str| {
        let decoded =
            java::url_decode(text).ok_or_else(|| format!("has an invalid encoded principal {text:?}"));
        decoded.and_then(|text| principal(&text))
    };
    let owner = decode_principal(object.text("owner")?)?;
    let requester =
        if version >= 3 { decode_principal(object.text("tokenRequester")?)? } else { owner.clone() };

    let renewers = object.array("renewers")?;
    let decode_renewer = |value: &serde_json::Value| match value.as_str() {
        Some(text) => decode_principal(text),
        None => Err(other("renewers", value, "a string")),
    };
    Ok(Some(Token {
        renewers: renewers.iter().map(decode_renewer).collect::<Result<_, _>>()?,
        issued_ms: object.long("issueTimestamp")?,
        expires_ms: object.long("expiryTimestamp")?,
        max_ms: object.long("maxTimestamp")?,
        id: object.text("tokenId")?.to_owned(),
        owner,
        requester,
    }))
}
