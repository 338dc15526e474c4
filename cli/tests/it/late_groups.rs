//! Tests that the four commands of the diagnosis agree about groups, and of the command that declares a limit.

use kr_test_support::clock;
use kr_test_support::fake::{FakeCluster, batch};
use kr_wire::compression::Codec;
use kr_wire::messages::ApiKey;
use serde_json::{Value, json};
use tempfile::TempDir;

use super::{Ran, Setting, run_in};

const COMMANDS: [&str; 4] = ["doctor --all", "explain billing", "explain --group billing", "pulse -o wide"];

/// Adds groups without members, whose unread records in the topic `orders` are years old.
pub fn add_stopped_groups(cluster: &FakeCluster, ids: &[&str]) {
    let mut state = cluster.state();
    state.add_topic("orders", 1);
    state.partition("orders", 0).append(&batch(&["a", "b", "c"], Codec::None)).unwrap();
    for id in ids {
        state.groups.entry((*id).to_owned()).or_default().committed.insert(("orders".to_owned(), 0), 0);
    }
}

/// Returns the titles of all warnings, except the one about the clock of the fake cluster, which stands still.
fn warnings(page: &str) -> Vec<&str> {
    page.lines().filter(|line| line.starts_with("Warning  ") && !line.ends_with("[Q06]")).collect()
}

struct Operator {
    cluster: FakeCluster,
    home: TempDir,
}

impl Operator {
    fn new(groups: &[&str]) -> Self {
        let cluster = FakeCluster::start(3);
        add_stopped_groups(&cluster, groups);

        // The commands observe a group for many seconds.
        let activity = clock::skip_waits();
        cluster.script(move |_, _| {
            activity.note();
            None
        });
        Self { cluster, home: tempfile::tempdir().unwrap() }
    }

    fn run(&self, line: &str) -> Ran {
        let line = line.replace("ADDRESS", &self.cluster.bootstrap().join(","));
        let environment = vec![("HOME".to_owned(), self.home.path().display().to_string())];
        run_in(Setting { environment, ..Setting::clean() }, &line.split(' ').collect::<Vec<_>>())
    }

    /// Checks the exit code, and that a success is not explained. Returns the standard output.
    #[track_caller]
    fn diagnose(&self, line: &str, code: u8) -> String {
        let ran = self.run(line);
        assert!(ran.code == code && !ran.stderr.contains("exit code 0"), "{line}\n{}", ran.page());
        ran.stdout
    }

    /// Runs the declaring command that another command advises.
    fn declare_as_advised(&self, line: &str) {
        let page = self.run(line).page();
        let advice = page.split('`').find(|part| part.contains("--max-lag")).expect(&page);
        let ran = self.run(advice.strip_prefix("kr ").unwrap());
        assert_eq!(ran.code, 0, "{advice}\n{}", ran.page());
    }
}

#[test]
fn group_without_members_is_a_note_in_every_command_until_its_limit_is_declared() {
    let operator = Operator::new(&["billing"]);
    operator.run("context add prod -b ADDRESS");
    for (line, default_code) in COMMANDS.into_iter().zip([0; 4]) {
        let page = operator.diagnose(line, default_code);
        assert!(page.contains("Note  ") && warnings(&page).is_empty(), "{page}");
        assert!(page.contains("`kr context edit prod --max-lag billing="), "{page}");
        operator.diagnose(&format!("{line} --fail-on alarm"), 0);
    }

    operator.declare_as_advised("explain -v");
    for (line, default_code) in COMMANDS.into_iter().zip([0, 3, 3, 0]) {
        let page = operator.diagnose(line, default_code);
        assert!(matches!(warnings(&page)[..], [alarm] if alarm.contains("late")), "{page}");
        operator.diagnose(&format!("{line} --fail-on alarm"), 3);
    }

    operator.run("context edit prod --ignore-group billing");
    let notes = operator.run("explain billing").stdout;
    assert!(notes.contains("The context ignores it"), "{notes}");
    for line in COMMANDS {
        operator.diagnose(&format!("{line} --fail-on alarm"), 0);
    }
}

