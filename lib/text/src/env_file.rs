//! Syntax of env files, and of the `${NAME}` references in Compose files and cluster files.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};

/// Environment variables by name.
pub type Variables = BTreeMap<String, String>;

/// Returns the name and the raw value of each assignment.
pub fn assignments(text: &str) -> impl Iterator<Item = (&str, &str)> {
    text.lines().map(str::trim).filter(|line| !line.starts_with('#')).filter_map(|line| {
        let (name, value) = line.strip_prefix("export ").unwrap_or(line).split_once('=')?;
        Some((name.trim(), value.trim()))
    })
}

/// Returns true if the file quotes values, which Compose and shells allow, but `docker run --env-file` does not.
pub fn has_quotes(text: &str) -> bool {
    assignments(text).any(|(_, value)| unquote(value).is_some())
}

/// Returns the text between the quotes of a value, which a comment may follow.
fn unquote(value: &str) -> Option<String> {
    let quote = value.chars().next().filter(|first| ['"', '\''].contains(first))?;
    let mut text = String::new();
    let mut rest = value[1..].chars();
    loop {
        match rest.next()? {
            c if c == quote => break,
            '\\' => match (quote, rest.clone().next()?) {
                ('"', 'n') => text.extend(rest.next().map(|_| '\n')),
                ('"', '"' | '\\' | '$') | ('\'', '\'') => text.extend(rest.next()),
                _ => text.push('\\'),
            },
            c => text.push(c),
        }
    }
    let rest = rest.as_str().trim_start();
    (rest.is_empty() || rest.starts_with('#')).then_some(text)
}

/// Parses an env file on its own. References stay as they are, so that such values are unknown.
pub fn parse(text: &str) -> Variables {
    let value = |raw: &str| unquote(raw).unwrap_or_else(|| raw.to_owned());
    assignments(text).map(|(name, raw)| (name.to_owned(), value(raw))).collect()
}

/// Parses an env file as Compose does. `outer` has the values for references, and for names without a value.
///
/// # Errors
/// Returns the line that Compose refuses, or that exceeds a limit.
pub fn parse_for_compose(text: &str, outer: &Variables) -> Result<Variables, String> {
    parse_with(text, outer, &References::default())
}

/// Parses an env file like [`parse_for_compose`], as one of the files of a project.
pub(crate) fn parse_with(
    text: &str,
    outer: &Variables,
    references: &References,
) -> Result<Variables, String> {
    let mut own = Variables::new();
    for Statement { start, name, template } in statements(text)? {
        let look_up = |name: &str| outer.get(name).or_else(|| own.get(name)).cloned();
        let value = match template {
            Some(template) => Some(references.replace(&template, &look_up).map_err(at_line(text, start))?),
            None => outer.get(name).cloned(),
        };
        own.extend(value.map(|value| (name.to_owned(), value)));
    }
    Ok(own)
}

/// Statement of an env file.
pub(crate) struct Statement<'a> {
    /// Position of its first byte.
    pub start: usize,
    pub name: &'a str,
    /// Value with its references, and `$$` for a literal `$`. A name without one is passed on from outside.
    pub template: Option<String>,
}

/// Splits an env file into its statements, as Compose does.
pub(crate) fn statements(text: &str) -> Result<Vec<Statement<'_>>, String> {
    let mut statements = Vec::new();
    let mut rest = text.trim_start();
    while !rest.is_empty() {
        let start = text.len() - rest.len();
        if rest.starts_with('#') {
            rest = rest.split_once('\n').unwrap_or_default().1.trim_start();
            continue;
        }

        let (name, after) = split_name(rest).map_err(at_line(text, start))?;
        if let Some(written) = after.strip_prefix(['=', ':']) {
            let written = written.trim_start_matches([' ', '\t']);
            let (template, after) = split_value(written).map_err(at_line(text, start))?;
            statements.push(Statement { start, name, template: Some(template) });
            rest = after.trim_start();
        } else {
            statements.push(Statement { start, name, template: None });
            rest = after.trim_start();
        }
    }
    Ok(statements)
}

/// Returns a function that adds the line of a byte to the message of an error.
pub(crate) fn at_line(text: &str, position: usize) -> impl Fn(String) -> String {
    move |why| format!("line {}: {why}", line_number(text, position))
}

/// Parses an env file with `format: raw`, in which quotes and references are text.
pub(crate) fn parse_raw(text: &str, outer: &Variables) -> Variables {
    let lines = text.lines().map(str::trim_start).filter(|line| !line.starts_with('#'));
    let variables = lines.filter_map(|line| match line.split_once('=') {
        Some((name, value)) => Some((name.to_owned(), value.to_owned())),
        None => Some((line.to_owned(), outer.get(line)?.clone())),
    });
    variables.collect()
}

