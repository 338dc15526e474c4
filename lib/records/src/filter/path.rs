//! Finds a value in JSON text by its path. It builds no tree, so it keeps every digit of a number.

use std::fmt;

use serde::Deserializer;
use serde::de::{DeserializeSeed, Error, IgnoredAny, MapAccess, SeqAccess, Visitor};
use serde_json::value::RawValue;

use super::parse::Step;

/// Passes the text of each value at a path to a test, and returns true as soon as that does.
pub fn any<'a>(json: &'a str, steps: &[Step], test: &mut dyn FnMut(&'a str) -> bool) -> bool {
    let Some(each) = steps.iter().position(|step| *step == Step::Each) else {
        return find(json, steps).is_some_and(test);
    };
    let elements =
        find(json, &steps[..each]).and_then(|array| serde_json::from_str::<Vec<&RawValue>>(array).ok());
    elements.into_iter().flatten().any(|element| any(element.get(), &steps[each + 1..], test))
}

/// Returns the text of the value at a path without `[*]`. Returns `None` if there is none, or if the JSON is invalid.
fn find<'a>(json: &'a str, steps: &[Step]) -> Option<&'a str> {
    steps.iter().try_fold(json, |json, step| {
        let mut parser = serde_json::Deserializer::from_str(json);
        let child = parser.deserialize_any(Child(step)).ok()??;
        parser.end().ok().map(|()| child.get())
    })
}

/// Returns the fields of an object in their order, or `None` for other text.
pub fn members(json: &str) -> Option<Vec<(String, &str)>> {
    let mut parser = serde_json::Deserializer::from_str(json.trim_start().starts_with('{').then_some(json)?);
    let members = parser.deserialize_map(Members).ok()?;
    parser.end().ok().map(|()| members)
}

/// Visitor that lists the fields of an object.
struct Members;

impl<'de> Visitor<'de> for Members {
    type Value = Vec<(String, &'de str)>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Self::Value, A::Error> {
        let mut members = Vec::new();
        while let Some((name, value)) = map.next_entry::<String, &RawValue>()? {
            members.push((name, value.get()));
        }
        Ok(members)
    }
}

/// Visitor that selects a field or an element.
struct Child<'a>(&'a Step);

impl<'de> Visitor<'de> for Child<'_> {
    type Value = Option<&'de RawValue>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object or an array")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Self::Value, A::Error> {
        let mut found = None;
        while let Some(is_wanted) = map.next_key_seed(IsNamed(self.0))? {
            if is_wanted {
                found = Some(map.next_value()?);
            } else {
                map.next_value::<IgnoredAny>()?;
            }
        }
        Ok(found)
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut elements: A) -> Result<Self::Value, A::Error> {
        let mut found = None;
        let mut index = 0;
        while let Some(element) = elements.next_element()? {
            if *self.0 == Step::Element(index) {
                found = Some(element);
            }
            index += 1;
        }
        Ok(found)
    }
}

/// Visitor that compares the name of a field.
struct IsNamed<'a>(&'a Step);

impl<'de> DeserializeSeed<'de> for IsNamed<'_> {
    type Value = bool;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<bool, D::Error> {
        deserializer.deserialize_str(self)
    }
}

impl Visitor<'_> for IsNamed<'_> {
    type Value = bool;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("the name of a field")
    }

    fn visit_str<E: Error>(self, name: &str) -> Result<bool, E> {
        Ok(matches!(self.0, Step::Field(wanted) if wanted == name))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn value_is_found_as_written_and_only_in_valid_json() {
        let steps = [Step::Field("ä".to_owned()), Step::Element(1)];
        assert_eq!(find(r#" {"ä": 1, "b": {"ä": 2}, "\u00e4": [[0], 1.50 ]} "#, &steps), Some("1.50"));
        for json in [r#"{"ä": [0]}"#, r#"{"ä": {"1": 0}}"#, r#"{"ä": [0, 1]"#, r#"{"ä": [0, 1]} x"#, "3"]
        {
            assert_eq!(find(json, &steps), None, "{json}");
        }
    }
}
