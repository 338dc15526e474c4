//! Refuses a step that locks out the caller, or the brokers and controllers themselves.
//!
//! Nodes need ClusterAction unless they are super users. If they lose it, the controller fences the brokers, and nobody
//! can add the ACL again. Kafka does not reveal the principals of the nodes, so a loss is refused only on evidence:
//! an ACL for exactly ClusterAction, a principal with the host of a broker, or no other way to that right. Any other loss
//! is a consequence.

use kr_client::admin::{AclOperation, ConfigTarget, Permission, ResourceType};
use kr_client::options::Secret;
use kr_kafka::scram::ScramMechanism;

use super::lockout::{Comparison, Lockout};
use super::state::{AccessState, Caller, State};
use super::verdict::{Review, override_hint};
use crate::acl::right::Right;
use crate::change::{Change, Intent, NewCredential, Password, Source, record_steps, service_steps};
use crate::error::{Kind, OpsError};
use crate::finding::{Finding, Loss, Mistake};

/// Checks the state after the step with this index.
pub fn check(before: &State, after: &State, intent: &Intent, index: usize, review: &mut Review) {
    let access = &before.access;
    if let Change::AddAcls(_) | Change::RemoveAcls(_) = &intent.changes[index] {
        let Some(comparison) = Comparison::new(access, &after.access) else { return };
        let mut needed = intent.kept_rights.clone();
        needed.extend(intent.changes[index + 1..].iter().flat_map(rights_of));
        check_caller(&comparison, &needed, access, review);
        check_nodes(&comparison, access, review);
    } else if let Change::SetCredentials(credentials) = &intent.changes[index] {
        check_replaced(credentials, intent.source, access, review)
    } else if let Change::DeleteCredentials(credentials) = &intent.changes[index] {
        check_deleted(credentials, access, review)
    }
}

/// Returns the rights that a step of `kr apply` or `kr undo` needs, besides Alter on the cluster.
fn rights_of(change: &Change) -> Vec<Right> {
    let on = Right::on_topic;
    match change {
        Change::CreateTopics(topics) => {
            topics.iter().map(|topic| on(AclOperation::Create, &topic.name)).collect()
        }
        Change::DeleteTopics(topics) => {
            topics.iter().map(|(topic, _)| on(AclOperation::Delete, &topic.name)).collect()
        }
        Change::AddPartitions(more) => more.iter().map(|more| on(AclOperation::Alter, &more.topic)).collect(),
        Change::SetQuotas(_) => vec![Right::on_cluster(AclOperation::AlterConfigs)],
        Change::SetConfigs(changes, _) => changes
            .iter()
            .filter_map(|change| match &change.target {
                ConfigTarget::Topic(name) => Some(on(AclOperation::AlterConfigs, name)),
                _ => None,
            })
            .collect(),
        Change::TrimPartitions(_)
        | Change::MoveReplicas(_)
        | Change::CancelMoves(..)
        | Change::MoveDirectories(_)
        | Change::ElectLeaders(..)
        | Change::AddAcls(_)
        | Change::RemoveAcls(_)
        | Change::SetCredentials(_)
        | Change::DeleteCredentials(_)
        | Change::CreateToken { .. }
        | Change::RenewTokens(..)
        | Change::ExpireTokens(..)
        | Change::CreateGroups(_)
        | Change::SetOffsets(_)
        | Change::DeleteGroups(_)
        | Change::RemoveMembers { .. }
        | Change::AbortTransactions(_)
        | Change::FenceProducer { .. }
        | Change::SetFeatures(..)
        | Change::AddVoter { .. }
        | Change::RemoveVoter { .. }
        | Change::UnregisterBroker(_)
        | Change::UnregisterController(_)
        | service_steps!()
        | record_steps!() => Vec::new(),
    }
}

fn locks_out_caller(why: &str) -> String {
    format!("this would lock out this user: {why}")
}

fn own_lockout(why: &str) -> Finding {
    Finding::mistake(Mistake::Lockout, locks_out_caller(why))
}

fn stops_clients(text: String) -> Finding {
    Finding::consequence(Loss::Availability, text)
}

/// Reports the loss of the rights to manage ACLs, or else of one of the `needed` rights.
fn check_caller(comparison: &Comparison<'_>, needed: &[Right], access: &AccessState, review: &mut Review) {
    let of_acls = [Right::on_cluster(AclOperation::Alter), Right::on_cluster(AclOperation::Describe)];
    let Some(lockout) = comparison.of_caller(&of_acls).or_else(|| comparison.of_caller(needed)) else {
        return;
    };

    // Nothing tells a super user from others on an open cluster, and this user can still add the missing ACL.
    if lockout.was_open && !of_acls.contains(&lockout.right) && access.may_be_super_user() {
        let text = format!("unless this user is a super user, {lockout} until it gets an ACL for that");
        return review.report([Finding::consequence(Loss::Unchecked, text).unsaved()]);
    }

    let finding = if access.caller.principal.is_some() {
        own_lockout(&lockout.to_string())
            .hint("first give this user an ACL that keeps the permission, or add one to the same change")
    } else {
        own_lockout(&format!("{lockout}, and this user has the same permissions now"))
            .hint("brokers do not tell which principal a certificate or token belongs to")
    };
    review.report([finding]);
}

