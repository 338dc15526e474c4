//! Tests of the file of a project, with its sections `dev` and `schemas`. `cases.txt` has lines as a script would run them.

mod edits;

use super::safe_defaults::play_scene;

fn play(scene: &str) {
    play_scene(include_str!("cases.txt"), scene);
}

#[test]
fn section_dev_is_obeyed_or_refused() {
    play("options");
}

#[test]
fn file_deletes_no_data() {
    play("losses");
}

#[test]
fn fresh_cluster_keeps_what_a_restart_keeps() {
    play("fresh");
}

#[test]
fn schemas_are_planned_applied_and_undone() {
    play("schemas");
}

#[test]
fn referenced_schemas_come_first_and_can_be_exported() {
    play("references");
}

#[test]
fn records_are_encoded_with_the_declared_schemas() {
    play("records");
}

#[test]
fn replaced_topic_returns_as_declared() {
    play("fixtures");
}

#[test]
fn failed_command_learns_what_the_cluster_refused() {
    play("refusals");
}
