"""Docker's client with one injected fault: `faulty_client.py DIRECTORY ARGUMENT...`.

DIRECTORY has the `Plan`. Each call is noted there, so a healthy run yields the calls that later runs can interrupt.
"""

import dataclasses
import fcntl
import io
import json
import os
import pathlib
import re
import signal
import subprocess
import sys
import tarfile
import time


@dataclasses.dataclass(frozen=True)
class Call:
    """Call of the client, in a form that is the same in every run. `number` counts the earlier calls with these words."""

    words: str
    number: int


@dataclasses.dataclass
class Plan:
    """Real client, and the fault of one call. A run without a fault also finds the calls that print an archive."""

    client: str
    fault: str = ""
    words: str = ""
    number: int = 0
    # Command that changes the engine's disk, for the fault `before`.
    command: list[str] = dataclasses.field(default_factory=list)

    def write(self, directory: pathlib.Path) -> None:
        directory.mkdir(exist_ok=True)
        for file in directory.iterdir():
            file.unlink()
        (directory / "plan").write_text(json.dumps(dataclasses.asdict(self)))


def noted(file: pathlib.Path) -> list[Call]:
    """Returns the calls in one of the files `calls`, `archives` and `injected`."""
    return [Call(*json.loads(line)) for line in file.read_text().splitlines()] if file.exists() else []


def _note(file: pathlib.Path, call: Call) -> None:
    with file.open("a") as lines:
        print(json.dumps(dataclasses.astuple(call)), file=lines)


def _identify(directory: pathlib.Path, arguments: list[str]) -> Call:
    """Notes this call. The commands of a pipeline start in any order, so its position would not identify it."""
    words = " ".join(arguments).replace(str(directory.parent), "")
    words = re.sub(r"[0-9a-f]{12,}|\d+", "N", words)
    with (directory / "plan").open() as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        call = Call(words, sum(earlier.words == words for earlier in noted(directory / "calls")))
        _note(directory / "calls", call)
    return call


def _is_archive(output: bytes) -> bool:
    return output[257:].startswith(b"ustar")


def _damage(archive: bytes, fault: str) -> bytes:
    """Damages the largest file of an archive."""
    with tarfile.open(fileobj=io.BytesIO(archive)) as tar:
        largest = max(tar, key=lambda member: member.size)
    middle = largest.offset_data + largest.size // 2

    match fault:
        case "changed-byte":
            return archive[:middle] + bytes([archive[middle] ^ 1]) + archive[middle + 1 :]
        case "truncated-between-files":
            # GNU tar accepts this.
            return archive[: largest.offset]
        case _:
            return archive[:middle]


def _print(output: bytes) -> None:
    sys.stdout.buffer.write(output)
    sys.stdout.buffer.flush()


def _inject(plan: Plan, command: list[str]) -> int:
    """Returns the exit code of the call. A signal goes to the script's process group, as from a terminal."""
    match plan.fault.split(":"):
        case ["before"]:
            subprocess.run(plan.command, check=True, stdin=subprocess.DEVNULL)
            return subprocess.call(command)
        case ["failure", moment]:
            if moment == "after":
                subprocess.call(command)
            print("error during connect: the test has injected this failure", file=sys.stderr)
            return 1
        case [name, moment]:
            if moment == "after":
                subprocess.call(command)
            os.killpg(0, signal.Signals[name])
            # The script may have told its commands to ignore the signal.
            return 0 if moment == "after" else subprocess.call(command)
        case ["stalled"]:
            _print(_damage(subprocess.check_output(command), "truncated"))
            while True:
                time.sleep(60)
        case _:
            _print(_damage(subprocess.check_output(command), plan.fault))
            return 0


def main(directory: pathlib.Path, arguments: list[str]) -> int:
    # Undo Python's handlers.
    signal.signal(signal.SIGPIPE, signal.SIG_DFL)
    if signal.getsignal(signal.SIGINT) != signal.SIG_IGN:
        signal.signal(signal.SIGINT, signal.SIG_DFL)

    plan = Plan(**json.loads((directory / "plan").read_text()))
    command = [plan.client, *arguments]
    call = _identify(directory, arguments)

    if not plan.fault:
        done = subprocess.run(command, stdout=subprocess.PIPE)
        if _is_archive(done.stdout):
            _note(directory / "archives", call)
        _print(done.stdout)
        return done.returncode
    if call != Call(plan.words, plan.number):
        os.execv(plan.client, command)

    _note(directory / "injected", call)
    return _inject(plan, command)


if __name__ == "__main__":
    sys.exit(main(pathlib.Path(sys.argv[1]), sys.argv[2:]))
