"""The table of incidents and healthy situations for the suite `diagnosis`."""

import dataclasses

import incidents as staged

SEPARATE = ("--roles", "separate", "--controller-ids", "701,702,703")
DYNAMIC = (*SEPARATE, "--quorum", "dynamic")
TWO_DISKS = ("--log-dirs", "2")
QUOTAS = ("--enforce-quotas",)

# Shapes of a cluster of Apache Kafka. One broker is enough for the problems of groups.
ONE = {"nodes": (1,)}
THREE = {"nodes": (1, 2, 3)}
ONE_VOTER = THREE | {"voters": (1,)}


@dataclasses.dataclass
class Situation:
    stage: object
    # Pattern for the title of each alarm, in order. A healthy situation has none.
    causes: list
    # Object that the first cause concerns.
    name: str = ""
    # Shape of Apache Kafka; None if the situation needs the faults of `kr dev`.
    apache: dict | None = None
    # Options of `kr dev up`; None if it cannot stage the situation.
    dev: tuple | None = ()
    # Time for which a healthy situation is watched.
    seconds: int = 0
    # True if the situation concerns the quorum, or if only the metadata log shows it.
    needs_kraft: bool = False
    # Patterns that replace `causes` on Kafka 2, which reveals less.
    causes_on_kafka_2: list | None = None


def healthy(stage, seconds, apache=ONE, needs_kraft=False):
    return Situation(stage, [], apache=apache, seconds=seconds, needs_kraft=needs_kraft)


def of_group(stage, *titles):
    return Situation(stage, list(titles), "billing", ONE)


def fail(*words):
    return lambda stage: stage.fail(*words)


def both(*steps):
    return lambda stage: [step(stage) for step in steps]


DOWN = "broker 3 is down"
DISK = "a disk of broker 2 has failed"
LOST = "the quorum is lost: controllers"
LATE = "group billing is late"
STUCK = f"{LATE}: it makes no progress"
LOOP = f"{LATE}: it is in a rebalance loop"
UNCLEAN = "unclean leader election of cache-0"
THROTTLE = "a replication throttle holds"

