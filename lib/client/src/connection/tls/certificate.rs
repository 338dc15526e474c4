//! Facts about certificates for error messages and `kr doctor`, and Java's rules for host names, which rustls does not
//! have.

use std::net::IpAddr;

use rustls_pki_types::CertificateDer;
use x509_parser::extensions::GeneralName;
use x509_parser::prelude::{FromDer, X509Certificate};
use x509_parser::time::ASN1Time;

/// Description of a certificate.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CertificateView {
    /// Subject.
    pub subject: String,
    /// Issuer.
    pub issuer: String,
    /// Hosts in the subject alternative name: DNS names and IP addresses.
    pub names: Vec<String>,
    /// Common name, if it is used as a host name because the subject alternative name contains no DNS name.
    pub common_name: Option<String>,
    /// First day of validity, `YYYY-MM-DD`, UTC.
    pub valid_from: String,
    /// Last day of validity.
    pub valid_until: String,
    /// Start and end of validity in seconds since 1970.
    pub validity: (i64, i64),
}

impl CertificateView {
    /// Parses a certificate. Returns `None` if it is invalid.
    pub fn of(der: &CertificateDer<'_>) -> Option<Self> {
        let (_, certificate) = X509Certificate::from_der(der).ok()?;
        let validity = certificate.validity();
        let names = certificate.subject_alternative_name().ok().flatten();
        let names = names.map_or(&[][..], |names| &names.value.general_names);
        let has_dns_name = names.iter().any(|name| matches!(name, GeneralName::DNSName(_)));
        let common_name = certificate.subject().iter_common_name().last().and_then(|name| name.as_str().ok());
        let common_name = common_name.filter(|name| !has_dns_name && is_host_name(name)).map(str::to_owned);
        let names = names.iter().filter_map(host).collect();
        Some(Self {
            subject: certificate.subject().to_string(),
            issuer: certificate.issuer().to_string(),
            names,
            common_name,
            valid_from: day(&validity.not_before),
            valid_until: day(&validity.not_after),
            validity: (validity.not_before.timestamp(), validity.not_after.timestamp()),
        })
    }

    /// Returns all hosts that the certificate is valid for.
    pub fn hosts(&self) -> impl Iterator<Item = &str> {
        self.names.iter().chain(&self.common_name).map(String::as_str)
    }

    /// Returns the reason why the certificate is not valid at a time (seconds since 1970), or `None` if it is valid.
    pub fn invalid_at(&self, now: i64) -> Option<String> {
        if now < self.validity.0 {
            Some(format!("is not valid before {}", self.valid_from))
        } else if now > self.validity.1 {
            Some(format!("expired on {}", self.valid_until))
        } else {
            None
        }
    }
}

/// Returns true if a name in a certificate matches a host. `*` matches the first part of the host name.
pub fn is_name_of(name: &str, host: &str) -> bool {
    let host = host.strip_suffix('.').unwrap_or(host);
    match name.strip_prefix("*.") {
        Some(domain) => host.split_once('.').is_some_and(|(part, rest)| {
            !part.is_empty() && !rest.is_empty() && rest.eq_ignore_ascii_case(domain)
        }),
        None => name.eq_ignore_ascii_case(host),
    }
}

/// Returns true if a common name can be a host name: a DNS name, not an IP address or a name such as `Kafka Root CA`.
fn is_host_name(name: &str) -> bool {
    let is_dns = |c: char| c.is_ascii_alphanumeric() || matches!(c, '.' | '-' | '_' | '*');
    !name.is_empty() && name.chars().all(is_dns) && name.parse::<IpAddr>().is_err()
}

fn host(name: &GeneralName<'_>) -> Option<String> {
    match name {
        GeneralName::DNSName(name) => Some((*name).to_owned()),
        GeneralName::IPAddress(bytes) => match bytes.len() {
            4 => <[u8; 4]>::try_from(*bytes).ok().map(|octets| std::net::Ipv4Addr::from(octets).to_string()),
            16 => {
                <[u8; 16]>::try_from(*bytes).ok().map(|octets| std::net::Ipv6Addr::from(octets).to_string())
            }
            _ => None,
        },
        _ => None,
    }
}

fn day(time: &ASN1Time) -> String {
    time.to_datetime().date().to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn wildcard_matches_one_part_of_a_name() {
        for (name, host) in
            [("*.kafka.example", "b1.kafka.example"), ("B1.example", "b1.EXAMPLE"), ("b1", "b1.")]
        {
            assert!(is_name_of(name, host), "{name} {host}");
        }
        for (name, host) in [
            ("*.kafka.example", "kafka.example"),
            ("*.kafka.example", "a.b.kafka.example"),
            ("*.kafka.example", ".kafka.example"),
            ("*", "b1"),
            ("b*.example", "b1.example"),
            ("*.", "b1."),
        ] {
            assert!(!is_name_of(name, host), "{name} {host}");
        }
    }

    #[test]
    fn only_host_names_are_accepted_as_common_names() {
        assert!(is_host_name("broker-1.example") && is_host_name("*.example"));
        assert!(!is_host_name("Kafka Root CA") && !is_host_name("10.0.0.1") && !is_host_name(""));
    }
}
