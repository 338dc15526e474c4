"""Builds images that start as the vendors' do, from Kafka's jars, this machine's programs and the scripts in `../compose`."""

import pathlib
import re
import shutil
import tarfile

from container_engine import ContainerEngine
from kafka_tools import CACHE
from versions import MIDDLE_ZOOKEEPER, OLDEST, ZOOKEEPER
from waiting import run

# `kr` recognizes an image by its name in any registry.
KAFKA_IMAGE = "localhost/confluentinc/cp-kafka:7.9.2"
OLD_KAFKA_IMAGE = "localhost/confluentinc/cp-kafka:7.5.2"
ZOOKEEPER_IMAGE = "localhost/confluentinc/cp-zookeeper:7.9.2"
BITNAMI_IMAGE = "localhost/bitnamilegacy/kafka:3.9.0"
BITNAMI_USER = 1001
# Only the name is that of a UI.
UI_IMAGE = "localhost/provectuslabs/kafka-ui:v0.7.2"

_INTEROP = pathlib.Path(__file__).parents[2]
# Confluent's images are built without diffutils, so `cmp` is left out.
_PROGRAMS = (
    "bash cat chmod chown cksum cp cut date df dirname du find grep head ls mkdir mktemp mv rm sed sh sleep sort stat tail tar "
    "timeout touch tr uniq wc xargs"
).split()
_USER = 1000
CONFLUENT_ZOOKEEPER = ("/var/lib/zookeeper/data", "/var/lib/zookeeper/log")
_OFFICIAL_ZOOKEEPER = ("/data", "/datalog")
_WURSTMEISTER_ZOOKEEPER = "/opt/zookeeper-3.4.13/data"
_DIRECTORIES_OF_USER = ("/etc/kafka", "/etc/kafka/secrets", "/var/lib/kafka/data", *CONFLUENT_ZOOKEEPER, *_OFFICIAL_ZOOKEEPER)
# Owner and mode of each directory. Bitnami's user writes as a member of root's group.
_DIRECTORIES = dict.fromkeys(_DIRECTORIES_OF_USER, (_USER, 0o755)) | {"/tmp": (0, 0o1777), "/bitnami/kafka": (0, 0o775)}
# Native libraries for Kafka Streams, which are half of the jars' size.
_UNUSED_JARS = "rocksdbjni"


def _zookeeper(snapshots: str, logs: str) -> list[str]:
    variables = [f"ENV ZOO_DATA_DIR={snapshots}", f"ENV ZOO_DATA_LOG_DIR={logs}"]
    return ['CMD ["start-zookeeper"]', *variables, f"VOLUME {snapshots}", f"VOLUME {logs}"]


_CONFLUENT = ['CMD ["start-kafka"]', "ENV KAFKA_ZOOKEEPER_CONNECT=", "VOLUME /var/lib/kafka/data", "VOLUME /etc/kafka/secrets"]
# Release of Kafka whose jars an image runs, its user, and its other instructions.
_IMAGES = {
    KAFKA_IMAGE: (ZOOKEEPER, _USER, _CONFLUENT),
    OLD_KAFKA_IMAGE: (MIDDLE_ZOOKEEPER, _USER, _CONFLUENT),
    ZOOKEEPER_IMAGE: (ZOOKEEPER, _USER, _zookeeper(*CONFLUENT_ZOOKEEPER)),
    BITNAMI_IMAGE: (ZOOKEEPER, BITNAMI_USER, ['CMD ["start-bitnami"]']),
    "localhost/wurstmeister/kafka": (OLDEST, 0, ['CMD ["start-wurstmeister"]', "VOLUME /kafka"]),
    "localhost/wurstmeister/zookeeper": (OLDEST, 0, _zookeeper(_WURSTMEISTER_ZOOKEEPER, _WURSTMEISTER_ZOOKEEPER)),
    "docker.io/library/zookeeper:3.8": (ZOOKEEPER, _USER, _zookeeper(*_OFFICIAL_ZOOKEEPER)),
}


def _program(name: str) -> pathlib.Path:
    path = shutil.which(name)
    assert path, f"{name} is missing"
    return pathlib.Path(path).resolve()


def _files() -> dict[str, pathlib.Path]:
    """Returns the source of each file in the image."""
    java = _program("java").parents[1]
    runtime = [java / "bin/java", *java.glob("lib/**/*"), *java.glob("conf/**/*")]
    programs = {f"bin/{name}": _program(name) for name in _PROGRAMS}

    linked = run(["ldd", *programs.values(), java / "bin/java", java / "lib/server/libjvm.so", java / "lib/libzip.so"]).stdout.decode()
    libraries = {path[1:]: pathlib.Path(path) for path in re.findall(r"(/\S+) \(0x", linked) if not path.startswith(str(java))}

    files = programs | libraries | {"opt/log4j.properties": _INTEROP / "apache/log4j.properties"}
    files |= {f"bin/{script.name}": script for script in (_INTEROP / "compose").iterdir()}
    files |= {f"opt/java/{path.relative_to(java)}": path for path in runtime if path.is_file()}
    jars = [jar for release in (OLDEST, MIDDLE_ZOOKEEPER, ZOOKEEPER) for jar in (CACHE / f"kafka-{release}").glob("*.jar")]
    return files | {f"opt/{jar.parent.name}/{jar.name}": jar for jar in jars if not jar.name.startswith(_UNUSED_JARS)}


def load_images(engine: ContainerEngine) -> None:
    """Gives an engine the images of Kafka and ZooKeeper, which share their files."""
    archive = engine.home / "root.tar"
    with tarfile.open(archive, "w", dereference=True) as tar:
        for name, source in _files().items():
            tar.add(source, name)
        for path, (owner, mode) in _DIRECTORIES.items():
            directory = tarfile.TarInfo(path.removeprefix("/"))
            directory.type = tarfile.DIRTYPE
            directory.mode = mode
            directory.uid = owner
            tar.addfile(directory)
    engine("import", "--change=ENV PATH=/bin", archive, "localhost/base", seconds=600)
    archive.unlink()

    engine("create", "--name=base", "localhost/base", "sh")
    for image, (release, user, changes) in _IMAGES.items():
        options = [f"--change={change}" for change in (*changes, f"USER {user}", f"ENV RELEASE={release}")]
        engine("commit", *options, "base", image, seconds=600)
    engine("rm", "base")
    engine("tag", KAFKA_IMAGE, KAFKA_IMAGE.replace("localhost", "docker.io"))
    engine("tag", KAFKA_IMAGE, UI_IMAGE)
