//! Delays the response to each writing request of each changing command in turn, and sends a signal while the command waits.
//!
//! Afterwards, `kr undo ID` must restore everything that it restores after an undisturbed run.

use std::collections::BTreeSet;

use super::cases::{self, Case};
use super::requests::{self, Request};
use super::twin::{State, Twin, difference};
use crate::text;

/// Number of cases in the sample, besides the marked ones.
const SAMPLED_CASES: usize = 2;
const SIGNALS: [&str; 2] = ["-INT", "-TERM"];

/// States of an undisturbed run.
struct Reference {
    before: State,
    after_undo: State,
}

impl Reference {
    /// Returns true if a state has all facts that the undo of the twin restores, and no object that it removes.
    fn is_restored(&self, state: &State) -> bool {
        let names: BTreeSet<_> = self.before.union(&self.after_undo).map(|fact| &fact.names).collect();
        let has_old_facts = self.before.intersection(&self.after_undo).all(|fact| state.contains(fact));
        has_old_facts && state.iter().all(|fact| names.contains(&fact.names))
    }
}

/// Undoes the entries of the journal after the first `old_entries`, and returns the messages.
fn undo_new_entries(twin: &Twin, old_entries: usize) -> String {
    let mut messages = String::new();
    for entry in twin.journal().split_off(old_entries).iter().rev() {
        let id = entry["id"].as_str().expect("the value is a string");
        messages += &text(&twin.user.kr(&["undo", id, "--yes"]).stderr);
    }
    messages
}

fn judge(case: &Case) -> Vec<String> {
    let twin = Twin::new(case);
    let old_entries = twin.journal().len();
    let before = twin.settled_state();
    let (output, writes) = requests::run_traced(&twin, &case.confirmed_line());
    assert!(output.status.success(), "{case}: {}", text(&output.stderr));

    let after_change = twin.settled_state();
    undo_new_entries(&twin, old_entries);
    let reference = Reference { before, after_undo: twin.settled_state() };
    drop(twin);
    // No undo exists for this change, such as a trim.
    if reference.after_undo == after_change {
        return Vec::new();
    }

    let mut findings = Vec::new();
    for request in &writes {
        for signal in SIGNALS {
            let finding = judge_signal(case, request, signal, &reference);
            findings.extend(finding.map(|finding| format!("kill {signal} during {request}: {finding}")));
        }
    }
    findings
}

fn judge_signal(case: &Case, request: &Request, signal: &str, reference: &Reference) -> Option<String> {
    let twin = Twin::new(case);
    let old_entries = twin.journal().len();
    if !requests::run_interrupted(&twin, &case.confirmed_line(), request, signal) {
        return Some("only the twin sent this request".to_owned());
    }

    // The brokers must show the change before the undo reads them.
    twin.settled_state();
    let messages = undo_new_entries(&twin, old_entries);
    let state = twin.state_after_waiting_until(|state| reference.is_restored(state));
    let is_restored = reference.is_restored(&state);
    (!is_restored).then(|| format!("{}; undo: {messages:?}", difference(&reference.before, &state)))
}

#[test]
fn interrupted_change_can_be_undone_like_its_twin() {
    let mut cases = cases::sample("interruptions", SAMPLED_CASES);
    cases.retain(Case::is_reviewed);
    super::assert_no_findings(cases, judge);
}