/// Returns the number of the line that contains a byte.
pub(crate) fn line_number(text: &str, position: usize) -> usize {
    text[..position].matches('\n').count() + 1
}

/// Splits a statement behind the name of its variable.
fn split_name(statement: &str) -> Result<(&str, &str), String> {
    let exported = statement.strip_prefix("export").filter(|rest| rest.starts_with([' ', '\t']));
    let statement = exported.unwrap_or(statement);
    // Compose does not take the end of the file for the end of a name.
    let end = statement.find(['=', ':', '\n']).ok_or("a name without a value needs a line break after it")?;

    let name = statement[..end].trim();
    if !name.chars().all(|c| c.is_alphanumeric() || "_.-[]".contains(c)) {
        return Err("expected NAME=VALUE".to_owned());
    }
    Ok((name, &statement[end..]))
}

/// Splits a text behind the value at its start. The value still has its references, and `$$` for a literal `$`.
fn split_value(text: &str) -> Result<(String, &str), String> {
    let Some(quote) = text.chars().next().filter(|first| ['"', '\''].contains(first)) else {
        let (line, rest) = text.split_once('\n').unwrap_or((text, ""));
        return Ok((line.split(" #").next().unwrap_or(line).trim_end().to_owned(), rest));
    };

    let mut value = String::new();
    let mut rest = text[1..].chars();
    loop {
        match rest.next().ok_or("the closing quote is missing")? {
            c if c == quote => return Ok((value, rest.as_str())),
            '$' if quote == '\'' => value.push_str("$$"),
            '\\' => {
                let (meaning, length) = escape(quote, rest.as_str());
                value.push_str(&meaning);
                rest = rest.as_str()[length..].chars();
            }
            c => value.push(c),
        }
    }
}

/// Returns the meaning of a backslash between quotes, and the number of following bytes that belong to it.
fn escape(quote: char, after: &str) -> (String, usize) {
    let octal = after.strip_prefix('0').and_then(|digits| u8::from_str_radix(digits.get(..3)?, 8).ok());
    if let Some(code) = octal.filter(|_| quote == '"') {
        return (char::from(code).to_string(), "0123".len());
    }
    let meaning = match (quote, after.chars().next().unwrap_or_default()) {
        ('\'', '\'') => "'",
        ('\'', '\\') => "\\\\",
        ('"', '"') => "\"",
        ('"', '\\') => "\\",
        ('"', '$') => "$$",
        ('"', 'a') => "\x07",
        ('"', 'b') => "\x08",
        ('"', 'f') => "\x0c",
        ('"', 'n') => "\n",
        ('"', 'r') => "\r",
        ('"', 't') => "\t",
        ('"', 'v') => "\x0b",
        _ => return ("\\".to_owned(), 0),
    };
    (meaning.to_owned(), 1)
}

/// Formats a line of an env file.
pub fn line(name: &str, value: &str, may_quote: bool) -> String {
    if may_quote && value.contains(|c: char| c.is_whitespace() || "$#\"';\\".contains(c)) {
        if value.contains(['\'', '\n']) || value.ends_with('\\') {
            let escaped = value.replace('\\', "\\\\").replace('"', "\\\"").replace('\n', "\\n");
            return format!("{name}=\"{}\"\n", escaped.replace('$', "\\$"));
        }
        return format!("{name}='{value}'\n");
    }
    format!("{name}={}\n", value.replace('\n', " "))
}

/// Maximum depth of references in default values.
const MAX_NESTING: usize = 16;

/// Maximum size of all values that references insert into a project.
const MAX_INSERTED_BYTES: usize = 16 * 1024 * 1024;

type LookUp<'a> = &'a dyn Fn(&str) -> Option<String>;

/// Forms of references that a text can have.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Syntax {
    /// `$NAME` and `${NAME}`.
    Compose,
    /// Only `${NAME}`. Dollar signs are text unless a brace follows them. Without a modifier, the value must not be empty.
    BracesOnly,
}

/// Replaces the references in the files of one project.
#[derive(Default)]
pub(crate) struct References {
    /// Variables that had neither a value nor a default.
    pub unset: RefCell<BTreeSet<String>>,
    /// Variables whose reference inserted nothing.
    pub empty: RefCell<BTreeSet<String>>,
    /// Variables in whose place a reference inserted its default.
    pub defaulted: RefCell<BTreeSet<String>>,
    inserted_bytes: Cell<usize>,
}

impl References {
    /// Replaces `$NAME`, `${NAME}`, `${NAME:-default}` and their variants, and `$$`. A variable that has neither a value nor
    /// a default stays as `${NAME}`: it may be set where the containers are started.
    pub(crate) fn replace(&self, text: &str, look_up: LookUp<'_>) -> Result<String, String> {
        self.replace_in(Syntax::Compose, text, look_up)
    }

