//! Checks that product code takes the end of a shortened list, such as "and 3 more", from `kr_text::list`.

use crate::tree;

/// Files that may format this text themselves, with the reason.
const ALLOWED: [(&str, &str); 3] = [
    ("devcluster/coordinator/src/group/streams/configured_topology.rs", "may not depend on `text`"),
    ("lib/text/src/list.rs", "the implementation itself"),
    ("tests/", "tests"),
];

/// Start of the unit tests, which are at the end of a file.
const UNIT_TESTS: &str = "#[cfg(test)]\nmod tests {";

#[test]
fn lists_are_shortened_with_the_text_crate() {
    let is_allowed = |path: &str| ALLOWED.iter().any(|(allowed, _)| path.starts_with(allowed));
    let files = tree::files("", &[".rs"]);

    let mut found = Vec::new();
    for file in files.iter().filter(|file| !is_allowed(&file.path) && !file.path.contains("/tests")) {
        let code = file.text.split_once(UNIT_TESTS).map_or(file.text.as_str(), |(code, _)| code);
        for (index, line) in code.lines().enumerate() {
            if formats_remainder(line) {
                found.push(format!("{}:{}: {}", file.path, index + 1, line.trim()));
            }
        }
    }

    assert!(found.is_empty(), "use kr_text::list:\n{}", found.join("\n"));
}

#[test]
fn only_a_placeholder_between_and_and_more_is_reported() {
    assert!(formats_remainder("and {} more"));
    assert!(formats_remainder("{first} and {second} (and {count} more like this)"));

    assert!(!formats_remainder("tolerates {count} more failures"));
    assert!(!formats_remainder("{first} and {second} need {count} more"));
    assert!(!formats_remainder("    // Ends with `and {count} more`."));
}

/// Returns true if a line of code has a placeholder between "and" and "more".
fn formats_remainder(line: &str) -> bool {
    if line.trim_start().starts_with("//") {
        return false;
    }
    let mut placeholders = line.split("and {").skip(1).filter_map(|rest| rest.split_once('}'));
    placeholders.any(|(_, after)| after.starts_with(" more"))
}
