"""The jar with all programs, and its POM."""

import hashlib
import tempfile
from pathlib import Path

from .files import ROOT, VERSION, File, Files, below, read_tree, run, write_tree, write_zip
from .program import Program

MANIFEST = f"Manifest-Version: 1.0\nAutomatic-Module-Name: kr.kafka\nImplementation-Version: {VERSION}\n"


def build(programs: list[Program], licences: Files, output: Path) -> list[Path]:
    sources = read_tree(ROOT / "packaging/java", "pom.xml", "src/**/*")
    pom = File(sources["pom.xml"].content.replace(b"0-SNAPSHOT", VERSION.encode()))
    with tempfile.TemporaryDirectory() as work:
        write_tree(Path(work), sources)
        run("mvn", "--quiet", "--batch-mode", "--file", Path(work, "pom.xml"), "compile")
        classes = read_tree(Path(work, "target/classes"), "**/*")
    files = {
        "META-INF/MANIFEST.MF": File(MANIFEST.encode()),
        "META-INF/maven/kr-kafka/kr-kafka/pom.xml": pom,
        **below("META-INF", licences),
        **classes,
    }
    for program in programs:
        digest = File(hashlib.sha256(program.content).hexdigest().encode())
        files |= below(f"kr/kafka/programs/{program.platform}", {program.name: program.file(), "sha256": digest})
    name = f"kr-kafka-{VERSION}"
    write_tree(output, {f"{name}.pom": pom})
    return [write_zip(output / f"{name}.jar", files), output / f"{name}.pom"]
