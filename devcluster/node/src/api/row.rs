//! Row of the table of APIs, and its notation:
//!
//! ```text
//! API => route on the broker listener, route on the controller listener, [access rules], option: value, ...
//!     | scope timing [errors that a fault rule can inject] ...;
//! ```
//!
//! Routes ([`super::route`]) and access rules ([`Rule`]) have no default. A row names only the [`Options`] that differ
//! from the usual ones, and no option affects access. A function in a row takes the request or response type of its API,
//! so a function of another API does not compile.

use kr_wire::api::ApiKey;
use kr_wire::message::RequestKind;

use super::access::{DenialForm, Rule};
use super::route::Route;
use crate::broker::Broker;
use crate::event::Listener;
use crate::fault_rules::effects::LateErrors;
use crate::fault_rules::errors::Injectable;
use crate::partition_key::PartitionKey;
use crate::quota::Charge;

/// Properties of an API that do not follow from its message schemas.
pub(super) struct Row {
    pub(super) key: ApiKey,
    pub(super) on_broker: Option<Route>,
    pub(super) on_controller: Option<Route>,
    pub(super) access: &'static [Rule],
    pub(super) options: Options,
    /// Errors that Apache Kafka returns for the API. UNKNOWN_SERVER_ERROR belongs to the first list.
    pub(super) errors: &'static [Injectable],
}

impl Row {
    /// Returns the route on a listener, or `None` if the listener does not serve the API.
    pub(super) fn route(&self, listener: Listener) -> Option<Route> {
        match listener {
            Listener::Broker => self.on_broker,
            Listener::Controller => self.on_controller,
        }
    }

    /// Returns the access rules that a listener applies. Forwarded requests are authorized by the active controller, which
    /// has the newest ACLs, and also by the broker if it answers some of their items itself.
    pub(super) fn access_rules(&self, listener: Listener) -> &'static [Rule] {
        if matches!(self.route(listener), Some(Route::Forward(None))) { &[] } else { self.access }
    }

    /// Returns true if no client sends requests of the API.
    pub(super) fn is_between_nodes(&self) -> bool {
        matches!(self.access, [Rule::OnlyNodes | Rule::OnlyBrokers])
    }
}

/// Properties that most APIs have in common.
pub(super) struct Options {
    pub(super) quota: Charge,
    pub(super) subjects: Subjects,
    pub(super) injection: Injection,
    pub(super) denial: DenialForm,
    pub(super) forwarding: Forwarding,
}

impl Options {
    pub(super) const USUAL: Self = Self {
        quota: Charge::Time,
        subjects: Subjects::Named,
        injection: Injection::Split,
        denial: DenialForm::Usual,
        forwarding: Forwarding::Retried,
    };
}

/// Resources by which fault rules and the trace select a request.
#[derive(Clone, Copy)]
pub(super) enum Subjects {
    /// The resources that the request names.
    Named,
    /// Like `Named`, with the partitions that the function finds in the session of the request.
    WithSession(fn(&Broker, &RequestKind) -> Vec<PartitionKey>),
    /// The named topics, which fault rules replace with their partitions. The function gets the version, and returns true
    /// if the request asks for all topics.
    Listed(fn(&RequestKind, i16) -> bool),
    /// None, because the topics in the request are a detail of the protocol between nodes.
    Ignored,
    /// None. The login handles the request before fault rules apply.
    Login,
}

/// Method by which an injected error reaches an item.
#[derive(Clone, Copy)]
pub(super) enum Injection {
    /// The item is removed before the work, or its error code is set afterwards.
    Split,
    /// The handler looks up the error of each partition.
    ByHandler,
    /// No partition is served if one fails.
    AllOrNothing,
    /// The function changes the response, because the topics of a listing are known only from it.
    InListing(LateErrors),
}

/// Reaction of a broker if the controller answers a forwarded request with NOT_CONTROLLER.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Forwarding {
    /// The broker sends the request to the next controller.
    Retried,
    /// The client gets the error.
    Once,
}

/// Builds the rows.
macro_rules! table {
    ($(
        $api:ident => $b:ident $(($bf:path))?, $c:ident $(($cf:path))?, [$($rule:ident $(($($of_rule:tt)*))?),+]
        $(, $option:ident: $value:ident $(($($of_value:tt)*))?)*
        $(| $scope:ident $timing:ident [$($code:ident)+])*;
    )*) => {
        &[$(Row {
            key: ApiKey::$api,
            on_broker: route!($api, $b $(, $bf)?),
            on_controller: route!($api, $c $(, $cf)?),
            access: &[$(cell!($api, $rule $(($($of_rule)*))?)),+],
            options: Options { $($option: cell!($api, $value $(($($of_value)*))?),)* ..Options::USUAL },
            errors: &[$(Injectable {
                scope: Scope::$scope,
                timing: Timing::$timing,
                codes: &[$(ErrorCode::$code),+],
            }),*],
        }),*]
    };
}
pub(super) use table;

/// Builds an access rule or the value of an option. Adapts a function in it to the message types of the API.
macro_rules! cell {
    ($api:ident, Special($f:path)) => { Special(|review, r| $f(review, request!(@ r, RequestKind::$api))) };
    ($api:ident, Filtered($f:path)) => { Filtered(|access, r| $f(access, request!(@ r, ResponseKind::$api))) };
    ($api:ident, AddsOperations) => {
        AddsOperations {
            is_requested: |r| request!(@ r, RequestKind::$api).include_authorized_operations,
            add: |access, r| {
                for group in request!(@ r, ResponseKind::$api).groups.iter_mut().filter(|g| g.error_code == 0) {
                    group.authorized_operations = allowed_operations(access, &group.group_id);
                }
            },
        }
    };
    ($api:ident, BuiltBy($f:path)) => { BuiltBy(|r, code, version| $f(request!(@ r, RequestKind::$api), code, version)) };
    ($api:ident, ResponseBytes($f:path)) => { ResponseBytes(|r| $f(request!(@ r, ResponseKind::$api))) };
    ($api:ident, WithSession($f:path)) => { WithSession(|broker, r| $f(broker, request!(@ r, RequestKind::$api))) };
    ($api:ident, Listed($f:path)) => { Listed(|r, version| $f(request!(@ r, RequestKind::$api), version)) };
    ($api:ident, InListing($f:path)) => { InListing(|errors, r| $f(errors, request!(@ r, ResponseKind::$api))) };
    ($api:ident, $($value:tt)+) => { $($value)+ };
}
pub(super) use cell;
