//! Envelope: client request that a broker forwards to the active controller (KIP-590).
//!
//! versions: 0
//! behaviours: the inner request is processed as if the client had sent it to the controller; NOT_CONTROLLER is
//! returned in the envelope as well, so that the broker finds the new controller
//! kips: 590
//! left out: principals: there is no authentication, so the principal is only parsed

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

use bytes::Bytes;
use kr_wire::api;
use kr_wire::error_code::ErrorCode;
use kr_wire::frame::Frame;
use kr_wire::header::RequestHeader;
use kr_wire::message::{self, ResponseKind};
use kr_wire::messages::{EnvelopeRequest, EnvelopeResponse};
use kr_wire::primitives::Reader;

use crate::api::action::Action;
use crate::api::table;
use crate::event::Listener;
use crate::network::conns::{Conns, Origin, Pending};
use crate::network::forward::PRINCIPAL_VERSION;
use crate::network::refusals;
use crate::network::request::{Answer, Context};

/// Handles an Envelope.
pub(crate) fn handle(
    is_active_controller: bool,
    conns: &mut Conns,
    ctx: &Context,
    request: &EnvelopeRequest,
) -> Action {
    if !is_active_controller {
        return Answer::now(failed(ErrorCode::NOT_CONTROLLER)).into();
    }
    let Some(client) = address(&request.client_host_address) else {
        return Answer::now(failed(ErrorCode::INVALID_REQUEST)).into();
    };
    if request.request_principal.as_ref().is_none_or(|p| !is_principal(p)) {
        return Answer::now(failed(ErrorCode::PRINCIPAL_DESERIALIZATION_FAILURE)).into();
    }
    let data = &request.request_data;
    let Ok((header, length)) = RequestHeader::decode(data) else {
        return Answer::now(failed(ErrorCode::INVALID_REQUEST)).into();
    };
    let row = api::row(header.api_key)
        .filter(|row| row.forwardable && table::serves(row.key, Listener::Controller));
    let Some(row) = row else { return Answer::now(failed(ErrorCode::INVALID_REQUEST)).into() };
    let (min, max) = table::versions(row);
    if header.api_version < min || header.api_version > max {
        return Answer::now(failed(ErrorCode::UNSUPPORTED_VERSION)).into();
    }
    let Ok(inner) = message::decode_request(header.api_key, header.api_version, data.slice(length..)) else {
        return Answer::now(failed(ErrorCode::INVALID_REQUEST)).into();
    };
    let token = conns.name(Pending {
        origin: Origin::Envelope { outer: ctx.token },
        api_key: header.api_key,
        api_version: header.api_version,
        correlation_id: header.correlation_id,
    });
    let inner_ctx = Context {
        token,
        api_key: header.api_key,
        version: header.api_version,
        correlation_id: header.correlation_id,
        listener: Listener::Controller,
        client_id: header.client_id.unwrap_or_default(),
        client,
        local: ctx.local,
    };
    Action::Dispatch(Box::new((inner_ctx, inner)))
}

/// Builds a response without an inner response.
pub(crate) fn failed(code: ErrorCode) -> ResponseKind {
    ResponseKind::Envelope(EnvelopeResponse::default().with_error_code(code.0))
}

/// Wraps an inner response. `frame` contains four length bytes, then its header and body.
pub(crate) fn wrapped(response: &ResponseKind, frame: &Frame) -> ResponseKind {
    if refusals::code(response) == Some(ErrorCode::NOT_CONTROLLER) {
        return failed(ErrorCode::NOT_CONTROLLER);
    }
    let whole: Vec<u8> = frame.iter().flat_map(|piece| piece.iter().copied()).collect();
    let data = Bytes::from(whole).slice(kr_wire::frame::LENGTH_BYTES..);
    ResponseKind::Envelope(EnvelopeResponse::default().with_response_data(Some(data)))
}

fn is_principal(bytes: &[u8]) -> bool {
    let mut reader = Reader::new(bytes, true);
    let read = reader.i16().is_ok_and(|version| version == PRINCIPAL_VERSION)
        && reader.string().is_ok()
        && reader.string().is_ok()
        && reader.bool().is_ok()
        && reader.skip_tags().is_ok();
    read && reader.finish().is_ok()
}

fn address(bytes: &Bytes) -> Option<IpAddr> {
    if let Ok(octets) = <[u8; 4]>::try_from(&bytes[..]) {
        return Some(Ipv4Addr::from(octets).into());
    }
    <[u8; 16]>::try_from(&bytes[..]).ok().map(|octets| Ipv6Addr::from(octets).into())
}
