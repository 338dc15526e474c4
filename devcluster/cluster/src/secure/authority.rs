//! Certificate authority in memory, for secured dev clusters and for the stand-ins of a rehearsal.
//!
//! All keys are ECDSA P-256: every client supports them, and generating one takes less than a millisecond.

use std::time::{Duration, UNIX_EPOCH};

use rcgen::{
    BasicConstraints, Certificate, CertificateParams, DistinguishedName, DnType, Error,
    ExtendedKeyUsagePurpose, IsCa, Issuer, KeyPair, KeyUsagePurpose,
};

const DAY: Duration = Duration::from_secs(24 * 60 * 60);
/// Certificates are backdated, because the clock of a virtual machine can be behind.
const BACKDATED_DAYS: u32 = 30;
/// Lifetime of the authority and of client certificates, which are kept as long as the cluster.
const LONG_DAYS: u32 = 3650;
/// Lifetime of a server's certificate, which is issued at each start. Apple's systems reject much longer ones.
const SERVER_DAYS: u32 = 365;

/// Owner of a new certificate.
#[derive(Clone, Debug)]
pub struct CertificateSubject<'a> {
    /// Common name.
    pub name: &'a str,
    /// Host names and addresses of a server. Without any, the certificate is only valid for a client.
    pub hosts: Vec<String>,
    /// True for a certificate that expired yesterday.
    pub is_expired: bool,
}

/// Private key with its certificate.
#[derive(Debug)]
pub struct CertifiedKey {
    /// Private key.
    pub key: KeyPair,
    /// Certificate of the key.
    pub certificate: Certificate,
}

/// Issuer of certificates.
#[derive(Debug)]
pub struct Authority {
    params: CertificateParams,
    key: KeyPair,
}

impl Authority {
    /// Creates an authority with a new key.
    ///
    /// # Errors
    /// Fails if the system has no random numbers.
    pub fn generate(name: &str) -> Result<Self, Error> {
        Self::with_key(name, KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256)?)
    }

    /// Restores an authority from its name and key.
    pub(super) fn with_key(name: &str, key: KeyPair) -> Result<Self, Error> {
        let mut params = params(name, Vec::new(), LONG_DAYS)?;
        params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
        params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
        Ok(Self { params, key })
    }

    pub(super) fn key(&self) -> &KeyPair {
        &self.key
    }

    /// Returns a certificate of the authority, for trust stores.
    ///
    /// # Errors
    /// Fails if the system has no random numbers.
    pub fn certificate(&self) -> Result<Certificate, Error> {
        self.params.self_signed(&self.key)
    }

    /// Issues a certificate for a new key. That of a server is also valid for a client, as Kafka's brokers need it.
    ///
    /// # Errors
    /// Fails if a host name is not ASCII.
    pub fn issue(&self, subject: CertificateSubject<'_>) -> Result<CertifiedKey, Error> {
        self.issue_in_unit(subject, None)
    }

    /// Like [`Authority::issue`], for the subject `CN=NAME,OU=UNIT` if there is a unit.
    pub(super) fn issue_in_unit(
        &self,
        subject: CertificateSubject<'_>,
        unit: Option<&str>,
    ) -> Result<CertifiedKey, Error> {
        let is_server = !subject.hosts.is_empty();
        let mut params =
            params(subject.name, subject.hosts, if is_server { SERVER_DAYS } else { LONG_DAYS })?;
        if let Some(unit) = unit {
            // The text of a name lists its parts in reverse order.
            params.distinguished_name = DistinguishedName::new();
            params.distinguished_name.push(DnType::OrganizationalUnitName, unit);
            params.distinguished_name.push(DnType::CommonName, subject.name);
        }
        params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ClientAuth];
        params.extended_key_usages.extend(is_server.then_some(ExtendedKeyUsagePurpose::ServerAuth));
        params.is_ca = IsCa::ExplicitNoCa;
        params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
        params.use_authority_key_identifier_extension = true;
        if subject.is_expired {
            params.not_after = params.not_before + DAY * (BACKDATED_DAYS - 1);
        }
        let key = KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256)?;
        let certificate = params.signed_by(&key, &Issuer::from_params(&self.params, &self.key))?;
        Ok(CertifiedKey { key, certificate })
    }
}

fn params(common_name: &str, hosts: Vec<String>, days: u32) -> Result<CertificateParams, Error> {
    let mut params = CertificateParams::new(hosts)?;
    params.distinguished_name = DistinguishedName::new();
    params.distinguished_name.push(DnType::CommonName, common_name);
    let now = rcgen::date_time_ymd(1970, 1, 1) + UNIX_EPOCH.elapsed().unwrap_or_default();
    params.not_before = now - DAY * BACKDATED_DAYS;
    params.not_after = now + DAY * days;
    Ok(params)
}
