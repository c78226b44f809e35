"""What an installation consists of. The program's side of it is home/assets.h."""
import dataclasses
import json
import os
import pathlib
import subprocess

import artifacts
import commands
import completions
import reference

ROOT = pathlib.Path(__file__).resolve().parents[1]
HERE = ROOT / "packaging"
PROGRAMS = ("tandem", "tandem-byz", "tandem-js")
# For trying the prover out; built only where there is a cross compiler.
GUEST_IMAGES = ("tandem-guest.elf", "tandem-guest-0.3.elf", "tandem-guest-0.2.elf")
SAMPLE_IMAGES = ("tandem-guest-soft.elf", "hello-guest.elf", "hello-guest-soft.elf")
SIMULATOR = "libtandem-sim.so"  # built only for x86-64
WORKLOADS = "workloads.json"  # of tools/workloads.py; it has code under the GPL, so installations lack it
RELEASED = ROOT / "settlement/released"
ANVIL = "@foundry-rs/anvil"
MACHINE = {"x86_64": "amd64", "aarch64": "arm64"}.get(os.uname().machine)
ANVIL_PROGRAM = ROOT / f"node_modules/{ANVIL}-linux-{MACHINE}/bin/anvil"
# Folders of sdk/ that are no part of the kit: the TypeScript package, and what builds leave behind.
NOT_KIT = {"viem", "node_modules", "target", "build"}


class Missing(Exception):
    """Something that belongs to an installation was not built."""


@dataclasses.dataclass(frozen=True)
class File:
    content: bytes
    mode: int = 0o644


