"""The stand-in `docker`: `python -m compose STATE_DIRECTORY compose ...`. It refuses every verb and option that it does not know."""

import argparse
import os
import pathlib
import subprocess
import sys

from versions import COMPOSE

from compose.engine import JAVA, Container, merge
from compose.images import IMAGES

_FLAGS = {
    "config": ["-q"],
    "version": ["--short"],
    "ps": ["-a", "-q"],
    "up": ["-d", "--no-deps", "--force-recreate", "--remove-orphans"],
    "stop": [],
    "rm": ["-f"],
    "logs": ["--no-color"],
    "run": ["--rm", "--no-deps", "-T"],
}


def parse():
    parser = argparse.ArgumentParser("docker")
    parser.add_argument("home", type=pathlib.Path)
    parser.add_argument("plugin", choices=["compose"])
    parser.add_argument("-f", dest="files", action="append", default=[])

    verbs = parser.add_subparsers(dest="verb", required=True)
    for name, flags in _FLAGS.items():
        verb = verbs.add_parser(name)
        verb.add_argument("words", nargs=argparse.REMAINDER)
        for flag in flags:
            verb.add_argument(flag, action="store_true")

    for name in ("up", "stop"):
        verbs.choices[name].add_argument("-t", dest="seconds", type=int, default=10)
    verbs.choices["ps"].add_argument("--status", choices=["running"])
    verbs.choices["logs"].add_argument("--tail", type=int, default=0)
    verbs.choices["run"].add_argument("--entrypoint", required=True)
    return parser.parse_args()


def up(args, project, name):
    service = project["services"][name]
    if not args.no_deps:
        for dependency in service.get("depends_on", {}):
            up(args, project, dependency)

    container = Container(args.home, project, name)
    if args.force_recreate or container.state().get("service") != service:
        container.stop(args.seconds)
        container.create(service)
    if not container.process_id():
        container.start()


def remove_orphans(args, project):
    for directory in (args.home / "containers" / project["name"]).glob("*"):
        if directory.name not in project["services"]:
            orphan = Container(args.home, project, directory.name)
            orphan.stop(args.seconds)
            orphan.remove()


def run_once(args, project):
    """Runs a program in a new container, which does not get the anonymous volumes of the service. Returns its exit code."""
    name, *words = args.words
    service = project["services"][name]
    program = [args.entrypoint]
    if args.entrypoint == IMAGES[service["image"]].zookeeper_shell:
        program = ["sh", "-c", f'exec {JAVA} org.apache.zookeeper.ZooKeeperMainWithTlsSupportForKafka -server "$@"', "sh"]

    container = Container(args.home, project, f"{name}-run-{os.getpid()}")
    container.create(service)
    code = subprocess.call(container.command(*program, *words))
    container.remove()
    return code


def apply(args, project, name):
    if name not in project["services"]:
        sys.exit(f"no such service: {name}")

    container = Container(args.home, project, name)
    match args.verb:
        case "up":
            up(args, project, name)
        case "stop":
            container.stop(args.seconds)
        case "rm" if not container.process_id():
            container.remove()
        case "logs" if container.log.exists():
            print(*container.log.read_text(errors="replace").splitlines()[-args.tail :], sep="\n")
        case "ps" if container.process_id() or (args.a and not args.status and container.state()):
            print(name.encode().hex())


def main():
    args = parse()
    if args.verb == "version":
        print(COMPOSE)
        return

    project = merge(args.files)
    if args.verb == "run":
        sys.exit(run_once(args, project))
    if args.verb == "up" and args.remove_orphans:
        remove_orphans(args, project)
    for name in args.words or project["services"]:
        apply(args, project, name)


main()
