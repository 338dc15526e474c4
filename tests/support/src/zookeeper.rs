//! A ZooKeeper server for tests. It serves nodes from memory over the real protocol, records the request types and can
//! inject faults. It supports no write requests.

use std::collections::BTreeMap;
use std::io::{Read, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::{Arc, Mutex};
use std::thread;
use std::time::Duration;

/// Requests that read, and those that begin, keep and end a session (`ZooDefs.OpCode`): exists, getData, getACL,
/// getChildren, ping, getChildren2, auth, sasl, addWatch, closeSession.
const READING: [i32; 10] = [3, 4, 6, 8, 11, 12, 100, 102, 106, -11];

/// Data by path, including the root.
pub type Nodes = BTreeMap<String, Option<Vec<u8>>>;

/// Behaviour of a server.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Behaviour {
    /// Follows the protocol.
    Correct,
    /// Closes the connection on a request for a recursive watch, like servers before 3.6.
    Old,
    /// Claims this length for the answer to the fifth request.
    Length(i32),
    /// Answers the fifth request byte by byte and never finishes.
    SlowResponse,
    /// Answers the fifth request with the wrong xid.
    WrongXid,
    /// Reports a child for every node.
    EndlessTree,
    /// Sends nothing but events from the fifth request on.
    OnlyEvents,
}

/// Changes nodes after a number of responses, and returns the paths to send events for.
pub type Change = fn(usize, &mut Nodes) -> Vec<&'static str>;

/// A server on a port of its own; it ends with the test's process.
pub struct Server {
    /// `127.0.0.1:port`.
    pub address: String,
    state: Arc<State>,
}

struct State {
    nodes: Mutex<Nodes>,
    behaviour: Behaviour,
    change: Change,
    asked: Mutex<Vec<i32>>,
}

impl Server {
    pub fn start(nodes: Nodes, behaviour: Behaviour, change: Change) -> Self {
        crate::machine::raise_file_limit();
        let listener = TcpListener::bind("127.0.0.1:0").expect("a free port");
        let address = listener.local_addr().expect("it listens").to_string();
        let state = Arc::new(State { nodes: Mutex::new(nodes), behaviour, change, asked: Mutex::default() });
        let shared = Arc::clone(&state);
        thread::spawn(move || {
            for stream in listener.incoming().map_while(Result::ok) {
                let state = Arc::clone(&shared);
                thread::spawn(move || serve(stream, &state));
            }
        });
        Self { address, state }
    }

    /// A correct server whose nodes do not change.
    pub fn of(nodes: Nodes) -> Self {
        Self::start(nodes, Behaviour::Correct, |_, _| Vec::new())
    }

    /// Kinds of all requests so far.
    pub fn asked(&self) -> Vec<i32> {
        self.state.asked.lock().expect("no request panicked").clone()
    }

    /// Fails when anything but a reading request was made, or none at all.
    pub fn assert_only_read(&self) {
        let asked = self.asked();
        assert!(!asked.is_empty(), "nothing was asked");
        let others: Vec<&i32> = asked.iter().filter(|kind| !READING.contains(kind)).collect();
        assert!(others.is_empty(), "requests that write, or are unknown: {others:?}");
    }
}

/// Serves one connection until the client or an injected fault ends it.
fn serve(mut stream: TcpStream, state: &State) -> Option<()> {
    frame(&mut stream)?;
    let session = [int(0), int(30_000), long(7), bytes(Some(&[0; 16])), vec![0]].concat();
    send(&mut stream, &session)?;
    for answered in 0.. {
        let request = frame(&mut stream)?;
        let (xid, kind) = (int_at(&request, 0)?, int_at(&request, 4)?);
        state.asked.lock().ok()?.push(kind);
        if kind == 106 && state.behaviour == Behaviour::Old {
            send(&mut stream, &[int(xid), long(9), int(-6)].concat())?;
            return None;
        }
        let events = (state.change)(answered, &mut *state.nodes.lock().ok()?);
        for path in events {
            send(
                &mut stream,
                &[int(-1), long(-1), int(0), int(3), int(3), bytes(Some(path.as_bytes()))].concat(),
            )?;
        }
        let (code, body) = answer(state, kind, &request)?;
        let mut whole = [int(xid), long(9 + i64::try_from(answered).ok()?), int(code), body].concat();
        if answered == 5 {
            match state.behaviour {
                Behaviour::Length(length) => {
                    stream.write_all(&length.to_be_bytes()).ok()?;
                    stream.write_all(&whole).ok()?;
                    // The other side hangs up.
                    frame(&mut stream)?;
                }
                Behaviour::SlowResponse => {
                    stream.write_all(&int(1000)).ok()?;
                    loop {
                        stream.write_all(&[0]).ok()?;
                        thread::sleep(Duration::from_millis(20));
                    }
                }
                Behaviour::OnlyEvents => loop {
                    let event = [int(-1), long(-1), int(0), int(3), int(3), bytes(Some(b"/brokers"))];
                    send(&mut stream, &event.concat())?;
                    thread::sleep(Duration::from_millis(20));
                },
                Behaviour::WrongXid => whole[..4].copy_from_slice(&(xid + 1).to_be_bytes()),
                Behaviour::Correct | Behaviour::Old | Behaviour::EndlessTree => {}
            }
        }
        send(&mut stream, &whole)?;
    }
    None
}

