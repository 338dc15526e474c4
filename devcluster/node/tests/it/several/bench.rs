//! Three connected nodes with both roles and a simulated clock that jumps to the next deadline.
//!
//! Tests can inspect every request between nodes, drop it, or answer it themselves.

use std::collections::{BTreeMap, VecDeque};
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use kr_log::Disk;
use kr_log::testing::{Crash, MemDisk};
use kr_node::{
    ConnId, Event, LinkDownReason, LinkId, Listener, Node, NodeConfig, Output, Profile, Roles, Voter,
};
use kr_wire::header::{self, RequestHeader};
use kr_wire::ids::{DirectoryId, NodeId, Uuid};
use kr_wire::message::{self, RequestKind, ResponseKind};
use kr_wire::messages::create_topics_request::CreatableTopic;
use kr_wire::messages::{CreateTopicsRequest, TopicName};
use kr_wire::time::{Mono, Now};

/// Maximum time to wait for a condition, on the simulated clock.
const TIMEOUT: Duration = Duration::from_secs(60);

/// Maximum number of events without progress of the clock. More indicate an endless loop.
const MAX_BUSY: u32 = 10_000;

/// Connection of the test's own client, with the same id at each node.
const CLIENT: ConnId = ConnId(0);

/// Request from one node to another.
#[derive(Clone, Debug)]
pub struct PeerRequest {
    /// Id of the sender.
    pub from: i32,
    /// Header of the request.
    pub header: RequestHeader,
    /// Body of the request.
    pub body: Bytes,
}

/// Handling of a request between nodes.
pub enum Delivery {
    /// The request is delivered.
    Arrives,
    /// The request is lost.
    Lost,
    /// The test answers the request immediately.
    Answered(Bytes),
}

type Interceptor = Box<dyn FnMut(&PeerRequest) -> Delivery>;

struct Machine {
    config: NodeConfig,
    disk: MemDisk,
    node: Option<Node>,
    /// Node and its connection id at the other end of each inbound connection.
    conns: BTreeMap<ConnId, (i32, LinkId)>,
    links: BTreeMap<LinkId, (i32, ConnId)>,
    next_conn: u64,
    /// Number of times that the node was started.
    life: u64,
    /// Events that wait while the node does not run.
    starved: Option<Vec<Event>>,
}

/// The nodes and the events between them.
pub struct Bench {
    machines: BTreeMap<i32, Machine>,
    now: Now,
    due: VecDeque<(i32, Event)>,
    interceptor: Interceptor,
    /// All requests between nodes since the start or the last [`Bench::forget`].
    pub asked: Vec<PeerRequest>,
    answers: VecDeque<Bytes>,
    /// Number of successive events without progress of the clock.
    busy: u32,
}

impl Bench {
    /// Starts three nodes and waits until all are unfenced.
    pub fn start() -> Self {
        Self::start_with(|_| {})
    }

    /// Like [`Bench::start`]. `configure` can change the configuration of each node.
    pub fn start_with(configure: impl Fn(&mut NodeConfig)) -> Self {
        let voters: Vec<Voter> = (1..=3)
            .map(|id| Voter { id: NodeId(id), host: "h".to_owned(), port: 9500 + id as u16 })
            .collect();
        let machine = |id: i32| {
            let cluster = "AAAAAAAAAAAAAAAAAAAAZQ".to_owned();
            let mut config = NodeConfig::new(NodeId(id), cluster, Roles::Combined, PathBuf::from("/data"));
            config.host = "h".to_owned();
            (config.broker_port, config.controller_port) = (9000 + id as u16, 9500 + id as u16);
            config.voters = voters.clone();
            config.profile = Profile::Fast;
            configure(&mut config);
            let disk = MemDisk::new(id as u64);
            let directory = DirectoryId(Uuid::from_u128((id as u128) << 64));
            kr_node::format(&config, &disk, directory).expect("formats");
            let (conns, links) = (BTreeMap::new(), BTreeMap::new());
            (id, Machine { config, disk, node: None, conns, links, next_conn: 1, life: 0, starved: None })
        };
        let mut bench = Self {
            machines: (1..=3).map(machine).collect(),
            now: Now { mono: Mono(1_000_000), wall_ms: 1_700_000_000_000 },
            due: VecDeque::new(),
            interceptor: Box::new(|_| Delivery::Arrives),
            asked: Vec::new(),
            answers: VecDeque::new(),
            busy: 0,
        };
        (1..=3).for_each(|id| bench.start_node(id));
        bench.run_until("all brokers are unfenced", |bench| (1..=3).all(|id| bench.is_unfenced(id)));
        bench
    }

