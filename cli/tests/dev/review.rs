//! Makes each kind of harm by every route, and expects the same verdict: as a user who is no super user, while a broker
//! is down and a partition is being reassigned.

use std::io::Write as _;
use std::process::Stdio;

use kr_client::admin::TopicPartition;
use kr_test_support::sample::sample_by;
use kr_tui::change::ChangeRequest;
use kr_wire::ids::{NodeId, PartitionId};

use super::{User, text, words};

const CLUSTER: &str = "\
topics:
  - {name: degraded, assign: [[1, 2, 3]]}
  - {name: single, assign: [[1]]}
  - {name: pair, assign: [[1, 2]], configs: {min.insync.replicas: 1}}
  - {name: kept, assign: [[1]]}
  - {name: moving, assign: [[1]], configs: {min.insync.replicas: 1}}
acls:
  - {principal: ops, allow: [alter, alter-configs, describe-configs], cluster: true}
  - {principal: ops, allow: all, topic: '*'}
  - {principal: ops, allow: describe, group: '*'}
  - {principal: node, allow: cluster-action, cluster: true}
users:
  - {name: ops, password: 'file:secret'}
";

#[derive(Clone, Copy, PartialEq)]
enum Verdict {
    /// Exit code 6, even with `--yes`.
    Refused,
    /// Exit code 6 in a script without `--yes`.
    NeedsYes,
    Warned,
}

struct Harm {
    /// Part of the warning or refusal.
    says: &'static str,
    verdict: Verdict,
    command: &'static str,
    file: &'static str,
    /// Commands of a super user. The undo of the last one does the harm.
    history: &'static [&'static str],
    /// Change on the screen, if it has one.
    screen: Option<ChangeRequest>,
}

fn edit(topic: &str, key: &str, value: &str) -> Option<ChangeRequest> {
    Some(ChangeRequest::EditConfig {
        topic: topic.into(),
        key: key.to_owned(),
        value: Some(value.to_owned()),
    })
}

fn reassign(topic: &str, replicas: &[i32]) -> Option<ChangeRequest> {
    let replicas = replicas.iter().copied().map(NodeId).collect();
    Some(ChangeRequest::Reassign(TopicPartition::new(topic, PartitionId(0)), replicas))
}

fn lockouts() -> Vec<Harm> {
    vec![
        Harm {
            says: "lock out this user: User:ops would lose alter on the cluster",
            verdict: Verdict::Refused,
            command: "acl remove --principal ops --op alter --cluster",
            file: "scope: {acls: ops}\nacls: []",
            history: &[
                "acl remove --principal ops --op alter --cluster",
                "acl add --allow ops --op alter --cluster",
            ],
            screen: None,
        },
        Harm {
            says: "lock out brokers and controllers that are not super users: User:node would lose cluster-action",
            verdict: Verdict::Refused,
            command: "acl remove --principal node",
            file: "scope: {acls: node}\nacls: []",
            history: &[
                "acl remove --principal node --unsafe",
                "acl add --allow node --op cluster-action --cluster",
            ],
            screen: None,
        },
        Harm {
            says: "credential of user \"ops\" would be deleted",
            verdict: Verdict::Refused,
            command: "user delete ops",
            file: "scope: {users: ops}\nusers: []",
            history: &["user delete ops", "apply FILE --section users"],
            screen: None,
        },
        Harm {
            says: "takes this access away",
            verdict: Verdict::Warned,
            command: "acl add --deny app --op write --topic kept",
            file: "scope: {acls: app}\nacls: [{principal: app, deny: write, topic: kept}]",
            history: &["acl add --deny app --op write --topic kept", "acl remove --principal app"],
            screen: None,
        },
    ]
}

