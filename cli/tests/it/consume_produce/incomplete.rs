//! Tests that `kr consume` says what it leaves out, and `kr produce` what it does not know.

use bytes::Bytes;
use kr_test_support::fake::{FakeCluster, Reply, Seen, batch};
use kr_wire::compression::Codec;
use kr_wire::message::{self, ResponseKind};

use super::{cluster, stdin};
use crate::{Setting, kr_on, kr_with};

/// Position of the body in a response with a flexible header.
const BODY_AT: usize = 9;

/// Changes the responses of one API.
fn edit_responses(
    cluster: &FakeCluster,
    key: i16,
    mut edit: impl FnMut(&Seen<'_>, &mut ResponseKind) + Send + 'static,
) {
    cluster.twist(move |seen, frame| {
        if seen.header.api_key != key {
            return Reply::Raw(frame);
        }
        let (id, version) = (seen.header.correlation_id, seen.header.api_version);
        let mut response =
            message::decode_response(key, version, Bytes::from(frame).slice(BODY_AT..)).unwrap();
        edit(seen, &mut response);
        Reply::Raw(message::encode_response(id, key, version, &response).unwrap().concat())
    });
}

#[test]
fn key_that_is_not_found_names_the_partition_that_was_read() {
    let cluster = cluster();
    let home = kr_on(&cluster, &["key", "partition", "k1", "-t", "u", "-o", "name"]).stdout;
    let other = if home.trim_end() == "u-0" { "1" } else { "0" };
    kr_with(&cluster, stdin("k1:a\n"), &["produce", "u", "-K", ":", "-p", other]);
    let ran = kr_on(&cluster, &["consume", "u", "--key", "k1", "--partitioner", "murmur2"]);
    assert_eq!((ran.code, ran.stdout.as_str()), (0, ""));
    assert!(
        ran.stderr.starts_with(&format!("note: --key searches only partition {},", home.trim_end())),
        "{}",
        ran.stderr
    );
    let ran = kr_on(&cluster, &["consume", "u", "--key", "k1"]);
    assert_eq!((ran.stdout.as_str(), ran.stderr.as_str()), ("a\n", ""));
}

#[test]
fn open_transaction_is_reported_if_the_end_is_reached() {
    let cluster = cluster();
    edit_responses(&cluster, 2, |seen, response| {
        let request = message::decode_request(2, seen.header.api_version, seen.body.clone()).unwrap();
        if let (message::RequestKind::ListOffsets(request), ResponseKind::ListOffsets(response)) =
            (request, response)
            && request.isolation_level == 1
        {
            response.topics[0].partitions.iter_mut().for_each(|found| found.offset = found.offset.min(2));
        }
    });
    let ran = kr_on(&cluster, &["consume", "t"]);
    insta::assert_snapshot!(ran.page(), @"
    [exit 0]
    one
    two
    [stderr]
    warning: an open transaction hides offset 2 of t-0
    hint: --uncommitted prints these records; `kr txn hung` finds transactions that do not end
    ");
    assert_eq!(kr_on(&cluster, &["consume", "t", "--tail", "5"]).page(), ran.page());
    assert!(kr_on(&cluster, &["consume", "t", "-g", "g"]).stderr.contains(&ran.stderr));
    assert_eq!(kr_on(&cluster, &["consume", "t", "-n", "1"]).stderr, "");
    assert_eq!(kr_on(&cluster, &["consume", "t", "--uncommitted"]).stderr, "");
}

#[test]
fn damaged_batch_ends_only_the_rest_of_its_partition() {
    let cluster = cluster();
    let mut state = cluster.state();
    state.partition("t", 1).append(&batch(&["other"], Codec::None)).unwrap();
    let damaged = &mut state.partition("t", 0).batches[1];
    *damaged = [&damaged[..damaged.len() - 2], b"??"].concat().into();
    drop(state);
    for more in [&[][..], &["--tail", "9"], &["-g", "g", "--commit"]] {
        let ran = kr_on(&cluster, &[&["consume", "t"], more].concat());
        let mut lines: Vec<&str> = ran.stdout.lines().collect();
        lines.sort_unstable();
        assert_eq!((ran.code, lines), (1, vec!["one", "other", "two"]), "{more:?}: {}", ran.stderr);
        assert!(ran.stderr.contains("error: cannot read t-0 at offset 2: "), "{}", ran.stderr);
    }
    assert_eq!(cluster.state().groups["g"].committed[&("t".to_owned(), 0)], 2);
}

#[test]
fn committed_offset_after_the_end_is_reset_with_a_warning() {
    let cluster = cluster();
    cluster.state().groups.entry("g".to_owned()).or_default().committed.insert(("t".to_owned(), 0), 50);
    let peeked = kr_on(&cluster, &["group", "peek", "g"]).stderr;
    assert!(peeked.contains("the committed offset 50 of t-0 is outside its log"), "{peeked}");
    insta::assert_snapshot!(kr_on(&cluster, &["consume", "t", "-g", "g", "-F", "-n", "3"]).page(), @"
    [exit 0]
    one
    two
    three
    [stderr]
    joined the group; 2 partitions
    warning: the committed offset 50 of t-0 is after its end at 3; reading starts at offset 0
    no offsets were committed, so the group will read these records again; use --commit
    ");
}

#[test]
fn requested_offsets_outside_the_log_are_reported() {
    let cluster = cluster();
    cluster.state().partition("t", 0).start = 2;
    let read = |offset| kr_on(&cluster, &["consume", "t", "-p", "0", "-o", offset]).page();
    assert_eq!(
        read("0"),
        "[exit 0]\nthree\n[stderr]\nwarning: skipped offsets 0 to 1 of t-0: the records have been deleted\n"
    );
    assert_eq!(read("7"), "[exit 0]\n[stderr]\nwarning: cannot start t-0 at offset 7: it ends at offset 3\n");
}

#[test]
fn follower_reads_added_partitions_from_their_start_and_repeats_nothing() {
    std::thread::scope(|scope| {
        for more in [&[][..], &["-g", "g"]] {
            scope.spawn(move || {
                let cluster = cluster();
                cluster.script(move |seen, state| {
                    if seen.header.api_key == 1 && state.topics["t"].partitions.len() == 2 {
                        state.grow_topic("t", 3);
                        state.partition("t", 2).append(&batch(&["added"], Codec::None)).unwrap();
                    }
                    None
                });
                let ran = kr_on(&cluster, &[&["consume", "t", "-F", "-n", "4"], more].concat());
                assert_eq!(ran.stdout, "one\ntwo\nthree\nadded\n", "{more:?}: {}", ran.stderr);
            });
        }
    });
}

#[test]
fn record_without_a_response_is_reported_as_unknown() {
    let cluster = cluster();
    cluster.script(|seen, _| (seen.header.api_key == 0).then_some(Reply::ActAndClose));
    let ran = kr_with(&cluster, stdin("a\n"), &["produce", "u", "--timeout", "2s"]);
    let expected = "0 records written, 1 more may have been written: check before you send them again\n\
        error: line 1: the outcome is unknown: timed out after 2s";
    assert!(ran.code == 4 && ran.stderr.starts_with(expected), "{}", ran.page());
}

#[test]
fn transaction_whose_commit_has_no_response_is_reported_as_unknown() {
    let cluster = cluster();
    cluster.script(|seen, _| (seen.header.api_key == 26).then_some(Reply::ActAndClose));
    let ran = kr_with(
        &cluster,
        stdin("a\nb\n"),
        &["produce", "u", "--transactional-id", "import", "--timeout", "2s"],
    );
    let expected = "0 records written, 2 more may have been written";
    assert!(ran.code == 4 && ran.stderr.starts_with(expected), "{}", ran.page());
}

#[test]
fn records_without_acknowledgement_are_not_called_written() {
    let ran = kr_with(&cluster(), stdin("a\n"), &["produce", "u", "--acks", "0"]);
    assert_eq!((ran.code, ran.stderr.as_str()), (0, "1 record sent without acknowledgement\n"));
}

#[test]
fn throttled_command_names_the_quota() {
    let cluster = cluster();
    edit_responses(&cluster, 0, |_, response| {
        if let ResponseKind::Produce(response) = response {
            response.throttle_time_ms = 40_000;
        }
    });
    insta::assert_snapshot!(kr_with(&cluster, stdin("a\n"), &["produce", "u", "-p", "0"]).page(), @"
    [exit 0]
    [stderr]
    warning: this client exceeds a quota, so broker-1 throttles it for 40s; waiting
    hint: see producer_byte_rate or request_percentage in `kr quota list`
    1 record written
    ");
}

#[test]
fn line_far_above_the_record_limit_is_skipped() {
    let cluster = cluster();
    let limit = ("max.message.bytes".to_owned(), "200000".to_owned());
    cluster.state().topics.get_mut("u").unwrap().configs.extend([limit]);
    let setting = Setting { stdin: [&vec![b'x'; 3_000_000][..], b"\nlast\n"].concat(), ..Setting::clean() };
    insta::assert_snapshot!(kr_with(&cluster, setting, &["produce", "u"]).page(), @"
    [exit 1]
    [stderr]
    1 record written, 1 failed
    error: line 1: more than 1200000 bytes of input exceed the limit of a record
    hint: check the delimiter (-D) and max.message.bytes of the topic; -z zstd may make a long record fit
    ");
}
