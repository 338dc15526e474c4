"""Waits for conditions and runs commands, with timeouts."""

import subprocess
import time

from journal import with_last_id

POLL = 0.02


class WaitTimeout(AssertionError):
    """A condition was not met in time."""


def until(what, met, seconds=60, state=None, poll=POLL):
    """Polls `met` until it is true and returns its value; `state` describes what was last seen."""
    deadline = time.monotonic() + seconds
    while True:
        value = met()
        if value:
            return value
        if time.monotonic() > deadline:
            seen = f"; seen: {state()}" if state else ""
            raise WaitTimeout(f"waited {seconds} s until {what}{seen}")
        time.sleep(poll)


def run(command, stdin=None, seconds=120, env=None, check=True):
    """Runs a command and returns its result. With `check`, a failure raises an error that includes the output."""
    done = subprocess.run(
        with_last_id([str(word) for word in command], env),
        input=stdin,
        stdin=subprocess.DEVNULL if stdin is None else None,
        capture_output=True,
        timeout=seconds,
        env=env,
    )
    if check and done.returncode != 0:
        raise AssertionError(
            f"{' '.join(map(str, command))}\nended with {done.returncode}\n"
            f"{done.stdout.decode(errors='replace')[-2000:]}{done.stderr.decode(errors='replace')[-4000:]}"
        )
    return done


class Background:
    """Background process whose output goes to files."""

    def __init__(self, command, out, stdin=subprocess.DEVNULL, env=None):
        self.command = [str(word) for word in command]
        self.out = out
        self.err = out.with_suffix(".err")
        with open(out, "wb") as stdout, open(self.err, "wb") as stderr:
            self.process = subprocess.Popen(self.command, stdin=stdin, stdout=stdout, stderr=stderr, env=env)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        if self.process.poll() is None:
            self.process.kill()
        self.process.wait()

    def running(self):
        """Returns true if the process is running. Otherwise raises an error that includes its stderr."""
        if self.process.poll() is not None:
            output = self.err.read_text(errors="replace")[-3000:]
            raise AssertionError(f"{' '.join(self.command)}\nended early with {self.process.returncode}\n{output}")
        return True

    def finish(self, seconds=60):
        """Waits for the process to exit and checks that it succeeded."""
        self.process.wait(seconds)
        if self.process.returncode != 0:
            self.running()

    def terminate(self, seconds=30):
        """Sends SIGTERM and waits for the process to exit."""
        if self.process.poll() is None:
            self.process.terminate()
        self.process.wait(seconds)
