//! Integers in JSON and YAML files. Spreadsheets, templates and other programs write them as `5`, `5.0` or `"5"`.

use std::fmt;
use std::marker::PhantomData;

use serde::de::{Error, Unexpected, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// Integer that a file may contain as text. It is written as a number.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Whole<T>(pub T);

impl<T: Serialize> Serialize for Whole<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.0.serialize(serializer)
    }
}

impl<'de, T: TryFrom<i64>> Deserialize<'de> for Whole<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(WholeVisitor(PhantomData))
    }
}

struct WholeVisitor<T>(PhantomData<T>);

impl<T: TryFrom<i64>> Visitor<'_> for WholeVisitor<T> {
    type Value = Whole<T>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a whole number")
    }

    fn visit_i64<E: Error>(self, number: i64) -> Result<Whole<T>, E> {
        T::try_from(number).map(Whole).map_err(|_| E::invalid_value(Unexpected::Signed(number), &self))
    }

    fn visit_u64<E: Error>(self, number: u64) -> Result<Whole<T>, E> {
        match i64::try_from(number) {
            Ok(number) => self.visit_i64(number),
            Err(_) => Err(E::invalid_value(Unexpected::Unsigned(number), &self)),
        }
    }

    fn visit_f64<E: Error>(self, number: f64) -> Result<Whole<T>, E> {
        // `Display` omits a fraction of 0.
        match number.to_string().parse() {
            Ok(whole) => self.visit_i64(whole),
            Err(_) => Err(E::invalid_value(Unexpected::Float(number), &self)),
        }
    }

    fn visit_str<E: Error>(self, text: &str) -> Result<Whole<T>, E> {
        let number = text.trim();
        match number.strip_suffix(".0").unwrap_or(number).parse() {
            Ok(number) => self.visit_i64(number),
            Err(_) => Err(E::invalid_value(Unexpected::Str(text), &self)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn integers_are_parsed_from_numbers_and_text() {
        let read = |text: &str| serde_json::from_str::<Whole<i32>>(text).map(|whole| whole.0);
        for text in ["5", "5.0", "\"5\"", "\" 5 \"", "\"5.0\""] {
            assert_eq!(read(text).unwrap(), 5, "{text}");
        }
        assert_eq!(read("-1").unwrap(), -1);
        for (text, why) in [
            ("5.5", "invalid value: floating point `5.5`, expected a whole number"),
            ("\"five\"", "invalid value: string \"five\", expected a whole number"),
            ("3000000000", "invalid value: integer `3000000000`, expected a whole number"),
            ("null", "invalid type: null, expected a whole number"),
        ] {
            assert!(read(text).unwrap_err().to_string().starts_with(why), "{text}");
        }
        assert_eq!(serde_json::to_string(&Whole(5)).unwrap(), "5");
    }
}
