//! Compares the dry run of each changing command, its question at a terminal, and the real difference in the cluster.
//!
//! The dry run changes nothing, and prints all that the question prints. Both name every object that changes.
//! `--yes` makes the same change as an answer to the question.

use std::collections::BTreeSet;

use regex::Regex;

use super::cases::{self, Case};
use super::requests;
use super::twin::{State, Twin, difference};
use crate::pty::Terminal;
use crate::{text, typing};

/// Number of cases in the sample, besides the marked ones.
const SAMPLED_CASES: usize = 2;
/// Shell commands that switch to a protected copy of the context, since `kr dev` manages its own.
const PROTECT: &str = r#"
    kr context export --as java dev --out client.properties
    kr context import java client.properties --name protected --use
    kr context edit protected --protect "*" --connect-url "$WORKER"
"#;
/// Last words of a question.
const PROMPTS: [&str; 2] = ["[y/N]: ", " to continue: "];
/// Text that the shell prints after the command.
const END: &str = "the command has ended";

type Words<'a> = BTreeSet<&'a str>;

/// Splits text into names, numbers and other words. `orders-0` is two words, as it is two cells in a table.
fn words_of(text: &str) -> Words<'_> {
    let words = text.split(|letter: char| !letter.is_alphanumeric() && !"._".contains(letter));
    words.map(|word| word.trim_matches('.')).filter(|word| !word.is_empty()).collect()
}

/// Replaces the ages in a review, which grow between two runs.
fn without_ages(review: &str) -> String {
    Regex::new("just now|([0-9.]+[a-z]+ )+ago").unwrap().replace_all(review, "earlier").into_owned()
}

/// Runs the command at a terminal and confirms it. Returns the lines before the prompt, or `None` if it does not ask.
fn confirm_at_terminal(twin: &Twin, case: &Case) -> Option<String> {
    let variables = twin.variables();
    let variables: Vec<_> = variables.iter().map(|(name, value)| (*name, value.to_str().unwrap())).collect();
    let script = format!("cd; stty cols 1000; {}; status=$?; printf '{END}'; exit $status", case.line);
    let mut terminal = Terminal::start("sh", &["-c", &script], &variables);

    let mut question = None;
    let mut answered_bytes = 0;
    loop {
        terminal.wait("a question or the end", |output| {
            PROMPTS.iter().chain([&END]).any(|end| output.bytes[answered_bytes..].ends_with(end.as_bytes()))
        });
        let shown = typing::shown(&terminal);
        if shown.ends_with(END) {
            assert!(terminal.end().success(), "{case}: {shown}");
            return question;
        }

        answered_bytes = terminal.output.0.lock().unwrap().bytes.len();
        question.get_or_insert_with(|| visible_lines(&shown));
        let answer = typing::wait_for_question(&terminal).unwrap_or_else(|| "y".to_owned());
        terminal.write(&format!("{answer}\r"));
    }
}

/// Removes the prompt, control sequences, and progress lines that were overwritten.
fn visible_lines(shown: &str) -> String {
    let shown = console::strip_ansi_codes(shown);
    let mut lines: Vec<&str> = shown.lines().filter_map(|line| line.rsplit('\r').next()).collect();
    lines.pop();
    without_ages(&lines.join("\n"))
}

/// Returns true if the dry run has a line of the question. For an effect, a row of the table with its facts is enough.
fn is_in_dry_run(line: &str, dry_run: &str, names: &Words<'_>) -> bool {
    if let Some(heading) = line.strip_prefix("About to ") {
        let action = heading.rsplit_once(" in context ").map_or(heading, |(action, _)| action);
        return dry_run.contains(action);
    }
    if dry_run.contains(line.trim()) {
        return true;
    }

    // Facts are names, numbers, keys of configs, and new values.
    let mut facts = words_of(line);
    facts.retain(|word| {
        names.contains(word) || word.contains(|letter: char| letter.is_numeric() || letter == '.')
    });
    facts.extend(line.split(" -> ").skip(1).filter_map(|value| value.split(' ').next()).flat_map(words_of));
    let is_effect = line.starts_with([' ', '+', '~', '-']);
    if !is_effect || facts.is_empty() {
        return false;
    }

    let lines = dry_run.lines().filter(|line| !line.starts_with("Would "));
    let (warnings, rows): (Vec<_>, Vec<_>) = lines.partition(|line| line.starts_with("warning: "));
    let warned: Words<'_> = warnings.into_iter().flat_map(words_of).collect();
    rows.into_iter().any(|row| facts.is_subset(&(&words_of(row) | &warned)))
}

