"""The README and the version in the packages for PyPI and npm. The packages get an empty program, so nothing is compiled."""

import os
import pathlib
import re
import sys
import tarfile
import tempfile
import unittest
import zipfile
from unittest import mock

from project import ROOT

sys.path.append(str(ROOT / "packaging"))

from builder import files, npm, readme, wheel  # noqa: E402
from builder.program import Program  # noqa: E402

REPOSITORY = "https://git.example/shop/kr"
LINK_TARGET = re.compile(r"\]\(([^)]+)\)")


class Readme(unittest.TestCase):
    def packaged(self, repository):
        """Returns the descriptions in the wheel and in the npm package."""
        output = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.enterContext(mock.patch.dict(os.environ, GITHUB_SERVER_URL="https://git.example", GITHUB_REPOSITORY=repository))
        program = Program(output, b"", "linux", "x86_64")

        with zipfile.ZipFile(wheel.build(program, {}, output)) as archive:
            for_pypi = archive.read(f"{wheel.distribution_name()}.dist-info/METADATA")
        with tarfile.open(npm.build([program], {}, output)) as archive:
            for_npm = archive.extractfile("package/README.md").read()
        return for_pypi.decode(), for_npm.decode()

    def test_links_lead_to_the_files_of_the_tag(self):
        for text in self.packaged("shop/kr"):
            self.assertIn(f"[guide]({REPOSITORY}/blob/v{files.VERSION}/docs/guide.md)", text)
            self.assertIn(f"]({REPOSITORY}/raw/v{files.VERSION}/docs/pictures/pulse.svg)", text)
            self.assert_no_relative_links(text)

    def test_links_become_text_without_a_repository(self):
        for text in self.packaged(""):
            self.assertIn("Start with the **guide**.", text)
            self.assert_no_relative_links(text)

    def assert_no_relative_links(self, text):
        self.assertEqual([], [target for target in LINK_TARGET.findall(text) if not target.startswith(("https://", "#"))])

    def test_code_anchors_and_absolute_links_stay(self):
        text = "`x[0](y)` [a](#limits) [b](https://b.example/c)\n```\n[d](e)\n```\n"
        self.assertEqual(text, readme.resolve_links(text, REPOSITORY))


class Version(unittest.TestCase):
    def test_prerelease_is_spelled_as_pypi_requires(self):
        for cargo, python in ("1.2.3", "1.2.3"), ("1.2.3-rc.1", "1.2.3rc1"), ("1.2.3-alpha.2", "1.2.3a2"):
            self.assertEqual(python, wheel.python_version(cargo))

    def test_other_prerelease_is_refused(self):
        with self.assertRaisesRegex(files.BuildError, "-rc.N"):
            wheel.python_version("1.2.3-nightly")
