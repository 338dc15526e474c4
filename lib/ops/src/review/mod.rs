//! The one review of all changes. It derives their risk and their [`crate::finding`]s from the state after each step.
//!
//! ```text
//! Intent -> read (the state that it touches) -> review (pure) -> Review
//! ```
//! [`review`] applies the steps to a [`State`], one after the other. The file of each kind of step describes it, names its
//! direct losses, and updates the facts with [`predict`]. Then two files look at that state, whatever the step was:
//! [`judge`] runs the diagnosis, and [`access`] finds who is locked out.

mod access;
mod acls;
mod configs;
mod connectors;
pub mod copies;
mod disk_space;
mod elections;
pub mod features;
pub mod groups;
mod judge;
pub(crate) mod keys;
mod limits;
mod load;
mod lockout;
mod missing_topics;
mod moves;
pub mod new_defaults;
mod nodes;
mod predict;
pub mod read;
mod resend;
pub mod row;
mod schemas;
pub mod shown;
pub mod state;
#[cfg(test)]
mod tests;
mod topics;
mod transactions;
mod unstated;
mod users;
pub mod verdict;
pub mod wait;

use kr_client::safety::Operation;

pub use self::access::check_password;
use self::state::{OldTopics, State};
pub(crate) use self::topics::describe_new_topic;
pub use self::users::mistaken_entity;
use self::verdict::Step;
pub use self::verdict::{Review, Risk, override_hint};
use crate::change::{Change, Intent, Source};
use crate::error::OpsError;
use crate::finding::{Finding, FindingType, Loss};
use crate::identity::Identities;

/// Changes with their review. Only these can be sent, and they cannot be edited any more.
pub struct Reviewed {
    intent: Intent,
    review: Review,
    identities: Identities,
    old_topics: OldTopics,
}

impl Reviewed {
    /// Reviews the changes for a cluster in this state.
    pub fn of(state: &State, intent: Intent) -> Self {
        Self {
            review: review(state, &intent),
            intent,
            identities: state.identities.clone(),
            old_topics: state.old_topics.clone(),
        }
    }

    /// Returns the changes.
    pub fn intent(&self) -> &Intent {
        &self.intent
    }

    /// Returns the verdict.
    pub fn review(&self) -> &Review {
        &self.review
    }

    /// Returns the ids of the reviewed topics.
    pub fn identities(&self) -> &Identities {
        &self.identities
    }

    pub(crate) fn old_topics(&self) -> &OldTopics {
        &self.old_topics
    }

    /// Fails with exit code 6 if the changes are refused.
    pub fn check(&self) -> Result<(), OpsError> {
        self.review.check()?;
        self.intent.accepted.iter().try_for_each(|accepted| self.review.check_accepted(accepted))
    }
}

/// Reviews the changes for a cluster in this state.
fn review(before: &State, intent: &Intent) -> Review {
    let mut review = Review::default();
    let mut state = before.clone();
    let mut judge = judge::Judge::new(&before.facts);
    let mut actions = Vec::new();
    let mut only_adds = intent.source != Source::Computed;
    for of_kind in intent.findings.chunk_by(|one, other| one.kind == other.kind) {
        review.report(of_kind.iter().cloned());
    }

    for (index, change) in intent.changes.iter().enumerate() {
        wait::expect(change, &mut state, &mut review);
        let step = step(change, intent, &mut state, &mut review);
        if step.is_empty() {
            // An undo repeats its requests even if a broker already shows the old values.
            review.add(index, Step { operations: step.operations, ..Step::default() });
            continue;
        }
        only_adds &= step.only_adds;
        actions.push(review.add(index, step));
        judge.check_step(&state, &mut review);
        access::check(before, &state, intent, index, &mut review);
    }

    judge.check_end(&mut state, &intent.changes, &mut review);
    moves::report_stalled(&state, &mut review);
    if let Some(disks) = &before.disks {
        disk_space::check(&intent.changes, disks, &mut review);
    }

    review.action = match &intent.action {
        Some(action) => action.clone(),
        None if intent.source == Source::Computed => row::action(&review.rows),
        None => actions.join(", "),
    };
    if let Some(targets) = &intent.targets {
        review.targets.clone_from(targets);
    }
    review.risk = if only_adds { Risk::Routine } else { Risk::Careful };
    apply_findings(intent, &mut review);
    review
}

/// Lets the type of each finding decide: a consequence needs a confirmation, and a mistake stops the change.
fn apply_findings(intent: &Intent, review: &mut Review) {
    if review.all_findings().chain(&review.requested).any(|finding| needs_confirmation(finding, intent)) {
        review.risk = Risk::Lossy;
    }

    // Without a journal, a change that needs no confirmation otherwise must still work, as in a read-only container.
    if let Some(reason) = &intent.journal_failure {
        let text = format!("`kr undo` cannot revert this change: {reason}");
        let is_lossy = review.risk == Risk::Lossy;
        let finding = if is_lossy { Finding::consequence(Loss::Undo, text) } else { Finding::note(text) };
        review.report([finding.unsaved().hint("set XDG_STATE_HOME to a writable directory")]);
    }

    let takes_any_input = intent.source == Source::Script || intent.undoes.is_some();
    review.refuse_mistakes(|mistake| {
        intent.overrides.contains(mistake) || takes_any_input && mistake.is_wrong_input()
    });
}

