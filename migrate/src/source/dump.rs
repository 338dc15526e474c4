//! Stores a ZooKeeper tree as one JSON document, so that it can be kept, sent and examined later.
//!
//! ```text
//! {"kind":"kr.migrate.dump/v1","from":"...","zxid":4711,"consistent":true,"taken_ms":...,"unreadable":[],"nodes":{
//! "/brokers":{"data":null,"stat":{...}},
//! "/brokers/ids":{"data":"","sha256":"...","stat":{...},"acl":[{"perms":31,"scheme":"world","id":"anyone"}]},
//! ...
//! }}
//! ```
//! Each node is on one line, parents first. Data that is not UTF-8 is stored as `base64`. A node without `acl` is open
//! to everyone.
//!
//! A plain `{path: {data, stat, acl}}` in any order can also be read. Missing parents are then created. Both formats
//! may be compressed with gzip. Nodes are processed while reading, so only the tree itself needs memory.

use std::collections::BTreeSet;
use std::fmt;
use std::io::{self, BufRead, Read, Write};

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use flate2::read::MultiGzDecoder;
use kr_text::file::decode_stream;
use ring::digest::{SHA256, digest};
use serde::de::{DeserializeSeed, Error as _, IgnoredAny, MapAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize};

use crate::tree::{Acl, Stat, Tree, TreeError};

/// Value of `kind` in the document.
pub const KIND: &str = "kr.migrate.dump/v1";

/// ZooKeeper tree with information about its creation.
#[derive(Clone, Debug, Default)]
pub struct Dump {
    /// Description of the source.
    pub from: String,
    /// Last transaction that the tree contains. 0 if the document does not specify it.
    pub zxid: i64,
    /// True if the tree is exactly the state at `zxid`.
    pub is_consistent: bool,
    /// Creation time in milliseconds since 1970.
    pub taken_ms: i64,
    /// The tree below the chroot.
    pub tree: Tree,
}

