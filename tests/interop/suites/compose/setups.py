"""Compose files of clusters with ZooKeeper, in the style of each image, and exports of their metadata."""

import dataclasses
import json

from compose.local_image import CONFLUENT_ZOOKEEPER, KAFKA_IMAGE, OLD_KAFKA_IMAGE, UI_IMAGE, ZOOKEEPER_IMAGE

CLUSTER_ID = "Wy3Nh9XHT0OqHZ0MBN1Zqw"

_ZOOKEEPER = """services:
  zookeeper:
    image: {image}
    ports: ["2181:2181"]
    environment:
      ZOOKEEPER_CLIENT_PORT: 2181
      ALLOW_ANONYMOUS_LOGIN: "yes"
"""
_BROKER = """  kafka{id}:
    image: {kafka}
    depends_on: [zookeeper]
    ports: ["{port}:{port}"]
    volumes: ["data{id}:{data}"]
    environment:
      {node_prefix}BROKER_ID: {id}
      {node_prefix}ZOOKEEPER_CONNECT: zookeeper:2181
      {prefix}ADVERTISED_LISTENERS: {advertised}
      {prefix}LISTENER_SECURITY_PROTOCOL_MAP: INSIDE:PLAINTEXT,OUTSIDE:PLAINTEXT
      {prefix}INTER_BROKER_LISTENER_NAME: INSIDE
      {prefix}OFFSETS_TOPIC_REPLICATION_FACTOR: {brokers}
"""


def _port(id):
    return 9091 + id


def _endpoints(id):
    return [f"INSIDE://kafka{id}:1{_port(id)}", f"OUTSIDE://localhost:{_port(id)}"]


@dataclasses.dataclass
class Setup:
    """Images of a project, the data directories of its brokers and of ZooKeeper, and the prefixes of their variables."""

    kafka: str
    zookeeper: str
    data: str
    zookeeper_data: tuple
    prefix: str = "KAFKA_"
    # Prefix of the id and of ZooKeeper's address.
    node_prefix: str = "KAFKA_"
    derives_listeners: bool = False

    def file(self, brokers, zookeeper_volumes=True):
        """Returns a Compose file. The brokers have named volumes, and so has ZooKeeper unless it is told otherwise."""
        ids = range(1, brokers + 1)
        volumes = {f"zookeeper{index}": path for index, path in enumerate(self.zookeeper_data) if zookeeper_volumes}
        text = _ZOOKEEPER.format(image=self.zookeeper)
        if volumes:
            text += f"    volumes: {json.dumps([f'{name}:{path}' for name, path in volumes.items()])}\n"
        for id in ids:
            text += _BROKER.format(id=id, port=_port(id), advertised=",".join(_endpoints(id)), brokers=brokers, **vars(self))
            if not self.derives_listeners:
                text += f"      {self.prefix}LISTENERS: INSIDE://:1{_port(id)},OUTSIDE://:{_port(id)}\n"
        return text + "volumes:\n" + "".join(f"  {name}:\n" for name in [*volumes, *(f"data{id}" for id in ids)])


CONFLUENT = Setup(KAFKA_IMAGE, ZOOKEEPER_IMAGE, "/var/lib/kafka/data", CONFLUENT_ZOOKEEPER, derives_listeners=True)
OLD_CONFLUENT = dataclasses.replace(CONFLUENT, kafka=OLD_KAFKA_IMAGE)
OLD_BITNAMI = Setup("bitnami/kafka:3.9.0", "bitnami/zookeeper:3.9", "/bitnami", ("/bitnami",))
BITNAMI = dataclasses.replace(OLD_BITNAMI, prefix="KAFKA_CFG_", node_prefix="KAFKA_CFG_")
_DEBEZIUM_ZOOKEEPER = ("/zookeeper/data", "/zookeeper/txns")
DEBEZIUM = Setup("quay.io/debezium/kafka:3.1", "quay.io/debezium/zookeeper:3.1", "/kafka/data", _DEBEZIUM_ZOOKEEPER, node_prefix="")

BROKER_VOLUME = f'    volumes: ["data1:{CONFLUENT.data}"]\n'
# In each of these, the data of one service must be copied.
ANONYMOUS_BROKER = CONFLUENT.file(1).replace(BROKER_VOLUME, "").replace("  data1:\n", "")
ANONYMOUS_ZOOKEEPER = CONFLUENT.file(1, zookeeper_volumes=False)

