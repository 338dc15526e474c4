//! Tests of `kr produce` and `kr consume`.

mod console;
mod failed_file;
mod habits_of_kcat;
mod ignored_start;
mod incomplete;
mod joined_files;
mod keys;
mod registry_faults;
mod schema_paths;
mod with_schemas;

use std::io::Write;
use std::time::{Duration, Instant};

use kr_test_support::fake::state::TxnStep;
use kr_test_support::fake::{Reply, batch};
use kr_wire::compression::Codec;
use rustix::process::Signal;

use super::process::Started;
use super::{FakeCluster, Setting, kr_on, kr_with};

pub fn cluster() -> FakeCluster {
    let cluster = FakeCluster::start(2);
    let mut state = cluster.state();
    state.add_topic("t", 2);
    state.add_topic("u", 2);
    state.partition("t", 0).append(&batch(&["one", "two"], Codec::Zstd)).unwrap();
    state.partition("t", 0).append(&batch(&["three"], Codec::None)).unwrap();
    drop(state);
    cluster
}

pub fn stdin(text: &str) -> Setting {
    Setting { stdin: text.as_bytes().to_vec(), ..Setting::clean() }
}

#[test]
fn consume_prints_values_from_the_start_to_the_end() {
    let cluster = cluster();
    let ran = kr_on(&cluster, &["consume", "t"]);
    assert_eq!((ran.code, ran.stdout.as_str(), ran.stderr.as_str()), (0, "one\ntwo\nthree\n", ""));
}

#[test]
fn consume_starts_and_ends_at_the_given_positions() {
    let cluster = cluster();
    for (args, expected) in [
        (&["-o", "1"][..], "two\nthree\n"),
        (&["-o", "-1"], "three\n"),
        (&["-o", "end"], ""),
        (&["-n", "2"], "one\ntwo\n"),
        (&["-n", "0"], ""),
        (&["-p", "1"], ""),
        (&["-o", "-2", "-n", "1", "-f", "%t/%p/%o=%s\\n"], "t/0/1=two\n"),
    ] {
        let ran = kr_on(&cluster, &[&["consume", "t"], args].concat());
        assert_eq!((ran.code, ran.stdout.as_str()), (0, expected), "{args:?}: {}", ran.stderr);
    }
}

