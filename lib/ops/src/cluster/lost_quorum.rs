//! Explains why a request that needs the active controller gets no answer.

use std::time::Duration;

use kr_client::{Client, Error, ErrorClass};
use kr_collect::probe_voters;
use kr_health::nodes::NodeFacts;
use kr_health::{Fact, Facts, Missing, diagnose};

use crate::error::OpsError;

/// Time without an answer after which the voters are asked. An election is usually faster.
const ASKED_AFTER: Duration = Duration::from_secs(2);

/// Runs a request. If no controller answers it, the hints of the error say which voters do.
pub async fn explaining<T>(
    client: &Client,
    request: impl Future<Output = Result<T, Error>>,
) -> Result<T, OpsError> {
    let mut voters = Vec::new();
    // The voters are asked while the request waits, because no time would be left after it. The probe never finishes, so
    // the outcome is always that of the request.
    let probe = async {
        tokio::time::sleep(client.options().deadline.limit_to_half(ASKED_AFTER)).await;
        voters = probe_voters(client).await;
        std::future::pending().await
    };
    let error = match tokio::select! { outcome = request => outcome, outcome = probe => outcome } {
        Ok(value) => return Ok(value),
        Err(error) => error,
    };

    let may_be_lost_quorum =
        matches!(error.class(), ErrorClass::TimedOut | ErrorClass::Temporary | ErrorClass::Unreachable);
    if voters.is_empty() || !may_be_lost_quorum {
        return Err(error.into());
    }

    let facts = Facts {
        quorum: Fact::missing(Missing::NoAnswer(error.to_string())),
        nodes: Fact::selection(NodeFacts { voters, ..NodeFacts::default() }),
        ..Facts::unread()
    };
    let hints = diagnose(&facts)
        .into_iter()
        .flat_map(|cause| [vec![cause.title], cause.evidence, cause.next].concat());
    let mut error = OpsError::from(error);
    error.hints = hints.collect();
    Err(error)
}
