#!/usr/bin/env python3
"""The light client on local networks with an L1: four validators whom a fifth joins, and one sequencer with volition.

The manual's example runs in Node.js and in Chromium. No proof is made."""
import json
import re

from tests.lib.bridge import deposit, failing_deposit, submit
from tests.lib.browser import Browser
from tests.lib.committee import volition
from tests.lib.counted import check, expect, passed
from tests.lib.light import bundle, check_light_client, script
from tests.lib.network import ALL_SETTLE, EPOCH, NODES, settle_service
from tests.lib.paths import ROOT
from tests.lib.validators import validator
from tests.lib.walk import arguments, network, play
from tools.lib.abi import ETHER, ZERO
from tools.lib.process import Process, run
from tools.lib.server import Server
from tools.lib.waiting import wait_for
from tools.lib.wallet import FRIEND, PAYEE, Key, pay, sign_many, unsigned

EXAMPLE = re.findall(r"```js\n(.*?)```", (ROOT / "docs/use/light-client.md").read_text(), re.S)[0]
JOINER = NODES
HALTED_S = 400  # more than a halt takes
BUSY_BLOCKS = 400


def settings(net, account, node=0):
    return {"RPC": str(net.rpc(node)), "L1": str(net.l1), "CONTRACT": net.chain, "ACCOUNT": account}


def watcher(net, account, node) -> Process:
    """One client that reads the account's nonce all the time, and ends at a refusal."""
    process = net.enter_context(Process("node", script("watch.mjs", net.folder), env=settings(net, account, node)))
    process.says("nonce")
    return process


