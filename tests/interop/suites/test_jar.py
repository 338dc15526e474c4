"""The jar with JUnit and Spring Boot, installed in an empty project."""

import re
import statistics

from project import FIXTURES, Project, ProjectTest, packages, section
from versions import SPRING_BOOT

PASSED = "Tests run: {}, Failures: 0, Errors: 0, Skipped: 0\n"


class Jar(ProjectTest):
    @classmethod
    def setUpClass(cls):
        cls.project = Project(cls.addClassCleanup, "jar")
        [cls.jar] = packages("jar").glob("*.jar")
        pom = (FIXTURES / "java" / "pom.xml").read_text().replace("SPRING_BOOT", SPRING_BOOT)
        cls.project.write({"pom.xml": pom.replace("KR_KAFKA", cls.jar.stem.removeprefix("kr-kafka-"))})
        cls.project.write({f"src/test/java/shop/{path.name}": path.read_text() for path in FIXTURES.glob("java/*.java")})
        cls.project.write(section("Spring")[0])
        cls.project.type(section("JUnit")[1][0])

    def test_features_and_spring_work_in_parallel_forks(self):
        self.assert_all_in(self.project.type("mvn -B test -DforkCount=2"), PASSED.format(13))

    def test_failures_show_the_log_and_unused_rules_fail(self):
        output = self.project.type("mvn -B test -Dtest='Failing*'", fails=True)
        self.assert_all_in(output, "Tests run: 3, Failures: 1, Errors: 2", "never fired: --api Produce", "never fired: --api Fetch")
        self.assertEqual(3, output.count("Kafka log:\n"))

    def test_spring_uses_the_cluster_of_a_run(self):
        self.project.add_kr()
        output = self.project.type("kr dev run --secure scram -- sh -c 'mvn -B test -Dtest=ShopTest && kr consume orders -f =%v='")
        self.assert_all_in(output, PASSED.format(1), "=order-1=")

    def test_killed_runs_leave_nothing(self):
        self.project.type("mvn -B test-compile")
        self.project.kill_runs(["java", "-cp", f"{self.jar}:target/test-classes", "shop.Failing"], 20)

    def test_start_is_measured_against_springs_embedded_broker(self):
        """A benchmark: the times are printed, and decide nothing."""
        output = self.project.type("mvn -B test -Dtest=StartTime")
        times = lambda name: [int(ms) for ms in re.findall(rf"first record of {name}: (\d+) ms", output)]
        own, [spring] = statistics.median(times("kr")[1:]), times("spring")
        print(f"first record after {own} ms, with Spring's broker after {spring} ms ({spring / own:.0f} times) ", end="")
