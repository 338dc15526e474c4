"""Unpacks the packages of `packaging/build` and checks that they are complete."""

import gzip
import os
import pathlib
import shutil
import tarfile
import tempfile
import unittest
import zipfile

from cluster import KR
from project import ROOT
from waiting import run


class Packages(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.home = pathlib.Path(tempfile.mkdtemp(prefix="kr-packages-"))
        cls.addClassCleanup(shutil.rmtree, cls.home, ignore_errors=True)
        only = [f"--only={kind}" for kind in ("tarball", "deb", "wheel", "npm", "jar")]
        built = run([ROOT / "packaging" / "build", "--binary", KR, "--output", cls.home, *only], seconds=900)
        cls.tarball, cls.deb, cls.wheel, cls.npm, cls.jar, _ = built.stdout.decode().split()

    def check(self, prefix, zsh):
        """Checks the completion scripts and manual pages under a prefix, and runs a cluster with the program."""
        for script, place in [
            ("kr.bash", "bash-completion/completions/kr"),
            ("_kr", f"zsh/{zsh}/_kr"),
            ("kr.fish", "fish/vendor_completions.d/kr.fish"),
        ]:
            self.assertEqual((ROOT / "completions" / script).read_bytes(), (prefix / "share" / place).read_bytes())
        self.check_notices({path.name: path.read_bytes() for path in (prefix / "share" / "doc" / "kr").iterdir()})
        pages = prefix / "share" / "man"
        self.assertEqual(len(list((ROOT / "man").iterdir())), len(list((pages / "man1").iterdir())))
        page = (pages / "man1" / "kr-dev-up.1.gz").read_bytes()
        self.assertEqual((ROOT / "man" / "kr-dev-up.1").read_bytes(), gzip.decompress(page))
        self.assertIn(b"kr-dev-up", run(["man", "-M", pages, "kr-dev-up"]).stdout)
        env = {"HOME": str(self.home), "PATH": f"{prefix}/bin:{os.environ['PATH']}"}
        nodes = run(["kr", "dev", "run", "-n", "1", "--", "kr", "broker", "list", "-o", "name"], env=env)
        self.assertEqual(b"1\n", nodes.stdout)

    def check_notices(self, files):
        self.assertLessEqual({"LICENSE-APACHE", "LICENSE-MIT"}, files.keys())
        notices = files["THIRD-PARTY-NOTICES.txt"].decode()
        # Crates with a licence file and without one, and the C code that two others bundle.
        for text in ["\ntokio v", "\nvsimd v", "Meta Platforms", "BoringSSL"]:
            self.assertTrue(text in notices, text)
        self.assertFalse("\nproptest v" in notices, "only tests use this crate")

    def test_packages_of_languages_have_the_notices(self):
        for path in self.wheel, self.jar:
            with zipfile.ZipFile(path) as archive:
                self.check_notices({os.path.basename(name): archive.read(name) for name in archive.namelist()})
        with tarfile.open(self.npm) as archive:
            self.check_notices({os.path.basename(entry.name): archive.extractfile(entry).read() for entry in archive})

    def test_file_that_is_no_program_is_refused(self):
        built = run([ROOT / "packaging" / "build", "--binary", ROOT / "README.md"], check=False)
        self.assertEqual(1, built.returncode)
        self.assertIn(b"is not a program for Linux or macOS", built.stderr)

    def test_tarball(self):
        prefix = self.home / "local"
        prefix.mkdir()
        run(["tar", "-xzf", self.tarball, "-C", prefix, "--strip-components=1"])
        self.check(prefix, "site-functions")

    def test_deb(self):
        run(["dpkg-deb", "-x", self.deb, self.home / "root"])
        self.check(self.home / "root" / "usr", "vendor-completions")
