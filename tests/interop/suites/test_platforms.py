"""The packages for glibc and musl: their names, and the program that the npm package and the jar select.

The programs are stand-ins that cannot run, so nothing is compiled.
"""

import os
import pathlib
import platform
import shutil
import struct
import sys
import tarfile
import tempfile
import unittest
from unittest import mock

from project import FIXTURES, ROOT
from waiting import run

sys.path.append(str(ROOT / "packaging"))

from builder import program, wheel  # noqa: E402
from builder.files import VERSION  # noqa: E402

PT_LOAD, PT_INTERP = 1, 3
EM_X86_64, EM_AARCH64 = 62, 183
LOADER = pathlib.Path("/lib64/ld-linux-x86-64.so.2")


def elf(segment, text, machine=EM_X86_64):
    """Returns a file header, one program header of this type, and a string."""
    header = struct.pack("<4s14xH12xQ14xHH6x", b"\x7fELF", machine, 64, 56, 1)
    return header + struct.pack("<I52x", segment) + b"\0" + text + b"\0"


PROGRAMS = {
    "glibc": elf(PT_INTERP, b"GLIBC_2.17"),
    "static glibc": elf(PT_LOAD, b"GLIBC_TUNABLES"),
    "musl": elf(PT_LOAD, b""),
    "arm musl": elf(PT_LOAD, b"", EM_AARCH64),
    "dynamic musl": elf(PT_INTERP, b"/lib/ld-musl-x86_64.so.1"),
}


def build(directory, programs, kinds, check=True):
    """Packages stand-ins into `packages` below a directory."""
    directory.mkdir(exist_ok=True)
    for name in programs:
        (directory / name).write_bytes(PROGRAMS[name])
    # `strip` would refuse the stand-ins.
    (directory / "strip").write_text('#!/bin/sh\ncp "$3" "$2"\n')
    (directory / "strip").chmod(0o755)

    options = [f"--binary={directory / name}" for name in programs] + [f"--only={kind}" for kind in kinds]
    env = os.environ | {"PATH": f"{directory}:{os.environ['PATH']}"}
    return run([ROOT / "packaging" / "build", *options, "--output", directory / "packages"], env=env, seconds=900, check=check)


class Names(unittest.TestCase):
    def setUp(self):
        self.home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def names(self, programs, kinds):
        return [os.path.basename(path) for path in build(self.home, programs, kinds).stdout.decode().splitlines()]

    def test_each_program_has_its_own_packages_and_only_glibc_has_a_deb(self):
        names = self.names(["glibc", "musl", "arm musl"], ["tarball", "deb", "wheel"])

        expected = [
            f"kr-{VERSION}-x86_64-linux.tar.gz",
            f"kr_{VERSION}_amd64.deb",
            f"{wheel.distribution_name()}-py3-none-manylinux_2_17_x86_64.whl",
            f"kr-{VERSION}-x86_64-linux-musl.tar.gz",
            f"{wheel.distribution_name()}-py3-none-musllinux_1_1_x86_64.whl",
            f"kr-{VERSION}-aarch64-linux-musl.tar.gz",
            f"{wheel.distribution_name()}-py3-none-musllinux_1_1_aarch64.whl",
        ]
        self.assertEqual(expected, names)

    def test_static_glibc_program_is_not_taken_for_musl(self):
        expected = [f"kr-{VERSION}-x86_64-linux.tar.gz", f"{wheel.distribution_name()}-py3-none-linux_x86_64.whl"]
        self.assertEqual(expected, self.names(["static glibc"], ["tarball", "wheel"]))

    def test_dynamic_musl_program_gets_only_a_wheel_for_its_own_machine(self):
        refused = build(self.home, ["dynamic musl"], ["npm"], check=False)
        self.assertEqual(1, refused.returncode)
        self.assertIn(b"build it with --target x86_64-unknown-linux-musl", refused.stderr)

        with mock.patch("shutil.which", return_value=None):
            self.assertEqual("linux_x86_64", wheel.platform_tag(program.Program.read(self.home / "dynamic musl")))

    def test_deb_and_image_without_a_glibc_program_are_refused(self):
        for kind in "deb", "image":
            refused = build(self.home, ["musl"], ["tarball", kind], check=False)
            self.assertEqual((1, b""), (refused.returncode, refused.stdout))
            self.assertIn(f"--only {kind} needs a program for Linux with glibc".encode(), refused.stderr)

    def test_only_packages_with_musl_have_its_notices(self):
        with_glibc, with_musl = self.names(["glibc", "musl"], ["tarball"])

        with tarfile.open(self.home / "packages" / with_glibc) as archive:
            self.assertEqual([], [name for name in archive.getnames() if "MUSL" in name])
        with tarfile.open(self.home / "packages" / with_musl) as archive:
            files = {os.path.basename(entry.name): archive.extractfile(entry).read() for entry in archive}
        for text in b"Rich Felker", b"Zig contributors", b"LLVM Exceptions":
            self.assertTrue(text in files["MUSL-NOTICES.txt"], text)
        self.assertTrue(b"Daan Leijen" in files["THIRD-PARTY-NOTICES.txt"], "the notice of mimalloc's C code is missing")

    def test_host_target_follows_the_c_library(self):
        # Python reports no library or musl on Alpine, depending on its version.
        for library, suffix in ("glibc", "-linux-gnu"), ("", "-linux-musl"), ("musl", "-linux-musl"):
            with mock.patch("platform.libc_ver", return_value=(library, "")):
                self.assertTrue(program.host_target().endswith(suffix), library)


