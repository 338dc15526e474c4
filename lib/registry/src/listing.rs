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
        let mut may_be_cut = false;
        while offset >= paged_from {
            let call = Call::get(format!("{path}{separator}offset={offset}"));
            let page: Vec<T> = match transport.call(call, action, limit).await {
                Err(error) if error.is_unavailable() => return Err(error),
                // The server rejects `offset`. Old releases of Apicurio have no pages, but cut a list at this length.
                Err(_) => {
                    may_be_cut = offset == USUAL_LIMIT;
                    break;
                }
                Ok(page) => page,
            };

            let count_before = items.len();
            let length = page.len();
            items.extend(page);
            // A server without pages repeats its answer.
            if items.len() == count_before {
                may_be_cut = length == USUAL_LIMIT;
                break;
            }
            offset += length;
        }
        Ok(Listing { items: items.into_iter().collect(), may_be_cut })
    }
}
