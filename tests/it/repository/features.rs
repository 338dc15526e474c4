//! Checks that `cargo run` and `cargo test --workspace` give each dependency the same features, so that they share one build.

use std::collections::BTreeSet;
use std::process::Command;

use crate::tree;

#[test]
fn tests_turn_on_no_feature_that_the_binary_lacks() {
    let of_binary = packages(&["--package", "kr", "--edges", "normal,build"]);
    let of_tests = packages(&["--workspace", "--edges", "normal,build,dev"]);
    assert!(of_binary.iter().any(|package| package.starts_with("tokio ")), "{of_binary:?}");

    let built_twice = Vec::from_iter(of_binary.difference(&of_tests));
    assert!(
        built_twice.is_empty(),
        "tests add features to these; add them to cli/Cargo.toml too: {built_twice:#?}"
    );
}

/// Returns the name, version and features of each package in a selection of `cargo tree`.
fn packages(selection: &[&str]) -> BTreeSet<String> {
    let output = Command::new(env!("CARGO"))
        .args(["tree", "--frozen", "--prefix", "none", "--format", "{p} {f}"])
        .args(selection)
        .current_dir(tree::root())
        .output()
        .unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));

    let lines = String::from_utf8(output.stdout).unwrap();
    lines.lines().map(|line| line.trim_end_matches(" (*)").to_owned()).collect()
}
