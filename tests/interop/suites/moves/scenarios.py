"""Scenarios with random choices. The speed of the machine changes which moves overlap, but never the expected result."""

import contextlib
from signal import SIGINT, SIGKILL, SIGTERM, Signals

from waiting import WaitTimeout, until

from .case import BALLAST_BYTES, Case
from .model import BROKER, BROKERS, FAST, SLOW, TOPIC, Placement, Resource
from .relay import CLUSTER_AUTHORIZATION_FAILED, DISK_BYTES, POLICY_VIOLATION, TOPIC_AUTHORIZATION_FAILED, Faults, Moment, Stage
from .run import Run

REFUSED = 6
SIGNALS = (SIGINT, SIGTERM, SIGKILL)
EARLY_MOMENTS = (*(Moment(Stage.THROTTLE, skipped) for skipped in range(3)), Moment(Stage.START))


def resume_after_interruption(case: Case) -> None:
    _stop_during_moves(case)
    if case.random.random() < 0.5:
        case.clear_stale_throttles()
    _resume(case)


def resume_after_early_kill(case: Case) -> None:
    _stop_at(case, case.random.choice(EARLY_MOMENTS), SIGKILL)
    if case.random.random() < 0.5:
        _stop_during_moves(case)
    _resume(case)


def resume_after_kill_during_cleanup(case: Case) -> None:
    case.trim_ballast()
    _stop_at(case, Moment(Stage.RESTORE, case.random.randrange(3)), SIGKILL)
    _resume(case)


def clean_up_after_unattended_moves(case: Case) -> None:
    _stop_during_moves(case)
    case.trim_ballast()
    case.wait_for_moves_to_end()

    if case.random.random() < 0.5:
        case.clear_stale_throttles()
        case.expect_standing_throttles()
    _resume(case)


def cancel_stopped_run(case: Case) -> None:
    if case.random.random() < 0.3:
        _stop_at(case, case.random.choice(EARLY_MOMENTS), SIGKILL)
    else:
        _stop_during_moves(case)

    _cancel(case)
    _expect_cancelled(case)
    _resume(case)


def cancel_waiting_run(case: Case) -> None:
    run = case.start_plan(case.plan, SLOW)
    _wait_for_large_move(case, run)
    _cancel(case)
    run.wait()

    _expect_cancelled(case)
    _resume(case)


def undo_finished_run(case: Case) -> None:
    """The run may have resumed an earlier one, which has finished a part of the plan."""
    if case.random.random() < 0.5:
        _stop_during_large_move(case)
    case.start_plan(case.plan, FAST).expect_success()
    _undo(case)


def undo_stopped_run(case: Case) -> None:
    _stop_during_moves(case)
    if case.random.random() < 0.5:
        _cancel(case)
    case.trim_ballast()
    _undo(case)


def resume_on_second_machine(case: Case) -> None:
    # That machine cannot tell a standing entry for a planned partition from one of the first run.
    case.remove_standing_lists()
    if case.random.random() < 0.3:
        _stop_at(case, Moment(Stage.START), SIGKILL)
    else:
        _stop_during_moves(case)
    if case.random.random() < 0.5:
        case.trim_ballast()
        case.wait_for_moves_to_end()

    with case.on_second_machine():
        run = case.start_plan(case.plan, case.random.choice((SLOW, FAST)))
        _let_run(run)
        case.trim_ballast()
        run.expect_success()

    case.client.wait_for_brokers()
    for (resource, key), value in case.client.throttles(case.topics).items() - case.standing.items():
        assert resource.kind == BROKER, f"{resource} keeps {key}={value}"
        assert f"broker {resource.name} keeps" in str(run), f"kr does not name the rate of broker {resource.name}"
    case.clear_stale_throttles()
    case.expect_result(case.plan)


def colleague_changes_later_wave(case: Case) -> None:
    first, *_, last = sorted(case.plan)
    run = case.start_plan(case.plan, SLOW, Faults(pause=Moment(Stage.POLL)), waves=[1])
    run.wait_for_pause()

    replicas = case.random.sample(BROKERS, len(BROKERS))
    case.transcript.append(f"a colleague gives {last} the replicas {replicas}")
    case.watcher.forget([last])
    case.client.reassign(last, replicas)
    case.trim_ballast()
    run.relay.resume()

    assert run.wait() == REFUSED, "kr did not stop at the changed partition"
    case.wait_for_moves_to_end()
    until("the first wave stays", lambda: case.placement()[first] == case.plan[first], 30, case.placement)
    _undo(case, {last: replicas})


def lose_broker(case: Case) -> None:
    """A restart stops no run, and a move onto a dead broker can be cancelled."""
    run = case.start_plan(case.plan, SLOW, waves=[0])
    until("only the large partition moves", lambda: case.client.moves().keys() == {case.large}, 120, poll=0.1)

    # Broker 1 may be the only controller.
    receiver = _receiver(case)
    if receiver != 1 and case.random.random() < 0.5:
        run.stop(case.random.choice(SIGNALS))
        with case.without_broker(receiver):
            _cancel(case)
        case.clear_stale_throttles()
        _expect_cancelled(case)
        _resume(case)
        return

    with case.without_broker(case.initial[case.large][0] if receiver == 1 else receiver):
        _let_run(run)
    case.trim_ballast()
    run.expect_success()
    if "is down and keeps its throttle" in str(run):
        case.clear_stale_throttles()
    case.expect_result(case.plan)


