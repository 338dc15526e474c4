//! Applies the translations in `rules.txt`, which explains their notation.

use regex::Regex;

const RULES: &str = include_str!("rules.txt");

/// Result of a rule.
#[derive(Debug)]
pub(super) enum Rewritten {
    /// Words of the command lines that may be meant.
    Lines(Vec<Vec<String>>),
    /// Words of a line that drops something, or may have another meaning. It is suggested, but never run.
    Similar(Vec<String>),
    /// Advice for a line that has no single equivalent.
    Advice(String),
}

impl Rewritten {
    /// Creates the result with one line.
    pub(super) fn line(words: Vec<String>, is_exact: bool) -> Self {
        if is_exact { Self::Lines(vec![words]) } else { Self::Similar(words) }
    }
}

/// Returns the pattern and the result of each rule.
pub(super) fn all() -> impl Iterator<Item = (&'static str, &'static str)> {
    let rules = RULES.lines().filter(|line| !line.starts_with('#')).filter_map(|line| line.split_once(" =>"));
    rules.map(|(pattern, result)| (pattern, result.trim()))
}

/// Applies the first rule that matches. Also returns its pattern.
pub(super) fn apply(words: &[String]) -> Option<(&'static str, Rewritten)> {
    all().find_map(|(pattern, result)| {
        let (captures, rest) = find(pattern, words)?;
        let rewritten = match result.strip_prefix('"') {
            Some(advice) => Rewritten::Advice(advice.trim_end_matches('"').to_owned()),
            None if result.starts_with('~') => Rewritten::Similar(fill(&result[1..], &captures, rest)),
            None => Rewritten::Lines(
                result.split(" || ").map(|line| fill(line, &captures, rest.clone())).collect(),
            ),
        };
        Some((pattern, rewritten))
    })
}

/// Returns the groups of a pattern, and the words that it does not cover.
fn find(pattern: &str, words: &[String]) -> Option<(Vec<String>, Vec<String>)> {
    // A pattern without a command is for lines without a command.
    if pattern.starts_with('-') != words.first()?.starts_with('-') {
        return None;
    }

    let mut captures = Vec::new();
    let mut rest = words.to_vec();
    for part in pattern.split(' ') {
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

fn fill(result: &str, captures: &[String], mut rest: Vec<String>) -> Vec<String> {
    let mut words = Vec::new();
    let mut parts = result.split_whitespace().peekable();
    while let Some(part) = parts.next() {
        if part == "..." || part.starts_with('-') {
            words.append(&mut rest);
        }
        let mut pieces = part.trim_end_matches(',').split('$');
        let start = pieces.next().unwrap_or_default().to_owned();
        let word = pieces.fold(start, |word, piece| {
            word + &captures[usize::from(piece.as_bytes()[0] - b'1')] + &piece[1..]
        });
        let is_flag = part.starts_with("--") && parts.peek().is_none_or(|next| next.starts_with("--"));
        match part {
            "..." => {}
            _ if is_flag && words.contains(&word) => {}
            _ if part.ends_with(',') => words.extend(elements(&word)),
            _ => words.push(word),
        }
    }
    [words, rest].concat()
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
        for (pattern, result) in all() {
            let parts = pattern.split(' ').map(|part| Regex::new(part).expect(pattern).captures_len() - 1);
            let captures = vec![String::new(); parts.sum()];
            assert!(!fill(result, &captures, Vec::new()).concat().contains('$'), "{pattern}");
        }
    }
}
