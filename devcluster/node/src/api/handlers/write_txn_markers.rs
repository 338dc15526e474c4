//! WriteTxnMarkers: writes the end of a transaction to the partitions that this broker leads.
//!
//! versions: 1-2
//! behaviours: the response is sent when the markers are replicated; markers with outdated coordinator or producer
//! epochs are rejected; committed offsets of the transaction become visible in the group coordinator; administrators
//! can abort hanging transactions with it
//! kips: 98, 664, 890
//! left out: nothing

use kr_wire::messages::WriteTxnMarkersRequest;

use crate::broker::txn::TxnDriver;
use crate::request::{Answer, Context};

/// Handles WriteTxnMarkers.
pub(crate) fn handle(driver: &mut TxnDriver<'_>, ctx: &Context, request: WriteTxnMarkersRequest) -> Answer {
    driver.write_markers(ctx.token, &request)
}
