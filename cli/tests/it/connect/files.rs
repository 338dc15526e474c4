//! Files of `kr connect apply` with a misleading name or misplaced settings.

use super::Project;

#[test]
fn setting_outside_the_config_is_named() {
    let project = Project::new();
    project
        .write("a.json", r#"{"name": "a", "topics": "x", "config": {"connector.class": "FileStreamSink"}}"#);
    project.expect("connect apply ~/a.json --dry-run", 0, "\"topics\" is ignored");

    project.write("a.json", &project.run("connect describe archive -o json").stdout);
    assert!(!project.run("connect apply ~/a.json --dry-run").stderr.contains("ignored"));
}

#[test]
fn file_named_yaml_is_accepted_only_if_it_is_json() {
    let project = Project::new();
    project.write("a.yaml", r#"{"name": "a", "connector.class": "FileStreamSink"}"#);
    project.expect("connect apply ~/a.yaml --dry-run", 0, "FileStreamSink");

    project.write("a.yaml", "name: a\nconnector.class: FileStreamSink\n");
    project.expect("connect apply ~/a.yaml --dry-run", 2, "it is YAML");
}

#[test]
fn initial_state_in_the_config_is_named() {
    let project = Project::new();
    project
        .write("a.json", r#"{"name": "a", "connector.class": "FileStreamSink", "initial_state": "STOPPED"}"#);
    project.expect("connect apply ~/a.json --dry-run", 0, "starts running");
}
