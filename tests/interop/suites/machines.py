"""Three machines with Debian's sshd, on which Apache Kafka runs with ZooKeeper as an installation guide would set it up.

Kafka has a user of its own, and its files have the mode 640. The user `ops` has sudo. Each machine has its own processes, its own
/etc, /var and /opt, and an address on loopback. The scripts in `machines/` stand in for systemd. All of it needs root, and must run
in the namespaces of `run_isolated`.
"""

import os
import pathlib
import shlex
import shutil
import subprocess
import sys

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

_BOOT = """
set -e
cd {root}
cp -a /etc etc
mkdir -p var/lib var/log/journal var/tmp run/sshd home
chmod 700 var/log/journal
mount --bind {jars} {opt}/kafka/libs
mount --bind {stand_ins} /usr/local/bin
for directory in etc run home var; do mount --bind $directory /$directory; done
mount --rbind {opt} /opt
readlink /proc/self/ns/pid >/run/machine-processes

useradd --system --user-group --shell /usr/sbin/nologin kafka
useradd --create-home --user-group --shell /bin/sh --password '*' ops
sed -i 's|^root:.*|root:*:0:0::/home:/bin/sh|' /etc/passwd
echo 'ops ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/ops
cp ../user.pub /etc/ssh/authorized_keys
mkdir -p /etc/systemd/system
install -d -o root -g kafka -m 750 /etc/kafka
install -d -o kafka -g kafka -m 750 /var/lib/kafka /var/lib/zookeeper /var/log/kafka
exec /usr/sbin/sshd -D -e -f /dev/null -h {key} -o ListenAddress={address} -o PidFile=none -o AuthenticationMethods=publickey \\
    -o AuthorizedKeysFile=/etc/ssh/authorized_keys -o KexAlgorithms=curve25519-sha256 -o LogLevel=ERROR
"""
_UNIT = """[Service]
User=kafka
ExecStart=/opt/kafka/bin/{program}-server-start.sh /etc/kafka/{file}.properties
"""
# Most installation guides end the unit of a broker like this.
_USUAL_ENDING = "ExecStop=/usr/local/bin/kafka-server-stop.sh\n[Unit]\nRequires=zookeeper.service\n"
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
    return "KR_INTEROP_ISOLATED" in os.environ


def run_isolated(test):
    """Runs a test again, with its own mounts, processes and network. When it ends, the kernel ends everything that it has started."""
    namespaces = ["unshare", "--mount", "--net", "--pid", "--uts", "--kill-child", "--mount-proc"]
    # The shell is the first process, which collects the orphans.
    command = ["sh", "-c", 'ip link set lo up && hostname localhost && "$@"', "sh", sys.executable, "-B", "-m", "unittest", test.id()]
    done = subprocess.run([*namespaces, *command], cwd=INTEROP / "suites", env=os.environ | {"KR_INTEROP_ISOLATED": "1"})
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
            self._start(host, "kafka", "broker", _BROKER.format(id=id, host=host), _USUAL_ENDING)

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
        (self.home / host).mkdir()
        paths = {"root": self.home / host, "opt": self.home / "opt", "key": self.home / "host", "stand_ins": INTEROP / "machines"}
        paths["jars"] = CACHE / f"kafka-{ZOOKEEPER}"
        script = _BOOT.format(address=HOSTS[host], **{name: shlex.quote(str(path)) for name, path in paths.items()})
        namespaces = ["unshare", "--mount", "--pid", "--kill-child", "--mount-proc"]
        sshd = Background([*namespaces, "sh", "-c", script], self.home / f"{host}.out")
        until(f"{host} accepts a login", lambda: sshd.running() and self.on(host, "true", check=False).returncode == 0, poll=0.2)
        return sshd

    def _start(self, host, program, file, settings, ending=""):
        self.on(host, f"install -o root -g kafka -m 640 /dev/stdin /etc/kafka/{file}.properties", stdin=settings.encode())
        self.install_service(host, f"{program}.service", _UNIT.format(program=program, file=file) + ending)
        self.on(host, f"systemctl start {program}")

    def install_service(self, host, name, text):
        self.on(host, f"cat >/etc/systemd/system/{name}", stdin=text.encode())

    def on(self, host, line, **options):
        """Runs a command line on a machine, as root."""
        return run(["ssh", f"root@{host}", line], env=self.env, **options)
