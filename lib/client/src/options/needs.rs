//! Announces what a short command is going to ask for, so that the client starts early ([`crate::Client::connect`]).

/// Needs of a command. They save round trips: without them, everything is requested on first use.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Needs {
    /// True if it checks that its broker is up to date with the controllers, before it changes anything.
    pub quorum: bool,
    /// True if it asks leaders or coordinators. Requests that the answer to another one might make unnecessary are then
    /// sent together with it, and the metadata of a known topic counts as current.
    pub brokers: bool,
    /// True if it fetches records.
    pub records: bool,
}
