//! TLS of an inbound connection, between its socket and its frames.
//!
//! Data is encrypted only when the socket has taken everything before it, so a session holds at most one buffer of
//! output. Ranges of files are copied, because they must be encrypted.

use std::collections::VecDeque;
use std::io::{self, BufRead, IoSlice, Write};
use std::sync::Arc;

use kr_client::connection::distinguished_name;
use kr_log::Piece;
use kr_node::NODE_LOGIN_PREFIX;
use rustls::{AlertDescription, CertificateError, Error, ProtocolVersion, ServerConfig, ServerConnection};
use tokio::net::tcp::OwnedWriteHalf;

/// Unencrypted record of TLS 1.2 with the fatal alert `handshake_failure`.
const HANDSHAKE_FAILURE: &[u8] = &[0x15, 3, 3, 0, 2, 2, 40];

/// Encryption of a connection.
pub(crate) enum Transport {
    Plain,
    /// No data has arrived yet, so the connection needs no memory for a session.
    Expected(Arc<ServerConfig>),
    Tls(Box<TlsSession>),
}

impl Transport {
    /// Starts the session when the first data arrives. Other nodes log in without TLS.
    pub(crate) fn begin(&mut self, data: &[u8]) -> Result<(), String> {
        let Self::Expected(config) = self else { return Ok(()) };
        *self = if data.starts_with(&NODE_LOGIN_PREFIX) {
            Self::Plain
        } else {
            let mut connection = ServerConnection::new(config.clone()).map_err(|error| explain(&error))?;
            connection.set_buffer_limit(None);
            Self::Tls(Box::new(TlsSession {
                connection,
                is_established: false,
                handshake_bytes: 0,
                own_alert: None,
            }))
        };
        Ok(())
    }

    pub(crate) fn session(&mut self) -> Option<&mut TlsSession> {
        match self {
            Self::Tls(session) => Some(session),
            Self::Plain | Self::Expected(_) => None,
        }
    }
}

/// Result of decrypting data.
pub(crate) enum Decrypted<'a> {
    /// The handshake is complete. Contains the distinguished name of the client certificate, if there is one.
    Established(Option<String>),
    Data(&'a [u8]),
}

/// TLS session of a server.
pub(crate) struct TlsSession {
    connection: ServerConnection,
    pub(crate) is_established: bool,
    /// Bytes received in an incomplete handshake, which the session may still hold.
    pub(crate) handshake_bytes: usize,
    /// Record to send instead of the alert of rustls.
    own_alert: Option<&'static [u8]>,
}

