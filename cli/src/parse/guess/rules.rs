//! Applies the rules in `hints.txt`, which explains their notation.

use regex::Regex;

const HINTS: &str = include_str!("hints.txt");

/// Line of a table.
#[derive(Clone, Copy, Debug)]
pub(super) struct Rule {
    pub(super) pattern: &'static str,
    pub(super) result: &'static str,
    /// Explanation that follows the suggested line.
    pub(super) note: Option<&'static str>,
}

impl Rule {
    /// Parses a line of a table. Returns `None` for a comment or any other line without an arrow.
    pub(super) fn parse(line: &'static str) -> Option<Self> {
        if line.starts_with('#') {
            return None;
        }
        let (pattern, result) = line.split_once(" =>")?;
        let (result, note) =
            result.split_once(" # ").map_or((result, None), |(words, note)| (words, Some(note)));
        Some(Self { pattern, result: result.trim(), note })
    }

    /// Returns the result if it is advice instead of words.
    pub(super) fn advice(&self) -> Option<&'static str> {
        self.result.strip_prefix('"')?.strip_suffix('"')
    }
}

/// Result of a step of a translation.
#[derive(Debug)]
pub(super) enum Rewritten {
    /// Words of the command lines that may be meant.
    Lines(Vec<Vec<String>>),
    /// Advice for a line that has no single equivalent.
    Advice(String),
}

pub(super) fn hints() -> impl Iterator<Item = Rule> {
    HINTS.lines().filter_map(Rule::parse)
}

/// Applies the first rule that matches a line with the commands in `path`. Also returns that rule.
pub(super) fn apply(path: &[String], rest: &[String]) -> Option<(Rule, Rewritten)> {
    let words = [path, rest].concat();
    let matched = |rule: Rule| Some((rule, find(rule.pattern, &words, path.len())?));
    let (rule, (captures, rest)) = hints().find_map(matched)?;
    let rewritten = match rule.advice() {
        Some(advice) => Rewritten::Advice(advice.to_owned()),
        None => Rewritten::Lines(
            rule.result.split(" || ").map(|line| fill(line, &captures, rest.clone())).collect(),
        ),
    };
    Some((rule, rewritten))
}

/// Returns the groups of a pattern, and the words that it does not cover. The first `command_count` words are commands.
fn find(pattern: &str, words: &[String], command_count: usize) -> Option<(Vec<String>, Vec<String>)> {
    // A pattern without a command is for lines without a command.
    if pattern.starts_with('-') != words.first()?.starts_with('-') {
        return None;
    }

    let mut captures = Vec::new();
    let mut rest = words.to_vec();
    for (index, part) in pattern.split(' ').enumerate() {
        if let Some(absent) = part.strip_prefix('!') {
            let is_present =
                rest.iter().any(|word| groups(absent, word.split('=').next().unwrap_or(word)).is_some());
            if is_present {
                return None;
            }
        } else if part.starts_with('-') {
            let (at, (found, length)) =
                (0..rest.len()).find_map(|at| Some((at, option(part, &rest[at..])?)))?;
            captures.extend(found);
            rest.drain(at..at + length);
        } else if part.starts_with("([^") && index < command_count {
            return None;
        } else {
            captures.extend(groups(part, rest.first()?)?);
            rest.remove(0);
        }
    }
    Some((captures, rest))
}

/// Matches an option at the start of the words. Returns its groups and its number of words.
fn option(part: &str, words: &[String]) -> Option<(Vec<String>, usize)> {
    let Some((names, values)) = part.split_once('=') else { return Some((groups(part, &words[0])?, 1)) };
    let (name, value, length) = with_value(words)?;
    Some(([groups(names, name)?, groups(values, value)?].concat(), length))
}

