//! Stops a trim or a lossy config change if one of its topics cannot be found. Pure.
//!
//! That name may be a stray word which changes the meaning of the command: in `orders retention.ms=7 days`, it is the unit.

use kr_client::{ErrorCode, ResourceName};
use kr_text::duration::parse_span;
use kr_text::size::parse_bytes;

use super::{Reviewed, Risk};
use crate::change::{Change, Source};
use crate::report::Failure;

/// Name of the failure of a pattern.
const NO_MATCH: &str = "NO_MATCH";

impl Reviewed {
    /// Returns the failures of patterns that match no topic beside others, if these count as stray words.
    ///
    /// A regular clean-up lists patterns that sometimes match nothing. So only a unit counts, and it does not stop a trim.
    pub fn unmatched_patterns(&self, patterns: &[String]) -> Vec<Failure> {
        let is_lossy_config = matches!(self.intent.changes.as_slice(), [Change::SetConfigs(..)])
            && self.review.risk == Risk::Lossy;
        let failure =
            |pattern: &String| Failure::new(NO_MATCH, pattern, format!("no topic matches \"{pattern}\""));
        patterns.iter().filter(|pattern| is_lossy_config && is_unit(pattern)).map(failure).collect()
    }

    /// Returns the name that stops the whole change. `failures` are the targets that the command has left out.
    pub fn stray_word<'a>(&self, failures: &'a [Failure]) -> Option<&'a str> {
        let loses_records = match self.intent.changes.as_slice() {
            [Change::TrimPartitions(trims)] => !trims.is_empty(),
            [Change::SetConfigs(..)] => self.review.risk == Risk::Lossy,
            _ => false,
        };
        if !loses_records || self.intent.source != Source::Command {
            return None;
        }
        failures.iter().find(|failure| may_be_no_topic(failure)).map(|failure| failure.target.as_str())
    }
}

fn is_unit(word: &str) -> bool {
    let amount = format!("1{word}");
    parse_span(&amount).is_some() || parse_bytes(&amount).is_ok()
}

fn may_be_no_topic(failure: &Failure) -> bool {
    // Brokers do not tell a user without permissions whether a topic exists.
    let codes = [ErrorCode::INVALID_TOPIC_EXCEPTION, ErrorCode::TOPIC_AUTHORIZATION_FAILED];
    matches!(failure.unknown.as_deref(), Some(ResourceName::Topic(_)))
        || failure.name == NO_MATCH
        || failure.code.is_some_and(|code| codes.contains(&ErrorCode(code)))
}
