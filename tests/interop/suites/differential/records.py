"""Scenarios with records: producers with and without idempotence or transactions, consumers, and questions about logs."""

import dataclasses

from batches import GZIP, TRANSACTIONAL, Batch

from differential.scenario import succeeded
from differential.side import RECORD_TIME, Target

# Topics of the clusters with several brokers, with the replicas of each partition.
SPREAD = {"spread": ([1, 2], [3, 1], [1, 3], [2, 3]), "single": ([1], [3])}
_CONFIGS = (
    {}, {}, {"cleanup.policy": "compact"}, {"message.timestamp.type": "LogAppendTime"}, {"max.message.bytes": "1000"},
    {"compression.type": "gzip"}, {"compression.type": "uncompressed"}, {"message.timestamp.before.max.ms": "86400000"},
    {"min.insync.replicas": "3"},
)  # fmt: skip


class Log:
    """Requests about the partitions of a topic."""

    def __init__(self, s, name, partitions):
        self.s, self.name, self.indexes = s, name, range(partitions)
        self.ends, self._session = dict.fromkeys(self.indexes, 0), (0, 0)
        self._was_trimmed = False
        # With followers, only `acks=all` tells when consumers can see a record.
        self._fixed = ["Acks"] if len(s.nodes) > 1 else []

    def items(self, partition, field="Partitions"):
        """The list of topics for a request about some partitions. `partition` returns the element for an index."""
        return [self.s.topic(self.name) | {field: [partition(at) for at in self.s.some_of(self.indexes)]}]

    def batch(self, **fields):
        s = self.s
        values = tuple(b"value %d" % at for at in range(s.one_of(1, 1, 3)))
        batch = Batch(RECORD_TIME + s.rng.randrange(10), values, b"key", s.one_of(0, 0, GZIP))
        return dataclasses.replace(batch, **fields)

    def write(self, index, batch, transactional_id=None, **options):
        """Returns true if the batch was accepted."""
        s = self.s
        topic = s.topic(self.name) | {"PartitionData": [{"Index": index, "Records": batch}]}
        request = {"TransactionalId": transactional_id, "Acks": -1, "TimeoutMs": 30_000, "TopicData": [topic]}
        response = s.ask("Produce", request, self._fixed, **{"versions": range(3, 100)} | options)
        if succeeded(response):
            self.ends[index] = response["Responses"][0]["PartitionResponses"][0]["BaseOffset"] + len(batch.values)
        return succeeded(response)

    def produce(self):
        self.write(self.s.rng.choice(self.indexes), self.batch())

    def _offset(self, index):
        return self.s.one_of(0, self.ends[index], self.s.rng.randint(0, self.ends[index]))

    def fetch_request(self):
        s = self.s
        partition = lambda at: {"Partition": at, "FetchOffset": self._offset(at), "PartitionMaxBytes": s.one_of(1 << 20, 150)}
        return {"MaxBytes": 1 << 20, "IsolationLevel": s.one_of(0, 1), "Topics": self.items(partition)}

    def fetch(self):
        self.s.ask("Fetch", self.fetch_request(), to=Target("broker"))

    def fetch_in_session(self):
        s, (session, epoch) = self.s, self._session
        request = self.fetch_request() | {"SessionId": session, "SessionEpoch": epoch}
        if epoch:
            request |= s.one_of({}, {"Topics": []}, {"Topics": [], "ForgottenTopicsData": self.items(int)})
        versions = s.one_of(range(7, 13), *[range(13, 100)] * 6)
        response = s.ask("Fetch", request, to=Target("broker"), versions=versions)
        self._session = (response["SessionId"], epoch + 1) if response.get("SessionId") else (0, 0)

    def list_offsets(self):
        s = self.s
        partition = lambda at: {"PartitionIndex": at, "Timestamp": s.one_of(-1, -2, -3, -4, RECORD_TIME + s.rng.randrange(14))}
        request = {"ReplicaId": -1, "IsolationLevel": s.one_of(0, 1), "Topics": self.items(partition), "TimeoutMs": 30_000}
        asks_for_highest = any(partition["Timestamp"] == -3 for partition in request["Topics"][0]["Partitions"])
        note = "after deletion" if self._was_trimmed and asks_for_highest else ""
        s.ask("ListOffsets", request, ["Timestamp"] if self._was_trimmed else [], note=note)

    def delete_records(self):
        self._was_trimmed = True
        partition = lambda at: {"PartitionIndex": at, "Offset": self.s.one_of(0, 1, self._offset(at))}
        self.s.ask("DeleteRecords", {"Topics": self.items(partition), "TimeoutMs": 30_000})

    def end_of_epoch(self):
        self.s.ask("OffsetForLeaderEpoch", {"Topics": self.items(lambda at: {"Partition": at, "LeaderEpoch": 0})})

    def describe_producers(self):
        self.s.ask("DescribeProducers", {"Topics": self.items(int, "PartitionIndexes")})

    def log_dirs(self):
        self.s.ask("DescribeLogDirs", {"Topics": self.items(int)}, fixed=["Topics"] if self.s.rng.random() < 0.5 else [])
        self.s.ask("AlterReplicaLogDirs", {"Dirs": [{"Path": "<log dir of 1>", "Topics": self.items(int)}]})

    def readers(self):
        return self.fetch, self.fetch, self.fetch_in_session, self.list_offsets, self.end_of_epoch, self.describe_producers


