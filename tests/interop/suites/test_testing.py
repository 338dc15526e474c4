"""The examples in docs/dev/testing.md, run as a reader copies them.

Each section is a project: the first line of a code block names its file, and the shell blocks are typed in order.
"""

import os
import re
import unittest

from project import Project, section

# Number of tests in a suite. It is above the counts from which `kr dev clients` reports a finding.
SUITE = 12


class Examples(unittest.TestCase):
    def open(self, title, package=None):
        """Creates the project of a section, and returns its commands."""
        self.project = Project(self.addCleanup, package)
        files, commands = section(title)
        self.project.write(files)
        if any(name.endswith(".py") for name in files):
            self.project.add_python()
        return commands

    def as_suite(self, commands, name, test, numbered):
        """Repeats the test at the end of a file, and runs the suite with the check for mistakes of clients.

        `test` matches the text of the test, and `numbered` its name.
        """
        code = (self.project.directory / name).read_text()
        found = re.search(test, code, re.DOTALL)[0]
        copies = [found.replace(numbered, f"{numbered}{number}") for number in range(SUITE)]
        self.project.write({name: code.replace(found, "\n".join(copies))})
        self.project.add_kr()
        return self.project.type(f"kr dev run -- sh -c '{commands[-1]} && kr dev clients --fail-on warning'")

    def test_pytest(self):
        commands = self.open("pytest", "wheel")
        self.assertIn("1 passed", self.project.type(*commands))
        self.assertIn(f"{SUITE} passed", self.as_suite(commands, "test_orders.py", r"def test_.*", "is_delivered"))

    def test_faults(self):
        self.open("Tests with faults", "wheel")
        self.assertIn("4 passed", self.project.type(*section("pytest")[1]))

    def test_junit(self):
        commands = self.open("JUnit", "jar")
        output = self.project.type(*commands)
        self.assertIn("Tests run: 1, Failures: 0, Errors: 0, Skipped: 0", output)
        self.assertNotIn("SLF4J:", output)
        suite = self.as_suite(commands, "src/test/java/OrdersTest.java", r"    @Test.*\n    }\n", "IsDelivered")
        self.assertIn(f"Tests run: {SUITE}, Failures: 0, Errors: 0, Skipped: 0", suite)

    def test_jest(self):
        commands = self.open("Jest", "npm")
        self.assertRegex(self.project.type(*commands), r"Tests: +1 passed")
        suite = self.as_suite(commands, "orders.test.js", r"\ntest\(.*", "is delivered")
        self.assertRegex(suite, f"Tests: +{SUITE} passed")

    def test_go(self):
        commands = self.open("Go")
        self.assertRegex(self.project.type(*commands), r"(?m)^ok\s+example.com/orders")
        suite = self.as_suite(commands, "orders_test.go", r"func Test.*", "IsDelivered")
        self.assertRegex(suite, r"(?m)^ok\s+example.com/orders\s+\d")

    def test_rust(self):
        commands = self.open("Rust")
        self.project.env["PATH"] += os.pathsep + os.environ["PATH"]
        self.assertIn("test order_is_delivered ... ok", self.project.type(*commands))

    def test_github_actions(self):
        """The steps of the workflow that are commands, with the wheel in the cache."""
        self.open("pytest", "wheel")
        [workflow] = section("GitHub Actions")[0].values()
        # The step that builds the wheel has a condition in its first line.
        self.assertIn("1 passed", self.project.type(*re.findall(r"^ +- run: (.*)$", workflow, re.MULTILINE)))

    def test_compacted_topic(self):
        commands = self.open("Compacted topics")
        self.assertRegex(self.project.type(*commands), r"written\n1 tea=2\n2 milk=3\n$")
