//! Checks that no command can change a cluster without the review. The client rejects every change that has no consent,
//! so it is enough to know where the consent is given.

use crate::{cycles, tree};

/// Returns the files of the command line that contain a text outside their tests.
fn files_with(text: &str) -> Vec<String> {
    let files = tree::files("cli/src/", &[".rs"]).into_iter();
    let mut paths: Vec<String> =
        files.filter(|file| cycles::without_tests(&file.text).contains(text)).map(|file| file.path).collect();
    paths.sort();
    paths
}

#[test]
fn only_reviewed_changes_and_record_commands_get_the_consent_of_the_client() {
    assert_eq!(files_with(".consent("), ["cli/src/change/permission.rs", "cli/src/context/connections.rs"]);
    let record_commands = ["/commands/produce/", "/commands/consume/", "/kafka_scripts/consumer.rs"];
    let of_records = |path: &String| record_commands.iter().any(|command| path.contains(command));
    let callers = files_with(".client_for(");
    assert!(!callers.is_empty() && callers.iter().all(of_records), "{callers:?}");
}

/// Returns the files below a folder that contain one of these texts outside their tests.
fn files_with_any(folder: &str, texts: &[&str]) -> Vec<String> {
    let has_any =
        |file: &tree::File| texts.iter().any(|text| cycles::without_tests(&file.text).contains(text));
    tree::files(folder, &[".rs"]).into_iter().filter(has_any).map(|file| file.path).collect()
}

#[test]
fn code_that_changes_a_cluster_prints_findings_and_no_warnings() {
    const WARNINGS: [&str; 3] = [".warning(", "observer.warn(", "warn_each("];
    // These commands write records, and also warn of problems of their reads.
    let writes_records = |path: &String| ["/copy/", "/resend"].iter().any(|part| path.contains(part));

    let changing = files_with_any("cli/src/", &["ChangeArgs", "ChangeRun::review("]);
    let mut warning = files_with_any("cli/src/", &WARNINGS);
    warning.retain(|path| changing.contains(path) && !writes_records(path));
    assert_eq!(warning, [""; 0]);

    // These report the state of the cluster while it is read or watched.
    let of_reads = ["observer.rs", "reassign/plan_cluster.rs", "reassign/throttle_alarm.rs"];
    assert_eq!(files_with_any("lib/ops/src/", &WARNINGS), of_reads.map(|file| format!("lib/ops/src/{file}")));
}

#[test]
fn level_of_a_message_is_never_part_of_its_text() {
    // These print before there is a context, or from another task.
    let direct = ["context/lost_quorum.rs", "context/quota_warning.rs", "main.rs"];
    assert_eq!(files_with("\"warning: "), direct.map(|file| format!("cli/src/{file}")));
    assert_eq!(files_with_any("lib/", &["\"warning: "]), ["lib/text/src/message.rs"]);
}

#[test]
fn commands_choose_no_risk() {
    assert_eq!(files_with("Risk::"), ["cli/src/change/permission.rs", "cli/src/change/verdict.rs"]);
}

#[test]
fn only_records_have_senders_of_their_own() {
    let own = files_with(".write_records(");
    let is_allowed = |path: &String| {
        ["/copy/", "/resend", "/perf/", "/written_record"].iter().any(|part| path.contains(part))
    };
    assert!(!own.is_empty() && own.iter().all(is_allowed), "{own:?}");
    for call in ["client.alter_", "client.create_", "client.delete_", "Guard::open", "Options::unguarded"] {
        // A fixture empties the dev cluster that it has started itself.
        assert!(files_with(call).iter().all(|path| path.contains("/dev/fixture/")), "{call}");
    }
}

/// Returns the line numbers of the `_` arms in matches that have an arm for one of these variants of `Change`.
fn catch_all_lines(text: &str, variants: &[&str]) -> Vec<usize> {
    let lines: Vec<&str> = text.lines().collect();
    let indent = |line: &str| line.len() - line.trim_start().len();
    let is_step = |arm: &str| {
        let name = arm.trim_start().strip_prefix("Change::").and_then(|rest| rest.split(['(', ' ']).next());
        name.is_some_and(|name| variants.contains(&name))
    };

    let catch_alls = (0..lines.len()).filter(|index| lines[*index].trim_start().starts_with("_ =>"));
    let follows_step = |index: &usize| {
        let depth = indent(lines[*index]);
        let mut earlier =
            lines[..*index].iter().rev().take_while(|line| line.is_empty() || indent(line) >= depth);
        earlier.any(|line| indent(line) == depth && is_step(line))
    };
    catch_alls.filter(follows_step).map(|index| index + 1).collect()
}

#[test]
fn matches_on_a_change_have_no_catch_all() {
    let definition = tree::read("lib/ops/src/change.rs");
    let body = definition.split("pub enum Change {").nth(1).unwrap().split("\n}").next().unwrap();
    let variants: Vec<&str> =
        body.lines().filter_map(|line| line.trim_start().split(['(', ' ']).next()).collect();
    assert_eq!(catch_all_lines("match step {\n  Change::AddAcls(_) => 1,\n  _ => 0,\n}", &variants), [3]);

    for file in
        ["lib/ops/src/", "lib/copy/src/", "cli/src/"].iter().flat_map(|folder| tree::files(folder, &[".rs"]))
    {
        assert_eq!(catch_all_lines(&file.text, &variants), [0; 0], "{}", file.path);
    }
}
