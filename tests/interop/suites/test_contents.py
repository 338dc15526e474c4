"""`kr decode`, `kr topic analyze`, `kr topic list --unused` and `kr perf` on Apache Kafka, compared with its own tools and kcat."""

import collections
import json
import math
import re
import unittest

from apache_cluster import ApacheCluster
from cluster import KR
from versions import NEWEST
from waiting import Background, run, until

CODECS = ["none", "gzip", "snappy", "lz4", "zstd"]
SETTINGS = {"log.cleaner.backoff.ms": 200, "metadata.log.max.record.bytes.between.snapshots": 2000}
BATCH = re.compile(
    r"^baseOffset: (\d+) lastOffset: (\d+) count: (\d+) .* position: (\d+) .* size: (\d+) .*codec: (\w+) crc: (\d+)", re.M
)
RECORD = re.compile(r"^\| offset: (\d+) CreateTime: (\d+) keySize: (-?\d+) valueSize: (-?\d+) (?!.*endTxnMarker)", re.M)


class Contents(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(ApacheCluster("contents", NEWEST, nodes=(1,), settings=SETTINGS))
        cls.kr("topic", "create", "mixed", "-p", 2, "-C", "index.interval.bytes=100")
        compaction = ["cleanup.policy=compact", "segment.ms=100", "min.cleanable.dirty.ratio=0.01"]
        cls.kr("topic", "create", "table", "-p", 1, *[word for config in compaction for word in ("-C", config)])

        for codec in CODECS:
            lines = "".join(f"key-{number**2 % 37}:{'v' * (number % 90)}\n" for number in range(400))
            for topic in ("mixed", "table"):
                cls.kr("produce", topic, "-K", ":", "-Z", "-z", codec, "-H", f"codec={codec}", stdin=lines.encode())
        cls.kr("produce", "mixed", "-p", 0, "--transactional-id", "committed", stdin=b"committed\n")
        cls.abort_transaction()

        def is_compacted():
            cls.kr("produce", "table", "-k", "tick", stdin=b"x\n")
            return len(cls.kr("consume", "table").splitlines()) < 1000

        until("the table is compacted", is_compacted, 120, poll=1)
        cls.kr("topic", "config", "set", "table", "cleanup.policy=delete", "--yes")

    @classmethod
    def abort_transaction(cls):
        """Writes a record, and then a line that makes `kr produce` abort."""
        script = 'echo \'{"value":"aborted"}\'; until "$@" | grep -q aborted; do sleep 0.2; done; echo invalid'
        reader = cls.cluster.command("consume", "mixed", "--uncommitted")
        writer = " ".join(map(str, cls.cluster.command("produce", "mixed", "-p", 0, "-J", "--transactional-id", "aborted")))
        run(["sh", "-c", f"({script}) | {writer}", "sh", *reader], env=cls.cluster.env, check=False)

    @classmethod
    def kr(cls, *words, **options):
        return cls.cluster.admin(*words, **options).stdout.decode()

    def item(self, *words):
        return json.loads(self.kr(*words, "-o", "json"))["items"][0]

    def files(self, pattern):
        found = sorted(self.cluster.home.glob(f"**/{pattern}"))
        self.assertTrue(found, pattern)
        return found

    def decode(self, file, *options):
        return run([KR, "decode", file, *options], env=self.cluster.env).stdout.decode()

    def decode_json(self, file, *options):
        return [json.loads(line) for line in self.decode(file, "-J", *options).splitlines()]

    def dump(self, file, *options):
        return self.cluster.tools.call("kafka-dump-log", "--files", file, *options).out

    def test_batches_and_records_equal_those_of_dump_log(self):
        codecs = set()
        for file in self.files("mixed-?/*.log") + self.files("table-0/*.log"):
            dump = self.dump(file, "--deep-iteration")
            fields = ("base_offset", "last_offset", "records", "position", "size", "codec", "crc")
            batches = [tuple(str(batch[field]) for field in fields) for batch in self.decode_json(file, "--batches")]
            self.assertEqual(BATCH.findall(dump), batches, file)
            codecs |= {batch[5] for batch in batches}

            records = [tuple(line.split()) for line in self.decode(file, "-f", r"%o %d %K %V\n").splitlines()]
            self.assertEqual(RECORD.findall(dump), records, file)
        self.assertEqual(set(CODECS), codecs)

    def test_indexes_equal_those_of_dump_log(self):
        for suffix, fields, pattern in [
            ("index", ("offset", "position"), r"^offset: (\d+) position: (\d+)"),
            ("timeindex", ("timestamp", "offset"), r"^timestamp: ([1-9]\d*) offset: (\d+)"),
            ("txnindex", ("producer_id", "first_offset", "last_offset"), r"producerId: (\d+) firstOffset: (\d+) lastOffset: (\d+)"),
        ]:
            file = self.files(f"mixed-0/*.{suffix}")[0]
            entries = [tuple(str(entry[field]) for field in fields) for entry in self.decode_json(file)]
            self.assertTrue(entries, file)
            self.assertEqual(re.findall(pattern, self.dump(file), re.M), entries)

    def test_metadata_snapshot_has_the_records_of_dump_log(self):
        file = self.files("__cluster_metadata-0/*.checkpoint")[-1]
        types = re.findall(r'payload: {"type":"(\w+)_RECORD"', self.dump(file, "--cluster-metadata-decoder"))
        decoded = [record["type"].upper().removesuffix("RECORD") for record in self.decode_json(file)]
        self.assertTrue(types)
        self.assertEqual([name.replace("_", "") for name in types], decoded)

    def test_analysis_equals_an_independent_count(self):
        for topic in ("mixed", "table"):
            analysis = self.item("topic", "analyze", topic, "--top", 100)
            kcat = ["kcat", "-C", "-e", "-q", "-b", self.cluster.bootstrap, "-t", topic, "-X", "isolation.level=read_uncommitted"]
            records = [line.split("|") for line in run([*kcat, "-f", r"%k|%K|%S|%h\n"]).stdout.decode().splitlines()]
            sizes = sorted(max(int(key), 0) + max(int(value), 0) + len(header.replace("=", "")) for _, key, value, header in records)
            keys = collections.Counter(key for key, length, _, _ in records if length != "-1")

            self.assertEqual(len(records), analysis["sample"]["records"])
            self.assertEqual(sum(value == "-1" for _, _, value, _ in records), analysis["sample"]["tombstones"])
            for percent in (50, 95, 99):
                self.assertEqual(sizes[math.ceil(len(sizes) * percent / 100) - 1], analysis["sizes"]["record_bytes"][f"p{percent}"])
            repeated = {key: count for key, count in keys.items() if count > 1}
            self.assertEqual(repeated, {k["key"]: k["records"] for k in analysis["keys"]})

            offsets = self.cluster.tools.call("kafka-get-offsets", "--bootstrap-server", self.cluster.bootstrap, "--topic", topic).out
            self.assertEqual(offsets.split(), [f"{topic}:{p['partition']}:{p['end_offset']}" for p in analysis["partitions"]])

    def test_last_write_is_the_highest_timestamp(self):
        times = run(["kcat", "-C", "-e", "-q", "-b", self.cluster.bootstrap, "-t", "table", "-f", r"%T\n"]).stdout.split()
        self.assertEqual(max(map(int, times)), self.item("topic", "list", "table", "--usage")["last_write_ms"])

        self.kr("topic", "create", "forgotten", "-C", "retention.ms=-1")
        self.kr("produce", "forgotten", "-T", "-40d", stdin=b"x\n")
        self.assertEqual("forgotten\n", self.kr("topic", "list", "--unused", "30d", "-o", "name"))

    def test_perf_measures_all_records_and_removes_its_topic(self):
        command = self.cluster.command("perf", "-n", 5000, "-p", 3, "-o", "json")
        with Background(command, self.cluster.home / "perf.out") as perf:
            perf.finish(120)
        rows = json.loads((self.cluster.home / "perf.out").read_text())["items"]
        self.assertEqual([5000] * 3, [row["records"] for row in rows])
        until("the topic is gone", lambda: "kr-perf" not in self.kr("topic", "list"))
