//! Translates a whole line of kcat or rpk with the second part of `equivalents.txt`, which explains the notation.
//!
//! Both tools share many option names with `kr`, often with another meaning. So nothing is passed on as it was typed.

use std::path::PathBuf;

use super::rules::{Rule, fill, groups, parts_of_equivalents};
use super::secrets::shown_word;
use crate::process::environment::Environment;
use crate::syntax::split_line::SplitLine;

/// Command line of another tool.
pub(super) struct ToolLine {
    /// Name of the tool in the table.
    pub(super) tool: &'static str,
    /// Options of `kr` before the name of the tool.
    leading: Vec<String>,
    /// Words for the tool.
    words: Vec<String>,
}

/// Reason why a line has no exact translation.
#[derive(Debug)]
pub(super) struct Refusal {
    pub(super) message: String,
    pub(super) hint: String,
}

/// Option or operand of a line.
struct Argument {
    /// Name of the option with its dashes, or `None` for an operand.
    option: Option<String>,
    /// The operand, or the value of the option.
    value: Option<String>,
}

/// Rows under one heading of the table.
pub(super) struct Block {
    /// The pattern has the name of the tool, the words of its command, and conditions.
    pub(super) heading: Rule,
    pub(super) rows: Vec<Rule>,
}

impl ToolLine {
    /// Recognises a line that begins with the name of a tool, or with an option as in `kr -C -t orders`.
    pub(super) fn from_line(line: &SplitLine<'_>, stdin_is_terminal: bool) -> Option<Self> {
        let (first, after) = line.rest.split_first().filter(|_| line.path.is_empty())?;
        let leading = &line.leading[..];
        // `-b`, `-c` and `-X` are also options of kcat, wherever they stand.
        let kcat = |words| Self { tool: "kcat", leading: Vec::new(), words: [leading, words].concat() };
        match first.as_str() {
            "rpk" => Some(Self { tool: "rpk", leading: leading.to_vec(), words: after.to_vec() }),
            "kcat" | "kafkacat" => Some(kcat(after).with_mode_of_kcat(stdin_is_terminal)),
            _ if first.starts_with('-') => Some(kcat(&line.rest)),
            _ => None,
        }
    }

    /// Adds the mode that kcat selects for a line without one: it consumes at a terminal, and otherwise produces.
    fn with_mode_of_kcat(mut self, stdin_is_terminal: bool) -> Self {
        let rows: Vec<Rule> = blocks_of(self.tool).into_iter().flat_map(|block| block.rows).collect();
        if hold("!-C|-P|-G|-L|-Q", &split(&self.words, &rows)) {
            self.words.insert(0, if stdin_is_terminal { "-C" } else { "-P" }.to_owned());
        }
        self
    }

    /// Returns the line for `kr`, or names its first argument without a row. Returns `None` if the table lacks the command.
    pub(super) fn translate(&self) -> Option<Result<Vec<String>, Refusal>> {
        let (command, rows, arguments) = self.select_rows()?;

        // The index of each used row, and its words.
        let mut translated: Vec<(usize, Vec<String>)> = Vec::new();
        for argument in &arguments {
            let mut rows = rows.iter().enumerate();
            let found =
                rows.find_map(|(index, row)| Some((index, row, match_row(row, argument, &arguments)?)));
            let Some((index, row, captures)) = found else {
                return Some(Err(self.refuse(argument, command)));
            };

            let is_repeated = translated.iter().any(|(used, _)| *used == index);
            if let Some(advice) = row.advice() {
                return Some(Err(Refusal { hint: advice.to_owned(), ..self.refuse(argument, command) }));
            } else if is_repeated && !row.pattern.ends_with(" ...") {
                let message = format!(
                    "{} cannot be translated to kr options if it is repeated",
                    self.describe(argument)
                );
                return Some(Err(Refusal { message, ..self.refuse(argument, command) }));
            }
            translated.push((index, fill(row.result, &captures, Vec::new())));
        }

        for (index, row) in rows.iter().enumerate() {
            if row.pattern.strip_prefix("default").is_some_and(|conditions| hold(conditions, &arguments)) {
                translated.push((index, super::words(row.result)));
            }
        }

        translated
            .sort_by_key(|(index, words)| (words.first().is_some_and(|word| word.starts_with('-')), *index));
        let arguments = translated.into_iter().flat_map(|(_, words)| words).collect();
        Some(Ok([self.leading.clone(), super::words(command), arguments].concat()))
    }

