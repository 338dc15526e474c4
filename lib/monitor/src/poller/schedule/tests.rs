//! Tests of the schedule with a simulated clock.

use proptest::prelude::*;

use super::*;

fn at(ms: u64) -> Mono {
    Mono(ms * 1000)
}

/// Runs polls for some time in steps of 10 ms. Each costs the number of requests and bytes that `cost` returns.
fn run(
    polls: &mut PollSchedule,
    from_ms: u64,
    ms: u64,
    cost: impl Fn(PollTask) -> (u32, u64),
) -> BTreeMap<PollTask, u32> {
    let mut counts = BTreeMap::new();
    for tick in (from_ms..from_ms + ms).step_by(10) {
        for step in polls.due(at(tick)) {
            let PollInstruction::Start(poll_task) = step else { continue };
            *counts.entry(poll_task).or_default() += 1;
            let (requests, bytes) = cost(poll_task);
            polls.spent(requests, bytes);
            polls.ended(poll_task, true, requests, bytes, at(tick + 5));
        }
    }
    counts
}

#[test]
fn polls_keep_their_interval_within_the_budget() {
    let mut polls = PollSchedule::new(Budget::default(), at(0));
    polls.set_partitions(100);
    polls.want(&[PollTask::Pulse(NodeId(1)), PollTask::Ends, PollTask::GroupList]);
    let counts = run(&mut polls, 0, 60_000, |_| (1, 100));
    let expected = [
        (PollTask::Quorum, 60),
        (PollTask::Full, 60),
        (PollTask::Ends, 60),
        (PollTask::Pulse(NodeId(1)), 30),
        (PollTask::Shape, 12),
        (PollTask::GroupList, 6),
    ];
    for (poll_task, count) in expected {
        let seen = counts[&poll_task];
        assert!(seen.abs_diff(count) <= 1, "{poll_task:?}: {seen} instead of {count}");
    }
    assert!(!polls.is_stretched());
}

#[test]
fn metadata_of_a_large_cluster_is_polled_after_changes() {
    let mut polls = PollSchedule::new(Budget::default(), at(0));
    polls.set_partitions(100_000);
    let large = |poll_task| if poll_task == PollTask::Full { (1, 1_000_000) } else { (1, 100) };
    assert_eq!(run(&mut polls, 0, 59_000, large)[&PollTask::Full], 1);
    polls.log_moved();
    assert_eq!(run(&mut polls, 59_000, 1_000, large)[&PollTask::Full], 1);
    polls.log_moved();
    // It is polled at most once in five seconds.
    assert_eq!(run(&mut polls, 60_000, 3_500, large).get(&PollTask::Full), None);
    assert_eq!(run(&mut polls, 63_500, 2_000, large)[&PollTask::Full], 1);
}

#[test]
fn polls_of_low_priority_are_delayed_first() {
    let mut polls = PollSchedule::new(Budget { requests: 6, bytes: 1_000_000 }, at(0));
    polls.set_partitions(10);
    let disks: Vec<PollTask> = (0..20).map(|id| PollTask::Disks(NodeId(id))).collect();
    let mut wanted = vec![PollTask::Ends, PollTask::FocusTopics, PollTask::GroupDetails];
    wanted.extend(&disks);
    polls.want(&wanted);
    let counts = run(&mut polls, 0, 30_000, |_| (2, 100));
    assert!(counts[&PollTask::Quorum] >= 29, "{counts:?}");
    let full = counts[&PollTask::Full];
    let ends = counts.get(&PollTask::Ends).copied().unwrap_or(0);
    let disk = disks.iter().filter_map(|poll_task| counts.get(poll_task)).sum::<u32>();
    assert!(full >= ends && ends >= disk, "{counts:?}");
    assert!(polls.is_stretched());
}

#[test]
fn poll_never_runs_twice_at_once_and_slows_down_after_a_failure() {
    let mut polls = PollSchedule::new(Budget::default(), at(0));
    assert!(polls.due(at(0)).contains(&PollInstruction::Start(PollTask::Quorum)));
    assert!(!polls.due(at(5000)).contains(&PollInstruction::Start(PollTask::Quorum)));
    polls.ended(PollTask::Quorum, false, 1, 0, at(5000));
    assert!(!polls.due(at(6900)).contains(&PollInstruction::Start(PollTask::Quorum)));
    assert!(polls.due(at(7000)).contains(&PollInstruction::Start(PollTask::Quorum)));
    polls.ended(PollTask::Quorum, true, 1, 0, at(7100));
    assert!(polls.due(at(8000)).contains(&PollInstruction::Start(PollTask::Quorum)));
}

#[test]
fn failed_poll_is_repeated_at_once_after_a_change() {
    let pulse = PollTask::Pulse(NodeId(1));
    let mut polls = PollSchedule::new(Budget::default(), at(0));
    polls.want(&[pulse]);
    assert!(polls.due(at(0)).contains(&PollInstruction::Start(pulse)));
    polls.ended(pulse, false, 1, 0, at(10));
    assert!(!polls.due(at(20)).contains(&PollInstruction::Start(pulse)));
    polls.ask_now(pulse);
    assert!(polls.due(at(30)).contains(&PollInstruction::Start(pulse)));
}

