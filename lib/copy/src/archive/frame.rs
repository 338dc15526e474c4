//! Frames of an archive, and their encoding. The checksum of a header also covers its position, so that missing, repeated
//! and moved frames are detected.

use std::collections::BTreeMap;
use std::io::{self, BufRead, Read, Seek, SeekFrom, Write};

use bytes::{Buf, BufMut, Bytes};
use kr_client::admin::TopicPartition;
use kr_wire::batch::Batch;

use super::stored::{decode_contents, decode_end, encode_deleted_topics, encode_end, encode_gaps};
use crate::batch::{CopyBatch, Piece, Run, can_be_produced, count_of, end_of};
use crate::contents::{Contents, partition_of};
use crate::losses::Gap;
use crate::problems::Affected;
use crate::schemas::StoredSchema;

/// Start of an archive. It is changed by every transfer that treats the file as text.
const MAGIC: &[u8; 8] = b"\x89KRA\r\n\x1a\n";

/// Version of the format, which follows the magic bytes.
const VERSION: u8 = 1;

/// Size of the magic bytes and the version.
pub(super) const START_BYTES: usize = MAGIC.len() + 1;

const HEADER_BYTES: usize = 13;

/// Maximum size of a payload. It is above that of the largest batch that the client reads.
const PAYLOAD_MAX_BYTES: usize = 300 * 1024 * 1024;

/// Content of a frame.
#[derive(Debug)]
pub(crate) enum Frame {
    /// Start of a run. It has at least one topic.
    Run(Contents),
    Schema(StoredSchema),
    Records(Piece),
    /// Offsets that the current run has found deleted.
    Gaps(Vec<Gap>),
    /// Topics that the source has deleted during the current run.
    DeletedTopics(Vec<String>),
    End(EndMark),
}

/// End of a run.
#[derive(Debug, Default)]
pub(crate) struct EndMark {
    pub failures: Vec<RunFailure>,
    /// Descriptions of the differences that a comparison has found in the records. They replace the earlier ones.
    pub differences: BTreeMap<TopicPartition, Vec<String>>,
    /// Gaps that an earlier release has stored here. They are only read.
    pub legacy_gaps: Vec<Gap>,
}

/// Error because of which a run has not copied everything.
#[derive(Clone, Debug)]
pub(crate) struct RunFailure {
    /// Text for the user.
    pub description: String,
    /// Absent if the error may concern everything.
    pub parts: Option<Vec<Affected>>,
}

impl RunFailure {
    /// Returns true if the error may concern a part that passes a test.
    pub fn may_concern(&self, test: impl Fn(&Affected) -> bool) -> bool {
        self.parts.as_ref().is_none_or(|parts| parts.iter().any(test))
    }
}

/// Reason why a frame cannot be read.
#[derive(Debug)]
pub(super) enum FrameError {
    NoArchive,
    Version(u8),
    /// The file ends inside the frame.
    Cut,
    Damaged(String),
    Io(io::Error),
}

/// Returns true if a file with these first bytes is an archive.
pub fn starts_like_archive(bytes: &[u8]) -> bool {
    bytes.starts_with(&MAGIC[..4])
}

fn header_checksum(position: u64, fields: &[u8]) -> u32 {
    crc_fast::crc32_iscsi(&[&position.to_be_bytes(), fields].concat())
}

/// Writer of frames.
pub(crate) struct FrameWriter<W> {
    pub output: W,
    /// Size of the archive so far.
    pub position: u64,
}

impl<W: Write> FrameWriter<W> {
    /// Appends a frame, after the start of the archive if it is the first.
    pub fn write(&mut self, frame: &Frame) -> io::Result<()> {
        if self.position == 0 {
            self.output.write_all(&[&MAGIC[..], &[VERSION]].concat())?;
            self.position = START_BYTES as u64;
        }
        let (kind, payload) = match frame {
            Frame::Run(contents) => (b'C', serde_json::to_vec(contents)?),
            Frame::Schema(schema) => (b'S', serde_json::to_vec(schema)?),
            Frame::Records(piece) => (b'R', encode_records(piece)),
            Frame::Gaps(gaps) => (b'C', encode_gaps(gaps)?),
            Frame::DeletedTopics(names) => (b'C', encode_deleted_topics(names)?),
            Frame::End(end) => (b'E', encode_end(end)?),
        };
        if payload.len() > PAYLOAD_MAX_BYTES {
            return Err(io::Error::other("a frame is too large"));
        }
        let mut header = vec![kind];
        header.put_u32(u32::try_from(payload.len()).map_err(io::Error::other)?);
        header.put_u32(crc_fast::crc32_iscsi(&payload));
        header.put_u32(header_checksum(self.position, &header));
        self.output.write_all(&header)?;
        self.output.write_all(&payload)?;
        self.position += (HEADER_BYTES + payload.len()) as u64;
        Ok(())
    }
}

fn encode_records(Piece { partition, batches, next }: &Piece) -> Vec<u8> {
    let mut payload =
        Vec::with_capacity(batches.iter().map(|batch| batch.bytes.len() + 16).sum::<usize>() + 300);
    // Names of topics have at most 249 characters, and a batch has less than 2 GiB.
    payload.put_u16(partition.topic.len() as u16);
    payload.put_slice(partition.topic.as_bytes());
    payload.put_i32(partition.partition.0);
    payload.put_i64(*next);
    for CopyBatch { bytes, runs } in batches {
        payload.put_u32(runs.len() as u32);
        for Run(first, count) in runs {
            payload.put_i64(*first);
            payload.put_u32(*count);
        }
        payload.put_slice(bytes);
    }
    payload
}

