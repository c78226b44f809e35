"""Debian hosts that systemd runs: containers of podman, each in a network namespace. All of it needs root."""
import contextlib
import os
import pathlib
import shutil
import signal

from tests.lib import machines
from tests.lib.counted import check
from tests.packaging import podman, roots
from tools.lib.process import run
from tools.lib.waiting import until

HOME, OPERATOR = "/var/lib/tandem", "/home/admin"
# They would set up the kernel, which is the machine's.
MASKED = "systemd-sysctl", "systemd-binfmt", "systemd-modules-load", "systemd-random-seed", "systemd-pstore"


def server_root(needed):
    """Debian with the packages `needed`, and a user who may sudo. The hosts reach no registry, so PostgreSQL waits in
    apt's cache. It is made before the namespaces."""
    bare = roots.bare_root("bookworm", "systemd", "systemd-sysv", "dbus", "sudo", *needed)
    root, draft = bare.with_suffix(".server"), bare.with_suffix(".draft")
    if not root.exists():
        run("rm", "-rf", "--one-file-system", draft)
        run("cp", "--archive", bare, draft)
        shutil.copy("/etc/hosts", draft / "etc/hosts")
        proxies = (f"{name}={value}" for name, value in os.environ.items() if name.lower().endswith("_proxy"))
        run(*roots.inside(draft), *proxies, "sh", "-ec", f"""
            apt-get update
            apt-get install --yes --download-only postgresql
            useradd --create-home admin
            echo 'admin ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/admin
            echo force-unsafe-io >/etc/dpkg/dpkg.cfg.d/no-sync
            systemctl mask {' '.join(MASKED)} apt-daily.timer apt-daily-upgrade.timer fstrim.timer
            : >/etc/machine-id""", timeout=roots.PATIENCE_S)
        draft.rename(root)
    return root


def set_up(folder):
    """With cgroups of version 1 in sight, each systemd would mount further controllers for the whole machine."""
    if os.path.ismount("/sys/fs/cgroup/unified"):
        run("mount", "--bind", "/sys/fs/cgroup/unified", "/sys/fs/cgroup")
    podman.configure(folder)


class Host(machines.Machine):
    """Commands are typed by its administrator, or within as_tandem() in the shell that found.md names."""
    quicker = {}

    def __init__(self, folder, name, l1, address, root):
        super().__init__(folder, name, l1)
        self.connect(address)
        self.address = address
        # systemd builds the units' sandbox with these capabilities.
        podman.podman("run", "--detach", "--name", name, "--hostname", name, "--systemd=always", "--cgroupns=private",
                      "--cap-add=SYS_ADMIN,SYS_PTRACE", "--pids-limit=-1",
                      f"--network=ns:/run/netns/{name}", "--no-hosts", f"--volume={folder}/hosts:/etc/hosts:ro",
                      "--shm-size=1g", "--rootfs", f"{root}:O", "/sbin/init")
        self.pid = podman.podman("inspect", "--format={{.State.Pid}}", name).stdout.strip()
        self.env = {key: self.env[key] for key in ("L1", "NAME", "HOST")} | {"PATH": podman.SYSTEM_PATH, "TERM": "dumb"}
        self.log_in("admin", OPERATOR)
        until(f"{name} has booted", lambda: self.shell("sudo systemctl is-system-running", required=False), every=1)
        self.shell("sudo mount --make-rshared /")  # as systemd does outside containers; credentials need it

    def log_in(self, user, home):
        self.home = pathlib.Path(f"/proc/{self.pid}/root{home}")
        self.entry = ["nsenter", "--all", "--target", self.pid, "setpriv", "--reuid", user, "--regid", user,
                      "--init-groups", "env", "--chdir", home, f"HOME={home}"]

    @contextlib.contextmanager
    def as_tandem(self):
        self.log_in("tandem", HOME)
        try:
            yield
        finally:
            self.log_in("admin", OPERATOR)

    def receive(self, file, name=None):
        copy = self.home / (name or file.name)
        shutil.copyfile(file, copy)
        os.chown(copy, (owner := self.home.stat()).st_uid, owner.st_gid)

    def install(self, package):
        self.receive(package, "tandem.deb")
        self.shell("sudo apt-get install --no-install-recommends ./tandem.deb")

    def ask(self, command):
        with self.as_tandem():
            return super().ask(command)

    def unit(self, name, key):
        return self.shell(f"systemctl show --value --no-pager --property={key} {name}").strip()

    def journal(self, *options):
        return self.shell(f"sudo journalctl --no-pager --output=cat {' '.join(options)}")

    def stop(self):
        """Ctrl-C, which nsenter would not pass on."""
        child = pathlib.Path(f"/proc/{self.daemon.pid}/task/{self.daemon.pid}/children").read_text()
        os.kill(int(child), signal.SIGINT)
        check(self.daemon.wait(100) == 0, f"{self.name} stops")
