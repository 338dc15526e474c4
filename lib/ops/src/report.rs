//! Results of operations on several targets: the items that were found or changed, and the targets that failed.

use std::collections::BTreeSet;

use kr_client::ErrorClass;
use kr_client::admin::Hidden;
use kr_text::causes::with_causes;
use kr_wire::error_code::ErrorCode;
use schemars::JsonSchema;
use serde::Serialize;

use crate::error::{Kind, OpsError};

/// One target that failed while others may have succeeded.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct Failure {
    /// Number of Kafka's error; null when the failure is not one of Kafka's.
    pub code: Option<i16>,
    /// Name of Kafka's error, such as `TOPIC_ALREADY_EXISTS`.
    pub name: String,
    /// Description of the failure and its object.
    pub message: String,
    /// The name of the target.
    pub target: String,
    /// Advice on stderr; not part of the document.
    #[serde(skip)]
    pub hint: Option<String>,
    /// Determines the exit code if the report contains only failures of this kind.
    #[serde(skip)]
    pub kind: Kind,
    /// Topic or group that does not exist, for "did you mean" suggestions.
    #[serde(skip)]
    pub unknown: Option<Box<kr_client::ResourceName>>,
    /// True if a request that changes the target got no response.
    #[serde(skip)]
    pub may_have_succeeded: bool,
}

impl Failure {
    /// Creates a failure that is not one of Kafka's. `name` identifies it in JSON documents.
    pub fn new(name: &str, target: impl Into<String>, message: impl Into<String>) -> Self {
        Self {
            code: None,
            name: name.to_owned(),
            message: message.into(),
            target: target.into(),
            hint: None,
            kind: Kind::Failed,
            unknown: None,
            may_have_succeeded: false,
        }
    }

    /// Adds advice for the user.
    #[must_use]
    pub fn hint(self, hint: impl Into<String>) -> Self {
        Self { hint: Some(hint.into()), ..self }
    }

    /// Creates the failure of a whole command.
    pub fn of_command(error: &OpsError) -> Self {
        let cause = error.client_error();
        let code = cause.and_then(kr_client::Error::code);
        Self {
            code: code.map(|code| code.0),
            name: code.map_or(error.kind.name(), |code| code.name()).to_owned(),
            message: with_causes(error),
            target: String::new(),
            hint: error.hints.first().cloned(),
            kind: error.kind,
            unknown: cause.and_then(kr_client::Error::unknown_resource).cloned().map(Box::new),
            may_have_succeeded: error.is_unknown_outcome(),
        }
    }

    /// Returns true if the cluster does not support the request.
    pub fn is_unsupported(&self) -> bool {
        self.name == ErrorCode::UNSUPPORTED_VERSION.name()
    }

    /// Returns true if the change may have been made despite the failure, because no response came in time.
    pub fn is_unknown_outcome(&self) -> bool {
        let timeouts = [ErrorClass::TimedOut.name(), ErrorCode::REQUEST_TIMED_OUT.name()];
        self.may_have_succeeded || timeouts.contains(&self.name.as_str())
    }

    /// Returns true if a cluster without an active controller can fail in this way.
    pub fn may_lack_controller(&self) -> bool {
        let is_temporary = self.code.is_some_and(|code| ErrorCode(code).is_retriable());
        self.unknown.is_none() && (self.kind == Kind::Unreachable || is_temporary)
    }

    /// Creates the failure of one target from an error of the schema registry or of Kafka Connect.
    pub fn of_service(target: impl Into<String>, error: &kr_registry::Error) -> Self {
        let failure = Self::new(error.class().name(), target, error.to_string());
        Self {
            hint: error.hint(),
            kind: error.class().into(),
            may_have_succeeded: error.may_have_been_done(),
            ..failure
        }
    }

