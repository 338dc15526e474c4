"""Actions on the directory of the cluster, and starts that load a file of records."""

import concurrent.futures
import contextlib
import copy
import json
import pathlib
import subprocess

from cluster import KR
from waiting import Background, run

from .. import outages
from ..model import Record
from ..session import Session, require
from ..steps import Step
from .topics import delete_topic

COPY_NAME = "interop-copy"
NAMES = ("interop-histories", "interop-renamed")
LOADED_RECORDS = 3000
PARALLEL_STARTS = 3
# Moments at which a load is killed.
LOAD_SECONDS = (0.02, 0.05, 0.1, 0.15, 0.2, 0.3)


def copy_directory(session: Session, step: Step) -> None:
    """Runs a copy beside the original. It has the same content, and its changes and its deletion leave the original alone."""
    require(session.model.nodes.faulty is None and not session.model.transactions)
    session.topic(step)
    directory = _stop(session)
    run(["cp", "-a", directory, directory.with_name(COPY_NAME)])
    session.cluster.up()

    twin = copy.copy(session)
    twin.model = copy.deepcopy(session.model)
    twin.cluster = copy.copy(session.cluster)
    twin.cluster.name = COPY_NAME
    try:
        twin.dev("up", "-d")
        twin.check()
        twin.write(step.topic)
        twin.check()
    finally:
        twin.dev("down", "--delete", "--yes")
    session.check()


def rename_directory(session: Session, _: Step) -> None:
    require(session.model.nodes.faulty is None)
    directory = _stop(session)
    (session.cluster.name,) = set(NAMES) - {directory.name}
    directory.rename(directory.with_name(session.cluster.name))

    session.cluster.up()
    outages.check_recovery(session)


def load_in_parallel(session: Session, step: Step) -> None:
    """Starts the running or stopped cluster several times at once. The topic gets each record once."""
    command, records = _prepare_load(session, step)
    if step.choice % 2:
        session.cluster.down()

    with concurrent.futures.ThreadPoolExecutor() as executor:
        list(executor.map(lambda _: run(command, env=session.cluster.env), range(PARALLEL_STARTS)))
    _expect(session, step.topic, records)


def kill_load(session: Session, step: Step) -> None:
    """Kills a start. The next one leaves each record once, or fails until the topic is recreated."""
    command, records = _prepare_load(session, step)
    cluster = session.cluster
    start = Background(command, cluster.home / "killed-load.out", env=cluster.env)
    with start, contextlib.suppress(subprocess.TimeoutExpired):
        start.finish(step.pick(LOAD_SECONDS))

    repeated = run(command, env=cluster.env, check=False)
    if repeated.returncode != 0:
        assert b"their load did not finish" in repeated.stderr, repeated.stderr
        command, records = _prepare_load(session, step)
        run(command, env=cluster.env)
    _expect(session, step.topic, records)


def _stop(session: Session) -> pathlib.Path:
    directory = pathlib.Path(session.cluster.status()["data_dir"])
    session.cluster.down()
    return directory


def _prepare_load(session: Session, step: Step) -> tuple[list[str], list[Record]]:
    """Recreates the topic. Returns the command that loads it, and the records of its file."""
    require(session.model.nodes.faulty is None)
    if step.topic in session.model.topics:
        delete_topic(session, step)
    session.create_topic(step.topic, 1, {})

    label = f"load-{next(session.numbers)}"
    records = [Record(offset, f"loaded-{offset}", f"{label}/{offset}") for offset in range(LOADED_RECORDS)]
    home = session.cluster.home
    (home / "records.txt").write_text("".join(f"{record.key}:{record.value}\n" for record in records))
    (home / "data.json").write_text(json.dumps({"records": [{"topic": step.topic, "file": "records.txt", "key_delimiter": ":"}]}))
    return [str(KR), "dev", "up", "-d", "--name", session.cluster.name, "--file", str(home / "data.json")], records


def _expect(session: Session, name: str, records: list[Record]) -> None:
    topic = session.model.topics[name]
    topic.add_records([records])
    topic.partitions[0].end_offset = len(records)
    session.check()
