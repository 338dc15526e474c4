//! Session with one ZooKeeper server. Requests are sent in order, and the responses arrive in the same order.
//!
//! Lengths in responses are not trusted and every wait has a timeout, so a faulty or very slow server only causes an
//! error. The session ends with [`Session::close`], or when its timeout has passed.

use std::time::{Duration, Instant};

use kr_client::Address;
use kr_client::connection::raw::{self, Duplex};
use kr_client::connection::{ClientMessage, Kerberos};
use kr_text::duration::show_duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::time::timeout;

use super::digest_md5::{self, DigestLogin};
use super::packet::{self, AUTH, Packet, Request};
use super::{Login, Options, ZooKeeperError};

/// Session timeout in milliseconds.
const SESSION_MS: i32 = 30_000;
/// Maximum length of a response in bytes: four times the limit of Kafka's own client. The names of 100,000 topics take
/// 3 MB.
const MAX_ANSWER_BYTES: usize = 16 << 20;
/// Size of the read buffer in bytes.
const READ_BYTES: usize = 64 << 10;
/// Maximum number of messages in a SASL exchange.
const MAX_SASL_STEPS: usize = 4;

/// Session with a ZooKeeper server.
pub(super) struct Session {
    stream: BufReader<Box<dyn Duplex>>,
    address: Address,
    out: Vec<u8>,
    xid: i32,
    wait: Duration,
}

impl Session {
    /// Opens a session and authenticates the client.
    pub(super) async fn open(address: &Address, options: &Options) -> Result<Self, ZooKeeperError> {
        let stream = raw::open(address, &options.connection).await?;
        let stream = BufReader::with_capacity(READ_BYTES, stream);
        let wait = options.connection.request_timeout;
        let mut session = Self { stream, address: address.clone(), out: Vec::new(), xid: 0, wait };
        packet::connect(SESSION_MS, &mut session.out);
        session.flush().await?;
        let answer = session.frame().await?;
        let timeout_ms = packet::connected(&answer).map_err(|source| session.malformed(source))?;
        if timeout_ms <= 0 {
            return Err(session.refused("start a session", "it returned no session".to_owned()));
        }
        match &options.login {
            Some(Login::Digest(login)) => session.log_in_with_password(login).await?,
            Some(Login::Kerberos(kerberos)) => session.log_in_with_kerberos(kerberos).await?,
            None => {}
        }
        for (scheme, credentials) in &options.auth {
            session.authenticate(scheme, credentials.expose()).await?;
        }
        Ok(session)
    }

    /// Address of the server.
    pub(super) fn address(&self) -> &Address {
        &self.address
    }

    async fn log_in_with_kerberos(&mut self, kerberos: &Kerberos) -> Result<(), ZooKeeperError> {
        let address = self.address.clone();
        let failed = |source| kr_client::Error::Security { address: address.clone(), source };
        let denied = |why| ZooKeeperError::Denied { address: address.clone(), how: Login::GSSAPI, why };
        let mut exchange = kerberos.begin(&address.host, self.wait).await.map_err(failed)?;
        let mut received = Vec::new();
        for _ in 0..MAX_SASL_STEPS {
            let ClientMessage::Send(token) = exchange.respond(&received).map_err(failed)? else {
                return Ok(());
            };
            let answer = self.ask(Request::Sasl(&token)).await?;
            if answer.code != 0 {
                let why = packet::explain(answer.code);
                return Err(denied(format!("{why} (the ticket is for {})", exchange.server())));
            }
            received = answer.sasl().map_err(|source| self.malformed(source))?;
        }
        Err(denied("the server does not finish the authentication".to_owned()))
    }

    async fn log_in_with_password(&mut self, login: &DigestLogin) -> Result<(), ZooKeeperError> {
        let denied = |session: &Self, why: String| ZooKeeperError::Denied {
            address: session.address.clone(),
            how: "SASL DIGEST-MD5",
            why,
        };

        let nonce = format!("{:032x}", rand::random::<u128>());
        let mut token = Vec::new();
        let mut expected = None;
        for _ in 0..MAX_SASL_STEPS {
            let answer = self.ask(Request::Sasl(&token)).await?;
            if answer.code != 0 {
                return Err(denied(self, packet::explain(answer.code)));
            }

            let received = answer.sasl().map_err(|source| self.malformed(source))?;
            match &expected {
                None => {
                    let response = digest_md5::respond(login, &received, &nonce);
                    let response = response.map_err(|why| denied(self, why.to_owned()))?;
                    token = response.message;
                    expected = Some(response.expected);
                }
                Some(expected) if received == expected.as_bytes() => return Ok(()),
                Some(_) => return Err(denied(self, "the server does not know the password".to_owned())),
            }
        }
        Err(denied(self, "the server does not finish the authentication".to_owned()))
    }

