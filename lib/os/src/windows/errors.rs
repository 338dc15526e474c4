//! Errors of the system that [`io::ErrorKind`] cannot create or recognise, and advice that depends on the system.

use std::io;

use windows_sys::Win32::Foundation::{
    ERROR_DELETE_PENDING, ERROR_DIR_NOT_EMPTY, ERROR_DISK_FULL, ERROR_IO_DEVICE, ERROR_LOCK_VIOLATION,
    ERROR_SHARING_VIOLATION, ERROR_TOO_MANY_OPEN_FILES, ERROR_USER_MAPPED_FILE,
};

use super::calls::{error_from, has_code};

/// Returns the error of a failed disk.
pub fn disk_failed() -> io::Error {
    error_from(ERROR_IO_DEVICE)
}

/// Returns the error of a full disk.
pub fn disk_full() -> io::Error {
    error_from(ERROR_DISK_FULL)
}

/// Returns the error of a process that has reached its limit of open files.
pub fn too_many_open_files() -> io::Error {
    error_from(ERROR_TOO_MANY_OPEN_FILES)
}

/// Returns true if an error may mean that a file is in use. A deleted file can stay in its directory until it is closed.
pub(crate) fn may_be_in_use(error: &io::Error) -> bool {
    let codes = [
        ERROR_SHARING_VIOLATION,
        ERROR_LOCK_VIOLATION,
        ERROR_USER_MAPPED_FILE,
        ERROR_DELETE_PENDING,
        ERROR_DIR_NOT_EMPTY,
    ];
    error.kind() == io::ErrorKind::PermissionDenied || codes.into_iter().any(|code| has_code(error, code))
}

/// Returns advice if the system may have blocked a connection for lack of a permission.
pub fn blocked_connection_hint(error: &io::Error) -> Option<&'static str> {
    (error.kind() == io::ErrorKind::PermissionDenied)
        .then_some("allow outgoing connections of kr.exe in the firewall")
}
