//! Rules that turn the distinguished name of a client certificate into a user name (`ssl.principal.mapping.rules`,
//! KIP-371).
//!
//! ```text
//! RULE:^CN=(.*?),OU=Services.*$/$1/L,DEFAULT
//! ```
//! Look-around and backreferences in patterns are not supported.

use regex::Regex;

/// Rules in order. The first one that matches applies.
#[derive(Clone, Debug)]
pub struct PrincipalRules(Vec<Rule>);

#[derive(Clone, Debug)]
enum Rule {
    /// Keeps the distinguished name.
    Default,
    Replace {
        /// Pattern that must match the whole name.
        whole: Regex,
        pattern: Regex,
        replacement: String,
        change_case: fn(&str) -> String,
    },
}

impl PrincipalRules {
    /// Parses rules that are separated by commas.
    ///
    /// # Errors
    /// A rule is malformed, or its pattern is not supported.
    pub fn parse(text: &str) -> Result<Self, String> {
        let mut rules = Vec::new();
        let mut rest = text.trim();
        while !rest.is_empty() {
            let invalid = || format!("{rest:?} does not start with DEFAULT or RULE:PATTERN/REPLACEMENT/[LU]");
            let after = if let Some(after) = rest.strip_prefix("DEFAULT") {
                rules.push(Rule::Default);
                after
            } else {
                let (pattern, after) =
                    rest.strip_prefix("RULE:").and_then(until_slash).ok_or_else(invalid)?;
                let (replacement, after) = until_slash(after).ok_or_else(invalid)?;
                let (flag, after) = after.split_at(usize::from(after.starts_with(['L', 'U'])));
                rules.push(Rule::replace(pattern, replacement, flag)?);
                after
            };
            rest = match after.trim_start() {
                "" => "",
                after => after.strip_prefix(',').ok_or_else(invalid)?.trim_start(),
            };
        }
        Ok(Self(rules))
    }

    /// Returns the user name, or `None` if no rule matches.
    pub fn apply(&self, name: &str) -> Option<String> {
        self.0.iter().find_map(|rule| match rule {
            Rule::Default => Some(name.to_owned()),
            Rule::Replace { whole, pattern, replacement, change_case } => {
                whole.is_match(name).then(|| change_case(&pattern.replace_all(name, replacement.as_str())))
            }
        })
    }
}

impl Rule {
    fn replace(pattern: &str, replacement: &str, flag: &str) -> Result<Self, String> {
        let compile = |text: &str| {
            Regex::new(text).map_err(|_| format!("the pattern {pattern:?} is invalid or not supported"))
        };
        let whole = compile(&format!("^(?:{pattern})$"))?;
        let pattern = compile(pattern)?;

        let replacement = convert_replacement(replacement, pattern.captures_len());
        let change_case: fn(&str) -> String = match flag {
            "L" => str::to_lowercase,
            "U" => str::to_uppercase,
            _ => str::to_owned,
        };
        Ok(Self::Replace { whole, pattern, replacement, change_case })
    }
}

/// Splits at the first slash that is not escaped.
fn until_slash(text: &str) -> Option<(&str, &str)> {
    let mut is_escaped = false;
    text.split_once(|character: char| {
        let is_end = character == '/' && !is_escaped;
        is_escaped = character == '\\' && !is_escaped;
        is_end
    })
}

/// Converts a replacement from Java's syntax. As in Kafka, a reference to a missing group is kept as text.
fn convert_replacement(java: &str, groups: usize) -> String {
    let mut converted = String::new();
    let mut rest = java.chars();
    while let Some(character) = rest.next() {
        let after = rest.as_str();
        let group = |digits: usize| {
            let number = after.get(..digits).filter(|text| text.bytes().all(|byte| byte.is_ascii_digit()))?;
            number.parse::<usize>().ok().filter(|group| *group < groups).map(|group| (group, digits))
        };
        match (character, group(2).or_else(|| group(1))) {
            ('$', Some((group, digits))) => {
                converted.push_str(&format!("${{{group}}}"));
                rest = after[digits..].chars();
            }
            ('$', None) if !after.starts_with('{') => converted.push_str("$$"),
            ('\\', _) => match rest.next() {
                Some('$') => converted.push_str("$$"),
                escaped => converted.extend(escaped),
            },
            _ => converted.push(character),
        }
    }
    converted
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn first_matching_rule_gives_the_name() {
        for (rules, name, expected) in [
            ("DEFAULT", "CN=a,O=b", Some("CN=a,O=b")),
            ("RULE:^CN=(.*?),OU=Services.*$/$1/, DEFAULT", "CN=App,OU=Services,O=b", Some("App")),
            ("RULE:^CN=(.*?),OU=Services.*$/$1/, DEFAULT", "CN=App,O=b", Some("CN=App,O=b")),
            ("RULE:^CN=(.*?),O=(.*)$/$1_at_$2/L", "CN=App,O=B", Some("app_at_b")),
            (r"RULE:CN=(\w{1,3})\/(.*)/$2\/$10$3\$/U", "CN=a/b", Some("B/A0$3$")),
            ("RULE:CN=(?<user>.*)/${user}/", "CN=a", Some("a")),
            ("RULE:CN=admin/admin/", "CN=admin2", None),
            ("RULE:CN=a|CN=b/x/", "CN=a,O=other", None),
        ] {
            let rules = PrincipalRules::parse(rules).expect(rules);
            assert_eq!(rules.apply(name).as_deref(), expected, "{rules:?}");
        }
    }

    #[test]
    fn invalid_rules_are_rejected() {
        for rules in ["default", "RULE:a", "RULE:a/b", "RULE:a/b/X", "RULE:(/b/", "DEFAULT DEFAULT"] {
            assert!(PrincipalRules::parse(rules).is_err(), "{rules}");
        }
    }
}
