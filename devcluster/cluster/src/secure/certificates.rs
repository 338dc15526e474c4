//! Certificate authority of a cluster, and the certificates of its brokers and users.
//!
//! All keys are ECDSA P-256: every client supports them, and generating one takes less than a millisecond.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::time::{Duration, UNIX_EPOCH};

use rcgen::{
    BasicConstraints, CertificateParams, DistinguishedName, DnType, ExtendedKeyUsagePurpose, IsCa, Issuer,
    KeyPair, KeyUsagePurpose,
};

use super::files::{self, SecurityDir};
use crate::error::UpError;
use crate::secure_mode::CertificateDefect;
use crate::state_file::State;

const DAY: Duration = Duration::from_secs(24 * 60 * 60);
/// Certificates are backdated, because the clock of a virtual machine can be behind.
const BACKDATED_DAYS: u32 = 30;
/// Lifetime of the authority and of client certificates, which are kept as long as the cluster.
const LONG_DAYS: u32 = 3650;
/// Lifetime of the brokers' certificate, which is issued at each start. Apple's systems reject much longer ones.
const BROKER_DAYS: u32 = 365;
/// Host in a certificate with [`CertificateDefect::HostName`].
const WRONG_HOST: &str = "wrong-host.invalid";

/// Files in a user's directory: the key, the certificate, and both together for Java.
pub(super) const KEY: &str = "key.pem";
pub(super) const CERTIFICATE: &str = "certificate.pem";
pub(super) const KEYSTORE: &str = "keystore.pem";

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
    let key = KeyPair::generate()?;
    let certificate = authority_params(&authority_name(state))?.self_signed(&key)?;
    files::write_private(&authority_key(dir), &key.serialize_pem())?;
    files::write_public(&dir.authority(), &certificate.pem())
}

/// Replaces the key and the certificate that all brokers share.
pub(super) fn issue_for_brokers(dir: &SecurityDir, state: &State) -> Result<(), UpError> {
    let defect = state.wrong_certificate;
    let mut params = match defect {
        Some(CertificateDefect::HostName) => params(WRONG_HOST, vec![WRONG_HOST.to_owned()], BROKER_DAYS)?,
        _ => params("localhost", hosts(state).into_iter().collect(), BROKER_DAYS)?,
    };
    params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth];
    if defect == Some(CertificateDefect::Expired) {
        params.not_after = params.not_before + DAY * (BACKDATED_DAYS - 1);
    }
    let issuer = match defect {
        Some(CertificateDefect::Authority) => {
            Issuer::new(authority_params("kr dev unknown authority")?, KeyPair::generate()?)
        }
        _ => authority(dir, state)?,
    };
    let (key, certificate) = issue(params, &issuer)?;
    files::write_private(&dir.broker_keystore(), &(key + &certificate))
}

/// Issues a certificate with the user's name as its common name, unless the user has one.
pub(super) fn issue_for_user(dir: &SecurityDir, state: &State, name: &str) -> Result<(), UpError> {
    let home = dir.user(name);
    if home.join(KEYSTORE).exists() {
        return Ok(());
    }
    let mut params = params(name, Vec::new(), LONG_DAYS)?;
    params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ClientAuth];
    let (key, certificate) = issue(params, &authority(dir, state)?)?;
    files::write_private(&home.join(KEY), &key)?;
    files::write_private(&home.join(CERTIFICATE), &certificate)?;
    files::write_private(&home.join(KEYSTORE), &(key + &certificate))
}

/// Returns the names and addresses under which clients can reach the brokers, as far as they are known.
fn hosts(state: &State) -> BTreeSet<String> {
    let mut hosts =
        BTreeSet::from(["localhost", "127.0.0.1", "::1", "host.docker.internal"].map(str::to_owned));
    hosts.extend(state.listen.map(|address| address.to_string()));
    hosts.extend(state.advertise.as_ref().map(|address| address.host.clone()));
    let lists =
        ["listeners", "advertised.listeners"].into_iter().filter_map(|name| state.properties.get(name));
    let listed = lists.flat_map(|list| list.split(',')).filter_map(|entry| {
        let (host, _port) = entry.split_once("://")?.1.rsplit_once(':')?;
        Some(host.trim_matches(['[', ']']).to_owned())
    });
    hosts.extend(listed);
    hosts.retain(|host| !["", "0.0.0.0", "::"].contains(&host.as_str()));
    hosts
}

/// Returns a new key and its certificate as PEM.
fn issue(mut params: CertificateParams, issuer: &Issuer<'_, KeyPair>) -> Result<(String, String), UpError> {
    params.is_ca = IsCa::ExplicitNoCa;
    params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
    params.use_authority_key_identifier_extension = true;
    let key = KeyPair::generate()?;
    Ok((key.serialize_pem(), params.signed_by(&key, issuer)?.pem()))
}

fn authority(dir: &SecurityDir, state: &State) -> Result<Issuer<'static, KeyPair>, UpError> {
    let path = authority_key(dir);
    let key = KeyPair::from_pem(&files::read(&path)?)
        .map_err(|error| UpError::State { path, why: error.to_string() })?;
    Ok(Issuer::new(authority_params(&authority_name(state))?, key))
}

fn authority_key(dir: &SecurityDir) -> PathBuf {
    dir.path().join("ca.key")
}

/// Returns a name that no other cluster has, so that one trust store can hold the authorities of several.
fn authority_name(state: &State) -> String {
    format!("kr dev authority {}", state.cluster_id)
}

fn authority_params(name: &str) -> Result<CertificateParams, UpError> {
    let mut params = params(name, Vec::new(), LONG_DAYS)?;
    params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
    Ok(params)
}

fn params(common_name: &str, hosts: Vec<String>, days: u32) -> Result<CertificateParams, UpError> {
    let mut params = CertificateParams::new(hosts)?;
    params.distinguished_name = DistinguishedName::new();
    params.distinguished_name.push(DnType::CommonName, common_name);
    let now = rcgen::date_time_ymd(1970, 1, 1) + UNIX_EPOCH.elapsed().unwrap_or_default();
    params.not_before = now - DAY * BACKDATED_DAYS;
    params.not_after = now + DAY * days;
    Ok(params)
}
