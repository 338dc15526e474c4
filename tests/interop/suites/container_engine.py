"""Operations that Docker and Podman share, for an engine in namespaces of its own."""

import json
import pathlib

from waiting import Background, run


class ContainerEngine:
    """Running engine. `env` leads clients to it, and `command` starts a command line of its own client."""

    home: pathlib.Path
    env: dict[str, str]
    command: list[str]
    _service: Background

    def __call__(self, *words, **options):
        """Runs a command of the engine's client."""
        return run([*self.command, *words], env=self.env, **options)

    def text(self, *words, **options):
        return self(*words, **options).stdout.decode()

    def inspect(self, container):
        return json.loads(self.text("container", "inspect", container))[0]

    def logs(self, container):
        done = self("logs", container)
        return (done.stdout + done.stderr).decode()

    def on_host(self, *command):
        """Returns a command line that runs where the ports of the containers are published."""
        return ["nsenter", f"--target={self._service.process.pid}", "--net", *command]

    def containers(self):
        return self.text("ps", "--all", "--format", "{{.Names}}").split()

    def report(self):
        """Returns the logs and health checks of all containers."""
        health = lambda name: ((self.inspect(name)["State"].get("Health") or {}).get("Log") or [])[-1:]
        return "".join(f"\n== {name}\n{self.logs(name)}{health(name)}" for name in self.containers())
