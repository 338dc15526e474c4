"""Releases under test, from ../versions.toml. `python3 versions.py` prints the versions of Apache Kafka for `install`."""

import os
import pathlib
import tomllib

_FILE = pathlib.Path(__file__).parent.parent / "versions.toml"
_TABLES = tomllib.loads(_FILE.read_text())

# True for `run --short`, which leaves out old releases.
SHORT = "KR_INTEROP_SHORT" in os.environ

CLIENTS: dict[str, list[str]] = {name: releases[:1] if SHORT else releases for name, releases in _TABLES["clients"].items()}
COMPANIONS: dict[str, list[str]] = _TABLES["companions"]
SERIALIZERS: dict[str, list[str]] = _TABLES["serializers"]
# Apache Kafka versions whose clients and tools run against `kr dev`, and whose brokers `kr` runs against.
TOOLS: list[str] = CLIENTS["apache-kafka"]
BROKERS: list[str] = list(_TABLES["brokers"].values())
ZOOKEEPER, OLDER, NEWEST = (_TABLES["brokers"][name] for name in ("zookeeper", "older", "newest"))
OLDEST: str = _TABLES["upgrade"]["oldest"]
MIDDLE_ZOOKEEPER: str = _TABLES["outage"]["middle"]
# Releases and modes that many production clusters still have.
OLDEST_ZOOKEEPER = {"version": OLDEST, "mode": "zookeeper"}
LAST_ZOOKEEPER = {"version": ZOOKEEPER, "mode": "zookeeper"}
OLD_KRAFT = {"version": ZOOKEEPER, "mode": "kraft"}
TESTCONTAINERS: dict[str, str] = _TABLES["testcontainers"]
AVRO: str = _TABLES["avro"]["java"]
COMPOSE: str = _TABLES["docker"]["compose"]
STRIMZI_OAUTH: str = _TABLES["strimzi"]["oauth"]
KEYCLOAK: str = _TABLES["keycloak"]["server"]
APICURIO: dict[str, str] = _TABLES["apicurio"]
SPRING_BOOT: dict[str, str] = _TABLES["spring"]

if __name__ == "__main__":
    print(*sorted({*TOOLS, *BROKERS, *([] if SHORT else [OLDEST, MIDDLE_ZOOKEEPER])}))