    async fn authenticate(&mut self, scheme: &str, credentials: &str) -> Result<(), ZooKeeperError> {
        Request::Auth { scheme, credentials: credentials.as_bytes() }.write(AUTH, &mut self.out);
        self.flush().await?;
        let answer = self.receive().await?;
        if answer.code == 0 {
            return Ok(());
        }
        let why = packet::explain(answer.code);
        Err(ZooKeeperError::Denied { address: self.address.clone(), how: "addauth", why })
    }

    /// Sends one request and returns its response. Events that arrive in between are discarded.
    pub(super) async fn ask(&mut self, request: Request<'_>) -> Result<Packet, ZooKeeperError> {
        let xid = self.put(request);
        self.flush().await?;
        loop {
            let packet = self.receive().await?;
            if packet.xid == xid {
                return Ok(packet);
            }
            if packet.xid != packet::EVENT {
                return Err(self.out_of_order(packet.xid));
            }
        }
    }

    /// Adds a request to those that the next [`Session::flush`] sends. Returns its number.
    pub(super) fn put(&mut self, request: Request<'_>) -> i32 {
        self.xid = self.xid.checked_add(1).unwrap_or(1);
        request.write(self.xid, &mut self.out);
        self.xid
    }

    /// Sends the buffered requests.
    pub(super) async fn flush(&mut self) -> Result<(), ZooKeeperError> {
        let sent = async {
            self.stream.write_all(&self.out).await?;
            self.stream.flush().await
        };
        let sent = timeout(self.wait, sent).await;
        self.out.clear();
        match sent {
            Ok(sent) => sent.map_err(|error| self.lost(error.to_string())),
            Err(_) => Err(self.silent()),
        }
    }

    /// Returns an error if the last response was received too long ago.
    pub(super) fn expect_since(&self, answered: Instant) -> Result<(), ZooKeeperError> {
        if answered.elapsed() > self.wait { Err(self.silent()) } else { Ok(()) }
    }

    /// Returns the next response or event.
    pub(super) async fn receive(&mut self) -> Result<Packet, ZooKeeperError> {
        let frame = self.frame().await?;
        Packet::read(frame).map_err(|source| self.malformed(source))
    }

    async fn frame(&mut self) -> Result<Vec<u8>, ZooKeeperError> {
        let stream = &mut self.stream;
        let read = async {
            let length = stream.read_i32().await?;
            let Some(length) = usize::try_from(length).ok().filter(|length| *length <= MAX_ANSWER_BYTES)
            else {
                return Ok::<_, std::io::Error>(Err(length));
            };
            let mut bytes = Vec::with_capacity(length.min(READ_BYTES));
            stream.take(length as u64).read_to_end(&mut bytes).await?;
            if bytes.len() < length { Err(std::io::ErrorKind::UnexpectedEof.into()) } else { Ok(Ok(bytes)) }
        };
        match timeout(self.wait, read).await {
            Ok(Ok(Ok(bytes))) => Ok(bytes),
            Ok(Ok(Err(length))) => Err(self.lost(format!("it sent a response of {length} bytes"))),
            Ok(Err(error)) if error.kind() == std::io::ErrorKind::UnexpectedEof => {
                Err(self.lost("it closed the connection".to_owned()))
            }
            Ok(Err(error)) => Err(self.lost(error.to_string())),
            Err(_) => Err(self.silent()),
        }
    }

    /// Ends the session, so that the server does not have to wait for the timeout.
    pub(super) async fn close(mut self) {
        self.put(Request::Close);
        // It does not matter if this fails, because the session then ends with its timeout.
        let _ = self.flush().await;
        let _ = self.receive().await;
    }

    pub(super) fn malformed(&self, source: crate::source::jute::JuteError) -> ZooKeeperError {
        ZooKeeperError::Malformed { address: self.address.clone(), source }
    }

    fn refused(&self, what: &str, why: String) -> ZooKeeperError {
        ZooKeeperError::Refused { address: self.address.clone(), what: what.to_owned(), why }
    }

    pub(super) fn out_of_order(&self, xid: i32) -> ZooKeeperError {
        self.lost(format!("it responded to request {xid} out of order"))
    }

    fn lost(&self, reason: String) -> ZooKeeperError {
        ZooKeeperError::Lost { address: self.address.clone(), reason }
    }

    fn silent(&self) -> ZooKeeperError {
        self.lost(format!("it did not respond within {}", show_duration(self.wait)))
    }
}