#[test]
fn no_poll_starts_while_a_broker_throttles() {
    let mut polls = PollSchedule::new(Budget::default(), at(0));
    polls.throttled(Duration::from_secs(3), at(0));
    assert_eq!(polls.due(at(2999)), []);
    assert!(polls.is_stretched());
    assert!(polls.next_deadline(at(10)) >= at(3000));
    assert!(polls.due(at(3000)).contains(&PollInstruction::Start(PollTask::Quorum)));
}

#[test]
fn change_of_screen_cancels_its_running_polls() {
    let mut polls = PollSchedule::new(Budget::default(), at(0));
    polls.want(&[PollTask::Ends]);
    assert!(polls.due(at(0)).contains(&PollInstruction::Start(PollTask::Ends)));
    assert_eq!(polls.screen_moved(), [PollInstruction::Cancel(PollTask::Ends)]);
    assert!(!polls.due(at(100)).contains(&PollInstruction::Start(PollTask::Ends)));
    assert!(polls.due(at(200)).contains(&PollInstruction::Start(PollTask::Ends)));
    assert_eq!(polls.want(&[]), [PollInstruction::Cancel(PollTask::Ends)]);
    // A response that arrives after the cancellation has no effect.
    polls.ended(PollTask::Ends, true, 1, 1, at(300));
    assert!(!polls.due(at(5000)).contains(&PollInstruction::Start(PollTask::Ends)));
}

#[test]
fn request_of_the_user_runs_once() {
    let mut polls = PollSchedule::new(Budget::default(), at(0));
    let once = polls.ask_once();
    assert!(polls.due(at(0)).contains(&PollInstruction::Start(once)));
    polls.ended(once, false, 1, 1, at(10));
    assert!(!polls.due(at(60_000)).contains(&PollInstruction::Start(once)));
}

#[test]
fn new_record_differs_from_the_learned_idle_rate() {
    let mut beat = IdleLogRate::default();
    for second in 0..20 {
        let moved = beat.observe(100 + second * 2, at(1000 * second.unsigned_abs()));
        assert_eq!(moved, second < 5, "second {second}");
    }
    assert!((beat.floor().unwrap() - 2.0).abs() < 0.01);
    assert!(beat.observe(141, at(20_000)));
    assert!(!beat.observe(143, at(21_000)));
}

#[test]
fn busy_log_is_not_idle() {
    let mut beat = IdleLogRate::default();
    for second in 0..50 {
        assert!(beat.observe(second * 40, at(1000 * second.unsigned_abs())));
    }
}

const RANDOM_CASES: u32 = if option_env!("KR_TEST_LONG").is_some() { 64 } else { 12 };

proptest! {
    #![proptest_config(ProptestConfig::with_cases(RANDOM_CASES))]

    /// The budget holds over time at any cost: an overdraft is paid back before more is spent.
    #[test]
    fn spending_stays_within_the_budget(cost in 1u32..8, bytes in 0u64..300_000, brokers in 1i32..40) {
        let budget = Budget { requests: 20, bytes: 1_000_000 };
        let mut polls = PollSchedule::new(budget, at(0));
        let mut wanted: Vec<PollTask> = (0..brokers).map(|id| PollTask::Pulse(NodeId(id))).collect();
        wanted.extend([PollTask::Ends, PollTask::FocusTopics, PollTask::GroupList, PollTask::GroupDetails]);
        polls.want(&wanted);
        let counts = run(&mut polls, 0, 60_000, |_| (cost, bytes));
        // The quorum is polled once a second, regardless of the budget.
        let others: u32 = counts.iter().filter(|(poll_task, _)| poll_task.rank() > 0).map(|(_, count)| count).sum();
        let allowed = 62 * budget.requests + 10 * cost;
        prop_assert!(others * cost <= allowed + 62 * cost, "{} requests", others * cost);
        let spent = u64::from(others) * bytes;
        prop_assert!(spent <= 62 * budget.bytes + 62 * bytes, "{spent} bytes");
    }
}

#[test]
fn poll_is_repeated_once_whether_it_has_ended_or_still_runs() {
    for has_ended in [true, false] {
        let mut polls = PollSchedule::new(Budget::default(), at(0));
        polls.want(&[PollTask::GroupList]);
        polls.due(at(0));
        if has_ended {
            polls.ended(PollTask::GroupList, true, 1, 0, at(10));
        }

        polls.repeat_soon(PollTask::GroupList, at(50));
        if !has_ended {
            polls.ended(PollTask::GroupList, true, 1, 0, at(90));
        }

        assert_eq!(run(&mut polls, 100, 5_000, |_| (1, 100))[&PollTask::GroupList], 1);
    }
}