fn stopped_writes() -> Vec<Harm> {
    vec![
        Harm {
            says: "degraded-0 keeps 2 replicas in sync and needs 3",
            verdict: Verdict::NeedsYes,
            command: "topic config set degraded min.insync.replicas=3",
            file: "scope: {topics: degraded}\ntopics: [{name: degraded, configs: {min.insync.replicas: 3}}]",
            history: &[
                "topic config set degraded min.insync.replicas=3",
                "topic config unset degraded min.insync.replicas",
            ],
            screen: edit("degraded", "min.insync.replicas", "3"),
        },
        Harm {
            says: "single-0 keeps 1 replica in sync and needs 2: writes with acks=all will be rejected until",
            verdict: Verdict::NeedsYes,
            command: "topic set-rf single 2",
            file: "scope: {topics: single}\ntopics: [{name: single, replication_factor: 2}]",
            history: &["reassign run PLAN:single:1,2", "reassign run PLAN:single:1"],
            screen: reassign("single", &[1, 2]),
        },
        Harm {
            says: "waits until the new replicas of 1 partition are in sync",
            verdict: Verdict::Warned,
            command: "topic config set moving min.insync.replicas=2",
            file: "scope: {topics: moving}\ntopics: [{name: moving, configs: {min.insync.replicas: 2}}]",
            history: &[
                "topic config set moving min.insync.replicas=2",
                "topic config set moving min.insync.replicas=1",
            ],
            screen: edit("moving", "min.insync.replicas", "2"),
        },
    ]
}

fn lost_records() -> Vec<Harm> {
    vec![
        Harm {
            says: "topic pair: topic with one replica",
            verdict: Verdict::NeedsYes,
            command: "topic set-rf pair 1",
            file: "scope: {topics: pair}\ntopics: [{name: pair, replication_factor: 1}]",
            history: &["reassign run PLAN:pair:1", "reassign run PLAN:pair:1,2"],
            screen: reassign("pair", &[1]),
        },
        Harm {
            says: "older records will be deleted (5 at present)",
            verdict: Verdict::NeedsYes,
            command: "topic config set kept retention.ms=1",
            file: "scope: {topics: kept}\ntopics: [{name: kept, configs: {retention.ms: 1}}]",
            history: &["topic config set kept retention.ms=1", "topic config unset kept retention.ms"],
            screen: edit("kept", "retention.ms", "1"),
        },
        Harm {
            says: "deletes topic \"doomed\" with at most 5 records",
            verdict: Verdict::NeedsYes,
            command: "topic delete doomed",
            file: "scope: {topics: doomed}\ntopics: []",
            history: &["topic create doomed --assign 1"],
            screen: Some(ChangeRequest::DeleteTopic("doomed".into())),
        },
    ]
}

impl User {
    /// Starts three nodes with SCRAM and Kafka's own timers from a cluster file.
    pub(super) fn with_secured_cluster(content: &str) -> Self {
        let user = Self::new();
        user.file("secret", "s3cret");
        let file = user.file("first.yaml", content);
        user.done(&[words("dev up -d --port 0 --secure scram --profile real --file"), vec![&file]].concat());
        user
    }

    /// Runs a command with this input, and returns its exit code and standard error.
    pub(super) fn run_with_input(&self, args: &[&str], input: &str) -> (i32, String) {
        let mut child = self
            .command(args)
            .stdin(Stdio::piped())
            .stdout(Stdio::null())
            .stderr(Stdio::piped())
            .spawn()
            .unwrap();
        // A command that fails early does not read its input.
        let _ = child.stdin.take().unwrap().write_all(input.as_bytes());
        let output = child.wait_with_output().unwrap();
        (output.status.code().unwrap(), text(&output.stderr))
    }

