//! Events that an operation reports while it runs: findings, progress, and undo data.
//!
//! Results are return values. An event is something that must reach the user or the journal even if the operation fails
//! or is interrupted afterwards.

use std::collections::BTreeMap;

use kr_client::undo::{UndoData, WriterStart};
use kr_text::list::remainder;

use crate::finding::Finding;

/// Maximum number of warnings of one kind.
const WARNINGS_MAX: usize = 10;

/// Event of a running operation. Texts are lower-case, without a full stop.
#[derive(Debug)]
pub enum Event {
    /// Notes or missing parts of one kind. Consequences and mistakes must be known before the change, in its review.
    Findings(Vec<Finding>),
    /// Problem of the cluster or of a read. A problem of a change is a finding.
    Warning(String),
    /// Advice about the preceding warning.
    Hint(String),
    /// Progress that the user may turn off.
    Status(String),
    /// Progress of a step that copies data.
    Progress(StepProgress),
    /// End of that step, successful or not.
    ProgressEnded,
    /// Progress that the journal must know.
    Undo(UndoEvent),
}

/// Progress of a change, with the data that undoes it.
#[derive(Debug)]
pub enum UndoEvent {
    /// A step is about to be sent. The journal must get these parts first.
    Planned(Vec<UndoData>),
    /// One part of a step with several requests is about to be sent. Later parts are certainly not made yet.
    Started(UndoData),
    /// The cluster has answered, and has made these of the announced parts.
    Completed(Vec<UndoData>),
    /// These producers are about to write to topics that the change has created.
    Writing(Vec<WriterStart>),
    /// The change has written this number of records to each of these topics. `is_exact` is false if more may have arrived.
    Written { counts: BTreeMap<String, i64>, is_exact: bool },
}

/// Progress of a step that copies data.
#[derive(Debug)]
pub struct StepProgress {
    /// Short name of the step, such as `moving replicas`.
    pub label: &'static str,
    /// Bytes that are copied.
    pub done: u64,
    /// Bytes to copy in total; 0 if unknown.
    pub total: u64,
    /// State of the step, with the reason for a delay.
    pub state: String,
}

/// Receiver of the events of an operation.
pub trait Observer {
    /// Handles an event.
    fn notify(&mut self, event: Event);
}

/// Collects the events, for callers that want them as values.
impl Observer for Vec<Event> {
    fn notify(&mut self, event: Event) {
        self.push(event);
    }
}

impl dyn Observer + '_ {
    /// Reports a problem of the cluster or of a read.
    pub fn warn(&mut self, text: String) {
        self.notify(Event::Warning(text));
    }

    /// Reports the data that undoes a part of the change.
    pub fn record(&mut self, event: UndoEvent) {
        self.notify(Event::Undo(event));
    }

    /// Reports progress.
    pub fn status(&mut self, text: String) {
        self.notify(Event::Status(text));
    }

    /// Reports a fact that is true and harmless.
    pub fn note(&mut self, text: String) {
        self.report([Finding::note(text)]);
    }

    /// Reports a missing part of the result, so that the exit code is not 0.
    pub fn incomplete(&mut self, text: String) {
        self.report([Finding::incomplete(text)]);
    }

    /// Reports notes or missing parts of one kind.
    pub fn report(&mut self, findings: impl IntoIterator<Item = Finding>) {
        self.notify(Event::Findings(findings.into_iter().collect()));
    }
}

/// Reports the first warnings of one kind, and the number of the others.
pub fn warn_each(observer: &mut dyn Observer, warnings: impl IntoIterator<Item = String>) {
    let mut warnings = warnings.into_iter();
    warnings.by_ref().take(WARNINGS_MAX).for_each(|warning| observer.warn(warning));
    if let Some(more) = remainder(warnings.count()) {
        observer.warn(format!("{more} of this kind"));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn warnings_beyond_the_limit_are_counted() {
        let mut events = Vec::new();
        warn_each(&mut events, (0..WARNINGS_MAX + 3).map(|number| number.to_string()));
        assert_eq!(events.len(), WARNINGS_MAX + 1);
        assert!(matches!(events.last(), Some(Event::Warning(text)) if text == "and 3 more of this kind"));
    }
}
