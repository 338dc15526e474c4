"""Content of packages, and archives that are the same for each build of a commit."""

import functools
import gzip
import io
import os
import re
import subprocess
import tarfile
import time
import zipfile
from pathlib import Path
from typing import NamedTuple

ROOT = Path(__file__).resolve().parents[2]
VERSION: str = re.findall(r'^version = "(.+)"$', (ROOT / "Cargo.toml").read_text(encoding="utf-8"), re.MULTILINE)[0]
SUMMARY = "A real Kafka cluster for tests, without Docker or Java"
LICENSE = "Apache-2.0 OR MIT"


class BuildError(Exception):
    """A package cannot be built. The message says what to do."""


class File(NamedTuple):
    content: bytes
    mode: int = 0o644


# Files by their path in a package.
Files = dict[str, File]


def run(*command: object) -> str:
    """Runs a command in the repository, and returns its standard output."""
    words = [str(word) for word in command]
    try:
        done = subprocess.run(words, cwd=ROOT, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, encoding="utf-8")
    except FileNotFoundError:
        raise BuildError(f"{words[0]} is missing; install it") from None
    if done.returncode != 0:
        raise BuildError(f"{' '.join(words)} ended with {done.returncode}\n{done.stdout[-4000:]}")
    return done.stdout


@functools.cache
def epoch() -> int:
    """Returns the time of all files: that of the commit, if there is one."""
    if "SOURCE_DATE_EPOCH" in os.environ:
        return int(os.environ["SOURCE_DATE_EPOCH"])
    return int(run("git", "log", "-1", "--format=%ct") if (ROOT / ".git").exists() else time.time())


def read_tree(directory: Path, *patterns: str) -> Files:
    """Returns the files in a directory that match one of the patterns."""
    paths = sorted(path for pattern in patterns for path in directory.glob(pattern) if path.is_file())
    return {path.relative_to(directory).as_posix(): File(path.read_bytes()) for path in paths}


def below(directory: str, files: Files) -> Files:
    return {f"{directory}/{name}": file for name, file in files.items()}


def write_tree(directory: Path, files: Files) -> None:
    for name, file in files.items():
        path = directory / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(file.content)
        path.chmod(file.mode)


def write_tar(path: Path, files: Files) -> Path:
    with gzip.GzipFile(path, "wb", compresslevel=6, mtime=0) as packed, tarfile.open(fileobj=packed, mode="w") as archive:
        for name, file in files.items():
            entry = tarfile.TarInfo(name)
            entry.size, entry.mode, entry.mtime = len(file.content), file.mode, epoch()
            archive.addfile(entry, io.BytesIO(file.content))
    return path


def write_zip(path: Path, files: Files) -> Path:
    with zipfile.ZipFile(path, "w") as archive:
        for name, file in files.items():
            entry = zipfile.ZipInfo(name, max(time.gmtime(epoch())[:6], (1980, 1, 1, 0, 0, 0)))
            entry.external_attr = (0o100000 | file.mode) << 16
            archive.writestr(entry, file.content, zipfile.ZIP_DEFLATED)
    return path
