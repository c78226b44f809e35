"""What the tests of packaging/ share: an installation of the build, and the container files' content."""
import json
import re
import sys

from tests.lib.paths import ROOT
from tools.lib.process import run

CHART = ROOT / "packaging/chart"
KUBERNETES = ROOT / "build-tools/kubernetes/bin"  # of tools/kubernetes.sh


def stand_ins(folder):
    """Options that name the output of mkdocs in outline, so that no test here needs to build it."""
    for name in ("html/index.html", "html/search/index.js", "reference/commands.md"):
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).touch()
    return "--manual", folder


def install(build, scratch, *options, action="install", code=0):
    return run(sys.executable, ROOT / "packaging/install.py", action, "--build", build,
               *stand_ins(scratch / "built"), *options, code=code)


def dockerfile():
    """By instruction, the arguments of each use in the last stage."""
    text = (ROOT / "packaging/docker/Dockerfile").read_text().replace("\\\n", " ").rpartition("\nFROM ")[2]
    found = {}
    for name, arguments in re.findall(r"^([A-Z]+) (.*)", text, re.M):
        found.setdefault(name, []).append(json.loads(arguments) if arguments.startswith("[") else arguments)
    return found
