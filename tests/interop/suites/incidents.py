"""Incidents and healthy situations for the suite `diagnosis`. Each function stages one."""

import json
import signal
import threading
import time

from apache_cluster import free_ports
from batches import batch
from cluster import Cluster
from scripted_member import ScriptedMember, connect, coordinator
from waiting import until

SIGNALS = {"kill": signal.SIGKILL, "stop": signal.SIGTERM, "pause": signal.SIGSTOP, "resume": signal.SIGCONT}


class Stage:
    """Cluster with the topic `orders`. Broker N leads partition N - 1."""

    def __init__(self, cluster, test):
        self.cluster, self.test, self.kr = cluster, test, cluster.admin
        self.brokers = cluster.bootstrap.split(",")
        self.ended = threading.Event()
        test.addCleanup(self.ended.set)
        self.written = {}
        # Options with which the views connect, besides the address.
        self.view_options = ()
        # Function that a healthy situation runs while the views watch.
        self.meanwhile = lambda: None
        self.topic("orders", "1:2:3,2:3:1,3:1:2")

    def dev(self, *words):
        self.cluster.kr("dev", *words, "--name", self.cluster.name)

    def fail(self, verb, *nodes):
        """Kills, stops, pauses or resumes nodes."""
        if isinstance(self.cluster, Cluster):
            return self.dev(verb, *nodes)
        for node in nodes:
            self.cluster.nodes[node].send_signal(SIGNALS[verb])

    def document(self, *words, **options):
        return json.loads(self.kr(*words, "-o", "json", check=False, **options).stdout)

    def items(self, *words):
        return self.document(*words)["items"]

    def running(self):
        return {broker["id"] for broker in self.items("broker", "list") if broker["address"] and not broker["fenced"]}

    def stop(self, node, verb="stop"):
        self.fail(verb, node)
        if not isinstance(self.cluster, Cluster) and verb != "pause":
            self.cluster.nodes[node].wait()
        until(f"broker {node} is fenced", lambda: (running := self.running()) and node not in running, poll=0.3)

    def start(self, *nodes):
        for node in nodes:
            self.dev("start", node) if isinstance(self.cluster, Cluster) else self.cluster.restart(node)
        until(f"brokers {nodes} run", lambda: self.running() >= set(nodes), 180, poll=0.5)

    def topic(self, name, assignment="1:2:3", *options, old=0):
        """Creates a topic with this number of records that are an hour old."""
        if len(self.brokers) == 1:
            assignment = ",".join("1" for _ in assignment.split(","))
        self.kr("topic", "create", name, "--assign", assignment, *options)
        self.kr("wait", "--for", f"isr-full={name}")
        if old:
            self.kr("produce", name, "-T", "-1h", stdin=b"record\n" * old)
        self.written[name] = old

    def repeat(self, action, seconds):
        """Runs an action in the background until the test ends."""

        def loop():
            try:
                while not self.ended.wait(seconds):
                    action()
            except Exception:
                if not self.ended.is_set():
                    raise

        threading.Thread(target=loop, daemon=True).start()

    def write(self, topic, partition=0):
        """Keeps writing 10 records a second to a partition on its first leader."""
        connection = connect(self.brokers[partition % len(self.brokers)])

        def produce():
            data = [{"Name": topic, "PartitionData": [{"Index": partition, "Records": batch(-1, -1, -1, transactional=False)}]}]
            connection.ask("Produce", 8, {"Acks": 1, "TimeoutMs": 5000, "TopicData": data})
            self.written[topic] += 1

        self.repeat(produce, 0.1)

    def member(self, group="billing", topic="jobs", client="app", partitions=1):
        return ScriptedMember(self.cluster.bootstrap, group, topic, client, partitions).join()

    def consume(self, group, seconds, client="app"):
        """Starts a member that keeps up with the topic `live`, and commits at this interval."""
        member = self.member(group, "live", client).commit(self.written["live"])
        self.repeat(lambda: member.commit(self.written["live"]), seconds)

    def controller(self):
        return json.loads(self.kr("quorum", "status", "-o", "json").stdout)["items"][0]["leader"]


