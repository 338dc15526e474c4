"""Licences of kr and of all code that is linked into it."""

import functools
import json
import re
from pathlib import Path
from typing import Any

from .files import ROOT, BuildError, File, Files, read_tree, run
from .program import host_target

LICENCE_FILE = re.compile(r"(licen[cs]e|copying|copyright|notice|unlicense)([-_.].*)?", re.IGNORECASE)
SOURCE_SUFFIXES = {".rs", ".yml", ".toml"}

INTRODUCTION = """\
The program kr contains the Rust crates below, and Rust's standard library (Apache-2.0 OR MIT), whose notices are in
RUST-NOTICES.html if the compiler came with them. Programs for Linux may contain parts of the runtime libraries of
zig (MIT, Copyright (c) Zig contributors) and of LLVM (Apache-2.0 WITH LLVM-exception). The static program for Linux
also contains the C library musl (MIT, Copyright (c) Rich Felker and others). The other programs use the system's.
The program for Windows contains parts of the runtimes of mingw-w64 (ZPL-2.1 and public domain, Copyright (c) the
mingw-w64 project) and of GCC (GPL-3.0-or-later WITH GCC-exception-3.1).
"""
RULE = "=" * 79

# Libraries that zig links into a program for musl, with their licence files in its installation.
MUSL_RUNTIME = {"musl": "lib/libc/musl/COPYRIGHT", "zig": "LICENSE", "libunwind": "lib/libunwind/LICENSE.TXT"}


def collect(targets: list[str]) -> Files:
    """Returns the licence files of a package with programs for these targets."""
    crates = {name: crate for target in targets for name, crate in linked_crates(target).items()}
    # Many crates have the same text, which is printed once.
    users: dict[str, list[str]] = {}
    for name, crate in sorted(crates.items()):
        for text in texts(crate):
            users.setdefault(text, []).append(f"{name} ({crate['license']})")
    sections = [section(names, text) for text, names in users.items()]
    files = read_tree(ROOT, "LICENSE-*") | {"THIRD-PARTY-NOTICES.txt": File("\n".join([INTRODUCTION, *sections]).encode())}
    library = Path(run("rustc", "--print", "sysroot").strip(), "share/doc/rust/COPYRIGHT-library.html")
    return files | ({"RUST-NOTICES.html": File(library.read_bytes())} if library.exists() else {})


def collect_portable(targets: list[str]) -> Files:
    """Returns the files of `collect`, and the notices of the libraries that zig links statically."""
    has_musl = any(target.endswith("-musl") for target in targets)
    return collect(targets) | ({"MUSL-NOTICES.txt": musl_notices()} if has_musl else {})


@functools.cache
def musl_notices() -> File:
    # All targets share zig, and the target of this machine needs no other download.
    printed = run(ROOT / "packaging/toolchain", host_target(), "python3", "-c", "import ziglang; print(ziglang.__file__)")
    zig = Path(printed.strip()).parent
    sections = [section([name], (zig / path).read_text(encoding="utf-8").strip()) for name, path in MUSL_RUNTIME.items()]
    return File("\n".join(["The static program for Linux contains these libraries.\n", *sections]).encode())


def section(names: list[str], text: str) -> str:
    return "\n".join([RULE, *names, RULE, "", text, ""])


@functools.cache
def linked_crates(target: str) -> dict[str, dict[str, Any]]:
    """Returns the metadata of the crates of other projects in the program, by name and version."""
    tree = run("cargo", "tree", "--locked", "-p", "kr", "--target", target, "--edges", "normal,no-proc-macro", "--prefix", "none")
    linked = {" ".join(line.split()[:2]) for line in tree.splitlines()}
    metadata = json.loads(run("cargo", "metadata", "--locked", "--format-version", "1", "--filter-platform", target))
    crates = {f"{crate['name']} v{crate['version']}": crate for crate in metadata["packages"] if crate["source"]}
    return {name: crate for name, crate in crates.items() if name in linked}


def texts(crate: dict[str, Any]) -> list[str]:
    """Returns the licence texts of a crate, including those of the code that it bundles."""
    paths = sorted(path for path in Path(crate["manifest_path"]).parent.rglob("*") if path.is_file())
    paths = [path for path in paths if LICENCE_FILE.fullmatch(path.name) and path.suffix not in SOURCE_SUFFIXES]
    if paths:
        return list(dict.fromkeys(path.read_text(encoding="utf-8", errors="replace").strip() for path in paths))
    if "MIT" not in re.split(r"/| OR ", crate["license"] or ""):
        raise BuildError(f"crate {crate['name']} has no licence file; add its text to packaging/builder/notices.py")
    authors = ", ".join(crate["authors"]) or f"the authors of {crate['name']}"
    terms = (ROOT / "LICENSE-MIT").read_text(encoding="utf-8")
    return [f"Copyright (c) {authors}\n\n{terms[terms.index('Permission is hereby') :].strip()}"]
