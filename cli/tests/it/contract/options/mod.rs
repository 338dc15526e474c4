//! No option is ignored.
//!
//! The options come from the command tree. Each one must change the result of a line of `cases.txt`, or be refused. A warning
//! is no result. Pairs that cancel each other are in `whole_lines.rs`, because a result cannot tell them from redundant ones.

mod cases;
mod judge;
mod outcome;
mod parsing;

use std::collections::BTreeSet;
use std::sync::Mutex;

use kr_test_support::sample::sample_by;

use cases::{Case, Choice, Line, Rule};
use judge::Judge;

/// Number of options in the sample.
const SAMPLED_OPTIONS: usize = 80;

/// Reads a file of this folder. Its lines need no build.
fn read(name: &str) -> String {
    std::fs::read_to_string(format!("{}/tests/it/contract/options/{name}", env!("CARGO_MANIFEST_DIR")))
        .unwrap()
}

/// Returns the lines of a file without blank lines and comments.
fn entries(text: &str) -> impl Iterator<Item = &str> {
    text.lines().filter(|line| !line.is_empty() && !line.starts_with('#'))
}

/// Returns true if a name equals a pattern, or begins with the text before its final `*`.
fn matches(pattern: &str, name: &str) -> bool {
    pattern.strip_suffix('*').map_or(pattern == name, |start| name.starts_with(start))
}

/// Returns the faults of the lines of a command, and of some of its options.
fn check(case: &Case, choices: &[&Choice]) -> Vec<String> {
    let mut judge = Judge::new(case, outcome::of);
    let mut faults = judge.unfit_lines();
    let ignored = choices.iter().filter(|choice| judge.is_ignored(choice));
    faults.extend(ignored.map(|choice| format!("{}: {} is ignored", case.command, choice.name)));
    faults
}

#[test]
fn option_acts_or_is_refused() {
    let cases = cases::all();
    let running = cases.iter().filter(|case| case.rule != Rule::Parsed);
    let options = running.flat_map(|case| case.running_choices().map(move |choice| (case, choice)));
    let options = sample_by("options", SAMPLED_OPTIONS, options, |(case, choice)| {
        format!("{} {}", case.command, choice.name)
    });

    let queue = Mutex::new(options.chunk_by(|one, other| one.0.command == other.0.command));
    let next = || queue.lock().unwrap().next();
    let faults = Mutex::new(BTreeSet::new());
    std::thread::scope(|scope| {
        for _ in 0..super::WORKERS {
            scope.spawn(|| {
                for options in std::iter::from_fn(next) {
                    let choices: Vec<&Choice> = options.iter().map(|(_, choice)| *choice).collect();
                    let found = check(options[0].0, &choices);
                    faults.lock().unwrap().extend(found);
                }
            });
        }
    });

    let faults = faults.into_inner().unwrap();
    assert!(
        faults.is_empty(),
        "{}\nrefuse the option, or add a line that shows its effect to cases.txt",
        Vec::from_iter(faults).join("\n")
    );
}

#[test]
fn every_command_has_a_line_and_every_option_a_value() {
    let mut faults = Vec::new();
    for case in cases::all() {
        if case.lines.is_empty() {
            faults.push(format!("{} has no line", case.command));
        }
        let without_value = case.choices.iter().filter(|choice| choice.words.is_empty());
        faults.extend(without_value.map(|choice| format!("{} {} has no value", case.command, choice.name)));
    }
    assert!(faults.is_empty(), "complete contract/options/cases.txt:\n{}", faults.join("\n"));
}

#[test]
fn judge_finds_planted_faults() {
    let case = cases::all().into_iter().find(|case| case.command == "topic list").unwrap();
    let choice = |name: &str| case.choices.iter().find(|choice| choice.name == name).unwrap();
    let (size, usage) = (choice("--size"), choice("--usage"));

    let mut faulty = Judge::new(&case, |line: &Line| outcome::of(&line.without(usage)));
    assert!(faulty.is_ignored(usage) && !faulty.is_ignored(size));

    assert!(!Judge::new(&case, outcome::of).is_ignored(usage));
}
