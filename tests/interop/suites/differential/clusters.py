"""Starts Apache Kafka and `kr dev` with the same nodes and settings."""

import contextlib
import pathlib
import re
import socket

from apache_cluster import ApacheCluster
from cluster import Cluster
from versions import NEWEST
from waiting import until

from differential.administration import BROKER, INTERNAL_TOPICS
from differential.records import SPREAD
from differential.security import PASSWORD, USER
from differential.side import Side, Target

_HOUR_MS = 3_600_000
_INTERNAL = ("offsets.topic", "transaction.state.log", "share.coordinator.state.topic")
# No timer ends a session or a lock during a scenario, and assignments follow at once.
_SETTINGS = {
    "auto.create.topics.enable": "true",
    "auto.leader.rebalance.enable": "false",
    "authorizer.class.name": "",
    "broker.session.timeout.ms": 120_000,
    "controller.quorum.append.linger.ms": 0,
    "controller.quorum.fetch.timeout.ms": 20_000,
    "delegation.token.secret.key": "interop",
    "group.initial.rebalance.delay.ms": 0,
    "group.streams.initial.rebalance.delay.ms": 0,
    "group.coordinator.append.linger.ms": 0,
    "share.coordinator.append.linger.ms": 0,
    "log.retention.ms": -1,
    "super.users": f"User:ANONYMOUS;User:{USER}",
    "num.network.threads": 2,
    "num.io.threads": 2,
    "background.threads": 2,
    "log.cleaner.threads": 1,
}
for _kind in ("consumer", "share", "streams"):
    _SETTINGS |= {f"group.{_kind}.{limit}session.timeout.ms": _HOUR_MS for limit in ("", "max.")}
    _SETTINGS |= {f"group.{_kind}.assignment.interval.ms": 0}
# Apache Kafka computes assignments in the background otherwise.
_OFFLOAD = {f"group.{kind}.assignor.offload.enable": "false" for kind in ("consumer", "share", "streams")}
_SECURED = {
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
    "sasl.enabled.mechanisms": "PLAIN",
    "listener.name.sasl_plaintext.plain.sasl.jaas.config":
        f'org.apache.kafka.common.security.plain.PlainLoginModule required user_{USER}="{PASSWORD}";',
}  # fmt: skip


def _settings(count, is_secured):
    settings = _SETTINGS | {"default.replication.factor": count, "min.insync.replicas": min(2, count)}
    settings |= {f"{topic}.replication.factor": count for topic in _INTERNAL}
    settings |= {f"{topic}.num.partitions": 2 for topic in _INTERNAL}
    settings |= {f"{topic}.min.isr": min(2, count) for topic in _INTERNAL[1:]}
    return settings | (_SECURED if is_secured else {})


class _Apache(ApacheCluster):
    """Nodes with one log directory, and optionally a listener with SASL but without TLS."""

    def __init__(self, count, is_secured):
        super().__init__("differential", NEWEST, nodes=range(1, count + 1), settings=_settings(count, is_secured) | _OFFLOAD)
        self._has_sasl = is_secured

    def _broker_properties(self, node):
        path, (plain, sasl, controller) = super()._broker_properties(node), self._ports[node]
        lines = [f"log.dirs={self.log_dir(node)}"]
        if self._has_sasl:
            advertised = f"PLAINTEXT://localhost:{plain},SASL_PLAINTEXT://localhost:{sasl}"
            lines += [f"advertised.listeners={advertised}", f"listeners={advertised},CONTROLLER://localhost:{controller}"]
        path.write_text(path.read_text() + "\n".join([*lines, ""]))
        return path

    def log_dir(self, node):
        return self.home / f"node-{node}" / "data"

    def targets(self):
        listeners = ("broker", "sasl" if self._has_sasl else None, "controller")
        return {Target(name, node): port for node, ports in self._ports.items() for name, port in zip(listeners, ports) if name}


class Clusters(contextlib.ExitStack):
    """Both clusters. The first broker is the coordinator of all groups and transactions."""

    def __init__(self, schemas, count=1, is_secured=False):
        super().__init__()
        self._schemas, self._count, self._is_secured = schemas, count, is_secured

    def __enter__(self):
        try:
            self._start()
        except BaseException:
            self.close()
            raise
        return self

    def _start(self):
        settings = _settings(self._count, self._is_secured)
        if self._is_secured:
            settings["listeners"] = "PLAINTEXT://localhost:0,SASL_PLAINTEXT://localhost:0"
        options = [word for name, value in settings.items() for word in ("--set", f"{name}={value}")]
        self.ours = self.enter_context(Cluster("differential", "-n", self._count, "--profile", "real", *options))
        self._apache = self.enter_context(_Apache(self._count, self._is_secured))
        unused = self.enter_context(socket.socket())
        unused.bind(("127.0.0.1", 0))
        nodes = self.ours.status()["nodes"]
        ports = {Target(name, node["id"]): node[f"{name}_port"] for node in nodes for name in ("broker", "controller")}
        self.sides = [Side(targets, self._schemas) for targets in (self._apache.targets(), ports)]
        for side in self.sides:
            self.callback(side.close)
            side.add_port(None, unused.getsockname()[1])
            self._prepare(side)

    def _prepare(self, side):
        for node in side.nodes:
            resource = {"ResourceType": BROKER, "ResourceName": str(node), "ConfigurationKeys": ["log.dirs", "listeners"]}
            described = side.ask("DescribeConfigs", 4, {"Resources": [resource]}, node)["Results"][0]["Configs"]
            configs = {config["Name"]: config["Value"] for config in described}
            side.add_log_dir(node, pathlib.Path(configs["log.dirs"]))
            if found := re.search(r"SASL_PLAINTEXT://[^:]*:(\d+)", configs["listeners"]):
                side.add_port(Target("sasl", node), int(found[1]))
        if self._count > 1:
            until("all brokers are unfenced", lambda: len(side.ask("Metadata", 12, {})["Brokers"]) == self._count)
            compacted = [{"Name": "cleanup.policy", "Value": "compact"}]
            topics = [_assigned(name, [side.nodes] * 2) | {"Configs": compacted} for name in INTERNAL_TOPICS]
            topics += [_assigned(name, replicas) for name, replicas in SPREAD.items()]
            side.succeed("CreateTopics", 7, {"Topics": topics, "timeoutMs": 30_000})
        side.load_coordinators()

    def stop(self, node):
        """Shuts a node down in both clusters, and waits until it is fenced."""
        self._apache.nodes[node].terminate()
        self.ours.kr("dev", "stop", node, "--wait", "--name", self.ours.name)
        self._apache.nodes[node].wait(120)
        for side in self.sides:
            side.stopped(node)
            until("the broker is fenced", lambda: len(side.ask("Metadata", 12, {})["Brokers"]) == len(side.nodes), 180)
            side.apply_metadata()


def _assigned(name, replicas):
    assignments = [{"PartitionIndex": at, "BrokerIds": list(brokers)} for at, brokers in enumerate(replicas)]
    return {"Name": name, "NumPartitions": -1, "ReplicationFactor": -1, "Assignments": assignments}
