//! Elections at the end of `kr reassign run`, if an earlier run has already moved the replicas.

use super::Fixture;

const ELECT_LEADERS: i16 = 43;
const ADVICE: &str = "`kr partition leaders elect --preferred --topic orders`";

/// Returns a cluster in which broker 2 leads three partitions that prefer broker 1, and the run of a plan for two of them.
fn moved_without_election(rules: &str) -> (Fixture, String) {
    let fixture = Fixture::with(rules);
    for index in 0..3 {
        fixture.cluster.state().partition("orders", index).leader = 2;
    }
    let run = format!("reassign run {}", fixture.plan(0..2, "[1,2,3]"));
    (fixture, run)
}

fn leaders(fixture: &Fixture) -> [i32; 3] {
    [0, 1, 2].map(|index| fixture.cluster.state().partition("orders", index).leader)
}

fn assert_only_warns(fixture: &Fixture, line: &str) {
    let ran = fixture.line(line);
    assert!(ran.code == 0 && ran.stderr.contains(ADVICE), "{}", ran.page());
}

#[test]
fn repeated_run_elects_only_the_leaders_of_the_plan() {
    let (fixture, run) = moved_without_election("max_blast = 2");

    let preview = fixture.line(&format!("{run} --dry-run"));
    assert!(preview.stdout.contains("Would elect the planned leader of 2 partitions"), "{}", preview.page());
    // Without a terminal, nobody can be asked.
    assert_only_warns(&fixture, &run);
    assert_eq!(leaders(&fixture), [2, 2, 2]);

    for _ in 0..2 {
        let ran = fixture.line(&format!("{run} --yes"));
        assert!(ran.code == 0 && !ran.stderr.contains(ADVICE), "{}", ran.page());
        assert_eq!(leaders(&fixture), [1, 1, 2]);
        assert_eq!(fixture.cluster.count(ELECT_LEADERS), 1);
    }
}

#[test]
fn safety_rules_prevent_the_election_without_failing_the_run() {
    for rule in ["max_blast = 1", "read_only = true", r#"protected = ["partition.elect"]"#] {
        let (fixture, run) = moved_without_election(rule);
        assert_only_warns(&fixture, &format!("{run} --yes"));
        assert_eq!(leaders(&fixture), [2, 2, 2], "{rule}");
    }
}

#[test]
fn cluster_without_elections_gets_a_warning() {
    let (fixture, run) = moved_without_election("");
    fixture.cluster.state().apis.remove(&ELECT_LEADERS);

    assert_only_warns(&fixture, &format!("{run} --dry-run"));
    assert_only_warns(&fixture, &format!("{run} --yes"));
}

#[test]
fn planned_leader_out_of_sync_does_not_prevent_the_other_elections() {
    let (fixture, run) = moved_without_election("");
    fixture.cluster.state().partition("orders", 0).isr = vec![2, 3];

    let ran = fixture.line(&format!("{run} --yes -q"));
    assert!(ran.code == 1 && ran.stderr.contains(ADVICE), "{}", ran.page());
    assert_eq!(leaders(&fixture), [2, 1, 2]);
}
