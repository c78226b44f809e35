"""Machines that are network namespaces, at which the manual's commands are typed. Call enter_namespaces() first."""
import json
import os
import pty
import re
import select
import signal
import subprocess
import sys

from tests.lib.counted import check, say
from tests.lib.paths import ROOT

PASSWORD, PATIENCE_S = "correcthorse", 600
ANSWERS = dict.fromkeys((b"Password: ", b"Again: ", b"new role: ", b"it again: "), PASSWORD) | {b"[Y/n] ": "y"}


def commands(page, heading):
    """The lines of each sh block under that heading."""
    section = (ROOT / "docs/operate" / page).read_text().split(f"\n## {heading}\n")[1].split("\n## ")[0]
    return [re.sub(r"\\\n|(?<=\|)\n", "", block).splitlines()
            for block in re.findall(r"^```sh\n(.*?)^```", section, re.S | re.M)]


def make_bridge(folder, address, hosts):
    """Has the /24 network of that address, and `hosts` as /etc/hosts."""
    (folder / "hosts").write_text("127.0.0.1 localhost\n" + hosts)
    subprocess.run(f"mount -t tmpfs none /run; mount --bind '{folder}/hosts' /etc/hosts; ip link set lo up;"
                   f"ip link add name br0 type bridge; ip addr add {address}/24 dev br0; ip link set br0 up",
                   shell=True, check=True)


class Machine:
    """A subclass says how to `fund` an account, and what makes commands `quicker`."""
    quicker = {"tandem init": "--light"}

    def __init__(self, folder, name, l1):
        self.name, self.folder, self.typed, self.daemon = name, folder / name, 0, None
        self.folder.mkdir()
        self.env = {"PATH": os.environ["PATH"], "HOME": str(self.folder), "L1": l1, "NAME": name,
                    "HOST": f"{name}.test", "TANDEM_PROVER_MODE": "off", "TANDEM_STORAGE_MIN_FREE_BYTES": "0"}
        self.entry = ["nsenter", f"--net=/run/netns/{name}"]
        subprocess.run(["ip", "netns", "add", name], check=True)
        self.shell("ip link set lo up")

    def connect(self, address):
        subprocess.run(f"ip link add name to-{self.name} type veth peer name eth0 netns {self.name} &&"
                       f"ip link set dev to-{self.name} master br0 up", shell=True, check=True)
        self.shell(f"ip addr add {address}/24 dev eth0; ip link set eth0 up")

    def popen(self, line, **streams):
        return subprocess.Popen([*self.entry, "bash", "-ec", line], cwd=self.folder, env=self.env, **streams)

    def shell(self, line, required=True):
        """Runs it at a terminal, at which the password is typed when asked for.  Returns what it printed."""
        master, slave = pty.openpty()
        child, text = self.popen(line, stdin=slave, stdout=slave, stderr=slave), b""
        os.close(slave)
        try:
            while select.select([master], [], [], PATIENCE_S)[0]:
                text += os.read(master, 65536)
                for question in filter(text.endswith, ANSWERS):
                    os.write(master, f"{ANSWERS[question]}\n".encode())
            child.kill()
        except OSError:  # the terminal's other end is closed
            pass
        os.close(master)
        printed = text.decode().replace("\r\n", "\n")
        if child.wait() != 0 and required:
            sys.exit(f"FAILED on {self.name}, exit {child.returncode}: {line}\n{printed}")
        return printed if child.returncode == 0 else None

    def follow(self, lines):
        """Types the manual's commands, and funds the L1 account that one of them prints."""
        printed = ""
        for line in lines:
            self.typed += 1
            say(f"{self.name}$ {line}")
            with open(self.folder / "log", "a") as log:
                if line.startswith(("tandem start", "tandem signer", "haproxy", "prometheus")):
                    self.daemon = self.popen("exec " + line, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
                    continue
                extra = "".join(" " + words for start, words in self.quicker.items() if line.startswith(start))
                output = self.shell(line + extra)
                log.write(f"$ {line}\n{output}")
            for account in re.findall(r"^L1 account +(0x\w+)", output, re.M):
                self.fund(account, 10)
            printed += output
        return printed

    def ask(self, command):
        return json.loads(self.shell(f"tandem {command} --json", required=False) or "{}")

    def validators(self):
        return {v["address"]: v for v in self.ask("status").get("validators", [])}

    def height(self):
        return self.ask("status").get("latest", 0)

    def stop(self):
        self.daemon.send_signal(signal.SIGTERM)
        check(self.daemon.wait(60) == 0, f"{self.name} stops")