fn needs_confirmation(finding: &Finding, intent: &Intent) -> bool {
    let loss = match finding.kind {
        FindingType::Consequence(loss) => loss,
        kind => return kind.loses_records(),
    };

    match (intent.source, intent.changes.as_slice()) {
        // Kafka's scripts do what they are told, unless data or a service is lost.
        (Source::Script, _) => {
            matches!(loss, Loss::Requested | Loss::Records | Loss::ApplicationState | Loss::Availability)
        }
        // The record editor always asks, and its question has a key that avoids the other consequences.
        (_, [Change::WriteRecord(_)]) => loss == Loss::Requested,
        _ => true,
    }
}

/// Describes one step, and applies it to the state.
fn step(change: &Change, intent: &Intent, state: &mut State, review: &mut Review) -> Step {
    match change {
        Change::CreateTopics(topics) => topics::create(topics, state, review),
        Change::AddPartitions(increases) => topics::add_partitions(increases, state, review),
        Change::TrimPartitions(trims) => topics::trim(trims, state, review),
        Change::DeleteTopics(topics) => {
            if intent.is_from_files() {
                review.report(unstated::pruned_topics(topics, state.now));
                review.report(unstated::selected_by_default(topics, intent));
            }
            topics::delete(topics, state, review)
        }
        Change::SetConfigs(changes, name) => configs::set(changes, *name, intent, state, review),
        Change::MoveReplicas(moves) => moves::start(moves, state, review),
        Change::CancelMoves(under_way, origins) => moves::cancel(under_way, origins, state, review),
        Change::MoveDirectories(moves) => moves::between_directories(moves),
        Change::ElectLeaders(election, partitions) => elections::elect(*election, partitions, state, review),
        Change::AddAcls(acls) => acls::add(acls, &mut state.access, review),
        Change::RemoveAcls(acls) => acls::remove(acls, &mut state.access, review),
        Change::SetCredentials(credentials) => users::set_credentials(credentials, review),
        Change::DeleteCredentials(credentials) => {
            users::delete_credentials(credentials, &state.access, review)
        }
        Change::SetQuotas(quotas) => users::set_quotas(quotas, review),
        Change::CreateToken { owner, .. } => users::create_token(owner.as_ref()),
        Change::RenewTokens(tokens, _) => users::renew_tokens(tokens),
        Change::ExpireTokens(tokens, _) => users::expire_tokens(tokens, review),
        Change::CreateGroups(groups) => Step { only_adds: true, ..groups::set_offsets(groups, review) },
        Change::SetOffsets(groups) => {
            review.report(groups.iter().filter_map(|group| groups::abandoned_records(group, state)));
            groups::reset(groups, review)
        }
        Change::CopyRecords(copy) => copies::copy(copy, review),
        Change::DeleteGroups(groups) => groups::delete(groups, state, review),
        Change::RemoveMembers { group, members, remaining, .. } => {
            groups::remove_members(group, members, *remaining, review)
        }
        Change::WriteRecord(record) => resend::write(record, review),
        Change::ResendRecords(records) => resend::send(records, review),
        Change::GenerateRecords(generated) => load::generate(generated, review),
        Change::AbortTransactions(open) => transactions::abort(open, review),
        Change::FenceProducer { transactional_id, transaction } => {
            transactions::fence(transactional_id, transaction, state, review)
        }
        Change::SetFeatures(direction, levels) => nodes::set_features(*direction, levels, state, review),
        Change::AddVoter { id, directory, endpoints, before } => {
            nodes::add_voter(*id, *directory, endpoints, before)
        }
        Change::RemoveVoter { id, is_leader, after, .. } => {
            nodes::remove_voter(*id, *is_leader, after, review)
        }
        Change::UnregisterBroker(id) => nodes::unregister_broker(*id, state, review),
        Change::UnregisterController(id) => {
            nodes::unregister("controller", *id, Operation::CONTROLLER_UNREGISTER, review)
        }
        Change::RegisterSchemas(registration) => {
            let new = registration.parts().iter().filter(|part| part.version.is_none());
            schemas::register(new.map(|part| part.subject.clone()).collect())
        }
        Change::AddVersions(versions) => schemas::add_versions(versions),
        Change::CopySchemas(subjects) => schemas::register(subjects.clone()),
        Change::RestoreSchemas(versions) => {
            schemas::register(versions.iter().map(|(subject, _)| subject.clone()).collect())
        }
        Change::DeleteSchemas(deleted) => schemas::delete(deleted, intent.changes.len() > 1, review),
        Change::SetCompatibility(levels) => schemas::set_compatibility(levels),
        Change::Connectors(steps) => connectors::change(steps, review),
    }
}