    /// Like [`Self::replace`], with a choice of the syntax.
    pub(crate) fn replace_in(
        &self,
        syntax: Syntax,
        text: &str,
        look_up: LookUp<'_>,
    ) -> Result<String, String> {
        self.replace_nested(syntax, text, look_up, 0)
    }

    /// Replaces the references in a text that is inside `depth` other references.
    fn replace_nested(
        &self,
        syntax: Syntax,
        text: &str,
        look_up: LookUp<'_>,
        depth: usize,
    ) -> Result<String, String> {
        let mut out = String::new();
        let mut rest = text;
        while let Some((before, after)) = rest.split_once('$') {
            out.push_str(before);
            if syntax == Syntax::BracesOnly
                && let Some((dollars, after_dollars)) = literal_dollars(after)
            {
                out.extend(std::iter::repeat_n('$', dollars));
                rest = after_dollars;
                continue;
            }

            let (reference, after_reference) = match closing_brace(after) {
                Some(end) => (&after[1..end], &after[end + 1..]),
                None if after.starts_with(|c: char| c.is_ascii_digit()) => ("", after),
                None => after.split_at(name_length(after)),
            };

            if reference.is_empty() {
                // `$$` stands for `$`, and a `$` without a name stays.
                out.push('$');
                rest = after.strip_prefix('$').unwrap_or(after);
            } else {
                let value = self.resolve(syntax, reference, look_up, depth)?;
                if value.trim().is_empty() {
                    self.empty.borrow_mut().insert(reference[..name_length(reference)].to_owned());
                }
                out.push_str(&value);
                rest = after_reference;
            }
        }
        Ok(out + rest)
    }

    /// Returns the text that replaces a reference, which is given without `$` and braces: `NAME`, or `NAME:-default`.
    fn resolve(
        &self,
        syntax: Syntax,
        reference: &str,
        look_up: LookUp<'_>,
        depth: usize,
    ) -> Result<String, String> {
        if depth == MAX_NESTING {
            return Err(format!("references are limited to {MAX_NESTING} levels of default values"));
        }
        let (name, modifier) = reference.split_at(name_length(reference));
        if !is_variable(name, modifier) {
            return Ok(format!("${{{reference}}}"));
        }

        let modifier = if syntax == Syntax::BracesOnly && modifier.is_empty() { ":?" } else { modifier };
        // With a colon, an empty value counts as not set.
        let (value, modifier) = match modifier.strip_prefix(':') {
            Some(modifier) => (look_up(name).filter(|value| !value.is_empty()), modifier),
            None => (look_up(name), modifier),
        };
        self.inserted_bytes.set(self.inserted_bytes.get() + value.as_ref().map_or(0, String::len));
        if self.inserted_bytes.get() > MAX_INSERTED_BYTES {
            return Err(format!("references expand to more than {} MiB", MAX_INSERTED_BYTES >> 20));
        }

        match (modifier.split_at_checked(1), value) {
            (None | Some(("-" | "?", _)), Some(value)) => Ok(value),
            (Some(("-", text)), None) if !text.contains('$') => {
                self.defaulted.borrow_mut().insert(name.to_owned());
                Ok(text.to_owned())
            }
            (Some(("-", text)), None) | (Some(("+", text)), Some(_)) => {
                self.replace_nested(syntax, text, look_up, depth + 1)
            }
            // `?` marks a required variable, and is followed by an error message.
            (None | Some(("?", _)), None) => {
                self.unset.borrow_mut().insert(name.to_owned());
                Ok(format!("${{{name}}}"))
            }
            // Only `+` without a value remains.
            (Some(_), _) => Ok(String::new()),
        }
    }
}

/// Reads the dollar signs at the start of a text with [`Syntax::BracesOnly`]; `after` is the text behind the first one.
/// Returns the number of those that are text, and the rest. Returns `None` if the first one begins a reference.
fn literal_dollars(after: &str) -> Option<(usize, &str)> {
    let count = 1 + after.len() - after.trim_start_matches('$').len();
    let rest = &after[count - 1..];
    if !rest.starts_with('{') {
        return Some((count, rest));
    }
    // Before a brace, each pair stands for one sign. An odd one is left to begin the reference.
    let pairs = count / 2;
    (pairs > 0).then(|| (pairs, &after[2 * pairs - 1..]))
}

