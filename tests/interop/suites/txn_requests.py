"""Random requests about transactions, valid and invalid, the same for every cluster.

A cluster chooses its own producer ids and topic ids. So a request is a function that gets a `Side`, which knows them.
"""

import random
import uuid

from batches import batch

TOPICS = {"ledger": 3, "audit": 1}
GROUPS = ("tellers", "auditors")
STATES = ("Empty", "Ongoing", "PrepareCommit", "CompleteCommit", "CompleteAbort", "PrepareAbort", "Sleeping")
UNKNOWN_PRODUCER = (10**9 + 7, 0)
# A producer without transactions. Apache Kafka and kr dev differ when one producer writes with and without transactions.
IDEMPOTENT = (10**9 + 8, 0)


class Side:
    """The ids of one cluster."""

    def __init__(self, topic_ids):
        self.topic_ids = topic_ids
        # Producer ids and epochs of each transactional id, oldest first, and all producer ids in order of appearance.
        # 0 and -1 also mean that there is none.
        self.producers, self._numbers = {}, {-1: -1, 0: 0}

    def number(self, producer_id):
        """Returns a number for a producer id that is the same on both clusters."""
        return self._numbers.setdefault(producer_id, len(self._numbers))

    def producer(self, name, back):
        """The producer that a transactional id was given `back` times before the newest."""
        known = self.producers.get(name, [])
        return known[-1 - back] if back < len(known) else UNKNOWN_PRODUCER


