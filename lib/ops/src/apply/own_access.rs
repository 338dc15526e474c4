//! Refuses a plan that locks out its own user: by ACLs, or by deleting or replacing the credential of this connection.

use kr_client::Client;
use kr_client::admin::{AclOperation, ResourceType};
use kr_kafka::acl::VISIBILITY_PROBE;
use kr_kafka::listener::SecurityProtocol;
use kr_kafka::scram::ScramMechanism;

use super::passwords::Passwords;
use crate::acl::authorizer::{Authorizer, knows_subnets};
use crate::error::{Kind, OpsError};
use crate::manifest::Manifest;
use crate::manifest::plan::{Caller, Change, Right, Stage, lockout};

fn refusal(why: &str) -> OpsError {
    OpsError::new(Kind::Refused, format!("did not apply the files, because they lock out this user: {why}"))
}

const OVERRIDE: &str = "if this is intended, or you are a super user, add --unsafe";

/// Fails if the changes of ACLs may take a right from this user that is needed to apply the files again.
pub async fn check_acls(
    client: &Client,
    wanted: &Manifest,
    actual: &Manifest,
    changes: &[Change],
) -> Result<(), OpsError> {
    let has_acls = changes.iter().any(|change| matches!(change.stage(), Stage::AddAcls | Stage::RemoveAcls));
    let Some(before) = actual.acls.as_ref().filter(|_| has_acls) else { return Ok(()) };
    let caller = caller(client).await?;
    match lockout(wanted, before, changes, &caller) {
        None => Ok(()),
        Some(lockout) if caller.principal.is_some() => {
            Err(refusal(&lockout.to_string()).hint("keep the right with an ACL in the files").hint(OVERRIDE))
        }
        Some(lockout) => Err(refusal(&format!("{lockout}, and this user has the same rights now"))
            .hint("brokers do not tell which principal a certificate or token belongs to")
            .hint(OVERRIDE)),
    }
}

/// Fails if the changes delete the credential of this connection, or give it another of these passwords.
pub fn check_credential(client: &Client, changes: &[Change], passwords: &Passwords) -> Result<(), OpsError> {
    let security = &client.options().security;
    let sasl = security.sasl();
    let own_mechanism =
        sasl.mechanism.as_deref().and_then(ScramMechanism::named).filter(|_| security.protocol().is_sasl());
    let is_own = |user: &String, mechanism: &ScramMechanism| {
        sasl.username.as_ref() == Some(user) && own_mechanism == Some(*mechanism)
    };
    let is_other = |user: &String| passwords.get(user).is_some_and(|new| sasl.password.as_ref() != Some(new));
    let lost = changes.iter().find_map(|change| match change {
        Change::DeleteCredential { user, mechanism, .. } if is_own(user, mechanism) => {
            Some(format!("the {} credential of user \"{user}\" would be deleted", mechanism.name()))
        }
        Change::SetCredential { user, mechanism, .. } if is_own(user, mechanism) && is_other(user) => {
            Some(format!("user \"{user}\" would get another password"))
        }
        _ => None,
    });
    lost.map_or(Ok(()), |why| Err(refusal(&why).hint("if this is intended, add --unsafe")))
}

/// Asks the brokers for the rights of this user.
async fn caller(client: &Client) -> Result<Caller, OpsError> {
    let mut observed = match client.cluster_operations().await {
        Some(allowed) => {
            let operations = ResourceType::Cluster.operations().iter();
            operations.map(|operation| (Right::on_cluster(*operation), allowed.allows(*operation))).collect()
        }
        // Old brokers do not report them. Without this right, no ACL changes.
        None => vec![(Right::on_cluster(AclOperation::Alter), true)],
    };
    let sees_any_topic = client.hidden_topics(&[VISIBILITY_PROBE]).await?.is_empty();
    observed.push((Right::on_topic(AclOperation::Describe, VISIBILITY_PROBE), sees_any_topic));
    let allow_everyone = Authorizer::read(client).await.allow_everyone;
    // Without the right to the configs, both settings are considered, so nothing is missing.
    client.take_hidden();
    Ok(Caller {
        principal: principal(client),
        observed,
        allow_everyone,
        knows_subnets: knows_subnets(client).await?,
    })
}

/// Returns the principal of the login. That of a certificate or a token depends on the configuration of the brokers.
fn principal(client: &Client) -> Option<String> {
    let security = &client.options().security;
    let sasl = security.sasl();
    let has_name = |mechanism: &str| {
        mechanism.eq_ignore_ascii_case("PLAIN") || ScramMechanism::named(mechanism).is_some()
    };
    let name = match security.protocol() {
        SecurityProtocol::Ssl if security.tls().key.is_some() => None,
        SecurityProtocol::Plaintext | SecurityProtocol::Ssl => Some("ANONYMOUS"),
        _ => sasl
            .username
            .as_deref()
            .filter(|_| !sasl.is_delegation_token && sasl.mechanism.as_deref().is_some_and(has_name)),
    };
    name.map(|name| format!("User:{name}"))
}
