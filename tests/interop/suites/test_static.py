"""The static program in a root directory with only busybox. `KR_STATIC_BIN` names one that was built before.

Each script has its own processes and its own loopback interface, so it may use the default ports and leaves nothing running.
"""

import os
import pathlib
import platform
import re
import shutil
import tempfile

from project import ROOT, ProjectTest
from screen import Screen
from waiting import run

TARGET = f"{platform.machine()}-unknown-linux-musl"
HOSTS = "127.0.0.1 localhost\n127.0.0.2 kafka.test other.test\n"
NAMESPACES = ["unshare", "--map-root-user", "--mount", "--net", "--pid", "--kill-child"]
# Exit code of a dry run that finds a blocker.
NOT_READY = 3

# Runs in the namespaces, with the root directory and a command as arguments. `kr` finds its own file through /proc.
ENTER = """
set -e
cd "$1"
shift
bin/busybox ip link set lo up
mount -t proc proc proc
for device in null zero urandom; do touch dev/$device; mount --bind /dev/$device dev/$device; done
exec bin/busybox chroot . /bin/env -i HOME=/root PATH=/bin TERM=xterm KR_TEST_EMPTY_DISK=1 "$@"
"""


def readme_commands():
    uses = (ROOT / "README.md").read_text().split("\n## Five uses\n")[1].split("\n## ")[0]
    return re.findall(r"^\$ (.*)", uses, re.MULTILINE)


class Static(ProjectTest):
    @classmethod
    def setUpClass(cls):
        cls.program = os.environ.get("KR_STATIC_BIN")
        if not cls.program:
            output = cls.enterClassContext(tempfile.TemporaryDirectory())
            build = [ROOT / "packaging" / "build", "--target", TARGET, "--only", "program", "--output", output]
            cls.program = run(build, seconds=7200).stdout.decode().strip()

    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="kr-static-")))
        for directory in "bin", "dev", "etc", "proc", "root", "tmp":
            (self.root / directory).mkdir()
        (self.root / "etc" / "hosts").write_text(HOSTS)
        shutil.copy(self.program, self.root / "bin" / "kr")

        busybox = shutil.which("busybox")
        self.assertNotIn(b"INTERP", run(["readelf", "--segments", busybox]).stdout, "install busybox-static")
        shutil.copy(busybox, self.root / "bin")
        for applet in set(run([busybox, "--list"]).stdout.decode().split()) - {"busybox"}:
            (self.root / "bin" / applet).symlink_to("busybox")

    def shell(self, *commands):
        """Returns the command line that runs shell commands in the root directory."""
        # With `exit` at the end, the shell remains process 1, and reaps the detached cluster.
        script = "\n".join(["set -e -o pipefail; cd; exec 2>&1", *commands, "exit"])
        return [*NAMESPACES, "sh", "-c", ENTER, "sh", self.root, "sh", "-c", script, "sh"]

    def type(self, *commands):
        return run(self.shell(*commands)).stdout.decode()

    def test_commands_of_the_readme_run(self):
        commands = [command for command in readme_commands() if command != "kr tui"]
        commands[commands.index("kr migrate dry-run --sample")] += f" || [ $? = {NOT_READY} ]"

        output = self.type(*commands)

        self.assert_all_in(output, "bootstrap  127.0.0.1:9092,", "created\n", "1 record written\n", "\norder-1\n")
        self.assert_all_in(output, "Healthy: 3 brokers", "  set\n", "NOT READY: 1 blocker", "pages written", "stopped and deleted")
        self.assertIn("orders", (self.root / "root" / "offsets.csv").read_text())

    def test_screen_shows_a_failover(self):
        kr = self.shell("kr dev up -d", "kr topic create orders --partitions 3", 'kr "$@"', "echo screen closed")
        steps = [("LIVE", b"8"), ("LEADERS", b"L"), ("0 lost", b"K1"), ("broker 1 is down", b"q")]

        with Screen([], os.environ, kr) as screen:
            for shown, keys in steps:
                screen.wait_for(shown)
                screen.press(keys)
            screen.wait_for("screen closed")

    def test_topics_are_completed(self):
        # busybox has no programmable completion, so this is the call of the script for bash. A slow cluster needs a second Tab.
        line = "kr topic describe or"
        press_tab = f"KR_COMPLETE=bash KR_COMPLETE_LINE='{line}' KR_COMPLETE_REST= kr -- {line}"

        output = self.type("kr dev up -d --topic orders >/dev/null", f"until {press_tab} | grep orders; do :; done")

        self.assertEqual("orders", output.split()[-1])

    def test_time_zone_is_known_without_tzdata(self):
        produce = "echo x | TZ=Europe/Berlin kr produce orders -T '2026-07-01 12:00'"

        output = self.type("kr dev up -d --topic orders >/dev/null", produce, "kr consume orders -f '%T\\n'")

        self.assertIn("1782900000000\n", output, "this is 10:00 UTC")

    def test_tls_verifies_a_host_name(self):
        start = "kr dev up -d --secure scram --listen 127.0.0.2 --advertise kafka.test --topic orders"
        options = '--command-config "$KR_JAVA_CONFIG"'

        output = self.type(
            start,
            'eval "$(kr dev env)"',
            f"kr broker list -b kafka.test:9092 {options}",
            f"echo order-1 | kr produce orders -b kafka.test:9092 {options}",
            f"kr consume orders -b kafka.test:9092 {options}",
            f"kr broker list -b other.test:9092 {options} || echo refused",
        )

        self.assert_all_in(output, "kafka.test:9094", "1 record written\n", "\norder-1\n", "refused\n")
        self.assertRegex(output, 'certificate is valid for .*kafka.test.*, not for "other.test"')
