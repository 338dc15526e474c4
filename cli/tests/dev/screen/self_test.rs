//! Wrong frames prove that the judge can fail. They are shortened from real frames.

use super::frame::{Frame, Page};
use super::replay::Verdict;
use super::truth::{Partition, PartitionState, Truth};
use super::workload::Workload;
use super::{commands, counts, groups, judge, numbers, partitions};

const TOPICS: &str = "\
╭─ Topics: 1 ──────────────────────────────────────────────────────────────╮
│ TOPIC    PARTS   URP   <MIN   OFFLINE   STATE                            │
│▌orders       3     3      0         0   under-replicated !               │
╭─ orders ─────────────────────────────────────────────────────────────────╮
│ PART  LEADER  EPOCH  ISR                 REPLICAS  STATE                 │
│    1     1→2    0→1  2,3 (broker 1 out)  1,2,3     offline !             │
│    0       3      0  3,2 (broker 1 out)  3,1,2     under-replicated !    │
│    2       2      0  2,3 (broker 1 out)  2,3,1     offline !             │";

const QUORUM: &str = "\
╭─ Quorum: 1 ──────────────────────────────────────╮
│ Active controller unknown ! was 1→2, epoch 1→2   │
│ ROLE     ID   FETCH-AGE   STATE                  │
│ active    2           -   no answer !            │
╭─ Controller epochs ──────────────────────────────╮
│ EPOCH    ACTIVE    SINCE       DURATION          │
│     2         2    03:04:26    13.4s so far      │";

const MAP: &str = "\
╭─ Brokers ──────────────────────────────────────────────╮
│ 1  down 12s  ░░░░░░░░  0 leaders   1 out of sync       │
│ 2  up        ▇▇▇▇▇▇▇▇  1 leader    1 replica       1ms │
╭─ Active controller ────────────────────────────────────╮
│ node 1, epoch 1 ━━━━━━━━━━━━━┫ node 2, epoch 2 ━━━ 42s │
╭─ Topics ───────────────────────────────────────────────╮
│▌▾ orders        -   1   -                2 of 3        │
│     orders-0   leader 1→2, epoch 0→1     2,3 ✕1        │";

const DETAILS: &str = "\
╭─ Brokers: 1 ────────────────────────────────────────────────────────────╮
│ ID  STATE  LEADERS  REPLICAS  NOT-IN-ISR                                │
│  2  up           1         1           0                                │
╭─ broker 2 ──────────────────────────────────────────────────────────────╮
│ leads 1 (preferred leader of 0), 1 replica, 0 of them not in the ISR    │
│ 1 leader moves, leaving 1 partition below min ISR and 0 offline         │
╭─ orders ────────────────────────────────────────────────────────────────╮
│ under-replicated !  partitions 1  replicas 3  min.isr 2                 │
╭─ orders-0 ──────────────────────────────────────────────────────────────╮
│ replicas 1,2,3  min.isr 2                                               │
│ ID  IN-ISR                                                              │
│  1  NO !                                                                │
│  2  yes                                                                 │
│  3  yes                                                                 │";

const WITHOUT_QUORUM: &str = "\
╭─ Quorum: 1 ───────────────────────────────────────╮
│ last known high watermark 773                     │
│ ID  LAG  FETCH-AGE                                │
│  3    ?          ?                                │
╭─ Brokers: 1 ──────────────────────────────────────╮
│ ID  STATE   LEADERS  REPLICAS  NOT-IN-ISR         │
│  2  down !        ?         1           ?         │";

const GROUPS: &str = "\
╭─ Groups: 1 ───────────────────────────────╮
│ GROUP    STATE  STATUS   MEMBERS  LAG     │
│ billing  Empty  stopped        0    7     │
╭─ billing ─────────────────────────────────╮
│ lag 7 records                             │
╭─ Partitions: 2 ───────────────────────────╮
│ PARTITION  OWNER  LAG                     │
│ orders-0   none     3                     │
│ orders-1   none     4                     │";

const HEAD: &str = "\
 kr  judged  ● LIVE        1 alarm !  12:04:31
 1 Overview  2 Quorum
 ! broker 1 is down for 12s  1 partition under-replicated, none offline
";

/// Returns a cluster in which node 2 has replaced node 1.
fn after_failover() -> Truth {
    let history = vec![
        PartitionState { leader: Some(1), epoch: 0, isr: [1, 2, 3].into() },
        PartitionState { leader: Some(2), epoch: 1, isr: [2, 3].into() },
    ];
    let partition = Partition { replicas: [1, 2, 3].into(), preferred: 1, min_isr: 2, history, committed: 1 };
    Truth {
        running: [2, 3].into(),
        has_majority: true,
        controller: Some(2),
        controllers: [(1, 1), (2, 2)].into(),
        partitions: [("orders-0".to_owned(), partition)].into(),
    }
}

fn judge_overview(text: &str) -> Result<(), String> {
    let frame = Frame::parse(text);
    counts::check(&frame)?;
    judge::history(&frame, &after_failover())?;
    judge::present(&frame, Page::Overview, &after_failover())
}

