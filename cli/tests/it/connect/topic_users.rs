//! Connectors as users of topics, in `kr topic list --unused` and in the review of a deletion.

use serde_json::json;

use super::Project;

const LIST_UNUSED: &str = "topic list --unused 30d -o name";

fn project_with_topics(names: &str) -> Project {
    let project = Project::new();
    project.expect(&format!("topic create {names} -C cleanup.policy=delete"), 0, "Created");
    project
}

#[test]
fn topic_that_a_config_names_is_in_use() {
    let project = project_with_topics("idle input dead history logs-1 shop.orders");
    let users = [
        ("input", "topics", "orders, input"),
        ("dead", "errors.deadletterqueue.topic.name", "dead"),
        ("history", "schema.history.internal.kafka.topic", "history"),
        ("logs-1", "topics.regex", "logs-[0-9]+"),
        ("shop.orders", "topic.prefix", "shop"),
    ];
    for (topic, key, value) in users {
        project.add(topic, json!({key: value, "table": "idle"}));
        project.expect(
            &format!("topic delete {topic} --dry-run"),
            0,
            &format!("used by connector \"{topic}\""),
        );
    }

    assert_eq!(project.run(LIST_UNUSED).stdout, "idle\n");
    assert!(!project.run("topic delete idle --dry-run").page().contains("connector"));
    project.expect("undo last --dry-run", 0, "used by connector \"dead\"");
}

#[test]
fn topic_that_a_source_has_written_is_in_use_if_the_workers_track_it() {
    let project = project_with_topics("idle routed");
    let list = json!({"cdc": {"info": {"config": {}, "type": "source"}}});
    for (status, tracked, unused) in [
        (200, json!({"cdc": {"topics": ["routed"]}}), "idle\n"),
        (403, json!({"error_code": 403, "message": "Topic tracking is disabled."}), "idle\nrouted\n"),
        (400, json!({}), ""),
    ] {
        project.worker.state().next_answers.extend([(200, list.to_string()), (status, tracked.to_string())]);
        assert_eq!(project.run(LIST_UNUSED).stdout, unused, "{status}");
    }
}

#[test]
fn workers_that_fail_leave_no_topic_unused_but_allow_a_deletion() {
    let project = project_with_topics("idle");
    project.worker.state().next_answers.extend(vec![(400, "{}".to_owned()); 2]);

    let ran = project.run(LIST_UNUSED);
    assert!(ran.code == 1 && ran.stdout.is_empty(), "{}", ran.page());
    project.expect("topic delete idle --yes", 0, "unknown connectors may use");
}

#[test]
fn setting_that_only_a_worker_can_evaluate_leaves_no_topic_unused() {
    for (config, unused) in [
        (json!({"errors.deadletterqueue.topic.name": "${env:DEAD}"}), ""),
        (json!({"topics.regex": "(?!test).*", "file": "/missing/out"}), ""),
        (json!({"topics.regex": "(?!idle).*"}), "idle\n"),
        (json!({"transforms.day.topic.format": "${topic}-${timestamp}", "topic.prefix": ""}), "idle\n"),
    ] {
        let project = project_with_topics("idle");
        project.add("sink", config.clone());
        assert_eq!(project.run(LIST_UNUSED).stdout, unused, "{config}");
    }
}
