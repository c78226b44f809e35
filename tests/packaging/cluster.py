"""Kubernetes' own API server and controllers, with a stand-in for the kubelet that gives each pod to
`podman kube play`. A kubelet would change the machine's sysctls.

As a kubelet would, sync() waits for a pod's Secrets, mounts them and its volumes for its fsGroup, runs init containers
first, restarts containers, and reports readiness. In place of kube-proxy and DNS, a pod has the addresses of its
Services, whose names are in /etc/hosts. Nothing schedules: requests, affinities, access modes and NetworkPolicies are
only validated."""
import base64
import copy
import json
import os
import time

from tests.lib import machines
from tests.packaging.podman import podman
from tests.packaging.prefix import CHART, KUBERNETES
from tools.lib.process import Process, run
from tools.lib.waiting import until

NETWORK, VOLUME_MIB, RESTART_S, PATIENCE_S = "10.88.0.", 400, 10, 600
CONTROLLERS = "statefulset,deployment,replicaset,job,serviceaccount,garbagecollector,pvc-protection"
KUBECONFIG = {"apiVersion": "v1", "kind": "Config", "current-context": "test",
              "clusters": [{"name": "test", "cluster": {"server": "https://127.0.0.1:6443",
                                                        "certificate-authority": "apiserver.crt"}}],
              "users": [{"name": "test", "user": {"token": "open"}}],
              "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}]}
PROBE = "bash", "-c", (CHART / "scripts/probe.sh").read_text(), "probe"
# `kubectl exec [-i] POD -c CONTAINER -- …` needs a kubelet.
KUBECTL = f"""#!/bin/bash
[ "$1" = exec ] || exec {KUBERNETES}/kubectl "$@"
[ "$2" != -i ] || shift
exec podman exec -i "$2-$4" "${{@:6}}"
"""


def kubectl(*words, **options):
    return run("kubectl", *words, **options).stdout


def required_secrets(spec):
    variables = [variable for container in spec["containers"] for variable in container.get("env", [])]
    sources = ([volume.get("secret") for volume in spec.get("volumes", [])]
               + [variable.get("valueFrom", {}).get("secretKeyRef") for variable in variables])
    return {one.get("secretName") or one["name"] for one in sources if one and not one.get("optional")}


class Pod:
    def __init__(self, cluster, pod):
        self.cluster, self.name, self.spec = cluster, pod["metadata"]["name"], pod["spec"]
        self.labels, self.folder = pod["metadata"]["labels"], cluster.folder / pod["metadata"]["uid"]
        self.stages = [[container] for container in self.spec.get("initContainers", [])] + [self.spec["containers"]]
        self.ready, self.errors, self.started, self.prepared = False, {}, time.monotonic(), ""
        self.passes = 0
        self.network = cluster.network_of(self.labels)
        self.volumes = [{"name": one["name"], "hostPath": {"path": str(self.mount(one))}}
                        for one in self.spec.get("volumes", [])]
        self.play()

    def mount(self, volume):
        folder, group = self.folder / volume["name"], self.spec["securityContext"]["fsGroup"]
        if claim := volume.get("persistentVolumeClaim"):
            folder = self.cluster.volume(claim["claimName"])
        folder.mkdir(parents=True, exist_ok=True)
        if source := volume.get("secret") or volume.get("configMap"):
            for name, content in self.cluster.data(source.get("secretName") or source["name"], "secret" in volume):
                (folder / name).write_bytes(content)
                (folder / name).chmod(source["defaultMode"])
        run("chgrp", "-hR", group, folder)
        run("chmod", "-R", "ug+rX" if source else "ug+rwX", folder)
        return folder

    def value(self, variable):
        if key := variable.get("valueFrom", {}).get("secretKeyRef"):
            data = dict(self.cluster.data(key["name"], True))
            return None if key.get("optional") and key["key"] not in data else data[key["key"]].decode()
        return self.name if "valueFrom" in variable else variable.get("value", "")

    def play(self):
        containers = [{key: copy.deepcopy(one[key]) for key in ("name", "image", "command", "args") if key in one}
                      | {"env": [{"name": each["name"], "value": value} for each in one.get("env", [])
                                 if (value := self.value(each)) is not None],
                         "volumeMounts": [*one.get("volumeMounts", []), {"name": "hosts", "mountPath": "/etc/hosts"}],
                         "securityContext": self.spec["securityContext"] | one["securityContext"]}
                      for one in self.stages[0]]
        hosts = {"name": "hosts", "hostPath": {"path": str(self.cluster.folder / "hosts")}}
        spec = {"hostNetwork": True, "restartPolicy": "Never", "containers": containers,
                "shareProcessNamespace": self.spec["shareProcessNamespace"], "volumes": [*self.volumes, hosts]}
        self.there("podman", "kube", "play", "--quiet", "-", input=json.dumps(
            {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": self.name}, "spec": spec}))

    def there(self, *words, **options):
        return run("nsenter", f"--net=/run/netns/{self.network}", *words, **options)

    def execute(self, container, *words, **options):
        return self.there("podman", "exec", f"{self.name}-{container}", *words, **options)

    def log(self, container):
        return podman("logs", f"{self.name}-{container}").text()

    def probe(self):
        """None if every readiness probe passes, or else what one printed."""
        for container in self.spec["containers"]:
            if probe := container.get("readinessProbe"):
                get = probe.get("httpGet")
                command = probe["exec"]["command"] if get is None else [*PROBE, get["port"], get["path"]]
                if (said := self.execute(container["name"], *command, code=None)).returncode:
                    return said.text()
        return None

    def report(self, phase, ready):
        now = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
        status = {"phase": phase, "conditions": [{"type": "Ready", "status": str(ready), "lastTransitionTime": now}]}
        kubectl("patch", "pod", self.name, "--subresource=status", "-p", json.dumps({"status": status}), code=None)
        self.ready = True

    def sync(self, exits):
        ended = {one["name"]: code for one in self.stages[0]
                 if (code := exits.get(f"{self.name}-{one['name']}")) is not None}
        if ended and not any(ended.values()) and len(self.stages) > 1:
            self.prepared = self.log(self.stages.pop(0)[0]["name"])
            podman("pod", "rm", "--force", self.name)
            self.play()
        elif ended and self.spec["restartPolicy"] == "Never":
            if not self.ready:
                self.report("Failed" if any(ended.values()) else "Succeeded", False)
        elif ended:
            if time.monotonic() > self.started + RESTART_S:
                self.errors |= {name: (code, self.log(name)) for name, code in ended.items()}
                self.there("podman", "start", *(f"{self.name}-{name}" for name in ended))
                self.started = time.monotonic()
        elif len(self.stages) == 1 and self.spec["restartPolicy"] != "Never" and not self.ready:
            self.passes = self.passes + 1 if self.probe() is None else 0
            if self.passes >= self.spec["containers"][0].get("readinessProbe", {}).get("successThreshold", 1):
                self.report("Running", True)

    def stop(self):
        """Returns the exit status of each container."""
        names = [f"{self.name}-{one['name']}" for one in self.stages[0]]
        podman("stop", "--time", self.spec["terminationGracePeriodSeconds"], *names)
        codes = podman("inspect", "--format={{.State.ExitCode}}", *names).stdout.split()
        podman("pod", "rm", "--force", self.name)
        return [int(code) for code in codes]


class Cluster:
    def __init__(self, folder):
        self.folder = folder
        self.pods, self.networks, self.services, self.stopped, self.lacking = {}, {}, {}, [], {}
        machines.make_bridge(folder, f"{NETWORK}1", f"{NETWORK}1 l1.test\n")
        (folder / "bin").mkdir()
        (folder / "bin/kubectl").write_text(KUBECTL)
        (folder / "bin/kubectl").chmod(0o755)
        os.environ.update(PATH=f"{folder}/bin:{os.environ['PATH']}:{KUBERNETES}", KUBECONFIG=f"{folder}/kubeconfig",
                          KUBECACHEDIR=f"{folder}/cache", HELM_CACHE_HOME=f"{folder}/cache")

    def start(self):
        folder = self.folder
        (folder / "kubeconfig").touch(0o600)
        (folder / "kubeconfig").write_text(json.dumps(KUBECONFIG))
        (folder / "tokens").write_text("open,test,test,system:masters\n")
        run("openssl", "genrsa", "-out", folder / "accounts.key")
        Process("etcd", "--data-dir", folder / "etcd", "--unsafe-no-fsync", log=folder / "etcd.log")
        server = Process("kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", "--bind-address=127.0.0.1",
                         f"--advertise-address={NETWORK}1", f"--cert-dir={folder}",
                         f"--token-auth-file={folder}/tokens",
                         f"--service-cluster-ip-range={NETWORK}128/25", "--service-account-issuer=test",
                         f"--service-account-key-file={folder}/accounts.key",
                         f"--service-account-signing-key-file={folder}/accounts.key", log=folder / "apiserver.log")
        server.until("the API server", lambda: kubectl("get", "--raw=/readyz", code=None) == "ok", PATIENCE_S, 2)
        Process("kube-controller-manager", f"--kubeconfig={folder}/kubeconfig", f"--controllers={CONTROLLERS}",
                "--leader-elect=false", "--secure-port=0", log=folder / "controllers.log")
        kubectl("label", "namespace", "default", "pod-security.kubernetes.io/enforce=restricted")

    def set_name(self, name, address):
        """In place, since every container has this file mounted."""
        with open(self.folder / "hosts", "r+") as hosts:
            lines = [line for line in hosts if line.split()[1] != name]
            hosts.seek(0)
            hosts.writelines([*lines, f"{address} {name}\n"])
            hosts.truncate()

    def network_of(self, labels):
        """It outlives the pod, so that no neighbour remembers a dead link address."""
        key = labels.get("statefulset.kubernetes.io/pod-name") or "{}-{}".format(
            labels["app.kubernetes.io/instance"], labels["app.kubernetes.io/component"])
        if key not in self.networks:
            self.networks[key] = machines.Machine(self.folder, f"pod{len(self.networks)}", "")
            self.networks[key].connect(f"{NETWORK}{len(self.networks) + 1}")
        for service in self.services.values():
            if service.get("selector", {"": ""}).items() <= labels.items():
                self.networks[key].shell(f"ip addr replace {service['clusterIP']}/24 dev eth0")
        return self.networks[key].name

    def volume(self, claim):
        folder = self.folder / "volumes" / claim
        if not folder.exists():
            folder.mkdir(parents=True)
            run("mount", "-t", "tmpfs", "-o", f"size={VOLUME_MIB}m,mode=755", "none", folder)
        return folder

    def data(self, name, is_secret):
        found = json.loads(kubectl("get", "secret" if is_secret else "configmap", name, "-o=json"))["data"]
        return [(key, base64.b64decode(text) if is_secret else text.encode()) for key, text in found.items()]

    def sync(self):
        items = json.loads(kubectl("get", "pods,services", "-o=json"))["items"]
        for service in items:
            if service["kind"] == "Service" and (name := service["metadata"]["name"]) not in self.services:
                self.services[name] = service["spec"]
                self.set_name(name, service["spec"]["clusterIP"])
        wanted = {pod["metadata"]["uid"]: pod for pod in items if pod["kind"] == "Pod"}
        for uid in self.pods.keys() - wanted.keys():
            pod = self.pods.pop(uid)
            self.stopped.append((pod.name, pod.stop()))
        exits = {one["Names"][0]: one["ExitCode"] for one in podman("ps", "--all", "--format=json").json()
                 if one["State"] in ("exited", "stopped")}
        for uid, pod in wanted.items():
            if uid in self.pods:
                self.pods[uid].sync(exits)
                continue
            secrets = kubectl("get", "secrets", "-o=jsonpath={.items[*].metadata.name}").split()
            self.lacking[name := pod["metadata"]["name"]] = required_secrets(pod["spec"]).difference(secrets)
            if not self.lacking[name]:
                self.pods[uid] = Pod(self, pod)

    def pod(self, prefix):
        """The newest one whose name begins so, or None."""
        return next((pod for pod in reversed(self.pods.values()) if pod.name.startswith(prefix)), None)

    def until(self, what, condition):
        return until(what, lambda: self.sync() or condition(), PATIENCE_S, 2, OSError)
