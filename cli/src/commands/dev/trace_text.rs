//! Lines of `kr dev trace` for people. All text from clients is escaped.

use jiff::Timestamp;
use jiff::tz::TimeZone;
use kr_devcluster::{RequestError, RequestOutcome, TraceLine};
use kr_text::list::first_few;

use crate::output::TextStyle;
use crate::output::escape::escape;

/// Maximum width to which the names of clients are padded.
const CLIENT_MAX_WIDTH: usize = 32;
/// Maximum number of characters of a client id or a message.
const TEXT_MAX_CHARS: usize = 200;
/// Width of the column with API and version, which fits the APIs of producers and consumers.
const API_WIDTH: usize = 19;
/// Maximum number of items to name for one error.
const SHOWN_ITEMS: usize = 3;

/// Formatter that aligns each line with those before it.
pub(super) struct TraceText {
    is_coloured: bool,
    zone: TimeZone,
    client_width: usize,
}

impl TraceText {
    pub(super) fn new(is_coloured: bool) -> Self {
        Self { is_coloured, zone: kr_text::zone::current(), client_width: 0 }
    }

    /// Formats a request, with the end of the line. A long client name also widens its column for the following lines.
    pub(super) fn line(&mut self, line: &TraceLine) -> String {
        let time = Timestamp::from_millisecond(line.timestamp_ms).unwrap_or_default();
        let time = time.to_zoned_datetime(self.zone.clone()).strftime("%H:%M:%S%.3f").to_string();
        let time = TextStyle::Faint.paint(&time, self.is_coloured);

        let mut client =
            line.client_id.as_deref().filter(|id| !id.is_empty()).map_or(line.address.clone(), shortened);
        client.extend(line.user.as_deref().map(|user| format!(" ({})", shortened(user))));
        let client = escape(&client);
        self.client_width = self.client_width.max(client.chars().count().min(CLIENT_MAX_WIDTH));
        let width = self.client_width;

        let version = line.version.map(|version| format!(" v{version}")).unwrap_or_default();
        let api = format!("{}{version}", line.api.as_deref().unwrap_or("-"));
        let node = if line.node == TraceLine::REGISTRY_NODE {
            "-     ".to_owned()
        } else {
            format!("node {}", line.node)
        };
        let mut text =
            format!("{time}  {node}  {client:width$}  {api:API_WIDTH$} {:>7.1} ms", line.duration_ms);

        // A fault that caused an error is shown with that error.
        let faults =
            line.faults.iter().filter(|fault| line.errors.iter().all(|error| error.rule != Some(fault.rule)));
        let faults: Vec<_> = faults.map(|fault| format!("[rule {}: {}]", fault.rule, fault.action)).collect();
        for (part, style) in [
            (line.summary.clone(), TextStyle::Plain),
            (errors(&line.errors), TextStyle::Bad),
            (ending(line), TextStyle::Bad),
            (faults.join(" "), TextStyle::Warning),
        ] {
            if !part.is_empty() {
                text.extend(["  ", &style.paint(&escape(&part), self.is_coloured)]);
            }
        }
        text + "\n"
    }
}

/// Lists each error once, with the items that have it.
fn errors(errors: &[RequestError]) -> String {
    let mut errors: Vec<&RequestError> = errors.iter().collect();
    errors.sort_by_key(|error| error.code);
    let describe = |same: &[&RequestError]| {
        let mut text = same[0].name.clone();
        let items: Vec<String> =
            same.iter().filter_map(|error| error.item.as_deref()).map(shortened).collect();
        if !items.is_empty() {
            text += &format!(" for {}", first_few(items, SHOWN_ITEMS));
        }
        match (same[0].rule, &same[0].message) {
            (Some(rule), _) => format!("{text} [rule {rule}]"),
            (None, Some(message)) => format!("{text}: {}", shortened(message)),
            (None, None) => text,
        }
    };
    errors.chunk_by(|a, b| a.code == b.code).map(describe).collect::<Vec<_>>().join("; ")
}

/// Describes an unusual end of a request.
fn ending(line: &TraceLine) -> String {
    let outcome = match line.outcome {
        RequestOutcome::Answered | RequestOutcome::NoResponse => None,
        RequestOutcome::Silenced => Some("no response"),
        RequestOutcome::ClosedByNode => Some("the node closed the connection"),
        RequestOutcome::ClosedByClient => Some("the client disconnected before the response"),
        RequestOutcome::NodeEnded => Some("the node ended before the response"),
    };
    match (outcome, line.reason.as_deref().map(shortened)) {
        (Some(outcome), Some(reason)) => format!("{outcome}: {reason}"),
        (None, Some(reason)) => format!("({reason})"),
        (outcome, None) => outcome.unwrap_or_default().to_owned(),
    }
}

fn shortened(text: &str) -> String {
    kr_text::shorten::shorten(text, TEXT_MAX_CHARS)
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn text(changes: Value) -> String {
        let mut line = json!({
            "timestamp_ms": 1500, "node": 2, "client_id": "billing", "address": "127.0.0.1:5000", "api": "Produce",
            "version": 12, "summary": "1 record", "outcome": "answered", "errors": [], "faults": [], "duration_ms": 1.5,
            "request_bytes": 9, "response_bytes": 9, "request": null, "response": null,
        });
        line.as_object_mut().unwrap().extend(changes.as_object().unwrap().clone());
        let mut text = TraceText { is_coloured: false, zone: TimeZone::UTC, client_width: 0 };
        text.line(&serde_json::from_value(line).unwrap())
    }

    #[test]
    fn items_with_the_same_error_are_listed_together_with_their_rule() {
        let error = |index| json!({ "name": "KAFKA_STORAGE_ERROR", "code": 56, "item": format!("a-{index}"), "rule": 7 });
        let faults = json!([{ "rule": 7, "action": "error" }, { "rule": 8, "action": "delay 1s" }]);
        assert_eq!(
            text(json!({ "errors": (0..5).map(error).collect::<Vec<_>>(), "faults": faults })),
            "00:00:01.500  node 2  billing  Produce v12             1.5 ms  1 record  \
             KAFKA_STORAGE_ERROR for a-0, a-1, a-2 and 2 more [rule 7]  [rule 8: delay 1s]\n"
        );
    }

    #[test]
    fn text_from_clients_cannot_control_the_terminal_or_forge_a_line() {
        let bad = "a\u{1b}[2J\n\u{202e}b";
        let errors = json!([{ "name": "X", "code": 1, "item": bad, "message": bad }]);
        let line =
            text(json!({ "client_id": bad, "user": bad, "summary": bad, "reason": bad, "errors": errors }));
        assert_eq!(line.matches("[2J").count(), 6);
        assert!(!line.trim_end().contains(['\u{1b}', '\n', '\u{202e}']), "{line}");
    }
}