impl TlsSession {
    /// Decrypts data from the socket, and passes the end of the handshake and the plain text to `deliver`. Returns false if
    /// the client has ended the session.
    pub(crate) fn decrypt(
        &mut self,
        mut data: &[u8],
        mut deliver: impl FnMut(Decrypted<'_>) -> Result<(), String>,
    ) -> Result<bool, String> {
        if !self.is_established {
            self.handshake_bytes += data.len();
        }

        while !data.is_empty() {
            let read = self.connection.read_tls(&mut data);
            let read = read.map_err(|_| "the client sent a TLS message that is too large".to_owned())?;
            let state = self.connection.process_new_packets().map_err(|error| self.fail(&error))?;

            if !self.is_established && !self.connection.is_handshaking() {
                self.is_established = true;
                self.handshake_bytes = 0;
                let certificate = self.connection.peer_certificates().and_then(<[_]>::first);
                let subject = certificate.map(|certificate| {
                    distinguished_name(certificate).ok_or("cannot read the client certificate")
                });
                deliver(Decrypted::Established(subject.transpose()?))?;
            }

            let mut reader = self.connection.reader();
            while let Ok(chunk @ [_, ..]) = reader.fill_buf() {
                let length = chunk.len();
                deliver(Decrypted::Data(chunk))?;
                reader.consume(length);
            }
            if read == 0 || state.peer_has_closed() {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Notes that the session has failed, and returns the cause.
    fn fail(&mut self, error: &Error) -> String {
        // rustls sends `certificate_required`, which TLS 1.2 does not have (RFC 5246, 7.4.6).
        let is_tls12 = self.connection.protocol_version() == Some(ProtocolVersion::TLSv1_2);
        self.own_alert = (is_tls12 && *error == Error::NoCertificatesPresented).then_some(HANDSHAKE_FAILURE);
        explain(error)
    }

    /// Encrypts the start of the queue, as much as fits into `buffer`. Returns the number of bytes taken.
    pub(crate) fn encrypt(&mut self, unsent: &VecDeque<Piece>, buffer: &mut [u8]) -> io::Result<usize> {
        let mut filled = 0;
        for piece in unsent {
            let count = piece.len().min(buffer.len() - filled);
            if count == 0 {
                break;
            }
            piece.copy_start(&mut buffer[filled..filled + count])?;
            filled += count;
        }
        self.connection.writer().write_all(&buffer[..filled])?;
        Ok(filled)
    }

    /// Returns true if the server has sent its certificate, but the handshake is not complete.
    pub(crate) fn awaits_acceptance(&self) -> bool {
        !self.is_established && self.connection.negotiated_cipher_suite().is_some()
    }

    pub(crate) fn has_output(&self) -> bool {
        self.connection.wants_write()
    }

    /// Writes the encrypted data. Fails with `WouldBlock` if some is left.
    pub(crate) fn flush(&mut self, socket: &OwnedWriteHalf) -> io::Result<()> {
        while self.connection.wants_write() {
            if self.connection.write_tls(&mut NonBlocking(socket))? == 0 {
                return Err(io::ErrorKind::WriteZero.into());
            }
        }
        Ok(())
    }

    /// Sends the alert of a failed session, or the regular end, if the socket accepts it.
    pub(crate) fn close(&mut self, socket: &OwnedWriteHalf) {
        if let Some(alert) = self.own_alert {
            let _ = socket.try_write(alert);
            return;
        }
        self.connection.send_close_notify();
        let _ = self.flush(socket);
    }
}

struct NonBlocking<'a>(&'a OwnedWriteHalf);

impl Write for NonBlocking<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0.try_write(bytes)
    }

    fn write_vectored(&mut self, slices: &[IoSlice<'_>]) -> io::Result<usize> {
        self.0.try_write_vectored(slices)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Describes the cause of a failed handshake for the log.
fn explain(error: &Error) -> String {
    use {AlertDescription as Alert, CertificateError as Certificate};
    let cause = match error {
        Error::InvalidMessage(rustls::InvalidMessage::InvalidContentType) => "the client does not use TLS",
        Error::NoCertificatesPresented => "the client sent no certificate, but ssl.client.auth is required",
        Error::InvalidCertificate(Certificate::UnknownIssuer | Certificate::BadSignature) => {
            "the client certificate is not signed by an authority in the trust store"
        }
        Error::InvalidCertificate(Certificate::Expired | Certificate::ExpiredContext { .. }) => {
            "the client certificate or its issuer has expired"
        }
        Error::InvalidCertificate(Certificate::NotValidYet | Certificate::NotValidYetContext { .. }) => {
            "the client certificate or its issuer is not valid yet"
        }
        Error::InvalidCertificate(
            Certificate::InvalidPurpose | Certificate::InvalidPurposeContext { .. },
        ) => "the client certificate is not valid for client authentication",
        Error::AlertReceived(Alert::UnknownCA) => {
            "the client does not trust the authority of the broker's certificate"
        }
        Error::AlertReceived(Alert::CertificateExpired) => {
            "the client found the broker's certificate expired"
        }
        Error::AlertReceived(
            Alert::BadCertificate | Alert::CertificateUnknown | Alert::UnsupportedCertificate,
        ) => "the client rejected the broker's certificate; check its authority, host names and expiry",
        Error::PeerIncompatible(_) => "client and broker have no TLS version or cipher suite in common",
        other => return format!("TLS handshake: {other}"),
    };
    format!("TLS handshake: {cause}")
}