def overlap_running_moves(case: Case) -> None:
    """A second plan starts and ends during the first. Its user may lack the right to read the configs of the moving topic."""
    first = case.start_plan(case.plan, SLOW)
    _wait_for_large_move(case, first)

    is_shared = any(partition.topic == case.large.topic for partition in case.other_plan)
    is_unreadable = not is_shared and case.random.random() < 0.5
    faults = Faults(unreadable_topic=case.large.topic if is_unreadable else None)
    second = case.start_plan(case.other_plan, case.random.choice((SLOW, FAST, None)), faults)
    _let_run(second)

    _finish_both(case, first, second)


def overtake_starting_run(case: Case) -> None:
    """A second plan cleans up when the first has set throttles, but has not started a move."""
    first = case.start_plan(case.plan, SLOW, Faults(pause=case.random.choice((Moment(Stage.THROTTLE, 2), Moment(Stage.START)))))
    first.wait_for_pause()
    second = case.start_plan(case.other_plan, case.random.choice((SLOW, FAST, None)))
    _let_run(second)

    first.relay.resume()
    first.wait_for_moves()
    _finish_both(case, first, second)


def overtake_cleanup(case: Case) -> None:
    """A plan starts when another run has decided to remove its throttles."""
    ending = case.start_plan(case.other_plan, case.random.choice((SLOW, FAST)), Faults(pause=Moment(Stage.RESTORE)))
    ending.wait_for_pause()
    starting = case.start_plan(case.plan, SLOW)
    _let_run(starting, seconds=1)

    ending.relay.resume()
    _let_run(ending)
    _finish_both(case, ending, starting)


def reject_throttle(case: Case) -> None:
    rejections = {Resource(BROKER, str(_receiver(case))): CLUSTER_AUTHORIZATION_FAILED}
    topic = Resource(TOPIC, case.large.topic)
    # Standing lists may already have all moving replicas.
    if all(resource != topic for resource, _ in case.standing):
        rejections[topic] = TOPIC_AUTHORIZATION_FAILED

    for resource, denial in rejections.items():
        for error in (denial, POLICY_VIOLATION):
            _expect_refusal(case, FAST, Faults(rejected={resource: error}))
    _resume(case)


def move_to_small_disk(case: Case) -> None:
    port = case.client.ports[_receiver(case)]
    rate = case.random.choice((FAST, None))
    # Two log directories on this disk would have enough room if it were counted twice.
    _expect_refusal(case, rate, Faults(free_bytes_by_port={port: BALLAST_BYTES * 3 // 4}))

    case.start_plan(case.plan, rate, Faults(free_bytes_by_port={port: DISK_BYTES // 2})).expect_success()
    case.expect_result(case.plan)


def delete_planned_topic(case: Case) -> None:
    run = case.start_plan(case.plan, SLOW)
    _wait_for_large_move(case, run)
    case.delete_topic(case.random.choice(list(case.plan)).topic)
    case.trim_ballast()
    run.wait()

    case.expect_standing_throttles()
    _resume(case)


def _stop_at(case: Case, moment: Moment, signal: Signals) -> None:
    run = case.start_plan(case.plan, SLOW, Faults(pause=moment))
    run.wait_for_pause()
    case.transcript.append(signal.name)
    run.stop(signal)
    assert signal == SIGKILL or "continue" in str(run) or run.wait() == 0, "kr does not say that the moves continue"


def _stop_during_moves(case: Case) -> None:
    _stop_at(case, Moment(Stage.POLL, case.random.randrange(8)), case.random.choice(SIGNALS))


def _stop_during_large_move(case: Case) -> None:
    run = case.start_plan(case.plan, SLOW)
    _wait_for_large_move(case, run)
    run.stop(case.random.choice(SIGNALS))


def _undo(case: Case, kept: Placement | None = None) -> None:
    """Undoes the latest run. The watcher still has its rate."""
    case.start("undo", case.last_run_id()).expect_success()
    case.expect_result(kept or {})


def _resume(case: Case) -> None:
    """Completes the plan with the same rate, a higher one, or none."""
    rate = case.random.choice((SLOW, FAST, None))
    run = case.start_plan(case.plan, rate)
    if rate != FAST:
        _let_run(run, seconds=0.5)
        case.trim_ballast()

    run.expect_success()
    case.expect_result(case.plan)


def _cancel(case: Case) -> None:
    selection = "--all" if case.random.random() < 0.5 else case.write_plan(case.plan)
    case.start("reassign", "cancel", selection).expect_success()


def _expect_cancelled(case: Case) -> None:
    assert not case.client.moves(), "replicas still move after the cancellation"
    case.expect_standing_throttles()
    until("each move is done or reverted", lambda: _is_done_or_reverted(case), 30, case.placement)


def _is_done_or_reverted(case: Case) -> bool:
    placement = case.placement()
    return all(placement[name] in (case.plan.get(name), case.initial[name]) for name in case.initial)


def _expect_refusal(case: Case, rate: int | None, faults: Faults) -> None:
    code = case.start_plan(case.plan, rate, faults, waves=[0]).wait()
    assert code != 0, "kr did not refuse the plan"
    case.expect_result({})


def _finish_both(case: Case, first: Run, second: Run) -> None:
    case.trim_ballast()
    first.expect_success()
    second.expect_success()
    case.expect_result(case.plan | case.other_plan)


def _let_run(run: Run, seconds: float = 2) -> None:
    """Gives a run some time. It need not end, because it may wait for the ballast or for a paused run."""
    with contextlib.suppress(WaitTimeout):
        until("kr has ended", run.has_ended, seconds)


def _wait_for_large_move(case: Case, run: Run) -> None:
    until("the large partition moves", lambda: case.large in case.client.moves() or run.has_ended(), 120, poll=0.1)


def _receiver(case: Case) -> int:
    """Returns the broker that gets the large partition."""
    (broker,) = set(case.plan[case.large]) - set(case.initial[case.large])
    return broker
