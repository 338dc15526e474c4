//! Lines in the syntax of Kafka's console producer and consumer, which properties such as `parse.key` and `print.key`
//! select. `kr produce`, `kr consume` and the scripts in the image share them.

mod formatter;
mod reader;

pub use formatter::{Formatter, UnknownDeserializer, WrongLength};
pub use reader::LineSyntax;

/// Source of the properties of a console tool.
pub trait Properties {
    /// Returns the last value of a property, and marks it as used.
    fn take(&mut self, key: &str) -> Option<String>;

    /// Takes a property that is true or false. As in Kafka, every other value is false.
    fn switch(&mut self, key: &str) -> Option<bool> {
        self.take(key).map(|value| value.trim().eq_ignore_ascii_case("true"))
    }

    /// Takes a property that has a default.
    fn text(&mut self, key: &str, default: &str) -> String {
        self.take(key).unwrap_or_else(|| default.to_owned())
    }
}

#[cfg(test)]
impl Properties for &str {
    /// Finds a property in a list such as `a=1 b=2`.
    fn take(&mut self, key: &str) -> Option<String> {
        self.split(' ').find_map(|pair| Some(pair.strip_prefix(key)?.strip_prefix('=')?.to_owned()))
    }
}
