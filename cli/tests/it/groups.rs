//! Tests of `kr group` commands that do not change groups.

use kr_test_support::fake::batch;
use kr_wire::compression::Codec;
use serde_json::Value;

use super::{FakeCluster, Ran, Setting, kr_on, kr_with};

fn cluster() -> FakeCluster {
    let cluster = FakeCluster::start(2);
    let mut state = cluster.state();
    state.add_topic("orders", 2);
    state.partition("orders", 0).append(&batch(&["a", "b", "c"], Codec::None)).unwrap();
    let group = state.groups.entry("billing".to_owned()).or_default();
    group.member = Some("member-1".to_owned());
    // Assignment of partitions 0 and 1 of `orders`.
    group.assignment = vec![
        0, 0, 0, 0, 0, 1, 0, 6, b'o', b'r', b'd', b'e', b'r', b's', 0, 0, 0, 2, 0, 0, 0, 0, 0, 0, 0, 1, 0, 0,
        0, 0,
    ]
    .into();
    group.committed.insert(("orders".to_owned(), 0), 1);
    state.groups.entry("idle".to_owned()).or_default();
    drop(state);
    cluster
}

fn json(ran: &Ran) -> Value {
    serde_json::from_str(&ran.stdout).expect("the output is JSON")
}

#[test]
fn long_member_id_is_shortened_only_where_it_would_wrap() {
    let cluster = cluster();
    let id = "billing-service-StreamThread-1-consumer-d554c7b3-fd47-45db-b206-8cc42de97fbb";
    cluster.state().groups.get_mut("billing").unwrap().member = Some(id.to_owned());
    let at_terminal = |format| {
        let terminal = Setting { is_terminal: true, ..Setting::clean() };
        kr_with(&cluster, terminal, &["group", "describe", "billing", "--no-color", "-o", format]).stdout
    };

    let page = at_terminal("table");
    assert!(page.contains(" …2de97fbb ") && page.lines().all(|line| line.len() <= 100), "{page}");
    assert!(at_terminal("wide").contains(id));
    assert!(kr_on(&cluster, &["group", "describe", "billing"]).stdout.contains(id));
}