    /// Creates the failure of one target from an error of the client.
    pub fn of(target: impl Into<String>, error: &kr_client::Error) -> Self {
        let code = error.code();
        let name = match (code, error) {
            (Some(code), _) => code.name(),
            // The client detected this before the broker could report it.
            (None, kr_client::Error::Unsupported { .. }) => ErrorCode::UNSUPPORTED_VERSION.name(),
            (None, kr_client::Error::TimedOut { is_unsent: true, .. }) => ErrorClass::Unreachable.name(),
            (None, _) => error.class().name(),
        };
        Self {
            code: code.map(|code| code.0),
            name: name.to_owned(),
            message: with_causes(error),
            target: target.into(),
            hint: error.hint().map(str::to_owned),
            kind: error.class().into(),
            unknown: error.unknown_resource().cloned().map(Box::new),
            may_have_succeeded: false,
        }
    }
}

/// Returns the failure of one target, unless the error concerns the whole registry.
pub fn failure_of_subject(target: &str, error: kr_registry::Error) -> Result<Failure, OpsError> {
    if error.is_unavailable() || error.may_have_been_done() {
        return Err(error.into());
    }
    Ok(Failure::of_service(target, &error))
}

/// Returns the successful results with their targets. Failures of the others are added to the list.
pub fn successes<K: ToString, T>(
    results: impl IntoIterator<Item = (K, Result<T, kr_client::Error>)>,
    failures: &mut Vec<Failure>,
) -> Vec<(K, T)> {
    let success = |(target, result): (K, Result<T, kr_client::Error>)| match result {
        Ok(value) => Some((target, value)),
        Err(error) => {
            failures.push(Failure::of(target.to_string(), &error));
            None
        }
    };
    results.into_iter().filter_map(success).collect()
}

/// Returns the failures among the results.
pub fn failures<K: ToString, T>(
    results: impl IntoIterator<Item = (K, Result<T, kr_client::Error>)>,
) -> Vec<Failure> {
    let failed = results.into_iter().filter_map(|(target, result)| Some((target, result.err()?)));
    failed.map(|(target, error)| Failure::of(target.to_string(), &error)).collect()
}

/// Result of an operation or a command.
#[derive(Debug)]
pub struct Report<T> {
    /// Items that the command found or changed.
    pub items: Vec<T>,
    /// Targets for which the command failed.
    pub failures: Vec<Failure>,
    /// For a change: true if it was made, false for a dry run (`--dry-run`). `None` for other commands.
    pub applied: Option<bool>,
}

impl<T> Report<T> {
    /// Records that a target failed and removes its item from the report.
    pub fn fail(&mut self, target: impl Into<String>, error: &kr_client::Error, is_its: impl Fn(&T) -> bool) {
        self.items.retain(|item| !is_its(item));
        self.failures.push(Failure::of(target, error));
    }

    /// Creates a report of items that were found.
    pub fn of(items: Vec<T>) -> Self {
        Self { items, failures: Vec::new(), applied: None }
    }

    /// Adds the errors among the results of a change to the failures, and removes their items. `target_of` returns the
    /// target that an item belongs to.
    pub fn record<K: Ord + ToString>(
        &mut self,
        results: impl IntoIterator<Item = (K, Result<(), kr_client::Error>)>,
        target_of: impl Fn(&T) -> K,
    ) {
        let mut failed = BTreeSet::new();
        for (target, result) in results {
            if let Err(error) = result {
                self.failures.push(Failure::of(target.to_string(), &error));
                failed.insert(target);
            }
        }
        self.items.retain(|item| !failed.contains(&target_of(item)));
    }
}

impl<T> Default for Report<T> {
    fn default() -> Self {
        Self::of(Vec::new())
    }
}

/// Returns the failure of a command whose verdict is about all objects, although some may be hidden.
pub fn hidden_failure(hidden: &Hidden) -> Failure {
    let kind = if hidden.needs.is_some() { Kind::Denied } else { Kind::Failed };
    Failure { kind, ..Failure::new("INCOMPLETE", hidden.subject, hidden.to_string()) }
}
