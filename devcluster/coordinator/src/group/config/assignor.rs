//! Names of the server-side assignors of consumer groups.

/// Built-in assignor (`group.consumer.assignors`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Assignor {
    /// Distributes the partitions evenly. Members keep their previous partitions where possible.
    Uniform,
    /// Assigns consecutive partitions of each topic to each member, and the same partition numbers in topics of the
    /// same size.
    Range,
}

impl Assignor {
    /// Returns the assignor with this name.
    pub fn from_name(name: &str) -> Option<Self> {
        match name {
            "uniform" => Some(Self::Uniform),
            "range" => Some(Self::Range),
            _ => None,
        }
    }

    /// Returns the name used by members and in DescribeGroups.
    pub fn name(self) -> &'static str {
        match self {
            Self::Uniform => "uniform",
            Self::Range => "range",
        }
    }
}
