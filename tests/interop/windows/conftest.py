"""Gives each test a profile and a current directory of its own."""

import ctypes

import pytest
from programs import kr

# Wine starts its desktop on first use. As a child of Java, that would keep the pipes of Java open.
ctypes.windll.user32.GetDesktopWindow()


@pytest.fixture(autouse=True)
def profile(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("APPDATA", str(tmp_path / "Roaming"))
    monkeypatch.setenv("LOCALAPPDATA", str(tmp_path / "Local"))
    # A full disk of this machine must not raise a warning.
    monkeypatch.setenv("KR_TEST_EMPTY_DISK", "1")
    yield
    kr("dev down --all --delete --yes")
