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
    assert_eq!(files_with(".consent("), ["cli/src/change/permission.rs", "cli/src/context/mod.rs"]);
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
