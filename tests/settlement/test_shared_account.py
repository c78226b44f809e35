#!/usr/bin/env python3
"""Commands, `tandem settle` and a wallet that send from one account, and commands that are interrupted.

    test_shared_account.py TANDEM L1_BATCHES [TEST...]

The chain is that of upgraded.py. With $EARLIER, that binary of release 0.2 makes the interrupted runs."""
import contextlib
import json
import os
import re
import sqlite3
import sys
import unittest

from tests.lib.anvil import ETHEREUM, RETURNS_TRUE, Anvil
from tests.lib.counted import run_counted, skip_unless
from tests.lib.endpoint import Endpoint
from tests.lib.gateway import start_gateway
from tests.lib.paths import ANVIL, CONTRACTS, FIXTURES
from tests.settlement.upgraded import BATCHES, CHAIN, CHOSEN, CHUNK, DEPLOYER, STRANGER, TANDEM, Case
from tools.lib import ports
from tools.lib.abi import BATCH, GWEI, calldata, word
from tools.lib.process import Process, run
from tools.lib.rpc import page
from tools.lib.waiting import until
from tools.lib.wallet import DEV_KEYS, FIRST_KEY, Key, unsigned

SETTLE = "0xf1e941b6d98637aa432c2d9157c2cfe25639a921"  # the home's l1.keystore
OLD_VERIFIER = "0x82dc47734901ee7d4f4232f398752cb9dd5daccc"
EARLIER = os.environ.get("EARLIER", TANDEM)
RUNNING = 83
KINDS_OPEN_SLOT, BYTE_PRICE_SLOT = 18, 20  # tests/settlement/l1/layout.txt


