//! DescribeUserScramCredentials: SCRAM mechanisms and iterations of the users in the metadata.
//!
//! versions: 0
//! behaviours: all users or the requested ones; RESOURCE_NOT_FOUND for a user without credentials, DUPLICATE_RESOURCE
//! for a user that is requested twice
//! kips: 554
//! left out: nothing

use std::collections::BTreeMap;

use kr_maps::CollectMap;
use kr_metadata::Image;
use kr_wire::error_code::ErrorCode;
use kr_wire::message::{ResponseKind, StrBytes};
use kr_wire::messages::describe_user_scram_credentials_response::{
    CredentialInfo, DescribeUserScramCredentialsResult,
};
use kr_wire::messages::{DescribeUserScramCredentialsRequest, DescribeUserScramCredentialsResponse};

use crate::request::{Answer, Context};
use crate::view::ClusterView;

/// SCRAM-SHA-256 and SCRAM-SHA-512.
const MECHANISMS: [i8; 2] = [1, 2];

/// Handles DescribeUserScramCredentials.
pub(crate) fn handle(
    view: &ClusterView<'_>,
    _: &Context,
    request: &DescribeUserScramCredentialsRequest,
) -> Answer {
    let asked = request.users.iter().flatten().map(|user| user.name.to_string());
    let mut users: BTreeMap<String, usize> = BTreeMap::new();
    for user in asked {
        *users.entry(user).or_default() += 1;
    }
    if users.is_empty() {
        users = view.image.scram().keys().map(|(_, user)| (user.clone(), 1)).collect_map();
    }
    let results = users.iter().map(|(user, times)| describe(view.image, user, *times)).collect();
    let response =
        DescribeUserScramCredentialsResponse::default().with_error_message(None).with_results(results);
    Answer::now(ResponseKind::DescribeUserScramCredentials(response))
}

fn describe(image: &Image, user: &str, times: usize) -> DescribeUserScramCredentialsResult {
    let result = DescribeUserScramCredentialsResult::default()
        .with_user(StrBytes::from_string(user.to_owned()))
        .with_error_message(None);
    let refused = |code: ErrorCode, message: &str| {
        let message = StrBytes::from_string(format!("{message}: {user}"));
        result.clone().with_error_code(code.0).with_error_message(Some(message))
    };
    if times > 1 {
        let message = "Cannot describe SCRAM credentials for the same user twice in a single request";
        return refused(ErrorCode::DUPLICATE_RESOURCE, message);
    }
    let credentials =
        MECHANISMS.iter().filter_map(|mechanism| image.scram().get(&(*mechanism, user.to_owned())));
    let infos: Vec<CredentialInfo> = credentials
        .map(|credential| {
            CredentialInfo::default()
                .with_mechanism(credential.mechanism)
                .with_iterations(credential.iterations)
        })
        .collect();
    if infos.is_empty() {
        let message = "Attempt to describe a user credential that does not exist";
        return refused(ErrorCode::RESOURCE_NOT_FOUND, message);
    }
    result.with_credential_infos(infos)
}
