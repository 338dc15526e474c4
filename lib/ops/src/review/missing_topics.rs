//! Stops a trim or a lossy config change if one of its topics cannot be found. Pure.
//!
//! Only the cluster can show that such a name is none: in `kr topic trim orders 1`, it is meant as a partition.

use kr_client::{ErrorCode, ResourceName};

use super::{Reviewed, Risk};
use crate::change::{Change, Source};
use crate::report::Failure;

impl Reviewed {
    /// Returns the name that stops the whole change. `failures` are the targets that the command has left out.
    pub fn missing_topic<'a>(&self, failures: &'a [Failure]) -> Option<&'a str> {
        let loses_records = match self.intent.changes.as_slice() {
            [Change::TrimPartitions(trims)] => !trims.is_empty(),
            [Change::SetConfigs(..)] => self.review.risk == Risk::Lossy,
            _ => false,
        };
        if !loses_records || self.intent.source == Source::Computed {
            return None;
        }
        failures.iter().find(|failure| may_be_no_topic(failure)).map(|failure| failure.target.as_str())
    }
}

fn may_be_no_topic(failure: &Failure) -> bool {
    // Brokers do not tell a user without permissions whether a topic exists.
    let codes = [ErrorCode::INVALID_TOPIC_EXCEPTION, ErrorCode::TOPIC_AUTHORIZATION_FAILED];
    matches!(failure.unknown.as_deref(), Some(ResourceName::Topic(_)))
        || failure.code.is_some_and(|code| codes.contains(&ErrorCode(code)))
}
