"""Commands in PowerShell, and with the locks and permissions of Windows."""

import re
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from programs import HERE, IS_WINE, cluster_dirs, kr, powershell, run

# Examples that need a user or another shell.
NOT_FOR_SCRIPTS = re.compile(r"kr tui|kr man --install|\.(zsh|bash)rc")


def test_examples_of_the_readme_run():
    readme = (HERE.parents[2] / "README.md").read_text(encoding="utf-8")
    examples = [found for found in re.findall(r"^\$ (.*)", readme, re.MULTILINE) if not NOT_FOR_SCRIPTS.search(found)]
    if IS_WINE:
        Path("readme.cmd").write_text("".join(f"@{line}\n@echo exit %ERRORLEVEL%\n" for line in examples))
        output = run("cmd", "/c", "readme.cmd")
    else:
        script = "".join(f'{line}\n"exit $LASTEXITCODE"\n' for line in examples)
        output = powershell("$PSNativeCommandUseErrorActionPreference = $false\n" + script)

    assert re.findall(r"^exit (\d+)", output, re.MULTILINE) == ["3" if "dry-run" in line else "0" for line in examples], output
    for line in ["order-1", "Healthy: 3 brokers, 2 topics, 1 group", 'cluster "dev" was stopped and deleted']:
        assert line in map(str.strip, output.splitlines())


@pytest.mark.skipif(IS_WINE, reason="PowerShell does not run under Wine 8")
def test_variables_and_completion_work_in_powershell():
    kr("dev up -d -n 1 --secure scram --topic orders:1")
    output = powershell("""
        kr dev env | Invoke-Expression
        Test-Path $env:KR_JAVA_CONFIG
        kr completion powershell | Out-String | Invoke-Expression
        foreach ($attempt in 1..30) {
            $found = (TabExpansion2 'kr topic describe or' 20).CompletionMatches.CompletionText
            if ($found) { $found; break }
        }""")
    assert output.split() == ["True", "orders"]


def test_concurrent_commands_lose_no_context():
    names = [f"team-{index}" for index in range(8)]
    with ThreadPoolExecutor(len(names)) as pool:
        list(pool.map(lambda name: kr(f"context add {name} -b 127.0.0.1:1"), names))
    assert kr("context list -o name").split() == names
    assert Path("Roaming/kr/config.toml").exists()


def test_wildcards_select_files():
    kr("dev up -d -n 1 --topic orders:1")
    for name in ["[1]a.json", "[1]b.JSON", "1c.json"]:
        Path(name).write_text(name)
    kr("produce orders --file-per-record [1]*.json")
    assert kr("consume orders").split() == ["[1]a.json", "[1]b.JSON"]
    assert "[1]b.JSON" in kr("decode", cluster_dirs()[0] / "node-1/orders-*/*.log")


def test_locked_archives_and_progress_files_continue():
    kr("dev up -d -n 1 --name target")
    kr("dev up -d -n 1 --topic orders:1")
    for value in "ab":
        kr("produce orders -c dev --failed failed.txt", input=value)
        kr("copy orders --from dev --to-archive orders.kra --yes")
        kr("copy --from-archive orders.kra --to target --yes")
    assert kr("consume orders -c target") == "a\nb\n"


@pytest.mark.skipif(IS_WINE, reason="Wine stores no access lists")
def test_only_the_owner_and_the_system_can_read_secrets():
    powershell("icacls . /grant '*S-1-1-0:(OI)(CI)R'")
    kr("dev up -d -n 1 --secure scram")
    user = powershell("[Security.Principal.WindowsIdentity]::GetCurrent().User.Value").strip()
    readers = powershell(f"""Get-ChildItem -Recurse -File Roaming/kr, '{cluster_dirs()[0]}' | Get-Acl |
        ForEach-Object {{ $_.GetAccessRules($true, $true, [Security.Principal.SecurityIdentifier]).IdentityReference.Value }}""")
    assert set(readers.split()) == {user, "S-1-5-18"}


@pytest.mark.parametrize(
    "line",
    [
        "dev up --ready-fd 3",
        "dev trace --ready-fd 3",
        "dev up --container",
        "man --install",
        "migrate rehearse --zk-dump cluster.json --kafka kafka",
        "topic list -b 127.0.0.1:1 -X security.protocol=SASL_SSL -X sasl.mechanism=PLAIN"
        " -X sasl.username=a -X sasl.password=keyring:k/a",
    ],
)
def test_features_of_unix_are_refused_with_advice(line):
    assert "is not available on Windows\nhint: " in kr(line, code=2)
