//! Checks that the version of the program identifies what it does, and that the manual names it.

use regex::Regex;

use crate::tree;

#[test]
fn first_heading_of_the_changelog_is_the_version_of_the_program() {
    let changelog = tree::read("CHANGELOG.md");
    let heading = changelog.lines().find_map(|line| line.strip_prefix("## ")).expect("there is a release");
    assert_eq!(heading.split(' ').next(), Some(env!("CARGO_PKG_VERSION")), "{heading}");
}

#[test]
fn manual_names_only_packages_of_this_version() {
    let mut pages = tree::files("", &[".md"]);
    pages.retain(|page| page.path != "CHANGELOG.md");
    let found: Vec<(&str, &str)> = pages
        .iter()
        .flat_map(|page| {
            package_versions(&page.text).into_iter().map(|version| (page.path.as_str(), version))
        })
        .collect();

    assert!(!found.is_empty(), "the manual names no package");
    let wrong: Vec<_> = found.iter().filter(|(_, version)| *version != env!("CARGO_PKG_VERSION")).collect();
    assert!(wrong.is_empty(), "these packages are not built: {wrong:?}");
}

#[test]
fn versions_are_found_in_file_names_and_coordinates_but_not_in_prose() {
    let page =
        "kr-kafka-0.7.0.pom, kr_0.6.0_amd64.deb, kr-kafka==0.5.0, kr-kafka:8.0.0, kr-VERSION.tar.gz, kr 0.4.0, mkr-0.3.0
        <artifactId>junit</artifactId> <version>5.1.0</version>
        <artifactId>kr-kafka</artifactId>
        <version>0.2.0</version>";
    assert_eq!(package_versions(page), ["0.7.0", "0.6.0", "0.5.0", "0.2.0"]);
}

/// Returns the versions that follow the name of a package, in a file name or a dependency. Tags of the image
/// do not count, because `8.0.0` is a fixed alias.
fn package_versions(page: &str) -> Vec<&str> {
    let name = r"\bkr(?:[-_]kafka)?(?:-image)?";
    let separator = r"(?:[-_@]|==|</artifactId>\s*<version>)";
    let package = Regex::new(&format!(r"{name}{separator}(\d+\.\d+\.\d+)")).unwrap();
    package.captures_iter(page).map(|found| found.extract::<1>().1[0]).collect()
}