def stuck_group(stage, assignment="1:2:3", *options):
    stage.topic("jobs", assignment, *options, old=500)
    return stage.member().commit(1)


def one_stuck_group_of_many(stage):
    stuck_group(stage)
    for number in range(150):
        stage.member(f"app-{number}").commit(500).connection.close()


def slow_group(stage):
    member, offsets = stuck_group(stage), iter(range(2, 500))
    stage.write("jobs")
    stage.repeat(lambda: member.commit(next(offsets)), 1)


def hot_partition(stage):
    stage.topic("jobs", "1:2:3,2:3:1")
    stage.kr("produce", "jobs", "-p", 0, "-T", "-1h", stdin=b"record\n" * 500)
    member = stage.member(partitions=2).commit(0)
    offsets = iter(range(1, 500))
    stage.write("jobs")
    stage.repeat(lambda: member.commit(next(offsets), only=[0]), 1)


def idle_members(stage):
    stage.topic("jobs", old=500)
    member = stage.member().commit(0)
    offsets = iter(range(1, 500))
    stage.repeat(lambda: (stage.member(client="idle"), stage.ended.wait()), 0)
    stage.write("jobs")
    stage.repeat(lambda: (member.heartbeat(), member.commit(next(offsets))), 1)


def added_partition(stage):
    """The member keeps up with the only partition that it knows."""
    stage.topic("live")
    stage.write("live")
    stage.consume("billing", 2)
    stage.kr("topic", "add-partitions", "live", 2, "--yes")
    stage.kr("produce", "live", "-p", 1, "-T", "-1h", stdin=b"record\n" * 50)


def forgotten_group(stage):
    stuck_group(stage).leave()
    stage.kr("topic", "trim", "jobs", "--to", "100", "--yes")
    stage.write("jobs")


def partition_left_behind(stage):
    """The member keeps up with jobs-0, and commits nothing more in jobs-1."""
    stage.topic("jobs", "1:2:3,2:3:1")
    stage.kr("produce", "jobs", "-p", 1, "-T", "-1h", stdin=b"record\n" * 50)
    member = stage.member(partitions=2).commit(0)
    stage.write("jobs")
    stage.repeat(lambda: member.commit(stage.written["jobs"], only=[0]), 3)


def low_quota(stage):
    """The member reads one record a second, which is all that its quota allows."""
    stage.topic("jobs")
    stage.kr("produce", "jobs", "-T", "-1h", stdin=(b"x" * 1000 + b"\n") * 500)
    stage.kr("quota", "set", "--client-id", "app", "consumer_byte_rate=1000", "--yes")
    member, offsets = stage.member().commit(1), iter(range(2, 500))
    stage.write("jobs")
    stage.repeat(lambda: member.commit(next(offsets)), 1)


def expiring_records(stage):
    stuck_group(stage, "1:2:3", "-C", "retention.ms=70m")


def lost_records(stage):
    stuck_group(stage)
    stage.kr("topic", "trim", "jobs", "--to", "100", "--yes")


def stuck_rebalance(stage):
    stuck_group(stage)
    stage.repeat(stage.member, 0)


def rebalance_loop(stage):
    stuck_group(stage).leave()
    keep_rebalancing(stage)


def loop_without_lag(stage):
    stage.topic("jobs")
    keep_rebalancing(stage)


def keep_rebalancing(stage):
    stage.repeat(stage.member(client="healthy").heartbeat, 2)
    stage.repeat(lambda: stage.member(client="crashing").leave(), 0)


def slow_polls(stage):
    """The only member leaves after each batch, as when it exceeds max.poll.interval.ms, and so never commits."""
    members = [stuck_group(stage)]
    stage.repeat(lambda: (members.pop().leave(), members.append(stage.member())), 5)


