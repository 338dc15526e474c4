//! Wrong frames prove that the judge can fail. The tables are shortened from frames of kr 0.7.0 without a quorum.

use super::frame::{Frame, Page};
use super::truth::{Partition, PartitionState, Truth};
use super::{counts, judge, partitions};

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
╭─ Leaders and ISR ──────────────────────────────────────╮
│ 1 partition   broker 1   broker 2   broker 3   epoch   │
│▌orders-0         ✕ ───────▶ ●          ○         0→1   │
│ leaders          0          1          0               │
╭─ Controller ───────────────────────────────────────────╮
│ node 1, epoch 1 ━━━━━━━━━━━━━┫ node 2, epoch 2 ━━━ 42s │";

/// Returns a cluster in which node 2 has replaced node 1.
fn after_failover() -> Truth {
    let history = vec![
        PartitionState { leader: Some(1), epoch: 0, isr: [1, 2, 3].into() },
        PartitionState { leader: Some(2), epoch: 1, isr: [2, 3].into() },
    ];
    let partition = Partition { replicas: [1, 2, 3].into(), history, committed: 1 };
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
        ("○", "✕"),
        ("○", "?"),
        ("───────▶ ●          ○", "         ● ◀─────── ○"),
        ("0          1", "1          1"),
        ("node 1", "node 3"),
        ("epoch 2", "epoch 3"),
        ("node 2, epoch 2", "no controller !"),
    ];
    for (right, wrong) in mistakes {
        assert!(judge_overview(&MAP.replace(right, wrong)).is_err(), "{wrong}");
    }
}
