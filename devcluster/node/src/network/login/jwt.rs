//! Validation of JSON Web Tokens (RFC 7519): signed ones against a key set (RFC 7517), or unsecured ones.
//!
//! A listener accepts only one of the two kinds. The key set is read for each login, so keys can be rotated at any time.

use std::path::Path;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use kr_log::Disk;
use ring::signature::{
    self, RsaParameters, RsaPublicKeyComponents, UnparsedPublicKey, VerificationAlgorithm,
};
use serde_json::Value;

use super::failures::quoted;
use super::sasl::{Identity, LoginInputs};
use crate::access::principal::Principal;
use crate::config::login::JwtRules;

/// Reason why a token is rejected. It never contains the token.
pub(super) enum InvalidToken {
    Because(String),
    MissingScope(String),
}

/// Returns the identity that a token proves.
pub(super) fn validate(token: &str, inputs: &LoginInputs<'_>) -> Result<Identity, InvalidToken> {
    let rules = &inputs.settings.jwt;
    let claims = verified_claims(token, rules, inputs.disk).map_err(InvalidToken::Because)?;
    let identity = check_claims(&claims, rules, inputs.wall_ms).map_err(InvalidToken::Because)?;
    let granted: Vec<&str> = texts(&claims[&rules.scope_claim]).flat_map(str::split_whitespace).collect();
    match rules.required_scopes.iter().find(|scope| !granted.contains(&scope.as_str())) {
        Some(scope) => Err(InvalidToken::MissingScope(scope.clone())),
        None => Ok(identity),
    }
}

fn verified_claims(token: &str, rules: &JwtRules, disk: &dyn Disk) -> Result<Value, String> {
    let malformed = || "the token is not a JWT".to_owned();
    let object = |part: &str| serde_json::from_slice(&decode(part)?).ok().filter(Value::is_object);
    // Kafka accepts an unsecured token without its last dot.
    let (header, rest) = token.split_once('.').ok_or_else(malformed)?;
    let (claims, signature) = rest.split_once('.').unwrap_or((rest, ""));
    let signed = &token[..header.len() + 1 + claims.len()];
    let (header, claims) = object(header).zip(object(claims)).ok_or_else(malformed)?;
    let is_unsecured = header["alg"] == "none" && signature.is_empty();
    match &rules.jwks {
        None if is_unsecured => {}
        None => {
            return Err("the token is signed, but sasl.oauthbearer.jwks.endpoint.url is not set".to_owned());
        }
        Some(_) if is_unsecured => return Err("the token is not signed".to_owned()),
        Some(path) => {
            let signature = decode(signature).ok_or_else(malformed)?;
            check_signature(&header, signed, &signature, &read_keys(disk, path)?)?;
        }
    }
    Ok(claims)
}

/// Reads the keys of a key set.
pub(crate) fn read_keys(disk: &dyn Disk, path: &Path) -> Result<Vec<Value>, String> {
    let failed = |reason: &str| format!("cannot read the keys in {}: {reason}", path.display());
    let bytes = disk.read(path).map_err(|error| failed(&error.to_string()))?;
    let set: Value = serde_json::from_slice(&bytes).unwrap_or_default();
    set["keys"].as_array().cloned().ok_or_else(|| failed("the file is not a JSON Web Key Set"))
}

/// Signature algorithm of a token.
#[derive(Clone, Copy)]
enum Algorithm {
    Rsa(&'static RsaParameters),
    /// Algorithm with the name of its curve.
    Curve(&'static dyn VerificationAlgorithm, &'static str),
}

impl Algorithm {
    fn named(name: &str) -> Option<Self> {
        Some(match name {
            "RS256" => Self::Rsa(&signature::RSA_PKCS1_2048_8192_SHA256),
            "RS384" => Self::Rsa(&signature::RSA_PKCS1_2048_8192_SHA384),
            "RS512" => Self::Rsa(&signature::RSA_PKCS1_2048_8192_SHA512),
            "PS256" => Self::Rsa(&signature::RSA_PSS_2048_8192_SHA256),
            "PS384" => Self::Rsa(&signature::RSA_PSS_2048_8192_SHA384),
            "PS512" => Self::Rsa(&signature::RSA_PSS_2048_8192_SHA512),
            "ES256" => Self::Curve(&signature::ECDSA_P256_SHA256_FIXED, "P-256"),
            "ES384" => Self::Curve(&signature::ECDSA_P384_SHA384_FIXED, "P-384"),
            _ => return None,
        })
    }

