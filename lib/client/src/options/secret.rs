//! Secret text, such as passwords, tokens and private keys. [`kr_kafka::secrets`] has the rule that recognizes it.

use std::fmt;

pub use kr_kafka::secrets::{
    HIDDEN, is_secret_name, masked_setting, redact, redact_argument, redact_command, secrets_of_setting,
    shown_config,
};

/// Secret text. `Debug` does not show it, there is no `Display`, and no error of this crate contains it.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct Secret(String);

impl Secret {
    /// Wraps a text.
    pub fn new(text: impl Into<String>) -> Self {
        Self(text.into())
    }

    /// Returns the text, for the code that sends or uses it.
    pub fn expose(&self) -> &str {
        &self.0
    }

    /// Returns true if the text is empty.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

impl fmt::Debug for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Secret(..)")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn debug_does_not_show_the_secret() {
        assert_eq!(format!("{:?}", Some(Secret::new("geheim"))), "Some(Secret(..))");
    }
}
