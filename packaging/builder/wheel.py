"""The wheel: the program as the script `kr`, and the pytest plugin."""

import base64
import hashlib
from pathlib import Path

from .files import LICENSE, ROOT, SUMMARY, VERSION, File, Files, below, read_tree, write_zip
from .program import OLDEST_GLIBC, Program

NAME = f"kr_kafka-{VERSION}"
MACOS_TAGS = {"x86_64": "macosx_10_12_x86_64", "aarch64": "macosx_11_0_arm64"}

ENTRY_POINTS = b"""\
[console_scripts]
kr-kafka = kr_kafka.__main__:main

[pytest11]
kr_kafka = kr_kafka.plugin
"""


def platform_tag(program: Program) -> str:
    if program.system == "macos":
        return MACOS_TAGS[program.machine]
    if program.glibc is None:
        return f"linux_{program.machine}"
    return f"manylinux_2_{max(program.glibc, OLDEST_GLIBC)}_{program.machine}"


def metadata(licences: Files) -> bytes:
    fields = [
        "Metadata-Version: 2.4",
        "Name: kr-kafka",
        f"Version: {VERSION}",
        f"Summary: {SUMMARY}",
        f"License-Expression: {LICENSE}",
        *(f"License-File: {name}" for name in licences),
        "Classifier: Framework :: Pytest",
        "Requires-Python: >=3.10",
        "Description-Content-Type: text/markdown",
    ]
    return "\n".join([*fields, "", ""]).encode() + (ROOT / "README.md").read_bytes()


def record_line(name: str, file: File) -> str:
    digest = base64.urlsafe_b64encode(hashlib.sha256(file.content).digest()).decode().rstrip("=")
    return f"{name},sha256={digest},{len(file.content)}\n"


def build(program: Program, licences: Files, output: Path) -> Path:
    tag, info = f"py3-none-{platform_tag(program)}", f"{NAME}.dist-info"
    files = {
        **read_tree(ROOT / "packaging/python", "kr_kafka/*.py", "kr_kafka/py.typed"),
        f"{NAME}.data/scripts/kr": program.file(),
        **below(f"{info}/licenses", licences),
        f"{info}/METADATA": File(metadata(licences)),
        f"{info}/WHEEL": File(f"Wheel-Version: 1.0\nGenerator: kr\nRoot-Is-Purelib: false\nTag: {tag}\n".encode()),
        f"{info}/entry_points.txt": File(ENTRY_POINTS),
    }
    record = "".join(record_line(name, file) for name, file in files.items()) + f"{info}/RECORD,,\n"
    return write_zip(output / f"{NAME}-{tag}.whl", files | {f"{info}/RECORD": File(record.encode())})
