"""`kr` authenticates to Apache Kafka with tokens from Keycloak, using the client files of Java and librdkafka.

Each test has its own clients in Keycloak. Their ACLs cover only the topics and groups that start with the name of the test's topic.
"""

import subprocess
import time
import unittest

import tls
from apache_cluster import KR
from kafka_tools import CACHE, KafkaTools
from keycloak import ALLOWED_URLS, PACKAGE, Keycloak, OAuthBroker
from serializers import SOURCES
from versions import CLIENTS, NEWEST
from waiting import Background, run, until

SECRET = "right-secret"
# Seconds for which a short-lived token is valid.
LIFETIME = 8
TIMEOUT = 180
LIBRDKAFKA = [CACHE / f"clients/confluent-kafka-{CLIENTS['confluent-kafka'][0]}/bin/python", SOURCES.parent / "python/secure.py"]


class KeycloakSuite(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.keycloak = cls.enterClassContext(Keycloak())
        cls.cluster = cls.enterClassContext(OAuthBroker(cls.keycloak))
        cls.tools = cls.enterClassContext(KafkaTools(NEWEST, cls.cluster.home, f"{ALLOWED_URLS}={cls.keycloak.token_url}"))
        cls.cluster.admin("topic", "create", "hidden")

    def add_client(self, name, topic, secret=SECRET, **options):
        self.keycloak.add_client(name, secret, **options)
        principal = f"User:service-account-{name}"
        resources = ("--topic", topic, "--group", topic, "--resource-pattern-type", "prefixed")
        acls = ("kafka-acls", "--bootstrap-server", self.cluster.bootstrap)
        self.tools.call(*acls, "--add", "--allow-principal", principal, "--operation", "All", *resources)
        until("the ACLs apply", lambda: self.tools.call(*acls, "--list").out.count(f"principal={principal},") == 2)

    def write_file(self, name, *lines):
        common = [f"bootstrap.servers={self.cluster.secured}", "security.protocol=SASL_SSL", "sasl.mechanism=OAUTHBEARER"]
        path = self.cluster.home / f"{name}.properties"
        path.write_text("\n".join([*common, f"sasl.oauthbearer.token.endpoint.url={self.keycloak.token_url}", *lines, ""]))
        return path

    def java_file(self, client, secret=SECRET, *lines):
        return self.write_file(
            f"{client}-java",
            f"sasl.login.callback.handler.class={PACKAGE}.OAuthBearerLoginCallbackHandler",
            f'sasl.jaas.config={PACKAGE}.OAuthBearerLoginModule required clientId="{client}" clientSecret="{secret}";',
            f"ssl.truststore.location={self.cluster.home}/trust.p12",
            f"ssl.truststore.password={tls.PASSWORD}",
            *lines,
        )

    def librdkafka_file(self, client, secret=SECRET):
        return self.write_file(
            f"{client}-librdkafka",
            "sasl.oauthbearer.method=oidc",
            f"sasl.oauthbearer.client.id={client}",
            f"sasl.oauthbearer.client.secret={secret}",
            f"ssl.ca.location={self.cluster.home}/ca.pem",
        )

    def kr(self, file, *words, **options):
        return run([KR, *words, "--command-config", file], env=self.cluster.env, **options)

    def java(self, file, tool, *words, **options):
        return self.tools.call(tool, "--bootstrap-server", self.cluster.secured, "--command-config", file, *words, **options)

    def stored(self, topic):
        return self.cluster.admin("consume", topic).stdout.decode().split()

    def check_commands(self, file, topic, records):
        """Reads the records that another client has written, adds one, and administers the topic and a group."""
        self.kr(file, "produce", topic, stdin=b"from-kr\n")
        read = self.kr(file, "consume", topic, "-g", f"{topic}-kr", "--commit")
        self.assertEqual([*records, "from-kr"], read.stdout.decode().split())
        self.assertIn(f"{topic}-kr", self.kr(file, "group", "list", "-o", "name").stdout.decode().split())

        self.kr(file, "topic", "config", "set", topic, "retention.ms=86400000", "--yes")
        described = self.tools.call("kafka-topics", "--bootstrap-server", self.cluster.bootstrap, "--describe", "--topic", topic)
        self.assertIn("retention.ms=86400000", described.out)

        # The ACLs of the token's principal apply.
        self.assertEqual([topic], self.kr(file, "topic", "list", "-o", "name").stdout.decode().split())
        self.assertNotEqual(0, self.kr(file, "produce", "hidden", stdin=b"denied\n", check=False).returncode)
        self.assertEqual([], self.stored("hidden"))

    def test_file_of_java(self):
        self.add_client("java", "java")
        file = self.java_file("java")
        self.kr(file, "topic", "create", "java", "-p", 1)
        record = self.cluster.home / "record"
        record.write_text("from-java\n")
        self.java(file, "kafka-console-producer", "--topic", "java", stdin=record)

        self.check_commands(file, "java", ["from-java"])

    def test_file_of_librdkafka(self):
        self.add_client("librdkafka", "librdkafka")
        file = self.librdkafka_file("librdkafka")
        self.kr(file, "topic", "create", "librdkafka", "-p", 1)
        run([*LIBRDKAFKA, "librdkafka"], env=self.cluster.env | {"KR_LIBRDKAFKA_CONFIG": str(file)})

        self.check_commands(file, "librdkafka", ["hello"])

    def test_wrong_secret_is_reported_and_not_shown(self):
        self.add_client("careless", "careless")
        for make_file in (self.java_file, self.librdkafka_file):
            with self.subTest(make_file.__name__):
                self.kr(make_file("careless"), "topic", "list")

                done = self.kr(make_file("careless", "wrong-secret"), "topic", "list", check=False)
                self.assertEqual(5, done.returncode, done.stderr)
                self.assertIn("Invalid client", done.stderr.decode())
                self.assertNotIn("wrong-secret", done.stderr.decode())

    def test_secret_with_a_plus_needs_urlencode_as_in_java(self):
        self.add_client("plus", "plus", "a+b")
        file = self.java_file("plus", "a+b")
        self.assertNotEqual("0", self.java(file, "kafka-topics", "--list", check=False).status)
        self.assertEqual(5, self.kr(file, "topic", "list", check=False).returncode)

        file = self.java_file("plus", "a+b", "sasl.oauthbearer.header.urlencode=true")
        self.java(file, "kafka-topics", "--list")
        self.kr(file, "topic", "list")

    def test_token_for_another_audience_is_rejected_by_the_broker(self):
        self.add_client("stranger", "stranger", audience="billing")
        done = self.kr(self.java_file("stranger"), "topic", "list", check=False)
        self.assertEqual(5, done.returncode, done.stderr)
        self.assertIn("invalid_token", done.stderr.decode())

    def start_stream(self, topic):
        """Starts a producer and a member of a group with short-lived tokens, and waits for the first record."""
        self.topic, self.sent = topic, []
        self.cluster.admin("topic", "create", topic, "-p", 1)
        self.clients = writer, reader = f"{topic}-writer", f"{topic}-reader"
        for client in self.clients:
            self.add_client(client, topic, lifetime=LIFETIME)

        self.writer = self.start(self.java_file(writer), "produce", topic, stdin=subprocess.PIPE)
        self.addCleanup(self.writer.process.stdin.close)
        self.send()
        self.reader = self.start(self.librdkafka_file(reader), "consume", topic, "-F", "-g", topic, "--commit")
        self.wait_for_reader()

    def start(self, file, *words, **options):
        command = [KR, *words, "--command-config", file]
        return self.enterContext(Background(command, file.with_suffix(".out"), env=self.cluster.env, **options))

    def send(self):
        self.writer.running()
        self.sent.append(str(len(self.sent)))
        self.writer.process.stdin.write(f"{self.sent[-1]}\n".encode())
        self.writer.process.stdin.flush()

    def send_for(self, seconds):
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            self.send()
            time.sleep(0.1)

    def received(self):
        self.reader.running()
        return self.reader.out.read_text().split()

    def wait_for_reader(self):
        messages = lambda: self.writer.err.read_text() + self.reader.err.read_text()
        until("the last record is read", lambda: self.sent[-1] in self.received(), TIMEOUT, messages)

    def check_each_record_arrives_once(self):
        self.send()
        self.writer.process.stdin.close()
        self.writer.finish(TIMEOUT)
        self.wait_for_reader()
        self.assertEqual(self.sent, self.stored(self.topic))
        self.assertEqual(self.sent, self.received())

    def test_expiring_tokens_are_replaced(self):
        self.start_stream("expiring")

        self.send_for(3 * LIFETIME)

        self.check_each_record_arrives_once()
        for client in self.clients:
            self.assertGreater(self.keycloak.issued_tokens(client), 1, client)

    def test_frozen_provider_delays_records_and_loses_none(self):
        self.start_stream("frozen")

        with self.keycloak.frozen():
            self.send_for(2 * LIFETIME)
            sent_before_expiry = len(self.sent)
            self.send_for(2 * LIFETIME)
            self.assertLessEqual(len(self.stored("frozen")), sent_before_expiry, "an expired token must stop the producer")

        self.check_each_record_arrives_once()
