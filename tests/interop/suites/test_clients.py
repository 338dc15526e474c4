"""Client libraries of several languages, in the releases of ../versions.toml: every step of ../clients/scenario.toml.

One cluster serves them all. The releases of a library run at the same time.
"""

import json
import subprocess
import tomllib
import unittest
from concurrent.futures import ThreadPoolExecutor

from clients import SOURCES, Client
from cluster import Cluster
from versions import CLIENTS

STEPS = tomllib.loads((SOURCES / "scenario.toml").read_text())["steps"]
EXPECTED = tomllib.loads((SOURCES / "expected.toml").read_text())
# Longest time until a library reports that a step is not served. sarama tries 50 times to begin a transaction.
REFUSAL_MAX_SECONDS = 8
TIMEOUT = 180


class ClientTests(unittest.TestCase):
    """One test per library."""

    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(Cluster("clients"))

    def run_steps(self, client):
        """Runs the program of a client and returns the results of its steps by name."""
        command = client.command(self.cluster.bootstrap, f"{client.library}-{client.version}".replace(".", "-"))
        done = subprocess.run(command, capture_output=True, text=True, timeout=TIMEOUT)
        if done.returncode != 0:
            raise AssertionError(f"{' '.join(command)}\nended with {done.returncode}\n{done.stderr[-3000:]}")
        return {step["step"]: step for step in map(json.loads, done.stdout.splitlines())}

    def check(self, library):
        """Runs every release of a library and compares its results with the tables."""
        clients = [Client(library, version) for version in CLIENTS[library]]
        with ThreadPoolExecutor() as pool:
            for client, steps in zip(clients, pool.map(self.run_steps, clients)):
                offered = STEPS.keys() - EXPECTED["lacks"].get(library, [])
                with self.subTest(version=client.version):
                    if client.is_newest:
                        self.assertEqual(sorted(offered), sorted(steps))
                    self.assertLessEqual(steps.keys(), offered)
                for name, step in steps.items():
                    with self.subTest(version=client.version, step=name):
                        self.check_step(library, step)

    def check_step(self, library, step):
        """Checks that a step succeeded, or failed promptly with the error in expected.toml."""
        kind = EXPECTED["refused"].get(step["step"])
        errors = EXPECTED["errors"].get(kind, {})
        refusal = errors.get(library, errors.get("others"))
        if refusal is None:
            self.assertIsNone(step["error"], STEPS[step["step"]])
            return
        self.assertRegex(str(step["error"]), refusal, "None: served now, and expected.toml is out of date")
        self.assertLess(step["seconds"], REFUSAL_MAX_SECONDS, "not refused at once")


def _test(library):
    return lambda self: self.check(library)


for _library in CLIENTS:
    setattr(ClientTests, f"test_{_library.replace('-', '_')}", _test(_library))
