//! `kr undo` around the creation, deletion and trimming of topics.

use super::{User, text, words};

fn cluster() -> User {
    let user = User::new();
    user.done(&words("dev up -d --port 0 -n 2"));
    user
}

/// Makes a change, and returns the line that undoes it.
fn undo_of(user: &User, args: &[&str]) -> String {
    user.done(args);
    format!("undo {} --yes", user.item(&words("journal -n 1"))["id"].as_str().unwrap())
}

#[test]
fn topic_with_a_mixed_factor_comes_back_with_the_highest() {
    let user = cluster();
    user.done(&words("topic create t --assign 1,2"));
    user.done(&words("reassign run t-0=1,2 --yes"));
    let undo = undo_of(&user, &words("topic delete t --yes"));
    let said = text(&user.kr(&words(&undo)).stderr);
    assert!(said.contains("had 1-2 replicas"), "{said}");
    assert_eq!(user.item(&words("topic list t"))["replication_factor"], 2);
}

#[test]
fn undo_names_the_steps_after_a_failure_and_can_be_repeated() {
    let user = cluster();
    user.done(&words("topic create a.b"));
    user.done(&words("topic create keep -C segment.ms=2d"));
    let file = user.file("a.yaml", "scope: {topics: '*'}\ntopics: [{name: keep, configs: {segment.ms: 1d}}]");
    let undo = undo_of(&user, &["apply", &file, "--prune", "--yes"]);
    // Kafka rejects a name that collides with this one.
    user.done(&words("topic create a_b"));
    let (_, said) = user.fails(&words(&undo));
    assert!(said.contains("did not restore segment.ms of topic \"keep\""), "{said}");

    user.done(&words("topic delete a_b --yes"));
    user.done(&words(&undo));
    assert!(user.done(&words("topic config get keep")).contains("2d"));
}

#[test]
fn undo_of_a_creation_stops_at_later_edits_but_not_at_a_deletion() {
    let user = cluster();
    let creation = undo_of(&user, &words("topic create a b"));
    let edit = undo_of(&user, &words("topic config set a segment.ms=2d"));
    assert_eq!(user.fails(&words(&creation)).0, 6);
    user.done(&words(&edit));
    user.done(&words("topic add-partitions b 12"));
    assert_eq!(user.fails(&words(&creation)).0, 6);

    user.done(&words("topic delete b --yes"));
    user.done(&words(&creation));
    assert_eq!(user.done(&words("topic list -o name")), "");
}

#[test]
fn undo_of_a_creation_stops_at_an_edit_that_was_redone() {
    let user = cluster();
    let creation = undo_of(&user, &words("topic create t"));
    let undo = undo_of(&user, &words("topic config set t segment.ms=2d"));
    let redo = undo_of(&user, &words(&undo));
    let undo_again = undo_of(&user, &words(&redo));
    assert_eq!(user.fails(&words(&creation)).0, 6);
    user.done(&words(&undo_again));
    user.done(&words(&creation));
}

#[test]
fn deleted_topic_does_not_keep_the_configs_and_replicas_of_others() {
    let user = cluster();
    user.done(&words("topic create gone keep --assign 1 -C segment.ms=2d"));
    let of_both = undo_of(&user, &words("topic config set gone keep segment.ms=1d --yes"));
    let of_one = undo_of(&user, &words("topic config set gone segment.ms=3d --yes"));
    let moves = undo_of(&user, &words("reassign run gone-0=1,2 keep-0=1,2 --yes"));
    let move_of_one = undo_of(&user, &words("reassign run gone-0=2,1 --yes"));
    user.done(&words("topic delete gone --yes"));
    for undo in [move_of_one, moves, of_one, of_both] {
        let (code, said) = user.fails(&words(&undo));
        assert!(code == 1 && said.contains("cannot restore topic \"gone\""), "{said}");
    }
    assert!(user.done(&words("topic config get keep")).contains("2d"));
    assert_eq!(user.item(&words("topic list keep"))["replication_factor"], 1);
}

#[test]
fn undo_commits_the_log_start_if_the_old_offset_has_left_the_log() {
    let user = cluster();
    user.done(&words("topic create t --assign 1"));
    user.produce("t", 0..9);
    user.done(&words("group create g -t t --to 2"));
    let undo = undo_of(&user, &words("group reset g -t t --to 7 --yes"));
    user.done(&words("topic trim t --to 2 --yes"));
    let said = crate::page(&user.kr(&words(&format!("{undo} --dry-run"))));
    assert!(said.contains("reads 5 records again") && !said.contains("warning"), "{said}");

    user.done(&words("topic trim t --to 4 --yes"));
    let said = text(&user.kr(&words(&undo)).stderr);
    assert!(said.contains("warning: offset 2 is no longer in t-0"), "{said}");
    assert!(user.done(&words("offset export g")).contains("t,0,4"));
}

#[test]
fn undo_of_offsets_warns_of_a_missing_log_and_can_be_repeated() {
    let user = cluster();
    user.done(&words("topic create gone keep --assign 1"));
    user.done(&words("group create g -t gone -t keep --to 0"));
    let undo = undo_of(&user, &words("group delete g --yes"));
    // The journal must not know of the deletion.
    let mut deletion = user.command(&words("topic delete gone --yes"));
    let other_journal = tempfile::tempdir().unwrap();
    assert!(deletion.env("XDG_STATE_HOME", other_journal.path()).output().unwrap().status.success());

    for _ in 0..2 {
        let (code, said) = user.fails(&words(&undo));
        assert!(
            code == 1 && said.contains("cannot check that offset 0 of group \"g\" is still in gone-0"),
            "{said}"
        );
    }
}

#[test]
fn undo_keeps_the_metadata_of_a_later_commit_at_the_old_offset() {
    let user = cluster();
    user.done(&words("topic create t --assign 1"));
    user.produce("t", 0..3);
    let commit = |metadata: &str| {
        let file = user.file("offsets.csv", &format!("topic,partition,offset,metadata\nt,0,2,{metadata}\n"));
        user.done(&["offset", "import", &file, "g", "--yes"]);
    };
    commit("old");
    let undo = undo_of(&user, &words("group reset g -t t --to 0 --yes"));
    commit("new");
    assert_eq!(user.fails(&words(&undo)).0, 6);
}
