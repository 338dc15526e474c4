"""The program for Linux on ARM, under qemu. `KR_ARM_BIN` names one that was built before."""

import os
import pathlib
import re

from project import ROOT, Project, ProjectTest
from waiting import run

TARGET = "aarch64-unknown-linux-gnu"


class Arm(ProjectTest):
    @classmethod
    def setUpClass(cls):
        cls.project = Project(cls.addClassCleanup)
        build = [ROOT / "packaging" / "build", "--output", cls.project.home]
        cls.program = os.environ.get("KR_ARM_BIN")
        if not cls.program:
            cls.program = run([*build, "--target", TARGET, "--only", "program"], seconds=7200).stdout.decode().strip()
        cls.wheel = run([*build, "--binary", cls.program, "--only", "wheel"], seconds=900).stdout.decode().strip()

    def test_program_needs_only_glibc_2_17(self):
        self.assertTrue(self.wheel.endswith("-manylinux_2_17_aarch64.whl"), self.wheel)
        libraries = re.findall(r"Shared library: \[(\w+)", run(["readelf", "--dynamic", self.program]).stdout.decode())
        self.assertLessEqual(set(libraries), {"ld", "libc", "libdl", "libm", "libpthread", "librt", "libutil"})

    def test_example_of_the_readme_runs(self):
        kr = self.project.home / "bin" / "kr"
        kr.unlink()
        kr.write_text(f'#!/bin/sh\nexec qemu-aarch64 -L /usr/aarch64-linux-gnu {pathlib.Path(self.program).absolute()} "$@"\n')
        kr.chmod(0o755)
        example = (ROOT / "README.md").read_text().split("kr dev up -d\n")[1].split("```")[0]
        # Under qemu, a program cannot start itself again, so the shell puts it in the background.
        start = "mkfifo ready; kr dev up --port 0 --ephemeral --ready-fd 3 3>ready & trap 'kill $! || true' ERR; read -r _ <ready"
        commands = [*re.findall(r"^\$ (.*)", example, re.MULTILINE), "kr dev down"]
        output = self.project.type(start, *commands, "wait", f"rm -r {self.project.state}/*")
        self.assert_all_in(output, "created\n", "1 record written\n", "\norder-1\n", 'cluster "dev" was')
