//! Window of a quota.

/// Time over which usage is averaged (`quota.window.num` and `quota.window.size.seconds`).
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Window {
    /// Number of samples.
    pub(crate) samples: f64,
    /// Length of one sample in seconds.
    pub(crate) sample_seconds: f64,
}
