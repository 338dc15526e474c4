//! Certificates of controllers in PEM format: their permitted uses and the names they are valid for.

use std::path::{Path, PathBuf};

use kr_client::connection::{CertificateView, is_name_of};
use kr_text::file::ReadError;
use x509_parser::pem::Pem;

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
        let text = kr_text::file::read_or_latin1(path).map_err(ReadError::at(path))?;
        Self::parse(&path.display().to_string(), text.as_bytes())
            .ok_or_else(|| CertificateError::Nothing { path: path.to_owned() })
    }

    /// Parses the first certificate in a text. Returns `None` if there is none.
    pub fn parse(file: &str, pem: &[u8]) -> Option<Self> {
        let mut blocks = Pem::iter_from_buffer(pem).flatten();
        let block = blocks.find(|block| block.label == "CERTIFICATE")?;
        let certificate = block.parse_x509().ok()?;
        let usage = certificate.extended_key_usage().ok().flatten();
        let view = CertificateView::of(&block.contents.as_slice().into())?;
        Some(Self {
            file: file.to_owned(),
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
        let certificate = Certificate { file: String::new(), is_for_clients: true, names };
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
