#!/usr/bin/env python3
"""Founds a chain by docs/operate/found.md and kubernetes.md, with the commands taken from those pages: in the cluster
of cluster.py, with mock proofs on anvil. Two validators begin on hosts with release 0.5, which cannot run in the chart,
and move into it one at a time. Then a withdrawal, the bill, a rolling update, backups, and bad input. Needs root."""
import argparse
import contextlib
import json
import os
import pathlib
import re
import shutil

from tests.lib.anvil import Anvil
from tests.lib.counted import check, passed, say, skip_unless
from tests.lib.machines import Machine, commands
from tests.lib.paths import scratch, secret
from tests.lib.settlement import receipts
from tests.lib.walk import play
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


def make_claim(name):
    spec = {"accessModes": ["ReadWriteMany"], "resources": {"requests": {"storage": "1Gi"}}}
    kubectl("create", "-f-", input=json.dumps({"apiVersion": "v1", "kind": "PersistentVolumeClaim",
                                               "metadata": {"name": name}, "spec": spec}))


def has_succeeded(job):
    return kubectl("get", f"job/{job}", "-o=jsonpath={.status.succeeded}") == "1"


class Walk:
    def __init__(self, folder, cluster, old):
        self.folder, self.cluster = folder, cluster
        self.l1 = Anvil("--hardfork", "osaka", "--block-time", 1, "--gas-limit", 60_000_000, "--slots-in-an-epoch", 1,
                        "--no-request-size-limit", "--cache-path", folder / "anvil", host=f"{NETWORK}1", port=8545)
        self.env = {"L1": "http://l1.test:8545", "CHART": CHART, "IMAGE": podman.IMAGE, "POSTGRES": podman.POSTGRES,
                    "OWNER": OWNER, "FEE_VAULT": OWNER, "TREASURY": USER.address, "GOVERNOR": OWNER, "HOME": folder,
                    "GATEKEEPER": OWNER, "MEMBERS": ",".join(f"0x{256 + member:040x}" for member in range(12)),
                    "CAPACITY": 5000000, "LOAD": 1}
        secret(folder / "password", "open\n")
        self.hosts = {name: self.make_host(name, f"{NETWORK}{number}", old)
                      for number, name in enumerate(NAMES[2:], 100)}

    def make_host(self, name, address, program):
        host = Machine(self.folder, f"host-{name}", self.env["L1"])
        host.connect(address)
        self.cluster.set_name(f"{name}-peers-0", address)
        host.env |= {"PATH": f"{program.parent}:{host.env['PATH']}", "OWNER": OWNER, "NAME": name,
                     "HOST": f"{name}-peers-0"}
        del host.env["TANDEM_PROVER_MODE"]
        host.fund = lambda account, _: self.l1.set_balance(account, 10**6 * ETHER)
        return host

    def shell(self, who, text, **options):
        (self.folder / who).mkdir(exist_ok=True)
        env = self.env | {"NAME": who, "HOST": f"{who}-peers-0", "STANDBY_HOST": f"{who}-peers-1"}
        printed = run("bash", "-eo", "pipefail", "-c", SHELL + text, cwd=self.folder / who, env=env, **options).text()
        for account in re.findall(r"^(?:L1 account|deployer) +(0x\w+)", printed, re.M):
            self.l1.set_balance(account, 10**6 * ETHER)
        return printed

    def follow(self, who, section, block=0, edit=str):
        return self.shell(who, edit("\n".join(commands(*section.split("#"))[block])))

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
        for folder in (*(self.folder / name for name in NAMES), *(host.folder for host in self.hosts.values())):
            folder.mkdir(exist_ok=True)
            shutil.copy(self.folder / "founder/genesis.json", folder)

    def found(self):
        # Release 0.5 refuses a development chain's file that names the time.
        self.follow("founder", "found.md#1. Make the draft", edit=lambda text: text.replace("--proven-within 1h", ""))
        self.send_genesis()
        (registrations := self.folder / "founder/registrations").mkdir()
        for name in NAMES[:2]:
            self.follow(name, "kubernetes.md#Make the homes")
            shutil.copy(self.folder / name / "signer/registration.json", registrations / f"{name}.json")
        for name, host in self.hosts.items():
            host.follow(*commands("found.md", "2. Register each validator"))
            shutil.copy(host.folder / ".tandem/registration.json", registrations / f"{name}.json")
        self.follow("founder", "found.md#3. Finish the file and deploy")
        self.follow("founder", "found.md#Rehearse on one machine")
        self.send_genesis()
        passed("the contracts are deployed")

    def install(self, name, settings=""):
        """Only v1 has a standby."""
        def edit(text):
            return (text if name == "v1" else re.sub(r" standby|,\$NAME-standby", "", text)) + f" {settings}"
        self.follow(name, "kubernetes.md#Install a validator", edit=edit)
        self.until(f"{name}'s signer waits for its guard", lambda: self.waits_for_guard(name))
        self.follow(name, "kubernetes.md#Install a validator", 1)

    def start(self):
        self.install("v1")
        self.until("v1's pods are ready alone", lambda: self.is_ready("v1-node-0", "v1-node-1", "v1-signer-0"))
        check(self.ops("v1-peers-0", "/readyz")[0] == 503, "though there is no quorum")
        self.install("v2")
        for name, host in self.hosts.items():
            check(host.ask("version")["version"].startswith("0.5"), f"{name} has release 0.5")
            host.follow(*commands("found.md", "4. Start each validator"))
        self.until("all four sign", lambda: self.signs("v1") and self.signs("v2") and all(
            host.ask("status").get("duty", {}).get("state") == "signing" for host in self.hosts.values()))
        self.until("v1 has a standby", lambda: "standby" in self.duties("v1"))
        self.until("L1 has settled a batch", lambda: self.hosts["v4"].ask("l1 status").get("finalized"))

    def move_in(self, name):
        """Meanwhile the other three are just a quorum, so each of them must vote."""
        host, height = self.hosts.pop(name), self.status("v2-peers-0")["latest"]
        make_claim(claim := f"{name}-backups")
        host.stop()
        host.follow([f"tandem db backup {self.cluster.volume(claim)}/chain-0.db", "tandem guard export >guard.json"])
        self.shell(name, f"mv {host.folder}/.tandem node; mv {host.folder}/guard.json .")
        self.until(f"the chain goes on without {name}", lambda: self.status("v2-peers-0")["latest"] > height + 10)
        self.follow(name, "kubernetes.md#Move a validator in")
        self.install(name, f"--set backup.claim={claim},backup.restore=true")
        self.until(f"{name} signs in its pod", lambda: self.is_ready(f"{name}-node-0") and self.signs(name))
        check("checked and restored" in self.cluster.pod(f"{name}-node-0").prepared, "with the database of 0.5")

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

    def compare_bill(self):
        """Mock proofs cost less than the dry run says, so launch_walk.py tests that. v2 has only one L1 account."""
        account = "0x" + json.loads((self.folder / "v2/node/l1/key.json").read_text())["address"].lower()

        def agreed():
            report = self.cluster.pod("v2-node-0").execute("node", "tandem", "validator", "report", "--json").json()
            told = sum(int(day["gas"] or "0", 0) for day in report["days"])
            sent = receipts(self.l1, {account})
            paid = sum(int(one.get(gas) or "0", 16) * int(one.get(price) or "0", 16) for one in sent
                       for gas, price in (("gasUsed", "effectiveGasPrice"), ("blobGasUsed", "blobGasPrice")))
            # The report counts whole gwei.
            return len(sent) > 1 and abs(told - paid) <= len(sent) * 10**9 and (told, len(sent))
        told, count = self.cluster.until("v2's report agrees with L1's receipts", agreed)
        passed(f"v2's report has the {told / ETHER:.6f} ether that L1 has charged for its {count} transactions")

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
        podman.podman("tag", podman.IMAGE, newer := f"{podman.IMAGE}:next")
        self.upgrade("v1", f"--set image={newer}")
        self.until("a rolling update takes one node at a time", is_updated)
        check(all(set(codes) == {0} for name, codes in self.cluster.stopped if name in old), "each stops with status 0")
        images = podman.podman("ps", "--filter=name=^v1-.*-(node|settle|signer)$", "--format={{.Image}}").stdout
        check(images.split() == [newer] * 5, "all have the new image")
        self.until("v1 signs again", lambda: self.signs("v1"))

    def back_up(self):
        make_claim("backups")
        self.follow("v2", "kubernetes.md#Back up and restore")
        self.until("a backup is made", lambda: has_succeeded("first"))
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

    def restore_a_validator(self):
        """The copy is of the database whose node was killed, and restoring checks it."""
        kubectl("create", "job", "second", "--from=cronjob/v3-backup")
        self.until("a validator's backup is made", lambda: has_succeeded("second"))
        old, height = self.cluster.pod("v3-node-0"), self.status("v3-peers-0")["latest"]
        self.until("v3 has signed more since", lambda: self.status("v3-peers-0")["latest"] > height + 10)
        self.upgrade("v3", "--set backup.replace.v3-node-0=damaged")
        kubectl("delete", "pod", "v3-node-0")
        self.until("its node starts anew", lambda: self.cluster.pod("v3-node-0") != old and self.is_ready("v3-node-0"))
        newest = max(os.listdir(self.cluster.volume("v3-backups")))
        check(newest != "chain-0.db" and f"{newest}: checked and restored" in self.cluster.pod("v3-node-0").prepared,
              "with the newest backup")
        self.until("it fetches the later blocks, and signs",
                   lambda: self.status("v3-peers-0")["latest"] > height + 20 and self.signs("v3"))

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
        check(self.cluster.pod("v3-node-0").errors["node"][0] == 128 + 9, "the status tells of the signal")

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
                         "--set 'validator.nodes={none}',signer.secret=v4-signer")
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

    def lack_a_secret(self):
        def make_secret(files):
            self.shell("v3", f"kubectl delete --ignore-not-found secret v3-node\n"
                             f"kubectl create secret generic v3-node --from-file {files}")
        kubectl("delete", "secret/v3-node", "pod/v3-node-0")
        self.until("a pod waits for its Secret", lambda: self.cluster.lacking.get("v3-node-0") == {"v3-node"})
        make_secret(files := "node/tandem.toml,node/keys,node/l1/key.json")
        self.has_failed("v3-node-0", "prepare", 78, "lacks password")
        make_secret(f"{files},node/password")
        kubectl("delete", "pod", "v3-node-0")
        self.until("with the whole Secret it signs again", lambda: self.signs("v3"))
        check("restored" not in self.cluster.pod("v3-node-0").prepared, "and has kept its database")


def main():
    def path(name):
        return pathlib.Path(name).resolve()
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=path, help="a build with the packages of `make deb`")
    parser.add_argument("old", type=path, help="what tools/old_release.sh 0.5 prints")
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
            w = Walk(folder, cluster, args.old)
            play(w.found, w.start, lambda: w.move_in("v3"), w.serve_and_withdraw, lambda: w.move_in("v4"),
                 w.compare_bill, w.update, w.back_up, w.fill_and_kill, w.restore_a_validator, w.lift_a_halt,
                 w.lack_a_secret, w.try_to_sign_twice, w.prove)
        except (SystemExit, AssertionError):
            for pod in cluster.pods.values():
                for container in pod.stages[0]:
                    print(f"--- {pod.name}", *pod.log(container["name"]).splitlines()[-6:], sep="\n")
            raise
        finally:
            podman.podman("pod", "rm", "--all", "--force", "--time=0")


if __name__ == "__main__":
    main()
