//! Errors of the system that [`io::ErrorKind`] cannot create or recognise, and advice that depends on the system.

use std::io;

use rustix::io::Errno;

/// Returns the error of a failed disk.
pub fn disk_failed() -> io::Error {
    Errno::IO.into()
}

/// Returns the error of a full disk.
pub fn disk_full() -> io::Error {
    Errno::NOSPC.into()
}

/// Returns the error of a process that has reached its limit of open files.
pub fn too_many_open_files() -> io::Error {
    Errno::MFILE.into()
}

/// Returns true if an error may mean that a file is in use. A folder that Windows shares reports that as a lack of rights.
pub(crate) fn may_be_in_use(error: &io::Error) -> bool {
    use io::ErrorKind::{ExecutableFileBusy, PermissionDenied, ResourceBusy};
    matches!(error.kind(), PermissionDenied | ResourceBusy | ExecutableFileBusy)
}

/// Returns advice if the system may have blocked a connection for lack of a permission.
pub fn blocked_connection_hint(error: &io::Error) -> Option<&'static str> {
    blocked_connection_hint_on(std::env::consts::OS, error)
}

fn blocked_connection_hint_on(system: &str, error: &io::Error) -> Option<&'static str> {
    // Since macOS 15, an app without this permission gets "No route to host" for every address of the local network.
    (system == "macos" && error.kind() == io::ErrorKind::HostUnreachable).then_some(
        "check the address, and allow your terminal or IDE in System Settings > Privacy & Security > Local Network",
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn permission_is_advised_only_on_macos_and_only_for_a_missing_route() {
        let hint = |system, error: Errno| blocked_connection_hint_on(system, &error.into());
        assert!(hint("macos", Errno::HOSTUNREACH).unwrap().contains("Local Network"));
        assert_eq!(hint("macos", Errno::CONNREFUSED), None);
        assert_eq!(hint("linux", Errno::HOSTUNREACH), None);
    }
}
