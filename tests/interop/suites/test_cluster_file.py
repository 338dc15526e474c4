"""A secured Apache Kafka as a cluster file: exported, copied to `kr dev`, and changed by an `apply` that is killed."""

import json
import os
import subprocess
import sys
import time
import unittest

from apache_cluster import GUEST, ApacheCluster
from cluster import Cluster
from versions import NEWEST
from waiting import until

# Number of topics, and of ACLs.
SIZE = int(os.environ.get("KR_INTEROP_TOPICS", "100"))
_CONFIGS = [
    {},
    {"retention.ms": "7d", "segment.bytes": "64Mi"},
    {"cleanup.policy": ["compact", "delete"], "min.cleanable.dirty.ratio": "0.50", "preallocate": "True"},
    {"max.compaction.lag.ms": 2**63 - 1, "compression.type": "zstd"},
]
_RULES = [
    {"allow": "read", "topic": "team.{}"},
    {"allow": "write", "topic": "team.{}", "pattern": "prefixed", "host": "10.0.0.0/8"},
    {"deny": "all", "group": "grüße #{}: 'x'"},
    {"allow": "describe", "transactional_id": "{}"},
]


def team_file(first):
    """Returns a file with the topics and ACLs that have the numbers from `first` on."""
    numbers = range(first, first + SIZE)
    rule = lambda number: {key: value.format(number) for key, value in _RULES[number % 4].items()}
    return {
        "scope": {"topics": "team.*", "acls": "User:app*", "quotas": "*", "users": "app*"},
        "topics": [{"name": f"team.{n}", "partitions": 1 + n % 2, "configs": _CONFIGS[n % 4]} for n in numbers],
        "acls": [{"principal": f"User:app{n % 7}", **rule(n)} for n in numbers],
        "quotas": [
            {"user": "app1", "client_default": True, "producer_byte_rate": 1000 + first, "request_percentage": 12.5},
            {"ip": "10.0.0.1", "connection_creation_rate": 5},
        ],
        "users": [{"name": "app1", "password": "file:secret", "mechanisms": ["SCRAM-SHA-256"], "iterations": 8192}],
    }


class ClusterFile(unittest.TestCase):
    """One broker with TLS, SCRAM and the StandardAuthorizer."""

    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(ApacheCluster("file", NEWEST, secure=True, nodes=(1,)))
        # Creating the directories of many partitions delays all other requests.
        with open(cls.cluster.home / "admin.properties", "a") as properties:
            properties.write("request.timeout.ms=120000\ndefault.api.timeout.ms=240000\n")
        (cls.cluster.home / "secret").write_text("app-secret\n")
        cls.first = cls.write("first.json", json.dumps(team_file(0)))
        cls.cluster.admin("apply", cls.first, seconds=300)
        cls.wait_until_equal(cls.first)

    @classmethod
    def write(cls, name, text):
        path = cls.cluster.home / name
        path.write_text(text)
        return path

    @classmethod
    def wait_until_equal(cls, path):
        diff = lambda: cls.cluster.admin("diff", path, check=False)
        until(f"the cluster matches {path.name}", lambda: diff().returncode == 0, 240, lambda: diff().stdout[:2000])

    def test_export_starts_an_equal_dev_cluster(self):
        export = self.cluster.admin("export").stdout.decode()
        self.assertEqual((SIZE, SIZE), (export.count("- name: team."), export.count("- principal: ")))
        listed = self.cluster.tools.call("kafka-acls", "--bootstrap-server", self.cluster.bootstrap, "--list").out
        self.assertEqual(SIZE, listed.count("principal=User:app"))
        path = self.write("export.yaml", export)
        for options in ([], ["--secure", "scram"]):
            with self.subTest(options=options), Cluster("file", "-n", "1", "--file", path, *options) as copy:
                self.assertEqual(export, copy.kr("export", "-c", copy.name).stdout.decode())

    def test_second_apply_sets_only_the_password(self):
        began, before = time.monotonic(), os.times()
        again = self.cluster.admin("apply", self.first, "--prune", "-o", "name")
        self.assertEqual(b"users/app1/SCRAM-SHA-256\n", again.stdout)
        used = sum(os.times()[2:4]) - sum(before[2:4])
        print(f"{time.monotonic() - began:.2f} s, of which {used:.2f} s CPU in kr", end=" ... ", file=sys.stderr)

    def kill_apply(self, path):
        """Kills an `apply` that has added its ACLs and topics, and is about to change quotas."""
        journal = self.cluster.home / ".local/state/kr/journal.jsonl"
        size = journal.stat().st_size
        command = self.cluster.command("apply", path, "--prune", "--yes")
        with subprocess.Popen(command, env=self.cluster.env, stdout=subprocess.DEVNULL) as process:
            until("the quotas are next", lambda: b'"kind":"quotas"' in journal.read_bytes()[size:], 120)
            process.kill()
        exists = lambda: self.cluster.admin("topic", "describe", f"team.{SIZE}", check=False).returncode == 0
        until("the first new topic exists", exists, 120)

    def test_killed_apply_is_undone_or_completed(self):
        second = self.write("second.json", json.dumps(team_file(SIZE // 5)))
        self.kill_apply(second)
        self.cluster.admin("undo", "LAST_ID", "--yes", seconds=300)
        self.wait_until_equal(self.first)
        self.kill_apply(second)
        for path in (second, self.first):
            self.cluster.admin("apply", path, "--prune", "--yes", seconds=300)
            self.wait_until_equal(path)

    def test_lockout_is_refused_unless_the_user_is_a_super_user(self):
        scope = f"scope: {{acls: {GUEST[0]}}}\n"
        rights = self.write("rights.yaml", f"{scope}acls: [{{principal: {GUEST[0]}, allow: alter, cluster: true}}]")
        none = self.write("none.yaml", f"{scope}acls: []")
        self.cluster.admin("apply", rights)
        self.wait_until_equal(rights)
        refused = self.cluster.admin("apply", none, "--prune", "--yes", user=GUEST[0], check=False)
        self.assertEqual(6, refused.returncode, refused.stderr)
        self.assertIn(f"User:{GUEST[0]} would lose alter on the cluster", refused.stderr.decode())
        self.cluster.admin("apply", none, "--prune", "--yes")
        self.wait_until_equal(none)
