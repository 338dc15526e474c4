"""Base classes of the tests that run the scripts of `kr migrate prepare` on a Compose project."""

import os
import pathlib
import sys
import tempfile
import time
import unittest

from cluster import KR
from docker_engine import Docker, needs_docker
from podman import Podman
from waiting import run

from compose.client import CLIENT
from compose.local_image import load_images

_PODMAN_AS_DOCKER = f"""#!/bin/sh
[ "$1" = compose ] && shift && exec {CLIENT} "$@"
exec podman --remote --url "${{DOCKER_HOST:?}}" "$@"
"""


@unittest.skipUnless(CLIENT.exists(), "Docker Compose is installed only with micromamba")
class ProjectCase(unittest.TestCase):
    """Test with a project named shop, and without an engine."""

    def write_project(self, text):
        self.home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="kr-compose-")))
        self.file = self.home / "shop" / "compose.yml"
        self.folder = self.home / "shop" / "migration"
        self.file.parent.mkdir()
        self.file.write_text(text)

        self.programs = self.home / "bin"
        self.programs.mkdir()
        (self.programs / "kr").symlink_to(KR)
        self.env = {"PATH": f"{self.programs}:{os.environ['PATH']}", "HOME": str(self.home)}

    def call(self, *command, **options):
        return run(command, env=self.env, **options)

    def kr(self, *words, **options):
        return self.call(KR, *words, **options).stdout.decode()

    def prepare(self, *words, **options):
        return self.kr("migrate", "prepare", self.folder, "--properties", self.file, *words, **options)


class EngineCase(ProjectCase):
    """Test whose project runs. A subclass names the engine, and gives the scripts their command `docker`."""

    @classmethod
    def setUpClass(cls):
        # The runner prints the report of `cluster` after a failure.
        cls.engine = cls.cluster = cls.start_engine()
        cls.addClassCleanup(cls.engine.close)
        load_images(cls.engine)

    def call(self, *command, **options):
        return run(self.engine.on_host(*command), env=self.engine.env | self.env, **{"seconds": 900} | options)

    def compose(self, *words):
        return self.call(CLIENT, "--file", self.file, *words).stdout.decode()

    def client(self, *words, **options):
        return self.kr(*words, *self.connection, **options)

    def produce(self, record):
        """Returns false if nothing was sent: after its start, a broker knows no topics until the controller has told it."""
        done = self.call(KR, "produce", "orders", *self.connection, stdin=record.encode(), check=False)
        if b"cannot find topic" in done.stderr:
            return False
        self.assertEqual(0, done.returncode, done.stderr.decode())
        return True

    def start(self, text, brokers=1, client_options=()):
        self.engine.clear()
        self.write_project(text)
        self.install_client(self.programs / "docker")
        self.brokers = brokers
        self.bootstrap = ",".join(f"localhost:{9092 + index}" for index in range(brokers))
        self.addresses = ["-b", self.bootstrap, *client_options]
        self.connection = [*self.addresses, "--timeout=3m"]
        self.apply()

    def apply(self, *options):
        self.compose("up", "--detach", "--timeout=300", *options)
        self.client("wait", f"--for=brokers={self.brokers}", "--for=isr-full")

    def replace_broker(self):
        """Without --no-deps, Podman gets a new ZooKeeper too, which keeps the old session of the broker and rejects the new one."""
        self.apply("--force-recreate", "--no-deps", "kafka1")

    def edit(self, old, new):
        text = self.file.read_text()
        self.assertIn(old, text)
        self.file.write_text(text.replace(old, new))

    def run_script(self, script, step, code=0):
        """Runs a step, checks its exit code, and returns its output."""
        began = time.monotonic()
        done = self.call("sh", "-c", 'sh "$@" 2>&1', "sh", self.folder / script, step, check=False)
        output = done.stdout.decode()
        print(f"--- {script} {step}: {time.monotonic() - began:.0f} s\n{output}", file=sys.stderr, flush=True)
        self.assertEqual(code, done.returncode)
        return output


@needs_docker
class DockerCase(EngineCase):
    start_engine = Docker

    def install_client(self, path):
        path.symlink_to(self.engine.command[0])


@unittest.skipUnless(os.geteuid() == 0, "podman's namespaces need root")
class PodmanCase(EngineCase):
    start_engine = Podman

    def install_client(self, path):
        path.write_text(_PODMAN_AS_DOCKER)
        path.chmod(0o755)
