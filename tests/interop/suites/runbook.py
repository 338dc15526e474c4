"""Runs the scripts that `kr migrate plan` and `kr migrate rollback plan` write, as an operator does.

Either the site-specific shell functions are replaced, or only `ssh` and the programs of the machines. The replacements call back
into this process, which manages the nodes.
"""

import getpass
import json
import os
import pathlib
import shlex
import socket
import subprocess
import sys

from kafka_tools import java
from waiting import run

# Replacements for the site-specific functions.
_FUNCTIONS = """
call()    { "$PYTHON" "$CALLBACK" "$@"; }
put()     { call put "$1" "$3"; }
start()   { call start "$1"; }
stop()    { call stop "$1"; }
restart() { call restart "$1"; }
format()  { call format "$1" "$3" "$4"; }
zk()      { call zk "$@"; }
fetch()   { :; }
probe()   { :; }
archive() { false; }
"""

POLL = 0.1


class Operator:
    """Runs scripts step by step on the nodes of a cluster."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.log = cluster.home / "runbook.log"
        functions = cluster.home / "functions.sh"
        functions.write_text(_FUNCTIONS)
        # The scripts call `kr` by its name.
        self.programs = cluster.home / "bin"
        self.programs.mkdir()
        self.commands = cluster.home / "commands.log"
        self.install("kr", shlex.quote(str(cluster.command()[0])))
        self.socket = str(cluster.home / "operator")
        self.env = cluster.env | {
            "PATH": f"{self.programs}:{os.environ['PATH']}",
            "FUNCTIONS": str(functions),
            "LOGS": "",
            "PYTHON": sys.executable,
            "CALLBACK": str(pathlib.Path(__file__)),
            "OPERATOR": self.socket,
            "KR_INTEROP_CACHE": os.environ["KR_INTEROP_CACHE"],
        }

    def install(self, name, command):
        """Installs a program that appends its arguments to `self.commands` and passes them to a command."""
        program = self.programs / name
        program.write_text(f'#!/bin/sh\necho "{name} $*" >>{shlex.quote(str(self.commands))}\nexec {command} "$@"\n')
        program.chmod(0o755)

    def follow(self, script, step):
        """Runs a step to completion. Yields each restarted node once its replicas are in sync again."""
        restarted = None
        with socket.socket(socket.AF_UNIX) as listener, open(self.log, "ab") as log:
            pathlib.Path(self.socket).unlink(missing_ok=True)
            listener.bind(self.socket)
            listener.listen()
            listener.settimeout(POLL)
            running = subprocess.Popen(["sh", script, step], env=self.env, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
            try:
                for call in self._accept_calls(listener, running):
                    # The script continues with the next node when all replicas are in sync.
                    if restarted:
                        yield restarted
                    with call:
                        words = json.loads(call.makefile().readline())
                        call.sendall(json.dumps(self._perform(words)).encode())
                    restarted = _id(words[1]) if words[0] == "restart" else None
            finally:
                running.kill()
                running.wait()
        output = self.log.read_text(errors="replace")[-4000:]
        assert running.returncode == 0, f"sh {script} {step}\nended with {running.returncode}\n{output}"
        if restarted:
            yield restarted

    def finish(self, script, step):
        """Runs a step to completion."""
        for _ in self.follow(script, step):
            pass

    def refusal(self, script, step):
        """Runs a step that a gate must stop before its first change. Returns its output."""
        done = run(["sh", script, step], env=self.env | {"WAIT_MINUTES": "0", "CALLBACK": "-V"}, check=False)
        output = (done.stdout + done.stderr).decode()
        # With -V instead of the callback, a call of a shell function prints the version of Python.
        assert done.returncode == 3 and "is closed" in output and "Python" not in output, f"{step}\n{output}"
        return output

    def _accept_calls(self, listener, running):
        """Yields a connection for each call of a shell function, until the script exits."""
        while True:
            try:
                yield listener.accept()[0]
            except TimeoutError:
                if running.poll() is not None:
                    return

    def _perform(self, words):
        """Performs the call of a shell function. Returns its exit code and output."""
        match words:
            case ["put", node, file]:
                self.cluster.put(_id(node), file)
            case ["format", node, cluster_id, version]:
                self.cluster.format(_id(node), cluster_id, version)
            case ["start", node]:
                self.cluster.start(_id(node))
            case ["stop", node]:
                self.cluster.stop(_id(node))
            case ["restart", node]:
                self.cluster.restart(_id(node))
            case ["zk", *line]:
                try:
                    return 0, self.cluster.zookeeper_shell(" ".join(line))
                except AssertionError as failure:
                    return 1, str(failure)
            case _:
                return 2, f"unknown operation: {words}"
        return 0, ""


class SshOperator(Operator):
    """Runs scripts with their own functions. Every host is this machine, and the operator stands in for systemd."""

    def __init__(self, cluster):
        super().__init__(cluster)
        del self.env["FUNCTIONS"]
        settings = str(cluster.properties("{id}"))
        self.env |= {"BROKER_SETTINGS": settings, "CONTROLLER_SETTINGS": settings, "REMOTE_KAFKA_HOME": str(cluster.home)}
        self.env |= {"BROKER_SERVICE": "broker-{id}", "CONTROLLER_SERVICE": "controller-{id}"}

        self.install("ssh", """sh -c 'shift 2; exec sh -c "$*"' ssh""")
        self.install("sudo", """sh -c '[ "$2" = -l ] || { shift 3; exec "$@"; }' sudo""")
        for name in ("systemctl", "kafka-storage.sh"):
            self.install(name, f'"$PYTHON" "$CALLBACK" {name}')
        # As in Kafka's distribution, $KAFKA_OPTS has options for the JVM.
        jvm, *options = java(cluster.version)
        main = "org.apache.zookeeper.ZooKeeperMainWithTlsSupportForKafka"
        self.install("zookeeper-shell.sh", f"{jvm} $KAFKA_OPTS {shlex.join(options)} {main} -server")

    def _perform(self, words):
        """Like systemd, it does not wait until a started node is ready."""
        match words:
            case ["systemctl", "cat", _]:
                return 0, f"User={getpass.getuser()}"
            case ["systemctl", "is-active", service]:
                return (0, "active") if self.cluster.nodes[_id(service)].poll() is None else (3, "failed")
            case ["systemctl", "show", *_]:
                return 0, "NRestarts=0"
            case ["systemctl", verb, service]:
                if verb in ("stop", "restart"):
                    self.cluster.stop(_id(service))
                if verb in ("start", "restart"):
                    self.cluster.start(_id(service))
                return 0, ""
            case ["kafka-storage.sh", *arguments]:
                done = self.cluster.tools.call("kafka-storage", *arguments, check=False)
                return int(done.status != "0"), done.out + done.err
        return 2, f"unknown operation: {words}"


def _id(node):
    """Id of a node that a runbook calls broker-1 or controller-3001."""
    return int(node.rpartition("-")[2])


def _call_operator(words):
    """Runs in the script: sends a call to the operator, prints its output and exits with its code."""
    with socket.socket(socket.AF_UNIX) as connection:
        connection.connect(os.environ["OPERATOR"])
        connection.sendall(json.dumps(words).encode() + b"\n")
        code, output = json.loads(connection.makefile().read())
    print(output)
    sys.exit(code)


if __name__ == "__main__":
    _call_operator(sys.argv[1:])
