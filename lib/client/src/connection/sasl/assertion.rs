//! Assertions (RFC 7523): signed JSON web tokens with which a client authenticates to a token endpoint instead of using
//! a secret. Kafka's properties for them begin with `sasl.oauthbearer.assertion.` (KIP-1139, KIP-1258).

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{SystemTime, UNIX_EPOCH};

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use kr_wire::ids::Uuid;
use ring::rand::SystemRandom;
use ring::signature::{ECDSA_P256_SHA256_FIXED_SIGNING, EcdsaKeyPair, RSA_PKCS1_SHA256, RsaKeyPair};
use rustls::pki_types::PrivateKeyDer;
use serde_json::{Map, Value};

use super::oauth::read_token_file;
use crate::connection::tls::private_key;
use crate::options::security::{Algorithm, AssertionOptions, Material, MaterialLocation};
use crate::security_error::PrepareError;

/// Property with the file of the private key.
const KEY_FILE: &str = "sasl.oauthbearer.assertion.private.key.file";

/// Source of assertions.
#[derive(Clone, Debug)]
pub enum Assertion {
    /// File with an assertion. It is read for each use, because another program renews it.
    File(PathBuf),
    /// Assertions signed by this client.
    Signed(Arc<Signer>),
}

/// Claims and key for signing assertions.
#[derive(Debug)]
pub struct Signer {
    key: Key,
    header: Map<String, Value>,
    claims: Map<String, Value>,
    lifetime_s: u64,
    leeway_s: u64,
    has_id: bool,
}

#[derive(Debug)]
enum Key {
    /// RS256.
    Rsa(RsaKeyPair),
    /// ES256.
    Ecdsa(EcdsaKeyPair),
}

impl Assertion {
    /// Creates the source that the properties define. Returns `None` if they contain neither a file nor a key.
    pub fn of(options: &AssertionOptions) -> Result<Option<Self>, PrepareError> {
        if let Some(file) = &options.file {
            return Ok(Some(Self::File(file.clone())));
        }
        let Some(key) = &options.key else { return Ok(None) };
        let (mut header, mut claims) = match &options.template {
            Some(file) => template(file).map_err(|reason| PrepareError::Store {
                location: format!("{} (sasl.oauthbearer.assertion.template.file)", file.display()),
                reason,
            })?,
            None => (Map::new(), Map::new()),
        };
        header.insert("typ".to_owned(), "JWT".into());
        header.insert("alg".to_owned(), options.algorithm.name().into());
        let named = [("iss", &options.issuer), ("sub", &options.subject), ("aud", &options.audience)];
        for (name, value) in named {
            // As in Java, the template takes precedence.
            if let Some(value) = value {
                claims.entry(name).or_insert_with(|| value.as_str().into());
            }
        }
        Ok(Some(Self::Signed(Arc::new(Signer {
            key: read_key(key, options)?,
            header,
            claims,
            lifetime_s: options.lifetime_s,
            leeway_s: options.leeway_s,
            has_id: options.has_id,
        }))))
    }

    /// Returns an assertion that is valid now.
    pub async fn text(&self) -> Result<String, String> {
        match self {
            Self::File(file) => {
                let text = read_token_file(file).await;
                let text = text.map_err(|error| format!("cannot read {}: {error}", file.display()))?;
                Ok(text.trim().to_owned())
            }
            Self::Signed(signer) => signer.sign(SystemTime::now()),
        }
    }
}

impl Signer {
    fn sign(&self, now: SystemTime) -> Result<String, String> {
        let now = now.duration_since(UNIX_EPOCH).unwrap_or_default().as_secs();
        let mut claims = self.claims.clone();
        claims.insert("iat".to_owned(), now.into());
        claims.insert("exp".to_owned(), now.saturating_add(self.lifetime_s).into());
        claims.insert("nbf".to_owned(), now.saturating_sub(self.leeway_s).into());
        if self.has_id {
            claims.insert("jti".to_owned(), Uuid::new_v4().to_string().into());
        }
        let part = |part: &Map<String, Value>| {
            let json = serde_json::to_string(part).map_err(|error| error.to_string())?;
            Ok::<String, String>(URL_SAFE_NO_PAD.encode(json))
        };
        let signed = format!("{}.{}", part(&self.header)?, part(&claims)?);
        let signature = self.key.sign(signed.as_bytes()).map_err(|_| "cannot sign the assertion")?;
        Ok(format!("{signed}.{}", URL_SAFE_NO_PAD.encode(signature)))
    }
}

impl Key {
    fn sign(&self, message: &[u8]) -> Result<Vec<u8>, ring::error::Unspecified> {
        let random = SystemRandom::new();
        match self {
            Self::Rsa(key) => {
                let mut signature = vec![0; key.public().modulus_len()];
                key.sign(&RSA_PKCS1_SHA256, &random, message, &mut signature)?;
                Ok(signature)
            }
            Self::Ecdsa(key) => Ok(key.sign(&random, message)?.as_ref().to_vec()),
        }
    }
}