    /// Starts a node with the data on its disk.
    pub fn start_node(&mut self, id: i32) {
        let now = self.now;
        let machine = self.machine(id);
        machine.life += 1;
        let (disk, seed) = (Arc::new(machine.disk.clone()), machine.life << 8 | id as u64);
        machine.node = Some(Node::start(machine.config.clone(), disk, seed, now).expect("starts"));
        let local = SocketAddr::from(([127, 0, 0, 1], machine.config.broker_port));
        let listener = Listener::Broker;
        self.due.push_back((id, Event::Accepted { conn: CLIENT, listener, local, remote: local }));
        self.drain(id);
    }

    /// Moves the test's client from the broker listener of a node to its controller listener.
    pub fn connect_to_controller(&mut self, id: i32) {
        let local = SocketAddr::from(([127, 0, 0, 1], self.machine(id).config.controller_port));
        let listener = Listener::Controller;
        self.due.push_back((id, Event::Closed { conn: CLIENT }));
        self.due.push_back((id, Event::Accepted { conn: CLIENT, listener, local, remote: local }));
    }

    /// Kills a node. The other nodes detect it immediately.
    pub fn kill(&mut self, id: i32) {
        let machine = self.machine(id);
        machine.node = None;
        machine.disk.crash(Crash::Process);
        let (conns, links) = (std::mem::take(&mut machine.conns), std::mem::take(&mut machine.links));
        for (peer, link) in conns.into_values() {
            self.machine(peer).links.remove(&link);
            self.due.push_back((peer, Event::LinkDown { link, reason: LinkDownReason::Closed }));
        }
        for (peer, conn) in links.into_values() {
            self.machine(peer).conns.remove(&conn);
            self.due.push_back((peer, Event::Closed { conn }));
        }
    }

    /// Stops running a node. Its connections stay open.
    pub fn starve(&mut self, id: i32) {
        self.machine(id).starved = Some(Vec::new());
    }

    /// Runs a starved node again. It sees its timeouts before the events that have waited.
    pub fn resume(&mut self, id: i32) {
        let waiting = self.machine(id).starved.take().unwrap_or_default();
        [Event::Tick].into_iter().chain(waiting).for_each(|event| self.pass(id, event));
    }

    /// Passes an event to a node.
    pub fn pass(&mut self, id: i32, event: Event) {
        self.due.push_back((id, event));
    }

    /// Gives a killed node an empty disk with another directory id.
    pub fn replace_disk(&mut self, id: i32, directory: Uuid) {
        let machine = self.machine(id);
        machine.disk = MemDisk::new(0);
        kr_node::format(&machine.config, &machine.disk, DirectoryId(directory)).expect("formats");
    }

    /// Returns the disk of a node.
    pub fn disk(&self, id: i32) -> &MemDisk {
        &self.machines[&id].disk
    }

    /// Deletes a log directory of a running node.
    pub fn lose_dir(&mut self, id: i32, path: &str) {
        self.machine(id).disk.remove_dir_all(Path::new(path)).expect("it was there");
    }

    /// Removes bytes from the end of a file of a node.
    pub fn shorten_file(&mut self, id: i32, path: &str, bytes: u64) {
        let file = self.machine(id).disk.open(Path::new(path), false).expect("it exists");
        file.set_len(file.len().expect("it is open") - bytes).expect("the disk is sound");
    }

    /// Sets the function that decides how requests between nodes are handled.
    pub fn intercept(&mut self, interceptor: impl FnMut(&PeerRequest) -> Delivery + 'static) {
        self.interceptor = Box::new(interceptor);
    }

    /// Clears the list of requests.
    pub fn forget(&mut self) {
        self.asked.clear();
    }

    /// Returns a running node.
    pub fn node(&self, id: i32) -> &Node {
        self.machines[&id].node.as_ref().expect("the node runs")
    }

    /// Returns the current time.
    pub fn now(&self) -> Mono {
        self.now.mono
    }

