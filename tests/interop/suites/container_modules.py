"""Installs the programs in ../image/testcontainers, which use the Kafka modules of Testcontainers.

`python3 container_modules.py` installs them into the cache. Packages are installed again only when their versions change.
"""

import pathlib
import shutil
import sys

from kafka_tools import CACHE
from versions import CLIENTS, NEWEST, TESTCONTAINERS
from waiting import run

SOURCES = pathlib.Path(__file__).parent.parent / "image" / "testcontainers"
HOME = CACHE / "testcontainers"
_CLASSES = f"{HOME}/classes:{HOME}/jars/*"
PROGRAMS = {
    "java": ["java", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-cp", _CLASSES, "RoundTrip"],
    "python": [HOME / "python/bin/python", SOURCES / "round_trip.py"],
    "node": ["node", HOME / "round_trip.js"],
    "go": [HOME / "round_trip"],
}
# By default, the modules start a reaper, and Java's pulls an image for its checks.
SETTINGS = {
    "TESTCONTAINERS_RYUK_DISABLED": "true",
    "TESTCONTAINERS_CHECKS_DISABLE": "true",
    "TESTCONTAINERS_HOST_OVERRIDE": "localhost",
    "TESTCONTAINERS_CONNECTION_MODE": "docker_host",
}
_INSTALL_SECONDS = 900


def _run(*command):
    run(command, seconds=_INSTALL_SECONDS)


def _install_packages():
    # The module imports `packaging`, but does not depend on it.
    python = [f"testcontainers=={TESTCONTAINERS['python']}", "packaging", f"kafka-python=={CLIENTS['kafka-python'][0]}"]
    node = [f"@testcontainers/kafka@{TESTCONTAINERS['node']}", f"kafkajs@{CLIENTS['kafkajs'][0]}"]
    go = [
        f"github.com/testcontainers/testcontainers-go/modules/kafka@v{TESTCONTAINERS['go']}",
        f"github.com/twmb/franz-go/pkg/kgo@v{CLIENTS['franz-go'][0]}",
    ]
    java = [f"-Dtestcontainers.version={TESTCONTAINERS['java']}", f"-Dkafka.version={NEWEST}"]
    done, wanted = HOME / ".complete", " ".join([*python, *node, *go, *java])
    if done.exists() and done.read_text() == wanted:
        return
    print("interop: installing Testcontainers", file=sys.stderr)
    shutil.rmtree(HOME, ignore_errors=True)
    (HOME / "go").mkdir(parents=True)
    _run(sys.executable, "-m", "venv", HOME / "python")
    _run(HOME / "python/bin/pip", "install", "--quiet", "--disable-pip-version-check", *python)
    _run("npm", "install", "--silent", "--no-fund", "--no-audit", "--ignore-scripts", "--prefix", HOME, *node)
    (HOME / "go/go.mod").write_text("module kr.invalid/testcontainers\n\ngo 1.27.0\n")
    _run("go", "-C", HOME / "go", "get", *go)
    copy = ["dependency:copy-dependencies", "-DincludeScope=runtime", f"-DoutputDirectory={HOME}/jars"]
    _run("mvn", "-q", "-B", "-ntp", "-f", SOURCES / "pom.xml", *copy, *java)
    done.write_text(wanted)


def install():
    """Installs the packages, and builds the programs from their current sources."""
    _install_packages()
    for name in ["round_trip.js", "go/main.go"]:
        shutil.copy(SOURCES / name, HOME / name)
    _run("go", "-C", HOME / "go", "build", "-o", HOME / "round_trip", ".")
    _run("javac", "-cp", _CLASSES, "-d", HOME / "classes", SOURCES / "RoundTrip.java")


if __name__ == "__main__":
    install()
