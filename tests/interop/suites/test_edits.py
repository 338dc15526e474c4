"""Random records are edited in `kr tui`. Confluent's deserializers read that change and no other.

On a compacted topic with a random history, a consumer's table changes by exactly what the preview showed.
`kr resend` lists exactly the dead letters that would change that table, and can leave them out.
KR_INTEROP_SEED sets the first seed, and KR_INTEROP_ROUNDS the number of histories.
"""

import json
import os
import random
import unittest

from apache_cluster import ApacheCluster
from cluster import Cluster
from edits import editor, model
from edits.generator import JAVA, LIBRDKAFKA, random_edits, random_history, random_letters
from edits.topic import Producer, Topic
from screen import TmuxScreen
from serializers import HOME, SOURCES
from test_searches import WORDS, avro_record
from versions import NEWEST, SHORT
from waiting import run

SEED = os.environ.get("KR_INTEROP_SEED", "1")
CLEANER = {"log.cleaner.backoff.ms": 200, "transaction.state.log.num.partitions": 1}
PYTHON = HOME / "python/bin/python"
TOPICS = ["plain", "json", "avro", "protobuf"]
RECORDS = 6
TEXTS = [*WORDS, "\x1b]0;title\x07", "a\r\nb", "\u202e\x9b"]
PROTO = """syntax = "proto3";
message Item { string sku = 1; }
message Order { int64 id = 1; string name = 2; double ratio = 3; map<string, int64> counts = 4; repeated Item items = 5; }"""


def random_order(rng):
    """Returns an order whose fields are found by their digits. Each has a 5 that can become a 6."""

    def digits():
        return rng.randrange(10**16, 10**17) * 10 + 5

    return {
        "id": digits(),
        "name": f"{rng.choice(TEXTS)}{digits()}",
        "ratio": rng.choice([rng.random(), 1e300, -0.0, 5e-324]),
        "counts": {text: -digits() for text in rng.sample(TEXTS, 4)},
        "items": [{"sku": f"sku-{digits()}"} for _ in range(3)],
    }


def random_field(rng, order):
    return str(rng.choice([order["id"], rng.choice(list(order["counts"].values())), rng.choice(order["items"])["sku"]]))


