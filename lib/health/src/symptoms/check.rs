//! Checks of a cluster, and their findings.

use kr_kafka::finding::{self, Symptom};

use crate::facts::{Data, Facts};

/// Input and evaluation of a check.
#[derive(Debug)]
pub struct Rule {
    /// Data without which the check cannot rule the problem out.
    pub needs: &'static [Data],
    /// Returns the problems found in the data.
    pub judge: fn(&Facts) -> Vec<Symptom>,
}

/// Check of a cluster.
pub type Check = finding::Check<Rule>;

/// Problem that a check found.
pub type Finding = finding::Finding<Rule>;
