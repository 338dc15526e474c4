//! Options of `kr dev up` and `kr dev run` for TLS, SASL, ACLs and quotas, and the warnings about them.

use clap::{Args, ValueEnum};
use kr_devcluster::{
    CertificateDefect, SecureMode, Spec, State, is_localhost, is_open_without_acls, requires_login,
};
use kr_kafka::quota::ENFORCE_QUOTAS;

use crate::context::Context;

// Heading in the help.
const SECURITY: &str = "Security";

/// Security options of a cluster.
#[derive(Clone, Debug, Default, Args)]
pub struct SecurityArgs {
    /// Use TLS and this kind of authentication, and enforce ACLs and quotas; creates certificates, users and client files
    #[arg(long, value_enum, value_name = "MODE", help_heading = SECURITY)]
    secure: Option<SecureArg>,

    /// Give the brokers a certificate that clients must reject, until the cluster stops
    #[arg(long, value_enum, value_name = "DEFECT", help_heading = SECURITY)]
    wrong_certificate: Option<DefectArg>,

    /// Allow everything and record the ACLs that clients need, until the cluster stops; see `kr dev acls`
    #[arg(long, help_heading = SECURITY)]
    learn_acls: bool,

    /// Enforce quotas and replication throttles, as a secured cluster does
    #[arg(long, help_heading = SECURITY)]
    enforce_quotas: bool,
}

/// `--secure`
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum SecureArg {
    /// Encryption only; clients need no credentials, and resources without ACLs are open
    Tls,
    /// Client certificates
    Mtls,
    /// SASL/PLAIN
    Plain,
    /// SASL/SCRAM-SHA-256 and SCRAM-SHA-512
    Scram,
    /// SASL/OAUTHBEARER with a local token endpoint
    Oauth,
}

/// `--wrong-certificate`
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum DefectArg {
    /// It expired yesterday
    Expired,
    /// It is for another host
    HostName,
    /// An unknown authority signed it
    Authority,
}

impl SecureArg {
    fn mode(self) -> SecureMode {
        match self {
            Self::Tls => SecureMode::Tls,
            Self::Mtls => SecureMode::Mtls,
            Self::Plain => SecureMode::Plain,
            Self::Scram => SecureMode::Scram,
            Self::Oauth => SecureMode::Oauth,
        }
    }
}

impl DefectArg {
    pub fn defect(self) -> CertificateDefect {
        match self {
            Self::Expired => CertificateDefect::Expired,
            Self::HostName => CertificateDefect::HostName,
            Self::Authority => CertificateDefect::Authority,
        }
    }
}

impl SecurityArgs {
    /// Adds the options to the specification of a cluster.
    pub fn applied_to(&self, mut spec: Spec) -> Spec {
        if self.enforce_quotas {
            spec.properties.insert(ENFORCE_QUOTAS.to_owned(), "true".to_owned());
        }
        Spec {
            secure: self.secure.map(SecureArg::mode),
            wrong_certificate: self.wrong_certificate.map(DefectArg::defect),
            learn_acls: self.learn_acls,
            ..spec
        }
    }
}

/// Warns if clients can access a secured cluster without a login, or other machines can access any cluster.
pub fn warn_of_access(state: &State, context: &mut Context) {
    if is_open_without_acls(state) && !state.learns_acls {
        context.warning(
            "clients need no certificate, and may use every resource that has no ACLs; until the cluster \
             resource has one, they can also change ACLs and delete topics",
        );
    }
    if let Some(listen) = state.listen.filter(|address| !is_localhost(*address))
        && !requires_login(state)
    {
        context.warning(format!(
            "the cluster has no authentication: anyone who can reach {listen} can read, change and delete its data"
        ));
    }
}

/// Warns that no client can connect.
pub fn warn_of_wrong_certificate(defect: Option<CertificateDefect>, context: &mut Context) {
    if let Some(defect) = defect {
        let name = defect.name();
        context
            .warning(format!("clients reject the certificate ({name}); `kr dev renew` issues a valid one"));
    }
}
