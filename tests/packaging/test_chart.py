#!/usr/bin/env python3
"""What `helm template` makes of the chart, and which values it refuses, and what its init containers do to a volume.
pods_job.py runs the result."""
import json
import os
import re
import sys
import unittest

from tests.lib.counted import run_counted
from tests.lib.machines import commands
from tests.lib.paths import ROOT, scratch
from tests.packaging.prefix import CHART, KUBERNETES
from tools.lib.process import Process, run

GENESIS = {"validators": [{}], "l1": {"contract": "0x" + "c0" * 20}}
VALIDATOR = "image=tandem", "validator.nodes={a,b}", "signer.secret=s"
ALL = (*VALIDATOR, "follower.replicas=2", "workers.replicas=1", "workers.maxReplicas=9", "workers.gpus=2",
       "jobStore.secret=j", "backup.claim=copies", "monitoring.enabled=true", "follower.l1Secret=l1",
       "allow.ops[0].podSelector.matchLabels.app=prometheus")


def template(*settings, genesis=GENESIS, code=0, name="v", flags=()):
    with scratch() as folder:
        (folder / "genesis.json").write_text(json.dumps(genesis))
        return run(KUBERNETES / "helm", "template", name, CHART, "--set-file", f"genesis={folder}/genesis.json",
                   *(f"--set={setting}" for setting in settings), *flags, code=code)


def objects(*settings, **more):
    text = run(KUBERNETES / "yq", "-o=json", "-I=0", input=template(*settings, **more).stdout).stdout
    return {f"{one['kind']}/{one['metadata']['name']}": one for one in map(json.loads, text.splitlines()) if one}


def pod_of(one):
    return one["spec"].get("jobTemplate", one)["spec"].get("template", {}).get("spec")


def variables(container):
    return {variable["name"]: variable.get("value") for variable in container["env"]}


def admitted(found, part):
    """By port, who may connect to that part's pods; an absent port is closed."""
    policy = found[f"NetworkPolicy/v-{part}"]["spec"]
    (pods,) = (one["spec"] for name, one in found.items() if name in (f"StatefulSet/v-{part}", f"Deployment/v-{part}"))
    assert policy["podSelector"] == pods["selector"] and policy["policyTypes"] == ["Ingress"]
    return {port["port"]: rule.get("from") or "all" for rule in policy.get("ingress") or [] for port in rule["ports"]}


def pods_with(**labels):
    return {"podSelector": {"matchLabels": labels}}


def own(part):
    return pods_with(**{f"app.kubernetes.io/{key}": value
                        for key, value in (("name", "tandem"), ("instance", "v"), ("component", part))})


