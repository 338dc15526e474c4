//! Encodes requests to a ZooKeeper server and decodes its responses.
//!
//! [`Request`] only contains requests that read data or that start and end a session. This program cannot send
//! "create", "set" or "delete" to a ZooKeeper.
//!
//! ```text
//! request   length int, xid int, type int, body          response   length int, xid int, zxid long, error int, body
//! xid -1: event of a watch   -4: response to auth
//! ```
//! Null and empty data are distinguished, because Kafka distinguishes them while client libraries do not (KAFKA-19480).

use crate::source::jute::{JuteError, JuteReader};
use crate::tree::{Acl, Stat};

/// `xid` of watch events.
pub(super) const EVENT: i32 = -1;
/// `xid` of auth requests and their responses.
pub(super) const AUTH: i32 = -4;

/// Request to a ZooKeeper server.
#[derive(Clone, Copy, Debug)]
pub(super) enum Request<'a> {
    /// Reads the data and metadata of a node.
    Data(&'a str),
    /// Reads the names of a node's children.
    Children(&'a str),
    /// Reads the access control list of a node.
    Acl(&'a str),
    /// Subscribes to events of a node and all nodes below it (3.6 and newer). The server keeps the watch only for this
    /// session.
    Watch(&'a str),
    /// Sends credentials for an authentication scheme.
    Auth { scheme: &'a str, credentials: &'a [u8] },
    /// Sends a message of a SASL mechanism.
    Sasl(&'a [u8]),
    /// Ends the session.
    Close,
}

impl Request<'_> {
    /// Returns ZooKeeper's number for the request type (`ZooDefs.OpCode`).
    fn kind(self) -> i32 {
        match self {
            Self::Data(_) => 4,
            Self::Acl(_) => 6,
            Self::Children(_) => 8,
            Self::Close => -11,
            Self::Auth { .. } => 100,
            Self::Sasl(_) => 102,
            Self::Watch(_) => 106,
        }
    }

    /// Appends the request, preceded by its length.
    pub(super) fn write(self, xid: i32, out: &mut Vec<u8>) {
        framed(out, |out| {
            int(out, xid);
            int(out, self.kind());
            match self {
                // The last byte means that no watch is set.
                Self::Data(path) | Self::Children(path) => {
                    buffer(out, path.as_bytes());
                    out.push(0);
                }
                Self::Acl(path) => buffer(out, path.as_bytes()),
                // The mode 1 is a persistent recursive watch.
                Self::Watch(path) => {
                    buffer(out, path.as_bytes());
                    int(out, 1);
                }
                Self::Auth { scheme, credentials } => {
                    int(out, 0);
                    buffer(out, scheme.as_bytes());
                    buffer(out, credentials);
                }
                Self::Sasl(token) => buffer(out, token),
                Self::Close => {}
            }
        });
    }
}

/// Appends the first message, which requests a new session. A server that lost its quorum and only allows reading is
/// accepted too.
pub(super) fn connect(timeout_ms: i32, out: &mut Vec<u8>) {
    framed(out, |out| {
        int(out, 0);
        out.extend(0_i64.to_be_bytes());
        int(out, timeout_ms);
        out.extend(0_i64.to_be_bytes());
        buffer(out, &[0; 16]);
        out.push(1);
    });
}

/// Parses the response to [`connect`]. Returns the timeout of the session in milliseconds, or 0 if the server refused
/// the session.
pub(super) fn connected(body: &[u8]) -> Result<i32, JuteError> {
    let mut reader = JuteReader::new(body);
    let _protocol = reader.i32()?;
    let timeout_ms = reader.i32()?;
    let session = reader.i64()?;
    Ok(if session == 0 { 0 } else { timeout_ms })
}

/// Response or event.
#[derive(Debug)]
pub(super) struct Packet {
    /// Number of the request that is answered.
    pub(super) xid: i32,
    /// Last transaction that the server had applied.
    pub(super) zxid: i64,
    /// ZooKeeper's error code, or 0 for success.
    pub(super) code: i32,
    bytes: Vec<u8>,
}

/// A node without its children.
#[derive(Debug)]
pub(super) struct NodeData {
    /// Data of the node. `None` represents null.
    pub(super) data: Option<Box<[u8]>>,
    /// Metadata of the node.
    pub(super) stat: Stat,
    /// Number of children.
    pub(super) children: i32,
}

/// Length of the response header in bytes.
const HEAD_BYTES: usize = 16;

impl Packet {
    pub(super) fn read(bytes: Vec<u8>) -> Result<Self, JuteError> {
        let mut reader = JuteReader::new(&bytes[..]);
        let xid = reader.i32()?;
        let zxid = reader.i64()?;
        let code = reader.i32()?;
        Ok(Self { xid, zxid, code, bytes })
    }

    fn body(&self) -> JuteReader<&[u8]> {
        JuteReader::new(&self.bytes[HEAD_BYTES..])
    }

    /// Parses the response to a request for data.
    pub(super) fn data(&self) -> Result<NodeData, JuteError> {
        let mut reader = self.body();
        let data = reader.buffer()?.map(Vec::into_boxed_slice);
        let (stat, children, _) = stat(&mut reader)?;
        Ok(NodeData { data, stat, children })
    }

    /// Parses the response to a request for an access control list. If the node has no data, this also returns the node
    /// itself. `None` means that the node has data, which must be requested.
    pub(super) fn acl_and_node(&self) -> Result<(Vec<Acl>, Option<NodeData>), JuteError> {
        let mut reader = self.body();
        let acl = reader.acl()?;
        let (stat, children, length) = stat(&mut reader)?;
        Ok((acl, (length == 0).then_some(NodeData { data: None, stat, children })))
    }

    /// Parses the response to a request for the names of children.
    pub(super) fn children(&self) -> Result<Vec<String>, JuteError> {
        self.body().vector(JuteReader::string)
    }

    /// Parses the response to a request for an access control list.
    pub(super) fn acl(&self) -> Result<Vec<Acl>, JuteError> {
        self.body().acl()
    }

    /// Parses the response to a message of a SASL mechanism.
    pub(super) fn sasl(&self) -> Result<Vec<u8>, JuteError> {
        Ok(self.body().buffer()?.unwrap_or_default())
    }

    /// Parses an event. Returns the path of the node concerned, or an empty path for an event about the session.
    pub(super) fn event(&self) -> Result<String, JuteError> {
        let mut reader = self.body();
        let _kind = reader.i32()?;
        let _state = reader.i32()?;
        Ok(String::from_utf8_lossy(&reader.buffer()?.unwrap_or_default()).into_owned())
    }
}

/// Parses a stat. Returns it with the number of children and the length of the data.
fn stat(reader: &mut JuteReader<&[u8]>) -> Result<(Stat, i32, i32), JuteError> {
    let czxid = reader.i64()?;
    let mzxid = reader.i64()?;
    let ctime_ms = reader.i64()?;
    let mtime_ms = reader.i64()?;
    let version = reader.i32()?;
    let cversion = reader.i32()?;
    let aversion = reader.i32()?;
    let ephemeral_owner = reader.i64()?;
    let length = reader.i32()?;
    let children = reader.i32()?;
    let pzxid = reader.i64()?;

    let stat = Stat { czxid, mzxid, pzxid, ctime_ms, mtime_ms, version, cversion, aversion, ephemeral_owner };
    Ok((stat, children, length))
}

/// Appends data, preceded by its length.
fn framed(out: &mut Vec<u8>, write: impl FnOnce(&mut Vec<u8>)) {
    let start = out.len();
    int(out, 0);
    write(out);
    let length = i32::try_from(out.len() - start - 4).expect("a request is shorter than 2 GiB");
    out[start..start + 4].copy_from_slice(&length.to_be_bytes());
}

fn int(out: &mut Vec<u8>, value: i32) {
    out.extend(value.to_be_bytes());
}

fn buffer(out: &mut Vec<u8>, bytes: &[u8]) {
    int(out, i32::try_from(bytes.len()).expect("a request is shorter than 2 GiB"));
    out.extend(bytes);
}

/// Returns ZooKeeper's description of an error code (`KeeperException.Code`).
pub(super) fn explain(code: i32) -> String {
    let words = match code {
        NO_NODE => "there is no such node",
        NO_AUTH => "no permission",
        UNIMPLEMENTED => "it does not support the request",
        -5 => "it cannot read the request",
        -7 | -4 => "it lost its leader",
        -112 => "the session has expired",
        -115 => "authentication failed",
        -124 => "SASL authentication required",
        -127 => "it is overloaded and rejects requests",
        code => return format!("error {code}"),
    };
    words.to_owned()
}

/// The node does not exist.
pub(super) const NO_NODE: i32 = -101;
/// Reading the node is not permitted.
pub(super) const NO_AUTH: i32 = -102;
/// The server does not support the request.
pub(super) const UNIMPLEMENTED: i32 = -6;
