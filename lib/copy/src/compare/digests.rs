//! Digests of records. They move to a temporary file, so that memory does not grow with the size of a topic.

use std::cell::RefCell;
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::path::Path;

use bytes::{Buf, BufMut};
use kr_client::RecordRef;
use kr_client::produce::Sequence;
use kr_ops::error::OpsError;
use tempfile::SpooledTempFile;
use twox_hash::XxHash3_64;

/// Size of an encoded digest: four numbers, and one byte with these flags.
const DIGEST_BYTES: usize = 4 * 8 + 1;
const HAS_KEY: u8 = 1;
const IS_TOMBSTONE: u8 = 2;
const IS_OWN: u8 = 4;

/// Size up to which the digests stay in memory.
const MEMORY_BYTES: usize = 8 * 1024 * 1024;

/// Maximum number of digests that are read at once.
const BLOCK_DIGESTS: usize = 2048;

/// Summary of a record.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Digest {
    pub offset: i64,
    /// Milliseconds since 1970, or -1.
    pub timestamp: i64,
    /// Hash of key, value and headers.
    pub content: u64,
    /// Hash of the key.
    pub key: Option<u64>,
    pub is_tombstone: bool,
    /// True if this copy has written the record, and for all records of a source.
    pub is_own: bool,
}

impl Digest {
    pub fn of(record: &RecordRef<'_>, is_own: bool) -> Self {
        let key = record.key.map(XxHash3_64::oneshot);

        let mut content = add_to_hash(key.unwrap_or(0), record.value);
        for (name, value) in record.headers.clone() {
            content = add_to_hash(content, Some(name));
            content = add_to_hash(content, value);
        }

        Self {
            offset: record.offset.0,
            timestamp: record.timestamp_ms.unwrap_or(-1),
            content,
            key,
            is_tombstone: record.value.is_none(),
            is_own,
        }
    }

    fn encode(&self, bytes: &mut Vec<u8>) {
        bytes.put_i64(self.offset);
        bytes.put_i64(self.timestamp);
        bytes.put_u64(self.content);
        bytes.put_u64(self.key.unwrap_or(0));

        let flag = |bit: u8, is_set: bool| if is_set { bit } else { 0 };
        bytes.put_u8(
            flag(HAS_KEY, self.key.is_some())
                | flag(IS_TOMBSTONE, self.is_tombstone)
                | flag(IS_OWN, self.is_own),
        );
    }

    fn decode(mut bytes: &[u8]) -> Self {
        let offset = bytes.get_i64();
        let timestamp = bytes.get_i64();
        let content = bytes.get_u64();
        let key = bytes.get_u64();
        let flags = bytes.get_u8();

        Self {
            offset,
            timestamp,
            content,
            key: (flags & HAS_KEY != 0).then_some(key),
            is_tombstone: flags & IS_TOMBSTONE != 0,
            is_own: flags & IS_OWN != 0,
        }
    }
}

/// Returns the hash of the fields so far and one more. Null differs from an empty field.
fn add_to_hash(hash: u64, field: Option<&[u8]>) -> u64 {
    let field = field.map_or(0, XxHash3_64::oneshot);
    let both = u128::from(hash) << 64 | u128::from(field);
    XxHash3_64::oneshot(&both.to_be_bytes())
}

/// Place of consecutive digests.
#[derive(Clone, Copy, Debug)]
struct Block {
    /// Index of the first digest in its list.
    first: usize,
    count: usize,
    /// Position in the store.
    position: u64,
}

/// Digests of one side of a partition, in order.
#[derive(Debug, Default)]
pub(crate) struct DigestList {
    blocks: Vec<Block>,
    pub count: usize,
    /// Offset before which records are deleted or were not read.
    pub start: i64,
    pub last: Option<Digest>,
    /// Highest timestamp of the records that this copy has written, if there are any.
    pub newest_own: Option<i64>,
    /// Size of the batches in a target cluster.
    pub bytes: u64,
    /// True if the broker has replaced timestamps.
    pub has_append_time: bool,
    /// Sequence and offset after the last batch that this copy has written.
    pub own_end: Option<(Sequence, i64)>,
}

impl DigestList {
    pub fn starting_at(start: i64) -> Self {
        Self { start, ..Self::default() }
    }
}

