//! Routes in the table of APIs. A route names the part of the node that serves a request, and so the arguments of its
//! handler. `R` is the type of the request, and `ctx` its [`Context`].
//!
//! | route | arguments of the handler | use |
//! |---|---|---|
//! | `none` | | the listener does not serve the API |
//! | `constant(f)` | `&RequestKind` | the response never changes |
//! | `view(f)` | `&ClusterView, ctx, &R` | reads metadata and configs |
//! | `auto_create(f)` | `&ClusterView, &mut AutoCreate, ctx, &R` | also creates topics on demand |
//! | `replicas(f)` | `&ClusterView, &mut Replicas, ctx, &R` | also reads or writes logs |
//! | `groups(f)` | `&mut GroupDriver, ctx, R` | asks group coordinators |
//! | `transactions(f)` | `&mut TxnDriver, ctx, R` | asks transaction coordinators |
//! | `shares(f)` | `&mut ShareDriver, ctx, R` | uses share partitions or share coordinators |
//! | `broker(f)` | `&mut BrokerDriver, ctx, R` | uses several parts of the broker |
//! | `node(f)` | `&mut Env, &Quorum, ctx, &R` | uses the connection or the state of the quorum |
//! | `raft(f)` | `ctx, R`, or `&ClusterView, ctx, &R` for Fetch | converts the request for the raft state machine |
//! | `voters(f)` | `&ClusterView, &R` | like `raft`, for changes of the voters |
//! | `controller(f)` | a method of `kr_metadata`'s `Controller` | only the active controller answers |
//! | `for_sender(f)` | `&mut Controller, &ClusterView, ctx, &R` | like `controller`, if the outcome depends on the sender |
//! | `forward`, `forward(f)` | `&ClusterView, &R` | sent to the active controller, without the items that `f` rejects |
//! | `envelope` | | contains a forwarded request |

use kr_wire::items::Rejection;
use kr_wire::message::RequestKind;

use super::body::Body;
use crate::broker::driver::BrokerDriver;
use crate::controller::Decide;
use crate::env::Env;
use crate::quorum::Quorum;
use crate::request::{Answer, Context};
use crate::view::ClusterView;

/// Function that accepts or rejects each item of a request before it is forwarded.
pub(super) type Precheck = fn(&ClusterView<'_>, &RequestKind) -> Vec<Result<(), Rejection>>;

/// Part of the node that serves a request, with the handler.
#[derive(Clone, Copy)]
pub(super) enum Route {
    Node(fn(&mut Env, &Quorum, &Context, Body) -> Answer),
    Broker(fn(&mut BrokerDriver<'_>, &Context, Body) -> Answer),
    Raft(fn(&ClusterView<'_>, &Context, Body) -> Result<kr_raft::Request, Answer>),
    Controller(Decide),
    Forward(Option<Precheck>),
    Envelope,
}

/// Takes the request of an API out of a [`Body`].
macro_rules! request {
    (Produce, $body:ident) => { request!(@ $body, Body::Produce) };
    (Fetch, $body:ident) => { request!(@ $body, Body::Fetch) };
    ($api:ident, $body:ident) => { request!(@ $body.into_message(), RequestKind::$api) };
    (@ $value:expr, $variant:path) => {
        match $value {
            $variant(request) => request,
            _ => unreachable!("the message has the key of this row"),
        }
    };
}
pub(super) use request;

/// Builds the `Option<Route>` for a cell of the table.
macro_rules! route {
    ($api:ident, none) => { None };
    ($api:ident, envelope) => { Some(Route::Envelope) };
    ($api:ident, forward) => { Some(Route::Forward(None)) };
    ($api:ident, forward, $f:path) => {
        Some(Route::Forward(Some(|view, request| $f(view, request!(@ request, RequestKind::$api)))))
    };
    ($api:ident, constant, $f:path) => { Some(Route::Node(|_, _, _, body| $f(&body.into_message()))) };
    ($api:ident, view, $f:path) => {
        Some(Route::Node(|env, quorum, ctx, body| $f(&quorum.view(env), ctx, &request!($api, body))))
    };
    ($api:ident, node, $f:path) => {
        Some(Route::Node(|env, quorum, ctx, body| $f(env, quorum, ctx, &request!($api, body))))
    };
    ($api:ident, auto_create, $f:path) => { route!(@state $api, auto_create, $f) };
    ($api:ident, replicas, $f:path) => { route!(@state $api, replicas, $f) };
    ($api:ident, groups, $f:path) => { route!(@driver $api, group_driver, $f) };
    ($api:ident, transactions, $f:path) => { route!(@driver $api, txn_driver, $f) };
    ($api:ident, shares, $f:path) => { route!(@driver $api, share_driver, $f) };
    ($api:ident, broker, $f:path) => {
        Some(Route::Broker(|driver, ctx, body| $f(driver, ctx, request!($api, body))))
    };
    (Fetch, raft, $f:path) => { Some(Route::Raft(|view, ctx, body| $f(view, ctx, &request!(Fetch, body)))) };
    ($api:ident, raft, $f:path) => { Some(Route::Raft(|_, ctx, body| $f(ctx, request!($api, body)))) };
    ($api:ident, voters, $f:path) => {
        Some(Route::Raft(|view, _, body| Ok($f(view, &request!($api, body)))))
    };
    ($api:ident, controller, $f:path) => {
        Some(Route::Controller(|controller, request, call, _| {
            let Outcome { records, response, atomic } = $f(controller, request!(@ request, RequestKind::$api), call);
            Outcome { records, response: ResponseKind::$api(response), atomic }
        }))
    };
    ($api:ident, for_sender, $f:path) => {
        Some(Route::Controller(|controller, request, _, (view, ctx)| {
            let Outcome { records, response, atomic } = $f(controller, view, ctx, request!(@ request, RequestKind::$api));
            Outcome { records, response: ResponseKind::$api(response), atomic }
        }))
    };
    (@state $api:ident, $part:ident, $f:path) => {
        Some(Route::Broker(|driver, ctx, body| {
            $f(&driver.quorum.view(driver.env), &mut driver.broker.$part, ctx, &request!($api, body))
        }))
    };
    (@driver $api:ident, $part:ident, $f:path) => {
        Some(Route::Broker(|driver, ctx, body| $f(&mut driver.$part(), ctx, request!($api, body))))
    };
}
pub(super) use route;
