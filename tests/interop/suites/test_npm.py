"""The npm package with Jest, Vitest and TypeScript, installed in an empty project."""

import json
import re
import shutil

from project import FIXTURES, ROOT, Project, ProjectTest, section

RUNNERS = {"npx jest --testTimeout 60000": "test.js", "npx vitest run --globals --testTimeout 60000": "spec.mjs"}


class Npm(ProjectTest):
    @classmethod
    def setUpClass(cls):
        cls.project = Project(cls.addClassCleanup, "npm")
        cls.project.env["NO_COLOR"] = "1"
        files, commands = section("Jest")
        cls.project.write(files)
        cls.example = cls.project.type(*commands)
        tools = json.loads((ROOT / "packaging" / "node" / "package.json").read_text())["devDependencies"]
        cls.project.type("npm install --save-dev " + " ".join(f"{name}@{version}" for name, version in tools.items()))
        shutil.copytree(FIXTURES / "node", cls.project.directory, dirs_exist_ok=True)
        for path in cls.project.directory.glob("*.test.js"):
            code = re.sub(r"const (\{.*\}) = require\((.*)\);", r"import \1 from \2;", path.read_text())
            code = "import { useKafka } from 'kr-kafka/vitest';\n" + re.sub(r",? useKafka(?= \})", "", code)
            cls.project.write({path.name.replace("test.js", "spec.mjs"): code})

    def test_example_of_the_manual_passes(self):
        self.assertRegex(self.example, r"Tests: +1 passed")
        self.assertNotIn("ERROR", self.example)

    def test_features_work_in_parallel_workers(self):
        for runner, suffix in RUNNERS.items():
            with self.subTest(runner):
                output = self.project.type(f"{runner} --maxWorkers 2 features.{suffix} orders.{suffix}")
                self.assertRegex(output, r"Tests:? +14 passed")
                self.assertNotIn("failed to exit", output)

    def test_failures_show_the_log_and_unused_rules_fail(self):
        for runner, suffix in RUNNERS.items():
            with self.subTest(runner):
                output = self.project.type(f"{runner} failing.{suffix} -t bad", fails=True)
                self.assertRegex(output, r"Tests:? +2 failed")
                self.assertEqual(2, len(re.findall("no request was refused during the test", output)), output)
                self.assertIn("rule 1 never fired", output)

    def test_example_uses_the_cluster_of_a_run(self):
        output = self.project.type("npx kr dev run --secure scram -- sh -c 'npx jest orders.test.js && kr dev clients'")
        self.assert_all_in(output, "1 passed", "kafkajs")

    def test_launcher_passes_on_signals_and_exit_codes(self):
        script = "node_modules/.bin/kr dev run -n 1 -- sh -c 'trap \"exit 7\" TERM; touch ready; while :; do sleep 0.1; done' &"
        wait = "until [ -e ready ]; do sleep 0.1; done; kill $!; wait $! || echo code $?"
        self.assertIn("code 7", self.project.type(script, wait))

    def test_types_fit_kafkajs(self):
        self.project.type("npx tsc --noEmit --strict --module nodenext --target es2023 --types node types.mts")

    def test_killed_runs_leave_nothing(self):
        self.project.kill_runs(["node", "node_modules/jest/bin/jest.js", "failing.test.js", "-t", "endless"], 20)