SITUATIONS = {
    # Brokers and replication.
    "dead_broker": Situation(fail("kill", 3), [DOWN], "orders-0", THREE),
    "restart_below_min_isr": Situation(staged.restart_below_min_isr, [DOWN], "3", THREE),
    "frozen_broker": Situation(lambda at: at.stop(3, "pause"), ["broker 3 is (down, )?frozen"], "orders-2", THREE),
    "flapping_broker": Situation(staged.flapping_broker, [r"broker \d keeps failing"], "", THREE, needs_kraft=True),
    "wrong_port": Situation(staged.wrong_port, ["broker 2 does not answer"], "orders-1", THREE),
    "misrouted_broker": Situation(staged.misrouted_broker, ["broker 2 does not answer"], "2", THREE),
    "connection_limit": Situation(staged.connection_limit, ["broker 3 does not answer"], "3", THREE, dev=None),
    "failed_disk": Situation(staged.failed_disk, [DISK], "orders", dev=TWO_DISKS),
    "slow_link": Situation(lambda at: staged.slow_links(at, 2, "--to", 3), ["the link .* 2 and 3"], "orders-1", dev=SEPARATE),
    "slow_broker": Situation(lambda at: staged.slow_links(at, 3, "--to", "1-2"), ["the network of .* 3"], "orders-0", dev=SEPARATE),
    "throttled_follower": Situation(staged.throttled_follower, [THROTTLE], "orders-0", dev=QUOTAS),
    "throttled_leader": Situation(staged.throttled_leader, [f"{THROTTLE} the followers of broker 1"], "orders-0", THREE, QUOTAS),
    "unclean_election": Situation(staged.unclean_election, [UNCLEAN], "cache", ONE_VOTER, SEPARATE, needs_kraft=True),
    # Controllers.
    "cut_off_controller": Situation(staged.cut_off_controller, [r"broker \d is cut off"], "orders-0"),
    "lost_quorum": Situation(fail("kill", 2, 3), [f"{LOST} 2,3"], "orders-0", THREE, needs_kraft=True),
    "lost_separate_quorum": Situation(fail("kill", 701, 702), [f"{LOST} 701,702"], "orders-0", dev=SEPARATE),
    "frozen_dynamic_quorum": Situation(fail("pause", 701, 703), [f"{LOST} 701,703"], "orders", dev=DYNAMIC),
    "divided_controllers": Situation(lambda at: at.dev("partition", 701, 702, 703), ["the quorum .* majority"], "1", dev=SEPARATE),
    "dead_controller": Situation(fail("kill", 702), ["controller 702 is down"], "702", dev=SEPARATE),
    "lost_controller_disk": Situation(lambda at: at.dev("node", "replace-disk", 702, "-y"), [".* 702 has lost"], "702", dev=DYNAMIC),
    # Groups and transactions.
    "no_offsets_topic": Situation(both(), ["no consumer group can"], "new", dev=("-n1", "--set=offsets.topic.replication.factor=3")),
    "hanging_transaction": Situation(
        staged.hanging_transaction, ["hanging transaction in jobs-0", LATE], "billing", ONE,
        causes_on_kafka_2=["an open .* may hang in jobs-0", LATE],
    ),  # fmt: skip
    "dead_producer": of_group(staged.dead_producer, f"{LATE}: it waits for an open transaction"),
    "one_stuck_group_of_many": of_group(staged.one_stuck_group_of_many, STUCK),
    "partition_left_behind": of_group(staged.partition_left_behind, f"{LATE}: it leaves jobs-1"),
    "added_partition": of_group(staged.added_partition, f"{LATE}: nobody reads 1 partition"),
    "quota": of_group(staged.low_quota, f"{LATE}: a quota"),
    "slow_group": of_group(staged.slow_group, f"{LATE}: it is too slow"),
    "hot_partition": of_group(staged.hot_partition, f"{LATE}: jobs-0 gets"),
    "idle_members": of_group(staged.idle_members, f"{LATE}: too few partitions"),
    "expiring_records": of_group(staged.expiring_records, "group billing is about to lose", LATE),
    "lost_records": of_group(staged.lost_records, "group billing has lost records", LATE),
    "stuck_rebalance": of_group(staged.stuck_rebalance, f"{LATE}: its rebalance is stuck"),
    "rebalance_loop": of_group(staged.rebalance_loop, LOOP),
    "slow_polls": of_group(staged.slow_polls, LOOP),
    # Several things at once.
    "group_on_offline_partition": Situation(staged.offline_partition, [DOWN], "billing", THREE),
    "rebalance_without_quorum": Situation(staged.rebalance_without_quorum, [LOST], "billing"),
    "dead_broker_and_stuck_group": Situation(both(staged.stuck_group, fail("kill", 3)), [DOWN, STUCK], "jobs-0"),
    "dead_broker_and_controller": Situation(fail("kill", 3, 701), ["controller 701 is down", DOWN], "701", dev=SEPARATE),
    "failed_disk_and_loop": Situation(staged.failed_disk_and_loop, [DISK, LOOP], "2", dev=TWO_DISKS),
    # Nothing is wrong.
    "healthy_new_cluster": healthy(both(), 5),
    "healthy_three_brokers": healthy(both(), 5, THREE),
    "healthy_groups_of_ten_kinds": healthy(staged.busy_groups, 140),
    "healthy_forgotten_group": healthy(staged.forgotten_group, 15),
    "healthy_loop_without_lag": healthy(staged.loop_without_lag, 30),
    "healthy_rare_commits": healthy(staged.rare_commits, 30),
    "healthy_aborted_records": healthy(staged.aborted_records, 30),
    "healthy_deployment": healthy(staged.deployment, 35),
    "healthy_autoscaler": healthy(staged.autoscaler, 200),
    "healthy_throttled_move": healthy(staged.throttled_move, 15, THREE),
    "healthy_rolling_restart": healthy(staged.rolling_restart, 15, THREE, needs_kraft=True),
}