def open_transaction(stage, is_registered, age):
    """Writes a record of this age to `jobs`. The coordinator knows of the transaction only if it is registered."""
    connection = coordinator(stage.cluster.bootstrap, "old", 1)
    request = {"TransactionalId": "old", "TransactionTimeoutMs": 900_000}
    producer = until("the id is known", lambda: (found := connection.ask("InitProducerId", 4, request))["ErrorCode"] == 0 and found)
    if is_registered:
        fields = producer | request | {"Topics": [{"Name": "jobs", "Partitions": [0]}]}
        names = ("TransactionalId", "ProducerId", "ProducerEpoch", "Topics")
        connection.ask("AddPartitionsToTxn", 3, {f"V3AndBelow{name}": fields[name] for name in names})

    records = batch(producer["ProducerId"], producer["ProducerEpoch"], 0, age=age)
    data = [{"Name": "jobs", "PartitionData": [{"Index": 0, "Records": records}]}]
    connect(stage.brokers[0]).ask("Produce", 8, {"TransactionalId": "old", "Acks": -1, "TimeoutMs": 5000, "TopicData": data})


def hanging_transaction(stage):
    stage.topic("jobs")
    open_transaction(stage, is_registered=False, age=3600)
    stage.member().commit(0)


def dead_producer(stage):
    stage.topic("jobs")
    open_transaction(stage, is_registered=True, age=750)
    stage.member().commit(0)


def aborted_records(stage):
    """The group has nothing to read: each new producer aborts the transaction of the one before."""
    stage.topic("jobs")
    open_transaction(stage, is_registered=True, age=3600)
    open_transaction(stage, is_registered=True, age=0)
    stage.member().commit(0)
    stage.repeat(lambda: open_transaction(stage, is_registered=True, age=0), 2)


def offline_partition(stage):
    stuck_group(stage, "3", "-C", "min.insync.replicas=1")
    stage.fail("kill", 3)


def rebalance_without_quorum(stage):
    """The group has no lag, because that could be measured only if the leader of `jobs` happens to survive."""
    stage.topic("jobs")
    stage.member().commit(0)
    stage.repeat(stage.member, 0)
    described = json.loads(stage.kr("group", "describe", "billing", "-o", "json").stdout)["items"][0]
    stage.fail("kill", *{1, 2, 3} - {described["coordinator"]})


def cut_off_controller(stage):
    """Clients ask the node that is cut off first."""
    node = stage.controller()
    stage.dev("partition", node)
    stage.cluster.bootstrap = stage.brokers[node - 1]


def slow_links(stage, *words):
    for partition in range(3):
        stage.write("orders", partition)
    stage.dev("slow", *words, "--delay", "5s")


def failed_disk(stage):
    stage.dev("fail-disk", 2, "--log-dir", 2)
    for partition in range(3):
        stage.write("orders", partition)


def failed_disk_and_loop(stage):
    """The disk fails first, because scripted members do not follow a coordinator that moves."""
    failed_disk(stage)
    until("the broker has noticed", lambda: stage.items("doctor", "--only", "B03"), poll=0.3)
    rebalance_loop(stage)


def throttled_follower(stage):
    stage.kr("topic", "config", "set", "orders", "follower.replication.throttled.replicas=*", "--yes")
    stage.kr("broker", "config", "set", 3, "follower.replication.throttled.rate=1024", "--yes")
    fall_behind(stage)


def throttled_leader(stage):
    stage.kr("topic", "config", "set", "orders", "leader.replication.throttled.replicas=*", "--yes")
    stage.kr("broker", "config", "set", 1, "leader.replication.throttled.rate=1024", "--yes")
    fall_behind(stage)


def fall_behind(stage):
    """Lets broker 3 miss 30 MB of orders-0."""
    stage.stop(3)
    stage.kr("produce", "orders", "-p", 0, "-z", "none", stdin=(b"x" * 10_000 + b"\n") * 3_000)
    stage.start(3)


def flapping_broker(stage):
    node = min({2, 3} - {stage.controller()})
    for _ in range(3):
        stage.stop(node, "pause")
        stage.fail("resume", node)
        stage.kr("wait", "--for", "isr-full", "--timeout", "100s")


def unclean_election(stage):
    stage.topic("cache", "3:2", "-C", "min.insync.replicas=1")
    stage.stop(2)
    stage.kr("produce", "cache", stdin=b"record\n" * 100)
    stage.stop(3)
    stage.start(2)
    stage.kr("partition", "leaders", "elect", "--unclean", "cache-0", "--yes")
    stage.start(3)
    stage.kr("wait", "--for", "isr-full", "--timeout", "100s")


