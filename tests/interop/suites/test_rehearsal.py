"""`kr migrate rehearse --kafka` with the files of a secured cluster. The test listens on all addresses of that cluster."""

import base64
import hashlib
import hmac
import json
import os
import pathlib
import select
import socket
import sys
import tempfile
import unittest

import distribution
import tls
from apache_cluster import KR, free_ports
from versions import ZOOKEEPER
from waiting import run

_SCRAM = "org.apache.kafka.common.security.scram.ScramLoginModule required"
_PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule required"
_OAUTH = "org.apache.kafka.common.security.oauthbearer"
_DYNAMIC_LOGIN = "listener.name.external.plain.sasl.jaas.config"

_BROKER = """\
broker.id={node}
log.dirs={home}/original-{node}
zookeeper.connect={zookeeper}
zookeeper.set.acl=true
inter.broker.protocol.version=3.9
config.providers=file
config.providers.file.class=org.apache.kafka.common.config.provider.FileConfigProvider
password.encoder.secret=${{file:{home}/secrets.properties:encoder}}

listeners={listeners}
listener.security.protocol.map=INTERNAL:SASL_SSL,EXTERNAL:SASL_SSL
inter.broker.listener.name=INTERNAL
sasl.mechanism.inter.broker.protocol=SCRAM-SHA-512
sasl.enabled.mechanisms=SCRAM-SHA-512
listener.name.internal.scram-sha-512.sasl.jaas.config={scram} username="broker" password="{password}";
listener.name.external.sasl.enabled.mechanisms=PLAIN,OAUTHBEARER
listener.name.external.oauthbearer.sasl.jaas.config={oauth}.OAuthBearerLoginModule required;
listener.name.external.oauthbearer.sasl.server.callback.handler.class={oauth}.OAuthBearerValidatorCallbackHandler
sasl.oauthbearer.jwks.endpoint.url=http://{keys}/keys

ssl.keystore.location={home}/node-{node}.p12
ssl.keystore.password={stores}
ssl.truststore.location={home}/trust.p12
ssl.truststore.password={stores}

authorizer.class.name=kafka.security.authorizer.AclAuthorizer
super.users=User:broker
num.network.threads=1
num.io.threads=2
"""


def _first_port(count=10):
    """Returns the first of some consecutive free ports."""
    candidates = (free_ports(count) for _ in range(100))
    return next(ports[0] for ports in candidates if ports[-1] - ports[0] == count - 1)


def _base64(data):
    return base64.b64encode(data).decode()


def _scram_credential(password):
    salt = os.urandom(16)
    salted = hashlib.pbkdf2_hmac("sha512", password.encode(), salt, 4096)
    stored = hashlib.sha512(hmac.digest(salted, b"Client Key", "sha512")).digest()
    server = hmac.digest(salted, b"Server Key", "sha512")
    return f"salt={_base64(salt)},stored_key={_base64(stored)},server_key={_base64(server)},iterations=4096"


def _encrypted(password, secret):
    """Returns a dynamic password as a broker stores it in ZooKeeper."""
    salt, vector = os.urandom(32), os.urandom(16)
    key = hashlib.pbkdf2_hmac("sha512", secret.encode(), salt, 4096, 16)
    data = run(["openssl", "enc", "-aes-128-cbc", "-a", "-A", "-K", key.hex(), "-iv", vector.hex()], password.encode())
    return (
        "keyFactoryAlgorithm:PBKDF2WithHmacSHA512,cipherAlgorithm:AES/CBC/PKCS5Padding,keyLength:128,iterations:4096,"
        f"salt:{_base64(salt)},initializationVector:{_base64(vector)},passwordLength:{len(password)},"
        f"encryptedPassword:{data.stdout.decode().strip()}"
    )


