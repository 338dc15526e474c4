//! Reads `exceptions.txt`: the findings that have a reason.

use super::judge::{Finding, Relation};
use super::{entries, matches, read};

/// Exception for one option.
struct Exception {
    commands: Vec<String>,
    option: String,
    relation: Relation,
    partners: Vec<String>,
    is_used: bool,
}

/// All exceptions, with a record of their use.
pub struct Exceptions(Vec<Exception>);

impl Exceptions {
    /// Reads the file.
    pub fn read() -> Self {
        let text = read("exceptions.txt");
        let mut exceptions = Vec::new();
        for paragraph in text.split("\n\n") {
            let mut lines = entries(paragraph);
            let Some(reason) = lines.next() else { continue };
            let alone = match reason.split_once(": ") {
                Some(("meaningless" | "unseen", _)) => Relation::Alone,
                Some(("refused", _)) => Relation::Refused,
                _ => panic!("this paragraph has no reason:\n{paragraph}"),
            };
            exceptions.extend(lines.flat_map(|line| parse(line, alone)));
        }
        Self(exceptions)
    }

    /// Returns true if a finding has a reason.
    pub fn explain(&mut self, finding: &Finding) -> bool {
        let any = |patterns: &[String], name: &str| patterns.iter().any(|pattern| matches(pattern, name));
        let mut is_explained = false;
        for exception in &mut self.0 {
            let applies = any(&exception.commands, &finding.command)
                && matches(&exception.option, &finding.option)
                && exception.relation == finding.relation
                && (exception.partners.is_empty() || any(&exception.partners, &finding.detail));
            exception.is_used |= applies;
            is_explained |= applies;
        }
        is_explained
    }

    /// Describes the exceptions that have explained nothing.
    pub fn unused(&self) -> impl Iterator<Item = String> {
        self.0.iter().filter(|exception| !exception.is_used).map(|exception| {
            let Exception { commands, option, relation, partners, .. } = exception;
            format!("{}: {option} {relation:?} {}", commands.join(", "), partners.join(" "))
        })
    }
}

/// Parses an entry. `alone` is its relation if it names no other options.
fn parse(line: &str, alone: Relation) -> Vec<Exception> {
    let (commands, rest) = line.split_once(": ").expect(line);
    let (options, relation, partners) = match (rest.split_once(" with "), rest.split_once(" without ")) {
        (Some((options, partners)), _) => (options, Relation::With, partners),
        (_, Some((options, partners))) => (options, Relation::Without, partners),
        _ => (rest, alone, ""),
    };
    let exception = |option: &str| Exception {
        commands: commands.split(", ").map(str::to_owned).collect(),
        option: option.to_owned(),
        relation,
        partners: partners.split_whitespace().map(str::to_owned).collect(),
        is_used: false,
    };
    options.split(' ').map(exception).collect()
}
