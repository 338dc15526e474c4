//! Input of a search: an expression of `--where`, or plain text to find in key, value and headers, ignoring case.
//!
//! Plain text is translated to an expression, so that `kr consume --where` finds the same records. Text that was
//! clearly meant as an expression reports its syntax error. Quotes around it make it plain text.

use jiff::Timestamp;

use super::eval::Filter;
use super::lex::{Lexeme, SyntaxError, lex};
use super::text::REGEX_SIGNS;

/// Names with which an expression starts.
const FIELDS: [&str; 10] =
    ["key", "value", "header", "headers", "topic", "partition", "offset", "timestamp", "time", "size"];

/// Operators that plain text rarely contains.
const OPERATORS: [&str; 10] = [" == ", " != ", " < ", " <= ", " > ", " >= ", "=~", "!~", " && ", " || "];

/// Parsed input of a search.
#[derive(Clone, Debug)]
pub struct Query {
    /// Text as typed.
    pub input: String,
    /// Text to find, if the input is not an expression.
    pub plain: Option<String>,
    /// Equivalent expression for `--where`.
    pub expression: String,
    /// Condition of the expression.
    pub filter: Filter,
}

impl Query {
    /// Parses the input. Relative times such as `-1h` refer to `now`.
    pub fn parse(input: &str, now: Timestamp) -> Result<Self, SyntaxError> {
        let input = input.trim();
        let plain = match lex(input).as_deref() {
            Ok([(_, Lexeme::Text(text)), _]) => Some(text.clone()),
            _ if starts_with_field(input) || OPERATORS.iter().any(|sign| input.contains(sign)) => None,
            _ => Some(input.to_owned()),
        };
        let expression = plain.as_deref().map_or_else(|| input.to_owned(), expression_for_text);
        let filter = Filter::parse(&expression, now)?;
        Ok(Self { input: input.to_owned(), plain, expression, filter })
    }
}

impl PartialEq for Query {
    fn eq(&self, other: &Self) -> bool {
        self.input == other.input
    }
}

impl Eq for Query {}

/// Returns true if the input starts with a field that is followed by an operator or a path.
fn starts_with_field(input: &str) -> bool {
    let input = input.to_ascii_lowercase();
    let input = input.strip_prefix("not ").unwrap_or(&input).trim_start_matches(['!', '(', ' ']);
    let (word, rest) = input.split_at(input.find(|c: char| !c.is_ascii_alphabetic()).unwrap_or(input.len()));
    let has_path = word.starts_with(['k', 'v', 'h']) && rest.starts_with(['.', '[', '(']);
    let signs = ["=", "!=", "!~", "<", ">", "contains ", "starts", "ends"];
    let has_operator = signs.iter().any(|sign| rest.trim_start().starts_with(sign));
    FIELDS.contains(&word) && (has_path || has_operator)
}

fn expression_for_text(text: &str) -> String {
    let mut pattern = String::from("\"(?i)");
    for character in text.chars() {
        match character {
            // Both the quoted text and the regular expression remove one level of backslashes.
            '\\' => pattern.push_str(r"\\\\"),
            sign if sign == '"' || REGEX_SIGNS.contains(sign) => pattern.extend(['\\', sign]),
            _ => pattern.push(character),
        }
    }
    pattern.push('"');
    format!("key =~ {pattern} || value =~ {pattern} || headers =~ {pattern}")
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use kr_client::{BatchFacts, ConsumedRecord, Header};
    use kr_wire::ids::{Offset, PartitionId};
    use proptest::prelude::*;

    use super::*;
    use crate::schemas::DecodedRecord;

    fn parse(input: &str) -> Result<Query, SyntaxError> {
        Query::parse(input, Timestamp::UNIX_EPOCH)
    }

    fn record(value: &str) -> ConsumedRecord {
        ConsumedRecord {
            topic: "orders".into(),
            partition: PartitionId(2),
            offset: Offset(17),
            timestamp_ms: None,
            batch: BatchFacts::default(),
            key: Some(Bytes::from_static(b"Cart-7")),
            value: Some(Bytes::from(value.to_owned())),
            headers: vec![Header { key: "trace-id".into(), value: Some("YQ==".into()) }],
        }
    }

    #[test]
    fn plain_text_is_found_in_key_value_and_headers() {
        let record = record(r#"{"size": 12345, "note": "a > b"}"#);
        let finds = |input| parse(input).unwrap().filter.holds(&record.borrow(), &DecodedRecord::default());
        for input in ["cart-7", "12345", "size", "trace-id", "YQ==", r#""size": 123"#, "'a > b'"] {
            assert!(finds(input), "{input}");
        }
        for input in ["cart-8", "99", "value", "true", "c.rt", "key-1", "timeout", "it's"] {
            assert!(!finds(input), "{input}");
        }
    }

    #[test]
    fn expressions_are_those_of_where() {
        for input in ["key=='a'", "value.paid", "!value.paid", "header('a')", "key contains 'a'", "3 < size"]
        {
            assert_eq!(parse(input).unwrap().expression, input);
        }
    }

    #[test]
    fn mistyped_expression_is_an_error_and_not_plain_text() {
        for input in ["key == cart-7", "key=abc", "status == 'paid'", "value.a >", "key == 'a"] {
            assert!(parse(input).is_err(), "{input}");
        }
    }

    proptest! {
        #[test]
        fn any_text_finds_itself(text in "[ -~äß]{1,12}") {
            let filter = Filter::parse(&expression_for_text(&text), Timestamp::UNIX_EPOCH).unwrap();
            let value = format!("<{text}>");
            prop_assert!(filter.holds(&record(&value).borrow(), &DecodedRecord::default()));
        }
    }
}
