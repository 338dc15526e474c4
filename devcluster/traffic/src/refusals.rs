//! Lines for the log about the requests that nodes have refused. Errors that are a step of the protocol are left out.

use std::collections::BTreeMap;
use std::time::Duration;

use kr_node::{ServedRequest, Source};
use kr_text::list::remainder;
use kr_wire::api::ApiKey;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::NodeId;
use kr_wire::time::Mono;

use crate::clients::error_kinds::ErrorKind;
use crate::trace::{RequestError, TraceLine, api_name};

/// Maximum number of lines for one API and error within a [`WINDOW`].
const LINES_PER_WINDOW: u64 = 10;
const WINDOW: Duration = Duration::from_secs(1);
/// Maximum size of a message that is decoded. This happens on the thread of a node.
const MAX_MESSAGE_BYTES: usize = 64 << 10;
/// Maximum number of failed items, and of characters, in a line.
const MAX_ITEMS: usize = 3;
const MAX_CHARACTERS: usize = 1000;

/// Recent refusals of a cluster.
#[derive(Debug, Default)]
pub struct Refusals {
    window_start: Mono,
    /// Number of refusals in the window, by API key and error code.
    counts: BTreeMap<(i16, i16), u64>,
}

impl Refusals {
    /// Describes a request with errors, unless they are ordinary or were just described many times.
    pub fn line(&mut self, node: NodeId, refused: ServedRequest) -> Option<String> {
        let api_key = refused.header.api_key;
        let now = refused.received.mono;
        let code = *refused.errors.iter().find(|code| is_notable(&refused, **code))?;

        if now > self.window_start + WINDOW {
            *self = Self { window_start: now, counts: BTreeMap::new() };
        }
        let count = self.counts.entry((api_key, code.0)).or_default();
        *count += 1;
        if *count > LINES_PER_WINDOW {
            return None;
        }

        let more = if *count == LINES_PER_WINDOW { " (more of these are left out for a second)" } else { "" };
        let client = refused.header.client_id.clone().unwrap_or_default();
        let line = format!(
            "node {node} refused {} of client {client:?}: {}",
            api_name(api_key)?,
            errors(node, refused)
        );
        Some(line.chars().take(MAX_CHARACTERS).chain(more.chars()).collect())
    }
}

pub(crate) fn is_notable(refused: &ServedRequest, code: ErrorCode) -> bool {
    match ErrorKind::of(refused.header.api_key, code) {
        _ if refused.rule_that_returned(code).is_some() => true,
        ErrorKind::Ordinary => code == ErrorCode::TOPIC_ALREADY_EXISTS && refused.source == Source::Client,
        // `kr` looks for topics before it creates them, and waits for leaders.
        ErrorKind::Transient => refused.source == Source::Client || is_write(refused),
        ErrorKind::Permanent => true,
    }
}

fn is_write(refused: &ServedRequest) -> bool {
    refused.header.api_key == ApiKey::Produce as i16
}

/// Returns the notable errors with their items. It drops the messages of the request that are too large to decode.
pub(crate) fn notable_errors(node: NodeId, refused: &mut ServedRequest) -> Vec<RequestError> {
    if refused.request.len() > MAX_MESSAGE_BYTES || is_write(refused) {
        refused.request.clear();
    }
    if refused.response_bytes() > MAX_MESSAGE_BYTES {
        refused.response.clear();
    }

    // A message may repeat a secret, which only the request would reveal as one.
    let shows_messages = !refused.request.is_empty() || is_write(refused);
    let mut errors = TraceLine::new(node, refused, refused.received.mono, false).errors;
    errors.retain(|error| is_notable(refused, ErrorCode(error.code)));
    errors.iter_mut().filter(|_| !shows_messages).for_each(|error| error.message = None);
    errors
}

/// Formats the first errors with their items.
fn errors(node: NodeId, mut refused: ServedRequest) -> String {
    let errors = notable_errors(node, &mut refused);
    let omitted = errors.len().saturating_sub(MAX_ITEMS);
    let mut parts = Vec::new();
    for error in errors.into_iter().take(MAX_ITEMS) {
        let mut part = error.name;
        part.extend(error.item.map(|item| format!(" for {item}")));
        part.extend(error.message.map(|message| format!(" ({message})")));
        part.extend(error.rule.map(|rule| format!(" because of fault rule {rule}")));
        parts.push(part);
    }
    parts.extend(remainder(omitted));
    parts.join(", ")
}

#[cfg(test)]
mod tests {
    use kr_wire::messages::{HeartbeatRequest, HeartbeatResponse};

    use super::*;
    use crate::samples::served;

    fn heartbeat(code: ErrorCode, seconds: u64) -> ServedRequest {
        let mut refused = served(
            HeartbeatRequest::default(),
            Some(HeartbeatResponse::default().with_error_code(code.0).into()),
        );
        refused.received.mono = Mono::default() + Duration::from_secs(seconds);
        refused
    }

    #[test]
    fn ordinary_and_repeated_errors_are_left_out() {
        let mut refusals = Refusals::default();
        let mut line = |code, seconds| refusals.line(NodeId(1), heartbeat(code, seconds));
        assert_eq!(line(ErrorCode::REBALANCE_IN_PROGRESS, 0), None);
        assert_eq!((0..100).filter_map(|_| line(ErrorCode::UNKNOWN_MEMBER_ID, 0)).count(), 10);
        assert!(line(ErrorCode::ILLEGAL_GENERATION, 0).is_some());
        let later = line(ErrorCode::UNKNOWN_MEMBER_ID, 2).unwrap();
        assert_eq!(later, "node 1 refused Heartbeat of client \"app\": UNKNOWN_MEMBER_ID");
    }
}