class Requests:
    """Generates random requests, based on the results of earlier ones."""

    def __init__(self, seed):
        self._rng = random.Random(seed)
        self._count = 0
        self.ids = [self._new_id() for _ in range(4)]
        self._sequences = {}

    def _new_id(self):
        self._count += 1
        return f"bank-{self._count}"

    def retire(self, name):
        """Uses another transactional id from now on."""
        if name in self.ids:
            self.ids[self.ids.index(name)] = self._new_id()

    def draw(self):
        """API, version, transactional id and the function that makes the fields."""
        if self._rng.random() < 0.01:
            self.retire(self._rng.choice(self.ids))
        makers = {
            self._init: 10, self._add_partitions: 14, self._add_batched: 6, self._add_offsets: 7, self._produce: 22,
            self._commit_offsets: 12, self._end: 16, self._describe: 4, self._list: 3, self._markers: 2,
            self._describe_producers: 3, self._list_offsets: 4, self._fetch_offsets: 4, self._fetch: 4,
        }  # fmt: skip
        [maker] = self._rng.choices(list(makers), list(makers.values()))
        name = self._rng.choice(self.ids) if self._rng.random() < 0.98 else self._rng.choice(("", "stranger"))
        return maker(name)

    def _usually(self, usual, *others):
        return usual if self._rng.random() < 0.9 else self._rng.choice(others)

    def _producer(self, name, shifts=(0, 0, 1, -1)):
        """Returns a function that gives the producer id and epoch, occasionally wrong ones."""
        back = self._usually(0, 1, 2)
        shift = self._usually(0, *shifts)
        owner = self._usually(name, name, *self.ids)

        def find(side):
            producer_id, epoch = side.producer(owner, back)
            return producer_id, epoch + shift

        return find

    def _places(self):
        """Topics with partitions, some of which do not exist."""
        places = {}
        for _ in range(self._rng.randrange(1, 4)):
            topic = self._usually(self._rng.choice(list(TOPICS)), "missing")
            index = self._usually(self._rng.randrange(TOPICS.get(topic, 1)), 9)
            places.setdefault(topic, set()).add(index)
        return {topic: sorted(indexes) for topic, indexes in places.items()}

    def _init(self, name):
        version = self._rng.randrange(6)
        timeout = self._usually(800_000, 0, -1, 900_001, 900_000)
        continues = self._rng.random() < 0.3
        producer = self._producer(name)

        def fields(side):
            known = producer(side) if continues else (-1, -1)
            return {
                "TransactionalId": name, "TransactionTimeoutMs": timeout, "ProducerId": known[0], "ProducerEpoch": known[1]
            }  # fmt: skip

        return "InitProducerId", version, name, fields

    def _add_partitions(self, name):
        producer, places = self._producer(name), self._places()
        topics = [{"Name": topic, "Partitions": indexes} for topic, indexes in places.items()]

        def fields(side):
            known = producer(side)
            return {
                "V3AndBelowTransactionalId": name, "V3AndBelowProducerId": known[0], "V3AndBelowProducerEpoch": known[1],
                "V3AndBelowTopics": topics,
            }  # fmt: skip

        return "AddPartitionsToTxn", self._rng.randrange(4), name, fields

    def _add_batched(self, name):
        """Returns AddPartitionsToTxn as brokers send it, for one or two transactions."""
        parts = []
        for each in dict.fromkeys([name, self._rng.choice([name, *self.ids])]):
            topics = [{"Name": topic, "Partitions": indexes} for topic, indexes in self._places().items()]
            parts.append((each, self._producer(each), self._rng.random() < 0.5, topics))

        def fields(side):
            return {"Transactions": [
                {"TransactionalId": each, "VerifyOnly": verify, "Topics": topics}
                | dict(zip(("ProducerId", "ProducerEpoch"), producer(side)))
                for each, producer, verify, topics in parts
            ]}  # fmt: skip

        return "AddPartitionsToTxn", self._rng.choice((4, 5)), name, fields

    def _identified(self, name, more):
        """The fields that name the transactional id and its producer, and others."""
        producer = self._producer(name)
        return lambda side: {"TransactionalId": name} | more(side) | dict(zip(("ProducerId", "ProducerEpoch"), producer(side)))

    def _add_offsets(self, name):
        group = self._usually(self._rng.choice(GROUPS), "")
        return "AddOffsetsToTxn", self._rng.randrange(5), name, self._identified(name, lambda _: {"GroupId": group})

    def _end(self, name):
        commit = self._rng.random() < 0.6
        return "EndTxn", self._rng.randrange(6), name, self._identified(name, lambda _: {"Committed": commit})

    def _topics(self, side, places, partition, key="Partitions"):
        missing = uuid.UUID(int=77)
        return [
            {"Name": topic, "Topic": topic, "TopicId": side.topic_ids.get(topic, missing), key: [partition(at) for at in indexes]}
            for topic, indexes in places.items()
        ]

    def _commit_offsets(self, name):
        group, places = self._usually(self._rng.choice(GROUPS), ""), self._places()
        offset = self._rng.randrange(1000)
        member = self._usually({}, {"GenerationIdOrMemberEpoch": 3}, {"MemberId": "somebody"})
        metadata = self._usually("", None, "m" * 5000)
        partition = lambda at: {"PartitionIndex": at, "CommittedOffset": offset, "CommittedMetadata": metadata}
        more = lambda side: {"GroupId": group, "Topics": self._topics(side, places, partition)} | member
        return "TxnOffsetCommit", self._rng.randrange(7), name, self._identified(name, more)

    def _produce(self, name):
        [[topic, indexes], *_] = self._places().items()
        index, transactional = indexes[0], self._usually(True, False)
        producer = self._producer(name) if transactional else lambda _: IDEMPOTENT
        late = self._usually(0, 0, 1, 7, -1)
        owner = self._usually(name, None, name, "stranger")
        version = self._rng.randrange(3, 14)

        def fields(side):
            producer_id, epoch = producer(side)
            place = side.number(producer_id), epoch, topic, index
            sequence = max(0, self._sequences.get(place, 0) + late)
            side.written = (place, sequence)
            records = batch(producer_id, epoch, sequence, transactional)
            topics = self._topics(side, {topic: [index]}, lambda at: {"Index": at, "Records": records}, "PartitionData")
            return {"TransactionalId": owner, "Acks": -1, "TimeoutMs": 5000, "TopicData": topics}

        return "Produce", version, name, fields

    def wrote(self, side):
        """Advances the sequence number after the latest batch was accepted."""
        place, sequence = side.written
        self._sequences[place] = sequence + 1

    def _describe(self, name):
        names = list(dict.fromkeys([name, self._rng.choice(self.ids)]))
        return "DescribeTransactions", 0, name, lambda _: {"TransactionalIds": names}

    def _list(self, name):
        states = self._rng.sample(STATES, self._rng.randrange(3))
        pattern = self._usually(None, "bank-[0-9]", "bank", "(", "")
        producer = self._producer(name)
        wants_producer = self._rng.random() < 0.3

        def fields(side):
            producers = [producer(side)[0]] if wants_producer else []
            return {"StateFilters": states, "ProducerIdFilters": producers, "TransactionalIdPattern": pattern}

        return "ListTransactions", self._rng.randrange(3), name, fields

    def _markers(self, name):
        """Returns WriteTxnMarkers as an administrator sends it, bypassing the coordinator."""
        # With a higher epoch of producer or coordinator, Apache Kafka's coordinator never completes the transaction.
        producer, places = self._producer(name, (0, -1)), self._places()
        coordinator, commit = self._usually(0, -1), self._rng.random() < 0.3
        level = self._rng.choice((0, 2))

        def fields(side):
            producer_id, epoch = producer(side)
            topics = [{"Name": topic, "PartitionIndexes": indexes} for topic, indexes in places.items()]
            marker = {"ProducerId": producer_id, "ProducerEpoch": max(0, epoch), "TransactionResult": commit, "Topics": topics}
            return {"Markers": [marker | {"CoordinatorEpoch": coordinator, "TransactionVersion": level}]}

        return "WriteTxnMarkers", self._rng.choice((1, 2)), name, fields

    def _describe_producers(self, name):
        places = self._places()
        return "DescribeProducers", 0, name, lambda side: {"Topics": self._topics(side, places, int, "PartitionIndexes")}

    def _list_offsets(self, name):
        places, isolation = self._places(), self._rng.randrange(2)
        partition = lambda at: {"PartitionIndex": at, "Timestamp": -1}
        fields = lambda side: {"ReplicaId": -1, "IsolationLevel": isolation, "Topics": self._topics(side, places, partition)}
        return "ListOffsets", self._rng.randrange(2, 11), name, fields

    def _fetch_offsets(self, name):
        group, places, stable = self._rng.choice(GROUPS), self._places(), self._rng.random() < 0.5

        def fields(side):
            topics = self._topics(side, places, int, "PartitionIndexes")
            return {"GroupId": group, "Topics": topics, "Groups": [{"GroupId": group, "Topics": topics}], "RequireStable": stable}

        return "OffsetFetch", self._rng.randrange(7, 11), name, fields

    def _fetch(self, name):
        places = self._places()
        partition = lambda at: {"Partition": at, "FetchOffset": 0, "PartitionMaxBytes": 1 << 20}
        fields = lambda side: {"IsolationLevel": 1, "Topics": self._topics(side, places, partition)}
        return "Fetch", self._rng.randrange(7, 19), name, fields
