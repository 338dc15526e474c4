"""Build backend (PEP 517) with which `pip install` builds the wheel from the sources."""

import os
import shutil
from pathlib import Path

from . import notices, wheel
from .files import ROOT, File, below, run, write_tar
from .program import build_native


def build_wheel(wheel_directory: str, config_settings: object = None, metadata_directory: object = None) -> str:
    # rustup may have been installed without a change of the path.
    of_rustup = Path(os.environ.get("CARGO_HOME") or Path.home() / ".cargo", "bin")
    os.environ["PATH"] = os.pathsep.join([*os.get_exec_path(), str(of_rustup)])
    if not shutil.which("cargo"):
        raise SystemExit("kr-kafka cannot be built from the sources without Rust; install Rust, or install a wheel")
    program = build_native()
    return wheel.build(program, notices.collect([program.target]), Path(wheel_directory)).name


def build_sdist(sdist_directory: str, config_settings: object = None) -> str:
    paths = {name: ROOT / name for name in run("git", "ls-files", "-z").split("\0") if name}
    files = {name: File(path.read_bytes(), path.stat().st_mode & 0o755) for name, path in paths.items()}
    files["PKG-INFO"] = File(wheel.metadata({}))
    distribution = wheel.distribution_name()
    return write_tar(Path(sdist_directory, f"{distribution}.tar.gz"), below(distribution, files)).name
