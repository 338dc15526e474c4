//! Files with the certificate authority of a cluster, and with the certificates of its brokers and users.

use std::collections::BTreeSet;
use std::path::PathBuf;

use kr_kafka::listener::Listener;
use rcgen::KeyPair;

use super::authority::{Authority, CertificateSubject, CertifiedKey};
use super::files::{self, SecurityDir};
use crate::error::UpError;
use crate::names::{AUTHORITY_KEY_FILE, AUTHORITY_NAME, CERTIFICATE, KEY, KEYSTORE};
use crate::spec::secure_mode::CertificateDefect;
use crate::spec::secure_properties::{MAPPING_RULES, STRIMZI_UNIT};
use crate::state_file::State;

/// Host in a certificate with [`CertificateDefect::HostName`].
const WRONG_HOST: &str = "wrong-host.invalid";

impl From<rcgen::Error> for UpError {
    fn from(error: rcgen::Error) -> Self {
        Self::Security { action: "issue a certificate".to_owned(), reason: error.to_string() }
    }
}

/// Creates the authority unless it exists.
pub(super) fn create_authority(dir: &SecurityDir, state: &State) -> Result<(), UpError> {
    if dir.authority().exists() {
        return Ok(());
    }
    let authority = Authority::generate(&authority_name(state))?;
    dir.write_private(&authority_key(dir), &authority.key().serialize_pem())?;
    dir.write_public(&dir.authority(), &authority.certificate()?.pem())
}

/// Replaces the key and the certificate that all brokers share.
pub(super) fn issue_for_brokers(dir: &SecurityDir, state: &State) -> Result<(), UpError> {
    let defect = state.wrong_certificate;
    let (name, hosts) = match defect {
        Some(CertificateDefect::HostName) => (WRONG_HOST, vec![WRONG_HOST.to_owned()]),
        _ => ("localhost", hosts(state).into_iter().collect()),
    };
    let authority = match defect {
        Some(CertificateDefect::Authority) => Authority::generate("kr dev unknown authority")?,
        _ => authority(dir, state)?,
    };
    let is_expired = defect == Some(CertificateDefect::Expired);
    let (key, certificate) = pem(&authority.issue(CertificateSubject { name, hosts, is_expired })?);
    dir.write_private(&dir.broker_keystore(), &(key + &certificate))
}

/// Issues a certificate with the user's name as its common name, unless the user has one.
pub(super) fn issue_for_user(dir: &SecurityDir, state: &State, name: &str) -> Result<(), UpError> {
    if dir.user(name).join(KEYSTORE).exists() { Ok(()) } else { replace_for_user(dir, state, name, None) }
}

/// Gives a user a certificate for the principal `User:CN=NAME`, unless the user has one.
pub(super) fn issue_for_strimzi_user(dir: &SecurityDir, state: &State, name: &str) -> Result<(), UpError> {
    if dir.principal(name).exists() {
        return Ok(());
    }
    // Only the rules of the mode know the unit.
    let unit = (!state.properties.contains_key(MAPPING_RULES)).then_some(STRIMZI_UNIT);
    replace_for_user(dir, state, name, unit)?;
    dir.write_private(&dir.principal(name), &format!("User:CN={name}"))
}

fn replace_for_user(dir: &SecurityDir, state: &State, name: &str, unit: Option<&str>) -> Result<(), UpError> {
    let home = dir.user(name);
    let subject = CertificateSubject { name, hosts: Vec::new(), is_expired: false };
    let (key, certificate) = pem(&authority(dir, state)?.issue_in_unit(subject, unit)?);
    dir.write_private(&home.join(KEY), &key)?;
    dir.write_private(&home.join(CERTIFICATE), &certificate)?;
    dir.write_private(&home.join(KEYSTORE), &(key + &certificate))
}

/// Returns the names and addresses under which clients can reach the brokers, as far as they are known.
fn hosts(state: &State) -> BTreeSet<String> {
    let mut hosts =
        BTreeSet::from(["localhost", "127.0.0.1", "::1", "host.docker.internal"].map(str::to_owned));
    hosts.extend(state.listen.map(|address| address.to_string()));
    hosts.extend(state.advertise.as_ref().map(|address| address.host.clone()));
    let lists =
        ["listeners", "advertised.listeners"].into_iter().filter_map(|name| state.properties.get(name));
    let listed = lists.flat_map(|list| list.split(',')).filter_map(Listener::parse);
    hosts.extend(listed.map(|listener| listener.bare_host().to_owned()));
    hosts.retain(|host| !["", "0.0.0.0", "::"].contains(&host.as_str()));
    hosts
}

/// Returns the key and the certificate as PEM.
fn pem(issued: &CertifiedKey) -> (String, String) {
    (issued.key.serialize_pem(), issued.certificate.pem())
}

fn authority(dir: &SecurityDir, state: &State) -> Result<Authority, UpError> {
    let path = authority_key(dir);
    let key = KeyPair::from_pem(&files::read(&path)?)
        .map_err(|error| UpError::State { path, why: error.to_string() })?;
    Ok(Authority::with_key(&authority_name(state), key)?)
}

fn authority_key(dir: &SecurityDir) -> PathBuf {
    dir.path().join(AUTHORITY_KEY_FILE)
}

/// Returns a name that no other cluster has, so that one trust store can hold the authorities of several.
fn authority_name(state: &State) -> String {
    format!("{AUTHORITY_NAME} {}", state.authority_of.as_ref().unwrap_or(&state.cluster_id))
}
