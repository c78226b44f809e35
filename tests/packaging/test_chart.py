#!/usr/bin/env python3
"""What `helm template` makes of the chart, and which values it refuses. pods_job.py runs the result."""
import json
import re
import sys
import unittest

from tests.lib.counted import run_counted
from tests.lib.paths import ROOT, scratch
from tests.packaging.prefix import CHART, KUBERNETES
from tools.lib.process import run

GENESIS = {"validators": [{}], "l1": {"contract": "0x" + "c0" * 20}}
VALIDATOR = "image=tandem", "validator.nodes={a,b}", "signer.secret=s"
ALL = (*VALIDATOR, "follower.replicas=2", "workers.replicas=1", "workers.maxReplicas=9", "workers.gpus=2",
       "jobStore.secret=j", "backup.claim=copies", "monitoring.enabled=true")


def template(*settings, genesis=GENESIS, code=0, name="v"):
    with scratch() as folder:
        (folder / "genesis.json").write_text(json.dumps(genesis))
        return run(KUBERNETES / "helm", "template", name, CHART, "--set-file", f"genesis={folder}/genesis.json",
                   *(f"--set={setting}" for setting in settings), code=code)


def objects(*settings, **more):
    text = run(KUBERNETES / "yq", "-o=json", "-I=0", input=template(*settings, **more).stdout).stdout
    return {f"{one['kind']}/{one['metadata']['name']}": one for one in map(json.loads, text.splitlines()) if one}


def pod_of(one):
    return one["spec"].get("jobTemplate", one)["spec"].get("template", {}).get("spec")


def variables(container):
    return {variable["name"]: variable.get("value") for variable in container["env"]}


class Chart(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.all = objects(*ALL, "options.storage.cache_bytes=4294967296", r"validator.options.p2p\.peers={x,y}")
        cls.pods = {name: pod for name, one in cls.all.items() if "spec" in one and (pod := pod_of(one))}

    def test_values_that_are_refused(self):
        for setting, reason in (
                ("signer.replicas=2", "two signers with one key"),
                ("signer.storage.accessMode=ReadWriteMany", "never share the sign guard"),
                ("signer.storage.dataSource=snapshot", "dataSource"),
                (r"signer.options.signer\.guard_db=/tmp/guard.db", "the chart sets signer.guard_db"),
                ("options.signer.guard_db=/tmp/guard.db", "the chart sets signer.guard_db"),
                ("options.SIGNER_GUARD_DB=/tmp/guard.db", "is no name"),
                ("validator.nodes={a,s}", "only the signer may have the validator key"),
                ("validator.nodes={a,a}", "names a Secret twice"),
                ("validator.replicas=2", "replicas"),
                ("signer.secret=", "signer.secret is missing"),
                ("jobStore.secret=", "jobStore.secret is missing"),
                ("jobStore.address=postgresql://me:open@db/proofs", "has a password"),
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

    def test_a_chain_without_l1_does_not_settle(self):
        pod = pod_of(objects(*VALIDATOR, genesis={"validators": [{}]})["StatefulSet/v-node"])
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


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
