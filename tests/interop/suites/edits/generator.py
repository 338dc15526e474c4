"""Draws the history of a compacted topic, and edits of its records. Does no I/O."""

import copy
import enum
import itertools
import random
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass

JAVA, LIBRDKAFKA = "apache-kafka", "confluent-kafka"
# Six seeds in a row have each of these with and without added partitions.
LIBRARIES = [(JAVA,), (LIBRDKAFKA,), (JAVA, LIBRDKAFKA)]
# With this number of keys, no other partitioner fits by chance.
KEYS = 40
# Position of the edited item in the old version of a cart.
ITEM = 1


@dataclass(frozen=True)
class Batch:
    """Keys and values that one library writes. The ending is `plain`, or `commit` or `abort` for a transaction."""

    library: str
    ending: str
    records: list[tuple[str, dict | None]]


@dataclass(frozen=True)
class Phase:
    """Batches that are written while the topic has this number of partitions."""

    partitions: int
    batches: list[Batch]


@dataclass(frozen=True)
class History:
    libraries: tuple[str, ...]
    phases: list[Phase]

    @property
    def is_regular(self) -> bool:
        """True if each key has always had the same partition."""
        return len(self.libraries) == 1 and len(self.phases) == 1


@dataclass(frozen=True)
class Record:
    """Record as a consumer reads it."""

    partition: int
    offset: int
    timestamp: int
    key: str
    value: dict | None


class Kind(enum.Enum):
    OLD = "an old version"
    REBASED = "an old version, whose change `n` applies to the newest"
    NEWEST = "the newest version"
    DELETED = "a record of a deleted key"
    EXISTING_KEY = "a copy for a typed key that exists"
    NEW_KEY = "a copy for a typed key that is new"
    TOMBSTONE = "a tombstone for a typed key"
    REORDERED = "an item that `n` finds in a reordered array"
    LONGER = "an item that `n` finds in a longer array"
    SHORTER = "an item that `n` finds in a shorter array"
    CHANGED_ITEM = "an item that the newest version has changed or lost"

    @property
    def is_rebased(self) -> bool:
        return self in (Kind.REBASED, Kind.REORDERED, Kind.LONGER, Kind.SHORTER)

    @property
    def is_outdated(self) -> bool:
        """True if the old version is sent."""
        return self in (Kind.OLD, Kind.DELETED, Kind.CHANGED_ITEM)


# Key of the two versions for each kind of edit inside an array.
CARTS = {kind: f"cart-{kind.name.lower()}" for kind in (Kind.REORDERED, Kind.LONGER, Kind.SHORTER, Kind.CHANGED_ITEM)}


@dataclass(frozen=True)
class Letter:
    """Dead letter of a record. Its headers are `exact`, `obsolete` as after a copy, or `missing`."""

    original: Record
    headers: str
    keeps_timestamp: bool


@dataclass(frozen=True)
class Edit:
    """Opens `source`, and sends it with `key` and with a new number in a field. A tombstone ignores the field."""

    kind: Kind
    source: Record
    key: str
    field: str
    number: int

    def applied_to(self, value: dict) -> dict:
        changed = copy.deepcopy(value)
        parent = changed["size"] if self.field in changed["size"] else changed
        if self.kind in CARTS:
            parent = next(item for item in changed["items"] if item["sku"] == self.source.value["items"][ITEM]["sku"])
        parent[self.field] = self.number
        return changed


