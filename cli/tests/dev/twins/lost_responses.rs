//! Loses the response to each writing request of each changing command in turn.
//!
//! The run must end like its undisturbed twin, or report an unknown outcome on standard error and in the journal.

use std::process::Output;

use serde_json::Value;

use super::cases::{self, Case};
use super::requests::{self, Request};
use super::twin::{State, Twin, difference};
use crate::text;

/// Number of cases in the sample, besides the marked ones.
const SAMPLED_CASES: usize = 2;
/// Words with which a command reports an unknown outcome.
const ADMISSIONS: [&str; 3] = ["is unknown", "unknown outcome", "may have"];

/// Result of a run and of its undo.
struct Ending {
    exit_code: Option<i32>,
    stderr: String,
    /// Outcomes of the new entries in the journal.
    outcomes: Vec<String>,
    state: State,
    undo_exit_codes: Vec<Option<i32>>,
    state_after_undo: State,
}

impl Ending {
    /// Reads the result of a run, and undoes its entries in the journal.
    fn observe(twin: &Twin, output: &Output, old_entries: usize, expected: Option<&Self>) -> Self {
        let read_state = |expected: Option<&State>| match expected {
            Some(expected) => twin.state_after_waiting_for(expected),
            None => twin.settled_state(),
        };
        let field =
            |entry: &Value, name: &str| entry[name].as_str().expect("the value is a string").to_owned();

        let entries = twin.journal().split_off(old_entries);
        let state = read_state(expected.map(|expected| &expected.state));

        let undo = |entry| twin.user.kr(&["undo", &field(entry, "id"), "--yes"]).status.code();
        let undo_exit_codes = entries.iter().rev().map(undo).collect();
        Self {
            exit_code: output.status.code(),
            stderr: text(&output.stderr),
            outcomes: entries.iter().map(|entry| field(entry, "outcome")).collect(),
            state,
            undo_exit_codes,
            state_after_undo: read_state(expected.map(|expected| &expected.state_after_undo)),
        }
    }

    fn differences_from(&self, twin: &Self) -> Vec<String> {
        let mut differences = Vec::new();
        if self.exit_code != twin.exit_code {
            differences.push(format!("exit code {:?} instead of {:?}", self.exit_code, twin.exit_code));
        }
        if self.outcomes != twin.outcomes {
            differences.push(format!("journal {:?} instead of {:?}", self.outcomes, twin.outcomes));
        }
        if self.state != twin.state {
            differences.push(format!("state {}", difference(&twin.state, &self.state)));
        }
        if self.undo_exit_codes != twin.undo_exit_codes {
            differences
                .push(format!("undo {:?} instead of {:?}", self.undo_exit_codes, twin.undo_exit_codes));
        }
        if self.state_after_undo != twin.state_after_undo {
            differences
                .push(format!("after undo {}", difference(&twin.state_after_undo, &self.state_after_undo)));
        }
        differences
    }

    /// Returns true if the run reports an unknown outcome. A command that keeps no journal needs no entry.
    fn is_reported_as_unknown(&self, twin: &Self) -> bool {
        let is_on_stderr = ADMISSIONS.iter().any(|words| self.stderr.contains(words));
        let is_in_journal = self.outcomes.iter().any(|outcome| outcome == "unknown");
        is_on_stderr && (is_in_journal || twin.outcomes.is_empty())
    }
}

fn judge(case: &Case) -> Vec<String> {
    let twin = Twin::new(case);
    let old_entries = twin.journal().len();
    let (output, writes) = requests::run_traced(&twin, &case.confirmed_line());
    assert!(output.status.success(), "{case}: {}", text(&output.stderr));
    assert!(!writes.is_empty(), "{case} writes nothing");
    let expected = Ending::observe(&twin, &output, old_entries, None);
    drop(twin);

    let judge_request = |request| {
        let finding = judge_loss(case, request, old_entries, &expected)?;
        Some(format!("without the response to {request}: {finding}"))
    };
    writes.iter().filter_map(judge_request).collect()
}

#[expect(clippy::print_stdout, reason = "an unknown outcome is allowed, but worth seeing")]
fn judge_loss(case: &Case, request: &Request, old_entries: usize, expected: &Ending) -> Option<String> {
    let twin = Twin::new(case);
    let Some(output) = requests::run_losing(&twin, &case.confirmed_line(), request) else {
        return Some("only the twin sent this request".to_owned());
    };
    let ending = Ending::observe(&twin, &output, old_entries, Some(expected));

    let differences = ending.differences_from(expected);
    if differences.is_empty() {
        return None;
    }
    if ending.is_reported_as_unknown(expected) {
        println!("reported as unknown: {request} of {case}");
        return None;
    }
    Some(format!("{}; stderr: {:?}", differences.join("; "), ending.stderr))
}

#[test]
fn change_with_a_lost_response_ends_like_its_twin_or_as_unknown() {
    super::assert_no_findings(cases::sample("lost responses", SAMPLED_CASES), judge);
}
