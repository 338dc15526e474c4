"""Admin tests on Apache Kafka in KRaft mode, with one cluster per version."""

import unittest

from admin_all import AllTests
from apache_cluster import LACKED_BY_4_1, ApacheCluster
from versions import BROKERS, NEWEST, SHORT


class KraftTests(AllTests):
    """KRaft, plain; `version` is set below."""

    lacks = {"tokens": "DELEGATION_TOKEN_REQUEST_NOT_ALLOWED"}
    feature = ("transaction.version", 1, 2)

    @classmethod
    def target(cls):
        return ApacheCluster(f"kraft-{cls.version}", cls.version)


def load_tests(loader, _standard, _pattern):
    """One suite per version."""
    suites = loader.suiteClass()
    for version in [NEWEST] if SHORT else BROKERS:
        fields = {"version": version, "tools_version": version, "release": version.rpartition(".")[0]}
        if version.startswith("3."):
            # Its only feature is metadata.version, and its brokers were fenced after a downgrade and upgrade.
            fields |= {"consumer_protocol": False, "feature": None}
            fields["lacks"] = KraftTests.lacks | {"group-configs": "INVALID_REQUEST", "share-groups": "(?i)share"}
        if version.startswith("4.1."):
            fields["lacks"] = KraftTests.lacks | LACKED_BY_4_1
        name = f"Kraft{version.replace('.', '_')}"
        case = type(name, (KraftTests, unittest.TestCase), fields | {"__module__": __name__})
        suites.addTest(loader.loadTestsFromTestCase(case))
    return suites
