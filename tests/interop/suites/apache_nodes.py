"""Apache Kafka nodes that run from given properties files, such as those of `kr dev export`."""

import subprocess

from kafka_tools import java
from waiting import until

_JVM = ("-Xmx320m", "-XX:+UnlockDiagnosticVMOptions", "-XX:-BytecodeVerificationRemote", "-Dkr.level=INFO")


class ApacheNodes:
    """One node for each file. Its log is beside the file. Leaving the context shuts the nodes down, the last one first."""

    def __init__(self, version, files, *jvm_options):
        self._logs = [file.with_suffix(".log") for file in files]
        self._commands = [[*java(version, *_JVM, *jvm_options), "kafka.Kafka", file] for file in files]
        self._processes = []

    def __enter__(self):
        try:
            for command, log in zip(self._commands, self._logs):
                with open(log, "wb") as out:
                    self._processes.append(subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=out, stderr=out))
            until("the nodes have started", self._have_started, 300, self.report)
        except BaseException:
            self.kill()
            raise
        return self

    def __exit__(self, *_):
        try:
            for process in reversed(self._processes):
                process.terminate()
                process.wait(120)
        finally:
            self.kill()

    def kill(self):
        """Kills the nodes."""
        for process in self._processes:
            process.kill()
            process.wait()

    def report(self):
        """Returns the end of each node's log."""
        return "\n".join(f"--- {log}\n{log.read_text(errors='replace')[-3000:]}" for log in self._logs)

    def _have_started(self):
        if any(process.poll() is not None for process in self._processes):
            raise AssertionError(f"a node has ended\n{self.report()}")
        return all(b"Kafka Server started" in log.read_bytes() for log in self._logs)
