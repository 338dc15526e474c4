"""`packaging/publish` with fake tools and a Maven repository on the loopback address. Nothing leaves this machine."""

import http.server
import json
import pathlib
import sys
import tempfile
import threading
import unittest

from project import ROOT
from waiting import run

# Records its call, and gives the next answer for its name and first two arguments. The last answer repeats.
FAKE_TOOL = f"""#!{sys.executable}
import json, os, pathlib, sys
home = pathlib.Path(os.environ["HOME"])
words = [os.path.basename(word) for word in sys.argv]
with open(home / "calls", "a") as calls:
    print(*words, file=calls)
script = json.loads((home / "answers").read_text())
answers = script.get(" ".join(words[:3]), [[0, "", ""]])
code, output, errors = answers.pop(0) if len(answers) > 1 else answers[0]
(home / "answers").write_text(json.dumps(script))
print(output)
print(errors, file=sys.stderr)
sys.exit(code)
"""


def answer(value):
    return [0, json.dumps(value), ""]


def failure(message, output=""):
    return [1, output, message]


class PublishTest(unittest.TestCase):
    def publish(self, destination, version, answers, fails=False, **variables):
        """Returns the calls of the tools, with only the last part of each path."""
        home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for tool in "gh", "npm", "mvn", "podman", "skopeo":
            (home / tool).write_text(FAKE_TOOL)
            (home / tool).chmod(0o755)
        (home / "answers").write_text(json.dumps(answers))
        (home / "calls").touch()

        packages = home / "packages"
        packages.mkdir()
        for ending in "{}.tgz", "{}.jar", "{}.pom", "image-{}-aarch64.tar", "image-{}-x86_64.tar":
            (packages / f"kr-kafka-{ending.format(version)}").touch()

        command = [sys.executable, ROOT / "packaging" / "publish", destination, f"v{version}", packages]
        ended = run(command, env={"HOME": str(home), "PATH": str(home), **variables}, check=not fails)
        self.errors = ended.stderr.decode()
        self.assertEqual(fails, ended.returncode != 0)
        self.assertNotIn("Traceback", self.errors)
        return (home / "calls").read_text().splitlines()


class GitHub(PublishTest):
    def changes(self, view, version="1.2.3", fails=False):
        return self.publish("github", version, {"gh release view": [view]}, fails)[1:]

    def test_first_run_creates_a_draft(self):
        for version, is_prerelease in ("1.2.3", False), ("1.2.3-rc.1", True):
            create, upload = self.changes(failure("release not found"), version)
            self.assertIn(f"create v{version} --draft", create)
            self.assertEqual(is_prerelease, "--prerelease" in create)
            self.assertIn(f"kr-kafka-{version}.jar", upload)

    def test_second_run_reuses_the_draft(self):
        [upload] = self.changes(answer({"isDraft": True}))
        self.assertIn("upload v1.2.3 --clobber", upload)

    def test_published_release_is_not_changed(self):
        self.assertEqual([], self.changes(answer({"isDraft": False})))

    def test_failed_lookup_creates_no_second_draft(self):
        self.assertEqual([], self.changes(failure("HTTP 502"), fails=True))


class Npm(PublishTest):
    NO_PACKAGE = failure("not found", json.dumps({"error": {"code": "E404"}}))

    def uploads(self, view, version="1.2.3", **options):
        return self.publish("npm", version, {"npm view kr-kafka": [view]}, **options)[1:]

    def test_workflow_explains_the_first_upload(self):
        self.assertEqual([], self.uploads(self.NO_PACKAGE, fails=True, GITHUB_ACTIONS="true"))
        self.assertIn("First release", self.errors)

    def test_maintainer_makes_the_first_upload(self):
        self.assertEqual(["npm publish kr-kafka-1.2.3.tgz --tag latest"], self.uploads(self.NO_PACKAGE))

    def test_published_version_is_skipped(self):
        for versions in "1.2.3", ["1.0.0", "1.2.3"]:
            self.assertEqual([], self.uploads(answer(versions), GITHUB_ACTIONS="true"))

    def test_only_the_highest_stable_version_is_latest(self):
        for version, tag in ("1.10.0", "latest"), ("1.10.0-rc.1", "next"), ("1.8.1", "backport"):
            uploads = self.uploads(answer(["1.9.0", "2.0.0-rc.1"]), version, GITHUB_ACTIONS="true")
            self.assertEqual([f"npm publish kr-kafka-{version}.tgz --tag {tag}"], uploads)

    def test_failed_lookup_uploads_nothing(self):
        self.assertEqual([], self.uploads(failure("unavailable", json.dumps({"error": {"code": "E503"}})), fails=True))


class Maven(PublishTest):
    def uploads(self, fails=False, **statuses):
        """Returns the uploaded files for a repository that answers with these statuses, by file extension."""

        class Repository(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                extension = self.path.removeprefix("/kr-kafka/kr-kafka/1.2.3/kr-kafka-1.2.3.")
                self.send_response(statuses[extension] if "Authorization" in self.headers else 401)
                self.end_headers()

            def log_message(self, *_):
                pass

        server = self.enterContext(http.server.HTTPServer(("127.0.0.1", 0), Repository))
        threading.Thread(target=server.serve_forever).start()
        self.addCleanup(server.shutdown)

        url = f"http://127.0.0.1:{server.server_port}/"
        calls = self.publish("maven", "1.2.3", {}, fails, MAVEN_REPOSITORY=url, GITHUB_ACTOR="user", GITHUB_TOKEN="token")
        return [word for call in calls for word in call.split() if word.startswith("kr-kafka-")]

    def test_only_missing_files_are_uploaded(self):
        self.assertEqual(["kr-kafka-1.2.3.jar", "kr-kafka-1.2.3.pom"], self.uploads(jar=404, pom=404))
        self.assertEqual(["kr-kafka-1.2.3.pom"], self.uploads(jar=200, pom=404))
        self.assertEqual([], self.uploads(jar=200, pom=200))

    def test_failed_lookup_uploads_nothing(self):
        self.assertEqual([], self.uploads(jar=503, fails=True))


class Image(PublishTest):
    def written_tags(self, version, before, after, fails=False):
        lists = [failure("name unknown") if tags is None else answer({"Tags": tags}) for tags in (before, after)]
        self.calls = self.publish("image", version, {"skopeo list-tags kr": lists}, fails, IMAGE="registry.invalid/kr")
        return [call.rpartition(":")[2] for call in self.calls if call.startswith(("podman manifest push", "skopeo copy"))]

    def test_first_release_gets_all_tags_and_architectures(self):
        self.assertEqual(["1.2.3", "latest", "8.0.0"], self.written_tags("1.2.3", None, ["1.2.3"]))
        self.assertEqual(2, sum(call.startswith("podman manifest add") for call in self.calls))

    def test_second_run_only_sets_the_other_tags(self):
        tags = ["1.0.0", "1.2.3", "8.0.0", "latest"]
        self.assertEqual(["latest", "8.0.0"], self.written_tags("1.2.3", tags, tags))

    def test_prerelease_and_older_version_get_only_their_own_tag(self):
        for version in "2.0.0-rc.1", "1.2.3":
            self.assertEqual([version], self.written_tags(version, ["1.10.0"], ["1.10.0", version]))

    def test_latest_stays_if_the_tags_cannot_be_listed(self):
        self.assertEqual(["1.2.3"], self.written_tags("1.2.3", None, None, fails=True))
