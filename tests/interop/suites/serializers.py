"""Installs the programs in ../clients/serializers, which use the serializers of the client libraries.

`python3 serializers.py` installs them into the cache. Packages are installed again only when their versions change.
"""

import pathlib
import shutil
import sys

from kafka_tools import CACHE
from versions import CLIENTS, SERIALIZERS
from waiting import run

SOURCES = pathlib.Path(__file__).parent.parent / "clients" / "serializers"
SCHEMAS = SOURCES / "schemas"
HOME = CACHE / "serializers"
# `FileDescriptorSet` of the Protobuf schemas, from protoc.
DESCRIPTORS = HOME / "descriptors.binpb"
PROGRAMS = {
    "confluent-kafka": [HOME / "python/bin/python", "-W", "ignore", SOURCES / "confluent.py"],
    "confluent-js": ["node", HOME / "confluent.js"],
    "kafkajs": ["node", HOME / "kafkajs.js"],
    "franz-go": [HOME / "franz"],
}
_INSTALL_SECONDS = 900


def _run(*command):
    run(command, seconds=_INSTALL_SECONDS)


def _install_packages():
    python = [f"confluent-kafka[avro,protobuf,json]=={CLIENTS['confluent-kafka'][0]}", *SERIALIZERS["python"]]
    done, wanted = HOME / ".complete", " ".join([*python, *SERIALIZERS["node"], *SERIALIZERS["go"]])
    if done.exists() and done.read_text() == wanted:
        return
    print("interop: installing the serializers", file=sys.stderr)
    shutil.rmtree(HOME, ignore_errors=True)
    (HOME / "go").mkdir(parents=True)
    _run(sys.executable, "-m", "venv", HOME / "python")
    _run(HOME / "python/bin/pip", "install", "--quiet", "--disable-pip-version-check", *python)
    _run("npm", "install", "--silent", "--no-fund", "--no-audit", "--prefix", HOME, *SERIALIZERS["node"])
    (HOME / "go/go.mod").write_text("module kr.invalid/serializers\n\ngo 1.27.0\n")
    _run("go", "-C", HOME / "go", "get", *SERIALIZERS["go"])
    done.write_text(wanted)


def install():
    """Installs the packages, and builds the programs from their current sources."""
    _install_packages()
    for source in [*SOURCES.glob("*.js"), SOURCES / "go/main.go"]:
        shutil.copy(source, HOME / source.relative_to(SOURCES))
    _run("go", "-C", HOME / "go", "build", "-o", HOME / "franz", ".")
    protoc = [HOME / "python/bin/python", "-m", "grpc_tools.protoc", f"-I{SCHEMAS}", "--include_imports"]
    _run(*protoc, f"--descriptor_set_out={DESCRIPTORS}", "shop/order.proto")


if __name__ == "__main__":
    install()
