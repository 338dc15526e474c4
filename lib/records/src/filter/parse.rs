//! Converts tokens to a syntax tree, with compiled regular expressions and parsed times.

use jiff::Timestamp;
use regex::bytes::Regex;

use super::lex::{Lexeme, SyntaxError, lex};
use super::text::TextTest;
use kr_text::{time, zone};

/// Condition.
#[derive(Clone, Debug)]
pub enum Expr {
    /// All conditions hold.
    All(Vec<Expr>),
    /// At least one condition holds.
    Any(Vec<Expr>),
    /// The condition does not hold.
    Not(Box<Expr>),
    /// Comparison of two operands.
    Compare(Operand, Comparison, Operand),
    /// The text of the operand passes a test.
    Matches(Operand, TextTest),
    /// A single operand, which is true if it is present and not empty or false.
    Holds(Operand),
}

/// Comparison operator.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Comparison {
    /// `==`
    Equal,
    /// `!=`
    Unequal,
    /// `<`
    Less,
    /// `<=`
    AtMost,
    /// `>`
    More,
    /// `>=`
    AtLeast,
    /// `contains`
    Contains,
    /// `starts_with`
    StartsWith,
    /// `ends_with`
    EndsWith,
}

/// Operand of a comparison.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Operand {
    /// Constant.
    Constant(Constant),
    /// Topic.
    Topic,
    /// Partition.
    Partition,
    /// Offset.
    Offset,
    /// Timestamp in milliseconds since 1970.
    Timestamp,
    /// Size of key and value in bytes.
    Size,
    /// Key.
    Key,
    /// Value.
    Value,
    /// Header with this name.
    Header(String),
    /// Names and values of all headers.
    Headers,
    /// Value in the JSON of the key.
    KeyPath(Vec<Step>),
    /// Value in the JSON of the value.
    ValuePath(Vec<Step>),
}

/// Constant value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Constant {
    /// Text.
    Text(String),
    /// Number as written.
    Number(String),
    /// Digits with a unit, such as `7d`. Only a condition on fields has them.
    Quantity(String),
    /// True or false.
    Bool(bool),
    /// JSON null.
    Null,
}

/// Step of a JSON path.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Step {
    /// Field of an object.
    Field(String),
    /// Element of an array, starting at 0.
    Element(usize),
    /// All elements of an array.
    Each,
}

/// Meaning of the names in an expression.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Vocabulary {
    /// Parts of a record.
    Record,
    /// Fields of a JSON object. They become paths into the value.
    Fields,
}

/// Parses an expression about a record. Relative times refer to `now`.
pub fn parse(text: &str, now: Timestamp) -> Result<Expr, SyntaxError> {
    parse_with(Vocabulary::Record, text, now)
}

/// Like [`parse`], for any kind of names.
pub fn parse_with(vocabulary: Vocabulary, text: &str, now: Timestamp) -> Result<Expr, SyntaxError> {
    let mut parser = Parser { vocabulary, lexemes: lex(text)?, at: 0, now, depth: 0 };
    let expr = parser.any()?;
    match parser.peek() {
        Lexeme::End => Ok(expr),
        other => Err(parser.syntax_error(format!("unexpected {other}"))),
    }
}

/// Maximum depth of nested brackets, which protects the stack.
const DEPTH: usize = 100;

struct Parser {
    vocabulary: Vocabulary,
    lexemes: Vec<(usize, Lexeme)>,
    at: usize,
    now: Timestamp,
    depth: usize,
}

impl Parser {
    fn peek(&self) -> &Lexeme {
        &self.lexemes[self.at].1
    }

    /// Returns the current token and moves to the next one, if any.
    fn take(&mut self) -> Lexeme {
        let lexeme = self.lexemes[self.at].1.clone();
        self.at = (self.at + 1).min(self.lexemes.len() - 1);
        lexeme
    }

    fn syntax_error(&self, reason: impl Into<String>) -> SyntaxError {
        SyntaxError::at(self.lexemes[self.at].0, reason)
    }

    fn take_if(&mut self, sign: &str, word: &str) -> bool {
        let is_it = match self.peek() {
            Lexeme::Sign(found) => *found == sign,
            Lexeme::Word(found) => !word.is_empty() && found.eq_ignore_ascii_case(word),
            _ => false,
        };
        if is_it {
            self.take();
        }
        is_it
    }

