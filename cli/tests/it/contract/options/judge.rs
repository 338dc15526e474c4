//! Decides if an option acts, by comparing the results of a line with and without it.

use std::collections::BTreeMap;
use std::rc::Rc;

use super::cases::{Case, Choice, Line};
use super::outcome::Outcome;
use crate::contract::TREE;

/// Part of a value that names nothing. A command that complains of it has read the option.
const MISSING: &str = "missing";

/// Effect of an option. Of several lines and values, the greatest counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Effect {
    /// The line fails or finds nothing anyway.
    Unknown,
    Refused,
    Ignored,
    Acts,
}

/// Judge of one command, which remembers the results of its lines.
pub struct Judge<'a, Run> {
    case: &'a Case,
    run: Run,
    tree: clap::Command,
    outcomes: BTreeMap<Line, Option<Rc<Outcome>>>,
}

impl<'a, Run: Fn(&Line) -> Outcome> Judge<'a, Run> {
    /// Creates a judge that gets the results of lines from `run`.
    pub fn new(case: &'a Case, run: Run) -> Self {
        Self { case, run, tree: TREE.clone(), outcomes: BTreeMap::new() }
    }

    /// Reports the lines that are refused, or whose results vary. Every option would seem to act on those.
    pub fn unfit_lines(&mut self) -> Vec<String> {
        let mut faults = Vec::new();
        for line in &self.case.lines {
            let fault = match self.outcome(line) {
                None => Some("it cannot be parsed".to_owned()),
                Some(outcome) if outcome.is_usage_error() => {
                    (!outcome.stderr.contains(MISSING)).then(|| outcome.stderr.clone())
                }
                Some(outcome) => {
                    let again = (self.run)(line);
                    let varying =
                        outcome.text.lines().zip(again.text.lines()).find(|(one, other)| one != other);
                    varying.map(|(one, other)| format!("it varies: {one:?}, {other:?}"))
                }
            };
            faults.extend(fault.map(|fault| format!("unfit line: {line}: {fault}")));
        }
        faults
    }

    /// Returns true if an option acts on no line, and some line succeeds with it.
    pub fn is_ignored(&mut self, choice: &Choice) -> bool {
        let lines = &self.case.lines;
        greatest(lines.iter().map(|line| self.effect(choice, line))) == Effect::Ignored
    }

    /// Returns the greatest effect of the values of an option. The value in the line is the first.
    fn effect(&mut self, choice: &Choice, line: &Line) -> Effect {
        let own = line.options.get(&choice.option).filter(|_| line.has(choice));
        let words: Vec<&String> = own.into_iter().chain(&choice.words).collect();

        // If the line needs the option, its values are compared with each other.
        let mut before = line.without(choice);
        let mut words = &words[..];
        if !self.is_accepted(&before) {
            let Some((first, others)) = words.split_first() else { return Effect::Unknown };
            before = line.with(choice, first);
            if !self.is_accepted(&before) {
                let is_read = own.is_some_and(|word| word.contains(MISSING));
                return if is_read { Effect::Acts } else { Effect::Unknown };
            }
            if others.iter().all(|word| word == first || !self.is_accepted(&line.with(choice, word))) {
                return Effect::Acts;
            }
            words = others;
        }
        greatest(words.iter().map(|word| self.compare(&before, &line.with(choice, word), word)))
    }

    fn is_accepted(&mut self, line: &Line) -> bool {
        self.outcome(line).is_some_and(|outcome| !outcome.is_usage_error())
    }

    fn compare(&mut self, before: &Line, after: &Line, word: &str) -> Effect {
        let (Some(old), Some(new)) = (self.outcome(before), self.outcome(after)) else {
            return Effect::Refused;
        };
        if let Some(message) = new.refusal() {
            let is_read = word.contains(MISSING) && message.contains(MISSING);
            return if is_read { Effect::Acts } else { Effect::Refused };
        }

        // Some requests race with the end of a command, so a difference in them must be repeatable.
        let mut difference = old.requests.symmetric_difference(&new.requests).peekable();
        if old.text != new.text {
            return Effect::Acts;
        }
        if difference.peek().is_some() {
            let again = [before, after, before, after].map(&self.run);
            let is_repeated = |request: &String| {
                let mut runs = again.iter().zip([&old, &new, &old, &new]);
                runs.all(|(again, first)| {
                    again.requests.contains(request) == first.requests.contains(request)
                })
            };
            if difference.any(is_repeated) {
                return Effect::Acts;
            }
        }
        if new.is_inconclusive() { Effect::Unknown } else { Effect::Ignored }
    }

    /// Returns the result of a line, or `None` if the parser rejects it.
    fn outcome(&mut self, line: &Line) -> Option<Rc<Outcome>> {
        let outcome = self.outcomes.entry(line.clone()).or_insert_with(|| {
            let words = std::iter::once("kr").chain(line.words().map(String::as_str));
            self.tree.try_get_matches_from_mut(words).is_ok().then(|| Rc::new((self.run)(line)))
        });
        outcome.clone()
    }
}

/// Returns the greatest effect, and takes no further ones after an option has acted.
fn greatest(effects: impl Iterator<Item = Effect>) -> Effect {
    let mut greatest = Effect::Unknown;
    for effect in effects {
        greatest = greatest.max(effect);
        if greatest == Effect::Acts {
            break;
        }
    }
    greatest
}
