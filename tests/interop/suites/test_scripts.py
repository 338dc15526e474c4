"""`kr` under the names of Kafka's scripts prints and does what they do. Each side has its own cluster, and gets the same calls."""

import pathlib
import re
import time
import unittest

from cluster import KR, Cluster
from kafka_tools import KafkaTools
from versions import NEWEST
from waiting import Background, run, until

CALLS = pathlib.Path(__file__).parent.parent / "image" / "script_calls.txt"
PASTED_CALLS = CALLS.with_name("pasted_calls.txt")


def comparable(script, output):
    """Masks ids, ports and times. Kafka's tools list everything but records in the order of a hash map."""
    output = re.sub(r"(?<=TopicId: )\S+|(?<=127.0.0.1:)\d+|(?<=CreateTime:)\d+|kr-[-\w]{36}|console-consumer-\d+\n", "", output)
    return output if script == "kafka-console-consumer" else sorted(re.split(r", ?|Configs: | are |\n ?(?=\t)|\n", output))


def state(cluster):
    """Returns everything that the calls can change."""
    commands = [
        "export",
        "user list",
        "broker config get --default",
        "offset export --all-groups",
        r"consume --regex [a-z].* -Z -f %t,%p,%o,%k,%v\n",
    ]
    lines = [cluster.admin(*command.split()).stdout.decode().splitlines() for command in commands]
    *settings, records = lines
    return settings, sorted(records)


class Scripts(unittest.TestCase):
    maxDiff = None

    def start(self):
        """Starts a cluster with an active group."""
        cluster = self.enterContext(Cluster("scripts", "-n", "1", "--cluster-id", "scripts", "--topic", "idle:1"))
        self.enterContext(Background(cluster.command("consume", "idle", "-g", "live", "-F"), cluster.home / "live", env=cluster.env))
        until("the group is stable", lambda: b"Stable" in cluster.admin("group", "list").stdout)
        return cluster

    def test_calls_have_kafkas_output_and_exit_code(self):
        theirs, ours = self.start(), self.start()
        tools = self.enterContext(KafkaTools(NEWEST, theirs.home))
        for line in CALLS.read_text().splitlines()[1:]:
            call, _, text = line.partition(" < ")
            script, *words = call.split()
            stdin, link = theirs.home / "input", ours.home / script
            stdin.write_text(text.replace("|", "\n") + "\n")
            link.unlink(missing_ok=True)
            link.symlink_to(KR)
            with self.subTest(line):
                expected = tools.call(script, *words, "--bootstrap-server", theirs.bootstrap, stdin=stdin, check=False)
                done = run([link, *words, "--bootstrap-server", ours.bootstrap], env=ours.env, stdin=stdin.read_bytes(), check=False)
                self.assertEqual(expected.status, str(done.returncode), done.stderr)
                self.assertEqual(comparable(script, expected.out), comparable(script, done.stdout.decode()))

    def test_pasted_calls_have_kafkas_effect_or_change_nothing(self):
        theirs, ours = self.start(), self.start()
        tools = self.enterContext(KafkaTools(NEWEST, theirs.home, "-Duser.timezone=GMT-5"))
        an_hour_ago = time.strftime("%Y-%m-%dT%H:%M:%S.000", time.gmtime(time.time() - 3600))
        stdin = theirs.home / "input"
        expected = state(theirs)

        for line in PASTED_CALLS.read_text().replace("AN_HOUR_AGO", an_hour_ago).splitlines()[1:]:
            call, _, text = line.lstrip("!? ").partition(" < ")
            script, *words = call.split()
            stdin.write_text(text.replace("|", "\n") + "\n")
            pasted = [KR, f"{script}.sh", *words, "--bootstrap-server", ours.bootstrap]
            options = {"env": ours.env | {"TZ": "EST5"}, "stdin": stdin.read_bytes()}

            with self.subTest(line):
                if line.startswith(("!", "?")):
                    self.assertEqual(1, run(pasted, check=False, **options).returncode)
                    self.assertEqual(expected, state(ours))
                    pasted.append("--yes")
                if not line.startswith("!"):
                    tools.call(script, *words, "--bootstrap-server", theirs.bootstrap, stdin=stdin)
                    expected = state(theirs)
                    run(pasted, **options)
                    self.assertEqual(expected, state(ours))
