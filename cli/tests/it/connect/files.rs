//! Files of `kr connect apply` with a misleading name or misplaced settings.

use super::Project;

#[test]
fn setting_outside_the_config_is_refused() {
    let project = Project::new();
    project
        .write("a.json", r#"{"name": "a", "topics": "x", "config": {"connector.class": "FileStreamSink"}}"#);
    project.expect("connect apply ~/a.json --dry-run", 2, "\"topics\" is outside \"config\"");

    project.write("a.json", &project.run("connect describe archive -o json").stdout);
    project.expect("connect apply ~/a.json --dry-run", 0, "unchanged");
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
fn initial_state_in_the_config_applies() {
    let project = Project::new();
    project
        .write("a.json", r#"{"name": "a", "connector.class": "FileStreamSink", "initial_state": "STOPPED"}"#);
    project.expect("connect apply ~/a.json", 0, "created  stopped");
}
