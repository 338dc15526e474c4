"""Three machines with Debian's systemd and sshd, on which Apache Kafka runs with ZooKeeper as an installation guide would set it up.

Kafka has a user of its own, and its files have the mode 640. The user `ops` has sudo. Each machine has its own processes, cgroups
and root directory, and an address on loopback: see `machines/boot`. All of it needs root, and must run in the namespaces of
`run_isolated`.
"""

import os
import pathlib
import shutil
import subprocess
import sys
import tempfile

import distribution
from cluster import KR
from kafka_tools import CACHE
from versions import ZOOKEEPER
from waiting import Background, run, until

INTEROP = pathlib.Path(__file__).parents[1]
HOSTS = {f"kafka{id}": f"127.0.0.1{id}" for id in (1, 2, 3)}
# As with Kafka's own scripts, the JVM does not start if it cannot write to LOG_DIR.
_JVM_OPTIONS = (
    "-Xmx256m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Dlog4j.configuration=file:/opt/kafka/log4j.properties -Dkr.level=WARN "
    "-XX:-UsePerfData ${LOG_DIR:+-Xlog:gc:file=$LOG_DIR/gc.log}"
)

_UNIT = """[Service]
User=kafka
ExecStart=/opt/kafka/bin/{program}-server-start.sh /etc/kafka/{file}.properties
"""
# Most installation guides end the unit of a broker like this.
_USUAL_STOP = "ExecStop=/usr/local/bin/kafka-server-stop.sh\n"
_USUAL_DEPENDENCY = "[Unit]\nRequires=zookeeper.service\nAfter=zookeeper.service\n"
_BROKER = """broker.id={id}
listeners=PLAINTEXT://{host}:9092
log.dirs=/var/lib/kafka
zookeeper.connect=kafka1:2181/kafka
default.replication.factor=3
min.insync.replicas=2
offsets.topic.num.partitions=4
"""
_ZOOKEEPER = "dataDir=/var/lib/zookeeper\nclientPort=2181\nadmin.enableServer=false\n"


def is_isolated():
    return "KR_INTEROP_CGROUP" in os.environ


def _make_cgroup():
    """Creates a cgroup of version 2 below that of this process, and returns its directory."""
    mount = run(["findmnt", "--types=cgroup2", "--first-only", "--noheadings", "--output=TARGET"]).stdout.decode().strip()
    own = pathlib.Path("/proc/self/cgroup").read_text().rpartition("0::")[2].strip()
    return tempfile.mkdtemp(prefix="kr-machines-", dir=mount + own)


def _remove_cgroup(cgroup):
    until("the machines have ended", lambda: "populated 0" in pathlib.Path(cgroup, "cgroup.events").read_text())
    for directory, _, _ in os.walk(cgroup, topdown=False):
        os.rmdir(directory)


def run_isolated(test):
    """Runs a test again, with its own mounts, processes and network. When it ends, the kernel ends everything that it has started."""
    namespaces = ["unshare", "--mount", "--net", "--pid", "--uts", "--kill-child", "--mount-proc"]
    # The shell is the first process, which collects the orphans.
    command = ["sh", "-c", 'ip link set lo up && hostname localhost && "$@"', "sh", sys.executable, "-B", "-m", "unittest", test.id()]
    cgroup = _make_cgroup()
    test.addCleanup(_remove_cgroup, cgroup)

    done = subprocess.run([*namespaces, *command], cwd=INTEROP / "suites", env=os.environ | {"KR_INTEROP_CGROUP": cgroup})
    test.assertEqual(0, done.returncode, "see the output above")


class Machines:
    """The machines, and the environment of their operator."""

    def __init__(self, home):
        self.home = home
        home.chmod(0o755)
        (home / "hosts").write_text("127.0.0.1 localhost\n" + "".join(f"{address} {host}\n" for host, address in HOSTS.items()))
        run(["mount", "--bind", home / "hosts", "/etc/hosts"])
        for key in ("host", "user"):
            run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", home / key])

        self._set_up_operator()
        kafka = distribution.make(ZOOKEEPER, home / "opt" / "kafka", "/opt/kafka/libs", _JVM_OPTIONS)
        (kafka / "libs").mkdir()
        shutil.copy(INTEROP / "apache" / "log4j.properties", kafka)
        self._servers = [self._boot(host) for host in HOSTS]

        self._start("kafka1", "zookeeper", "zookeeper", _ZOOKEEPER)
        for id, host in enumerate(HOSTS, 1):
            ending = _USUAL_STOP + (_USUAL_DEPENDENCY if host == "kafka1" else "")
            self._start(host, "kafka", "broker", _BROKER.format(id=id, host=host), ending)

    def _set_up_operator(self):
        home = self.home
        (home / "known_hosts").write_text(f"kafka* {(home / 'host.pub').read_text()}")
        (home / "ssh_config").write_text(
            f"IdentityFile {home}/user\nIdentitiesOnly yes\nIdentityAgent none\nUserKnownHostsFile {home}/known_hosts\nBatchMode yes\n"
        )
        programs = distribution.make(ZOOKEEPER, home / "operator") / "bin"
        (programs / "kr").symlink_to(KR)
        (programs / "ssh").write_text(f'#!/bin/sh\nexec /usr/bin/ssh -F {home}/ssh_config "$@"\n')
        (programs / "ssh").chmod(0o755)
        self.env = {"PATH": f"{programs}:{os.environ['PATH']}", "HOME": str(home), "LC_ALL": "C.UTF-8"}

    def _boot(self, host):
        cgroup = pathlib.Path(os.environ["KR_INTEROP_CGROUP"], host)
        cgroup.mkdir()
        # The cgroup of a process becomes the root of its new cgroup namespace.
        join = ["sh", "-c", 'echo $$ >"$0" && exec "$@"', cgroup / "cgroup.procs"]
        namespaces = ["unshare", "--mount", "--pid", "--cgroup", "--ipc", "--uts", "--kill-child", "--mount-proc"]
        boot = [INTEROP / "machines" / "boot", self.home, CACHE / f"kafka-{ZOOKEEPER}", host, HOSTS[host]]

        systemd = Background([*join, *namespaces, *boot], self.home / f"{host}.out")
        until(f"{host} accepts a login", lambda: systemd.running() and self.on(host, "true", check=False).returncode == 0, poll=0.2)
        return systemd

    def _start(self, host, program, file, settings, ending=""):
        self.on(host, f"install -o root -g kafka -m 640 /dev/stdin /etc/kafka/{file}.properties", stdin=settings.encode())
        self.install_service(host, f"{program}.service", _UNIT.format(program=program, file=file) + ending)
        self.on(host, f"systemctl start {program}")

    def install_service(self, host, name, text):
        self.on(host, f"cat >/etc/systemd/system/{name} && systemctl daemon-reload", stdin=text.encode())

    def on(self, host, line, **options):
        """Runs a command line on a machine, as root."""
        return run(["ssh", f"root@{host}", line], env=self.env, **options)
