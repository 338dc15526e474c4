"""Files of a container that does not run, for the start rules in `images`. A replaced container keeps only its volumes."""

import pathlib
import uuid
from typing import Any

from compose.images import IMAGES, Start


class Container:
    """Successive containers of a service. `home` has their files."""

    def __init__(self, home: pathlib.Path) -> None:
        self._home = home
        self._mounts: dict[str, pathlib.Path] = {}

    def replace(self, service: dict[str, Any]) -> Start:
        """Replaces the container, and applies the start rules of its image. As in Compose, it inherits the anonymous volumes."""
        image = IMAGES[service["image"]]
        volumes = {"/": {"type": "tmpfs"}} | {target: {"type": "volume"} for target in image.declared_volumes}
        volumes |= {volume["target"]: volume for volume in service.get("volumes", [])}
        self._mounts = {target: self._source(target, volume) for target, volume in sorted(volumes.items())}

        # The output of `config` is a Compose file, in which dollar signs are doubled.
        variables = {name: value.replace("$$", "$") for name, value in service.get("environment", {}).items() if value is not None}
        return image.start(variables, self.locate)

    def _source(self, target: str, volume: dict[str, Any]) -> pathlib.Path:
        if "source" in volume:
            return self._home / "volumes" / volume["source"].lstrip("/")
        if volume["type"] == "tmpfs":
            return self._home / "temporary" / uuid.uuid4().hex

        anonymous = self._home / "anonymous"
        earlier = self._mounts.get(target)
        return earlier if earlier and earlier.parent == anonymous else anonymous / uuid.uuid4().hex

    def locate(self, directory: str) -> pathlib.Path:
        """Creates a directory of the container, and returns its place on this machine."""
        path = pathlib.Path(directory)
        target = next(target for target in reversed(self._mounts) if path.is_relative_to(target))
        place = self._mounts[target] / path.relative_to(target)
        place.mkdir(parents=True, exist_ok=True)
        return place
