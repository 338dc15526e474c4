//! No option is ignored.
//!
//! The options come from the command tree. Alone and in pairs, each one must change the result of a line of `cases.txt`, be
//! refused or warned of, or have a reason in `exceptions.txt`.

mod cases;
mod exceptions;
mod judge;
mod outcome;
mod parsing;

use std::collections::BTreeSet;
use std::sync::Mutex;

use kr_test_support::sample::{runs_all_cases, sample_by};

use cases::{Case, Choice, Line, Rule};
use exceptions::Exceptions;
use judge::{Finding, Judge, Relation};

/// Number of options in the sample.
const SAMPLED_OPTIONS: usize = 50;
/// Number of other options that each of them is paired with.
const SAMPLED_PARTNERS: usize = 5;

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

/// Returns the findings of some options of a command.
#[expect(clippy::print_stdout, reason = "the whole test takes minutes, and shows its progress")]
fn check(case: &Case, choices: &[&Choice]) -> Vec<Finding> {
    let mut judge = Judge::new(case, outcome::of);
    let mut findings = judge.check_lines();
    let mut pairs = 0;
    for choice in choices {
        let alone = judge.check_alone(choice);
        let is_paired = alone.is_none() && case.rule == Rule::Pairs && choice.is_paired;
        findings.extend(alone);

        let partners: Vec<&Choice> = case.partners(choice).filter(|_| is_paired).collect();
        if partners.is_empty() {
            continue;
        }
        let name = |partner: &&Choice| format!("{} {} {}", case.command, choice.name, partner.name);
        for partner in sample_by("partners", SAMPLED_PARTNERS, partners, name) {
            findings.extend(judge.check_pair(choice, partner));
            pairs += 1;
        }
    }
    let undecided = judge.undecided;
    println!("{}: {} options, {pairs} pairs, {undecided} of them undecided", case.command, choices.len());
    findings
}

#[test]
fn option_acts_or_is_refused_or_has_a_reason() {
    let cases = cases::all();
    let running = cases.iter().filter(|case| case.rule != Rule::Parsed);
    let options = running.flat_map(|case| case.running_choices().map(move |choice| (case, choice)));
    let options = sample_by("options", SAMPLED_OPTIONS, options, |(case, choice)| {
        format!("{} {}", case.command, choice.name)
    });

    let queue = Mutex::new(options.chunk_by(|one, other| one.0.command == other.0.command));
    let next = || queue.lock().unwrap().next();
    let findings = Mutex::new(Vec::new());
    std::thread::scope(|scope| {
        for _ in 0..super::WORKERS {
            scope.spawn(|| {
                for options in std::iter::from_fn(next) {
                    let choices: Vec<&Choice> = options.iter().map(|(_, choice)| *choice).collect();
                    let found = check(options[0].0, &choices);
                    findings.lock().unwrap().extend(found);
                }
            });
        }
    });

    let mut exceptions = Exceptions::read();
    let unexplained = findings.into_inner().unwrap().into_iter().filter(|found| !exceptions.explain(found));
    let mut faults: BTreeSet<String> = unexplained.map(|finding| finding.to_string()).collect();
    if runs_all_cases() {
        faults.extend(exceptions.unused().map(|entry| format!("unused in exceptions.txt: {entry}")));
    }
    assert!(
        faults.is_empty(),
        "{}\nadd a rule to cli/src/parse/ineffective_options.rs, a line that shows the effect to cases.txt, or a \
         reason to exceptions.txt",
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
    let (size, count, usage) = (choice("--size"), choice("--count"), choice("--usage"));

    // This program always ignores `--usage`, and `--size` beside `--count`.
    let mut faulty = Judge::new(&case, |line: &Line| {
        let line = line.without(usage);
        outcome::of(&if line.has(count) { line.without(size) } else { line })
    });
    assert!(faulty.check_alone(usage).is_some_and(|found| found.relation == Relation::Alone));
    assert!(faulty.check_alone(size).is_none());
    assert!(faulty.check_pair(size, count).is_some_and(|found| found.relation == Relation::With));

    let mut healthy = Judge::new(&case, outcome::of);
    assert!(healthy.check_alone(usage).is_none() && healthy.check_pair(size, count).is_none());
}
