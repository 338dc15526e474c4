"""The tarball and the .deb, with completion for bash, zsh and fish and the manual pages, and the zip file for Windows."""

import gzip
import os
import tempfile
from pathlib import Path

from .files import ROOT, VERSION, File, Files, below, epoch, read_tree, run, write_tar, write_tree, write_zip
from .program import Program

DEBIAN_MACHINES = {"x86_64": "amd64", "aarch64": "arm64"}

COPYRIGHT = b"""\
Format: https://www.debian.org/doc/packaging-manuals/copyright-format/1.0/
Upstream-Name: kr

Files: *
Copyright: the authors of kr
License: Apache-2.0 or MIT
 See LICENSE-APACHE, LICENSE-MIT and THIRD-PARTY-NOTICES.txt in this directory.
"""

CONTROL = """\
Package: kr
Version: {version}
Architecture: {architecture}
Maintainer: kr maintainers
Installed-Size: {kibibytes}
{depends}Recommends: bash-completion
Section: utils
Priority: optional
Description: local Kafka cluster, and administration of any Kafka cluster
 kr runs a cluster of real brokers and controllers on this machine for
 development and tests, and administers any cluster of Apache Kafka from the
 command line or a live screen.
"""


def installation(program: Program, licences: Files, zsh_directory: str) -> Files:
    """Returns the files below a prefix such as /usr."""
    completions = read_tree(ROOT / "completions", "*")
    pages = read_tree(ROOT / "man", "*.1")
    return {
        "bin/kr": program.file(),
        "share/bash-completion/completions/kr": completions["kr.bash"],
        f"share/zsh/{zsh_directory}/_kr": completions["_kr"],
        "share/fish/vendor_completions.d/kr.fish": completions["kr.fish"],
        **{f"share/man/man1/{name}.gz": File(gzip.compress(page.content, mtime=0)) for name, page in pages.items()},
        **below("share/doc/kr", read_tree(ROOT, "README.md") | licences),
    }


def build_tarball(program: Program, licences: Files, output: Path) -> Path:
    name = f"kr-{VERSION}-{program.platform}"
    return write_tar(output / f"{name}.tar.gz", below(name, installation(program, licences, "site-functions")))


def build_zip(program: Program, licences: Files, output: Path) -> Path:
    files = {program.name: program.file()} | read_tree(ROOT, "README.md") | licences
    return write_zip(output / f"kr-{VERSION}-{program.platform}.zip", files)


def build_deb(program: Program, licences: Files, output: Path) -> Path:
    files = below("usr", installation(program, licences | {"copyright": File(COPYRIGHT)}, "vendor-completions"))
    architecture = DEBIAN_MACHINES[program.machine]
    control = CONTROL.format(
        # A tilde sorts a pre-release before its release.
        version=VERSION.replace("-", "~"),
        architecture=architecture,
        kibibytes=sum(len(file.content) for file in files.values()) // 1024,
        depends=f"Depends: libc6 (>= 2.{program.glibc})\n" if program.glibc else "",
    )
    path = output / f"kr_{VERSION}_{architecture}.deb"
    with tempfile.TemporaryDirectory() as work:
        write_tree(Path(work), files | {"DEBIAN/control": File(control.encode())})
        for directory, _, _ in os.walk(work):
            os.chmod(directory, 0o755)
        run("env", f"SOURCE_DATE_EPOCH={epoch()}", "dpkg-deb", "--root-owner-group", "--build", work, path)
    return path
