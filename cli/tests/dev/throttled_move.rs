//! A reassignment whose throttle is too low for the writes.

use std::fs::{File, read_to_string};
use std::process::Stdio;
use std::time::Duration;

use super::{User, within, words};

#[test]
fn move_that_falls_behind_finishes_with_the_advised_throttle() {
    let user = User::new();
    user.done(&words("dev up -d --port 0 -n 2 --enforce-quotas"));
    user.done(&words("topic create big --assign 1 -C min.insync.replicas=1"));
    let write = |records| user.produce_with(&["big", "-z", "none"], 0..records);
    write(200_000);

    let plan = user
        .file("plan.json", r#"{"version":1,"partitions":[{"topic":"big","partition":0,"replicas":[1,2]}]}"#);
    let run = |rate: &str| user.command(&["reassign", "run", &plan, "--yes", "--throttle", rate]);
    let log = user.file("run.log", "");
    let mut slow = run("100").stdout(Stdio::null()).stderr(File::create(&log).unwrap()).spawn().unwrap();
    let has_advice = within(Duration::from_secs(300), || {
        write(5_000);
        read_to_string(&log).unwrap().contains("kr broker config set")
    });
    slow.kill().unwrap();
    slow.wait().unwrap();

    let messages = read_to_string(&log).unwrap();
    assert!(has_advice && messages.contains("the reassignment of big-0 falls behind"), "{messages}");
    let advised = messages.split([' ', '`']).skip_while(|word| *word != "--throttle").nth(1).unwrap();
    assert!(run(advised).output().unwrap().status.success());
}