class SharedAccount(Case):
    BACKED = True

    def start(self, *words, home=None, tandem=TANDEM):
        return self.enterContext(Process(tandem, *words, "--home", home or self.home, "--l1", self.endpoint.url,
                                         "--l1.confirmations", "latest", "--l1.resubmit_after", "1s"))

    def deposit(self, amount, **options):
        return self.start("bridge", "deposit", f"{amount}gwei", "--no-wait", "--contract", CHAIN, "--sender",
                          self.net / "l1/deployer", **options)

    def finish(self, *commands):
        until("their end", lambda: all(command.poll() is not None for command in commands) or self.mine(), 120)
        for command in commands:
            self.assertEqual(command.returncode, 0, command.report())

    def pool(self, account):
        pending = {key.lower(): sent for key, sent in self.l1("txpool_content")["pending"].items()}
        return {tx["hash"] for tx in pending.get(account, {}).values()}

    def requests(self):
        return self.l1.read(CHAIN, "origin()")[0]

    def pay(self, tip, nonce=None, to=STRANGER, value=1):
        """As a wallet, for as little as the next block takes."""
        self.l1("anvil_impersonateAccount", DEPLOYER)
        return self.l1("eth_sendTransaction", {
            "from": DEPLOYER, "to": to, "value": hex(value), "maxPriorityFeePerGas": hex(tip),
            "maxFeePerGas": hex(int(self.l1.block()["baseFeePerGas"], 16) * 6 // 5 + tip),
            "nonce": hex(self.l1.nonce(DEPLOYER, "pending") if nonce is None else nonce)})

    def assert_nothing_replaced(self):
        """Of one account: a nonce had one call, and none was an empty transfer."""
        calls = {(tx.nonce, tx.to, tx.data) for tx in self.endpoint.accepted}
        self.assertEqual(len(calls), len({nonce for nonce, _, _ in calls}))
        self.assertFalse({SETTLE, DEPLOYER} & {to for _, to, _ in calls})

    def test_deposits_queue_behind_a_waiting_payment_and_each_other(self):
        before, payment = self.requests(), self.pay(tip=1)
        first = self.deposit(1)
        first.says("waiting for another transaction of 0x.*, with nonce")
        same, second, elsewhere = self.deposit(1), self.deposit(2), self.deposit(3, home=self.net / "other")
        second.says("waiting for another command")
        self.assertEqual(same.wait(60), RUNNING, same.report())
        elsewhere.says("waiting for another transaction")
        self.assertEqual(len(self.pool(DEPLOYER)), 3)
        self.finish(first, second, elsewhere)
        self.assertEqual((self.l1.receipt(payment)["status"], self.requests()), ("0x1", before + 3))
        self.assert_nothing_replaced()

    def test_a_deposit_whose_nonce_a_wallet_takes_happens_once(self):
        for stopped in (False, True):
            with self.subTest(stopped=stopped):
                before, nonce, deposit = self.requests(), self.l1.nonce(DEPLOYER), self.deposit(1)
                deposit.says("to take the deposit")
                if stopped:
                    deposit.close()
                payment = self.pay(50 * GWEI, nonce)
                self.l1.mine(20 if stopped else 1)
                self.finish(self.deposit(1) if stopped else deposit)
                self.assertEqual((self.l1.receipt(payment)["status"], self.requests()), ("0x1", before + 1))

    def test_a_deposit_that_a_wallet_speeds_up_is_not_sent_again(self):
        for stopped in (False, True):
            with self.subTest(stopped=stopped):
                before, deposit = self.requests(), self.deposit(1)
                sent = self.l1("eth_getTransactionByHash", deposit.says(r"to take the deposit, (0x\w{64})")[1])
                if stopped:
                    deposit.close()
                self.l1("anvil_impersonateAccount", DEPLOYER)
                faster = self.l1("eth_sendTransaction", {
                    name: sent[name] for name in ("from", "to", "value", "input", "gas", "nonce")} | {
                    "maxPriorityFeePerGas": hex(500 * GWEI), "maxFeePerGas": hex(1000 * GWEI)})
                self.l1.mine(20 if stopped else 1)
                self.finish(deposit := self.deposit(1) if stopped else deposit)
                self.assertEqual(self.requests(), before + 1)
                self.assertIn(faster, deposit.text())

    def test_a_deposit_that_a_wallet_cancels_is_not_sent_again(self):
        before, nonce, deposit = self.requests(), self.l1.nonce(DEPLOYER), self.deposit(1)
        deposit.says("to take the deposit")
        self.pay(50 * GWEI, nonce, to=DEPLOYER, value=0)
        until("its end", lambda: deposit.poll() is not None or self.mine(), 120)
        self.assertEqual((deposit.returncode, self.requests()), (1, before), deposit.report())
        self.assertIn("was cancelled", deposit.text())
        self.finish(self.deposit(1))
        self.assertEqual(self.requests(), before + 1)

    def deposit_at_once(self, *more: str, lost: bool = False, code: int = 0) -> str:
        """With `lost` it cannot write its result. Returns the hash that it offers for --again, or else ""."""
        self.l1("evm_setAutomine", True)
        self.addCleanup(self.l1, "evm_setAutomine", False)
        done = run("sh", "-c", '"$@"' + " >/dev/full" * lost, "-", TANDEM, "bridge", "deposit", "1gwei", "--no-wait",
                   "--json", "--home", self.home, "--sender", self.net / "l1/deployer", "--l1", self.l1.url,
                   "--l1.confirmations", "latest", *more, code=74 if lost else code)
        offered = "".join(re.findall(r"add --again (0x\w{64})", done.stderr))
        if not lost and code == 0:
            self.assertEqual(done.json().get("resumed", ""), offered and done.json()["l1Transaction"])
        return offered

    def test_a_forced_transaction_whose_result_was_lost_is_named(self) -> None:
        self.l1("evm_setAutomine", True)
        self.addCleanup(self.l1, "evm_setAutomine", False)
        before = self.requests()
        words = (TANDEM, "force", Key(DEV_KEYS[1]).signed(unsigned(0, DEPLOYER, 1)), "--no-wait", "--json", "--home",
                 self.home, "--sender", self.net / "l1/deployer", "--l1", self.l1.url, "--l1.confirmations", "latest")
        run("sh", "-c", '"$@" >/dev/full', "-", *words, code=74)
        done = run(*words).json()
        self.assertEqual((done.get("resumed"), self.requests()), (done["l1Transaction"], before + 1))

    def test_a_transaction_that_can_never_run_is_not_forced(self) -> None:
        self.l1("evm_setAutomine", True)
        self.addCleanup(self.l1, "evm_setAutomine", False)
        before, signed = self.requests(), Key(DEV_KEYS[1]).signed
        for raw, why in ((signed(unsigned(0, DEPLOYER, 1, gas=30_000_000)), "gas limit too high"),
                         (signed(unsigned(0, DEPLOYER, 1, gas=20_000)), "intrinsic gas"),
                         (signed(unsigned(0, DEPLOYER, 1, tip=2, cap=1)), "higher than max fee"),
                         (signed(unsigned(0, DEPLOYER, 1, chain=1)), "chain id"),
                         (signed(unsigned(0, DEPLOYER, 1))[:-64] + "ff" * 32, "")):
            said = run(TANDEM, "force", raw, "--no-wait", "--home", self.home, "--sender", self.net / "l1/deployer",
                       "--l1", self.l1.url, "--l1.confirmations", "latest", code=64).stderr
            self.assertRegex(said, f"could run: .*{why}")
        self.assertEqual(self.requests(), before)

    def ask_through(self, results: dict, *words: str, code: int, host: str = "127.0.0.1") -> str:
        """With a node of L2 that has these results, and otherwise answers as L1 does."""
        results = {"tandem_l1Contracts": {"l1ChainId": self.l1("eth_chainId"), "chain": CHAIN}, **results}
        with Endpoint(self.l1.url, lambda method, _: method in results and {"result": results[method]}) as node:
            return run(TANDEM, *words, "--no-wait", "--home", self.home, "--sender", self.net / "l1/deployer", "--l1",
                       self.l1.url, "--l1.confirmations", "latest", "--rpc", node.url.replace("127.0.0.1", host),
                       code=code).stderr

    def test_only_a_trusted_node_keeps_a_used_nonce_from_being_forced(self) -> None:
        self.l1("evm_setAutomine", True)
        self.addCleanup(self.l1, "evm_setAutomine", False)
        before, raw = self.requests(), Key(DEV_KEYS[1]).signed(unsigned(0, DEPLOYER, 1))
        node = {"eth_getTransactionCount": "0x1", "tandem_getRequest": None}
        self.assertIn("nonce 0 is used", self.ask_through(node, "force", raw, code=1))
        self.assertEqual(self.requests(), before)
        # The command does not know this name of loopback as one.
        self.assertIn("warning: a remote node", self.ask_through(node, "force", raw, code=0, host="[::ffff:127.0.0.1]"))
        self.ask_through(node | {"tandem_status": {"stalled": True}}, "force",
                         Key(DEV_KEYS[1]).signed(unsigned(0, DEPLOYER, 2)), code=0)
        self.assertEqual(self.requests(), before + 2)

    def test_a_node_from_a_snapshot_cannot_say_that_nothing_is_unclaimed(self) -> None:
        node = {"tandem_getWithdrawals": {"oldest": "0x5", "withdrawals": [], "next": None}}
        self.assertIn("nothing before batch 5", self.ask_through(node, "bridge", "claim", code=1))

    def test_a_deposit_whose_result_was_lost_is_named_and_repeated_only_on_request(self):
        before = self.requests()
        self.assertEqual(self.deposit_at_once(lost=True), "")
        first = self.deposit_at_once(lost=True)
        self.assertEqual(self.deposit_at_once("--again", "0x" + "11" * 32, lost=True), first)
        self.deposit_at_once("--again", "yes", code=64)
        self.assertEqual(self.requests(), before + 1)
        self.assertEqual(self.deposit_at_once("--again", first, lost=True), "")
        second = self.deposit_at_once("--again", first)
        self.assertNotIn(second, ("", first))
        self.assertEqual(self.deposit_at_once("--again", first), second, "even after its result")
        self.assertEqual(self.requests(), before + 2)
        self.assertEqual((self.deposit_at_once("--again", second), self.requests()), ("", before + 3))

    def test_a_deposit_that_the_outbox_has_forgotten_is_repeated_only_on_request(self):
        before = self.requests()
        self.deposit_at_once(lost=True)
        outbox, = (self.home / "l1").glob("*-bridge.db")
        with contextlib.closing(sqlite3.connect(outbox, autocommit=True)) as db:
            (sent,), = db.execute("DELETE FROM intents RETURNING tx")  # as after 4,096 later ones
        self.assertEqual((self.deposit_at_once(code=1), self.requests()), ("0x" + sent.hex(), before + 1))
        self.assertEqual((self.deposit_at_once("--again", sent.hex()), self.requests()), ("", before + 2))

    def test_rewards_do_not_go_to_an_address_without_an_owner(self):
        claim = self.start("rewards", "claim", "--to", f"0x{4:040x}")
        self.assertEqual((claim.wait(60), "is a precompile" in claim.text()), (1, True), claim.report())

    def test_a_remote_node_does_not_name_the_contract(self):
        """0.0.0.0 is no loopback address, and yet leads to this machine."""
        remote, stranger = self.endpoint.url.replace("127.0.0.1", "0.0.0.0"), self.net / "other"
        sender = "--sender", self.net / "l1/deployer"
        for words in ("bridge", "deposit", "1gwei", "--rpc"), ("relay", self.endpoint.url), ("fill",):
            command = self.start(*words, remote, *sender, home=stranger)
            self.assertEqual((command.wait(60), "Add --contract" in command.text()), (64, True), command.report())
        for more, said in ((), "add --trust-nodes"), (("--trust-nodes",), "offers.toml"):
            filler = self.start("fill", remote, *sender, "--contract", CHAIN, *more, home=stranger)
            self.assertEqual((filler.wait(60) == 64, said in filler.text()), (not more, True), filler.report())
        self.assertIn("Add --keys", run(TANDEM, "encrypt", "0x02", "--rpc", remote, *sender, "--home", stranger,
                                        code=64).stderr)

    def status(self):
        return run(TANDEM, "l1", "status", "--home", self.home, "--l1", self.l1.url).stdout

    def change_slot(self, slot, change):
        value = change(int(self.l1("eth_getStorageAt", CHAIN, hex(slot), "latest"), 16))
        self.l1("anvil_setStorageAt", CHAIN, hex(slot), f"0x{value:064x}")
        self.mine()

    def test_commits_that_append_the_fee_floor_pass_behind_geth_at_the_prices_of_eip_8037(self):
        """The entries have the inbox indices 7 and 8; the second fills one more slot."""
        while self.requests() < 7:
            self.send(calldata("request(uint8,address,uint64,bytes)", 0, 0xD0, 21_000, b""), value=10**8 * GWEI)
        self.change_slot(KINDS_OPEN_SLOT, lambda value: value | 1 << 240)
        door = start_gateway(self.ports)
        self.ports.testnet("fault", "l1", "reprice")
        until("the new prices", lambda: int(door("eth_estimateGas", {"data": "0x00"}), 16) > 200_000)
        self.endpoint.behind = door
        self.settle("--l1.data", "calldata")
        for _ in range(2):
            self.change_slot(BYTE_PRICE_SLOT, lambda value: value >> 192 << 192)  # no entry is due at base fee 0
            self.add(400)
            self.committed()
        self.assertEqual((self.requests(), len(self.sent("commit"))), (9, 2))
        self.assertNotRegex(self.process.text(), "T141[079]")

    def await_health(self, text):
        """Of a node in settle's home, whose peers refuse it."""
        genesis, listening = json.loads((self.home / "genesis.json").read_text()), ports.listening()
        for validator in genesis["validators"]:
            validator["port"] = ports.free_port()
        (self.home / "genesis.json").write_text(json.dumps(genesis))
        with Process(TANDEM, "start", "--home", self.home, "--p2p.peers=", "--l1.endpoints", self.l1.url,
                     *ports.flags(listening)) as node:
            node.until(text, lambda: text in page(f"http://{listening['ops.listen']}/healthz")[1], 30, ignore=OSError)

    def test_a_commit_that_runs_out_of_gas_says_so_and_gets_more(self):
        def too_low(method, params):
            if method == "eth_estimateGas" and "to" not in params[0]:
                return {"result": hex(60_000)}  # slots are free, so there is no reserve
            is_commit = method == "eth_estimateGas" and params[0]["data"].startswith(self.selector("commit"))
            gas = is_commit and self.endpoint.forward(method, params).get("result")
            return gas and {"result": hex(int(gas, 16) * 6 // 10)}

        self.endpoint.quirk = too_low
        self.add(400)
        self.settle("--l1.data", "calldata")
        self.wait("the reason", lambda: "L1 reverted commit 3, try 1: out of gas" in self.status())
        self.assertRegex(self.process.text(), "T1419.*commit 3, try 1: out of gas")
        self.await_health("L1 reverted commit 3, try 1: out of gas")
        self.l1.hurry()
        self.committed()
        self.assertEqual(len(self.sent("commit")), 2)
        self.wait("health", lambda: "reverted" not in self.status())

    def test_a_poor_account_is_told_what_to_send(self):
        token = "0x" + "70" * 20
        self.l1("anvil_setCode", token, RETURNS_TRUE)  # one decimal, and a balance of one unit
        self.l1("anvil_setBalance", DEPLOYER, hex(1000 * GWEI))
        self.mine()
        for words in (["0.1", "--token", token], ["1000gwei"]):
            command = ("bridge", "deposit", *words, "--no-wait", "--contract", CHAIN, "--sender",
                       self.net / "l1/deployer", "--l1.min_tip_gwei", "3.5")
            poor = self.start(*command)
            self.assertEqual((poor.wait(60), self.endpoint.accepted), (1, []))
            sent = re.search(rf"(?i){DEPLOYER} has 0.000001 ?ether and needs .*\s+Send it ([\d.]+) ?ether", poor.text())
            self.assertTrue(sent, poor.report())
            self.assertEqual("nothing is sent" in poor.text(), token in words, "several steps are added up first")
        self.l1("anvil_addBalance", DEPLOYER, hex(round(float(sent[1]) * 10**9) * GWEI))
        self.mine()
        self.finish(self.start(*command))
        self.assertEqual(self.endpoint.accepted[0].tip, 35 * GWEI // 10)

    def earn(self):
        """Batch 3 is final, and settle's account has proven it."""
        rewards = self.peer("rewards")
        self.add(400)
        self.committed()
        first = self.l1.status(CHAIN)["proven"]
        parent, last = (run(BATCHES, "calls", self.net, n).stdout.split()[1][8:] for n in (first - 1, 3))
        self.send(calldata(f"proveFrom(uint64,{BATCH},{BATCH},address)", first) + parent + last + word(SETTLE).hex())
        self.wait("the reward", lambda: self.l1.read(rewards, "owed(address)", SETTLE)[0])
        return self.l1.read(rewards, "owed(address)", SETTLE)[0]

    def test_rewards_claim_beside_a_busy_settle(self):
        """Settle has signed for nonces that are in no pool yet, and goes on sending while the claim waits."""
        self.settle("--l1.data", "calldata")
        owed, recipient = self.earn(), "0x" + "12" * 20
        self.endpoint.refuse = lambda tx: len(tx.data) > CHUNK and "txpool is full"
        self.add(2 * CHUNK + 400)
        self.wait("a nonce of settle's is in no pool", lambda: self.endpoint.rejected)
        claim = self.start("rewards", "claim", "--to", recipient)
        claim.says("waiting for another transaction")
        self.assertLess(max(tx.nonce for tx in self.endpoint.accepted), self.endpoint.rejected[0].nonce)
        self.endpoint.refuse = None
        self.add(400)
        self.finish(claim)
        self.committed()
        self.assertGreaterEqual(self.l1.balance(recipient), owed)  # and its validator's share
        self.assert_nothing_replaced()
        self.assertNotIn("another process", self.process.text())

    def interrupt_and_continue(self, suffix, *words):
        """The first run leaves a transaction in the outbox alone, which has the suffix of release 0.2.
        Returns what the second one prints."""
        words += ("--sender", self.net / "l1/deployer")
        with self.start(*words, tandem=EARLIER) as command:
            sent = min(command.until("its transaction", lambda: self.pool(DEPLOYER)))
        self.l1("anvil_dropAllTransactions")
        for path in () if suffix else (self.home / "l1").glob("*.db*"):
            path.rename(path.with_name(re.sub(r"-(deploy|proof)\.db", ".db", path.name)))
        outbox, = (self.home / "l1").glob(f"*-{'?' * 8}{suffix}.db")
        self.l1("evm_setAutomine", True)
        self.addCleanup(self.l1, "evm_setAutomine", False)
        self.finish(command := self.start(*words))
        self.assertEqual((self.l1.receipt(sent)["status"], list(outbox.parent.glob("*.db"))), ("0x1", [outbox]))
        first = self.endpoint.accepted[0]
        self.assertEqual({tx.nonce for tx in self.endpoint.accepted if tx.data == first.data}, {first.nonce})
        return command.text()

    def another_l1(self, *options):
        self.l1 = self.enterContext(Anvil(*ETHEREUM, "--no-mining", *options))
        self.endpoint = self.enterContext(Endpoint(self.l1.url))

    def test_an_interrupted_deposit(self):
        self.interrupt_and_continue("-bridge", "bridge", "deposit", "1gwei", "--no-wait")

    def test_a_journal_that_appears_meanwhile_is_not_replaced(self):
        """A dangling link looks like no file at first, and like another process's file when one is created."""
        with self.deposit(1) as first:
            first.says("to take the deposit")
        journal, = (self.home / "bridge").glob("*.run")
        journal.unlink()
        journal.symlink_to("missing")
        second = self.deposit(1)
        second.says("cannot be read|waiting for")
        self.assertEqual((journal.is_symlink(), list(journal.parent.iterdir())), (True, [journal]))

    def test_what_was_rejected_and_abandoned_holds_up_no_deposit(self):
        self.endpoint.refuse = lambda tx: tx.to != CHAIN and len(tx.data) > 1000 and "oversized data"
        with self.start(*self.verify(), "--sender", self.net / "l1/deployer") as command:
            command.until("a rejection", lambda: self.endpoint.rejected or self.mine())
        rejections, deposit = len(self.endpoint.rejected), self.deposit(1)
        deposit.says("waiting for")
        self.assertEqual(len(self.endpoint.rejected), rejections)
        self.finish(deposit)

    def join(self):
        genesis, self.home, password = self.home / "genesis.json", self.net / "new", self.net / "n0/password"
        run(TANDEM, "init", "--genesis", genesis, "--home", self.home)
        run(TANDEM, "keys", "new", "validator", "--light", "--password-file", password, "--home", self.home)
        return "validator", "join", "--stake", "1ether", "--signer.password_file", password

    def test_an_interrupted_join(self):
        self.interrupt_and_continue("-stake", *self.join())

    def test_a_stake_is_raised_once_and_only_by_its_owner(self):
        self.l1("evm_setAutomine", True)
        self.addCleanup(self.l1, "evm_setAutomine", False)
        join, file = (*self.join(), "--at-once"), self.net / "calls.json"
        self.finish(self.start(*join, "--sender", self.net / "l1/deployer"))

        def raise_to(ether, *how, code=0):
            command = self.start(*join[:3], f"{ether}ether", *join[4:], *how)
            self.assertEqual(command.wait(60), code, command.report())
            return command.text()

        stranger, cold = self.net / "stranger", ("--unsigned", file, "--from", DEPLOYER)
        stranger.touch(0o600)
        stranger.write_text(FIRST_KEY)
        self.assertIn("belongs to", raise_to(2, "--sender", stranger, code=1))
        raise_to(2, *cold)
        for how in cold, ("--sender", self.net / "l1/deployer"):
            self.assertIn("add --again", raise_to(3, *how, code=1))
        raise_to(2, *cold, "--again")
        call, = json.loads(file.read_text())["transactions"]
        self.l1("anvil_impersonateAccount", DEPLOYER)
        self.l1.receipt(self.l1("eth_sendTransaction", call | {"from": DEPLOYER, "value": hex(int(call["value"]))}))
        self.assertIn("nothing to sign", raise_to(2, *cold))
        os.mkfifo(file)
        self.assertIn("Name another file", raise_to(3, *cold, code=73))

    def test_a_join_that_reverts_is_tried_three_times(self):
        self.endpoint.quirk = lambda method, _: method == "eth_estimateGas" and {"result": hex(50_000)}
        command = self.start(*self.join(), "--sender", self.net / "l1/deployer")
        until("its end", lambda: command.poll() is not None or self.mine(), 120)
        self.assertIn("3 times", command.text())
        self.assertEqual(len({tx.nonce for tx in self.endpoint.accepted}), 3)

    def test_an_interrupted_upgrade(self):
        self.another_l1("--load-state", self.net / "l1/state.json")
        self.interrupt_and_continue("-upgrade", "l1", "upgrade", "--contracts", CONTRACTS)

    def verify(self):
        fresh = "0x" + "7e" * 20  # the chain's verifier has this proof already
        self.l1("anvil_setCode", fresh, self.l1("eth_getCode", OLD_VERIFIER, "latest"))
        self.l1.mine()
        return "prover", "verify", FIXTURES / "release-0.1/proofs/final.proof", "--onchain", "--verifier", fresh

    def test_an_interrupted_proof_continues_in_settles_file(self):
        """Once it is finished, the command leaves that file alone."""
        self.another_l1("--load-state", self.net / "l1/state.json")
        said = self.interrupt_and_continue("", *(words := self.verify()))
        self.assertRegex(said, r"(?s)header .* gas\n.*part 0 .* gas\n.*finish .* gas\naccepted")
        sent = len(self.endpoint.accepted)
        self.finish(self.start(*words, "--sender", self.net / "l1/deployer"))
        self.assertEqual((len(self.endpoint.accepted), len(list((self.home / "l1").glob("*-proof.db")))), (sent, 1))

    def test_an_interrupted_deployment_continues_in_settles_file(self):
        self.another_l1()
        homes = (self.net / f"n{i}" for i in range(4))
        self.interrupt_and_continue("", "l1", "deploy", "--contracts", CONTRACTS, *homes)


if __name__ == "__main__":
    skip_unless(ANVIL and CONTRACTS.exists(), "it needs anvil and the compiled contracts (tandem l1 build)")
    unittest.defaultTestLoader.testNamePatterns = [f"*{name}*" for name in CHOSEN] or None
    sys.exit(run_counted(__name__))
