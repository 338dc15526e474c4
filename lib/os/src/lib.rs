//! Calls to the operating system that the standard library and tokio do not offer in a portable form.
//!
//! No signature has a type of one system, so another system needs only a folder beside `unix`. Two things stay with
//! their owners: the disk of the log in `kr_log`, and the TCP ports of the dev cluster.

pub mod lock;
pub mod private_file;
#[cfg(unix)]
mod unix;

#[cfg(unix)]
pub use unix::{
    errors, file, heap, local_socket, open_files, port_holder, process, process_tree, signal, terminal,
};

/// Prepares this process for `kr`. Must be called before any other thread starts.
pub fn prepare_process() {
    #[cfg(all(target_env = "gnu", target_feature = "crt-static"))]
    unix::glibc_resolver::resolve_names_without_plugins();
    open_files::raise_limit(open_files::FOR_CLIENTS);
}
