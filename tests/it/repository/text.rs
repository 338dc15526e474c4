//! Checks that files written by users are read with the crate `text`, which supports the encodings and line breaks of
//! their editors.
//!
//! Exceptions are files that only this program or the operating system writes. They are listed with the reason.

use crate::tree;

/// Functions that read text only as UTF-8.
const DIRECT: [&str; 2] = ["read_to_string(", "read_line("];

/// Files that may use these functions, with the reason.
const ALLOWED: [(&str, &str); 9] = [
    ("cli/src/commands/dev/detach.rs", "messages from a supervisor"),
    ("cli/src/commands/migrate/evidence.rs", "/proc/mounts"),
    ("cli/src/complete/cache.rs", "a cache"),
    ("cli/src/config/project.rs", "the register of trusted files"),
    ("devcluster/cluster/src/cluster/control.rs", "messages from a supervisor"),
    ("lib/os/src/", "/proc, and the terminal"),
    ("tests/", "tests"),
    ("lib/text/src/", "the reader itself"),
    ("tui/benches/", "/proc, and output of a server"),
];

#[test]
fn files_of_users_are_read_with_the_text_crate() {
    let is_allowed = |path: &str| ALLOWED.iter().any(|(allowed, _)| path.starts_with(allowed));
    let files = tree::files("", &[".rs"]);
    let held = files.iter().filter(|file| !is_allowed(&file.path) && !file.path.contains("/tests"));
    let mut found = Vec::new();
    for file in held {
        // Unit tests are at the end of a file.
        let code = file.text.lines().take_while(|line| *line != "#[cfg(test)]").enumerate();
        let direct = code.filter(|(_, line)| DIRECT.iter().any(|call| line.contains(call)));
        found.extend(direct.map(|(at, line)| format!("{}:{}: {}", file.path, at + 1, line.trim())));
    }
    assert!(found.is_empty(), "use kr_text::file:\n{}", found.join("\n"));
}
