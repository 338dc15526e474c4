"""Actions that create, delete and configure topics."""

from ..session import Session, require
from ..steps import Step

DAY_MS = 86_400_000


def recreate_topic(session: Session, step: Step) -> None:
    if step.topic in session.model.topics:
        delete_topic(session, step)
    session.topic(step)


def delete_topic(session: Session, step: Step) -> None:
    require(step.topic in session.model.topics)
    session.change("topic", "delete", step.topic)
    session.model.delete_topic(step.topic)


def add_partition(session: Session, step: Step) -> None:
    partitions = session.topic(step).partitions
    require(len(partitions[0].replicas) <= len(session.model.nodes.healthy))

    count = len(partitions) + 1
    session.change("topic", "add-partitions", step.topic, count)
    session.adopt_partitions(step.topic, count)


def configure(session: Session, step: Step) -> None:
    session.topic(step)
    session.configure_topic(step.topic, "retention.ms", str((30 + step.choice) * DAY_MS))


def change_policy(session: Session, step: Step) -> None:
    topic = session.topic(step)
    current = topic.configs.get("cleanup.policy", "delete")
    policy = step.pick(policy for policy in ("compact", "delete", "compact,delete") if policy != current)

    session.configure_topic(step.topic, "cleanup.policy", policy)
    topic.expose_to_cleaner()
