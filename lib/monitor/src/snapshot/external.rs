//! Inputs of the diagnosis that do not come from the brokers: the context, Kafka Connect and a migration.
//!
//! Recordings store them as JSON, so that a replay has the verdict of the live screen. Fields must keep their names.

use std::sync::Arc;

use kr_health::{Cause, CauseKind, ConnectFacts, Expectations, Severity};
use serde::{Deserialize, Serialize};

use super::Known;

/// New value of an external input.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ExternalObservation {
    /// Connectors of Kafka Connect.
    Connectors(Known<ConnectFacts>),
    /// Advice for the failure that follows.
    Advice(ConnectionAdvice),
    /// All current outages of a migration.
    MigrationOutages(Vec<MigrationOutage>),
}

/// Advice for a failure to connect to any broker.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConnectionAdvice {
    /// Hints as a command prints them, not escaped. They concern this machine, and are not recorded.
    #[serde(skip)]
    pub hints: Vec<String>,
    /// True if the login has failed.
    pub is_login: bool,
}

/// Brokers that serve no metadata during a migration. To the poller, their cluster looks healthy or empty.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MigrationOutage {
    /// Id of the check that has found it.
    pub check: String,
    /// Observation.
    pub evidence: String,
    /// Recommended step.
    pub remedy: String,
}

impl MigrationOutage {
    pub(crate) fn to_cause(&self) -> Cause {
        let title = format!("brokers serve no metadata ({})", self.check);
        Cause {
            severity: Severity::Error,
            evidence: vec![self.evidence.clone()],
            next: vec![self.remedy.clone()],
            ..Cause::new(CauseKind::BrokerCutOff, &self.check, title)
        }
    }
}

/// Latest external inputs.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct External {
    /// Connectors; absent if the context names no workers.
    pub connect: Option<Known<Arc<ConnectFacts>>>,
    /// Advice for the latest failure to connect, which may be over.
    pub advice: Arc<ConnectionAdvice>,
    /// Expectations of the context for groups and topics.
    pub expectations: Arc<Expectations>,
    /// Outages of a migration.
    pub migration_outages: Vec<MigrationOutage>,
    /// True in a recording of release 0.8 or older, which has none of this.
    #[serde(skip)]
    pub is_missing: bool,
}

impl External {
    pub(crate) fn observe(&mut self, observation: ExternalObservation) {
        match observation {
            ExternalObservation::Connectors(facts) => self.connect = Some(facts.map(Arc::new)),
            ExternalObservation::Advice(advice) => self.advice = Arc::new(advice),
            ExternalObservation::MigrationOutages(outages) => self.migration_outages = outages,
        }
    }
}
