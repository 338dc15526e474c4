"""Generates Compose projects that spread the same kinds of variables over env files, anchors, `extends` and references."""

import json
import random
from dataclasses import dataclass, field

# Only env files contain this word.
SECRET = "kept-out-of-git"
# Image, prefix of its settings, and directory of its data.
IMAGES = [
    ("confluentinc/cp-kafka:7.9.2", "KAFKA_", "/var/lib/kafka/data"),
    ("bitnami/kafka:3.9", "KAFKA_CFG_", "/bitnami/kafka"),
]
# Statements of an env file that no phase changes.
STATEMENTS = [
    f"LOGIN='first line\n  {SECRET}'",
    "COLON: -1",
    "PASSED",
    f'ESCAPED="a\\${SECRET} \\t \\" \\\\"',
    "export EXPORTED=a#b # comment",
    "NESTED=${NOT_SET:-${PASSED}}",
]
# Entries of `environment` that no phase changes, as they are written in a map.
ENTRIES = {
    "FLAG": "True",
    "LARGE": "10_000",
    "OCTAL": "010",
    "RELEASE": "1.10",
    "KAFKA_OPTS": "",
    "KAFKA_HEAP_OPTS": "${NO_HEAP_OPTS}",
    "LABEL": "a=$${LABEL}",
    "REFERENCE": "${PASSED:-none}",
    "TOKEN": "${DOT_ENV_TOKEN}",
}
APPLICATION = """  # Another service, which must stay as it is.
  shop:
    image: shop   # built elsewhere
    environment: {DEBUG: True, RELEASE: 1.10, MASK: 010, TEXT: "$${HOME}"}
    volumes:
      - {type: tmpfs, target: /scratch, tmpfs: {mode: 01777}}
    command: >
      serve
      --port 80
"""


@dataclass
class Project:
    """Files by their name, and the services of the brokers."""

    files: dict[str, str] = field(default_factory=dict)
    brokers: list[str] = field(default_factory=list)
    prefix: str = ""


def endpoints(id: int) -> list[str]:
    return [f"INSIDE://kafka-{id}:19092", f"OUTSIDE://localhost:{id}9092"]


def export(ids: range) -> str:
    """Returns the content of ZooKeeper for `--zk-dump`."""
    nodes: dict[str, object] = {"/cluster/id": {"version": "1", "id": "A" * 20 + "QQ"}}
    protocols = {"INSIDE": "PLAINTEXT", "OUTSIDE": "PLAINTEXT"}
    for id in ids:
        nodes[f"/brokers/ids/{id}"] = {"version": 5, "endpoints": endpoints(id), "listener_security_protocol_map": protocols}
    return json.dumps({path: {"data": json.dumps(data)} for path, data in nodes.items()})


def indented(lines: list[str], width: int = 2) -> list[str]:
    return [" " * width + line for line in lines]