def plain_records(s):
    log = Log(s, s.create_topic("topic", configs=s.one_of(*_CONFIGS)), 2)
    s.perform(30, *[log.produce] * 5, *log.readers(), log.fetch_in_session, log.delete_records, log.log_dirs)


def fetches_at_the_size_limit(s):
    """Only the first partition with records may exceed the limit, so the order of the partitions in a session matters."""
    log = Log(s, s.create_topic("topic", 3), 3)
    for index in log.indexes:
        topic = s.topic(log.name) | {"PartitionData": [{"Index": index, "Records": log.batch()}]}
        s.send("Produce", {"Acks": -1, "TimeoutMs": 30_000, "TopicData": [topic]}, versions=range(3, 100))
    partitions = [{"Partition": at, "PartitionMaxBytes": 1} for at in s.rng.sample(log.indexes, 3)]
    request = {"Topics": [s.topic(log.name) | {"Partitions": partitions}]}
    for epoch in range(5):
        response = s.need(s.send("Fetch", request | {"SessionEpoch": epoch}, to=Target("broker"), versions=range(13, 100)))
        request = {"SessionId": response["SessionId"]}


def rare_logs(s):
    """Known differences that random requests reach too rarely."""
    log = Log(s, s.create_topic("topic", 1, {"compression.type": "gzip"}), 1)
    one = lambda partition, field="Partitions": log.items(lambda _: partition, field)
    for batch in (log.batch(timestamp=RECORD_TIME + 50, values=(b"",), attributes=0, epoch=1), log.batch()):
        s.send("Produce", {"Acks": -1, "TimeoutMs": 30_000, "TopicData": one({"Records": batch}, "PartitionData")}, versions=[12])
    s.send("Fetch", {"Topics": one({"PartitionMaxBytes": 1 << 20})}, to=Target("broker"))
    s.send("DeleteRecords", {"Topics": one({"Offset": 1}), "TimeoutMs": 30_000})
    s.send("ListOffsets", {"ReplicaId": -1, "Topics": one({"Timestamp": -3})}, versions=[7], note="after deletion")


def removed_versions(s):
    """Brokers advertise these versions of Produce for old clients of librdkafka, but do not serve them."""
    log = Log(s, s.create_topic("topic"), 2)
    for version in range(3):
        s.send("Produce", _unmutated_write(s, log), versions=[version])


