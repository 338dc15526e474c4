//! Checks the style rules that rustfmt and clippy do not cover.
//!
//! Exceptions are listed with the reason.

use std::collections::BTreeSet;

use crate::tree::{self, File};

/// Maximum number of lines of code in a file.
const FILE_MAX_LINES: usize = 800;
/// Maximum number of lines of code in a function.
const FUNCTION_MAX_LINES: usize = 70;

/// Macros that mark unfinished code. Their names are split so that this file passes the check.
const UNFINISHED: [&str; 3] = [concat!("todo", "!("), concat!("unimplemented", "!("), concat!("dbg", "!(")];
/// Home directories on Linux and macOS, split for the same reason.
const HOME_PATHS: [&str; 3] = [concat!("/ho", "me/"), concat!("/ro", "ot/"), concat!("/Us", "ers/")];

/// Endings of hand-written files.
const WRITTEN: [&str; 6] = [".rs", ".md", ".toml", ".py", ".go", ".ci/run"];

#[test]
fn every_source_file_starts_with_a_header() {
    report(
        "does not open with `//!`",
        sources().iter().filter(|file| !file.text.starts_with("//! ")).map(name),
    );
}

#[test]
fn files_are_not_too_long() {
    let long = sources().into_iter().map(|file| (code_lines(file.text.lines()), file.path));
    let long = long.filter(|(lines, _)| *lines > FILE_MAX_LINES);
    report("is too long", long.map(|(lines, path)| format!("{path} ({lines} lines)")));
}

#[test]
fn functions_are_not_too_long() {
    // Tests may be longer.
    let is_held = |file: &File| !file.path.contains("tests/");
    let long = sources().into_iter().filter(is_held).flat_map(|file| {
        let functions = functions(&file.text);
        let long = functions.into_iter().filter(|(_, length)| *length > FUNCTION_MAX_LINES);
        long.map(|(line, length)| format!("{}:{line} ({length} lines)", file.path)).collect::<Vec<_>>()
    });
    report("has a function that is too long", long);
}

#[test]
fn blank_lines_and_comments_do_not_count() {
    let text = "/// Adds.\nfn add() {\n    // The reason.\n    one();\n\n    two(); // Another.\n}\n";
    assert_eq!(functions(text), [(2, 4)]);
}

#[test]
fn there_are_no_tabs_and_no_trailing_whitespace() {
    report("has a tab", lines(&tree::files("", &[".rs", ".toml"]), |line| line.contains('\t')));
    // Go code is indented with tabs, even in the examples of the documentation.
    let written = tree::files("", &[".rs", ".md", ".toml"]);
    report("has trailing whitespace", lines(&written, |line| line.ends_with([' ', '\t', '\r'])));
}

#[test]
fn there_is_no_unfinished_code() {
    let lines = lines(&sources(), |line| UNFINISHED.iter().any(|word| line.contains(word)));
    report("is unfinished", lines);
}

#[test]
fn there_are_no_paths_of_a_single_machine() {
    let lines = lines(&tree::files("", &WRITTEN), |line| HOME_PATHS.iter().any(|word| line.contains(word)));
    report("names a path of one machine", lines);
}

#[test]
fn every_test_file_is_in_a_target() {
    let manifest = tree::read("tests/Cargo.toml");
    let targets: BTreeSet<String> = manifest
        .lines()
        .filter_map(|line| line.strip_prefix("path = \"it/"))
        .map(|rest| format!("tests/it/{}", rest.trim_end_matches('"')))
        .collect();
    let files = tree::files("tests/it", &[".rs"]);
    let modules: BTreeSet<String> = files.iter().flat_map(declared).collect();
    let paths = files.iter().map(|file| &file.path);
    report("is in no target", paths.filter(|path| !targets.contains(*path) && !modules.contains(*path)));
}

fn sources() -> Vec<File> {
    tree::files("", &[".rs"])
}

fn name(file: &File) -> &String {
    &file.path
}

/// Returns the lines for which `is_bad` returns true, as `path:line: text`.
fn lines(files: &[File], is_bad: impl Fn(&str) -> bool) -> Vec<String> {
    let all = files.iter().flat_map(|file| file.text.split('\n').enumerate().map(move |at| (file, at)));
    let bad = all.filter(|(_, (_, line))| is_bad(line));
    bad.map(|(file, (at, line))| format!("{}:{}: {}", file.path, at + 1, line.trim())).collect()
}

fn report<T: ToString>(what: &str, found: impl IntoIterator<Item = T>) {
    let found: Vec<String> = found.into_iter().map(|item| item.to_string()).collect();
    assert!(found.is_empty(), "{what}:\n{}", found.join("\n"));
}

/// Counts the lines that are neither blank nor a comment.
fn code_lines<'a>(lines: impl Iterator<Item = &'a str>) -> usize {
    lines.map(str::trim).filter(|line| !line.is_empty() && !line.starts_with("//")).count()
}

/// Returns start line and lines of code of every function with a body. Relies on the layout of rustfmt: the body ends at the
/// first closing brace with the indentation of the `fn`.
fn functions(text: &str) -> Vec<(usize, usize)> {
    let lines: Vec<&str> = text.lines().collect();
    let mut found = Vec::new();
    for (at, line) in lines.iter().enumerate() {
        let code = line.trim_start();
        let begins = code.starts_with("fn ")
            || (code.starts_with("pub") || code.starts_with("async ") || code.starts_with("const "))
                && code.contains(" fn ");
        if !begins || line.ends_with(';') || line.ends_with('}') {
            continue;
        }
        let end = format!("{}}}", &line[..line.len() - code.len()]);
        if let Some(length) = lines[at..].iter().position(|line| *line == end) {
            found.push((at + 1, code_lines(lines[at..=at + length].iter().copied())));
        }
    }
    found
}

/// Returns the possible paths of the modules that a file declares with `mod name;`.
fn declared(file: &File) -> Vec<String> {
    let (directory, own) = file.path.rsplit_once('/').expect("test files are in a directory");
    let own = own.trim_end_matches(".rs");
    let names = file.text.lines().filter_map(|line| {
        let line = line.trim_start_matches("pub(crate) ").trim_start_matches("pub ");
        line.strip_prefix("mod ")?.strip_suffix(';')
    });
    let uses = |name: &str| {
        [directory.to_owned(), format!("{directory}/{own}")]
            .map(|parent| [format!("{parent}/{name}.rs"), format!("{parent}/{name}/mod.rs")])
            .concat()
    };
    names.flat_map(uses).collect()
}
