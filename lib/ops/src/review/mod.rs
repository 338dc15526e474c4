//! The one review of all changes. It derives their risk, warnings and refusals from the state after each step.
//!
//! ```text
//! Intent -> read (the state that it touches) -> review (pure) -> Review
//! ```
//! [`review`] applies the steps to a [`State`], one after the other. The file of each kind of step describes it and updates
//! the state. Then two rules look at that state, whatever the step was: [`writes`] finds the partitions that stop taking
//! writes, and [`access`] finds who is locked out.

mod access;
mod acls;
mod configs;
pub mod copies;
pub mod groups;
mod lockout;
mod moves;
mod nodes;
pub mod read;
mod resend;
mod schemas;
pub mod state;
#[cfg(test)]
mod tests;
mod topics;
mod transactions;
mod users;
pub mod verdict;
pub mod wait;
mod writes;

use kr_client::safety::Operation;

pub use self::access::check_password;
use self::state::State;
pub use self::verdict::{Review, Risk};
use self::verdict::{Step, Warning};
use crate::change::{Change, Intent, Source};

/// Reviews the changes for a cluster in this state.
pub fn review(before: &State, intent: &Intent) -> Review {
    let mut review = Review::default();
    let mut state = before.clone();
    let mut writes = writes::Watch::new(before);
    let mut actions = Vec::new();
    for (index, change) in intent.changes.iter().enumerate() {
        writes::wait_for(&wait::awaited(change, &state), &mut state, &mut review);
        let step = step(change, &mut state, &mut review);
        if step.is_empty() {
            // An undo repeats its requests even if a broker already shows the old values.
            review.add(Step { operations: step.operations, ..Step::default() });
            continue;
        }
        actions.push(review.add(step));
        writes.check_step(&state, &mut review);
        access::check(before, &state, intent, index, &mut review);
    }
    writes.check_end(before, state, &mut review);
    review.action = intent.action.clone().unwrap_or_else(|| actions.join(", "));
    if let Some(targets) = &intent.targets {
        review.targets.clone_from(targets);
    }
    if intent.source == Source::Computed {
        review.raise(Risk::Careful);
    }
    if intent.is_unsafe {
        let overridden = std::mem::take(&mut review.refusals).into_iter();
        review.warn(overridden.map(|refusal| Warning::from(refusal.reason)));
    }
    review
}

/// Describes one step, and applies it to the state.
fn step(change: &Change, state: &mut State, review: &mut Review) -> Step {
    match change {
        Change::CreateTopics(topics) => topics::create(topics, state, review),
        Change::AddPartitions(increases) => topics::add_partitions(increases, state, review),
        Change::TrimPartitions(trims) => topics::trim(trims, state, review),
        Change::DeleteTopics(topics) => topics::delete(topics, state, review),
        Change::SetConfigs(changes, name) => configs::set(changes, *name, state, review),
        Change::MoveReplicas(moves) => moves::start(moves, state, review),
        Change::CancelMoves(under_way) => moves::cancel(under_way, state, review),
        Change::MoveDirectories(moves) => moves::between_directories(moves),
        Change::ElectLeaders(election, leaders) => moves::elect(*election, leaders, review),
        Change::AddAcls(acls) => acls::add(acls, &mut state.access, review),
        Change::RemoveAcls(acls) => acls::remove(acls, &mut state.access, review),
        Change::SetCredentials(credentials) => users::set_credentials(credentials, review),
        Change::DeleteCredentials(credentials) => {
            users::delete_credentials(credentials, &state.access, review)
        }
        Change::SetQuotas(quotas) => users::set_quotas(quotas),
        Change::CreateToken(owner) => users::create_token(owner.as_deref()),
        Change::RenewTokens(ids) => users::renew_tokens(ids),
        Change::ExpireTokens(ids) => users::expire_tokens(ids),
        Change::CreateGroups(groups) => Step { risk: Risk::Routine, ..groups::set_offsets(groups) },
        Change::SetOffsets(groups) => groups::set_offsets(groups),
        Change::CopyRecords(copy) => copies::copy(copy, review),
        Change::DeleteGroups(groups) => groups::delete(groups, state, review),
        Change::RemoveMembers { group, members, remaining } => {
            groups::remove_members(group, members, *remaining)
        }
        Change::ResendRecords(records) => resend::send(records, review),
        Change::AbortTransactions(open) => transactions::abort(open, review),
        Change::FenceProducer { transactional_id, producer_id, is_open, partitions } => {
            transactions::fence(transactional_id, *producer_id, *is_open, partitions)
        }
        Change::SetFeatures(direction, levels) => nodes::set_features(*direction, levels),
        Change::AddVoter { id, directory, endpoints, before } => {
            nodes::add_voter(*id, directory, endpoints, before)
        }
        Change::RemoveVoter { id, is_leader, after } => nodes::remove_voter(*id, *is_leader, after, review),
        Change::UnregisterBroker(id) => nodes::unregister_broker(*id, state, review),
        Change::UnregisterController(id) => {
            nodes::unregister("controller", *id, Operation::CONTROLLER_UNREGISTER)
        }
        Change::RegisterSchemas(subjects) => schemas::register(subjects),
        Change::DeleteSchemas(deleted) => schemas::delete(deleted),
        Change::SetCompatibility(levels) => schemas::set_compatibility(levels),
    }
}
