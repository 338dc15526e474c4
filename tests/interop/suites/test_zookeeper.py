"""`kr migrate` reads ZooKeeper 3.8 with TLS, SASL and ACLs, and reports missing permissions."""

import base64
import hashlib
import json
import os
import pathlib
import re
import subprocess
import tempfile
import unittest

import distribution
import tls
from apache_cluster import KR, free_ports
from kafka_tools import java
from versions import ZOOKEEPER
from waiting import run, until

USER, PASSWORD = "kafka", "a secret, with a comma"
DIGEST = base64.b64encode(hashlib.sha1(f"{USER}:{PASSWORD}".encode()).digest()).decode()

# One chroot for each authentication scheme, with the only identity that may read it.
READERS = {"open": "world:anyone", "digest": f"digest:{USER}:{DIGEST}", "sasl": f"sasl:{USER}", "x509": "x509:CN=localhost"}


NODES = ("", "/brokers", "/brokers/ids", "/brokers/topics")


class ZookeeperSuite(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.home = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="kr-zookeeper-")))
        tls.make(cls.home)
        cls.plain, cls.secure = free_ports(2)
        login = "org.apache.zookeeper.server.auth.DigestLoginModule required"
        cls.jaas = cls.home / "jaas.conf"
        cls.jaas.write_text(
            f'Server {{ {login} user_{USER}="{PASSWORD}"; }};\n'
            f'Client {{ {login} username="{USER}" password="{PASSWORD}"; }};\n'
        )
        cls.server = cls.start()
        cls.addClassCleanup(cls.end)
        until("ZooKeeper listens", lambda: cls.log().count("binding to port") == 2 and cls.server.poll() is None, 60)
        cls.fill()

    @classmethod
    def start(cls):
        config = cls.home / "zoo.cfg"
        config.write_text(
            f"dataDir={cls.home}/data\nclientPort={cls.plain}\nsecureClientPort={cls.secure}\ntickTime=500\n"
            "admin.enableServer=false\nserverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory\n"
            "authProvider.sasl=org.apache.zookeeper.server.auth.SASLAuthenticationProvider\n"
            "authProvider.x509=org.apache.zookeeper.server.auth.X509AuthenticationProvider\n"
            f"ssl.keyStore.location={cls.home}/broker.p12\nssl.keyStore.password={tls.PASSWORD}\n"
            f"ssl.trustStore.location={cls.home}/trust.p12\nssl.trustStore.password={tls.PASSWORD}\n"
        )
        command = [*java(ZOOKEEPER, "-Dkr.level=INFO", f"-Djava.security.auth.login.config={cls.jaas}")]
        command += ["org.apache.zookeeper.server.ZooKeeperServerMain", config]
        with open(cls.home / "server.log", "wb") as log:
            return subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    @classmethod
    def log(cls):
        return (cls.home / "server.log").read_text(errors="replace")

    @classmethod
    def end(cls):
        cls.server.kill()
        cls.server.wait()

    @classmethod
    def fill(cls):
        """Creates the znodes of all chroots, then restricts their ACLs."""
        nodes = [(f"/{name}{path}", who) for name, who in READERS.items() for path in NODES]
        lines = [f"create {path}" for path, _ in nodes]
        lines += [f"setAcl {path} {who}:cdrwa" for path, who in reversed(nodes)]
        shell = [*java(ZOOKEEPER), "org.apache.zookeeper.ZooKeeperMain", "-server", f"localhost:{cls.plain}"]
        done = run(shell, stdin="\n".join([*lines, ""]).encode())
        output = done.stdout.decode() + done.stderr.decode()
        assert not re.search("Exception|not valid", output), output

    def nodes(self, chroot, *options, secure=False, code=0):
        """Exports a chroot. Returns the paths of its znodes, or stderr if the expected exit code is not 0."""
        ensemble = f"localhost:{self.secure if secure else self.plain}/{chroot}"
        done = run([KR, "migrate", "export", "--zookeeper", ensemble, *options], check=False)
        self.assertEqual(code, done.returncode, done.stderr.decode())
        return done.stderr.decode() if code else list(json.loads(done.stdout)["nodes"])

    def assert_reads(self, chroot, *options, secure=False):
        """The cluster is read with these options, and not without them."""
        self.assertEqual(["/", *NODES[1:]], self.nodes(chroot, *options, secure=secure))
        self.assertIn("no permission to read", self.nodes(chroot, code=1))

    def test_a_digest_login_grants_access(self):
        secret = self.home / "login"
        secret.write_text(f"{USER}:{PASSWORD}")
        self.assert_reads("digest", "--zk-auth", f"digest:file:{secret}")

    def test_the_login_of_a_brokers_jaas_file_is_used(self):
        self.assert_reads("sasl", "--zk-jaas", self.jaas)

    def test_a_wrong_password_is_reported(self):
        wrong = self.home / "wrong.conf"
        wrong.write_text(self.jaas.read_text().replace(f'password="{PASSWORD}"', 'password="guess"'))
        self.assertIn("rejected SASL DIGEST-MD5", self.nodes("sasl", "--zk-jaas", wrong, code=5))

    def test_a_client_certificate_grants_access(self):
        ours = ("--zk-tls-cert", self.home / "broker.pem", "--zk-tls-key", self.home / "broker.key")
        self.assert_reads("x509", "--zk-tls-ca", self.home / "ca.pem", *ours, secure=True)

    def test_the_stores_of_a_brokers_file_are_used(self):
        config = self.home / "server.properties"
        stores = {"keystore": "broker.p12", "truststore": "trust.p12"}
        lines = [f"zookeeper.connect=localhost:{self.secure}/x509", "zookeeper.ssl.client.enable=true"]
        lines += ["zookeeper.clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty"]
        for kind, file in stores.items():
            lines += [f"zookeeper.ssl.{kind}.location={self.home}/{file}", f"zookeeper.ssl.{kind}.password={tls.PASSWORD}"]
            lines += [f"zookeeper.ssl.{kind}.type=PKCS12"]
        config.write_text("\n".join([*lines, ""]))
        done = run([KR, "migrate", "export", "--zk-config", config])
        self.assertEqual(len(NODES), len(json.loads(done.stdout)["nodes"]))

    def test_missing_tls_options_are_named_in_the_error(self):
        self.assertIn("--zk-tls-ca", self.nodes("open", secure=True, code=4))
        self.assertIn("--zk-tls-key", self.nodes("open", "--zk-tls-ca", self.home / "ca.pem", secure=True, code=5))

    def test_the_script_gives_its_credentials_to_the_zookeeper_shell(self):
        home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(dir=self.home)))
        (home / "server.properties").write_text("broker.id=1\nlisteners=PLAINTEXT://localhost:1\nzookeeper.connect=localhost:2\n")
        (home / "login").write_text(f"{USER}:{PASSWORD}")
        (home / "key.pem").write_text((self.home / "broker.key").read_text() + (self.home / "broker.pem").read_text())
        (home / "list.sh").write_text("zk ls /brokers; exit")
        programs = distribution.make(ZOOKEEPER, home) / "bin"
        env = os.environ | {"PATH": f"{programs}:{os.environ['PATH']}", "FUNCTIONS": str(home / "list.sh")}
        env["KAFKA_JVM_PERFORMANCE_OPTS"] = "-XX:+UseSerialGC -XX:TieredStopAtLevel=1"
        for port, chroot, options in [
            (self.plain, "digest", ["--zk-auth", f"digest:file:{home}/login"]),
            (self.plain, "sasl", ["--zk-jaas", self.jaas]),
            (self.secure, "x509", ["--zk-tls-ca", self.home / "ca.pem", "--zk-tls-key", home / "key.pem"]),
        ]:
            with self.subTest(chroot):
                plan = [KR, "migrate", "rollback", "plan", "--from", "brokers", "--voters", "7@localhost:3"]
                plan += ["--properties", home / "server.properties", "--report", home / "rollback.sh"]
                run([*plan, "--zookeeper", f"localhost:{port}/{chroot}", *options])
                self.assertIn("[ids, topics]", run(["sh", home / "rollback.sh"], env=env).stdout.decode())
