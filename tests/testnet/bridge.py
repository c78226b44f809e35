#!/usr/bin/env python3
"""`tandem bridge` and `tandem force` on a local network: interruptions, L1 reorgs, refusals, viem, the dashboard.
No proofs are made: a mock verifier on the test's own L1 accepts every batch. `make exit-walk` has real ones."""
import contextlib
import json
import os
import re
import shutil
import signal
import sys
import unittest

from tests.lib.anvil import artifact, cast, compile_contract
from tests.lib.bridge import claim, collect, failing_deposit, withdraw
from tests.lib.browser import Browser
from tests.lib.counted import run_counted
from tests.lib.network import ALL_SETTLE
from tests.lib.paths import FORGE_OUT, WALLETS
from tests.lib.proofs import CALLDATA, finalize
from tests.lib.walk import arguments, network
from tools.lib.abi import ETHER, address_of, calldata, word
from tools.lib.process import run
from tools.lib.waiting import until
from tools.lib.wallet import FIRST_KEY, Key, unsigned

OPTIONS = arguments(__doc__)
OP = 0x42 << 152  # where the OP Stack has its predeploys


def stranger(byte):
    return "0x" + f"{byte:02x}" * 20


class Bridge(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.net = net = cls.enterClassContext(network(OPTIONS, proves=False))
        net.prover = Key(FIRST_KEY)  # account 8 must send nothing
        net.begin("--prover", "off", "--block-interval", 250, settle=[CALLDATA], without=ALL_SETTLE)
        net.mock_verifier()

    def requests_of(self, account):
        return self.net.l1.logs(self.net.chain, None, None, "0x" + word(account.address).hex())

    def mine(self, command, what):
        """Put the command's transaction of this name into a block; returns its hash."""
        tx = command.says(rf"to take the {what}[^,\n]*, (0x\w{{64}})")[1]
        l1 = self.net.l1
        until("a block has it", lambda: l1.mine() or l1("eth_getTransactionReceipt", tx))
        return tx

    def start_and_reorg(self, account, *words):
        """The command, after a reorg has dropped its transaction."""
        with self.net.l1.paused():
            command = account.start(*words)
            tx = self.mine(command, words[1])
            command.says("L1 to confirm block")
            self.net.l1.reorg(1)
            self.assertIsNone(self.net.l1("eth_getTransactionReceipt", tx))
        return command

    def test_ether_survives_reorgs_under_its_deposit_and_its_claim(self):
        net, user, other, to = self.net, self.net.accounts[1], self.net.accounts[2], stranger(0xa1)
        deposit = self.start_and_reorg(user, "bridge", "deposit", "1.5 ether", "--to", to)
        other.run("bridge", "deposit", "1gwei", "--no-wait")
        self.assertEqual(deposit.result()["status"], "executed")
        self.assertEqual((net.l2.balance(to), len(self.requests_of(user))), (3 * ETHER // 2, 1))

        tx = withdraw(user, "2ether", "--to", to)
        self.assertRegex(user.run("bridge", "claim", tx, "--no-wait")["claims"][0]["waitingFor"], r"batch \d+ to ")
        finalize(net, net.height())
        claiming = self.start_and_reorg(other, "bridge", "claim", tx)
        self.assertEqual(claiming.result()["claims"][0]["status"], "claimed")
        self.assertEqual(net.l1.balance(to), 2 * ETHER)
        self.assertEqual(user.run("bridge", "claim", tx)["claims"][0]["status"], "already claimed")

    def test_a_contract_of_one_layer_is_paid_on_the_other_only_on_the_senders_word(self):
        net, user = self.net, self.net.accounts[7]
        on_l2, on_l1 = user.create(net.l2, "0x60016000f3"), stranger(0xa9)
        net.l1.set_code(on_l1, "0x00")
        tx = withdraw(user, "1gwei")
        finalize(net, net.height())
        for words in (("bridge", "claim", tx, "--to", on_l2), ("rewards", "claim", "--to", on_l2),
                      ("force", "--value", "1gwei", "--to", on_l1)):
            with self.subTest(words):
                self.assertIn("has no code where it arrives", user.run(*words, code=1)["error"])
                user.run(*words, "--trust-recipient")
        self.assertEqual((net.l1.balance(on_l2), net.l2.balance(on_l1)), (10**9, 10**9))
        for redirect in (), ("--to", stranger(0xaa)):  # neither it nor the user has been paid
            late = user.start("bridge", "claim", tx, *redirect)
            said, = late.result()["claims"]
            self.assertEqual((said["status"], said.get("to")), ("already claimed", None))
            self.assertEqual("--to changes nothing" in late.text(), bool(redirect))

    def test_an_interrupted_token_deposit_happens_once_and_goes_back_by_force(self):
        net, user = self.net, self.net.accounts[3]
        before = net.l1.balance(user.address, token=net.token)
        words = ("bridge", "deposit", "12.5 TEST", "--token", net.token)
        with self.net.l1.paused():
            for step in ("creation", "approval", "deposit"):
                deposit = user.start(*words)
                deposit.says(f"to take the {step}")
                deposit.stop(signal.SIGKILL)
                self.mine(deposit, step)
        done = user.run(*words)
        self.assertEqual(done["status"], "executed")
        self.assertEqual(before - net.l1.balance(user.address, token=net.token), 25 * ETHER // 2)
        user.run(*words)
        self.assertEqual(net.l2.balance(user.address, token=done["l2Token"]), 25 * ETHER,
                         "once ended, the words start anew")
        self.assertEqual(cast("call", done["l2Token"], "symbol()(string)", "--rpc-url", net.l2), '"TEST"')

        user.run("bridge", "withdraw", "20", "--token", net.token, "--force")
        user.run("bridge", "withdraw", "7wei", "--token", net.token)
        self.look_at_dashboard(user)
        finalize(net, net.height())
        self.assertEqual(user.run("bridge", "claim")["claims"], [])
        self.assertEqual(claim(user, "--token", net.token, "--to", stranger(0xa2)), [20 * ETHER, 7])
        self.assertEqual(net.l1.balance(stranger(0xa2), token=net.token), 20 * ETHER + 7)

    def look_at_dashboard(self, user):
        if shutil.which("chromium") is None:
            return
        with Browser() as browser:
            browser.open(self.net.ops)
            browser.shows("0.000000000000000007 TEST")
            rows = browser.texts("#withdrawals tr")
            self.assertTrue(any(user.address[:10] in row and "waits for" in row for row in rows), rows)

    def test_a_contracts_failed_deposit_is_refunded_and_a_refusal_is_named(self):
        net, user = self.net, self.net.accounts[4]
        depositor, sent = failing_deposit(user, ETHER)
        index = str(int(sent["logs"][0]["topics"][1], 16))
        refund = user.start("bridge", "refund", sent["transactionHash"])
        refund.says("failed on L2")
        user.send(net.l1, depositor, "refuse(bool)", "true")
        finalize(net, net.height())
        self.assertEqual(refund.result(1)["revert"], "PaymentRefused")
        self.assertEqual(user.run("bridge", "refund", index, "--to", user.address, code=1)["revert"], "NotTheRecipient")
        user.send(net.l1, depositor, "refuse(bool)", "false")
        collect(user, index, ETHER, depositor, command="refund")

    def test_a_wallet_finds_the_receipt_of_what_it_forced(self):
        net, signer, payer = self.net, self.net.accounts[5], self.net.accounts[6]
        raw = cast("mktx", "--private-key", signer.key, "--rpc-url", net.l2, stranger(0xa4), "--value", 9)
        done = payer.run("force", raw)
        receipt = json.loads(cast("receipt", cast("keccak", raw), "--rpc-url", net.l2, "--json"))
        self.assertEqual((receipt["status"], receipt["transactionHash"]), ("0x1", done["l2Transaction"]))
        self.assertEqual((done["entryHash"], done["signedHash"]), (receipt["transactionHash"], cast("keccak", raw)))
        self.assertIn("nothing is sent", payer.run("force", raw, code=1)["error"])
        early = payer.start("force", Key(signer.key).signed(unsigned(9, stranger(0xa4), 9)))
        payer.run("bridge", "claim", cast("keccak", raw), code=1)
        self.assertEqual(early.result(1)["status"], "skipped")
        signer.run("force", "--to", stranger(0xa4), "--value", "1gwei")
        self.assertEqual(net.l2.balance(stranger(0xa4)), 10**9 + 9)
        self.assertIn("nothing to refund", payer.run("bridge", "refund", str(done["request"]), code=1)["error"])

    def test_a_withdrawal_queues_behind_a_payment_that_waits_on_l2(self):
        net, user = self.net, self.net.accounts[0]
        with contextlib.ExitStack() as halt:
            for pid in net.pids()[2:4]:
                os.kill(pid, signal.SIGSTOP)
                halt.callback(os.kill, pid, signal.SIGCONT)
            payment = cast("send", "--async", "--private-key", user.key, "-r", net.l2, stranger(0xa7), "--value", 7,
                           "--priority-gas-price", 0)
            withdrawal = user.start("bridge", "withdraw", "1gwei")
            withdrawal.says("waiting for another transaction")
        self.assertEqual(net.l2.receipt(withdrawal.result()["l2Transaction"])["status"], "0x1")
        self.assertEqual(net.l2.receipt(payment)["status"], "0x1")

    def test_viem_deposits_and_withdraws_unchanged(self):
        net, to = self.net, stranger(0xa5)
        told = run("node", "deposit_viem.mjs", net.l1, net.l2, net.chain, net.accounts[7].key, to, cwd=WALLETS).json()
        self.assertEqual((told["l1"], told["l2"]), ("success", "success"))
        fee = net.l1.read(net.chain, "requestFee(uint64)", told["gas"])[0]
        self.assertEqual(net.l2.balance(to), ETHER - fee)
        finalize(net, net.height())
        collect(net.accounts[7], told["withdrawal"], 2 * ETHER, to)

    def test_the_predeploys_have_the_code_of_their_source(self):
        compile_contract("chain/genesis/Exits.sol", "ArbSys")
        for name, number in {"MessagePasser": OP + 0x16, "StandardBridge": OP + 0x10, "ArbSys": 0x64,
                             "BaseToken": 0x800a, "GasPriceOracle": OP + 0x0f}.items():
            self.assertEqual(self.net.l2("eth_getCode", address_of(number), "latest"),
                             artifact("Exits", name, FORGE_OUT)["deployedBytecode"]["object"], name)

    def test_no_contract_on_l1_keeps_ether_that_it_cannot_pay_out(self):
        net = self.net
        # Plain ether, and the deposits of OP's standard bridge and Arbitrum's inbox.
        calls = ["0x", calldata("depositETH(uint32,bytes)", 0, b""), calldata("depositEth()")]
        takers = {name for name, to in net.contracts.items() for data in calls if "result" in net.l1.reply(
            "eth_call", {"from": net.accounts[8].address, "to": to, "value": "0x1", "data": data}, "latest")}
        self.assertEqual(takers, {"timelock", "l2Bridge"}, "the latter is an address of L2")

    def test_mistakes_are_explained_and_send_nothing(self):
        net, user = self.net, self.net.accounts[8]
        for code, reason, *words in [
            (64, "add ether or gwei", "bridge", "deposit", "1.5"),
            (64, "is zero", "bridge", "deposit", "0ether"),
            (64, "more decimals", "bridge", "deposit", "0." + "0" * 18 + "1", "--token", net.token),
            (64, "not an amount of this token", "bridge", "deposit", "5ether", "--token", net.token),
            (64, "checksum", "bridge", "deposit", "1", "--to", "0x" + "aB" * 20),
            (1, "on L1, less than 20000ether", "bridge", "deposit", "20000ether"),
            (1, "less than 2000000.5 TEST", "bridge", "deposit", "2000000.50", "--token", net.token),
            (1, "does not answer balanceOf", "bridge", "deposit", "1", "--token", stranger(0xa6)),
            (1, "is the system messenger", "bridge", "deposit", "1", "--to", address_of(0x8002)),
            (1, "is the bridge on L1", "bridge", "deposit", "1", "--token", net.token, "--to", net.bridge),
            (1, "is the token itself", "bridge", "withdraw", "1", "--token", net.token, "--to", net.token),
            (1, "is the chain's contract", "bridge", "withdraw", "1", "--force", "--to", net.chain),
            (1, "is the rewards contract", "bridge", "claim", "--to", net.contracts["rewards"]),
            (1, "is a precompile", "bridge", "transfer", "1", "--chain", "7", "--to", address_of(1)),
            (1, "is the OP Stack's WETH", "force", "--to", address_of(OP + 6), "--value", "1", "--gas-limit", "50000"),
            (1, "is a precompile", "force", Key(user.key).signed(unsigned(0, address_of(1), 1))),
            (1, "would fail on L2", "force", "--to", address_of(0x8002), "--data", "0x01"),
            (1, "on L2, less than", "bridge", "withdraw", "20000ether"),
            (1, "its address on L1", "bridge", "withdraw", "1", "--token", stranger(0xa6)),
            (1, "does not know this transaction", "bridge", "claim", "0x" + "11" * 32),
            (64, "not a transaction's hash", "bridge", "claim", "0x11"),
            (1, "does not have request 999", "bridge", "refund", "999"),
            (64, "no signed transaction", "force", "0x02c0"),
            (64, "either a signed transaction", "force"),
        ]:
            with self.subTest(words):
                self.assertRegex(user.start(*words).finish(code).text(), re.escape(reason))
        for rpc in (net.l1, net.l2):
            self.assertEqual(rpc("eth_getTransactionCount", user.address, "pending"), "0x0")


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
