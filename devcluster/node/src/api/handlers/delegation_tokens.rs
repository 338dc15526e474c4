//! CreateDelegationToken, RenewDelegationToken, ExpireDelegationToken and DescribeDelegationToken: tokens with which
//! other processes authenticate as their owner.
//!
//! versions: 1-3 (CreateDelegationToken), 1-2 (RenewDelegationToken), 1-2 (ExpireDelegationToken), 1-3
//! (DescribeDelegationToken)
//! behaviours: needs `delegation.token.secret.key`, and a client that authenticated without a token; tokens for other
//! owners (v3); the metadata log stores tokens without their HMAC; the active controller removes expired tokens
//! kips: 48, 373, 900
//! left out: nothing

use kr_kafka::acl::AclOperation::{CreateTokens, Describe, DescribeTokens};
use kr_kafka::acl::ResourceType;
use kr_kafka::features::gate;
use kr_kafka::scram::token_hmac;
use kr_metadata::controller::{Controller, Outcome};
use kr_wire::error_code::ErrorCode;
use kr_wire::message::{ResponseKind, StrBytes};
use kr_wire::messages::describe_delegation_token_response::{
    DescribedDelegationToken, DescribedDelegationTokenRenewer,
};
use kr_wire::messages::{
    CreateDelegationTokenRequest, CreateDelegationTokenResponse, DescribeDelegationTokenRequest,
    DescribeDelegationTokenResponse, ExpireDelegationTokenRequest, ExpireDelegationTokenResponse,
    RenewDelegationTokenRequest, RenewDelegationTokenResponse,
};
use kr_wire::metadata_records::{DelegationTokenRecord, MetadataRecord, RemoveDelegationTokenRecord};

use crate::access::principal::Principal;
use crate::request::{Answer, Context};
use crate::view::ClusterView;

/// Timestamp in a response with an error.
const NO_TIME: i64 = -1;
/// First version of CreateDelegationToken and DescribeDelegationToken with the requester (KIP-373).
const FIRST_WITH_REQUESTER: i16 = 3;
const RENEW_PERIOD: &str = "delegation.token.expiry.time.ms";

/// Handles CreateDelegationToken.
pub(crate) fn create(
    controller: &mut Controller,
    view: &ClusterView<'_>,
    ctx: &Context,
    request: &CreateDelegationTokenRequest,
) -> Outcome<CreateDelegationTokenResponse> {
    let requester = ctx.principal.to_string();
    let owner = match request.owner_principal_name.as_deref() {
        None | Some("") => requester.clone(),
        Some(name) => format!("{}:{name}", request.owner_principal_type.as_deref().unwrap_or_default()),
    };

    let mut response = CreateDelegationTokenResponse::default();
    (response.principal_type, response.principal_name) = type_and_name(&owner);
    if ctx.version >= FIRST_WITH_REQUESTER {
        (response.token_requester_principal_type, response.token_requester_principal_name) =
            type_and_name(&requester);
    }

    let secret = match check_creation(controller, view, ctx, request, &owner) {
        Ok(secret) => secret,
        Err(code) => {
            let response = response.with_issue_timestamp_ms(NO_TIME).with_expiry_timestamp_ms(NO_TIME);
            return outcome(None, response.with_max_timestamp_ms(NO_TIME).with_error_code(code.0));
        }
    };

    let max_timestamp = end_of_period(view, request.max_lifetime_ms, "delegation.token.max.lifetime.ms");
    // A period of 0 selects the configured one.
    let renewal_deadline = end_of_period(view, 0, RENEW_PERIOD);
    let token = DelegationTokenRecord {
        owner,
        requester,
        renewers: request
            .renewers
            .iter()
            .map(|r| format!("{}:{}", r.principal_type, r.principal_name))
            .collect(),
        issue_timestamp: view.now.wall_ms,
        max_timestamp,
        expiration_timestamp: renewal_deadline.min(max_timestamp),
        token_id: controller.new_token_id(),
    };

    let response = response
        .with_issue_timestamp_ms(token.issue_timestamp)
        .with_expiry_timestamp_ms(token.expiration_timestamp)
        .with_max_timestamp_ms(max_timestamp)
        .with_token_id(token.token_id.clone().into())
        .with_hmac(token_hmac(secret, &token.token_id).into());
    outcome(Some(token.into()), response)
}

