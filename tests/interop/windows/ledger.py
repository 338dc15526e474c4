"""Writes records with librdkafka, and checks that a topic has exactly those that were acknowledged."""

import uuid

from confluent_kafka import Consumer, KafkaError, Producer, TopicPartition


class Ledger:
    def __init__(self, config, topic):
        self.config, self.topic, self.acknowledged = config, topic, []
        self.producer = Producer(config | {"enable.idempotence": True})

    def write(self):
        def note(error, message):
            assert error is None
            self.acknowledged.append((message.offset(), message.value()))

        for _ in range(500):
            self.producer.produce(self.topic, uuid.uuid4().hex * 30, partition=0, on_delivery=note)
        assert self.producer.flush(120) == 0

    def check(self):
        consumer = Consumer(self.config | {"group.id": "ledger", "enable.partition.eof": True, "enable.auto.commit": False})
        consumer.assign([TopicPartition(self.topic, 0, 0)])
        found = []
        while not (message := consumer.poll(60)).error():
            found.append((message.offset(), message.value()))
        consumer.close()
        assert message.error().code() == KafkaError._PARTITION_EOF
        assert found == self.acknowledged
