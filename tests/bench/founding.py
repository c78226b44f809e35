#!/usr/bin/env python3
"""Times the commands of docs/operate/found.md, and what an operator then asks the node, on a development chain of one
validator on anvil. Its blocks are empty, and come as fast as it can make them. Commands count in processor seconds,
which other programs disturb least, and a request by the quickest of five answers."""
import argparse
import os
import pathlib
import random
import re
import time

from tests.lib.anvil import ETHEREUM, Anvil
from tests.lib.counted import say
from tests.lib.paths import scratch, secret
from tools.lib.abi import ETHER
from tools.lib.ports import free_port
from tools.lib.process import Process, cpu_s
from tools.lib.rpc import Client, fetch
from tools.lib.waiting import until
from tools.lib.wallet import Key

USER = Key(0xa11ce)
HOUR_S = 3600
HURRY = "--mempool.idle_wait=0s", "--sequencer.block_gap=0s"


def quickest(what, ask, *arguments):
    def once():
        start = time.perf_counter()
        ask(*arguments)
        return time.perf_counter() - start
    print(f"{1000 * min(once() for _ in range(5)):8.1f} ms {what}", flush=True)


class Chain:
    def __init__(self, tandem, folder, l1):
        self.tandem, self.folder, self.l1 = tandem, folder, l1
        self.listen = {name: f"127.0.0.1:{free_port()}" for name in ("p2p.listen", "rpc.http", "rpc.ws", "ops.listen")}
        self.rpc = Client(f"http://{self.listen['rpc.http']}")
        secret(folder / "password", "open\n")
        secret(folder / "key", f"{USER.key:064x}")
        l1.set_balance(USER.address, 100 * ETHER)

    def spawn(self, words):
        return Process(self.tandem, *words.split(), cwd=self.folder, env={"TANDEM_HOME": self.folder / "home"})

    def time(self, command, more="", codes=(0,)):
        with self.spawn(f"{command} {more}") as process:
            _, status, usage = os.wait4(process.pid, 0)
            assert os.waitstatus_to_exitcode(status) in codes, process.report()
            print(f"{usage.ru_utime + usage.ru_stime:8.2f} s  {command}", flush=True)
            for account in re.findall(r"^(?:L1 account|deployer) +(0x\w+)", process.text(), re.M):
                self.l1.set_balance(account, 10**7 * ETHER)

    def found(self, accounts):
        l1, password, rng = f"--l1 {self.l1.url}", "--sender-password-file password", random.Random(1)
        (self.folder / "accounts.csv").write_text("address,amount (ETH)\n" + "".join(
            f"0x{rng.getrandbits(160):040x},1\n" for _ in range(accounts)))
        self.time("genesis new", f"--profile development --chain-id 424242 {l1} {password} profile=single "
                                 f"epochLength={HOUR_S} batch.blocksMin={HOUR_S} batch.blocksMax={HOUR_S}")
        self.time("genesis add-account --csv", "accounts.csv")
        self.time("genesis add-account", f"{USER.address} 10ether")
        self.time("init --validator", f"--genesis genesis.json {l1} --owner {USER.address} --prover.mode off "
                  + " ".join(f"--{name} {address}" for name, address in self.listen.items()))
        self.time("genesis add-validator", "--stake 32ether home/registration.json")
        deploy = f"--genesis genesis.json --sender deployer.json {password} --back {l1} --home founder"
        self.time("l1 deploy --dry-run", deploy)
        self.time("l1 deploy", deploy)
        self.time("genesis check", "genesis.json")
        self.time("testnet mock", f"--genesis genesis.json {l1}")
        self.time("init --genesis", "genesis.json")

    def start(self, what, *options):
        node = self.spawn(f"start {' '.join(options)}")
        node.until("its first answer", lambda: self.rpc("eth_chainId"), HOUR_S, ignore=OSError)
        print(f"{cpu_s(node.pid):8.2f} s  {what}", flush=True)
        return node

    def grow(self, blocks):
        with self.start("the first start", *HURRY) as node, self.spawn("settle") as daemon:
            for height in *range(10 * HOUR_S, blocks, 10 * HOUR_S), blocks:
                node.until(f"block {height}", lambda: self.rpc.height() >= height, HOUR_S, 2)
                say(f"block {height:,}")
            daemon.stop()
            node.stop()

    def operate(self):
        with self.start("a later start") as node, self.spawn("settle") as daemon:
            height = self.rpc.height()
            until("a new block", lambda: self.rpc.height() > height, HOUR_S, 1)
            # The first `l1 status` leaves genesis.brief for later commands.
            for command in "status", "l1 status", "l1 status", "validator report":
                self.time(command)
            self.time("doctor", codes=(0, 1))  # which faults the mock proofs
            self.time("validator name-committer", "--sender key")
            self.time("bridge deposit", "1ether --sender key")
            self.time("bridge withdraw", "1ether --sender key")
            self.time("db backup", "copy.db")
            self.time("db check", "--database copy.db")
            self.ask()
            daemon.stop()
            node.stop()
        (self.folder / "copy.db").unlink()

    def ask(self):
        """About the first blocks, where a search from the head would take longest."""
        validator = self.rpc("tandem_validators")[0]["address"]
        for method, *params in (
                ("tandem_status",), ("tandem_consensus",), ("tandem_validators",), ("tandem_getProtocol",),
                ("tandem_getFinality", "0x1"), ("tandem_getBatch", "0x0"), ("tandem_getTurns", validator, "latest"),
                ("eth_syncing",), ("eth_gasPrice",),
                ("eth_getBlockByNumber", "0x1", True), ("eth_getBlockByNumber", "finalized", False),
                ("eth_getBalance", USER.address, "latest"), ("eth_getTransactionCount", USER.address, "pending"),
                ("eth_estimateGas", {"from": USER.address, "to": validator}),
                ("eth_feeHistory", "0xa", "latest", [50])):
            quickest(method, self.rpc, method, *params)
        for path in "/readyz", "/status", "/metrics":
            quickest(path, fetch, f"http://{self.listen['ops.listen']}{path}")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("tandem", type=lambda name: pathlib.Path(name).absolute())
    parser.add_argument("--accounts", type=int, default=10**6)
    parser.add_argument("--blocks", type=int, default=7 * 24 * HOUR_S)
    options = parser.parse_args()
    with scratch() as folder, Anvil(*ETHEREUM, "--block-time", 1, "--no-request-size-limit") as l1:
        chain = Chain(options.tandem, folder, l1)
        chain.found(options.accounts)
        chain.grow(options.blocks)
        chain.operate()


if __name__ == "__main__":
    main()