#[test]
fn consuming_a_missing_topic_or_partition_fails() {
    let cluster = cluster();
    insta::assert_snapshot!(kr_on(&cluster, &["consume", "nope"]).page(), @r#"
    [exit 1]
    [stderr]
    error: cannot find topic "nope": the topic or partition does not exist (UNKNOWN_TOPIC_OR_PARTITION)
    hint: list the topics with `kr topic list`
    "#);
    insta::assert_snapshot!(kr_on(&cluster, &["consume", "t", "-p", "7"]).page(), @r#"
    [exit 1]
    [stderr]
    error: topic "t" has no partition 7
    hint: it has 2 partitions, counted from 0
    "#);
}

#[test]
fn produce_writes_lines_and_counts_them() {
    let cluster = cluster();
    let ran = kr_with(&cluster, stdin("k1:a\nk2:b\nk1:c\n"), &["produce", "u", "-K", ":", "-z", "lz4"]);
    assert_eq!((ran.code, ran.stdout.as_str(), ran.stderr.as_str()), (0, "", "3 records written\n"));
    let ran = kr_on(&cluster, &["consume", "u", "-f", "%k=%v\\n"]);
    let mut lines: Vec<&str> = ran.stdout.lines().collect();
    lines.sort_unstable();
    assert_eq!(lines, ["k1=a", "k1=c", "k2=b"]);
}

#[test]
fn produce_prints_partitions_and_offsets() {
    let cluster = cluster();
    let ran = kr_with(&cluster, stdin("x\ny"), &["produce", "t", "-p", "0", "-o", "json"]);
    insta::assert_snapshot!(ran.page(), @r#"
    [exit 0]
    {
      "kind": "kr.produce/v1",
      "context": null,
      "items": [
        {
          "topic": "t",
          "partition": 0,
          "records": 2,
          "first_offset": 3,
          "last_offset": 4
        }
      ],
      "summary": {
        "written": 2,
        "failed": {
          "count": 0,
          "ranges": []
        },
        "unknown": {
          "count": 0,
          "ranges": []
        },
        "not_read": {
          "count": 0,
          "ranges": []
        }
      },
      "errors": []
    }
    [stderr]
    2 records written
    "#);
}

#[test]
fn invalid_line_is_named_in_the_error() {
    let cluster = cluster();
    let ran = kr_with(&cluster, stdin("a:1\nb\n"), &["produce", "u", "-K", ":"]);
    insta::assert_snapshot!(ran.page(), @r#"
    [exit 1]
    [stderr]
    1 record written, 1 failed
    error: cannot produce line 2: it has no ":" between key and value
    "#);
}

#[test]
fn producing_to_a_missing_topic_fails_before_reading_input() {
    let cluster = cluster();
    insta::assert_snapshot!(kr_with(&cluster, stdin("x\n"), &["produce", "nope"]).page(), @r#"
    [exit 1]
    [stderr]
    error: cannot find topic "nope": the topic or partition does not exist (UNKNOWN_TOPIC_OR_PARTITION)
    hint: list the topics with `kr topic list`
    hint: create it with `kr topic create`
    "#);
}

#[test]
fn exported_json_can_be_produced_again_unchanged() {
    let cluster = cluster();
    let lines = concat!(
        r#"{"topic":"t","partition":1,"offset":0,"timestamp":5,"timestamp_type":"create","key":"k","value":{"base64":"/wA="},"#,
        r#""headers":[{"key":"h","value":"1"},{"key":"h","value":null}]}"#,
        "\n",
        r#"{"topic":"t","partition":1,"offset":1,"timestamp":6,"timestamp_type":"create","key":null,"value":null,"headers":[]}"#,
        "\n",
    );
    let ran = kr_with(&cluster, stdin(lines), &["produce", "-J", "-q"]);
    assert_eq!((ran.code, ran.stderr.as_str()), (0, ""));
    let ran = kr_on(&cluster, &["consume", "t", "-p", "1", "--output", "json"]);
    assert_eq!(ran.stdout, lines);
}

#[test]
fn group_commits_only_on_request() {
    let cluster = cluster();
    let ran = kr_on(&cluster, &["consume", "t", "-g", "g", "-n", "2"]);
    assert_eq!((ran.code, ran.stdout.as_str()), (0, "one\ntwo\n"), "{}", ran.stderr);
    assert!(cluster.state().groups["g"].committed.is_empty());
    kr_on(&cluster, &["consume", "t", "-g", "g", "-n", "2", "--commit"]);
    assert_eq!(cluster.state().groups["g"].committed[&("t".to_owned(), 0)], 2);
    let ran = kr_on(&cluster, &["consume", "t", "-g", "g"]);
    assert_eq!(ran.stdout, "three\n");
    assert_eq!(cluster.state().groups["g"].member, None);
}

#[test]
fn commit_past_filtered_records_needs_yes_and_counts_them() {
    let skipped = "the group has skipped 1 unprinted record";
    for (filter, offset, is_counted) in [("value == \"two\"", 2, true), ("value == \"one\"", 1, false)] {
        let cluster = FakeCluster::start(1);
        cluster.state().add_topic("t", 1);
        kr_with(&cluster, stdin("one\ntwo\nthree\n"), &["produce", "t"]);
        let line = ["consume", "t", "-g", "g", "--commit", "-n", "1", "-q", "--where", filter];

        let refused = kr_on(&cluster, &line);
        assert_eq!((refused.code, refused.stdout.as_str()), (6, ""), "{}", refused.page());
        assert!(!cluster.state().groups.contains_key("g"));

        let ran = kr_on(&cluster, &[&line[..], &["--yes"]].concat());
        assert_eq!(cluster.state().groups["g"].committed[&("t".to_owned(), 0)], offset);
        assert_eq!(ran.stderr.contains(skipped), is_counted, "{}", ran.page());
    }
}

#[test]
fn option_o_takes_a_format_beside_a_position() {
    let cluster = cluster();
    let printed = |options: &str| {
        let ran = kr_on(&cluster, &[&["consume", "t"], &Vec::from_iter(options.split(' '))[..]].concat());
        if ran.code == 0 { ran.stdout } else { format!("exit {}", ran.code) }
    };

    for options in ["-o json -o 2", "-o 2 -o jsonl", "--tail 1 -o json", "-o 2 -o json -J"] {
        assert_eq!(printed(options), printed("-J -o 2"), "{options}");
    }
    assert_eq!(printed("-o table"), "one\ntwo\nthree\n");
    assert_eq!(printed("-o name"), "0:0\n0:1\n0:2\n");
    assert!(printed("-o wide -n 1").starts_with("t\t0\t0\t"));
    assert!(printed("-o yaml -n 1").starts_with("- topic: t\n"));

    let heading = "topic,partition,offset,timestamp,timestamp_type,key,value,headers\n";
    let csv = printed("-o csv --rate 1000");
    assert!(
        csv.starts_with(heading) && csv.ends_with(",create,,three,[]\n") && csv.lines().count() == 4,
        "{csv}"
    );
    assert_eq!(printed("-o tsv -o end"), heading.replace(',', "\t"));

    for options in
        ["-o 1 -o 2", "-o csv -o json", "-o csv -J", "-o csv -f %v", "-o 1 --tail 1", "-o jsonpath=$"]
    {
        assert_eq!(printed(options), "exit 2", "{options}");
    }
}

#[test]
#[cfg(target_os = "linux")]
fn group_does_not_commit_records_that_could_not_be_written() {
    for more in [&[][..], &["-J"], &["-n", "1"], &["--rate", "1000"]] {
        let cluster = cluster();
        let full_disk = std::fs::File::options().write(true).open("/dev/full").unwrap();
        let args = [&["consume", "t", "-g", "g", "--commit"], more].concat();
        let status = super::process::command(&cluster, &args).stdout(full_disk).status().unwrap();
        assert_eq!(status.code(), Some(1), "{more:?}");
        assert!(cluster.state().groups["g"].committed.is_empty(), "{more:?}");
    }
}

#[test]
fn batch_larger_than_the_output_buffer_is_printed_once_and_committed() {
    let cluster = cluster();
    let values: Vec<String> = (0..300).map(|number| format!("{number:01000}")).collect();
    let values: Vec<&str> = values.iter().map(String::as_str).collect();
    cluster.state().partition("u", 0).append(&batch(&values, Codec::None)).unwrap();
    let ran = kr_on(&cluster, &["consume", "u", "-g", "g", "--commit", "-n", "200"]);
    assert!(ran.stdout.lines().eq(values[..200].iter().copied()), "{}", ran.stderr);
    assert_eq!(cluster.state().groups["g"].committed[&("u".to_owned(), 0)], 200);
}

#[test]
fn newest_records_respect_the_limit_per_partition() {
    let ran = kr_on(&timed(), &["consume", "t", "--tail", "5", "--per-partition", "1", "--rate", "1000"]);
    assert_eq!((ran.code, ran.stdout.as_str()), (0, "{\"n\":1}\nc\nd\n"), "{}", ran.stderr);
}

#[test]
fn follower_commits_printed_records_while_idle() {
    follow_until_committed(&cluster(), &[]);
}

#[test]
fn follower_survives_an_unresponsive_coordinator() {
    let cluster = cluster();
    let mut left = 3;
    cluster.script(move |seen, _| {
        let is_silent = seen.header.api_key == 8 && left > 0;
        left -= i32::from(is_silent);
        is_silent.then_some(Reply::Silence)
    });
    let stderr = follow_until_committed(
        &cluster,
        // The last commit must succeed within these limits, also on a loaded machine.
        &["-X", "default.api.timeout.ms=4500", "-X", "request.timeout.ms=3000"],
    );
    assert!(stderr.contains("cannot commit offsets") && stderr.contains("retrying"), "{stderr}");
}

/// Reads three records until they are committed, then a fourth. Returns standard error.
fn follow_until_committed(cluster: &FakeCluster, more: &[&str]) -> String {
    std::thread::scope(|scope| {
        let args = [&["consume", "t", "-g", "g", "-F", "-n", "4", "--commit"], more].concat();
        let follower = scope.spawn(move || kr_on(cluster, &args));
        let deadline = Instant::now() + Duration::from_secs(120);
        let committed = || {
            let state = cluster.state();
            state.groups.get("g").and_then(|group| group.committed.get(&("t".to_owned(), 0)).copied())
        };
        while committed() != Some(3) && Instant::now() < deadline {
            std::thread::sleep(Duration::from_millis(10));
        }
        let seen = committed();
        cluster.state().partition("t", 0).append(&batch(&["four"], Codec::None)).unwrap();
        let ran = follower.join().unwrap();
        assert_eq!((ran.code, ran.stdout.as_str()), (0, "one\ntwo\nthree\nfour\n"), "{}", ran.stderr);
        assert_eq!(seen, Some(3));
        ran.stderr
    })
}

/// A service manager stops its processes with SIGTERM, a user with Ctrl-C.
#[test]
fn stopped_follower_commits_printed_records_and_leaves_its_group() {
    for signal in [Signal::TERM, Signal::INT] {
        let cluster = cluster();
        let mut follower = Started::new(&cluster, &["consume", "t", "-g", "g", "-F", "--commit"]);
        follower.read_lines(3);
        assert_eq!(follower.end(signal), Some(130), "{signal:?}");
        let state = cluster.state();
        let group = &state.groups["g"];
        assert_eq!((group.member.as_ref(), group.committed[&("t".to_owned(), 0)]), (None, 3), "{signal:?}");
    }
}

/// Starts a cluster with three partitions whose records have different timestamps. Partition 0 has a gap in its
/// offsets.
pub fn timed() -> FakeCluster {
    let cluster = FakeCluster::start(1);
    let mut state = cluster.state();
    state.add_topic("t", 3);
    let batch = |partition: i32, time: i64, value: &str| {
        let mut builder = kr_wire::batch::BatchBuilder::new(kr_wire::ids::Offset(0));
        let key = format!("k{partition}");
        builder.push(time, Some(key.as_bytes()), Some(value.as_bytes()), &[("h", Some(b"1"))]);
        builder.build()
    };
    for (partition, time, value) in
        [(0, 10, "a"), (1, 20, r#"{"n":1}"#), (2, 30, "c"), (0, 40, "d"), (1, 50, r#"{"n":2}"#), (2, 60, "f")]
    {
        state.partition("t", partition).append(&batch(partition, time, value)).unwrap();
    }
    for _ in 0..30 {
        let marker = kr_wire::batch::BatchBuilder::new(kr_wire::ids::Offset(0))
            .producer(kr_wire::ids::ProducerId(1), 0, None)
            .transactional()
            .control();
        let mut marker = marker;
        marker.push(70, Some(&[0, 0, 0, 1]), Some(&[0, 0, 0, 0, 0, 0]), &[]);
        state.partition("t", 0).append(&marker.build()).unwrap();
    }
    drop(state);
    cluster
}

/// Compaction and transaction markers leave gaps in the offsets.
#[test]
fn tail_prints_newest_records_of_all_partitions_despite_offset_gaps() {
    let cluster = timed();
    for (args, expected) in [
        (&["--tail", "3"][..], "0:d\n1:{\"n\":2}\n2:f\n"),
        (&["--tail", "100", "-n", "1"], "0:a\n"),
        (&["--tail", "1", "-p", "0"], "0:d\n"),
        (&["--tail", "2", "--where", "key == 'k0'"], "0:a\n0:d\n"),
        (&["--tail", "0"], ""),
    ] {
        let ran = kr_on(&cluster, &[&["consume", "t", "-f", "%p:%v\\n"], args].concat());
        assert_eq!((ran.code, ran.stdout.as_str()), (0, expected), "{args:?}: {}", ran.stderr);
    }
}

#[test]
fn where_filters_printed_records() {
    let cluster = timed();
    for (expr, expected) in [
        ("value.n > 1", 1),
        ("header('h') == '1' && partition != 1", 4),
        ("key =~ '^k[12]$' and not value.n == 2", 3),
        ("offset == 0", 3),
    ] {
        let ran = kr_on(&cluster, &["consume", "t", "--where", expr]);
        assert_eq!((ran.code, ran.stdout.lines().count()), (0, expected), "{expr}: {}", ran.stderr);
    }
    insta::assert_snapshot!(kr_on(&cluster, &["consume", "t", "--where", "key == 'a' &&"]).page(), @"
    [exit 2]
    [stderr]
    error: --where key == 'a' &&: column 14: expected a value, found the end
    ");
}

/// The command ends even if producers keep writing.
#[test]
fn consume_stops_at_the_log_end_offset_of_its_start() {
    let cluster = timed();
    // Each fetch appends another record.
    cluster.script(|seen, state| {
        if seen.header.api_key == 1 {
            state.partition("t", 1).append(&batch(&["more"], Codec::None)).unwrap();
        }
        None
    });
    let ran = kr_on(&cluster, &["consume", "t"]);
    assert_eq!((ran.code, ran.stdout.lines().count()), (0, 6), "{}", ran.stderr);
}

#[test]
fn consume_ends_before_the_position_of_until() {
    let cluster = cluster();
    for (args, expected) in [
        (&["--until", "2"][..], "one\ntwo\n"),
        (&["-o", "1:2"], "two\n"),
        (&["-o", "+1:end"], "two\nthree\n"),
        (&["--per-partition", "1"], "one\n"),
        (&["--until", "100"], "one\ntwo\nthree\n"),
    ] {
        let ran = kr_on(&cluster, &[&["consume", "t"], args].concat());
        assert_eq!((ran.code, ran.stdout.as_str()), (0, expected), "{args:?}: {}", ran.stderr);
    }
}

#[test]
fn consuming_by_key_reads_only_its_partition() {
    let cluster = cluster();
    kr_with(&cluster, stdin("k1:a\nk2:b\nk1:c\n"), &["produce", "u", "-K", ":"]);
    let located = kr_on(&cluster, &["key", "partition", "k1", "-t", "u", "-o", "name"]);
    let ran = kr_on(&cluster, &["consume", "u", "--key", "k1", "-f", "%t-%p=%v\\n"]);
    let partition = located.stdout.trim_end();
    assert_eq!(ran.stdout, format!("{partition}=a\n{partition}=c\n"));
}

#[test]
fn formatted_output_can_be_read_with_the_same_format() {
    let cluster = cluster();
    let format = "%k|%h|%V{hex8}|%v\\n";
    let lines = "k|a=1,b=2|04|v\n|x\nl||00|\n";
    let ran = kr_with(&cluster, stdin(lines), &["produce", "u", "-p", "0", "-f", format]);
    assert_eq!((ran.code, ran.stderr.as_str()), (0, "2 records written\n"));
    let ran = kr_on(&cluster, &["consume", "u", "-f", format]);
    assert_eq!(ran.stdout, lines);
}

#[test]
fn files_are_read_by_line_or_completely() {
    let cluster = cluster();
    let home = tempfile::tempdir().unwrap();
    let file = home.path().join("a.txt");
    std::fs::write(&file, "1\n2").unwrap();
    let file = file.to_str().unwrap();
    let ran = kr_with(&cluster, stdin("3\n"), &["produce", "u", file, "-", "-p", "0", "-T", "1700000000000"]);
    assert_eq!((ran.code, ran.stderr.as_str()), (0, "3 records written\n"));
    let ran = kr_on(&cluster, &["produce", "u", file, "--file-per-record", "-p", "1"]);
    assert_eq!((ran.code, ran.stderr.as_str()), (0, "1 record written\n"));
    let ran = kr_on(&cluster, &["consume", "u", "-p", "0", "-f", "%d{hex8}=%v "]);
    assert_eq!(ran.stdout, "00=1 00=2 00=3 ");
    assert_eq!(cluster.state().values("u", 1), ["1\n2"]);
    insta::assert_snapshot!(kr_on(&cluster, &["produce", "u", "/no/such/file"]).page(), @"
    [exit 1]
    [stderr]
    0 records written, the rest not read
    error: cannot read /no/such/file: No such file or directory (os error 2)
    error: not read: /no/such/file line 1 to the end
    ");
}

#[test]
fn transaction_is_committed_after_all_records_are_written() {
    let cluster = cluster();
    let ran =
        kr_with(&cluster, stdin("a\nb\n"), &["produce", "u", "-p", "1", "--transactional-id", "import"]);
    assert_eq!((ran.code, ran.stderr.as_str()), (0, "2 records written\n"));
    let steps = [TxnStep::Added("u".to_owned(), 1), TxnStep::Ended { is_commit: true }];
    assert_eq!(cluster.state().transactions, steps);
    assert_eq!(cluster.state().values("u", 1), ["a", "b"]);
}

#[test]
fn transaction_is_aborted_by_an_invalid_line() {
    let cluster = cluster();
    let lines = "{\"value\":\"a\"}\n{\"valeu\":\"b\"}\n";
    let ran = kr_with(&cluster, stdin(lines), &["produce", "u", "-J", "--transactional-id", "import"]);
    insta::assert_snapshot!(ran.page(), @"
    [exit 1]
    [stderr]
    the transaction was aborted: consumers will not see its records
    0 records written, 2 failed
    error: cannot produce line 2: unknown field `valeu`, expected one of `topic`, `partition`, `offset`, `timestamp`, `ts`, `timestamp_type`, `tstype`, `broker`, `key`, `payload`, `value`, `headers`, `transaction` at line 1 column 8
    hint: -J expects records as `kr consume -J` prints them; for other JSON leave -J out
    ");
    assert!(!cluster.state().transactions.contains(&TxnStep::Ended { is_commit: true }));
}

#[test]
fn too_large_record_is_reported_with_line_and_limit() {
    let cluster = cluster();
    let mut state = cluster.state();
    state.topics.get_mut("u").unwrap().configs.insert("max.message.bytes".to_owned(), "1000012".to_owned());
    drop(state);
    let mut lines = b"small\n".to_vec();
    lines.extend(std::iter::repeat_n(b'x', 1_200_000));
    lines.extend_from_slice(b"\nlast\n");
    let setting = Setting { stdin: lines, ..Setting::clean() };
    insta::assert_snapshot!(kr_with(&cluster, setting, &["produce", "u"]).page(), @r#"
    [exit 1]
    [stderr]
    2 records written, 1 failed
    error: line 2: 1200032 bytes exceed the record limit of topic "u"
    hint: max.message.bytes of topic "u" is 1000012; try -z zstd
    "#);
}

#[test]
fn rejected_record_is_the_only_failure_of_its_batch() {
    let cluster = cluster();
    let policy = ("cleanup.policy".to_owned(), "compact".to_owned());
    cluster.state().topics.get_mut("u").unwrap().configs.extend([policy]);
    let lines = "{\"key\":\"k\",\"value\":\"a\"}\n{\"value\":\"b\"}\n{\"key\":\"k\",\"value\":\"c\"}\n";
    let ran = kr_with(&cluster, stdin(lines), &["produce", "u", "-J", "-p", "0"]);
    insta::assert_snapshot!(ran.page(), @"
    [exit 1]
    [stderr]
    2 records written, 1 failed
    error: line 2: cannot write to u-0: a compacted topic wants a key (INVALID_RECORD)
    ");
    assert_eq!(cluster.state().values("u", 0), ["a", "c"]);
    let ran =
        kr_with(&cluster, stdin(lines), &["produce", "u", "-J", "-p", "0", "--transactional-id", "import"]);
    insta::assert_snapshot!(ran.page(), @"
    [exit 1]
    [stderr]
    the transaction was aborted: consumers will not see its records
    0 records written, 3 failed
    error: line 2: cannot write to u-0: a compacted topic wants a key (INVALID_RECORD)
    ");
    assert!(!cluster.state().transactions.contains(&TxnStep::Ended { is_commit: true }));
}

/// A few typed lines should be distributed over all partitions, instead of all going to the first one.
#[test]
fn lines_without_a_key_are_distributed_over_partitions() {
    let cluster = cluster();
    let lines: String = (0..20).map(|line| format!("{line}\n")).collect();
    kr_with(&cluster, stdin(&lines), &["produce", "u"]);
    let mut state = cluster.state();
    assert_eq!((state.values("u", 0).len(), state.values("u", 1).len()), (10, 10));
}

/// Output whose reader has closed the pipe.
pub(super) struct Closed;

impl Write for Closed {
    fn write(&mut self, _: &[u8]) -> std::io::Result<usize> {
        Err(std::io::ErrorKind::BrokenPipe.into())
    }

    fn flush(&mut self) -> std::io::Result<()> {
        Err(std::io::ErrorKind::BrokenPipe.into())
    }
}

#[test]
fn closed_pipe_is_not_an_error() {
    let cluster = cluster();
    for args in [&["consume", "t"][..], &["topic", "list"], &["topic", "list", "-o", "json"]] {
        let setting = Setting { stdout: Some(Box::new(Closed)), ..Setting::clean() };
        let ran = kr_with(&cluster, setting, args);
        assert_eq!((ran.code, ran.stderr.as_str()), (0, ""), "{args:?}");
    }
}

#[test]
fn pattern_matches_several_topics_but_not_internal_ones() {
    let cluster = cluster();
    let mut state = cluster.state();
    state.add_topic("t-2", 1);
    state.add_topic("__t", 1);
    state.partition("t-2", 0).append(&batch(&["four"], Codec::None)).unwrap();
    state.partition("__t", 0).append(&batch(&["internal"], Codec::None)).unwrap();
    drop(state);
    let ran = kr_on(&cluster, &["consume", ".*t.*", "--regex", "-f", "%t=%v\\n"]);
    let mut lines: Vec<&str> = ran.stdout.lines().collect();
    lines.sort_unstable();
    assert_eq!((ran.code, lines), (0, vec!["t-2=four", "t=one", "t=three", "t=two"]), "{}", ran.stderr);
    assert!(ran.stderr.contains("matched 2 topics: t, t-2"), "{}", ran.stderr);
    let ran = kr_on(&cluster, &["consume", "nothing.*", "--regex"]);
    assert_eq!((ran.code, ran.stdout.as_str()), (1, ""), "{}", ran.stderr);
}
