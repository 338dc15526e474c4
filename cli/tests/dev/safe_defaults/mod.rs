//! Runs ordinary lines that could lose data or reach the wrong cluster, as a script would. `cases.txt` has the lines.

use std::cell::LazyCell;

use super::findings::{entries, shell};
use super::{User, lasting_port};

fn play(scene: &str) {
    play_scene(include_str!("cases.txt"), scene);
}

/// Runs the lines of a scene, and compares their exit codes. `LASTING_PORT` stands for the port of a cluster that starts again.
pub(super) fn play_scene(cases: &'static str, scene: &str) {
    let user = User::new();
    let lines = Vec::from_iter(entries(cases, scene));
    assert!(!lines.is_empty(), "there is no scene {scene}");

    let port = LazyCell::new(lasting_port);
    for (code, line) in lines {
        let line = if line.contains("LASTING_PORT") { &line.replace("LASTING_PORT", &port) } else { line };
        let output = shell(&user, line);
        assert_eq!(output.status.code(), Some(code.parse().unwrap()), "{line}: {output:?}");
    }
}

#[test]
fn settings_of_one_cluster_never_reach_another() {
    play("contexts");
}

#[test]
fn changes_reach_only_what_the_line_means() {
    play("topics");
}

#[test]
fn yes_confirms_only_the_losses_that_are_written() {
    play("losses");
}

#[test]
fn records_that_compaction_has_removed_do_not_count_as_a_loss() {
    play("compaction");
}

#[test]
fn files_and_conditions_are_obeyed_or_refused() {
    play("files");
}

#[test]
fn undo_shows_and_stores_the_values_that_it_finds() {
    play("undo");
}

#[test]
fn records_are_not_skipped_or_misread() {
    play("records");
}

#[test]
fn dev_clusters_keep_their_data_and_their_clients() {
    play("dev");
}

#[test]
fn unread_znodes_neither_pass_nor_replace_a_backup() {
    play("migration");
}

#[test]
fn group_with_unknown_lag_does_not_pass() {
    play("diagnosis");
}
