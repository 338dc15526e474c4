//! Checks of a cluster, and their findings.

use kr_kafka::finding;

use crate::check_id::CheckId;
use crate::data::Data;
use crate::facts::Facts;
use crate::target::Target;

/// Input and evaluation of a check.
#[derive(Debug)]
pub struct Rule {
    /// Data without which the check cannot rule the problem out.
    pub needs: &'static [Data],
    /// Returns the problems found in the data.
    pub judge: fn(&Facts) -> Vec<Symptom>,
}

/// Check of a cluster.
pub type Check = finding::Check<Rule, CheckId>;

/// Problem that a check found.
pub type Finding = finding::Finding<Rule, CheckId, Target>;

/// Observation of a check.
pub type Symptom = finding::Symptom<Target>;
