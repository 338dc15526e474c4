//! Tests of repeated copies into a cluster: timestamps, gaps in new partitions, and the repairs that the hints name.

use std::process::Stdio;

use super::{Clusters, text, words};

const NIGHT: &str = "copy --regex .* --from old --to new --verify --yes";
const APPEND_TIME: &str = "message.timestamp.type=LogAppendTime";

/// Checks the exit code of a command, and runs the commands that it suggests for the target.
fn follow_advice(clusters: &Clusters, line: &str, code: i32) {
    let output = clusters.kr(line);
    let message = text(&output.stderr);
    assert_eq!(output.status.code(), Some(code), "{message}");

    let suggested = message.split('`').filter_map(|part| part.strip_prefix("kr "));
    let commands: Vec<&str> = suggested.filter(|command| !command.starts_with("undo")).collect();
    assert!(!commands.is_empty(), "{message}");
    for command in commands {
        assert!(command.ends_with("-c new"), "{message}");
        clusters.done(&format!("{command} --yes"));
    }
}

fn timestamps(clusters: &Clusters, line: &str) -> String {
    clusters.values(&format!("{line} -f %T\\n"))
}

/// Writes three records to a partition of the source, and deletes the first ones.
fn expire(clusters: &Clusters, partition: &str, count: u32) {
    clusters.produce(&format!("{partition} -c old"), 0..3);
    clusters.done(&format!("topic trim {partition} -c old --to {count} --yes"));
}

#[test]
fn timestamps_are_kept_until_the_cut_over_switches_back() {
    for (cluster, topic) in
        [(String::new(), format!("-C {APPEND_TIME}")), (format!("--set log.{APPEND_TIME}"), String::new())]
    {
        let clusters = Clusters::up(&cluster);
        clusters.done(&format!("topic create audit logins -c old -p 1 {topic}"));
        clusters.produce("audit -c old", 0..2);
        clusters.says(NIGHT, 0, &["CreateTime keeps the timestamps in 2 topics"]);

        clusters.produce("audit -c old", 2..4);
        clusters.forget();
        follow_advice(&clusters, &format!("{NIGHT} --strict"), 0);
        clusters.done(&format!("{NIGHT} --strict"));
        assert_eq!(timestamps(&clusters, "audit -c new"), timestamps(&clusters, "audit -c old"));
        assert!(
            clusters
                .done("topic config get audit -c new -k message.timestamp.type")
                .contains("LogAppendTime")
        );
    }
}

#[test]
fn existing_target_stops_replacing_timestamps_with_yes() {
    let clusters = Clusters::up("");
    clusters.done(&format!("topic create audit -c old -p 1 -C {APPEND_TIME}"));
    clusters.produce("audit -c old", 0..1);
    clusters.done(&format!("{NIGHT} -C {APPEND_TIME}"));

    clusters.produce("audit -c old", 1..2);
    clusters.says("copy audit --from old --to new --verify", 6, &["replaces the timestamps"]);
    clusters.says(&format!("{NIGHT} -C {APPEND_TIME}"), 0, &["replaces the timestamps"]);

    clusters.produce("audit -c old", 2..3);
    clusters.says(NIGHT, 0, &["CreateTime keeps", "timestamps of earlier records"]);
    assert_eq!(timestamps(&clusters, "audit -c new -o 2"), timestamps(&clusters, "audit -c old -o 2"));
}

#[test]
fn gap_in_a_new_topic_or_partition_is_reported_once() {
    let clusters = Clusters::with_orders("");
    clusters.done(NIGHT);

    clusters.done("topic add-partitions orders 3 -c old --yes");
    clusters.done("topic create clicks prepared -c old -p 1");
    clusters.done("topic create prepared -c new -p 1");
    expire(&clusters, "orders -p 2", 1);
    expire(&clusters, "prepared -p 0", 2);
    expire(&clusters, "clicks -p 0", 3);
    clusters.says(NIGHT, 3, &["0 to 0 of orders-2", "0 to 1 of prepared-0", "0 to 2 of clicks-0"]);
    clusters.done(NIGHT);
    assert_eq!(clusters.values("orders -c new -p 2"), "1 2");

    clusters.done("topic add-partitions orders 4 -c old --yes");
    expire(&clusters, "orders -p 3", 2);
    clusters.forget();
    clusters.says(NIGHT, 3, &["0 to 1 of orders-3"]);
    clusters.done(NIGHT);
}

