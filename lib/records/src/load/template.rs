//! Generates keys and values: random letters of a size, or a template with placeholders such as `{{counter}}`.

use std::io::Write;
use std::ops::RangeInclusive;
use std::str::FromStr;
use std::sync::Arc;

use bytes::Bytes;
use jiff::Timestamp;
use kr_client::NewRecord;
use kr_text::size::human_bytes;
use rand::rngs::ThreadRng;
use rand::{RngExt, rng};

/// Description of the placeholders, for help and errors.
pub const PLACEHOLDERS: &str = "\
Placeholders of a template:
  {{counter}}         number of the record, from 0
  {{int MIN MAX}}     random whole number, both ends included
  {{text LENGTH}}     random capital letters
  {{choice A B ...}}  one of these words
  {{uuid}}            random UUID
  {{time}}            current time in RFC 3339
  {{millis}}          current time in milliseconds since 1970";

/// Maximum size of a generated key or value.
pub const SIZE_MAX: usize = 100 << 20;

/// Amount of random letters from which values of a size are cut. It exceeds a batch, so compression finds no repetition.
const LETTERS_BYTES: usize = 2 << 20;

/// Maximum length of a number, a time or a UUID, which is the longest of them.
const SHORT_PART_BYTES: usize = 36;

/// Text with placeholders.
#[derive(Clone, Debug)]
pub struct Template(Vec<Part>);

#[derive(Clone, Debug)]
enum Part {
    Literal(String),
    Counter,
    Int(RangeInclusive<i64>),
    Text(usize),
    Choice(Vec<String>),
    Uuid,
    Time,
    Millis,
}

impl FromStr for Template {
    type Err = String;

    fn from_str(mut text: &str) -> Result<Self, String> {
        let mut parts = Vec::new();
        while let Some((literal, rest)) = text.split_once("{{") {
            let (placeholder, rest) = rest.split_once("}}").ok_or("a placeholder is not closed with }}")?;
            let part = Part::parse(placeholder)
                .ok_or_else(|| format!("{{{{{placeholder}}}}} is not valid\n\n{PLACEHOLDERS}"))?;
            parts.extend([Part::Literal(literal.to_owned()), part]);
            text = rest;
        }
        parts.push(Part::Literal(text.to_owned()));

        let size = parts.iter().map(Part::size_max).fold(0, usize::saturating_add);
        if size > SIZE_MAX {
            return Err(format!(
                "the template generates up to {size} bytes, and the maximum is {}",
                human_bytes(SIZE_MAX as u64)
            ));
        }
        Ok(Self(parts))
    }
}

impl Part {
    fn parse(placeholder: &str) -> Option<Self> {
        let words: Vec<&str> = placeholder.split_whitespace().collect();
        Some(match words[..] {
            ["counter"] => Self::Counter,
            ["int", min, max] => {
                Self::Int(Some(min.parse().ok()?..=max.parse().ok()?).filter(|range| !range.is_empty())?)
            }
            ["text", length] => Self::Text(length.parse().ok()?),
            ["choice", _, ..] => Self::Choice(words[1..].iter().map(|word| (*word).to_owned()).collect()),
            ["uuid"] => Self::Uuid,
            ["time"] => Self::Time,
            ["millis"] => Self::Millis,
            _ => return None,
        })
    }

    fn size_max(&self) -> usize {
        match self {
            Self::Literal(text) => text.len(),
            Self::Text(length) => *length,
            Self::Choice(words) => words.iter().map(String::len).max().unwrap_or(0),
            Self::Counter | Self::Int(_) | Self::Uuid | Self::Time | Self::Millis => SHORT_PART_BYTES,
        }
    }

