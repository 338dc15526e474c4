//! Steps that change SCRAM credentials, quotas and delegation tokens.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::admin::{Principal, QuotaEntity};
use kr_client::safety::Operation;
use kr_kafka::scram::ScramMechanism;
use kr_text::count::counted;

use super::limits;
use super::row::{ReviewRow, Sign, Subject, describe_value};
use super::state::AccessState;
use super::verdict::{Review, Step};
use crate::change::{NewCredential, Password, Token};
use crate::edit::QuotaEdit;
use crate::finding::{Correction, Finding, Loss, Mistake};
use crate::passwords::PasswordSource;
use crate::target::Target;

/// Returns the name if there is one, and otherwise their number.
fn one_or_many(names: &[String], noun: &str, describe: fn(&str) -> String) -> String {
    match names {
        [one] => describe(one),
        many => counted(many.len(), noun),
    }
}

/// Returns the mistake of a user name that is written as in an ACL.
fn mistaken_name(user: &str) -> Option<Finding> {
    let text =
        format!("\"{user}\" is the literal name of a user: `User:` and `*` have a meaning only in ACLs");
    let mistake = Finding::mistake(Mistake::PrincipalAsUser, text);
    match user.split_once(':') {
        _ if matches!(user, "*" | "User:*") => {
            Some(mistake.hint("name one user; a quota for all users takes --user-default"))
        }
        Some((kind, name)) if kind.eq_ignore_ascii_case("user") => {
            Some(mistake.corrected(Correction::new(user, name)))
        }
        _ => None,
    }
}

/// Returns the mistake in the names of a quota's entity, which Kafka takes literally.
pub fn mistaken_entity(entity: &QuotaEntity) -> Option<Finding> {
    let of_user = entity.0.get("user").and_then(|name| mistaken_name(name.as_deref()?));
    // The name of a certificate may contain a star: CN=*.example.com.
    let is_pattern = |name: &&String| *name == "<default>" || name.contains('*') && !name.contains('=');
    of_user.or_else(|| {
        let name = entity.0.values().flatten().find(is_pattern)?;
        let text = format!("\"{name}\" is a literal name: quotas have no patterns");
        Some(Finding::mistake(Mistake::UnlikelyName, text).hint(
            "for the default, use --user-default, --client-default or --ip-default; in a file, `user_default: true` and so on",
        ))
    })
}

fn credential_row(credential: &NewCredential) -> ReviewRow {
    let change = if credential.may_be_unchanged {
        "the password is set again"
    } else if credential.replaces {
        "the password is replaced"
    } else {
        "a new credential"
    };
    let source = match &credential.password {
        Password::Deferred(PasswordSource { reference: Some(reference), .. }) => {
            format!(", from {reference}")
        }
        _ => String::new(),
    };

    let sign = if credential.replaces { Sign::Change } else { Sign::Create };
    let detail = format!("{}: {change}{source}", credential.mechanism.name());
    ReviewRow::new(sign, Subject::new("user", &credential.user), detail)
        .with_target(Target::User(credential.user.clone()))
}

/// Describes new passwords. One that may be unchanged needs no `--yes`, so that a script can repeat its command.
pub fn set_credentials(credentials: &[NewCredential], review: &mut Review) -> Step {
    let existing: Vec<&NewCredential> = credentials.iter().filter(|credential| credential.replaces).collect();
    let replaces = existing.iter().any(|credential| !credential.may_be_unchanged);
    let note = if replaces {
        "clients with a replaced password will be rejected; it cannot be restored"
    } else {
        "Kafka cannot compare passwords, so existing ones are set again; clients with another password will be rejected"
    };
    review.report(existing.first().map(|_| Finding::note(note)));

    let mut targets: Vec<String> = credentials.iter().map(|credential| credential.user.clone()).collect();
    targets.dedup();
    let new_users =
        targets.iter().filter(|user| !existing.iter().any(|credential| credential.user == **user));
    review.report(new_users.filter_map(|user| mistaken_name(user)).take(1));

    let action =
        format!("set the password of {}", one_or_many(&targets, "user", |name| format!("user \"{name}\"")));
    let step = Step {
        rows: credentials.iter().map(credential_row).collect(),
        targets,
        only_adds: existing.is_empty(),
        ..Step::new(action, Operation::USER_SET)
    };
    if replaces { step.requested(review) } else { step }
}

