//! Tests of `kr dev` with real processes. Each test has its own data directory.

mod acls;
mod arrivals;
mod cluster_file;
mod confirmed_transactions;
mod container;
mod contents;
mod copy;
mod data_directories;
mod deletions;
mod denials;
mod diagnosis;
mod directories;
mod documents;
mod drafts;
mod elections;
mod environments;
mod exporter;
mod fault_rules;
mod faults;
mod findings;
mod fixture;
mod guesses;
mod hints;
mod interchange;
mod interrupted_changes;
mod kafka_scripts;
mod lab;
mod nodes;
mod on_call;
mod one_answer;
mod other_clusters;
mod own_prefix;
mod partial_rights;
mod perf;
mod positions;
mod procedures;
mod produce;
mod produce_review;
mod projects;
mod prompts;
#[expect(dead_code, reason = "the tests in `it` use the rest")]
#[path = "../it/pty.rs"]
mod pty;
mod quorum;
mod random_plans;
mod recipes;
mod regex;
mod rehearse;
mod rejected_retries;
mod resend;
mod reset_positions;
mod restarts;
mod review;
mod review_layout;
// Other systems deliver loopback data with a delay, so that a step could end too early.
#[cfg(target_os = "linux")]
mod round_trips;
mod run;
mod running;
mod safe_defaults;
mod saved_plans;
mod schema_registry;
mod screen;
mod secure;
mod selection;
mod share_offsets;
mod silent_incidents;
mod slow;
mod snapshots;
mod stalls;
mod targets;
mod throttle_cleanup;
mod throttled_move;
mod topic_formats;
mod topic_selection;
mod trace;
mod twins;
#[expect(dead_code, reason = "the tests in `it` use the rest")]
#[path = "../it/typing.rs"]
mod typing;
mod uncommitted;
mod undo_identities;
mod undo_topics;
mod waiting;
mod way_back;

use std::ffi::OsString;
use std::io::{BufRead, BufReader, Write};
use std::net::TcpListener;
use std::path::Path;
use std::process::{Child, Command, Output, Stdio};
use std::time::{Duration, Instant};

use kr_test_support::journal::with_last_id;
use kr_test_support::machine;
use kr_test_support::process::{self, Signal};
use serde_json::Value;
use tempfile::TempDir;

/// User with an empty home directory. Dropping it stops all clusters that still run.
struct User {
    home: TempDir,
}

impl User {
    fn new() -> Self {
        machine::raise_file_limit();
        Self { home: tempfile::tempdir().expect("a temporary directory can be created") }
    }

    fn command(&self, args: &[&str]) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_kr"));
        let journal = self.home.path().join(".local/state/kr/journal.jsonl");
        command.args(with_last_id(args, Some(&journal))).env_clear().envs(environment(self.home.path()));
        command
    }

    fn kr(&self, args: &[&str]) -> Output {
        self.command(args).stdin(Stdio::null()).output().expect("kr runs")
    }

    /// Returns the standard output of a command, which must succeed.
    fn done(&self, args: &[&str]) -> String {
        let output = self.kr(args);
        assert!(output.status.success(), "kr {args:?}: {output:?}");
        text(&output.stdout)
    }

    /// Returns the first item of the command's JSON output.
    fn item(&self, args: &[&str]) -> Value {
        first_item(&self.done(&[args, &["-o", "json"]].concat()))
    }

    /// Returns the exit code and standard error of a command, which must fail.
    fn fails(&self, args: &[&str]) -> (i32, String) {
        let output = self.kr(args);
        assert!(!output.status.success(), "kr {args:?}: {output:?}");
        (output.status.code().expect("not ended by a signal"), text(&output.stderr))
    }

    fn produce(&self, topic: &str, records: std::ops::Range<u32>) {
        self.produce_with(&[topic], records);
    }

    fn produce_with(&self, args: &[&str], records: std::ops::Range<u32>) {
        let mut child = self
            .command(&[&["produce"], args].concat())
            .stdin(Stdio::piped())
            .stderr(Stdio::null())
            .spawn()
            .expect("kr runs");
        let mut stdin = child.stdin.take().expect("the stream is piped");
        for record in records {
            writeln!(stdin, "{record}").expect("the process reads its input");
        }
        drop(stdin);
        assert!(child.wait().expect("the process ends").success());
    }

    fn consume_text(&self, topic: &str) -> String {
        self.done(&["consume", topic])
    }

    fn consume(&self, topic: &str) -> Vec<u32> {
        let text = self.consume_text(topic);
        let mut records: Vec<_> =
            text.lines().map(|line| line.parse().expect("the value is a number")).collect();
        records.sort_unstable();
        records
    }
}

