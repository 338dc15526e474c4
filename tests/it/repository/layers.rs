//! Checks the dependencies between crates against the table in `docs/architecture.md`.
//!
//! Also checks that the deterministic crates forbid clocks, I/O and random order in their lints.

use std::collections::{BTreeMap, BTreeSet};

use crate::tree;

/// Top-level folders with crates. Each may use those before it.
const PARTS: [&str; 6] = ["lib", "devcluster", "migrate", "tui", "cli", "tests"];

/// Deterministic crates: the diagnosis, the planner's search, and those that the simulator runs unchanged.
const PURE: [&str; 9] = [
    "lib/wire",
    "lib/placement",
    "lib/kafka",
    "lib/health",
    "devcluster/log",
    "devcluster/raft",
    "devcluster/metadata",
    "devcluster/coordinator",
    "devcluster/node",
];

/// Paths that the `clippy.toml` of a deterministic crate must forbid.
const BANNED: [&str; 11] = [
    "std::collections::HashMap",
    "std::collections::HashSet",
    "std::env::var",
    "std::fs::File",
    "std::net::TcpListener",
    "std::net::TcpStream",
    "std::net::UdpSocket",
    "std::thread::sleep",
    "std::thread::spawn",
    "std::time::Instant",
    "std::time::SystemTime",
];

/// Crates that provide clocks, I/O, threads or randomness.
const IMPURE: [&str; 5] = ["rand", "socket2", "tokio", "tracing", "tracing-subscriber"];

/// Crates that only tests use. They may use all others.
const TESTS: [&str; 3] = ["kr-fuzz", "kr-tests", "kr-test-support"];

/// Part of a manifest that these tests need.
#[derive(Debug, Default)]
struct Manifest {
    directory: String,
    package: String,
    dependencies: BTreeSet<String>,
}

#[test]
fn crates_use_exactly_the_documented_crates() {
    let rows = documented();
    let manifests: BTreeMap<String, Manifest> =
        manifests().into_iter().map(|manifest| (manifest.package.clone(), manifest)).collect();
    let ours: BTreeSet<&String> = manifests.keys().collect();
    let known: BTreeSet<&String> = rows.iter().map(|(package, _)| package).collect();
    let missing: Vec<_> =
        ours.difference(&known).filter(|package| !TESTS.contains(&package.as_str())).collect();
    assert!(missing.is_empty(), "not in the table of docs/architecture.md: {missing:?}");
    for (package, uses) in &rows {
        let manifest = manifests
            .get(package)
            .unwrap_or_else(|| panic!("the table contains {package}, which does not exist"));
        let used: BTreeSet<String> =
            manifest.dependencies.iter().filter(|name| ours.contains(name)).cloned().collect();
        assert_eq!(used, *uses, "{package} uses (left) other crates than docs/architecture.md says (right)");
    }
}

#[test]
fn crates_use_only_crates_above_them_in_the_table() {
    let mut below = BTreeSet::new();
    for (package, uses) in documented() {
        let upwards: Vec<_> = uses.difference(&below).collect();
        assert!(upwards.is_empty(), "{package} uses {upwards:?}, which the table does not list above it");
        below.insert(package);
    }
}

#[test]
fn top_level_shows_the_product() {
    let entries =
        std::fs::read_dir(tree::root()).expect("the root can be read").map(|entry| entry.expect("an entry"));
    let folders = entries
        .filter(|entry| entry.path().is_dir())
        .map(|entry| entry.file_name().to_string_lossy().into_owned());
    let folders: BTreeSet<String> =
        folders.filter(|name| !name.starts_with('.') && name != "target").collect();
    let others = ["completions", "docs", "man", "packaging"];
    assert_eq!(folders, PARTS.into_iter().chain(others).map(str::to_owned).collect());
}

#[test]
fn parts_of_the_product_do_not_use_each_other_in_a_cycle() {
    let manifests = manifests();
    let level = |manifest: &Manifest| {
        PARTS.iter().position(|part| manifest.directory.split('/').next() == Some(part))
    };
    for manifest in &manifests {
        for used in manifests.iter().filter(|other| manifest.dependencies.contains(&other.package)) {
            assert!(level(used) <= level(manifest), "{} uses {}", manifest.directory, used.directory);
        }
    }
}

