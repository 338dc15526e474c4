//! Limits the walk through a schema for a sample value. Types can contain themselves, and multiply at each level.

/// Number of values after which a sample leaves out the rest.
const VALUES_MAX: usize = 5_000;

/// Levels of nesting in a sample.
const DEPTH_MAX: usize = 24;

/// State of the walk.
#[derive(Default)]
pub(crate) struct SampleWalk {
    /// Types whose samples are being built.
    open: Vec<usize>,
    values: usize,
}

impl SampleWalk {
    /// Builds the sample of the type with this identity. Returns `None` inside the same type, and beyond the limits.
    pub(crate) fn enter<T>(
        &mut self,
        identity: usize,
        build: impl FnOnce(&mut Self) -> Option<T>,
    ) -> Option<T> {
        self.values += 1;
        if self.open.contains(&identity) || self.open.len() >= DEPTH_MAX || self.values > VALUES_MAX {
            return None;
        }

        self.open.push(identity);
        let sample = build(self);
        self.open.pop();
        sample
    }
}
