//! Advice for a failed connection or login. The caller of the poller provides it, because it depends on the configuration.

use std::fmt;
use std::sync::Arc;

use kr_client::Error;

use crate::cluster_update::ClusterUpdate;
use crate::snapshot::external::{ConnectionAdvice, ExternalObservation};

type Hints = dyn Fn(&Error) -> Vec<String> + Send + Sync;

/// Source of the hints for a failed connection. The default has only the hint of the error itself.
#[derive(Clone)]
pub struct Adviser(Arc<Hints>);

impl Adviser {
    /// Wraps a function that returns the hints for an error.
    pub fn new(hints: impl Fn(&Error) -> Vec<String> + Send + Sync + 'static) -> Self {
        Self(Arc::new(hints))
    }

    /// Returns the update that precedes a failure to reach any broker.
    pub(super) fn update(&self, error: &Error) -> ClusterUpdate {
        let advice = ConnectionAdvice { hints: self.0(error), is_login: error.is_failed_login() };
        ClusterUpdate::External(ExternalObservation::Advice(advice))
    }
}

impl Default for Adviser {
    fn default() -> Self {
        Self::new(|error| Vec::from_iter(error.hint().map(str::to_owned)))
    }
}

impl fmt::Debug for Adviser {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Adviser")
    }
}