fn read_key(file: &Path, options: &AssertionOptions) -> Result<Key, PrepareError> {
    const PASSPHRASE: &str = "sasl.oauthbearer.assertion.private.key.passphrase";
    let material = Material { property: KEY_FILE, location: MaterialLocation::File(file.to_owned()) };
    let der = private_key(&material, options.passphrase.as_ref(), PASSPHRASE)?;
    let key = match (options.algorithm, &der) {
        (Algorithm::Rs256, PrivateKeyDer::Pkcs8(key)) => {
            RsaKeyPair::from_pkcs8(key.secret_pkcs8_der()).ok().map(Key::Rsa)
        }
        (Algorithm::Rs256, PrivateKeyDer::Pkcs1(key)) => {
            RsaKeyPair::from_der(key.secret_pkcs1_der()).ok().map(Key::Rsa)
        }
        (Algorithm::Es256, PrivateKeyDer::Pkcs8(key)) => {
            let random = SystemRandom::new();
            let pair =
                EcdsaKeyPair::from_pkcs8(&ECDSA_P256_SHA256_FIXED_SIGNING, key.secret_pkcs8_der(), &random);
            pair.ok().map(Key::Ecdsa)
        }
        _ => None,
    };
    key.ok_or_else(|| PrepareError::Store {
        location: material.describe(),
        reason: format!("not a PKCS8 key for {}", options.algorithm.name()),
    })
}

/// Header and claims of an assertion.
type Template = (Map<String, Value>, Map<String, Value>);

/// Reads header and claims that are part of every assertion.
fn template(file: &Path) -> Result<Template, String> {
    let text = kr_text::file::read(file).map_err(|error| error.to_string())?;
    let mut template: Map<String, Value> =
        kr_text::document::json(&text).map_err(|error| format!("not a JSON object: {error}"))?;
    let mut part = |name: &str| match template.remove(name) {
        None => Ok(Map::new()),
        Some(Value::Object(part)) => Ok(part),
        Some(_) => Err(format!("\"{name}\" is not an object")),
    };
    Ok((part("header")?, part("payload")?))
}

#[cfg(test)]
mod tests {
    use std::io::Write;

    use rcgen::KeyPair;
    use ring::signature::{ECDSA_P256_SHA256_FIXED, UnparsedPublicKey};

    use super::*;

    fn file(text: &str) -> tempfile::NamedTempFile {
        let mut file = tempfile::NamedTempFile::new().unwrap();
        file.write_all(text.as_bytes()).unwrap();
        file
    }

    fn decoded(part: &str) -> Value {
        serde_json::from_slice(&URL_SAFE_NO_PAD.decode(part).unwrap()).unwrap()
    }

    #[tokio::test]
    async fn assertion_carries_claims_of_properties_and_template_under_a_valid_signature() {
        let pair = KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).unwrap();
        let key = file(&pair.serialize_pem());
        let template = file(r#"{"header":{"kid":"k1"},"payload":{"role":"reader","aud":"of-template"}}"#);
        let options = AssertionOptions {
            key: Some(key.path().to_owned()),
            template: Some(template.path().to_owned()),
            algorithm: Algorithm::Es256,
            issuer: Some("me".to_owned()),
            audience: Some("https://idp".to_owned()),
            has_id: true,
            ..AssertionOptions::default()
        };
        let text = Assertion::of(&options).unwrap().unwrap().text().await.unwrap();
        let (signed, signature) = text.rsplit_once('.').unwrap();
        let (header, claims) = signed.split_once('.').unwrap();
        assert_eq!(decoded(header), serde_json::json!({ "kid": "k1", "typ": "JWT", "alg": "ES256" }));
        let claims = decoded(claims);
        assert_eq!(
            (&claims["iss"], &claims["aud"], &claims["role"]),
            (&"me".into(), &"of-template".into(), &"reader".into())
        );
        let times = ["nbf", "iat", "exp"].map(|name| claims[name].as_u64().unwrap());
        assert_eq!((times[1] - times[0], times[2] - times[1]), (60, 300));
        assert!(claims["jti"].is_string());
        let public = UnparsedPublicKey::new(&ECDSA_P256_SHA256_FIXED, pair.public_key_raw());
        public.verify(signed.as_bytes(), &URL_SAFE_NO_PAD.decode(signature).unwrap()).unwrap();
    }

    #[test]
    fn key_of_another_algorithm_is_rejected_with_its_property() {
        let key = file(&KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).unwrap().serialize_pem());
        let options = AssertionOptions { key: Some(key.path().to_owned()), ..AssertionOptions::default() };
        let error = Assertion::of(&options).unwrap_err().to_string();
        assert!(error.contains(KEY_FILE) && error.ends_with("not a PKCS8 key for RS256"), "{error}");
    }
}
