//! Tests of TLS and of the limits before a login, with a small machine instead of a node.

use std::collections::VecDeque;
use std::io::{self, Read, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::sync::{Arc, mpsc};
use std::time::Duration;

use bytes::Bytes;
use kr_log::testing::MemDisk;
use kr_log::{Disk, FileRange, Piece};
use kr_node::{Event, Listener, Listeners, NODE_LOGIN_PREFIX, Output, SocketRules};
use kr_server::{Core, FlushPool, Limits, MemoryNetwork, NodeHandle, NodeServer, ServerConfig};
use kr_wire::time::{Mono, Now};
use rcgen::{BasicConstraints, Certificate, CertificateParams, CertifiedIssuer, DnType, IsCa, KeyPair};
use rustls::pki_types::PrivatePkcs8KeyDer;
use rustls::{ClientConfig, ClientConnection, RootCertStore, StreamOwned};

const PATIENCE: Duration = Duration::from_secs(60);
/// More than a socket accepts at once.
const FILE_BYTES: usize = 6 << 20;

fn file_content() -> Vec<u8> {
    (0..=250).collect::<Vec<u8>>().repeat(FILE_BYTES / 251)
}

/// Machine that answers each frame with itself. The frames `login`, `reload` and `file` have more effects.
struct Echo {
    rules: SocketRules,
    out: VecDeque<Output>,
    notes: mpsc::Sender<String>,
}

impl Core for Echo {
    type Status = ();

    fn handle(&mut self, event: Event, _: Now) {
        match event {
            Event::TlsEstablished { subject: Some(note), .. } | Event::LoginFailed { cause: note, .. } => {
                drop(self.notes.send(note));
            }
            Event::Frame { conn, frame } => {
                let mut body = Piece::from(frame.clone());
                match &frame[..] {
                    b"login" => self.out.push_back(Output::LoggedIn { conn }),
                    b"reload" => self.out.push_back(Output::Reload(Box::new(self.rules.clone()))),
                    b"file" => {
                        let (disk, content) = (MemDisk::new(0), file_content());
                        disk.put("/file".as_ref(), &content, false).unwrap();
                        let file = disk.open("/file".as_ref(), false).unwrap();
                        body = Piece::File(FileRange::new(file, 0, content.len()));
                    }
                    _ => {}
                }
                let length = Bytes::copy_from_slice(&(body.len() as u32).to_be_bytes());
                self.out.push_back(Output::Send { conn, frame: vec![length.into(), body] });
            }
            _ => {}
        }
    }

    fn poll_output(&mut self) -> Option<Output> {
        self.out.pop_front()
    }

    fn next_deadline(&self) -> Option<Mono> {
        None
    }

    fn socket_rules(&self) -> Vec<SocketRules> {
        vec![self.rules.clone()]
    }

    fn status(&self) {}
}

struct Authority(CertifiedIssuer<'static, KeyPair>);

impl Authority {
    fn new(name: &str) -> Self {
        let mut params = CertificateParams::default();
        params.distinguished_name.push(DnType::CommonName, name);
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        Self(
            CertifiedIssuer::self_signed(
                params,
                KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).unwrap(),
            )
            .unwrap(),
        )
    }

    fn issue(&self, name: &str, last_year: i32) -> (Certificate, KeyPair) {
        let mut params = CertificateParams::new(["localhost".to_owned()]).unwrap();
        params.distinguished_name.push(DnType::CommonName, name);
        params.not_after = rcgen::date_time_ymd(last_year, 1, 1);
        let key = KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).unwrap();
        (params.signed_by(&key, &self.0).unwrap(), key)
    }
}

struct Running {
    _handle: NodeHandle<()>,
    address: SocketAddr,
    authority: Authority,
    dir: tempfile::TempDir,
    notes: mpsc::Receiver<String>,
}

type TlsStream = StreamOwned<ClientConnection, TcpStream>;

/// Writes a new key store, and returns its certificate.
fn renew(authority: &Authority, dir: &tempfile::TempDir) -> Certificate {
    let (certificate, key) = authority.issue("broker", 3000);
    std::fs::write(dir.path().join("keys.pem"), key.serialize_pem() + &certificate.pem()).unwrap();
    certificate
}