#[test]
fn groups_are_listed_with_state() {
    let cluster = cluster();
    insta::assert_snapshot!(kr_on(&cluster, &["group", "list"]).page(), @"
    [exit 0]
    GROUP    TYPE     STATE   PROTOCOL  COORDINATOR
    billing  Classic  Stable  consumer            1
    idle     Classic  Empty   consumer            1
    ");
    insta::assert_snapshot!(kr_on(&cluster, &["group", "list", "--state", "empty", "-o", "name"]).page(), @"
    [exit 0]
    idle
    ");
}

#[test]
fn group_is_described_with_members_and_lag() {
    let cluster = cluster();
    insta::assert_snapshot!(kr_on(&cluster, &["group", "describe", "billing"]).page(), @"
    [exit 0]
    Group billing
    Type         Classic
    State        Stable
    Assignor     range
    Coordinator  1
    Members      1
    Lag          2

    TOPIC   PARTITION  COMMITTED  END  LAG  MEMBER    CLIENT ID  HOST
    orders          0          1    3    2  member-1  tester     /127.0.0.1
    orders          1          -    0    -  member-1  tester     /127.0.0.1
    ");
    let document = json(&kr_on(&cluster, &["group", "describe", "billing", "-o", "json"]));
    assert_eq!(document["kind"], "kr.group.describe/v1");
    let group = &document["items"][0];
    assert_eq!(
        (&group["type"], &group["epoch"], &group["lag"]),
        (&"Classic".into(), &Value::Null, &2.into())
    );
    assert_eq!(
        group["topics"],
        serde_json::json!([{"topic": "orders", "partitions": 2, "lag": 2, "lag_at_least": 2, "lag_unknown_in": []}])
    );
    assert_eq!(group["members"][0]["partitions"], serde_json::json!(["orders-0", "orders-1"]));
    let unread = &group["offsets"][1];
    assert_eq!(
        (&unread["committed"], &unread["end"], &unread["lag"]),
        (&Value::Null, &0.into(), &Value::Null)
    );
    insta::assert_snapshot!(kr_on(&cluster, &["group", "describe", "nobody"]).page(), @r#"
    [exit 1]
    [stderr]
    error: cannot describe group "nobody": there is no such group (GROUP_ID_NOT_FOUND)
    hint: list the groups with `kr group list`
    "#);
}

#[test]
fn sections_select_the_displayed_parts() {
    let cluster = cluster();
    let ran = kr_on(&cluster, &["group", "describe", "billing", "--section", "assignment,offsets"]);
    insta::assert_snapshot!(ran.page(), @"
    [exit 0]
    Group billing
    MEMBER    CLIENT ID  EPOCH  CURRENT            TARGET
    member-1  tester         -  orders-0,orders-1  -

    TOPIC   PARTITION  COMMITTED  LEADER EPOCH  START  STABLE END  END  LAG  METADATA
    orders          0          1             -      0           3    3    2  -
    orders          1          -             -      0           0    0    -  -
    ");
}

#[test]
fn lists_are_filtered_by_pattern_topic_and_lag() {
    let cluster = cluster();
    let listed = |args: &[&str]| {
        let ran = kr_on(&cluster, &[&["group", "list", "-o", "name"], args].concat());
        assert_eq!(ran.code, 0, "{}", ran.stderr);
        ran.stdout.lines().map(str::to_owned).collect::<Vec<_>>()
    };
    assert_eq!(listed(&["bil.*|x", "--regex"]), ["billing"]);
    assert_eq!(listed(&["i", "--prefix"]), ["idle"]);
    assert_eq!(listed(&["i"]), [""; 0]);
    assert_eq!(listed(&["--topic", "orders"]), ["billing"]);
    assert_eq!(listed(&["--lagging", "2"]), ["billing"]);
    assert_eq!(listed(&["--lagging", "3"]), [""; 0]);
}

/// The lag is shown in total and per topic by default.
#[test]
fn lag_is_summed_by_topic_and_group() {
    let cluster = cluster();
    {
        let mut state = cluster.state();
        state.add_topic("refunds", 1);
        state.partition("refunds", 0).append(&batch(&["a"], Codec::None)).unwrap();
        state.groups.get_mut("billing").unwrap().committed.insert(("refunds".to_owned(), 0), 0);
    }
    insta::assert_snapshot!(kr_on(&cluster, &["group", "lag"]).page(), @"
    [exit 0]
    GROUP    TOPIC    PARTITIONS  LAG
    billing  orders            2    2
    billing  refunds           1    1
    billing  (all)             3    3
    ");
    let group = &json(&kr_on(&cluster, &["group", "describe", "billing", "-o", "json"]))["items"][0];
    assert_eq!(group["lag"], 3);
    assert_eq!(group["topics"][1]["lag"], 1);
}

/// Without a committed offset, the start position of a group is unknown, so no command may report that it has read
/// everything.
#[test]
fn unread_records_without_a_committed_offset_make_the_lag_unknown() {
    let cluster = cluster();
    {
        let mut state = cluster.state();
        state.partition("orders", 1).append(&batch(&["a"], Codec::None)).unwrap();
        state.groups.get_mut("billing").unwrap().committed.insert(("orders".to_owned(), 0), 3);
        // The same applies to a group without members.
        let committed = [(("orders".to_owned(), 0), 2)].into();
        state.groups.get_mut("idle").unwrap().committed = committed;
    }
    insta::assert_snapshot!(kr_on(&cluster, &["group", "lag"]).page(), @"
    [exit 0]
    GROUP    TOPIC   PARTITIONS         LAG
    billing  orders           2     unknown
    idle     orders           2  at least 1
    ");
    let fields = |args: &[&str]| {
        let item = json(&kr_on(&cluster, &[args, &["-o", "json"]].concat()))["items"][0].clone();
        (item["lag"].clone(), item["lag_at_least"].clone())
    };
    for args in [
        &["group", "lag", "billing"][..],
        &["group", "describe", "billing"],
        &["group", "list", "--lagging", "1"],
        &["topic", "groups", "orders"],
    ] {
        assert_eq!(fields(args), (Value::Null, 0.into()), "{args:?}");
    }
    let ran = kr_on(&cluster, &["wait", "--for", "lag=billing<100", "--timeout", "400ms"]);
    assert_eq!(ran.code, 3, "{}", ran.page());
    assert!(ran.stdout.contains("it has no committed offset for orders-1"), "{}", ran.page());
}

/// The time lag is the age of the next record to read.
#[test]
fn lag_can_be_shown_as_time() {
    let cluster = cluster();
    let document = json(&kr_on(&cluster, &["group", "lag", "billing", "--time", "-o", "json"]));
    let partition = &document["items"][0]["topics"][0]["partitions"][0];
    assert_eq!(partition["next_record_ms"], 1_700_000_000_000i64);
    let behind = partition["behind_ms"].as_i64().expect("the value is known");
    assert!(behind > 0);
    assert_eq!(document["items"][0]["behind_ms"], behind);
    // If all records have been read, the lag is zero and no record is fetched.
    cluster.state().groups.get_mut("billing").unwrap().committed.insert(("orders".to_owned(), 0), 3);
    let fetches = cluster.count(1);
    let document = json(&kr_on(&cluster, &["group", "lag", "billing", "--time", "-o", "json"]));
    assert_eq!(document["items"][0]["behind_ms"], 0);
    assert_eq!(cluster.count(1), fetches);
}

#[test]
fn peek_shows_how_to_see_more_and_what_a_skip_includes() {
    let cluster = cluster();
    let notes = |after| kr_on(&cluster, &["group", "peek", "billing", "-A", after]).stderr;

    let partial = notes("1");
    assert!(partial.contains("to see later records, use -A 500"), "{partial}");
    assert!(partial.contains("also skips all records between the commit and that one"), "{partial}");
    assert!(
        partial.contains("`kr group reset billing --topic orders:0 --to offset:2 --dry-run"),
        "{partial}"
    );
    assert!(!notes("2").contains("later records"), "the whole log is shown");

    cluster.state().groups.get_mut("billing").unwrap().committed.insert(("orders".to_owned(), 0), 3);
    assert_eq!(notes("1"), "", "nothing is left to skip");
}

#[test]
fn peek_starts_with_lag_and_folds_partitions_without_it() {
    let cluster = cluster();
    let commit = |partition, offset| {
        let mut state = cluster.state();
        state.groups.get_mut("billing").unwrap().committed.insert(("orders".to_owned(), partition), offset);
    };
    let peek =
        |options: &[&str]| kr_on(&cluster, &[&["group", "peek", "billing", "-B", "1"], options].concat());
    cluster.state().partition("orders", 1).append(&batch(&["stuck"], Codec::None)).unwrap();
    commit(0, 3);
    commit(1, 0);

    let folded = peek(&[]);
    assert!(folded.stdout.lines().count() == 2 && folded.stdout.contains("stuck"), "{}", folded.page());
    assert!(folded.stderr.contains("not shown: 1 partition without lag"), "{}", folded.page());
    assert_eq!(peek(&["-o", "name"]).stdout, "orders-1:0\norders-0:2\n");
    for options in [["-o", "wide"], ["-t", "orders:0,1"]] {
        assert_eq!(peek(&options).stdout.lines().count(), 3, "{options:?}");
    }

    commit(1, 1);
    assert_eq!(peek(&[]).stdout.lines().count(), 3, "nothing is folded if no partition has lag");
}

#[test]
fn peek_counts_records_across_the_gaps_of_compaction() {
    let cluster = cluster();
    let offsets = [0, 1, 2, 40, 2_000, 2_001, 9_000];
    for offset in &offsets[3..] {
        let mut bytes = batch(&["kept"], Codec::None).to_vec();
        kr_wire::batch::set_base_offset(&mut bytes, kr_wire::ids::Offset(*offset)).unwrap();
        cluster.state().partition("orders", 0).batches.push(bytes.into());
    }

    for committed in [0, 2, 10, 1_000, 2_001, 9_001] {
        cluster
            .state()
            .groups
            .get_mut("billing")
            .unwrap()
            .committed
            .insert(("orders".to_owned(), 0), committed);
        let next = offsets.partition_point(|offset| *offset < committed);
        for (before, after) in [(0, 1), (2, 0), (3, 2), (9, 9)] {
            let line = format!("group peek billing -B {before} -A {after} -o name");
            let ran = kr_on(&cluster, &line.split(' ').collect::<Vec<_>>());

            let wanted = offsets.iter().take(next + after).skip(next.saturating_sub(before));
            let wanted: Vec<_> = wanted.map(|offset| format!("orders-0:{offset}")).collect();
            assert_eq!(ran.stdout.lines().collect::<Vec<_>>(), wanted, "{line} at {committed}");
            assert_eq!(
                ran.stderr.contains("later records"),
                next + after < offsets.len(),
                "{line} at {committed}"
            );
        }
    }
}

#[test]
fn peek_shows_records_around_the_position_without_joining() {
    let cluster = cluster();
    let ran = kr_on(&cluster, &["group", "peek", "billing", "-B", "5", "-A", "1", "-o", "json"]);
    assert_eq!(ran.code, 0, "{}", ran.stderr);
    let rows: Vec<String> = json(&ran)["items"]
        .as_array()
        .unwrap()
        .iter()
        .map(|row| format!("{} {} done={} next={}", row["offset"], row["value"], row["done"], row["next"]))
        .collect();
    assert_eq!(rows, [r#"0 "a" done=true next=false"#, r#"1 "b" done=false next=true"#]);
    assert_eq!(cluster.writes(), []);
    let ran = kr_on(&cluster, &["group", "peek", "billing", "-t", "orders:1"]);
    assert_eq!(ran.code, 1, "{}", ran.page());
    assert!(ran.stderr.contains("has no committed offsets for this selection"), "{}", ran.stderr);
}

#[test]
fn filter_by_a_missing_topic_fails_but_one_by_an_unread_topic_does_not() {
    let cluster = FakeCluster::start(1);
    cluster.state().add_topic("orders", 1);
    cluster.state().add_topic("unread", 1);
    cluster.state().groups.entry("g".to_owned()).or_default().committed.insert(("orders".to_owned(), 0), 0);

    for line in ["group lag g -t", "group list -t", "offset export g -t", "offset list --group g"] {
        let run = |topic| super::kr_on(&cluster, &line.split(' ').chain([topic]).collect::<Vec<_>>());
        let ran = run("typo");
        assert!(ran.code == 1 && ran.stderr.contains("topic \"typo\""), "{line}: {}", ran.page());
        assert_eq!(run("unread").code, 0, "{line}");
    }
}
