//! Changes that turn the response to the remainder of a request into the response to the whole request.

use std::net::IpAddr;
use std::sync::Arc;

use kr_wire::items::RejectedItem;
use kr_wire::message::ResponseKind;

use crate::access::principal::Principal;
use crate::access::{Authorizer, ResponseFilter};

/// Results of the items that a step of the request path has rejected, and filters for the other results.
#[derive(Clone, Debug)]
pub(crate) struct ResponseChanges {
    pub(crate) rejected: Vec<RejectedItem>,
    pub(crate) filters: Vec<ResponseFilter>,
    /// Principal and address of the client, for the filters.
    pub(crate) client: (Arc<Principal>, IpAddr),
}

impl ResponseChanges {
    pub(crate) fn apply(self, authorizer: &Authorizer, mut response: ResponseKind) -> ResponseKind {
        let (principal, host) = &self.client;
        let access = authorizer.access(principal, *host);
        self.filters.iter().for_each(|filter| filter(&access, &mut response));
        response.add_rejected(&self.rejected);
        response
    }
}
