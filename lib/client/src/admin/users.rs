//! SCRAM credentials of users (KIP-554; Kafka 2.7 and newer). Passwords are salted and hashed here, so brokers never
//! receive them.

use std::collections::BTreeMap;
use std::num::NonZeroU32;

use bytes::Bytes;
use kafka_protocol::messages::alter_user_scram_credentials_request::{
    ScramCredentialDeletion, ScramCredentialUpsertion,
};
use kafka_protocol::messages::describe_user_scram_credentials_request::UserName;
use kafka_protocol::messages::{AlterUserScramCredentialsRequest, DescribeUserScramCredentialsRequest};
use kr_kafka::scram::ScramMechanism;
use kr_wire::api::ApiKey;
use kr_wire::error_code::ErrorCode;

use super::{check_code, fail_if_temporary, wire_text};
use crate::Client;
use crate::error::Error;
use crate::routing::Route;

/// Credential as reported by brokers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ScramCredential {
    /// Hash function.
    pub mechanism: ScramMechanism,
    /// Number of iterations.
    pub iterations: i32,
}

/// Change of a credential.
#[derive(Clone, Debug)]
pub enum CredentialChange {
    /// Set the credential.
    Set {
        /// Hash function.
        mechanism: ScramMechanism,
        /// Number of iterations. Brokers accept 4096 to 16384.
        iterations: NonZeroU32,
        /// Random salt.
        salt: Vec<u8>,
        /// Result of [`ScramMechanism::salted`].
        salted_password: Vec<u8>,
    },
    /// Delete the credential.
    Delete(ScramMechanism),
}

/// Users with the result for each.
pub type UserResults<T> = Vec<(String, Result<T, Error>)>;

impl Client {
    /// Returns the credentials of these users, or of all if `names` is absent, ascending by name.
    pub async fn describe_users(
        &self,
        names: Option<&[String]>,
    ) -> Result<UserResults<Vec<ScramCredential>>, Error> {
        let what = "describe users";
        // An empty list means all users, like no list. Kafka never answers a denied request without a list.
        let names = names.unwrap_or_default().iter();
        let wanted: Vec<UserName> =
            names.map(|name| UserName::default().with_name(wire_text(name))).collect();
        let build = |_| DescribeUserScramCredentialsRequest::default().with_users(Some(wanted.clone()));
        // KRaft brokers forward changes to the controller and may lag behind it, but they answer this request from
        // their own metadata.
        let answer = self.ask(Route::Controller, what, build).await?;

        let results = answer.response.results.into_iter().map(|result| {
            let name = result.user.as_str().to_owned();
            let what = format!("describe user \"{name}\"");
            let mut credentials: Vec<ScramCredential> = result
                .credential_infos
                .iter()
                .map(|info| ScramCredential {
                    mechanism: ScramMechanism::from_wire(info.mechanism),
                    iterations: info.iterations,
                })
                .collect();
            credentials.sort_by_key(|credential| credential.mechanism);

            let checked = match result.error_code {
                code if code == ErrorCode::RESOURCE_NOT_FOUND.0 => {
                    Err(Error::broker(what, ErrorCode(code), Some("the user has no SCRAM credential")))
                }
                code => check_code(
                    ApiKey::DescribeUserScramCredentials,
                    what,
                    code,
                    result.error_message.as_ref(),
                ),
            };
            (name, checked.map(|()| credentials))
        });

        let mut results: UserResults<Vec<ScramCredential>> = results.collect();
        results.sort_by(|a, b| a.0.cmp(&b.0));
        Ok(results)
    }

    /// Changes credentials. A request may contain only one change per user, so further changes need several requests.
    /// After an error, the remaining changes of the user are skipped. The result contains each user once. An
    /// error after the first request has an unknown outcome, because the user is then changed partly.
    pub async fn alter_users(
        &self,
        changes: &[(String, CredentialChange)],
    ) -> Result<UserResults<()>, Error> {
        let mut results: BTreeMap<String, Result<(), Error>> = BTreeMap::new();
        for mut round in rounds(changes) {
            round.retain(|(name, _)| results.get(name).is_none_or(Result::is_ok));
            if round.is_empty() {
                continue;
            }

            let is_first = results.is_empty();
            let after_earlier =
                |error| if is_first { error } else { Error::Unconfirmed(std::sync::Arc::new(error)) };
            let answers = self.alter_each_user(&round).await;
            for (name, result) in answers.map_err(after_earlier)? {
                results.insert(name, result.map_err(after_earlier));
            }
        }
        Ok(results.into_iter().collect())
    }

