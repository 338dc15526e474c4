//! Checks that relative links in Markdown files, and paths of pages in other files, lead somewhere.
//!
//! Anchors follow GitHub's rules for headings. Links to other sites are not checked.

use std::collections::BTreeSet;
use std::fs;

use crate::tree::{self, File};

/// Endings of the files that may name a page, including the scripts without a suffix.
const SOURCES: [&str; 13] =
    [".rs", ".md", ".toml", ".py", ".go", ".java", ".sh", ".yml", "run", "lint", "macos", "refresh", "build"];

#[test]
fn relative_links_lead_to_a_file_and_a_heading() {
    let mut checked = 0;
    let mut broken = Vec::new();
    for page in tree::files("", &[".md"]) {
        for link in links(&page.text).into_iter().filter(|link| !link.contains(':')) {
            checked += 1;
            if !exists(&resolve(&page, &link)) {
                broken.push(format!("{}: {link}", page.path));
            }
        }
    }
    assert!(checked > 0, "no links were found");
    assert!(broken.is_empty(), "broken links:\n{}", broken.join("\n"));
}

#[test]
fn pages_that_the_sources_name_exist() {
    let mut checked = 0;
    let mut missing = Vec::new();
    for file in tree::files("", &SOURCES) {
        for path in page_paths(&file.text) {
            checked += 1;
            if !exists(path) {
                missing.push(format!("{}: {path}", file.path));
            }
        }
    }
    assert!(checked > 0, "no paths were found");
    assert!(missing.is_empty(), "missing pages:\n{}", missing.join("\n"));
}

#[test]
fn anchors_come_from_headings_outside_code_blocks() {
    let page = "# Filters: `--where`\n```sh\n# comment\n```\n## 1. Kafka's TLS\n### TLS\n### TLS\n";
    assert_eq!(Vec::from_iter(anchors(page)), ["1-kafkas-tls", "filters---where", "tls", "tls-1"]);
}

#[test]
fn links_in_code_are_ignored() {
    let page = "[`a`](a.md#b), `x[0](y)` and ![c](c.svg)\n```\n[d](d.md)\n```\n";
    assert_eq!(links(page), ["a.md#b", "c.svg"]);
}

/// Returns true if a path from the root exists, and has the heading that follows its `#`.
fn exists(target: &str) -> bool {
    match target.split_once('#') {
        None => tree::root().join(target).exists(),
        Some((path, anchor)) => {
            fs::read_to_string(tree::root().join(path)).is_ok_and(|text| anchors(&text).contains(anchor))
        }
    }
}

/// Returns the target of a link as a path from the root.
fn resolve(page: &File, link: &str) -> String {
    if link.starts_with('#') {
        return format!("{}{link}", page.path);
    }
    match page.path.rsplit_once('/') {
        Some((directory, _)) => format!("{directory}/{link}"),
        None => link.to_owned(),
    }
}

/// Returns the lines of a page that are outside code blocks.
fn prose(text: &str) -> Vec<&str> {
    let mut is_code = false;
    let is_prose = |line: &&str| {
        let is_fence = line.trim_start().starts_with("```");
        is_code ^= is_fence;
        !is_code && !is_fence
    };
    text.lines().filter(is_prose).collect()
}

/// Returns the targets of the links and images of a page.
fn links(text: &str) -> Vec<String> {
    let mut found = Vec::new();
    for line in prose(text) {
        let without_code: String = line.split('`').step_by(2).collect();
        let targets = without_code.split("](").skip(1).filter_map(|rest| rest.split_once(')'));
        found.extend(targets.map(|(target, _)| target.to_owned()));
    }
    found
}

/// Returns the anchors of the headings of a page. A repeated heading gets a number.
fn anchors(text: &str) -> BTreeSet<String> {
    let mut found = BTreeSet::new();
    for line in prose(text).into_iter().filter(|line| line.starts_with('#')) {
        let mut name = line.trim_start_matches('#').trim().to_lowercase().replace(' ', "-");
        name.retain(|c| c.is_alphanumeric() || "-_".contains(c));
        let (mut anchor, mut repeats) = (name.clone(), 0);
        while !found.insert(anchor) {
            repeats += 1;
            anchor = format!("{name}-{repeats}");
        }
    }
    found
}

/// Returns the paths of Markdown files below the folder `docs` that a text contains, with their anchors.
fn page_paths(text: &str) -> Vec<&str> {
    let words = text.split(|c: char| !c.is_ascii_alphanumeric() && !"/.-_#".contains(c));
    let paths = words.map(|word| word.trim_start_matches(['.', '/']).trim_end_matches('.'));
    paths
        .filter(|path| path.starts_with("docs/") && (path.ends_with(".md") || path.contains(".md#")))
        .collect()
}
