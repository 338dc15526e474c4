//! One fact about a cluster: its value, or the reason why all or a part of it is missing.

use std::ops::{Deref, DerefMut};

/// Reason why a fact is missing or incomplete.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Missing {
    /// It was not requested, or has not arrived yet.
    NotRead,
    /// The cluster does not have it, like a quorum in ZooKeeper mode.
    NotOffered,
    /// It could not be read, which is no evidence of a failure in the cluster.
    Unavailable(String),
    /// Its source does not answer, which is a symptom.
    NoAnswer(String),
}

/// Known part of a fact, with the reason why the rest is missing.
///
/// It dereferences to the known part, because a problem in that part is real. A rule that concludes something from the
/// absence of an object must use [`Self::if_complete`] or [`Self::is_complete`].
#[derive(Clone, Debug)]
pub struct Fact<T> {
    known: T,
    missing: Option<Missing>,
}

impl<T> Fact<T> {
    /// Creates a fact that is complete unless there is a reason.
    pub fn new(known: T, missing: Option<Missing>) -> Self {
        Self { known, missing }
    }

    /// Creates a fact that was read completely.
    pub fn complete(value: T) -> Self {
        Self::new(value, None)
    }

    /// Creates a fact of which only a selection was read.
    pub fn selection(known: T) -> Self {
        Self::new(known, Some(Missing::NotRead))
    }

    /// Returns true if nothing is missing.
    pub fn is_complete(&self) -> bool {
        self.missing.is_none()
    }

    /// Returns the value if nothing is missing.
    pub fn if_complete(&self) -> Option<&T> {
        self.is_complete().then_some(&self.known)
    }

    /// Returns the reason why something is missing.
    pub fn why_missing(&self) -> Option<&Missing> {
        self.missing.as_ref()
    }

    /// Records that a part is missing. An earlier reason stays, unless it is [`Missing::NotRead`].
    pub(crate) fn mark_missing(&mut self, reason: Missing) {
        if matches!(self.missing, None | Some(Missing::NotRead)) {
            self.missing = Some(reason);
        }
    }
}

impl<T: Default> Fact<T> {
    /// Creates a fact of which nothing is known.
    pub fn missing(reason: Missing) -> Self {
        Self::new(T::default(), Some(reason))
    }

    /// Creates a fact that was not requested.
    pub fn unread() -> Self {
        Self::missing(Missing::NotRead)
    }
}

impl<T> Deref for Fact<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.known
    }
}

impl<T> DerefMut for Fact<T> {
    fn deref_mut(&mut self) -> &mut T {
        &mut self.known
    }
}

impl<'a, T> IntoIterator for &'a Fact<Vec<T>> {
    type Item = &'a T;
    type IntoIter = std::slice::Iter<'a, T>;

    fn into_iter(self) -> Self::IntoIter {
        self.known.iter()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::tests::{CASES, healthy};
    use crate::{Data, Excused, Facts, diagnose};

    fn unavailable() -> Missing {
        Missing::Unavailable("denied".to_owned())
    }

    #[test]
    fn unread_facts_have_no_cause() {
        assert!(diagnose(&Facts::unread()).is_empty());
    }

    #[test]
    fn missing_data_removes_only_an_alarm_that_follows_from_an_absence() {
        let alarms = |facts: &Facts| diagnose(facts).iter().filter(|cause| cause.is_alarm()).count();
        for (check, cause_problem) in CASES {
            for &data in Data::ALL.iter() {
                let mut facts = healthy();
                cause_problem(&mut facts);
                // The offsets topic may be among the hidden ones.
                let expected = if matches!((*check, data), ("S07", Data::Topics | Data::Replicas)) {
                    0
                } else {
                    alarms(&facts)
                };

                facts.mark_missing(data, unavailable());
                assert_eq!(alarms(&facts), expected, "{check} with incomplete {data:?}");
            }
        }
    }

    #[test]
    fn only_a_silent_quorum_is_lost() {
        for (reason, is_lost) in [(Missing::NoAnswer(String::new()), true), (unavailable(), false)] {
            let mut facts = Facts { quorum: Fact::missing(reason), ..healthy() };
            facts.mark_missing(Data::Quorum, unavailable());
            assert_eq!(facts.is_quorum_lost(), is_lost);
        }
    }

    #[test]
    fn unavailable_history_is_named() {
        let sentences = |history| {
            let unread_history = Facts { history, ..healthy() }.unread_history();
            Excused { unread_history, ..Excused::default() }.describe()
        };
        assert_eq!(
            sentences(Fact::missing(unavailable())),
            ["not checked: recent failures and elections: denied"]
        );
        assert_eq!(sentences(healthy().history), [""; 0]);
    }
}