def records_of_other_leaders(s):
    """Most partitions have another leader, too few replicas in sync, or none."""
    s.apply_metadata()
    name = s.one_of(*SPREAD)
    log = Log(s, name, len(SPREAD[name]))
    names = {"Topics": [{"Name": name}]}
    produce = lambda: s.send("Produce", _unmutated_write(s, log), versions=range(3, 100))
    follower = lambda: s.send("Fetch", log.fetch_request(), to=Target("broker", 2))
    describe = lambda: s.send(s.one_of("Metadata", "DescribeTopicPartitions"), names | {"ResponsePartitionLimit": 100})
    elect = lambda: s.send("ElectLeaders", {"TopicPartitions": log.items(int), "TimeoutMs": 30_000})
    s.perform(20, produce, produce, follower, describe, elect, log.fetch, log.list_offsets, log.end_of_epoch, log.describe_producers)


def _unmutated_write(s, log):
    topics = log.items(lambda at: {"Index": at, "Records": log.batch()}, "PartitionData")
    return {"Acks": -1, "TimeoutMs": 30_000, "TopicData": topics}


def idempotent_producer(s):
    log = Log(s, s.create_topic("topic", 1), 1)
    producer = s.need(s.ask("InitProducerId", {"TransactionalId": None, "TransactionTimeoutMs": 60_000}))
    written, state = [], {"producer": producer["ProducerId"], "epoch": 0, "sequence": 0}

    def write():
        batch = log.batch(**state)
        if log.write(0, batch):
            written.append(batch)
            state["sequence"] += len(batch.values)

    def bump_epoch():
        state.update(epoch=state["epoch"] + 1, sequence=0)

    repeat = lambda: written and log.write(0, s.rng.choice(written))
    s.perform(20, write, write, write, write, repeat, bump_epoch, log.fetch, log.describe_producers, log.delete_records)


class Transactions:
    """A transactional producer with the protocol of Kafka 4.0 (KIP-890), or with the older one."""

    def __init__(self, s):
        self.s, self.id, self.group = s, s.name("txn"), s.name("group")
        self.log = Log(s, s.create_topic("topic"), 2)
        self.is_new = s.one_of(True, False)
        self.producer, self.sequences = {}, {}
        self.init()

    def _versions(self, first_new, lowest=0):
        return range(first_new, 100) if self.is_new else range(lowest, first_new)

    def _learn(self, response):
        if succeeded(response) and response.get("ProducerId", -1) != -1:
            self.producer = {field: response[field] for field in ("ProducerId", "ProducerEpoch")}
            self.producer["TransactionalId"], self.sequences = self.id, {}

    def init(self):
        request = self.s.one_of({}, self.producer) | {"TransactionalId": self.id, "TransactionTimeoutMs": 900_000}
        # The first request only aborts an open transaction.
        for _ in range(2):
            response = self.s.ask("InitProducerId", request)
            if succeeded(response):
                return self._learn(response)
            request = {"TransactionalId": self.id, "TransactionTimeoutMs": 900_000}
        return self.s.need(response)

    def add_partitions(self, indexes=None):
        topics = [{"Name": self.log.name, "Partitions": indexes or self.s.some_of(self.log.indexes)}]
        transaction = self.producer | {"Topics": topics}
        request = {f"V3AndBelow{field}": value for field, value in transaction.items()} | {"Transactions": [transaction]}
        self.s.ask("AddPartitionsToTxn", request)

    def write(self):
        index = self.s.rng.choice(self.log.indexes)
        if not self.is_new and self.s.rng.random() < 0.9:
            self.add_partitions([index])
        sequence, producer = self.sequences.get(index, 0), self.producer
        fields = {"producer": producer["ProducerId"], "epoch": producer["ProducerEpoch"], "sequence": sequence}
        batch = self.log.batch(attributes=TRANSACTIONAL, **fields)
        if self.log.write(index, batch, self.id, versions=self._versions(12, 3)):
            self.sequences[index] = sequence + len(batch.values)

    def commit_offsets(self):
        s, request = self.s, self.producer | {"GroupId": self.group}
        if not self.is_new:
            s.ask("AddOffsetsToTxn", request)
        topics = self.log.items(lambda at: {"PartitionIndex": at, "CommittedOffset": s.rng.randrange(9)})
        s.ask("TxnOffsetCommit", request | {"Topics": topics}, versions=self._versions(5))

    def fetch_offsets(self):
        group = {"GroupId": self.group, "Topics": self.log.items(int, "PartitionIndexes")}
        self.s.ask("OffsetFetch", group | {"Groups": [group], "RequireStable": self.s.one_of(True, False)})

    def end(self):
        self._learn(self.s.ask("EndTxn", self.producer | {"Committed": self.s.one_of(True, False)}, versions=self._versions(5)))

    def describe(self):
        s = self.s
        s.ask("DescribeTransactions", {"TransactionalIds": [self.id]})
        filters = {"StateFilters": ["Ongoing", "Empty"]}, {"ProducerIdFilters": [self.producer["ProducerId"]]}
        s.ask("ListTransactions", s.one_of({}, {"TransactionalIdPattern": s.one_of(f"{s.prefix}.*", "(")}, *filters))


