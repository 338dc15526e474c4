"""The npm package. It contains all programs, so it needs no install script and no other package."""

import json
from pathlib import Path

from . import readme
from .files import LICENSE, ROOT, SUMMARY, VERSION, File, Files, below, read_tree, write_tar
from .program import Program

SOURCES = ROOT / "packaging/node"


def build(programs: list[Program], licences: Files, output: Path) -> Path:
    manifest = json.loads((SOURCES / "package.json").read_bytes())
    manifest |= {"version": VERSION, "description": SUMMARY, "license": LICENSE}
    # Trusted publishing accepts a package only if it names the repository of the workflow.
    if repository := readme.repository_url():
        manifest["repository"] = {"type": "git", "url": f"git+{repository}.git"}
    del manifest["devDependencies"]
    files = {
        "package.json": File(json.dumps(manifest, indent=2).encode()),
        **read_tree(SOURCES, "*.js", "*.mjs", "*.d.ts", "*.d.mts"),
        "README.md": File(readme.for_registries()),
        **licences,
        **{f"programs/{program.platform}/{program.name}": program.file() for program in programs},
    }
    return write_tar(output / f"kr-kafka-{VERSION}.tgz", below("package", files))
