//! Links the debug build of the program at a fixed address on Linux. Releases stay position-independent.
//!
//! Otherwise the loader relocates 600,000 addresses at each start. That is much of the time of a short command, and the
//! tests run thousands.

fn main() {
    println!("cargo::rerun-if-changed=build.rs");

    let variable = |name| std::env::var(name).unwrap_or_default();
    let is_debug = variable("PROFILE") == "debug";
    let is_static = variable("CARGO_CFG_TARGET_FEATURE").contains("crt-static");
    if is_debug && !is_static && variable("TARGET").ends_with("-linux-gnu") {
        println!("cargo::rustc-link-arg-bins=-no-pie");
    }
}