    /// Changes one credential per user.
    async fn alter_each_user(
        &self,
        changes: &[&(String, CredentialChange)],
    ) -> Result<UserResults<()>, Error> {
        let what = "change users";
        let mut request = AlterUserScramCredentialsRequest::default();
        for (name, change) in changes {
            match change {
                CredentialChange::Set { mechanism, iterations, salt, salted_password } => {
                    request.upsertions.push(
                        ScramCredentialUpsertion::default()
                            .with_name(wire_text(name))
                            .with_mechanism(mechanism.to_wire())
                            .with_iterations(i32::try_from(iterations.get()).unwrap_or(i32::MAX))
                            .with_salt(Bytes::copy_from_slice(salt))
                            .with_salted_password(Bytes::copy_from_slice(salted_password)),
                    );
                }
                CredentialChange::Delete(mechanism) => request.deletions.push(
                    ScramCredentialDeletion::default()
                        .with_name(wire_text(name))
                        .with_mechanism(mechanism.to_wire()),
                ),
            }
        }

        let answer = self
            .request(
                Route::Controller,
                what,
                |_| request.clone(),
                |response| fail_if_temporary(what, response.results.iter().map(|result| result.error_code)),
            )
            .await?;

        let results = answer.response.results.into_iter().map(|result| {
            let name = result.user.as_str().to_owned();
            let outcome = check_code(
                ApiKey::AlterUserScramCredentials,
                format!("change user \"{name}\""),
                result.error_code,
                result.error_message.as_ref(),
            );
            (name, outcome)
        });
        Ok(results.collect())
    }
}

/// Distributes the changes among as few requests as possible, so that each contains a user only once.
fn rounds(changes: &[(String, CredentialChange)]) -> Vec<Vec<&(String, CredentialChange)>> {
    let mut rounds: Vec<Vec<&(String, CredentialChange)>> = Vec::new();
    let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
    for change in changes {
        let earlier = *counts.entry(&change.0).and_modify(|count| *count += 1).or_default();
        match rounds.get_mut(earlier) {
            Some(round) => round.push(change),
            None => rounds.push(vec![change]),
        }
    }
    rounds
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_request_changes_each_user_once() {
        let delete = |name: &str, mechanism| (name.to_owned(), CredentialChange::Delete(mechanism));
        let changes = [
            delete("audit", ScramMechanism::Sha256),
            delete("audit", ScramMechanism::Sha512),
            delete("billing", ScramMechanism::Sha256),
        ];
        let names = |round: &Vec<&(String, CredentialChange)>| {
            round.iter().map(|(name, _)| name.clone()).collect::<Vec<_>>()
        };
        let names: Vec<Vec<String>> = rounds(&changes).iter().map(names).collect();
        assert_eq!(names, [vec!["audit", "billing"], vec!["audit"]]);
    }

    /// Example of RFC 7677, section 3: user "user", password "pencil".
    #[test]
    fn a_password_is_salted_like_in_the_rfc() {
        let salt =
            [0x5b, 0x6d, 0x99, 0x68, 0x9d, 0x12, 0x35, 0x8e, 0xec, 0xa0, 0x4b, 0x14, 0x12, 0x36, 0xfa, 0x81];
        let iterations = NonZeroU32::new(4096).unwrap();
        let salted = ScramMechanism::Sha256.salted("pencil", &salt, iterations).unwrap();
        assert_eq!(hex::encode(&salted), "c4a49510323ab4f952cac1fa99441939e78ea74d6be81ddf7096e87513dc615d");
        assert_eq!(ScramMechanism::Sha512.salted("pencil", &salt, iterations).unwrap().len(), 64);
    }
}