    /// Returns true if a node is running and its broker is unfenced.
    pub fn is_unfenced(&self, id: i32) -> bool {
        self.node(id).status().broker.is_some_and(|broker| !broker.fenced)
    }

    /// Advances the clock until a condition is true. Panics if it takes too long.
    pub fn run_until(&mut self, what: &str, mut done: impl FnMut(&mut Self) -> bool) {
        let deadline = self.now.mono + TIMEOUT;
        while !done(self) {
            assert!(self.now.mono < deadline, "not within {TIMEOUT:?}: {what}");
            self.step(deadline);
        }
    }

    /// Advances the clock.
    pub fn run_for(&mut self, time: Duration) {
        let end = self.now.mono + time;
        while self.now.mono < end {
            self.step(end);
        }
    }

    /// Sends a request to the broker listener of a node. [`Bench::answer`] returns the response.
    pub fn send(&mut self, to: i32, version: i16, request: &RequestKind) {
        let api_key = message::request_key(request);
        let client_id = Some("tests".to_owned());
        let header = RequestHeader { api_key, api_version: version, correlation_id: 1, client_id };
        let frame = message::encode_request(&header, request).expect("the version has the fields");
        let bytes: Bytes = frame.concat().into();
        self.due.push_back((to, Event::Frame { conn: CLIENT, frame: bytes.slice(4..) }));
    }

    /// Returns the response to a request, if it has arrived.
    pub fn answer(&mut self, version: i16, request: &RequestKind) -> Option<ResponseKind> {
        let key = message::request_key(request);
        let frame = self.answers.pop_front()?;
        let (_, length) = header::decode_response_header(key, version, &frame).expect("a response header");
        Some(
            message::decode_response(key, version, frame.slice(length..)).expect("an answer of that version"),
        )
    }

    /// Sends a request to the broker listener of a node and waits for the response.
    pub fn ask(&mut self, to: i32, version: i16, request: &RequestKind) -> ResponseKind {
        self.send(to, version, request);
        let mut answer = None;
        self.run_until("the request is answered", |bench| {
            answer = bench.answer(version, request);
            answer.is_some()
        });
        answer.expect("it was waited for")
    }

    /// Creates a topic with one partition and a replica on each node.
    pub fn create_topic(&mut self, through: i32, name: &'static str) {
        self.create(through, &topic(name));
    }

    /// Creates a topic and waits until all nodes host it.
    pub fn create(&mut self, through: i32, request: &RequestKind) {
        let answer = self.ask(through, 7, request);
        let ResponseKind::CreateTopics(response) = answer else { panic!("another answer") };
        assert_eq!(response.topics[0].error_code, 0);
        self.run_until("every node hosts it", |bench| {
            (1..=3).all(|id| bench.node(id).status().broker.is_some_and(|broker| broker.partitions > 0))
        });
    }

    fn machine(&mut self, id: i32) -> &mut Machine {
        self.machines.get_mut(&id).expect("there are three")
    }

    fn step(&mut self, limit: Mono) {
        if let Some((id, event)) = self.due.pop_front() {
            self.busy += 1;
            assert!(
                self.busy < MAX_BUSY,
                "no time passes between {:?}",
                self.asked.split_off(self.asked.len() - 3)
            );
            return self.handle(id, event);
        }
        self.busy = 0;
        let nodes = self
            .machines
            .values()
            .filter(|machine| machine.starved.is_none())
            .filter_map(|machine| machine.node.as_ref());
        let next = nodes.filter_map(Node::next_deadline).min().unwrap_or(limit).min(limit);
        let next = next.max(self.now.mono + Duration::from_micros(1));
        self.now.wall_ms += (next.0 / 1000 - self.now.mono.0 / 1000) as i64;
        self.now.mono = next;
        for id in 1..=3 {
            self.handle(id, Event::Tick);
        }
    }

    fn handle(&mut self, id: i32, event: Event) {
        let now = self.now;
        if let Some(waiting) = &mut self.machine(id).starved {
            waiting.extend((!matches!(event, Event::Tick)).then_some(event));
        } else if let Some(node) = &mut self.machine(id).node {
            node.handle(event, now);
            self.drain(id);
        }
    }

