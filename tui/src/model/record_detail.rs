//! Text of one record: its properties, headers, key and value, wrapped to the width of a pane.
//!
//! A record can have thousands of lines, so they are prepared once and not for each frame.

use std::sync::Arc;

use kr_monitor::format::{self, Zone};
use kr_monitor::snapshot::Time;
use kr_records::display::{Content, FORMATTED_BYTES, FoundRecord, TokenKind, TokenLine};
use kr_records::schemas::{Decoded, Outcome, RecordField};
use kr_text::escape::escape;
use kr_wire::batch::TimestampType;
use unicode_width::UnicodeWidthChar;

/// Maximum number of headers that are listed.
const HEADERS_MAX: usize = 1_000;

/// Line of a record.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DetailLine {
    /// Heading of a section.
    Heading(String),
    /// Escaped text that fits into the pane.
    Text(TokenLine),
    /// Note that the rest of a section is not shown.
    Omitted(String),
}

/// Record with its lines.
#[derive(Debug)]
pub struct RecordDetail {
    /// Record.
    pub record: Arc<FoundRecord>,
    /// Width to which the lines are wrapped.
    pub width: u16,
    /// Lines.
    pub lines: Vec<DetailLine>,
}

impl RecordDetail {
    /// Formats a record.
    pub fn of(found: Arc<FoundRecord>, zone: &Zone, width: u16) -> Self {
        let mut detail = Self { record: found.clone(), width, lines: Vec::new() };
        let record = found.borrow();
        let time = record.timestamp_ms.map_or("none".to_owned(), |ms| {
            let is_of_broker = record.timestamp_type() == TimestampType::LogAppendTime;
            let set_by = if is_of_broker { "broker" } else { "producer" };
            format!("{} (set by the {set_by})", zone.exact(Time(ms), Time::default()))
        });
        detail.push(vec![(TokenKind::Punctuation, "time  ".to_owned()), (TokenKind::Plain, time)]);
        let (key, value) = found.contents();
        detail.section("Key", &key, record.key, &found.decoded.key);
        if record.headers.len() > 0 {
            detail.lines.push(DetailLine::Heading(format!("Headers: {}", record.headers.len())));
        }
        for (name, value) in record.headers.clone().take(HEADERS_MAX) {
            let value = value.map(|value| kr_records::headers::decoded(name, value));
            let name = (TokenKind::Name, Content::of(Some(name)).line().unwrap_or_default());
            let value = Content::of(value.as_deref()).line();
            let value =
                value.map_or((TokenKind::Literal, "null".to_owned()), |text| (TokenKind::Plain, text));
            detail.push(vec![name, (TokenKind::Punctuation, ": ".to_owned()), value]);
        }
        if record.headers.len() > HEADERS_MAX {
            detail.lines.push(DetailLine::Omitted(format!("only the first {HEADERS_MAX} are shown")));
        }
        detail.section("Value", &value, record.value, &found.decoded.value);
        if matches!(value, Content::Binary(_))
            && RecordField::Value.frame(&record).is_none()
            && found.decoded.value.failure().is_none()
        {
            let topic = kr_text::shell::option("--topic", record.topic);
            let hint =
                format!("to decode it, run `kr context edit NAME {topic} --value-schema FILE` and restart");
            detail.push(vec![(TokenKind::Punctuation, hint)]);
        }
        detail
    }

    fn section(&mut self, name: &str, content: &Content<'_>, bytes: Option<&[u8]>, decoded: &Decoded) {
        let formatted = content.formatted();
        let format = match &decoded.outcome {
            Outcome::Json { id: Some(id), message, .. } => {
                format!("schema {id}{}", message.name().map(|name| format!(", {name}")).unwrap_or_default())
            }
            Outcome::Json { id: None, message, .. } => message.name().unwrap_or("decoded").to_owned(),
            Outcome::Number(number) => number.name().to_owned(),
            _ => formatted.format.to_owned(),
        };
        self.lines.push(DetailLine::Heading(match bytes {
            Some(bytes) => format!("{name}: {format}, {}", format::bytes(bytes.len() as u64)),
            None if name == "Value" => "Value: null (tombstone)".to_owned(),
            None => format!("{name}: null"),
        }));
        if let Some(reason) = decoded.failure() {
            self.push(vec![(TokenKind::Problem, format!("not decoded: {reason}"))]);
        }
        formatted.lines.into_iter().for_each(|line| self.push(line));
        if formatted.is_cut {
            let shown = format::bytes(FORMATTED_BYTES as u64);
            self.lines.push(DetailLine::Omitted(format!("only the first {shown} are shown")));
        }
    }

    /// Adds a line. It is broken at any character, because blanks in a value are data.
    fn push(&mut self, tokens: TokenLine) {
        let mut line = TokenLine::new();
        let mut used = 0;
        for (kind, text) in tokens {
            let mut piece = String::new();
            for character in escape(&text).chars() {
                let columns = character.width().unwrap_or(0);
                if used + columns > usize::from(self.width) && used > 0 {
                    line.push((kind, std::mem::take(&mut piece)));
                    self.lines.push(DetailLine::Text(std::mem::take(&mut line)));
                    used = 0;
                }
                piece.push(character);
                used += columns;
            }
            line.push((kind, piece));
        }
        self.lines.push(DetailLine::Text(line));
    }
}