impl Drop for User {
    fn drop(&mut self) {
        let _ = self.kr(&["dev", "down", "--all"]);
    }
}

/// Returns the variables of a user with this home directory. Their clusters do not report how full the machine's disk is.
fn environment(home: &Path) -> [(&'static str, OsString); 3] {
    let path = std::env::var_os("PATH").unwrap_or_default();
    [("HOME", home.into()), ("PATH", path), ("KR_TEST_EMPTY_DISK", "1".into())]
}

/// Returns what a terminal shows of a command: its output, and then its messages.
fn page(output: &Output) -> String {
    text(&output.stdout) + &text(&output.stderr)
}

fn text(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).into_owned()
}

/// Returns the value of `--port` for a cluster that starts again. With 0, another test could take its ports meanwhile.
fn lasting_port() -> String {
    machine::reserve_ports().to_string()
}

fn words(line: &str) -> Vec<&str> {
    line.split_whitespace().collect()
}

/// Returns the seeds of a random test: those in `KR_TEST_SEEDS`, or the usual ones.
fn seeds(usual: std::ops::Range<u64>) -> std::ops::Range<u64> {
    std::env::var("KR_TEST_SEEDS").map_or(usual, |seeds| {
        let (first, end) = seeds.split_once("..").expect("a range such as 0..200");
        first.parse().expect("a number")..end.parse().expect("a number")
    })
}

fn first_item(document: &str) -> Value {
    let document: Value = serde_json::from_str(document).expect("the output is JSON");
    document["items"][0].clone()
}

/// Sends a signal, which is named as in the options of `kill`.
fn signal(name: &str, pid: u64) {
    let signal = match name {
        "-CONT" => Signal::CONT,
        "-HUP" => Signal::HUP,
        "-INT" => Signal::INT,
        "-KILL" => Signal::KILL,
        "-QUIT" => Signal::QUIT,
        "-STOP" => Signal::STOP,
        "-TERM" => Signal::TERM,
        _ => panic!("unknown signal {name}"),
    };
    process::signal(signal, pid);
}

#[test]
fn records_survive_node_faults_and_a_killed_process() {
    let user = User::new();
    let up = user.item(&["dev", "up", "-d", "--port", &lasting_port(), "--topic", "orders:3:3"]);
    assert_eq!(up["already_running"], false);
    user.produce("orders", 0..500);
    user.done(&["dev", "kill", "@leader:orders-0"]);
    user.produce("orders", 500..1000);
    user.done(&["dev", "start", "all", "--wait"]);
    assert_eq!(user.consume("orders"), (0..1000).collect::<Vec<_>>());

    signal("-KILL", up["pid"].as_u64().expect("the value is a process id"));
    let again = user.item(&["dev", "up", "-d"]);
    for same in ["cluster_id", "bootstrap_servers", "nodes"] {
        assert_eq!(again[same], up[same], "{same}");
    }
    assert_eq!(user.consume("orders"), (0..1000).collect::<Vec<_>>());

    user.done(&["dev", "down"]);
    assert_eq!(user.item(&["dev", "status"])["state"], "down");
    user.item(&["dev", "up", "-d"]);
    assert_eq!(user.consume("orders"), (0..1000).collect::<Vec<_>>());
}

#[test]
fn second_up_reports_the_running_cluster() {
    let user = User::new();
    let first = user.item(&["dev", "up", "-d", "-n", "1", "--port", "0"]);
    let second = user.item(&["dev", "up", "-n", "1"]);
    assert_eq!(second["already_running"], true);
    assert_eq!(second["pid"], first["pid"]);
    assert_eq!(first["ports"].as_array().map(Vec::len), Some(2), "a broker and a controller: {first}");
    assert_eq!(second["ports"], first["ports"]);
    assert!(user.done(&["dev", "up", "-d"]).contains("is already running"));
    let listed = user.item(&["dev", "list"]);
    assert_eq!((&listed["name"], &listed["running"]), (&Value::from("dev"), &Value::from(true)));
}

