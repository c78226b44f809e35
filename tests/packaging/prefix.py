"""What the tests of packaging/ share: an installation of the build, and the container files' content."""
import json
import os
import pathlib
import re
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "packaging"), str(ROOT / "tests/lint"), str(ROOT / "tests/testnet")]


def clean_environment(**more):
    kept = {name: value for name, value in os.environ.items()
            if not name.startswith(("TANDEM_", "XDG_", "MESON_", "WATCHDOG_"))
            and name not in ("DESTDIR", "NOTIFY_SOCKET", "CREDENTIALS_DIRECTORY")}
    return {**kept, **{name: str(value) for name, value in more.items()}}


def run(*words, cwd=None, code=0, timeout=120, **environment):
    done = subprocess.run([str(word) for word in words], cwd=cwd, env=clean_environment(**environment),
                          stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=timeout, check=False)
    assert code is None or done.returncode == code, (words, done.returncode, done.stdout, done.stderr)
    return done


def stand_ins(folder):
    """Options that name the output of forge and of mkdocs in outline, so that no test here needs to build them."""
    for name in ("Chain.sol/Chain.json", "TransparentUpgradeableProxy.sol/TransparentUpgradeableProxy.json",
                 "Chain.t.sol/ChainTest.json", "html/index.html", "html/search/index.js", "reference/commands.md"):
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text('{"bytecode": {"object": "0x00"}}')
    return "--contracts", folder, "--manual", folder


def install(build, scratch, *options, action="install", code=0):
    return run(sys.executable, ROOT / "packaging/install.py", action, "--build", build,
               *stand_ins(scratch / "built"), *options, code=code)


def dockerfile():
    """By instruction, the arguments of each use."""
    text = (ROOT / "packaging/docker/Dockerfile").read_text().replace("\\\n", " ")
    found = {}
    for name, arguments in re.findall(r"^([A-Z]+) (.*)", text, re.M):
        found.setdefault(name, []).append(json.loads(arguments) if arguments.startswith("[") else arguments)
    return found
