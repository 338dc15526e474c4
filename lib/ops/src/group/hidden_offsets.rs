//! Notices a group whose offsets may all be in topics that are hidden from this user.

use kr_client::Client;
use kr_client::admin::{Listing, Offsets};

/// Lets the client record a gap if a group that exists has no visible offsets, and topics may be hidden.
pub async fn note_if_all_hidden(client: &Client, offsets: &Offsets) {
    if offsets.is_empty() {
        client.hidden(Listing::CommittedOffsets).await;
    }
}
