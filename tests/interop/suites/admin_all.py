"""All admin tests in one class. Each `test_admin_*` suite supplies the cluster."""

from admin import AdminSuite
from admin_cluster import ClusterTests
from admin_groups import GroupTests
from admin_placement import PlacementTests
from admin_records import RecordTests
from admin_security import SecurityTests
from admin_topics import TopicTests


class AllTests(TopicTests, GroupTests, PlacementTests, ClusterTests, SecurityTests, RecordTests, AdminSuite):
    """Runs on one cluster."""

    # True if Java consumers can use the consumer group protocol (KIP-848).
    consumer_protocol = True
    # True if `kr` and Apache's tools use the same listener.
    plain = True
    # True if brokers enforce reassignment throttles.
    throttles = True
