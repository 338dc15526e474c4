//! Puts an edited message together from its [`Versions`]. Fields keep their places, and new ones come last.

use std::collections::{BTreeMap, BTreeSet};

use super::layout::{FieldLayout, Layouts, MessageLayout, Shape, ValueType};
use super::wire::{self, WireValue};
use crate::edit::Versions;

/// Part of a message that is kept or replaced together: a field, one of its messages, or an entry of its map.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
struct PartId<'a> {
    number: u32,
    /// Position in a list of messages, or the key of a map if that is a number.
    index: u64,
    /// Key of a map if that is a text.
    key: &'a [u8],
}

/// All appearances of a part.
#[derive(Default, PartialEq)]
struct Part {
    /// Bytes with the tags.
    whole: Vec<u8>,
    /// Bytes without the tags and lengths.
    content: Vec<u8>,
}

/// Message, divided into its parts.
#[derive(Default)]
struct Parts<'a> {
    in_order: Vec<(PartId<'a>, &'a [u8])>,
    by_id: BTreeMap<PartId<'a>, Part>,
}

/// Returns the edited message, or `None` if a version is invalid.
pub(super) fn merge(layouts: &Layouts, message: &MessageLayout, data: Versions<&[u8]>) -> Option<Vec<u8>> {
    if let Some(whole) = data.whole() {
        return Some(whole.to_vec());
    }

    let Versions { stored, before, after } = data.try_map(|data| split(message, data))?;
    let is_changed = |id| before.by_id.get(id) != after.by_id.get(id);
    let added = after.in_order.iter().filter(|(id, _)| !stored.by_id.contains_key(id) && is_changed(id));

    let mut merged = Vec::new();
    let mut replaced = BTreeSet::new();
    let mut kept = BTreeSet::new();
    for (id, bytes) in stored.in_order.iter().chain(added) {
        if replaced.contains(id) {
            continue;
        }
        if kept.contains(id) || !is_changed(id) {
            kept.insert(id);
            merged.extend(*bytes);
            continue;
        }

        replaced.insert(id);
        let contents = Versions { stored: &stored, before: &before, after: &after }
            .try_map(|parts| Some(&parts.by_id.get(id)?.content[..]));
        match (field(message, id.number).map(|field| field.value_type), contents) {
            (Some(ValueType::Message(inner)), Some(contents)) => {
                wire::write_sized(
                    id.number,
                    &merge(layouts, &layouts.messages[inner], contents)?,
                    &mut merged,
                );
            }
            _ => merged.extend(after.by_id.get(id).into_iter().flat_map(|part| &part.whole)),
        }
    }
    Some(merged)
}

fn field(message: &MessageLayout, number: u32) -> Option<&FieldLayout> {
    message.fields.get(message.fields.binary_search_by_key(&number, |field| field.number).ok()?)
}

fn read_field<'a>(rest: &mut &'a [u8]) -> Option<(u32, WireValue<'a>)> {
    let (number, wire_type) = wire::read_tag(rest).ok()?;
    Some((number, wire::read_value(rest, number, wire_type).ok()?))
}

fn split<'a>(message: &MessageLayout, mut rest: &'a [u8]) -> Option<Parts<'a>> {
    let mut parts = Parts::default();
    let mut counts = BTreeMap::<u32, u64>::new();
    while !rest.is_empty() {
        let start = rest;
        let (number, value) = read_field(&mut rest)?;
        let whole = &start[..start.len() - rest.len()];

        let mut id = PartId { number, ..PartId::default() };
        match field(message, number).map(|field| (field.shape, field.value_type)) {
            Some((Shape::Map(_), _)) => WireValue { bits: id.index, bytes: id.key } = key_of(value.bytes),
            Some((Shape::List { .. }, ValueType::Message(_))) => {
                id.index = *counts.entry(number).and_modify(|count| *count += 1).or_default();
            }
            _ => {}
        }

        parts.in_order.push((id, whole));
        let part = parts.by_id.entry(id).or_default();
        part.whole.extend(whole);
        part.content.extend(value.bytes);
    }
    Some(parts)
}

/// Returns the key of an entry of a map, which is its field 1.
fn key_of(mut entry: &[u8]) -> WireValue<'_> {
    let keys = std::iter::from_fn(|| read_field(&mut entry)).filter(|(number, _)| *number == 1);
    keys.last().map(|(_, key)| key).unwrap_or_default()
}
