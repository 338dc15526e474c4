//! Steps that add and remove ACLs, and the access that other users lose or gain by them.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::admin::{Acl, AclIndex, AclOperation, AclQuestion, PatternType, Permission, ResourceType};
use kr_client::safety::Operation;
use kr_kafka::acl::resembles_user_type;
use kr_text::count::counted;
use kr_text::shell::option;

use super::row::{ACL, ReviewRow, Sign, Subject};
use super::state::AccessState;
use super::verdict::{Review, Step};
use crate::acl::access::{ANY_HOST, verdict};
use crate::acl::name;
use crate::edit::AclEdit;
use crate::finding::{Correction, Finding, Loss, Mistake};
use crate::resource::acl::changed;
use crate::target::Target;

const ALLOW_EVERYONE: &str = "allow.everyone.if.no.acl.found";

pub fn add(edits: &[AclEdit], access: &mut AccessState, review: &mut Review) -> Step {
    if edits.is_empty() {
        return Step::default();
    }
    let acls = &changed(edits);
    review.report(mistakes(acls, access.knows_subnets));
    note_if_not_enforced(access, review);
    let first_acl = |resource| {
        let text = format!(
            "this is the first ACL for {resource}: {}all other principals lose access",
            condition(access)
        );
        Finding::consequence(Loss::Access, text)
    };
    review.report(without_acls(acls, access).iter().map(first_acl));

    access.acls.iter_mut().for_each(|known| known.extend(acls.iter().cloned()));
    let takes_access = |text| Finding::consequence(Loss::Access, text).unsaved();
    review.report(denied_access(acls, access, "loses").into_iter().map(takes_access));

    let only_adds = acls.iter().all(|acl| acl.permission == Permission::Allow);
    Step { rows: rows(Sign::Create, acls), only_adds, ..step("add", Operation::ACL_ADD, acls) }
}

pub fn remove(edits: &[AclEdit], access: &mut AccessState, review: &mut Review) -> Step {
    if edits.is_empty() {
        return Step::default();
    }
    let acls = &changed(edits);
    note_if_not_enforced(access, review);
    let opens_access = |text| Finding::consequence(Loss::Protection, text);
    review.report(denied_access(acls, access, "gains").into_iter().map(opens_access));

    if let Some(known) = &mut access.acls {
        for acl in acls {
            known.remove(acl);
        }
    }
    let last_acl =
        |resource| format!("{resource} keeps no ACL: {}everyone gets full access", condition(access));
    review.report(without_acls(acls, access).iter().map(last_acl).map(opens_access));

    let lost = lost_access(acls, access);
    let is_redundant = lost.is_empty() && acls.iter().all(|acl| acl.permission == Permission::Allow);
    let step = Step {
        rows: rows(Sign::Delete, acls),
        effects: if access.not_enforced.is_some() { Vec::new() } else { lost },
        ..step("remove", Operation::ACL_REMOVE, acls)
    };
    if is_redundant { step } else { step.requested(review) }
}

fn step(verb: &str, operation: Operation, acls: &[Acl]) -> Step {
    Step {
        targets: acls.iter().map(name).collect(),
        ..Step::new(format!("{verb} {}", counted(acls.len(), "ACL")), operation)
    }
}

fn rows(sign: Sign, acls: &[Acl]) -> Vec<ReviewRow> {
    let row =
        |acl: &Acl| ReviewRow::new(sign, Subject::new(ACL, acl), "").with_target(Target::Acl(acl.clone()));
    acls.iter().map(row).collect()
}

fn condition(access: &AccessState) -> String {
    if access.allow_everyone.is_some() { String::new() } else { format!("with {ALLOW_EVERYONE}, ") }
}

/// Returns a name that stands for the resources of an ACL, and their description.
fn resource(acl: &Acl) -> (String, String) {
    let kind = acl.resource_type;
    let name = &acl.resource_name;
    match acl.pattern {
        _ if kind == ResourceType::Cluster => (name.clone(), "the cluster".to_owned()),
        // A literal ACL for the prefix itself does not apply to the longer names.
        PatternType::Prefixed => (format!("{name}\0"), format!("{kind} prefix \"{name}\"")),
        _ => (name.clone(), format!("{kind} \"{name}\"")),
    }
}

