//! Names that a command is about. A listing is complete for that command if none of them is hidden.

/// One name, or all names with a prefix.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum NameScope {
    /// Exactly this name.
    Exact(String),
    /// All names that start with this text, which may be empty.
    Prefix(String),
}

impl NameScope {
    /// Scope of every name.
    pub const ALL: Self = Self::Prefix(String::new());

    /// Returns a scope with all matches of a pattern in which `*` stands for any text.
    pub fn from_wildcard(pattern: &str) -> Self {
        match pattern.split_once('*') {
            Some((start, _)) => Self::Prefix(start.to_owned()),
            None => Self::Exact(pattern.to_owned()),
        }
    }

    /// Returns a scope with all matches of a regular expression in the form `^(?:PATTERN)$`.
    pub fn from_anchored_regex(regex: &str) -> Self {
        let Some(pattern) = regex.strip_prefix("^(?:").filter(|pattern| !pattern.contains('|')) else {
            return Self::ALL;
        };

        let mut prefix = String::new();
        let mut letters = pattern.trim_start_matches('^').chars().peekable();
        while let Some(letter) = letters.next() {
            let literal = match letter {
                '\\' => letters.next_if(|escaped| ".-".contains(*escaped)),
                _ => (letter.is_alphanumeric() || "_-".contains(letter)).then_some(letter),
            };
            let is_repeated = letters.peek().is_some_and(|next| "?*+{".contains(*next));
            match literal {
                Some(literal) if !is_repeated => prefix.push(literal),
                _ => break,
            }
        }
        Self::Prefix(prefix)
    }

    pub(super) fn contains(&self, name: &str) -> bool {
        match self {
            Self::Exact(exact) => exact == name,
            Self::Prefix(prefix) => name.starts_with(prefix),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn scope_of_a_regex_contains_all_its_matches() {
        for (pattern, prefix) in [
            (r"team\..*", "team."),
            ("^team-[ab]", "team-"),
            ("team.*", "team"),
            ("teams?-a", "team"),
            (r"t\d", "t"),
            ("team-a|other", ""),
            ("(?i)team", ""),
        ] {
            let scope = NameScope::from_anchored_regex(&format!("^(?:{pattern})$"));
            assert_eq!(scope, NameScope::Prefix(prefix.to_owned()), "{pattern}");
        }
    }
}