def random_history(seed: int) -> History:
    rng = random.Random(f"history {seed}")
    libraries = LIBRARIES[seed % len(LIBRARIES)]
    counts = [rng.randint(2, 5)]
    for _ in range(rng.randint(1, 2) if seed % 2 else 0):
        counts.append(counts[-1] + rng.randint(1, 3))

    keys = [f"sku-{number}" for number in rng.sample(range(1000), KEYS)]
    revisions = itertools.count(1)

    def batch(ending: str, keys: list[str], deleted_share: float) -> Batch:
        records = [(key, None if rng.random() < deleted_share else _random_value(rng, next(revisions))) for key in keys]
        return Batch(next(turns), ending, records)

    turns = itertools.cycle(libraries)
    phases = [Phase(count, []) for count in counts]
    phases[0].batches.extend(batch("plain", half, 0) for half in (keys[::2], keys[1::2]))
    for phase in phases:
        endings = ["plain", "commit", "abort", *rng.choices(["plain", "commit", "abort"], k=3 // len(phases))]
        rng.shuffle(endings)
        phase.batches.extend(batch(ending, rng.choices(keys, k=rng.randint(10, 20)), 0.2) for ending in endings)

    # Some keys end with a tombstone, some with two versions in one partition, and half of all with an aborted record.
    last = phases[-1].batches
    last.append(batch("plain", keys[:2], 1))
    last.append(batch("commit", keys[2:8] * 2, 0))
    carts = []
    for kind, key in CARTS.items():
        carts.extend((key, _random_value(rng, next(revisions)) | {"items": items}) for items in _carts(rng, kind))
    last.append(Batch(next(turns), "plain", carts))
    last.append(batch("abort", rng.sample(keys, KEYS // 2), 0.3))
    return History(libraries, phases)


def _carts(rng: random.Random, kind: Kind) -> tuple[list[dict], list[dict]]:
    """Returns the old and the newest items of a cart. Most items have the same quantity."""
    skus = rng.sample(["tea", "milk", "jam", "rice", "oil"], rng.randint(4, 5))
    extra, *old = [{"sku": sku, "qty": rng.choice([1, 1, 2])} for sku in skus]
    newest = list(old)
    match kind:
        case Kind.REORDERED:
            while newest[ITEM] == old[ITEM]:
                rng.shuffle(newest)
        case Kind.LONGER:
            newest.insert(rng.randint(0, len(old)), extra)
        case Kind.SHORTER:
            del newest[rng.choice([0, -1])]
        case Kind.CHANGED_ITEM:
            newest[ITEM : ITEM + 1] = rng.choice([[], [extra], [old[ITEM] | {"qty": 7}]])
    return old, newest


def _random_value(rng: random.Random, revision: int) -> dict:
    """Returns a value with unique names. Two versions always differ in their revision, and often agree in other fields."""
    value = {"revision": revision, "price": rng.randint(1, 3), "size": {"width": rng.randint(1, 2), "height": rng.randint(1, 2)}}
    if rng.random() < 0.5:
        value["tags"] = rng.sample(["new", "sale", "fragile"], rng.randint(0, 2))
    value["stock"] = rng.randint(0, 2)
    if rng.random() < 0.5:
        value["note"] = rng.choice(["returned", "on order", None])
    return value


def random_edits(seed: int, log: list[Record]) -> Iterator[Edit]:
    """Yields an edit of each kind. Each has its own key, so none changes what another one is about."""
    rng = random.Random(f"edits {seed}")
    versions: dict[str, list[Record]] = {}
    for record in sorted(log, key=lambda record: (record.key, record.timestamp, record.offset)):
        versions.setdefault(record.key, []).append(record)
    values = [record for records in versions.values() for record in records if record.value]

    for kind, key in CARTS.items():
        yield Edit(kind, versions.pop(key)[0], key, "qty", rng.randrange(100, 1000))

    # The kinds with the fewest candidates choose first.
    for kind in [Kind.REBASED, Kind.DELETED, Kind.OLD, Kind.NEWEST, Kind.EXISTING_KEY, Kind.TOMBSTONE, Kind.NEW_KEY]:
        if kind is Kind.NEW_KEY:
            source, key = rng.choice(values), f"new-{rng.randrange(1000)}"
        else:
            source = rng.choice([record for records in versions.values() for record in _candidates(kind, records)])
            key = source.key
            del versions[key]
        if kind in (Kind.EXISTING_KEY, Kind.TOMBSTONE):
            source = rng.choice([record for record in values if record.key != key])
        yield Edit(kind, source, key, rng.choice(["price", "width", "height", "stock"]), rng.randrange(100, 1000))


def random_letters(seed: int, log: list[Record]) -> list[Letter]:
    """Returns dead letters for about half of the values whose keys have only one partition."""
    rng = random.Random(f"letters {seed}")
    homes = {(record.key, record.partition) for record in log}
    counts = Counter(key for key, _ in homes)
    originals = [record for record in log if record.value and counts[record.key] == 1 and rng.random() < 0.5]
    return [Letter(record, rng.choice(["exact", "obsolete", "missing"]), rng.random() < 0.5) for record in originals]


def _candidates(kind: Kind, versions: list[Record]) -> list[Record]:
    """Returns the versions of one key that suit a kind of edit."""
    *older, newest = versions
    older = [record for record in older if record.value]
    if newest.value is None:
        return older if kind is Kind.DELETED else []

    match kind:
        case Kind.DELETED:
            return []
        case Kind.OLD:
            return older
        case Kind.REBASED:
            last = {record.partition: record for record in versions}
            is_deleted_somewhere = any(record.value is None for record in last.values())
            return [] if is_deleted_somewhere else [record for record in older if record != last[record.partition]]
        case _:
            return [newest]
