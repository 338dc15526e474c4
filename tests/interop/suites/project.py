"""An empty project outside the checkout, on a machine without Rust, with the packages of `packaging/build`."""

import atexit
import functools
import os
import pathlib
import random
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import unittest

from cluster import KR
from waiting import run, until

ROOT = pathlib.Path(__file__).parents[3]
FIXTURES = ROOT / "tests" / "interop" / "fixtures"
PAGE = ROOT / "docs" / "dev" / "testing.md"
BLOCK = re.compile(r"^```(\w+)\n(.*?)^```$", re.MULTILINE | re.DOTALL)
# The comment that names a file, in the languages of the page.
FILE_NAME = re.compile(r"(?:#|//|<!--) (\S+\.\w+)(?: -->)?\n")


def section(title):
    """Returns the files and the shell commands of a section of the page. The first line of a code block names its file."""
    text = PAGE.read_text().split(f"\n## {title}\n")[1].split("\n## ")[0]
    files, commands = {}, []
    for language, code in BLOCK.findall(text):
        if language == "sh":
            commands += re.split(r"\n(?=\S)", code.strip())
        else:
            files[FILE_NAME.match(code)[1]] = code
    return files, commands


@functools.cache
def packages(kind):
    """Returns a directory with the package of this kind."""
    directory = pathlib.Path(tempfile.mkdtemp(prefix="kr-packages-"))
    atexit.register(shutil.rmtree, directory, ignore_errors=True)
    run([ROOT / "packaging" / "build", "--binary", KR, "--only", kind, "--output", directory], seconds=900)
    return directory


class Project:
    def __init__(self, add_cleanup, package=None):
        """Without a package, `kr` is on the path."""
        self.home = pathlib.Path(tempfile.mkdtemp(prefix="kr-project-"))
        add_cleanup(shutil.rmtree, self.home, ignore_errors=True)
        self.directory, self.state = self.home / "project", self.home / "state"
        for directory in self.directory, self.state, self.home / "bin":
            directory.mkdir()
        path = [entry for entry in os.get_exec_path() if entry in ("/bin", "/usr/bin") or not self.has_rust_or_kr(entry)]
        self.env = {name: value for name, value in os.environ.items() if not name.startswith(("KR_", "KAFKA_"))} | {
            "KR_DATA_DIR": str(self.state / "data"),
            "KR_CONFIG": str(self.state / "config.toml"),
            "XDG_STATE_HOME": str(self.state),
            "MAVEN_OPTS": f"-Dmaven.repo.local={os.environ['KR_INTEROP_CACHE']}/maven",
            "PATH": os.pathsep.join([str(self.home / "bin"), str(self.home / "venv" / "bin"), *path]),
        }
        if package:
            self.env["PACKAGES"] = str(packages(package))
        else:
            self.add_kr()
        if package == "jar":
            self.env["XDG_CACHE_HOME"] = str(self.home / "cache")

    @staticmethod
    def has_rust_or_kr(directory):
        return any(shutil.which(program, path=directory) for program in ("cargo", "kr"))

    def add_kr(self):
        (self.home / "bin" / "kr").unlink(missing_ok=True)
        (self.home / "bin" / "kr").symlink_to(KR)

    def add_python(self):
        run([sys.executable, "-m", "venv", self.home / "venv"])

    def write(self, files):
        for name, code in files.items():
            path = self.directory / name
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(code)

    def type(self, *commands, fails=False):
        """Runs shell commands in the project, checks that no cluster is left, and returns their output."""
        script = "\n".join([f"set -e; cd {self.directory}; exec 2>&1", *commands])
        ended = run(["bash", "-c", script], env=self.env, seconds=900, check=False)
        output = ended.stdout.decode(errors="replace")
        assert (ended.returncode != 0) == fails, f"{commands} ended with {ended.returncode}\n{output[-8000:]}"
        self.wait_until_clean(journal="kr dev run" in script)
        return output

    def wait_until_clean(self, journal=False):
        """Waits until no process of `kr` and none of its files are left."""

        def left():
            files = [pathlib.Path(folder, name) for folder, _, names in os.walk(self.state) for name in names]
            clusters = list(self.state.glob("data/clusters/*"))
            kept = ["snapshots", *(["journal.jsonl"] if journal else [])]
            return [path for path in files + clusters if not set(kept) & set(path.parts)] + self.processes()

        until("nothing is left", lambda: not left(), state=left)

    def processes(self):
        """Returns the processes of `kr` that this project has started."""
        found = []
        for process in pathlib.Path("/proc").glob("[0-9]*"):
            try:
                if (process / "comm").read_text() == "kr\n" and bytes(self.state) in (process / "environ").read_bytes():
                    found.append(process.name)
            except OSError:
                continue
        return found

    def kill_runs(self, command, count):
        """Kills runs of a command with SIGKILL, at random moments from the start of their cluster on.

        Every other signal goes to the process group.
        """
        seed = random.randrange(2**32)
        print(f"seed {seed} ", end="", flush=True)
        chance, quiet = random.Random(seed), subprocess.DEVNULL
        for number in range(count):
            with subprocess.Popen(command, cwd=self.directory, env=self.env, stdout=quiet, start_new_session=True) as runner:
                try:
                    until("kr runs", lambda: self.processes() or runner.poll() is not None)
                    assert runner.poll() is None, f"{command} ended by itself"
                    time.sleep(chance.random() ** 2)
                finally:
                    (os.killpg if number % 2 else os.kill)(runner.pid, signal.SIGKILL)
            self.wait_until_clean()


class ProjectTest(unittest.TestCase):
    def assert_all_in(self, output, *texts):
        for text in texts:
            self.assertTrue(text in output, f"no {text!r} in:\n{output[-8000:]}")
