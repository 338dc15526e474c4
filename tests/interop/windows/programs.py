"""Runs kr and other programs on Windows."""

import base64
import contextlib
import ctypes
import json
import os
import shutil
import subprocess
import sys
import time
from pathlib import Path

HERE = Path(__file__).parent
IS_WINE = hasattr(ctypes.windll.ntdll, "wine_get_version")
TIMEOUT_SECONDS = 300


def run(program, *words, input="", code=0):
    """Returns the output of a program, or its messages if it is expected to fail."""
    command = [shutil.which(program), *map(str, words)]
    done = subprocess.run(command, input=input, capture_output=True, encoding="utf-8", errors="replace", timeout=TIMEOUT_SECONDS)
    assert done.returncode == code, f"{command}\n{done.stdout}\n{done.stderr}"
    return done.stderr if code else done.stdout


def kr(line, *more, **options):
    return run("kr", *line.split(), *more, **options)


def item(line):
    return json.loads(kr(line, "-o", "jsonl"))


def powershell(script):
    strict = "$ErrorActionPreference = 'Stop'; $PSNativeCommandUseErrorActionPreference = $true\n"
    return run("pwsh", "-NoProfile", "-EncodedCommand", base64.b64encode((strict + script).encode("utf-16-le")).decode())


@contextlib.contextmanager
def started(program, *words):
    """Runs a program with a console of its own."""
    streams = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "encoding": "utf-8"}
    # A runner of CI ignores Ctrl-C, and children would inherit that.
    ctypes.windll.kernel32.SetConsoleCtrlHandler(None, False)
    with subprocess.Popen([shutil.which(program), *words], creationflags=subprocess.CREATE_NO_WINDOW, **streams) as process:
        try:
            yield process
        finally:
            process.kill()


def read_until(process, text):
    seen = ""
    while text not in seen:
        line = process.stdout.readline()
        assert line, seen
        seen += line


def press_ctrl_c(process):
    """Returns the exit code. Only a process on the same console can send the event."""
    sender = f"""from ctypes import windll
k = windll.kernel32
k.FreeConsole()
assert k.AttachConsole({process.pid}) and k.SetConsoleCtrlHandler(None, True) and k.GenerateConsoleCtrlEvent(0, 0)"""
    run(sys.executable, "-c", sender)
    return process.wait(TIMEOUT_SECONDS)


def wait_until(condition, state=str):
    deadline = time.monotonic() + 60
    while not condition():
        assert time.monotonic() < deadline, state()
        time.sleep(0.1)


def cluster_dirs():
    return list(Path(os.environ["LOCALAPPDATA"], "kr/data/clusters").iterdir())