    fn write(&self, counter: u64, random: &mut ThreadRng, out: &mut Vec<u8>) -> std::io::Result<()> {
        match self {
            Self::Literal(text) => out.write_all(text.as_bytes()),
            Self::Counter => write!(out, "{counter}"),
            Self::Int(range) => write!(out, "{}", random.random_range(range.clone())),
            Self::Text(length) => out.write_all(&letters(*length, random)),
            Self::Choice(words) => out.write_all(words[random.random_range(0..words.len())].as_bytes()),
            Self::Uuid => write!(out, "{}", uuid::Builder::from_random_bytes(random.random()).into_uuid()),
            Self::Time => write!(out, "{:.3}", Timestamp::now()),
            Self::Millis => write!(out, "{}", Timestamp::now().as_millisecond()),
        }
    }
}

impl Template {
    fn render(&self, counter: u64, random: &mut ThreadRng) -> Bytes {
        let mut out = Vec::new();
        for part in &self.0 {
            part.write(counter, random, &mut out).expect("a vector takes all bytes");
        }
        out.into()
    }
}

/// Returns random capital letters, which are also the payload of Kafka's tool.
fn letters(length: usize, random: &mut ThreadRng) -> Vec<u8> {
    (0..length).map(|_| random.random_range(b'A'..=b'Z')).collect()
}

/// Endless source of records.
#[derive(Debug)]
pub struct Generator {
    key: Option<Template>,
    value: Values,
    counter: u64,
    random: ThreadRng,
}

#[derive(Debug)]
enum Values {
    Template(Template),
    Letters { all: Bytes, size: usize, position: usize },
}

impl Generator {
    /// Creates a generator whose values have a template.
    pub fn of_template(key: Option<Template>, value: Template) -> Self {
        Self { key, value: Values::Template(value), counter: 0, random: rng() }
    }

    /// Creates a generator whose values have a size in bytes.
    pub fn of_size(key: Option<Template>, size: usize) -> Self {
        let mut random = rng();
        let all = letters(LETTERS_BYTES + size, &mut random).into();
        Self { key, value: Values::Letters { all, size, position: 0 }, counter: 0, random }
    }

    /// Returns the next record.
    pub fn record(&mut self, topic: &Arc<str>) -> NewRecord {
        let key = self.key.as_ref().map(|key| key.render(self.counter, &mut self.random));
        let value = match &mut self.value {
            Values::Template(template) => template.render(self.counter, &mut self.random),
            Values::Letters { all, size, position } => {
                *position = (*position + *size) % LETTERS_BYTES;
                all.slice(*position..*position + *size)
            }
        };

        self.counter += 1;
        NewRecord {
            topic: Arc::clone(topic),
            partition: None,
            key,
            value: Some(value),
            headers: Vec::new(),
            timestamp_ms: None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn placeholders_are_replaced_and_the_braces_of_json_stay() {
        let value = r#"{"a":{"n":{{counter}}},"i":{{int 7 7}},"c":"{{choice x}}","t":"{{text 3}}","u":"{{uuid}}","at":"{{time}}"}"#;
        let mut generator = Generator::of_template("k{{ counter }}".parse().ok(), value.parse().unwrap());
        let topic = "t".into();
        generator.record(&topic);

        let record = generator.record(&topic);
        let json: serde_json::Value = serde_json::from_slice(&record.value.unwrap()).unwrap();
        assert_eq!(record.key.unwrap(), "k1");
        assert_eq!((&json["a"]["n"], &json["i"], &json["c"]), (&1.into(), &7.into(), &"x".into()));
        assert_eq!(
            [&json["t"], &json["u"], &json["at"]].map(|text| text.as_str().unwrap().len()),
            [3, 36, 24]
        );
    }

    #[test]
    fn total_size_of_a_template_is_limited() {
        let largest = "{{text 1048576}}".repeat(100);
        assert!(largest.parse::<Template>().is_ok());
        assert!((largest + "x").parse::<Template>().unwrap_err().contains("the maximum is 100"));
    }

    #[test]
    fn invalid_placeholder_is_an_error() {
        for text in ["{{count}}", "{{int 2 1}}", "{{text}}", "{{choice}}", "{{counter"] {
            assert!(text.parse::<Template>().is_err(), "{text}");
        }
    }
}
