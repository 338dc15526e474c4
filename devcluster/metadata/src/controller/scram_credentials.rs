//! AlterUserScramCredentials (51) requests (KIP-554).

use std::collections::BTreeMap;

use kr_kafka::scram::Hash;
use kr_wire::error_code::ErrorCode;
use kr_wire::messages::alter_user_scram_credentials_request::ScramCredentialUpsertion;
use kr_wire::messages::alter_user_scram_credentials_response::AlterUserScramCredentialsResult;
use kr_wire::messages::{AlterUserScramCredentialsRequest, AlterUserScramCredentialsResponse};
use kr_wire::metadata_records::{MetadataRecord, RemoveUserScramCredentialRecord};

use super::outcome::{collect, text};
use super::{Call, Controller, Outcome};
use crate::refusal::Refusal;

/// Numbers of iterations that Kafka accepts.
const ITERATIONS: std::ops::RangeInclusive<i32> = 4_096..=16_384;

/// Record of a change, or the reason why it was rejected.
type CredentialChange = Result<MetadataRecord, Refusal>;

impl Controller {
    /// Sets and deletes credentials. A request may have one change for each user.
    ///
    /// Errors per user: DUPLICATE_RESOURCE, RESOURCE_NOT_FOUND, UNACCEPTABLE_CREDENTIAL, UNSUPPORTED_SASL_MECHANISM.
    pub fn alter_user_scram_credentials(
        &mut self,
        request: &AlterUserScramCredentialsRequest,
        _call: Call,
    ) -> Outcome<AlterUserScramCredentialsResponse> {
        let mut changes = BTreeMap::<&str, Vec<CredentialChange>>::new();
        for deletion in &request.deletions {
            let change = self.delete_credential(&deletion.name, deletion.mechanism);
            changes.entry(&deletion.name).or_default().push(change);
        }
        for upsertion in &request.upsertions {
            changes.entry(&upsertion.name).or_default().push(credential(upsertion));
        }
        let mut records = Vec::new();
        let mut results = Vec::with_capacity(changes.len());
        for (user, changes) in changes {
            let (code, message) = collect(&mut records, only_change(changes));
            let result = AlterUserScramCredentialsResult::default().with_user(text(user));
            results.push(result.with_error_code(code).with_error_message(message));
        }
        Outcome::atomic(records, AlterUserScramCredentialsResponse::default().with_results(results))
    }

    fn delete_credential(&self, user: &str, mechanism: i8) -> Result<MetadataRecord, Refusal> {
        if user.is_empty() {
            return Err(Refusal::new(ErrorCode::UNACCEPTABLE_CREDENTIAL, "Username must not be empty"));
        }
        if Hash::from_wire(mechanism).is_none() {
            return Err(unknown_mechanism());
        }
        if !self.image.scram().contains_key(&(mechanism, user.to_owned())) {
            let message = "Attempt to delete a user credential that does not exist";
            return Err(Refusal::new(ErrorCode::RESOURCE_NOT_FOUND, message));
        }
        Ok(RemoveUserScramCredentialRecord { name: user.to_owned(), mechanism }.into())
    }
}

fn unknown_mechanism() -> Refusal {
    Refusal::new(ErrorCode::UNSUPPORTED_SASL_MECHANISM, "Unknown SCRAM mechanism")
}

/// Returns the record of a user's change. As in Kafka, a second change is refused even for another mechanism.
fn only_change(changes: Vec<CredentialChange>) -> Result<Option<MetadataRecord>, Refusal> {
    let mut changes = changes.into_iter();
    let first = changes.next().transpose()?;
    if changes.next().is_some() {
        let message = "A user credential cannot be altered twice in the same request";
        return Err(Refusal::new(ErrorCode::DUPLICATE_RESOURCE, message));
    }
    Ok(first)
}

/// Derives the stored credential from the salted password (RFC 5802). The client never sends the password itself.
fn credential(upsertion: &ScramCredentialUpsertion) -> Result<MetadataRecord, Refusal> {
    let refused = |message: &str| Err(Refusal::new(ErrorCode::UNACCEPTABLE_CREDENTIAL, message));
    let Some(hash) = Hash::from_wire(upsertion.mechanism) else { return Err(unknown_mechanism()) };
    if upsertion.name.is_empty() {
        return refused("Username must not be empty");
    }
    if upsertion.iterations < *ITERATIONS.start() {
        return refused("Too few iterations");
    }
    if upsertion.iterations > *ITERATIONS.end() {
        return refused("Too many iterations");
    }
    let record =
        hash.credential(&upsertion.name, &upsertion.salted_password, &upsertion.salt, upsertion.iterations);
    Ok(record.into())
}
