//! Completion for Bash, which inserts a candidate exactly as it gets it.
//!
//! Any client can name its group `x$(command)`, so candidates are quoted here. Bash also replaces only the part of a
//! word after `:`, `=` or an open quote. The script therefore passes the whole line and that part.

use super::line::TypedLine;
use super::selection::LINE;
use crate::process::environment::Environment;

/// Request of the script.
pub(super) struct Request {
    /// Command line up to the cursor.
    line: String,
    /// End of the line, which Bash replaces by a candidate.
    replaced: String,
}

impl Request {
    /// Reads the request from the arguments and the environment.
    pub(super) fn of(mut words: Vec<String>, environment: &Environment) -> Self {
        Self {
            line: environment.var(LINE).unwrap_or_default().to_owned(),
            replaced: words.pop().unwrap_or_default(),
        }
    }

    /// Returns the words without quotes, with the one to complete last.
    pub(super) fn words(&self) -> Vec<String> {
        TypedLine::parse(&self.line).into_words()
    }

    /// Returns the response: for each candidate, the text that Bash inserts.
    pub(super) fn response<'a>(&self, candidates: impl Iterator<Item = &'a str>) -> String {
        let Some(kept) = self.line.strip_suffix(&self.replaced).map(TypedLine::parse) else {
            return String::new();
        };

        let insertion = |candidate: &str| {
            let rest = candidate.strip_prefix(&kept.current)?;
            // Bash moves and drops quotes at the ends of an insertion, so it must not leave the open quote.
            match kept.open_quote {
                Some('\'') => (!rest.contains('\'')).then(|| rest.to_owned()),
                Some(_) => (!rest.contains(['"', '$', '`', '\\', '!'])).then(|| rest.to_owned()),
                None => Some(match rest.strip_prefix("~/") {
                    Some(in_home) if self.replaced.starts_with('~') => {
                        format!("~/{}", with_backslashes(in_home))
                    }
                    _ => with_backslashes(rest),
                }),
            }
        };
        candidates.filter_map(insertion).collect::<Vec<_>>().join("\n")
    }
}

/// Quotes each special character on its own, because Bash also inserts the common prefix of several candidates.
fn with_backslashes(text: &str) -> String {
    let is_special = |c: char| c.is_ascii() && !c.is_ascii_alphanumeric() && !"._-/:,@=+%".contains(c);
    text.chars().flat_map(|c| is_special(c).then_some('\\').into_iter().chain([c])).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn candidates_are_quoted_for_the_place_where_bash_inserts_them() {
        for (line, replaced, candidate, inserted) in [
            ("kr x", "x", "x$(touch ran)", r"x\$\(touch\ ran\)"),
            (r"kr my\ g", r"my\ g", "my group*", r"my\ group\*"),
            ("kr team:a", "a", "team:a;b", r"a\;b"),
            ("kr --group=", "", "--group=a b", r"a\ b"),
            ("kr 'my g", "my g", "my group $1", "my group $1"),
            ("kr '", "", "'$(touch ran)", ""),
            ("kr \"x", "x", "x$(touch ran)", ""),
            ("kr ", "", "~/a", r"\~/a"),
            ("kr ~/", "~/", "~/a b", r"~/a\ b"),
        ] {
            let request = Request { line: line.into(), replaced: replaced.into() };
            assert_eq!(request.response([candidate].into_iter()), inserted, "{line}");
        }
    }
}
