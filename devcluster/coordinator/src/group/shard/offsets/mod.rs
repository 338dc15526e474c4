//! Handlers for committed offsets: commit, fetch, deletion and expiry.

mod commit;
mod delete;
mod expiry;
mod fetch;
