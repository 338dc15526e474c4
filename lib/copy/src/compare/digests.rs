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

const DIGEST_BYTES: usize = 33;

/// Size up to which the digests stay in memory.
const MEMORY_BYTES: usize = 8 * 1024 * 1024;

/// Maximum number of digests that are read at once.
const BLOCK_DIGESTS: usize = 2048;

/// Summary of a record.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Digest {
    pub offset: i64,
    pub timestamp: i64,
    /// Hash of key, value and headers.
    pub content: u64,
    pub key: Option<u64>,
    pub is_tombstone: bool,
    /// True if this copy has written the record.
    pub is_own: bool,
}

impl Digest {
    pub fn of(record: &RecordRef<'_>, is_own: bool) -> Self {
        let key = record.key.map(XxHash3_64::oneshot);
        let headers = record.headers.clone().flat_map(|(name, value)| [Some(name), value]);
        let content = [record.value].into_iter().chain(headers).fold(key.unwrap_or(0), |hash, field| {
            let both = u128::from(hash) << 64 | u128::from(field.map_or(0, XxHash3_64::oneshot));
            XxHash3_64::oneshot(&both.to_be_bytes())
        });
        let (offset, timestamp) = (record.offset.0, record.timestamp_ms.unwrap_or(-1));
        Self { offset, timestamp, content, key, is_tombstone: record.value.is_none(), is_own }
    }

    fn encode(&self, bytes: &mut Vec<u8>) {
        bytes.put_i64(self.offset);
        bytes.put_i64(self.timestamp);
        bytes.put_u64(self.content);
        bytes.put_u64(self.key.unwrap_or(0));
        bytes.put_u8(
            u8::from(self.key.is_some()) | u8::from(self.is_tombstone) << 1 | u8::from(self.is_own) << 2,
        );
    }

    fn decode(mut bytes: &[u8]) -> Self {
        let (offset, timestamp, content) = (bytes.get_i64(), bytes.get_i64(), bytes.get_u64());
        let (key, flags) = (bytes.get_u64(), bytes.get_u8());
        let key = (flags & 1 != 0).then_some(key);
        Self { offset, timestamp, content, key, is_tombstone: flags & 2 != 0, is_own: flags & 4 != 0 }
    }
}

/// Digests of one partition, in order.
#[derive(Debug, Default)]
pub(crate) struct DigestList {
    /// Index of the first digest of each block, and its position in the store.
    blocks: Vec<(usize, u64)>,
    pub count: usize,
    /// Offset before which records are deleted or were not read.
    pub start: i64,
    pub last: Option<Digest>,
    /// Highest timestamp of the records that this copy has written, if there are any.
    pub newest_own: Option<i64>,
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
        let file = self.0.get_mut();
        for block in digests.chunks(BLOCK_DIGESTS) {
            let mut bytes = Vec::with_capacity(block.len() * DIGEST_BYTES);
            block.iter().for_each(|digest| digest.encode(&mut bytes));
            list.blocks.push((list.count, file.seek(SeekFrom::End(0)).map_err(unusable)?));
            file.write_all(&bytes).map_err(unusable)?;
            (list.count, list.last) = (list.count + block.len(), block.last().copied());
            let own = block.iter().filter(|digest| digest.is_own);
            list.newest_own = list.newest_own.max(own.map(|digest| digest.timestamp).max());
        }
        Ok(())
    }

    /// Returns a reader for the digests of a list whose offsets are before `end`.
    pub(super) fn cursor<'a>(&'a self, list: &'a DigestList, end: i64) -> DigestCursor<'a> {
        DigestCursor { store: self, list, end, first: 0, block: Vec::new() }
    }
}

/// Reader of a list, which keeps one block in memory.
pub(super) struct DigestCursor<'a> {
    store: &'a DigestStore,
    pub list: &'a DigestList,
    end: i64,
    first: usize,
    block: Vec<Digest>,
}

impl DigestCursor<'_> {
    /// Returns the digest at an index, or `None` after the last one.
    pub fn at(&mut self, index: usize) -> Result<Option<Digest>, OpsError> {
        if index >= self.list.count {
            return Ok(None);
        }
        if index < self.first || index >= self.first + self.block.len() {
            let next = self.list.blocks.partition_point(|(first, _)| *first <= index);
            let (first, position) = self.list.blocks[next - 1];
            let count = self.list.blocks.get(next).map_or(self.list.count, |block| block.0) - first;
            let (mut file, mut bytes) = (self.store.0.borrow_mut(), vec![0; count * DIGEST_BYTES]);
            file.seek(SeekFrom::Start(position))
                .and_then(|_| file.read_exact(&mut bytes))
                .map_err(unusable)?;
            (self.first, self.block) = (first, bytes.chunks(DIGEST_BYTES).map(Digest::decode).collect());
        }
        Ok(Some(self.block[index - self.first]).filter(|digest| digest.offset < self.end))
    }
}
