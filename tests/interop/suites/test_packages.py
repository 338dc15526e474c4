"""Unpacks the packages of `packaging/build` and checks that they are complete."""

import gzip
import os
import pathlib
import shutil
import tempfile
import unittest

from cluster import KR
from waiting import run

ROOT = pathlib.Path(__file__).parents[3]


class Packages(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.home = pathlib.Path(tempfile.mkdtemp(prefix="kr-packages-"))
        cls.addClassCleanup(shutil.rmtree, cls.home, ignore_errors=True)
        built = run([ROOT / "packaging" / "build", "--binary", KR, "--output", cls.home], seconds=600)
        cls.tarball, cls.deb = built.stdout.decode().split()

    def check(self, prefix, zsh):
        """Checks the completion scripts and manual pages under a prefix, and runs a cluster with the program."""
        for script, place in [
            ("kr.bash", "bash-completion/completions/kr"),
            ("_kr", f"zsh/{zsh}/_kr"),
            ("kr.fish", "fish/vendor_completions.d/kr.fish"),
        ]:
            self.assertEqual((ROOT / "completions" / script).read_bytes(), (prefix / "share" / place).read_bytes())
        pages = prefix / "share" / "man"
        self.assertEqual(len(list((ROOT / "man").iterdir())), len(list((pages / "man1").iterdir())))
        page = (pages / "man1" / "kr-dev-up.1.gz").read_bytes()
        self.assertEqual((ROOT / "man" / "kr-dev-up.1").read_bytes(), gzip.decompress(page))
        self.assertIn(b"kr-dev-up", run(["man", "-M", pages, "kr-dev-up"]).stdout)
        env = {"HOME": str(self.home), "PATH": f"{prefix}/bin:{os.environ['PATH']}"}
        nodes = run(["kr", "dev", "run", "-n", "1", "--", "kr", "cluster", "nodes", "-o", "name"], env=env)
        self.assertEqual(b"1\n", nodes.stdout)

    def test_tarball(self):
        prefix = self.home / "local"
        prefix.mkdir()
        run(["tar", "-xzf", self.tarball, "-C", prefix, "--strip-components=1"])
        self.check(prefix, "site-functions")

    def test_deb(self):
        run(["dpkg-deb", "-x", self.deb, self.home / "root"])
        self.check(self.home / "root" / "usr", "vendor-completions")
