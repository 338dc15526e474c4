//! The `kr` program: passes the arguments, environment and streams of the process to the library.

use std::process::ExitCode;

fn main() -> ExitCode {
    #[cfg(all(target_env = "gnu", target_feature = "crt-static"))]
    resolve_names_without_plugins();
    share_kerberos_config();
    kr_devcluster::raise_low_file_limit();
    kr::run(std::env::args_os(), kr::Environment::of_process(), kr::Io::of_process()).into()
}

/// Passes the `krb5.conf` of Java's tools to the system's Kerberos library, which takes it only from the environment.
#[expect(unsafe_code, reason = "the environment may be changed only before other threads start")]
fn share_kerberos_config() {
    if let Some(file) = kr::config::jvm::krb5_config(&kr::Environment::of_process()) {
        // SAFETY: no other thread is running yet.
        unsafe { std::env::set_var("KRB5_CONFIG", file) };
    }
}

/// Makes glibc resolve host names with `/etc/hosts` and DNS only, regardless of `/etc/nsswitch.conf`.
///
/// The other services are plugins for the machine's own glibc. A static program that loads one crashes, unless it was
/// built with the same version of glibc.
#[cfg(all(target_env = "gnu", target_feature = "crt-static"))]
#[expect(unsafe_code, reason = "glibc has no safe interface for this")]
fn resolve_names_without_plugins() {
    use std::ffi::{c_char, c_int};

    unsafe extern "C" {
        fn __nss_configure_lookup(database: *const c_char, services: *const c_char) -> c_int;
    }
    // SAFETY: both arguments are constant strings that end with a zero byte, and no other thread is running yet.
    let status = unsafe { __nss_configure_lookup(c"hosts".as_ptr(), c"files dns".as_ptr()) };
    assert_eq!(status, 0, "these services are built into glibc");
}
