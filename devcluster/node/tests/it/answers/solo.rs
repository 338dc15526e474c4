//! Cluster with a single node and an in-memory disk. Its simulated clock jumps to the next deadline.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use kr_log::testing::MemDisk;
use kr_log::{CleaningStep, Disk, DiskFile};
use kr_node::{
    ConnId, Event, FlushToken, LinkDownReason, Listener, Node, NodeConfig, Output, QuorumStatus, Roles, Seed,
    Voter,
};
use kr_wire::header::{self, RequestHeader};
use kr_wire::ids::{DirectoryId, NodeId, Uuid};
use kr_wire::message::{self, RequestKind, ResponseKind};
use kr_wire::time::{Mono, Now};

/// Maximum time to wait for a response, on the simulated clock.
const TIMEOUT: Duration = Duration::from_secs(60);

/// Node with both roles, and a client connection to each of its listeners.
pub struct Solo {
    node: Node,
    config: NodeConfig,
    disk: MemDisk,
    now: Now,
    /// Sent frames with their connections.
    sent: Vec<(ConnId, Vec<u8>)>,
    correlation_id: i32,
    /// Lines of the node's log.
    pub lines: Vec<String>,
    /// Number of connections that the node has closed. `None` if it must not close any.
    closed: Option<usize>,
    /// Flushes that are held back until [`Solo::release_flushes`]. `None` if flushes complete immediately.
    held: Option<Vec<FlushToken>>,
    /// The same for flushes that are not urgent, with their files, until [`Solo::release_background_work`].
    background: Option<Vec<Output>>,
    /// True if the node has completed a shutdown.
    pub has_stopped: bool,
    /// Connections from [`Solo::open`]: true if the node has closed them.
    opened: BTreeMap<ConnId, bool>,
    /// Number of times that the node has asked to reload a key store.
    pub reloads: usize,
}

/// Returns the connection to a listener. The client connected to the address [`DIALLED`].
fn conn(listener: Listener) -> ConnId {
    match listener {
        Listener::Broker => ConnId(1),
        Listener::Controller => ConnId(2),
    }
}

/// Host that the clients of [`Solo`] connected to.
pub const DIALLED: &str = "10.11.12.13";

impl Solo {
    /// Formats a directory and starts a node with these properties.
    pub fn start(properties: &[(&str, &str)]) -> Self {
        Self::start_in(&[], properties)
    }

    /// Like [`Solo::start`], with additional log directories.
    pub fn start_in(more_log_dirs: &[&str], properties: &[(&str, &str)]) -> Self {
        let mut solo = Self::boot(more_log_dirs, properties, None);
        solo.run_until("the broker is unfenced", Self::is_unfenced);
        solo
    }

    /// Like [`Solo::start`]. `configure` can change the configuration.
    pub fn start_with(properties: &[(&str, &str)], configure: impl FnOnce(&mut NodeConfig)) -> Self {
        let mut solo = Self::boot_with(properties, configure);
        solo.run_until("the broker is unfenced", Self::is_unfenced);
        solo
    }

    /// Starts a node and returns before it has handled an event. `seed` is the initial metadata.
    pub fn boot(more_log_dirs: &[&str], properties: &[(&str, &str)], seed: Option<Seed>) -> Self {
        Self::boot_with(properties, |config| {
            config.more_log_dirs = more_log_dirs.iter().map(PathBuf::from).collect();
            config.seed = seed.map(Arc::new);
        })
    }

