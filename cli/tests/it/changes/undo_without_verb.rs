//! Tests of `kr undo` with and without an id.

use super::Fixture;

/// Returns a cluster whose last change has a routine undo, which normally needs no confirmation.
fn after_deletion() -> Fixture {
    let fixture = Fixture::with("");
    assert_eq!(fixture.line("topic delete orders --yes").code, 0);
    fixture
}

#[test]
fn undo_without_an_id_shows_the_change_and_asks() {
    let fixture = after_deletion();

    assert_eq!(fixture.line("undo").code, 6);
    assert_eq!(fixture.line("undo --dry-run").code, 0);
    let declined = fixture.at_terminal("no\n", &["undo"]);
    assert!(
        declined.stderr.contains("About to undo") && declined.stderr.contains("orders"),
        "{}",
        declined.page()
    );
    assert!(!fixture.has("orders"));

    assert_eq!(fixture.at_terminal("yes\n", &["undo"]).code, 0);
    assert!(fixture.has("orders"));
}

#[test]
fn script_must_name_the_change_that_it_undoes() {
    let fixture = Fixture::with("");
    let deletion: serde_json::Value =
        serde_json::from_str(&fixture.line("topic delete orders --yes -o json").stdout).unwrap();
    let id = deletion["journal_id"].as_str().unwrap();

    for line in ["undo", "undo --yes", "undo last", "undo last --yes", "undo last --yes --unsafe"] {
        let refused = fixture.line(line);
        assert!(
            refused.code == 6 && refused.stderr.contains(&format!("kr undo {id}")),
            "{line}\n{}",
            refused.page()
        );
    }
    assert_eq!(fixture.at_terminal("yes\n", &["undo", "--yes"]).code, 6);
    assert!(!fixture.has("orders"));

    assert_eq!(fixture.line(&format!("undo {id}")).code, 0);
    assert!(fixture.has("orders"));
}

#[test]
fn verb_before_the_id_is_refused() {
    let fixture = after_deletion();
    assert_eq!(fixture.line("undo delete last").code, 2);
    assert_eq!(fixture.line("undo --dry-run apply last").code, 2);
    assert!(!fixture.has("orders"));
}

#[test]
fn undo_and_the_journal_keep_their_own_schemas() {
    for (line, kind) in [("undo", "kr.undo.apply/v1"), ("journal", "kr.journal.list/v1")] {
        let ran = Fixture::with("").line(&format!("{line} --output-schema"));
        assert_eq!(serde_json::from_str::<serde_json::Value>(&ran.stdout).unwrap()["title"], kind);
    }
}

#[test]
fn empty_word_is_no_id() {
    let fixture = after_deletion();
    assert_eq!(fixture.kr(&["undo", "", "--yes"]).code, 2);
    assert!(!fixture.has("orders"));
}

#[test]
fn repeated_undo_walks_back_past_commands_without_effect() {
    let fixture = after_deletion();
    for line in ["topic create new -p 1", "topic create new --if-not-exists", "topic delete missing --yes"] {
        fixture.line(line);
    }

    assert_eq!(fixture.at_terminal("yes\n", &["undo"]).code, 0);
    assert!(!fixture.has("new") && !fixture.has("orders"));
    assert_eq!(fixture.at_terminal("yes\n", &["undo", "last"]).code, 0);
    assert!(fixture.has("orders"));
}
