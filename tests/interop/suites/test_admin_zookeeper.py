"""Admin tests on Apache Kafka 2 and 3 with ZooKeeper. KRaft-only features must be refused with a clear error."""

import unittest

from admin_all import AllTests
from apache_cluster import ApacheCluster
from kafka_tools import KafkaTools
from versions import OLDEST, ZOOKEEPER


class ZookeeperSuite(AllTests, unittest.TestCase):
    """ZooKeeper, plain."""

    tools_version = ZOOKEEPER
    consumer_protocol = False
    lacks = {
        "tokens": "DELEGATION_TOKEN_REQUEST_NOT_ALLOWED",
        "quorum": "ZooKeeper",
        "features": "(?i)ZooKeeper|feature",
        "unregister": "the cluster uses ZooKeeper",
        "client-metrics": "(?i)client.metrics|resource",
        "group-configs": "(?i)resource|group",
        "share-groups": "(?i)share",
    }

    @classmethod
    def target(cls):
        return ApacheCluster("zookeeper", cls.tools_version, mode="zookeeper")


class OldestSuite(ZookeeperSuite):
    """Kafka 2, with the tools of Kafka 3."""

    lacks = ZookeeperSuite.lacks | {
        "max-timestamp": "UNSUPPORTED_VERSION",
        "topic-ids": "does not support Metadata",
        "transactions": "does not support (List|Describe)Transactions",
    }

    @classmethod
    def target(cls):
        cluster = ApacheCluster("oldest", OLDEST, mode="zookeeper")
        cluster.tools = KafkaTools(cls.tools_version, cluster.home)
        return cluster