#[test]
fn context_of_the_cluster_is_used_by_default() {
    let user = User::new();
    let up = user.item(&["dev", "up", "-d", "-n", "1", "--port", "0", "--name", "mine"]);
    assert_eq!(up["kr_context"], "mine");
    let info = user.item(&["cluster", "info"]);
    assert_eq!(info["cluster_id"], up["cluster_id"]);
    let variables = user.done(&["dev", "env", "--name", "mine"]);
    let servers = up["bootstrap_servers"].as_str().expect("the value is a string");
    assert!(variables.contains(&format!("export KR_BOOTSTRAP={servers}\n")), "{variables}");
}

#[test]
fn faults_affect_their_targets_and_invalid_targets_are_rejected() {
    let user = User::new();
    user.done(&["dev", "up", "-d", "--port", "0"]);
    assert_eq!(user.item(&["dev", "pause", "2"])["state"], "paused");
    let (code, message) = user.fails(&["dev", "stop", "2"]);
    assert_eq!((code, message.trim()), (1, "error: node 2 is paused; resume it first"));
    assert_eq!(user.item(&["dev", "resume", "2"])["changed"], true);
    let killed = user.item(&["dev", "kill", "@controller", "--wait"]);
    assert_eq!(killed["state"], "killed");
    let status = user.item(&["dev", "status"]);
    assert_eq!(status["state"], "ready");
    assert_ne!(status["controller"], killed["node"]);
    assert_eq!(user.item(&["dev", "stop", "all"])["changed"], Value::from(killed["node"] != 1));
    assert_eq!(user.fails(&["dev", "kill", "boss"]).0, 2);
    assert_eq!(user.fails(&["dev", "kill", "9"]).0, 1);
    assert_eq!(user.fails(&["dev", "kill", "1", "--name", "other"]).0, 1);
}

#[test]
fn network_partition_between_groups_of_nodes_can_be_healed() {
    let user = User::new();
    user.done(&["dev", "up", "-d", "--port", "0", "--topic", "orders:3:3"]);
    let before = user.item(&["dev", "status"]);
    let alone = before["controller"].as_u64().expect("the value is a node id");
    let addresses = before["bootstrap"].as_str().expect("addresses").split(',').zip(1_u64..);
    let others: Vec<_> = addresses.filter(|(_, id)| *id != alone).map(|(address, _)| address).collect();
    let others = others.join(",");
    let cut = user.done(&["dev", "partition", "@controller"]);
    assert!(cut.contains("CANNOT REACH"), "{cut}");
    // The other nodes elect a new controller, which elects partition leaders among them. Clients connected to them
    // continue to work.
    let deadline = Instant::now() + Duration::from_secs(60);
    loop {
        let topic = user.item(&["topic", "describe", "orders", "-b", &others]);
        let partitions = topic["partitions"].as_array().expect("the value is a list");
        if partitions.iter().all(|partition| partition["leader"].as_u64().is_some_and(|id| id != alone)) {
            break;
        }
        assert!(Instant::now() < deadline, "{topic}");
        std::thread::sleep(Duration::from_millis(100));
    }
    user.produce_with(&["orders", "-b", &others], 0..100);
    assert!(user.done(&["dev", "status"]).contains("cannot reach"));
    let (code, error) = user.fails(&["dev", "partition", "1,2", "2,3"]);
    assert_eq!((code, error.as_str()), (1, "error: node 2 is in two groups\n"));
    let healed = user.item(&["dev", "heal", "--wait"]);
    assert_eq!((&healed["state"], &healed["changed"]), (&Value::from("running"), &Value::from(true)));
    assert_eq!(user.consume("orders"), (0..100).collect::<Vec<_>>());
}

