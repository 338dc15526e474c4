"""Containers without an engine. Each is a directory, in which Apache Kafka runs after a chroot, as an ordinary user.

A replaced container keeps only its volumes. All containers share the loopback interface, so their ports must differ, and the names of
the services resolve only inside them. Running one needs root and the namespaces of `machines.run_isolated`; creating one does not.
"""

import json
import os
import pathlib
import shlex
import shutil
import signal
import subprocess
import uuid

from kafka_tools import CACHE
from versions import COMPOSE, ZOOKEEPER
from waiting import run, until

from compose.images import IMAGES, properties_text

CLIENT = CACHE / f"compose-{COMPOSE}" / "bin" / "docker-compose"
JAVA = (
    "java -Xmx256m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Xshare:auto -XX:+UnlockDiagnosticVMOptions "
    "-XX:-BytecodeVerificationRemote -Djdk.net.hosts.file=/network/hosts -Dlog4j.configuration=file:/logging/log4j.properties "
    "-Dkr.level=WARN -cp '/jars/*'"
)
_USER = 1000
_SYSTEM = ("/bin", "/dev", "/etc", "/lib", "/lib64", "/opt", "/proc", "/usr")


def merge(files):
    """Returns the project that the real Compose makes of these files. That needs no engine."""
    return json.loads(run([CLIENT, *(f"--file={file}" for file in files), "config", "--format=json"]).stdout)


class Container:
    """Container of a service, which may not exist. `home` has the state of the engine."""

    def __init__(self, home, project, name):
        self.home = home
        self.project = project
        self.name = name
        self.directory = home / "containers" / project["name"] / name
        self.root = self.directory / "root"
        self.log = self.directory / "log"

    def state(self):
        """Returns the service and the mounts with which the container was created. Empty if it does not exist."""
        file = self.directory / "state.json"
        return json.loads(file.read_text()) if file.exists() else {}

    def create(self, service):
        """Replaces the container. As in Compose, the new one inherits the anonymous volumes."""
        image = IMAGES[service["image"]]
        inherited = self.state().get("mounts", {})
        self.remove()

        volumes = {target: {"type": "volume"} for target in image.directories if image.declares_volumes}
        volumes |= {volume["target"]: volume for volume in service.get("volumes", [])}
        mounts = {target: self._source(volume, inherited.get(target)) for target, volume in sorted(volumes.items())}
        for directory in (self.root, *mounts.values()):
            os.makedirs(directory, exist_ok=True)
        (self.directory / "state.json").write_text(json.dumps({"service": service, "mounts": mounts}))

        for directory in map(self.locate, (*image.directories, "/tmp")):
            directory.mkdir(parents=True, exist_ok=True)
            directory.chmod(0o777)

    def _source(self, volume, inherited):
        if volume["type"] == "bind":
            return volume["source"]
        if volume["type"] == "tmpfs":
            return str(self.directory / uuid.uuid4().hex)
        if "source" in volume:
            return str(self.home / "volumes" / self.project["volumes"][volume["source"]]["name"])
        return inherited or str(self.home / "anonymous" / uuid.uuid4().hex)

    def remove(self):
        assert not self.process_id(), f"{self.name} is running"
        if self.directory.exists():
            shutil.rmtree(self.directory)

    def locate(self, path):
        """Returns the place on this machine of a path in the container."""
        path = pathlib.Path(path)
        for target, source in reversed(self.state()["mounts"].items()):
            if path.is_relative_to(target):
                return source / path.relative_to(target)
        return self.root / path.relative_to("/")

    def configure(self):
        """Applies the start rules of the image."""
        service = self.state()["service"]
        # The output of `config` is a Compose file, in which dollar signs are doubled.
        variables = {name: value.replace("$$", "$") for name, value in service.get("environment", {}).items() if value is not None}
        return IMAGES[service["image"]].start(variables, self.locate)

    def command(self, *words):
        """Returns the command line that runs a program in the container."""
        network = self.home / "network"
        network.mkdir(exist_ok=True)
        with open(network / "hosts", "a") as hosts:
            hosts.write(f"127.0.0.1 localhost\n127.0.0.1 {self.name}\n")

        # Kafka finds the size of its disk only if the root is a mount point.
        mounts = {"/": self.root} | {path: path for path in _SYSTEM if os.path.exists(path)}
        mounts |= {"/jars": CACHE / f"kafka-{ZOOKEEPER}", "/logging": pathlib.Path(__file__).parents[2] / "apache"}
        mounts |= {"/network": network} | self.state()["mounts"]
        lines = [shlex.join(["mount", "--mkdir", "--rbind", str(source), f"{self.root}{path}"]) for path, source in mounts.items()]
        lines.append(shlex.join(["exec", "/usr/sbin/chroot", f"--userspec={_USER}:{_USER}", str(self.root), *words]))
        return ["unshare", "--mount", "--propagation=private", "sh", "-ec", "\n".join(lines)]

    def start(self):
        for port in self.state()["service"].get("ports", []):
            assert port["published"] == str(port["target"]), "ports are not translated"
        start = self.configure()
        (self.root / "node.properties").write_text(properties_text(start.settings))

        script = f"exec {JAVA} {start.main} /node.properties"
        if start.cluster_id and not (self.locate(start.settings["log.dirs"]) / "meta.properties").exists():
            script = f"{JAVA} kafka.tools.StorageTool format --cluster-id={start.cluster_id} -c /node.properties && {script}"
        with open(self.log, "ab") as log:
            command = self.command("sh", "-c", script)
            process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True)
        (self.directory / "pid").write_text(str(process.pid))

    def process_id(self):
        """Returns None unless the container runs."""
        file = self.directory / "pid"
        return int(file.read_text()) if file.exists() and os.path.exists(f"/proc/{file.read_text()}") else None

    def stop(self, seconds):
        """Shuts the node down. Fails where an engine would kill it."""
        if process_id := self.process_id():
            os.killpg(process_id, signal.SIGTERM)
            until(f"{self.name} has stopped", lambda: not self.process_id(), seconds, poll=0.1)
        (self.directory / "pid").unlink(missing_ok=True)
