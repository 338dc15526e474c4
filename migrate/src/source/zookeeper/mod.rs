//! Reads a running ZooKeeper ensemble and never writes to it.
//!
//! ```text
//! set a watch ─► read the tree with a limited number of concurrent requests ─► read changed nodes again
//! ```
//! If [`Reading::is_consistent`] is true, the result is exactly the tree as of one zxid.
//!
//! The protocol is implemented here instead of using a client library, for three reasons: this program contains no
//! requests that write, null and empty data are distinguished, and a response cannot make the program allocate more
//! memory than it has bytes. The number of concurrent requests limits the load: a server that responds slowly gets
//! fewer requests.

use std::collections::VecDeque;
use std::time::{Duration, Instant};

use kr_client::Address;
use kr_client::connection::Kerberos;
use kr_client::options::Secret;

pub use self::phase_nodes::PhaseNodes;
use crate::source::jute::JuteError;
use crate::tree::Tree;

mod connect;
mod digest_md5;
mod packet;
mod phase_nodes;
mod session;
mod walk;

pub use connect::{ConnectStringError, parse_connect};
pub use digest_md5::DigestLogin;
use packet::Request;
use session::Session;
pub use walk::WalkError;
use walk::{Ask, Question, Walk};

/// Default for the maximum number of concurrent requests.
pub const IN_FLIGHT: u16 = 32;

/// Address of an ensemble, credentials, and the limit for concurrent requests.
#[derive(Clone, Debug)]
pub struct Options {
    /// Servers of the ensemble. Any one of them is sufficient.
    pub servers: Vec<Address>,
    /// Chroot of the cluster, or empty for the root.
    pub chroot: String,
    /// TLS configuration and timeouts.
    pub connection: kr_client::Options,
    /// Credentials for SASL.
    pub login: Option<Login>,
    /// Additional credentials by scheme, such as `digest` with `user:password`.
    pub auth: Vec<(String, Secret)>,
    /// Maximum number of concurrent requests.
    pub in_flight: usize,
}

/// SASL mechanism with its credentials.
#[derive(Clone, Debug)]
pub enum Login {
    /// DIGEST-MD5.
    Digest(DigestLogin),
    /// GSSAPI.
    Kerberos(Kerberos),
}

impl Login {
    /// Name of Kerberos in [`ZooKeeperError::Denied`].
    pub const GSSAPI: &str = "SASL GSSAPI";
}

/// Reason why an ensemble cannot be read.
#[derive(Debug, thiserror::Error)]
pub enum ZooKeeperError {
    /// Connecting failed.
    #[error(transparent)]
    Connect(#[from] kr_client::Error),
    /// The connection was closed, or the server does not speak the protocol.
    #[error("lost the connection to ZooKeeper at {address}: {reason}")]
    Lost {
        /// Address of the server.
        address: Address,
        /// Cause of the error.
        reason: String,
    },
    /// The server rejected the credentials.
    #[error("ZooKeeper at {address} rejected {how}: {why}")]
    Denied {
        /// Address of the server.
        address: Address,
        /// Authentication method.
        how: &'static str,
        /// Response of the server.
        why: String,
    },
    /// The server refused a request.
    #[error("ZooKeeper at {address} refused to {what}: {why}")]
    Refused {
        /// Address of the server.
        address: Address,
        /// Rejected operation, with verb and object.
        what: String,
        /// Response of the server.
        why: String,
    },
    /// A response cannot be parsed.
    #[error("ZooKeeper at {address} sent a response that {source}")]
    Malformed {
        /// Address of the server.
        address: Address,
        /// Cause of the error.
        source: JuteError,
    },
    /// The tree cannot be read.
    #[error("cannot read {chroot:?} of ZooKeeper at {address}")]
    Walk {
        /// Address of the server.
        address: Address,
        /// Path of the root that was read.
        chroot: String,
        /// Cause of the error.
        source: WalkError,
    },
}

impl ZooKeeperError {
    /// Returns true if the request may succeed on another server.
    fn is_server_specific(&self) -> bool {
        match self {
            Self::Connect(error) => !matches!(error, kr_client::Error::Options(_)),
            Self::Lost { .. } | Self::Refused { .. } | Self::Malformed { .. } => true,
            Self::Denied { .. } | Self::Walk { .. } => false,
        }
    }
}

/// Progress of reading the tree.
#[derive(Clone, Copy, Debug)]
pub struct Progress {
    /// Nodes read so far.
    pub nodes: usize,
    /// Number of concurrent requests.
    pub in_flight: usize,
}

/// Tree that was read from a running ensemble.
#[derive(Debug)]
pub struct Reading {
    /// Tree below the chroot.
    pub tree: Tree,
    /// Server from which the tree was read.
    pub server: Address,
    /// Last transaction that the server had applied when reading started.
    pub first_zxid: i64,
    /// Last transaction that the server had applied when reading ended.
    pub zxid: i64,
    /// True if the tree is exactly the state at `zxid`.
    pub is_consistent: bool,
    /// Top-level nodes of other applications in a ZooKeeper without a chroot. They were not read.
    pub left_out: Vec<String>,
    /// Duration of reading.
    pub took: Duration,
}

/// Reader of an ensemble. It opens a session when it needs one.
pub struct ZooKeeper {
    options: Options,
    session: Option<Session>,
    /// Index of the server to use next.
    next: usize,
}

impl ZooKeeper {
    /// Creates a reader without connecting.
    pub fn new(options: Options) -> Self {
        Self { options, session: None, next: 0 }
    }

