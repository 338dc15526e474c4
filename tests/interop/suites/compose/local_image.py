"""Builds images that start as the vendors' do, from Kafka's jars, this machine's programs and the scripts in `../compose`."""

import pathlib
import re
import shutil
import tarfile

from kafka_tools import CACHE
from podman import Podman
from versions import MIDDLE_ZOOKEEPER, OLDEST, ZOOKEEPER
from waiting import run

# `kr` recognizes an image by its name in any registry.
KAFKA_IMAGE = "localhost/confluentinc/cp-kafka:7.9.2"
OLD_KAFKA_IMAGE = "localhost/confluentinc/cp-kafka:7.5.2"
ZOOKEEPER_IMAGE = "localhost/confluentinc/cp-zookeeper:7.9.2"
# Only the name is that of a UI.
UI_IMAGE = "localhost/provectuslabs/kafka-ui:v0.7.2"

_INTEROP = pathlib.Path(__file__).parents[2]
_PROGRAMS = ("bash", "cat", "chown", "cp", "date", "grep", "mkdir", "mv", "rm", "sed", "sh", "sleep", "timeout")
_USER = 1000
_DIRECTORIES_OF_USER = ("etc/kafka", "etc/kafka/secrets", "tmp", "var/lib/kafka/data", "var/lib/zookeeper/data")
# Native libraries for Kafka Streams, which are half of the jars' size.
_UNUSED_JARS = "rocksdbjni"


def _zookeeper(directory: str) -> list[str]:
    return ['CMD ["start-zookeeper"]', f"ENV DATA={directory}", f"VOLUME {directory}"]


_CONFLUENT = ['CMD ["start-kafka"]', "ENV KAFKA_ZOOKEEPER_CONNECT=", "VOLUME /var/lib/kafka/data", "VOLUME /etc/kafka/secrets"]
# Release of Kafka whose jars an image runs, its user, and its other instructions.
_IMAGES = {
    KAFKA_IMAGE: (ZOOKEEPER, _USER, _CONFLUENT),
    OLD_KAFKA_IMAGE: (MIDDLE_ZOOKEEPER, _USER, _CONFLUENT),
    ZOOKEEPER_IMAGE: (ZOOKEEPER, _USER, _zookeeper("/var/lib/zookeeper/data")),
    "localhost/wurstmeister/kafka": (OLDEST, 0, ['CMD ["start-wurstmeister"]', "VOLUME /kafka"]),
    "localhost/wurstmeister/zookeeper": (OLDEST, 0, _zookeeper("/opt/zookeeper-3.4.13/data")),
    "docker.io/library/zookeeper:3.8": (ZOOKEEPER, _USER, _zookeeper("/data")),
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


def load_images(podman: Podman) -> None:
    """Gives Podman the images of Kafka and ZooKeeper."""
    archive = podman.home / "root.tar"
    with tarfile.open(archive, "w", dereference=True) as tar:
        for name, source in _files().items():
            tar.add(source, name)
        for name in _DIRECTORIES_OF_USER:
            directory = tarfile.TarInfo(name)
            directory.type = tarfile.DIRTYPE
            directory.mode = 0o755
            directory.uid = _USER
            tar.addfile(directory)

    for image, (release, user, changes) in _IMAGES.items():
        options = [f"--change={change}" for change in (*changes, f"USER {user}", f"ENV RELEASE={release}", "ENV PATH=/bin")]
        podman("import", *options, archive, image, seconds=600)
    podman("tag", KAFKA_IMAGE, KAFKA_IMAGE.replace("localhost", "docker.io"))
    podman("tag", KAFKA_IMAGE, UI_IMAGE)
    archive.unlink()