/// Describes the access that these removed ACLs allowed, and that the remaining ones do not.
fn lost_access(removed: &[Acl], access: &AccessState) -> Vec<String> {
    let Some(known) = &access.acls else { return Vec::new() };

    let index = AclIndex::new(&Vec::from_iter(known.iter().cloned()), access.knows_subnets);
    let mut lost: BTreeMap<(&str, String), BTreeSet<&str>> = BTreeMap::new();
    for acl in removed
        .iter()
        .filter(|acl| acl.permission == Permission::Allow && !access.is_super_user(&acl.principal))
    {
        let (example_name, description) = resource(acl);
        let is_lost = |operation: &AclOperation| {
            let question = AclQuestion {
                principal: &acl.principal,
                host: if acl.host == "*" { ANY_HOST } else { &acl.host },
                operation: *operation,
                resource_type: acl.resource_type,
                resource_name: &example_name,
            };
            acl.applies_to_operation(*operation)
                && index.decide(&question).is_allowed(access.allow_everyone) != Some(true)
        };
        // One ACL can allow several operations: `All` does, and `Read` implies `Describe`.
        if acl.resource_type.operations().iter().any(is_lost) {
            lost.entry((&acl.principal, description)).or_default().insert(acl.operation.name());
        }
    }

    let effect = |((principal, resource), operations): ((&str, String), BTreeSet<&str>)| {
        format!("{principal} loses {} on {resource}", Vec::from_iter(operations).join(", "))
    };
    lost.into_iter().map(effect).collect()
}

/// Describes the access that these ACLs deny, and that the other ones allow, with a verb. `access` has all of them.
fn denied_access(acls: &[Acl], access: &AccessState, verb: &str) -> BTreeSet<String> {
    let denials: Vec<Acl> = acls.iter().filter(|acl| acl.permission == Permission::Deny).cloned().collect();
    if denials.is_empty() || access.not_enforced.is_some() {
        return BTreeSet::new();
    }
    let Some(known) = &access.acls else { return BTreeSet::new() };

    let acls = BTreeSet::from_iter(acls);
    let remaining: Vec<Acl> = known.iter().filter(|acl| !acls.contains(acl)).cloned().collect();
    let with_them = AclIndex::new(&Vec::from_iter(known.iter().cloned()), access.knows_subnets);
    let without_them = AclIndex::new(&remaining, access.knows_subnets);

    let mut denied = BTreeSet::new();
    for overlap in overlaps(&denials, &remaining, access.knows_subnets) {
        let Overlap { principal, host, resource_type, resource: (example_name, description) } = &overlap;
        if access.is_super_user(principal) {
            continue;
        }

        let is_denied = |operation: &&AclOperation| {
            let question = AclQuestion {
                principal,
                host: if host == "*" { ANY_HOST } else { host },
                operation: **operation,
                resource_type: *resource_type,
                resource_name: example_name,
            };
            // A resource that keeps no ACL has a finding of its own.
            let is_allowed = |acls| verdict(acls, &question, None).is_allowed(None) == Some(true);
            is_allowed(&without_them) && !is_allowed(&with_them)
        };
        let operations: Vec<&str> =
            resource_type.operations().iter().filter(is_denied).map(|operation| operation.name()).collect();
        if !operations.is_empty() {
            let from = if host == "*" { String::new() } else { format!(" from {host}") };
            denied.insert(format!("{principal} {verb} {} on {description}{from}", operations.join(", ")));
        }
    }
    denied
}

/// Client and resource that both a denying and an allowing ACL may apply to.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Overlap {
    principal: String,
    host: String,
    resource_type: ResourceType,
    /// Result of [`resource`].
    resource: (String, String),
}

