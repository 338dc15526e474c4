//! Time of the last answer of each broker.

use std::collections::BTreeMap;

use kr_wire::ids::NodeId;
use serde::{Deserialize, Serialize};

use crate::snapshot::Time;

/// Last answers by broker. Recordings store them after a base frame.
pub type LastAnswers = BTreeMap<NodeId, LastAnswer>;

/// Time of a broker's last answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LastAnswer {
    /// It answered at this time.
    At(Time),
    /// It was never seen to answer, and the first request failed at this time.
    Before(Time),
}
