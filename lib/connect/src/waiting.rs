//! Waits for the result of a change.
//!
//! Workers answer before they act, and publish states a moment later. So the first state after a change may be the old one, and
//! a task that fails at its start is running for a moment.

use std::collections::BTreeMap;
use std::time::Duration;

use kr_client::undo::TargetState;
use kr_http::Error;
use kr_maps::CollectMap;
use tokio::time::{Instant, sleep};

use crate::connect::Connect;
use crate::connector::{State, Summary};

const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// Time for which all tasks must run.
const STEADY: Duration = Duration::from_secs(3);
/// Time after which a failure is new, even if no other state was seen in between.
const FAILURE_OUTDATED: Duration = Duration::from_secs(5);
/// Time after which a connector without tasks is not expected to get some.
const TASKS_EXPECTED: Duration = Duration::from_secs(10);

/// Result of a wait for one connector.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Arrival {
    /// It has the wanted state.
    Reached,
    /// It has failed.
    Failed,
    /// The time is up.
    Late,
}

/// States of one connector so far.
struct Watch {
    goal: TargetState,
    /// Latest state, with the time at which it was first seen.
    latest: Option<(State, Instant)>,
    has_changed: bool,
}

impl Watch {
    /// Notes a state, and returns the result if it is clear. At the last look, a state need not be steady.
    fn see(&mut self, seen: &Summary, now: Instant, is_last: bool) -> Option<Arrival> {
        let since = match self.latest {
            Some((state, since)) if state == seen.state => since,
            earlier => {
                self.has_changed |= earlier.is_some();
                now
            }
        };
        self.latest = Some((seen.state, since));
        let has_lasted = |time| is_last || now - since >= time;

        match (self.goal, seen.state) {
            (TargetState::Running, State::Running) if has_lasted(STEADY) => Some(Arrival::Reached),
            (TargetState::Running, State::NoTasks) if has_lasted(TASKS_EXPECTED) => Some(Arrival::Reached),
            (TargetState::Paused, State::Paused) | (TargetState::Stopped, State::Stopped) => {
                Some(Arrival::Reached)
            }
            (_, State::Failed) if self.has_changed || has_lasted(FAILURE_OUTDATED) => Some(Arrival::Failed),
            _ => is_last.then_some(Arrival::Late),
        }
    }
}

impl Connect {
    /// Waits until each connector has its state or has failed. Those without a result at the time limit are
    /// [`Arrival::Late`]. Also returns the last summary of each, unless it was never listed.
    pub async fn wait_for(
        &self,
        goals: &BTreeMap<String, TargetState>,
    ) -> Result<BTreeMap<String, (Arrival, Option<Summary>)>, Error> {
        let limit = self.time_limit();
        let watch = |goal: &TargetState| Watch { goal: *goal, latest: None, has_changed: false };
        let mut watches: BTreeMap<&str, Watch> =
            goals.iter().map(|(name, goal)| (name.as_str(), watch(goal))).collect_map();
        let mut results = goals.keys().map(|name| (name.clone(), (Arrival::Late, None))).collect_map();

        while !watches.is_empty() {
            let names = watches.keys().copied().collect();
            let summaries = self.list_named(&names).await?;
            let is_last_poll = limit.left() <= POLL_INTERVAL;

            for summary in summaries {
                let Some(watch) = watches.get_mut(summary.name.as_str()) else { continue };
                if let Some(arrival) = watch.see(&summary, Instant::now(), is_last_poll) {
                    watches.remove(summary.name.as_str());
                    results.insert(summary.name.clone(), (arrival, Some(summary)));
                }
            }
            if is_last_poll || watches.is_empty() {
                break;
            }
            sleep(POLL_INTERVAL).await;
        }
        Ok(results)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::connector::{Connector, Expanded};

    /// Returns the result of a restart after which the states follow each other by seconds, and the second in which it is clear.
    fn after_restart(states: &[State]) -> Option<(Arrival, u64)> {
        let summary = Connector::new(String::new(), Expanded { info: None, status: None }).summary();
        let mut watch = Watch { goal: TargetState::Running, latest: None, has_changed: false };
        let began = Instant::now();
        (0..).zip(states).find_map(|(second, state)| {
            let seen = Summary { state: *state, ..summary.clone() };
            Some((watch.see(&seen, began + Duration::from_secs(second), false)?, second))
        })
    }

    #[test]
    fn old_failure_and_brief_success_decide_nothing() {
        use State::*;
        assert_eq!(
            after_restart(&[Failed, Failed, Changing, Running, Running, Running, Running]),
            Some((Arrival::Reached, 6))
        );
        assert_eq!(after_restart(&[Running, Running, Failed]), Some((Arrival::Failed, 2)));
        assert_eq!(after_restart(&[Failed; 9]), Some((Arrival::Failed, 5)));
        assert_eq!(after_restart(&[Unassigned; 20]), None);
    }
}
