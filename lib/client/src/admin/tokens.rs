//! Delegation tokens (KIP-48, KIP-373): create, list, renew, expire.

use bytes::Bytes;
use kafka_protocol::messages::create_delegation_token_request::CreatableRenewers;
use kafka_protocol::messages::describe_delegation_token_request::DescribeDelegationTokenOwner;
use kafka_protocol::messages::{
    CreateDelegationTokenRequest, DescribeDelegationTokenRequest, ExpireDelegationTokenRequest,
    RenewDelegationTokenRequest,
};
use kr_wire::api::ApiKey;

use super::{check_code, wire_text};
use crate::Client;
use crate::error::Error;
use crate::pool::ConnectionUse;
use crate::routing::{RetryLoop, Route};

/// Principal with type and name.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Principal {
    /// `User`.
    pub kind: String,
    /// Its name.
    pub name: String,
}

impl std::fmt::Display for Principal {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}:{}", self.kind, self.name)
    }
}

impl std::str::FromStr for Principal {
    type Err = std::convert::Infallible;

    /// Parses `User:NAME`. A name without a type is that of a user.
    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let (kind, name) = text.split_once(':').unwrap_or(("User", text));
        Ok(Self { kind: kind.to_owned(), name: name.to_owned() })
    }
}

/// A delegation token.
#[derive(Clone, Debug)]
pub struct DelegationToken {
    /// Id, which is used as the user name for authentication.
    pub id: String,
    /// Secret, which is used as the password.
    pub hmac: Bytes,
    /// Principal whose permissions the token grants.
    pub owner: Principal,
    /// Principal that requested the token; `None` on clusters older than 3.3.
    pub requester: Option<Principal>,
    /// Principals that may renew the token, besides its owner.
    pub renewers: Vec<Principal>,
    /// Creation time in milliseconds since 1970.
    pub issued_ms: i64,
    /// Expiry time in milliseconds since 1970, unless the token is renewed.
    pub expires_ms: i64,
    /// Latest possible expiry time in milliseconds since 1970.
    pub max_ms: i64,
}

impl Client {
    /// Creates a token for the principal of this client, or for `owner` (Kafka 3.3 and newer).
    ///
    /// `max_lifetime_ms` is limited by the brokers' `delegation.token.max.lifetime.ms`, which is also the default.
    pub async fn create_token(
        &self,
        owner: Option<&Principal>,
        renewers: &[Principal],
        max_lifetime_ms: Option<i64>,
    ) -> Result<DelegationToken, Error> {
        let what = "create a delegation token";
        if owner.is_some() {
            self.require::<CreateDelegationTokenRequest>(3).await?;
        }

        let renewer = |principal: &Principal| {
            CreatableRenewers::default()
                .with_principal_type(wire_text(&principal.kind))
                .with_principal_name(wire_text(&principal.name))
        };
        let build = |version| {
            let request = CreateDelegationTokenRequest::default()
                .with_renewers(renewers.iter().map(renewer).collect())
                .with_max_lifetime_ms(max_lifetime_ms.unwrap_or(-1));
            // Older versions have no field for the owner, so it must keep its default.
            if version < 3 {
                return request;
            }
            request
                .with_owner_principal_type(owner.map(|owner| wire_text(&owner.kind)))
                .with_owner_principal_name(owner.map(|owner| wire_text(&owner.name)))
        };
        let mut tries = RetryLoop::new(self, what);
        let answer = loop {
            let answered = self.once(Route::Controller, ConnectionUse::Control, tries.wait(), build).await;
            let checked = answered.and_then(|answer| {
                check_code(ApiKey::CreateDelegationToken, what, answer.response.error_code, None)
                    .map(|()| answer)
            });
            match checked {
                Ok(answer) => break answer,
                // A retry would leave a second token, of which nobody knows.
                Err(error) if error.may_have_been_done() => return Err(error),
                Err(error) => tries.again(error, Route::Controller).await?,
            }
        };

        let response = answer.response;
        let version = answer.version;
        Ok(DelegationToken {
            id: response.token_id.as_str().to_owned(),
            hmac: response.hmac,
            owner: principal(&response.principal_type, &response.principal_name),
            requester: (version >= 3).then(|| {
                principal(&response.token_requester_principal_type, &response.token_requester_principal_name)
            }),
            renewers: renewers.to_vec(),
            issued_ms: response.issue_timestamp_ms,
            expires_ms: response.expiry_timestamp_ms,
            max_ms: response.max_timestamp_ms,
        })
    }

    /// Returns the tokens of these owners, or all that this client may see, ascending by id.
    pub async fn list_tokens(&self, owners: Option<&[Principal]>) -> Result<Vec<DelegationToken>, Error> {
        let what = "list delegation tokens";
        let owner = |principal: &Principal| {
            DescribeDelegationTokenOwner::default()
                .with_principal_type(wire_text(&principal.kind))
                .with_principal_name(wire_text(&principal.name))
        };
        let owners: Option<Vec<_>> = owners.map(|owners| owners.iter().map(owner).collect());
        let build = |_| DescribeDelegationTokenRequest::default().with_owners(owners.clone());
        let answer = self.ask(Route::Any, what, build).await?;

        let version = answer.version;
        let tokens = answer.response.tokens.into_iter().map(|token| DelegationToken {
            id: token.token_id.as_str().to_owned(),
            owner: principal(&token.principal_type, &token.principal_name),
            requester: (version >= 3).then(|| {
                principal(&token.token_requester_principal_type, &token.token_requester_principal_name)
            }),
            renewers: token
                .renewers
                .iter()
                .map(|r| principal(&r.principal_type, &r.principal_name))
                .collect(),
            issued_ms: token.issue_timestamp,
            expires_ms: token.expiry_timestamp,
            max_ms: token.max_timestamp,
            hmac: token.hmac,
        });
        let mut tokens: Vec<DelegationToken> = tokens.collect();
        tokens.sort_by(|a, b| a.id.cmp(&b.id));
        Ok(tokens)
    }

    /// Renews a token and returns its new expiry time. The default period is the brokers'
    /// `delegation.token.expiry.time.ms`.
    pub async fn renew_token(&self, hmac: &Bytes, period_ms: Option<i64>) -> Result<i64, Error> {
        let what = "renew the delegation token";
        let build = |_| {
            RenewDelegationTokenRequest::default()
                .with_hmac(hmac.clone())
                .with_renew_period_ms(period_ms.unwrap_or(-1))
        };
        let answer = self.ask(Route::Controller, what, build).await?;
        Ok(answer.response.expiry_timestamp_ms)
    }

    /// Lets a token expire after a period, or immediately. Returns the expiry time.
    pub async fn expire_token(&self, hmac: &Bytes, after_ms: Option<i64>) -> Result<i64, Error> {
        let what = "expire the delegation token";
        let build = |_| {
            ExpireDelegationTokenRequest::default()
                .with_hmac(hmac.clone())
                .with_expiry_time_period_ms(after_ms.unwrap_or(-1))
        };
        let answer = self.ask(Route::Controller, what, build).await?;
        Ok(answer.response.expiry_timestamp_ms)
    }
}

fn principal(kind: &kr_wire::message::StrBytes, name: &kr_wire::message::StrBytes) -> Principal {
    Principal { kind: kind.as_str().to_owned(), name: name.as_str().to_owned() }
}
