"""The examples in docs/dev/testing.md, run as a reader copies them.

Each section is a project: the first line of a code block names its file, and the shell blocks are typed in order.
"""

import os
import pathlib
import re
import shutil
import sys
import tempfile
import unittest

from cluster import KR
from waiting import run

PAGE = pathlib.Path(__file__).parents[3] / "docs" / "dev" / "testing.md"
BLOCK = re.compile(r"^```(\w+)\n(.*?)^```$", re.MULTILINE | re.DOTALL)
# The comment that names a file, in the languages of the page.
FILE_NAME = re.compile(r"(?:#|//|<!--) (\S+\.\w+)(?: -->)?\n")
# Number of tests in a suite. It is above the counts from which `kr dev clients` reports a finding.
SUITE = 12


def section(title):
    """The files and the shell commands of a section."""
    text = PAGE.read_text().split(f"\n## {title}\n")[1].split("\n## ")[0]
    files, commands = {}, []
    for language, code in BLOCK.findall(text):
        if language == "sh":
            commands.append(code)
        else:
            files[FILE_NAME.match(code)[1]] = code
    return files, commands


class Examples(unittest.TestCase):
    def setUp(self):
        self.home = pathlib.Path(tempfile.mkdtemp(prefix="kr-testing-"))
        self.addCleanup(shutil.rmtree, self.home, ignore_errors=True)
        self.project = self.home / "project"
        programs = self.home / "bin"
        programs.mkdir()
        (programs / "kr").symlink_to(KR)
        self.env = os.environ | {
            "KR_DATA_DIR": str(self.home / "data"),
            "KR_CONFIG": str(self.home / "config.toml"),
            "PATH": f"{programs}:{os.environ['PATH']}",
        }

    def write(self, files):
        for name, code in files.items():
            path = self.project / name
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(code)

    def type(self, *commands):
        """Runs shell commands in the project and returns their output."""
        script = "\n".join([f"set -e; cd {self.project}; exec 2>&1", *commands])
        ended = run(["bash", "-c", script], env=self.env, seconds=600)
        self.assertEqual([], list((self.home / "data" / "clusters").iterdir()), "a cluster is left")
        return ended.stdout.decode()

    def as_suite(self, commands, name, test, numbered):
        """Repeats the test at the end of a file, and runs the suite with the check for mistakes of clients.

        `test` matches the text of the test, and `numbered` its name.
        """
        path = self.project / name
        code = path.read_text()
        found = re.search(test, code, re.DOTALL)[0]
        copies = [found.replace(numbered, f"{numbered}{number}") for number in range(SUITE)]
        path.write_text(code.replace(found, "\n".join(copies)))
        [command] = re.findall(r"^kr dev run -- (.*)$", "\n".join(commands), re.MULTILINE)
        return self.type(f"kr dev run -- sh -c '{command} && kr dev clients --fail-on warning'")

    def use_python(self):
        """An environment for `pip install`."""
        run([sys.executable, "-m", "venv", self.home / "venv"])
        self.env["PATH"] = f"{self.home}/venv/bin:{self.env['PATH']}"

    def test_pytest(self):
        self.use_python()
        files, commands = section("pytest")
        self.write(files)
        self.assertIn("1 passed", self.type(*commands))
        self.assertIn(f"{SUITE} passed", self.as_suite(commands, "test_orders.py", r"def test_.*", "is_delivered"))

    def test_faults(self):
        self.use_python()
        fixtures, _ = section("pytest")
        files, commands = section("Tests with faults")
        self.write(fixtures | files)
        self.assertIn("4 passed", self.type(*commands))

    def test_junit(self):
        files, commands = section("JUnit")
        self.write(files)
        self.assertIn("Tests run: 1, Failures: 0, Errors: 0, Skipped: 0", self.type(*commands))
        suite = self.as_suite(commands, "src/test/java/OrdersTest.java", r"    @Test.*\n    }\n", "IsDelivered")
        self.assertIn(f"Tests run: {SUITE}, Failures: 0, Errors: 0, Skipped: 0", suite)

    def test_jest(self):
        files, commands = section("Jest")
        self.write(files)
        self.assertRegex(self.type(*commands), r"Tests: +1 passed")
        suite = self.as_suite(commands, "orders.test.js", r"\ntest\(.*", "is delivered")
        self.assertRegex(suite, f"Tests: +{SUITE} passed")

    def test_go(self):
        files, commands = section("Go")
        self.write(files)
        self.assertRegex(self.type(*commands), r"(?m)^ok\s+example.com/orders")
        suite = self.as_suite(commands, "orders_test.go", r"func Test.*", "IsDelivered")
        self.assertRegex(suite, r"(?m)^ok\s+example.com/orders\s+\d")

    def test_github_actions(self):
        """The steps of the workflow that are commands, with `kr` in the cache."""
        self.use_python()
        [workflow] = section("GitHub Actions")[0].values()
        self.write(section("pytest")[0])
        # The step that builds `kr` has a condition in its first line.
        self.assertIn("1 passed", self.type(*re.findall(r"^ +- run: (.*)$", workflow, re.MULTILINE)))

    def test_compacted_topic(self):
        self.project.mkdir()
        _, commands = section("Compacted topics")
        self.assertRegex(self.type(*commands), r"written\n1 tea=2\n2 milk=3\n$")
