"""A cluster of `kr dev fixture`, independent of a test framework."""

import contextlib
import json
import os
import subprocess
import time
import uuid
import warnings
from collections.abc import Iterator, Mapping, Sequence
from typing import Any, Literal, TypedDict

from .program import KrError, find_program

# Number of lines of the cluster's log that `log` returns.
LOG_LINES = 100

# Arguments of kafka-python, by the properties of librdkafka.
KAFKA_PYTHON_NAMES = {
    "security.protocol": "security_protocol",
    "ssl.ca.location": "ssl_cafile",
    "ssl.certificate.location": "ssl_certfile",
    "ssl.key.location": "ssl_keyfile",
    "sasl.mechanism": "sasl_mechanism",
    "sasl.username": "sasl_plain_username",
    "sasl.password": "sasl_plain_password",
}


class Options(TypedDict, total=False):
    """Options of a cluster, as in `kr dev up`. `args` takes all others."""

    #: Path of a cluster file. The other options override its section `dev`.
    file: str | os.PathLike[str]
    nodes: int
    settings: Mapping[str, object]
    secure: Literal["tls", "mtls", "plain", "scram", "oauth"]
    schema_registry: bool
    snapshot: str
    topics: Sequence[str]
    #: True to give each test a new cluster.
    fresh: bool
    args: Sequence[str]


class Kafka:
    """A running cluster. It remembers the topics and faults that were added through it, until `reset`."""

    def __init__(self, description: Mapping[str, Any]) -> None:
        self._description = description
        self._topics: list[str] = []
        self._rules: list[str] = []
        self._may_have_faults = False
        self._since_ms = time.time_ns() // 1_000_000
        self.bootstrap_servers: str = description["bootstrap_servers"]
        self.schema_registry_url: str | None = description["schema_registry_url"]
        #: Variables for an application under test, such as `KAFKA_BOOTSTRAP_SERVERS`.
        self.env: dict[str, str] = dict(description["variables"])

    def __repr__(self) -> str:
        return f"<Kafka {self.bootstrap_servers}>"

    def config(self, user: str | None = None) -> dict[str, Any]:
        """Returns the configuration of confluent-kafka."""
        return dict(self._client_properties(user)["librdkafka"])

    def kafka_python_config(self, user: str | None = None) -> dict[str, Any]:
        """Returns the arguments of kafka-python, and of aiokafka for a cluster without TLS."""
        config = self.config(user)
        if config.get("sasl.mechanism") == "OAUTHBEARER":
            raise KrError("kafka-python needs a token provider of your own for OAuth; config() has the endpoint and the secret")
        login = {name: config[key] for key, name in KAFKA_PYTHON_NAMES.items() if key in config}
        return {"bootstrap_servers": self.bootstrap_servers.split(","), **login}

    def schema_registry_config(self, user: str | None = None) -> dict[str, Any]:
        """Returns the configuration of confluent-kafka's `SchemaRegistryClient`."""
        if self.schema_registry_url is None:
            raise KrError("the cluster has no schema registry; start it with schema_registry=True")
        return dict(self._client_properties(user)["schema_registry"])

    def topic(self, partitions: int = 1, configs: Mapping[str, object] | None = None, *, name: str | None = None) -> str:
        """Creates an empty topic, and returns its name. With `name`, it replaces an existing topic; otherwise the name is new."""
        if isinstance(partitions, str) and not partitions.isdigit():
            raise TypeError(f"the first argument is the number of partitions; use topic(name={partitions!r})")
        if name is None:
            name = f"test-{uuid.uuid4()}"
        else:
            self._reset([f"--topic={name}"])
        self._run("topic", "create", name, f"--partitions={partitions}", *pairs("--config-entry", configs or {}))
        self._topics.append(name)
        return name

    def fault(self, options: str, *more: str) -> str:
        """Adds a rule with the options of `kr dev fault add`, and returns its id. The test fails if it never fires."""
        rule = self._run("dev", "fault", "add", *options.split(), *more, "--output=name").strip()
        self._rules.append(rule)
        return rule

    def kr(self, command: str, *more: str, input: str = "") -> str:
        """Runs `kr` on the cluster, and returns its output. Only the first argument is split at blanks."""
        words = [*command.split(), *more]
        self._may_have_faults |= words[:1] == ["dev"]
        return self._run(*words, input=input)

    def log(self) -> str:
        """Returns the end of the cluster's log."""
        return self._run("dev", "logs", f"--tail={LOG_LINES}")

    def log_of_test(self) -> str:
        """Returns the log and the refused requests since this object was created."""
        return self._run("dev", "fixture", "log", f"--since-ms={self._since_ms}")

    def for_test(self) -> Kafka:
        """Returns the same cluster without remembered topics and faults."""
        return Kafka(self._description)

    def check_faults(self) -> None:
        """Removes the fault rules. Raises `KrError` if one has never fired."""
        rules, self._rules = self._rules, []
        self._reset([f"--rule={rule}" for rule in rules])

    def reset(self) -> None:
        """Like `check_faults`, but also brings back nodes, deletes the topics, and restores those that the options declare."""
        added = [f"--rule={rule}" for rule in self._rules] + [f"--restore={topic}" for topic in self._topics]
        heal = ["--heal", f"--since-ms={self._since_ms}"] if self._may_have_faults else []
        self._rules, self._topics, self._may_have_faults = [], [], False
        self._reset(added + heal)

    def _reset(self, options: list[str]) -> None:
        if options:
            self._run("dev", "fixture", "reset", *options)

    def _client_properties(self, user: str | None) -> Any:
        source = self._description if user is None else json.loads(self._run("dev", "env", f"--user={user}", "--output=jsonl"))
        return source["client_properties"]

    def _run(self, *words: str, input: str = "") -> str:
        env = os.environ | self._description["kr_variables"]
        done = subprocess.run([find_program(), *words], input=input.encode(), env=env, capture_output=True)
        if done.returncode != 0:
            raise KrError(f"kr {' '.join(words)}\n{done.stderr.decode(errors='replace').strip()}")
        return done.stdout.decode(errors="replace")


