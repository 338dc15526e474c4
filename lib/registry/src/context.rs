//! Schema contexts: parts of a registry with their own subjects and ids. A subject names its context as `:.CONTEXT:NAME`.

/// Returns the prefix `:.CONTEXT:` of a subject; empty if it has none.
fn context_of(subject: &str) -> &str {
    subject.strip_prefix(":.").and_then(|rest| rest.find(':')).map_or("", |end| &subject[..end + 3])
}

/// Returns the subject that a reference means in a schema of `parent`: that of the same context, unless it names another.
pub fn in_context_of(parent: &str, subject: &str) -> String {
    if context_of(subject).is_empty() {
        format!("{}{subject}", context_of(parent))
    } else {
        subject.to_owned()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reference_stays_in_the_context_of_its_parent_unless_it_names_one() {
        assert_eq!(in_context_of(":.eu:a:b", "c"), ":.eu:c");
        assert_eq!(in_context_of(":.eu:a", ":.us:c"), ":.us:c");
        assert_eq!(in_context_of("a:b", "c"), "c");
    }
}