/// Error of a document that cannot be read.
#[derive(Debug, thiserror::Error)]
pub enum DumpError {
    /// The bytes cannot be read.
    #[error("cannot be read")]
    Io(#[from] io::Error),
    /// The document is not a dump, or it is damaged.
    #[error("is not a dump of a ZooKeeper tree")]
    Json(#[from] serde_json::Error),
    /// The document contains no nodes.
    #[error("contains no nodes")]
    Nothing,
}

#[derive(Serialize, Deserialize, Default)]
#[serde(default)]
struct WrittenNode {
    data: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    base64: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    sha256: Option<String>,
    stat: Stat,
    #[serde(skip_serializing_if = "Option::is_none")]
    acl: Option<Vec<Acl>>,
}

impl Dump {
    /// Writes the document.
    ///
    /// # Errors
    /// Returns an error if writing fails.
    pub fn write(&self, mut out: impl Write) -> io::Result<()> {
        let text = |value: &str| serde_json::to_string(value).expect("any text can be written as JSON");
        let unreadable: Vec<String> = self.tree.unreadable().iter().map(|path| text(path)).collect();
        write!(
            out,
            "{{\"kind\":{},\"from\":{},\"zxid\":{},\"consistent\":{},\"taken_ms\":{},\"unreadable\":[{}],\"nodes\":{{",
            text(KIND),
            text(&self.from),
            self.zxid,
            self.is_consistent,
            self.taken_ms,
            unreadable.join(","),
        )?;
        let open = Acl::open();
        for (index, (path, node)) in self.tree.walk().enumerate() {
            let acl = self.tree.acl(node);
            let written = WrittenNode::of(node.data.as_deref(), node.stat, (acl != open).then_some(acl));
            write!(out, "{}\n{}:", if index == 0 { "" } else { "," }, text(&path))?;
            serde_json::to_writer(&mut out, &written)?;
        }
        writeln!(out, "\n}}}}")
    }

    /// Reads a document, which may be compressed with gzip.
    ///
    /// # Errors
    /// Returns an error if the document is not a dump, or if the data of a node does not match its hash.
    pub fn read(mut input: impl BufRead) -> Result<Self, DumpError> {
        Self::read_document(&mut input)
    }

    /// Not generic, so that the parser is compiled with the optimizations of this crate. A large dump has 100 MB.
    fn read_document(input: &mut dyn BufRead) -> Result<Self, DumpError> {
        let is_packed = input.fill_buf()?.starts_with(&[0x1f, 0x8b]);
        let dump = if is_packed {
            parse(io::BufReader::with_capacity(1 << 16, decode_stream(MultiGzDecoder::new(input))?))?
        } else {
            parse(io::BufReader::with_capacity(1 << 16, decode_stream(input)?))?
        };
        if dump.tree.is_empty() { Err(DumpError::Nothing) } else { Ok(dump) }
    }
}

fn parse(input: impl Read) -> Result<Dump, serde_json::Error> {
    let mut reader = serde_json::Deserializer::from_reader(input);
    let dump = reader.deserialize_map(Document)?;
    reader.end()?;
    Ok(dump)
}

impl WrittenNode {
    fn of(data: Option<&[u8]>, stat: Stat, acl: Option<&[Acl]>) -> Self {
        let text = data.map(std::str::from_utf8);
        Self {
            data: text.and_then(Result::ok).map(str::to_owned),
            base64: text.is_some_and(|text| text.is_err()).then(|| STANDARD.encode(data.unwrap_or_default())),
            sha256: data.map(hash),
            stat,
            acl: acl.map(<[Acl]>::to_vec),
        }
    }

    fn bytes(&self) -> Result<Option<Box<[u8]>>, String> {
        let data = match (&self.data, &self.base64) {
            (Some(_), Some(_)) => return Err("has both data and base64".to_owned()),
            (Some(text), None) => Some(text.as_bytes().to_vec()),
            (None, Some(text)) => {
                Some(STANDARD.decode(text).map_err(|error| format!("has invalid base64: {error}"))?)
            }
            (None, None) => None,
        };
        if self.sha256.as_ref().is_some_and(|sha256| *sha256 != hash(data.as_deref().unwrap_or_default())) {
            return Err(
                "has data that does not match its sha256: the file is damaged or was edited".to_owned()
            );
        }
        Ok(data.map(Vec::into_boxed_slice))
    }
}

fn hash(data: &[u8]) -> String {
    hex::encode(digest(&SHA256, data))
}

/// Visitor for the whole document: an object with metadata and `nodes`, or only the nodes.
struct Document;

impl<'de> Visitor<'de> for Document {
    type Value = Dump;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("an object of nodes by their paths")
    }

    fn visit_map<M: MapAccess<'de>>(self, mut map: M) -> Result<Dump, M::Error> {
        let mut dump = Dump { from: "a dump".to_owned(), ..Dump::default() };
        let mut nodes = Nodes::default();
        let mut unreadable = Vec::new();

        while let Some(key) = map.next_key::<String>()? {
            match key.as_str() {
                "kind" => {
                    let kind: String = map.next_value()?;
                    if kind != KIND {
                        return Err(M::Error::custom(format!("the document is a {kind:?}, not a {KIND:?}")));
                    }
                }
                "from" => dump.from = map.next_value()?,
                "zxid" => dump.zxid = map.next_value()?,
                "consistent" => dump.is_consistent = map.next_value()?,
                "taken_ms" => dump.taken_ms = map.next_value()?,
                "unreadable" => unreadable = map.next_value::<Vec<String>>()?,
                "nodes" => map.next_value_seed(&mut nodes)?,
                // The plain format has its nodes at the top level.
                path if path.starts_with('/') => {
                    let node = map.next_value()?;
                    nodes.put(key, &node).map_err(M::Error::custom)?;
                }
                _ => {
                    map.next_value::<IgnoredAny>()?;
                }
            }
        }

        dump.tree = nodes.tree;
        unreadable.into_iter().for_each(|path| dump.tree.mark_unreadable(path));
        Ok(dump)
    }
}

/// Collects nodes in the order of the document.
#[derive(Default)]
struct Nodes {
    tree: Tree,
    /// Parents that were created because their children came first. They are completed when they appear in the
    /// document.
    made_up: BTreeSet<String>,
}

impl Nodes {
    fn put(&mut self, path: String, node: &WrittenNode) -> Result<(), String> {
        let data = node.bytes().map_err(|why| format!("node {path:?} {why}"))?;
        let stat = node.stat;
        let acl = node.acl.clone().unwrap_or_else(Acl::open);
        let failed = |error: TreeError| format!("node {path:?} {error}");

        if path == "/" || self.made_up.remove(&path) {
            self.tree.set_acl(&path, acl).map_err(failed)?;
            self.tree.set_data(&path, data).map_err(failed)?.stat = stat;
            return Ok(());
        }

        let mut made = self.tree.create(&path, data.clone(), acl.clone(), stat);
        if made == Err(TreeError::NoParent) {
            for (at, _) in path.match_indices('/').skip(1) {
                if self.tree.create(&path[..at], None, Acl::open(), Stat::default()).is_ok() {
                    self.made_up.insert(path[..at].to_owned());
                }
            }
            made = self.tree.create(&path, data, acl, stat);
        }
        made.map_err(failed)
    }
}

