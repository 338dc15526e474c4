"""The wheel: the program as the script `kr`, and the pytest plugin."""

import base64
import hashlib
import re
from pathlib import Path

from . import readme
from .files import LICENSE, ROOT, SUMMARY, VERSION, BuildError, File, Files, below, read_tree, write_zip
from .program import OLDEST_GLIBC, Program

PRERELEASE_KINDS = {"alpha": "a", "beta": "b", "rc": "rc"}
MACOS_TAGS = {"x86_64": "macosx_10_12_x86_64", "aarch64": "macosx_11_0_arm64"}

ENTRY_POINTS = b"""\
[console_scripts]
kr-kafka = kr_kafka.__main__:main

[pytest11]
kr_kafka = kr_kafka.plugin
"""


def python_version(version: str) -> str:
    """Returns a version of Cargo in the spelling of PEP 440: 1.2.3-rc.1 becomes 1.2.3rc1."""
    release, _, prerelease = version.partition("-")
    if not prerelease:
        return release

    parts = re.fullmatch(r"(?P<kind>alpha|beta|rc)\.(?P<number>\d+)", prerelease)
    if not parts:
        raise BuildError(f"a wheel cannot have the version {version}; end it with -alpha.N, -beta.N or -rc.N")
    return f"{release}{PRERELEASE_KINDS[parts['kind']]}{parts['number']}"


def distribution_name() -> str:
    return f"kr_kafka-{python_version(VERSION)}"


def platform_tag(program: Program) -> str:
    if program.system == "windows":
        return "win_amd64"
    if program.system == "macos":
        return MACOS_TAGS[program.machine]
    if program.system == "linux-musl" and not program.is_dynamic_musl:
        # A static program uses no musl of the machine, so it has the tag of the oldest one.
        return f"musllinux_1_1_{program.machine}"
    if program.glibc is None:
        return f"linux_{program.machine}"
    return f"manylinux_2_{max(program.glibc, OLDEST_GLIBC)}_{program.machine}"


def metadata(licences: Files) -> bytes:
    fields = [
        "Metadata-Version: 2.4",
        "Name: kr-kafka",
        f"Version: {python_version(VERSION)}",
        f"Summary: {SUMMARY}",
        f"License-Expression: {LICENSE}",
        *(f"License-File: {name}" for name in licences),
        "Classifier: Framework :: Pytest",
        # The tests for Windows run under Wine, for which there is no Python 3.15 yet.
        "Requires-Python: >=3.14",
        "Description-Content-Type: text/markdown",
    ]
    return "\n".join([*fields, "", ""]).encode() + readme.for_registries()


def record_line(name: str, file: File) -> str:
    digest = base64.urlsafe_b64encode(hashlib.sha256(file.content).digest()).decode().rstrip("=")
    return f"{name},sha256={digest},{len(file.content)}\n"


def build(program: Program, licences: Files, output: Path) -> Path:
    name = distribution_name()
    tag = f"py3-none-{platform_tag(program)}"
    info = f"{name}.dist-info"
    files = {
        **read_tree(ROOT / "packaging/python", "kr_kafka/*.py", "kr_kafka/py.typed"),
        f"{name}.data/scripts/{program.name}": program.file(),
        **below(f"{info}/licenses", licences),
        f"{info}/METADATA": File(metadata(licences)),
        f"{info}/WHEEL": File(f"Wheel-Version: 1.0\nGenerator: kr\nRoot-Is-Purelib: false\nTag: {tag}\n".encode()),
        f"{info}/entry_points.txt": File(ENTRY_POINTS),
    }
    record = "".join(record_line(path, file) for path, file in files.items()) + f"{info}/RECORD,,\n"
    return write_zip(output / f"{name}-{tag}.whl", files | {f"{info}/RECORD": File(record.encode())})
