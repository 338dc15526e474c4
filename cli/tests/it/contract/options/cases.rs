//! Reads `cases.txt`, and combines it with the command tree and the rows of the contract.

use std::collections::BTreeMap;
use std::fmt;

use clap::Arg;
use kr::parse::tree;
use kr::syntax::vocabulary::long_names;

use super::{entries, matches, read};
use crate::contract::TREE;
use crate::contract::rows::{Effect, ROWS};

/// Name of the case for the global options. Its lines begin with a command.
const GLOBAL: &str = "global";

/// Strictest rule that the options of a command must follow.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rule {
    /// They reach the parsed arguments.
    Parsed,
    /// Each one changes the result of a line.
    Acts,
}

/// Command with its options, and the lines that they are tried on.
pub struct Case {
    pub command: String,
    pub rule: Rule,
    pub lines: Vec<Line>,
    pub choices: Vec<Choice>,
}

/// Option of a command. Each format of `--output` is a choice of its own.
pub struct Choice {
    /// Name in findings, such as `--limit` or `--output=json`.
    pub name: String,
    /// Main spelling, such as `--output`.
    pub option: String,
    /// Short name and aliases.
    pub spellings: Vec<String>,
    /// The option with each of its values, such as `--limit=1`.
    pub words: Vec<String>,
    /// False if the option is only parsed, for example because the command would not end.
    pub can_run: bool,
}

/// Command line with its surroundings.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Line {
    /// Words that begin with `@` or `<`.
    pub settings: Vec<String>,
    /// Commands that run first.
    pub preparation: Vec<Vec<String>>,
    /// Command and operands.
    pub operands: Vec<String>,
    /// Each option with its value, by its main spelling.
    pub options: BTreeMap<String, String>,
}

impl Case {
    /// Returns the options that a test can run.
    pub fn running_choices(&self) -> impl Iterator<Item = &Choice> {
        self.choices.iter().filter(|choice| choice.can_run)
    }
}

impl Line {
    /// Returns true if the line has an option.
    pub fn has(&self, choice: &Choice) -> bool {
        let word = self.options.get(&choice.option);
        word.is_some_and(|word| choice.name == choice.option || choice.name == *word)
    }

    /// Returns the line with one of the words of an option.
    pub fn with(&self, choice: &Choice, word: &str) -> Self {
        let mut line = self.clone();
        line.options.insert(choice.option.clone(), word.to_owned());
        line
    }

    /// Returns the line without an option.
    pub fn without(&self, choice: &Choice) -> Self {
        let mut line = self.clone();
        line.options.remove(&choice.option);
        line
    }

    /// Returns the words after `kr`.
    pub fn words(&self) -> impl Iterator<Item = &String> {
        let end = self.operands.iter().position(|word| word == "--").unwrap_or(self.operands.len());
        let (before, after) = self.operands.split_at(end);
        before.iter().chain(self.options.values()).chain(after)
    }

    fn parse(command: &str, text: &str, args: &[&Arg]) -> Self {
        let mut commands: Vec<Vec<String>> = text.split("; ").map(split).collect();
        let mut words = commands.pop().unwrap().into_iter();
        let operands = if command == GLOBAL { Vec::new() } else { split(command) };
        let mut line = Self { preparation: commands, operands, ..Self::default() };

        while let Some(word) = words.next() {
            let (name, value) =
                word.split_once('=').map_or((&*word, None), |(name, value)| (name, Some(value)));
            let Some(arg) = args.iter().find(|arg| spellings(arg).iter().any(|known| known == name)) else {
                let is_setting = word.starts_with(['@', '<']);
                let list = if is_setting { &mut line.settings } else { &mut line.operands };
                list.push(word);
                continue;
            };
            let option = spellings(arg).remove(0);
            let value = value.map(str::to_owned).or_else(|| needs_value(arg).then(|| words.next().unwrap()));
            line.options
                .insert(option.clone(), value.map_or(option.clone(), |value| format!("{option}={value}")));
        }
        line
    }
}

impl fmt::Display for Line {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "kr")?;
        self.words().chain(&self.settings).try_for_each(|word| write!(f, " {word}"))
    }
}