/// Reads the first word as an option with a value. Returns the name, the value and the number of words.
pub(super) fn with_value(words: &[String]) -> Option<(&str, &str, usize)> {
    let word = words.first().filter(|word| word.starts_with('-'))?;
    let attached = if word.starts_with("--") { word.split_once('=') } else { word.split_at_checked(2) };
    match attached.filter(|(_, value)| !value.is_empty()) {
        Some((name, value)) => Some((name, value, 1)),
        None => Some((word, words.get(1).filter(|value| !value.starts_with("--"))?, 2)),
    }
}

/// Matches one whole word, and returns the groups.
fn groups(part: &str, word: &str) -> Option<Vec<String>> {
    let is_among = |names: &str| names.split('|').any(|name| name == word);
    let inner = part.strip_prefix('(').and_then(|rest| rest.strip_suffix(')'));
    // Most parts need no regular expression, which takes long to compile.
    match inner.filter(|inner| inner.chars().all(|c| c.is_ascii_lowercase() || c == '|')) {
        Some(names) => is_among(names).then(|| vec![word.to_owned()]),
        None if !part.contains('(') => is_among(part).then(Vec::new),
        None => {
            let found =
                Regex::new(&format!("^(?s:{part})$")).expect("a test compiles all rules").captures(word)?;
            Some(found.iter().skip(1).flatten().map(|group| group.as_str().to_owned()).collect())
        }
    }
}

/// Returns the words of a result, with the groups of its pattern and the rest of the line.
fn fill(result: &str, captures: &[String], mut rest: Vec<String>) -> Vec<String> {
    let mut words = Vec::new();
    let mut parts = result.split_whitespace().peekable();
    while let Some(part) = parts.next() {
        if part == "..." || part.starts_with('-') {
            words.append(&mut rest);
        }

        let is_flag = part.starts_with("--") && parts.peek().is_none_or(|next| next.starts_with("--"));
        let list_of_option = parts.next_if(|next| part.starts_with('-') && next.ends_with(','));
        let word = with_groups(part, captures);
        match (part, list_of_option) {
            (_, Some(list)) => {
                let values = elements(&with_groups(list, captures));
                words.extend(values.into_iter().flat_map(|value| [word.clone(), value]));
            }
            ("...", _) => {}
            _ if is_flag && words.contains(&word) => {}
            _ if part.ends_with(',') => words.extend(elements(&word)),
            _ => words.push(word),
        }
    }
    [words, rest].concat()
}

/// Replaces `$1`, `$2` and so on in a part of a result, and removes the mark of a list.
fn with_groups(part: &str, captures: &[String]) -> String {
    let mut pieces = part.trim_end_matches(',').split('$');
    let start = pieces.next().unwrap_or_default().to_owned();
    pieces.fold(start, |word, piece| word + &captures[usize::from(piece.as_bytes()[0] - b'1')] + &piece[1..])
}

/// Splits a list such as `a,b` or `a=[x,y],b=1` into its elements.
fn elements(list: &str) -> Vec<String> {
    let mut elements: Vec<String> = Vec::new();
    for piece in list.split(',') {
        let is_open = |last: &str| last.contains("=[") && !last.ends_with(']');
        match elements.last_mut().filter(|last| is_open(last) || last.contains('=') && !piece.contains('=')) {
            Some(last) => last.extend([",", piece]),
            None => elements.push(piece.to_owned()),
        }
    }
    let unbracketed = |element: &str| {
        Some(element.strip_suffix(']')?.split_once("=[")?).map(|(key, value)| format!("{key}={value}"))
    };
    elements.into_iter().map(|element| unbracketed(&element).unwrap_or(element)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_rule_has_the_groups_that_its_result_uses() {
        for Rule { pattern, result, .. } in hints() {
            let parts = pattern.split(' ').map(|part| Regex::new(part).expect(pattern).captures_len() - 1);
            let captures = vec![String::new(); parts.sum()];
            assert!(!fill(result, &captures, Vec::new()).concat().contains('$'), "{pattern}");
        }
    }
}
