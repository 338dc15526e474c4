"""A secured cluster whose advertised name does not resolve, through OpenSSH, a SOCKS5 proxy and an address map.

All servers listen on loopback. Only they know the name, from a hosts file of nss_wrapper.
"""

import getpass
import json
import os
import pathlib
import shlex
import socket
import subprocess
import unittest

from cluster import KR, Cluster
from waiting import Background, run, until

HOST = "kafka.invalid"
# Clients that connect to this address are given the advertised name.
INSIDE = "127.0.0.2"


def free_port():
    with socket.create_server(("127.0.0.1", 0)) as server:
        return server.getsockname()[1]


def is_listening(port):
    with socket.socket() as client:
        return client.connect_ex(("127.0.0.1", port)) == 0


class Tunnels(unittest.TestCase):
    """Each test administers and reads the cluster over one route."""

    @classmethod
    def setUpClass(cls):
        options = ("--secure", "scram", "--listen", INSIDE, "--advertise", HOST)
        cls.cluster = cls.enterClassContext(Cluster("tunnels", *options))
        cls.home = cls.cluster.home
        cls.ports = [server.rpartition(":")[2] for server in cls.cluster.bootstrap.split(",")]
        cls.target = ["-c", cls.cluster.name, "-b", f"{HOST}:{cls.ports[0]}"]
        (cls.home / "hosts").write_text(f"{INSIDE} {HOST}\n")
        cls.inside = os.environ | {"LD_PRELOAD": "libnss_wrapper.so", "NSS_WRAPPER_HOSTS": str(cls.home / "hosts")}
        cls.ssh = cls.start_sshd()

    @classmethod
    def start(cls, name, command, port, env=None):
        server = cls.enterClassContext(Background(command, cls.home / f"{name}.out", env=env))
        until(f"{name} listens", lambda: server.running() and is_listening(port))

    @classmethod
    def start_sshd(cls):
        """Starts an SSH server with new keys. Returns the start of a command line that logs in to it as `bastion`."""
        home, port = cls.home, free_port()
        for key in ("host", "user"):
            run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", home / key])
        (home / "known_hosts").write_text(f"[127.0.0.1]:{port} {(home / 'host.pub').read_text()}")
        (home / "sshd_config").write_text(
            f"ListenAddress 127.0.0.1:{port}\nHostKey {home}/host\nAuthorizedKeysFile {home}/user.pub\nPidFile none\n"
            "StrictModes no\nAuthenticationMethods publickey\nMaxSessions 0\nKexAlgorithms curve25519-sha256\n"
        )
        (home / "ssh_config").write_text(
            f"Host bastion\nHostName 127.0.0.1\nPort {port}\nUser {getpass.getuser()}\nIdentityFile {home}/user\n"
            f"IdentitiesOnly yes\nIdentityAgent none\nUserKnownHostsFile {home}/known_hosts\n"
        )
        if os.getuid() == 0:
            pathlib.Path("/run/sshd").mkdir(exist_ok=True)
        cls.start("sshd", ["/usr/sbin/sshd", "-D", "-e", "-f", home / "sshd_config"], port, cls.inside)
        return ["ssh", "-F", str(home / "ssh_config")]

    def kr(self, *words, **options):
        return run([KR, *words, *self.target], env=self.cluster.env | {"PROXY_PASSWORD": "geheim"}, **options)

    def proxy_command(self):
        return ["--proxy-command", f"{shlex.join(self.ssh)} -W %h:%p bastion"]

    def running_commands(self):
        """Returns the command lines of the proxy commands that are running."""
        lines = run(["ps", "-eww", "-o", "args="]).stdout.decode().splitlines()
        return [line for line in lines if line.startswith(" ".join([*self.ssh, "-W"]))]

    def administer_and_read(self, topic, route):
        items = lambda *words: json.loads(self.kr(*words, *route, "-o", "json").stdout)["items"]
        self.assertEqual({f"{HOST}:{port}" for port in self.ports}, {row["address"] for row in items("broker", "list")})
        self.assertEqual([], [finding for row in items("context", "doctor") for finding in row["findings"]])
        items("topic", "create", topic, "-p", "6")
        items("topic", "config", "set", topic, "max.message.bytes=2000000")
        values = sorted(f"{number:06}".encode() * 50 for number in range(5000))
        self.kr("produce", topic, *route, stdin=b"\n".join(values) + b"\n")
        read = self.kr("consume", topic, "-g", topic, "-n", len(values), "--commit", *route).stdout
        self.assertEqual(values, sorted(read.split()))
        self.assertEqual(0, items("group", "lag", topic)[0]["lag"])
        self.assertEqual([False] * 3, [broker["silent"] for broker in items("pulse")[0]["brokers"]])
        items("topic", "delete", topic, "--yes")

    def test_doctor_suggests_an_address_map_that_works(self):
        self.assertEqual(4, self.kr("topic", "list", check=False).returncode)
        first = f"{HOST}:{self.ports[0]}={INSIDE}:{self.ports[0]}"
        hints = self.kr("context", "doctor", "--address-map", first, check=False).stderr.decode()
        suggested = next(line for line in hints.splitlines() if "--address-map" in line)
        self.administer_and_read("mapped", shlex.split(suggested[suggested.index("--address-map") :]))

    def test_proxy_command(self):
        self.administer_and_read("command", self.proxy_command())
        until("the proxy commands have ended", lambda: not self.running_commands(), 30, self.running_commands)

    def test_proxy_commands_end_when_kr_is_killed(self):
        self.kr("topic", "create", "followed", *self.proxy_command())
        self.kr("produce", "followed", *self.proxy_command(), stdin=b"a\n")
        command = [KR, "consume", "followed", "-F", *self.proxy_command(), *self.target]
        with Background(command, self.home / "follower.out", subprocess.DEVNULL, self.cluster.env) as follower:
            until("the record is printed", lambda: follower.running() and follower.out.read_text() == "a\n")
            self.assertNotEqual([], self.running_commands())
        until("the proxy commands have ended", lambda: not self.running_commands(), 30, self.running_commands)

    def test_socks_proxy_of_openssh(self):
        port = free_port()
        self.start("ssh", [*self.ssh, "-N", "-D", f"127.0.0.1:{port}", "bastion"], port)
        self.administer_and_read("dynamic", ["--proxy", f"socks5://127.0.0.1:{port}"])

    def test_socks_proxy_with_a_login(self):
        port = free_port()
        self.start("microsocks", ["microsocks", "-i", "127.0.0.1", "-p", port, "-u", "ops", "-P", "geheim"], port, self.inside)
        proxy = ["--proxy", f"socks5://127.0.0.1:{port}"]
        self.assertIn(b"it requires authentication", self.kr("topic", "list", *proxy, check=False).stderr)
        self.administer_and_read("socks", [*proxy, "-X", "proxy.username=ops", "-X", "proxy.password=env:PROXY_PASSWORD"])
