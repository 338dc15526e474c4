//! Unions in readable JSON. A value is plain if only one branch prints its kind of JSON, and otherwise wrapped as
//! `{"LABEL": VALUE}`. Plain input goes to the branch that prints it, so that values survive both conversions.

use std::collections::BTreeSet;

use super::types::{Binary, Branch, DURATION_PARTS, Fixed, Type, Types, Wrapping};
use crate::json_input::JsonKind;
use crate::json_output;

/// Returns the kind of JSON of the usual values of a type, and of its unusual ones.
fn kinds(branch: &Type) -> (JsonKind, Option<JsonKind>) {
    match branch {
        Type::Null | Type::Union(_) => (JsonKind::Null, None),
        Type::Boolean => (JsonKind::Boolean, None),
        Type::Int(None) | Type::Long(None) => (JsonKind::Number, None),
        Type::Int(Some(_)) | Type::Long(Some(_)) => (JsonKind::String, Some(JsonKind::Number)),
        Type::Float | Type::Double => (JsonKind::Number, Some(JsonKind::String)),
        Type::Bytes(logical) | Type::Fixed(Fixed { logical, .. }) => match logical {
            Binary::Plain | Binary::Uuid => (JsonKind::String, None),
            Binary::Decimal { .. } | Binary::BigDecimal => (JsonKind::Number, None),
            Binary::Duration => (JsonKind::Object, None),
        },
        Type::String { .. } | Type::Enum(_) => (JsonKind::String, None),
        Type::Array(_) => (JsonKind::Array, None),
        Type::Record(record) if record.is_decimal => (JsonKind::Number, None),
        Type::Map(_) | Type::Record(_) => (JsonKind::Object, None),
    }
}

/// Sets the key and the wrapping of the branches of all unions.
pub(super) fn label_branches(types: &mut Types) {
    for index in 0..types.all.len() {
        let Type::Union(branches) = &types.all[index] else { continue };
        let members: Vec<&Type> = branches.iter().map(|branch| &types[branch.type_id]).collect();
        let labelled = branches.iter().zip(wrappings(&members)).map(|(branch, wrapping)| Branch {
            type_id: branch.type_id,
            key: json_output::key(types[branch.type_id].label()),
            wrapping,
        });
        types.all[index] = Type::Union(labelled.collect());
    }
}

fn wrappings(members: &[&Type]) -> Vec<Wrapping> {
    let mut counts = [0; JsonKind::COUNT];
    members.iter().for_each(|member| counts[kinds(member).0 as usize] += 1);
    let is_optional = members.len() - counts[JsonKind::Null as usize] <= 1;
    let wrapping = |member: &&Type| match kinds(member) {
        (usual, _) if counts[usual as usize] > 1 => Wrapping::Always,
        (_, Some(_)) if !is_optional => Wrapping::IfUnusual,
        _ => Wrapping::Never,
    };
    let mut wrappings: Vec<Wrapping> = members.iter().map(wrapping).collect();
    // A plain object must not look like the wrapper of another branch.
    let wrapped = members.iter().zip(&wrappings).filter(|(_, wrapping)| **wrapping != Wrapping::Never);
    let labels: BTreeSet<&str> = wrapped.map(|(member, _)| member.label()).collect();
    for (member, wrapping) in members.iter().zip(&mut wrappings) {
        let is_confusable = match member {
            Type::Map(_) => !labels.is_empty(),
            Type::Record(record) => record.fields.iter().any(|field| labels.contains(field.name.as_str())),
            Type::Fixed(Fixed { logical: Binary::Duration, .. }) => {
                DURATION_PARTS.iter().any(|part| labels.contains(part))
            }
            _ => false,
        };
        if is_confusable {
            *wrapping = Wrapping::Always;
        }
    }
    wrappings
}

/// Returns the rank of a branch for a plain value of this kind, or `None` if it cannot take the value. Lower ranks are
/// tried first: types that accept few values, and numbers that lose no digits.
pub(super) fn rank(branch: &Type, kind: JsonKind) -> Option<u8> {
    let (usual, unusual) = kinds(branch);
    if usual != kind {
        let is_other_spelling = match branch {
            Type::Bytes(_) | Type::Fixed(_) | Type::Int(_) | Type::Long(_) if kind == JsonKind::String => {
                true
            }
            Type::Record(record) => record.is_decimal && matches!(kind, JsonKind::String | JsonKind::Object),
            _ => unusual == Some(kind),
        };
        return is_other_spelling.then_some(u8::MAX);
    }
    Some(match branch {
        Type::Bytes(Binary::Plain) | Type::Fixed(Fixed { logical: Binary::Plain, .. }) | Type::Float => 3,
        Type::String { .. } | Type::Double | Type::Map(_) => 2,
        Type::Bytes(_) | Type::Fixed(_) => 1,
        Type::Record(record) if record.is_decimal => 1,
        _ => 0,
    })
}
