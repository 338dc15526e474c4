//! Reassignments that meet a colleague, are interrupted, or are taken back.

use std::process::{Child, Output, Stdio};
use std::time::Duration;

use super::pty::Terminal;
use super::{User, signal, text, within, words};

/// Moves `first` and `second` from the brokers 3 and 1 to the brokers 1 and 2. Kafka's cancellation would leave 1,3.
const PLAN: &str = r#"{"version":1,"partitions":[
    {"topic":"first","partition":0,"replicas":[1,2]},{"topic":"second","partition":0,"replicas":[1,2]}]}"#;

/// Starts three brokers with the topics of the plan. Fault 1 keeps broker 2 from copying the topic `held`.
fn cluster(held: &str) -> User {
    let user = User::new();
    user.done(&words("dev up -d --port 0"));
    user.done(&words("topic create first second --assign 3:1 -C min.insync.replicas=1"));
    user.produce(held, 0..10);
    user.done(&words(&format!(
        "dev fault add --from node --api Fetch --topic {held} --error KAFKA_STORAGE_ERROR"
    )));
    user
}

/// Runs a command without the journal and the saved throttles of the user.
pub(super) fn elsewhere(user: &User, args: &[&str]) -> Output {
    let mut command = user.command(args);
    command.env("XDG_STATE_HOME", user.home.path().join("elsewhere")).stdin(Stdio::null()).output().unwrap()
}

/// Starts the plan, and waits until the topic `held` moves.
fn start_run(user: &User, held: &str) -> Child {
    let plan = user.file("plan.json", PLAN);
    let mut command = user.command(&["reassign", "run", &plan]);
    command.args(words("--throttle 1M --wave 1 --interval 100ms --yes"));
    let run = command.stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap();
    assert!(within(Duration::from_secs(120), || user.done(&words("reassign status")).contains(held)));
    run
}

fn replicas(user: &User) -> [String; 2] {
    ["first", "second"].map(|topic| user.item(&["partition", "list", topic])["replicas"].to_string())
}

fn end_fault(user: &User) {
    user.done(&words("dev fault remove 1"));
}

#[test]
fn later_wave_and_undo_spare_the_replicas_of_a_colleague() {
    let user = cluster("first");
    let run = start_run(&user, "first");
    assert!(elsewhere(&user, &words("topic set-rf second 3 --yes")).status.success());

    end_fault(&user);
    let output = run.wait_with_output().unwrap();

    assert_eq!(output.status.code(), Some(6), "{output:?}");
    assert!(text(&output.stderr).contains("second-0 was given the replicas 3,1,2"), "{output:?}");
    user.done(&words("undo LAST_ID --yes"));
    assert_eq!(replicas(&user), ["[3,1]", "[3,1,2]"]);
}

#[test]
fn new_records_and_a_new_leader_stop_no_wave() {
    let user = cluster("first");
    let run = start_run(&user, "first");
    user.produce("second", 0..10);
    user.done(&words("dev restart 3"));

    end_fault(&user);
    let output = run.wait_with_output().unwrap();

    assert!(output.status.success(), "{output:?}");
    assert_eq!(replicas(&user), ["[1,2]", "[1,2]"]);
}

#[test]
fn cancellation_after_a_kill_restores_the_order_and_names_the_undo_of_the_rest() {
    let user = cluster("second");
    let mut run = start_run(&user, "second");
    run.kill().unwrap();
    run.wait().unwrap();

    let unknown = crate::page(&elsewhere(&user, &words("reassign cancel --all --dry-run")));
    assert!(unknown.contains("may give 1 partition another preferred leader"), "{unknown}");
    let unknown =
        crate::page(&elsewhere(&user, &["reassign", "run", &user.file("plan.json", PLAN), "--dry-run"]));
    assert!(unknown.contains("an undo of this run may give 1 partition another"), "{unknown}");
    let said = text(&user.kr(&words("reassign cancel --all --yes")).stderr);
    assert!(!said.contains("preferred leader"), "{said}");
    assert_eq!(replicas(&user), ["[1,2]", "[3,1]"]);

    let advice = said.split('`').find_map(|command| command.strip_prefix("kr undo ")).expect(&said);
    user.done(&words(&format!("undo {advice} --yes")));
    assert_eq!(replicas(&user), ["[3,1]", "[3,1]"]);
}