class RehearsalSuite(unittest.TestCase):
    def setUp(self):
        self.home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="kr-rehearsal-")))
        self.originals = {}
        self.env = {"PATH": os.environ["PATH"], "HOME": str(self.home), "WAIT_MINUTES": "10"}

    def original(self, name):
        """Returns an address of the original cluster, on which the test listens."""
        if name not in self.originals:
            self.originals[name] = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        return f"127.0.0.1:{self.originals[name].getsockname()[1]}"

    def contacted(self):
        """Returns the names of the original addresses that have received a connection."""
        ready, _, _ = select.select(self.originals.values(), [], [], 0)
        return [name for name, listener in self.originals.items() if listener in ready]

    def listeners(self, node):
        return [f"{name}://{self.original(f'{name} {node}')}" for name in ("INTERNAL", "EXTERNAL")]

    def export(self):
        """Writes the content of ZooKeeper, without stats, and returns the file."""
        config = lambda values: {"version": 1, "config": values}
        state = {"version": 1, "controller_epoch": 1, "leader_epoch": 0, "isr": [1, 2]}
        acl = {"principal": "User:shop", "permissionType": "Allow", "host": "*", "operation": "Read"}
        topic = {"version": 3, "topic_id": "AAAAAAAAAAAAAAAAAAAAag", "partitions": {"0": [1, 2], "1": [2, 1]}}
        nodes = {
            "/cluster/id": {"version": "1", "id": "b3JpZ2luYWwtY2x1c3Rlcg"},
            "/controller": {"version": 2, "brokerid": 1, "timestamp": "1", "kraftControllerEpoch": -1},
            "/controller_epoch": 1,
            "/brokers/topics/orders": topic,
            "/brokers/topics/orders/partitions/0/state": state | {"leader": 1},
            "/brokers/topics/orders/partitions/1/state": state | {"leader": 2},
            "/config/topics/orders": config({"retention.ms": "7200000"}),
            "/config/users/broker": config({"SCRAM-SHA-512": _scram_credential("password")}),
            "/config/brokers/<default>": config({"log.retention.ms": "31536000000"}),
            "/kafka-acl/Topic/orders": {"version": 1, "acls": [acl]},
        }
        for node in (1, 2):
            protocols = {"listener_security_protocol_map": {"INTERNAL": "SASL_SSL", "EXTERNAL": "SASL_SSL"}}
            nodes[f"/brokers/ids/{node}"] = {"version": 5, "jmx_port": -1, "endpoints": self.listeners(node)} | protocols
            login = f'{_PLAIN} user_shop="password" url="ldap://{self.original("ldap")}";'
            dynamic = {"advertised.listeners": ",".join(self.listeners(node)), _DYNAMIC_LOGIN: _encrypted(login, "encoder")}
            nodes[f"/config/brokers/{node}"] = config(dynamic)
        path = self.home / "export.json"
        path.write_text(json.dumps({name: {"data": json.dumps(data)} for name, data in nodes.items()}))
        return path

    def broker_files(self, password):
        """Writes the files of both brokers. Only the keystore of the first exists on this machine."""
        tls.make(self.home)
        tls.make_keystore(self.home, "node-1", "node-1", "DNS:node-1.invalid", tls.PASSWORD)
        (self.home / "secrets.properties").write_text("encoder=encoder\nbroker=password\n")
        shared = {"home": self.home, "zookeeper": self.original("zookeeper"), "keys": self.original("keys")}
        shared |= {"scram": _SCRAM, "oauth": _OAUTH, "stores": tls.PASSWORD, "password": password}
        for node in (1, 2):
            path = self.home / f"{node}.properties"
            path.write_text(_BROKER.format(node=node, listeners=",".join(self.listeners(node)), **shared))
            yield path

    def rehearse(self, kafka, *options):
        command = [KR, "migrate", "rehearse", "--zk-dump", self.export(), "--kafka", kafka, "--port", _first_port()]
        done = run([*command, *options, "-o", "json"], env=self.env, seconds=3000, check=False)
        self.assertIn(done.returncode, (0, 3), (done.stdout + done.stderr).decode())
        return json.loads(done.stdout)["items"][0]

    def test_secured_cluster_migrates_and_its_addresses_receive_nothing(self):
        kafka = distribution.make(ZOOKEEPER, self.home / "kafka")
        files = self.broker_files(f"${{file:{self.home}/secrets.properties:broker}}")
        voter = f"3001@{self.original('controller')}"
        # Without the namespace, every address that was not replaced can be reached.
        report = self.rehearse(kafka, "--no-namespace", "--voters", voter, "--keep", self.home / "kept", "--properties", *files)
        self.assertEqual([], self.contacted())
        self.assertTrue(report["is_done"], json.dumps([report["steps"][-1], report["differences"]], indent=1))
        self.assertEqual([], report["blockers"])
        sources = {row["subject"]: row["sources"] for row in report["replacements"]}
        self.assertEqual([str(self.home / "2.properties")], sources["ssl.keystore.location"])
        self.assertEqual(["/config/brokers/1", "/config/brokers/2"], sources[_DYNAMIC_LOGIN])
        self.assertNotIn("listener.name.internal.scram-sha-512.sasl.jaas.config", sources)
        last = (self.home / "kept/broker-2/server.properties").read_text()
        for expected in ("INTERNAL:SASL_SSL", "StandardAuthorizer", "process.roles=broker"):
            self.assertIn(expected, last)
        self.assertEqual([], list(self.home.glob("original-*")))

    def test_namespace_keeps_a_node_from_reaching_this_machine(self):
        scripts = self.home / "stub" / "bin"
        scripts.mkdir(parents=True)
        host, port = self.original("anything").split(":")
        connect = f"#!{sys.executable}\nimport socket\nsocket.create_connection(({host!r}, {port}), 60)\n"
        for name, text in (("zookeeper", "#!/bin/sh\nexec sleep 600\n"), ("kafka", connect)):
            (scripts / f"{name}-server-start.sh").write_text(text)
            (scripts / f"{name}-server-start.sh").chmod(0o755)
        report = self.rehearse(scripts.parent)
        if not report["has_network_namespace"]:
            self.skipTest(report["protection"])
        self.assertIn("ConnectionRefusedError", report["steps"][0]["error"])
        self.assertEqual([], self.contacted())
        self.rehearse(scripts.parent, "--no-namespace")
        self.assertEqual(["anything"], self.contacted())
