"""The fixtures of the three packages, each with the kr.exe that it contains."""

import os
import shutil
import sys
from pathlib import Path

import pytest
from ledger import Ledger
from programs import HERE, cluster_dirs, kr, read_until, run, started, wait_until

PACKAGES = Path(os.environ["PACKAGES"])


def wait_until_no_cluster_is_left():
    def remains():
        files = [str(file.relative_to(cluster)) for cluster in cluster_dirs() for file in cluster.glob("*")]
        return f"{kr('dev list')}\n{files}"

    wait_until(lambda: cluster_dirs() == [], state=remains)


def check_that_no_cluster_survives_a_kill(*command):
    with started(*command) as test:
        read_until(test, "started")
        assert len(cluster_dirs()) == 1
    wait_until_no_cluster_is_left()


@pytest.mark.kafka(fresh=True)
def test_pytest_keeps_a_ledger_across_a_kill_and_a_restart(kafka):
    ledger = Ledger(kafka.config(), kafka.topic())
    for command in [f"dev kill @leader:{ledger.topic}-0", "dev heal", "dev restart --wait"]:
        ledger.write()
        kafka.kr(command)
    ledger.check()


def test_python_leaves_no_cluster():
    program = "import kr_kafka, sys\nwith kr_kafka.start(): print('started'); sys.stdin.read()"
    run(sys.executable, "-c", program)
    assert cluster_dirs() == []
    check_that_no_cluster_survives_a_kill(sys.executable, "-uc", program)
    run(sys.executable, "-m", "kr_kafka", "migrate", "dry-run", "--sample", code=3)


def test_junit_keeps_a_ledger_and_leaves_no_cluster():
    class_path = ["-cp", ";".join([".", *map(str, PACKAGES.glob("*.jar"))])]
    run("javac", "-Xlint:all,-classfile", "-Werror", *class_path, "-d", ".", HERE / "LedgerTest.java")
    output = run("java", *class_path, "org.junit.platform.console.ConsoleLauncher", "execute", "--select-class=LedgerTest")
    assert " 2 tests successful" in output
    wait_until_no_cluster_is_left()
    check_that_no_cluster_survives_a_kill("java", *class_path, "LedgerTest")


def test_node_keeps_a_ledger_and_leaves_no_cluster():
    Path("package.json").write_text("{}")
    run("npm", "install", "--offline", "--no-audit", "--no-update-notifier", *PACKAGES.glob("*.tgz"))
    run("node", shutil.copy(HERE / "ledger.js", "."))
    assert cluster_dirs() == []
    program = "process.stdin.resume(); require('kr-kafka').startKafka().then(() => console.log('started'))"
    check_that_no_cluster_survives_a_kill("node", "-e", program)
    run("node", "node_modules/kr-kafka/bin.js", "migrate", "dry-run", "--sample", code=3)