@unittest.skipUnless(platform.machine() == "x86_64", "the loader of other machines has no directory of its own")
class Selection(unittest.TestCase):
    """Runs Node.js and Java in a mount namespace, where another directory replaces that of glibc's loader."""

    @classmethod
    def setUpClass(cls):
        cls.home = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        for name, programs in ("both", ["glibc", "musl"]), ("glibc", ["glibc"]), ("musl", ["musl"]):
            directory = cls.home / name
            build(directory, programs, ["npm", "jar"])
            run(["tar", "-xzf", directory / "packages" / f"kr-kafka-{VERSION}.tgz", "-C", directory])
        run(["javac", "-cp", cls.jar("both"), "-d", cls.home, FIXTURES / "selection" / "Selected.java"])

    @classmethod
    def jar(cls, package):
        return cls.home / package / "packages" / f"kr-kafka-{VERSION}.jar"

    def select(self, package, loader_text, **variables):
        """Yields the results of both languages, with this text in the loader. With None, the loader is missing."""
        index = str(self.home / package / "package")
        script = f"fs.unlinkSync(process.argv[1]); console.log(require({index!r}).findProgram())"
        java = ["java", "-cp", f"{self.jar(package)}:{self.home}", "kr.kafka.Selected"]
        env = os.environ | {"KR_BIN": "", "XDG_CACHE_HOME": str(self.home / "cache")} | variables

        for command in ["node", "-e", script], java:
            lib64 = pathlib.Path(tempfile.mkdtemp(dir=self.home))
            loader = pathlib.Path(shutil.copy(LOADER, lib64))
            loader.write_bytes(loader.read_bytes() + (loader_text or b""))
            (lib64 / "ld-musl-x86_64.so.1").write_bytes(b"musl libc")
            # Both need the loader to start, so they delete it themselves.
            deleted = loader if loader_text is None else shutil.copy(loader, lib64 / "unused")

            mount = f'mount --bind {lib64} {LOADER.parent} && exec "$@"'
            yield run(["unshare", "--map-root-user", "--mount", "sh", "-c", mount, "sh", *command, deleted], env=env, check=False)

    def assert_selects(self, expected, package, loader_text):
        for result in self.select(package, loader_text):
            self.assertEqual(0, result.returncode, result.stderr.decode())
            self.assertEqual(PROGRAMS[expected], pathlib.Path(result.stdout.decode().strip()).read_bytes(), result.args)

    def test_machine_with_glibc_keeps_glibc_even_if_musl_is_installed(self):
        self.assert_selects("glibc", "both", b"")

    def test_machine_without_glibc_gets_the_static_program(self):
        self.assert_selects("musl", "both", None)

    def test_imitations_of_glibc_get_the_static_program(self):
        for loader_text in b"gcompat", b"musl libc":
            self.assert_selects("musl", "both", loader_text)

    def test_static_program_serves_a_machine_with_glibc_if_it_is_the_only_one(self):
        self.assert_selects("musl", "musl", b"")

    def test_missing_static_program_is_explained(self):
        for result in self.select("glibc", None):
            self.assertEqual(1, result.returncode)
            self.assertRegex(result.stderr.decode(), "has no .*x86_64-linux-musl; install kr, and set KR_BIN")

    def test_variable_overrides_the_selection(self):
        for result in self.select("glibc", None, KR_BIN="/opt/kr"):
            self.assertEqual(b"/opt/kr\n", result.stdout, result.stderr.decode())

    def test_launcher_reports_errors_in_one_line(self):
        shutil.copytree(self.home / "glibc" / "package", self.home / "empty", ignore=shutil.ignore_patterns("programs"))
        for kr_bin, message in ("", "this package .* set KR_BIN to its path"), ("/no/kr", "cannot run /no/kr: .*set KR_BIN.*"):
            result = run(["node", self.home / "empty" / "bin.js"], env=os.environ | {"KR_BIN": kr_bin}, check=False)
            self.assertEqual(1, result.returncode)
            self.assertRegex(result.stderr.decode(), rf"\Aerror: {message}\n\Z")