#[test]
fn run_provides_a_cluster_and_returns_the_exit_code_of_the_command() {
    let user = User::new();
    let kr = env!("CARGO_BIN_EXE_kr");
    let script = format!("{kr} -q topic create made --partitions 2 >&2 && {kr} topic list -o name; exit 7");
    let output = user.kr(&["dev", "run", "--", "sh", "-c", &script]);
    assert_eq!(output.status.code(), Some(7), "{output:?}");
    assert_eq!(text(&output.stdout), "made\n");
    assert!(user.done(&["dev", "list"]).contains("no clusters"));
}

/// A test that injects faults into its own cluster must not affect other clusters.
#[test]
fn commands_use_the_cluster_of_the_environment() {
    let user = User::new();
    for name in ["dev", "other"] {
        user.item(&["dev", "up", "-d", "-n", "1", "--port", "0", "--name", name]);
    }
    let kr = env!("CARGO_BIN_EXE_kr");
    let script = format!("{kr} dev up >&2 && {kr} dev kill 1 >&2 && {kr} dev status -o json");
    let status = first_item(&user.done(&["dev", "run", "-n", "1", "--", "sh", "-c", &script]));
    assert!(status["name"].as_str().expect("the value is a string").starts_with("run-"), "{status}");
    assert!(!user.done(&["context", "list"]).contains("run-"), "its context is removed with it");
    assert_eq!(user.item(&["dev", "status", "--name", "dev"])["state"], "ready");

    let script =
        format!("eval \"$({kr} dev env --name other)\" && {kr} dev down && {kr} dev env -c dev -o json");
    let mut shell = Command::new("sh");
    shell.args(["-c", &script]).env("HOME", user.home.path());
    for directory in ["XDG_CONFIG_HOME", "XDG_DATA_HOME", "XDG_STATE_HOME"] {
        shell.env_remove(directory);
    }
    let output = shell.output().expect("sh runs");
    let printed = text(&output.stdout);
    let (down, variables) = printed.split_once('\n').unwrap_or_else(|| panic!("{}", text(&output.stderr)));
    assert_eq!(down, "cluster \"other\" was stopped");
    assert_eq!(first_item(variables)["name"], "dev", "an explicit context takes precedence");
}

#[test]
fn rejected_cluster_leaves_no_files() {
    let user = User::new();
    for detach in [&["-d"][..], &[]] {
        user.fails(&[&["dev", "up", "--set", "no.such.property=1"], detach].concat());
        assert!(!user.home.path().join(".local/share/kr/clusters/dev").exists());
    }
}

#[test]
fn foreground_cluster_shuts_down_cleanly_on_interrupt() {
    let user = User::new();
    let (mut child, up) = foreground(&user, &["--ephemeral", "--name", "short"]);
    let dir = up["data_dir"].as_str().expect("the value is a string").to_owned();
    assert!(Path::new(&dir).exists());
    signal("-INT", child.id().into());
    assert!(child.wait().expect("the process ends").success());
    assert!(!Path::new(&dir).exists());
}

#[test]
fn foreground_cluster_ends_after_dev_down_in_another_process() {
    let user = User::new();
    let (mut child, _) = foreground(&user, &["-n", "1"]);
    user.done(&["dev", "down"]);
    assert!(child.wait().expect("the process ends").success());
    assert!(user.done(&["dev", "down"]).contains("was not running"));
}

/// Starts a cluster in the foreground, and returns when it is ready.
fn foreground(user: &User, options: &[&str]) -> (Child, Value) {
    let args = [&["dev", "up", "--port", "0", "-o", "json"], options].concat();
    let mut child = user
        .command(&args)
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(Stdio::null())
        .spawn()
        .expect("kr runs");
    let mut document = String::new();
    let mut stdout = BufReader::new(child.stdout.take().expect("the stream is piped"));
    while !document.ends_with("\n}\n") {
        let count = stdout.read_line(&mut document).expect("the output can be read");
        assert_ne!(count, 0, "it ended with {:?}: {document}", child.wait());
    }
    (child, first_item(&document))
}

