"""Runs the command line tools of Apache Kafka. Short calls share one JVM, and long-running tools get their own."""

import os
import pathlib
import subprocess
import threading

from waiting import Background, run

CACHE = pathlib.Path(os.environ["KR_INTEROP_CACHE"])

_TOOLS = {
    "kafka-acls": "org.apache.kafka.tools.AclCommand",
    "kafka-broker-api-versions": "org.apache.kafka.tools.BrokerApiVersionsCommand",
    "kafka-client-metrics": "org.apache.kafka.tools.ClientMetricsCommand",
    "kafka-cluster": "org.apache.kafka.tools.ClusterTool",
    "kafka-configs": "org.apache.kafka.tools.ConfigCommand",
    "kafka-console-consumer": "org.apache.kafka.tools.consumer.ConsoleConsumer",
    "kafka-console-producer": "org.apache.kafka.tools.ConsoleProducer",
    "kafka-console-share-consumer": "org.apache.kafka.tools.consumer.ConsoleShareConsumer",
    "kafka-consumer-groups": "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand",
    "kafka-delegation-tokens": "org.apache.kafka.tools.DelegationTokenCommand",
    "kafka-delete-records": "org.apache.kafka.tools.DeleteRecordsCommand",
    "kafka-dump-log": "org.apache.kafka.tools.DumpLogSegments",
    "kafka-features": "org.apache.kafka.tools.FeatureCommand",
    "kafka-get-offsets": "org.apache.kafka.tools.GetOffsetShell",
    "kafka-leader-election": "org.apache.kafka.tools.LeaderElectionCommand",
    "kafka-log-dirs": "org.apache.kafka.tools.LogDirsCommand",
    "kafka-metadata-quorum": "org.apache.kafka.tools.MetadataQuorumCommand",
    "kafka-metadata-shell": "org.apache.kafka.shell.MetadataShell",
    "kafka-producer-perf-test": "org.apache.kafka.tools.ProducerPerformance",
    "kafka-reassign-partitions": "org.apache.kafka.tools.reassign.ReassignPartitionsCommand",
    "kafka-share-groups": "org.apache.kafka.tools.consumer.group.ShareGroupCommand",
    "kafka-storage": "kafka.tools.StorageTool",
    "kafka-streams-application-reset": "org.apache.kafka.tools.StreamsResetter",
    "kafka-streams-groups": "org.apache.kafka.tools.streams.StreamsGroupCommand",
    "kafka-topics": "org.apache.kafka.tools.TopicCommand",
    "kafka-transactional-copier": "org.apache.kafka.tools.TransactionalMessageCopier",
    "kafka-transactions": "org.apache.kafka.tools.TransactionsCommand",
    "kafka-verifiable-consumer": "org.apache.kafka.tools.VerifiableConsumer",
    "kafka-verifiable-producer": "org.apache.kafka.tools.VerifiableProducer",
}
# Main classes that differ in older versions.
_MOVED = {
    ("4.1", "kafka-configs"): "kafka.admin.ConfigCommand",
    ("4.1", "kafka-dump-log"): "kafka.tools.DumpLogSegments",
    ("3.9", "kafka-configs"): "kafka.admin.ConfigCommand",
    ("3.9", "kafka-acls"): "kafka.admin.AclCommand",
    ("3.9", "kafka-broker-api-versions"): "kafka.admin.BrokerApiVersionsCommand",
    ("3.9", "kafka-console-producer"): "kafka.tools.ConsoleProducer",
    ("3.9", "kafka-dump-log"): "kafka.tools.DumpLogSegments",
}

_JVM = ["java", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Djava.awt.headless=true"]


def java(version, *options, jars=()):
    """Returns the `java` command for a Kafka version and further jars. The caller appends the main class and its arguments."""
    classes = ":".join([str(CACHE / f"tools-{version}"), str(CACHE / f"kafka-{version}" / "*"), *map(str, jars)])
    logs = pathlib.Path(__file__).parent.parent / "apache"
    if version.startswith(("2.", "3.")):
        logging = [f"-Dlog4j.configuration=file:{logs}/log4j.properties", "-Dkr.level=ERROR"]
    else:
        logging = [f"-Dlog4j2.configurationFile={logs}/log4j2.properties"]
    return [*_JVM, *logging, *options, "-cp", classes]


class Result:
    """Exit status and output of a tool."""

    def __init__(self, status, out, err):
        self.status, self.out, self.err = status, out, err


class KafkaTools:
    """The tools of one version. `options` are for their JVM, and `launcher` is a command that starts it."""

    def __init__(self, version, scratch, *options, launcher=(), jars=()):
        self.version = version
        self.scratch = scratch
        self._calls = 0
        self._lock = threading.Lock()
        self._jvm = None
        self._java = [*launcher, *java(version, "-Xmx512M", *options, jars=jars)]

    def __enter__(self):
        return self

    def __exit__(self, *_):
        if self._jvm:
            self._jvm.stdin.close()
            self._jvm.kill()
            self._jvm.wait()
            self._jvm.stdout.close()

    def call(self, tool, *args, stdin="/dev/null", check=True):
        """Runs a tool to completion in the shared JVM, one at a time. `stdin` is a file or a named pipe."""
        with self._lock:
            if self._jvm is None:
                self._jvm = subprocess.Popen(
                    [*self._java, "Tools"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True
                )
            self._calls += 1
            out = self.scratch / f"{self.version}-{self._calls:03}-{tool}.out"
            err = out.with_suffix(".err")
            fields = [stdin, out, err, self._class(tool), *args]
            self._jvm.stdin.write("\t".join(map(str, fields)) + "\n")
            self._jvm.stdin.flush()
            answer = self._jvm.stdout.readline()
        done = Result(answer.strip(), out.read_text(errors="replace"), err.read_text(errors="replace"))
        if check and done.status != "0":
            raise AssertionError(
                f"{tool} {' '.join(map(str, args))} of {self.version}\n"
                f"ended with {done.status or 'its JVM'}\n{done.out[-3000:]}{done.err[-3000:]}"
            )
        return done

    def run(self, tool, *args):
        """Runs a tool in a JVM of its own."""
        return run([*self._java, self._class(tool), *args])

    def start(self, tool, *args, out):
        """Starts a tool in the background."""
        return Background([*self._java, self._class(tool), *args], out)

    def _class(self, tool):
        return _MOVED.get((self.version.rpartition(".")[0], tool), _TOOLS[tool])
