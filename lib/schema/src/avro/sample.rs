//! Sample data that shows all fields: zeros, one item in each array, and no null where a union has another type.

use uuid::Uuid;

use super::encode::{write_bytes, write_count};
use super::types::{Binary, Type, TypeId, Types};
use crate::sample::SampleWalk;

/// Size of the largest `fixed` that gets a sample.
const FIXED_BYTES_MAX: usize = 4_096;

/// Returns the data of a type, or `None` if the walk does not allow it.
pub(super) fn sample(types: &Types, id: TypeId, walk: &mut SampleWalk) -> Option<Vec<u8>> {
    walk.enter(id.0, |walk| {
        let mut data = Vec::new();
        match &types[id] {
            Type::Null => {}
            Type::Float => data.extend(0_f32.to_le_bytes()),
            Type::Double => data.extend(0_f64.to_le_bytes()),
            Type::Fixed(fixed) if fixed.size > FIXED_BYTES_MAX => return None,
            Type::Fixed(fixed) => data.resize(fixed.size, 0),
            Type::String { is_uuid: true } => write_bytes(Uuid::nil().to_string().as_bytes(), &mut data),
            Type::Bytes(Binary::Decimal { .. }) => write_bytes(&[0], &mut data),
            // The length of the digits, one byte of them, and the scale.
            Type::Bytes(Binary::BigDecimal) => write_bytes(&[2, 0, 0], &mut data),
            Type::Array(items) => {
                if let Some(item) = sample(types, *items, walk) {
                    write_count(1, &mut data);
                    data.extend(item);
                }
                write_count(0, &mut data);
            }
            Type::Record(record) => {
                for field in &record.fields {
                    data.extend(sample(types, field.type_id, walk)?);
                }
            }
            Type::Union(branches) => {
                let mut members: Vec<_> = branches.iter().map(|branch| branch.type_id).enumerate().collect();
                members.sort_by_key(|(_, member)| matches!(types[*member], Type::Null));
                let (position, value) = members
                    .into_iter()
                    .find_map(|(position, member)| Some((position, sample(types, member, walk)?)))?;
                write_count(position, &mut data);
                data.extend(value);
            }
            _ => data.push(0),
        }
        Some(data)
    })
}