    /// Returns `Some` if the signature was made with this key.
    fn verify(self, key: &Value, message: &str, signature: &[u8]) -> Option<()> {
        let number = |name: &str| decode(key[name].as_str()?);
        match self {
            Self::Rsa(parameters) if key["kty"] == "RSA" => {
                let n: Vec<u8> = number("n")?.into_iter().skip_while(|byte| *byte == 0).collect();
                RsaPublicKeyComponents { n, e: number("e")? }
                    .verify(parameters, message.as_bytes(), signature)
                    .ok()
            }
            Self::Curve(algorithm, curve) if key["kty"] == "EC" && key["crv"] == curve => {
                const UNCOMPRESSED: u8 = 4;
                let point = [vec![UNCOMPRESSED], number("x")?, number("y")?].concat();
                UnparsedPublicKey::new(algorithm, point).verify(message.as_bytes(), signature).ok()
            }
            _ => None,
        }
    }
}

fn check_signature(header: &Value, signed: &str, signature: &[u8], keys: &[Value]) -> Result<(), String> {
    let name = header["alg"].as_str().unwrap_or_default();
    let algorithm = Algorithm::named(name);
    let algorithm =
        algorithm.ok_or_else(|| format!("the token has the unsupported algorithm {}", quoted(name)))?;
    if !header["crit"].is_null() {
        return Err("the token has a critical header that is not supported".to_owned());
    }
    let allows = |key: &Value, field: &str, value: &str| key[field].is_null() || key[field] == value;
    let has_id = |key: &Value| header["kid"].is_null() || key["kid"] == header["kid"];
    let is_candidate = |key: &&Value| has_id(key) && allows(key, "use", "sig") && allows(key, "alg", name);
    let mut candidates = keys.iter().filter(is_candidate).peekable();
    if candidates.peek().is_none() {
        let id = quoted(header["kid"].as_str().unwrap_or_default());
        return Err(format!("the token is signed with the unknown key {id}"));
    }
    let verified = candidates.find_map(|key| algorithm.verify(key, signed, signature));
    verified.ok_or_else(|| "the token has a wrong signature".to_owned())
}

/// Checks the subject, the period of validity, the issuer and the audience of a token. Returns its user with the time of
/// expiry, or the reason for the rejection.
fn check_claims(claims: &Value, rules: &JwtRules, now_ms: i64) -> Result<Identity, String> {
    let missing = |claim: &str| format!("the token has no valid claim {claim:?}");
    let time_ms = |claim: &str| match &claims[claim] {
        Value::Null => Ok(None),
        seconds => {
            seconds.as_f64().map(|seconds| Some((seconds * 1000.0) as i64)).ok_or_else(|| missing(claim))
        }
    };

    let user = claims[&rules.subject_claim].as_str().filter(|user| !user.trim().is_empty());
    let user = user.ok_or_else(|| missing(&rules.subject_claim))?;
    let rejected = |reason: &str| Err(format!("the token of user {} {reason}", quoted(user)));

    let expires_ms = time_ms("exp")?.ok_or_else(|| missing("exp"))?;
    if expires_ms <= now_ms.saturating_sub(rules.clock_skew_ms) {
        return rejected("has expired");
    }

    // As in Kafka, a signed token needs a time of issue, and that of an unsecured token must have passed.
    let is_signed = rules.jwks.is_some();
    let start_ms = match time_ms("iat")? {
        None if is_signed => return Err(missing("iat")),
        Some(_) if is_signed => time_ms("nbf")?,
        issued_ms => issued_ms,
    };
    if start_ms.is_some_and(|start_ms| start_ms > now_ms.saturating_add(rules.clock_skew_ms)) {
        return rejected("is not valid yet");
    }

    if let Some(issuer) = rules.issuer.as_ref().filter(|issuer| claims["iss"] != **issuer) {
        let found = quoted(claims["iss"].as_str().unwrap_or_default());
        return rejected(&format!("has the issuer {found}, not {issuer:?}"));
    }
    let is_expected = |audience: &str| rules.audiences.iter().any(|expected| expected == audience);
    if !rules.audiences.is_empty() && !texts(&claims["aud"]).any(is_expected) {
        let found = quoted(&texts(&claims["aud"]).collect::<Vec<_>>().join(","));
        return rejected(&format!("has the audience {found}, not {:?}", rules.audiences.join(",")));
    }

    Ok(Identity { principal: Principal::user(user), expires_ms: Some(expires_ms) })
}

/// Returns the strings of a claim that is a string or a list.
fn texts(claim: &Value) -> impl Iterator<Item = &str> {
    claim.as_array().map_or(std::slice::from_ref(claim), Vec::as_slice).iter().filter_map(Value::as_str)
}

fn decode(text: &str) -> Option<Vec<u8>> {
    URL_SAFE_NO_PAD.decode(text.trim_end_matches('=')).ok()
}
