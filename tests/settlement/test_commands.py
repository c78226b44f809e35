#!/usr/bin/env python3
"""The commands that send to L1, behind limited endpoints, in the homes that earlier releases left behind.

    test_commands.py TANDEM [--all]

The L1 is an anvil, fresh or with that network's contracts.  --all adds the cases that take longer."""
import json
import sqlite3
import sys
import unittest

from tests.lib.anvil import ETHEREUM, NO_ANVIL, Anvil
from tests.lib.counted import run_counted, skip_unless
from tests.lib.endpoint import Endpoint
from tests.lib.geth_errors import REVERTED, above_allowance
from tests.lib.paths import ANVIL, CONTRACTS, scratch, unpack, unpack_network
from tools.lib.abi import encode
from tools.lib.process import Process, run
from tools.lib.server import error

TANDEM = sys.argv[1]
ALL = "--all" in sys.argv
PATIENCE_S = 90
PRUNED = error("pruned history unavailable", 4444)
DEPLOYER = "0xa0ee7a142d267c1f36714e4a8f75612f20a79720"
STATUS, COMMIT, COUNCIL, BATCH_HASH = "0x200d2ed2", "0xfeb4b3f8", "0xe2c6d41c", "0x3fdeb0b8"
CURRENT_ERA, ERA_WORDS = "0x973628f6", 15


def without_block_0(method, params):
    return method == "eth_getBlockByNumber" and params[0] == "0x0" and PRUNED


class Case(unittest.TestCase):
    def setUp(self):
        self.net = unpack_network(self.enterContext(scratch()))
        self.home = self.net / "n3"  # its outbox has two transactions that are not final

    def start_l1(self, *options):
        self.l1 = self.enterContext(Anvil(*ETHEREUM, *options))

    def start_own_l1(self, *options):
        self.start_l1("--load-state", self.net / "l1/state.json", *options)

    def outboxes(self):
        return sorted((self.home / "l1").glob("*.db"))


class Settling(Case):
    def settle(self, quirk=None, refuse=None):
        self.endpoint = self.enterContext(Endpoint(self.l1.url, quirk, refuse))
        (self.home / "data/l1/status.json").unlink()
        self.process = self.enterContext(Process(TANDEM, "settle", "--home", self.home, "--prover.mode", "off",
                                                 "--l1.endpoints", self.endpoint.url, "--l1.resubmit_after", "1s"))
        self.addCleanup(self.stop, self.process)

    def stop(self, process):
        self.assertEqual(process.stop(seconds=30), 0, process.text())

    def status(self):
        path = self.home / "data/l1/status.json"
        return json.loads(path.read_text()) if path.exists() else {"client": {}, "transactions": [], "waits": ""}

    def wait(self, what, condition, blocks=0):
        return self.process.until(what, lambda: self.l1.mine(blocks, 0) or condition(), PATIENCE_S)


class Outbox(Settling):
    def test_an_outbox_of_release_0_1_is_found_without_block_0_or_old_state(self):
        def quirk(method, params):
            if method in ("eth_call", "eth_getTransactionCount"):
                block = self.l1("eth_getBlockByHash", params[1]["blockHash"], False)
                if self.l1.height() - int(block["number"], 16) > 6:
                    return error("missing trie node 12 (path ) state 0x12 is not available")
            return without_block_0(method, params)

        self.start_own_l1("--no-mining")
        before = self.outboxes()
        self.settle(quirk)
        self.wait("its transactions end", lambda: self.status()["client"].get("done") == 2, blocks=1)
        self.wait("batch 0 is proven in a final block", lambda: self.status()["lastBlock"]["sure"] == 30, blocks=1)
        self.assertEqual((self.outboxes(), self.endpoint.accepted), (before, []))
        self.assertGreater(self.status()["client"]["balanceGwei"], 0)

    def test_other_l1s_of_the_same_chain_id_get_outboxes_of_their_own(self):
        def quirk(method, params):
            if method == "eth_call" and params[0]["data"] == STATUS:  # started, without batches
                return {"result": "0x" + encode(0, 0, 0, 0, 0, 0, 1, 0).hex()}
            return without_block_0(method, params)

        chains = []
        for start in (1000, 2000):
            self.start_l1("--no-mining", "--timestamp", start)
            self.l1("anvil_mine", hex(200))
            chains.append(self.l1)
        for self.l1, files in zip(chains + chains[:1], (2, 3, 3)):
            self.settle(quirk)
            self.wait("it has read its account", lambda: "balanceGwei" in self.status()["client"])
            self.assertEqual((len(self.outboxes()), self.status()["client"]["nonces"]), (files, 0))
            self.stop(self.process)


