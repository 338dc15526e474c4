"""`kr` with Apicurio Registry. Its REST API judges `kr schema`, and Confluent's serializers judge records and copies.

The records are on `kr dev`, which has a registry of its own. The context `apicurio` has the same brokers, with Apicurio.
"""

import json
import os
from concurrent.futures import ThreadPoolExecutor

from apicurio import Apicurio
from cluster import Cluster
from schema_exchange import CASES, FILES, SchemaExchange, as_base64
from serializers import SCHEMAS

# Apicurio 2 has no GUIDs, which a header needs.
WITH_PREFIX = [name for name, case in CASES.items() if not case["in_header"]]
ID = {"name": "id", "type": "long"}
OPTIONAL = {"name": "note", "type": "string", "default": ""}
REQUIRED = {"name": "owner", "type": "string"}


class ApicurioSuite(SchemaExchange):
    @classmethod
    def setUpClass(cls):
        cls.apicurio = cls.enterClassContext(Apicurio())

    def setUp(self):
        self.apicurio.clear()
        self.cluster = self.enterContext(Cluster("apicurio", "--schema-registry"))
        variables = self.cluster.kr_json("dev", "env", "--name", self.cluster.name)["items"][0]["variables"]
        self.urls = {"dev": variables["SCHEMA_REGISTRY_URL"], "apicurio": self.apicurio.url}
        for context, url in self.urls.items():
            self.cluster.kr("context", "add", context, "-b", self.cluster.bootstrap, "--schema-registry-url", url)
        self.use("apicurio")

    def use(self, context):
        """Selects the registry of `kr` and of the serializers."""
        self.cluster.kr("context", "use", context)
        self.variables = os.environ | {"SCHEMA_REGISTRY_URL": self.urls[context]}

    def schema(self, *words, exit_code=0):
        done = self.cluster.kr("schema", *words, check=False)
        output = done.stdout.decode() + done.stderr.decode()
        self.assertEqual(exit_code, done.returncode, output)
        return output

    def avro_file(self, *fields, name="Item"):
        path = self.cluster.home / f"{name}-{'-'.join(field['name'] for field in fields)}.avsc"
        path.write_text(json.dumps({"type": "record", "name": name, "fields": fields}))
        return path

    def versions(self, subject):
        return self.apicurio.read(f"/subjects/{subject}/versions")

    def test_versions_are_registered_listed_shown_and_deleted(self):
        first, second = self.avro_file(ID), self.avro_file(ID, OPTIONAL)
        self.schema("register", "items", first, "--dry-run")
        self.assertEqual([], self.apicurio.read("/subjects"))
        for file in (first, second, second):
            self.schema("register", "items", file, "--yes")
        self.assertEqual([1, 2], self.versions("items"))

        stored = [self.apicurio.read(f"/subjects/items/versions/{version}") for version in (1, 2)]
        listed = self.cluster.kr_json("schema", "list", "items")["items"]
        self.assertEqual([(it["version"], it["id"]) for it in stored], [(it["version"], it["id"]) for it in listed])
        self.assertEqual(["items"], self.schema("list", "-o", "name").split())
        for name, file in (("items@1", first), ("items", second), (stored[0]["id"], first)):
            self.assertEqual(json.loads(file.read_text()), json.loads(self.schema("show", name, "--text")))

        # This API would take a soft deletion as a permanent one.
        self.assertIn("--permanent", self.schema("delete", "items@2", "--yes", exit_code=1))
        self.assertEqual([1, 2], self.versions("items"))
        self.schema("delete", "items", "--permanent", "--yes")
        self.assertEqual([], self.apicurio.read("/subjects"))

    def test_check_predicts_the_registration_at_each_level(self):
        base = self.avro_file(ID)
        changes = {"optional": self.avro_file(ID, OPTIONAL), "required": self.avro_file(ID, REQUIRED)}
        accepted = {"BACKWARD": ["optional"], "FORWARD": ["optional", "required"], "FULL": ["optional"]}
        for level, compatible in accepted.items():
            for change, file in changes.items():
                with self.subTest(level=level, change=change):
                    subject, is_compatible = f"{level}-{change}", change in compatible
                    self.schema("register", subject, base, "--yes")
                    self.schema("compatibility", "set", subject, level, "--yes")
                    self.assertEqual(level, self.apicurio.read(f"/config/{subject}")["compatibilityLevel"])

                    self.schema("check", subject, file, exit_code=0 if is_compatible else 3)
                    self.assertEqual(is_compatible, self.apicurio.accepts(subject, file.read_text()))

    def test_subject_without_a_level_has_the_default(self):
        breaking = self.avro_file(ID, REQUIRED)
        self.schema("check", "items", breaking)
        self.schema("register", "items", self.avro_file(ID), "--yes")
        self.schema("compatibility", "set", "--default", "BACKWARD", "--yes")
        self.assertEqual("BACKWARD", self.apicurio.read("/config")["compatibilityLevel"])
        self.schema("compatibility", "set", "items", "FORWARD", "--yes")
        self.assertIn("FORWARD", self.schema("compatibility", "get", "items"))
        self.schema("check", "items", breaking)

        self.schema("compatibility", "unset", "items", "--yes")

        self.assertIn("BACKWARD", self.schema("compatibility", "get", "items"))
        self.schema("check", "items", breaking, exit_code=3)
        self.schema("register", "items", breaking, "--yes", exit_code=1)
        self.assertFalse(self.apicurio.accepts("items", breaking.read_text()))

    def test_imports_are_registered_as_references(self):
        for schema_format, (file, imported, _) in FILES.items():
            with self.subTest(schema_format):
                self.schema("register", schema_format, SCHEMAS / file, "-I", SCHEMAS, "--yes")

                references = self.apicurio.read(f"/subjects/{schema_format}/versions/1")["references"]
                self.assertEqual([{"name": imported, "subject": imported, "version": 1}], references)
                self.assertIn(imported, self.apicurio.read("/subjects"))
                self.schema("check", schema_format, SCHEMAS / file, "-I", SCHEMAS, "--level", "FULL")

    def test_version_that_differs_only_in_a_reference_is_not_reported_as_registered(self):
        outer = self.avro_file({"name": "item", "type": "Item"}, name="Outer")
        for file in (self.avro_file(ID), self.avro_file(ID, OPTIONAL)):
            self.schema("register", "items", file, "--yes")
        for _ in range(2):
            self.schema("register", "outer", outer, "--reference", "Item=items@1", "--yes")

        self.schema("register", "outer", outer, "--reference", "Item=items@2", "--yes", exit_code=1)

        self.assertEqual([1], self.versions("outer"))

    def cluster_file(self, *entries):
        path = self.cluster.home / "kafka.json"
        path.write_text(json.dumps({"topics": [{"name": "items"}], "schemas": entries}, default=str))
        return path

    def test_file_registers_each_format_once_even_twice_at_once(self):
        entries = []
        for subject, (file, name, imported) in FILES.items():
            references = [{"name": name, "subject": f"{subject}-import"}]
            entries.append({"subject": subject, "file": SCHEMAS / file, "references": references, "compatibility": "backward"})
            entries.append({"subject": f"{subject}-import", "file": SCHEMAS / imported})
        file = self.cluster_file(*entries)
        self.assertEqual(3, self.cluster.kr("diff", file, check=False).returncode)

        with ThreadPoolExecutor() as pool:
            list(pool.map(lambda _: self.cluster.kr("apply", file, "--section", "schemas", check=False), range(2)))
        self.cluster.kr("apply", file)

        self.cluster.kr("diff", file)
        for subject, (_, name, _) in FILES.items():
            stored = self.apicurio.read(f"/subjects/{subject}/versions/latest")
            self.assertEqual([(name, f"{subject}-import")], [(to["name"], to["subject"]) for to in stored["references"]])
            self.assertEqual("BACKWARD", self.apicurio.read(f"/config/{subject}")["compatibilityLevel"])

        export = self.cluster.home / "export.yaml"
        export.write_bytes(self.cluster.kr("export", "--section", "schemas").stdout)
        self.cluster.kr("diff", export)

    def test_file_adds_only_compatible_versions(self):
        def apply(*fields):
            file = self.cluster_file({"subject": "items", "file": self.avro_file(*fields), "compatibility": "backward"})
            return self.cluster.kr("apply", file, "--yes", check=False).returncode, self.versions("items")

        self.assertEqual((0, [1]), apply(ID))
        self.assertEqual((1, [1]), apply(ID, REQUIRED))
        self.assertEqual((0, [1, 2]), apply(ID, OPTIONAL))
        self.assertEqual((0, [1, 2]), apply(ID))

    def test_file_that_changes_only_a_reference_is_refused_as_a_whole(self):
        outer = {"subject": "outer", "references": [{"name": "Item", "subject": "items"}]}
        outer["file"] = self.avro_file({"name": "item", "type": "Item"}, name="Outer")
        for fields, exit_code in (((ID,), 0), ((ID, OPTIONAL), 1)):
            file = self.cluster_file(outer, {"subject": "items", "file": self.avro_file(*fields)})
            self.assertEqual(exit_code, self.cluster.kr("apply", file, check=False).returncode)
            self.assertEqual([1], self.versions("items"))

    def test_kr_and_confluent_kafka_read_each_other(self):
        self.exchange("confluent-kafka", WITH_PREFIX)

    def copy(self, source, target, topics):
        """Copies each topic to TOPIC-copy, and selects the target."""
        self.cluster.kr("copy", *topics, "--from", source, "--to", target, "--as", "{topic}-copy", "--verify", "--yes")
        self.use(target)

    def check_copies(self, names, suffix):
        """Confluent's deserializers read the two records of each case."""
        copies = [
            CASES[name] | {"topic": name + suffix, "data": as_base64(record["value"]), "header": ""}
            for name in names
            for record in self.consume(name + suffix, "--raw")
        ]
        self.assertEqual(2 * len(names), len(copies))
        for copy, result in self.program("confluent-kafka", "read", copies):
            self.assertEqual({}, result, copy["topic"])

    def test_copy_from_apicurio(self):
        self.exchange("confluent-kafka", WITH_PREFIX)
        # The same id must not mean the same schema in both registries.
        self.schema("register", "items", self.avro_file(ID), "--context", "dev", "--yes")

        self.copy("apicurio", "dev", WITH_PREFIX)

        self.check_copies(WITH_PREFIX, "-copy")

    def test_copy_to_apicurio_and_back(self):
        # The same id must not mean the same schema in both registries.
        self.schema("register", "items", self.avro_file(ID), "--yes")
        self.use("dev")
        self.exchange("confluent-kafka", WITH_PREFIX)

        self.copy("dev", "apicurio", WITH_PREFIX)
        # The Python library needs Protobuf schemas as descriptors, and Apicurio 2 does not convert a text to one.
        self.check_copies(["avro", "json"], "-copy")

        self.copy("apicurio", "dev", [f"{name}-copy" for name in WITH_PREFIX])
        self.check_copies(WITH_PREFIX, "-copy-copy")
