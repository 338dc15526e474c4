"""The image in the place of other Kafka images: with Testcontainers, Compose files, and on its own."""

import os
import pathlib
import re
import shutil
import unittest

import container_modules
import tls
from cluster import KR
from podman import IMAGE, Podman
from waiting import run, until

SOURCES = pathlib.Path(__file__).parent.parent / "image" / "compose"
LOGIN = {"sasl.username": "app", "sasl.password": "app-secret"}
# Properties with which a client on the host reaches the secured Compose files. `secrets` is replaced by its path.
CLIENT_PROPERTIES = {
    "sasl-plain": {"security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "PLAIN", **LOGIN},
    "sasl-scram": {"security.protocol": "SASL_SSL", "sasl.mechanism": "SCRAM-SHA-512", "ssl.ca.location": "secrets/ca.pem", **LOGIN},
    "mutual-tls": {
        "security.protocol": "SSL",
        "ssl.ca.location": "secrets/ca.pem",
        "ssl.certificate.location": "secrets/broker.pem",
        "ssl.key.location": "secrets/broker.key",
    },
    "bitnami-sasl": {"security.protocol": "SASL_SSL", "sasl.mechanism": "PLAIN", "ssl.ca.location": "secrets/ca.pem", **LOGIN},
    "bitnami-zookeeper": {"security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "SCRAM-SHA-256", **LOGIN},
}
VOLUMES = [
    ["--volume=data:/var/lib/kafka/data"],
    ["--volume=same:/var/lib/kafka/data", "--env=KAFKA_LOG_DIRS=/var/lib/kafka/data"],
    ["--volume=logs:/logs:U", "--env=KAFKA_LOG_DIRS=/logs"],
    ["--volume=bitnami:/bitnami/kafka"],
    ["--volume=wurstmeister:/kafka"],
]


@unittest.skipUnless(os.geteuid() == 0, "podman's namespaces need root")
class Image(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        # The runner prints the report of `cluster` after a failure.
        cls.podman = cls.cluster = Podman()
        cls.addClassCleanup(cls.podman.close)
        cls.podman.load()
        cls.podman("tag", IMAGE, "kr-kafka:7.9.0")
        cls.files = shutil.copytree(SOURCES, cls.podman.home / "compose")
        cls.secrets = cls.files / "secrets"
        tls.make(cls.secrets)
        run(["chmod", "-R", "a+rX", cls.files])

    def setUp(self):
        self.podman.clear()

    def start(self, *options):
        self.podman("run", "--detach", "--name", "kafka", *options, IMAGE)
        self.wait_for_start("kafka")

    def wait_for_start(self, name, count=1):
        until(f"{name} has started", lambda: self.podman.logs(name).count("Kafka Server started") == count)

    def kr(self, container, line):
        return self.podman.text("exec", container, "kr", *line.split())

    def kcat(self, properties, *words, **options):
        settings = [f"-X{key}={value}".replace("=secrets/", f"={self.secrets}/") for key, value in properties.items()]
        return run(self.podman.on_host("kcat", "-b", "localhost:9092", *settings, *words), **options)

    def round_trip(self, properties):
        """Writes and reads a record through the published port."""
        self.kcat(properties, "-P", "-t", "orders", stdin=b"from the host\n")
        self.assertIn(b"from the host\n", self.kcat(properties, "-C", "-t", "orders", "-e").stdout)

    def run_module(self, language, *words):
        command = self.podman.on_host(*container_modules.PROGRAMS[language], IMAGE, *words)
        return run(command, env={**self.podman.env, **container_modules.SETTINGS}, seconds=300).stdout.decode().split()

    def test_testcontainers_for_java(self):
        self.assertEqual(["apache", "confluent", "zookeeper"], self.run_module("java"))

    def test_testcontainers_for_python(self):
        self.assertEqual(["kraft", "zookeeper"], self.run_module("python"))

    def test_testcontainers_for_node(self):
        self.assertEqual(["kraft", "scram", "zookeeper"], self.run_module("node", self.secrets))

    def test_testcontainers_for_go(self):
        self.assertEqual(["kraft"], self.run_module("go"))

    def test_compose_files_become_healthy_and_serve_the_host(self):
        files = sorted(self.files.glob("*.yaml"))
        self.assertEqual(14, len(files))
        for file in files:
            with self.subTest(file.stem):
                self.podman.clear()
                self.podman.compose_up(file)
                properties = CLIENT_PROPERTIES.get(file.stem, {})
                self.round_trip(properties)
                if properties:
                    without_login = {key: value for key, value in properties.items() if not re.search("key|certificate", key)}
                    refused = self.kcat({**without_login, "sasl.password": "wrong"}, "-L", "-m", "1", check=False)
                    self.assertNotEqual(0, refused.returncode)

    def test_ordinary_user_stops_cleanly_and_a_new_container_finds_the_data(self):
        for volume in VOLUMES:
            options = ["--publish=9092:9092", "--read-only", "--read-only-tmpfs=false", *volume]
            self.start(*options)
            self.assertEqual("1000\n", self.podman.text("exec", "kafka", "id", "-u"))
            self.round_trip({})
            self.podman("stop", "kafka")
            self.assertEqual(0, self.podman.inspect("kafka")["State"]["ExitCode"])
            self.podman("rm", "kafka")
            self.start(*options, "--env=KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://elsewhere.invalid:7000")
            self.assertEqual("from the host\n", self.kr("kafka", "consume orders"))
            self.podman("kill", "kafka")
            self.podman("wait", "kafka")
            self.podman("start", "kafka")
            self.wait_for_start("kafka", count=2)
            self.assertEqual("from the host\n", self.kr("kafka", "consume orders"))
            self.podman("rm", "--force", "kafka")

    def test_three_brokers_with_a_registry_survive_a_fault(self):
        ports = ["--publish=9092-9094:9092-9094", "--publish=8081:8081"]
        self.start(*ports, "--env=KR_DEV_OPTIONS=--nodes 3 --schema-registry --topic orders:3:3")
        self.kr("kafka", "dev kill 2 --wait")
        self.round_trip({})
        run(self.podman.on_host(KR, "schema", "list", "--schema-registry-url", "http://localhost:8081"), env=self.podman.env)

    def test_secure_mode_applies_to_the_listeners_of_the_variables(self):
        listeners = "KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://kafka.invalid:29092,HOST://localhost:9092"
        self.start("--publish=9092:9092", f"--env={listeners}", "--env=KR_DEV_OPTIONS=--secure scram")
        self.kr("kafka", "topic create orders")
        variables = dict(re.findall(r"export (\w+)=(.*)", self.kr("kafka", "dev env")))
        authority = self.podman.home / "ca.pem"
        authority.write_text(self.podman.text("exec", "kafka", "cat", variables["KAFKA_SSL_CA_LOCATION"]))
        login = {"sasl.username": "admin", "sasl.password": variables["KAFKA_SASL_PASSWORD"]}
        self.round_trip({**CLIENT_PROPERTIES["sasl-scram"], **login, "ssl.ca.location": authority})

    def test_one_container_of_several_is_refused(self):
        voters = "--env=KAFKA_CONTROLLER_QUORUM_VOTERS=1@a:9093,2@b:9093,3@c:9093"
        refused = self.podman("run", voters, IMAGE, check=False)
        self.assertEqual(2, refused.returncode)
        self.assertIn(b'KR_DEV_OPTIONS="--nodes 3"', refused.stderr)

    def test_service_in_the_refusal_of_a_zookeeper_broker_works(self):
        variables = [
            "--env=KAFKA_ZOOKEEPER_CONNECT=zookeeper:2181",
            "--env=KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR=3",
            "--env=KAFKA_ADVERTISED_LISTENERS=INNER://kafka1:19092,OUTER://localhost:9092",
            "--env=KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=INNER:PLAINTEXT,OUTER:PLAINTEXT",
        ]
        service = self.podman("run", "--rm", *variables, IMAGE, check=False).stderr.decode().partition("error: ")[0]
        file = self.podman.home / "replacement.yaml"
        file.write_text(f"services:\n{service}")
        self.podman.compose_up(file)
        self.round_trip({})
        self.assertIn(b" 3 brokers:", self.kcat({}, "-L").stdout)

    def test_volume_of_another_user_is_refused_with_its_path(self):
        refused = self.podman("run", f"--volume={self.files}:/var/lib/kafka/data", IMAGE, check=False)
        self.assertIn(b"cannot write to /var/lib/kafka/data\n", refused.stderr)

    def test_notices_cover_the_program_and_the_packages(self):
        packages = re.findall(r"^([^#\s]+)", self.podman.text("run", IMAGE, "cat", "/usr/share/doc/PACKAGES"), re.MULTILINE)
        self.assertLessEqual({"bash", "busybox", "libc6", "netcat-openbsd"}, set(packages))
        notices = [f"/usr/share/doc/{package}/copyright" for package in packages]
        self.podman("run", IMAGE, "wc", "/usr/share/doc/kr/LICENSE-MIT", "/usr/share/common-licenses/GPL-2", *notices)

    def test_formatting_leaves_no_password_and_authorities_are_present(self):
        script = """kafka-storage format -t abc -S 'SCRAM-SHA-512=[name=app,password=app-secret]'
            kafka-server-start -daemon /etc/kafka/server.properties && kr user list | grep app
            grep -r app-secret /var/lib /home /tmp && exit 1
            grep -c 'BEGIN CERTIFICATE' /etc/ssl/certs/ca-certificates.crt"""
        self.assertGreater(int(self.podman.text("run", IMAGE, "bash", "-ec", script).split()[-1]), 50)
