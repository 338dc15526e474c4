"""Draws lines for Kafka's scripts, and has the data that they work on.

Lines are left out if Kafka's result depends on chance: records without a key in several partitions, a part of the records of
several partitions, and a reset that fails for only some of its groups. No reset names a partition twice, because Kafka's
tool crashes then. No new topic has -1 partitions or replicas: Kafka's tool refuses that, and `kr` takes the broker's default.
"""

import dataclasses
import json
import random

LONG_TOPIC = "a-topic-with-a-very-long-name"
LONG_GROUP = "a-group-with-a-very-long-name"
# Partitions of each topic. Only `sink` and `keyed` get more records.
TOPICS = {"events": 1, "orders": 3, LONG_TOPIC: 11, "sink": 1, "keyed": 3}
RECORDS_PER_PARTITION = 10
# Log start offset of `events`.
EVENTS_START = 2
# 2026-01-01T00:00:00Z. The records of a partition are a minute apart.
FIRST_TIMESTAMP_MS = 1_767_225_600_000

# Committed offsets before each line.
COMMITS = f"""\
billing,events,0,4
billing,orders,0,3
billing,orders,1,10
billing,orders,2,0
web,orders,1,7
"my team,eu",events,0,5
{LONG_GROUP},{LONG_TOPIC},10,0
"""
# Files for --from-file.
PLANS = {
    "one.csv": "orders,0,5\norders,2,99\nevents,0,0\n",
    "several.csv": 'billing,orders,1,2\nweb,events,0,6\n"my team,eu",orders,0,1\nnew,orders,0,4\n',
}

# `live` has a member, and `new` does not exist.
GROUPS = ["billing", "billing", "web", "my team,eu", LONG_GROUP, "live", "new"]
PARTITIONS = ["events", "orders", "orders", "orders:1", "orders:0,2", LONG_TOPIC, "idle", "idle:0", "orders:1,7", "absent", "absent:0"]
DESERIALIZERS = "org.apache.kafka.common.serialization."

# Lines that only read, and that controllers answer too.
CONTROLLER_READINGS = [
    "kafka-acls --list",
    "kafka-cluster api-versions",
    "kafka-cluster cluster-id",
    "kafka-cluster list-endpoints",
    "kafka-cluster list-endpoints --include-fenced-brokers",
    "kafka-configs --describe --broker-defaults",
    "kafka-metadata-quorum describe --status",
    "kafka-metadata-quorum describe --replication",
    "kafka-metadata-quorum describe --replication --human-readable",
    "kafka-metadata-quorum describe --status --human-readable",
    "kafka-metadata-quorum describe --status --replication",
]
# Lines that only read, and need a broker.
READINGS = [
    "kafka-configs --describe --entity-type ips",
    "kafka-configs --describe --ip 127.0.0.9",
    "kafka-configs --describe --ip-defaults",
    "kafka-configs --describe --entity-type client-metrics",
    "kafka-configs --describe --client-metrics slow --all",
    "kafka-consumer-groups --list --type",
    "kafka-consumer-groups --list --type classic --state",
    "kafka-consumer-groups --list --type Consumer",
    "kafka-get-offsets --topic single",
    "kafka-get-offsets --topic spread --time earliest-local",
    "kafka-get-offsets --topic spread --time -5",
    "kafka-topics --describe --topic-id=TOPIC_ID",
    "kafka-topics --describe --topic-id=TOPIC_ID --topic single --under-replicated-partitions",
    "kafka-topics --describe --topic-id AAAAAAAAAAAAAAAAAAAAAg",
    "kafka-topics --describe --topic-id AAAAAAAAAAAAAAAAAAAAAg --if-exists",
]


def records() -> bytes:
    """Returns the records of `events` and `orders` as JSON lines."""
    lines = []
    for topic in "events", "orders":
        for partition in range(TOPICS[topic]):
            for offset in range(RECORDS_PER_PARTITION):
                record = {
                    "topic": topic,
                    "partition": partition,
                    "timestamp": FIRST_TIMESTAMP_MS + 60_000 * (offset + partition),
                    "key": None if offset % 3 == 0 else f"k{offset}",
                    "value": None if offset == 5 else f"{topic} {partition} {offset} é",
                    "headers": [{"key": f"h{index}", "value": "x" if index else None} for index in range(offset % 3)],
                }
                lines.append(json.dumps(record) + "\n")
    return "".join(lines).encode()


