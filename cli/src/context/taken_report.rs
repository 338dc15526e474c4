//! Hands the report of a command to the script of Kafka's that runs it, which prints the result in its own words.

use std::any::Any;

use kr_ops::report::{Failure, Report};

use crate::output::Item;

type BoxedItems = Box<dyn Any + Send + Sync>;

/// Receiver of a report, in place of standard output.
pub(crate) struct TakenReport {
    copy_items: fn(&dyn Any) -> Option<BoxedItems>,
    items: Option<BoxedItems>,
    failures: Vec<Failure>,
}

impl TakenReport {
    /// Returns a receiver that keeps only the failures.
    pub(crate) fn without_items() -> Self {
        Self { copy_items: |_| None, items: None, failures: Vec::new() }
    }

    /// Returns a receiver that also keeps the items, if they have this type.
    pub(crate) fn with_items<T: Item + Clone + Send + Sync>() -> Self {
        Self {
            copy_items: |items| Some(Box::new(items.downcast_ref::<Vec<T>>()?.clone())),
            ..Self::without_items()
        }
    }

    pub(super) fn receive(&mut self, items: &dyn Any, failures: &[Failure]) {
        self.items = (self.copy_items)(items);
        self.failures = failures.to_vec();
    }

    /// Returns the message of the first failure.
    pub(crate) fn first_failure(&self) -> Option<&str> {
        self.failures.first().map(|failure| failure.message.as_str())
    }

    /// Returns the report, or `None` if the command has shown none with such items.
    pub(crate) fn into_report<T: Item>(self) -> Option<Report<T>> {
        Some(Report { items: *self.items?.downcast().ok()?, failures: self.failures, applied: None })
    }

    /// Drops the failures.
    pub(crate) fn forget_failures(&mut self) {
        self.failures.clear();
    }
}