class CatchingUp(Settling):
    """L1 is made to say that it has proven seven batches, which is more than the node has."""

    def settle_behind(self, finalized, answers=()):
        """`answers` pairs selectors with their results."""
        results = {STATUS: encode(7, 7, finalized, 400, 0, 0, 3, 0), **dict(answers)}

        def quirk(method, params):
            result = method == "eth_call" and results.get(params[0]["data"][:10])
            return result and {"result": "0x" + result.hex()}

        self.start_own_l1("--no-mining")
        self.settle(quirk)

    def use_release_0_2(self):
        """Its five batches end at blocks 30, 64, 128, 192 and 256."""
        folder = self.enterContext(scratch())
        unpack(folder, "0.2", "rollup", only="net/(n3|l1)/")
        self.net, self.home = folder / "net", folder / "net/n3"

    def outcome(self):
        """The last blocks that are proven, finalized and proven for good, and the oldest that is kept."""
        start = self.l1.height()
        self.wait("several looks at finality", lambda: self.status()["client"].get("head", 0) > start + 100, blocks=20)
        blocks = self.status()["lastBlock"]
        oldest = min(int(path.name) for path in (self.home / "data/l1/blocks").iterdir())
        return blocks["proven"], blocks["finalized"], blocks["sure"], oldest

    def test_settled_blocks_are_dropped_except_for_the_newest_batch(self):
        self.use_release_0_2()
        self.settle_behind(finalized=6)
        self.assertEqual(self.outcome(), (256, 256, 256, 193))

    def test_blocks_stay_until_their_batch_is_finalized(self):
        self.use_release_0_2()
        self.settle_behind(finalized=2)
        self.assertEqual(self.outcome(), (256, 64, 256, 65))

    def test_another_chain_on_l1_settles_nothing(self):
        self.use_release_0_2()
        self.settle_behind(finalized=6, answers=[(BATCH_HASH, encode(1))])
        self.assertEqual(self.outcome(), (0, 0, 0, 1))

    def test_batches_of_version_1_stay_until_l1_is_known_to_have_their_data(self):
        self.settle_behind(finalized=6, answers=[(COUNCIL, encode(1)), (CURRENT_ERA, bytes(32 * ERA_WORDS))])
        self.assertEqual(self.outcome(), (100, 100, 100, 31))


