//! Finds the cause of a failure from the status codes of the library, which are the same in MIT Kerberos and Heimdal.

use std::net::IpAddr;

use super::gssapi::{CREDENTIALS_EXPIRED, NO_CREDENTIALS, Status, UNAVAILABLE};
use crate::security_error::{KerberosFailure, SecurityError};

/// Minor status of error 0 of Kerberos. The errors of RFC 4120 and those of the library follow it.
const FIRST_ERROR: i32 = -1_765_328_384;

/// Returns the cause of a status.
pub(super) fn cause(status: &Status) -> KerberosFailure {
    match (status.minor.wrapping_sub(FIRST_ERROR), status.major) {
        // Unknown, revoked or expired client; wrong key; no key in the keytab.
        (6 | 18 | 23 | 24 | 25 | 31 | 181 | 210, _) => KerberosFailure::Keytab,
        (7, _) => KerberosFailure::UnknownService,
        (32, _) | (_, CREDENTIALS_EXPIRED) => KerberosFailure::Expired,
        // A ticket that is not valid yet, a rejected request, a rejected response.
        (33 | 37 | 148, _) => KerberosFailure::ClockSkew,
        // The KDC is out of service, does not respond, or has a name that does not resolve.
        (29 | 156 | 220, _) => KerberosFailure::KdcUnreachable,
        // A malformed file, a realm without a KDC, no default realm.
        (136 | 154 | 224, _) => KerberosFailure::Configuration,
        // No such entry in the cache, no such file.
        (141 | 195, _) | (_, NO_CREDENTIALS) => KerberosFailure::NoTicket,
        (_, UNAVAILABLE) => KerberosFailure::NoStores,
        _ => KerberosFailure::Other,
    }
}

/// Returns true if the key is wrong or expired, or its account is locked. An unknown principal has no account to lock.
pub(super) fn is_rejected_key(status: &Status) -> bool {
    matches!(status.minor.wrapping_sub(FIRST_ERROR), 18 | 23 | 24 | 31 | 210)
}

/// Describes a failure to get the client's ticket from the cache, or from the keytab with this name.
pub(super) fn of_login(status: &Status, keytab: Option<&str>) -> SecurityError {
    let text = &status.text;
    let (kind, reason) = match (cause(status), keytab) {
        (kind @ KerberosFailure::NoStores, _) => {
            (kind, "the system's library cannot select a keytab or a ticket cache".to_owned())
        }
        (KerberosFailure::NoTicket, Some(keytab)) => {
            (KerberosFailure::Keytab, format!("{keytab} has no key for the principal"))
        }
        (kind, Some(keytab)) => (kind, format!("cannot authenticate with {keytab}: {text}")),
        (kind @ KerberosFailure::NoTicket, None) => (kind, format!("there is no ticket ({text})")),
        (kind @ KerberosFailure::Expired, None) => (kind, "the ticket has expired".to_owned()),
        (kind, None) => (kind, format!("cannot use the ticket cache: {text}")),
    };
    SecurityError::Kerberos { reason, kind }
}

/// Describes a failure to get a ticket for the server on a host.
pub(super) fn of_service(status: &Status, server: &str, host: &str) -> SecurityError {
    let text = &status.text;
    let is_address = host.parse::<IpAddr>().is_ok();
    let (kind, reason) = match cause(status) {
        KerberosFailure::UnknownService if is_address => {
            (KerberosFailure::WrongHost, format!("the KDC does not know {server}: {host} is not a host name"))
        }
        kind @ KerberosFailure::UnknownService => {
            (kind, format!("the KDC does not know the service {server}"))
        }
        kind @ KerberosFailure::Expired => (kind, "the ticket has expired".to_owned()),
        // The client has a ticket, so its key is not the problem.
        KerberosFailure::Keytab => (KerberosFailure::Other, format!("{text} (service {server})")),
        kind => (kind, format!("{text} (service {server})")),
    };
    SecurityError::Kerberos { reason, kind }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn status(minor: i32) -> Status {
        Status { major: 13 << 16, minor, text: "why".to_owned() }
    }

    /// The numbers are those of `krb5.h`.
    #[test]
    fn codes_of_the_library_have_their_causes() {
        for (minor, expected) in [
            (-1_765_328_378, KerberosFailure::Keytab),
            (-1_765_328_377, KerberosFailure::UnknownService),
            (-1_765_328_352, KerberosFailure::Expired),
            (-1_765_328_347, KerberosFailure::ClockSkew),
            (-1_765_328_236, KerberosFailure::ClockSkew),
            (-1_765_328_228, KerberosFailure::KdcUnreachable),
            (-1_765_328_230, KerberosFailure::Configuration),
            (-1_765_328_189, KerberosFailure::NoTicket),
            (13, KerberosFailure::Other),
        ] {
            assert_eq!(cause(&status(minor)), expected, "{minor}");
        }
    }

    #[test]
    fn unknown_service_on_an_ip_address_is_a_wrong_host_name() {
        let message = |host| of_service(&status(-1_765_328_377), &format!("kafka/{host}"), host).to_string();
        assert_eq!(message("b1"), "the KDC does not know the service kafka/b1");
        assert_eq!(message("::1"), "the KDC does not know kafka/::1: ::1 is not a host name");
    }
}