class EditSuite(unittest.TestCase):
    def setUp(self):
        topics = [f"--topic={name}{end}:1" for name in TOPICS for end in ["", "-dlt"]]
        self.cluster = self.enterContext(Cluster("edits", "-n", "1", "--schema-registry=0", *topics))
        self.registry = self.cluster.kr_json("context", "show")["items"][0]["properties"]["schema.registry.url"]
        self.rng = random.Random(SEED)

        home = self.cluster.home
        items = {"type": "array", "items": avro_record("Item", sku="string")}
        counts = {"type": "map", "values": "long"}
        order = avro_record("Order", id="long", name=["null", "string"], ratio="double", counts=counts, items=items)
        (home / "order.avsc").write_text(json.dumps(order))
        (home / "order.json").write_text(json.dumps({"title": "Order", "properties": {"id": {"type": "integer"}}}))
        (home / "order.proto").write_text(PROTO)
        run([PYTHON, "-m", "grpc_tools.protoc", f"-I{home}", f"--python_out={home}", "order.proto"])
        (home / "tmp").mkdir()

    def client(self, action, topic, stdin=None):
        command = [PYTHON, SOURCES / "orders.py", self.cluster.bootstrap, self.registry, self.cluster.home, action, topic]
        return [json.loads(line) for line in run(command, stdin=stdin).stdout.splitlines()]

    def fill(self, topic):
        orders = [random_order(self.rng) for _ in range(RECORDS)]
        self.client("write", topic, "".join(json.dumps(order) + "\n" for order in orders).encode())
        return orders

    def screen(self, *options):
        home = self.cluster.home
        env = {"VISUAL": f"sh {home}/editor", "TMPDIR": str(home / "tmp")}
        return self.enterContext(TmuxScreen(self.cluster, *options, env=env))

    def open(self, screen, topic, offset):
        screen.press("4", " topic list")
        screen.enter(":", f"records {topic}")
        screen.enter("t", str(offset))
        screen.wait_until(topic, lambda page: f" {topic}-0, offset {offset}" in page and f"from {offset}" in page)
        screen.press("Enter", f"› offset {offset}")

    def send(self, screen):
        screen.press("Enter", "y sends it")
        screen.press("y", "wrote the record")
        screen.press("Escape", "q quit")

    def edit(self, screen, field, uses_editor):
        screen.enter("/", field)
        screen.press("e", "$EDITOR")
        if uses_editor:
            # The editor must get all keys, and may leave a backup.
            (self.cluster.home / "editor").write_text(f'echo waiting; read new; sed -i.old "s/{field}/$new/" "$1"')
            screen.press("C-e", "waiting")
            screen.write(field[:-1])
            screen.press("6 Enter", "$EDITOR")
        else:
            screen.press("BSpace 6", field[:-1] + "6")

    def test_only_the_edited_field_changes(self):
        screen = self.screen()
        for topic in TOPICS:
            fields = [random_field(self.rng, order) for order in self.fill(topic)]
            for offset, field in enumerate(fields):
                self.open(screen, topic if offset < RECORDS / 2 else f"{topic}-dlt", offset)
                self.edit(screen, field, uses_editor=offset % 2)
                self.send(screen)
            self.open(screen, topic, 0)
            screen.press("e", "$EDITOR")
            self.send(screen)

            *records, unchanged = self.client("read", topic)
            self.assertEqual(unchanged, records[0])
            for field, before, after in zip(fields, records[:RECORDS], records[RECORDS:], strict=True):
                expected = json.dumps(before["order"], sort_keys=True).replace(field, field[:-1] + "6")
                self.assertEqual([json.dumps(after["order"], sort_keys=True), after["rest"]], [expected, before["rest"]])
                # The carry of a varint can reach a second byte.
                pairs = zip(bytes.fromhex(before["bytes"]), bytes.fromhex(after["bytes"]), strict=True)
                self.assertIn(sum(old != new for old, new in pairs), [1, 2], topic)
            self.assertEqual(self.cluster.kr_json("resend", f"{topic}-dlt", "--dry-run")["items"][0]["records"], RECORDS / 2)

        self.assertEqual(list((self.cluster.home / "tmp").iterdir()), [])

    def test_sample_is_checked_and_written_with_the_schema(self):
        screen = self.screen()
        for topic in TOPICS[1:]:
            self.fill(topic)
            self.open(screen, topic, 0)
            screen.press("s", f"subject {topic}-value, version 1")
            screen.press("Escape", "q quit")
            screen.press("! End Enter", '"id": 0')
            screen.press(". 5 Enter", "invalid value: field id")
            screen.press("C-w 7", '"id": 7')
            self.send(screen)
            self.assertEqual(self.client("read", topic)[RECORDS]["order"]["id"], 7)

    def test_cancelled_refused_and_failed_edits_write_nothing(self):
        self.fill("avro")
        self.cluster.kr("consume", "avro", "-g", "billing", "--commit", "-n", "1")
        servers = ["-b", self.cluster.bootstrap, "--schema-registry-url", self.registry]
        self.cluster.kr("context", "add", "prod", *servers, "--protect", "*")
        self.cluster.kr("context", "add", "view", *servers, "--read-only")
        read_only = self.screen("-c", "view")
        self.open(read_only, "avro-dlt", 0)
        read_only.press("e", "opened read-only")

        screen = self.screen("-c", "prod")
        self.open(screen, "avro-dlt", 0)
        screen.press("e", "$EDITOR")
        screen.press("C-w 7 Enter", "read by billing")
        screen.wait_for("type avro to confirm")
        screen.press("Escape", "$EDITOR")

        self.cluster.kr("topic", "config", "set", "avro", "max.message.bytes=100", "--yes")
        screen.press("Enter", "type avro to confirm")
        screen.press("a v r o Enter", "error: ")
        screen.wait_for('"id": 7')

        self.assertEqual(len(self.client("read", "avro")), RECORDS)
        self.assertEqual(self.cluster.kr_json("resend", "avro-dlt", "--dry-run")["items"][0]["records"], RECORDS)
        self.assertIn("failed", [entry["outcome"] for entry in self.cluster.kr_json("journal")["items"]])

    def test_dead_letter_that_is_sent_meanwhile_is_not_sent_twice(self):
        self.fill("plain")
        screen = self.screen()
        self.open(screen, "plain-dlt", 0)
        screen.press("e", "$EDITOR")
        screen.press("Enter", "y sends it")
        self.cluster.kr("resend", "plain-dlt", "--record", "0:0", "--yes")
        screen.press("y", "already sent or skipped")
        self.assertEqual(len(self.client("read", "plain")), RECORDS + 1)


