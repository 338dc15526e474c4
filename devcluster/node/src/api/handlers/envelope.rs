//! Envelope: client request that a broker forwards to the active controller (KIP-590).
//!
//! versions: 0
//! behaviours: the inner request is processed as if the client had sent it to the controller; NOT_CONTROLLER is
//! returned in the envelope as well, so that the broker finds the new controller
//! kips: 590
//! left out: custom principal builders

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::sync::Arc;

use bytes::Bytes;
use kr_wire::api;
use kr_wire::error_code::ErrorCode;
use kr_wire::header::RequestHeader;
use kr_wire::message::{self, RequestKind};

use crate::access::principal::Principal;
use crate::api::row::Forwarding;
use crate::api::table;
use crate::event::Listener;
use crate::network::conns::{Conns, Origin};
use crate::request::{Context, Sender};

/// Checks an Envelope, and returns the request in it. That request is registered as pending with the original client as
/// its sender, so that its response is wrapped in the response to the Envelope.
pub(crate) fn open(
    is_active_controller: bool,
    conns: &mut Conns,
    ctx: &Context,
    request: &RequestKind,
) -> Result<(Context, RequestKind), ErrorCode> {
    let RequestKind::Envelope(request) = request else { return Err(ErrorCode::INVALID_REQUEST) };
    if !is_active_controller {
        return Err(ErrorCode::NOT_CONTROLLER);
    }

    let Some(client) = address(&request.client_host_address) else {
        return Err(ErrorCode::INVALID_REQUEST);
    };
    let Some(principal) = request.request_principal.as_deref().and_then(Principal::decode) else {
        return Err(ErrorCode::PRINCIPAL_DESERIALIZATION_FAILURE);
    };
    // Only a node can vouch for the identity of a client.
    let principal = if ctx.is_node() { Arc::new(principal) } else { ctx.principal.clone() };

    let data = &request.request_data;
    let Ok((header, length)) = RequestHeader::decode(data) else {
        return Err(ErrorCode::INVALID_REQUEST);
    };
    let api = api::row(header.api_key).filter(|api| api.forwardable);
    let Some((api, row)) = api.zip(table::find_on(header.api_key, Listener::Controller)) else {
        return Err(ErrorCode::INVALID_REQUEST);
    };
    if !api.has_version(header.api_version) {
        return Err(ErrorCode::UNSUPPORTED_VERSION);
    }
    let Ok(inner) = message::decode_request(header.api_key, header.api_version, data.slice(length..)) else {
        return Err(ErrorCode::INVALID_REQUEST);
    };

    let sender = Sender { listener: Listener::Controller, client, local: ctx.local.clone(), principal };
    let origin =
        Origin::Envelope { outer: ctx.token, is_retried: row.options.forwarding == Forwarding::Retried };
    Ok((conns.register(origin, header, sender), inner))
}

fn address(bytes: &Bytes) -> Option<IpAddr> {
    if let Ok(octets) = <[u8; 4]>::try_from(&bytes[..]) {
        return Some(Ipv4Addr::from(octets).into());
    }
    <[u8; 16]>::try_from(&bytes[..]).ok().map(|octets| Ipv6Addr::from(octets).into())
}
