//! Certificates of nodes, from PEM files or keystores: their subject, permitted uses and the names they are valid for.

use std::path::{Path, PathBuf};

use kr_client::Options;
use kr_client::connection::{CertificateView, distinguished_name, identity, is_name_of};
use kr_kafka::properties::{Properties, has_placeholder};
use kr_text::file::ReadError;
use x509_parser::pem::Pem;

const LOCATION: &str = "ssl.keystore.location";
/// Settings that define a keystore.
const KEYSTORE: [&str; 5] = [
    LOCATION,
    "ssl.keystore.password",
    "ssl.key.password",
    "ssl.keystore.key",
    "ssl.keystore.certificate.chain",
];

/// Error of a file without a readable certificate.
#[derive(Debug, thiserror::Error)]
pub enum CertificateError {
    /// The file cannot be read.
    #[error(transparent)]
    Read(#[from] ReadError),
    /// The file contains no certificate.
    #[error("{} contains no PEM certificate", path.display())]
    Nothing {
        /// Path of the file.
        path: PathBuf,
    },
}

/// First certificate of a chain, which is that of the node itself.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Certificate {
    /// Path of the file that contains the certificate.
    pub file: String,
    /// Distinguished name, as Java prints it.
    pub subject: String,
    /// True if the certificate can be used for client authentication.
    pub is_for_clients: bool,
    /// Names and addresses for which the certificate is valid. As in Java, this includes the common name only if there
    /// is no alternative DNS name.
    pub names: Vec<String>,
}

impl Certificate {
    /// Reads the first certificate of a file.
    ///
    /// # Errors
    /// Returns an error if the file cannot be read or contains no certificate.
    pub fn open(path: &Path) -> Result<Self, CertificateError> {
        let text = kr_text::file::read_lossy(path).map_err(ReadError::at(path))?;
        Self::parse(&path.display().to_string(), text.as_bytes())
            .ok_or_else(|| CertificateError::Nothing { path: path.to_owned() })
    }

    /// Parses the first certificate in a text. Returns `None` if there is none.
    pub fn parse(file: &str, pem: &[u8]) -> Option<Self> {
        let mut blocks = Pem::iter_from_buffer(pem).flatten();
        let block = blocks.find(|block| block.label == "CERTIFICATE")?;
        Self::of_der(file, &block.contents)
    }

    /// Reads the certificate in the keystore that a node uses for a listener.
    ///
    /// # Errors
    /// Returns the reason if the keystore cannot be opened on this machine.
    pub fn in_keystore(node: &Properties, listener: &str) -> Result<Self, String> {
        let setting = |name| node.listener_setting(listener, name).filter(|value| !value.is_empty());
        if node.variables().is_some() && setting("ssl.keystore.key").is_none() {
            return Err("its keystore is in a container".to_owned());
        }
        let mut options = Options::default();
        for (name, value) in KEYSTORE.into_iter().filter_map(|name| Some((name, setting(name)?))) {
            if has_placeholder(value) {
                return Err(format!("{name} has a placeholder that cannot be resolved here"));
            }
            options.set_property(name, value).map_err(|_| format!("{name} is invalid"))?;
        }
        let identity = identity(options.security.tls()).map_err(|error| error.to_string())?;
        let chain = identity.ok_or_else(|| format!("it has no keystore for {listener}"))?.chain;
        let file = setting(LOCATION).unwrap_or("ssl.keystore.certificate.chain");
        let certificate = chain.first().and_then(|der| Self::of_der(file, der));
        certificate.ok_or_else(|| format!("{file} has an invalid certificate"))
    }

    fn of_der(file: &str, der: &[u8]) -> Option<Self> {
        let (_, certificate) = x509_parser::parse_x509_certificate(der).ok()?;
        let usage = certificate.extended_key_usage().ok().flatten();
        let view = CertificateView::of(&der.into())?;
        Some(Self {
            file: file.to_owned(),
            subject: distinguished_name(&der.into())?,
            is_for_clients: usage.is_none_or(|usage| usage.value.client_auth || usage.value.any),
            names: view.hosts().map(str::to_owned).collect(),
        })
    }

    /// Returns true if the certificate is valid for a host. A `*` matches one part of a name.
    pub fn is_valid_for(&self, host: &str) -> bool {
        self.names.iter().any(|name| is_name_of(name, host))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn certificate_is_valid_for_its_names() {
        let names = vec!["*.kafka.example".to_owned(), "10.0.0.1".to_owned()];
        let certificate =
            Certificate { file: String::new(), subject: String::new(), is_for_clients: true, names };
        assert!(certificate.is_valid_for("c1.kafka.example") && certificate.is_valid_for("10.0.0.1"));
        assert!(!certificate.is_valid_for("a.b.kafka.example") && !certificate.is_valid_for("kafka.example"));
    }

    /// The certificate was created as in Kafka's documentation at that time: `openssl x509 -req` without extensions.
    #[test]
    fn common_name_is_used_in_a_version_1_certificate() {
        let pem = include_bytes!("../../testdata/version-1.pem");
        let certificate = Certificate::parse("f", pem).expect("the file can be read");
        assert_eq!(certificate.names, ["broker-1.example"]);
        assert!(certificate.is_valid_for("broker-1.example") && certificate.is_for_clients);
    }

    #[test]
    fn file_without_certificate_is_rejected() {
        assert_eq!(
            Certificate::parse("f", b"-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n"),
            None
        );
        assert!(Certificate::open(Path::new("/no/such.pem")).is_err());
    }
}
