#!/usr/bin/env python3
"""Each client of L1, of a node, of a source of blobs and of a filler, behind each behaviour of table.py. None may give
a wrong result or a final verdict."""
import concurrent.futures
import contextlib
import json
import random
import sys

from testnet.l1.geth.beacon import Beacon
from tests.lib.blobs import blobs_on, without_anvil_blobs
from tests.lib.commands import Account
from tests.lib.counted import expect, say
from tests.lib.dev import Dev
from tests.lib.endpoint import Endpoint
from tests.lib.package import Project
from tests.lib.walk import arguments, network
from tests.providers.table import BEHAVIOURS, Provider
from tools.lib.abi import ETHER, topic
from tools.lib.process import run
from tools.lib.wallet import pay

OPTIONS = arguments(__doc__, only={"help": "the clients to try, with commas"})
UNAVAILABLE = 69
OWNER, CODE = "0x" + "d1" * 20, "00" + random.Random(1).randbytes(8191).hex()  # so much is cheaper as a blob


class TryLater(Exception):
    """The client has given up, and has said that the cause may pass."""


class Clients:
    """Each client takes through(url), which gives a misbehaving proxy's URL, and a number of its own."""

    def __init__(self, net):
        self.net, self.project = net, Project(net.folder / "project")
        self.project.folder.mkdir()
        self.project.install()
        self.said = net.up_for_scripts("--profile", "single", "--prover", "mock")
        user, self.users = net.accounts[0], [Account(net, f"s{n}", topic(f"user {n}")) for n in range(len(BEHAVIOURS))]
        for one in self.users:
            net.l1.set_balance(one.address, 10 * ETHER)
            net.l2.receipt(pay(net.l2, one.address, 10 * ETHER))
        user.send(net.l2, OWNER, "--value", ETHER)
        self.block = int(user.send(net.l2, "--create", "0x61200080600a5f395ff3" + CODE)["blockNumber"], 16)
        net.await_commit(self.block)
        self.batches = net.status()["committed"]
        net.l1.hurry()
        self.beacon = net.enter_context(Beacon(blobs_on(net.l1), net.l1.time))
        self.bare_l1 = net.enter_context(Endpoint(net.l1.url, without_anvil_blobs))

    def tandem(self, *words):
        done = run(self.net.tandem, *words, "--json", code=None)
        if done.returncode == UNAVAILABLE:
            raise TryLater(done.stderr)
        assert done.returncode == 0, f"exit {done.returncode}: {done.stderr}"
        return done.json()

    def package(self, client, **urls):
        net = self.net
        done = run("node", "src/behaviours.mjs", client, cwd=self.project.folder, code=None,
                   env={"RPC": net.l2, "L1": net.l1, "CHAIN": net.chain, "OWNER": OWNER} | urls)
        assert done.returncode == 0, done.stderr
        return done.json()

    def status(self, through, _):
        said = self.tandem("l1", "status", "--home", self.net.home(), "--l1", through(self.net.l1))
        expect(said["committed"] >= self.batches, True, "committed")

    def verify(self, through, _):
        """Mock proofs fail the verification, so the verdicts are compared."""
        def verdicts(l1):
            done = run(self.net.tandem, "l1", "verify", "--home", self.net.home(), "--l1", l1, "--json", code=None)
            if done.returncode == UNAVAILABLE:
                raise TryLater(done.stderr)
            return [(one["check"], one["good"], one["warning"]) for one in done.json()["checks"]]
        self.verdicts = getattr(self, "verdicts", None) or verdicts(self.net.l1)
        expect(verdicts(through(self.net.l1)), self.verdicts, "the verdicts")

    def deposit(self, through, number):
        user, to = self.users[number], f"0x{0xd0e0 + number:040x}"
        self.tandem("bridge", "deposit", "1ether", "--to", to, "--sender", user.file, "--home", user.home,
                    "--l1", through(self.net.l1), "--rpc", through(self.net.l2))
        expect(self.net.l2.balance(to), ETHER, "deposited once")

    def fast_withdrawal(self, through, number):
        user = self.users[number]
        self.tandem("bridge", "withdraw", "1ether", "--fast", "--no-wait", "--filler", through(self.said["filler"]),
                    "--sender", user.file, "--home", user.home, "--l1", self.net.l1, "--rpc", self.net.l2)

    def rebuild(self, through, number):
        said = self.tandem("rebuild", "--from-l1", "--home", self.net.folder / f"rebuilt{number}",
                           "--l1", through(self.bare_l1.url), "--l1.beacon", through(self.beacon.url),
                           "--contract", self.net.chain, "--batches", self.batches)
        expect(said["block"] >= self.block, True, "rebuilt")

    def fork(self, through, _):
        with Dev(self.net.tandem, "--fork", through(self.net.l2), "--fork-block", self.block) as dev:
            expect((dev.balance(OWNER), dev.balance(OWNER, hex(self.block - 1))), (ETHER, ETHER), "the balances")

    def package_connect(self, through, _):
        expect(self.package("connect", RPC=through(self.net.l2), L1=through(self.net.l1)), str(ETHER), "the balance")

    def package_light(self, through, _):
        expect(self.package("light", RPC=through(self.net.l2), L1=through(self.net.l1)), str(ETHER), "the balance")

    def package_offers(self, through, _):
        offers = self.package("offers", FILLER=through(self.said["filler"]))
        if isinstance(offers, dict):
            raise TryLater(json.dumps(offers))
        expect(offers, 1, "offers")


def outcome(client, number, behaviour):
    """Returns what is wrong, or "". None: the behaviour has no meaning for this client's requests."""
    providers = []
    with contextlib.ExitStack() as stack:
        def through(url):
            providers.append(stack.enter_context(Provider(url, behaviour)))
            return providers[-1].url
        try:
            client(through, number)
        except TryLater as cause:
            return f"it does not wait: {cause}" if behaviour.is_temporary else ""
        except Exception as cause:  # the other cells still get their lines
            return repr(cause)
    return "" if any(provider.struck for provider in providers) else None


def main():
    with network(OPTIONS, proves=False) as net, concurrent.futures.ThreadPoolExecutor(len(BEHAVIOURS)) as pool:
        c, failed, count = Clients(net), 0, 0
        for client in (c.status, c.verify, c.deposit, c.fast_withdrawal, c.rebuild, c.fork, c.package_connect,
                       c.package_light, c.package_offers):
            if OPTIONS.only and client.__name__ not in OPTIONS.only.split(","):
                continue
            cells = {name: pool.submit(outcome, client, number, behaviour)
                     for number, (name, behaviour) in enumerate(BEHAVIOURS.items())}
            net.await_l1(client.__name__, lambda: all(cell.done() for cell in cells.values()), 600, 1)
            met = {name: cell.result() for name, cell in cells.items() if cell.result() is not None}
            assert met, f"no behaviour has struck {client.__name__}"
            for name, wrong in met.items():
                say(f"FAIL {client.__name__}, {name}: {wrong}" if wrong else f"ok   {client.__name__}, {name}")
                failed, count = failed + bool(wrong), count + 1
    print(f"{count - failed} passed, {failed} failed, 0 skipped")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
