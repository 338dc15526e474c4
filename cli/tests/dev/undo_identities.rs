//! `kr undo` after a topic or a user was replaced by another one with its name.

use serde_json::Value;

use super::way_back::elsewhere;
use super::{User, words};

/// Changes of the topic `t` that the new topic seems to have as well.
const CHANGES: [&str; 4] = [
    "group delete billing",
    "offset delete billing --topic t",
    "topic config unset t retention.ms",
    "topic set-rf t 1",
];

fn cluster() -> User {
    let user = User::new();
    user.done(&words("dev up -d --port 0 -n 2"));
    user
}

/// Makes a change and returns its id.
fn change(user: &User, line: &str) -> String {
    user.done(&words(&format!("{line} --yes")));
    journal(user).1.last().unwrap()["id"].as_str().unwrap().to_owned()
}

fn journal(user: &User) -> (std::path::PathBuf, Vec<Value>) {
    let command = user.command(&[]);
    let state = command.get_envs().find(|(name, _)| *name == "XDG_STATE_HOME").and_then(|(_, value)| value);
    let file =
        state.map_or_else(|| user.home.path().join(".local/state"), Into::into).join("kr/journal.jsonl");
    let text = std::fs::read_to_string(&file).unwrap();
    (file, text.lines().filter_map(|line| serde_json::from_str(line).ok()).collect())
}

/// Rewrites the journal as an earlier release has written it.
fn remove_topic_ids(user: &User) {
    let (file, lines) = journal(user);
    let mut text = String::new();
    for mut line in lines {
        line.as_object_mut().unwrap().remove("topic_ids");
        text += &format!("{line}\n");
    }
    std::fs::write(file, text).unwrap();
}

fn change_topic(user: &User) -> [String; 4] {
    user.done(&words("topic create t --assign 1:2 -C retention.ms=999999999999 -C min.insync.replicas=1"));
    CHANGES.map(|line| {
        if line.contains("billing") {
            user.done(&words("group create billing --topic t --to latest"));
        }
        change(user, line)
    })
}

#[track_caller]
fn assert_refused(user: &User, id: &str, warning: &str) {
    let (code, said) = user.fails(&["undo", id, "--yes"]);
    assert!(code == 6 && said.contains(warning), "{code}: {said}");
}

#[test]
fn topic_id_reveals_a_topic_that_someone_else_has_recreated() {
    let user = cluster();
    let ids = change_topic(&user);
    for id in &ids {
        user.done(&["undo", id, "--dry-run"]);
    }

    for line in ["topic delete t --yes", "topic create t --assign 1"] {
        assert!(elsewhere(&user, &words(line)).status.success());
    }

    for id in &ids {
        assert_refused(&user, id, "topic \"t\" was deleted after the change");
    }
    user.done(&["undo", &ids[0], "--unsafe", "--yes"]);
}

#[test]
fn later_entries_reveal_a_recreated_topic_without_ids() {
    let user = cluster();
    let ids = change_topic(&user);
    user.done(&words("topic create other --assign 1"));
    user.done(&words("topic delete other --yes"));
    remove_topic_ids(&user);
    for id in &ids {
        user.done(&["undo", id, "--dry-run"]);
    }

    user.done(&words("topic delete t --yes"));
    user.done(&words("undo LAST_ID --yes"));

    for id in &ids {
        assert_refused(&user, id, "topic \"t\" was deleted after the change");
    }
}

#[test]
fn undo_spares_a_recreated_user_but_ignores_another_mechanism() {
    let user = cluster();
    let set = "user set bob --generate";
    let first = change(&user, &format!("{set} --mechanism scram-sha-512"));
    change(&user, "user delete bob");
    let second = change(&user, &format!("{set} --mechanism scram-sha-512"));
    let third = change(&user, "kafka-configs --alter --user bob --add-config SCRAM-SHA-256=[password=other]");

    assert_refused(&user, &first, "credentials of user \"bob\" were set or deleted after the change");
    user.done(&["undo", &third, "--yes"]);
    user.done(&["undo", &second, "--yes"]);
}

#[test]
fn undo_spares_a_password_that_was_replaced_while_another_was_added() {
    let user = cluster();
    let first = change(&user, "user set bob --generate");
    change(&user, "user set bob --generate --mechanism sha256,sha512");
    assert_refused(&user, &first, "credentials of user \"bob\" were set or deleted after the change");
}