/// Returns the overlaps of the denials with the allowing ACLs among `others`. Either ACL can have the narrower resource,
/// principal or host.
fn overlaps(denials: &[Acl], others: &[Acl], knows_subnets: bool) -> BTreeSet<Overlap> {
    let grants: Vec<Acl> = others.iter().filter(|acl| acl.permission == Permission::Allow).cloned().collect();
    let mut overlaps = BTreeSet::new();
    for (narrower, wider) in [(denials, &grants[..]), (&grants[..], denials)] {
        let wider = AclIndex::new(wider, knows_subnets);
        for acl in narrower {
            let resource = resource(acl);
            for other in wider.about(acl.resource_type, &resource.0) {
                let principal = match (acl.principal.as_str(), other.principal.as_str()) {
                    ("User:*", principal) | (principal, "User:*") => principal,
                    (principal, same) if principal == same => principal,
                    _ => continue,
                };
                let with_host = [acl, other].into_iter().filter(|acl| acl.has_possible_host(knows_subnets));
                overlaps.extend(with_host.map(|Acl { host, .. }| Overlap {
                    principal: principal.to_owned(),
                    host: host.clone(),
                    resource_type: acl.resource_type,
                    resource: resource.clone(),
                }));
            }
        }
    }
    overlaps
}

/// Describes the resources of these ACLs that may be open to everyone in this state, because they have no ACL.
fn without_acls(acls: &[Acl], access: &AccessState) -> BTreeSet<String> {
    if !access.may_be_open() {
        return BTreeSet::new();
    }
    let Some(known) = &access.acls else { return BTreeSet::new() };

    let index = AclIndex::new(&Vec::from_iter(known.iter().cloned()), access.knows_subnets);
    let unprotected = |acl: &Acl| {
        let (example, description) = resource(acl);
        (!index.protects(acl.resource_type, &example)).then_some(description)
    };
    acls.iter().filter(|acl| acl.has_possible_name()).filter_map(unprotected).collect()
}

/// Returns a finding for the first ACL with each kind of problem.
fn mistakes(acls: &[Acl], knows_subnets: bool) -> Vec<Finding> {
    let mut seen = BTreeSet::new();
    let finding = |acl: &Acl| {
        let problem = acl.mistake(knows_subnets);
        if problem.is_none() && acl.principal.starts_with("User:") || !seen.insert(problem.clone()) {
            return None;
        }

        Some(match problem {
            Some(problem) => {
                let text = format!("the ACL '{acl}' will not match as intended: {problem}");
                with_corrections(Finding::mistake(Mistake::AclCannotMatch, text), acl)
            }
            None => Finding::note(format!(
                "the ACL '{acl}' matches only with a custom authorizer or principal builder: Kafka's own principals start with User:"
            )),
        })
    };
    acls.iter().filter_map(finding).collect()
}

/// Adds the advice for a name that ends with a star, and the correction of a misspelled type of principal.
fn with_corrections(mut mistake: Finding, acl: &Acl) -> Finding {
    // There is no corrected line, because `--prefix` would widen its other resources too.
    if let Some(prefix) =
        acl.resource_name.strip_suffix('*').filter(|rest| !rest.is_empty() && !rest.contains('*'))
    {
        let name = option(&format!("--{}", acl.resource_type), prefix);
        mistake = mistake
            .hint(format!("for all names that begin with \"{prefix}\", use {name} --prefix, or `pattern: prefixed` in a file"))
            .hint("--prefix applies to every resource of a command, so give exact names a command of their own");
    }

    match acl.principal.split_once(':') {
        Some((kind, user)) if resembles_user_type(kind) => {
            mistake.corrected(Correction::new(&acl.principal, &format!("User:{user}")))
        }
        _ => mistake,
    }
}

fn note_if_not_enforced(access: &AccessState, review: &mut Review) {
    let note =
        |reason| Finding::note(format!("this cluster stores ACLs but does not enforce them: {reason}"));
    review.report(access.not_enforced.map(note));
}
