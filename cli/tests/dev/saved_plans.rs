//! Tests of `kr apply --plan-out` and `--plan`, of the order of steps, and of what an undo cannot restore.

use super::{User, words};

const START: &str =
    "topics: [{name: old, partitions: 1}, {name: orders, partitions: 1, configs: {segment.ms: 1d}}]";

const WANTED: &str = "\
scope: {topics: '*', acls: '*', quotas: '*'}
topics: [{name: new, partitions: 2}, {name: orders, partitions: 2, configs: {segment.ms: 2d}}]
acls: [{principal: 'CN=a b,O=c', allow: read, topic: or, pattern: prefixed}]
quotas: [{user_default: true, producer_byte_rate: 1MiB}]
users: [{name: app, password: 'file:secret'}]
";

/// Returns a cluster, and the path of a saved plan for it.
fn planned() -> (User, String) {
    let user = User::with_cluster_file(START, &[]);
    let (plan, before) = (user.file("plan.json", ""), user.done(&["export"]));
    user.done(&["apply", &user.file("wanted.yaml", WANTED), "--prune", "--plan-out", &plan]);
    assert_eq!(user.done(&["export"]), before, "saving a plan changes nothing");
    (user, plan)
}

#[test]
fn saved_plan_makes_its_changes_and_no_others() {
    let (user, plan) = planned();
    assert!(!std::fs::read_to_string(&plan).unwrap().contains("s3cret"));
    user.done(&words("topic create later"));
    // One of its changes is made already, as after an interruption.
    user.done(&words("topic add-partitions orders 2"));
    assert_eq!(user.fails(&["apply", "--plan", &plan]).0, 6, "it deletes a topic, and needs --yes");
    user.done(&["apply", "--plan", &plan, "--yes"]);
    assert_eq!(user.done(&words("topic list -o name")), "later\nnew\norders\n");
    user.done(&words("topic delete later --yes"));
    user.done(&["diff", &user.file("wanted.yaml", WANTED)]);
    assert_eq!(user.done(&["apply", "--plan", &plan, "--yes", "-o", "name"]), "");
}

#[test]
fn saved_plan_fails_if_what_it_touches_has_changed() {
    for (lines, named) in [
        (&["topic config set orders segment.ms=3d"][..], "segment.ms of topic \"orders\""),
        (&["topic create new -p 5"], "topic \"new\""),
        (&["topic delete old --yes", "topic create old -p 1"], "topic \"old\""),
        (&["produce old -T -3d"], "deletes topic \"old\" with at most 3 records"),
    ] {
        let (user, plan) = planned();
        for line in lines {
            assert_eq!(user.run_with_input(&words(line), "a\nb\nc\n").0, 0, "{line}");
        }
        let before = user.done(&["export"]);
        let (code, message) = user.fails(&["apply", "--plan", &plan, "--yes"]);
        assert!(code == 6 && message.contains("since") && message.contains(named), "{message}");
        assert_eq!(user.done(&["export"]), before);
    }
}

#[test]
fn plan_of_another_cluster_and_other_files_are_refused() {
    let ((_, plan), user) = (&planned(), User::with_cluster_file(START, &[]));
    let (code, message) = user.fails(&["apply", "--plan", plan, "--yes"]);
    assert!(code == 6 && message.contains("it was made for cluster"), "{message}");
    let text = std::fs::read_to_string(plan).unwrap();
    assert_eq!(user.fails(&["apply", "--plan", &user.file("cut.json", &text[..text.len() / 2])]).0, 2);
    let file = user.file("wanted.yaml", WANTED);
    assert_eq!(user.fails(&["apply", "--plan", &file]).0, 2);
    assert_eq!(user.fails(&["apply", &file, "--plan-out", &file]).0, 2);
    assert_eq!(std::fs::read_to_string(file).unwrap(), WANTED);
}

#[test]
fn more_partitions_replicas_and_in_sync_replicas_are_applied_and_undone_in_a_safe_order() {
    let user = User::new();
    let start =
        user.file("start.yaml", "topics: [{name: t, assign: [[1]], configs: {min.insync.replicas: 1}}]");
    user.done(&["dev", "up", "-d", "--port", "0", "--profile", "real", "--file", &start]);
    user.produce("t", 0..100);
    let wanted = user.file(
        "wanted.yaml",
        "topics: [{name: t, assign: [[1, 2], [2, 3]], configs: {min.insync.replicas: 2}}]",
    );
    let order = user.done(&["apply", &wanted, "--throttle", "10MiB/s", "-o", "name"]);
    assert_eq!(order, "topics/t/assign\ntopics/t/min.insync.replicas\ntopics/t/partitions\n");
    user.done(&["diff", &wanted]);
    assert_eq!(user.done(&words("throttle list -o name")), "");
    let (code, message) = user.fails(&words("undo LAST_ID --yes"));
    assert!(
        code == 1 && message.contains("cannot restore the 1 partition of topic \"t\": it keeps 2"),
        "{message}"
    );
    assert_eq!(user.item(&words("topic config get t"))["configs"][0]["value"], "1");
}

#[test]
fn undo_fails_for_a_pruned_topic_that_exists_again_and_can_be_repeated() {
    let user = User::with_cluster_file(
        "topics: [{name: prices, partitions: 6, configs: {cleanup.policy: compact}}, {name: b}]",
        &[],
    );
    let before = user.done(&["export"]);
    user.done(&["apply", &user.file("none.yaml", "scope: {topics: '*'}\ntopics: []"), "--prune", "--yes"]);
    let id = user.item(&["journal"])["id"].as_str().unwrap().to_owned();
    user.done(&words("topic create prices -p 1"));
    let (code, message) = user.fails(&["undo", &id, "--yes"]);
    let difference =
        "exists again, with 1 partition instead of 6, cleanup.policy the default instead of compact";
    assert!(code == 1 && message.contains(difference), "{message}");
    user.done(&words("topic delete prices --yes"));
    user.done(&["undo", &id, "--yes"]);
    assert_eq!(user.done(&["export"]), before);
}

#[test]
fn plan_and_journal_of_an_earlier_release_still_open() {
    let sample = |name: &str| format!("{}/tests/data/0.12.0/{name}", env!("CARGO_MANIFEST_DIR"));
    let user = User::new();
    user.done(&words("dev up -d -n 1 --port 0 --cluster-id c3RvcmVkLXNhbXBsZXMtMQ"));
    user.done(&["apply", &sample("before.yaml")]);
    let before = user.done(&words("export --section acls,quotas"));

    user.done(&["apply", "--plan", &sample("plan.json"), "--yes"]);
    user.done(&["diff", &sample("after.yaml"), "--prune"]);

    std::fs::copy(sample("journal.jsonl"), user.home.path().join(".local/state/kr/journal.jsonl")).unwrap();
    user.done(&words("undo 20270110-034304-7c0c --yes"));
    assert_eq!(user.done(&words("export --section acls,quotas")), before);
}
