//! Steps that change SCRAM credentials, quotas and delegation tokens.

use std::collections::BTreeMap;

use kr_client::admin::{Principal, QuotaEntity};
use kr_client::safety::Operation;
use kr_client::undo::QuotaBefore;
use kr_kafka::scram::ScramMechanism;
use kr_text::count::counted;

use super::limits;
use super::state::AccessState;
use super::verdict::{Review, Risk, Step, Warning};
use crate::change::{NewCredential, Password, Token};
use crate::passwords::PasswordSource;

/// Returns the name if there is one, and otherwise their number.
fn one_or_many(names: &[String], noun: &str, describe: fn(&str) -> String) -> String {
    match names {
        [one] => describe(one),
        many => counted(many.len(), noun),
    }
}

/// Returns a warning for a user name that is written as in an ACL.
fn mistaken_name(user: &str) -> Option<Warning> {
    (user == "*" || user.starts_with("User:")).then(|| {
        Warning::advice(format!(
            "\"{user}\" is the literal name of a user: `User:` and `*` have a meaning only in ACLs"
        ))
    })
}

pub fn set_credentials(credentials: &[NewCredential], review: &mut Review) -> Step {
    let effect = |NewCredential { user, mechanism, replaces, password, .. }: &NewCredential| {
        let source = match password {
            Password::Deferred(PasswordSource { reference: Some(reference), .. }) => {
                format!(", from {reference}")
            }
            _ => String::new(),
        };
        let change = if *replaces { "the password is replaced" } else { "a new credential" };
        format!("{user}: {}: {change}{source}", mechanism.name())
    };
    let replaces = credentials.iter().any(|credential| credential.replaces);
    let warning = "clients with a replaced password will be rejected; it cannot be restored";
    review.warn(replaces.then(|| Warning::advice(warning.to_owned())));
    let mut targets: Vec<String> = credentials.iter().map(|credential| credential.user.clone()).collect();
    targets.dedup();
    review.warn(targets.iter().filter_map(|user| mistaken_name(user)));
    let action =
        format!("set the password of {}", one_or_many(&targets, "user", |name| format!("user \"{name}\"")));
    let risk = if replaces { Risk::Lossy } else { Risk::Routine };
    Step {
        effects: credentials.iter().map(effect).collect(),
        targets,
        ..Step::new(action, Operation::USER_SET, risk)
    }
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
    let effect = |(user, mechanism): &(String, ScramMechanism)| {
        let acls = match counts.get(format!("User:{user}").as_str()) {
            Some(count) => format!("; {count} ACLs for this user remain"),
            None if access.acls.is_some() => String::new(),
            None => "; its ACLs are unknown".to_owned(),
        };
        format!("{user}: clients with its {} password will be rejected{acls}", mechanism.name())
    };
    review.warn(
        credentials.first().map(|_| Warning::advice("deleted credentials cannot be restored".to_owned())),
    );
    Step {
        effects: credentials.iter().map(effect).collect(),
        targets: credentials.iter().map(|(user, _)| user.clone()).collect(),
        ..Step::new(
            format!("delete {}", counted(credentials.len(), "credential")),
            Operation::USER_SET,
            Risk::Lossy,
        )
    }
}

pub fn set_quotas(quotas: &[QuotaBefore], review: &mut Review) -> Step {
    let entity = |quota: &QuotaBefore| QuotaEntity(quota.entity.clone()).to_string();
    let value = |value: Option<f64>| value.map_or("none".to_owned(), |value| value.to_string());
    let effect = |quota: &QuotaBefore| {
        format!("{}: {}: {} -> {}", entity(quota), quota.key, value(quota.before), value(quota.after))
    };
    review.warn(quotas.iter().filter(|quota| limits::stops_clients(quota)).map(|quota| {
        Warning::predicted(format!(
            "{} of {}: {} per second is so low that clients will time out",
            quota.key,
            entity(quota),
            value(quota.after)
        ))
    }));
    let mut users = quotas
        .iter()
        .filter(|quota| quota.after.is_some())
        .filter_map(|quota| quota.entity.get("user")?.as_deref());
    review.warn(users.find_map(mistaken_name));
    let mut targets: Vec<String> = quotas.iter().map(entity).collect();
    targets.dedup();
    let action = format!("change the quotas of {}", one_or_many(&targets, "client", str::to_owned));
    Step {
        rows: quotas.iter().map(effect).collect(),
        targets,
        ..Step::new(action, Operation::QUOTA_SET, Risk::Careful)
    }
}

pub fn create_token(owner: Option<&Principal>) -> Step {
    let owner = owner.map_or("the current user".to_owned(), ToString::to_string);
    Step {
        effects: vec![format!("anyone with this token has the permissions of {owner}")],
        targets: vec![owner],
        ..Step::new("create a delegation token".to_owned(), Operation::TOKEN, Risk::Routine)
    }
}

pub fn renew_tokens(all: &[Token]) -> Step {
    tokens("renew", Risk::Routine, "its expiry time is set anew, counted from now", all)
}

pub fn expire_tokens(all: &[Token]) -> Step {
    tokens(
        "expire",
        Risk::Lossy,
        "once it has expired, new connections are rejected; open ones stay open",
        all,
    )
}

fn tokens(verb: &str, risk: Risk, effect: &str, all: &[Token]) -> Step {
    Step {
        effects: vec![effect.to_owned()],
        targets: all.iter().filter_map(|token| token.id.clone()).collect(),
        ..Step::new(format!("{verb} {}", counted(all.len(), "token")), Operation::TOKEN, risk)
    }
}
