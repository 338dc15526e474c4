//! A user who has all rights on one prefix, and no others.

use std::process::Stdio;
use std::time::Duration;

use super::denials::{run_with, start};
use super::partial_rights::all_lines;
use super::{User, text, within, words};

struct Team {
    admin: User,
    login: String,
}

impl Team {
    fn new(options: &str) -> Self {
        let admin = User::new();
        let login = start(&admin, options);
        admin.done(&words("acl add --allow alice --op all -t team. -g team. --prefix --yes"));
        Self { admin, login }
    }

    /// Returns the exit code, and all that the command has printed.
    fn run(&self, line: &str) -> (i32, String) {
        let output = run_with(&self.admin, &self.login, line);
        (output.status.code().unwrap(), text(&output.stdout) + &text(&output.stderr))
    }

    fn expect(&self, line: &str, wanted_code: i32, part: &str) {
        let (code, printed) = self.run(line);
        assert!(code == wanted_code && printed.contains(part), "{line}: exit code {code}: {printed}");
    }
}

#[test]
fn everyday_tasks_need_no_other_rights() {
    let team = Team::new("-n 1 --topic other:1");
    let folder = tempfile::tempdir().unwrap();
    let file = "scope: {topics: [team.new.*]}\ntopics: [{name: team.new.a, partitions: 1}]";
    std::fs::write(folder.path().join("team.yaml"), file).unwrap();

    for line in all_lines("OWN_TASKS") {
        let (code, printed) = team.run(&line.replace("{folder}", folder.path().to_str().unwrap()));
        // The comments of an export explain its missing sections.
        let names_right = printed.lines().any(|line| line.contains("user needs") && !line.starts_with('#'));
        assert!(code == 0 && !names_right, "{line}: exit code {code}: {printed}");
    }
}

#[test]
fn data_beyond_the_prefix_gets_no_all_clear() {
    let team = Team::new("-n 1 --topic team.orders:1 --topic other:1");
    team.admin.done(&words("group create team.stray -t other --to latest"));

    for line in ["doctor", "explain", "pulse"] {
        team.expect(line, 0, "Healthy: the 1 topic and 1 group that this user can see");
    }
    team.expect("doctor -o prometheus", 0, "kr_doctor_check_skipped");
    team.expect("explain team.odrers", 5, "among those that this user can see");
    team.expect("doctor --only Q01", 5, "Health unknown");
    team.expect("wait --for isr-full", 5, "cannot confirm");
    team.expect("topic list", 0, "note: limited to what this user can see: topics");
    team.expect("topic list te --prefix", 0, "Describe on all topics that start with \"te\"");
    team.expect("group list te --prefix", 0, "Describe on all groups that start with \"te\"");
    team.expect("offset export team.stray", 0, "can see: committed offsets");
    team.expect("export team. --prefix", 0, "Topics have no scope");
    team.expect("export team. --prefix --section topics,acls", 1, "error: cannot list ACLs");
}

#[test]
fn hidden_topic_of_a_member_is_reported() {
    let team = Team::new("-n 1 --topic team.orders:1 --topic other:1");
    team.admin.done(&words("group create team.app -t team.orders --to latest"));
    let mut consume = team.admin.command(&words("consume team.orders other -g team.app --follow"));
    let mut member = consume.stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap();

    let is_reported =
        within(Duration::from_secs(60), || team.run("group lag team.app").1.contains("needs Describe"));
    let (code, printed) = team.run("wait --for lag=team.app<1 --timeout 1s");
    member.kill().unwrap();
    member.wait().unwrap();

    assert!(is_reported && code != 0, "{printed}");
}
