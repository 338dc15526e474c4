//! Tests of `kr undo` with and without an id.

use kr_test_support::fake::batch;
use kr_wire::compression::Codec;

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

#[test]
fn released_verb_and_empty_word_need_an_id() {
    let fixture = after_deletion();
    for args in [&["undo", "apply", "--yes"][..], &["undo", "apply"], &["undo", "", "--yes"]] {
        assert_eq!(fixture.kr(args).code, 2, "{args:?}");
    }
    assert!(!fixture.has("orders"));
}

#[test]
fn undo_that_deletes_records_needs_an_id_if_nobody_is_asked() {
    for change in ["topic create new -p 1", "topic config set orders retention.ms=-1"] {
        let fixture = Fixture::with("");
        fixture.cluster.state().config_defaults.insert("retention.ms".to_owned(), "1000".to_owned());
        assert_eq!(fixture.line(change).code, 0);
        for topic in fixture.cluster.state().topics.values_mut() {
            topic.partitions[0].append(&batch(&["a"], Codec::None)).unwrap();
        }
        let id = fixture.line("journal -o name").stdout.trim().to_owned();
        let writes = fixture.writes();

        let refused = fixture.line("undo --yes --unsafe");
        assert!(refused.code == 6 && refused.stderr.contains(&id), "{change}\n{}", refused.page());
        assert_eq!(fixture.writes(), writes);

        assert_eq!(fixture.line("undo --yes --unsafe --dry-run").code, 0);
        assert_eq!(fixture.line(&format!("undo {id} --yes --unsafe")).code, 0);
    }
}

#[test]
fn undo_that_finds_no_record_to_delete_needs_no_id() {
    let fixture = Fixture::with("");
    fixture.cluster.state().config_defaults.insert("retention.ms".to_owned(), "1000".to_owned());
    assert_eq!(fixture.line("topic config set orders retention.ms=-1").code, 0);
    assert_eq!(fixture.line("undo --yes").code, 0);

    assert_eq!(fixture.line("topic create new -p 1").code, 0);

    assert_eq!(fixture.line("undo --yes").code, 0);
    assert!(!fixture.has("new"));
}

#[test]
fn undo_after_a_command_without_effect_needs_an_id_if_nobody_is_asked() {
    for (line, reason) in
        [("topic delete orders --if-exists --yes", "had no effect"), ("topic delete missing --yes", "failed")]
    {
        let fixture = after_deletion();
        fixture.line(line);

        let refused = fixture.line("undo --yes");
        assert!(refused.code == 6 && refused.stderr.contains(reason), "{line}\n{}", refused.page());
        assert!(!fixture.has("orders"));
        let warned = fixture.line("undo last");
        assert!(warned.code == 0 && warned.stderr.contains(reason), "{line}\n{}", warned.page());
    }
}

#[test]
fn undo_walks_back_past_reads_dry_runs_and_repeated_attempts() {
    let fixture = after_deletion();
    assert_ne!(fixture.line("topic delete missing --yes").code, 0);
    for line in
        ["topic create new -p 1", "topic list", "topic delete new --dry-run", "undo --yes", "undo --yes"]
    {
        let ran = fixture.line(line);
        assert!(ran.code == 0 && !ran.stderr.contains("earlier change"), "{line}\n{}", ran.page());
    }
    assert!(fixture.has("orders"));
}

#[test]
fn undo_stops_only_once_at_a_command_without_effect() {
    let fixture = after_deletion();
    for line in ["topic create a -p 1", "topic create a --if-not-exists", "topic create b -p 1", "undo --yes"]
    {
        assert_eq!(fixture.line(line).code, 0, "{line}");
    }
    assert_eq!(fixture.line("undo --yes").code, 6);
    assert_eq!(fixture.line("undo last --yes").code, 0);
    assert_eq!(fixture.line("undo --yes").code, 0);
    assert!(fixture.has("orders"));
}

#[test]
fn undo_stops_after_another_change_that_ended_early() {
    for line in [
        "topic create new -p many",
        "topic create new --partitons 1",
        "topic create new -c missing",
        "topic craete new",
        "topik create new",
        "topic create new --config=laundry",
        "kafka-topics --delete --topic missing --if-exists",
        "kafka-topics --create --nonsense",
    ] {
        let fixture = after_deletion();
        fixture.line(line);
        for undo in ["undo --yes", "undo last --yes", "undo last"] {
            assert_eq!(fixture.line(undo).code, 6, "{line}; {undo}");
        }
        assert_eq!(fixture.at_terminal("yes\n", &["undo", "last"]).code, 0, "{line}");
    }
}

#[test]
fn undo_ignores_mistyped_reads_help_and_dry_runs() {
    let fixture = after_deletion();
    for line in [
        "topic list --nonsense",
        "topic lsit",
        "topic craete --help",
        "topic",
        "topic create --help",
        "topic create new -p many --dry-run",
        "topic create new --dryrun",
        "kafka-topics --list",
        "kafka-topics --delete --topic missing --dry-run",
    ] {
        fixture.line(line);
    }
    assert_eq!(fixture.line("undo --yes").code, 0);
}

#[test]
fn last_passes_a_repeat_of_the_same_command() {
    for line in ["topic create new -p 1 --if-not-exists", "kafka-topics --create --topic new --if-not-exists"]
    {
        let fixture = Fixture::with("");
        for line in [line, line, "undo last --yes"] {
            assert_eq!(fixture.line(line).code, 0, "{line}");
        }
        assert!(!fixture.has("new"));
    }
}
