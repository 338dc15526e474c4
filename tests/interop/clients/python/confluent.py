"""confluent-kafka, which is librdkafka."""

from collections.abc import Iterator
from typing import Any

import confluent_kafka
from confluent_kafka import (
    OFFSET_BEGINNING,
    Consumer,
    ConsumerGroupTopicPartitions,
    ElectionType,
    KafkaError,
    KafkaException,
    Message,
    Producer,
    TopicCollection,
    TopicPartition,
)
from confluent_kafka.admin import (
    AclBinding,
    AclBindingFilter,
    AclOperation,
    AclPermissionType,
    AdminClient,
    AlterConfigOpType,
    ConfigEntry,
    ConfigResource,
    NewPartitions,
    NewTopic,
    OffsetSpec,
    ResourcePatternType,
    ResourceType,
    ScramCredentialInfo,
    ScramMechanism,
    UserScramCredentialUpsertion,
)
from steps import ACKS, CODECS, HEADERS, PARTITIONS, STARTED, VALUE, Lacking, arguments, check_records, equal, run, until


class Confluent:
    def __init__(self) -> None:
        self._bootstrap, self._prefix = arguments()
        self._orders, self._group = f"{self._prefix}-orders", f"{self._prefix}-readers"
        self._admin = AdminClient(self._config())

    def _config(self, **settings: Any) -> dict[str, Any]:
        return {"bootstrap.servers": self._bootstrap} | {key.replace("_", "."): value for key, value in settings.items()}

    def _produce(self, settings: dict[str, object], records: list[dict[str, Any]]) -> list[int | None]:
        """Writes records and returns their offsets."""
        errors, offsets = [], []

        def delivered(error: KafkaError | None, message: Message) -> None:
            if error:
                errors.append(error)
            offsets.append(message.offset())

        producer = Producer(self._config(**settings))
        for record in records:
            producer.produce(self._orders, on_delivery=delivered, **record)
        equal(0, producer.flush(30), "records without a result")
        equal([], errors, "delivery errors")
        return offsets

    def _read(self, consumer: Consumer, count: int) -> Iterator[Message]:
        for _ in range(count):
            message = consumer.poll(20)
            if message is None:
                raise TimeoutError("no record in 20 s")
            if message.error():
                raise KafkaException(message.error())
            yield message

    def create_topics(self) -> None:
        topic = NewTopic(self._orders, PARTITIONS, 3, config={"retention.ms": "7200000"})
        self._admin.create_topics([topic])[self._orders].result()
        try:
            self._admin.create_topics([topic])[self._orders].result()
        except KafkaException as refused:
            equal(KafkaError.TOPIC_ALREADY_EXISTS, refused.args[0].code(), "error")
        else:
            raise AssertionError("the topic was created twice")

    def produce_codecs(self) -> None:
        for codec in CODECS:
            for acks in ACKS:
                record = {"partition": 0, "key": f"{codec}/{acks}", "value": VALUE}
                self._produce({"compression_type": codec, "acks": acks}, [record])

    def produce_idempotent(self) -> None:
        records = [{"partition": 1, "key": str(number), "value": VALUE} for number in range(10)]
        equal(list(range(10)), self._produce({"enable_idempotence": True}, records), "offsets")

    def produce_headers(self) -> None:
        headers = {"partition": 2, "key": "headers", "value": VALUE, "headers": HEADERS, "timestamp": STARTED}
        self._produce({}, [headers, {"partition": 2, "key": "deleted", "value": None, "timestamp": STARTED + 1000}])

    def consume_assigned(self) -> None:
        consumer = Consumer(self._config(group_id=f"{self._prefix}-none"))
        consumer.assign([TopicPartition(self._orders, partition, OFFSET_BEGINNING) for partition in range(PARTITIONS)])
        messages = list(self._read(consumer, len(CODECS) * len(ACKS) + 12))
        consumer.close()
        check_records(((m.partition(), m.key(), m.value(), m.headers()) for m in messages), CODECS)

    def list_offsets(self) -> None:
        place = TopicPartition(self._orders, 2)
        for spec, offset in (
            (OffsetSpec.earliest(), 0),
            (OffsetSpec.latest(), 2),
            (OffsetSpec.max_timestamp(), 1),
            (OffsetSpec.for_timestamp(STARTED + 1), 1),
        ):
            equal(offset, self._admin.list_offsets({place: spec})[place].result().offset, repr(spec))
        consumer = Consumer(self._config(group_id=f"{self._prefix}-none"))
        equal((0, 2), consumer.get_watermark_offsets(place), "watermarks")
        [found] = consumer.offsets_for_times([TopicPartition(self._orders, 2, STARTED + 1)])
        equal(1, found.offset, "offset by time")
        consumer.assign([found])
        [message] = self._read(consumer, 1)
        equal(b"deleted", message.key(), "key")
        consumer.seek(TopicPartition(self._orders, 2, 0))
        [message] = self._read(consumer, 1)
        equal(b"headers", message.key(), "key")
        consumer.close()

    def consume_group(self) -> None:
        consumer = Consumer(self._config(group_id=self._group, auto_offset_reset="earliest", enable_auto_commit=False))
        consumer.subscribe([self._orders])
        count = len(CODECS) * len(ACKS) + 12
        equal(count, len({(m.partition(), m.offset()) for m in self._read(consumer, count)}), "records")
        equal(PARTITIONS, len(consumer.assignment()), "assigned partitions")
        committed = {place.partition: place.offset for place in consumer.commit(asynchronous=False)}
        equal({0: len(CODECS) * len(ACKS), 1: 10, 2: 2}, committed, "committed offsets")
        [described] = self._admin.describe_consumer_groups([self._group]).values()
        equal(PARTITIONS, len(described.result().members[0].assignment.topic_partitions), "partitions of the member")
        consumer.close()
        successor = Consumer(self._config(group_id=self._group))
        places = successor.committed([TopicPartition(self._orders, partition) for partition in range(PARTITIONS)])
        equal(committed, {place.partition: place.offset for place in places}, "offsets kept for the group")
        successor.close()

    def consume_pattern(self) -> None:
        consumer = Consumer(self._config(group_id=f"{self._prefix}-pattern", auto_offset_reset="earliest"))
        consumer.subscribe([f"^{self._prefix}-ord.*"])
        equal({self._orders}, {m.topic() for m in self._read(consumer, len(CODECS) * len(ACKS) + 12)}, "topics")
        consumer.close()

    def describe_cluster(self) -> None:
        cluster = self._admin.describe_cluster().result()
        equal([1, 2, 3], sorted(node.id for node in cluster.nodes), "brokers")
        equal(True, cluster.controller.id in (1, 2, 3), "controller is a broker")
        equal(cluster.cluster_id, self._admin.list_topics().cluster_id, "cluster id")

    def list_topics(self) -> None:
        topics = self._admin.list_topics(timeout=10).topics
        equal(PARTITIONS, len(topics[self._orders].partitions), "partitions")

    def describe_topics(self) -> None:
        described = self._admin.describe_topics(TopicCollection([self._orders]))[self._orders].result()
        equal([[1, 2, 3]] * 3, [sorted(node.id for node in part.isr) for part in described.partitions], "ISR")

    def describe_configs(self) -> None:
        topic = ConfigResource(ConfigResource.Type.TOPIC, self._orders)
        broker = ConfigResource(ConfigResource.Type.BROKER, "2")
        described = self._admin.describe_configs([topic, broker])
        equal("7200000", described[topic].result()["retention.ms"].value, "retention.ms")
        equal("2", described[broker].result()["node.id"].value, "node.id")

    def alter_configs(self) -> None:
        change = ConfigEntry("retention.ms", "3600000", incremental_operation=AlterConfigOpType.SET)
        topic = ConfigResource(ConfigResource.Type.TOPIC, self._orders, incremental_configs=[change])
        self._admin.incremental_alter_configs([topic])[topic].result()
        retention = lambda: self._admin.describe_configs([topic])[topic].result()["retention.ms"].value
        until("the topic has its new configuration", lambda: retention() == "3600000")
        topic = ConfigResource(ConfigResource.Type.TOPIC, self._orders, set_config={"retention.ms": "1800000"})
        self._admin.alter_configs([topic])[topic].result()
        until("the topic has its new configuration", lambda: retention() == "1800000")

    def create_partitions(self) -> None:
        name = f"{self._prefix}-growing"
        self._admin.create_topics([NewTopic(name, 1, 1)])[name].result()
        self._admin.create_partitions([NewPartitions(name, 4)])[name].result()
        until("the topic has 4 partitions", lambda: len(self._admin.list_topics(name).topics[name].partitions) == 4)

    def delete_records(self) -> None:
        place = TopicPartition(self._orders, 1, 4)
        equal(4, self._admin.delete_records([place])[place].result().low_watermark, "low watermark")
        first = self._admin.list_offsets({place: OffsetSpec.earliest()})[place].result()
        equal(4, first.offset, "earliest offset")

    def elect_leaders(self) -> None:
        place = TopicPartition(self._orders, 0)
        [(_, error)] = self._admin.elect_leaders(ElectionType.PREFERRED, [place]).result().items()
        equal(True, error is None or error.name() == "ELECTION_NOT_NEEDED", f"election succeeds: {error}")

    def list_groups(self) -> None:
        groups = self._admin.list_consumer_groups().result()
        equal([], groups.errors, "errors")
        equal(True, self._group in {group.group_id for group in groups.valid}, "the group is listed")
        equal([self._group], [group.id for group in self._admin.list_groups(self._group)], "group by its name")

    def describe_groups(self) -> None:
        described = self._admin.describe_consumer_groups([self._group])[self._group].result()
        equal(("EMPTY", [], True), (described.state.name, described.members, described.coordinator.id in (1, 2, 3)))

    def list_group_offsets(self) -> None:
        every = ConsumerGroupTopicPartitions(self._group)
        places = self._admin.list_consumer_group_offsets([every])[self._group].result().topic_partitions
        committed = {place.partition: place.offset for place in places}
        equal({0: len(CODECS) * len(ACKS), 1: 10, 2: 2}, committed, "committed offsets")

    def alter_group_offsets(self) -> None:
        wanted = ConsumerGroupTopicPartitions(self._group, [TopicPartition(self._orders, 1, 5)])
        self._admin.alter_consumer_group_offsets([wanted])[self._group].result()
        asked = ConsumerGroupTopicPartitions(self._group, [TopicPartition(self._orders, 1)])
        [place] = self._admin.list_consumer_group_offsets([asked])[self._group].result().topic_partitions
        equal(5, place.offset, "offset")

    def delete_groups(self) -> None:
        self._admin.delete_consumer_groups([self._group])[self._group].result()
        groups = {group.group_id for group in self._admin.list_consumer_groups().result().valid}
        equal(False, self._group in groups, "the group is listed")

    def transactions(self) -> None:
        Producer(self._config(transactional_id=f"{self._prefix}-transaction")).init_transactions(10)

    def consumer_protocol(self) -> None:
        settings = {"group_protocol": "consumer", "auto_offset_reset": "earliest"}
        consumer = Consumer(self._config(group_id=f"{self._prefix}-new", **settings))
        consumer.subscribe([self._orders])
        message = consumer.poll(3)
        consumer.close()
        if message is None:
            raise TimeoutError("neither a record nor an error in 3 s")
        if message.error():
            raise KafkaException(message.error())

    def share_groups(self) -> None:
        if not hasattr(confluent_kafka, "ShareConsumer"):
            raise Lacking("ShareConsumer")
        with confluent_kafka.ShareConsumer(self._config(group_id=f"{self._prefix}-share")) as consumer:
            consumer.subscribe([self._orders])
            # A new share group reads only records that are written after it starts.
            for _ in range(6):
                self._produce({}, [{"value": VALUE}])
                for message in consumer.poll(0.5):
                    if message.error():
                        raise KafkaException(message.error())
                    return
        raise TimeoutError("neither a record nor an error in 3 s")

    def describe_acls(self) -> None:
        every: Any = (ResourceType.ANY, None, ResourcePatternType.ANY, None, None, AclOperation.ANY, AclPermissionType.ANY)
        self._admin.describe_acls(AclBindingFilter(*every)).result()

    def create_acls(self) -> None:
        allow = ("User:ann", "*", AclOperation.READ, AclPermissionType.ALLOW)
        acl = AclBinding(ResourceType.TOPIC, self._orders, ResourcePatternType.LITERAL, *allow)
        self._admin.create_acls([acl])[acl].result()

    def describe_users(self) -> None:
        described: Any = self._admin.describe_user_scram_credentials()
        described.result()

    def alter_users(self) -> None:
        info = ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, 4096)
        self._admin.alter_user_scram_credentials([UserScramCredentialUpsertion("ann", info, b"secret")])["ann"].result()

    def delete_topics(self) -> None:
        self._admin.delete_topics([self._orders])[self._orders].result()
        until("the topic is gone", lambda: self._orders not in self._admin.list_topics().topics)


run(Confluent())
