//! Failed logins: their delayed responses, and the log lines that were written recently.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use kr_wire::message::ResponseKind;
use kr_wire::time::Mono;

use crate::event::ConnId;
use crate::request::Token;

/// Time for which the same failure is not logged again. Otherwise, one client that retries would use up the rate limit
/// of the log and hide the failures of others.
const REPEAT_AFTER: Duration = Duration::from_secs(60);
/// Maximum number of lines to remember.
const MAX_LINES: usize = 256;

/// Cause of a login with an unknown name. The name is left out, because a client may have swapped it with its password.
pub(crate) const UNKNOWN_USER: &str = "unknown user (the name is not shown, because it may be a password)";

/// Connection that is closed after a delay, which slows down clients that guess passwords or retry in a loop.
pub(crate) struct DelayedClose {
    pub(crate) at: Mono,
    pub(crate) conn: ConnId,
    pub(crate) response: Option<(Token, ResponseKind)>,
}

/// Recent failures of logins.
#[derive(Default)]
pub(crate) struct LoginFailures {
    /// Connections to close, oldest first.
    pub(crate) delayed: VecDeque<DelayedClose>,
    /// Lines with the time from which they may be logged again.
    logged: BTreeMap<String, Mono>,
}

impl LoginFailures {
    pub(crate) fn next_deadline(&self) -> Option<Mono> {
        self.delayed.front().map(|delayed| delayed.at)
    }

    /// Returns true if a line was not logged recently, and remembers it.
    pub(crate) fn is_new(&mut self, line: &str, now: Mono) -> bool {
        self.logged.retain(|_, until| now < *until);
        let is_new = !self.logged.contains_key(line);
        if is_new && self.logged.len() < MAX_LINES {
            self.logged.insert(line.to_owned(), now + REPEAT_AFTER);
        }
        is_new
    }
}

/// Quotes text from a client for the log: shortened, and without control characters.
pub(crate) fn quoted(text: &str) -> String {
    const MAX_CHARACTERS: usize = 200;
    format!("{:?}", text.chars().take(MAX_CHARACTERS).collect::<String>())
}
