"""Base class of the admin suites, which run `kr` and Apache's tools on the same cluster."""

import json
import pathlib
import time

from cluster import KR
from kafka_tools import KafkaTools
from waiting import POLL, Background, run, until

_PAGES = {path.stem for path in (pathlib.Path(__file__).parents[3] / "man").glob("kr-*.1")}
# Commands that do not contact a cluster, or that are tested elsewhere.
_NOT_COVERED = ("kr-context", "kr-dev", "kr-completion", "kr-man", "kr-tui", "kr-migrate", "kr-group-regex", "kr-schema", "kr-connect")


class AdminSuite:
    """Mixin for a `unittest.TestCase`. All tests share one cluster, and each uses its own topics and groups."""

    # Features that the cluster lacks, each with a pattern for the error of `kr`.
    lacks = {}
    # Ids of its nodes; all of them are brokers.
    nodes = (1, 2, 3)

    @classmethod
    def setUpClass(cls):
        cls.ran = set()
        cls.cluster = cls.enterClassContext(cls.target())
        cls.tools = getattr(cls.cluster, "tools", None)
        if cls.tools is None:
            cls.tools = cls.enterClassContext(KafkaTools(cls.tools_version, cls.cluster.home))

    @classmethod
    def target(cls):
        """Returns the cluster under test."""
        raise NotImplementedError

    def kr(self, *words, check=True, **options):
        """Runs `kr` on the cluster."""
        words = self.mark_as_run(words)
        return self.cluster.admin(*words, check=check, **options)

    def mark_as_run(self, words):
        """Marks a command as run and returns its arguments as strings."""
        words = [str(word) for word in words]
        pages = ["-".join(["kr", *words[:depth]]) for depth in (4, 3, 2, 1)]
        self.ran.add(next((page for page in pages if page in _PAGES), words[0]))
        return words

    def items(self, *words, **options):
        """Runs `kr` with `-o json` and returns the items."""
        return self.document(*words, **options)["items"]

    def item(self, *words, **options):
        """Runs `kr` with `-o json` and returns the only item."""
        items = self.items(*words, **options)
        self.assertEqual(1, len(items), items)
        return items[0]

    def document(self, *words, **options):
        """Runs `kr` with `-o json` and returns the document, which must have a kind and no errors."""
        output = json.loads(self.kr(*words, "-o", "json", **options).stdout)
        self.assertRegex(output["kind"], r"^kr\.[a-z.-]+/v1$")
        self.assertEqual([], output["errors"])
        return output

    def refused(self, code, pattern, *words, **options):
        """Runs `kr` and checks that it exits with `code` and that its stderr matches `pattern`."""
        done = self.kr(*words, check=False, **options)
        output = done.stderr.decode()
        self.assertEqual(code, done.returncode, f"kr {' '.join(map(str, words))}\n{done.stdout.decode()}{output}")
        self.assertRegex(output, pattern)
        self.assertNotIn("panicked", output)
        return output

    def has(self, what, *words, code=1):
        """Returns true if the cluster has the feature. Otherwise checks that this command of `kr` exits with `code`."""
        if what not in self.lacks:
            return True
        self.refused(code, self.lacks[what], *words)
        return False

    def tool(self, name, *words, **options):
        """Runs one of Apache's tools on the cluster and returns what it prints."""
        parts = [part for word in words for part in (word.split() if isinstance(word, str) else word)]
        # --bootstrap-server comes before the subcommand, except in kafka-cluster.
        at = 1 if name == "kafka-cluster" else 0
        parts[at:at] = ["--bootstrap-server", self.cluster.bootstrap]
        done = self.tools.call(name, *parts, **options)
        return done.out

    def background(self, *words, out, stdin=None):
        """Starts `kr` in the background."""
        return Background(
            self.cluster.command(*self.mark_as_run(words)), out, env=self.cluster.env, **({"stdin": stdin} if stdin else {})
        )

    def agree(self, theirs, ours, wanted=None, fits=None, seconds=20):
        """Waits until Apache's tool and `kr` report the same value, and returns it.

        The value must also equal `wanted` and satisfy `fits`, if given. Errors are retried: the tool and `kr` may ask
        different brokers, and a broker cannot describe a new resource until its metadata has caught up.
        """
        deadline = time.monotonic() + seconds
        while True:
            try:
                reference, seen = theirs(), ours()
            except AssertionError:
                if time.monotonic() > deadline:
                    raise
                time.sleep(POLL)
                continue
            if time.monotonic() > deadline:
                break
            if reference == seen and (wanted is None or seen == wanted) and (fits is None or fits(seen)):
                return seen
            time.sleep(POLL)
        self.assertEqual(reference, seen)
        self.assertTrue(wanted is None or wanted == seen, f"expected {wanted}, got {seen}")
        self.assertTrue(fits is None or fits(seen), f"unexpected value: {seen}")
        return seen

    def create(self, topic, partitions=3, replicas=3, *options):
        """Creates a topic and waits until all replicas are in sync."""
        # A controller that takes over during the request may have created it already.
        self.kr("topic", "create", topic, "-p", partitions, "-r", replicas, "--if-not-exists", *options)
        self.settle(topic)

    def assign(self, topic, *replicas):
        """Creates a topic with these brokers for each partition."""
        self.kr("topic", "create", topic, "--assign", ",".join(":".join(map(str, part)) for part in replicas))
        self.settle(topic)

    def settle(self, topic):
        """Waits until all replicas of the topic are in sync and every broker knows the topic."""
        self.kr("wait", "--for", f"topic={topic}", "--for", f"isr-full={topic}", "--interval", "50ms")
        for address in self.cluster.bootstrap.split(","):
            describe = [KR, "topic", "describe", topic, "-b", address]
            knows = lambda: run(describe, env=self.cluster.env, check=False).returncode == 0
            until(f"{address} knows {topic}", knows, 20)

    def fill(self, topic, values, *options):
        """Writes a record for each value."""
        self.kr("produce", topic, *options, stdin="".join(f"{value}\n" for value in values).encode())

    def test_zz_every_command_was_run(self):
        """Runs last. Checks that the suite ran every command that has a manual page and contacts a cluster."""
        leaves = {page for page in _PAGES if not any(other.startswith(f"{page}-") for other in _PAGES)}
        missing = {page for page in leaves - self.ran if not page.startswith(_NOT_COVERED)}
        self.assertEqual(set(), missing)