#[test]
fn taken_port_fails_with_one_line_and_a_hint() {
    let user = User::new();
    let holder = TcpListener::bind(("127.0.0.1", 0)).expect("a port is available");
    let port = holder.local_addr().expect("an address").port().to_string();
    for detach in [&["-d"][..], &[]] {
        let (code, message) = user.fails(&[&["dev", "up", "-n", "1", "--port", &port], detach].concat());
        assert_eq!(code, 1);
        let lines: Vec<_> = message.lines().collect();
        assert!(lines[0].starts_with(&format!("error: port {port} is in use")), "{message}");
        assert!(lines.len() == 2 && lines[1].starts_with("hint: "), "{message}");
    }
    assert!(user.done(&["dev", "list"]).contains("no clusters"));
}

#[test]
fn low_limit_of_open_files_fails_with_one_line_and_a_hint() {
    let user = User::new();
    let kr = env!("CARGO_BIN_EXE_kr");
    let output = Command::new("sh")
        .args(["-c", &format!("ulimit -n 100 && exec {kr} dev up --port 0")])
        .env("HOME", user.home.path())
        .stdin(Stdio::null())
        .output()
        .expect("sh runs");
    assert_eq!(output.status.code(), Some(1), "{output:?}");
    assert_eq!(
        text(&output.stderr),
        "error: this process may open 100 files, but a cluster of 3 nodes needs 232\n\
         hint: raise the hard limit: as root with `ulimit -n 1024`, or in Docker with --ulimit nofile=1024\n"
    );
}

#[test]
fn low_soft_limit_of_open_files_does_not_make_brokers_unreachable() {
    let user = User::new();
    user.done(&["dev", "up", "-d", "-n", "6", "--port", "0"]);
    let output = Command::new("sh")
        .args(["-c", &format!("ulimit -S -n 14 && exec {} logdir list", env!("CARGO_BIN_EXE_kr"))])
        .env_clear()
        .env("HOME", user.home.path())
        .output()
        .expect("sh runs");
    assert!(output.status.success() && output.stderr.is_empty(), "{output:?}");
}

#[test]
fn programs_of_the_user_keep_the_limit_of_open_files() {
    let user = User::new();
    let with_low_limit = |line: &str| {
        let mut shell = Command::new("sh");
        shell.args(["-c", &format!("ulimit -S -n 200 && exec \"$0\" {line}"), env!("CARGO_BIN_EXE_kr")]);
        shell.env_clear().env("HOME", user.home.path()).output().expect("sh runs")
    };

    let run = with_low_limit("dev run -n 1 -- /bin/sh -c 'ulimit -S -n'");
    assert_eq!(text(&run.stdout), "200\n", "{run:?}");

    let proxy = "--proxy-command 'echo limit $(ulimit -S -n) for %h:%p >&2; false'";
    let failed = with_low_limit(&format!("topic list -b {} {proxy}", machine::CLOSED_ADDRESS));
    assert!(text(&failed.stderr).contains("limit 200"), "{failed:?}");
}

#[test]
fn disk_of_a_test_cluster_is_empty_unlike_that_of_the_machine() {
    for is_test_cluster in [true, false] {
        let user = User::new();
        let mut up = user.command(&words("dev up -d -n 1 --port 0"));
        if !is_test_cluster {
            up.env_remove("KR_TEST_EMPTY_DISK");
        }
        assert!(up.output().expect("kr runs").status.success());

        let dir = user.item(&["logdir", "list"]);
        assert_eq!(dir["usable_bytes"] == dir["total_bytes"], is_test_cluster, "{dir}");
    }
}

#[test]
fn deleting_data_needs_consent() {
    let user = User::new();
    let up = user.item(&["dev", "up", "-d", "-n", "1", "--port", "0"]);
    let dir = up["data_dir"].as_str().expect("the value is a string").to_owned();
    assert_eq!(user.fails(&["dev", "down", "--delete"]).0, 6);
    assert_eq!(user.item(&["dev", "status"])["state"], "ready");
    user.done(&["dev", "down", "--delete", "--yes"]);
    assert!(!Path::new(&dir).exists());
}