# Clients are anonymous. The broker authenticates to itself, and so do the controllers.
AUTHORIZED = CONFLUENT.file(1).replace("INSIDE:PLAINTEXT", "INSIDE:SASL_PLAINTEXT").replace(
    "      KAFKA_BROKER_ID",
    """      KAFKA_AUTHORIZER_CLASS_NAME: kafka.security.authorizer.AclAuthorizer
      KAFKA_ALLOW_EVERYONE_IF_NO_ACL_FOUND: "true"
      KAFKA_SUPER_USERS: User:node
      KAFKA_SASL_ENABLED_MECHANISMS: PLAIN
      KAFKA_SASL_MECHANISM_INTER_BROKER_PROTOCOL: PLAIN
      KAFKA_LISTENER_NAME_INSIDE_PLAIN_SASL_JAAS_CONFIG: >-
        org.apache.kafka.common.security.plain.PlainLoginModule required username="node" password="secret" user_node="secret";
      KAFKA_BROKER_ID""",
)

# The only listener serves the host, and the broker itself.
LOCALHOST = f"""{_ZOOKEEPER.format(image=ZOOKEEPER_IMAGE)}  kafka1:
    image: {KAFKA_IMAGE}
    depends_on: [zookeeper]
    ports: ["9092:9092"]
    environment:
      KAFKA_BROKER_ID: 1
      KAFKA_ZOOKEEPER_CONNECT: zookeeper:2181
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 1
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://localhost:9092
"""

# Like the real UI, the mock names both ZooKeeper and the broker, and stays connected to ZooKeeper if it is named.
UI = f"""  ui:
    image: {UI_IMAGE}
    depends_on: [zookeeper, kafka1]
    command: [sh, -c, 'zk=$$KAFKA_CLUSTERS_0_ZOOKEEPER; sleep infinity | if [ -n "$$zk" ]; then zookeeper-shell "$$zk"; fi']
    stop_signal: SIGKILL
    environment:
      KAFKA_CLUSTERS_0_BOOTSTRAPSERVERS: kafka1:9092
      KAFKA_CLUSTERS_0_ZOOKEEPER: zookeeper:2181
"""

_WURSTMEISTER_BROKER = """  kafka{id}:
    image: localhost/wurstmeister/kafka
    ports: ["{port}:9092"]
    depends_on: [zookeeper]
    environment:
      - KAFKA_ZOOKEEPER_CONNECT=zookeeper:2181
      - KAFKA_ADVERTISED_HOST_NAME=kafka{id}
      - KAFKA_ADVERTISED_PORT=9092
"""
# No volume, no id, no port for ZooKeeper, and only names of containers.
WURSTMEISTER = "services:\n  zookeeper:\n    image: localhost/wurstmeister/zookeeper\n" + "".join(
    _WURSTMEISTER_BROKER.format(id=id, port=_port(id)) for id in (1, 2, 3)
)
WURSTMEISTER_ADDRESSES = ",".join(f"kafka{id}:9092=localhost:{_port(id)}" for id in (1, 2, 3))

PASSWORD = "between-brokers"
# A broker on the host's network, with JMX, and with SASL between brokers.
HOST_NETWORK = f"""services:
  zookeeper:
    image: {ZOOKEEPER_IMAGE}
    network_mode: host
    volumes: ["snapshots:{CONFLUENT_ZOOKEEPER[0]}", "transactions:{CONFLUENT_ZOOKEEPER[1]}"]
    environment:
      ZOOKEEPER_CLIENT_PORT: 2181
  kafka1:
    image: {KAFKA_IMAGE}
    network_mode: host
    depends_on: [zookeeper]
    volumes: ["data:{CONFLUENT.data}"]
    environment:
      KAFKA_BROKER_ID: 1
      KAFKA_ZOOKEEPER_CONNECT: localhost:2181
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 1
      KAFKA_JMX_PORT: 9101
      KAFKA_ADVERTISED_LISTENERS: INSIDE://localhost:19092,OUTSIDE://localhost:9092
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: INSIDE:SASL_PLAINTEXT,OUTSIDE:PLAINTEXT
      KAFKA_INTER_BROKER_LISTENER_NAME: INSIDE
      KAFKA_SASL_ENABLED_MECHANISMS: PLAIN
      KAFKA_SASL_MECHANISM_INTER_BROKER_PROTOCOL: PLAIN
      KAFKA_LISTENER_NAME_INSIDE_PLAIN_SASL_JAAS_CONFIG: >-
        org.apache.kafka.common.security.plain.PlainLoginModule required
        username="kafka" password="{PASSWORD}" user_kafka="{PASSWORD}";
volumes:
  snapshots:
  transactions:
  data:
"""


def export(brokers):
    """Returns the content of ZooKeeper for `--zk-dump`."""
    nodes = {"/cluster/id": {"version": "1", "id": CLUSTER_ID}, "/controller": {"version": 2, "brokerid": 1}, "/controller_epoch": 1}
    protocols = {"INSIDE": "PLAINTEXT", "OUTSIDE": "PLAINTEXT"}
    for id in range(1, brokers + 1):
        registration = {"version": 5, "jmx_port": -1, "endpoints": _endpoints(id), "listener_security_protocol_map": protocols}
        nodes[f"/brokers/ids/{id}"] = registration
    return json.dumps({path: {"data": json.dumps(data)} for path, data in nodes.items()})