class Validators:
    def __init__(self, net):
        self.net = net
        net.begin("--prover", "off", "--block-interval", 250, "--stake", 1, "--spare", 1)
        self.payer = net.accounts[0].address
        net.l2.receipt(pay(net.l2, FRIEND, 3 * ETHER // 2))

    def run_example(self, code=0):
        return run("node", bundle(EXAMPLE, self.net.folder / "example.mjs"), env=settings(self.net, FRIEND), code=code)

    def example(self):
        expect(self.run_example().stdout, "1.5 ether\n", "the example's output")
        code = bundle(EXAMPLE, self.net.folder / "page.mjs", "--minify", platform="browser").read_bytes()
        page = (f"<body><script>process = {{env: {json.dumps(settings(self.net, FRIEND))}}};"
                "console.log = (...words) => document.body.append(words.join(' '))</script>"
                "<script type=module src=page.mjs></script>").encode()
        policy = b"<meta http-equiv=Content-Security-Policy content=\"script-src 'self' 'unsafe-inline'\">"
        files = {"/page.mjs": (code, 200, "text/javascript"), "/": (policy + page, 200, "text/html")}
        with Server(lambda request: request.reply(*files.get(request.path, (b"", 404)))) as server, Browser() as tab:
            tab.open(server.url)
            tab.shows("1.5 ether")
        passed("the manual's example shows a balance in Node.js and in Chromium, under a content security policy")

    def change_of_set(self):
        """Without `tandem settle`, L1 opens no further epoch."""
        net = self.net
        net.await_l1("an epoch in which a set can be sealed", lambda: net.status()["epochs"] > 1)
        for service in (*ALL_SETTLE, settle_service(JOINER)):
            net.stop("services", service)
        self.client = watcher(net, self.payer, JOINER)
        validator(net, JOINER, "join", "--stake", ETHER, "--at-once")
        net.await_l1("the chain adopts the set", lambda: len(net.l2("tandem_validators")) == NODES + 1)
        adopted = net.height()
        wait_for("one more epoch", lambda: net.height() > adopted + EPOCH)
        self.check_watcher()
        passed(check_light_client(net, [self.payer, FRIEND, PAYEE]))
        check(self.newest_set() == 0, "clients that began before and after a change of set followed it, ahead of L1")

    def newest_set(self):
        return self.net.read("chain", "setOf(uint64)", self.net.status()["epochs"] - 1)

    def check_watcher(self):
        self.net.l2.receipt(pay(self.net.l2, PAYEE, 1))
        self.client.says(f"nonce {self.net.l2.nonce(self.payer)}\n")

    def l1_catches_up(self):
        settle = self.net.restart_settle(0)
        self.net.await_l1("L1 opens an epoch of the set", lambda: self.newest_set() == 1)
        self.check_watcher()
        self.client.stop()
        check(self.run_example().stdout == "1.5 ether\n", "once L1 has the set, a client begins with it")
        settle.stop()

    def halt(self):
        self.net.l1.pass_time(HALTED_S)
        wait_for("the halt", lambda: self.net.read("chain", "halted()"))
        check("the chain is halted" in self.run_example(code=1).stderr, "it refuses a chain that L1 counts as halted")


class Sequencer:
    def __init__(self, net):
        self.net = net
        net.begin("--profile", "single", "--follower", 1, "--data", "volition", "--prover", "off")
        net.await_l1("off-chain storage opens", lambda: volition(net).get("open"))

    def tokens(self):
        net, user = self.net, self.net.accounts[2]
        deposit(user, 5, "--token", net.token)
        user.run("volition", "in", "3ether")
        user.run("volition", "in", 2, "--token", net.l2_token)
        tokens = [net.l2("tandem_getTwin", token)["address"] for token in (net.l2_token, ZERO)] + [net.l2_token]
        expect([net.l2.balance(user.address, token=one) // ETHER for one in tokens], [2, 3, 3], "the balances")
        passed(f"with a bridged token and two twins, {check_light_client(net, [user.address, FRIEND], tokens)}")

    def requests(self):
        """Deposits of each kind, which succeed or fail, and a forced transaction."""
        net, user, key = self.net, self.net.accounts[4], Key(self.net.keys[5])
        start = net.height()
        deposit(user, 5, "--token", net.token)
        for code in ("3360205fa1", "fe"):
            submit(user, 2, data=bytes(32) + b"\1" + bytes.fromhex(code))
        failing_deposit(user, ETHER)
        forced = key.signed(unsigned(0, PAYEE, 1))
        user.run("force", forced)
        blocks = net.l2.many("eth_getBlockReceipts", [[hex(height)] for height in range(start, net.height() + 1)])
        receipts = [receipt for block in blocks for receipt in block]
        expect([(one["type"], one["status"]) for one in receipts],
               [("0x7e", "0x1")] * 2 + [("0x7e", "0x0")] * 2 + [("0x2", "0x1")], "the requests' receipts")
        hashes = [one["tandem"].get("signedHash", one["transactionHash"]) for one in receipts]
        passed(f"with deposits and a forced transaction, {check_light_client(net, [FRIEND], transactions=hashes)}")

    def busy(self):
        net, key = self.net, Key(self.net.keys[3])
        transfers = sign_many(net.l2, [(key, PAYEE, 1, 21000, b"")] * BUSY_BLOCKS)
        clients = [watcher(net, key.address, node) for node in (0, 1)]
        heights = [[net.l2("eth_sendRawTransactionSync", raw)["blockNumber"]] for raw in transfers]
        for client in clients:
            client.says(f"nonce {BUSY_BLOCKS}\n")
        bare = net.l2.many("tandem_getQuorumCertificate", heights).count(None)
        passed(f"no read failed at a busy sequencer or its follower: {bare} of {BUSY_BLOCKS} blocks lack a certificate")


def main():
    options = arguments(__doc__, only={"choices": ("validators", "sequencer"), "help": "start only that network"})

    def validators():
        with network(options, proves=False) as net:
            walk = Validators(net)
            for stage in (walk.example, walk.change_of_set, walk.l1_catches_up, walk.halt):
                stage()

    def sequencer():
        with network(options, proves=False) as net:
            walk = Sequencer(net)
            walk.tokens()
            walk.requests()
            walk.busy()

    play(*(part for part in (validators, sequencer) if options.only in (None, part.__name__)))


if __name__ == "__main__":
    main()
