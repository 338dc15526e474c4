"""Steps of a history, their text form, and their generator.

There are few names, so that each is reused often. Every sequence of steps is valid, which lets the shrinker remove any of them.
"""

import random
from dataclasses import dataclass
from enum import StrEnum, auto

COMPACTED_TOPIC = "prices"
TOPICS = ("orders", "events", COMPACTED_TOPIC)
GROUPS = ("billing", "audit")
NODES = (1, 2, 3)


class Action(StrEnum):
    """Each action is a method of `Runner`."""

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


# The other actions have the weight 1.
WEIGHTS = {Action.WRITE: 7, Action.RECREATE_TOPIC: 4, Action.AGE: 3, Action.TRIM: 3, Action.COMMIT_OFFSET: 2, Action.CRASH: 2}
# Most faults need several steps on one topic.
TOPIC_WEIGHTS = (4, 1, 2)


@dataclass(frozen=True)
class Step:
    action: Action
    topic: str
    # Selects whatever else the action needs: a partition, a node, a group or a count.
    choice: int

    def __str__(self) -> str:
        return f"{self.action}:{self.topic}:{self.choice}"

    @classmethod
    def from_text(cls, text: str) -> "Step":
        action, topic, choice = text.split(":")
        return cls(Action(action), topic, int(choice))

    @property
    def node(self) -> int:
        return NODES[self.choice % len(NODES)]

    @property
    def group(self) -> str:
        return GROUPS[self.choice % len(GROUPS)]


def generate(seed: int, length: int) -> list[Step]:
    """Returns the history of a seed. It ends with a new process, which must find everything on the disk."""
    chance = random.Random(seed)
    actions = chance.choices(list(Action), [WEIGHTS.get(action, 1) for action in Action], k=length - 1)
    actions.append(chance.choice([Action.RESTART, Action.CRASH]))
    topics = chance.choices(TOPICS, TOPIC_WEIGHTS, k=length)
    return [Step(action, topic, chance.randrange(12)) for action, topic in zip(actions, topics)]
