"""Podman in namespaces of its own.

Containers and clients have only a private network, so they can pull and contact nothing. The storage is in memory. When the
service ends, the kernel ends every container.
"""

import os
import pathlib
import shutil
import tempfile

from cluster import KR
from container_engine import ContainerEngine
from waiting import Background, run, until

ROOT = pathlib.Path(__file__).parents[3]
IMAGE = "kr-kafka:8.0.0"

# Mounts hide the machine's own containers, networks and sockets.
_SERVICE = """
set -e
ip link set lo up
for directory in /run /dev/shm /var/lib/containers /var/lib/cni /etc/cni; do
    mkdir -p $directory
    mount -t tmpfs none $directory
done
podman system service --time 0 "$DOCKER_HOST" &
wait
"""
_CONFIGURATION = """
[engine]
runtime = "runc"
cgroup_manager = "cgroupfs"
events_logger = "file"
[network]
network_backend = "cni"
[containers]
log_driver = "k8s-file"
default_ulimits = ["nofile=4096:4096", "nproc=4096:4096"]
"""


class Podman(ContainerEngine):
    """Podman's service, which starts without images."""

    def __init__(self):
        self.home = pathlib.Path(tempfile.mkdtemp(prefix="kr-image-"))
        self.home.chmod(0o755)
        (self.home / "containers.conf").write_text(_CONFIGURATION)
        self.env = {
            "PATH": os.environ["PATH"],
            "HOME": str(self.home),
            "CONTAINERS_CONF": str(self.home / "containers.conf"),
            "DOCKER_HOST": f"unix://{self.home}/podman.sock",
        }
        self.command = ["podman", "--remote", "--url", self.env["DOCKER_HOST"]]
        namespaces = ["unshare", "--net", "--mount", "--pid", "--mount-proc", "--kill-child"]
        self._service = Background([*namespaces, "sh", "-c", _SERVICE], self.home / "service.out", env=self.env)
        until("podman listens", lambda: self._service.running() and (self.home / "podman.sock").exists())

    def load(self):
        """Builds the image of the program under test, and loads it."""
        program, notices = self.home / "kr", self.home / "notices"
        run(["strip", "-o", program, KR])
        notices.mkdir()
        shutil.copy(ROOT / "LICENSE-MIT", notices)
        archive = run([ROOT / "packaging/image/build", program, notices, self.home], seconds=600).stdout.decode().strip()
        self("load", "--input", archive)

    def close(self):
        self("rm", "--all", "--force", "--time", "0", check=False)
        self._service.__exit__()
        shutil.rmtree(self.home, ignore_errors=True)

    def compose(self, file, *words):
        return ["docker-compose", "--project-name", "test", "--file", file, *words]

    def compose_up(self, file):
        """Starts a Compose file. Waits until each container is healthy, has succeeded, or runs without a health check."""
        with Background(self.compose(file, "up", "--detach"), self.home / "compose.out", env=self.env) as up:
            until(f"{file} is up", lambda: self._is_up(up), seconds=120, state=self.report)

    def _is_up(self, up):
        has_ended = up.process.poll() is not None
        if has_ended:
            up.finish()
        return all([self._is_settled(name) for name in self.containers()]) and has_ended

    def _is_settled(self, name):
        container = self.inspect(name)
        state = container["State"]
        if state["Status"] == "exited":
            assert state["ExitCode"] == 0, f"{name} ended with {state['ExitCode']}\n{self.logs(name)}"
            return True
        if state["Status"] == "running" and container["Config"].get("Healthcheck"):
            # Podman leaves the schedule of health checks to systemd.
            return self("healthcheck", "run", name, check=False).returncode == 0
        return state["Status"] == "running" and "Kafka Server started" in self.logs(name)

    def clear(self):
        """Removes all containers, volumes and networks."""
        self("rm", "--all", "--force", "--time", "0")
        self("volume", "prune", "--force")
        self("network", "prune", "--force")
