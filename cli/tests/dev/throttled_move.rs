//! A reassignment whose throttle is too low for the writes.

use std::fs::{File, read_to_string};
use std::io::Write;
use std::process::Stdio;
use std::time::Duration;

use super::{User, within, words};

#[test]
fn move_that_falls_behind_finishes_with_the_advised_throttle() {
    let user = User::new();
    user.done(&words("dev up -d --port 0 -n 2 --enforce-quotas"));
    user.done(&words("topic create big --assign 1 -C min.insync.replicas=1"));
    let record = "x".repeat(10_000) + "\n";
    let produce = || user.command(&words("produce big -z none -q"));
    // More than the first fetches copy before the throttle applies.
    let backlog = File::open(user.file("backlog.txt", &record.repeat(300))).unwrap();
    assert!(produce().stdin(backlog).status().unwrap().success());
    let mut producer = produce().stdin(Stdio::piped()).spawn().unwrap();

    let plan = user
        .file("plan.json", r#"{"version":1,"partitions":[{"topic":"big","partition":0,"replicas":[1,2]}]}"#);
    let run = |rate: &str| user.command(&["reassign", "run", &plan, "--yes", "--throttle", rate]);
    let log = user.file("run.log", "");
    let mut slow = run("100").stdout(Stdio::null()).stderr(File::create(&log).unwrap()).spawn().unwrap();
    let has_advice = within(Duration::from_secs(300), || {
        producer.stdin.as_mut().unwrap().write_all(record.as_bytes()).unwrap();
        read_to_string(&log).unwrap().contains("kr broker config set")
    });
    slow.kill().unwrap();
    slow.wait().unwrap();
    assert!(producer.wait().unwrap().success());

    let messages = read_to_string(&log).unwrap();
    assert!(has_advice && messages.contains("the reassignment of big-0 falls behind"), "{messages}");
    let advised = messages.split([' ', '`']).skip_while(|word| *word != "--throttle").nth(1).unwrap();
    assert!(run(advised).output().unwrap().status.success());
}
