"""A chain that is founded and run with an operator's commands, for the long campaigns."""
import json
import pathlib
import re

from tests.lib.paths import secret
from tools.lib.abi import ETHER
from tools.lib.ports import variables
from tools.lib.process import Process, run, show_logs
from tools.lib.rpc import Client, fetch
from tools.lib.wallet import CHAIN_ID


def percentile(values, share):
    return sorted(values)[min(len(values) - 1, int(len(values) * share))]


class Node:
    """A home and its processes. Its ports are those of node `index` in a local network at `base`."""

    def __init__(self, chain, index, base, host="127.0.0.1", peer_host="127.0.0.1", wrapper=()):
        self.chain, self.name, self.wrapper = chain, f"n{index}", wrapper
        self.home = chain.folder / self.name
        port = base + 10 * index
        self.rpc, self.ws, self.ops = Client(f"http://{host}:{port}"), (host, port + 1), f"{host}:{port + 1000}"
        self.address = f"{peer_host}:{port + 22000}"
        self.options = {"rpc.http": f"{host}:{port}", "rpc.ws": f"{host}:{port + 1}", "ops.listen": self.ops,
                        "p2p.listen": self.address, "rpc.namespaces": "eth,net,web3,tandem,debug",
                        "rpc.rate_per_ip": 0, "prover.mode": "off"}
        self.processes, self.account = {}, None

    def command(self, *words):
        return self.chain.command(*words, "--home", self.home)

    def init(self, *words):
        l1 = ["--l1", self.chain.l1.url] if self.chain.l1 else []
        printed = self.command("init", "--light", "--genesis", "genesis.json", "--address", self.address, *l1, *words)
        for self.account in re.findall(r"^L1 account +(0x\w+)", printed, re.M) if l1 else ():
            self.chain.l1.set_balance(self.account, 10**6 * ETHER)

    def start(self, *words):
        """Starts the node, or with `words` another daemon of its home."""
        words = words or ("start",)
        self.processes[words[0]] = Process(*self.wrapper, self.chain.tandem, *words, "--home", self.home,
                                           env=variables(self.options), log=self.home / f"{words[0]}.log")

    def stop(self, name="start"):
        process = self.processes.pop(name)
        assert process.stop(seconds=300) == 0, process.report()

    def kill(self, name="start"):
        process = self.processes.pop(name)
        process.check_alive()
        process.close()

    def check_alive(self):
        for name, process in list(self.processes.items()):
            assert process.poll() is None or name not in self.processes, process.report()

    def log(self, name="start"):
        return (self.home / f"{name}.log").read_text()

    def status(self):
        return json.loads(fetch(f"http://{self.ops}/status"))

    def metric(self, name):
        return float(re.search(rf"^tandem_{name} (\S+)", fetch(f"http://{self.ops}/metrics").decode(), re.M)[1])

    def proc(self, file):
        return pathlib.Path(f"/proc/{self.processes['start'].pid}/{file}").read_text()


class Chain:
    """The founder's folder. Leaving its `with` ends every process, and after a failure prints the logs' ends."""

    def __init__(self, tandem, folder, l1=None):
        self.tandem, self.folder, self.l1, self.nodes = tandem, folder, l1, []
        folder.mkdir()

    def __enter__(self):
        return self

    def __exit__(self, failure, *_):
        for node in self.nodes:
            for process in node.processes.values():
                process.close()
        if failure:
            show_logs()

    def command(self, *words):
        return run(self.tandem, *words, cwd=self.folder).stdout

    def add(self, *place, **more):
        self.nodes.append(Node(self, len(self.nodes), *place, **more))
        return self.nodes[-1]

    def found(self, stakes, funded, keys, *deploy):
        """`stakes` maps the founding nodes to ether; `funded` lists addresses; `keys` are the genesis file's.
        `deploy` has further flags of `tandem l1 deploy`."""
        deployer = secret(self.folder / "deployer", "d0" * 32)
        l1 = ["--l1", self.l1.url, "--sender", deployer] if self.l1 else ["--no-l1"]
        draft = self.command("genesis", "new", "--profile", "development", "--chain-id", CHAIN_ID, *l1,
                             *(f"{key}={value}" for key, value in keys.items()))
        for address in funded:
            self.command("genesis", "add-account", address, "1000000000000ether")
        for node in stakes:
            node.init("--validator")
        for node, stake in stakes.items():
            self.command("genesis", "add-validator", "--stake", f"{stake}ether", node.home / "registration.json")
        if self.l1:
            self.l1.set_balance(re.search(r"^deployer +(0x\w+)", draft, re.M)[1], 10**(15 if funded else 6) * ETHER)
            self.command("l1", "deploy", "--genesis", "genesis.json", "--sender", deployer, "--l1", self.l1.url,
                         "--l1.confirmations=latest", "--home", next(iter(stakes)).home, *deploy)
        for node in stakes:
            node.init()
