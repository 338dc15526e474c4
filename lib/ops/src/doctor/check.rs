//! Checks of a cluster, and their findings.

use kr_kafka::finding::{self, Symptom};

use super::evidence::Evidence;
use super::gaps::Data;

/// Input and evaluation of a check.
#[derive(Debug)]
pub struct DoctorRule {
    /// Data without which the check cannot rule the problem out.
    pub needs: &'static [Data],
    /// Returns the problems found in the data.
    pub judge: fn(&Evidence) -> Vec<Symptom>,
}

/// Check of a cluster.
pub type Check = finding::Check<DoctorRule>;

/// Problem that a check found.
pub type Finding = finding::Finding<DoctorRule>;