/// Checks that the sender may create a token for an owner. Returns the secret key.
fn check_creation<'a>(
    controller: &Controller,
    view: &ClusterView<'a>,
    ctx: &Context,
    request: &CreateDelegationTokenRequest,
    owner: &str,
) -> Result<&'a str, ErrorCode> {
    check_login(ctx)?;
    if owner != ctx.principal.as_str() {
        view.access(ctx).require(CreateTokens, ResourceType::User, owner)?;
    }
    // A login with a token always results in a principal of the type User.
    if !owner.starts_with("User:") || request.renewers.iter().any(|r| r.principal_type.as_str() != "User") {
        return Err(ErrorCode::INVALID_PRINCIPAL_TYPE);
    }
    let secret = secret_key(view)?;
    let is_supported = controller.image().metadata_version() >= Some(gate::DELEGATION_TOKENS);
    if is_supported { Ok(secret) } else { Err(ErrorCode::UNSUPPORTED_VERSION) }
}

/// Handles RenewDelegationToken.
pub(crate) fn renew(
    controller: &mut Controller,
    view: &ClusterView<'_>,
    ctx: &Context,
    request: &RenewDelegationTokenRequest,
) -> Outcome<RenewDelegationTokenResponse> {
    let change = find(controller, view, ctx, &request.hmac).and_then(|token| {
        let renewed = with_expiry(view, token, end_of_period(view, request.renew_period_ms, RENEW_PERIOD))?;
        check_renewer(ctx, token).map(|()| renewed)
    });
    let response = RenewDelegationTokenResponse::default();
    match change {
        Ok((record, expiry)) => outcome(Some(record), response.with_expiry_timestamp_ms(expiry)),
        Err(code) => outcome(None, response.with_error_code(code.0).with_expiry_timestamp_ms(NO_TIME)),
    }
}

/// Handles ExpireDelegationToken. A negative period removes the token.
pub(crate) fn expire(
    controller: &mut Controller,
    view: &ClusterView<'_>,
    ctx: &Context,
    request: &ExpireDelegationTokenRequest,
) -> Outcome<ExpireDelegationTokenResponse> {
    let now = view.now.wall_ms;
    let change = find(controller, view, ctx, &request.hmac).and_then(|token| {
        check_renewer(ctx, token)?;
        match request.expiry_time_period_ms {
            ..0 => Ok((RemoveDelegationTokenRecord { token_id: token.token_id.clone() }.into(), now)),
            period => with_expiry(view, token, now.saturating_add(period)),
        }
    });
    let response = ExpireDelegationTokenResponse::default();
    match change {
        Ok((record, expiry)) => outcome(Some(record), response.with_expiry_timestamp_ms(expiry)),
        Err(code) => outcome(None, response.with_error_code(code.0).with_expiry_timestamp_ms(NO_TIME)),
    }
}

/// Handles DescribeDelegationToken.
pub(crate) fn describe(
    view: &ClusterView<'_>,
    ctx: &Context,
    request: &DescribeDelegationTokenRequest,
) -> Answer {
    let mut response = DescribeDelegationTokenResponse::default();
    let access = view.access(ctx);
    let is_requested = |token: &&DelegationTokenRecord| {
        request.owners.as_ref().is_none_or(|owners| {
            owners.iter().any(|o| involves(token, &format!("{}:{}", o.principal_type, o.principal_name)))
        })
    };
    let is_visible = |token: &&DelegationTokenRecord| {
        involves(token, ctx.principal.as_str())
            || access.allows_optional(Describe, ResourceType::DelegationToken, &token.token_id)
            || access.allows_optional(DescribeTokens, ResourceType::User, &token.owner)
    };
    match check_login(ctx).and_then(|()| secret_key(view)) {
        Ok(secret) => {
            let tokens = view.image.tokens().values().filter(is_requested).filter(is_visible);
            response.tokens = tokens.map(|token| described(token, secret, ctx.version)).collect();
        }
        Err(code) => response.error_code = code.0,
    }
    Answer::now(ResponseKind::DescribeDelegationToken(response))
}

