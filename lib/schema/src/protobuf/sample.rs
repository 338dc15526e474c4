//! Sample data that shows all fields: zeros, one item in each list, and the first member of each `oneof`.

use std::collections::BTreeSet;

use super::layout::{Form, Layouts, MessageLayout, Shape, ValueType};
use super::wire;
use crate::sample::SampleWalk;

/// Returns the data of a message, or `None` if it has no useful sample or the walk does not allow it.
pub(super) fn sample(layouts: &Layouts, message: &MessageLayout, walk: &mut SampleWalk) -> Option<Vec<u8>> {
    match message.form {
        Form::Fields => {}
        Form::Any | Form::Value => return None,
        _ => return Some(Vec::new()),
    }

    walk.enter(std::ptr::from_ref(message).addr(), |walk| {
        let mut data = Vec::new();
        let mut oneofs = BTreeSet::new();
        for field in &message.fields {
            if matches!(field.shape, Shape::Map(_)) || field.oneof.is_some_and(|oneof| !oneofs.insert(oneof))
            {
                continue;
            }
            match field.value_type {
                ValueType::Message(inner) => {
                    if let Some(inner) = sample(layouts, &layouts.messages[inner], walk) {
                        wire::write_sized(field.number, &inner, &mut data);
                    }
                }
                ValueType::Group(_) => {}
                // The zero is also the length of an empty text.
                scalar => {
                    wire::write_tag(field.number, scalar.wire_type(), &mut data);
                    wire::write_bits(0, scalar.wire_type(), &mut data);
                }
            }
        }
        Some(data)
    })
}
