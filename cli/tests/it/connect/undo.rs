//! Changes of connectors whose undo lacks something: a secret, the earlier state, a response or the connector itself.

use serde_json::json;

use super::{Project, SECRET};

#[test]
fn password_alone_does_not_replace_its_url() {
    let project = Project::new();
    let url = format!("jdbc:postgresql://db/shop?password={SECRET}");
    project.add("bank", json!({"url": url}));
    project.expect("connect delete bank --yes", 0, "deleted");

    project.write("secret", SECRET);
    project.expect("undo LAST_ID --secret bank:url=file:~/secret", 1, "the whole text, in the form \"jdbc:");
    assert!(project.config("bank").is_null());

    project.write("secret", &url);
    project.expect("undo LAST_ID --secret bank:url=file:~/secret", 0, "running");
    assert_eq!(project.config("bank")["url"], url);
}

#[test]
fn reset_warns_of_offsets_that_the_journal_cannot_keep() {
    let project = Project::new();
    project.expect("connect stop archive", 0, "stopped");
    for server in [SECRET, "public"] {
        let offset = json!({"partition": {"server": server}, "offset": {"position": 5}});
        project.worker.state().connectors.get_mut("archive").unwrap().offsets = vec![offset];
        let page = project.run("connect offset reset archive --dry-run").page();
        assert_eq!(page.contains("an undo cannot restore the offsets"), server == SECRET, "{page}");
    }
}

#[test]
fn deletion_with_an_unknown_outcome_keeps_the_config() {
    for names in ["mirror", "mirror first"] {
        let project = Project::new();
        project.add("first", json!({}));
        let before = project.config("mirror");
        project.worker.state().failing_request = Some("DELETE /connectors/mirror");

        project.expect(&format!("connect delete {names} --yes"), 1, "answered 500");
        project.expect("undo LAST_ID", 0, "running");
        assert_eq!(project.config("mirror"), before);
    }
}

#[test]
fn config_is_neither_shown_nor_saved_while_its_plugin_fails_to_name_the_passwords() {
    let project = Project::new();
    project.add("bank", json!({"pin": SECRET}));
    project.worker.state().failing_request = Some("GET /connector-plugins/FileStreamSink/config");
    project.expect("connect describe bank", 1, "which keys are passwords");
    project.expect("connect delete bank --yes", 1, "which keys are passwords");
    project.expect("connect pause bank", 0, "paused");

    project.worker.state().connectors.get_mut("mirror").unwrap().config["connector.class"] = "Missing".into();
    project.expect("connect delete mirror --yes", 0, "deleted");
}

#[test]
fn user_who_may_not_ask_the_plugin_is_warned_of_its_passwords() {
    let project = Project::new();
    project.add("bank", json!({}));
    assert!(!project.run("connect describe bank").page().contains("are passwords"));
    project.worker.state().forbidden_request = Some("GET /connector-plugins/FileStreamSink/config");
    project.expect("connect describe bank", 0, "mask only the usual names");
    project.expect("connect delete bank --dry-run", 0, "mask only the usual names");
}

#[test]
fn unknown_state_is_not_restored_as_running() {
    let project = Project::new();
    assert!(!project.run("connect delete mirror --dry-run").page().contains("does not show"));

    project.worker.state().connectors.get_mut("mirror").unwrap().state = "UNASSIGNED";
    project.expect("connect delete mirror --dry-run", 0, "an undo creates it running");
    project.expect("connect resume mirror --dry-run", 0, "an undo leaves it running");
    project.expect("connect pause mirror", 0, "an undo leaves it paused");
    project.expect("undo LAST_ID", 1, "cannot be undone");
}

#[test]
fn deleted_connector_does_not_block_the_undo_of_others() {
    let project = Project::new();
    project.add("gone", json!({}));
    project.expect("connect pause gone mirror", 0, "paused");
    project.worker.state().connectors.remove("gone");

    project.expect("undo LAST_ID", 6, "later changes to connector gone");
    project.expect("undo LAST_ID --unsafe", 1, "there is no connector \"gone\"");
    project.expect("connect list mirror", 0, "running");
}

#[test]
fn undo_of_a_reset_says_that_later_offsets_can_remain() {
    let project = Project::new();
    let commit = || project.worker.state().connectors.get_mut("mirror").unwrap().offsets.push(json!({}));
    project.expect("connect stop mirror", 0, "stopped");
    commit();
    project.expect("connect offset reset mirror --yes", 0, "reset");
    assert!(!project.run("undo last --dry-run").page().contains("other partitions"));

    commit();
    project.expect("undo last --dry-run --unsafe", 0, "other partitions");
}