/// Returns the names of the changed objects. An object that appears or disappears stands for its parts, such as configs.
fn changed_names<'a>(before: &'a State, after: &'a State) -> BTreeSet<&'a str> {
    let has = |state: &State, name: &String| state.iter().any(|fact| fact.names.first() == Some(name));
    let mut names = BTreeSet::new();
    for fact in before.symmetric_difference(after) {
        let Some((object, parts)) = fact.names.split_first() else { continue };
        names.insert(object.as_str());
        if has(before, object) && has(after, object) {
            names.extend(parts.iter().map(String::as_str));
        }
    }
    names
}

/// Runs the command with `--yes` on a twin, which must end in the state that the confirmed question led to.
fn difference_with_yes(case: &Case, confirmed: &State) -> Option<String> {
    let twin = Twin::new(case);
    twin.done(&case.confirmed_line());
    let state = twin.state_after_waiting_for(confirmed);
    (state != *confirmed).then(|| format!("--yes leads to {}", difference(confirmed, &state)))
}

fn judge(case: &Case) -> Vec<String> {
    let twin = Twin::new(case);
    // In a protected context, harmless changes ask too.
    twin.done(PROTECT);
    let before = twin.settled_state();
    let journal = twin.journal();
    let mut findings = Vec::new();

    let (output, writes) = requests::run_traced(&twin, &format!("{} 2>&1", case.dry_run_line()));
    let dry_run = without_ages(&text(&output.stdout));
    assert!(output.status.success(), "{case}: {dry_run}");
    findings.extend(writes.iter().map(|request| format!("the dry run sends {request}")));
    let after_dry_run = twin.state_after_waiting_for(&before);
    if after_dry_run != before || twin.journal() != journal {
        findings.push(format!(
            "the dry run changes the journal or the state: {}",
            difference(&before, &after_dry_run)
        ));
    }

    let Some(question) = confirm_at_terminal(&twin, case) else {
        findings.push("the command does not ask".to_owned());
        return findings;
    };
    let after = twin.settled_state();
    assert!(before != after || !case.is_visible, "no probe sees the change of {case}");
    findings.extend(difference_with_yes(case, &after));

    let names = before.union(&after).flat_map(|fact| &fact.names).flat_map(|name| words_of(name)).collect();
    let missing = question.lines().filter(|line| !is_in_dry_run(line, &dry_run, &names));
    findings.extend(missing.map(|line| format!("only the question prints {line:?}")));
    for (review, printed) in [("dry run", &dry_run), ("question", &question)] {
        let mut unnamed = changed_names(&before, &after);
        unnamed.retain(|name| !words_of(name).is_subset(&words_of(printed)));
        findings
            .extend(unnamed.iter().map(|name| format!("{name} changes, but the {review} does not name it")));
    }

    if !findings.is_empty() {
        findings.push(format!("dry run:\n{dry_run}  question:\n{question}").replace('\n', "\n    "));
    }
    findings
}

#[test]
fn dry_run_and_question_tell_the_real_difference() {
    let mut cases = cases::sample("reviews", SAMPLED_CASES);
    cases.retain(Case::is_reviewed);
    super::assert_no_findings(cases, judge);
}

#[test]
fn effect_counts_as_printed_only_with_all_its_facts_in_one_row() {
    let dry_run = "Would change 1 topic\nTOPIC  BEFORE  AFTER\norders  2  4\nidle  1  3\n";
    let names = Words::from(["orders", "idle"]);

    assert!(is_in_dry_run("  orders: from 2 to 4 partitions", dry_run, &names));
    assert!(!is_in_dry_run("  orders: from 1 to 4 partitions", dry_run, &names));
    assert!(!is_in_dry_run("  orders: cleanup.policy: delete -> compact", dry_run, &names));
    assert!(!is_in_dry_run("  this cannot be undone", dry_run, &names));
    assert!(!is_in_dry_run("warning: orders gets 4 partitions", dry_run, &names));
}