#[test]
fn produce_fails_within_its_timeout_if_the_cluster_is_down() {
    let user = User::new();
    user.done(&["dev", "up", "-d", "-n", "1", "--port", "0", "--topic", "orders"]);
    let mut child = user
        .command(&["produce", "orders", "--timeout", "2s"])
        .stdin(Stdio::piped())
        .stderr(Stdio::null())
        .spawn()
        .expect("kr runs");
    let mut stdin = child.stdin.take().expect("the stream is piped");
    writeln!(stdin, "first").expect("the process reads its input");
    let arrived = || user.consume_text("orders") == "first\n";
    assert!(within(Duration::from_secs(120), arrived), "the first record is written while the cluster runs");
    user.done(&["dev", "kill", "all"]);
    writeln!(stdin, "second").expect("the process reads its input");
    drop(stdin);
    let mut status = None;
    let ended = || {
        status = child.try_wait().expect("the status is available");
        status.is_some()
    };
    assert!(within(Duration::from_secs(60), ended), "it does not wait forever");
    assert!(!status.expect("the process has ended").success());
}

/// Returns true if the condition becomes true within the time limit.
fn within(timeout: Duration, mut condition: impl FnMut() -> bool) -> bool {
    let began = Instant::now();
    while !condition() {
        if began.elapsed() > timeout {
            return false;
        }
        std::thread::sleep(Duration::from_millis(20));
    }
    true
}

#[test]
fn down_removes_the_files_of_a_killed_ephemeral_cluster() {
    let user = User::new();
    let up = user.item(&["dev", "up", "-d", "-n", "1", "--port", "0", "--ephemeral"]);
    signal("-KILL", up["pid"].as_u64().expect("the value is a number"));
    // The status is an error if the process dies while it is asked.
    let is_down =
        || text(&user.kr(&["dev", "status", "-o", "jsonpath=$.items[0].state"]).stdout).trim() == "down";
    assert!(within(Duration::from_secs(120), is_down));
    user.done(&["dev", "down"]);
    assert_eq!(user.fails(&["dev", "status"]).0, 1, "the cluster is gone");
}

#[test]
fn share_group_is_created_with_its_start_offsets() {
    let user = User::new();
    user.done(&["dev", "up", "-d", "-n", "1", "--port", "0", "--topic", "jobs:1:1"]);
    user.produce("jobs", 0..3);
    user.done(&["group", "create", "packers", "--type", "share", "--topic", "jobs", "--to", "1"]);
    assert_eq!(user.done(&["consume", "jobs", "--share", "packers", "-f", "%o "]).trim(), "1 2");
}

