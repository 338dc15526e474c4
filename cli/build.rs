//! Shortens the work of the loader on Linux, which is much of the time of a short command.
//!
//! The debug build is linked at a fixed address, because the tests start it thousands of times. Releases stay
//! position-independent, and pack their relocations if the C library can read them.

use std::process::Command;

// This dependency only selects features; see the manifest.
use syn as _;

fn main() {
    println!("cargo::rerun-if-changed=build.rs");

    let variable = |name| std::env::var(name).unwrap_or_default();
    let is_static = variable("CARGO_CFG_TARGET_FEATURE").contains("crt-static");
    if is_static || !variable("TARGET").ends_with("-linux-gnu") {
        return;
    }

    // The packages are linked by another linker, for an older C library than that of this machine.
    let is_for_this_machine = variable("TARGET") == variable("HOST") && variable("RUSTC_LINKER").is_empty();
    if variable("PROFILE") == "debug" {
        println!("cargo::rustc-link-arg-bins=-no-pie");
    } else if is_for_this_machine && glibc_version().is_some_and(|version| version >= (2, 36)) {
        println!("cargo::rustc-link-arg-bins=-Wl,-z,pack-relative-relocs");
    }
}

fn glibc_version() -> Option<(u32, u32)> {
    let output = Command::new("getconf").arg("GNU_LIBC_VERSION").output().ok()?;
    let mut numbers = str::from_utf8(&output.stdout).ok()?.trim().strip_prefix("glibc ")?.split('.');
    Some((numbers.next()?.parse().ok()?, numbers.next()?.parse().ok()?))
}
