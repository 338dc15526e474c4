//! Applies random cluster files to a secured cluster while a producer writes with `acks=all`. A plan for which the review
//! predicts no harm must not interrupt the producer, lose a record or lock anyone out.
//!
//! `KR_TEST_SEEDS=FIRST..END` runs other seeds.

use std::io::{BufRead as _, BufReader, Write as _};
use std::process::Stdio;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use rand::rngs::StdRng;
use rand::seq::{IndexedRandom, SliceRandom};
use rand::{RngExt, SeedableRng};

use super::{User, words};

const PLANS_PER_SEED: usize = 14;

const START: &str = "\
topics: [{name: t, assign: [[1]], configs: {min.insync.replicas: 1}}]
acls:
  - {principal: ops, allow: [alter, alter-configs, describe-configs], cluster: true}
  - {principal: ops, allow: all, topic: '*'}
  - {principal: ops, allow: describe, group: '*'}
  - {principal: app, allow: write, topic: t}
users: [{name: ops, password: 'file:secret'}, {name: app, password: 'file:secret'}]
";

/// Returns a file that changes one part of the cluster. Each part has harmless and harmful values.
fn random_file(partitions: &mut usize, random: &mut StdRng) -> String {
    if random.random_bool(0.25) {
        let entries = [
            "{principal: app, allow: write, topic: t}",
            "{principal: app, allow: write, topic: t}, {principal: other, allow: read, topic: t}",
            "{principal: app, allow: write, topic: t}, {principal: app, deny: write, topic: '*'}",
            "{principal: app, allow: write, topic: t}, {principal: other, deny: all, cluster: true}",
            "{principal: app, allow: read, topic: t}",
        ];
        let scope = if random.random_bool(0.1) { "'*'" } else { "[app, other]" };
        return format!("scope: {{acls: {scope}}}\nacls: [{}]", entries.choose(random).unwrap());
    }
    *partitions += usize::from(random.random_bool(0.2));
    let replicas = random.random_range(1..=3);
    let shape = if random.random_bool(0.5) {
        format!("partitions: {partitions}, replication_factor: {replicas}")
    } else {
        let brokers = |_| {
            let mut all = [1, 2, 3];
            all.shuffle(random);
            format!("{:?}", &all[..replicas])
        };
        format!("assign: [{}]", (0..*partitions).map(brokers).collect::<Vec<_>>().join(", "))
    };
    let min_isr = ["", "min.insync.replicas: 1,", "min.insync.replicas: 2,", "min.insync.replicas: 3,"];
    let other = [
        "",
        "",
        "",
        "segment.ms: 1d",
        "retention.ms: 30d",
        "retention.ms: 1",
        "max.message.bytes: 20",
        "cleanup.policy: compact",
    ];
    let (min_isr, other) = (min_isr.choose(random).unwrap(), other.choose(random).unwrap());
    format!("scope: {{topics: t}}\ntopics: [{{name: t, {shape}, configs: {{{min_isr} {other}}}}}]")
}

/// Applies the harmless plans of a seed. Returns the numbers of the plans that were applied and that were not.
fn apply_harmless_plans(user: &User, seed: u64) -> (usize, usize) {
    let (mut random, login) = (StdRng::seed_from_u64(seed), user.login("ops"));
    let (mut applied, mut partitions) = (0, 1);
    for _ in 0..PLANS_PER_SEED {
        let file = random_file(&mut partitions, &mut random);
        let path = user.file("plan.yaml", &file);
        let apply = |options: &[&str]| {
            let output =
                user.kr(&[&["apply", &path, "--prune", "--command-config", &login], options].concat());
            (output.status.code().unwrap(), crate::page(&output))
        };
        let (code, said) = apply(&["--dry-run"]);
        let is_harmful = |line: &str| {
            // The user asks for the loss of access with a deny ACL or a removal, so that is an effect.
            let takes_access = line.contains(" loses ") || line.contains("+ ACL deny ");
            takes_access || line.starts_with("warning") || line.contains("will be rejected")
        };
        if code != 0 || said.lines().any(is_harmful) {
            continue;
        }
        // Moves that delete replicas ask, but have no warning. They must be harmless too.
        let (code, said) = apply(&["--yes"]);
        assert_eq!(code, 0, "seed {seed}:\n{file}\n{said}");
        applied += 1;
    }
    user.done(&["acl", "list", "--command-config", &login]);
    (applied, PLANS_PER_SEED - applied)
}

fn run(seed: u64) -> (usize, usize) {
    let user = User::with_secured_cluster(START);
    // Copies take long enough for many writes.
    user.done(&words("dev fault add --api Fetch --from node --topic t --delay 100ms"));
    // The producer retries, so only the cluster knows of its rejected writes.
    let mut trace = user.command(&words("dev trace --api Produce --errors --from client,kr --ready-fd 1"));
    let mut trace = trace.stdout(Stdio::piped()).stderr(Stdio::null()).spawn().unwrap();
    let mut errors = BufReader::new(trace.stdout.take().unwrap()).lines().map(Result::unwrap);
    errors.next().expect("the trace starts");
    let mut producer = user.command(&["produce", "t", "--command-config", &user.login("app")]);
    let mut producer =
        producer.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap();
    let (mut input, is_done) = (producer.stdin.take().unwrap(), AtomicBool::new(false));
    let (counts, written) = std::thread::scope(|scope| {
        let writer = scope.spawn(|| {
            let mut written = 0;
            while !is_done.load(Ordering::Relaxed) && writeln!(input, "{written}").is_ok() {
                written += 1;
                std::thread::sleep(Duration::from_millis(5));
            }
            written
        });
        let counts = scope.spawn(|| apply_harmless_plans(&user, seed)).join();
        user.kr(&words("wait --for reassign=done --timeout 60s"));
        is_done.store(true, Ordering::Relaxed);
        (counts.unwrap(), writer.join().unwrap())
    });
    drop(input);
    let output = producer.wait_with_output().unwrap();
    assert!(output.status.success(), "seed {seed}: {output:?}");
    // This error marks the end of the trace, and shows that it sees the writes of `kr`.
    user.done(&words("dev fault add --api Produce --error INVALID_RECORD --from client,kr"));
    assert_eq!(user.run_with_input(&["produce", "t"], "last\n").0, 1);
    let is_harm = |line: &String| {
        ["NOT_ENOUGH_REPLICAS", "AUTHORIZATION_FAILED", "INVALID_RECORD"]
            .iter()
            .any(|error| line.contains(error))
    };
    let first = errors.find(is_harm).expect("the trace has the last write");
    assert!(first.contains("INVALID_RECORD"), "seed {seed}: {first}");
    trace.kill().and_then(|()| trace.wait()).unwrap();
    assert_eq!(user.consume("t"), Vec::from_iter(0..written), "seed {seed}");
    counts
}

#[test]
fn harmless_plans_interrupt_no_producer_and_lose_no_record() {
    let counts: Vec<(usize, usize)> = super::seeds(0..1).map(run).collect();
    let (applied, skipped) = counts.iter().fold((0, 0), |sum, counts| (sum.0 + counts.0, sum.1 + counts.1));
    assert!(applied > 0 && skipped > 0, "{applied} plans were applied, and {skipped} were not");
    writeln!(std::io::stderr(), "{applied} plans were applied, and {skipped} were not").unwrap();
}
