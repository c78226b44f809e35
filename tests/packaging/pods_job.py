#!/usr/bin/env python3
"""Founds a chain by docs/operate/found.md and kubernetes.md, with the commands taken from those pages: four releases
of the chart in the cluster of cluster.py, with mock proofs on anvil. Then a withdrawal, a rolling update, a backup,
and bad input. Needs root. Usage: pods_job.py BUILD [--keep DIR]"""
import argparse
import contextlib
import json
import os
import pathlib
import re
import shutil

from tests.lib.anvil import Anvil
from tests.lib.counted import check, passed, say, skip_unless
from tests.lib.machines import commands
from tests.lib.paths import scratch, secret
from tests.packaging import podman
from tests.packaging.cluster import NETWORK, PROBE, Cluster, kubectl
from tests.packaging.prefix import CHART
from tools.lib.abi import ETHER
from tools.lib.process import enter_namespaces, run
from tools.lib.rpc import Client, page
from tools.lib.wallet import Key

NAMES = "v1", "v2", "v3", "v4"
USER, OWNER, PAYEE = Key(0xa11ce), Key(0xb0b).address, Key(0xca7).address
# All that is added to the manual's commands: cheap key files, short epochs and small volumes.
SHELL = """tandem() { case "$1 $2" in
    "init "*) command tandem "$@" --light;;
    "genesis new") command tandem "$@" --profile development --light --sender-password-file ../password \
        blockIntervalMs=500 epochLength=128 batch.blocksMin=16 batch.blocksMax=32;;
    "l1 deploy") command tandem "$@" --sender-password-file ../password;;
    *) command tandem "$@";; esac; }
helm() { command helm "$@" --set options.storage.min_free_bytes=32MiB --set jobStore.image=$POSTGRES; }
"""


