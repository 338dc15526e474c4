//! Reads the contents of any message for traces: all its fields as a tree, or only its error codes.

use super::fields::View;
use crate::display_value::DisplayValue;
use crate::error_code::ErrorCode;
use crate::ids::uuid_text;

/// Returns a value with the fields that a version has. Tagged fields with their default are left out, as in the encoding.
pub(crate) fn tree(value: View<'_>, version: i16) -> DisplayValue {
    match value {
        View::Text(None) | View::Bytes(None) | View::List(None) | View::NullableStruct(None) => {
            DisplayValue::Null
        }
        View::Bool(value) => DisplayValue::Bool(value),
        View::I8(_) | View::I16(_) | View::U16(_) | View::I32(_) | View::I64(_) => {
            value.number().map_or(DisplayValue::Null, DisplayValue::Integer)
        }
        View::F64(value) => DisplayValue::Float(value),
        View::Uuid(id) => DisplayValue::Text(uuid_text(*id)),
        View::Text(Some(text)) => DisplayValue::Text(text.as_str().to_owned()),
        View::Bytes(Some(bytes)) => DisplayValue::Bytes(bytes.clone()),
        View::List(Some(list)) => {
            DisplayValue::List((0..list.count()).map(|index| tree(list.element(index), version)).collect())
        }
        View::Struct(value) | View::NullableStruct(Some(value)) => {
            let mut shown = Vec::new();
            value.show(&mut |rows, fields| {
                for (row, field) in rows.iter().zip(fields) {
                    if row.is_in(version) && (row.tag.is_none() || field.view().number() != row.initial) {
                        shown.push((row.name, tree(field.view(), version)));
                    }
                }
            });
            DisplayValue::Struct(shown)
        }
    }
}

/// Passes the error codes of all structs in a value to `found`, except those for success.
pub(crate) fn errors(value: View<'_>, version: i16, found: &mut dyn FnMut(ErrorCode)) {
    match value {
        View::List(Some(list)) => {
            // All elements have the same type, and only structs contain errors.
            let elements = (0..list.count()).map(|index| list.element(index));
            for element in elements.take_while(|element| matches!(element, View::Struct(_))) {
                errors(element, version, found);
            }
        }
        View::Struct(value) | View::NullableStruct(Some(value)) => value.show(&mut |rows, fields| {
            for (row, field) in rows.iter().zip(fields).filter(|(row, _)| row.is_in(version)) {
                match field.view() {
                    View::I16(code) if code != 0 && row.name.ends_with("error_code") => {
                        found(ErrorCode(code))
                    }
                    value => errors(value, version, found),
                }
            }
        }),
        _ => {}
    }
}
