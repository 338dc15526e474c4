"""The recorded requests of every client library, sent to `kr dev` and to Apache Kafka: both give the same answers.

Error codes and the shape of a response must be equal; ids, offsets, times and other values may differ.
"""

import pathlib
import socket
import struct
import unittest

from apache_cluster import ApacheCluster
from cluster import KR, Cluster
from compared_broker import error_codes
from kafka_tools import CACHE
from messages import Schemas
from versions import TOOLS
from waiting import run, until

REQUESTS = pathlib.Path(__file__).parent.parent.parent / "data" / "requests"
FIND_COORDINATOR, API_VERSIONS, DELETE_TOPICS, DELETE_GROUPS, OFFSET_DELETE = 10, 18, 20, 42, 47
# Errors of a broker that is not (yet) the leader or coordinator: LEADER_NOT_AVAILABLE, NOT_LEADER_OR_FOLLOWER,
# COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE and NOT_COORDINATOR.
TRANSIENT = {5, 6, 14, 15, 16}
# APIs, or requests of one library, whose responses differ for a reason.
DIFFERENT = {
    "ListGroups": "each broker lists the groups that it coordinates",
    "DescribeLogDirs": "the brokers of Apache Kafka have two directories here, of which one may be empty",
    "kafka-go InitProducerId": "it begins a transaction",
    "EndTxn": "no recorded request looks for a transaction coordinator, so Apache Kafka has none",
    "DescribeAcls": "only Apache Kafka has an authorizer here",
    "CreateAcls": "only Apache Kafka has an authorizer here",
}
TIMEOUT = 40


def requests():
    """Library, API key, version and frame of each recorded request.

    FindCoordinator comes first, because it creates the offsets topic. Deletions come last.
    """
    found = []
    for path in sorted(REQUESTS.iterdir()):
        for line in path.read_text().splitlines():
            key, version, frame = line.split()
            found.append((path.name, int(key), int(version), bytes.fromhex(frame)))
    last = (DELETE_TOPICS, DELETE_GROUPS, OFFSET_DELETE)
    return sorted(found, key=lambda request: (request[1] != FIND_COORDINATOR, request[1] in last))


def ask(broker, frame):
    """The response of one broker, or None when it closes the connection."""
    host, port = broker.rsplit(":", 1)
    with socket.create_connection((host, int(port)), timeout=TIMEOUT) as connection:
        connection.sendall(struct.pack(">i", len(frame)) + frame)
        stream = connection.makefile("rb")
        try:
            length = stream.read(4)
            return stream.read(*struct.unpack(">i", length)) if length else None
        except ConnectionResetError:
            return None


def shape(value, name=""):
    """Returns the structure and error codes of a response, without the values that may differ between clusters."""
    if isinstance(value, dict):
        return {field: shape(inner, field) for field, inner in value.items()}
    if name == "AbortedTransactions" and not value:
        return None  # in a partition with an error, null and an empty list mean the same
    if isinstance(value, list):
        # The kinds of its elements, not their number: clusters differ in configs, features and log directories.
        return sorted({repr(shape(inner, name)) for inner in value})
    if name.endswith("ErrorCode"):
        return value
    return "value"


class ReplyTests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(Cluster("replies"))
        cls.apache = cls.enterClassContext(ApacheCluster("replies", TOOLS[0]))
        cls.schemas = Schemas(CACHE / f"kafka-{TOOLS[0]}" / f"kafka-clients-{TOOLS[0]}.jar")
        topics = [f"{path.name}-orders" for path in REQUESTS.iterdir()]
        for cluster in (cls.cluster, cls.apache):
            run([KR, "topic", "create", *topics, "-p", "3", "-r", "3", "-b", cluster.bootstrap], env=cls.cluster.env)

    def answer(self, cluster, key, version, frame):
        """The response of the broker that is in charge, or None when a broker closes the connection."""

        def settled():
            for broker in cluster.bootstrap.split(","):
                response = ask(broker, frame)
                fields = response and self.schemas.decode(key, version, response)
                if response is None or not error_codes(fields) & TRANSIENT:
                    return [fields]
            return None

        name = self.schemas.name(key)
        return until(f"a broker answers {name} {version}", settled, TIMEOUT)[0]

    def test_responses_are_those_of_apache_kafka(self):
        versions = self.answer(self.cluster, API_VERSIONS, 0, b"\0\x12\0\0\0\0\0\1\xff\xff")
        served = {api["ApiKey"]: range(api["MinVersion"], api["MaxVersion"] + 1) for api in versions["ApiKeys"]}
        compared = 0
        for library, key, version, frame in requests():
            name = self.schemas.name(key)
            if version not in served.get(key, ()) or {name, f"{library} {name}"} & DIFFERENT.keys():
                continue
            compared += 1
            with self.subTest(library=library, api=name, version=version):
                theirs, ours = (self.answer(cluster, key, version, frame) for cluster in (self.apache, self.cluster))
                self.assertIsNotNone(ours, "kr dev closed the connection")
                self.assertEqual(shape(theirs), shape(ours))
        self.assertGreater(compared, 200)
