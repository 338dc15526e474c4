//! Takes every kind of mistake and consequence from the code, provokes it on a real cluster as a script would, and runs
//! its nearest healthy line. `cases.txt` has the lines.

use std::collections::BTreeSet;
use std::path::Path;
use std::process::{Command, Output, Stdio};

use kr_ops::finding::{Loss, Mistake};
use serde_json::Value;

use super::{User, text};

const CASES: &str = include_str!("cases.txt");

/// Exit code of a refusal.
const REFUSED: Option<i32> = Some(6);

/// Returns the entries of a scene, each with its mark and its text.
pub(super) fn entries(
    cases: &'static str,
    scene: &str,
) -> impl Iterator<Item = (&'static str, &'static str)> {
    let heading = format!("[{scene}]");
    let lines = cases.lines().skip_while(move |line| *line != heading).skip(1);
    let lines = lines
        .take_while(|line| !line.starts_with('['))
        .filter(|line| !line.is_empty() && !line.starts_with('#'));
    lines.map(|line| line.split_once(' ').unwrap())
}

pub(super) fn shell(user: &User, line: &str) -> Output {
    let programs = Path::new(env!("CARGO_BIN_EXE_kr")).parent().unwrap();
    let path = format!("{}:{}", programs.display(), std::env::var("PATH").unwrap_or_default());

    let mut shell = Command::new("sh");
    shell.args(["-ec", line]).current_dir(user.home.path()).stdin(Stdio::null());
    shell.env_clear().envs(super::environment(user.home.path())).env("PATH", path).output().unwrap()
}

/// Returns the findings with this id in the JSON document of a command.
fn findings(output: &Output, id: &str) -> Vec<Value> {
    let document: Value = serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("{output:?}"));
    let all = document["review"]["findings"].as_array().unwrap_or_else(|| panic!("{output:?}"));
    all.iter().filter(|finding| finding["id"] == id).cloned().collect()
}

fn check_mistake(user: &User, mistake: Mistake, line: &str) {
    let id = mistake.id();
    let refused = shell(user, &format!("{line} --yes -q -o json"));
    assert_eq!(refused.status.code(), REFUSED, "{line}: {refused:?}");
    assert_eq!(findings(&refused, id)[0]["type"], "mistake", "{line}");
    assert!(text(&refused.stderr).ends_with(&format!(" --unsafe={id}\n")), "{line}: {refused:?}");

    let stderr = text(&refused.stderr);
    let corrected =
        stderr.lines().find_map(|hint| hint.strip_prefix("hint: did you mean `")?.strip_suffix("`?"));
    let has_typo =
        [Mistake::PrincipalAsUser, Mistake::UnknownConfig, Mistake::UnknownGroup, Mistake::UnknownQuota];
    assert!(corrected.is_some() || !has_typo.contains(&mistake), "{line}: {stderr}");
    if let Some(corrected) = corrected {
        assert!(!corrected.contains("--yes"), "{corrected}");
        let output = shell(user, &format!("{corrected} --dry-run"));
        assert!(output.status.success(), "{corrected}: {output:?}");
    }

    let others: Vec<&str> =
        Mistake::ALL.iter().map(|other| other.id()).filter(|other| *other != id).collect();
    let still_refused = shell(user, &format!("{line} --yes --unsafe={}", others.join(",")));
    assert_eq!(still_refused.status.code(), REFUSED, "{line}: {still_refused:?}");

    let overridden = shell(user, &format!("{line} --dry-run --unsafe={id} -q"));
    assert!(overridden.status.success(), "{line}: {overridden:?}");
    assert!(text(&overridden.stderr).contains("warning: "), "{line}: {overridden:?}");
}

fn check_consequence(user: &User, loss: Loss, line: &str) {
    let unconfirmed = shell(user, &format!("{line} --unsafe -q -o json"));
    assert_eq!(unconfirmed.status.code(), REFUSED, "{line}: {unconfirmed:?}");
    let found = findings(&unconfirmed, loss.id());
    assert!(!found.is_empty(), "{line}: {unconfirmed:?}");

    // Commands in a message get the options of their cluster.
    let message = found[0]["message"].as_str().unwrap().split('`').next().unwrap();
    assert!(text(&unconfirmed.stderr).contains(message), "-q hides \"{message}\": {unconfirmed:?}");
}

fn play(scene: &str) {
    let user = User::new();
    let changes = || shell(&user, "kr journal -o name").stdout;

    for (mark, line) in entries(CASES, scene) {
        if mark == "+" || mark == "ok" {
            let output = shell(&user, line);
            assert!(output.status.success(), "{line}: {output:?}");
            let has_warning = text(&output.stderr).lines().any(|line| line.starts_with("warning: "));
            assert!(mark == "+" || !has_warning, "{line}: {output:?}");
            continue;
        }

        let before = changes();
        match Loss::ALL.into_iter().find(|loss| loss.id() == mark) {
            Some(loss) => check_consequence(&user, loss, line),
            None => check_mistake(&user, mark.parse().unwrap(), line),
        }
        assert_eq!(changes(), before, "{line} has changed something");
    }
}

#[test]
fn every_kind_of_finding_has_a_case_and_a_healthy_neighbour() {
    let mut covered = BTreeSet::new();
    for scene in ["topics", "groups", "access", "failures", "copies"] {
        let marks: Vec<&str> =
            entries(CASES, scene).map(|(mark, _)| mark).filter(|mark| *mark != "+").collect();
        let with_next = marks.iter().zip(&marks[1..]);
        covered
            .extend(with_next.filter(|(mark, next)| **mark != "ok" && **next == "ok").map(|(mark, _)| *mark));
    }
    for (id, file) in entries(CASES, "elsewhere") {
        let tests = std::fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join(file)).unwrap();
        assert!(tests.contains(&format!("--unsafe={id}")), "{file} does not test {id}");
        covered.insert(id);
    }

    let kinds = Mistake::ALL.map(Mistake::id).into_iter().chain(Loss::ALL.map(Loss::id));
    assert_eq!(covered, kinds.collect());
}

#[test]
fn pattern_of_groups_fails_while_some_have_no_coordinator() {
    let user = User::new();
    let up = "kr dev up -d --port 0 --topic orders:1:3 --set offsets.topic.replication.factor=1 --set offsets.topic.num.partitions=3";
    let export = "kr offset export --all-groups";
    assert!(
        shell(&user, &format!("{up}; kr group create billing -t orders --to earliest; {export}"))
            .status
            .success()
    );

    user.done(&["dev", "stop", "2", "--wait"]);

    for line in [export, "kr group delete --prefix b --yes"] {
        let output = shell(&user, line);
        assert!(
            output.status.code() == Some(1) && text(&output.stderr).contains("have no leader"),
            "{output:?}"
        );
    }
}

#[test]
fn findings_about_topics_stop_a_script() {
    play("topics");
}

#[test]
fn findings_about_groups_stop_a_script() {
    play("groups");
}

#[test]
fn findings_about_access_stop_a_script() {
    play("access");
}

#[test]
fn findings_about_a_degraded_cluster_stop_a_script() {
    play("failures");
}

#[test]
fn findings_about_copies_stop_a_script() {
    play("copies");
}
