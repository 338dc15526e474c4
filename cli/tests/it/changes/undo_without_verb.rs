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
        declined.stderr.contains("about to undo") && declined.stderr.contains("orders"),
        "{}",
        declined.page()
    );
    assert!(!fixture.has("orders"));

    assert_eq!(fixture.at_terminal("yes\n", &["undo"]).code, 0);
    assert!(fixture.has("orders"));
}

#[test]
fn routine_undo_does_not_ask_with_an_id_or_yes() {
    for line in ["undo last", "undo --yes", "undo apply last", "undo -c prod apply last"] {
        let fixture = after_deletion();
        assert_eq!(fixture.line(line).code, 0, "{line}");
        assert!(fixture.has("orders"), "{line}");
    }
}

#[test]
fn unknown_verb_and_dry_run_before_a_released_verb_are_refused() {
    let fixture = after_deletion();
    assert_eq!(fixture.line("undo delete last").code, 2);
    assert_eq!(fixture.line("undo --dry-run apply last").code, 2);
    assert!(!fixture.has("orders"));
}

#[test]
fn undo_and_its_list_keep_their_own_schemas() {
    for (line, kind) in [("undo", "kr.undo.apply/v1"), ("undo list", "kr.journal.list/v1")] {
        let ran = Fixture::with("").line(&format!("{line} --output-schema"));
        assert_eq!(serde_json::from_str::<serde_json::Value>(&ran.stdout).unwrap()["title"], kind);
    }
}