/// Digests of both sides of one partition.
#[derive(Clone, Copy)]
pub(crate) struct PartitionDigests<'a> {
    pub store: &'a DigestStore,
    pub source: &'a DigestList,
    pub target: &'a DigestList,
}

/// Storage of the digests of all partitions.
pub(crate) struct DigestStore(RefCell<SpooledTempFile>);

fn unusable(error: io::Error) -> OpsError {
    OpsError::failed("cannot use a temporary file to compare the records")
        .caused_by(error)
        .hint(format!("set TMPDIR to a directory with {DIGEST_BYTES} bytes for each record of both sides"))
}

impl DigestStore {
    pub fn new(directory: &Path) -> Self {
        Self(RefCell::new(SpooledTempFile::new_in(MEMORY_BYTES, directory)))
    }

    /// Adds digests to the end of a list.
    pub fn append(&mut self, list: &mut DigestList, digests: &[Digest]) -> Result<(), OpsError> {
        for digests in digests.chunks(BLOCK_DIGESTS) {
            let position = self.write_block(digests).map_err(unusable)?;
            list.blocks.push(Block { first: list.count, count: digests.len(), position });
            list.count += digests.len();
            list.last = digests.last().copied();
        }

        let own_times = digests.iter().filter(|digest| digest.is_own).map(|digest| digest.timestamp);
        list.newest_own = list.newest_own.max(own_times.max());
        Ok(())
    }

    /// Writes digests to the end of the store, and returns their position.
    fn write_block(&mut self, digests: &[Digest]) -> io::Result<u64> {
        let mut bytes = Vec::with_capacity(digests.len() * DIGEST_BYTES);
        for digest in digests {
            digest.encode(&mut bytes);
        }

        let file = self.0.get_mut();
        let position = file.seek(SeekFrom::End(0))?;
        file.write_all(&bytes)?;
        Ok(position)
    }

    fn read_block(&self, block: Block) -> Result<Vec<Digest>, OpsError> {
        let mut file = self.0.borrow_mut();
        let mut bytes = vec![0; block.count * DIGEST_BYTES];
        file.seek(SeekFrom::Start(block.position)).map_err(unusable)?;
        file.read_exact(&mut bytes).map_err(unusable)?;
        Ok(bytes.chunks(DIGEST_BYTES).map(Digest::decode).collect())
    }

    /// Returns the first digest of a list.
    pub fn first(&self, list: &DigestList) -> Result<Option<Digest>, OpsError> {
        self.cursor(list, i64::MAX).at(0)
    }

    /// Visits all digests of a list in their order.
    pub fn for_each(&self, list: &DigestList, mut visit: impl FnMut(Digest)) -> Result<(), OpsError> {
        for block in &list.blocks {
            self.read_block(*block)?.into_iter().for_each(&mut visit);
        }
        Ok(())
    }

    /// Returns a reader for the digests of a list whose offsets are before `end`.
    pub(super) fn cursor<'a>(&'a self, list: &'a DigestList, end: i64) -> DigestCursor<'a> {
        DigestCursor { store: self, list, end, first_loaded: 0, loaded: Vec::new() }
    }
}

/// Reader of a list, which keeps one block in memory.
pub(super) struct DigestCursor<'a> {
    store: &'a DigestStore,
    pub list: &'a DigestList,
    end: i64,
    first_loaded: usize,
    loaded: Vec<Digest>,
}

impl DigestCursor<'_> {
    /// Returns the digest at an index, or `None` after the last one.
    pub fn at(&mut self, index: usize) -> Result<Option<Digest>, OpsError> {
        if index >= self.list.count {
            return Ok(None);
        }

        let is_loaded = (self.first_loaded..self.first_loaded + self.loaded.len()).contains(&index);
        if !is_loaded {
            let blocks = &self.list.blocks;
            let block = blocks[blocks.partition_point(|block| block.first + block.count <= index)];
            self.loaded = self.store.read_block(block)?;
            self.first_loaded = block.first;
        }

        let digest = self.loaded[index - self.first_loaded];
        Ok((digest.offset < self.end).then_some(digest))
    }

    /// Returns the first index from `index` on whose digest fails a test, or the index after the last digest.
    pub fn skip_while(&mut self, mut index: usize, test: impl Fn(Digest) -> bool) -> Result<usize, OpsError> {
        while self.at(index)?.is_some_and(&test) {
            index += 1;
        }
        Ok(index)
    }
}
