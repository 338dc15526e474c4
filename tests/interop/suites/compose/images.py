"""Start rules of the images that do not run here: the settings that variables yield, and the variables that an image refuses.

The rules follow the public start scripts of bitnami/kafka 3.7 and debezium/kafka 3.1. They share nothing with `kr`.
TLS, SASL and mounted properties files are left out.
"""

import dataclasses
import re
from collections.abc import Callable

# Settings of Kafka's example files, which Bitnami and Debezium edit.
_EXAMPLE = {
    "num.partitions": "1",
    "log.retention.hours": "168",
    "offsets.topic.replication.factor": "1",
    "transaction.state.log.replication.factor": "1",
    "transaction.state.log.min.isr": "1",
}
_KRAFT_EXAMPLE = _EXAMPLE | {"controller.quorum.voters": "1@localhost:9093", "controller.listener.names": "CONTROLLER"}
_KRAFT_BROKER_EXAMPLE = _KRAFT_EXAMPLE | {
    "inter.broker.listener.name": "PLAINTEXT",
    "listener.security.protocol.map": "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT",
}
_EXAMPLES = {
    "zookeeper": _EXAMPLE | {"group.initial.rebalance.delay.ms": "0"},
    "controller": _KRAFT_EXAMPLE | {"process.roles": "controller"},
    "broker": _KRAFT_BROKER_EXAMPLE | {"process.roles": "broker"},
    "combined": _KRAFT_BROKER_EXAMPLE | {"process.roles": "broker,controller"},
}
# Settings that Bitnami also accepts without CFG_, as far as a migration meets them.
_BITNAMI_OLD_NAMES = re.compile(
    "KAFKA_((BROKER|NODE)_ID|PROCESS_ROLES|CONTROLLER_QUORUM_VOTERS|ZOOKEEPER_CONNECT|LOG_DIRS|NUM_PARTITIONS|(ADVERTISED_)?LISTENERS"
    "|INTER_BROKER_LISTENER_NAME|LISTENER_SECURITY_PROTOCOL_MAP|(DEFAULT|OFFSETS_TOPIC|TRANSACTION_STATE_LOG)_REPLICATION_FACTOR)"
)


class StartRefused(AssertionError):
    """The start script of the image would end with an error."""


@dataclasses.dataclass
class Start:
    """Result of a start script."""

    settings: dict
    # Id with which empty storage is formatted. None in ZooKeeper mode.
    cluster_id: str | None = None


def _require(variables, *names):
    for name in names:
        if not variables.get(name):
            raise StartRefused(f"{name} is required")


def _forbid(variables, *names):
    for name in names:
        if variables.get(name):
            raise StartRefused(f"{name} is not allowed")


def _settings(variables, prefix):
    own = {name.removeprefix(prefix): value for name, value in variables.items() if name.startswith(prefix)}
    return {name.lower().replace("_", "."): value for name, value in own.items()}


def _properties_text(settings):
    return "".join(f"{key}={value}\n" for key, value in settings.items())


def _bitnami(variables, _locate):
    # An old name wins over the new one.
    old = {name: value for name, value in variables.items() if _BITNAMI_OLD_NAMES.fullmatch(name)}
    settings = _EXAMPLE | {"log.dirs": "/bitnami/kafka/data"} | _settings(variables, "KAFKA_CFG_") | _settings(old, "KAFKA_")
    if not settings.get("process.roles"):
        _require(settings, "zookeeper.connect")
        return Start(settings)

    _require(settings, "node.id", "controller.quorum.voters")
    if settings.get("zookeeper.metadata.migration.enable") != "true":
        _forbid(settings, "zookeeper.connect")
    if "controller" in settings["process.roles"]:
        _require(settings, "controller.listener.names", "listeners")
        if settings["controller.listener.names"] not in settings["listeners"]:
            raise StartRefused("the controller listener is not among the listeners")
    # The image invents a missing id.
    return Start(settings, variables.get("KAFKA_KRAFT_CLUSTER_ID") or "InventedByTheImage000A")


def _debezium(variables, locate):
    cluster_id = variables.get("CLUSTER_ID") or None
    role = (variables.get("NODE_ROLE") or "combined") if cluster_id else "zookeeper"
    node = variables.get("NODE_ID") or variables.get("BROKER_ID") or "1"
    host = variables.get("HOST_NAME") or "127.0.0.1"
    defaults = {
        "listeners": f"PLAINTEXT://{host}:{9093 if role == 'controller' else 9092}",
        "advertised.listeners": f"PLAINTEXT://{variables.get('ADVERTISED_HOST_NAME') or host}:9092",
    }

    settings = _settings(variables, "KAFKA_")
    settings |= {key: settings.get(key) or default for key, default in defaults.items()}
    settings |= {"node.id": node, "broker.id": node, "log.dirs": f"/kafka/data/{node}"}
    settings["zookeeper.connect"] = variables.get("ZOOKEEPER_CONNECT") or ("" if cluster_id else "0.0.0.0:2181")

    # The script edits a file in a volume and removes no line, so a setting outlives its variable.
    file = locate("/kafka/config") / f"{role}.properties"
    earlier = dict(line.split("=", 1) for line in file.read_text().splitlines()) if file.exists() else _EXAMPLES[role]
    file.write_text(_properties_text(earlier | settings))
    return Start(earlier | settings, cluster_id)


@dataclasses.dataclass
class Image:
    """Properties of an image. `start` takes the variables, and a function that finds a path of the container on this machine."""

    start: Callable
    # Directories that get anonymous volumes.
    declared_volumes: tuple = ()


IMAGES = {
    "bitnami/kafka:3.9.0": Image(_bitnami),
    "quay.io/debezium/kafka:3.1": Image(_debezium, ("/kafka/data", "/kafka/config")),
}
