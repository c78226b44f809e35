"""Podman with a store of its own, and the Dockerfile's image. Call enter_namespaces() first; all of it needs root."""
import json
import os
import pathlib
import re
import shutil

from tests.lib.paths import ROOT
from tests.packaging.prefix import CHART
from tests.packaging.roots import PATIENCE_S, bare_root
from tools.lib.process import run

IMAGE, POSTGRES = "localhost/tandem", "localhost/postgres"
SYSTEM_PATH = "/usr/sbin:/usr/bin"
# Its default limits are above those that a sandbox may have.
SETTINGS = """[containers]
default_ulimits = ["nofile=4096:4096", "nproc=4096:4096"]
default_sysctls = []
log_driver = "k8s-file"
[engine]
cgroup_manager = "cgroupfs"
events_logger = "file"
lock_type = "file"
runtime = "runc"
[network]
network_backend = "netavark"
network_config_dir = "/run/networks"
"""


def podman(*words, **options):
    return run("podman", *words, **options)


def configure(folder):
    """/run must be this namespace's own."""
    (folder / "containers.conf").write_text(SETTINGS)
    (folder / "storage.conf").write_text(
        f'[storage]\ndriver = "overlay"\ngraphroot = "{folder}/store"\nrunroot = "/run/containers"\n')
    os.environ.update(CONTAINERS_CONF=f"{folder}/containers.conf", CONTAINERS_STORAGE_CONF=f"{folder}/storage.conf")
    run("mount", "-t", "tmpfs", "none", "/dev/shm")


def set_up(folder, packages):
    """`packages` is the folder that `make deb` fills."""
    configure(folder)
    podman("import", "--change", f"ENV PATH={SYSTEM_PATH}", base_archive(packages), "localhost/base")
    (folder / "micromamba/bin").mkdir(parents=True)
    (folder / "micromamba/bin/micromamba").touch()  # only a checkout uses it
    build(IMAGE, packages, "--from", "localhost/base", "--file", ROOT / "packaging/docker/Dockerfile",
          "--build-context", f"mambaorg/micromamba:2={folder}/micromamba")
    build_postgres(folder / "postgres")


def package_in(packages):
    (package,) = packages.glob("tandem_*.deb")
    return package


def needs_of(package):
    return re.findall(r"(?:^|, )([\w.+-]+)", run("dpkg-deb", "--field", package, "Depends").stdout)


def base_archive(packages):
    """Debian with all that the package needs, since the build has no network. It is made before the namespaces."""
    root = bare_root("bookworm", *needs_of(package_in(packages)))
    archive = root.with_suffix(".tar")
    if not archive.exists():
        run("tar", "-C", root, "--exclude=sources.list", "--exclude=*.deb", "-cf", root.with_suffix(".part"), ".")
        root.with_suffix(".part").rename(archive)
    return archive


def build(tag, context, *options):
    podman("build", "--isolation=chroot", "--pull-never", "--layers=false", "--tag", tag, *options, context,
           timeout=PATIENCE_S)


def build_postgres(context):
    """This machine's PostgreSQL stands in for the image from a registry."""
    programs = max(pathlib.Path("/usr/lib/postgresql").glob("*/bin"))
    wanted = [programs / name for name in ("initdb", "postgres", "pg_isready")]
    libraries = set(re.findall(r"=> (/\S+)", run("ldd", *wanted).stdout))
    for path in (*wanted, *programs.parent.glob("lib/[dp]*.so")):
        (context / f"root{path.parent}").mkdir(parents=True, exist_ok=True)
        shutil.copy(path, context / f"root{path}")
    shutil.copytree(f"/usr/share/postgresql/{programs.parent.name}",
                    context / f"root/usr/share/postgresql/{programs.parent.name}", ignore_dangling_symlinks=True)
    shutil.copytree("/usr/share/zoneinfo", context / "root/usr/share/zoneinfo", symlinks=True)
    (context / "root/opt").mkdir()
    for path in libraries:
        if not re.search(r"/lib[cm]\.so", path):  # the image's loader needs its own
            shutil.copy(path, context / "root/opt")
    shutil.copy(CHART / "scripts/postgres.sh", context / "root/opt")
    start = ["bash", "-c", 'echo "$POSTGRES_PASSWORD" >/tmp/password; exec bash /opt/postgres.sh /tmp/password', "-"]
    (context / "Containerfile").write_text(f"FROM {IMAGE}\nCOPY root /\nENTRYPOINT {json.dumps(start)}\n"
                                           f"ENV PATH={programs}:{SYSTEM_PATH} LD_LIBRARY_PATH=/opt\n")
    build(POSTGRES, context)