fn described(token: &DelegationTokenRecord, secret: &str, version: i16) -> DescribedDelegationToken {
    let renewers = token.renewers.iter().map(|renewer| {
        let (kind, name) = type_and_name(renewer);
        DescribedDelegationTokenRenewer::default().with_principal_type(kind).with_principal_name(name)
    });
    let mut entry = DescribedDelegationToken::default()
        .with_issue_timestamp(token.issue_timestamp)
        .with_expiry_timestamp(token.expiration_timestamp)
        .with_max_timestamp(token.max_timestamp)
        .with_token_id(token.token_id.clone().into())
        .with_hmac(token_hmac(secret, &token.token_id).into())
        .with_renewers(renewers.collect());
    (entry.principal_type, entry.principal_name) = type_and_name(&token.owner);
    if version >= FIRST_WITH_REQUESTER {
        (entry.token_requester_principal_type, entry.token_requester_principal_name) =
            type_and_name(&token.requester);
    }
    entry
}

/// Checks that the sender has logged in, and not with a token.
fn check_login(ctx: &Context) -> Result<(), ErrorCode> {
    if ctx.principal.is_token() || *ctx.principal == Principal::anonymous() {
        return Err(ErrorCode::DELEGATION_TOKEN_REQUEST_NOT_ALLOWED);
    }
    Ok(())
}

fn secret_key<'a>(view: &ClusterView<'a>) -> Result<&'a str, ErrorCode> {
    view.tokens.secret_key().ok_or(ErrorCode::DELEGATION_TOKEN_AUTH_DISABLED)
}

/// Returns the token with this HMAC.
fn find<'a>(
    controller: &'a Controller,
    view: &ClusterView<'_>,
    ctx: &Context,
    hmac: &[u8],
) -> Result<&'a DelegationTokenRecord, ErrorCode> {
    check_login(ctx)?;
    secret_key(view)?;
    let found = view.tokens.find(hmac).and_then(|id| controller.image().tokens().get(id));
    found.ok_or(ErrorCode::DELEGATION_TOKEN_NOT_FOUND)
}

fn check_renewer(ctx: &Context, token: &DelegationTokenRecord) -> Result<(), ErrorCode> {
    if may_renew(token, ctx.principal.as_str()) {
        Ok(())
    } else {
        Err(ErrorCode::DELEGATION_TOKEN_OWNER_MISMATCH)
    }
}

fn may_renew(token: &DelegationTokenRecord, principal: &str) -> bool {
    token.owner == principal || token.renewers.iter().any(|renewer| renewer == principal)
}

/// Returns true if a principal owns a token, has requested it or may renew it.
fn involves(token: &DelegationTokenRecord, principal: &str) -> bool {
    token.requester == principal || may_renew(token, principal)
}

/// Changes the expiry time of a token that has not expired, within its lifetime. Returns the record and the new time.
fn with_expiry(
    view: &ClusterView<'_>,
    token: &DelegationTokenRecord,
    time: i64,
) -> Result<(MetadataRecord, i64), ErrorCode> {
    if token.expiration_timestamp < view.now.wall_ms {
        return Err(ErrorCode::DELEGATION_TOKEN_EXPIRED);
    }
    let expiration_timestamp = time.min(token.max_timestamp);
    Ok((DelegationTokenRecord { expiration_timestamp, ..token.clone() }.into(), expiration_timestamp))
}

/// Returns the end of a period that starts now. A broker config limits it, and replaces a period that is not positive.
fn end_of_period(view: &ClusterView<'_>, period_ms: i64, limit_key: &'static str) -> i64 {
    let limit = view.configs().broker_i64(limit_key);
    view.now.wall_ms.saturating_add(if period_ms > 0 { period_ms.min(limit) } else { limit })
}

fn type_and_name(principal: &str) -> (StrBytes, StrBytes) {
    let (kind, name) = principal.split_once(':').unwrap_or(("", principal));
    (kind.to_owned().into(), name.to_owned().into())
}

fn outcome<R>(record: Option<MetadataRecord>, response: R) -> Outcome<R> {
    Outcome { records: record.into_iter().collect(), response, atomic: true }
}
