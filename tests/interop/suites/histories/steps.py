"""Steps of a history, and their text form.

There are few names, so that each is reused often. Every sequence of steps is valid, which lets the shrinker remove any of them.
"""

from collections.abc import Iterable
from dataclasses import dataclass
from enum import StrEnum, auto
from typing import TypeVar

from .traits import Trait

COMPACTED_TOPIC = "prices"
TOPICS = ("orders", "events", COMPACTED_TOPIC)
GROUPS = ("billing", "audit")

Option = TypeVar("Option")


class Action(StrEnum):
    """Each action is a function in the package `actions`."""

    WRITE = auto()
    COMMIT_TRANSACTION = auto()
    ABORT_TRANSACTION = auto()
    RECREATE_TOPIC = auto()
    DELETE_TOPIC = auto()
    ADD_PARTITION = auto()
    TRIM = auto()
    REASSIGN = auto()
    CONFIGURE = auto()
    COMMIT_OFFSET = auto()
    DELETE_GROUP = auto()
    AGE = auto()
    STOP_NODE = auto()
    KILL_NODE = auto()
    START_NODE = auto()
    RESTART = auto()
    CRASH = auto()
    SAVE = auto()
    RESTORE = auto()

    WRITE_TOMBSTONES = auto()
    CHANGE_POLICY = auto()
    COMPACT = auto()
    PURGE = auto()
    BEGIN_TRANSACTION = auto()
    END_TRANSACTION = auto()
    TIME_OUT_TRANSACTION = auto()
    EXPIRE_OFFSETS = auto()
    SHARE_JOBS = auto()
    MOVE = auto()
    CANCEL_MOVE = auto()
    ELECT_UNCLEAN = auto()
    FAIL_LOG_DIR = auto()
    REPLACE_DISK = auto()
    CHANGE_BROKERS = auto()
    CHANGE_VOTERS = auto()
    UPGRADE = auto()
    SET_FEATURE = auto()
    CRASH_IN_WRITE = auto()
    SET_ACL = auto()
    SET_USER = auto()
    SET_QUOTA = auto()
    SET_BROKER_CONFIG = auto()
    REGISTER_SCHEMA = auto()
    COPY_DIRECTORY = auto()
    RENAME_DIRECTORY = auto()
    LOAD_IN_PARALLEL = auto()
    KILL_LOAD = auto()


@dataclass(frozen=True)
class Step:
    action: Action
    topic: str
    # Selects whatever else the action needs: a partition, a node, a group or a count.
    choice: int

    def __str__(self) -> str:
        return f"{self.action}:{self.topic}:{self.choice}"

    @classmethod
    def from_text(cls, text: str) -> Step:
        action, topic, choice = text.split(":")
        return cls(Action(action), topic, int(choice))

    def pick(self, options: Iterable[Option]) -> Option:
        """Returns the option that the step selects. For several independent choices, pass their product."""
        listed = list(options)
        return listed[self.choice % len(listed)]

    @property
    def group(self) -> str:
        return self.pick(GROUPS)


@dataclass(frozen=True)
class History:
    traits: list[Trait]
    steps: list[Step]

    def words(self) -> list[str]:
        return [*map(str, self.traits), *map(str, self.steps)]

    @classmethod
    def from_words(cls, words: list[str]) -> History:
        return cls([Trait(word) for word in words if ":" not in word], [Step.from_text(word) for word in words if ":" in word])
