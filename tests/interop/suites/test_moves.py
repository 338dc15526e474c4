"""Reassignments keep their throttle, end as planned, restore earlier throttles and lose no record, however they are disturbed."""

import contextlib
import os
import time
import unittest
from collections.abc import Callable, Sequence

from apache_cluster import ApacheCluster
from cluster import Cluster
from moves import scenarios
from moves.case import BATCH_BYTES, Case, play
from moves.client import Client
from versions import LAST_ZOOKEEPER, NEWEST, SHORT

FIXED_SEED = 1
SETTINGS = {
    "min.insync.replicas": 1,
    "auto.leader.rebalance.enable": "false",
    # With small fetches and short windows, a throttle slows down even a small partition, and a new rate applies soon.
    "replica.fetch.max.bytes": BATCH_BYTES,
    "replica.fetch.wait.max.ms": 100,
    "replica.fetch.backoff.ms": 100,
    "replication.quota.window.num": 2,
}


def choose_seeds(new_seeds: int) -> Sequence[int]:
    if chosen := os.environ.get("KR_INTEROP_SEED"):
        return [int(chosen)]
    now = int(time.time())
    return [FIXED_SEED] if SHORT else [FIXED_SEED, *range(now, now + new_seeds)]


class DevMoves(unittest.TestCase):
    seeds = choose_seeds(new_seeds=8)
    cluster: Cluster | ApacheCluster
    client: Client

    @classmethod
    def target(cls) -> Cluster | ApacheCluster:
        return Cluster("moves", "--enforce-quotas", *(f"--set={key}={value}" for key, value in SETTINGS.items()))

    @classmethod
    def setUpClass(cls) -> None:
        cls.cluster = cls.enterClassContext(cls.target())
        cls.client = cls.enterClassContext(contextlib.closing(Client(cls.cluster.bootstrap)))

    def check(self, scenario: Callable[[Case], None]) -> None:
        for seed in self.seeds:
            with self.subTest(seed=seed):
                play(scenario, self.cluster, self.client, f"{seed} {scenario.__name__}")

    def test_interrupted_run_can_be_resumed(self) -> None:
        self.check(scenarios.resume_after_interruption)

    def test_run_killed_before_its_moves_can_be_resumed(self) -> None:
        self.check(scenarios.resume_after_early_kill)

    def test_run_killed_during_cleanup_can_be_resumed(self) -> None:
        self.check(scenarios.resume_after_kill_during_cleanup)

    def test_throttles_are_restored_after_unattended_moves(self) -> None:
        self.check(scenarios.clean_up_after_unattended_moves)

    def test_cancel_restores_throttles_of_stopped_run(self) -> None:
        self.check(scenarios.cancel_stopped_run)

    def test_cancel_restores_throttles_of_waiting_run(self) -> None:
        self.check(scenarios.cancel_waiting_run)

    def test_undo_of_finished_run_restores_replicas_with_throttle(self) -> None:
        self.check(scenarios.undo_finished_run)

    def test_undo_of_stopped_run_restores_replicas_with_throttle(self) -> None:
        self.check(scenarios.undo_stopped_run)

    def test_second_machine_removes_entries_and_names_rates(self) -> None:
        self.check(scenarios.resume_on_second_machine)

    def test_change_of_colleague_is_kept(self) -> None:
        self.check(scenarios.colleague_changes_later_wave)

    def test_dead_broker_stops_neither_run_nor_cancellation(self) -> None:
        self.check(scenarios.lose_broker)

    def test_second_plan_keeps_throttles_of_running_moves(self) -> None:
        self.check(scenarios.overlap_running_moves)

    def test_second_plan_keeps_throttles_of_starting_run(self) -> None:
        self.check(scenarios.overtake_starting_run)

    def test_slow_cleanup_keeps_throttles_of_later_run(self) -> None:
        self.check(scenarios.overtake_cleanup)

    def test_nothing_moves_if_throttle_is_rejected(self) -> None:
        self.check(scenarios.reject_throttle)

    def test_plan_runs_only_if_it_fits_on_disk(self) -> None:
        self.check(scenarios.move_to_small_disk)

    def test_deleted_topic_leaves_no_throttle(self) -> None:
        self.check(scenarios.delete_planned_topic)


@unittest.skipIf(SHORT, "only the full run has Apache Kafka")
class KraftMoves(DevMoves):
    seeds = choose_seeds(new_seeds=1)

    @classmethod
    def target(cls) -> ApacheCluster:
        return ApacheCluster("moves", NEWEST, voters=(1,), settings=SETTINGS)


@unittest.skipIf(SHORT, "only the full run has Apache Kafka")
class ZooKeeperMoves(DevMoves):
    seeds = choose_seeds(new_seeds=1)

    @classmethod
    def target(cls) -> ApacheCluster:
        return ApacheCluster("moves", **LAST_ZOOKEEPER, settings=SETTINGS)
