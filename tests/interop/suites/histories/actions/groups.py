"""Actions of consumer groups, and of one share group."""

import time

from waiting import until

from ..client import TIMEOUT_SECONDS
from ..comparison import may_have_expired
from ..model import Commit, GroupPartition
from ..session import Session, require
from ..steps import GROUPS, Step
from ..traits import OFFSET_RETENTION_MINUTES

SHARE_GROUP = "workers"
JOBS_TOPIC = "jobs"
FIRST_RELEASE_WITH_SHARE_GROUPS = "4.2"


def commit_offset(session: Session, step: Step) -> None:
    key = GroupPartition(step.group, step.topic, step.pick(range(len(session.topic(step).partitions))))
    session.client.commit_offset(key, step.choice)
    session.model.commits[key] = Commit(step.choice, time.monotonic())


def delete_group(session: Session, step: Step) -> None:
    model = session.model
    commits = [commit for key, commit in model.commits.items() if key.group == step.group]
    require(any(not may_have_expired(model, commit, time.monotonic()) for commit in commits))
    require(all(key.group != step.group for transaction in model.transactions.values() for key in transaction.commits))

    session.change("group", "delete", step.group)
    model.delete_group(step.group)


def expire_offsets(session: Session, _: Step) -> None:
    """Waits until all committed offsets have expired, neither early nor late. They must not return afterwards."""
    model = session.model
    require(model.has_early_expiry and model.commits and not model.transactions and not model.is_restored)

    def have_expired() -> bool:
        session.check_content()
        return not any(session.client.read_offsets(group, model.partitions()) for group in GROUPS)

    until("all offsets have expired", have_expired, OFFSET_RETENTION_MINUTES * 60 + TIMEOUT_SECONDS, poll=5)
    model.commits.clear()


def share_jobs(session: Session, _: Step) -> None:
    """Adds jobs. The share group must then get every unfinished job, and no other. It releases half of the new ones once."""
    model = session.model
    require(model.nodes.has_release(FIRST_RELEASE_WITH_SHARE_GROUPS))
    if JOBS_TOPIC not in model.topics:
        session.create_topic(JOBS_TOPIC, 1, {})
        session.change("group", "config", "set", SHARE_GROUP, "share.auto.offset.reset=earliest")

    new_jobs = [record.offset for record in session.write(JOBS_TOPIC)[0]]
    model.unfinished_jobs.update(new_jobs)
    undelivered = set(model.unfinished_jobs)
    to_release = set(new_jobs[1::2])

    def accepts(job: int) -> bool:
        assert job in model.unfinished_jobs, f"{SHARE_GROUP} got the accepted job at offset {job} again"
        undelivered.discard(job)
        if job in to_release:
            to_release.remove(job)
            return False

        model.unfinished_jobs.remove(job)
        return True

    session.client.consume_shared(SHARE_GROUP, JOBS_TOPIC, accepts, is_done=lambda: not undelivered)
