//! Resources that change by [`crate::edit::Edit`]s. Each file reads one kind, sends its edits, and stores and undoes them.

pub mod acl;
pub mod quota;
