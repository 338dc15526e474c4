//! Single partitions: the state of their replicas, the causes of problems, and leader elections.

pub mod election;
pub mod observe;
