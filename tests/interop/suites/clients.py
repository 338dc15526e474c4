"""Installs and starts the programs in ../clients, one for each client library and release.

`python3 clients.py` installs all of them into the cache. A program is rebuilt only when its source changes.
"""

import pathlib
import shutil
import subprocess
import sys
from collections.abc import Iterator
from dataclasses import dataclass

from kafka_tools import CACHE, java
from versions import CLIENTS, COMPANIONS

SOURCES = pathlib.Path(__file__).parent.parent / "clients"
# The program of clients/go/load, for the suite `restart`.
LOAD_PROGRAM = CACHE / "clients" / "load"
_PYTHON = {"confluent-kafka": "confluent.py", "kafka-python": "kafka_python.py", "aiokafka": "aio_kafka.py"}
# Folder of each Go program, and the modules that it needs.
_GO = {
    "franz-go": ("franz", ("github.com/twmb/franz-go", "github.com/twmb/franz-go/pkg/kadm")),
    "sarama": ("sarama", ("github.com/IBM/sarama",)),
    "kafka-go": ("kafkago", ("github.com/segmentio/kafka-go",)),
}


@dataclass(frozen=True)
class Client:
    """One release of a client library."""

    library: str
    version: str

    @property
    def is_newest(self) -> bool:
        return self.version == CLIENTS[self.library][0]

    @property
    def _home(self) -> pathlib.Path:
        return CACHE / "clients" / f"{self.library}-{self.version}"

    def command(self, bootstrap: str, prefix: str) -> list[str]:
        """The command that runs every step; `prefix` begins the names of its topics and groups."""
        return [*self._program("Main"), bootstrap, prefix]

    def program(self, name: str, *words: str) -> list[str]:
        """The command of another program, such as `bank` or `members`, for the newest release of a library that has it."""
        if self.library == "kafkajs":
            return ["node", f"{self._home}/{name}.js", *words]
        if self.library == "kafka-python":
            return [f"{self._home}/bin/python", f"{SOURCES}/python/kafka_python_{name}.py", *words]
        if self.library == "confluent-kafka":
            return [f"{self._home}/bin/python", f"{SOURCES}/python/{name}.py", *words]
        return [f"{self._home}/{name}", *words] if self.library in _GO else [*self._program(name.capitalize()), *words]

    def _program(self, java_class: str) -> list[str]:
        if self.library in _PYTHON:
            return [f"{self._home}/bin/python", "-W", "ignore", f"{SOURCES}/python/{_PYTHON[self.library]}"]
        if self.library in _GO:
            return [f"{self._home}/client"]
        if self.library == "kafkajs":
            return ["node", f"{self._home}/kafkajs.js"]
        *jvm, classes = java(self.version, "-Xmx256m")
        return [*jvm, f"{self._home}:{classes}", java_class]

    def install(self) -> None:
        """Installs the library and builds the program, unless that was done."""
        done = self._home / ".complete"
        folder = SOURCES / ("python" if self.library in _PYTHON else "go" if self.library in _GO else _rest(self.library))
        changed = max(path.stat().st_mtime for path in [*folder.rglob("*"), pathlib.Path(__file__)])
        is_python = self.library in _PYTHON  # runs from its source
        if done.exists() and (is_python or done.stat().st_mtime > changed):
            return
        print(f"interop: installing {self.library} {self.version}", file=sys.stderr)
        shutil.rmtree(self._home, ignore_errors=True)
        self._home.mkdir(parents=True)
        if is_python:
            self._install_python()
        elif self.library in _GO:
            self._build_go()
        elif self.library == "kafkajs":
            packages = [f"kafkajs@{self.version}", *COMPANIONS["kafkajs"]]
            _run("npm", "install", "--silent", "--no-fund", "--no-audit", "--prefix", self._home, *packages)
            shutil.copytree(folder, self._home, dirs_exist_ok=True)
        else:
            own = folder / ("newest" if self.is_newest else "older")
            sources = [*folder.glob("*.java"), *own.glob("*.java")]
            _run("javac", "-cp", f"{CACHE}/kafka-{self.version}/*", "-d", self._home, *sources)
        done.touch()

    def _install_python(self) -> None:
        _run(sys.executable, "-m", "venv", self._home)
        packages = [f"{self.library}=={self.version}", *COMPANIONS.get(self.library, [])]
        _run(self._home / "bin/pip", "install", "--quiet", "--disable-pip-version-check", *packages)

    def _build_go(self) -> None:
        """Builds a copy of the sources, whose go.mod comes from the versions under test."""
        folder, modules = _GO[self.library]
        versions = [self.version]
        if self.library == "franz-go":
            versions.append(COMPANIONS["kadm"][CLIENTS["franz-go"].index(self.version)])
        source = self._home / "source"
        shutil.copytree(SOURCES / "go", source)
        (source / "go.mod").write_text("module kr.invalid/interop\n\ngo 1.27.0\n")
        _run("go", "get", *(f"{module}@v{version}" for module, version in zip(modules, versions)), folder=source)
        tags = "" if self.is_newest else "older"
        _run("go", "vet", "-tags", tags, f"./{folder}", folder=source)
        _run("go", "build", "-tags", tags, "-o", self._home / "client", f"./{folder}", folder=source)
        if self.library == "franz-go" and self.is_newest:
            _run("go", "build", "-o", LOAD_PROGRAM, "./load", folder=source)
            for name in ("bank", "findings", "members", "ownership", "secure", "writer"):
                _run("go", "vet", f"./{name}", folder=source)
                _run("go", "build", "-o", self._home / name, f"./{name}", folder=source)


def _rest(library: str) -> str:
    return {"kafkajs": "node", "apache-kafka": "java"}[library]


def _run(*command: object, folder: pathlib.Path | None = None) -> None:
    words = [str(word) for word in command]
    done = subprocess.run(words, cwd=folder, stdin=subprocess.DEVNULL, capture_output=True, text=True)
    if done.returncode != 0:
        sys.exit(f"interop: {' '.join(words)} failed:\n{done.stdout[-2000:]}{done.stderr[-4000:]}")


def clients() -> Iterator[Client]:
    """Every library and release with a program."""
    for library, versions in CLIENTS.items():
        for version in versions:
            yield Client(library, version)


if __name__ == "__main__":
    for client in clients():
        client.install()