class Walk:
    def __init__(self, folder, cluster):
        self.folder, self.cluster = folder, cluster
        self.l1 = Anvil("--hardfork", "osaka", "--block-time", 1, "--gas-limit", 60_000_000, "--slots-in-an-epoch", 1,
                        "--no-request-size-limit", "--cache-path", folder / "anvil", host=f"{NETWORK}1", port=8545)
        self.env = {"L1": "http://l1.test:8545", "CHART": CHART, "IMAGE": podman.IMAGE, "POSTGRES": podman.POSTGRES,
                    "OWNER": OWNER, "FEE_VAULT": OWNER, "TREASURY": USER.address, "GOVERNOR": OWNER, "HOME": folder,
                    "GATEKEEPER": OWNER, "MEMBERS": ",".join(f"0x{256 + member:040x}" for member in range(12)),
                    "CAPACITY": 5000000, "LOAD": 1}
        secret(folder / "password", "open\n")

    def shell(self, who, text, **options):
        (self.folder / who).mkdir(exist_ok=True)
        env = self.env | {"NAME": who, "HOST": f"{who}-peers-0", "STANDBY_HOST": f"{who}-peers-1"}
        printed = run("bash", "-eo", "pipefail", "-c", SHELL + text, cwd=self.folder / who, env=env, **options).text()
        for account in re.findall(r"^(?:L1 account|deployer) +(0x\w+)", printed, re.M):
            self.l1.set_balance(account, 10**6 * ETHER)
        return printed

    def follow(self, who, section, block=0):
        return self.shell(who, "\n".join(commands(*section.split("#"))[block]))

    def upgrade(self, who, settings):
        self.shell(who, f"helm upgrade $NAME $CHART --reuse-values {settings}")

    def until(self, what, condition):
        self.cluster.until(what, condition)
        passed(what)

    def ops(self, service, path):
        return page(f"http://{self.cluster.services[service]['clusterIP']}:9645{path}")

    def status(self, service):
        return json.loads(self.ops(service, "/status")[1] or "{}")

    def duties(self, name):
        nodes = range(2 if name == "v1" else 1)
        return [self.status(f"{name}-peers-{index}").get("duty", {}).get("state") for index in nodes]

    def signs(self, name):
        return "signing" in self.duties(name)

    def is_ready(self, *prefixes):
        return all((pod := self.cluster.pod(prefix)) and pod.ready for prefix in prefixes)

    def has_failed(self, prefix, container, code, cause):
        """The end of a container's log is the message in its pod's status."""
        def error():
            pod = self.cluster.pod(prefix)
            return pod and pod.errors.get(container)
        got, log = self.cluster.until(f"{prefix} fails", error)
        check(got == code and cause in log[-2048:], f"{prefix} ends with {got}: {log.splitlines()[-1]}")

    def waits_with(self, prefix, text):
        pod = self.cluster.pod(prefix)
        return pod and len(pod.stages) == 2 and text in pod.log(pod.stages[0][0]["name"])

    def waits_for_guard(self, name):
        return self.waits_with(f"{name}-signer-0", "waiting for the sign guard")

    def send_genesis(self):
        for name in NAMES:
            (self.folder / name).mkdir(exist_ok=True)
            shutil.copy(self.folder / "founder/genesis.json", self.folder / name)

    def found(self):
        self.follow("founder", "found.md#1. Make the draft")
        self.send_genesis()
        (registrations := self.folder / "founder/registrations").mkdir()
        for name in NAMES:
            self.follow(name, "kubernetes.md#Make the homes")
            shutil.copy(self.folder / name / "signer/registration.json", registrations / f"{name}.json")
        self.follow("founder", "found.md#3. Finish the file and deploy")
        self.follow("founder", "found.md#Rehearse on one machine")
        self.send_genesis()
        passed("the contracts are deployed")

        for name in NAMES:
            self.follow(name, "kubernetes.md#Install a validator")
            if name != "v1":
                self.upgrade(name, f"--set 'validator.nodes={{{name}-node}}'")
            self.until(f"{name}'s signer waits for its guard", lambda: self.waits_for_guard(name))
            self.follow(name, "kubernetes.md#Install a validator", 1)
            if name == "v1":
                self.until("v1's pods are ready alone", lambda: self.is_ready("v1-node-0", "v1-node-1", "v1-signer-0"))
                check(self.ops("v1-peers-0", "/readyz")[0] == 503, "though there is no quorum")
        self.until("all four sign", lambda: all(map(self.signs, NAMES)))
        self.until("v1 has a standby", lambda: "standby" in self.duties("v1"))

    def serve_and_withdraw(self):
        self.follow("v2", "kubernetes.md#Serve JSON-RPC")
        self.until("a follower is ready", lambda: self.is_ready("public-follower-0"))
        secret(self.folder / "founder/key", f"{USER.key:064x}")
        self.l1.set_balance(USER.address, ETHER)
        user = "--sender key --l1 $L1 --rpc http://public-rpc:8645 --trust-nodes --json"
        sent = json.loads(self.shell("founder", f"tandem bridge withdraw 1ether --to {PAYEE} {user} 2>log"))
        self.shell("founder", f"tandem bridge claim {sent['l2Transaction']} {user}")
        check(self.l1.balance(PAYEE) == ETHER, "a withdrawal through the follower is paid on L1")
        check(Client("http://public-rpc:8645").balance(USER.address) < 9 * ETHER, "and has left the chain")

    def prove(self):
        self.follow("v2", "kubernetes.md#Prove")
        self.until("PostgreSQL and the fleet's metrics are ready", lambda: self.is_ready("v2-jobs", "v2-fleet"))
        self.cluster.pod("v2-worker").errors.clear()
        self.has_failed("v2-worker", "worker", 84, "GPU 0 cannot be used")
        first = self.cluster.pod("v2-worker")
        self.upgrade("v2", "--set workers.gpus=0")
        self.until("a worker on the CPU is ready", lambda: self.cluster.pod("v2-worker") != first
                   and self.is_ready("v2-worker"))
        worker, fleet = self.cluster.pod("v2-worker"), self.cluster.pod("v2-fleet")
        self.until("the fleet counts it",
                   lambda: 'workers{state="idle"} 1' in fleet.execute("fleet", *PROBE, 9645, "/metrics").stdout)
        said = worker.execute("worker", "sh", "-c", "id -u; touch /file", code=1)
        check(said.stdout == "999\n" and "Read-only" in said.stderr, "it is not root, and its image is read-only")
        self.upgrade("v2", "--set workers.replicas=0,workers.maxReplicas=0")
        self.until("it stops with status 0", lambda: (worker.name, [0]) in self.cluster.stopped)

    def update(self):
        old = {name: self.cluster.pod(name) for name in ("v1-node-0", "v1-node-1", "v1-signer-0")}
        self.cluster.stopped.clear()

        def is_updated():
            assert sum(map(self.is_ready, ("v1-node-0", "v1-node-1"))) > 0, "both nodes are down"
            return all(self.cluster.pod(name) != pod for name, pod in old.items()) and self.is_ready(*old)
        self.upgrade("v1", "--set options.log.format=json")
        self.until("a rolling update takes one node at a time", is_updated)
        check(all(set(codes) == {0} for name, codes in self.cluster.stopped if name in old), "each stops with status 0")
        self.until("v1 signs again", lambda: self.signs("v1"))

    def back_up(self):
        claim = {"accessModes": ["ReadWriteMany"], "resources": {"requests": {"storage": "1Gi"}}}
        kubectl("create", "-f-", input=json.dumps({"apiVersion": "v1", "kind": "PersistentVolumeClaim",
                                                   "metadata": {"name": "backups"}, "spec": claim}))
        self.follow("v2", "kubernetes.md#Back up and restore")
        self.until("a backup is made", lambda: kubectl("get", "job/first", "-o=jsonpath={.status.succeeded}") == "1")
        check(len(os.listdir(self.cluster.volume("backups"))) == 1, "it is one file")
        with self.without_pod("public-follower") as volume:
            run("find", volume, "-mindepth", 1, "-delete")
            self.follow("v2", "kubernetes.md#Back up and restore", 1)
        self.until("a follower with an empty volume is ready", lambda: self.is_ready("public-follower-0"))
        check("checked and restored" in self.cluster.pod("public-follower-0").prepared, "it began with the backup")

        old = self.cluster.pod("public-follower-0")
        (volume / "data/kept").touch()
        self.follow("v2", "kubernetes.md#Back up and restore", 2)
        self.until("a follower whose database is replaced is ready",
                   lambda: self.cluster.pod("public-follower-0") != old and self.is_ready("public-follower-0"))
        check("checked and restored" in self.cluster.pod("public-follower-0").prepared, "it has the backup")
        check(any(volume.glob("old.damaged-*/chain.db")) and (volume / "data/kept").exists(), "and has lost no file")

    @contextlib.contextmanager
    def without_pod(self, name):
        kubectl("scale", f"statefulset/{name}", "--replicas=0")
        self.cluster.until(f"{name} is gone", lambda: not self.cluster.pod(name))
        yield self.cluster.volume(name if name.endswith("signer") else f"data-{name}-0")
        kubectl("scale", f"statefulset/{name}", "--replicas=1")

    def fill_and_kill(self):
        follower = self.cluster.pod("public-follower-0")
        filler = self.cluster.volume("data-public-follower-0") / "filler"
        run("dd", "if=/dev/zero", f"of={filler}", "bs=1M", code=1)
        self.until("a full volume fails the probe, with its cause", lambda: "storage: " in (follower.probe() or ""))
        filler.unlink()
        self.until("with room it is ready again", lambda: follower.probe() is None)
        before = self.status("v3-peers-0")["latest"]
        podman.podman("kill", "v3-node-0-node", "v3-node-0-settle", "v3-signer-0-signer")
        self.until("killed pods sign again", lambda: (now := self.status("v3-peers-0")).get("latest", 0) > before + 20
                   and now["duty"]["state"] == "signing")

    def lift_a_halt(self):
        for claim in ("v3-signer", "data-v3-node-0"):
            (self.cluster.volume(claim) / "guard.db.halt").write_text("a planted cause\n")
        self.follow("v3", "kubernetes.md#Safety halt")
        self.until("halted pods wait, with the cause",
                   lambda: all(self.waits_with(pod, "a planted cause") for pod in ("v3-signer-0", "v3-node-0")))
        self.follow("v3", "kubernetes.md#Safety halt", 1)
        self.until("with the halt lifted they sign again", lambda: self.signs("v3"))

    def try_to_sign_twice(self):
        kubectl("scale", "statefulset/v4-signer", "--replicas=2")
        self.has_failed("v4-signer-1", "wait-for-sign-guard", 78, "not by kubectl scale")
        with self.without_pod("v4-signer") as volume:
            run("cp", "-a", volume, self.folder / "snapshot")

        self.shell("v4", "helm install twin $CHART --set image=$IMAGE --set-file genesis=genesis.json "
                         "--set 'validator.nodes={v4-standby}',signer.secret=v4-signer")
        kubectl("scale", "statefulset/twin-node", "--replicas=0")
        self.until("a second release with the key has no guard", lambda: self.waits_for_guard("twin"))
        with self.without_pod("twin-signer") as clone:
            run("cp", "-aT", self.folder / "snapshot", clone)
        self.has_failed("twin-signer-0", "wait-for-sign-guard", 78, "copy of the volume of default/v4-signer-0")
        run("helm", "uninstall", "twin")

        self.until("v4 signs again", lambda: self.signs("v4"))
        with self.without_pod("v4-signer"):
            self.shell("v4", f"rm {volume}/guard.db*; cp -a ../snapshot/guard.db* {volume}")  # as from blocks
        self.until("its node refuses that old guard", lambda: "guard is older" in self.ops("v4-peers-0", "/readyz")[1])
        with self.without_pod("v4-node") as node:
            run("find", node, "-mindepth", 1, "-delete")
        self.until("a node that knows no better waits, or finds no signature in this epoch", lambda: self.signs("v4"))

        with self.without_pod("v4-signer"):
            run("find", volume, "-mindepth", 1, "-delete")
            run("cp", "-aT", self.folder / "snapshot", volume)
        self.has_failed("v4-signer-0", "wait-for-sign-guard", 78, "copy of the volume of default/v4-signer-0")

        with self.without_pod("v4-signer"):
            run("find", volume, "-mindepth", 1, "-delete")
        self.until("a lost volume gets no guard", lambda: self.waits_for_guard("v4"))
        with self.without_pod("v4-node") as node:
            run("find", node, "-name", "guard.db*", "-delete")
            self.follow("v4", "kubernetes.md#A lost or restored volume")
        self.until("with a new one it signs in a later epoch", lambda: self.signs("v4"))
        for name in NAMES:
            check("\ntandem_equivocations_seen_total 0\n" in self.ops(f"{name}-peers-0", "/metrics")[1],
                  f"{name} has seen no double signature")

    def lack_a_file(self):
        kubectl("patch", "secret", "v3-node", "--type=json", "-p", '[{"op": "remove", "path": "/data/password"}]')
        kubectl("delete", "pod", "v3-node-0")
        self.has_failed("v3-node-0", "prepare", 78, "lacks password")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=lambda name: pathlib.Path(name).resolve())
    parser.add_argument("--keep", type=pathlib.Path, help="a new folder for the files and logs")
    parser.add_argument("--inside", action="store_true", help=argparse.SUPPRESS)
    args = parser.parse_args()
    skip_unless(os.geteuid() == 0, "debootstrap and podman need root")
    podman.base_archive(args.build / "deb")
    enter_namespaces(args.inside, args.build)
    with scratch(ignore_cleanup_errors=True) as temporary:
        folder = (args.keep or temporary / "pods").resolve()
        folder.mkdir()
        cluster = Cluster(folder)
        podman.set_up(folder, args.build / "deb")
        try:
            cluster.start()
            say("the image is built, and the API server runs")
            walk = Walk(folder, cluster)
            for step in (walk.found, walk.serve_and_withdraw, walk.update, walk.back_up, walk.fill_and_kill,
                         walk.lift_a_halt, walk.try_to_sign_twice, walk.prove, walk.lack_a_file):
                step()
        except (SystemExit, AssertionError):
            for pod in cluster.pods.values():
                for container in pod.stages[0]:
                    print(f"--- {pod.name}", *pod.log(container["name"]).splitlines()[-6:], sep="\n")
            raise
        finally:
            podman.podman("pod", "rm", "--all", "--force", "--time=0")
    print("1 passed, 0 failed, 0 skipped")


if __name__ == "__main__":
    main()