class Generator:
    """Makes the project of a seed."""

    def __init__(self, seed: int) -> None:
        self.random = random.Random(seed)
        self.image, prefix, self.data = self.random.choice(IMAGES)
        self.project = Project(prefix=prefix)
        self.profiles = self.random.choice([[], ["profiles: [kafka]"]])
        self.sharing = self.random.choice(["none", "anchor", "merged service", "extends file", "extends broker"])
        # Lines of env files by their name, and the entries of `environment` that all brokers have.
        self.env_files: dict[str, list[str]] = {".env": ["PASSED=from-dot-env", f"DOT_ENV_TOKEN={SECRET}"], "kafka.env": []}
        self.env_file_entries = ["kafka.env"]
        self.shared: dict[str, str] = {}

    def generate(self) -> Project:
        self.spread_variables()
        ids = range(1, self.random.choice([1, 2, 3]) + 1)
        self.project.brokers = [f"kafka-{id}" for id in ids]
        self.project.files["zk.json"] = export(ids)

        zookeeper = ["image: zookeeper:3.8", "ports: ['2181:2181']", "logging: &logging {driver: local}", *self.profiles]
        lines = ["# The project of a shop.", *self.extension_fields(), "services:", "  zookeeper:", *indented(zookeeper, 4)]
        for id in ids:
            lines += ["", f"  # Broker {id}", f"  kafka-{id}:", *indented(self.broker(id), 4)]
        lines += APPLICATION.splitlines()
        lines += ["volumes:", *(f"  data-{id}:" for id in ids)]

        newline = self.random.choice(["\n", "\n", "\r\n"])
        self.project.files["compose.yml"] = newline.join(lines) + self.random.choice([newline, ""])
        self.project.files |= {name: "".join(f"{line}\n" for line in lines) for name, lines in self.env_files.items()}
        return self.project

    def spread_variables(self) -> None:
        """Gives each variable that all brokers have a random place."""
        prefix = self.project.prefix
        self.env_files["kafka.env"] += [f"{prefix}SSL_KEY_PASSWORD={SECRET}", *self.random.sample(STATEMENTS, 4)]
        self.shared |= dict(self.random.sample(sorted(ENTRIES.items()), 5))
        if self.random.random() < 0.3:
            self.env_files["raw.env"] = [f'RAW="{SECRET}$PASSED" # text']
            self.env_file_entries += ["{path: raw.env, format: raw}", "{path: absent.env, required: false}"]

        places = ["environment", "default", "reference", "own name", "env file", "both"]
        if self.random.random() < 0.25:
            self.env_file_entries.append(".env")
            places += [".env"] * 6
        settings = {
            "ZOOKEEPER_CONNECT": "zookeeper:2181",
            "ZOOKEEPER_SESSION_TIMEOUT_MS": "20000",
            "LISTENERS": "INSIDE://:19092,OUTSIDE://:9092",
            "LISTENER_SECURITY_PROTOCOL_MAP": "INSIDE:PLAINTEXT,OUTSIDE:PLAINTEXT",
            "INTER_BROKER_LISTENER_NAME": "INSIDE",
        }
        for name, value in settings.items():
            self.place(prefix + name, value, self.random.choice(places))

    def place(self, name: str, value: str, place: str) -> None:
        match place:
            case "environment":
                self.shared[name] = value
            case "default":
                self.shared[name] = f"${{MY_{name}:-{value}}}"
            case "reference" | "own name":
                outer = name if place == "own name" else f"MY_{name}"
                self.shared[name] = f"${{{outer}}}"
                self.env_files[".env"].append(f"{outer}={value}")
            case "env file" | ".env":
                self.env_files[".env" if place == ".env" else "kafka.env"].append(f"{name}={value}")
            case _:
                self.shared[name] = value
                self.env_files["kafka.env"].append(f"{name}=hidden-by-environment")

    def environment(self, entries: dict[str, str]) -> list[str]:
        """Returns the field in a random syntax."""
        items = [f"{name}={value}" if value else name for name, value in entries.items()]
        match self.random.choice(["map", "map", "list", "unindented list", "brackets"]):
            case "map":
                return ["environment:", *indented(self.mapping(entries))]
            case "list":
                return ["environment:", *(f"  - {item}" for item in items)]
            case "unindented list":
                return ["environment:", *(f"- {item}" for item in items)]
            case _:
                return [f"environment: {json.dumps(items)}"]

    def mapping(self, entries: dict[str, str]) -> list[str]:
        return [f"{name}: {value}".rstrip() for name, value in entries.items()]

    def common_fields(self) -> list[str]:
        depends_on = [
            ["depends_on: [zookeeper]"],
            ["depends_on:", "  - zookeeper"],
            ["depends_on:", "  zookeeper:", "    condition: service_started"],
        ]
        env_file = ["env_file:", *(f"  - {entry}" for entry in self.env_file_entries)]
        if len(self.env_file_entries) == 1:
            env_file = self.random.choice([env_file, ["env_file: kafka.env"]])
        return [f"image: {self.image}", *self.profiles, *self.random.choice(depends_on), *env_file]

    def extension_fields(self) -> list[str]:
        """Returns the text before the services, and writes the file that brokers extend."""
        if self.sharing == "extends file":
            base = ["services:", "  base:", *indented(self.common_fields() + self.environment(self.shared), 4), ""]
            self.project.files["base.yml"] = "\n".join(base)
        if self.sharing not in ("anchor", "merged service"):
            return []
        lines = ["x-variables: &variables", *indented(self.mapping(self.shared))]
        return lines + (["x-broker: &broker", *indented(self.common_fields())] if self.sharing == "merged service" else [])

    def broker(self, id: int) -> list[str]:
        prefix = self.project.prefix
        own = {
            f"{prefix}BROKER_ID": str(id),
            f"{prefix}ADVERTISED_LISTENERS": ",".join(endpoints(id)),
        }
        merged = ["environment:", "  <<: *variables", *indented(self.mapping(own))]
        tag = ""
        match self.sharing:
            case "anchor":
                lines = self.common_fields() + merged
            case "merged service":
                lines = ["<<: *broker", *merged]
            case "extends file":
                lines = ["extends: {file: base.yml, service: base}", *self.environment(own)]
            case "extends broker" if id > 1:
                lines = ["extends: kafka-1", *self.environment(own)]
                tag = "!override "
            case _:
                lines = self.common_fields() + self.environment(self.shared | own)
        lines += [f"ports: {tag}['{id}9092:9092']", f"volumes: ['data-{id}:{self.data}']"]
        return lines + self.random.choice([[], ["logging: *logging"]])