#[test]
fn zero_offline_above_offline_rows_is_rejected() {
    let frame = Frame::parse(TOPICS);
    let rows = partitions::parse(&frame);
    let expected = Err("the frame counts 0 offline, but has 2 such rows".to_owned());

    assert_eq!(counts::check(&frame), expected);
    assert_eq!(counts::summary("3 partitions  1 not on preferred leader  0 offline", &rows), expected);
    assert_eq!(counts::summary("3 partitions  1 not on preferred leader  2 offline", &rows), Ok(()));
}

#[test]
fn running_epoch_of_a_dead_controller_is_rejected() {
    let truth = Truth { running: [3].into(), has_majority: false, controller: None, ..after_failover() };
    let outcome = judge::present(&Frame::parse(QUORUM), Page::Quorum, &truth);
    assert_eq!(outcome, Err("controller Some((2, 2)) is not None".to_owned()));
}

#[test]
fn map_with_one_wrong_detail_is_rejected() {
    assert_eq!(judge_overview(MAP), Ok(()));

    let mistakes = [
        ("0→1", "  1"),
        ("0→1", "0→2"),
        ("2,3 ✕1", "2 ✕1,3"),
        ("2,3 ✕1", "2,3? ✕1"),
        ("leader 1→2", "leader 3→2"),
        ("node 1", "node 3"),
        ("epoch 2", "epoch 3"),
        ("node 2, epoch 2", "no controller !"),
    ];
    for (right, wrong) in mistakes {
        assert!(judge_overview(&MAP.replace(right, wrong)).is_err(), "{wrong}");
    }
}

/// Asserts that a judge accepts a frame, and rejects it after each single replacement.
fn assert_finds(frame: &str, mistakes: &[(&str, &str)], judge: impl Fn(&Frame) -> Result<(), String>) {
    assert_eq!(judge(&Frame::parse(frame)), Ok(()));
    for (right, wrong) in mistakes {
        assert!(judge(&Frame::parse(&frame.replace(right, wrong))).is_err(), "{wrong}");
    }
}

#[test]
fn details_with_one_wrong_or_unloaded_count_are_rejected() {
    let mistakes = [
        ("leaving 1", "leaving 0"),
        ("leaving 1", "leaving ?"),
        ("and 0 offline", "and 1 offline"),
        ("leads 1", "leads 0"),
        ("1           0", "1           1"),
        ("partitions 1", "partitions 2"),
        ("min.isr 2", "min.isr 1"),
        ("NO !", "yes "),
    ];
    assert_finds(DETAILS, &mistakes, |frame| numbers::check(frame, &after_failover()));
}

#[test]
fn numbers_from_before_the_loss_of_the_quorum_are_rejected() {
    let truth = Truth { running: [3].into(), has_majority: false, controller: None, ..after_failover() };
    let mistakes = [
        ("773         ", "773 (+2.0/s)"),
        ("3    ?", "3    0"),
        ("!        ?", "!        1"),
        ("1           ?", "1           0"),
    ];
    assert_finds(WITHOUT_QUORUM, &mistakes, |frame| numbers::check(frame, &truth));
}

#[test]
fn group_with_one_wrong_detail_is_rejected() {
    let workload = Workload { lags: [("billing", 7)].into(), member: None };
    let mistakes = [
        ("0    7", "0    0"),
        ("0    7", "0   >8"),
        ("0    7", "1    7"),
        ("stopped  ", "caught up"),
        ("lag 7", "lag 0"),
        ("none     4", "none     0"),
    ];
    assert_finds(GROUPS, &mistakes, |frame| groups::check(frame, &workload, true));
    assert_finds(GROUPS, &[("0    7", "0    -")], |frame| groups::check(frame, &workload, false));
}

#[test]
fn verdict_with_a_wrong_count_is_rejected() {
    let mistakes = [
        ("1 partition under", "2 partitions under"),
        ("none offline", "1 offline"),
        ("0 leaders", "1 leaders"),
        ("1 out of sync", "1 replica    "),
    ];
    assert_finds(&format!("{HEAD}{MAP}"), &mistakes, |frame| numbers::check(frame, &after_failover()));

    let verdict = Verdict::parse(&Frame::parse(HEAD));
    let agrees = |count| verdict.agrees_with(&format!("  {count} partitions under-replicated"));
    assert_eq!([0, 1, 2].map(agrees), [false, true, false]);
}

#[test]
fn replayed_verdict_may_differ_only_in_its_durations() {
    let live = Verdict::parse(&Frame::parse(HEAD));
    let replayed = |right, wrong| Verdict::parse(&Frame::parse(&HEAD.replace(right, wrong)));

    assert_eq!(replayed("12s", "1m02s"), live);
    assert_ne!(replayed("! broker 1 is down for 12s", "● Healthy"), live);
    assert_ne!(replayed("1 alarm", "2 alarms"), live);
    assert_ne!(replayed("none offline", "1 offline"), live);
}

#[test]
fn command_with_another_effect_is_rejected() {
    let answer = |effect| serde_json::json!({ "partitions": [{ "effect": effect }] });
    assert_eq!(commands::can_stop(&answer("under-min-isr"), 2, &after_failover()), Ok(()));
    assert!(commands::can_stop(&answer("offline"), 2, &after_failover()).is_err());
}