pub fn delete_credentials(
    credentials: &[(String, ScramMechanism)],
    access: &AccessState,
    review: &mut Review,
) -> Step {
    let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
    for acl in access.acls.iter().flatten() {
        *counts.entry(&acl.principal).or_default() += 1;
    }
    let row = |(user, mechanism): &(String, ScramMechanism)| {
        let acls = match counts.get(format!("User:{user}").as_str()) {
            Some(count) => format!("; {count} ACLs for this user remain"),
            None if access.acls.is_some() => String::new(),
            None => "; its ACLs are unknown".to_owned(),
        };
        let detail = format!("clients with its {} password will be rejected{acls}", mechanism.name());
        ReviewRow::new(Sign::Delete, Subject::new("user", user), detail)
            .with_target(Target::User(user.clone()))
    };
    review.report(credentials.first().map(|_| Finding::note("deleted credentials cannot be restored")));
    Step {
        rows: credentials.iter().map(row).collect(),
        targets: credentials.iter().map(|(user, _)| user.clone()).collect(),
        ..Step::new(format!("delete {}", counted(credentials.len(), "credential")), Operation::USER_SET)
    }
    .requested(review)
}

pub fn set_quotas(quotas: &[QuotaEdit], review: &mut Review) -> Step {
    review.report(quotas.iter().filter(|edit| limits::stops_clients(edit)).filter_map(|edit| {
        let (entity, name) = edit.key();
        let text =
            format!("{name} of {entity}: {} per second is so low that clients will time out", edit.after()?);
        Some(Finding::consequence(Loss::Availability, text).predicted())
    }));
    let existing: BTreeSet<_> =
        quotas.iter().filter(|edit| edit.before().is_some()).map(|edit| &edit.key().0).collect();
    let mut new = quotas.iter().filter(|edit| edit.after().is_some() && !existing.contains(&edit.key().0));
    review.report(new.find_map(|edit| mistaken_entity(&edit.key().0)));

    let mut targets: Vec<String> = quotas.iter().map(|edit| edit.key().0.to_string()).collect();
    targets.dedup();
    let action = format!("change the quotas of {}", one_or_many(&targets, "client", str::to_owned));
    Step { rows: quotas.iter().map(quota_row).collect(), targets, ..Step::new(action, Operation::QUOTA_SET) }
}

fn quota_row(edit: &QuotaEdit) -> ReviewRow {
    let (entity, name) = edit.key();
    let [before, after] = [edit.before(), edit.after()].map(|value| value.map(|value| value.to_string()));
    let detail = describe_value(name, before.as_deref(), after.as_deref());
    ReviewRow::new(Sign::Change, Subject::new("quota", entity), detail)
        .with_target(Target::Quota(entity.clone()))
}

pub fn create_token(owner: Option<&Principal>) -> Step {
    let owner = owner.map_or("the current user".to_owned(), ToString::to_string);
    Step {
        effects: vec![format!("anyone with this token has the permissions of {owner}")],
        targets: vec![owner],
        ..Step::adding("create a delegation token".to_owned(), Operation::TOKEN)
    }
}

pub fn renew_tokens(all: &[Token]) -> Step {
    Step { only_adds: true, ..tokens("renew", "its expiry time is set anew, counted from now", all) }
}

pub fn expire_tokens(all: &[Token], review: &mut Review) -> Step {
    tokens("expire", "once it has expired, new connections are rejected; open ones stay open", all)
        .requested(review)
}

fn tokens(verb: &str, effect: &str, all: &[Token]) -> Step {
    Step {
        effects: vec![effect.to_owned()],
        targets: all.iter().filter_map(|token| token.id.clone()).collect(),
        ..Step::new(format!("{verb} {}", counted(all.len(), "token")), Operation::TOKEN)
    }
}