def choose_seeds(first, rounds):
    first = int(os.environ.get("KR_INTEROP_SEED", first))
    return range(first, first + int(os.environ.get("KR_INTEROP_ROUNDS", rounds)))


class DevCompactedEdits(unittest.TestCase):
    seeds = choose_seeds(first=1, rounds=4)

    @classmethod
    def target(cls):
        return Cluster("compacted-edits", "-n", "1", *(f"--set={name}={value}" for name, value in CLEANER.items()))

    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(cls.target())
        cls.producers = {name: cls.enterClassContext(Producer(name, cls.cluster.bootstrap)) for name in (JAVA, LIBRDKAFKA)}

    def test_table_changes_as_the_preview_showed(self):
        for seed in self.seeds:
            with self.subTest(seed=seed):
                self.check_history(seed)

    def check_history(self, seed):
        history = random_history(seed)
        topic = Topic(self.cluster, self.producers, f"prices{seed}", history)
        topic.fill()
        edits = list(random_edits(seed, topic.log()))
        partitions = topic.producers_partitions([edit.key for edit in edits])

        for edit in edits:
            with self.subTest(edit.kind.value, seed=seed):
                self.check_edit(history, topic, edit, partitions[edit.key])

        # Each difference between this table and the first one was in a preview.
        previewed = model.table(topic.log())
        letters = random_letters(seed, topic.log())
        resend = ["resend", topic.write_letters(letters), "--to", topic.name]
        outdated = model.outdated_letters(letters, previewed)
        self.assertEqual(self.resent(*resend, "--include-outdated", "--dry-run"), (len(letters), outdated))

        topic.compact()
        self.assertEqual(model.table(topic.log()), previewed)

        count = len(topic.log())
        current = len(letters) - len(outdated)
        self.assertEqual(self.resent(*resend, "--yes"), (current, outdated))
        self.assertEqual(model.table(topic.wait_for_more_than(count + current - 1)), previewed)

    def resent(self, *arguments):
        """Returns the number of records that `kr resend` selects, and the outdated ones."""
        (item,) = json.loads(self.cluster.admin(*arguments, "-o", "json").stdout)["items"]
        return item["records"], item["outdated"]

    def check_edit(self, history, topic, edit, producers_partition):
        before = topic.log()
        with TmuxScreen(self.cluster, "-b", self.cluster.bootstrap, size=editor.SIZE) as screen:
            page = editor.open_preview(screen, topic.name, edit)
            try:
                editor.confirm(screen, topic.name, edit, page)
                after = topic.wait_for_more_than(len(before))

                preview = model.Preview.from_page(page)
                self.assertEqual(len(after), len(before) + 1)
                model.check_table(edit, preview, model.table(before), model.table(after))
                model.check_warnings(history, edit, preview, before)
                model.check_partition(history, edit, preview, producers_partition)
            except AssertionError as failure:
                counts = [phase.partitions for phase in history.phases]
                versions = [str(record) for record in before if record.key == edit.key]
                failure.add_note("\n".join([f"{history.libraries} with {counts} partitions", str(edit), *versions, page]))
                raise


@unittest.skipIf(SHORT, "only the full run has Apache Kafka")
class ApacheCompactedEdits(DevCompactedEdits):
    seeds = choose_seeds(first=5, rounds=3)

    @classmethod
    def target(cls):
        return ApacheCluster("compacted-edits", NEWEST, nodes=(1,), settings=CLEANER)