impl Running {
    fn start(protocol: &str, client_auth: &str, limits: Limits) -> Self {
        let (authority, dir) = (Authority::new("trusted"), tempfile::tempdir().unwrap());
        renew(&authority, &dir);
        kr_test_support::machine::raise_file_limit();
        let socket = TcpListener::bind(("127.0.0.1", 0)).unwrap();
        let address = socket.local_addr().unwrap();
        let properties = [
            ("listeners", format!("{protocol}://:{}", address.port())),
            ("sasl.enabled.mechanisms", "SCRAM-SHA-256".to_owned()),
            ("ssl.client.auth", client_auth.to_owned()),
            ("ssl.keystore.location", dir.path().join("keys.pem").display().to_string()),
            ("ssl.truststore.certificates", authority.0.pem()),
        ];
        let listeners = Listeners::read(&properties.map(|(name, value)| (name.to_owned(), value)).into());
        let rules = SocketRules::of(&listeners.unwrap().brokers[0]);
        let config = ServerConfig {
            name: "echo".to_owned(),
            listeners: vec![(Listener::Broker, socket)],
            limits,
            network: MemoryNetwork::default(),
            flush: FlushPool::default(),
            log: Box::new(|_, _| {}),
        };
        let (sender, notes) = mpsc::channel();
        let echo = move |_| Ok(Echo { rules, out: VecDeque::new(), notes: sender });
        Self { _handle: NodeServer::spawn(config, echo).unwrap(), address, authority, dir, notes }
    }

    fn connect(&self) -> TcpStream {
        let stream = TcpStream::connect(self.address).unwrap();
        stream.set_read_timeout(Some(PATIENCE)).unwrap();
        stream
    }

    fn connect_tls(&self, identity: Option<(Certificate, KeyPair)>) -> TlsStream {
        self.connect_with_versions(rustls::DEFAULT_VERSIONS, identity)
    }

