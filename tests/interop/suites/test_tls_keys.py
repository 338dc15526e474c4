"""`kr` connects with the keys and certificates that kcat or Java's client accept, or names the algorithm that it lacks."""

import os
import pathlib
import tempfile
import unittest

from apache_cluster import CLUSTER_ID, KR, free_ports
from apache_nodes import ApacheNodes
from kafka_tools import KafkaTools
from key_files import KEY_TYPES, client_keys, make_authority, make_identity
from tls import PASSWORD
from versions import NEWEST
from waiting import run

_NODE = """\
process.roles=broker,controller
node.id=1
log.dirs={home}/data
controller.quorum.voters=1@localhost:{controller}
controller.listener.names=CONTROLLER
inter.broker.listener.name=OPEN
num.network.threads=1
ssl.keystore.password={password}
ssl.truststore.type=PEM
ssl.truststore.location={home}/ca.pem
listener.name.mutual.ssl.client.auth=required
"""
_VERSION_3 = "-copy_extensions copy"

# Type of the listener's key, its authority, options of the signature, and the algorithm that `kr` lacks.
_LISTENERS = {
    "mutual": ("rsa2048", "ca", _VERSION_3, None),
    **{f"key{name}": (name, "ca", _VERSION_3, lacks) for name, (_, lacks) in KEY_TYPES.items()},
    **{f"by{name}": ("p256", f"ca-{name}", _VERSION_3, lacks) for name, (_, lacks) in KEY_TYPES.items()},
    "version1": ("p256", "ca", "", None),
    "sha1version1": ("p256", "ca", "-sha1", "SHA-1"),
    "sha1version3": ("p256", "ca", f"-sha1 {_VERSION_3}", "SHA-1"),
}


class TlsKeysSuite(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.home = home = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="kr-keys-")))
        make_authority(home, "ca", "rsa2048")
        for name in KEY_TYPES:
            make_authority(home, f"ca-{name}", name)
        for name, (key_type, authority, options, _) in _LISTENERS.items():
            make_identity(home, name, key_type, authority, options)

        protocols = {"open": "PLAINTEXT", "controller": "PLAINTEXT", **dict.fromkeys(_LISTENERS, "SSL")}
        cls.ports = dict(zip(protocols, free_ports(len(protocols))))
        lines = [
            _NODE.format(home=home, controller=cls.ports["controller"], password=PASSWORD),
            "listeners=" + ",".join(f"{name.upper()}://localhost:{port}" for name, port in cls.ports.items()),
            "listener.security.protocol.map=" + ",".join(f"{name.upper()}:{kind}" for name, kind in protocols.items()),
            *(f"listener.name.{name}.ssl.keystore.location={home}/{name}.p12" for name in _LISTENERS),
        ]
        file = home / "server.properties"
        file.write_text("\n".join([*lines, ""]))
        cls.tools = cls.enterClassContext(KafkaTools(NEWEST, home))
        cls.tools.call("kafka-storage", "format", "-t", CLUSTER_ID, "-c", file)
        cls.addClassCleanup(cls.enterClassContext(ApacheNodes(NEWEST, [file])).kill)

    def write(self, authority, settings):
        """Writes the file of a client, and returns its path."""
        file = self.home / "client.properties"
        settings = {"security.protocol": "SSL", **settings}
        file.write_text("".join(f"{name}={value}\n" for name, value in (settings | authority).items()))
        return file

    def kr(self, listener, authority, settings):
        """Returns the error of `kr`, or None if it connects."""
        file = self.write({"ssl.ca.location": self.home / f"{authority}.pem"}, settings)
        env = {key: value for key, value in os.environ.items() if not key.startswith(("KR_", "KAFKA_", "XDG_"))}
        command = [KR, "cluster", "id", "-b", f"localhost:{self.ports[listener]}", "--command-config", file]
        done = run(command, env=env | {"HOME": str(self.home)}, check=False)
        return None if CLUSTER_ID in done.stdout.decode() else done.stderr.decode()

    def other_client_connects(self, listener, authority, key=None):
        """Returns true if kcat connects, or else Java's client."""
        address = f"localhost:{self.ports[listener]}"
        trust = self.home / f"{authority}.pem"
        if not key or key.kind in ("PEM", "PKCS12"):
            file = self.write({"ssl.ca.location": trust, "ssl.providers": "default,legacy"}, _settings(key, PASSWORD))
            if run(["kcat", "-L", "-m", "3", "-b", address, "-F", file], check=False).returncode == 0:
                return True

        settings = _settings(key, PASSWORD) | {"ssl.keystore.type": key.kind} if key else {}
        if key and key.kind == "PEM":
            both = self.home / "both.pem"
            both.write_bytes(key.path.read_bytes() + key.certificate.read_bytes())
            settings = {"ssl.keystore.type": "PEM", "ssl.keystore.location": both, "ssl.key.password": PASSWORD}
        file = self.write({"ssl.truststore.type": "PEM", "ssl.truststore.location": trust}, settings)
        done = self.tools.call("kafka-topics", "--list", "--bootstrap-server", address, "--command-config", file, check=False)
        return done.status == "0"

    def assert_connects_or_names(self, error, lacks):
        if lacks:
            self.assertRegex(error or "connected", f"{lacks}[^\n]* not support")
            self.assertNotRegex(error, "wrong|PLAINTEXT|renewed")
        else:
            self.assertIsNone(error)

    def test_client_key_opens_only_with_its_password(self):
        for key in client_keys(self.home):
            with self.subTest(key.description):
                self.assert_connects_or_names(self.kr("mutual", "ca", _settings(key, PASSWORD)), key.lacks)
                if not key.lacks:
                    self.assertIn(" is wrong", self.kr("mutual", "ca", _settings(key, "another")) or "connected")
                    self.assertTrue(self.other_client_connects("mutual", "ca", key))

    def test_listener_connects_or_its_algorithm_is_named(self):
        for name, (_, authority, _, lacks) in _LISTENERS.items():
            if name == "mutual":
                continue
            with self.subTest(name):
                self.assertTrue(self.other_client_connects(name, authority))
            for versions in ("TLSv1.2", "TLSv1.2,TLSv1.3"):
                with self.subTest(name, versions=versions):
                    self.assert_connects_or_names(self.kr(name, authority, {"ssl.enabled.protocols": versions}), lacks)

    def test_other_authority_is_refused(self):
        for listener in ("keyp256", "byp521", "sha1version1"):
            with self.subTest(listener):
                self.assertIn("which is not in", self.kr(listener, "ca-p256", {}) or "connected")

    def test_plaintext_listener_is_recognized(self):
        self.assertIn("PLAINTEXT", self.kr("open", "ca", {}) or "connected")


def _settings(key, password):
    """Returns the settings for a key that `kr` and kcat share."""
    if not key:
        return {}
    if key.kind == "PEM":
        return {"ssl.key.location": key.path, "ssl.certificate.location": key.certificate, "ssl.key.password": password}
    return {"ssl.keystore.location": key.path, "ssl.keystore.password": password}