/// Returns true if a `${` that is not escaped begins no variable, even in a default that is not used.
pub(crate) fn has_malformed_reference(text: &str) -> bool {
    text.match_indices("${").any(|(start, _)| {
        let is_escaped = text[..start].chars().rev().take_while(|c| *c == '$').count() % 2 == 1;
        let braces = &text[start + 1..];
        let reference = closing_brace(braces).map_or("", |end| &braces[1..end]);
        let (name, modifier) = reference.split_at(name_length(reference));
        !is_escaped && (modifier == ":" || !is_variable(name, modifier))
    })
}

/// Returns false for other text in braces, such as `${1}` or the `${file:/path:key}` of a config provider.
fn is_variable(name: &str, modifier: &str) -> bool {
    let operator = modifier.strip_prefix(':').unwrap_or(modifier);
    name.starts_with(|c: char| !c.is_ascii_digit())
        && (operator.is_empty() || operator.starts_with(['-', '+', '?']))
}

/// Returns the length of the variable name at the start of a text.
fn name_length(text: &str) -> usize {
    text.find(|c: char| !c.is_ascii_alphanumeric() && c != '_').unwrap_or(text.len())
}

/// Returns the position of the brace that closes the one at the start of a text.
fn closing_brace(text: &str) -> Option<usize> {
    let mut depth = 0_usize;
    text.strip_prefix('{').and_then(|_| {
        text.find(|c| {
            depth = (depth + usize::from(c == '{')).saturating_sub(usize::from(c == '}'));
            depth == 0
        })
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn references_are_replaced_like_in_compose() {
        let look_up = |name: &str| match name {
            "SET" => Some("v".to_owned()),
            "EMPTY" => Some(String::new()),
            _ => None,
        };
        for (text, expected) in [
            ("$SET/${SET}", "v/v"),
            ("${NONE:-a} ${EMPTY:-b} [${EMPTY-c}] ${SET:-d}", "a b [] v"),
            ("${NONE:-${SET:-x}:1}", "v:1"),
            ("${SET:+on}${NONE:+off}", "on"),
            ("$${file:/s:key} 5$", "${file:/s:key} 5$"),
            ("$NONE ${NONE:?set it} ${file:/s:key}", "${NONE} ${NONE} ${file:/s:key}"),
        ] {
            assert_eq!(References::default().replace(text, &look_up).unwrap(), expected);
        }
    }

    #[test]
    fn env_file_is_read_like_in_compose() {
        let outer = Variables::from([("OUTER".to_owned(), "o".to_owned())]);
        for (text, expected) in [
            ("A='one\n two' # c\n", "one\n two"),
            ("export A : -1\r\n", "-1"),
            ("OUTER\nNONE\nA=$OUTER$1", "o$1"),
            (r#"A="pa\$word \t \x \\ \" \0101""#, "pa$word \t \\x \\ \" A"),
            (r"A='a\'b\\ \n $OUTER'", r"a'b\\ \n $OUTER"),
            ("# B='\nB=\"b\" A=a#$B #c", "a#b"),
        ] {
            assert_eq!(parse_for_compose(text, &outer).unwrap()["A"], expected, "{text}");
        }

        assert_eq!(parse_for_compose("OUTER\nNONE\n", &outer).unwrap(), outer);
        assert_eq!(parse_raw("# A=1\n A=\"$B\" #c\r\n", &outer)["A"], "\"$B\" #c");
    }

    #[test]
    fn refused_env_file_names_the_line() {
        let nested = |levels| format!("\nA={}1{}", "${V:-".repeat(levels), "}".repeat(levels));
        assert!(parse_for_compose(&nested(MAX_NESTING), &Variables::new()).is_ok());

        for (text, expected) in [
            ("A=1\nB=\"x\n".to_owned(), "line 2: the closing quote"),
            ("A=1\n\nB C=1".to_owned(), "line 3: expected NAME=VALUE"),
            ("A".to_owned(), "line 1: a name without a value"),
            (nested(MAX_NESTING + 1), "line 2: references are limited"),
            (format!("A=a\n{}", "A=$A$A\n".repeat(40)), "line 25: references expand"),
        ] {
            let error = parse_for_compose(&text, &Variables::new()).unwrap_err();
            assert!(error.starts_with(expected), "{error}");
        }
    }

    proptest::proptest! {
        #[test]
        fn quoted_value_is_read_back(value in "[a-c$#{}:'\"\\\\ ;\n\t\u{a0}\u{e9}]{0,10}") {
            let text = line("A", &value, true);
            proptest::prop_assert_eq!(&parse_for_compose(&text, &Variables::new()).unwrap()["A"], &value);
            proptest::prop_assert_eq!(&parse(&text)["A"], &value);
        }

        #[test]
        fn any_text_can_be_parsed(text in "[aA=$#{}:'\"\\\\ \n+?\u{e9}-]{0,30}") {
            let _ = parse_for_compose(&text, &parse(&text));
        }
    }
}
