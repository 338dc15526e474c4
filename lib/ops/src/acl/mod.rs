//! Evaluation of ACLs: who has access, which ACLs have no effect, and the settings of the authorizer.

pub mod access;
pub mod authorizer;
pub mod lint;

/// Adds `User:` to a plain name. Text with a colon is used unchanged.
pub fn principal(text: &str) -> String {
    if text.contains(':') { text.to_owned() } else { format!("User:{text}") }
}