/// Splits a text at the blanks outside single quotes.
fn split(text: &str) -> Vec<String> {
    let mut words = Vec::new();
    for (index, part) in text.split('\'').enumerate() {
        if index % 2 == 1 {
            words.push(part.to_owned());
        } else {
            words.extend(part.split_whitespace().map(str::to_owned));
        }
    }
    words
}

/// Returns all spellings of an option, with the main one first.
fn spellings(arg: &Arg) -> Vec<String> {
    let shorts = arg.get_short().into_iter().chain(arg.get_all_short_aliases().unwrap_or_default());
    long_names(arg).map(|name| format!("--{name}")).chain(shorts.map(|name| format!("-{name}"))).collect()
}

fn needs_value(arg: &Arg) -> bool {
    arg.get_action().takes_values() && arg.get_num_args().is_none_or(|count| count.min_values() > 0)
}

/// Returns the choices of an option. `listed` has its values in `cases.txt`.
fn choices(arg: &Arg, listed: &[String]) -> Vec<Choice> {
    let mut spellings = spellings(arg);
    let option = spellings.remove(0);
    let (marks, listed): (Vec<&str>, Vec<&str>) =
        listed.iter().map(String::as_str).partition(|value| value.starts_with('!'));

    let possible = arg.get_possible_values();
    let is_default = |value: &&str| arg.get_default_values().iter().any(|default| default == value);
    let possible =
        possible.iter().map(clap::builder::PossibleValue::get_name).filter(|value| !is_default(value));
    let values = if listed.is_empty() { possible.collect() } else { listed };
    let words: Vec<String> = if needs_value(arg) || (arg.get_action().takes_values() && !values.is_empty()) {
        values.iter().map(|value| format!("{option}={value}")).collect()
    } else {
        vec![option.clone()]
    };

    // Hidden flags of other tools ask for what `kr` does anyway.
    let is_habit = arg.is_hide_set() && !arg.get_action().takes_values();
    let choice = |name: &String, words: Vec<String>| Choice {
        name: name.clone(),
        option: option.clone(),
        spellings: spellings.clone(),
        words,
        can_run: !marks.contains(&"!parsed") && !is_habit,
    };
    if option == "--output" && !words.is_empty() {
        words.iter().map(|word| choice(word, vec![word.clone()])).collect()
    } else {
        vec![choice(&option, words)]
    }
}

fn case(command: &str, definition: &clap::Command, text: &str) -> Case {
    let is_own = |arg: &&Arg| !arg.is_positional() && arg.is_global_set() == (command == GLOBAL);
    let args: Vec<&Arg> = definition.get_arguments().filter(is_own).collect();
    let mut case =
        Case { command: command.to_owned(), rule: Rule::Acts, lines: Vec::new(), choices: Vec::new() };
    let mut values = BTreeMap::new();
    let mut applies = false;
    for entry in entries(text) {
        if let Some(heading) = entry.strip_prefix('[') {
            applies = heading.trim_end_matches(']').split(", ").any(|pattern| matches(pattern, command));
            continue;
        }
        match entry.split_once(' ').unwrap_or((entry, "")) {
            _ if !applies => {}
            ("$", line) => case.lines.push(Line::parse(command, line, &args)),
            ("rule", "parsed") => case.rule = Rule::Parsed,
            (option, listed) => drop(values.insert(option.to_owned(), split(listed))),
        }
    }

    if let Some(row) = ROWS.iter().find(|row| row.leaf == command && case.lines.is_empty()) {
        let yes = if row.effect == Effect::LosesData { " --yes" } else { "" };
        case.lines.push(Line::parse(command, &format!("{}{yes}", row.args), &args));
    }
    for arg in args {
        let fallback = || values.get("--*").filter(|_| arg.get_possible_values().is_empty());
        let listed = values.get(&spellings(arg)[0]).or_else(fallback);
        case.choices.extend(choices(arg, listed.map_or(&[], Vec::as_slice)));
    }
    case
}

/// Returns the cases of all commands, and that of the global options.
pub fn all() -> Vec<Case> {
    let text = read("cases.txt");
    let commands = tree::leaves(&TREE).into_iter().map(|leaf| case(&leaf.path, leaf.command, &text));
    commands.chain([case(GLOBAL, &TREE, &text)]).collect()
}
