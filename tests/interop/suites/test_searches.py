"""Random searches find the records of a model, however other libraries have stored them, in the command and on the screen.

KR_INTEROP_SEED sets the seed.
"""

import json
import os
import random
import re
import unittest

from cluster import Cluster
from screen import TmuxScreen
from serializers import HOME, SOURCES
from waiting import run

SEED = os.environ.get("KR_INTEROP_SEED", "1")
PYTHON = HOME / "python/bin/python"
TOPICS = ["compact", "indented", "escaped", "avro", "protobuf", "bare-avro", "bare-protobuf"]
WORDS = ["Müller", "MÜLLER", "Zoë", "東京", "a/b", 'say "hi"', "C:\\new", "x, y", "ok😀", "<b>&", "plain", "u00fc"]
PROTO = """syntax = "proto3";
message Item { string sku = 1; }
message Order { string name = 1; int32 total = 2; repeated Item items = 3; }"""


def avro_record(title, **fields):
    return {"type": "record", "name": title, "fields": [{"name": name, "type": kind} for name, kind in fields.items()]}


def quoted(text):
    return json.dumps(text, ensure_ascii=False)


def random_order(rng):
    items = [{"sku": sku} for sku in rng.sample(WORDS, rng.randint(1, 3))]
    return {"name": rng.choice(WORDS), "total": rng.randint(1, 9), "items": items}


def skus(document):
    return [item["sku"] for item in document["items"]]


def texts(document):
    return [document["name"], *skus(document)]


def searches(rng):
    """Returns expressions, each with its meaning for a document."""
    word, total = rng.choice(WORDS), rng.randint(1, 9)
    field = '"total":' + rng.choice(["", " "]) + str(total)
    return {
        f"value contains {quoted(word)}": lambda order: any(word in text for text in texts(order)),
        f"value contains {quoted(field)}": lambda order: order["total"] == total,
        f"value.name == {quoted(word)}": lambda order: order["name"] == word,
        f"value.items[*].sku == {quoted(word)}": lambda order: word in skus(order),
        f"value.items[0].sku != {quoted(word)} && value.total > {total}": lambda order: (
            skus(order)[0] != word and order["total"] > total
        ),
    }


def plain_search(word):
    return {word: lambda order: any(word.lower() in text.lower() for text in texts(order))}


class SearchSuite(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        topics = [f"--topic={name}:2" for name in TOPICS]
        cls.cluster = cls.enterClassContext(Cluster("searches", "-n", "1", "--schema-registry=0", *topics))
        rng = random.Random(SEED)
        cls.documents = [random_order(rng) for _ in range(30)]

        home = cls.cluster.home
        items = {"type": "array", "items": avro_record("Item", sku="string")}
        (home / "order.avsc").write_text(json.dumps(avro_record("Order", name="string", total="int", items=items)))
        (home / "order.proto").write_text(PROTO)
        run([PYTHON, "-m", "grpc_tools.protoc", f"-I{home}", f"--python_out={home}", "order.proto"])
        registry = cls.cluster.kr_json("context", "show")["items"][0]["properties"]["schema.registry.url"]
        lines = "".join(json.dumps(document) + "\n" for document in cls.documents)
        run([PYTHON, SOURCES / "spellings.py", cls.cluster.bootstrap, registry, home], stdin=lines.encode())

        edit = ["context", "edit", cls.cluster.name, "--topic"]
        cls.cluster.kr(*edit, "bare-*", "--value-schema", home / "order.avsc")
        cls.cluster.kr(*edit, "bare-protobuf", "--value-schema", home / "order.proto", "--value-message", "Order")

    def expected(self, holds):
        return {f"#{number}#" for number, document in enumerate(self.documents) if holds(document)}

    def consume(self, topic, *options):
        return set(self.cluster.kr("consume", topic, *options).stdout.decode().splitlines())

    def test_command_finds_the_records_of_the_model(self):
        rng = random.Random(SEED)
        for expression, holds in {text: holds for _ in range(15) for text, holds in searches(rng).items()}.items():
            for topic in TOPICS:
                found = self.consume(topic, "--decode", "--where", expression, "-f", "%k\n")
                self.assertEqual(found, self.expected(holds), f"{topic}: {expression}")

    def test_paths_print_the_fields_of_the_model(self):
        expected = {f"#{number}# {order['name']} {','.join(skus(order))}" for number, order in enumerate(self.documents)}
        for topic in TOPICS:
            self.assertEqual(self.consume(topic, "-f", "%k %{value.name} %{value.items[*].sku}\n"), expected, topic)

    def search(self, screen, text, keys):
        screen.enter("/", text)
        screen.wait_until(keys, lambda page: "all records searched" in page and keys == set(re.findall(r"#\d+#", page)))
        screen.enter("/", "")
        screen.wait_for("all listed")

    def test_screen_finds_the_records_of_the_model(self):
        rng = random.Random(SEED)
        screen = self.enterContext(TmuxScreen(self.cluster, size=(200, 90)))
        for topic in TOPICS:
            screen.enter(":", f"records {topic}")
            screen.wait_for(f" {topic}-")
            for text, holds in (searches(rng) | plain_search("müller") | plain_search(rng.choice(WORDS))).items():
                self.search(screen, text, self.expected(holds))
