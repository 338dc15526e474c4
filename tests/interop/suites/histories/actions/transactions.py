"""Actions of transactional producers. A transaction that stays open has records, tombstones and an offset."""

import itertools
import time
from enum import Enum, auto

from waiting import until

from .. import outages, raw_requests
from ..client import TIMEOUT_SECONDS, NewRecord
from ..model import Commit, GroupPartition, OpenTransaction
from ..outages import Interruption
from ..session import KEYS, Session, require
from ..steps import Step

# Transactional ids, by the way in which their transactions end.
SAME_STEP_ID = "loader"
LATER_STEP_IDS = ("importer", "exporter")
TIMEOUT_ID = "sleeper"
# The maximum that brokers allow, and longer than a history.
LONG_TIMEOUT_SECONDS = 900
SHORT_TIMEOUT_SECONDS = 8


class Result(Enum):
    COMMIT = auto()
    ABORT = auto()
    FENCE = auto()


def commit_transaction(session: Session, step: Step) -> None:
    _prepare(session, step)
    producer = session.client.begin_transaction(SAME_STEP_ID, LONG_TIMEOUT_SECONDS)
    written = session.send(producer, step.topic, session.new_records(step.topic))

    producer.commit_transaction(TIMEOUT_SECONDS)
    session.model.topics[step.topic].add_records(written)


def abort_transaction(session: Session, step: Step) -> None:
    _prepare(session, step)
    producer = session.client.begin_transaction(SAME_STEP_ID, LONG_TIMEOUT_SECONDS)
    session.send(producer, step.topic, session.new_records(step.topic))
    producer.abort_transaction(TIMEOUT_SECONDS)


def begin_transaction(session: Session, step: Step) -> None:
    free_ids = [name for name in LATER_STEP_IDS if name not in session.model.transactions]
    require(free_ids)
    session.model.transactions[free_ids[0]] = _open(session, step, free_ids[0], LONG_TIMEOUT_SECONDS)


def end_transaction(session: Session, step: Step) -> None:
    model = session.model
    require(model.transactions and _can_write_markers(session))
    name, result = step.pick(itertools.product(sorted(model.transactions), (Result.COMMIT, *Result)))
    transaction = model.transactions.pop(name)

    def ask_brokers() -> list[int]:
        addresses = session.cluster.bootstrap.split(",")
        return [raw_requests.end_transaction(address, name, transaction, commits=result is Result.COMMIT) for address in addresses]

    if result is Result.FENCE:
        session.client.begin_transaction(name, LONG_TIMEOUT_SECONDS)
    else:
        # Only the coordinator accepts the request, and only after it has loaded its state.
        until(f"a broker ends the transaction of {name}", lambda: 0 in ask_brokers(), TIMEOUT_SECONDS, ask_brokers)

    if result is Result.COMMIT:
        model.commit(transaction)
    session.check_content()


def time_out_transaction(session: Session, step: Step) -> None:
    """Abandons a transaction. The write behind it becomes readable only when the coordinator has aborted it."""
    _open(session, step, TIMEOUT_ID, SHORT_TIMEOUT_SECONDS)
    session.write(step.topic)

    interruption = step.pick(Interruption)
    if interruption is not Interruption.NONE:
        outages.replace_process(session, interruption)

    until(f"the transaction of {TIMEOUT_ID} is aborted", lambda: not _is_ongoing(session, TIMEOUT_ID), TIMEOUT_SECONDS, poll=0.5)
    if interruption is Interruption.NONE:
        session.check()
    else:
        outages.check_recovery(session)


def _is_ongoing(session: Session, name: str) -> bool:
    return any(found["transactional_id"] == name for found in session.items("txn", "list", "--state", "Ongoing"))


def _can_write_markers(session: Session) -> bool:
    return all(map(session.model.is_online, session.model.topics))


def _prepare(session: Session, step: Step) -> None:
    require(_can_write_markers(session))
    session.topic(step)


def _open(session: Session, step: Step, name: str, timeout_seconds: int) -> OpenTransaction:
    _prepare(session, step)
    producer = session.client.begin_transaction(name, timeout_seconds)
    tombstone = NewRecord(0, str(step.pick(range(KEYS))), None)
    written = session.send(producer, step.topic, [*session.new_records(step.topic), tombstone])

    key = GroupPartition(step.group, step.topic, 0)
    session.client.send_offset(producer, key, step.choice)
    commit = Commit(step.choice, time.monotonic())

    [described] = session.items("txn", "describe", name)
    return OpenTransaction(described["producer_id"], described["producer_epoch"], {step.topic: written}, {key: commit})