#[test]
fn small_lag_that_cannot_be_fetched_is_neither_an_alarm_nor_an_all_clear() {
    let operator = Operator::new(&["billing"]);
    operator.run("context add prod -b ADDRESS --max-lag billing=5m");
    operator.cluster.state().apis.remove(&(ApiKey::Fetch as i16));
    for line in COMMANDS {
        let ran = operator.run(&format!("{line} --fail-on alarm"));
        assert!(ran.code == 1 && ran.page().contains("fetched"), "{line}\n{}", ran.page());
    }

    // So many offsets are hardly all markers and aborted records.
    operator.cluster.state().partition("orders", 0).append(&batch(&["d"; 100], Codec::None)).unwrap();
    for line in COMMANDS {
        operator.diagnose(&format!("{line} --fail-on alarm"), 3);
    }
}

#[test]
fn advice_without_a_context_adds_one_and_then_edits_it() {
    let operator = Operator::new(&["audit", "billing"]);
    operator.declare_as_advised("explain audit -b ADDRESS -X client.id=on-call");
    operator.declare_as_advised("explain billing -b ADDRESS");

    assert!(operator.diagnose("explain -c kafka", 3).starts_with("Not healthy: group "));
    assert!(operator.run("explain -c kafka -o json").stderr.ends_with("exit code 3: 2 alarms\n"));
    assert!(operator.run("context show kafka").stdout.contains("on-call"));
}