impl<'de> DeserializeSeed<'de> for &mut Nodes {
    type Value = ();

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<(), D::Error> {
        deserializer.deserialize_map(self)
    }
}

impl<'de> Visitor<'de> for &mut Nodes {
    type Value = ();

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("nodes by their paths")
    }

    fn visit_map<M: MapAccess<'de>>(self, mut map: M) -> Result<(), M::Error> {
        while let Some((path, node)) = map.next_entry::<String, WrittenNode>()? {
            self.put(path, &node).map_err(M::Error::custom)?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(text: &str) -> Result<Dump, String> {
        Dump::read(text.as_bytes()).map_err(|error| match error {
            DumpError::Json(error) => error.to_string(),
            error => error.to_string(),
        })
    }

    fn dump() -> Dump {
        let mut tree = Tree::default();
        let mut put = |path: &str, data: Option<&[u8]>, version: i32, acl: Vec<Acl>| {
            let stat = Stat { version, mzxid: 9, ephemeral_owner: 3, ..Stat::default() };
            tree.create(path, data.map(Into::into), acl, stat).expect(path);
        };
        put("/a", None, 1, Acl::open());
        put("/a/empty", Some(b""), 2, Vec::new());
        put(
            "/a/\"q\"",
            Some(b"{\"x\":\"\xc3\xa9\"}"),
            3,
            vec![Acl { perms: 1, scheme: "sasl".into(), id: "k".into() }],
        );
        put("/junk", Some(b"\xff\x00"), 4, Acl::open());
        tree.mark_unreadable("/secret".to_owned());
        Dump { from: "x".to_owned(), zxid: 77, is_consistent: true, taken_ms: 5, tree }
    }

    #[test]
    fn written_dump_can_be_read() {
        let dump = dump();
        let mut text = Vec::new();
        dump.write(&mut text).expect("writing to memory does not fail");
        let read = Dump::read(&text[..]).expect("the written dump is valid");
        let lines = |tree: &Tree| -> Vec<String> {
            tree.walk()
                .map(|(path, node)| format!("{path} {:?} {:?} {:?}", node.data, node.stat, tree.acl(node)))
                .collect()
        };
        assert_eq!(lines(&read.tree), lines(&dump.tree));
        assert_eq!(read.tree.unreadable(), dump.tree.unreadable());
        assert_eq!((read.zxid, read.is_consistent, read.taken_ms, read.from.as_str()), (77, true, 5, "x"));
        let mut packed = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
        packed.write_all(&text).expect("writing to memory does not fail");
        let packed = packed.finish().expect("writing to memory does not fail");
        assert_eq!(Dump::read(&packed[..]).expect("the written dump is valid").tree.len(), dump.tree.len());
    }

    #[test]
    fn plain_object_of_nodes_is_read_in_any_order() {
        let dump = read(
            r#"{"/b/c":{"data":"x"},"/b":{"data":"y","stat":{"version":3,"dataLength":1},"acl":null},"/d/e/f":{}}"#,
        );
        let tree = dump.expect("the dump is valid").tree;
        let b = tree.get("/b").expect("the node exists");
        assert_eq!((b.data.as_deref(), b.stat.version), (Some(&b"y"[..]), 3));
        assert_eq!(tree.len(), 6);
    }

    #[test]
    fn invalid_dump_is_rejected_with_the_reason() {
        for (text, why) in [
            ("", "EOF"),
            ("[1]", "an object of nodes"),
            (r#"{"kind":"kr.topics/v1"}"#, "the document is a"),
            ("{}", "contains no nodes"),
            (r#"{"/a":{"data":"x","sha256":"00"}}"#, "does not match its sha256"),
            (r#"{"/a":{"data":"x","base64":"eA=="}}"#, "both"),
            (r#"{"/a":{},"/a":{}}"#, "already exists"),
            (r#"{"/a//b":{}}"#, "is not a path"),
            (r#"{"/a":{"data":7}}"#, "invalid type"),
        ] {
            let error = read(text).expect_err(text);
            assert!(error.contains(why), "{text}: {error}");
        }
    }

    proptest::proptest! {
        #[test]
        fn damaged_dumps_never_panic(at: proptest::sample::Index, byte: u8, cut: proptest::sample::Index) {
            let mut text = Vec::new();
            dump().write(&mut text).expect("writing to memory does not fail");
            let at = at.index(text.len());
            text[at] = byte;
            text.truncate(cut.index(text.len() + 1));
            let _ = Dump::read(&text[..]);
        }
    }
}