def output(*words: str | pathlib.Path, cwd: pathlib.Path | None = None) -> str:
    done = subprocess.run(words, cwd=cwd, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise OSError(f"{words[0]}: {done.stderr.strip()}")
    return done.stdout.strip()


def version(build: pathlib.Path) -> str:
    return str(json.loads(output(build / "tandem", "version", "--json"))["version"])


def built(path: pathlib.Path, mode: int = 0o644) -> File:
    if not path.is_file():
        raise Missing(f"{path} is not built; `make install`, `make deb` and `make dist` build everything first")
    return File(path.read_bytes(), mode)


def contracts(root: pathlib.Path = ROOT) -> dict[str, File]:
    if changed := artifacts.changed_sources(root):
        raise Missing(f"{artifacts.COMPILED} is older than {', '.join(changed)}: {artifacts.REFRESH}")
    return copies(root / artifacts.COMPILED, "*/*.json")


def predeploys(build: pathlib.Path) -> dict[str, File]:
    """Only the contracts that the copyright file credits, but with the script that fetches the copyleft ones."""
    credited = (HERE / "debian/copyright").read_text(encoding="utf-8")
    content = {"predeploys.py": built(ROOT / "tools/predeploys.py", 0o755)}
    for name, file in copies(build, "predeploys.json").items():
        codes = {address: code for address, code in json.loads(file.content).items() if address in credited}
        content[name] = File(json.dumps(codes, indent=1).encode() + b"\n")
    return content


def anvil_pin() -> dict[str, File]:
    """An npm project of anvil alone, with the version and hashes of the checkout's lock file."""
    locked = json.loads((ROOT / "package-lock.json").read_text())["packages"]
    version = locked[f"node_modules/{ANVIL}"]["version"]
    project = {"name": "tandem-anvil", "version": version, "dependencies": {ANVIL: version}}
    # The native program needs no Node.js 20, and with "engines" Debian 12's npm silently leaves it out.
    packages = {name: {key: value for key, value in entry.items() if key not in ("dev", "engines")}
                for name, entry in locked.items() if name.startswith(f"node_modules/{ANVIL}")}
    lock = {"name": project["name"], "version": version, "lockfileVersion": 3, "requires": True,
            "packages": {"": project, **packages}}
    return {name: File(json.dumps(value, indent=2).encode() + b"\n")
            for name, value in (("package.json", {**project, "private": True}), ("package-lock.json", lock))}


def anvil(program: pathlib.Path) -> dict[str, File]:
    """The pinned program itself and its notice, by path below the prefix."""
    notice = (HERE / "debian/copyright-anvil").read_text(encoding="utf-8")
    pinned = json.loads(anvil_pin()["package.json"].content)["version"]
    return {"lib/tandem/anvil": built(program, 0o755),
            "share/doc/tandem-anvil/copyright": File(notice.replace("@VERSION@", pinned).encode())}


def kit() -> dict[str, File]:
    """What native programs are built with."""
    content = {}
    for folder, folders, names in os.walk(ROOT / "sdk"):
        folders[:] = [name for name in folders if name not in NOT_KIT]
        for path in (pathlib.Path(folder, name) for name in names):
            content[str(path.relative_to(ROOT / "sdk"))] = built(path, 0o755 if os.access(path, os.X_OK) else 0o644)
    return content


def units(prefix: str) -> dict[str, File]:
    program = f"{prefix.rstrip('/')}/bin/tandem".replace("%", "%%")
    if any(letter in program for letter in " \t'\"\\;"):
        program = '"' + program.replace("\\", "\\\\").replace('"', '\\"') + '"'
    common = (HERE / "systemd/common.in").read_text(encoding="utf-8").rstrip("\n")
    return {source.stem: File(source.read_text(encoding="utf-8").replace("@COMMON@", common)
                              .replace("@TANDEM@", program).encode())
            for source in sorted((HERE / "systemd").glob("*.service.in"))}


def shell_help(program: pathlib.Path, scenarios: list[str], prefix: str) -> dict[str, File]:
    """The manual page and the completions."""
    tree = commands.read_tree(program)
    manual = reference.manual(program, tree)
    tree.commands["tandem testnet run"].words.extend(scenarios)
    zsh_folder = "vendor-completions" if prefix == "/usr" else "site-functions"  # as Debian's zsh searches
    return {"man/man1/tandem.1": File(manual.encode()),
            "bash-completion/completions/tandem": File(completions.bash(tree).encode()),
            f"zsh/{zsh_folder}/_tandem": File(completions.zsh(tree).encode()),
            "fish/vendor_completions.d/tandem.fish": File(completions.fish(tree).encode())}


def copies(folder: pathlib.Path, *patterns: str) -> dict[str, File]:
    return {str(path.relative_to(folder)): File(path.read_bytes())
            for pattern in patterns for path in sorted(folder.glob(pattern)) if path.is_file()}


def runtime(build: pathlib.Path) -> dict[str, dict[str, File]]:
    """By folder, what the programs read when they run a local network or check a GPU, and its credits."""
    return {
        "lib/tandem": {name: built(build / name) for name in GUEST_IMAGES},
        "share/tandem/contracts": contracts(),
        "share/tandem/contracts/released": copies(RELEASED, "*/*/*.json"),
        "share/tandem": predeploys(build),
        "share/doc": {"tandem/copyright": built(HERE / "debian/copyright")},
    }


def by_path(folders: dict[str, dict[str, File]]) -> dict[str, File]:
    return {f"{folder}/{name}": file for folder, content in folders.items() for name, file in content.items()}


def gpu_kit(build: pathlib.Path) -> dict[str, File]:
    """All that `tandem prover check` needs beside programs and libraries, by path below the prefix."""
    return by_path(runtime(build)) | {f"share/tandem/{WORKLOADS}": built(build / WORKLOADS),
                                      "share/doc/tandem/LICENSE": built(ROOT / "LICENSE"),
                                      "share/doc/tandem/gpu-check.md": built(ROOT / "docs/operate/gpu-check.md")}


def files(build: pathlib.Path, prefix: str, manual: pathlib.Path) -> dict[str, File]:
    """By path below the prefix. Only the units name the prefix."""
    built(manual / "html/index.html")
    scenarios = copies(ROOT / "testnet/scenarios", "*.toml")
    folders = {
        "bin": {name: built(build / name, 0o755) for name in PROGRAMS},
        "lib/tandem": copies(build / "executor/guest", *SAMPLE_IMAGES)
        | copies(build / "testnet/virtual", SIMULATOR),
        "lib/systemd/system": units(prefix),
        "lib/sysusers.d": {"tandem.conf": built(HERE / "systemd/sysusers.conf")},
        "lib/tmpfiles.d": {"tandem.conf": built(HERE / "systemd/tmpfiles.conf")},
        "share/tandem": copies(build, "portal.html", "tandem-viem-*.tgz") | copies(HERE, "apparmor.in"),
        "share/tandem/anvil": anvil_pin(),
        "share/tandem/scenarios": scenarios,
        "share/tandem/chart": copies(HERE / "chart", "**/*"),
        "share/tandem/examples": copies(ROOT / "sdk/viem/examples", "payroll/*"),
        "share/tandem/sdk": kit(),
        "share/tandem/monitoring": copies(ROOT / "docs/monitoring", "*.yml", "*.json"),
        "share/doc/tandem": copies(ROOT, "README.md", "CHANGELOG.md", "LICENSE", "docs/**/*.md", "packaging/docker/*"),
        "share/doc/tandem/docs": copies(ROOT / "docs", "images/*.svg", "images/*.png") | copies(manual, "reference/*"),
        "share/doc/tandem/html": copies(manual / "html", "**/*"),
        "share": shell_help(build / "tandem", [name.removesuffix(".toml") for name in scenarios], prefix),
    }
    return by_path(runtime(build)) | by_path(folders)


def write(base: pathlib.Path, content: dict[str, File]) -> None:
    """Modes do not depend on the umask, and a program that runs is replaced, not overwritten."""
    for name, file in content.items():
        path = base / name
        for folder in reversed(path.parents):
            if not folder.is_dir():
                folder.mkdir()
                folder.chmod(0o755)
        draft = path.with_name(f".{path.name}.new")
        try:
            draft.write_bytes(file.content)
            draft.chmod(file.mode)
            draft.replace(path)
        finally:
            draft.unlink(missing_ok=True)
