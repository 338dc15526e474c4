"""Actions on single nodes and their disks, and changes of the brokers, voters and features of the cluster."""

from waiting import until

from .. import outages
from ..client import TIMEOUT_SECONDS
from ..model import FIRST_BROKERS, FIRST_SEPARATE_CONTROLLERS
from ..moves import cluster_plan, run_plan
from ..outages import Ending
from ..session import Session, require
from ..steps import TOPICS, Step
from ..traits import RELEASES, Trait

BROKER_IDS = FIRST_BROKERS | {4}
CONTROLLER_IDS = FIRST_SEPARATE_CONTROLLERS | {104}
FEATURE_CHANGES = (
    ("downgrade", "transaction.version=0"),
    ("upgrade", "transaction.version=2"),
    ("downgrade", "eligible.leader.replicas.version=0"),
    ("upgrade", "eligible.leader.replicas.version=1"),
)
FIRST_RELEASE_WITH_FEATURES = "4.2"


def stop_node(session: Session, step: Step) -> None:
    outages.end_node(session, _broker(session, step), Ending.STOP)


def kill_node(session: Session, step: Step) -> None:
    outages.end_node(session, _broker(session, step), Ending.KILL)


def start_node(session: Session, _: Step) -> None:
    """Brings back the stopped node, or the failed log directory."""
    require(session.model.nodes.faulty)
    outages.heal(session)


def fail_log_dir(session: Session, step: Step) -> None:
    broker = _broker(session, step)
    require(Trait.TWO_LOG_DIRS in session.traits and _is_replicated_elsewhere(session, broker))
    outages.prepare_outage(session)
    session.dev("fail-disk", broker, "--log-dir", 2)
    session.model.nodes.degraded = broker

    # A directory goes offline at its first error.
    for topic in TOPICS:
        if topic in session.model.topics:
            session.write(topic)
    session.check()


def replace_disk(session: Session, step: Step) -> None:
    nodes = session.model.nodes
    broker = _broker(session, step)
    require(_is_replicated_elsewhere(session, broker))
    require(broker not in nodes.voters or nodes.has_dynamic_quorum)
    _wait_until_healthy(session)

    session.dev("node", "replace-disk", broker, "--yes")
    if broker in nodes.voters:
        session.connect()
        _change_quorum(session, "quorum", "remove", broker)
        _change_quorum(session, "quorum", "add", broker)
    session.check()


def change_brokers(session: Session, step: Step) -> None:
    """Adds a fourth broker. If there are four, drains and removes one that is no controller."""
    nodes = session.model.nodes
    _wait_until_healthy(session)

    if missing := BROKER_IDS - nodes.brokers:
        session.dev("node", "add", "--id", min(missing), "--port", 0)
        nodes.brokers |= missing
    else:
        broker = step.pick(sorted(nodes.brokers - nodes.combined))
        _drain(session, broker)
        session.dev("node", "remove", broker)
        nodes.brokers.remove(broker)
    session.check()


def change_voters(session: Session, step: Step) -> None:
    """Adds a fourth voter, or removes one of four. First makes a static quorum dynamic."""
    nodes = session.model.nodes
    _wait_until_healthy(session)
    if not nodes.has_dynamic_quorum:
        _change_quorum(session, "feature", "upgrade", "kraft.version=1")
        nodes.has_dynamic_quorum = True

    if len(nodes.voters) < len(CONTROLLER_IDS):
        voter = min((CONTROLLER_IDS | nodes.combined) - nodes.voters)
        if voter not in nodes.combined:
            session.dev("node", "add", "--roles", "controller", "--id", voter, "--port", 0)
        _change_quorum(session, "quorum", "add", voter)
        nodes.voters.add(voter)
    else:
        voter = step.pick(sorted(nodes.voters))
        _change_quorum(session, "quorum", "remove", voter)
        if voter not in nodes.combined:
            session.dev("node", "remove", voter)
        nodes.voters.remove(voter)
    session.check()


def upgrade(session: Session, _: Step) -> None:
    nodes = session.model.nodes
    require(nodes.release != RELEASES[-1])
    outages.heal(session)

    nodes.release = RELEASES[RELEASES.index(nodes.release) + 1]
    session.change("feature", "upgrade", "--release", nodes.release)


def set_feature(session: Session, step: Step) -> None:
    require(session.model.nodes.has_release(FIRST_RELEASE_WITH_FEATURES))
    session.change("feature", *step.pick(FEATURE_CHANGES))


def _broker(session: Session, step: Step) -> int:
    return step.pick(sorted(session.model.nodes.brokers))


def _is_replicated_elsewhere(session: Session, broker: int) -> bool:
    return all(partition.replicas != [broker] for partition in session.model.partitions().values())


def _wait_until_healthy(session: Session) -> None:
    outages.heal(session)
    session.check_layout()


def _drain(session: Session, broker: int) -> None:
    def replace_broker(replicas: list[int]) -> list[int]:
        spare_brokers = session.model.nodes.brokers - set(replicas)
        return [min(spare_brokers) if replica == broker else replica for replica in replicas]

    run_plan(session, cluster_plan(session, replace_broker))


def _change_quorum(session: Session, *words: object) -> None:
    """Repeats a command, because the leader refuses a change until the nodes concerned have registered and caught up."""

    def attempt() -> str:
        done = session.cluster.admin(*words, "--yes", check=False)
        return str(done.stderr.decode()) if done.returncode else ""

    until(f"`kr {' '.join(map(str, words))}` succeeds", lambda: not attempt(), TIMEOUT_SECONDS, attempt, poll=0.2)
