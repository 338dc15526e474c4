//! Decides if an option acts, by comparing the results of a line with and without it.

use std::collections::BTreeMap;
use std::fmt;
use std::rc::Rc;

use super::cases::{Case, Choice, Line};
use super::outcome::Outcome;
use crate::contract::TREE;

/// Part of a value that names nothing. A command that complains of it has read the option.
const MISSING: &str = "missing";

/// Number of lines on which an option acts that get a second option.
const LINES_PER_PAIR: usize = 2;

/// Circumstances in which an option does nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Relation {
    /// On all lines.
    Alone,
    /// On all lines, but the command refuses it or warns.
    Refused,
    /// With another option.
    With,
    /// Without another option.
    Without,
    /// Unknown, because a line of the case is unfit.
    UnfitLine,
}

/// Option that does nothing.
pub struct Finding {
    pub command: String,
    pub option: String,
    pub relation: Relation,
    /// The other option, or else an explanation.
    pub detail: String,
}

impl fmt::Display for Finding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { command, option, relation, detail } = self;
        match relation {
            Relation::Alone | Relation::Refused => write!(f, "{command}: {option} ({detail})"),
            Relation::With => write!(f, "{command}: {option} with {detail}"),
            Relation::Without => write!(f, "{command}: {option} without {detail}"),
            Relation::UnfitLine => write!(f, "{command}: unfit line: {detail}"),
        }
    }
}

/// Effect of an option. Of several lines and values, the greatest counts.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Effect {
    /// The line fails or finds nothing anyway.
    Unknown,
    /// The option is refused or warned of, with this message.
    Refused(String),
    Ignored,
    Acts,
}

/// Judge of one command, which remembers the results of its lines.
pub struct Judge<'a, Run> {
    case: &'a Case,
    run: Run,
    tree: clap::Command,
    outcomes: BTreeMap<Line, Option<Rc<Outcome>>>,
    effects: BTreeMap<(String, Line), Effect>,
    /// Number of pairs whose lines all fail or find nothing.
    pub undecided: usize,
}

impl<'a, Run: Fn(&Line) -> Outcome> Judge<'a, Run> {
    /// Creates a judge that gets the results of lines from `run`.
    pub fn new(case: &'a Case, run: Run) -> Self {
        Self {
            case,
            run,
            tree: TREE.clone(),
            outcomes: BTreeMap::new(),
            effects: BTreeMap::new(),
            undecided: 0,
        }
    }

    /// Reports the lines that are refused, or whose results vary. Every option would seem to act on those.
    pub fn check_lines(&mut self) -> Vec<Finding> {
        let mut findings = Vec::new();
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
            findings
                .extend(fault.map(|fault| self.finding("", Relation::UnfitLine, format!("{line}: {fault}"))));
        }
        findings
    }

    /// Reports an option that acts on no line.
    pub fn check_alone(&mut self, choice: &Choice) -> Option<Finding> {
        let (relation, detail) = match self.greatest_effect(choice, &self.case.lines) {
            Effect::Acts => return None,
            Effect::Ignored => (Relation::Alone, "ignored".to_owned()),
            Effect::Refused(message) => (Relation::Refused, format!("always refused: {message}")),
            Effect::Unknown => (Relation::Alone, "all lines fail or find nothing".to_owned()),
        };
        Some(self.finding(&choice.name, relation, detail))
    }

    /// Reports an option that acts on some line, but is ignored with another option, or without it.
    pub fn check_pair(&mut self, choice: &Choice, partner: &Choice) -> Option<Finding> {
        let all = &self.case.lines;
        let acting = all.iter().filter(|line| self.effect(choice, line) == Effect::Acts);
        let acting: Vec<&Line> = acting.take(LINES_PER_PAIR).collect();

        let (relation, lines): (Relation, Vec<Line>) = if acting.first()?.has(partner) {
            (Relation::Without, acting.into_iter().chain(all).map(|line| line.without(partner)).collect())
        } else {
            let word = partner.words.first()?;
            let extended = acting.into_iter().map(|line| line.with(partner, word));
            (Relation::With, extended.chain(all.iter().filter(|line| line.has(partner)).cloned()).collect())
        };
        let effect = self.greatest_effect(choice, &lines);
        self.undecided += usize::from(effect == Effect::Unknown);
        (effect == Effect::Ignored).then(|| self.finding(&choice.name, relation, partner.name.clone()))
    }

    fn finding(&self, option: &str, relation: Relation, detail: String) -> Finding {
        Finding { command: self.case.command.clone(), option: option.to_owned(), relation, detail }
    }

    fn greatest_effect(&mut self, choice: &Choice, lines: &[Line]) -> Effect {
        greatest(lines.iter().map(|line| self.effect(choice, line)))
    }

    fn effect(&mut self, choice: &Choice, line: &Line) -> Effect {
        let key = (choice.name.clone(), line.clone());
        let effect = self.effects.get(&key).cloned().unwrap_or_else(|| self.try_values(choice, line));
        self.effects.insert(key, effect.clone());
        effect
    }

    /// Returns the greatest effect of the values of an option. The value in the line is the first.
    fn try_values(&mut self, choice: &Choice, line: &Line) -> Effect {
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
            return Effect::Refused("the parser rejects it".to_owned());
        };
        if let Some(message) = new.objection_since(&old) {
            let is_read = word.contains(MISSING) && message.contains(MISSING);
            return if is_read { Effect::Acts } else { Effect::Refused(message.to_owned()) };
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
