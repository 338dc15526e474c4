"""aiokafka, whose admin client returns raw protocol responses."""

from collections.abc import Awaitable, Callable
from typing import Any

from aiokafka import AIOKafkaConsumer, AIOKafkaProducer, TopicPartition
from aiokafka.admin import AIOKafkaAdminClient, NewPartitions, NewTopic, RecordsToDelete
from aiokafka.admin.config_resource import ConfigResource, ConfigResourceType
from aiokafka.errors import for_code
from steps import ACKS, CODECS, HEADERS, PARTITIONS, STARTED, VALUE, arguments, check_records, equal, run, until_async

COUNT = len(CODECS) * len(ACKS) + 12


class AioKafka:
    def __init__(self) -> None:
        self._bootstrap, self._prefix = arguments()
        self._orders, self._group = f"{self._prefix}-orders", f"{self._prefix}-readers"
        self._places = [TopicPartition(self._orders, partition) for partition in range(PARTITIONS)]

    async def _ask(self, call: Callable[[AIOKafkaAdminClient], Awaitable[Any]]) -> Any:
        """Makes one call with an admin client of its own."""
        client = AIOKafkaAdminClient(bootstrap_servers=self._bootstrap)
        await client.start()
        try:
            return await call(client)
        finally:
            await client.close()

    async def _produce(self, settings: dict[str, Any], records: list[dict[str, Any]]) -> list[int]:
        """Writes records and returns their offsets; there is none with acks=0."""
        async with AIOKafkaProducer(bootstrap_servers=self._bootstrap, **settings) as producer:
            sent = [await producer.send(self._orders, **record) for record in records]
            return [result.offset for future in sent if (result := await future)]

    async def _consumer(self, *topics: str, **settings: Any) -> AIOKafkaConsumer:
        consumer = AIOKafkaConsumer(*topics, bootstrap_servers=self._bootstrap, auto_offset_reset="earliest", **settings)
        await consumer.start()
        return consumer

    async def create_topics(self) -> None:
        topic = NewTopic(self._orders, PARTITIONS, 3, topic_configs={"retention.ms": "7200000"})
        for expected in (0, 36):
            answer = await self._ask(lambda client: client.create_topics([topic]))
            equal(for_code(expected), for_code(answer.topic_errors[0][1]), "error")

    async def produce_codecs(self) -> None:
        for codec in CODECS:
            for acks in ACKS:
                settings = {"compression_type": None if codec == "none" else codec, "acks": acks if acks == "all" else int(acks)}
                await self._produce(settings, [{"partition": 0, "key": f"{codec}/{acks}".encode(), "value": VALUE}])

    async def produce_idempotent(self) -> None:
        records = [{"partition": 1, "key": str(number).encode(), "value": VALUE} for number in range(10)]
        equal(list(range(10)), await self._produce({"enable_idempotence": True}, records), "offsets")

    async def produce_headers(self) -> None:
        headers = {"partition": 2, "key": b"headers", "value": VALUE, "headers": HEADERS, "timestamp_ms": STARTED}
        await self._produce({}, [headers, {"partition": 2, "key": b"deleted", "timestamp_ms": STARTED + 1000}])

    async def consume_assigned(self) -> None:
        consumer = await self._consumer()
        consumer.assign(self._places)
        records = [await consumer.getone() for _ in range(COUNT)]
        await consumer.stop()
        check_records(((r.partition, r.key, r.value, r.headers) for r in records), CODECS)

    async def list_offsets(self) -> None:
        place = self._places[2]
        consumer = await self._consumer()
        equal({place: 0}, await consumer.beginning_offsets([place]), "beginning")
        equal({place: 2}, await consumer.end_offsets([place]), "end")
        found = (await consumer.offsets_for_times({place: STARTED + 1}))[place]
        equal((1, STARTED + 1000), (found.offset, found.timestamp), "offset by time")
        consumer.assign([place])
        consumer.seek(place, found.offset)
        equal(b"deleted", (await consumer.getone()).key, "key")
        await consumer.stop()

    async def consume_group(self) -> None:
        consumer = await self._consumer(self._orders, group_id=self._group, enable_auto_commit=False)
        records = [await consumer.getone() for _ in range(COUNT)]
        equal(COUNT, len({(record.partition, record.offset) for record in records}), "records")
        equal(set(self._places), consumer.assignment(), "assigned partitions")
        await consumer.commit()
        await consumer.stop()
        successor = await self._consumer(group_id=self._group)
        equal([COUNT - 12, 10, 2], [await successor.committed(place) for place in self._places], "committed offsets")
        await successor.stop()

    async def consume_pattern(self) -> None:
        consumer = await self._consumer(group_id=f"{self._prefix}-pattern")
        consumer.subscribe(pattern=f"^{self._prefix}-ord.*")
        equal({self._orders}, {(await consumer.getone()).topic for _ in range(COUNT)}, "topics")
        await consumer.stop()

    async def describe_cluster(self) -> None:
        cluster = await self._ask(lambda client: client.describe_cluster())
        equal([1, 2, 3], sorted(broker["node_id"] for broker in cluster["brokers"]), "brokers")
        equal(True, cluster["controller_id"] in (1, 2, 3), "controller is a broker")

    async def list_topics(self) -> None:
        equal(True, self._orders in await self._ask(lambda client: client.list_topics()), "the topic is listed")

    async def describe_topics(self) -> None:
        [topic] = await self._ask(lambda client: client.describe_topics([self._orders]))
        equal([[1, 2, 3]] * 3, [sorted(partition["isr"]) for partition in topic["partitions"]], "ISR")

    async def _retention(self) -> str:
        resource = ConfigResource(ConfigResourceType.TOPIC, self._orders)
        [answer] = await self._ask(lambda client: client.describe_configs([resource]))
        return next(entry[1] for entry in answer.resources[0][4] if entry[0] == "retention.ms")

    async def describe_configs(self) -> None:
        equal("7200000", await self._retention(), "retention.ms")

    async def alter_configs(self) -> None:
        change = ConfigResource(ConfigResourceType.TOPIC, self._orders, {"retention.ms": "3600000"})
        [answer] = await self._ask(lambda client: client.alter_configs([change]))
        equal(0, answer.resources[0][0], "error")

        async def changed() -> bool:
            return await self._retention() == "3600000"

        await until_async("the topic has its new configuration", changed)

    async def create_partitions(self) -> None:
        name = f"{self._prefix}-growing"
        await self._ask(lambda client: client.create_topics([NewTopic(name, 1, 1)]))
        await self._ask(lambda client: client.create_partitions({name: NewPartitions(4)}))

        async def grown() -> bool:
            [topic] = await self._ask(lambda client: client.describe_topics([name]))
            return len(topic["partitions"]) == 4

        await until_async("the topic has 4 partitions", grown)

    async def delete_records(self) -> None:
        deleted = await self._ask(lambda client: client.delete_records({self._places[1]: RecordsToDelete(before_offset=4)}))
        equal({self._places[1]: 4}, deleted, "low watermarks")

    async def list_groups(self) -> None:
        groups = await self._ask(lambda client: client.list_consumer_groups())
        equal(True, self._group in {group[0] for group in groups}, "the group is listed")

    async def describe_groups(self) -> None:
        [answer] = await self._ask(lambda client: client.describe_consumer_groups([self._group]))
        equal((0, self._group, "Empty"), tuple(answer.groups[0][:3]), "error, group and state")

    async def list_group_offsets(self) -> None:
        offsets = await self._ask(lambda client: client.list_consumer_group_offsets(self._group))
        equal([COUNT - 12, 10, 2], [offsets[place].offset for place in self._places], "committed offsets")

    async def transactions(self) -> None:
        producer = AIOKafkaProducer(bootstrap_servers=self._bootstrap, transactional_id=f"{self._prefix}-transaction")
        try:
            await producer.start()
        finally:
            await producer.stop()

    async def delete_topics(self) -> None:
        await self._ask(lambda client: client.delete_topics([self._orders]))

        async def gone() -> bool:
            return self._orders not in await self._ask(lambda client: client.list_topics())

        await until_async("the topic is gone", gone)


run(AioKafka())