/// Error code and body. A node named `secret` may not be read.
fn answer(state: &State, kind: i32, request: &[u8]) -> Option<(i32, Vec<u8>)> {
    let length = usize::try_from(int_at(request, 8).unwrap_or(0)).unwrap_or(0);
    let path = String::from_utf8_lossy(request.get(12..12 + length).unwrap_or_default()).into_owned();
    let nodes = state.nodes.lock().ok()?;
    if !matches!(kind, 4 | 6 | 8) {
        return Some((0, bytes(Some(b""))));
    }
    if path.ends_with("/secret") {
        return Some((-102, Vec::new()));
    }
    let is_endless = state.behaviour == Behaviour::EndlessTree;
    let data = match nodes.get(&path) {
        Some(data) => data.as_deref(),
        None if is_endless => None,
        None => return Some((-101, Vec::new())),
    };
    let base = if path == "/" { "" } else { path.as_str() };
    let is_child = |other: &&String| {
        let name = other.strip_prefix(base).and_then(|rest| rest.strip_prefix('/'));
        name.is_some_and(|name| !name.is_empty() && !name.contains('/'))
    };
    let mut names: Vec<&str> =
        nodes.keys().filter(is_child).map(|path| path.rsplit('/').next().unwrap_or_default()).collect();
    if is_endless {
        names = vec!["brokers"];
    }
    let count = i32::try_from(names.len()).ok()?;
    let length = i32::try_from(data.map_or(0, <[u8]>::len)).ok()?;
    let stat = [
        long(1),
        long(2),
        long(3),
        long(4),
        int(5),
        int(6),
        int(7),
        long(0),
        int(length),
        int(count),
        long(8),
    ];
    Some((
        0,
        match kind {
            4 => [bytes(data), stat.concat()].concat(),
            6 => [int(1), int(31), bytes(Some(b"world")), bytes(Some(b"anyone")), stat.concat()].concat(),
            _ => {
                let names: Vec<u8> = names.iter().flat_map(|name| bytes(Some(name.as_bytes()))).collect();
                [int(count), names].concat()
            }
        },
    ))
}

fn frame(stream: &mut TcpStream) -> Option<Vec<u8>> {
    let mut length = [0; 4];
    stream.read_exact(&mut length).ok()?;
    let mut bytes = vec![0; usize::try_from(i32::from_be_bytes(length)).ok()?];
    stream.read_exact(&mut bytes).ok()?;
    Some(bytes)
}

fn send(stream: &mut TcpStream, body: &[u8]) -> Option<()> {
    let length = int(i32::try_from(body.len()).ok()?);
    stream.write_all(&[&length, body].concat()).ok()
}

fn int_at(bytes: &[u8], at: usize) -> Option<i32> {
    Some(i32::from_be_bytes(bytes.get(at..at + 4)?.try_into().ok()?))
}

fn int(value: i32) -> Vec<u8> {
    value.to_be_bytes().to_vec()
}

fn long(value: i64) -> Vec<u8> {
    value.to_be_bytes().to_vec()
}

fn bytes(value: Option<&[u8]>) -> Vec<u8> {
    let length = value.map_or(-1, |value| i32::try_from(value.len()).expect("it is short"));
    [&int(length), value.unwrap_or_default()].concat()
}