#[test]
fn undo_of_a_resumed_run_takes_back_the_whole_plan_with_its_throttle() {
    let user = cluster("second");
    let run = start_run(&user, "second");
    signal("-INT", run.id().into());
    let said = text(&run.wait_with_output().unwrap().stderr);
    assert!(said.contains("the moves that have started continue"), "{said}");

    user.done(&["reassign", "run", &user.file("plan.json", PLAN), "--no-wait", "--yes"]);
    end_fault(&user);
    user.done(&words("wait --for reassign=done"));

    let review = |option| crate::page(&user.kr(&words(&format!("undo last --dry-run {option}"))));
    assert!(review("-v").contains("throttled to 977 KiB/s"), "{}", review("-v"));
    assert!(review("--throttle 2MiB/s").contains("throttled to 2.00 MiB/s"));
    assert!(!review("--no-throttle").contains("throttled to"));
    user.done(&words("undo LAST_ID --yes"));
    assert_eq!(replicas(&user), ["[3,1]", "[3,1]"]);
    assert_eq!(user.item(&words("partition list first"))["leader"], 3);
    assert!(!user.done(&words("throttle list")).contains("throttled"));
}

/// Raises the replication factor of `first` with a throttle, and kills that run during the copy. Returns its command line.
fn kill_throttled_apply(user: &User) -> String {
    user.done(&words("broker config set 1 leader.replication.throttled.rate=7000000 --yes"));
    let file = user.file("cluster.yaml", "topics:\n  - {name: first, replication_factor: 3}\n");
    let apply = format!("apply {file} --throttle 1M --yes");
    let mut run = user.command(&words(&apply)).stderr(Stdio::null()).stdout(Stdio::null()).spawn().unwrap();
    assert!(within(Duration::from_secs(120), || user.done(&words("reassign status")).contains("first")));
    run.kill().unwrap();
    run.wait().unwrap();
    apply
}

#[test]
fn repeated_apply_or_set_rf_finishes_a_killed_apply_and_keeps_the_standing_rate() {
    for repetition in ["apply", "apply after the copy", "set-rf"] {
        let user = cluster("first");
        let apply = kill_throttled_apply(&user);
        let line = if repetition == "set-rf" { "topic set-rf first 3 --throttle 1M --yes" } else { &apply };
        assert!(user.done(&words(&format!("{line} --dry-run"))).contains("first"), "{repetition}");

        end_fault(&user);
        if repetition == "apply after the copy" {
            user.done(&words("wait --for reassign=done"));
        }
        user.done(&words(line));

        let throttles = user.done(&words("throttle list -o json"));
        assert!(
            throttles.matches(".throttled.").count() == 1 && throttles.contains("7000000"),
            "{repetition}: {throttles}"
        );
        assert!(!user.done(&words("reassign status")).contains("first"), "{repetition}");
    }
}

#[test]
fn throttle_of_a_later_wave_is_stale_only_after_the_run_is_killed() {
    let user = cluster("first");
    let mut run = start_run(&user, "first");
    let doctor = || user.kr(&words("doctor --only A02 --fail-on warning"));
    assert!(doctor().status.success(), "{:?}", doctor());

    run.kill().unwrap();
    run.wait().unwrap();
    assert_eq!(doctor().status.code(), Some(3));
}

#[test]
fn assignments_move_partitions_unless_a_file_has_their_name() {
    let user = cluster("first");
    end_fault(&user);
    for wrong in
        ["first-0=", "first=1,2", "first-0=1,1", "first-0=1,x", "first-0=1 first-0=2", "first-0=1 plan.json"]
    {
        assert_eq!(user.fails(&words(&format!("reassign run {wrong} --yes"))).0, 2, "{wrong}");
    }
    assert_eq!(user.fails(&words("reassign run first-0=2,3")).0, 6);

    user.done(&words("reassign run first-0=2,3 second-0=1,3 --throttle 1M --interval 100ms --yes"));
    assert_eq!(replicas(&user), ["[2,3]", "[1,3]"]);
    user.done(&words("undo LAST_ID --yes"));
    assert_eq!(replicas(&user), ["[3,1]", "[3,1]"]);

    user.file("first-0=2,3", PLAN);
    let run = user.command(&words("reassign run first-0=2,3 --yes")).current_dir(user.home.path()).output();
    assert!(run.unwrap().status.success());
    assert_eq!(replicas(&user), ["[1,2]", "[1,2]"]);
}

#[test]
fn prune_spares_a_topic_that_got_records_during_a_move() {
    let user = cluster("first");
    user.done(&words("topic create unused --assign 1 -C min.insync.replicas=1"));
    let file = user.file(
        "cluster.yaml",
        "scope: {topics: [unused, first]}\ntopics:\n  - {name: first, replication_factor: 3}\n",
    );
    let mut command = user.command(&["apply", &file]);
    let run = command
        .args(words("--prune --throttle 1M --yes"))
        .stderr(Stdio::piped())
        .stdout(Stdio::null())
        .spawn()
        .unwrap();
    assert!(within(Duration::from_secs(120), || user.done(&words("reassign status")).contains("first")));
    user.produce("unused", 0..3);

    end_fault(&user);
    let output = run.wait_with_output().unwrap();

    assert_eq!(output.status.code(), Some(6), "{output:?}");
    assert_eq!(user.consume("unused").len(), 3);
}

