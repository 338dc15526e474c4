//! The rule that needs no server: each option reaches the parsed arguments, and all its spellings do so alike.

use std::ffi::OsString;

use clap::FromArgMatches as _;
use kr::commands::Cli;
use kr::output::ViewOptions;
use kr::parse::tree;
use kr_test_support::sample::sample_by;

use super::cases::{self, Case, Choice, Line};
use crate::contract::TREE;

/// Number of commands in the sample.
const SAMPLED_COMMANDS: usize = 12;

/// Options that act before a command gets its arguments.
const READ_EARLIER: [&str; 3] = ["--watch", "--output-schema", "--unsafe"];

/// Returns the words of a line. The value of a short option is a word of its own, as users type it.
fn words(line: &Line) -> Vec<OsString> {
    let parts = |word: &str| if word.starts_with('-') && word.find('=') == Some(2) { 2 } else { 1 };
    let words = line.words().flat_map(|word| word.splitn(parts(word), '='));
    std::iter::once("kr").chain(words).map(OsString::from).collect()
}

/// Returns all that a command learns of its line.
fn arguments(line: &Line) -> Option<String> {
    let (cli, matches) = tree::parse(&words(line)).ok()?;
    Some(format!("{cli:?} {:?}", ViewOptions::of(&matches)))
}

/// Returns a line that accepts an option, and the word of the option. It adds or removes another option if necessary.
fn accepting_line(case: &Case, choice: &Choice, tree: &mut clap::Command) -> Option<(Line, String)> {
    let others = || case.choices.iter().filter(|other| other.option != choice.option);
    let longer = case.lines.iter().flat_map(|line| {
        others().flat_map(move |other| other.words.iter().map(move |word| line.with(other, word)))
    });
    let shorter = case.lines.iter().flat_map(|line| others().map(move |other| line.without(other)));
    for line in case.lines.iter().cloned().chain(longer).chain(shorter) {
        for word in &choice.words {
            let line = line.with(choice, word);
            if tree
                .try_get_matches_from_mut(words(&line))
                .is_ok_and(|found| <Cli>::from_arg_matches(&found).is_ok())
            {
                return Some((line, word.clone()));
            }
        }
    }
    None
}

fn check(case: &Case, choice: &Choice, tree: &mut clap::Command) -> Result<(), String> {
    let (line, word) = accepting_line(case, choice, tree).ok_or("no line accepts it")?;
    let parsed = arguments(&line);
    if !READ_EARLIER.contains(&choice.option.as_str()) && parsed == arguments(&line.without(choice)) {
        return Err(format!("it does not reach the arguments of `{line}`"));
    }

    for spelling in &choice.spellings {
        let other = line.with(choice, &word.replacen(&choice.option, spelling, 1));
        if arguments(&other) != parsed {
            return Err(format!("`{other}` differs from `{line}`"));
        }
    }
    Ok(())
}

#[test]
#[expect(clippy::print_stdout, reason = "shows the size of the matrix")]
fn every_spelling_of_an_option_reaches_the_arguments() {
    let cases = sample_by("spellings", SAMPLED_COMMANDS, cases::all(), |case| case.command.clone());
    let mut tree = TREE.clone();
    let mut faults = Vec::new();
    for case in &cases {
        for choice in &case.choices {
            let fault = check(case, choice, &mut tree).err();
            faults.extend(fault.map(|fault| format!("{} {}: {fault}", case.command, choice.name)));
        }
    }

    let choices = Vec::from_iter(cases.iter().flat_map(|case| &case.choices));
    let spellings: usize = choices.iter().map(|choice| choice.spellings.len()).sum();
    println!("{} commands, {} options, {spellings} other spellings", cases.len(), choices.len());
    assert!(faults.is_empty(), "{}", faults.join("\n"));
}
