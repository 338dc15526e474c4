//! Resolution of host names in a program that has glibc linked in statically.

/// Makes glibc resolve host names with `/etc/hosts` and DNS only, regardless of `/etc/nsswitch.conf`.
///
/// The other services are plugins for the machine's own glibc. A static program that loads one crashes, unless it was
/// built with the same version of glibc.
#[expect(unsafe_code, reason = "glibc has no safe interface for this")]
pub(crate) fn resolve_names_without_plugins() {
    use std::ffi::{c_char, c_int};

    unsafe extern "C" {
        fn __nss_configure_lookup(database: *const c_char, services: *const c_char) -> c_int;
    }
    // SAFETY: both arguments are constant strings that end with a zero byte, and no other thread is running yet.
    let status = unsafe { __nss_configure_lookup(c"hosts".as_ptr(), c"files dns".as_ptr()) };
    assert_eq!(status, 0, "these services are built into glibc");
}