#[test]
fn topic_that_was_not_selected_before_has_no_gap() {
    let clusters = Clusters::with_orders("");
    clusters.done("topic create clicks -c old -p 1");
    clusters.done("copy clicks --from old --to new");
    clusters.done(&format!("{NIGHT} --exclude orders"));
    clusters.done(NIGHT);
}

#[test]
fn topic_that_is_deleted_during_a_run_stays_in_the_target() {
    let clusters = Clusters::with_orders("");
    clusters.done("topic create clicks -c old -p 1");
    clusters.done(NIGHT);
    clusters.produce("orders -c old -p 0", 10..12);

    // The run retries until the topic is deleted.
    clusters
        .done("dev fault add --name old --from kr --api Fetch --topic orders --error NOT_LEADER_OR_FOLLOWER");
    let run = clusters.0.command(&words(NIGHT)).stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap();
    clusters.done("dev fault wait 1 --name old");
    clusters.done("topic delete orders -c old --yes");
    let output = run.wait_with_output().unwrap();

    let message = text(&output.stderr);
    assert!(output.status.success() && message.contains("was deleted during the run"), "{message}");
    assert_eq!(clusters.values("orders -c new -g billing"), "5 6 7 8 9");
}

#[test]
fn recreated_topic_is_repaired_by_the_hint() {
    let clusters = Clusters::with_orders("");
    clusters.done(NIGHT);
    for value in [20, 21] {
        clusters.done("topic delete orders -c old --yes");
        clusters.done("topic create orders -c old -p 2");
        clusters.produce("orders -c old -p 0", value..value + 1);

        follow_advice(&clusters, NIGHT, 3);
        clusters.done(NIGHT);
        assert_eq!(clusters.values("orders -c new"), value.to_string());
    }
}

#[test]
fn loss_in_the_source_is_repaired_by_the_hint() {
    let clusters = Clusters::with_orders("");
    for (values, how) in [(10..11, "stop"), (11..12, "power-off")] {
        clusters.produce("orders -c old -p 0", values);
        clusters.done(NIGHT);
        clusters.done(&format!("dev {how} 1 --name old"));
        clusters.done("dev start 1 --name old --wait");
    }
    clusters.produce("orders -c old -p 0", 20..22);

    follow_advice(&clusters, NIGHT, 3);
    clusters.done(NIGHT);
    assert_eq!(clusters.values("orders -c new -g billing"), "5 6 7 8 9 10 20 21");
    clusters.done("copy --from-archive before-repair-orders.kra --to new --as saved --no-groups");
    assert_eq!(clusters.values("saved -c new -o -1"), "11");
}

#[test]
fn first_copy_that_cannot_fit_writes_nothing_unless_it_may_add_partitions() {
    let clusters = Clusters::with_orders("");
    clusters.produce("orders -c old -p 1", 10..11);
    clusters.done("topic create small -c old -p 1 -C retention.ms=-1");
    clusters.says("copy orders -c old --as small", 3, &["nothing was copied", "--ignore partition"]);
    assert_eq!(clusters.values("small -c old"), "");
    assert_eq!(clusters.item("copy orders -c old --as small -p 0")["records"], 8);

    clusters.done("topic create grown -c old -p 1 -C retention.ms=-1");
    clusters.says("copy orders -c old --as grown --yes --verify", 0, &["grown now has 2 partitions"]);
    assert_eq!(clusters.values("grown -c old -p 1"), "10");
}
