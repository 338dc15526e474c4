//! Tests each server of a registry with one request, for `kr context doctor`.

use std::time::{Duration, Instant};

use serde::de::IgnoredAny;

use crate::error::Error;
use crate::registry::Registry;
use crate::transport::Call;

/// Result of the test of one server.
#[derive(Clone, Debug)]
pub struct ServerProbe {
    /// URL without its login.
    pub url: String,
    /// Duration of the test.
    pub took: Duration,
    /// Description of the success, or the error.
    pub outcome: Result<String, Error>,
}

impl Registry {
    /// Asks each server for its subjects, without retries.
    pub async fn probe(&self) -> Vec<ServerProbe> {
        let (transport, mut probes) = (self.transport(), Vec::new());
        for (index, url) in self.urls().into_iter().enumerate() {
            let (began, call) = (Instant::now(), Call::get("/subjects?limit=1".to_owned()).once_at(index));
            let listed =
                transport.call::<Vec<IgnoredAny>>(call, "list subjects", transport.time_limit()).await;
            let login = transport.describe_login(index);
            let outcome = listed.map(|_| format!("lists its subjects {login}"));
            probes.push(ServerProbe { url, took: began.elapsed(), outcome });
        }
        probes
    }
}
