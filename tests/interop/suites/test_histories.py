"""`kr dev` keeps everything that it has acknowledged, through generated histories of ordinary steps."""

import os
import pathlib
import subprocess
import time
import unittest

from histories.model import Content, Partition, Record, Topic, differences
from histories.shrinking import shrink
from histories.steps import COMPACTED_TOPIC, Action, Step, generate
from kafka_tools import CACHE
from versions import CLIENTS, SHORT

PYTHON = CACHE / "clients" / f"confluent-kafka-{CLIENTS['confluent-kafka'][0]}" / "bin" / "python"
# Release 0.6.0 loses a recreated topic with the first two seeds, and a trim with the third. Choose again if the generator changes.
FIXED_SEEDS = (163, 341, 5175)
FIXED_HISTORIES = [generate(seed, length=25) for seed in FIXED_SEEDS]
REPLAYED = os.environ.get("KR_INTEROP_HISTORY")


class Histories(unittest.TestCase):
    def assert_agrees(self, steps: list[Step]) -> None:
        options = ["--shrink"] if REPLAYED or not SHORT else []
        command = [str(PYTHON), "-m", "histories", *options, *map(str, steps)]
        with subprocess.Popen(command, cwd=pathlib.Path(__file__).parent) as process:
            try:
                self.assertEqual(process.wait(), 0, "the history above failed")
            finally:
                process.terminate()

    def test_fixed_histories_agree_with_the_model(self) -> None:
        histories = [[Step.from_text(word) for word in REPLAYED.split()]] if REPLAYED else FIXED_HISTORIES
        for steps in histories:
            self.assert_agrees(steps)

    @unittest.skipIf(SHORT or REPLAYED, "only the full run has new seeds")
    def test_new_histories_agree_with_the_model(self) -> None:
        first = int(os.environ.get("KR_INTEROP_SEED", time.time()))
        for seed in range(first, first + int(os.environ.get("KR_INTEROP_HISTORIES", 30))):
            print(f"seed {seed}", flush=True)
            self.assert_agrees(generate(seed, length=60))


class Harness(unittest.TestCase):
    def test_fixed_histories_have_every_action(self) -> None:
        self.assertEqual({step.action for steps in FIXED_HISTORIES for step in steps}, set(Action))

    def test_model_allows_only_compaction_to_change_a_log(self) -> None:
        old = Record(0, "key", "old")
        new = Record(1, "key", "new")
        cases = [
            ("orders", [old, new], True),
            ("orders", [new], False),
            ("orders", [new, old], False),
            ("orders", [old, new, new._replace(offset=2)], False),
            (COMPACTED_TOPIC, [new], True),
            (COMPACTED_TOPIC, [old], False),
        ]

        for topic, records, agrees in cases:
            expected = Content({topic: Topic([Partition(records=[old, new])])})
            actual = Content({topic: Topic([Partition(records=records)])})
            self.assertEqual(not list(differences(expected, actual)), agrees, (topic, records))

    def test_shrinking_keeps_only_the_steps_that_cause_the_failure(self) -> None:
        steps = [Step(Action.WRITE, "orders", choice) for choice in range(40)]
        needed = [steps[0], steps[17], steps[18], steps[-1]]

        *_, shortest = shrink(steps, lambda candidate: set(needed) <= set(candidate))

        self.assertEqual(shortest, needed)
