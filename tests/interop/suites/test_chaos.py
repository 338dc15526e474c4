"""`kr dev run --chaos` exposes applications with known bugs, and their corrected versions survive it."""

import concurrent.futures
import os
import tempfile
import unittest

from clients import Client
from cluster import KR
from versions import CLIENTS
from waiting import run

CLIENT = Client("confluent-kafka", CLIENTS["confluent-kafka"][0])
FRANZ_GO = Client("franz-go", CLIENTS["franz-go"][0])
PROTOCOLS = ("eager", "cooperative", "consumer")
SEEDS = range(1, 21)
BUGGY_SEEDS = SEEDS[:5]
# Number of clusters that run side by side. They mostly wait.
PARALLEL = min(3 * (os.cpu_count() or 1), 12)
# Exit code of an application whose result is wrong.
WRONG = 3


class ChaosSuite(unittest.TestCase):
    def setUp(self):
        home = self.enterContext(tempfile.TemporaryDirectory(prefix="kr-chaos-"))
        self.env = os.environ | {"KR_DATA_DIR": f"{home}/data", "KR_CONFIG": f"{home}/config.toml"}

    def outcome(self, program, options):
        """Runs an application. Returns its exit code and its output."""
        command = [KR, "dev", "run", "--topic", "orders:3", *options, "--", *program]
        ended = run(command, env=self.env, seconds=300, check=False)
        return ended.returncode, (ended.stdout + ended.stderr).decode()

    def outcomes(self, program, seeds, options):
        """Runs `program(version)`. Checks that the bug needs faults, and returns the outcomes of both versions by seed."""

        def chaos(version, seed):
            return pool.submit(self.outcome, program(version), ["--chaos", "--seed", seed, *options])

        pool = concurrent.futures.ThreadPoolExecutor(PARALLEL)
        undisturbed = pool.submit(self.outcome, program("buggy"), [])
        buggy = {seed: chaos("buggy", seed) for seed in BUGGY_SEEDS}
        corrected = {seed: chaos("corrected", seed) for seed in seeds}
        try:
            concurrent.futures.wait([undisturbed, *buggy.values(), *corrected.values()])
        finally:
            # After an interrupt, the runs that still wait must not start.
            pool.shutdown(cancel_futures=True)
        code, output = undisturbed.result()
        self.assertEqual(0, code, f"the bug shows without faults\n{output}")
        return [{seed: future.result() for seed, future in runs.items()} for runs in (buggy, corrected)]

    def check(self, application, problem, *options):
        buggy, corrected = self.outcomes(lambda version: CLIENT.program("chaos", application, version), SEEDS, options)
        for seed, (code, output) in buggy.items():
            with self.subTest("buggy", seed=seed):
                self.assertEqual(WRONG, code, output)
                self.assertIn(problem, output)
        for seed, (code, output) in corrected.items():
            with self.subTest("corrected", seed=seed):
                self.assertEqual(0, code, output)
                self.assertRegex(output, r"hits in .*outage \d+, .*lost-ack \d+")

    def check_ownership(self, application, problem, protocol):
        """The timing decides whether a single run shows the bug."""

        def program(version):
            return FRANZ_GO.program("ownership", application, version, protocol)

        buggy, corrected = self.outcomes(program, BUGGY_SEEDS, [])
        missed = [output for code, output in buggy.values() if code != WRONG or problem not in output]
        self.assertLess(2 * len(missed), len(buggy), "\n".join(missed))
        for seed, (code, output) in corrected.items():
            with self.subTest("corrected", seed=seed):
                self.assertEqual(0, code, output)
                self.assertRegex(output, r"hits in .*evict \d+")

    def test_consumer_that_removes_duplicates_in_the_memory_of_one_instance(self):
        for protocol in PROTOCOLS:
            with self.subTest(protocol):
                self.check_ownership("billing", "orders were charged twice", protocol)

    def test_consumer_that_keeps_the_cache_of_a_lost_partition(self):
        for protocol in PROTOCOLS:
            with self.subTest(protocol):
                self.check_ownership("counter", "orders were not counted", protocol)

    def test_producer_without_idempotence(self):
        self.check("idempotence", "orders are stored twice")

    def test_producer_that_ignores_delivery_errors(self):
        self.check("delivery", "orders are missing")

    def test_producer_that_ignores_rejected_writes_on_a_single_node(self):
        self.check("patient_delivery", "orders are missing", "--faults", "all", "--nodes", 1)

    def test_consumer_that_commits_before_it_processes(self):
        self.check("commits", "orders were never processed")

    def test_early_commits_with_the_consumer_protocol(self):
        self.check("consumer_protocol_commits", "orders were never processed")
