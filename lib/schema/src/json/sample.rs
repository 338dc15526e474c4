//! Sample value that shows all properties. It ignores conditions such as `pattern`, so it need not be valid.

use serde_json::Value;

use super::subschema::{Subschema, Types};
use crate::sample::SampleWalk;

/// Returns the value, or `None` if the walk does not allow it.
pub(super) fn sample(schema: Subschema<'_>, walk: &mut SampleWalk) -> Option<Value> {
    let parts = Subschema::parts(vec![schema]);
    let keyword = |name| parts.iter().find_map(|part| part.get(name));
    let listed = parts.iter().flat_map(Subschema::value_lists).flatten().next();
    if let Some(value) = keyword("default").or(listed).or_else(|| keyword("examples")?.get(0)) {
        return Some(value.clone());
    }

    let object = parts.iter().find(|part| part.get("properties").is_some());
    walk.enter(object.or(parts.last())?.address(), |walk| {
        if object.is_some() {
            let properties = parts
                .iter()
                .flat_map(|part| part.entries("properties").map(|(name, value)| (name, part.wrap(value))));
            return Some(
                properties.filter_map(|(name, schema)| Some((name, sample(schema, walk)?))).collect(),
            );
        }

        let branches =
            parts.iter().flat_map(|part| [part.children("oneOf"), part.children("anyOf")]).flatten();
        if let Some(value) = branches.filter_map(|branch| sample(branch, walk)).min_by_key(Value::is_null) {
            return Some(value);
        }

        let types = parts.iter().map(Subschema::types).fold(Types::ALL, Types::common);
        Some(
            match ["string", "number", "boolean", "array", "object"]
                .into_iter()
                .find(|name| types.overlaps(name))
            {
                Some("string") => "".into(),
                Some("number") => keyword("minimum").cloned().unwrap_or(0.into()),
                Some("boolean") => false.into(),
                Some("array") => {
                    parts.iter().find_map(|part| sample(part.child("items")?, walk)).into_iter().collect()
                }
                Some(_) => serde_json::Map::new().into(),
                None => Value::Null,
            },
        )
    })
}
