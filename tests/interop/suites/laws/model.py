"""The model of topics and committed offsets, and the generator of its states."""

from dataclasses import dataclass, field
from enum import Enum, auto
from random import Random
from typing import NamedTuple

# Far in the past, so that every transaction marker is newer than every record.
FIRST_SECOND = 1_700_000_000
CONFIGS = {
    "max.message.bytes": ("100000", "200000", "300000"),
    "delete.retention.ms": ("60000", "3600000", "7200000"),
    "min.cleanable.dirty.ratio": ("0.0", "0.25", "1.0"),
}


class Write(Enum):
    PLAIN = auto()
    COMMITTED = auto()
    ABORTED = auto()


class Record(NamedTuple):
    offset: int
    second: int
    write: Write


class Commit(NamedTuple):
    offset: int
    metadata: str = ""


class GroupPartition(NamedTuple):
    group: str
    topic: str
    partition: int


@dataclass
class Log:
    start: int = 0
    end: int = 0
    records: list[Record] = field(default_factory=list, compare=False, repr=False)

    def visible(self) -> list[Record]:
        """Returns the records that a consumer gets with read_committed."""
        return [record for record in self.records if record.offset >= self.start and record.write != Write.ABORTED]

    def offset_at(self, second: int) -> int:
        return next((record.offset for record in self.visible() if record.second >= second), self.end)


@dataclass
class Topic:
    logs: list[Log]
    configs: dict[str, str] = field(default_factory=dict)


@dataclass
class State:
    topics: dict[str, Topic] = field(default_factory=dict)
    commits: dict[GroupPartition, Commit] = field(default_factory=dict)

    def commits_of(self, group: str) -> dict[GroupPartition, Commit]:
        return {key: commit for key, commit in self.commits.items() if key.group == group}


class Names:
    """Names of one case. Some begin with others, which exposes a command that matches too much."""

    def __init__(self, prefix: str) -> None:
        self.topic = f"{prefix}-orders"
        self.unread_topic = f"{prefix}-orders-old"
        self.new_topic = f"{prefix}-orders-new"
        self.topics = (self.topic, self.unread_topic, self.new_topic)

        self.group = f"{prefix}-billing"
        self.other_group = f"{prefix}-billing-eu"
        self.groups = (self.group, self.other_group)


def generate_log(random: Random, seconds: list[int], writes: list[Write]) -> Log:
    """Returns a log with a record for each of `seconds`, of which at most the first is trimmed."""
    log = Log(start=random.randint(0, 1) if seconds else 0)
    for second in seconds:
        write = random.choice(writes)
        log.records.append(Record(log.end, second, write))
        # The marker of a transaction takes an offset too.
        log.end += 1 if write == Write.PLAIN else 2
    return log


def generate_configs(random: Random) -> dict[str, str]:
    return {name: random.choice(CONFIGS[name]) for name in random.sample(list(CONFIGS), 2)}


def generate_state(random: Random, names: Names) -> State:
    """Returns two topics and two groups. In partition 0, the groups have different offsets strictly inside the log."""
    lengths = [random.randint(5, 7), *random.choices((0, 1, 3), k=random.randint(0, 2))]
    logs = [generate_log(random, [FIRST_SECOND + index for index in range(length)], [Write.PLAIN]) for length in lengths]
    state = State({names.topic: Topic(logs, generate_configs(random)), names.unread_topic: Topic([Log()], generate_configs(random))})

    for group, offset in zip(names.groups, random.sample(range(logs[0].start + 1, logs[0].end), 2)):
        state.commits[GroupPartition(group, names.topic, 0)] = Commit(offset, f"checkpoint {offset}")
        for index, log in enumerate(logs[1:], start=1):
            if random.random() < 0.7:
                state.commits[GroupPartition(group, names.topic, index)] = Commit(random.randint(log.start, log.end))
    return state
