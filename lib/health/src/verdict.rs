//! First line of `kr doctor`, `kr explain`, `kr pulse` and the screen. It names the worst cause. Pure.

use kr_kafka::finding::Severity;
use kr_text::count::counted;
use kr_text::list::remainder;

use crate::cause::Cause;

/// Part of the cluster that a diagnosis has checked.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Checked {
    /// The whole cluster.
    Cluster,
    /// All that a user with rights on some topics and groups can see.
    Visible,
    /// Less than that, but no read has failed.
    Part,
    /// A read has failed.
    Incomplete,
}

kr_text::named_enum! {
    /// Overall state of what was checked.
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    pub enum Outcome {
        /// There is an alarm, or a check has found an error.
        NotHealthy = "Not healthy",
        /// A check has found something without a known cause.
        NeedsAttention = "Needs attention",
        /// There is no alarm in the data, but a read has failed.
        Unknown = "Health unknown",
        /// Something may become an alarm.
        NoAlarmYet = "No alarm yet",
        /// Only groups may get an alarm, and the whole cluster was checked.
        BrokersHealthy = "Brokers healthy",
        /// Nothing is wrong in the part that was checked.
        NoProblems = "No errors or warnings",
        /// Nothing is wrong.
        Healthy = "Healthy",
    }

    /// Returns the first words of the line.
    pub fn words;
}

/// Finding of a check that needs attention, and that no named cause explains.
#[derive(Clone, Copy, Debug)]
pub struct OtherProblem<'a> {
    /// Severity.
    pub severity: Severity,
    /// Short statement with its object.
    pub title: &'a str,
}

/// Content of the first line.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Verdict {
    /// Overall state.
    pub outcome: Outcome,
    /// Title of the worst problem.
    pub worst: Option<String>,
    /// Effects of the worst problem.
    pub effects: Vec<String>,
    /// Groups that are late or stand still, unless they are the worst problem.
    pub delayed: Option<String>,
    /// Number of the problems that are not named.
    pub unnamed: usize,
}

