//! Puts edited data together from its [`Versions`].

use super::decode::{read_bytes, read_long, read_value};
use super::encode::{write_bytes, write_count};
use super::types::{Type, TypeId, Types};
use crate::edit::Versions;

/// Appends the edited value of a type. Returns `None` if a version is invalid.
pub(super) fn merge(types: &Types, id: TypeId, mut data: Versions<&[u8]>, out: &mut Vec<u8>) -> Option<()> {
    if let Some(whole) = data.whole() {
        out.extend(whole);
        return Some(());
    }

    match &types[id] {
        Type::Record(record) => {
            for field in &record.fields {
                let value =
                    data.try_map(|mut rest| Some((read_value(types, field.type_id, &mut rest)?, rest)))?;
                merge(types, field.type_id, value.try_map(|(value, _)| Some(value))?, out)?;
                data = value.try_map(|(_, rest)| Some(rest))?;
            }
        }
        Type::Union(branches) => {
            let positions = data.try_map(|mut rest| usize::try_from(read_long(&mut rest).ok()?).ok())?;
            if positions.stored == positions.after && positions.before == positions.after {
                write_count(positions.after, out);
                let values = data.try_map(|mut rest| read_long(&mut rest).ok().map(|_| rest))?;
                return merge(types, branches.get(positions.after)?.type_id, values, out);
            }
            out.extend(data.after);
        }
        Type::Array(item_type) | Type::Map(item_type) => {
            let has_keys = matches!(types[id], Type::Map(_));
            let items = data.try_map(|data| read_items(types, *item_type, has_keys, data))?;
            merge_items(types, *item_type, &items, out)?;
        }
        _ => out.extend(data.after),
    }
    Some(())
}

/// Item of an array, or entry of a map.
struct Item<'a> {
    key: Option<&'a [u8]>,
    value: &'a [u8],
}

fn read_items<'a>(types: &Types, id: TypeId, has_keys: bool, mut rest: &'a [u8]) -> Option<Vec<Item<'a>>> {
    let mut items = Vec::new();
    loop {
        let count = read_long(&mut rest).ok()?;
        if count == 0 {
            return Some(items);
        }
        if count < 0 {
            // The size of the block.
            read_long(&mut rest).ok()?;
        }
        for _ in 0..count.unsigned_abs() {
            let key = if has_keys { Some(read_bytes(&mut rest).ok()?) } else { None };
            items.push(Item { key, value: read_value(types, id, &mut rest)? });
        }
    }
}

/// Writes the items as one block. Each is compared with the one that had its position.
fn merge_items(types: &Types, id: TypeId, items: &Versions<Vec<Item<'_>>>, out: &mut Vec<u8>) -> Option<()> {
    if !items.after.is_empty() {
        write_count(items.after.len(), out);
    }
    for (index, after) in items.after.iter().enumerate() {
        if let Some(key) = after.key {
            write_bytes(key, out);
        }
        match items.stored.get(index).zip(items.before.get(index)) {
            Some((stored, before)) => merge(
                types,
                id,
                Versions { stored: stored.value, before: before.value, after: after.value },
                out,
            )?,
            None => out.extend(after.value),
        }
    }
    write_count(0, out);
    Some(())
}
