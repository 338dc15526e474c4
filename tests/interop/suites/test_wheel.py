"""The wheel and its pytest plugin, installed in an empty project."""

import json
import os
import shutil

from cluster import KR
from project import FIXTURES, ROOT, Project, ProjectTest, section
from versions import CLIENTS, SHORT


class Wheel(ProjectTest):
    @classmethod
    def setUpClass(cls):
        cls.project = Project(cls.addClassCleanup, "wheel")
        cls.project.add_python()
        files, commands = section("pytest")
        cls.project.write(files)
        cls.example = cls.project.type(*commands)
        cls.project.type(f"pip install pytest-xdist 'confluent-kafka[schemaregistry]' kafka-python=={CLIENTS['kafka-python'][0]}")
        shutil.copytree(FIXTURES / "pytest", cls.project.directory, dirs_exist_ok=True)

    def test_example_of_the_manual_passes(self):
        self.assertIn("1 passed", self.example)

    def test_features_work_in_parallel_workers(self):
        self.assertIn("16 passed", self.project.type("pytest -n 2 test_features.py"))

    def test_next_test_gets_a_clean_cluster(self):
        self.assertIn("2 passed", self.project.type("pytest test_features.py -k other_tests"))

    def test_failures_show_the_log_and_unused_rules_fail(self):
        output = self.project.type("pytest failing.py -k 'not endless'", fails=True)
        self.assertRegex(output, r"3 failed, 1 deselected in")
        self.assertEqual(3, output.count(" Kafka log "))
        self.assert_all_in(output, "rule 1 never fired", "rule 2 never fired")
        self.assertEqual(1, output.count("INVALID_RECORD for prices-0"), output)
        self.assertNotIn("this broker is unfenced", output)

    def test_example_uses_the_cluster_of_a_run_with_chaos(self):
        output = self.project.type("kr dev run --chaos -- pytest -n 2 test_orders.py")
        self.assertIn("1 passed", output)
        self.assertNotIn("neither produced nor consumed", output)

    def test_killed_runs_leave_nothing(self):
        self.project.kill_runs(["pytest", "failing.py", "-k", "endless"], 10 if SHORT else 100)

    def test_pip_builds_the_wheel_from_a_git_address(self):
        """A release build takes many minutes, so `cargo build` answers with the program under test."""
        project = Project(self.addCleanup)
        project.add_python()
        (project.home / "bin" / "kr").unlink()
        install = f"pip install --no-index git+file://{ROOT}"
        if not shutil.which("cargo", path=project.env["PATH"]):
            self.assertIn("without Rust", project.type(f"CARGO_HOME={project.home} {install}", fails=True))
        answer = json.dumps({"executable": KR})
        cargo = project.home / "bin" / "cargo"
        cargo.write_text(f"#!/bin/sh\n[ \"$1\" = build ] && echo '{answer}' && exit\nexec {shutil.which('cargo')} \"$@\"\n")
        cargo.chmod(0o755)
        project.env["PATH"] += os.pathsep + os.environ["PATH"]
        script = "import kr_kafka\nwith kr_kafka.start({'nodes': 2}) as kafka: print(kafka.kr('broker list -o name'))"
        project.write({"nodes.py": script})
        self.assertRegex(project.type(install, "python nodes.py"), r"\n1\n2\n\n$")