    /// Returns the command of `kr`, the rows that apply, and the arguments after the command of the tool.
    fn select_rows(&self) -> Option<(&'static str, Vec<Rule>, Vec<Argument>)> {
        let mut blocks = blocks_of(self.tool);
        // Only the options of all commands can precede the command.
        let arguments = split(&self.words, &blocks.last()?.rows);
        let operands: Vec<&str> = arguments.iter().filter_map(Argument::operand).collect();
        blocks.retain(|block| block.is_for(&operands));

        let rows: Vec<Rule> = blocks.iter().flat_map(|block| block.rows.clone()).collect();
        let mut arguments = split(&self.words, &rows);
        blocks.retain(|block| hold(&block.conditions(), &arguments));

        let chosen = blocks.iter().find(|block| !block.heading.result.is_empty())?;
        for _ in chosen.command_words() {
            arguments.remove(arguments.iter().position(|argument| argument.operand().is_some())?);
        }
        let shared = blocks.iter().filter(|block| block.heading.result.is_empty());
        let rows = std::iter::once(chosen).chain(shared).flat_map(|block| block.rows.clone()).collect();
        Some((chosen.heading.result, rows, arguments))
    }

    fn refuse(&self, argument: &Argument, command: &str) -> Refusal {
        Refusal {
            message: format!("{} has no exact translation", self.describe(argument)),
            hint: format!(
                "the nearest command is `kr {command}`; list its options with `kr {command} --help`"
            ),
        }
    }

    /// Names an argument. Of a property it shows only the key, because the value may be a secret.
    fn describe(&self, argument: &Argument) -> String {
        let is_property = argument.captures("-X|--config-opt").is_some();
        let value = match argument.value.as_deref() {
            Some(pair) if is_property => pair.split('=').next(),
            value => value,
        };
        let kind = if argument.option.is_some() { "option" } else { "argument" };
        let words: Vec<String> = argument.option.iter().cloned().chain(value.map(shown_word)).collect();
        format!("the {kind} {} of {}", words.join(" "), self.tool)
    }

    /// Returns the refusal for a variable or a file that the tool reads, and `kr` does not.
    pub(super) fn check_environment(
        &self,
        environment: &Environment,
        names_cluster: bool,
    ) -> Option<Refusal> {
        blocks_of(self.tool).last()?.rows.iter().find_map(|row| {
            let setting = match row.pattern.split_once(' ')? {
                ("variable", names) => {
                    let mut set = environment.variables().filter(|(_, value)| !value.is_empty());
                    format!("${}", set.find(|(name, _)| groups(names, name).is_some())?.0)
                }
                ("profile", _) if names_cluster => return None,
                ("file" | "profile", path) => existing_file(path, environment)?.display().to_string(),
                _ => return None,
            };
            let message = format!(
                "{} reads {setting}, but kr does not, so kr might connect to a different cluster",
                self.tool
            );
            Some(Refusal { message, hint: row.advice()?.to_owned() })
        })
    }
}

impl Argument {
    fn operand(&self) -> Option<&str> {
        if self.option.is_none() { self.value.as_deref() } else { None }
    }

    /// Matches a part of a row, such as `-t|--topic=NAME`, and returns its groups. An option alone accepts any value.
    fn captures(&self, part: &str) -> Option<Vec<String>> {
        if !part.starts_with('-') {
            return groups(&with_forms(part), self.operand()?);
        }

        let (names, value) = part.split_once('=').map_or((part, None), |(names, value)| (names, Some(value)));
        groups(names, self.option.as_deref()?)?;
        match value {
            Some(value) => groups(&with_forms(value), self.value.as_deref()?),
            None => Some(Vec::new()),
        }
    }
}

impl Block {
    fn heading_parts(&self) -> impl Iterator<Item = &'static str> {
        self.heading.pattern.trim_matches(['[', ']']).split(' ')
    }

    fn command_words(&self) -> impl Iterator<Item = &'static str> {
        self.heading_parts().skip(1).filter(|part| !part.starts_with(['-', '!']))
    }

    fn conditions(&self) -> String {
        self.heading_parts().filter(|part| part.starts_with(['-', '!'])).collect::<Vec<_>>().join(" ")
    }

    /// Returns true if the operands of a line begin with the command of this block.
    fn is_for(&self, operands: &[&str]) -> bool {
        let mut words = self.command_words().enumerate();
        words.all(|(index, names)| operands.get(index).is_some_and(|word| groups(names, word).is_some()))
    }
}

