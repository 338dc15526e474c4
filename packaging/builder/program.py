"""Builds the program, and reads from its file on which machines it runs."""

import json
import platform
import re
import shutil
import struct
import tempfile
from dataclasses import dataclass
from pathlib import Path

from .files import ROOT, BuildError, File, run

# Minor version of the oldest glibc with which the programs of a release run.
OLDEST_GLIBC = 17

MACHINES = ["x86_64", "aarch64"]
# The system `linux` has glibc. The program for `linux-musl` is static, so it runs on any Linux.
SYSTEMS = {"linux": "unknown-linux-gnu", "linux-musl": "unknown-linux-musl", "macos": "apple-darwin", "windows": "pc-windows-gnu"}
# Windows on Arm runs the program for x86-64.
WINDOWS = "x86_64-pc-windows-gnu"
TARGETS = [f"{machine}-{system}" for name, system in SYSTEMS.items() if name != "windows" for machine in MACHINES] + [WINDOWS]

# Magic number of a format, and the offset of the processor type with its values for `MACHINES`.
FORMATS = {"linux": (b"\x7fELF", 18, [0x3E, 0xB7]), "macos": (b"\xcf\xfa\xed\xfe", 4, [0x07, 0x0C])}

# A dynamic program names the versions of glibc's symbols. A static one contains glibc, which reads this variable.
GLIBC_MARK = re.compile(rb"\0GLIBC_2\.\d|GLIBC_TUNABLES\0")
# Type of the ELF program header that names the dynamic loader.
PT_INTERP = 3

CARGO_OPTIONS = ["--release", "--locked", "-p", "kr", "--bin", "kr", "--message-format", "json-render-diagnostics"]


@dataclass
class Program:
    path: Path
    content: bytes
    system: str
    machine: str

    @staticmethod
    def read(path: Path) -> Program:
        content = path.read_bytes()
        if is_windows_program(content):
            return Program(path, content, "windows", "x86_64")
        for system, (magic, offset, types) in FORMATS.items():
            if content.startswith(magic) and content[offset] in types:
                program = Program(path, content, system, MACHINES[types.index(content[offset])])
                if system == "linux" and not GLIBC_MARK.search(content):
                    program.system = "linux-musl"
                program.strip()
                return program
        raise BuildError(f"{path} is not a program for Linux or macOS on x86-64 or ARM, or for Windows on x86-64")

    def strip(self) -> None:
        """Removes the symbols, which only a debug build has. The tool knows only programs for this machine."""
        if self.system != "macos" and self.target == host_target() and shutil.which("strip"):
            with tempfile.TemporaryDirectory() as work:
                run("strip", "-o", Path(work, "kr"), self.path.absolute())
                self.content = Path(work, "kr").read_bytes()

    @property
    def name(self) -> str:
        return "kr.exe" if self.system == "windows" else "kr"

    @property
    def target(self) -> str:
        return f"{self.machine}-{SYSTEMS[self.system]}"

    @property
    def platform(self) -> str:
        """Name in the file names of tarballs, and of the program's directory in the npm package and the jar."""
        return f"{self.machine}-{self.system}"

    @property
    def glibc(self) -> int | None:
        """Minor version of the oldest glibc with which it runs, or None if it uses none."""
        return max(map(int, re.findall(rb"\0GLIBC_2\.(\d+)", self.content)), default=None)

    @property
    def is_dynamic_musl(self) -> bool:
        """True for a program that needs the musl of the machine, as those from Alpine's own compiler do."""
        return self.system == "linux-musl" and has_interpreter(self.content)

    def is_portable(self) -> bool:
        return (self.glibc or 0) <= OLDEST_GLIBC

    def file(self) -> File:
        return File(self.content, 0o755)


def is_windows_program(content: bytes) -> bool:
    """Returns true for a PE file for x86-64. Its DOS header has the position of the signature and the processor type."""
    start = int.from_bytes(content[0x3C:0x40], "little")
    return content.startswith(b"MZ") and content.startswith(b"PE\0\0\x64\x86", start)


def has_interpreter(elf: bytes) -> bool:
    """Returns true if a 64-bit, little-endian ELF program needs a dynamic loader."""
    # The fields e_phoff, e_phentsize and e_phnum of the file header.
    start, size, count = struct.unpack_from("<32xQ14xHH", elf)
    return any(struct.unpack_from("<I", elf, start + index * size) == (PT_INTERP,) for index in range(count))


def host_system() -> str:
    if platform.system() == "Darwin":
        return "macos"
    library, _ = platform.libc_ver()
    return "linux" if library == "glibc" else "linux-musl"


def host_target() -> str:
    if platform.system() == "Windows":
        return WINDOWS
    machine = platform.machine().replace("arm64", "aarch64")
    return f"{machine}-{SYSTEMS[host_system()]}"


def build_native() -> Program:
    """Builds a program for this machine, with its own C compiler."""
    return built_by("cargo", "build", *CARGO_OPTIONS)


def build_portable(target: str) -> Program:
    """Builds a program for all machines of a target. For Linux, zig links it against the oldest glibc, or with musl."""
    if target == WINDOWS:
        return built_by(ROOT / "packaging/toolchain", target, "cargo", "build", *CARGO_OPTIONS, "--target", target)
    if "linux" not in target:
        return built_by("cargo", "build", *CARGO_OPTIONS, "--target", target)
    zigbuild = [ROOT / "packaging/toolchain", target, "cargo-zigbuild", "zigbuild"]
    glibc_suffix = f".2.{OLDEST_GLIBC}" if target.endswith("-gnu") else ""
    return built_by(*zigbuild, *CARGO_OPTIONS, "--target", target + glibc_suffix)


def built_by(*command: object) -> Program:
    messages = [json.loads(line) for line in run(*command).splitlines() if line.startswith("{")]
    return Program.read(Path([message["executable"] for message in messages if message.get("executable")][-1]))
