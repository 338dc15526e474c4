//! Clients of the simulated cluster. They use the real protocol and follow its rules.
//!
//! Each client is a state machine. It runs after each of its events and every few milliseconds. All responses are
//! compared with the committed data immediately.

mod admin;
mod auditor;
mod calls;
mod committer;
mod consumer;
mod coordination;
mod developer;
mod member;
mod operator;
mod producer;
mod reconciling_member;
mod routes;
mod share_member;
mod share_session;
mod streams_member;
mod transactor;

use super::agenda::Agenda;
use super::chance::Chance;
use super::checks::Checks;
use super::net::{ConnectionId, Network, Parcel};
use super::plan::Plan;
use super::shape::Shape;
use super::trace::Trace;

pub use admin::Admin;
pub use auditor::CommittedReader;
pub use calls::{Calls, Outcome, strip};
pub use committer::Committer;
pub use consumer::Consumer;
pub use developer::Developer;
pub use member::{Member, VERSIONS};
pub use operator::Operator;
pub use producer::Producer;
pub use reconciling_member::ReconcilingMember;
pub use share_member::ShareMember;
pub use streams_member::StreamsMember;
pub use transactor::Transactor;

/// Access of a client to the simulation.
pub struct Context<'a> {
    /// Index of the client.
    pub index: usize,
    /// Clock and scheduled events.
    pub agenda: &'a mut Agenda,
    /// Simulated network.
    pub net: &'a mut Network,
    /// Random numbers.
    pub chance: &'a mut Chance,
    /// Expected state of the cluster.
    pub checks: &'a mut Checks,
    /// Parameters drawn from the seed.
    pub plan: &'a Plan,
    /// Nodes that belong to the cluster.
    pub shape: &'a Shape,
    /// True if clients should start new work.
    pub is_busy: bool,
    /// Log of the run.
    pub trace: &'a mut Trace,
}

/// Client of one of several kinds.
pub enum Client {
    /// Idempotent producer.
    Producer(Producer),
    /// Consumer without a group.
    Consumer(Consumer),
    /// Administrator.
    Admin(Admin),
    /// Developer who reuses names and restarts the cluster.
    Developer(Developer),
    /// Operator who changes the voters and the brokers.
    Operator(Operator),
    /// Client that commits offsets without being a member.
    Committer(Committer),
    /// Member of a classic group.
    Member(Member),
    /// Member of a consumer group (KIP-848).
    ReconcilingMember(ReconcilingMember),
    /// Member of a share group (KIP-932).
    ShareMember(ShareMember),
    /// Member of a streams group (KIP-1071).
    StreamsMember(StreamsMember),
    /// Transactional producer.
    Transactor(Transactor),
    /// Consumer with `isolation.level=read_committed`.
    CommittedReader(CommittedReader),
}

impl Client {
    /// Handles data from a connection.
    ///
    /// # Errors
    /// Fails if an invariant is violated.
    pub fn arrived(&mut self, id: ConnectionId, parcel: Parcel, ctx: &mut Context<'_>) -> Result<(), String> {
        for (tag, outcome) in self.calls().arrived(id, parcel, ctx)? {
            self.handle_outcome(tag, outcome, ctx)?;
        }
        self.run(ctx)
    }

    /// Performs the actions that are due.
    ///
    /// # Errors
    /// Fails if an invariant is violated.
    pub fn run(&mut self, ctx: &mut Context<'_>) -> Result<(), String> {
        for (tag, outcome) in self.calls().expire(ctx) {
            self.handle_outcome(tag, outcome, ctx)?;
        }
        match self {
            Self::Producer(client) => client.run(ctx),
            Self::Consumer(client) => client.run(ctx),
            Self::Admin(client) => client.run(ctx),
            Self::Developer(client) => client.run(ctx),
            Self::Operator(client) => client.run(ctx),
            Self::Committer(client) => client.run(ctx),
            Self::Member(client) => client.run(ctx),
            Self::ReconcilingMember(client) => {
                client.check(ctx)?;
                client.run(ctx);
            }
            Self::ShareMember(client) => client.run(ctx),
            Self::StreamsMember(client) => {
                client.check(ctx)?;
                client.run(ctx);
            }
            Self::Transactor(client) => client.run(ctx)?,
            Self::CommittedReader(client) => client.run(ctx),
        }
        Ok(())
    }

    /// Describes unfinished work, or returns `None` if there is none.
    pub fn unfinished(&self, checks: &Checks, plan: &Plan, shape: &Shape) -> Option<String> {
        match self {
            Self::Producer(client) => client.unfinished(),
            Self::Consumer(client) => client.unfinished(checks, plan),
            Self::Admin(client) => client.unfinished(),
            Self::Developer(client) => client.unfinished(checks),
            Self::Operator(_) => Operator::unfinished(checks, plan, shape),
            Self::Committer(client) => client.unfinished(),
            Self::Member(client) => client.unfinished(checks),
            Self::ReconcilingMember(client) => client.unfinished(checks),
            Self::ShareMember(client) => client.unfinished(checks, plan),
            Self::StreamsMember(client) => client.unfinished(checks, plan),
            Self::Transactor(client) => client.unfinished(checks),
            Self::CommittedReader(client) => client.unfinished(checks),
        }
    }

    fn calls(&mut self) -> &mut Calls {
        match self {
            Self::Producer(client) => &mut client.calls,
            Self::Consumer(client) => &mut client.calls,
            Self::Admin(client) => &mut client.calls,
            Self::Developer(client) => &mut client.calls,
            Self::Operator(client) => &mut client.calls,
            Self::Committer(client) => client.calls(),
            Self::Member(client) => client.calls(),
            Self::ReconcilingMember(client) => client.calls(),
            Self::ShareMember(client) => client.calls(),
            Self::StreamsMember(client) => client.calls(),
            Self::Transactor(client) => &mut client.calls,
            Self::CommittedReader(client) => &mut client.calls,
        }
    }

    fn handle_outcome(&mut self, tag: u64, outcome: Outcome, ctx: &mut Context<'_>) -> Result<(), String> {
        match self {
            Self::Producer(client) => client.handle_outcome(tag, outcome, ctx),
            Self::Consumer(client) => client.handle_outcome(tag, outcome, ctx),
            Self::Admin(client) => client.handle_outcome(tag, outcome, ctx),
            Self::Developer(client) => client.handle_outcome(outcome, ctx),
            Self::Operator(client) => client.handle_outcome(tag, outcome, ctx),
            Self::Committer(client) => client.handle_outcome(tag, outcome, ctx),
            Self::Member(client) => client.handle_outcome(tag, outcome, ctx),
            Self::ReconcilingMember(client) => client.handle_outcome(tag, outcome, ctx),
            Self::ShareMember(client) => client.handle_outcome(tag, outcome, ctx),
            Self::StreamsMember(client) => client.handle_outcome(tag, outcome, ctx),
            Self::Transactor(client) => client.handle_outcome(tag, outcome, ctx),
            Self::CommittedReader(client) => client.handle_outcome(tag, outcome, ctx),
        }
    }
}