class Settle(Settling):
    def test_an_outbox_of_release_0_1_outlasts_a_syncing_endpoint_without_history(self):
        syncing = [True]

        def quirk(method, params):
            if method == "eth_getBlockByNumber" and params[0].startswith("0x") and int(params[0], 16) < 100:
                return 403
            if method == "eth_getBlockByNumber" and syncing:
                return self.endpoint.forward(method, [hex(50), False])
            if method == "eth_call" and syncing:
                return self.lacks_batch_1(method, params)
            return method == "eth_getTransactionReceipt" and {"result": None}

        self.start_own_l1("--no-mining")
        before = self.outboxes()
        self.settle(quirk)
        self.wait("it waits", lambda: "behind what" in self.status()["waits"] or self.outboxes() != before)
        syncing.clear()
        self.wait("it has its outbox", lambda: "balanceGwei" in self.status()["client"], blocks=1)
        self.assertEqual(self.outboxes(), before)

    def test_an_idle_block_costs_few_requests(self):
        """At 7,200 blocks a day, four requests a block are 28,800; one of them is for the head."""
        self.start_own_l1("--no-mining")
        self.settle()
        self.wait("its transactions end", lambda: self.status()["client"].get("done") == 2, blocks=2)
        calls = self.endpoint.calls
        heads = []
        self.endpoint.quirk = lambda method, params: heads.append(1) if params[:1] == ["latest"] else None
        self.wait("it has caught up", lambda: len(heads) >= 2)
        others = sum(calls.values()) - len(heads)
        self.wait("more rounds", lambda: len(heads) >= 4)
        self.assertEqual(sum(calls.values()) - len(heads), others, "the head has not moved")
        for _ in range(10):
            self.l1("anvil_mine", "0x1", "0x0")
            head = self.l1.height()
            self.wait("it has seen the block", lambda: self.status()["client"]["head"] == head)
        self.assertLessEqual(sum(calls.values()) - len(heads) - others, 3 * 10, calls)

    def enlarge_batch_1(self):
        """Its data, with 140 KB more in block 31; L1 is made to say that it lacks the batch."""
        blocks = [self.home / f"data/l1/blocks/{height:020}" for height in range(31, 47)]

        def published():
            files = [path.read_bytes() for path in blocks]
            return b"\x01" + b"".join(f[len(f) - int.from_bytes(f[24:28], "big"):] for f in files)

        def digest():
            return bytes.fromhex(self.l1("web3_sha3", "0x" + published().hex())[2:])

        before, block, more = digest(), blocks[0].read_bytes(), bytes(range(1, 251)) * 560
        size = int.from_bytes(block[24:28], "big") + len(more)
        blocks[0].write_bytes(block[:24] + size.to_bytes(4, "big") + block[28:] + more)
        batch = self.home / f"data/l1/batches/{1:020}"
        self.assertIn(before, batch.read_bytes())
        batch.write_bytes(batch.read_bytes().replace(before, digest()))
        for path in self.outboxes():
            path.unlink()
        return published()

    @staticmethod
    def lacks_batch_1(method, params):
        if method == "eth_call" and params[0]["data"] == STATUS:
            return {"result": "0x" + encode(1, 1, 1, 30, 0, 0, 1, 0).hex()}
        if method == "eth_call" and params[0]["data"] == COUNCIL:  # release 0.1 has none
            return REVERTED
        return method == "eth_estimateGas" and params[0]["data"].startswith(COMMIT) and {"result": hex(150_000)}

    def test_data_is_cut_to_what_l1_and_the_endpoint_take(self):
        """Estimates end at 6 million gas under EIP-7976, and the pool at 32 KiB."""
        def quirk(method, params):
            gas = method == "eth_estimateGas" and 21000 + 64 * (len(params[0]["data"]) // 2 - 1)
            if gas > 500_000:
                return {"result": hex(gas)} if gas < 6_000_000 else above_allowance(6_000_000)
            return self.lacks_batch_1(method, params)

        self.start_own_l1("--no-mining")
        whole = self.enlarge_batch_1()
        self.settle(quirk, lambda tx: len(tx.data) > 32768 and "oversized data" or
                    tx.gas < 21000 + 64 * len(tx.data) > 500_000 and "insufficient gas for floor data gas cost")
        sent = self.endpoint.accepted
        self.wait("the pieces", lambda: sum(len(tx.data) for tx in sent) > len(whole))
        asked = self.endpoint.calls["eth_getBlockByNumber"]
        self.wait("more rounds", lambda: self.endpoint.calls["eth_getBlockByNumber"] > asked + 1)
        self.assertNotIn(COMMIT[2:], [tx.data[:4].hex() for tx in sent], "no block has the pieces yet")
        self.wait("the commit", lambda: any(tx.data[:4].hex() == COMMIT[2:] for tx in sent), blocks=1)
        commit = next(tx for tx in sent if tx.data[:4].hex() == COMMIT[2:])
        rebuilt = bytearray(len(whole))
        for tx in sent:
            if tx.data and tx.nonce < commit.nonce:
                offset = int.from_bytes(tx.data[32:36], "big")
                rebuilt[offset:offset + len(tx.data) - 40] = tx.data[40:]
        self.assertEqual(rebuilt, whole)
        self.assertEqual({len(tx.data) - 40 for tx in self.endpoint.rejected}, {60 << 10})
        self.assertRegex(self.process.text(), "T1410.*oversized data")

    def test_a_rejection_shows_in_log_and_status(self):
        self.start_own_l1("--no-mining")
        for path in self.outboxes():
            path.unlink()
        self.settle(self.lacks_batch_1, lambda _: "insufficient funds for gas * price + value")
        self.wait("the rejection", lambda: "cannot pay" in self.status()["waits"])
        status = self.status()
        self.assertEqual([tx["state"] for tx in status["transactions"]], ["rejected"])
        self.assertIn("insufficient funds", status["client"]["rejection"])
        self.assertGreater(status["client"]["rejected"], 0)
        self.wait("the log", lambda: "T1412" in self.process.text())
        self.endpoint.refuse = None
        self.wait("it is sent", lambda: self.endpoint.accepted and "rejection" not in self.status()["client"], blocks=1)


@unittest.skipUnless(CONTRACTS.exists(), "the contracts are not compiled (`tandem l1 build`)")
class Commands(Case):
    def command(self, url, *words):
        return (TANDEM, *words, "--home", self.home, "--l1", url, "--sender", self.net / "l1/deployer",
                "--l1.confirmations", "latest")

    def tandem(self, url, *words):
        return run(*self.command(url, *words), code=None, timeout=PATIENCE_S)

    def deployment(self, gift=1000):
        return "l1", "deploy", "--contracts", CONTRACTS, "--fund", gift, *(self.net / f"n{i}" for i in range(4))

    def deploy(self, url, *more):
        return self.tandem(url, *self.deployment(), *more)

    def check_limits(self):
        """Of the transactions after the fixture's; returns how many there are."""
        blocks = range(105, self.l1.height() + 1)
        sent = [tx for n in blocks for tx in self.l1.block(n, True)["transactions"]]
        for tx in sent:
            receipt = self.l1("eth_getTransactionReceipt", tx["hash"])
            self.assertEqual(receipt["status"], "0x1")
            self.assertLessEqual(int(tx["gas"], 16), 1.3 * int(receipt["gasUsed"], 16), tx["input"][:10])
        return len(sent)

    def fund_as_advised(self, endpoint, *words):
        """The account has a little, and gets what the command asks for while that waits."""
        self.l1("anvil_setBalance", DEPLOYER, hex(10**15))
        self.l1.mine()
        with Process(*self.command(endpoint.url, *words)) as poor:
            amount = poor.says(rf"(?i){DEPLOYER} has 0.001 ?ether and needs .*\s+Send it ([\d.]+) ?ether")
            looks = endpoint.calls["eth_getBalance"]
            poor.until("it looks again", lambda: endpoint.calls["eth_getBalance"] > looks + 1)
            self.assertEqual(endpoint.accepted, [])
            self.l1("anvil_addBalance", DEPLOYER, hex(round(float(amount[1]) * 10**6) * 10**12))
            self.l1.mine()
            self.assertEqual(poor.wait(PATIENCE_S), 0, poor.report())

    def test_an_upgrade(self):
        self.start_own_l1()
        with Endpoint(self.l1.url, without_block_0) as endpoint:
            self.fund_as_advised(endpoint, "l1", "upgrade", "--contracts", CONTRACTS)
            for step in ("timelock", "activate"):
                done = self.tandem(endpoint.url, "l1", "upgrade", "--contracts", CONTRACTS, "--json")
                self.assertEqual(done.returncode, 0, done.stderr)
                self.assertEqual(json.loads(done.stdout)["next"], step)
                self.l1("anvil_mine", "0x2", hex(100))
        self.assertEqual(self.check_limits(), len(endpoint.accepted))

    def test_a_newcomer_is_found_in_narrow_ranges_after_its_event_was_left_out(self):
        served = []

        def quirk(method, params):
            if method != "eth_getLogs":
                return None
            if int(params[0]["toBlock"], 16) - int(params[0]["fromBlock"], 16) >= 10:
                return error("block range is too large")
            served.append(params)
            return len(served) == 1 and {"result": []}

        self.start_own_l1()
        self.l1("anvil_mine", hex(200), "0x0")
        genesis, self.home = self.home / "genesis.json", self.net / "new"
        password = ["--signer.password_file", self.net / "n0/password"]
        new_key = ["keys", "new", "validator", "--light", "--password-file", password[1]]
        for words in (["init", "--genesis", genesis], new_key):
            run(TANDEM, *words, "--home", self.home)
        with Endpoint(self.l1.url, quirk) as endpoint:
            done = self.tandem(endpoint.url, "validator", "join", "--stake", str(10**18), *password)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn("seal: done", done.stdout)
        self.assertEqual(self.check_limits(), 2)

    def test_a_dry_run_foretells_the_deployment(self):
        self.start_l1()
        before = self.outboxes()
        with Endpoint(self.l1.url, without_block_0) as endpoint:
            dry = self.deploy(endpoint.url, "--dry-run", "--json")
            self.assertEqual(dry.returncode, 0, dry.stderr)
            self.assertEqual((endpoint.accepted, self.outboxes()), ([], before))
            self.fund_as_advised(endpoint, *self.deployment())
        self.assertRegex(run(TANDEM, "l1", "status", "--home", self.net / "n0", "--l1", self.l1.url).stdout,
                         r"\naccount +0x\w+, [\d.]+(wei|ether)\n")
        quote = json.loads(dry.stdout)
        self.assertEqual([v["address"] != v["owner"] for v in quote["validators"]], [True] * 4)
        self.assertEqual(int(quote["value"], 16), sum(int(v["stake"], 16) + 1000 for v in quote["validators"]))
        outbox, = set(self.outboxes()) - set(before)
        db = sqlite3.connect(outbox)
        hashes = db.execute("SELECT tx FROM intents ORDER BY id").fetchall()
        db.close()
        self.assertEqual(len(hashes), len(quote["steps"]))
        limits, total = {tx.nonce: tx.gas for tx in endpoint.accepted}, 0
        for nonce, step in enumerate(quote["steps"]):
            receipt = self.l1("eth_getTransactionReceipt", "0x" + hashes[nonce][0].hex())
            used = int(receipt["gasUsed"], 16)
            total += used
            with self.subTest(step["name"]):
                address = step.get("creates") or step["to"]
                self.assertEqual(address.lower(), receipt["contractAddress"] or receipt["to"])
                self.assertLessEqual(limits[nonce], 1.3 * used)
                self.assertAlmostEqual(step["gas"], used, delta=max(0.1 * used, 40_000))
        self.assertAlmostEqual(quote["gas"], total, delta=0.02 * total)
        gas = {step["name"]: step["gas"] for step in quote["steps"]}
        self.assertLess(gas["key page 0"], gas["header check"])

    def test_a_resumed_deployment_refuses_another_gift(self):
        def interrupt_at(is_next):
            with Endpoint(self.l1.url, refuse=lambda tx: is_next(tx) and 503) as endpoint, \
                    Process(*self.command(endpoint.url, *self.deployment())) as first:
                first.until("it gets that far", lambda: endpoint.rejected, PATIENCE_S)
            return endpoint.rejected[0].nonce

        def check_refused():
            height, done = self.l1.height(), self.tandem(self.l1.url, *self.deployment(2000))
            self.assertEqual((done.returncode, self.l1.height()), (78, height), done.stderr)
            self.assertIn('"gas for validator 0" of an interrupted run pays 1000wei', done.stderr)

        self.start_l1()
        first_gift = interrupt_at(lambda tx: not tx.data)
        check_refused()
        interrupt_at(lambda tx: tx.nonce > first_gift and bool(tx.data))  # the gifts are final
        check_refused()
        with Endpoint(self.l1.url, lambda method, _: method == "eth_getTransactionByHash" and {"result": None}) as poor:
            done = self.tandem(poor.url, *self.deployment(2000))
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn('"gas for validator 0" keeps the amount of an interrupted run', done.stderr)

    def test_a_used_account_and_a_low_gas_cap_are_found_before_anything_is_spent(self):
        def quirk(method, params):
            return method == "eth_estimateGas" and len(params[0]["data"]) > 40_000 and \
                above_allowance(25_000_000)

        self.start_l1()
        with Endpoint(self.l1.url, quirk) as endpoint:
            dry = self.deploy(endpoint.url, "--dry-run")
            self.assertEqual(dry.returncode, 1)
            self.assertIn("chain's code is too large for L1", dry.stderr)
            self.assertRegex(dry.stdout, r"\ntotal +[\d.]+ether; the account has [\d.]+ether")
            account = next(line.split()[1] for line in dry.stdout.splitlines() if line.startswith("account"))
            self.l1("eth_sendTransaction", {"from": account, "to": account})
            done = self.deploy(endpoint.url)
        self.assertEqual((done.returncode, endpoint.accepted), (1, []))
        self.assertIn("something else was sent from this account", done.stderr)


if __name__ == "__main__":
    skip_unless(ANVIL, NO_ANVIL)
    if not ALL:
        del Settle, Commands
    sys.exit(run_counted(__name__))
