"""Real serializers use the registry of `kr dev`. `kr` reads what they write, and they read what `kr` writes.

The programs in ../clients/serializers get `write` or `read`, a descriptor set, and one case per line as JSON. `write`
prints `data` and `header` of the serialized value in base64. `read` gets these two with the case, and compares what
the deserializer returns with `value`. A failure is printed as `error`. `kr` moves the bytes to and from the topics.
"""

import os

from cluster import Cluster
from schema_exchange import CASES, SchemaExchange


class SerializersSuite(SchemaExchange):
    def start(self, *options):
        self.cluster = self.enterContext(Cluster("schema-registry", "--schema-registry", *options))
        variables = self.cluster.kr_json("dev", "env", "--name", self.cluster.name)["items"][0]["variables"]
        self.variables = os.environ | variables

    def test_confluent_kafka(self):
        self.start()
        self.exchange("confluent-kafka", list(CASES))

    def test_confluent_js(self):
        """The library registers the entry of a map as a message, but unlike Java and Python it does not count it."""
        self.start()
        self.exchange("confluent-js", list(CASES), unreadable=["nested-after-map"])

    def test_kafkajs(self):
        """The library has neither message indexes nor ids in headers."""
        self.start()
        self.exchange("kafkajs", ["avro", "json", "first-message"])

    def test_franz_go(self):
        """The library has no ids in headers."""
        self.start()
        self.exchange("franz-go", [name for name, it in CASES.items() if not it["in_header"]])

    def test_variables_of_a_secured_cluster_are_enough(self):
        for mode in ("tls", "mtls", "plain", "scram", "oauth"):
            with self.subTest(mode):
                self.start("--secure", mode)
                self.exchange("confluent-kafka", ["avro"])
                self.doCleanups()
