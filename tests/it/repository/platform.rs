//! Checks that the product calls the operating system only through `lib/os`, so that a port to another system changes
//! one crate. Tests may call it directly.

use crate::cycles::{without_tests, words};
use crate::tree;

/// Crates and modules whose interface differs between systems.
const FORBIDDEN: [&str; 10] = [
    "windows_sys::",
    "signal::windows",
    "rustix::",
    "libc::",
    "signal_hook::",
    "std::os::",
    "signal::unix",
    "net::unix",
    "UnixStream",
    "UnixListener",
];

/// Paths that may use them. The disk of the log is on the hot path, and has its own files for each system.
const ALLOWED: [&str; 3] = ["lib/os/", "devcluster/log/src/disk.rs", "devcluster/log/src/disk/"];

#[test]
fn only_the_os_crate_and_the_disk_call_the_operating_system() {
    let mut faults = Vec::new();
    for file in tree::files("", &[".rs"]) {
        let is_test = file.path.trim_end_matches(".rs").split('/').any(|name| name == "tests");
        if !is_test && !ALLOWED.iter().any(|allowed| file.path.starts_with(allowed)) {
            faults.extend(system_names(&file.text).iter().map(|name| format!("{}: {name}", file.path)));
        }
    }
    assert!(faults.is_empty(), "move these calls to lib/os:\n{}", faults.join("\n"));
}

#[test]
fn log_uses_the_os_crate_only_for_its_disk() {
    for file in tree::files("devcluster/log", &[".rs"]) {
        assert!(
            file.path.contains("/disk/") || !file.text.contains("kr_os"),
            "{} must be deterministic",
            file.path
        );
    }
}

#[test]
fn system_names_count_in_code_but_not_in_comments_or_tests() {
    assert_eq!(system_names("use std::os::fd::AsFd;\nlet id = libc::getpid();"), ["libc::", "std::os::"]);
    assert_eq!(system_names("// Unlike rustix::fs.\nuse kr_os::file; use crate::glibc::heap;"), [""; 0]);
    assert_eq!(system_names("#[cfg(test)]\nmod tests {\n    use std::os::unix::fs::symlink;\n}"), [""; 0]);
}

/// Returns the entries of [`FORBIDDEN`] that a source file uses outside its tests.
fn system_names(source: &str) -> Vec<&'static str> {
    let code = words(without_tests(source));
    let is_used = |name: &&str| {
        let name = words(name);
        code.windows(name.len()).any(|found| found == name)
    };
    FORBIDDEN.into_iter().filter(is_used).collect()
}