#[test]
fn limit_is_shown_in_hours_and_published_in_seconds() {
    let operator = Operator::new(&["billing"]);
    operator.run("context add prod -b ADDRESS --max-lag billing=26h");

    let page = operator.run("context show prod").stdout;
    assert!(page.contains("billing=26h"), "{page}");
    let json = operator.run("context show prod -o json").stdout;
    assert!(json.contains(r#""billing": "93600s""#), "{json}");
}

#[test]
fn programs_get_a_late_group_also_under_the_id_of_its_explanation() {
    let operator = Operator::new(&["billing"]);
    operator.run("context add prod -b ADDRESS --max-lag billing=5m");

    for (line, path) in [("doctor", "/summary/causes"), ("explain", "/items"), ("pulse", "/items/0/causes")] {
        let document: Value = serde_json::from_str(&operator.run(&format!("{line} -o json")).stdout).unwrap();
        let rows = document.pointer(path).unwrap().as_array().unwrap();
        let found: Value =
            rows.iter().map(|row| json!([row["cause"], row["severity"], row["explains"]])).collect();
        let wanted = json!([["late-group", "warning", null], ["stopped-group", "warning", "late-group"]]);
        assert_eq!(found, wanted, "{line}");
    }

    let ran = operator.run("pulse -o prometheus");
    let labels =
        r#"cause="stopped-group",severity="warning",target="group billing",explains="late-group"} 1"#;
    assert!(ran.stdout.contains(labels) && ran.stderr.is_empty(), "{}", ran.page());
}

#[test]
fn shortened_pages_name_every_late_group() {
    let ids: Vec<String> =
        (10..40).flat_map(|number| [format!("app-{number}"), format!("job-{number}")]).collect();
    let operator = Operator::new(&ids.iter().map(String::as_str).collect::<Vec<_>>());
    operator.run("context add prod -b ADDRESS --max-lag app-*=5m");

    let page = operator.diagnose("doctor", 0);
    assert!(ids.iter().filter(|id| id.starts_with("app")).all(|id| page.contains(id)), "{page}");
    assert!(page.matches("[late-group]").count() == 4 && !page.contains("Note  "), "{page}");

    for (line, prefix) in [("pulse", "app"), ("pulse -o wide", "")] {
        let page = operator.diagnose(line, 0);
        assert!(ids.iter().filter(|id| id.starts_with(prefix)).all(|id| page.contains(id)), "{page}");
        assert!(page.matches("Warning  ").count() <= 4, "{page}");
    }
}

#[test]
fn answer_with_two_findings_has_at_most_24_lines() {
    let operator = Operator::new(&["audit", "billing"]);
    operator.run("context add prod -b ADDRESS --max-lag *=5m");

    let ran = operator.run("explain");
    assert_eq!(ran.stdout.matches("[late-group]").count(), 2, "{}", ran.page());
    assert!(ran.stdout.lines().count() <= 24 && ran.stderr.is_empty(), "{}", ran.page());
}

#[test]
fn only_a_question_about_a_stopped_group_gets_the_limits_of_one_look() {
    let operator = Operator::new(&["billing"]);
    operator.run("context add prod -b ADDRESS");
    for (committed, lines) in [(0, 1), (3, 0)] {
        operator
            .cluster
            .state()
            .groups
            .get_mut("billing")
            .unwrap()
            .committed
            .insert(("orders".to_owned(), 0), committed);
        for line in COMMANDS {
            let page = operator.diagnose(&format!("{line} --fail-on alarm"), 0);
            let expected = if line.contains("billing") { lines } else { 0 };
            assert_eq!(page.matches("cannot tell whether group billing").count(), expected, "{page}");
        }
    }
}

#[test]
fn missing_group_is_an_alarm_only_if_it_is_declared_by_name_and_groups_can_be_listed() {
    let operator = Operator::new(&[]);
    operator.run("context add prod -b ADDRESS --max-lag bill*=5m");
    for (line, code) in COMMANDS.into_iter().zip([0, 1, 1, 0]) {
        operator.diagnose(&format!("{line} --fail-on alarm"), code);
    }

    operator.run("context edit prod --max-lag billing=5m");
    for line in COMMANDS {
        let ran = operator.run(&format!("{line} --fail-on alarm"));
        assert!(ran.code == 3 && ran.page().contains("context declares"), "{line}\n{}", ran.page());
    }

    operator.cluster.state().apis.remove(&(ApiKey::ListGroups as i16));
    for line in ["doctor", "explain", "pulse"] {
        operator.diagnose(&format!("{line} --fail-on alarm"), 1);
    }
}

#[test]
fn group_is_explained_with_its_verdict_and_measurements() {
    let operator = Operator::new(&["billing"]);
    for (setting, verdict) in [
        ("add prod -b ADDRESS", "Group billing is stopped: 3 records wait, the oldest for "),
        ("edit prod --max-lag billing=5m", "Group billing is late: 3 records wait, the oldest for "),
    ] {
        operator.run(&format!("context {setting}"));

        let page = operator.run("explain billing -v").stdout;
        assert!(page.starts_with(verdict) && page.contains("Coordinator"), "{page}");
        let document: Value = serde_json::from_str(&operator.run("explain billing -o json").stdout).unwrap();
        assert_eq!(document["summary"]["group"]["lag"], 3, "{document}");
        let advice =
            operator.run("explain billing -c prod -o jsonpath=$.summary.group.findings[0].advice").stdout;
        assert!(advice.contains("-c prod"), "{advice}");
    }
}

#[test]
fn name_of_both_a_topic_and_a_group_needs_an_option() {
    let operator = Operator::new(&["orders"]);
    operator.run("context add prod -b ADDRESS");

    let ran = operator.run("explain orders");
    assert!(
        ran.code == 2 && ran.stderr.contains("--group orders") && ran.stderr.contains("--topic orders"),
        "{}",
        ran.page()
    );
    assert!(operator.diagnose("explain --group orders", 0).starts_with("Group orders is stopped"));
    assert!(operator.diagnose("explain --topic orders", 0).contains("topic orders"));
    assert!(operator.run("offset list orders").stdout.starts_with("TOPIC"));

    operator.cluster.state().groups.clear();
    operator.diagnose("explain orders", 0);
    operator.run("context edit prod --max-lag orders=1m");
    operator.diagnose("explain orders", 2);
}