#[test]
fn picture_shows_all_crates() {
    let page = tree::read("docs/architecture.md");
    let picture = page.split("```").nth(1).expect("the page has a picture");
    let shown: BTreeSet<String> = picture.split_whitespace().map(package).collect();
    for (name, _) in documented() {
        assert!(name == "kr" || shown.contains(&name), "the picture lacks {name}");
    }
}

#[test]
fn pure_crates_ban_clock_files_sockets_threads_and_random_order() {
    for directory in PURE {
        let lints = tree::read(&format!("{directory}/clippy.toml"));
        for path in BANNED {
            assert!(lints.contains(&format!("\"{path}\"")), "{directory}/clippy.toml does not ban {path}");
        }
    }
    for manifest in manifests().iter().filter(|manifest| PURE.contains(&manifest.directory.as_str())) {
        let impure: Vec<_> = IMPURE.iter().filter(|name| manifest.dependencies.contains(**name)).collect();
        assert!(impure.is_empty(), "{} depends on {impure:?}", manifest.package);
    }
}

#[test]
fn every_crate_uses_the_lints_and_versions_of_the_workspace() {
    for manifest in manifests() {
        let path = format!("{}/Cargo.toml", manifest.directory);
        let text = tree::read(&path);
        assert!(text.contains("[lints]\nworkspace = true"), "{path} has lints of its own");
        let own = text.lines().find(|line| line.contains("version = \""));
        assert_eq!(own, None, "{path} has a version of its own");
    }
}

/// Returns the rows of the table in order: each package with the packages that it uses.
fn documented() -> Vec<(String, BTreeSet<String>)> {
    let page = tree::read("docs/architecture.md");
    let table: Vec<Vec<String>> = page
        .lines()
        .skip_while(|line| !line.starts_with("| crate | uses |"))
        .skip(2)
        .take_while(|line| line.starts_with('|'))
        .map(|line| line.split('|').map(|cell| cell.replace('`', "").trim().to_owned()).collect())
        .collect();
    assert!(!table.is_empty(), "docs/architecture.md has no table of crates");
    let uses = |cell: &str| cell.split(", ").filter(|name| *name != "nothing").map(package).collect();
    table.iter().map(|cells| (package(&cells[1]), uses(&cells[2]))).collect()
}

/// Returns the package for a short name in the table.
fn package(name: &str) -> String {
    match name {
        "kr (cli)" => "kr".to_owned(),
        "cluster" => "kr-devcluster".to_owned(),
        other => format!("kr-{other}"),
    }
}

/// Returns the manifests of all crates. Development dependencies are ignored, because they are not part of the product.
fn manifests() -> Vec<Manifest> {
    let files = tree::files("", &["Cargo.toml"]);
    files
        .iter()
        .filter(|file| file.path != "Cargo.toml")
        .map(|file| manifest(&file.path, &file.text))
        .collect()
}

fn manifest(path: &str, text: &str) -> Manifest {
    let directory = path.trim_end_matches("/Cargo.toml").to_owned();
    let mut manifest = Manifest { directory, ..Manifest::default() };
    let mut section = "";
    for line in text.lines() {
        if let Some(name) = line.strip_prefix('[') {
            // Dependencies of one platform count like the others.
            let name = name.trim_end_matches(']');
            section = name.rsplit_once("'.").map_or(name, |(_, table)| table);
            continue;
        }
        let Some((key, value)) = line.split_once('=') else { continue };
        let key = key.trim().split('.').next().unwrap_or_default();
        match section {
            "package" if key == "name" => manifest.package = value.trim().trim_matches('"').to_owned(),
            "dependencies" | "build-dependencies" => {
                manifest.dependencies.insert(key.to_owned());
            }
            other => assert!(
                !other.starts_with("target.") && !other.starts_with("dependencies."),
                "{path}: this test does not read [{other}]"
            ),
        }
    }
    manifest
}