    /// Reads the whole tree below the chroot.
    ///
    /// # Errors
    /// Returns an error if no server responds to all requests, the chroot does not exist, or the nodes do not form a
    /// valid tree.
    pub async fn tree(&mut self, observe: impl FnMut(Progress)) -> Result<Reading, ZooKeeperError> {
        self.walk(None, observe).await
    }

    /// Reads the few nodes that determine the phase of a migration. The session stays open for the next call.
    ///
    /// # Errors
    /// Returns the same errors as [`ZooKeeper::tree`].
    pub async fn phase_nodes(&mut self, at_most: PhaseNodes) -> Result<Tree, ZooKeeperError> {
        let heads = self.walk(Some(PhaseNodes::Basic), |_| {}).await?.tree;
        match PhaseNodes::after(&heads) {
            Some(more) if more == at_most => Ok(self.walk(Some(more), |_| {}).await?.tree),
            _ => Ok(heads),
        }
    }

    /// Reads the whole tree, or only `part` of it. If a server fails, starts again with a session on the next one.
    async fn walk(
        &mut self,
        part: Option<PhaseNodes>,
        mut observe: impl FnMut(Progress),
    ) -> Result<Reading, ZooKeeperError> {
        // A session from an earlier call may have ended in the meantime, so it does not use up the try of a server.
        let mut tries_left = self.options.servers.len() + usize::from(self.session.is_some());
        // A part is read without a watch: that is quick, and between two calls the events for the open session would
        // accumulate on the server.
        let mut can_watch = part.is_none();
        loop {
            let chroot = self.options.chroot.clone();
            let in_flight = self.options.in_flight.max(1);
            let walk = Walk::new(chroot.is_empty(), part);
            let read = match self.session().await {
                Ok(session) => read(session, &chroot, in_flight, walk, can_watch, &mut observe).await,
                Err(error) => Err(error),
            };

            match read {
                Ok(Some(reading)) => return Ok(reading),
                // The server lacks recursive watches (before 3.6), and closes the connection after such a request.
                Ok(None) => can_watch = false,
                Err(error) => {
                    tries_left -= 1;
                    if tries_left == 0 || !error.is_server_specific() {
                        return Err(error);
                    }
                }
            }
            self.session = None;
        }
    }

    /// Ends the session.
    pub async fn close(self) {
        if let Some(session) = self.session {
            session.close().await;
        }
    }

