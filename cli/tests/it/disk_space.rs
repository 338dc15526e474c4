//! Tests of moves to full disks, and of the moves that `kr logdir move` chooses.

use kr_wire::message::RequestKind;
use kr_wire::messages::DescribeLogDirsResponse;
use kr_wire::messages::TopicName;
use kr_wire::messages::describe_log_dirs_response::{
    DescribeLogDirsPartition, DescribeLogDirsResult, DescribeLogDirsTopic,
};

use super::acls::{request, respond};
use super::{FakeCluster, Ran, Setting, kr_with};

const PLAN: &str = r#"{"version":1,"partitions":[{"topic":"t","partition":0,"replicas":[2]}]}"#;

/// Returns two brokers with the directories `/a` and `/b`. Broker 1 has two partitions of 8 MiB in `/a`.
fn cluster(free_mib: i64) -> FakeCluster {
    let cluster = FakeCluster::start(2);
    cluster.state().apis.extend([(34, (1, 2)), (45, (0, 0)), (46, (0, 0))]);
    cluster.state().add_topic("t", 2);
    for index in 0..2 {
        let mut state = cluster.state();
        let partition = state.partition("t", index);
        partition.leader = 1;
        partition.replicas = vec![1];
        partition.isr = vec![1];
    }

    cluster.script(move |seen, _| {
        let RequestKind::DescribeLogDirs(_) = request(seen) else { return None };
        let mut dirs = ["/a", "/b"].map(|path| {
            DescribeLogDirsResult::default()
                .with_log_dir(path.into())
                .with_total_bytes(100 << 20)
                .with_usable_bytes(free_mib << 20)
        });
        if seen.node == 1 {
            let replicas = (0..2).map(|index| {
                DescribeLogDirsPartition::default().with_partition_index(index).with_partition_size(8 << 20)
            });
            dirs[0].topics = vec![
                DescribeLogDirsTopic::default()
                    .with_name(TopicName("t".into()))
                    .with_partitions(replicas.collect()),
            ];
        }
        Some(respond(seen, DescribeLogDirsResponse::default().with_results(dirs.into()).into()))
    });
    cluster
}

fn dry_run(cluster: &FakeCluster, line: &str) -> Ran {
    let args: Vec<&str> = line.split(' ').chain(["--dry-run"]).collect();
    kr_with(cluster, Setting { stdin: PLAN.into(), ..Setting::clean() }, &args)
}

#[test]
fn move_to_a_full_disk_needs_unsafe() {
    let full = cluster(1);
    let spacious = cluster(50);
    for line in ["reassign run -", "topic set-rf t 2", "logdir move t-0@1:/b", "logdir move --drain 1:/a"] {
        let ran = dry_run(&full, line);
        assert!(ran.code == 6 && ran.stderr.contains("--unsafe=disk-space"), "{line}: {}", ran.page());

        let ran = dry_run(&full, &format!("{line} --unsafe=disk-space"));
        assert!(ran.code == 0 && ran.stderr.contains("out of disk space"), "{line}: {}", ran.page());

        let ran = dry_run(&spacious, line);
        assert!(ran.code == 0 && !ran.stderr.contains("disk"), "{line}: {}", ran.page());
    }
}

#[test]
fn logdir_move_chooses_the_replicas() {
    let cluster = cluster(50);
    let run = |options: &str| dry_run(&cluster, &format!("logdir move -o name {options}"));
    assert_eq!(run("--drain 1:/a/").stdout, "t-0@1:/b\nt-1@1:/b\n");
    assert_eq!(run("--rebalance 1").stdout, "t-0@1:/b\n");
    assert_eq!(run("--drain 1:/b").code, 0);
    assert_eq!(run("--drain 1:/typo").code, 1);
    assert_eq!(run("--rebalance 1 t-0@1:/b").code, 2);
    assert_eq!(run("--rebalance 1 --drain 1:/a").code, 2);
}
