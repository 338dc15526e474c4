//! Planted bugs. They prove that the tests and the simulator detect violations. Without the feature `mutants` there are
//! none.

/// Planted bug.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mutant {
    /// Recovery does not restore the producer state from the batches, so duplicates are accepted after a crash.
    ProducerStateNotRebuilt,
    /// Recovery does not remove invalid data at the end of the file.
    TornTailKept,
    /// A new replica rejects the batch that contains its log start offset.
    BatchAroundLogStartRefused,
    /// Compaction also removes the latest value of a key.
    LastValueCleaned,
    /// A cleaned segment replaces others before its content is durable.
    CleanedSegmentNotSynced,
    /// A file operation that Windows refuses once is not repeated.
    RefusalNotRepeated,
    /// The files in a directory stay open although Windows refuses to rename it.
    RenamedFilesStayOpen,
}

#[cfg(any(test, feature = "mutants"))]
mod planted {
    use std::cell::Cell;

    use super::Mutant;

    thread_local! {
        static PLANTED: Cell<Option<Mutant>> = const { Cell::new(None) };
    }

    /// Enables a planted bug in this thread, or disables it with `None`.
    pub fn plant(mutant: Option<Mutant>) {
        PLANTED.set(mutant);
    }

    pub(crate) fn planted(mutant: Mutant) -> bool {
        PLANTED.get() == Some(mutant)
    }
}

#[cfg(any(test, feature = "mutants"))]
pub use planted::plant;
#[cfg(any(test, feature = "mutants"))]
pub(crate) use planted::planted;

/// Returns true if a bug is planted in this thread.
#[cfg(not(any(test, feature = "mutants")))]
pub(crate) fn planted(_mutant: Mutant) -> bool {
    false
}
