//! Patterns that select topics by name. A regular expression must match the whole name.

use kr_client::admin::NameScope;
use regex::{Regex, RegexBuilder};

use crate::error::OpsError;

/// Maximum size of a compiled regular expression in bytes: sufficient for any name, but a limit for memory.
const REGEX_MAX_BYTES: usize = 1 << 20;

/// Matching rule for topic names.
#[derive(Clone, Debug)]
pub enum NamePattern {
    /// Topic with this name.
    Literal(String),
    /// Topics whose names start with this text.
    Prefix(String),
    /// Topics whose whole name matches.
    Regex(Regex),
}

impl NamePattern {
    /// Parses a name, which is literal unless the flags say otherwise.
    pub fn read(text: &str, is_regex: bool, is_prefix: bool) -> Result<Self, OpsError> {
        if is_prefix && text.is_empty() {
            return Err(OpsError::usage("the prefix is empty and would match every topic").hint(
                "if a variable of your script is empty, fix that; to select every topic, use --regex '.*'",
            ));
        }
        if is_prefix {
            return Ok(Self::Prefix(text.to_owned()));
        }
        if !is_regex {
            return Ok(Self::Literal(text.to_owned()));
        }
        let anchored = format!("^(?:{text})$");
        let regex = RegexBuilder::new(&anchored).size_limit(REGEX_MAX_BYTES).build();
        regex.map(Self::Regex).map_err(|error| {
            OpsError::usage(format!("\"{text}\" is not a regular expression")).caused_by(error)
        })
    }

    /// Returns true if a topic is selected.
    pub fn matches(&self, name: &str) -> bool {
        match self {
            Self::Literal(literal) => literal == name,
            Self::Prefix(prefix) => name.starts_with(prefix),
            Self::Regex(regex) => regex.is_match(name),
        }
    }

    /// Returns a scope that contains all selected topics.
    pub fn scope(&self) -> NameScope {
        match self {
            Self::Literal(name) => NameScope::Exact(name.clone()),
            Self::Prefix(prefix) => NameScope::Prefix(prefix.clone()),
            Self::Regex(regex) => NameScope::from_anchored_regex(regex.as_str()),
        }
    }

    /// Returns true if the pattern begins with an underscore, like the names of the topics of Kafka and its tools.
    pub fn names_system_topics(&self) -> bool {
        match self {
            Self::Literal(text) | Self::Prefix(text) => text.starts_with('_'),
            Self::Regex(regex) => regex.as_str().trim_start_matches(['^', '(', '?', ':']).starts_with('_'),
        }
    }

    /// Returns true if the topic is specified by its full name. This also selects internal topics.
    pub fn is_literal(&self) -> bool {
        matches!(self, Self::Literal(_))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::error::Kind;

    #[test]
    fn regular_expression_must_match_the_whole_name() {
        let pattern = NamePattern::read("orders|pay", true, false).unwrap();
        assert!(pattern.matches("orders") && pattern.matches("pay"));
        assert!(!pattern.matches("orders-dlq") && !pattern.matches("my-pay"));
    }

    #[test]
    fn name_is_not_a_pattern() {
        let pattern = NamePattern::read("a.c", false, false).unwrap();
        assert!(pattern.matches("a.c") && !pattern.matches("abc"));
        assert!(NamePattern::read("a(", false, false).is_ok());
        // This happens with `kr topic delete "$PREFIX" --prefix --yes` if the variable is not set.
        assert_eq!(NamePattern::read("", false, true).unwrap_err().kind, Kind::Usage);
        assert_eq!(NamePattern::read("a(", true, false).unwrap_err().kind, Kind::Usage);
        assert!(NamePattern::read("(a{1000}){1000}", true, false).is_err());
    }
}