    /// Returns the open session, or opens a new one with the first server that accepts the client.
    async fn session(&mut self) -> Result<&mut Session, ZooKeeperError> {
        if self.session.is_none() {
            let mut tries = self.options.servers.len();
            self.session = loop {
                tries = tries.saturating_sub(1);
                let address = &self.options.servers[self.next % self.options.servers.len()];
                self.next += 1;
                match Session::open(address, &self.options).await {
                    Ok(session) => break Some(session),
                    Err(error) if tries == 0 || !error.is_server_specific() => return Err(error),
                    Err(_) => {}
                }
            };
        }
        Ok(self.session.as_mut().expect("the session was opened above"))
    }
}

/// Returns the absolute path of a node on the server.
fn absolute(chroot: &str, path: &str) -> String {
    match (chroot, path) {
        ("", path) => path.to_owned(),
        (chroot, "/") => chroot.to_owned(),
        (chroot, path) => format!("{chroot}{path}"),
    }
}

/// Reads the tree over a session, with at most `in_flight` pending requests. With `can_watch`, nodes that change
/// meanwhile are read again. Returns `None` if the server does not support recursive watches.
async fn read(
    session: &mut Session,
    chroot: &str,
    in_flight: usize,
    mut walk: Walk,
    can_watch: bool,
    observe: &mut impl FnMut(Progress),
) -> Result<Option<Reading>, ZooKeeperError> {
    let began = Instant::now();
    let mut is_watching = false;
    if can_watch {
        match session.ask(Request::Watch(&absolute(chroot, "/"))).await?.code {
            packet::UNIMPLEMENTED => return Ok(None),
            code => is_watching = code == 0,
        }
    }

    let ZxidRange { first: first_zxid, last: zxid } =
        exchange(session, chroot, in_flight, &mut walk, began, observe).await?;

    let left_out = walk.left_out.iter().cloned().collect();
    let (tree, is_settled) = walk.finish();
    Ok(Some(Reading {
        tree,
        server: session.address().clone(),
        first_zxid,
        zxid,
        // Without a watch, only an unchanged zxid proves that nothing changed during the read.
        is_consistent: is_settled && (is_watching || first_zxid == zxid),
        left_out,
        took: began.elapsed(),
    }))
}

/// Zxids of the first and of the last response.
struct ZxidRange {
    first: i64,
    last: i64,
}

/// Sends the requests of a walk and passes it the responses and watch events, until it has nothing more to ask. The
/// timeout for the first response counts from `began`.
async fn exchange(
    session: &mut Session,
    chroot: &str,
    in_flight: usize,
    walk: &mut Walk,
    began: Instant,
    observe: &mut impl FnMut(Progress),
) -> Result<ZxidRange, ZooKeeperError> {
    let mut pending: VecDeque<(i32, Question)> = VecDeque::with_capacity(in_flight);
    let mut first_zxid = None;
    let mut zxid = 0;
    let mut last_response_at = began;
    let failed = |address: &Address, source| ZooKeeperError::Walk {
        address: address.clone(),
        chroot: absolute(chroot, "/"),
        source,
    };

    loop {
        // Requests are sent in groups, so that one packet contains several.
        if pending.len() <= in_flight / 2 {
            ask_more(session, chroot, walk, &mut pending, in_flight);
            session.flush().await?;
        }
        observe(Progress { nodes: walk.nodes(), in_flight: pending.len() });
        if pending.is_empty() {
            let has_another_round = walk.again();
            if has_another_round {
                continue;
            }
            break;
        }

        let packet = session.receive().await?;
        let is_watch_event = packet.xid == packet::EVENT;
        if is_watch_event {
            let path = packet.event().map_err(|source| session.malformed(source))?;
            if let Some(path) = relative(chroot, &path) {
                walk.changed(path).map_err(|source| failed(session.address(), source))?;
            }
            // Events do not count as responses: a server that sends only events also runs into the timeout.
            session.expect_since(last_response_at)?;
            continue;
        }

        // The server responds in the order of the requests.
        let (xid, question) = pending.pop_front().expect("a request is pending");
        if packet.xid != xid {
            return Err(session.out_of_order(packet.xid));
        }
        zxid = packet.zxid;
        last_response_at = Instant::now();
        first_zxid.get_or_insert(zxid);
        walk.take(question, &packet).map_err(|source| failed(session.address(), source))?;
    }

    Ok(ZxidRange { first: first_zxid.unwrap_or(zxid), last: zxid })
}

/// Sends requests until the limit of concurrent requests is reached.
fn ask_more(
    session: &mut Session,
    chroot: &str,
    walk: &mut Walk,
    pending: &mut VecDeque<(i32, Question)>,
    in_flight: usize,
) {
    while pending.len() < in_flight
        && let Some(question) = walk.next()
    {
        pending.push_back((put(session, chroot, &question), question));
    }
}

fn put(session: &mut Session, chroot: &str, question: &Question) -> i32 {
    let path = absolute(chroot, &question.path);
    session.put(match question.ask {
        Ask::Data | Ask::OnlyChild => Request::Data(&path),
        Ask::Acl | Ask::Partition => Request::Acl(&path),
        Ask::Children => Request::Children(&path),
    })
}

/// Returns the path below the chroot, or `None` for other paths, as in events about the session.
fn relative<'a>(chroot: &str, path: &'a str) -> Option<&'a str> {
    match path.strip_prefix(chroot)? {
        "" if !chroot.is_empty() => Some("/"),
        rest if rest.starts_with('/') => Some(rest),
        _ => None,
    }
}
