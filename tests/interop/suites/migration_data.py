"""Test data for a migration: metadata of every kind, including names that must be encoded in ZooKeeper."""

from waiting import until

# Names with characters that are special in paths or URLs.
_NAMES = ("alice", "bob smith", "carol@example.com", "d/e%f+g*", "jörg")

_TOPICS = (
    ("orders", "-p", 6, "-r", 3, "-C", "retention.ms=7200000", "-C", "min.insync.replicas=2"),
    ("compact.ed_one-2", "-p", 3, "-r", 2, "-C", "cleanup.policy=compact,delete", "-C", "segment.bytes=2000000"),
    ("single", "-p", 1, "-r", 1),
    ("wide", "-p", 60, "-r", 3),
    ("placed", "--assign", "3:1,1:2,2:3"),
    ("again", "-p", 2, "-r", 3),
)

_ACLS = (
    ("--allow", "alice", "--op", "read,write,describe", "-t", "orders"),
    ("--allow", "User:CN=app,OU=a b,O=c", "--op", "all", "-t", "pay-", "--prefix"),
    ("--deny", "mallory", "--op", "all", "-t", "*", "--host", "10.0.0.7"),
    ("--allow", "alice", "--op", "read", "-g", "readers"),
    ("--allow", "*", "--op", "describe", "--cluster"),
    ("--allow", "alice", "--op", "write", "--transactional-id", "pay-", "--prefix"),
    ("--allow", "alice", "--op", "describe", "--token", "some-token"),
    ("--allow", "alice", "--op", "create-tokens", "--user", "User:bob"),
)

_QUOTAS = (
    ("--user-default", "consumer_byte_rate=4000000"),
    ("--client-default", "request_percentage=250.5"),
    ("--client-id", "app/1 %", "producer_byte_rate=2000000"),
    ("--user", "carol@example.com", "--client-id", "b*d", "producer_byte_rate=1000000"),
    ("--user", "alice", "--client-default", "controller_mutation_rate=7.5"),
    ("--ip", "10.0.0.1", "connection_creation_rate=90"),
)

# Not a log cleaner config: changing one creates a new cleaner, and two do not fit into the broker's small heap.
_TUNED = "log.retention.ms"


def fill(cluster):
    """Creates the test data."""
    for topic in _TOPICS:
        cluster.admin("topic", "create", *topic)
    cluster.admin("topic", "delete", "again", "--yes")
    # With ZooKeeper a topic is gone for clients before its name is free.
    create = ("topic", "create", "again", "-p", 4, "-r", 3)
    until("a deleted topic's name is free", lambda: cluster.admin(*create, check=False).returncode == 0)
    cluster.admin("topic", "add-partitions", "single", 3)
    for name in _NAMES:
        cluster.admin("user", "set", name, "--password-stdin", "--yes", stdin=b"secret\n")
        cluster.admin("quota", "set", "--user", name, "producer_byte_rate=3000000", "--yes", "--unsafe=unlikely-name")
    cluster.admin("user", "set", "alice", "--mechanism", "scram-sha-256", "--password-stdin", "--yes", stdin=b"other\n")
    for quota in _QUOTAS:
        cluster.admin("quota", "set", *quota, "--yes", "--unsafe=unlikely-name")
    for acl in _ACLS:
        cluster.admin("acl", "add", *acl, "--yes")
    cluster.admin("broker", "config", "set", "--default", f"{_TUNED}=600000000", "--yes")
    cluster.admin("broker", "config", "set", 2, f"{_TUNED}=700000000", "--yes")


def is_complete(seen):
    """Returns true if the brokers report all test data and the topic that the test writes to."""
    counts = [len(seen[what]) for what in ("topics", "users", "quotas", "acls")]
    return counts == [7, 6, 11, 10] and [len(configs) for configs in seen["broker configs"]] == [1, 0, 1]


def snapshot(items):
    """Returns the metadata that clients see, without leaders, ISRs and counters. `items` runs `kr`."""
    topics = items("topic", "describe", "--regex", ".*", "--section", "partitions,configs")
    # Skip internal topics, which Kafka creates on first use.
    own = [topic for topic in topics if not topic["internal"]]
    named = lambda rows, *fields: sorted(tuple(str(row[field]) for field in fields) for row in rows)
    return {
        "topics": {topic["name"]: topic["id"] for topic in own},
        "replicas": {topic["name"]: [part["replicas"] for part in topic["partitions"]] for topic in own},
        "topic configs": {
            topic["name"]: sorted((row["name"], row["value"]) for row in topic["configs"] if row["source"] == "topic")
            for topic in own
        },
        "acls": named(
            items("acl", "list"),
            *("resource_type", "resource_name", "pattern", "principal", "host", "operation", "permission"),
        ),
        "users": sorted(
            (user["name"], row["mechanism"], row["iterations"])
            for user in items("user", "list")
            for row in user["credentials"]
        ),
        "quotas": named(items("quota", "list"), "entity", "key", "value"),
        "broker configs": [
            sorted((row["key"], row["value"]) for row in items("broker", "config", "get", *who) if row["key"] == _TUNED)
            for who in (("--default",), (1,), (2,))
        ],
    }
