//! Checks that the version of the program identifies what it does.

use crate::tree;

#[test]
fn first_heading_of_the_changelog_is_the_version_of_the_program() {
    let changelog = tree::read("CHANGELOG.md");
    let heading = changelog.lines().find_map(|line| line.strip_prefix("## ")).expect("there is a release");
    assert_eq!(heading.split(' ').next(), Some(env!("CARGO_PKG_VERSION")), "{heading}");
}
