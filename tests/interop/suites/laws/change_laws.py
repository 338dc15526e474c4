"""Laws of the commands that change a cluster. Above all, exit code 0 means that the wanted state holds."""

import signal

from proxy import addresses

from .case import Case
from .changes import Change
from .proxies import LaggingProxy, PausePoint, PausingProxy


def only_first_real_run_has_effect(case: Case, change: Change) -> None:
    case.run(f"{change.command} --dry-run")
    case.expect(change.before)

    for _ in range(2):
        case.run(change.command)
        case.expect(change.after)


def undo_skips_repetition(case: Case, change: Change) -> None:
    case.run(change.command)
    case.run(change.command)

    case.run("undo LAST_ID --yes")
    case.expect(change.before)


def run_succeeds_if_overtaken_after_metadata(case: Case, change: Change) -> None:
    _overtake(case, change, PausePoint.AFTER_METADATA)


def run_succeeds_if_overtaken_before_write(case: Case, change: Change) -> None:
    _overtake(case, change, PausePoint.BEFORE_WRITE)


def _overtake(case: Case, change: Change, point: PausePoint) -> None:
    """Runs the command twice at once: the second run begins and ends while the first is paused."""
    with PausingProxy(case.client.bootstrap, point) as proxy, case.start(change.command, proxy.bootstrap) as first:
        proxy.wait_for_pause(first)
        case.run(change.command)
        proxy.resume()
        case.finish(first)

    case.expect(change.after)


def second_run_completes_interrupted_run(case: Case, change: Change) -> None:
    point = case.random.choice((PausePoint.BEFORE_WRITE, PausePoint.AFTER_WRITE))
    interruption = case.random.choice((signal.SIGTERM, signal.SIGKILL))

    with PausingProxy(case.client.bootstrap, point) as proxy, case.start(change.command, proxy.bootstrap) as first:
        proxy.wait_for_pause(first)
        case.transcript.append(f"{interruption.name} at {point.name}")
        first.send_signal(interruption)
        if interruption == signal.SIGTERM:
            # `kr` may wait for the response before it exits.
            proxy.resume()
        if case.finish(first, check=False).returncode == 0:
            case.expect(change.after)

    case.run(change.command)
    case.expect(change.after)


def run_waits_for_lagging_broker(case: Case, change: Change) -> None:
    _, port = case.random.choice(addresses(case.client.bootstrap))

    with LaggingProxy(case.client.bootstrap, [port], case.names.new_topic) as proxy:
        result = case.run(change.command, proxy.bootstrap)

    # The wait is limited, and an overloaded machine can reach that limit.
    has_warned = "not show it yet" in result.stderr
    assert proxy.has_caught_up or has_warned, "kr returned silently while a broker still showed the old state"
    case.expect(change.after)


def outdated_metadata_does_not_prove_absence(case: Case, change: Change) -> None:
    ports = [port for _, port in addresses(case.client.bootstrap)]

    with LaggingProxy(case.client.bootstrap, ports, case.names.unread_topic) as proxy:
        result = case.run(change.command, proxy.bootstrap, check=False)

    case.expect(change.after if result.returncode == 0 else change.before)
