"""The README as PyPI and npm show it. Its relative links lead nowhere there."""

import os
import re

from .files import ROOT, VERSION

# Code comes first, so that links inside it are not matched.
CODE_OR_LINK = re.compile(
    r"^```(?s:.*?)^```|`[^`\n]*`|(?P<image>!?)\[(?P<text>[^\[\]]*)\]\((?P<target>[^)\s]+)\)",
    re.MULTILINE,
)


def repository_url() -> str | None:
    """Returns the address of the repository, which only a build in GitHub Actions knows."""
    repository = os.environ.get("GITHUB_REPOSITORY")
    return f"{os.environ['GITHUB_SERVER_URL']}/{repository}" if repository else None


def for_registries() -> bytes:
    return resolve_links((ROOT / "README.md").read_text(encoding="utf-8"), repository_url()).encode()


def resolve_links(markdown: str, repository: str | None) -> str:
    """Points relative links to the tag of this version. Without a repository, only their text remains."""

    def resolve(match: re.Match[str]) -> str:
        target = match["target"]
        is_relative = target is not None and ":" not in target and not target.startswith("#")
        if not is_relative:
            return match[0]
        if repository is None:
            return match["text"]

        view = "raw" if match["image"] else "blob"
        return f"{match['image']}[{match['text']}]({repository}/{view}/v{VERSION}/{target})"

    return CODE_OR_LINK.sub(resolve, markdown)
