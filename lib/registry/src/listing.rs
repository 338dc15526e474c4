//! Reads lists that a server may cut. It does not say so, so the only way to find out is to ask for the next page.

use std::collections::BTreeSet;

use kr_http::{Call, Error};
use serde::de::DeserializeOwned;

use crate::registry::Registry;

/// Number of subjects after which Apicurio cuts a list. Its older releases have no further pages.
const USUAL_LIMIT: usize = 1000;

/// Sorted items of a list.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Listing<T> {
    /// The items.
    pub items: Vec<T>,
    /// True if the list ends at the usual limit of servers, and this one has no further pages.
    pub may_be_cut: bool,
}

impl Registry {
    /// Reads all pages of a list. A first page with fewer than `paged_from` items counts as the whole list.
    pub(crate) async fn list<T: DeserializeOwned + Ord>(
        &self,
        path: &str,
        paged_from: usize,
        action: &str,
    ) -> Result<Listing<T>, Error> {
        let transport = self.transport();
        let separator = if path.contains('?') { '&' } else { '?' };
        let limit = transport.time_limit();
        let first: Vec<T> = transport.call(Call::get(path.to_owned()), action, limit).await?;

        let mut offset = first.len();
        let mut items = BTreeSet::from_iter(first);
        if offset < paged_from {
            return Ok(Listing { items: items.into_iter().collect(), may_be_cut: false });
        }

        // A server without pages may still cut its list, as old releases of Apicurio do. Only the length shows that.
        let may_be_cut = loop {
            let call = Call::get(format!("{path}{separator}offset={offset}"));
            let page: Vec<T> = match transport.call(call, action, limit).await {
                Ok(page) => page,
                Err(error) if error.is_unavailable() => return Err(error),
                // The server rejects `offset`, so it has no pages.
                Err(_) => break offset == USUAL_LIMIT,
            };

            let count_before = items.len();
            let page_length = page.len();
            items.extend(page);
            // Without new items, either the list has ended, or the server ignores `offset` and repeats its answer.
            if items.len() == count_before {
                break page_length == USUAL_LIMIT;
            }
            offset += page_length;
        };
        Ok(Listing { items: items.into_iter().collect(), may_be_cut })
    }
}