impl Verdict {
    /// Judges causes and other problems, each sorted by urgency. A cause is named before any other problem, so that a
    /// command with more checks begins like the others.
    pub fn new(causes: &[Cause], others: &[OtherProblem<'_>], checked: Checked) -> Self {
        let notable: Vec<&Cause> = causes.iter().filter(|cause| cause.is_notable()).collect();
        let outcome = outcome(&notable, others, checked);

        let Some((first, rest)) = notable.split_first() else {
            let worst = others.first().map(|other| other.title.to_owned());
            let unnamed = others.len().saturating_sub(1);
            return Self { outcome, worst, effects: Vec::new(), delayed: None, unnamed };
        };

        let (delays, further): (Vec<&Cause>, Vec<&Cause>) =
            rest.iter().partition(|cause| cause.delay.is_some());
        // The causes of one object may be only some of those that are joined.
        let alike = further.iter().filter(|cause| cause.is_joined_with(first)).count();
        let (title, effects, named) = match first.joint.as_deref().filter(|joint| joint.size == alike + 1) {
            Some(joint) => (&joint.title, joint.effects.describe(), alike),
            None => (&first.title, first.effects.describe(), 0),
        };

        let unnamed = further.len() - named + others.len();
        match &first.delay {
            Some(delay) => Self {
                outcome,
                worst: Some(with_others(delay, delays.len())),
                effects,
                delayed: None,
                unnamed,
            },
            None => {
                let delay = delays.first().and_then(|cause| cause.delay.as_deref());
                let delayed = delay.map(|delay| with_others(delay, delays.len() - 1));
                Self { outcome, worst: Some(title.clone()), effects, delayed, unnamed }
            }
        }
    }

    /// Returns the outcome with the worst problem, such as `Not healthy: broker 2 is down`.
    pub fn headline(&self) -> String {
        let words = self.outcome.words();
        match &self.worst {
            // The problem is not the reason why the health is unknown.
            Some(worst) if self.outcome == Outcome::Unknown => format!("{words}; {worst}"),
            Some(worst) => format!("{words}: {worst}"),
            None => words.to_owned(),
        }
    }

    /// Returns the headline with the effects, the delayed groups and the number of further problems.
    pub fn line(&self) -> String {
        let mut line = self.headline();
        if !self.effects.is_empty() {
            line += &format!(" ({})", self.effects.join(", "));
        }
        if let Some(delayed) = &self.delayed {
            line += &format!("; {delayed}");
        }
        if self.unnamed > 0 {
            line += &format!(", and {}", counted(self.unnamed, "more problem"));
        }
        line
    }
}

fn outcome(notable: &[&Cause], others: &[OtherProblem<'_>], checked: Checked) -> Outcome {
    let has_error = others.iter().any(|other| other.severity >= Severity::Error);
    if has_error || notable.iter().any(|cause| cause.is_alarm()) {
        return Outcome::NotHealthy;
    }
    if !others.is_empty() {
        return Outcome::NeedsAttention;
    }

    let are_all_groups = notable.iter().all(|cause| cause.delay.is_some());
    match checked {
        Checked::Incomplete => Outcome::Unknown,
        Checked::Cluster | Checked::Visible if notable.is_empty() => Outcome::Healthy,
        Checked::Part if notable.is_empty() => Outcome::NoProblems,
        Checked::Cluster if are_all_groups => Outcome::BrokersHealthy,
        Checked::Cluster | Checked::Visible | Checked::Part => Outcome::NoAlarmYet,
    }
}

/// Appends the number of other delayed groups.
fn with_others(delay: &str, others: usize) -> String {
    remainder(others).map_or_else(|| delay.to_owned(), |others| format!("{delay}, {others}"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{CauseKind, Effects};

    fn dead_broker(id: i32) -> Cause {
        let effects = Effects { under_replicated: 56, ..Effects::default() };
        Cause { effects, ..Cause::new(CauseKind::BrokerDown, "", format!("broker {id} is down")) }
    }

    fn stuck(group: &str) -> Cause {
        Cause { delay: Some(format!("group {group} is stuck")), ..Cause::new(CauseKind::StuckGroup, "", "") }
            .noted()
    }

    fn line(causes: &[Cause], others: &[Severity], checked: Checked) -> String {
        let others: Vec<_> =
            others.iter().map(|&severity| OtherProblem { severity, title: "finding" }).collect();
        Verdict::new(causes, &others, checked).line()
    }

    #[test]
    fn worst_cause_comes_before_any_finding_and_delayed_groups_are_never_only_counted() {
        assert_eq!(
            line(
                &[dead_broker(2), dead_broker(3), stuck("a"), stuck("b")],
                &[Severity::Error],
                Checked::Cluster
            ),
            "Not healthy: broker 2 is down (56 partitions under-replicated); group a is stuck, and 1 more, and 2 more problems"
        );
        assert_eq!(
            line(&[stuck("a")], &[Severity::Warning], Checked::Cluster),
            "Needs attention: group a is stuck, and 1 more problem"
        );
        assert_eq!(line(&[], &[Severity::Error], Checked::Cluster), "Not healthy: finding");
    }

    #[test]
    fn note_is_named_only_if_it_may_become_an_alarm() {
        let resting = Cause::new(CauseKind::StoppedGroup, "", "group nightly has no members").noted();

        assert_eq!(line(&[resting], &[], Checked::Cluster), "Healthy");
        assert_eq!(line(&[stuck("a")], &[], Checked::Cluster), "Brokers healthy: group a is stuck");
        assert_eq!(line(&[stuck("a")], &[], Checked::Visible), "No alarm yet: group a is stuck");
        assert!(
            line(&[dead_broker(2).noted()], &[], Checked::Cluster)
                .starts_with("No alarm yet: broker 2 is down")
        );
    }

    #[test]
    fn failed_read_hides_no_alarm_and_is_never_healthy() {
        assert_eq!(line(&[], &[], Checked::Incomplete), "Health unknown");
        assert!(line(&[dead_broker(2)], &[], Checked::Incomplete).starts_with("Not healthy: broker 2"));
    }
}