#[test]
fn change_names_its_context_only_if_there_are_others() {
    let user = User::new();
    user.done(&words("dev up -d --port 0 -n 1 --topic one:1:1 --topic two:1:1"));
    let names_context = |topic: &str| {
        ["", " --dry-run", " --yes"].map(|option| {
            let output = user.kr(&words(&format!("topic delete {topic} -c dev{option}")));
            crate::page(&output).contains("in context \"dev\"")
        })
    };

    assert_eq!(names_context("one"), [false; 3]);
    user.done(&words("context add prod -b 127.0.0.1:1"));
    assert_eq!(names_context("two"), [true; 3]);
}

#[test]
fn nothing_to_change_is_said_only_of_a_target_that_was_read() {
    let user = User::new();
    user.done(&words("dev up -d --port 0 -n 1 --topic orders:1:1"));
    user.done(&words("context add prod -b 127.0.0.1:1"));
    let says_so = |line: &str| text(&user.kr(&words(line)).stderr).contains("\"dev\": nothing to change");

    assert!(says_so("topic config append orders cleanup.policy=delete -c dev"));
    assert!(!says_so("topic config append missing cleanup.policy=compact -c dev"));
}

#[test]
fn piped_deletion_asks_at_the_terminal() {
    let user = User::new();
    user.done(&words("dev up -d --port 0 -n 1 --topic orders:1:1"));
    let home = user.home.path().to_str().unwrap();
    let line = r#"echo orders | HOME=$1 "$0" topic delete -"#;
    let mut terminal = Terminal::start("sh", &["-c", line, env!("CARGO_BIN_EXE_kr"), home], &[]);

    terminal.wait_text("continue?");
    terminal.write("y\r");

    assert!(terminal.end().success());
    assert_eq!(user.done(&words("topic list -o name")), "");
}

#[test]
fn cancel_and_undo_fail_until_a_paused_run_is_interrupted() {
    let user = User::new();
    user.done(&words("dev up -d --port 0"));
    user.done(&words("topic create first second --assign 1 -C min.insync.replicas=1"));
    user.done(&words("topic create lagging --assign 1:3 -C min.insync.replicas=1"));
    user.done(&words("dev stop 3"));
    let mut command = user.command(&words("reassign run first-0=2 --pause-on-urp --interval 100ms --yes"));
    let mut run = command.stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap();
    let is_planned = || user.done(&words("journal")).contains("reassign");
    assert!(within(Duration::from_secs(120), is_planned));

    // `last` would stop at the cancellations, which have no effect.
    let undo = format!("undo {}", user.item(&words("journal -n 1"))["id"].as_str().unwrap());
    let lines = ["reassign cancel first-0=2", "reassign cancel --all", "reassign cancel second-0=2", &undo];
    let codes = || lines.map(|line| user.kr(&words(&format!("{line} --yes"))).status.code().unwrap());
    let while_paused = codes();
    run.kill().unwrap();
    run.wait().unwrap();

    assert_eq!(while_paused, [1, 1, 0, 6]);
    assert_eq!(codes(), [0; 4]);
}

#[test]
fn undo_during_a_wave_stops_the_run() {
    let user = cluster("first");
    let run = start_run(&user, "first");

    user.done(&words("undo LAST_ID --yes"));

    assert_eq!(run.wait_with_output().unwrap().status.code(), Some(1));
    assert_eq!(replicas(&user), ["[3,1]", "[3,1]"]);
}

#[test]
fn undo_reports_the_log_directories_that_it_leaves() {
    let user = User::new();
    user.done(&words("dev up -d --port 0 -n 1"));
    user.done(&words("topic create first --assign 1"));
    let directory = user.item(&words("logdir describe 1"))["dir"].to_string();
    let entry = format!(r#"{{"topic":"first","partition":0,"replicas":[1],"log_dirs":[{directory}]}}"#);
    let plan = user.file("plan.json", &format!(r#"{{"version":1,"partitions":[{entry}]}}"#));

    let review = crate::page(&user.kr(&["reassign", "run", &plan, "--dry-run"]));
    assert!(review.contains("an undo does not restore log directories"), "{review}");
    user.done(&["reassign", "run", &plan, "--yes"]);

    let (code, said) = user.fails(&words("undo LAST_ID --yes"));
    assert!(code == 1 && said.contains("cannot restore the log directories"), "{said}");
}