    fn expect(&mut self, sign: &'static str) -> Result<(), SyntaxError> {
        if self.take_if(sign, "") {
            return Ok(());
        }
        let found = self.peek().clone();
        Err(self.syntax_error(format!("expected `{sign}`, found {found}")))
    }

    fn any(&mut self) -> Result<Expr, SyntaxError> {
        let mut parts = vec![self.all()?];
        while self.take_if("||", "or") {
            parts.push(self.all()?);
        }
        Ok(if parts.len() == 1 { parts.remove(0) } else { Expr::Any(parts) })
    }

    fn all(&mut self) -> Result<Expr, SyntaxError> {
        let mut parts = vec![self.not()?];
        while self.take_if("&&", "and") {
            parts.push(self.not()?);
        }
        Ok(if parts.len() == 1 { parts.remove(0) } else { Expr::All(parts) })
    }

    fn not(&mut self) -> Result<Expr, SyntaxError> {
        self.depth += 1;
        if self.depth > DEPTH {
            return Err(self.syntax_error("too many nested brackets"));
        }
        let expr = if self.take_if("!", "not") {
            Expr::Not(Box::new(self.not()?))
        } else if self.take_if("(", "") {
            let inner = self.any()?;
            self.expect(")")?;
            inner
        } else {
            self.test()?
        };
        self.depth -= 1;
        Ok(expr)
    }

    fn test(&mut self) -> Result<Expr, SyntaxError> {
        let left = self.operand()?;
        let Some(operator) = self.operator() else { return Ok(Expr::Holds(left)) };
        if let Operator::Match { is_negated } = operator {
            let column = self.lexemes[self.at].0;
            let Lexeme::Text(pattern) = self.take() else {
                return Err(SyntaxError::at(column, "expected a regular expression in quotes"));
            };
            let regex = Regex::new(&pattern).map_err(|error| {
                let reason = error.to_string();
                let last = reason.lines().last().unwrap_or_default().trim_start_matches("error: ");
                SyntaxError::at(column, format!("invalid regular expression: {last}"))
            })?;
            let test = Expr::Matches(left, TextTest::regex(regex));
            return Ok(if is_negated { Expr::Not(Box::new(test)) } else { test });
        }
        let Operator::Compare(comparison) = operator else { return Ok(Expr::Holds(left)) };
        let column = self.lexemes[self.at].0;
        let right = self.operand()?;
        if self.vocabulary == Vocabulary::Fields {
            // The field decides if a text is a time.
            return Ok(Expr::Compare(left, comparison, right));
        }

        let is_field = matches!(left, Operand::KeyPath(_) | Operand::ValuePath(_) | Operand::Header(_));
        let is_ordering = matches!(
            comparison,
            Comparison::Less | Comparison::AtMost | Comparison::More | Comparison::AtLeast
        );
        if is_field
            && is_ordering
            && let Some(time) = self.relative_time(&right, column)?
        {
            return Ok(Expr::Compare(left, comparison, Operand::Constant(Constant::Text(time.to_string()))));
        }
        let has_time = left == Operand::Timestamp || right == Operand::Timestamp;
        let read = |operand| if has_time { self.read_time(operand, column) } else { Ok(operand) };
        Ok(Expr::Compare(read(left)?, comparison, read(right)?))
    }

    /// Returns the time that `"-1h"` or `"@09:15"` means. Fails for any local time if the time zone is unknown.
    fn relative_time(&self, operand: &Operand, column: usize) -> Result<Option<Timestamp>, SyntaxError> {
        let Operand::Constant(Constant::Text(text)) = operand else { return Ok(None) };
        let is_relative = text.starts_with(['-', '@']) && text.parse::<f64>().is_err();
        match time::parse_time(text, self.now, &zone::current()) {
            Ok(ms) if is_relative => Ok(Timestamp::from_millisecond(ms).ok()),
            Err(error @ time::TimeError::UnknownLocalZone { .. }) => {
                Err(SyntaxError::at(column, error.to_string()))
            }
            _ => Ok(None),
        }
    }