fn decode_records(mut payload: Bytes) -> Option<Piece> {
    let length = usize::from(payload.try_get_u16().ok()?);
    let topic = String::from_utf8(payload.get(..length)?.to_vec()).ok()?;
    payload.advance(length);
    let partition = partition_of(&topic, payload.try_get_i32().ok()?);
    let next = payload.try_get_i64().ok()?;

    let mut batches = Vec::new();
    let mut end = 0;
    while !payload.is_empty() {
        let mut runs = Vec::new();
        for _ in 0..payload.try_get_u32().ok()? {
            let run = Run(payload.try_get_i64().ok()?, payload.try_get_u32().ok()?);
            let is_valid = run.0 >= end && run.1 > 0 && run.end() <= next;
            if !is_valid {
                return None;
            }
            runs.push(run);
            end = end_of(&runs);
        }

        let has_runs = |batch: &Batch<'_>| usize::try_from(batch.header.count) == Ok(count_of(&runs));
        let size = Batch::parse(&payload).ok().filter(can_be_produced).filter(has_runs)?.header.size;
        batches.push(CopyBatch { bytes: payload.split_to(size), runs });
    }
    Some(Piece { partition, batches, next })
}

/// Reader of frames.
pub(super) struct FrameReader<R> {
    input: R,
    /// Position after the last frame that was returned.
    pub position: u64,
}

impl<R: BufRead + Seek> FrameReader<R> {
    pub fn new(input: R) -> Self {
        Self { input, position: 0 }
    }

    /// Reads up to `count` bytes. Memory is reserved only for a count that is usual.
    fn take(&mut self, count: usize) -> Result<Vec<u8>, FrameError> {
        let mut bytes = Vec::with_capacity(count.min(8 << 20));
        (&mut self.input).take(count as u64).read_to_end(&mut bytes).map_err(FrameError::Io)?;
        Ok(bytes)
    }

    fn read_start(&mut self) -> Result<(), FrameError> {
        let start = self.take(START_BYTES)?;
        match start.strip_prefix(MAGIC) {
            Some([VERSION]) => self.position = START_BYTES as u64,
            Some([other]) => return Err(FrameError::Version(*other)),
            _ if MAGIC.starts_with(&start) => return Err(FrameError::Cut),
            _ if starts_like_archive(&start) => {
                return Err(FrameError::Damaged(
                    "its line ends were converted, as in a text file".to_owned(),
                ));
            }
            _ => return Err(FrameError::NoArchive),
        }
        Ok(())
    }

    /// Continues at a position.
    pub fn seek(&mut self, position: u64) -> io::Result<()> {
        self.position = self.input.seek(SeekFrom::Start(position))?;
        Ok(())
    }

    /// Continues at the first valid header after a position, or else at the end of the file.
    pub fn skip_damage(&mut self, mut position: u64) -> io::Result<()> {
        position += 1;
        self.seek(position)?;

        let mut header = [0; HEADER_BYTES];
        for byte in (&mut self.input).bytes() {
            header.copy_within(1.., 0);
            header[HEADER_BYTES - 1] = byte?;
            position += 1;

            let start = position.saturating_sub(HEADER_BYTES as u64);
            let (fields, checksum) = header.split_at(HEADER_BYTES - 4);
            if b"CSRE".contains(&fields[0]) && header_checksum(start, fields).to_be_bytes() == checksum {
                position = start;
                break;
            }
        }
        self.seek(position)
    }

    /// Returns true if only zeros follow a position, as a file system may leave them after a crash.
    pub fn has_only_zeros_from(&mut self, position: u64) -> bool {
        self.seek(position).is_ok() && (&mut self.input).bytes().all(|byte| matches!(byte, Ok(0)))
    }

    /// Returns the next frame, or `None` at the end of the file.
    pub fn next(&mut self) -> Result<Option<Frame>, FrameError> {
        if self.position == 0 {
            self.read_start()?;
        }
        let header = match self.take(HEADER_BYTES)? {
            header if header.is_empty() => return Ok(None),
            header if header.len() < HEADER_BYTES => return Err(FrameError::Cut),
            header => header,
        };

        let mut fields = &header[..];
        let kind = fields.get_u8();
        let length = fields.get_u32() as usize;
        let payload_checksum = fields.get_u32();
        let damaged = |reason: &str| FrameError::Damaged(reason.to_owned());
        // The last four bytes of the header are the checksum of the bytes before them.
        if fields.get_u32() != header_checksum(self.position, &header[..HEADER_BYTES - 4]) {
            return Err(damaged("the checksum of a header does not match"));
        }
        if length > PAYLOAD_MAX_BYTES {
            return Err(damaged("a frame is too large"));
        }

        let payload = self.take(length)?;
        if payload.len() < length {
            return Err(FrameError::Cut);
        }
        if crc_fast::crc32_iscsi(&payload) != payload_checksum {
            return Err(damaged("the checksum of a frame does not match"));
        }

        let invalid = |error: serde_json::Error| FrameError::Damaged(error.to_string());
        let frame = match kind {
            b'C' => decode_contents(&payload).map_err(invalid)?,
            b'S' => Frame::Schema(serde_json::from_slice(&payload).map_err(invalid)?),
            b'R' => {
                Frame::Records(decode_records(payload.into()).ok_or_else(|| damaged("a batch is invalid"))?)
            }
            b'E' => Frame::End(decode_end(&payload).map_err(invalid)?),
            _ => return Err(damaged("a frame has an unknown type")),
        };
        self.position += (HEADER_BYTES + length) as u64;
        Ok(Some(frame))
    }
}
