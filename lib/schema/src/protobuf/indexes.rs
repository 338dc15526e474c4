//! Message indexes: the path to a message in its file, which follows the schema id.
//!
//! The path has the position among the top-level messages, then among the nested ones. It is written as its length
//! and its positions, all as zigzag varints. The path `[0]` is shortened to the length 0.

use prost::encoding::{decode_varint, encode_varint};
use prost_reflect::{DynamicMessage, FileDescriptor, MessageDescriptor};

use crate::error::DataError;
use crate::limits::MAX_DEPTH;

/// Lowest first byte of a field. A lower byte can only be the length of a path.
const LOWEST_TAG: u8 = 8;

/// Returns the message that the start of `bytes` names, and the bytes after the indexes. `data` is the message if the
/// indexes are in a header.
pub(super) fn read<'a>(
    file: &FileDescriptor,
    bytes: &'a [u8],
    data: Option<&[u8]>,
) -> Result<(MessageDescriptor, &'a [u8]), DataError> {
    let mut rest = bytes;
    if let Some(path) = read_path(&mut rest) {
        // Confluent's JavaScript serializer registers the entries of maps, but unlike Python's does not count them.
        let fits = |message: &MessageDescriptor| {
            DynamicMessage::decode(message.clone(), data.unwrap_or(rest))
                .is_ok_and(|value| value.unknown_fields().next().is_none())
        };
        match (follow(file, &path, |_| true), follow(file, &path, |nested| !nested.is_map_entry())) {
            (Some(all), Some(declared)) if all != declared && !fits(&all) && fits(&declared) => {
                return Ok((declared, rest));
            }
            (Some(message), _) | (None, Some(message)) => return Ok((message, rest)),
            (None, None) => {}
        }
    }
    // The serializer of KafkaJS writes no indexes.
    let first = file.messages().next().filter(|_| bytes.first().is_none_or(|&byte| byte >= LOWEST_TAG));
    first
        .map(|message| (message, bytes))
        .ok_or_else(|| DataError::new("the message indexes name no message of the schema"))
}

/// Returns the bytes after the indexes, without knowing the file. Paths of four or more positions look like a field.
pub(super) fn skip(bytes: &[u8]) -> &[u8] {
    match bytes.split_first() {
        Some((&length, mut rest)) if length < LOWEST_TAG => {
            let is_complete = (0..length / 2).all(|_| decode_varint(&mut rest).is_ok());
            if is_complete { rest } else { bytes }
        }
        _ => bytes,
    }
}

fn read_path(bytes: &mut &[u8]) -> Option<Vec<usize>> {
    let mut next = || {
        let zigzag = decode_varint(bytes).ok().filter(|value| value.is_multiple_of(2))?;
        usize::try_from(zigzag / 2).ok()
    };
    match next()? {
        0 => Some(vec![0]),
        length @ ..=MAX_DEPTH => (0..length).map(|_| next()).collect(),
        _ => None,
    }
}

/// Returns the message at the end of a path whose positions count only some of the nested messages.
fn follow(
    file: &FileDescriptor,
    path: &[usize],
    is_counted: fn(&MessageDescriptor) -> bool,
) -> Option<MessageDescriptor> {
    let (first, nested) = path.split_first()?;
    let step = |message: MessageDescriptor, position: &usize| {
        message.child_messages().filter(is_counted).nth(*position)
    };
    nested.iter().try_fold(file.messages().nth(*first)?, step).filter(|message| !message.is_map_entry())
}

/// Appends the indexes of `message`.
pub(super) fn write(
    file: &FileDescriptor,
    message: &MessageDescriptor,
    out: &mut Vec<u8>,
) -> Result<(), DataError> {
    if message.parent_file() != *file {
        let (name, other) = (message.full_name(), message.parent_file());
        return Err(DataError::new(format!(
            "message {name} belongs to the import {:?}; use that schema",
            other.name()
        )));
    }
    // A descriptor's path alternates between the number of a list and the position in that list.
    let positions: Vec<u64> =
        message.path().iter().skip(1).step_by(2).map(|index| index.unsigned_abs().into()).collect();
    if positions == [0] {
        out.push(0);
        return Ok(());
    }
    for number in std::iter::once(positions.len() as u64).chain(positions) {
        encode_varint(number * 2, out);
    }
    Ok(())
}
