"""A chain that is founded and run with an operator's commands, for the long campaigns."""
import http.client
import json
import pathlib
import re
import signal
import subprocess
import sys
import time
import urllib.parse

CHAIN_ID = 271828
ETHER = 10**18
BEGIN = time.monotonic()


def say(text):
    print(f"{time.monotonic() - BEGIN:5.0f} s  {text}", flush=True)


def check(holds, what):
    if not holds:
        sys.exit(f"FAILED: {what}")
    say(f"✓ {what}")


def wait_for(what, look, seconds=600, every=0.2):
    """The first true value of look(). A server that does not answer yet counts as false."""
    deadline = time.monotonic() + seconds
    while time.monotonic() < deadline:
        try:
            if value := look():
                return value
        except OSError:
            pass
        time.sleep(every)
    sys.exit(f"FAILED: not within {seconds} s: {what}")


def percentile(values, share):
    return sorted(values)[min(len(values) - 1, int(len(values) * share))]


def fetch(url, body=None, timeout=120):
    parts = urllib.parse.urlsplit(url)
    connection = http.client.HTTPConnection(parts.netloc, timeout=timeout)
    try:
        connection.request("POST" if body else "GET", parts.path or "/", body, {"Content-Type": "application/json"})
        return connection.getresponse().read()
    except http.client.HTTPException as cause:
        raise OSError(f"{url}: {cause}") from cause
    finally:
        connection.close()


class Endpoint:
    """JSON-RPC over HTTP."""
    BATCH = 1000

    def __init__(self, url):
        self.url = url

    @classmethod
    def bodies(cls, method, params):
        """Batch requests with one call for each list in `params`."""
        calls = [{"jsonrpc": "2.0", "id": i, "method": method, "params": p} for i, p in enumerate(params)]
        return [json.dumps(calls[i:i + cls.BATCH]).encode() for i in range(0, len(calls), cls.BATCH)]

    def answers(self, method, params):
        got = [answer for body in self.bodies(method, params) for answer in json.loads(fetch(self.url, body))]
        return sorted(got, key=lambda answer: answer["id"])

    def many(self, method, params):
        answers = self.answers(method, params)
        for answer in answers:
            if "error" in answer:
                sys.exit(f"FAILED: {method} at {self.url}: {answer['error']}")
        return [answer["result"] for answer in answers]

    def __call__(self, method, *params):
        return self.many(method, [params])[0]

    def height(self):
        return int(self("eth_blockNumber"), 16)


class Node:
    """A home and its processes. Its ports are those of node `index` in a local network at `base`."""

    def __init__(self, chain, index, base, host="127.0.0.1", peer_host="127.0.0.1", wrapper=()):
        self.chain, self.name, self.wrapper = chain, f"n{index}", wrapper
        self.home = chain.folder / self.name
        port = base + 10 * index
        self.rpc, self.ws, self.ops = Endpoint(f"http://{host}:{port}"), (host, port + 1), f"{host}:{port + 1000}"
        self.address = f"{peer_host}:{port + 22000}"
        self.options = {"rpc.http": f"{host}:{port}", "rpc.ws": f"{host}:{port + 1}", "ops.listen": self.ops,
                        "p2p.listen": self.address, "rpc.namespaces": "eth,net,web3,tandem,debug",
                        "rpc.rate_per_ip": 0, "mempool.per_account": 16384, "prover.mode": "off"}
        self.processes, self.account = {}, None

    def flags(self):
        return [f"--{key}={value}" for key, value in self.options.items()]

    def command(self, *words):
        return self.chain.command(*words, "--home", self.home)

    def init(self, *words):
        l1 = ["--l1", self.chain.l1.url] if self.chain.l1 else []
        printed = self.command("init", "--light", "--genesis", "genesis.json", "--address", self.address, *l1, *words)
        for self.account in re.findall(r"^L1 account +(0x\w+)", printed, re.M) if l1 else ():
            self.chain.l1("anvil_setBalance", self.account, hex(10**6 * ETHER))

    def start(self, *words):
        """Starts the node, or with `words` another daemon of its home."""
        words = words or ("start",)
        with open(self.home / f"{words[0]}.log", "a") as log:
            self.processes[words[0]] = subprocess.Popen(
                [*self.wrapper, self.chain.tandem, *words, "--home", self.home, *self.flags()],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def stop(self, name="start"):
        process = self.processes.pop(name)
        process.send_signal(signal.SIGTERM)
        if process.wait(300) != 0:
            sys.exit(f"FAILED: `tandem {name}` of {self.name} ended with {process.returncode}")

    def kill(self, name="start"):
        process = self.processes.pop(name)
        if process.poll() is not None:
            sys.exit(f"FAILED: `tandem {name}` of {self.name} ended by itself, with {process.returncode}")
        process.kill()
        process.wait()

    def check_alive(self):
        for name, process in list(self.processes.items()):
            if process.poll() is not None and name in self.processes:
                sys.exit(f"FAILED: `tandem {name}` of {self.name} ended with {process.returncode}")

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
                process.kill()
                process.wait()
        for log in sorted(self.folder.glob("n*/*.log")) if failure else ():
            print(f"--- {log.relative_to(self.folder)}", *log.read_text().splitlines()[-6:], sep="\n")

    def command(self, *words):
        done = subprocess.run([self.tandem, *map(str, words)], cwd=self.folder, stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, timeout=900, check=False)
        if done.returncode != 0:
            sys.exit(f"FAILED: tandem {' '.join(map(str, words))}\n{done.stdout}{done.stderr}")
        return done.stdout

    def add(self, *place, **more):
        self.nodes.append(Node(self, len(self.nodes), *place, **more))
        return self.nodes[-1]

    def found(self, stakes, funded, keys):
        """`stakes` maps the founding nodes to ether; `funded` lists addresses; `keys` are the genesis file's."""
        deployer = self.folder / "deployer"
        deployer.touch(0o600)
        deployer.write_text("d0" * 32)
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
            self.l1("anvil_setBalance", re.search(r"^deployer +(0x\w+)", draft, re.M)[1], hex(10**15 * ETHER))
            self.command("l1", "deploy", "--genesis", "genesis.json", "--sender", deployer, "--l1", self.l1.url,
                         "--l1.confirmations=latest", "--home", next(iter(stakes)).home)
        for node in stakes:
            node.init()