/// Returns the blocks of a tool. The last one is for all its commands.
pub(super) fn blocks_of(tool: &str) -> Vec<Block> {
    let mut blocks: Vec<Block> = Vec::new();
    for line in parts_of_equivalents().1.lines() {
        if line.starts_with('[') {
            let without_command = Rule { pattern: line.split(" # ").next().unwrap_or(line), result: "" };
            blocks.push(Block { heading: Rule::parse(line).unwrap_or(without_command), rows: Vec::new() });
        } else if let Some(block) = blocks.last_mut() {
            block.rows.extend(Rule::parse(line));
        }
    }
    blocks.retain(|block| block.heading_parts().next() == Some(tool));
    blocks
}

/// Replaces the names of forms, such as `TOPIC`, with their regular expressions.
pub(super) fn with_forms(part: &str) -> String {
    let definitions = parts_of_equivalents().1.lines().filter(|line| !line.starts_with('#'));
    let forms = definitions.filter_map(|line| line.split_once(" = "));
    forms.fold(part.to_owned(), |part, (name, expression)| part.replace(name, expression))
}

/// Returns the groups of a row if it is for this argument, and its conditions hold.
fn match_row(row: &Rule, argument: &Argument, arguments: &[Argument]) -> Option<Vec<String>> {
    let pattern = row.pattern.trim_end_matches(" ...");
    let (subject, conditions) = pattern.split_once(' ').unwrap_or((pattern, ""));

    let is_keyword = subject.starts_with(char::is_lowercase);
    // This is a flag with a value, such as `--regex=false`.
    let has_surplus_value = argument.option.is_some() && argument.value.is_some() && !subject.contains('=');
    if is_keyword || has_surplus_value {
        return None;
    }
    argument.captures(subject).filter(|_| hold(conditions, arguments))
}

/// Returns true if the arguments meet all conditions.
fn hold(conditions: &str, arguments: &[Argument]) -> bool {
    let has = |part| arguments.iter().any(|argument| argument.captures(part).is_some());
    conditions
        .split_whitespace()
        .all(|part| part.strip_prefix('!').map_or_else(|| has(part), |part| !has(part)))
}

/// Splits words into arguments, as both tools do. The first row for an option decides whether it takes a value.
fn split(words: &[String], rows: &[Rule]) -> Vec<Argument> {
    let mut arguments = Vec::new();
    let mut words = words.iter().cloned();
    while let Some(word) = words.next() {
        if word.starts_with("--") {
            let (option, value) = match word.split_once('=') {
                Some((option, value)) => (option, Some(value.to_owned())),
                None if takes_value(&word, rows) => (word.as_str(), words.next()),
                None => (word.as_str(), None),
            };
            arguments.push(Argument { option: Some(option.to_owned()), value });
        } else if let Some(letters) = word.strip_prefix('-').filter(|letters| !letters.is_empty()) {
            let mut letters = letters.chars();
            while let Some(letter) = letters.next() {
                let option = format!("-{letter}");
                let value = match takes_value(&option, rows) {
                    true if letters.as_str().is_empty() => words.next(),
                    true => Some(letters.by_ref().collect()),
                    false => None,
                };
                arguments.push(Argument { option: Some(option), value });
            }
        } else {
            arguments.push(Argument { option: None, value: Some(word) });
        }
    }
    arguments
}

fn takes_value(option: &str, rows: &[Rule]) -> bool {
    let mut subjects = rows.iter().filter_map(|row| row.pattern.split(' ').next());
    let is_for_option = |subject: &&str| subject.split(['|', '=']).any(|name| name == option);
    subjects.find(is_for_option).is_some_and(|subject| subject.contains('='))
}

/// Resolves a path that may begin with `~` or a variable. Returns `None` if there is no such file.
fn existing_file(path: &str, environment: &Environment) -> Option<PathBuf> {
    let file = match path.split_once('/') {
        Some(("~", rest)) => environment.home()?.join(rest),
        Some((variable, rest)) if variable.starts_with('$') => {
            PathBuf::from(environment.var(&variable[1..])?).join(rest)
        }
        _ => environment.current_dir()?.join(path),
    };
    file.is_file().then_some(file)
}
