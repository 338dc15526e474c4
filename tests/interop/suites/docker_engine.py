"""Docker's engine in namespaces of its own. It needs root, and `install` unpacks it into the cache.

Containers and clients have only a private network, so they can pull and contact nothing. The machine's own Docker, network and
firewall stay untouched. When the engine ends, the kernel ends every container.
"""

import contextlib
import json
import os
import pathlib
import shutil
import tempfile
import unittest

from compose.client import CLIENT
from container_engine import ContainerEngine
from kafka_tools import CACHE
from waiting import Background, run, until

_PROGRAMS = CACHE / "docker-engine" / "usr"
needs_docker = unittest.skipUnless(os.geteuid() == 0 and _PROGRAMS.exists(), "Docker's engine is installed and started only by root")

# Mounts hide the machine's own sockets, and take containerd's files.
_SERVICE = """
set -e
ip link set lo up
mount -t tmpfs none /run
mount -t tmpfs none /opt
dockerd --config-file "$HOME/daemon.json" &
wait
"""


class Docker(ContainerEngine):
    """Docker's engine, which starts without images. With `env`, the commands `docker` and `docker compose` reach it."""

    def __init__(self):
        self.home = pathlib.Path(tempfile.mkdtemp(prefix="kr-docker-"))
        self.home.chmod(0o755)
        self.volumes = self.home / "root" / "volumes"
        self.command = [str(_PROGRAMS / "bin" / "docker")]
        self.env = {
            "PATH": f"{_PROGRAMS}/sbin:{_PROGRAMS}/bin:{os.environ['PATH']}:/usr/sbin:/sbin",
            "HOME": str(self.home),
            "DOCKER_CONFIG": str(self.home / "client"),
            "DOCKER_HOST": f"unix://{self.home}/docker.sock",
        }
        self._configure()

        namespaces = ["unshare", "--net", "--mount", "--pid", "--mount-proc", "--kill-child"]
        self._service = Background([*namespaces, "sh", "-c", _SERVICE], self.home / "service.out", env=self.env)
        try:
            until("Docker answers", lambda: self._service.running() and self("version", check=False).returncode == 0, 180, poll=0.2)
            # The volumes get a disk of their own. The engine would hide a mount that is older than itself.
            run(self.beside_engine("mount", "-t", "tmpfs", "none", self.volumes))
        except BaseException:
            self.close()
            raise

    def _configure(self):
        settings = {
            "hosts": [self.env["DOCKER_HOST"]],
            "data-root": str(self.volumes.parent),
            "cgroup-parent": f"/{self.home.name}",
            # The default is in /etc/docker.
            "deprecated-key-path": str(self.home / "key.json"),
        }
        (self.home / "daemon.json").write_text(json.dumps(settings))

        plugins = self.home / "client" / "cli-plugins"
        plugins.mkdir(parents=True)
        (plugins / "docker-compose").symlink_to(CLIENT)

    def close(self):
        with contextlib.suppress(AssertionError):
            self.clear()
        self._service.__exit__()
        until("the cgroups of the engine are empty", self._remove_cgroups)
        shutil.rmtree(self.home, ignore_errors=True)

    def _remove_cgroups(self):
        root = pathlib.Path("/sys/fs/cgroup")
        parents = [*root.glob(self.home.name), *root.glob(f"*/{self.home.name}")]
        for parent in parents:
            for directory, _, _ in os.walk(parent, topdown=False):
                with contextlib.suppress(OSError):
                    os.rmdir(directory)
        return not any(parent.exists() for parent in parents)

    def beside_engine(self, *command):
        """Returns a command line that sees and changes the mounts of the engine."""
        pid = self._service.process.pid
        return ["nsenter", f"--target={pid}", "--mount", f"--pid=/proc/{pid}/ns/pid_for_children", *map(str, command)]

    def used_bytes(self):
        """Returns the space that all volumes take."""
        return int(run(self.beside_engine("df", "--block-size=1", "--output=used", self.volumes)).stdout.split()[-1])

    def clear(self):
        """Removes all containers, volumes and networks."""
        if containers := self.containers():
            self("rm", "--force", *containers)
        self("volume", "prune", "--force")
        self("network", "prune", "--force")