    fn boot_with(properties: &[(&str, &str)], configure: impl FnOnce(&mut NodeConfig)) -> Self {
        let disk = MemDisk::new(1);
        let properties = properties.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned()));
        let mut config = NodeConfig {
            host: "localhost".to_owned(),
            broker_port: 9092,
            controller_port: 9093,
            voters: vec![Voter { id: NodeId(1), host: "localhost".to_owned(), port: 9093 }],
            properties: properties.collect(),
            ..NodeConfig::new(
                NodeId(1),
                "AAAAAAAAAAAAAAAAAAAAZQ".to_owned(),
                Roles::Combined,
                "/data/1".into(),
            )
        };
        configure(&mut config);
        kr_node::format(&config, &disk, DirectoryId(Uuid::from_u128(1 << 64))).expect("formats");
        let now = Now { mono: Mono(1_000_000), wall_ms: 1_700_000_000_000 };
        let node = Node::start(config.clone(), Arc::new(disk.clone()), 7, now).expect("starts");
        let (sent, lines) = (Vec::new(), Vec::new());
        let mut solo = Self {
            node,
            config,
            disk,
            now,
            sent,
            correlation_id: 0,
            lines,
            closed: None,
            held: None,
            background: None,
            has_stopped: false,
            opened: BTreeMap::new(),
            reloads: 0,
        };
        solo.connect();
        solo
    }

    /// Returns the node itself.
    pub fn node(&mut self) -> &mut Node {
        &mut self.node
    }

    /// Returns true if the broker is unfenced.
    pub fn is_unfenced(&mut self) -> bool {
        self.node.status().broker.is_some_and(|broker| !broker.fenced)
    }

    /// Returns the number of partitions that the broker hosts.
    pub fn hosted(&self) -> usize {
        self.node.status().broker.map_or(0, |broker| broker.partitions)
    }

    /// Returns the number of disk accesses so far, except those to open files.
    pub fn disk_accesses(&self) -> u64 {
        self.disk.operations() + self.disk.lookups()
    }

    /// Returns the status of the quorum.
    pub fn quorum(&self) -> QuorumStatus {
        self.node.status().quorum
    }

    /// Restarts the node as one of two voters. The other one is unreachable.
    pub fn restart_without_quorum(&mut self) {
        self.config.voters.push(Voter { id: NodeId(2), host: "localhost".to_owned(), port: 9094 });
        self.restart();
    }

    /// Kills the node and starts it again. Clients connect immediately.
    pub fn restart(&mut self) {
        let disk: Arc<dyn Disk> = Arc::new(self.disk.clone());
        self.background = None;
        self.node = Node::start(self.config.clone(), disk, 8, self.now).expect("starts again");
        self.connect();
    }

    fn connect(&mut self) {
        for listener in [Listener::Broker, Listener::Controller] {
            let local = format!("{DIALLED}:9092").parse().expect("an address");
            let remote = "127.0.0.1:50000".parse().expect("an address");
            self.handle(Event::Accepted { conn: conn(listener), listener, local, remote });
        }
    }

    /// Opens another connection to a listener on this port.
    pub fn open(&mut self, (listener, port): (Listener, u16)) -> ConnId {
        let conn = ConnId(100 + self.opened.len() as u64);
        self.opened.insert(conn, false);
        let local = SocketAddr::from(([127, 0, 0, 1], port));
        self.handle(Event::Accepted { conn, listener, local, remote: local });
        conn
    }

    /// Returns true if the node has closed a connection from [`Solo::open`].
    pub fn is_closed(&self, conn: ConnId) -> bool {
        self.opened[&conn]
    }

    /// Sends a frame on a connection from [`Solo::open`]. Returns the next frame of the node, or `None` if it closes the
    /// connection without one. Both frames lack their length.
    pub fn exchange(&mut self, conn: ConnId, frame: Bytes) -> Option<Bytes> {
        self.handle(Event::Frame { conn, frame });
        self.run_until("the node reacts", |solo| !solo.sent.is_empty() || solo.is_closed(conn));
        self.sent.pop().map(|(_, frame)| frame.into_iter().skip(4).collect())
    }

    /// Advances the clock until a condition is true. Panics if it takes too long.
    pub fn run_until(&mut self, what: &str, mut done: impl FnMut(&mut Self) -> bool) {
        let deadline = self.now.mono + TIMEOUT;
        while !done(self) {
            assert!(self.now.mono < deadline, "not within {TIMEOUT:?}: {what}");
            let next =
                self.node.next_deadline().unwrap_or(deadline).max(self.now.mono + Duration::from_micros(1));
            self.now.wall_ms += i64::try_from((next - self.now.mono).as_millis()).expect("short");
            self.now.mono = next;
            self.handle(Event::Tick);
        }
    }

    /// Sends a request and waits for the response. Panics if the node closes the connection.
    pub fn call(&mut self, listener: Listener, version: i16, request: &RequestKind) -> ResponseKind {
        let key = message::request_key(request);
        let bytes = self.call_raw(listener, key, version, |header| message::encode_request(header, request));
        let (_, length) = header::decode_response_header(key, version, &bytes).expect("a response header");
        message::decode_response(key, version, bytes.slice(length..))
            .unwrap_or_else(|error| panic!("answer of api key {key} version {version}: {error}"))
    }

    /// Like [`Solo::call`], with a frame that the caller encodes. Returns header and body of the response.
    pub fn call_raw(
        &mut self,
        listener: Listener,
        api_key: i16,
        api_version: i16,
        encode: impl FnOnce(&RequestHeader) -> Result<kr_wire::frame::Frame, message::EncodeError>,
    ) -> Bytes {
        self.correlation_id += 1;
        let header = RequestHeader {
            api_key,
            api_version,
            correlation_id: self.correlation_id,
            client_id: Some("tests".to_owned()),
        };
        self.send(listener, &header, encode);
        let what = format!("an answer to api key {api_key} version {api_version}");
        self.run_until(&what, |solo| !solo.sent.is_empty());
        let (from, answer) = self.sent.remove(0);
        assert_eq!(from, conn(listener));
        Bytes::from(answer).slice(4..)
    }

    fn send(
        &mut self,
        listener: Listener,
        header: &RequestHeader,
        encode: impl FnOnce(&RequestHeader) -> Result<kr_wire::frame::Frame, message::EncodeError>,
    ) {
        let frame = encode(header).unwrap_or_else(|error| panic!("the test's request: {error}"));
        let bytes: Bytes = frame.concat().into();
        self.handle(Event::Frame { conn: conn(listener), frame: bytes.slice(4..) });
    }

    /// Sends a request. Returns true if it is answered within this time.
    pub fn is_answered_within(&mut self, time: Duration, version: i16, request: &RequestKind) -> bool {
        let (api_key, client_id) = (message::request_key(request), Some("tests".to_owned()));
        let header = RequestHeader { api_key, api_version: version, correlation_id: 0, client_id };
        self.send(Listener::Broker, &header, |header| message::encode_request(header, request));
        let end = self.now.mono + time;
        self.run_until("time passes", |solo| solo.now.mono >= end);
        !self.sent.is_empty()
    }

    /// Sends a frame without its length. Returns true if the node closes the connection, which is then opened again.
    pub fn closes_connection_after(&mut self, listener: Listener, frame: &[u8]) -> bool {
        self.closed = Some(0);
        self.handle(Event::Frame { conn: conn(listener), frame: Bytes::copy_from_slice(frame) });
        let is_closed = self.closed.take() == Some(1);
        if is_closed {
            self.connect();
        }
        is_closed
    }

    /// Discards the frames that the node has sent and no call has read.
    pub fn forget_responses(&mut self) {
        self.sent.clear();
    }

    /// Removes the responses that no call has read, and returns their correlation ids.
    pub fn take_correlation_ids(&mut self) -> Vec<i32> {
        let id = |(_, frame): (ConnId, Vec<u8>)| Some(i32::from_be_bytes(*frame.get(4..)?.first_chunk()?));
        self.sent.drain(..).filter_map(id).collect()
    }

    /// Returns the node's monotonic time.
    pub fn mono(&self) -> Mono {
        self.now.mono
    }

    /// Holds back all flushes from now on.
    pub fn hold_flushes(&mut self) {
        self.held = Some(Vec::new());
    }

    /// Completes all flushes that were held back. Later ones complete immediately.
    pub fn release_flushes(&mut self) {
        for token in self.held.take().unwrap_or_default() {
            self.handle(Event::Flushed { token, result: Ok(()) });
        }
    }

    /// Holds back the housekeeping and the flushes of partitions from now on, as a busy disk does.
    pub fn hold_background_work(&mut self) {
        self.background = Some(Vec::new());
    }

    /// Performs the work that was held back. Later work completes immediately.
    pub fn release_background_work(&mut self) {
        for output in self.background.take().unwrap_or_default() {
            let Output::Flush { token, files, .. } = output else { continue };
            files.iter().try_for_each(|file| file.sync()).expect("the disk is sound");
            self.handle(Event::Flushed { token, result: Ok(()) });
        }
    }

    /// Returns the names in a directory of the node.
    pub fn file_names(&self, dir: &str) -> Vec<String> {
        let entries = self.disk.list(&self.config.log_dir.join(dir)).expect("the directory exists");
        entries.into_iter().map(|entry| entry.name).collect()
    }

    /// Returns the disk, without the pending chores.
    pub fn disk(&self) -> &MemDisk {
        &self.disk
    }

    /// Removes a directory, as if its file system had failed.
    pub fn lose_dir(&mut self, path: &str) {
        self.disk.remove_dir_all(Path::new(path)).expect("it was there");
    }

    /// Returns the log directories that contain a file or directory with this name.
    pub fn dirs_with(&self, name: &str) -> Vec<PathBuf> {
        let dirs = [&self.config.log_dir].into_iter().chain(&self.config.more_log_dirs);
        dirs.filter(|dir| self.disk.exists(&dir.join(name))).cloned().collect()
    }

    /// Returns the content of a file of the node. Empty if it does not exist.
    pub fn file(&self, name: &str) -> String {
        let content = self.disk.read(&self.config.log_dir.join(name)).unwrap_or_default();
        String::from_utf8(content).expect("a file of text")
    }

    /// Returns the node's wall-clock time, in milliseconds since 1970.
    pub fn wall_ms(&self) -> i64 {
        self.now.wall_ms
    }

    /// Advances the clock.
    pub fn run_for(&mut self, time: Duration) {
        let end = self.now.mono + time;
        self.run_until("time passes", |solo| solo.now.mono >= end);
    }

    /// Passes an event to the node, and performs its outputs.
    pub fn handle(&mut self, event: Event) {
        self.node.handle(event, self.now);
        while let Some(output) = self.node.poll_output() {
            match output {
                Output::Send { conn, frame } => {
                    let pieces = frame.into_iter().map(|piece| piece.into_bytes().expect("readable"));
                    self.sent.push((conn, pieces.collect::<Vec<_>>().concat()));
                }
                Output::Flush { urgent: false, .. } if self.background.is_some() => {
                    self.background.get_or_insert_default().push(output);
                }
                Output::Stopped => self.has_stopped = true,
                Output::Flush { token, files, .. } => {
                    if let Some(held) = &mut self.held {
                        held.push(token);
                        continue;
                    }
                    let synced = files.iter().try_for_each(|file: &Arc<dyn DiskFile>| file.sync());
                    let result = synced.map_err(|error| error.to_string());
                    self.node.handle(Event::Flushed { token, result }, self.now);
                }
                Output::Clean { token, mut cleaning, .. } => {
                    let step = loop {
                        match cleaning.step().expect("the disk is sound") {
                            CleaningStep::Working { .. } => {}
                            step => break step,
                        }
                    };
                    self.node.handle(Event::Cleaned { token, result: Ok((cleaning, step)) }, self.now);
                }
                Output::Log { message, .. } => self.lines.push(message),
                Output::LoggedIn { .. } | Output::Mute { .. } => {}
                Output::Reload(_) => self.reloads += 1,
                Output::Close { conn } if self.opened.contains_key(&conn) => {
                    self.opened.insert(conn, true);
                }
                Output::Close { .. } if self.closed.is_some() => {
                    self.closed = self.closed.map(|times| times + 1);
                }
                Output::Dial { link, .. } if self.config.voters.len() > 1 => {
                    let down = Event::LinkDown { link, reason: LinkDownReason::Unreachable };
                    self.node.handle(down, self.now);
                }
                other => {
                    panic!("unexpected output of a single node: {other:?}; log: {:?}", self.lines.last())
                }
            }
        }
    }
}
