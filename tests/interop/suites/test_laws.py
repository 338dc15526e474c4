"""Commands agree with a model on generated states: also twice at once, with a lagging broker, and after an interruption."""

import contextlib
import os
import time
import unittest
from collections.abc import Callable, Iterable, Sequence

from apache_cluster import ApacheCluster
from cluster import Cluster
from laws import change_laws, record_laws
from laws.case import Case, new_case
from laws.changes import CHANGES, METADATA_CHANGES, REVERSIBLE_CHANGES, Change, ChangeGenerator, delete_topic, prepare
from laws.client import Client
from versions import NEWEST, SHORT

FIXED_SEEDS = (1, 2)
SETTINGS = ("log.retention.ms=-1", "offsets.topic.num.partitions=3", "transaction.state.log.num.partitions=3")


def choose_seeds(new_seeds: int) -> Sequence[int]:
    if chosen := os.environ.get("KR_INTEROP_SEED"):
        return [int(chosen)]
    now = int(time.time())
    return FIXED_SEEDS if SHORT else [*FIXED_SEEDS, *range(now, now + new_seeds)]


class DevLaws(unittest.TestCase):
    seeds = choose_seeds(new_seeds=15)
    client: Client

    @classmethod
    def target(cls) -> Cluster | ApacheCluster:
        return Cluster("laws", *(f"--set={setting}" for setting in SETTINGS))

    @classmethod
    def setUpClass(cls) -> None:
        cluster = cls.enterClassContext(cls.target())
        cls.client = cls.enterClassContext(contextlib.closing(Client(cluster.bootstrap)))

    def check(self, law: Callable[[Case], None], command: str) -> None:
        for seed in self.seeds:
            with self.subTest(command, seed=seed), new_case(self.client, f"{seed} {self._testMethodName} {command}") as case:
                law(case)

    def check_changes(self, law: Callable[[Case, Change], None], generators: Iterable[ChangeGenerator]) -> None:
        for generator in generators:
            self.check(lambda case: law(case, prepare(case, generator)), generator.__name__)

    def test_only_first_real_run_has_effect(self) -> None:
        self.check_changes(change_laws.only_first_real_run_has_effect, CHANGES)

    def test_undo_skips_repetition(self) -> None:
        self.check_changes(change_laws.undo_skips_repetition, REVERSIBLE_CHANGES)

    def test_run_succeeds_if_overtaken_after_metadata(self) -> None:
        self.check_changes(change_laws.run_succeeds_if_overtaken_after_metadata, CHANGES)

    def test_run_succeeds_if_overtaken_before_write(self) -> None:
        self.check_changes(change_laws.run_succeeds_if_overtaken_before_write, CHANGES)

    def test_second_run_completes_interrupted_run(self) -> None:
        self.check_changes(change_laws.second_run_completes_interrupted_run, CHANGES)

    def test_run_waits_for_lagging_broker(self) -> None:
        self.check_changes(change_laws.run_waits_for_lagging_broker, METADATA_CHANGES)

    def test_outdated_metadata_does_not_prove_absence(self) -> None:
        self.check_changes(change_laws.outdated_metadata_does_not_prove_absence, [delete_topic])

    def test_time_splits_records(self) -> None:
        self.check(record_laws.time_splits_records, "consume")

    def test_copy_has_all_records_before_time(self) -> None:
        self.check(record_laws.copy_has_all_records_before_time, "copy")

    def test_tail_prints_last_records(self) -> None:
        self.check(record_laws.tail_prints_last_records, "consume")

    def test_group_is_caught_up_after_last_record(self) -> None:
        self.check(record_laws.group_is_caught_up_after_last_record, "wait")


@unittest.skipIf(SHORT, "only the full run has Apache Kafka")
class ApacheLaws(DevLaws):
    seeds = choose_seeds(new_seeds=3)

    @classmethod
    def target(cls) -> ApacheCluster:
        return ApacheCluster("laws", NEWEST)


@unittest.skipIf(SHORT, "only the full run has Apache Kafka")
class TrimmedSegment(unittest.TestCase):
    def test_time_finds_the_records_after_a_trimmed_segment(self) -> None:
        with ApacheCluster("trimmed", NEWEST, nodes=(1,)) as cluster:
            cluster.admin("topic", "create", "orders", "-C", "retention.ms=-1")
            # The first record gets its own segment, because the next is more than segment.ms newer.
            for age in ("30d", "2d", "1d"):
                cluster.admin("produce", "orders", "-T", f"-{age}", stdin=age.encode())
            cluster.admin("topic", "trim", "orders", "--to", "1", "--yes")

            self.assertEqual(len(cluster.admin("consume", "orders", "-o", "-40d").stdout.split()), 2)
            cluster.admin("topic", "trim", "orders", "--to", "-40d", "--yes")
            self.assertEqual(len(cluster.admin("consume", "orders").stdout.split()), 2)