#[test]
fn copy_of_a_share_group_is_a_share_group() {
    let user = User::new();
    user.done(&["dev", "up", "-d", "-n", "1", "--port", "0", "--topic", "jobs:1:1"]);
    user.produce("jobs", 0..3);
    user.done(&["group", "create", "packers", "--type", "share", "--topic", "jobs", "--to", "1"]);
    user.done(&["group", "create", "billing", "--topic", "jobs", "--to", "1"]);
    let type_of = |group| user.item(&["group", "describe", group])["type"].clone();
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("offsets").display().to_string();

    for (group, cloned) in [("packers", "a"), ("billing", "c")] {
        let original = type_of(group);
        user.done(&["group", "clone", group, cloned]);
        assert_eq!(type_of(cloned), original);

        for format in ["json", "csv"] {
            std::fs::write(&file, user.done(&["offset", "export", group, "-o", format])).unwrap();
            user.done(&["group", "delete", group, "--yes"]);
            user.done(&["offset", "import", &file, "--yes"]);
            assert_eq!(type_of(group), original, "{format}");
        }
    }
    assert_eq!(user.done(&["consume", "jobs", "--share", "a", "-f", "%o "]).trim(), "1 2");

    let again = user.done(&words("group create packers -t jobs --to earliest --if-not-exists -o json"));
    assert!(again.contains(r#""actual": "Share""#), "{again}");
}

/// Runs group commands against a real group coordinator: reset, export, clone and delete.
#[test]
fn groups_are_reset_exported_cloned_and_deleted() {
    let user = User::new();
    user.done(&["dev", "up", "-d", "-n", "1", "--port", "0", "--topic", "orders:2:1"]);
    user.produce("orders", 0..10);
    user.done(&["group", "create", "billing", "--topic", "orders", "--to", "earliest"]);
    let group = user.item(&["group", "describe", "billing"]);
    assert_eq!((&group["state"], &group["lag"]), (&Value::from("Empty"), &Value::from(10)));
    let preview = user.item(&["group", "reset", "billing", "--all-topics", "--to", "latest", "--dry-run"]);
    assert_eq!(preview["read_again"], 0);
    assert_eq!(user.item(&["group", "describe", "billing"])["lag"], 10);
    assert_eq!(user.fails(&["group", "reset", "billing", "--all-topics", "--to", "latest"]).0, 6);
    user.done(&["group", "reset", "billing", "--all-topics", "--to", "latest", "--yes"]);
    assert_eq!(user.item(&["group", "describe", "billing"])["lag"], 0);
    assert_eq!(user.item(&["group", "lag", "billing", "--time"])["behind_ms"], 0);

    let file = user.home.path().join("offsets.csv");
    std::fs::write(&file, user.done(&["offset", "export", "billing"])).expect("the file can be written");
    user.done(&["group", "reset", "billing", "--all-topics", "--to", "-2", "--yes"]);
    let behind = user.item(&["group", "lag", "billing", "--time"]);
    assert!(behind["behind_ms"].as_i64().is_some_and(|ms| ms > 0), "{behind}");
    user.done(&["group", "clone", "billing", "copy"]);
    assert_eq!(user.item(&["group", "describe", "copy"])["lag"], behind["lag"]);
    let to = format!("file:{}", file.display());
    user.done(&["group", "reset", "billing", "--to", &to, "--yes"]);
    assert_eq!(user.item(&["group", "describe", "billing"])["lag"], 0);

    user.done(&["offset", "delete", "copy", "--topic", "orders:1", "--yes"]);
    let left = user.item(&["group", "describe", "copy"]);
    assert_eq!(left["offsets"].as_array().map(Vec::len), Some(1));
    user.done(&["group", "delete", "copy", "--yes"]);
    assert_eq!(user.fails(&["group", "describe", "copy"]).0, 1);
    assert_eq!(user.fails(&["explain", "--group", "copy"]).0, 1);
    assert_eq!(user.done(&words("explain billing -o jsonpath=$.summary.group.verdict")), "empty\n");
}

/// Parses lines of JSON into records of the metadata log with their offsets.
fn metadata_records(lines: &str) -> Vec<(i64, String)> {
    let record = |line: &str| {
        let record: Value = serde_json::from_str(line).expect("a line of JSON");
        assert_eq!(record["topic"], "__cluster_metadata");
        assert!(record["type"].is_string(), "decoded: {record}");
        (record["offset"].as_i64().expect("an offset"), record.to_string())
    };
    lines.lines().map(record).collect()
}

#[test]
fn metadata_log_is_decoded_to_its_end_or_from_an_offset() {
    let user = User::new();
    user.done(&["dev", "up", "-d", "-n", "1", "--port", "0", "--topic", "orders:3:1"]);
    let all = metadata_records(&user.done(&["decode", "__cluster_metadata", "-J"]));
    assert!(all.windows(2).all(|pair| pair[0].0 < pair[1].0), "{all:?}");
    let topic = all.iter().find(|(_, record)| record.contains("TopicRecord") && record.contains("orders"));
    let (offset, _) = topic.expect("the topic is in the log");

    let from = offset.to_string();
    let later = metadata_records(&user.done(&["decode", "__cluster_metadata", "-J", "-o", &from, "-n", "2"]));
    assert_eq!(later.first().map(|(first, _)| first), Some(offset));
    assert_eq!(later.len(), 2, "{later:?}");
    let until = metadata_records(&user.done(&["decode", "__cluster_metadata", "-J", "--until", &from]));
    assert!(until.last().is_some_and(|(last, _)| last < offset), "{until:?}");

    let (code, message) = user.fails(&["decode", "__cluster_metadata", "-o", "99999999", "-F"]);
    assert_eq!(code, 1, "{message}");
    assert_eq!(user.fails(&["decode", "__cluster_metadata", "-p", "1"]).0, 2);
}