def transactions(s):
    own = Transactions(s)
    steps = own.write, own.write, own.write, own.commit_offsets, own.fetch_offsets, own.end, own.end, own.describe
    s.perform(25, *steps, own.add_partitions, own.init, own.log.fetch, own.log.list_offsets, own.log.describe_producers)


def aborted_by_an_administrator(s):
    own = Transactions(s)
    s.perform(2, own.write)
    marker = own.producer | {"Topics": own.log.items(int, "PartitionIndexes"), "CoordinatorEpoch": 0}
    s.perform(3, lambda: s.ask("WriteTxnMarkers", {"Markers": [marker]}, ["PartitionIndexes"]))
    s.perform(4, own.log.fetch, own.log.describe_producers, own.log.list_offsets)


def rare_transactions(s):
    """Requests at the limits, which random ones reach too rarely."""
    log = Log(s, s.create_topic("topic", 3), 3)
    named = {"TransactionalId": s.name("txn")}
    found = s.need(s.send("InitProducerId", named | {"TransactionTimeoutMs": 900_000}))
    producer = named | {field: found[field] for field in ("ProducerId", "ProducerEpoch")}

    def write(index, acks=-1, **fields):
        batch = log.batch(attributes=TRANSACTIONAL, producer=found["ProducerId"], epoch=0, sequence=0, **fields)
        topic = s.topic(log.name) | {"PartitionData": [{"Index": index, "Records": batch}]}
        s.send("Produce", named | {"Acks": acks, "TimeoutMs": 30_000, "TopicData": [topic]}, versions=[11])

    write(0, values=())
    write(0, acks=2)
    transaction = producer | {"Topics": [{"Name": log.name, "Partitions": [0, 1]}]}
    s.send("AddPartitionsToTxn", {f"V3AndBelow{field}": value for field, value in transaction.items()}, versions=[3])
    write(0, values=())
    write(0, acks=2)
    write(0)
    write(1)
    s.send("EndTxn", producer | {"Committed": False}, versions=[4])

    for limit in (1, 100, 1000):
        partitions = [{"Partition": at, "PartitionMaxBytes": limit} for at in log.indexes]
        request = {"MaxBytes": 1 << 20, "IsolationLevel": 1, "Topics": [s.topic(log.name) | {"Partitions": partitions}]}
        s.send("Fetch", request, to=Target("broker"), versions=[12])

    for index, epoch in ((2, -2), (2, -1)):
        marker = producer | {"ProducerEpoch": epoch, "Topics": [{"Name": log.name, "PartitionIndexes": [index]}]}
        s.send("WriteTxnMarkers", {"Markers": [marker]})
