"""`kr dev` keeps everything that it has acknowledged, through generated histories of ordinary steps."""

import os
import pathlib
import subprocess
import time
import unittest

from histories.comparison import content_differences, record_differences
from histories.generator import ACTIONS, Focus, generate
from histories.model import Commit, Content, GroupPartition, Model, Nodes, Record
from histories.shrinking import shrink
from histories.steps import Action, History, Step
from kafka_tools import CACHE
from versions import CLIENTS, SHORT

PYTHON = CACHE / "clients" / f"confluent-kafka-{CLIENTS['confluent-kafka'][0]}" / "bin" / "python"
# Release 0.6.0 loses a recreated topic with the first two seeds, and a trim with the third. Choose again if the generator changes.
FIXED_SEEDS = (163, 341, 5175)
FIXED_HISTORIES = [generate(seed, Focus.BASICS, length=25) for seed in FIXED_SEEDS]
# Each action that the fixed histories lack is in a tour, in a state in which it applies.
MAIN_TOUR = """
    dynamic_quorum two_log_dirs schema_registry fast_cleanup frequent_snapshots release_4_0
    write:orders:1 write:prices:1 set_acl:orders:0 set_user:orders:0 set_quota:orders:0 set_broker_config:orders:0
    register_schema:orders:0 upgrade:orders:0 set_feature:orders:0 share_jobs:orders:0 purge:orders:0 write:orders:0
    write_tombstones:prices:0 compact:prices:0 change_policy:prices:0 begin_transaction:orders:0 fail_log_dir:orders:0
    replace_disk:orders:1 change_brokers:orders:0 change_voters:orders:0 move:orders:14 cancel_move:orders:3
    end_transaction:orders:0 elect_unclean:orders:3 crash_in_write:prices:3 time_out_transaction:orders:2
    change_brokers:orders:0 change_voters:orders:3 share_jobs:orders:0 restart:orders:0
"""
EXPIRY_TOUR = """
    separate_controllers fast_cleanup early_expiry
    commit_transaction:orders:0 commit_offset:orders:1 restart:orders:0 expire_offsets:orders:0
    commit_transaction:orders:0 crash:orders:0
"""
DIRECTORY_TOUR = """
    dynamic_quorum schema_registry
    load_in_parallel:orders:1 write:orders:0 copy_directory:orders:0 rename_directory:orders:0 kill_load:events:2
    load_in_parallel:events:0 crash:orders:0 copy_directory:events:0
"""
TOURS = [History.from_words(tour.split()) for tour in (MAIN_TOUR, EXPIRY_TOUR, DIRECTORY_TOUR)]
REPLAYED = os.environ.get("KR_INTEROP_HISTORY")


class Histories(unittest.TestCase):
    def assert_agrees(self, history: History, *options: str) -> None:
        shrinking = ["--shrink"] if REPLAYED or not SHORT else []
        command = [str(PYTHON), "-m", "histories", *shrinking, *options, *history.words()]
        with subprocess.Popen(command, cwd=pathlib.Path(__file__).parent) as process:
            try:
                self.assertEqual(process.wait(), 0, "the history above failed")
            finally:
                process.terminate()

    def test_fixed_histories_agree_with_the_model(self) -> None:
        for history in [History.from_words(REPLAYED.split())] if REPLAYED else FIXED_HISTORIES:
            self.assert_agrees(history)

    @unittest.skipIf(SHORT or REPLAYED, "only the full run has the rarer actions")
    def test_rarer_actions_apply_and_agree_with_the_model(self) -> None:
        for history in TOURS:
            self.assert_agrees(history, "--no-skips")

    @unittest.skipIf(SHORT or REPLAYED, "only the full run has new seeds")
    def test_new_histories_agree_with_the_model(self) -> None:
        first = int(os.environ.get("KR_INTEROP_SEED", time.time()))
        focuses = [Focus(name) for name in os.environ.get("KR_INTEROP_FOCUS", ",".join(Focus)).split(",")]

        for seed in range(first, first + int(os.environ.get("KR_INTEROP_HISTORIES", 40))):
            focus = focuses[seed % len(focuses)]
            print(f"seed {seed}, focus {focus}", flush=True)
            self.assert_agrees(generate(seed, focus, length=60 if focus is Focus.BASICS else 40))


class Harness(unittest.TestCase):
    def test_fixed_histories_and_tours_have_every_action(self) -> None:
        fixed_actions = {step.action for history in FIXED_HISTORIES for step in history.steps}
        tour_actions = {step.action for history in TOURS for step in history.steps}

        self.assertEqual(fixed_actions, set(ACTIONS[Focus.BASICS]))
        self.assertEqual(fixed_actions | tour_actions, set(Action))

    def test_history_is_read_back_from_its_words(self) -> None:
        for focus in Focus:
            history = generate(1, focus, length=40)
            self.assertEqual(History.from_words(history.words()), history)

    def test_model_allows_only_compaction_to_change_a_log(self) -> None:
        old = Record(0, "key", "old")
        new = Record(1, "key", "new")
        tombstone = Record(1, "key", None)
        # The written records, the offset up to which they may be compacted, the records that are read, and the verdict.
        cases = [
            ([old, new], 0, [old, new], True),
            ([old, new], 0, [new], False),
            ([old, new], 0, [new, old], False),
            ([old, new], 0, [old, new, new._replace(offset=2)], False),
            ([old, new], 1, [new], False),
            ([old, new], 2, [new], True),
            ([old, new], 2, [old], False),
            ([old, tombstone], 0, [], False),
            ([old, tombstone], 2, [], True),
            ([old, tombstone], 2, [old, tombstone], True),
            ([old, tombstone], 2, [old], False),
        ]

        for written, compacted_end, records, agrees in cases:
            with self.subTest(written=written, compacted_end=compacted_end, records=records):
                self.assertEqual(not list(record_differences(written, records, compacted_end)), agrees)

    def test_model_expects_an_offset_to_expire_only_after_its_retention(self) -> None:
        key = GroupPartition("billing", "orders", 0)
        # Early expiry, the age of the commit in seconds, the offsets that are read, and the verdict.
        cases = [
            (False, 100, {key: 7}, True),
            (False, 100, {}, False),
            (True, 30, {key: 7}, True),
            (True, 30, {}, False),
            (True, 60, {key: 7}, True),
            (True, 60, {key: 8}, False),
            (True, 60, {}, True),
            (True, 100, {key: 7}, False),
        ]

        for has_early_expiry, age, offsets, agrees in cases:
            model = Model(Nodes.from_traits([]), commits={key: Commit(7, seconds=0)}, has_early_expiry=has_early_expiry)
            with self.subTest(has_early_expiry=has_early_expiry, age=age, offsets=offsets):
                self.assertEqual(not list(content_differences(model, Content(committed_offsets=offsets), now=age)), agrees)

    def test_shrinking_keeps_only_the_steps_that_cause_the_failure(self) -> None:
        steps = [Step(Action.WRITE, "orders", choice) for choice in range(40)]
        needed = [steps[0], steps[17], steps[18], steps[-1]]

        *_, shortest = shrink(steps, lambda candidate: set(needed) <= set(candidate))

        self.assertEqual(shortest, needed)
