//! Operation that a broker rejected, with the topic or group that it was about.

use std::fmt;

use crate::required_right::RequiredRight;

/// Name of a topic or group.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ResourceName {
    /// Name of a topic.
    Topic(String),
    /// Name of a group.
    Group(String),
}

/// Operation in an error message, such as `create topic "orders"`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Attempt {
    text: String,
    pub(crate) resource: Option<ResourceName>,
    /// Right that was missing, if the broker denied it.
    pub(crate) right: Option<RequiredRight>,
}

impl Attempt {
    /// Describes an operation on a topic. `verb` may have several words: `add partitions to`.
    pub fn on_topic(verb: &str, name: &str) -> Self {
        Self {
            text: format!("{verb} topic \"{name}\""),
            resource: Some(ResourceName::Topic(name.to_owned())),
            right: None,
        }
    }

    /// Describes an operation on a group.
    pub fn on_group(verb: &str, name: &str) -> Self {
        Self {
            text: format!("{verb} group \"{name}\""),
            resource: Some(ResourceName::Group(name.to_owned())),
            right: None,
        }
    }
}

impl<T: Into<String>> From<T> for Attempt {
    fn from(text: T) -> Self {
        Self { text: text.into(), resource: None, right: None }
    }
}

impl fmt::Display for Attempt {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}