    /// Converts text that is compared with the timestamp to a time. A number that looks like seconds is rejected,
    /// because the unit is milliseconds.
    fn read_time(&self, operand: Operand, column: usize) -> Result<Operand, SyntaxError> {
        if let Operand::Constant(Constant::Number(number)) = &operand
            && let Ok(seconds) = number.parse::<f64>()
            && EPOCH_SECONDS.contains(&seconds)
        {
            return Ok(Operand::Constant(Constant::Number((seconds * 1000.0).round().to_string())));
        }
        let Operand::Constant(Constant::Text(time)) = &operand else { return Ok(operand) };
        let ms = time::parse_time(time, self.now, &zone::current())
            .map_err(|error| SyntaxError::at(column, error.to_string()))?;
        Ok(Operand::Constant(Constant::Number(ms.to_string())))
    }

    fn operator(&mut self) -> Option<Operator> {
        use Comparison::*;
        let operator = match self.peek() {
            Lexeme::Sign("==" | "=") => Operator::Compare(Equal),
            Lexeme::Sign("!=") => Operator::Compare(Unequal),
            Lexeme::Sign("<") => Operator::Compare(Less),
            Lexeme::Sign("<=") => Operator::Compare(AtMost),
            Lexeme::Sign(">") => Operator::Compare(More),
            Lexeme::Sign(">=") => Operator::Compare(AtLeast),
            Lexeme::Sign("=~") => Operator::Match { is_negated: false },
            Lexeme::Sign("!~") => Operator::Match { is_negated: true },
            Lexeme::Word(word) => match &*word.to_ascii_lowercase() {
                "contains" => Operator::Compare(Contains),
                "starts_with" | "startswith" => Operator::Compare(StartsWith),
                "ends_with" | "endswith" => Operator::Compare(EndsWith),
                _ => return None,
            },
            _ => return None,
        };
        self.take();
        Some(operator)
    }

    /// Parses a constant, or a part of the record such as `offset`, `header("id")` or `value.user.name`.
    fn operand(&mut self) -> Result<Operand, SyntaxError> {
        let column = self.lexemes[self.at].0;
        let word = match self.take() {
            Lexeme::Text(text) => return Ok(Operand::Constant(Constant::Text(text))),
            Lexeme::Number(number) => return Ok(Operand::Constant(Constant::Number(number))),
            Lexeme::Quantity(text) if self.vocabulary == Vocabulary::Fields => {
                return Ok(Operand::Constant(Constant::Quantity(text)));
            }
            Lexeme::Quantity(text) => {
                return Err(SyntaxError::at(column, format!("`{text}` is not a number; put text in quotes")));
            }
            Lexeme::Word(word) => word,
            other => {
                return Err(SyntaxError::at(column, format!("expected a value, found {other}")));
            }
        };

        let constant = |constant| Ok(Operand::Constant(constant));
        match &*word.to_ascii_lowercase() {
            "true" => constant(Constant::Bool(true)),
            "false" => constant(Constant::Bool(false)),
            "null" => constant(Constant::Null),
            _ if self.vocabulary == Vocabulary::Fields => {
                Ok(Operand::ValuePath([vec![Step::Field(word)], self.steps()?].concat()))
            }
            "topic" => Ok(Operand::Topic),
            "partition" => Ok(Operand::Partition),
            "offset" => Ok(Operand::Offset),
            "timestamp" | "time" => Ok(Operand::Timestamp),
            "size" => Ok(Operand::Size),
            "headers" if !matches!(self.peek(), Lexeme::Sign("." | "[" | "(")) => Ok(Operand::Headers),
            "header" | "headers" => self.header(),
            "key" => Ok(match self.steps()? {
                steps if steps.is_empty() => Operand::Key,
                steps => Operand::KeyPath(steps),
            }),
            "value" => Ok(match self.steps()? {
                steps if steps.is_empty() => Operand::Value,
                steps => Operand::ValuePath(steps),
            }),
            _ => Err(SyntaxError::at(
                column,
                format!(
                    "unknown name `{word}`: use key, value, header(\"..\"), topic, partition, offset, timestamp or size, and \
        put text in quotes"
                ),
            )),
        }
    }

