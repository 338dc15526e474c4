//! The schema registry of a dev cluster.
