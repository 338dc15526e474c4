//! `kr undo` after changes that got no answer, or whose old state could not be read.

use std::process::Stdio;

use super::{User, signal, text, words};

fn cluster() -> User {
    let user = User::new();
    user.done(&words("dev up -d --port 0 -n 1"));
    user
}

/// Interrupts a command as soon as a fault rule has hit one of its requests, and returns the line that undoes it.
fn interrupt(user: &User, rule: &str, line: &str) -> String {
    user.done(&words(&format!("dev fault add --from kr --once {rule}")));
    let command = user.command(&words(line)).stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap();
    user.done(&words("dev fault wait"));
    signal("-INT", command.id().into());

    let stderr = text(&command.wait_with_output().unwrap().stderr);
    let id = user.item(&words("journal -n 1"))["id"].as_str().unwrap().to_owned();
    assert!(stderr.contains(&format!("`kr undo {id}`")), "{stderr}");
    format!("undo {id} --yes")
}

#[test]
fn undo_of_an_unanswered_creation_spares_older_topics_and_those_of_others() {
    let user = User::new();
    let brokers =
        user.item(&words("dev up -d --port 0 -n 1"))["bootstrap_servers"].as_str().unwrap().to_owned();
    user.done(&words("topic create old"));
    let undo = interrupt(&user, "--api CreateTopics --silence", "topic create old new -p 3 --if-not-exists");

    let colleague = User::new();
    colleague.done(&["topic", "create", "new", "-p", "7", "-b", &brokers]);
    let (code, stderr) = user.fails(&words(&undo));
    assert!(code == 6 && stderr.contains("other partitions or configs"), "{stderr}");

    user.done(&words(&format!("{undo} --unsafe=changed-since")));
    assert_eq!(user.done(&words("topic list -o name")), "old\n");
}

#[test]
fn undo_of_an_interrupted_copy_accepts_only_its_own_records() {
    let user = cluster();
    let lines = user.file("lines.txt", "a\nb\n");
    user.done(&words("topic create source -p 1"));
    user.done(&["produce", "source", &lines]);

    let undo = interrupt(&user, "--api Produce --delay 10m", "copy source --as own --yes");
    user.done(&words(&undo));

    let undo = interrupt(&user, "--api Produce --silence", "copy source --as shared --yes");
    user.done(&["produce", "shared", &lines]);
    assert_eq!(user.fails(&words(&undo)).0, 6);
    assert_eq!(user.done(&words("topic list -o name")), "shared\nsource\n");

    user.done(&words("dev fault add --from kr --api Produce --error TOPIC_AUTHORIZATION_FAILED"));
    user.fails(&words("copy source --as denied --yes"));
    user.done(&words("undo LAST_ID --yes"));
    assert_eq!(user.done(&words("topic list -o name")), "shared\nsource\n");
}

#[test]
fn topic_with_unreadable_configs_is_named_in_the_review_and_by_the_undo() {
    let user = cluster();
    user.done(&words("topic create open secret"));
    user.done(&words(
        "dev fault add --from kr --api DescribeConfigs --topic secret --error TOPIC_AUTHORIZATION_FAILED",
    ));

    let review = crate::page(&user.kr(&words("topic delete open secret --dry-run")));
    assert!(review.contains("an undo cannot create topic \"secret\" again"), "{review}");
    assert!(!review.contains("cannot create topic \"open\""), "{review}");
    user.done(&words("topic delete open secret --yes"));

    let (code, stderr) = user.fails(&words("undo LAST_ID --yes"));
    assert!(code == 1 && stderr.contains("cannot restore topic \"secret\""), "{stderr}");
    assert_eq!(user.done(&words("topic list -o name")), "open\n");
}

#[test]
fn user_can_be_undone_only_if_one_of_its_requests_was_accepted() {
    let user = cluster();
    let line = words("user set dora --generate --yes --mechanism scram-sha-256 --mechanism scram-sha-512");
    let reject =
        "dev fault add --from kr --once --api AlterUserScramCredentials --error CLUSTER_AUTHORIZATION_FAILED";

    user.done(&words(reject));
    user.fails(&line);
    assert_eq!(user.item(&words("journal -n 1"))["outcome"], "failed");

    user.done(&words(&format!("{reject} --skip 1")));
    user.fails(&line);
    user.done(&words("undo LAST_ID --yes"));
    assert_eq!(user.done(&words("user list -o name")), "");
}
