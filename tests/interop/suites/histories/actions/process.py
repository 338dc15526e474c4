"""Actions on the whole cluster: restarts, crashes, snapshots, and the passing of time."""

import concurrent.futures
import contextlib
import copy
import subprocess
from collections.abc import Iterator

from cluster import KR
from waiting import Background

from .. import outages
from ..client import NewRecord
from ..outages import Interruption
from ..session import Session, require
from ..steps import Step

# Growth of the metadata log of an idle cluster in one hour.
IDLE_HOUR_BYTES = 500_000
SNAPSHOT_NAMES = ("monday", "friday")
# Moments at which a start is killed.
START_SECONDS = (0, 0.02, 0.06, 0.2, 0.6)
WRITE_INTERVAL_SECONDS = 0.002


def restart(session: Session, _: Step) -> None:
    outages.interrupt(session, Interruption.RESTART)


def crash(session: Session, _: Step) -> None:
    outages.interrupt(session, Interruption.CRASH)


def crash_in_write(session: Session, step: Step) -> None:
    """Kills the process while a producer writes, and kills the next start too. Each record must be stored once."""
    # As in Kafka, a broker accepts a duplicate after the producer id has expired.
    require(not session.model.has_early_expiry)
    session.topic(step)
    session.write(step.topic, _records_through_crash(session, step))
    outages.check_recovery(session)


def save(session: Session, step: Step) -> None:
    name = step.pick(SNAPSHOT_NAMES)
    session.dev("snapshot", "save", name, "--yes")
    session.snapshots[name] = copy.deepcopy(session.model)


def restore(session: Session, step: Step) -> None:
    require(session.snapshots)
    name = step.pick(sorted(session.snapshots))
    session.dev("snapshot", "restore", name, "--yes")

    session.model = copy.deepcopy(session.snapshots[name])
    session.model.is_restored = True
    outages.check_recovery(session)


def age(session: Session, step: Step) -> None:
    """Puts the past far back in the metadata log, or into a metadata snapshot."""
    if step.choice % 3 == 1:
        _pad_metadata_log(session, IDLE_HOUR_BYTES)
    else:
        # A clean stop writes a snapshot after 1 MiB.
        _pad_metadata_log(session, 3 * IDLE_HOUR_BYTES)
        restart(session, step)


def _records_through_crash(session: Session, step: Step) -> Iterator[NewRecord]:
    cluster = session.cluster
    with concurrent.futures.ThreadPoolExecutor() as executor:
        crashing = executor.submit(cluster.crash)
        while concurrent.futures.wait([crashing], WRITE_INTERVAL_SECONDS).not_done:
            yield from session.new_records(step.topic)
        crashing.result()
    yield from session.new_records(step.topic)

    # Both starts keep the ports, so that the producer finds the brokers again.
    start = Background([KR, "dev", "up", "--name", cluster.name], cluster.home / "killed-start.out", env=cluster.env)
    with start, contextlib.suppress(subprocess.TimeoutExpired):
        start.finish(step.pick(START_SECONDS))
    session.dev("up", "-d")


def _pad_metadata_log(session: Session, size_bytes: int) -> None:
    long_value = ",".join(f"{partition}:1" for partition in range(1000, 5000))
    configs = [f"--config-entry={side}.replication.throttled.replicas={long_value}" for side in ("leader", "follower")]
    names = [f"padding-{number}" for number in range(size_bytes // sum(map(len, configs)))]

    # One request would write one batch, which a broker replays at once.
    for name in names:
        session.cluster.admin("topic", "create", name, "-p", 1, *configs)
    session.change("topic", "delete", *names)