    fn connect_with_versions(
        &self,
        versions: &[&'static rustls::SupportedProtocolVersion],
        identity: Option<(Certificate, KeyPair)>,
    ) -> TlsStream {
        let mut roots = RootCertStore::empty();
        roots.add(self.authority.0.der().clone()).unwrap();
        let builder = ClientConfig::builder_with_provider(Arc::new(kr_client::connection::algorithms()));
        let builder = builder.with_protocol_versions(versions).unwrap().with_root_certificates(roots);
        let config = match identity {
            Some((certificate, key)) => {
                let key = PrivatePkcs8KeyDer::from(key.serialize_der()).into();
                builder.with_client_auth_cert(vec![certificate.der().clone()], key).unwrap()
            }
            None => builder.with_no_client_auth(),
        };
        let session = ClientConnection::new(Arc::new(config), "localhost".try_into().unwrap()).unwrap();
        StreamOwned::new(session, self.connect())
    }

    #[track_caller]
    fn expect_note(&self, expected: &str) {
        let note = self.notes.recv_timeout(PATIENCE).expect("the machine is told");
        assert!(note.contains(expected), "{note}");
    }
}

fn ask(stream: &mut (impl Read + Write), body: &[u8]) -> io::Result<Vec<u8>> {
    stream.write_all(&[&(body.len() as u32).to_be_bytes(), body].concat())?;
    stream.flush()?;
    let mut length = [0; 4];
    stream.read_exact(&mut length)?;
    let mut answer = Vec::new();
    stream.take(u32::from_be_bytes(length).into()).read_to_end(&mut answer)?;
    Ok(answer)
}

#[test]
fn large_frames_and_files_pass_through_tls() {
    let server = Running::start("SSL", "none", Limits::default());
    let (mut client, content) = (server.connect_tls(None), file_content());
    assert!(ask(&mut client, &content).unwrap() == content);
    assert!(ask(&mut client, b"file").unwrap() == content);
}

#[test]
fn client_certificate_is_verified_and_failures_name_their_cause() {
    let server = Running::start("SSL", "required", Limits::default());
    assert_eq!(ask(&mut server.connect_tls(Some(server.authority.issue("app", 3000))), b"a").unwrap(), b"a");
    server.expect_note("CN=app");
    for (identity, cause) in [
        (None, "sent no certificate"),
        (Some(server.authority.issue("app", 2000)), "has expired"),
        (Some(Authority::new("other").issue("app", 3000)), "not signed by an authority in the trust store"),
        (Some(Authority::new("trusted").issue("app", 3000)), "not signed by an authority in the trust store"),
    ] {
        assert!(ask(&mut server.connect_tls(identity), b"a").is_err(), "{cause}");
        server.expect_note(cause);
    }
}

#[test]
fn missing_certificate_is_a_handshake_failure_in_tls_1_2() {
    let server = Running::start("SSL", "required", Limits::default());
    let error = ask(&mut server.connect_with_versions(&[&rustls::version::TLS12], None), b"a").unwrap_err();
    assert!(error.to_string().contains("HandshakeFailure"), "{error}");
    server.expect_note("sent no certificate");
}

#[test]
fn client_with_the_wrong_protocol_is_named_in_the_log() {
    let server = Running::start("SSL", "none", Limits::default());
    server.connect().write_all(b"\0\0\0\x0a\0\x12\0\0\0\0\0\x01\xff\xff").unwrap();
    server.expect_note("does not use TLS");
    let server = Running::start("SASL_PLAINTEXT", "none", Limits::default());
    assert!(ask(&mut server.connect_tls(None), b"a").is_err());
    server.expect_note("uses TLS, but the listener does not");
}

#[test]
fn client_that_hangs_up_has_failed_only_if_it_read_the_certificate() {
    let server = Running::start("SSL", "none", Limits::default());
    let hello = || {
        let (mut session, mut socket) = server.connect_tls(None).into_parts();
        session.write_tls(&mut socket).unwrap();
        socket.peek(&mut [0]).unwrap();
        socket
    };
    let mut refusing = hello();
    assert!(refusing.read(&mut [0; 16 << 10]).unwrap() > 0);
    drop(refusing);
    server.expect_note("after it received the broker's certificate");

    drop(hello());
    server.connect().write_all(&[0x16, 3, 1]).unwrap();
    // The server has seen both connections end when it has completed another handshake.
    ask(&mut server.connect_tls(None), b"a").unwrap();
    assert_eq!(server.notes.try_recv().ok(), None);
}

#[test]
fn login_of_a_node_reaches_the_machine_without_tls() {
    let server = Running::start("SSL", "required", Limits::default());
    let login = [&NODE_LOGIN_PREFIX[4..], &[7; 32]].concat();
    assert_eq!(ask(&mut server.connect(), &login).unwrap(), login);
}

#[test]
fn renewed_certificate_serves_new_connections_and_a_broken_one_is_ignored() {
    let server = Running::start("SSL", "none", Limits::default());
    let mut old = server.connect_tls(None);
    ask(&mut old, b"a").unwrap();
    let renewed = renew(&server.authority, &server.dir);
    for _ in 0..2 {
        ask(&mut old, b"reload").unwrap();
        let mut new = server.connect_tls(None);
        ask(&mut new, b"a").unwrap();
        assert_eq!(new.conn.peer_certificates().unwrap()[0], *renewed.der());
        std::fs::write(server.dir.path().join("keys.pem"), "broken").unwrap();
    }
}

#[test]
fn large_frames_are_accepted_only_after_the_login() {
    let server = Running::start("SASL_SSL", "none", Limits::default());
    let large = vec![1; 524_289];
    assert!(ask(&mut server.connect_tls(None), &large).is_err());
    server.expect_note("frame of 524289 bytes");
    let mut client = server.connect_tls(None);
    ask(&mut client, b"login").unwrap();
    assert!(ask(&mut client, &large).unwrap() == large);
}

#[test]
fn unfinished_frames_before_a_login_share_one_memory_limit() {
    let server =
        Running::start("SASL_PLAINTEXT", "none", Limits { login_max_bytes: 50_000, ..Limits::default() });
    let unfinished = [&500_000u32.to_be_bytes()[..], &[0; 30_000]].concat();
    let mut clients = [server.connect(), server.connect()];
    clients.iter_mut().for_each(|client| client.write_all(&unfinished).unwrap());
    server.expect_note("too many clients send large frames");
    assert_eq!(ask(&mut server.connect(), b"login").unwrap(), b"login");
}

#[test]
fn unfinished_handshakes_count_against_the_memory_for_logins() {
    let server = Running::start("SSL", "none", Limits { login_max_bytes: 20_000, ..Limits::default() });
    // Two records with the start of a ClientHello of 60,000 bytes.
    let record = [&[0x16, 3, 1, 0x30, 0, 1, 0, 0xea, 0x60][..], &[0; 0x3000 - 4]].concat();
    let mut client = server.connect();
    client.write_all(&record.repeat(2)).unwrap();
    server.expect_note("too many clients send large frames");
    assert_eq!(ask(&mut server.connect_tls(None), b"a").unwrap(), b"a");
}

#[test]
fn connections_without_a_login_make_room_for_new_ones() {
    let server = Running::start("SASL_PLAINTEXT", "none", Limits { connections: 4, ..Limits::default() });
    let mut first = server.connect();
    ask(&mut first, b"login").unwrap();
    let mut waiting = Vec::new();
    for _ in 0..20 {
        waiting.push(server.connect());
        assert_eq!(ask(waiting.last_mut().unwrap(), b"a").unwrap(), b"a");
    }
    assert_eq!(ask(&mut first, b"a").unwrap(), b"a");
}

#[test]
fn stalled_handshake_is_closed() {
    let server = Running::start("SSL", "none", Limits { login: Duration::ZERO, ..Limits::default() });
    let mut client = server.connect();
    client.write_all(&[0x16, 3, 1]).unwrap();
    server.expect_note("did not authenticate");
    assert!(!matches!(client.read(&mut [0]), Ok(1)));
}
