"""Creates the start scripts of an Apache Kafka distribution from cached jars, for commands that require one."""

from kafka_tools import CACHE

_MAINS = {
    "kafka-server-start.sh": "kafka.Kafka",
    "kafka-storage.sh": "kafka.tools.StorageTool",
    "zookeeper-server-start.sh": "org.apache.zookeeper.server.quorum.QuorumPeerMain",
    "zookeeper-shell.sh": "org.apache.zookeeper.ZooKeeperMainWithTlsSupportForKafka -server",
}
_SCRIPT = """#!/bin/sh
exec java {options} $KAFKA_HEAP_OPTS $KAFKA_JVM_PERFORMANCE_OPTS $KAFKA_LOG4J_OPTS $KAFKA_OPTS -cp '{jars}/*' {main} "$@"
"""


def make(version, home, jars=None, options=""):
    """Writes the start scripts below `home` and returns it. `options` is shell text for the JVM."""
    scripts = home / "bin"
    scripts.mkdir(parents=True)
    for name, main in _MAINS.items():
        script = scripts / name
        script.write_text(_SCRIPT.format(jars=jars or CACHE / f"kafka-{version}", options=options, main=main))
        script.chmod(0o755)
    return home
