"""`kr connect` and the diagnosis with real workers of Kafka Connect, on `kr dev`."""

import fnmatch
import json
import re
import shlex
import unittest
import urllib.error
import urllib.request

import project
from cluster import Cluster, without_full_disk
from kafka_tools import CACHE, java
from screen import Screen
from test_tunnels import free_port
from versions import NEWEST, ZOOKEEPER
from waiting import Background, until

SECRET = "geheim"
WORKER = """bootstrap.servers={bootstrap}
group.id=workers
listeners=http://127.0.0.1:{port}
rest.advertised.host.name=127.0.0.1
key.converter=org.apache.kafka.connect.storage.StringConverter
value.converter=org.apache.kafka.connect.storage.StringConverter
config.storage.topic=connect-configs
offset.storage.topic=connect-offsets
offset.storage.partitions=1
status.storage.topic=connect-status
status.storage.partitions=1
offset.flush.interval.ms=500
scheduled.rebalance.max.delay.ms=5000
plugin.discovery=service_load
"""


def has(answer, expected):
    """Returns true if an answer has everything that is expected, like the function of the same name beside the fake worker."""
    if isinstance(expected, dict):
        return isinstance(answer, dict) and all(has(answer.get(key), field) for key, field in expected.items())
    if isinstance(expected, list) and isinstance(answer, list):
        return bool(answer) == bool(expected) and all(any(has(item, one) for item in answer) for one in expected)
    if isinstance(expected, str) and isinstance(answer, str):
        return fnmatch.fnmatchcase(answer, expected)
    return answer == expected