fn check_nodes(comparison: &Comparison<'_>, access: &AccessState, review: &mut Review) {
    let needs_acls = access.super_users.as_ref().is_some_and(Vec::is_empty) && !comparison.keeps_any_node();
    let is_likely = |lockout: &Lockout| {
        needs_acls
            || lockout.is_explicit
            || lockout.principal.as_ref().is_some_and(|name| names_broker_host(name, access))
    };
    let (likely, possible): (Vec<_>, Vec<_>) = comparison.of_nodes().into_iter().partition(is_likely);
    for lockout in likely {
        let text = format!("this would lock out brokers and controllers that are not super users: {lockout}");
        review.report([Finding::mistake(Mistake::BrokerLockout, text).hint(
            "without ClusterAction, the cluster stops, and only a restart with other super.users repairs it",
        )]);
    }
    review.report(
        possible.iter().map(|lockout| {
            stops_clients(format!("{lockout}: brokers that authenticate as such a user stop"))
        }),
    );
}

/// Returns true for the certificate or Kerberos principal of a broker's host, such as `User:kafka/HOST@REALM`.
fn names_broker_host(principal: &str, access: &AccessState) -> bool {
    let mut parts = principal.split(['=', ',', '/', '@']).skip(1);
    parts.any(|part| access.broker_hosts.iter().any(|host| host.eq_ignore_ascii_case(part)))
}

/// Evidence that brokers log in as a SCRAM user.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum NodeLogin {
    No,
    /// The user may do everything on the cluster, as administrators and their tools do too.
    Possible,
    /// An ACL grants exactly ClusterAction, which only nodes need.
    Evident,
}

fn node_login(user: &str, access: &AccessState) -> NodeLogin {
    let principal = format!("User:{user}");
    let own = access.acls.iter().flatten().filter(|acl| acl.principal == principal);
    let allowing =
        own.filter(|acl| acl.resource_type == ResourceType::Cluster && acl.permission == Permission::Allow);
    let evidence = allowing.map(|acl| match acl.operation {
        AclOperation::ClusterAction if access.not_enforced.is_none() => NodeLogin::Evident,
        AclOperation::ClusterAction | AclOperation::All => NodeLogin::Possible,
        _ => NodeLogin::No,
    });
    evidence.max().unwrap_or(NodeLogin::No)
}

fn is_own(caller: &Caller, user: &str, mechanism: ScramMechanism) -> bool {
    caller.login.as_ref().is_some_and(|login| login.user == user && login.mechanism == mechanism)
}

/// Returns a description if this password replaces the caller's own with another one.
fn replaced_password(caller: &Caller, user: &str, mechanism: ScramMechanism, new: &Secret) -> Option<String> {
    let is_other = caller.login.as_ref().is_some_and(|login| login.password.as_ref() != Some(new));
    (is_own(caller, user, mechanism) && is_other)
        .then(|| format!("user \"{user}\" would get another password"))
}

/// Returns an error if a password that was resolved after the review locks out the caller.
pub fn check_password(
    caller: &Caller,
    user: &str,
    mechanism: ScramMechanism,
    new: &Secret,
) -> Result<(), OpsError> {
    let Some(why) = replaced_password(caller, user, mechanism, new) else { return Ok(()) };
    Err(OpsError::new(Kind::Refused, format!("did not change anything: {}", locks_out_caller(&why)))
        .hint(override_hint(&[Mistake::Lockout])))
}

fn check_replaced(credentials: &[NewCredential], source: Source, access: &AccessState, review: &mut Review) {
    for credential in credentials.iter().filter(|new| new.replaces) {
        let NewCredential { user, mechanism, password, may_be_unchanged, .. } = credential;
        let own = match password {
            Password::Known(new) => replaced_password(&access.caller, user, *mechanism, new),
            Password::Deferred(_) => None,
        };
        match (own, source) {
            // A user who types the own name and a new password is not locked out.
            (Some(why), Source::Command | Source::Script) => review.report([stops_clients(format!(
                "{why}: this client cannot authenticate until it uses the new password"
            ))]),
            (Some(why), Source::Computed) => review.report([own_lockout(&why)]),
            (None, _) => {}
        }

        // A file sets the passwords of administrators again on each run.
        let stops_brokers = match node_login(user, access) {
            NodeLogin::No => false,
            NodeLogin::Possible => !may_be_unchanged,
            NodeLogin::Evident => true,
        };
        if stops_brokers {
            review.report([stops_clients(format!(
                "brokers that authenticate as \"{user}\" are rejected until they have its new password"
            ))]);
        }
    }
}

fn check_deleted(credentials: &[(String, ScramMechanism)], access: &AccessState, review: &mut Review) {
    for (user, mechanism) in credentials {
        let deleted = format!("the {} credential of user \"{user}\" would be deleted", mechanism.name());
        if is_own(&access.caller, user, *mechanism) {
            review.report([own_lockout(&deleted)]);
            continue;
        }
        match node_login(user, access) {
            NodeLogin::Evident => review.report([Finding::mistake(
                Mistake::BrokerLockout,
                format!(
                    "this would lock out brokers that authenticate as a user with ClusterAction: {deleted}"
                ),
            )]),
            NodeLogin::Possible => {
                review.report([stops_clients(format!(
                    "user \"{user}\" has ClusterAction: any broker that authenticates as this user will stop working"
                ))]);
            }
            NodeLogin::No => {}
        }
    }
}