def restart_below_min_isr(stage):
    stage.topic("strict", "1:2:3", "-C", "min.insync.replicas=3")
    stage.stop(3)


def wrong_port(stage):
    stage.view_options = ("--address-map", f"{stage.brokers[1]}=127.0.0.1:{free_ports(1)[0]}")


def misrouted_broker(stage):
    """The address of broker 2 leads to broker 1, under another name."""
    host, port = stage.brokers[0].rsplit(":", 1)
    other_name = "localhost" if host == "127.0.0.1" else "127.0.0.1"
    stage.view_options = ("--address-map", f"{stage.brokers[1]}={other_name}:{port}")


def connection_limit(stage):
    stage.kr("broker", "config", "set", 3, "listener.name.plaintext.max.connections=1", "--yes", "--timeout", "10s", check=False)


def rolling_restart(stage):
    def restart_all():
        for node in (1, 2, 3):
            stage.kr("broker", "can-stop", node, "--wait", "100s")
            stage.stop(node)
            time.sleep(5)
            stage.start(node)
        stage.kr("wait", "--for", "isr-full", "--timeout", "100s")

    stage.meanwhile = restart_all


def busy_groups(stage):
    """Groups that are all healthy."""
    stage.topic("jobs", old=500)
    stage.topic("live")
    stage.write("live")
    stage.member("idle").commit(500)
    stage.member("retired").commit(1).leave()
    stage.member("moved-on").commit(1).leave()
    stage.consume("moved-on", 5)
    stage.consume("usual", 5)
    stage.consume("rare", 45)
    stage.consume("connect-files", 60, "connector-consumer-files-0")
    stage.consume("counts", 30, "counts-1-StreamThread-1-consumer")
    stage.member("never-commits", "live")
    replay, offsets = stage.member("replay").commit(0), iter(range(500))
    stage.repeat(lambda: replay.commit(next(offsets)), 1)

    def run_batch():
        member = stage.member("batch", "live")
        time.sleep(3)
        member.commit(stage.written["live"]).leave()

    stage.repeat(run_batch, 8)


def rare_commits(stage):
    """A sink and a job without members, which both last committed five minutes ago."""
    stage.topic("jobs")
    stage.kr("produce", "jobs", "-T", "-5m", stdin=b"record\n" * 50)
    stage.member("sink").commit(0)
    stage.kr("group", "create", "checkpoints", "--topic", "jobs", "--to", "earliest", "--yes")
    stage.write("jobs")


def autoscaler(stage):
    """A second member runs for 45 of every 90 seconds."""
    stage.topic("live")
    stage.write("live")
    member = stage.member(topic="live")
    stage.repeat(lambda: (member.heartbeat(), member.commit(stage.written["live"])), 1)

    def scale():
        extra = stage.member(topic="live")
        stage.ended.wait(45)
        extra.leave()
        stage.ended.wait(45)

    stage.repeat(scale, 0)


def deployment(stage):
    """Replaces three members, one every eight seconds."""
    stage.topic("jobs")

    def run(seconds):
        member, end = stage.member(), time.monotonic() + seconds
        while time.monotonic() < end and not stage.ended.wait(1):
            member.heartbeat()
        member.leave()

    for lifetime in (8, 16, 24):
        stage.repeat(lambda lifetime=lifetime: (run(lifetime), run(600)), 0)


def throttled_move(stage):
    stage.topic("large", "1:2")
    stage.kr("produce", "large", "-z", "none", stdin=(b"x" * 10_000 + b"\n") * 3_000)
    plan = json.dumps({"version": 1, "partitions": [{"topic": "large", "partition": 0, "replicas": [1, 3]}]})
    stage.kr("topic", "config", "set", "large", "follower.replication.throttled.replicas=0:3")
    stage.kr("broker", "config", "set", 3, "follower.replication.throttled.rate=10240")
    stage.kr("reassign", "run", "-", "--no-wait", "--yes", stdin=plan.encode())
