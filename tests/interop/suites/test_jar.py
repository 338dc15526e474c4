"""The jar with JUnit and Spring Boot, installed in an empty project."""

import re
import socket
import statistics

from project import FIXTURES, Project, ProjectTest, packages, section
from versions import SPRING_BOOT

PASSED = "Tests run: {}, Failures: 0, Errors: 0, Skipped: 0\n"


class Jar(ProjectTest):
    @classmethod
    def setUpClass(cls):
        [cls.jar] = packages("jar").glob("*.jar")
        # Linux gives a bound port to no other program, but lets a broker listen on it.
        cls.reserved = cls.enterClassContext(socket.socket())
        cls.reserved.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        cls.reserved.bind(("127.0.0.1", 0))
        cls.taken = cls.enterClassContext(socket.create_server(("127.0.0.1", 0)))
        cls.project = cls.with_spring_boot(SPRING_BOOT["boot"], "*")
        cls.project.type(section("JUnit")[1][0])

    @classmethod
    def with_spring_boot(cls, version, tests):
        project = Project(cls.addClassCleanup, "jar")
        project.env["SHOP_PORT"] = str(cls.reserved.getsockname()[1])
        project.env["TAKEN_PORT"] = str(cls.taken.getsockname()[1])
        pom = (FIXTURES / "java" / "pom.xml").read_text().replace("SPRING_BOOT", version)
        if version < "4":
            # Older releases have no starters for Kafka.
            library = "</artifactId></dependency><dependency><groupId>org.springframework.kafka</groupId><artifactId>spring-kafka"
            pom = re.sub("starter-kafka(-test)?", rf"starter\1{library}\1", pom)
        project.write({"pom.xml": pom.replace("KR_KAFKA", cls.jar.stem.removeprefix("kr-kafka-"))})
        for path in FIXTURES.glob(f"java/{tests}.java"):
            code = path.read_text().replace("ports = 65535", f"ports = {project.env['TAKEN_PORT']}")
            project.write({f"src/test/java/shop/{path.name}": code})
        project.write({"src/test/resources/own.properties": "spring.kafka.bootstrap-servers=localhost:9092\n"})
        project.write({"kafka.yaml": (FIXTURES / "node" / "kafka.yaml").read_text()})
        project.write(section("Spring")[0])
        return project

    def test_oldest_spring_boot_works_without_a_writable_home(self):
        project = self.with_spring_boot(SPRING_BOOT["oldest"], "[EW]*Test")
        del project.env["KR_DATA_DIR"]
        project.env |= {"XDG_CACHE_HOME": "/dev/null/cache", "XDG_DATA_HOME": "/dev/null/data", "TMPDIR": str(project.home)}
        self.assert_all_in(project.type("mvn -B test"), PASSED.format(6))

    def test_older_spring_boot_is_told_the_minimum(self):
        output = self.with_spring_boot(SPRING_BOOT["unsupported"], "WithoutContextTest").type("mvn -B test", fails=True)
        self.assert_all_in(output, "Tests run: 2, Failures: 0, Errors: 2", "needs Spring Boot 3.0")

    def test_features_and_spring_work_in_parallel_forks(self):
        self.assert_all_in(self.project.type("mvn -B test -DforkCount=2"), PASSED.format(20))

    def test_taken_port_is_replaced_unless_it_is_in_the_attribute_ports(self):
        output = self.project.type("mvn -B test -Dtest='PreferredPort*'")
        self.assert_all_in(output, PASSED.format(4), f"port {self.project.env['TAKEN_PORT']} is in use")
        self.assertEqual(3, output.count("warning: the cluster uses free ports"))

        output = self.project.type("mvn -B test -Dtest='RejectedStart*'", fails=True)
        self.assert_all_in(output, "Tests run: 2, Failures: 0, Errors: 2", "is in use", "message.max.bytes")
        self.assertNotIn("uses free ports", output)

    def test_system_properties_last_only_while_an_annotated_class_runs(self):
        for project in self.project, self.with_spring_boot(SPRING_BOOT["oldest"], "ClassSequence"):
            output = project.type("mvn -B test -Dtest='Step*' -Dsurefire.runOrder=alphabetical")
            self.assert_all_in(output, PASSED.format(8))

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
