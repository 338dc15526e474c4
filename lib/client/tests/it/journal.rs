//! Tests of reading only the end of a long journal.

use std::fmt::Write as _;

use kr_client::journal::Journal;
use serde_json::json;

#[test]
fn recent_entries_are_the_last_ones_of_all() {
    let mut text = String::new();
    for number in 0..6_000 {
        let (id, at) = (format!("c{number}"), "2026-01-01T00:00:00Z");
        let targets = ["t".repeat(number % 300)];
        let begun = json!({
            "event": "begun", "id": id, "at": at, "bootstrap": [], "action": "a", "operations": [], "targets": targets
        });
        // Changes overlap, so a part of the file has ends without their beginnings.
        let earlier = format!("c{}", number.saturating_sub(3));
        let ended = json!({"event": "ended", "id": earlier, "at": at, "outcome": "done", "failures": []});
        writeln!(text, "{begun}\n{ended}\n{}", json!({"event": "undone", "id": earlier, "by": id})).unwrap();
    }
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, text).unwrap();
    let journal = Journal::at(file.path());
    let all = journal.entries().unwrap();
    assert_eq!(all.len(), 6_000);

    for wanted in [1, 500] {
        let recent = journal.recent_entries(&|entries| entries.len() >= wanted).unwrap();
        assert!((wanted..all.len() / 2).contains(&recent.len()), "{} for {wanted}", recent.len());
        assert!(all.ends_with(&recent));
    }
    assert_eq!(journal.recent_entries(&|_| false).unwrap(), all);
}