@dataclasses.dataclass
class Line:
    """Call of a script."""

    script: str
    # Options, each with its value if it has one.
    options: list[tuple[str, ...]]
    stdin: str = ""
    # Options that `kr` may refuse as unsupported. It must run all others.
    refusable: set[str] = dataclasses.field(default_factory=set)
    has_fixed_order: bool = True

    def has(self, name: str) -> bool:
        return any(option[0] == name for option in self.options)

    def words(self) -> list[str]:
        return [word for option in self.options for word in option]


class Lines:
    """Source of random lines."""

    def __init__(self, seed: int, plans: str) -> None:
        self.rng = random.Random(seed)
        self.plans = plans

    def draw(self, count: int) -> list[Line]:
        """Returns lines of all kinds in turn."""
        kinds = [
            self.reset,
            self.delete_offsets,
            self.consume,
            self.change_topics,
            self.export,
            self.describe_groups,
            self.produce,
            self.get_offsets,
            self.reset,
            self.delete_groups,
            self.change_topics,
            self.read_topics,
            self.list_groups,
        ]
        return [self.varied(kinds[index % len(kinds)]()) for index in range(count)]

    def varied(self, line: Line) -> Line:
        """Shuffles the options, and sometimes adds one of another action, or one that only Kafka has."""
        strays = {
            "kafka-consumer-groups": ["--export", "--execute", "--verbose", "--all-groups", "--members", "--to-latest", "--type"],
            "kafka-topics": ["--if-exists", "--if-not-exists", "--topics-with-overrides", "--list"],
            "kafka-console-consumer": ["--skip-message-on-error"],
            "kafka-console-producer": ["--batch-size 100"],
        }.get(line.script)
        if strays and self.chance(0.15):
            stray = tuple(self.rng.choice(strays).split())
            if not line.has(stray[0]):
                line.options.append(stray)
                line.refusable.add(stray[0])
        self.rng.shuffle(line.options)
        return line

    def chance(self, probability: float) -> bool:
        return self.rng.random() < probability

    def option(self, name: str, *values: object) -> list[tuple[str, ...]]:
        """Returns a flag, or an option with one of the values."""
        return [(name, str(self.rng.choice(values)))] if values else [(name,)]

    def maybe(self, name: str, *values: object, probability: float = 0.4) -> list[tuple[str, ...]]:
        return self.option(name, *values) if self.chance(probability) else []

    def repeated(self, name: str, values: list[str]) -> list[tuple[str, ...]]:
        return [(name, value) for value in self.rng.choices(values, k=self.rng.choice([1, 1, 2, 3]))]

    def groups(self) -> list[tuple[str, ...]]:
        return self.maybe("--all-groups", probability=0.25) or self.repeated("--group", GROUPS)

    def reset(self) -> Line:
        times = ["2025-01-01T00:00:00.000", "2026-01-01T00:04:30.000", "2026-01-01T02:10:00.000+02:00", "2100-01-01T00:00:00.000Z"]
        target = self.rng.choice(
            [
                self.option("--to-earliest"),
                self.option("--to-latest"),
                self.option("--to-current"),
                self.option("--to-offset", -1, 0, 6, 99, 1_700_000_000, 999_999_999_999),
                self.option("--shift-by", -99, -2, 0, 1, 99),
                self.option("--to-datetime", *times),
                self.option("--by-duration", "PT0S", "PT1H30M", "P9000D"),
                self.option("--from-file", *(f"{self.plans}/{name}" for name in PLANS)),
            ]
        )
        groups = self.groups()
        by_topic = {option[1].partition(":")[0]: option for option in self.repeated("--topic", PARTITIONS)}
        topics = self.maybe("--all-topics") or list(by_topic.values())
        mode = self.rng.choice([[], [("--dry-run",)], [("--execute",)], [("--execute",)], [("--execute",)]])

        if target[0][0] == "--from-file":
            # Unlike Kafka's tool, kr limits a file to --topic, and applies a file without groups to each named group.
            topics = self.rng.choice([[], [], [("--all-topics",)], [("--topic", "orders"), ("--topic", "events")]])
            if target[0][1].endswith("one.csv"):
                groups = groups[:1]
        elif target[0][0] == "--shift-by" and topics != [("--all-topics",)]:
            groups = self.option("--group", *GROUPS)
        return Line("kafka-consumer-groups", [("--reset-offsets",), *groups, *topics, *target, *mode])

    def export(self) -> Line:
        line = self.reset()
        line.options.append(("--export",))
        return line

    def delete_offsets(self) -> Line:
        return Line(
            "kafka-consumer-groups", [("--delete-offsets",), *self.option("--group", *GROUPS), *self.repeated("--topic", PARTITIONS)]
        )

    def delete_groups(self) -> Line:
        return Line("kafka-consumer-groups", [("--delete",), *self.groups()])

    def describe_groups(self) -> Line:
        section = self.rng.choice([[], [("--offsets",)], [("--members",)], [("--state",)]])
        return Line("kafka-consumer-groups", [("--describe",), *self.groups(), *section, *self.maybe("--verbose")])

    def list_groups(self) -> Line:
        states = self.maybe("--state") or self.maybe("--state", "stable", "Empty", "empty,stable", "Dead", "wrong", probability=0.7)
        types = self.maybe("--type", probability=0.2) or self.maybe("--type", "classic", "Consumer", probability=0.2)
        return Line("kafka-consumer-groups", [("--list",), *states, *types])

    def change_topics(self) -> Line:
        names = ["tmp-a", "tmp-a", "tmp.b", "tmp_c"]
        configs = ["retention.ms=100000000", "cleanup.policy=compact,delete", "max.message.bytes=5000", "segment.ms=x", "wrong=1"]
        action = self.rng.choice(["--create", "--create", "--alter", "--delete"])
        if action == "--create":
            layout = self.maybe("--replica-assignment", "1", "1,1", "1:2", probability=0.2)
            layout += self.maybe("--partitions", 1, 2, 3, 0) + self.maybe("--replication-factor", 1, 1, 2, 0)
            options = [*self.option("--topic", *names), *layout, *self.maybe("--config", *configs), *self.maybe("--if-not-exists")]
            return Line("kafka-topics", [(action,), *options])

        options = [(action,), *self.option("--topic", *names, "tmp.*", "tmp-a,tmp_c"), *self.maybe("--if-exists")]
        if action == "--delete":
            return Line("kafka-topics", options)
        options += self.maybe("--partitions", 1, 3, 4, probability=0.85) + self.maybe("--config", *configs, probability=0.2)
        return Line(
            "kafka-topics",
            options,
            refusable={"--alter"} if set(options) & {("--topic", "tmp.*"), ("--topic", "tmp-a,tmp_c")} else set(),
        )

    def read_topics(self) -> Line:
        options = self.maybe("--topic", "orders", "ord", "tmp.*", "events,orders", "events|absent", ".*", "absent", probability=0.7)
        options += self.maybe("--exclude-internal")
        if self.chance(0.3):
            return Line("kafka-topics", [("--list",), *options])

        filters = ["under-replicated-partitions", "unavailable-partitions", "under-min-isr-partitions", "at-min-isr-partitions"]
        for name in [*filters, "topics-with-overrides", "if-exists"]:
            options += self.maybe(f"--{name}", probability=0.15)
        return Line("kafka-topics", [("--describe",), *options])

    def get_offsets(self) -> Line:
        minute = FIRST_TIMESTAMP_MS + 60_000
        times = [
            -1,
            -2,
            -3,
            "latest",
            "earliest",
            "max-timestamp",
            0,
            minute,
            minute + 1,
            minute + 9 * 60_000,
            4_000_000_000_000,
            "soon",
        ]
        topics = self.maybe(
            "--topic-partitions", "orders:1", "orders:1-,events", "ord.*:-2", "orders:7", "absent,events:0", "orders:2-1"
        )
        if not topics or self.chance(0.1):
            topics += self.option("--topic", "events", "orders", "events|orders", "a-.*", "absent")
            topics += self.maybe("--partitions", "0", "0,2", "1,7", "7", "x")
        options = [*topics, *self.maybe("--time", *times, probability=0.8), *self.maybe("--exclude-internal-topics")]
        return Line("kafka-get-offsets", options)

    def consume(self) -> Line:
        """Draws a line that has enough records to read, so that no timeout decides its result."""
        events = [
            *self.option("--max-messages", 1, 2, 4),
            *(self.maybe("--include", "ev.*", probability=0.2) or [("--topic", "events")]),
        ]
        earliest = self.maybe("--from-beginning", probability=0.7) or [("--command-property", "auto.offset.reset=earliest")]
        group = self.rng.choice(["billing", "new", "my team,eu"])
        in_group = self.maybe("--group", group, probability=0.7) or [("--command-property", f"group.id={group}")]
        partition = [("--topic", "orders"), *self.option("--partition", 0, 2), *self.option("--max-messages", 1, 3)]
        all_orders = [("--topic", "orders"), ("--max-messages", str(TOPICS["orders"] * RECORDS_PER_PARTITION))]
        options = self.rng.choice(
            [
                [*events, *earliest],
                [*events, *earliest, *in_group],
                [*events, *earliest, *in_group, *self.option("--command-property", "enable.auto.commit=false", "client.id=x")],
                [
                    *partition,
                    *self.option("--offset", "earliest", 0, 5, -3, "first"),
                    *self.maybe("--from-beginning", probability=0.15),
                ],
                [*partition, ("--from-beginning",), *self.maybe("--group", "billing", probability=0.15)],
                [*all_orders, *earliest, *self.maybe("--group", "new")],
                [("--topic", "events"), ("--timeout-ms", "200")],
            ]
        )

        for name in "key", "value", "headers", "offset", "partition", "timestamp":
            options += self.maybe("--formatter-property", f"print.{name}=true", f"print.{name}=true", f"print.{name}=false")
        for text in "key.separator= | ", "headers.separator=;", "null.literal=NIL":
            options += self.maybe("--formatter-property", text, probability=0.2)
        options += self.maybe("--isolation-level", "read_committed", "read_uncommitted", probability=0.2)
        options += self.maybe("--key-deserializer", f"{DESERIALIZERS}StringDeserializer", probability=0.2)
        return Line("kafka-console-consumer", options, has_fixed_order=all_orders[1] not in options)

    def produce(self) -> Line:
        has_keys, has_headers = self.chance(0.6), self.chance(0.3)
        separator = self.rng.choice(["\t", ":", "=>"])
        properties = [f"key.separator={separator}"] if separator != "\t" else []
        properties += ["parse.key=true"] * has_keys + ["parse.headers=true", "headers.delimiter=;"] * has_headers
        properties += [text for text in ("null.marker=NIL", "ignore.error=true") if self.chance(0.3)]

        lines = []
        for _ in range(self.rng.randint(0, 4)):
            headers = self.rng.choice(["h:1;", "h:1,i:NIL;", "h:;"]) * has_headers
            key = (self.rng.choice(["a", "b", "é", ""]) + separator) * has_keys
            lines.append(headers + key + self.rng.choice(["one", "", "NIL", f"x{separator}y", " two words ", '{"a": "é"}']) + "\n")

        topic = self.option("--topic", "sink", "keyed") if has_keys else [("--topic", "sink")]
        if topic == [("--topic", "sink")] and self.chance(0.3):
            lines.append("no separator\n")
        options = [*topic, *(("--reader-property", text) for text in properties), *self.maybe("--sync")]
        options += self.maybe("--compression-codec", "gzip", "zstd", "none") + self.maybe("--request-required-acks", 1, -1, "all")
        return Line("kafka-console-producer", options, stdin="".join(lines))
