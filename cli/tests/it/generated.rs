//! Checks the files that are generated from the commands: schemas, completion scripts and manual pages.
//!
//! `.ci/refresh` writes them again. Otherwise, an outdated file fails the test with
//! this command as a hint.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::{env, fs};

use clap::ValueEnum;
use kr::commands::man;
use kr::output::schemas;
use kr::syntax::completion_scripts::Shell;

use super::kr;

/// Command that refreshes generated files.
const REFRESH: &str = ".ci/refresh";

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR"))
        .parent()
        .expect("the package is in a subdirectory of the repository")
        .to_owned()
}

/// Checks that a directory contains exactly these files, or writes them.
fn check_or_update(directory: &str, wanted: &[(String, Vec<u8>)]) {
    let target = root().join(directory);
    let names: BTreeSet<&str> = wanted.iter().map(|(name, _)| name.as_str()).collect();
    assert_eq!(names.len(), wanted.len(), "two files of one name in {directory}");
    if env::var_os("UPDATE").is_some() {
        fs::create_dir_all(&target).expect("the directory can be made");
        for name in found(&target).iter().filter(|name| !names.contains(name.as_str())) {
            fs::remove_file(target.join(name)).expect("a generated file can be removed");
        }
        for (name, text) in wanted {
            fs::write(target.join(name), text).expect("the file can be written");
        }
    }
    let is_stale =
        |(name, text): &&(String, Vec<u8>)| fs::read(target.join(name)).ok().as_ref() != Some(text);
    let stale: Vec<&String> = wanted.iter().filter(is_stale).map(|(name, _)| name).collect();
    assert!(stale.is_empty(), "outdated in {directory}: {stale:?}\nrun: {REFRESH}");
    let left: Vec<String> =
        found(&target).into_iter().filter(|name| !names.contains(name.as_str())).collect();
    assert!(left.is_empty(), "these files in {directory} are no longer generated: {left:?}\nrun: {REFRESH}");
}

fn found(directory: &Path) -> Vec<String> {
    let entries = fs::read_dir(directory).into_iter().flatten();
    entries
        .map(|entry| entry.expect("the entry can be read").file_name().to_string_lossy().into_owned())
        .collect()
}

#[test]
fn schemas_are_up_to_date() {
    let files = schemas::all().into_iter().map(|published| {
        let mut text = serde_json::to_vec_pretty(&published.schema()).unwrap();
        text.push(b'\n');
        (published.file(), text)
    });
    let files = files.chain([("kr.cluster.v1.json".to_owned(), kr_ops::manifest::SCHEMA.into())]);
    check_or_update("docs/schemas", &files.collect::<Vec<_>>());
}

#[test]
fn completion_scripts_are_up_to_date() {
    let files = Shell::value_variants()
        .iter()
        .map(|shell| (shell.file().to_owned(), shell.script(kr::parse::tree::full)));
    check_or_update("completions", &files.collect::<Vec<_>>());
}

#[test]
fn manual_pages_are_up_to_date() {
    let files = man::pages(kr::parse::tree::full()).into_iter().map(|page| (page.file, page.text));
    check_or_update("man", &files.collect::<Vec<_>>());
}

#[test]
fn manual_pages_are_printed_and_installed() {
    assert!(kr(&["man"]).stdout.contains(".TH"));
    assert!(kr(&["man", "topics", "ls"]).stdout.contains("kr-topic-list"));
    let ran = kr(&["man", "nope"]);
    assert_eq!((ran.code, ran.stdout.as_str()), (2, ""));
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("man1").display().to_string();
    assert_eq!(kr(&["man", "--install", &path]).code, 0);
    assert_eq!(found(Path::new(&path)).len(), man::pages(kr::parse::tree::full()).len());
}

#[test]
fn manual_pages_have_a_description_a_synopsis_and_related_pages() {
    let pages = man::pages(kr::parse::tree::full());
    let read = |file: &str| {
        String::from_utf8_lossy(&pages.iter().find(|page| page.file == file).expect(file).text)
            .replace("\\-", "-")
    };
    let section = |page: &str, title: &str| {
        page.split("\n.SH ").find_map(|part| part.strip_prefix(title)).expect(title).trim().to_owned()
    };
    for file in pages.iter().map(|page| &page.file) {
        let page = read(file);
        assert!(section(&page, "DESCRIPTION").ends_with('.'), "{file} only repeats its title");
        for related in section(&page, "\"SEE ALSO\"").lines().next().unwrap().split(", ") {
            read(&related.replace("(1)", ".1"));
        }
    }
    assert!(section(&read("kr-group-reset.1"), "SYNOPSIS").contains("--to <POSITION>"));
    let manual = fs::read_to_string(root().join("docs/reference/command-line.md")).unwrap();
    let terms = regex::Regex::new(r"(?m)^\| `?(\d+|[A-Z_]{4,}|~[^`]+)").unwrap();
    let (page, terms) = (read("kr.1"), Vec::from_iter(terms.captures_iter(&manual)));
    assert!(terms.len() > 20);
    for term in terms {
        assert!(page.contains(&format!("\\fB{}", &term[1])), "kr(1) lacks {}", &term[1]);
    }
}
