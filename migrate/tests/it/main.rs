//! Tests with recorded clusters and with a fake ZooKeeper server.

mod corpus;
mod mutations;
mod phases;
mod rights;
mod zookeeper;
