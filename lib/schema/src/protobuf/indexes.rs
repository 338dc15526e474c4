//! Message indexes: the path to a message in its file, which follows the schema id.
//!
//! The path has the position among the top-level messages, then among the nested ones. It is written as its length
//! and its positions, all as zigzag varints. The path `[0]` is shortened to the length 0.
//!
//! Apicurio's serializer writes the name of the message instead of the path, or after it.

use prost_reflect::{DynamicMessage, FileDescriptor, MessageDescriptor};

use super::wire::{self, WireType};
use crate::error::DataError;
use crate::limits::MAX_DEPTH;
use crate::varint;

/// Lowest first byte of a field. A lower byte can only be the length of a path.
const LOWEST_TAG: u8 = 8;

/// Returns the message that the start of `bytes` names, and the bytes after the indexes. `data` is the message if the
/// indexes are in a header.
pub(super) fn read<'a>(
    file: &FileDescriptor,
    bytes: &'a [u8],
    data: Option<&[u8]>,
) -> Result<(MessageDescriptor, &'a [u8]), DataError> {
    let name = read_name(bytes);
    if let Some((message, rest)) = name.and_then(|(name, rest)| Some((find(file, name)?, rest))) {
        return Ok((message, rest));
    }
    match (read_indexes(file, bytes, data), name) {
        (Ok((message, rest)), _) if rest.len() < bytes.len() => {
            let rest = skip_name(rest, &message);
            Ok((message, rest))
        }
        (_, Some((name, _))) => Err(DataError::new(format!(
            "the data starts with the name {name:?} as Apicurio writes it, but the schema has no such message"
        ))),
        (other, None) => other,
    }
}

/// Reads Apicurio's prefix, which is the length of a message whose only field is a name. Returns the bytes after it too.
fn read_name(mut bytes: &[u8]) -> Option<(&str, &[u8])> {
    // Few records have it, so the common case must not create an error.
    bytes.get(1..3).filter(|start| start.contains(&b'\n') && bytes[0] > 2)?;
    let mut inner = wire::read_value(&mut bytes, 0, WireType::Sized).ok()?.bytes.strip_prefix(b"\n")?;
    let name = str::from_utf8(wire::read_value(&mut inner, 1, WireType::Sized).ok()?.bytes).ok()?;
    let is_name = name.starts_with(|c: char| c.is_ascii_alphabetic() || c == '_')
        && name.chars().all(|c| c.is_ascii_alphanumeric() || matches!(c, '_' | '.'));
    (is_name && inner.is_empty()).then_some((name, bytes))
}

fn skip_name<'a>(bytes: &'a [u8], message: &MessageDescriptor) -> &'a [u8] {
    let name = read_name(bytes).filter(|(name, _)| [message.name(), message.full_name()].contains(name));
    name.map_or(bytes, |(_, rest)| rest)
}

/// Returns the message with a full name, or the outermost one of the file with this short name.
fn find(file: &FileDescriptor, name: &str) -> Option<MessageDescriptor> {
    let has_name = |message: &MessageDescriptor| message.name() == name;
    let nested =
        || file.parent_pool().all_messages().find(|found| has_name(found) && found.parent_file() == *file);
    file.messages().find(has_name).or_else(|| file.parent_pool().get_message_by_name(name)).or_else(nested)
}

/// Returns the message that the indexes at the start of `bytes` name, and the bytes after them. `data` is the encoded
/// message if it does not follow the indexes. It decides between two readings of a path.
fn read_indexes<'a>(
    file: &FileDescriptor,
    bytes: &'a [u8],
    data: Option<&[u8]>,
) -> Result<(MessageDescriptor, &'a [u8]), DataError> {
    // The length 0 is short for the path `[0]`.
    if let ([0, rest @ ..], Some(first)) = (bytes, file.messages().next()) {
        return Ok((first, rest));
    }

    let mut rest = bytes;
    if let Some(path) = read_path(&mut rest)
        && let Some(message) = message_at(file, &path, data.unwrap_or(rest))
    {
        return Ok((message, rest));
    }

    // The serializer of KafkaJS writes no indexes.
    let starts_with_data = bytes.first().is_none_or(|&byte| byte >= LOWEST_TAG);
    let first = if starts_with_data { file.messages().next() } else { None };
    first
        .map(|message| (message, bytes))
        .ok_or_else(|| DataError::new("the message indexes name no message of the schema"))
}

/// Returns the message at a path, whose positions may or may not count the entry types of maps. Confluent's JavaScript
/// serializer registers these types, but unlike Python's does not count them. If the two readings differ, the one that
/// counts them is used, unless `data` fits only the other.
fn message_at(file: &FileDescriptor, path: &[usize], data: &[u8]) -> Option<MessageDescriptor> {
    let fits = |message: &MessageDescriptor| {
        DynamicMessage::decode(message.clone(), data)
            .is_ok_and(|value| value.unknown_fields().next().is_none())
    };
    let with_entries = follow(file, path, |_| true);
    let without_entries = follow(file, path, |nested| !nested.is_map_entry());

    if let (Some(with), Some(without)) = (&with_entries, &without_entries)
        && with != without
        && !fits(with)
        && fits(without)
    {
        return without_entries;
    }
    with_entries.or(without_entries)
}

/// Returns the bytes after the indexes or the name, which may count in another file than that of `message`. Paths of four
/// or more positions look like a field.
pub(super) fn skip<'a>(bytes: &'a [u8], message: &MessageDescriptor) -> &'a [u8] {
    match (read_name(bytes), bytes.split_first()) {
        (Some((_, rest)), _) => rest,
        (None, Some((&length, mut rest))) if length < LOWEST_TAG => {
            let is_complete = (0..length / 2).all(|_| wire::read_varint(&mut rest).is_ok());
            if is_complete { skip_name(rest, message) } else { bytes }
        }
        _ => bytes,
    }
}

fn read_path(bytes: &mut &[u8]) -> Option<Vec<usize>> {
    let mut next = || {
        let zigzag = wire::read_varint(bytes).ok().filter(|value| value.is_multiple_of(2))?;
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
        let name = message.full_name();
        let other = message.parent_file();
        return Err(DataError::new(format!(
            "message {name} belongs to the import {:?}; use that schema",
            other.name()
        )));
    }

    // A descriptor's path alternates between the number of a list and the position in that list.
    let positions = message.path().iter().skip(1).step_by(2).map(|index| u64::from(index.unsigned_abs()));
    if positions.clone().eq([0]) {
        out.push(0);
        return Ok(());
    }
    for number in std::iter::once(positions.len() as u64).chain(positions) {
        varint::write(number * 2, out);
    }
    Ok(())
}