    /// Runs a line as the super user. `FILE` is the cluster file, and `PLAN:TOPIC:BROKERS` a plan for one partition.
    fn change(&self, line: &str) {
        let word = |word: &str| match word.strip_prefix("PLAN:").and_then(|rest| rest.split_once(':')) {
            Some((topic, replicas)) => {
                let partition = format!(r#"{{"topic":"{topic}","partition":0,"replicas":[{replicas}]}}"#);
                self.file("plan.json", &format!(r#"{{"version":1,"partitions":[{partition}]}}"#))
            }
            None if word == "FILE" => self.file("all.yaml", CLUSTER),
            None => word.to_owned(),
        };
        let args: Vec<String> = words(line).into_iter().chain(["--yes"]).map(word).collect();
        self.done(&args.iter().map(String::as_str).collect::<Vec<_>>());
    }
}

/// Returns the arguments and the input of each route to a harm.
fn routes(harm: &Harm, undo_id: &str) -> Vec<(Vec<String>, String)> {
    let owned = |line: &str| words(line).into_iter().map(str::to_owned).collect::<Vec<_>>();
    // The records that were written since make the undo of a creation a conflict. Only the command states the loss.
    let loses_records = harm.says.contains("records");
    let [conflict, unstated] =
        ["--unsafe", "--unsafe=unstated-loss"].map(|it| if loses_records { it } else { "" });
    let mut routes = vec![
        (owned(harm.command), String::new()),
        (owned(&format!("apply - --prune {unstated}")), harm.file.to_owned()),
        (owned(&format!("undo {undo_id} {conflict}")), String::new()),
    ];
    routes.extend(harm.screen.iter().map(|request| (request.command(false, "dev").words, String::new())));
    routes
}

#[test]
fn every_route_to_a_harm_gets_the_same_verdict() {
    let user = User::with_secured_cluster(CLUSTER);
    let harms: Vec<Harm> = [lockouts(), stopped_writes(), lost_records()].into_iter().flatten().collect();
    let undo_id = |harm: &Harm| {
        harm.history.iter().for_each(|line| user.change(line));
        user.done(&words("journal -o name")).lines().last().unwrap().to_owned()
    };
    let undo_ids: Vec<String> = harms.iter().map(undo_id).collect();
    ["kept", "doomed"].into_iter().for_each(|topic| user.produce(topic, 0..5));
    let megabytes = format!("{}\n", "x".repeat(100_000)).repeat(40);
    for topic in ["single", "moving"] {
        assert_eq!(user.run_with_input(&["produce", topic, "--compression", "none"], &megabytes).0, 0);
    }
    user.done(&["dev", "stop", "3", "--wait"]);
    user.done(&[
        "dev",
        "fault",
        "add",
        "--api",
        "Fetch",
        "--from",
        "node",
        "--topic",
        "moving",
        "--error",
        "KAFKA_STORAGE_ERROR",
    ]);
    user.change("reassign run PLAN:moving:1,2 --no-wait");
    let (before, login) = (user.done(&["export"]), user.login("ops"));

    for (harm, undo_id) in
        sample_by("harms", 2, harms.iter().zip(&undo_ids), |(harm, _)| harm.command.to_owned())
    {
        for (route, input) in routes(harm, undo_id) {
            let check = |options: &[&str], code| {
                let args: Vec<&str> = route
                    .iter()
                    .map(String::as_str)
                    .chain(["--command-config", &login])
                    .chain(options.iter().copied())
                    .collect();
                let (found, said) = user.run_with_input(&args, &input);
                assert!(found == code && said.contains(harm.says), "{args:?} ended with {found}:\n{said}");
            };
            match harm.verdict {
                Verdict::Refused => [["--dry-run"], ["--yes"]].iter().for_each(|options| check(options, 6)),
                Verdict::NeedsYes => [(&["--dry-run"][..], 0), (&[], 6)]
                    .into_iter()
                    .for_each(|(options, code)| check(options, code)),
                Verdict::Warned => check(&["--dry-run"], 0),
            }
        }
    }
    assert_eq!(user.done(&["export"]), before);
    let (code, said) = user.run_with_input(
        &words("apply - --prune --yes -q --unsafe=unstated-loss"),
        "scope: {topics: doomed}\ntopics: []",
    );
    assert!(code == 0 && said.contains("at most 5 records"), "the real run reports the records too: {said}");
}
