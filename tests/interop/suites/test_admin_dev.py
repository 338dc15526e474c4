"""Admin tests on `kr dev`."""

import unittest

from admin_all import AllTests
from cluster import Cluster
from versions import TOOLS


class DevSuite(AllTests, unittest.TestCase):
    """The dev cluster. Features that it lacks must be refused with a clear error."""

    tools_version = TOOLS[0]
    consumer_protocol = True
    feature = ("eligible.leader.replicas.version", 0, 1)
    release = "4.4"
    throttles = False
    lacks = {
        "tokens": "DELEGATION_TOKEN_REQUEST_NOT_ALLOWED",
        "loggers": "(?i)logger|resource",
    }

    @classmethod
    def target(cls):
        return Cluster("admin", "--log-dirs", "2")

    def stop_node(self, node):
        self.cluster.kr("dev", "kill", "--name", self.cluster.name, str(node))