    /// Parses `header("a")`, `headers["a"]` or `headers.a`. After a dot, the name may contain dots.
    fn header(&mut self) -> Result<Operand, SyntaxError> {
        if self.take_if(".", "") {
            let mut names = vec![self.name("of a header")?];
            while self.take_if(".", "") {
                names.push(self.name("of a header")?);
            }
            return Ok(Operand::Header(names.join(".")));
        }
        let close = if self.take_if("[", "") {
            "]"
        } else {
            self.expect("(")?;
            ")"
        };
        let name = match self.peek().clone() {
            Lexeme::Text(name) => name,
            other => {
                return Err(self.syntax_error(format!("expected a header name in quotes, found {other}")));
            }
        };
        self.take();
        self.expect(close)?;
        Ok(Operand::Header(name))
    }

    /// Parses a name after a dot.
    fn name(&mut self, of_what: &str) -> Result<String, SyntaxError> {
        match self.peek().clone() {
            Lexeme::Word(name) | Lexeme::Text(name) => {
                self.take();
                Ok(name)
            }
            other => Err(self.syntax_error(format!("expected the name {of_what}, found {other}"))),
        }
    }

    fn steps(&mut self) -> Result<Vec<Step>, SyntaxError> {
        let mut steps = Vec::new();
        loop {
            if self.take_if(".", "") {
                steps.push(Step::Field(self.name("of a field")?));
            } else if self.take_if("[", "") {
                let step = match self.peek().clone() {
                    Lexeme::Text(name) => Step::Field(name),
                    Lexeme::Sign("*") => Step::Each,
                    Lexeme::Number(number) if number.bytes().all(|byte| byte.is_ascii_digit()) => {
                        Step::Element(number.parse().unwrap_or(usize::MAX))
                    }
                    other => {
                        return Err(self.syntax_error(format!(
                            "expected an index, * or a name in quotes, found {other}"
                        )));
                    }
                };
                self.take();
                self.expect("]")?;
                steps.push(step);
            } else {
                return Ok(steps);
            }
        }
    }
}

/// Seconds since 1970 for the years 2001 to 2099. As milliseconds they would be in January or February 1970.
const EPOCH_SECONDS: std::ops::Range<f64> = 978_307_200.0..4_102_444_800.0;

enum Operator {
    Compare(Comparison),
    Match { is_negated: bool },
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn syntax_error(text: &str) -> String {
        parse(text, Timestamp::UNIX_EPOCH).unwrap_err().to_string()
    }

    #[test]
    fn errors_point_at_the_column() {
        for (text, start) in [
            ("", "column 1: expected a value, found the end"),
            ("key ==", "column 7: expected a value, found the end"),
            ("amount > 10", "column 1: unknown name `amount`"),
            ("key == 'a' value", "column 12: unexpected `value`"),
            ("offset > 1x", "column 10: `1x` is not a number; put text in quotes"),
            ("(key == 'a'", "column 12: expected `)`, found the end"),
            ("header(x) == 1", "column 8: expected a header name in quotes, found `x`"),
            ("value.a[b]", "column 9: expected an index, * or a name in quotes, found `b`"),
            ("value.[0]", "column 7: expected the name of a field, found `[`"),
            ("key =~ '('", "column 8: invalid regular expression: unclosed group"),
            ("key =~ 3", "column 8: expected a regular expression in quotes"),
            ("timestamp > 'soon'", "column 13: `soon` is not a time: use a date"),
            ("headers. == 1", "column 10: expected the name of a header, found `==`"),
        ] {
            let message = syntax_error(text);
            assert!(message.starts_with(start), "{text}: {message}");
        }
        assert!(syntax_error(&"(".repeat(5000)).ends_with("too many nested brackets"));
    }

    #[test]
    fn headers_can_be_named_in_every_form() {
        let parsed = |text| format!("{:?}", parse(text, Timestamp::UNIX_EPOCH).unwrap());
        for text in ["headers.trace.id == 'x'", "header('trace.id') == 'x'"] {
            assert_eq!(parsed(text), parsed("headers['trace.id'] == 'x'"), "{text}");
        }
        assert_eq!(parsed("timestamp > 1700000000"), parsed("timestamp > 1700000000000"));
    }

    proptest! {
        #[test]
        fn parsing_any_text_causes_no_panic(text in "[a-z\"'()\\[\\].=!<>&|~ 0-9-]{0,40}") {
            let _ = parse(&text, Timestamp::UNIX_EPOCH);
        }
    }
}