    fn drain(&mut self, id: i32) {
        while let Some(output) = self.machine(id).node.as_mut().and_then(Node::poll_output) {
            self.perform(id, output);
        }
    }

    fn perform(&mut self, id: i32, output: Output) {
        match output {
            Output::Send { conn: CLIENT, frame } => {
                let pieces = frame.into_iter().map(|piece| piece.into_bytes().expect("readable"));
                self.answers.push_back(Bytes::from(pieces.collect::<Vec<_>>().concat()).slice(4..));
            }
            Output::Send { conn, frame } => {
                let pieces = frame.into_iter().map(|piece| piece.into_bytes().expect("readable"));
                let frame: Bytes = pieces.collect::<Vec<_>>().concat().into();
                if !frame.is_empty() {
                    self.answered(id, conn, frame.slice(4..));
                }
            }
            Output::Dial { link, port, .. } => self.dial(id, link, port),
            Output::LinkSend { link, frame } => {
                let Some((to, conn)) = self.machine(id).links.get(&link).copied() else { return };
                let bytes: Bytes = frame.concat().into();
                let frame = bytes.slice(4..);
                if bytes.starts_with(&kr_node::NODE_LOGIN_PREFIX) {
                    return self.due.push_back((to, Event::Frame { conn, frame }));
                }
                let (header, length) = RequestHeader::decode(&frame).expect("nodes send valid requests");
                let asked = PeerRequest { from: id, header, body: frame.slice(length..) };
                match (self.interceptor)(&asked) {
                    Delivery::Arrives => self.due.push_back((to, Event::Frame { conn, frame })),
                    Delivery::Answered(frame) => {
                        self.due.push_back((id, Event::LinkFrame { link, frame: vec![frame] }))
                    }
                    Delivery::Lost => {}
                }
                self.asked.push(asked);
            }
            Output::LinkClose { link } => {
                if let Some((peer, conn)) = self.machine(id).links.remove(&link) {
                    self.machine(peer).conns.remove(&conn);
                    self.due.push_back((peer, Event::Closed { conn }));
                }
            }
            Output::Close { conn } => {
                if let Some((peer, link)) = self.machine(id).conns.remove(&conn) {
                    self.machine(peer).links.remove(&link);
                    self.due.push_back((peer, Event::LinkDown { link, reason: LinkDownReason::Closed }));
                }
            }
            Output::Flush { token, files, .. } => {
                files.iter().try_for_each(|file| file.sync()).expect("the disk is sound");
                self.due.push_back((id, Event::Flushed { token, result: Ok(()) }));
            }
            Output::Log { .. } | Output::Mute { .. } | Output::LoggedIn { .. } => {}
            other => panic!("unexpected output of node {id}: {other:?}"),
        }
    }

    fn dial(&mut self, id: i32, link: LinkId, port: u16) {
        let (to, listener) = match port {
            9500.. => (i32::from(port - 9500), Listener::Controller),
            _ => (i32::from(port - 9000), Listener::Broker),
        };
        let peer = self.machine(to);
        if peer.node.is_none() {
            let down = Event::LinkDown { link, reason: LinkDownReason::Refused };
            return self.due.push_back((id, down));
        }
        let conn = ConnId(peer.next_conn);
        peer.next_conn += 1;
        peer.conns.insert(conn, (id, link));
        self.machine(id).links.insert(link, (to, conn));
        let local = SocketAddr::from(([127, 0, 0, 1], port));
        self.due.push_back((to, Event::Accepted { conn, listener, local, remote: local }));
        self.due.push_back((id, Event::LinkUp { link }));
    }

    /// Handles a response between nodes.
    fn answered(&mut self, by: i32, conn: ConnId, frame: Bytes) {
        let Some((to, link)) = self.machine(by).conns.get(&conn).copied() else { return };
        self.due.push_back((to, Event::LinkFrame { link, frame: vec![frame] }));
    }
}

/// Returns a request that creates a topic with one partition and three replicas.
pub fn topic(name: &'static str) -> RequestKind {
    let mut topic = CreatableTopic::default();
    topic.name = TopicName(name.into());
    topic.num_partitions = 1;
    topic.replication_factor = 3;
    let mut request = CreateTopicsRequest::default();
    request.topics = vec![topic];
    request.timeout_ms = 10_000;
    RequestKind::CreateTopics(request)
}
