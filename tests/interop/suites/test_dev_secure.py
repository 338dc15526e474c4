"""Clients of five libraries and kcat on `kr dev up --secure`, with nothing but the environment of `kr dev env`.

Each client has a broker of its own, so that a line in the log can come only from it.
"""

import os
import pathlib
import re
import signal
import subprocess
import unittest

from clients import Client
from cluster import Cluster
from versions import CLIENTS
from waiting import run, until

LIBRARIES = ("apache-kafka", "confluent-kafka", "franz-go", "kafkajs", "kafka-python", "kcat")
# Line in the log after a login with wrong credentials. With tls, the client trusts another authority.
CAUSES = {
    "tls": r"handshake",
    "mtls": r"handshake.*certificate",
    "plain": r'wrong password for user "alice"',
    "scram": r'wrong password for user "alice"',
    "oauth": r'wrong secret for client id "alice"',
}
FILES = ("KR_JAVA_CONFIG", "KR_LIBRDKAFKA_CONFIG", "KCAT_CONFIG")
SECRETS = ("KAFKA_SASL_PASSWORD", "KAFKA_SASL_OAUTHBEARER_CLIENT_SECRET")
TOPIC = "orders"


def command(library):
    """Returns the command that writes a record, reads it and prints it."""
    if library == "kcat":
        return ["sh", "-c", f"echo hello | kcat -P -t {TOPIC} && kcat -C -e -q -t {TOPIC}"]
    return Client(library, CLIENTS[library][0]).program("secure", TOPIC)


def variables(cluster, user):
    """Returns the variables of a user. Only Kafka's scripts read KAFKA_OPTS, so the JVM gets it under its own name."""
    found = cluster.kr_json("dev", "env", "--name", cluster.name, "--user", user)["items"][0]["variables"]
    return found | {"JAVA_TOOL_OPTIONS": found.get("KAFKA_OPTS", "")}


class SecuredClusters(unittest.TestCase):
    """One test per library and mode."""

    @classmethod
    def setUpClass(cls):
        other = cls.enterClassContext(Cluster("foreign", "--nodes", "1", "--secure", "mtls"))
        cls.foreign = variables(other, "alice")

    def with_wrong_credentials(self, mode, right):
        """Returns variables and copies of the client files with another authority, certificate or secret."""
        if mode == "tls":
            old, new = right["KAFKA_SSL_CA_LOCATION"], self.foreign["KAFKA_SSL_CA_LOCATION"]
        elif mode == "mtls":
            old, new = (os.path.dirname(found["KAFKA_SSL_KEY_LOCATION"]) for found in (right, self.foreign))
        else:
            old, new = next(right[name] for name in SECRETS if name in right), "wrong"
        wrong = {name: value.replace(old, new) for name, value in right.items()}
        for name in FILES:
            copy = self.cluster.home / name
            copy.write_text(pathlib.Path(right[name]).read_text().replace(old, new))
            wrong[name] = str(copy)
        return wrong

    def log(self):
        return self.cluster.kr("dev", "logs", "--name", self.cluster.name).stdout.decode()

    def check(self, library, mode):
        self.cluster = self.enterContext(Cluster(mode, "--nodes", "1", "--secure", mode, "--topic", f"{TOPIC}:1"))
        user = "ANONYMOUS" if mode == "tls" else "alice"
        right = variables(self.cluster, user)
        self.cluster.kr(*f"acl add --allow {user} --producer --consumer -t {TOPIC} -g {TOPIC} --yes".split())

        done = run(command(library), env=self.cluster.env | right)
        self.assertEqual(b"hello\n", done.stdout)
        self.assertNotRegex(self.log(), "authentication failed")

        # Some clients retry a failed login for a long time.
        wrong = self.cluster.env | self.with_wrong_credentials(mode, right)
        streams = {"stdout": subprocess.PIPE, "stderr": subprocess.DEVNULL}
        with subprocess.Popen(command(library), env=wrong, start_new_session=True, **streams) as client:
            try:
                until("the log names the cause", lambda: re.search(CAUSES[mode], self.log()), 60, self.log)
            finally:
                os.killpg(client.pid, signal.SIGKILL)
            self.assertEqual(b"", client.stdout.read())
        self.assertEqual(b"hello\n", self.cluster.kr("consume", TOPIC).stdout)
        for name in SECRETS:
            if name in right:
                self.assertNotIn(right[name], self.log())


def _test(library, mode):
    return lambda self: self.check(library, mode)


for _library in LIBRARIES:
    for _mode in CAUSES:
        # Debian builds librdkafka without the client for token endpoints.
        if (_library, _mode) != ("kcat", "oauth"):
            setattr(SecuredClusters, f"test_{_library.replace('-', '_')}_{_mode}", _test(_library, _mode))