class Chart(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.all = objects(*ALL, "options.storage.cache_bytes=4294967296", r"validator.options.p2p\.peers={x,y}")
        cls.plain = objects(*VALIDATOR, "workers.replicas=1,jobStore.secret=j", genesis={"validators": [{}]})
        cls.pods = {name: pod for name, one in cls.all.items() if "spec" in one and (pod := pod_of(one))}

    def test_values_that_are_refused(self):
        for setting, reason in (
                ("signer.replicas=2", "two signers with one key"),
                ("signer.storage.accessMode=ReadWriteMany", "never share the sign guard"),
                ("signer.storage.dataSource=snapshot", "dataSource"),
                (r"signer.options.signer\.guard_db=/tmp/guard.db", "the chart sets signer.guard_db"),
                ("options.signer.guard_db=/tmp/guard.db", "the chart sets signer.guard_db"),
                ("options.SIGNER_GUARD_DB=/tmp/guard.db", "is no name"),
                ("follower.options.logs.level=debug", "is no name"),
                ("validator.nodes={a,s}", "only the signer may have the validator key"),
                ("validator.nodes={a,a}", "names a Secret twice"),
                ("validator.replicas=2", "replicas"),
                ("signer.secret=", "signer.secret is missing"),
                ("jobStore.secret=", "jobStore.secret is missing"),
                ("jobStore.address=postgresql://me:open@db/proofs", "has a password"),
                ("options.l1.endpoints=https://l1/key", "l1.endpoints may hold an API key"),
                (r"follower.options.l1\.beacon={https://l1/key}", "l1.beacon may hold an API key"),
                ("allow.ops=null", "needs allow.ops"),
                ("allow.rpc[0].podselector.matchLabels.app=x", "podselector"),
                ("backup.replace.v-node-2=damaged", "no node or follower"),
                ("backup.replace.v-node-0=../damaged", "v-node-0"),
                ("image=", "image is missing"),
                ("workers.replicas=10", "between 1 and itself"),
                ("backup.keep=0", "keep"),
                ("backup.claim=,backup.restore=true", "needs backup.claim")):
            with self.subTest(setting):
                self.assertIn(reason, template(*ALL, setting, code=1).stderr)
        self.assertIn("nothing to run", template(code=1).stderr)
        self.assertIn("release's name", template(*ALL, name="1st", code=1).stderr)
        self.assertIn("a draft", template(*ALL, genesis={"validators": []}, code=1).stderr)
        self.assertIn("ConfigMap", template(*ALL, genesis=GENESIS | {"more": "x" * 10**6}, code=1).stderr)

    def test_the_chart_knows_every_option(self):
        table = (ROOT / "common/config/options.c").read_text()
        names = re.findall(r'^    [A-Z]+\(\s*\w+, "(\w+)",\s+"(\w+)"', table, re.M)
        self.assertEqual((CHART / "options.txt").read_text().split(), sorted(map(".".join, names)))

    def test_values_as_people_write_them(self):
        with scratch() as folder:
            (folder / "genesis.json").write_text(json.dumps(GENESIS), encoding="utf-8-sig")
            (folder / "values.yaml").write_text("validator:\n  options:\n    prover.mode: off\n    signer.yield: off\n"
                                                "    log.level:\n")
            found = objects(*VALIDATOR, flags=(f"--values={folder}/values.yaml",
                                               f"--set-file=genesis={folder}/genesis.json"))
        node, _settle = pod_of(found["StatefulSet/v-node"])["containers"]  # since the genesis names a contract
        for name, value in ("PROVER_MODE", "off"), ("SIGNER_YIELD", "false"), ("LOG_LEVEL", None):
            self.assertEqual(variables(node).get(f"TANDEM_{name}"), value)

    def test_only_the_signer_has_the_key_and_its_one_guard(self):
        for name, pod in self.pods.items():
            for mark in ('"secretName": "s"', '"claimName": "v-signer"'):
                self.assertEqual(mark in json.dumps(pod), name == "StatefulSet/v-signer", name)
        self.assertNotIn("volumeClaimTemplates", self.all["StatefulSet/v-signer"]["spec"])

    def test_no_container_is_root_or_writes_to_its_image(self):
        self.assertEqual(len(self.pods), 7)
        for name, pod in self.pods.items():
            self.assertTrue(pod["securityContext"]["runAsNonRoot"], name)
            for container in pod["containers"] + pod.get("initContainers", []):
                self.assertTrue(container["securityContext"]["readOnlyRootFilesystem"], name)

    def test_options_and_gpus(self):
        node = variables(self.pods["StatefulSet/v-node"]["containers"][0])
        self.assertEqual((node["TANDEM_STORAGE_CACHE_BYTES"], node["TANDEM_P2P_PEERS"]), ("4294967296", "x,y"))
        (worker,) = self.pods["Deployment/v-worker"]["containers"]
        self.assertEqual(worker["resources"]["limits"], {"nvidia.com/gpu": 2})
        self.assertEqual([variables(worker)[f"TANDEM_PROVER_{key}"] for key in ("MODE", "DEVICES")], ["cuda", "0,1"])
        self.assertNotIn("replicas", self.all["Deployment/v-worker"]["spec"], "an upgrade would undo the scaling")

    def tandem_containers(self, found):
        return [(name, pod, container) for name, one in found.items() if "spec" in one and (pod := pod_of(one))
                for container in pod["containers"] + pod.get("initContainers", []) if container["image"] == "tandem"]

    def test_options_reach_every_process(self):
        for name, _, container in self.tandem_containers(self.all):
            self.assertIn({"name": "TANDEM_STORAGE_CACHE_BYTES", "value": "4294967296"}, container.get("env", []), name)

    def test_extra_volumes_are_for_every_process_or_for_workers(self):
        found = objects(*ALL, "backup.restore=true", *(
            f"{part}{setting}" for part, name in (("", "ca"), ("workers.", "setup")) for setting in (
                f"extraVolumes[0].name={name}", f"extraVolumes[0].configMap.name={name}",
                f"extraVolumeMounts[0].name={name}", f"extraVolumeMounts[0].mountPath=/{name}")))
        containers = self.tandem_containers(found)
        self.assertEqual(len({name for name, _, _ in containers}), 6)
        for name, pod, container in containers:
            for extra, wanted in ("ca", True), ("setup", name == "Deployment/v-worker"):
                self.assertEqual({"name": extra, "configMap": {"name": extra}} in pod["volumes"], wanted, name)
                self.assertEqual({"name": extra, "mountPath": f"/{extra}"} in container["volumeMounts"], wanted, name)

    def test_only_peers_reach_a_validator_by_default(self):
        for part, ports in (("node", {30645: "all"}), ("signer", {30646: [own("node")]}), ("worker", {}), ("fleet", {}),
                            ("jobs", {5432: [own("node"), own("worker"), own("fleet")]})):
            self.assertEqual(admitted(self.plain, part), ports, part)
        node = variables(pod_of(self.plain["StatefulSet/v-node"])["containers"][0])
        self.assertEqual((node["TANDEM_RPC_HTTP"], node["TANDEM_RPC_WS"]), ("127.0.0.1:8645", "127.0.0.1:8646"))

    def test_values_name_who_else_may_connect(self):
        found = objects(*ALL, *(f"allow.{key}[0].podSelector.matchLabels.app={key}" for key in ("rpc", "jobStore")))
        ops, rpc = [pods_with(app="prometheus")], [pods_with(app="rpc")]
        for part, ports in (("node", {30645: "all", 8645: rpc, 8646: rpc, 9645: ops}),
                            ("follower", {30645: "all", 8645: "all", 8646: "all", 9645: ops}),
                            ("signer", {30646: [own("node")]}), ("worker", {9647: ops}), ("fleet", {9645: ops})):
            self.assertEqual(admitted(found, part), ports, part)
        self.assertIn(pods_with(app="jobStore"), admitted(found, "jobs")[5432])
        self.assertNotIn("TANDEM_RPC_HTTP", variables(pod_of(found["StatefulSet/v-node"])["containers"][0]))

    def test_a_node_is_ready_after_30_seconds_of_health(self):
        probe = self.pods["StatefulSet/v-node"]["containers"][0]["readinessProbe"]
        self.assertGreaterEqual((probe.get("successThreshold", 1) - 1) * probe["periodSeconds"], 30)

    def test_a_follower_takes_the_urls_of_l1_from_its_secret(self):
        (follower,) = self.pods["StatefulSet/v-follower"]["containers"]
        keys = {one["name"]: one.get("valueFrom", {}).get("secretKeyRef") for one in follower["env"]}
        self.assertEqual(keys["TANDEM_L1_ENDPOINTS"], {"name": "l1", "key": "endpoints"})
        self.assertEqual(keys["TANDEM_L1_BEACON"], {"name": "l1", "key": "beacon", "optional": True})

    def test_a_chain_without_l1_does_not_settle(self):
        pod = pod_of(self.plain["StatefulSet/v-node"])
        for one, names in ((pod, ["node"]), (self.pods["StatefulSet/v-node"], ["node", "settle"])):
            self.assertEqual([container["name"] for container in one["containers"]], names)

    def test_it_has_every_alert(self):
        written = "".join(path.read_text() for path in (ROOT / "docs/monitoring").glob("alerts*.yml"))
        groups = self.all["PrometheusRule/v-alerts"]["spec"]["groups"]
        self.assertCountEqual([rule["alert"] for group in groups for rule in group["rules"] if "alert" in rule],
                              re.findall(r"- alert: (\w+)", written))

    def test_its_version_is_the_programs(self):
        version = re.search(r"version: '([\d.]+)", (ROOT / "meson.build").read_text())[1]
        self.assertIn(f"\nversion: {version}\n", (CHART / "Chart.yaml").read_text())


class Volume(unittest.TestCase):
    """prepare.sh, and the manual's commands. Stand-ins for `tandem` and `kubectl` record their arguments."""

    def setUp(self):
        self.folder = self.enterContext(scratch())
        self.home = self.folder / "home"
        for name in ("tandem.toml", "password", "transport.key", "envelope.key", "validator.json"):
            self.write(f"signer/0/{name}")
            if name != "validator.json":
                self.write(f"node/0/{name}")
        for name in ("tandem", "kubectl", "helm"):
            self.write(f"bin/{name}", f'#!/bin/sh\necho "$*" >>{self.folder}/calls\n'
                       '[ "$1" != exec ] || exit "$EXEC"\ncase "$*" in */dev/stdin*) cat;; esac\n').chmod(0o755)
        self.write("files/prepare.sh", (CHART / "scripts/prepare.sh").read_text())
        self.env = {"PATH": f"{self.folder}/bin:{os.environ['PATH']}", "TANDEM_HOME": self.home, "NAMESPACE": "default"}

    def write(self, name, text=""):
        (path := self.folder / name).parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        return path

    def prepare(self, start, part):
        env = self.env | {"POD": f"v-{part}-0", "CREDENTIALS_DIRECTORY": self.folder / part}
        return start("bash", self.folder / "files/prepare.sh", part, env=env)

    def test_a_halted_pod_waits_with_the_cause(self):
        guard = self.write("home/guard.db", "signed")
        for part in ("signer", "node", "follower"):
            with self.subTest(part):
                halt = self.write("home/guard.db.halt", "T1004 conflicting certificates\n")
                with self.prepare(Process, part) as init:
                    init.until("the cause", lambda: "T1004 conflicting certificates" in init.text())
                    self.assertIsNone(init.poll())
                    halt.unlink()
                    self.assertEqual((init.wait(), guard.read_text()), (0, "signed"))

    def test_only_the_database_is_replaced_and_only_once(self):
        files = objects(*ALL, "backup.replace.v-node-0=a,backup.replace.v-follower-0=b")["ConfigMap/v-files"]["data"]
        for name, text in files.items():
            self.write(f"files/{name}", text)
        kept = [self.write(f"home/{name}") for name in ("guard.db", "data/l1/witness", "data/jobs.db")]
        for part, label in (("node", "a"), ("follower", "b")):
            old = [self.write(f"home/data/chain.db{end}") for end in ("", "-wal", ".pages/0")]
            self.prepare(run, part)
            for path in old:
                self.assertFalse(path.exists(), path)
                self.assertTrue((self.home / f"old.{label}" / path.relative_to(self.home / "data")).exists(), path)
            run("rm", "-r", self.home / f"old.{label}")
            new = self.write("home/data/chain.db")
            self.prepare(run, part)
            self.assertTrue(all(path.exists() for path in (new, *kept)), part)

    def type(self, heading, block, **env):
        return run("bash", "-c", "\n".join(commands("kubernetes.md", heading)[block]), cwd=self.folder,
                   env=self.env | env, code=None).stdout

    def test_the_manual_keeps_a_guard_that_has_not_arrived(self):
        guard = self.write("signer/guard.db")
        for status in (1, 0):
            self.type("Install a validator", 1, EXEC=status)
            self.assertEqual(guard.exists(), status != 0)

    def test_the_manual_passes_no_secret_as_an_argument(self):
        for heading, pattern in (("Prove", "[0-9a-f]{32}"), ("Serve JSON-RPC", "https://l1/key")):
            self.assertRegex(self.type(heading, 0, L1="https://l1/key"), rf"\A{pattern}\Z")
            self.assertNotRegex((self.folder / "calls").read_text(), pattern)


class Hosts(unittest.TestCase):
    def test_compose_starts_every_service_after_a_reboot(self):
        said = run(KUBERNETES / "yq", "-o=json", "explode(.) | .services", ROOT / "packaging/docker/compose.yaml")
        self.assertEqual([service["restart"] for service in said.json().values()], ["unless-stopped"] * 3)

    def test_each_job_store_has_connections_for_50_gpus(self):
        for path in ("packaging/docker/compose.fleet.yaml", "packaging/chart/scripts/postgres.sh",
                     "docs/operate/found.md"):
            limit = re.search(r"max_connections[= ](\d+)", (ROOT / path).read_text())
            self.assertGreater(int(limit[1]) if limit else 100, 50 * 17, path)


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
