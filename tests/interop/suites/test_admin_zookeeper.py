"""Admin tests on Apache Kafka 3.9.2 with ZooKeeper. KRaft-only features must be refused with a clear error."""

import unittest

from admin_all import AllTests
from apache_cluster import ApacheCluster
from versions import ZOOKEEPER


class ZookeeperSuite(AllTests, unittest.TestCase):
    """ZooKeeper, plain."""

    tools_version = ZOOKEEPER
    consumer_protocol = False
    lacks = {
        "tokens": "DELEGATION_TOKEN_REQUEST_NOT_ALLOWED",
        "quorum": "ZooKeeper",
        "features": "(?i)ZooKeeper|feature",
        "unregister": "UnregisterBroker",
        "client-metrics": "(?i)client.metrics|resource",
        "group-configs": "(?i)resource|group",
        "share-groups": "(?i)share",
    }

    @classmethod
    def target(cls):
        return ApacheCluster("zookeeper", cls.tools_version, mode="zookeeper")