def pairs(option: str, values: Mapping[str, object]) -> list[str]:
    return [f"{option}={key}={str(value).lower() if isinstance(value, bool) else value}" for key, value in values.items()]


def arguments(options: Options) -> list[str]:
    known = Options.__annotations__
    if unknown := options.keys() - known:
        raise TypeError(f"unknown option {', '.join(sorted(unknown))}; use {', '.join(known)}")
    if isinstance(options.get("topics"), str) or isinstance(options.get("args"), str):
        raise TypeError("topics and args must be lists")
    return [
        *(f"--{name}={value}" for name, value in options.items() if name in ("file", "nodes", "secure", "snapshot")),
        *(["--schema-registry"] if options.get("schema_registry") else []),
        *(["--fresh"] if options.get("fresh") else []),
        *pairs("--set", options.get("settings", {})),
        *(f"--topic={topic}" for topic in options.get("topics", [])),
        *options.get("args", []),
    ]


@contextlib.contextmanager
def start(options: Options | None = None) -> Iterator[Kafka]:
    """Runs a cluster until the end of the `with` block, or until this process dies."""
    command = [find_program(), "dev", "fixture", "start", *arguments(options or {})]
    pipe = subprocess.PIPE
    with subprocess.Popen(command, stdin=pipe, stdout=pipe, stderr=subprocess.STDOUT, encoding="utf-8") as process:
        try:
            assert process.stdout
            messages = ""
            while not (line := process.stdout.readline()).startswith("{"):
                if not line:
                    raise KrError(f"the cluster did not start\n{messages.strip()}")
                messages += line
            process.stdout.close()
            if "warning: " in messages:
                warnings.warn(messages.strip(), stacklevel=3)
            yield Kafka(json.loads(line))
        finally:
            # On Windows, this would skip the clean-up. The cluster also ends with its input, unless a forked child has that.
            if os.name != "nt":
                process.terminate()
