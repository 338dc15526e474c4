//! Syntax of env files, and of the `${NAME}` references in Compose files.

use std::collections::BTreeMap;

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
                ('"', '"' | '\\') | ('\'', '\'') => text.extend(rest.next()),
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

/// Parses an env file as Compose does: comments can follow values, and references are replaced except in single quotes.
pub fn parse_for_compose(text: &str, outer: &Variables) -> Variables {
    let mut own = Variables::new();
    for (name, raw) in assignments(text) {
        let value = unquote(raw).unwrap_or_else(|| raw.split(" #").next().unwrap_or(raw).trim().to_owned());
        let look_up = |name: &str| outer.get(name).or_else(|| own.get(name)).cloned();
        let value = if raw.starts_with('\'') { value } else { interpolate(&value, &look_up) };
        own.insert(name.to_owned(), value);
    }
    own
}

/// Formats a line of an env file.
pub fn line(name: &str, value: &str, may_quote: bool) -> String {
    if may_quote && value.contains(['$', '#', '"', '\'', ' ', ';', '\\', '\n']) {
        if value.contains(['\'', '\n']) {
            let escaped = value.replace('\\', "\\\\").replace('"', "\\\"").replace('\n', "\\n");
            return format!("{name}=\"{}\"\n", escaped.replace('$', "$$"));
        }
        return format!("{name}='{value}'\n");
    }
    format!("{name}={}\n", value.replace('\n', " "))
}

/// Maximum depth of references in default values.
const MAX_NESTING: usize = 16;

/// Replaces `$NAME`, `${NAME}`, `${NAME:-default}` and their variants, and `$$`. A variable that has neither a value nor
/// a default stays as `${NAME}`: it may be set where the containers are started.
pub(crate) fn interpolate(text: &str, look_up: &dyn Fn(&str) -> Option<String>) -> String {
    interpolate_nested(text, look_up, MAX_NESTING)
}

/// Replaces references like [`interpolate`]. Defaults can contain references too, up to a depth of `levels`.
fn interpolate_nested(text: &str, look_up: &dyn Fn(&str) -> Option<String>, levels: usize) -> String {
    if levels == 0 {
        return text.to_owned();
    }

    let mut out = String::new();
    let mut rest = text;
    while let Some((before, after)) = rest.split_once('$') {
        out.push_str(before);
        let (reference, after_reference) = match closing_brace(after) {
            Some(end) => (&after[1..end], &after[end + 1..]),
            None => after.split_at(name_length(after)),
        };

        if reference.is_empty() {
            // `$$` stands for `$`, and a `$` without a name stays.
            out.push('$');
            rest = after.strip_prefix('$').unwrap_or(after);
        } else {
            out.push_str(&resolve(reference, look_up, levels));
            rest = after_reference;
        }
    }
    out + rest
}

/// Returns the text that replaces a reference, which is given without `$` and braces: `NAME`, or `NAME:-default`.
fn resolve(reference: &str, look_up: &dyn Fn(&str) -> Option<String>, levels: usize) -> String {
    let (name, modifier) = reference.split_at(name_length(reference));
    // With a colon, an empty value counts as not set.
    let (value, modifier) = match modifier.strip_prefix(':') {
        Some(modifier) => (look_up(name).filter(|value| !value.is_empty()), modifier),
        None => (look_up(name), modifier),
    };

    let nested = |text: &str| interpolate_nested(text, look_up, levels - 1);
    let unresolved = |text: &str| format!("${{{text}}}");
    match modifier.split_at_checked(1) {
        None => value.unwrap_or_else(|| unresolved(reference)),
        Some(("-", default)) => value.unwrap_or_else(|| nested(default)),
        Some(("+", replacement)) if value.is_some() => nested(replacement),
        Some(("+", _)) => String::new(),
        // `?` marks a required variable, and is followed by an error message.
        Some(("?", _)) => value.unwrap_or_else(|| unresolved(name)),
        Some(_) => unresolved(reference),
    }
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
            assert_eq!(interpolate(text, &look_up), expected);
        }
    }

    proptest::proptest! {
        #[test]
        fn quoted_value_is_read_back(value in "[a-c$#{}:'\"\\\\ ;\u{e9}]{0,10}[a-c]") {
            let read = parse_for_compose(&line("A", &value, true), &Variables::new());
            proptest::prop_assert_eq!(&read["A"], &value);
        }

        #[test]
        fn any_text_can_be_parsed(text in "[aA=$#{}:'\"\\\\ \n+?\u{e9}-]{0,30}") {
            parse_for_compose(&text, &parse(&text));
        }
    }
}
