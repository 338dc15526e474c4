//! `kr undo` of the creation and deletion of topics.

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
    assert!(user.done(&words("topic config get keep")).contains("172800000"));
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