class Workers:
    """Tests with two workers of the release `version`."""

    def setUp(self):
        self.cluster = self.enterContext(Cluster("connect"))
        self.home = self.cluster.home
        self.urls = [f"http://127.0.0.1:{free_port()}" for _ in range(2)]
        self.workers = [self.start_worker(url) for url in self.urls]
        self.cluster.kr("context", "add", "shop", "-b", self.cluster.bootstrap, "--connect-url", ",".join(self.urls))
        for url, worker in zip(self.urls, self.workers):
            until(f"{url} has joined", lambda: worker.running() and self.request(url, "GET /health")[0] == 200, 180, poll=0.5)

    def start_worker(self, url):
        port = url.rpartition(":")[2]
        properties = self.home / f"worker-{port}.properties"
        properties.write_text(WORKER.format(bootstrap=self.cluster.bootstrap, port=port))
        jvm = java(self.version, "-Xmx256m", jars=[CACHE / f"connectors-{self.version}"])
        command = [*jvm, "org.apache.kafka.connect.cli.ConnectDistributed", properties]
        return self.enterContext(Background(command, self.home / f"worker-{port}.out"))

    def request(self, url, line, body=None):
        method, path = line.split()
        data = body and json.dumps(body).encode()
        request = urllib.request.Request(url + path, data, {"Content-Type": "application/json"}, method=method)
        try:
            response = urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=60)
        except urllib.error.HTTPError as error:
            response = error
        except OSError:
            return None, None
        with response:
            text = response.read()
            return response.status, json.loads(text) if text.startswith((b"{", b"[")) else None

    def kr(self, *words, code=0):
        """Runs a command in the context, and returns all that it prints."""
        done = self.cluster.kr("-c", "shop", *words, check=False)
        output = (done.stdout + done.stderr).decode()
        self.assertEqual(code, done.returncode, f"{words}\n{output}")
        self.assertNotIn(SECRET, output)
        return output

    def item(self, *words):
        return json.loads(self.cluster.kr("-c", "shop", *words, "-o", "json").stdout)["items"][0]

    def wait_for_lines(self, file, lines):
        until(f"{file.name} has {lines}", lambda: file.exists() and file.read_text().split() == lines, 90, lambda: file.read_text())

    def test_answers_are_those_of_the_fake_worker(self):
        self.kr("topic", "create", "probe", "-p", 1)
        for exchange in json.loads((project.ROOT / "tests/data/connect/exchanges.json").read_text()):
            seen = []

            def is_answered(exchange=exchange, seen=seen):
                seen.append(self.request(self.urls[0], exchange["request"], exchange.get("body")))
                return seen[-1][0] == exchange["status"] and has(seen[-1][1], exchange.get("answer"))

            until(exchange["request"], is_answered, 30, lambda seen=seen: str(seen[-1])[:2000], poll=0.5)

    def create_source_and_sink(self):
        self.kr("topic", "create", "lines", "-p", 1)
        source, sink = self.home / "source.properties", self.home / "sink.json"
        source.write_text(f"name=lines in\nconnector.class=FileStreamSource\nfile={self.input}\ntopic=lines\n")
        config = {"connector.class": "FileStreamSink", "topics": "lines", "file": str(self.output), "password": SECRET}

        sink.write_text(json.dumps({"name": "archive", "config": config | {"tasks.max": "many"}}))
        self.assertIn("tasks.max: Invalid value many", self.kr("connect", "apply", source, sink, code=1))
        self.assertIn("no connectors", self.kr("connect", "list"))

        sink.write_text(json.dumps({"name": "archive", "config": config}))
        self.assertIn("NoSuchFileException", self.kr("connect", "apply", source, sink, code=3))

    def find_failure_in_every_view(self):
        self.assertRegex(self.kr("connect", "list"), "archive +sink +failed +0/1 +NoSuchFileException.*\n.*lines in +source +running")
        self.assertIn("Caused by: java.nio.file.NoSuchFileException", self.kr("connect", "describe", "archive"))
        self.assertIn("Connector archive has failed", self.kr("doctor", code=3))
        self.assertIn("Connector archive has failed", self.kr("explain", "lines", code=3))
        self.assertIn("connector archive has failed", self.kr("pulse"))
        self.assertRegex(self.kr("pulse", "-o", "prometheus"), 'connector_failed{.*connector="archive"} 1')
        self.kr("wait", "--for", "connector=archive", "--timeout", "1s", code=3)

        with Screen(["-c", "shop"], self.cluster.env) as screen:
            screen.wait_for("connector archive has failed")

    def repair_by_the_advice(self):
        advice = re.search("`kr (connect restart [^`]*)`", self.kr("explain", code=3))[1]
        self.kr(*shlex.split(advice), code=3)
        self.output.parent.mkdir()
        self.assertRegex(self.kr(*shlex.split(advice)), "restarted +running +1/1")

        self.wait_for_lines(self.output, ["a", "b"])
        until("the sink has committed", lambda: self.item("connect", "describe", "archive")["lag"] == 0)
        explained = self.cluster.kr("-c", "shop", "explain", "-o", "name", check=False)
        causes = explained.stdout.split()
        self.assertEqual((3 if causes else 0, []), (explained.returncode, without_full_disk(causes)), explained.stderr)

    def reset_offsets(self):
        self.kr("connect", "pause", "archive")
        self.assertIn("kr connect stop archive", self.kr("connect", "offset", "reset", "archive", "--yes", code=1))
        self.kr("connect", "stop", "--all")
        for name in ("archive", "lines in"):
            before = self.item("connect", "offset", "list", name)
            self.kr("connect", "offset", "reset", name, "--yes")
            self.assertIn("no offsets", self.kr("connect", "offset", "list", name))
            self.kr("undo", "LAST_ID", "--yes")
            self.assertEqual(before, self.item("connect", "offset", "list", name))

        self.kr("connect", "offset", "reset", "archive", "--yes")
        self.kr("connect", "resume", "archive", "lines in")
        self.wait_for_lines(self.output, ["a", "b", "a", "b"])

    def lose_a_worker(self):
        """Kills the worker that `kr` asks first."""
        self.workers[0].process.kill()
        self.kr("connect", "restart", "--all", "--all-tasks", "--timeout", "90s")

        with open(self.input, "a") as file:
            file.write("c\n")
        self.wait_for_lines(self.output, ["a", "b", "a", "b", "c"])
        self.assertIn("is unreachable", self.kr("context", "doctor", code=3))

    def test_failed_task_is_found_and_repaired(self):
        self.input, self.output = self.home / "in.txt", self.home / "missing" / "out.txt"
        self.input.write_text("a\nb\n")
        suggested = self.cluster.kr("connect", "list", "-b", self.cluster.bootstrap, check=False).stderr.decode()
        self.assertIn(re.search("try --connect-url (.*)", suggested)[1], self.urls)

        self.create_source_and_sink()
        self.find_failure_in_every_view()
        self.repair_by_the_advice()
        self.reset_offsets()
        self.lose_a_worker()
        self.kr("connect", "delete", "archive", "lines in", "--yes")
        self.assertIn("no connectors", self.kr("connect", "list"))

    def produce(self, topic, lines):
        self.cluster.admin("produce", topic, stdin="\n".join(lines).encode())

    def repair_bad_record(self, name, delivered):
        """Fails a sink that has committed the `delivered` records, and repairs it with only the words of the advice."""
        output, file = self.home / f"{name}.txt", self.home / f"{name}.json"
        config = {"name": name, "connector.class": "FileStreamSink", "topics": name, "file": str(output), "password": SECRET}
        config |= {"value.converter": "org.apache.kafka.connect.json.JsonConverter", "value.converter.schemas.enable": "false"}
        file.write_text(json.dumps(config))
        self.kr("topic", "create", name, "-p", 1)
        self.kr("connect", "apply", file, "--timeout", "90s")
        if delivered:
            self.produce(name, delivered)
            until("the sink has committed", lambda: self.item("connect", "describe", name)["lag"] == 0)

        self.produce(name, ["1", "2", "{broken", "3"])
        self.kr("wait", "--for", f"connector={name}:failed", "--timeout", "90s")
        advice = " ".join(self.kr("explain", name, code=3).split())
        self.assertIn("dead-letter topic", advice)
        self.assertIn("dead-letter topic", self.kr("connect", "apply", file, code=3))

        def follow(command):
            words = shlex.split(re.search(f"`kr ({command} [^`]*)`", advice)[1])
            return self.cluster.kr("-c", "shop", *(file if word == "FILE" else word for word in words)).stdout.decode()

        self.assertIn("{broken", follow("group peek" if delivered else "consume"))
        settings = dict(re.findall(r"(errors\.[a-z.]+)=([\w-]+)", advice))
        described = json.loads(follow("connect describe"))
        described["items"][0]["config"] |= settings
        file.write_text(json.dumps(described))
        follow("connect apply")
        follow("connect restart")

        self.wait_for_lines(output, [*delivered, "1", "2", "3"])
        dead_letters = settings["errors.deadletterqueue.topic.name"]
        until("only the bad record is a dead letter", lambda: self.cluster.kr("consume", dead_letters).stdout == b"{broken\n")

    def test_sink_with_a_bad_record_is_repaired_without_loss(self):
        self.repair_bad_record("new", [])
        self.repair_bad_record("established", ["0"])

        for worker in self.workers:
            worker.process.kill()
            worker.process.wait()
        self.assertIn("no Connect worker answers", self.kr("pulse", "--fail-on", "alarm", code=3))


class Connect3(Workers, unittest.TestCase):
    version = ZOOKEEPER


class Connect4(Workers, unittest.TestCase):
    version = NEWEST
