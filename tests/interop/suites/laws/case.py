"""One check of a law, with its own random numbers, names and journal."""

import contextlib
import itertools
import os
import pathlib
import shlex
import subprocess
import tempfile
from collections.abc import Iterator
from random import Random

from cluster import KR
from journal import with_last_id

from .client import Client
from .model import Names, State

# Only a hang takes so long.
DEADLINE_SECONDS = 120

_numbers = itertools.count()


class Case:
    def __init__(self, client: Client, seed: str, home: pathlib.Path) -> None:
        self.client = client
        self.random = Random(seed)
        self.names = Names(f"case{next(_numbers)}")
        self.home = home
        self.transcript: list[str] = []

    def build(self, state: State) -> None:
        self.transcript.append(f"initial: {state}")
        self.client.build(state)

    def expect(self, expected: State) -> None:
        actual = self.client.read(self.names)
        assert actual.topics == expected.topics, f"topics differ\nexpected: {expected.topics}\nactual:   {actual.topics}"
        assert actual.commits == expected.commits, f"offsets differ\nexpected: {expected.commits}\nactual:   {actual.commits}"

    def write_file(self, name: str, text: str) -> None:
        self.transcript.append(f"{name}: {text}")
        (self.home / name).write_text(text)

    @contextlib.contextmanager
    def start(self, command: str, bootstrap: str | None = None) -> Iterator[subprocess.Popen[str]]:
        """Starts `kr`, and kills it at the end of the block."""
        self.transcript.append(f"$ kr {command}")
        env = {"HOME": str(self.home), "PATH": os.environ["PATH"]}
        words = with_last_id([KR, *shlex.split(command), "-b", bootstrap or self.client.bootstrap], env)
        pipe = subprocess.PIPE
        with subprocess.Popen(words, cwd=self.home, env=env, stdin=subprocess.DEVNULL, stdout=pipe, stderr=pipe, text=True) as process:
            try:
                yield process
            finally:
                process.kill()

    def finish(self, process: subprocess.Popen[str], *, check: bool = True) -> subprocess.CompletedProcess[str]:
        stdout, stderr = process.communicate(timeout=DEADLINE_SECONDS)
        self.transcript.append(f"{stdout}{stderr}[exit code {process.returncode}]")
        assert process.returncode == 0 or not check, f"kr exited with {process.returncode}"
        return subprocess.CompletedProcess(process.args, process.returncode, stdout, stderr)

    def run(self, command: str, bootstrap: str | None = None, *, check: bool = True) -> subprocess.CompletedProcess[str]:
        with self.start(command, bootstrap) as process:
            return self.finish(process, check=check)


@contextlib.contextmanager
def new_case(client: Client, seed: str) -> Iterator[Case]:
    """Adds the transcript of the case to a failure, and deletes its topics at the end."""
    with tempfile.TemporaryDirectory(prefix="kr-laws-") as home:
        case = Case(client, seed, pathlib.Path(home))
        try:
            yield case
        except Exception as error:
            error.add_note("\n".join(case.transcript))
            raise
        finally:
            client.delete_topics(case.names.topics)
