//! Errors with their causes as one line.

use std::error::Error;

const SEPARATOR: &str = ": ";

/// Returns the message of an error and those of its causes on one line. Words that end one message and start the next
/// appear once.
pub fn with_causes(error: &dyn Error) -> String {
    let mut text = error.to_string();
    for cause in std::iter::successors(error.source(), |&cause| cause.source()) {
        let message = cause.to_string();
        if text.ends_with(&message) {
            continue;
        }
        let is_last_clause =
            |clause: &str| text.strip_suffix(clause).is_some_and(|start| start.ends_with(SEPARATOR));
        let repeated = message.match_indices(SEPARATOR).find(|(end, _)| is_last_clause(&message[..*end]));
        let new = repeated.map_or(0, |(end, _)| end + SEPARATOR.len());
        text.extend([SEPARATOR, &message[new..]]);
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[derive(Debug)]
    struct Chain(&'static str, Option<Box<Chain>>);

    impl std::fmt::Display for Chain {
        fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
            f.write_str(self.0)
        }
    }

    impl Error for Chain {
        fn source(&self) -> Option<&(dyn Error + 'static)> {
            Some(self.1.as_ref()?)
        }
    }

    fn joined(messages: &[&'static str]) -> String {
        let chain = messages.iter().rev().fold(None, |cause, text| Some(Box::new(Chain(text, cause))));
        with_causes(&chain.unwrap())
    }

    #[test]
    fn causes_follow_without_repetitions() {
        assert_eq!(joined(&["cannot read", "cannot open", "denied"]), "cannot read: cannot open: denied");
        assert_eq!(joined(&["cannot read: denied", "denied"]), "cannot read: denied");
        assert_eq!(
            joined(&["timed out: cannot add voter 1", "cannot add voter 1: it lags: 5 records"]),
            "timed out: cannot add voter 1: it lags: 5 records"
        );
        assert_eq!(joined(&["cannot read a", "a: denied"]), "cannot read a: a: denied");
    }
}
