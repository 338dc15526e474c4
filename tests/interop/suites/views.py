"""All views of the diagnosis. They get only an address, so they know no more about `kr dev` than about Apache Kafka."""

import concurrent.futures
import json
import re
import shlex
import urllib.request

from cluster import KR
from waiting import Background, run, until


def fetch(url):
    try:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url, timeout=30) as response:
            return response.read().decode()
    except OSError:
        return ""


class Views:
    """A running screen, a running exporter, and the commands, for a user who has no dev clusters."""

    def __init__(self, test, cluster, options=()):
        self.home = cluster.home / "user"
        self.home.mkdir()
        self._env = {"HOME": str(self.home), "PATH": cluster.env["PATH"]}
        self._address = ("-b", cluster.bootstrap, *options)
        exporter = test.enterContext(Background([KR, "pulse", "--listen", "0", *self._address], self.home / "exporter", env=self._env))
        self.url = until("it listens", lambda: exporter.running() and re.search(r"http://\S+", exporter.err.read_text()))[0]
        self._tmux("new", "-d", "-x", 100, "-y", 40, shlex.join([KR, "tui", "--ascii", *self._address]))
        test.addCleanup(self._tmux, "kill-server")
        until("the screen is drawn", lambda: "Overview" in self.screen())
        self.press("A")

    def _tmux(self, *words):
        return run(["tmux", "-S", self.home / "tmux", *words], env=self._env).stdout.decode()

    def press(self, *keys):
        self._tmux("send-keys", *keys)

    def is_up(self):
        return bool(re.search(r"^kr_pulse_up\S* 1$", fetch(self.url), re.MULTILINE))

    def screen(self):
        return self._tmux("capture-pane", "-p")

    def document(self, *words):
        done = run([KR, *words, *self._address, "-o", "json"], env=self._env, check=False)
        return json.loads(done.stdout)

    def type(self, line):
        """Runs an advised command line, and confirms it if it asks."""
        command = ["env", "-C", self.home, KR, *shlex.split(line)[1:]]
        done = run(command, env=self._env, check=False)
        if done.returncode == 6 and b"--yes" in done.stderr:
            done = run([*command, "--yes"], env=self._env, check=False)
        return done

    def of_screen(self):
        return re.findall(r"^\| (\S.*?) ! *[|#]$", self.screen(), re.MULTILINE)

    def first_lines(self):
        """Returns the first lines of `kr doctor`, `kr pulse` and the overview."""
        first_line = lambda name: run([KR, name, *self._address], env=self._env, check=False).stdout.decode().splitlines()[0]
        with concurrent.futures.ThreadPoolExecutor() as pool:
            of_commands = list(pool.map(first_line, ("doctor", "pulse")))

        self.press("Escape")
        of_screen = until("the overview is shown", lambda: re.search(r"^ [!?*] (\S.*)", self.screen(), re.MULTILINE), 30, self.screen)
        self.press("A")
        return [*of_commands, of_screen[1]]

    def of_exporter(self):
        return re.findall(r'cause="([^"]*)",severity="(?:error|warning)"(?!.*,explains=)', fetch(self.url))

    def of_commands(self, *name):
        """Returns the alarms of `kr doctor`, `kr pulse` and `kr explain`."""
        with concurrent.futures.ThreadPoolExecutor() as pool:
            doctor, pulse, explain = pool.map(lambda words: self.document(*words), (["doctor"], ["pulse"], ["explain", *name]))
        found = (doctor["summary"]["causes"], pulse["items"][0]["causes"], explain["items"])
        return [[cause for cause in causes if cause["severity"] != "info" and not cause["explains"]] for causes in found]
