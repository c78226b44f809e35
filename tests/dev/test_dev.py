#!/usr/bin/env python3
"""`tandem dev` beyond what anvil can be compared with: second uses, forks, Tandem's own features and bad input.
Usage: test_dev.py TANDEM"""
import json
import pathlib
import re
import sys
import unittest

from testnet.l1.geth.engine import TX_GAS_MAX
from tools.lib.abi import ETHER, ZERO, calldata, words
from tests.lib.bytecode import (ALICE, BOB, NOTE, PLACE, REVERTS, STRANGER, SURROUNDINGS, TOKEN, creation, data,
                                deploy, send)
from tests.lib.counted import run_counted
from tests.lib.dev import Dev
from tests.lib.network import Network
from tests.lib.paths import ROOT, scratch
from tests.lib.programs import assemble
from tools.lib.ports import free_address
from tools.lib.process import Process, run
from tools.lib.rpc import exchange, request, websocket
from tools.lib.waiting import until
from tools.lib.wallet import FIRST_KEY, Key, unsigned

TANDEM = sys.argv.pop()
BRIDGE = "0x" + "00" * 18 + "8001"


def methods(folder):
    """The names in a folder's tables of methods."""
    text = "".join(file.read_text() for file in (ROOT / folder).rglob("*.c"))
    return {*re.findall(r'\.name = "([a-z0-9]+_\w+)"', text),
            *(f"{prefix}_{name}" for name in re.findall(r'DEV_METHOD\("(\w+)"', text)
              for prefix in ("anvil", "hardhat", "evm"))}


def open_twin(node):
    """Ether's twin, in which ALICE has 5 wei."""
    twin = node("tandem_getTwin", ZERO)
    send(node, twin["factory"], data=twin["creation"])
    send(node, twin["address"], value="0x5")
    return twin["address"]


class Case(unittest.TestCase):
    def start(self, *options):
        return self.enterContext(Dev(TANDEM, *options))

    def setUp(self):
        self.dev = self.start()


class SecondUses(Case):
    def test_a_snapshot_holds_pool_fee_and_time(self):
        dev = self.dev
        dev("evm_setAutomine", False)
        waiting = dev("eth_sendTransaction", {"to": BOB})
        dev("hardhat_setNextBlockBaseFeePerGas", "0x10")
        dev("evm_setNextBlockTimestamp", 2**40)
        taken = dev.snapshot()
        dev("hardhat_setNextBlockBaseFeePerGas", "0x20")
        dev("evm_mine", 2**41)
        dev("eth_sendTransaction", {"to": BOB})
        self.assertTrue(dev.revert(taken))
        dev("evm_mine")
        self.assertEqual([dev.block()[name] for name in ("number", "transactions", "baseFeePerGas", "timestamp")],
                         ["0x1", [waiting], "0x10", hex(2**40)])
        taken, later = dev.snapshot(), dev.snapshot()
        dev("evm_increaseTime", 10**9)
        self.assertEqual((dev.revert(taken), dev.revert(later)), (True, False))
        dev("evm_mine")
        self.assertLess(dev.time(), 2**40 + 10**9)

    def test_filters_and_subscriptions_go_on_after_a_revert_and_a_reset(self):
        dev = self.dev
        logs, blocks = dev("eth_newFilter", {"address": PLACE}), dev("eth_newBlockFilter")
        with websocket(dev.socket, request("eth_subscribe", "logs", {"address": PLACE}), timeout=60) as (_, messages):
            next(messages)
            for value, back in enumerate(("evm_revert", "evm_revert", "hardhat_reset", "evm_revert"), 1):
                taken = dev.snapshot()
                dev.set_code(PLACE, NOTE)
                dev.set_storage(PLACE, 0, value)
                receipt = send(dev, PLACE)
                self.assertEqual(receipt["logs"][0]["data"], data(value))
                self.assertEqual([next(messages)["params"]["result"]], receipt["logs"])
                self.assertEqual(dev("eth_getFilterChanges", logs), receipt["logs"])
                self.assertEqual(dev("eth_getFilterChanges", blocks), [receipt["blockHash"]])
                dev(back, *[taken] * (back == "evm_revert"))

    def test_a_batch_runs_in_order_and_a_block_that_it_takes_back_is_not_told(self):
        dev = self.dev
        with websocket(dev.socket, request("eth_subscribe", "newHeads"), timeout=60) as (_, messages):
            next(messages)
            replies = messages.send([request("evm_snapshot"), request("evm_mine"), request("eth_blockNumber"),
                                     request("evm_revert", "0x1"), request("evm_mine", 2**40)])
            self.assertEqual([reply["result"] for reply in replies], ["0x1", "0x0", "0x1", True, "0x0"])
            dev("evm_mine")
            self.assertEqual([next(messages)["params"]["result"]["hash"] for _ in range(2)],
                             [dev.block(1)["hash"], dev.block(2)["hash"]])

    def test_time_moves_on_from_a_fixed_one_at_which_a_send_was_refused(self):
        dev, fixed = self.dev, self.dev.time() + 10**6
        dev.set_code(PLACE, REVERTS)
        for refused, least in (False, fixed), (True, fixed + 10**6 + 7200):
            dev("evm_setNextBlockTimestamp", fixed + 10**6 * refused)
            if refused:
                dev.refusal("eth_sendTransaction", {"from": ALICE, "to": PLACE})
            dev("evm_increaseTime", 7200)
            dev("evm_mine")
            self.assertIn(dev.time() - least, range(3600))

    def test_a_dump_carries_its_time_and_number(self):
        self.dev("anvil_mine", 5000, 1000)
        other = self.start()
        other("anvil_loadState", self.dev("anvil_dumpState"))
        info = other("anvil_nodeInfo")
        self.assertEqual((info["currentBlockNumber"], info["currentBlockTimestamp"]), (hex(5000), self.dev.time()))

    def test_a_billion_blocks(self):
        dev, count = self.dev, 10**9
        note, seen = deploy(dev, NOTE), deploy(dev, SURROUNDINGS)
        logs = dev("eth_newFilter", {"address": note})
        first = send(dev, note)
        with websocket(dev.socket, request("eth_subscribe", "newHeads"), timeout=60) as (_, messages):
            next(messages)
            dev("hardhat_mine", hex(count), "0x3")
            self.assertEqual([int(next(messages)["params"]["result"]["number"], 16) for _ in range(1025)],
                             [4, *range(4 + count - 1024, 4 + count)])
        self.assertEqual((dev.height(), dev.time()), (3 + count, int(dev.block(4)["timestamp"], 16) + 3 * (count - 1)))
        for number in count // 2, 3 + count:
            block = dev.block(number)
            self.assertEqual(dev("eth_getBlockByHash", block["hash"], False), block)
            self.assertEqual(block["parentHash"], dev.block(number - 1)["hash"])
        logged = words(send(dev, seen, data=data(256))["logs"][0]["data"])
        self.assertEqual(logged[5], int(dev.block(4 + count - 256)["hash"], 16))
        both = first["logs"] + send(dev, note)["logs"]
        self.assertEqual((dev.logs(note), dev("eth_getFilterChanges", logs)), (both, both))
        dev("anvil_rollback", count // 2)
        parent = dev.block()
        self.assertEqual(dev.block(int(send(dev, note)["blockNumber"], 16))["parentHash"], parent["hash"])

    def test_a_base_fee_after_a_rollback_leaves_earlier_blocks_alone(self):
        dev = self.dev
        dev("anvil_mine", 1000)
        dev("anvil_rollback", 10)
        history = dev("eth_feeHistory", 1, hex(900), [])
        dev("anvil_setNextBlockBaseFeePerGas", 10**12)
        self.assertEqual(dev("eth_feeHistory", 1, hex(900), []), history)
        dev("anvil_rollback", 10)
        dev("evm_mine")
        self.assertEqual(dev.block()["baseFeePerGas"], history["baseFeePerGas"][0])

    def test_a_block_keeps_what_was_set_for_it(self):
        dev = self.dev
        seen = deploy(dev, SURROUNDINGS)
        dev("hardhat_setPrevRandao", data(77))
        dev("hardhat_setCoinbase", STRANGER)
        receipt = send(dev, seen, data=data(1))
        logged = receipt["logs"][0]["data"]
        dev("hardhat_setCoinbase", BOB)
        dev("evm_mine")
        self.assertEqual((words(logged)[4], dev.block(2)["mixHash"]), (77, data(77)))
        self.assertNotEqual(dev.block(3)["mixHash"], data(77))
        self.assertEqual(dev("eth_call", {"to": seen, "data": data(1)}, "0x2"), logged)
        self.assertEqual(dev("trace_transaction", receipt["transactionHash"])[0]["result"]["output"], logged)

    def test_free_gas_and_blocks_filled_by_gas_used(self):
        dev = self.dev
        dev("hardhat_setNextBlockBaseFeePerGas", "0x0")
        dev("anvil_autoImpersonateAccount", True)
        hashes = {send(dev, BOB, sender)["transactionHash"] for sender in (STRANGER, PLACE, ZERO)}
        self.assertEqual((len(hashes), dev.block()["baseFeePerGas"]), (3, "0x0"))
        dev("evm_setAutomine", False)
        sent = [dev("eth_sendTransaction", {"to": BOB, "gas": hex(TX_GAS_MAX)}) for _ in range(5)]
        dev("evm_setAutomine", True)
        self.assertEqual(dev.block()["transactions"], sent)
        behind = dev("eth_sendTransaction", {"to": BOB, "nonce": "0x6"})
        self.assertIsNone(dev("eth_getTransactionReceipt", behind))
        send(dev, BOB)
        self.assertEqual(dev.block()["transactions"][1], behind)

    def test_hardhat_s_helpers_and_matchers_get_what_they_look_for(self):
        dev = self.dev
        self.assertTrue(dev("web3_clientVersion").startswith("anvil"))
        dev.set_code(PLACE, REVERTS)
        for gas in {}, {"gas": hex(TX_GAS_MAX)}:
            error = dev.reply("eth_sendTransaction", {"to": PLACE, "data": "0x12345678", **gas})["error"]
            self.assertEqual((error["code"], error["data"], dev.height()), (3, "0x12345678", 0))
        self.assertIs(dev("hardhat_dropTransaction", data(1)), False)
        dev("evm_setIntervalMining", 100)  # milliseconds
        until("two blocks", lambda: dev.height() >= 2, 60)

    def test_twins_and_withdrawals(self):
        dev = self.dev
        twin = open_twin(dev)
        taken = dev.snapshot()
        send(dev, twin, data=calldata("transfer(address,uint256)", BOB, 2))
        self.assertEqual((dev("tandem_getDataMode", twin), dev.balance(BOB, token=twin)), ("committee", 2))
        other = self.start()
        other("anvil_loadState", dev("anvil_dumpState"))
        self.assertEqual((other("tandem_getDataMode", twin), other.balance(BOB, token=twin)), ("committee", 2))
        dev.revert(taken)
        self.assertEqual(dev.balance(ALICE, token=twin), 5)
        self.assertEqual(len(send(dev, BRIDGE, data=calldata("withdraw(address)", BOB), value="0x1")["logs"]), 1)

    @unittest.skipUnless(pathlib.Path(TANDEM).with_name("predeploys.json").exists(),
                         "no predeploys.json beside tandem (make programs, with npm)")
    def test_the_well_known_deployer(self):
        dev, create2 = self.dev, "0x4e59b44847b379578588920ca78fbf26c0b4956c"
        self.assertEqual(len(dev("eth_call", {"to": create2, "data": data(0) + creation(NOTE)[2:]}, "latest")), 42)


class Hashes(Case):
    def assert_ethereums(self, node, *numbers):
        for number in numbers:
            block = node.block(number)
            self.assertEqual(node("web3_sha3", node("debug_getRawHeader", hex(number))), block["hash"], number)
            self.assertEqual(block["parentHash"], node.block(number - 1)["hash"] if number else data(0))
            for name in "hash", "extraData":
                self.assertEqual(node("eth_getBlockByHash", block[name], False), block)

    def test_from_block_0_through_settings_ranges_and_reverts(self):
        dev = self.dev
        dev("hardhat_setPrevRandao", data(77))
        dev("hardhat_setCoinbase", STRANGER)
        dev("evm_setBlockGasLimit", hex(20_000_000))
        send(dev, deploy(dev, NOTE))
        taken = dev.snapshot()
        for step in 1, 2:
            dev("anvil_mine", 1000, step)
            dev("anvil_setNextBlockBaseFeePerGas", 1234)
            self.assert_ethereums(dev, 0, 1, 2, 3, *range(995, 1003))
            dev("anvil_rollback", 100)
            send(dev, BOB)
            self.assert_ethereums(dev, 902, 903)
            self.assertEqual(dev("anvil_metadata")["latestBlockHash"], dev.block()["hash"])
            lost = dev.block(900)["hash"]
            dev.revert(taken)
            taken = dev.snapshot()
            self.assertIsNone(dev("eth_getBlockByHash", lost, False))

    def test_a_long_range_has_them_at_its_end(self):
        dev, first = self.dev, 10**6 - 65536
        dev("anvil_mine", 10**6)
        self.assert_ethereums(dev, first, first + 1, 10**6 - 1, 10**6)
        self.assertEqual(dev.block(first - 1)["extraData"], "0x")

    def test_a_fork_goes_on_from_its_origin(self):
        seen = deploy(self.dev, SURROUNDINGS)
        self.dev("anvil_mine", 2)
        fork, call = self.start("--fork", self.dev), ("eth_call", {"to": seen, "data": data(1)}, "0x3")
        self.assertEqual(fork(*call), self.dev(*call))
        send(fork, BOB)
        self.assert_ethereums(fork, 3, 4)
        self.assertEqual(fork.block(4)["mixHash"], fork("web3_sha3", fork.block(3)["extraData"]))
        self.assertEqual(fork("anvil_metadata")["forkedNetwork"]["forkBlockHash"], self.dev.block(3)["hash"])

    def test_version_3_stays_as_it_was(self):
        old = self.start("--protocol", 3)
        note = deploy(old, NOTE)
        for node in old, self.start("--fork", old):
            block = node.block(int(send(node, note)["blockNumber"], 16))
            self.assertEqual((block["tandem"]["protocolVersion"], block["extraData"], block["transactionsRoot"]),
                             ("0x3", "0x", block["tandem"]["payloadRoot"]))
        self.dev("anvil_loadState", old("anvil_dumpState"))
        self.assertEqual(self.dev("eth_getCode", note, "latest"), old("eth_getCode", note, "latest"))
        self.assert_ethereums(self.dev, 1, 2)
        for flags in ("--protocol", 2), ("--protocol", 5), ("--protocol", 3, "--fork", old):
            self.assertIn("--protocol", run(TANDEM, "dev", "--port", 0, *flags, code=64).stderr)

    def test_a_block_counts_a_code_once(self):
        for node, is_shared in (self.dev, True), (self.start("--protocol", 3), False):
            note = deploy(node, NOTE)
            node("evm_setAutomine", False)
            for _ in range(2):
                node("eth_sendTransaction", {"to": note})
            node("evm_mine")
            charged = sum(int(one["tandem"]["nativeUsed"], 16) for one in node("eth_getBlockReceipts", "latest"))
            self.assertEqual(int(node.block()["tandem"]["nativeUsed"], 16) < charged, is_shared)


class Forks(Case):
    def test_a_fork_of_a_fork(self):
        dev = self.dev
        note, seen, twin = deploy(dev, NOTE), deploy(dev, SURROUNDINGS), open_twin(dev)
        old = send(dev, note, data=data(1))
        last = send(dev, note, data=data(2))
        unseen = send(dev, note, data=data(3))
        fork = self.start("--fork", dev, "--fork-block", 6)
        self.assertEqual((fork.block(), fork.block(7), fork.storage(note, 0)), (dev.block(6), None, 2))
        self.assertIsNone(fork("eth_getTransactionReceipt", unseen["transactionHash"]))
        self.assertIsNone(fork("eth_getBlockByHash", unseen["blockHash"], False))
        taken = fork.snapshot()
        own = send(fork, note, data=data(4))
        send(fork, twin, data=calldata("transfer(address,uint256)", BOB, 2))
        second = self.start("--fork", fork, "--chain-id", 5)
        self.assertEqual((second.storage(note, 0), second.balance(BOB, token=twin), dev.storage(note, 0)), (4, 2, 3))
        self.assertEqual(second("tandem_getDataMode", twin), "committee")
        self.assertEqual(second("eth_getTransactionReceipt", old["transactionHash"]), old)
        self.assertEqual(second("eth_call", {"to": note}, {"blockHash": old["blockHash"]}), data(1))
        self.assertEqual(second("trace_transaction", old["transactionHash"]),
                         dev("trace_transaction", old["transactionHash"]))
        newest = send(second, note)
        self.assertEqual(second.logs(note), [receipt["logs"][0] for receipt in (old, last, own, newest)])
        self.assertEqual(second.logs(STRANGER), [])
        self.assertEqual(words(send(second, seen, data=data(8))["logs"][0]["data"])[5], int(dev.block(2)["hash"], 16))
        self.assertEqual(len(second("eth_feeHistory", "0x8", "latest", [50])["reward"]), 8)
        self.assertEqual((second("eth_chainId"), second("anvil_metadata")["forkedNetwork"]["chainId"]), ("0x5", 271828))
        self.assertIn("after the fork", second.refusal("trace_filter", {"fromBlock": "0x1"}))
        self.assertIn("can be taken back", fork.refusal("anvil_rollback", 3))
        self.assertEqual((fork.revert(taken), fork.storage(note, 0)), (True, 2))

    def test_the_fee_history_reaches_across_the_fork(self):
        send(self.dev, BOB, maxPriorityFeePerGas=hex(5 * 10**9), maxFeePerGas=hex(10**10))
        fork, question = self.start("--fork", self.dev), ("eth_feeHistory", "0x5", "latest", [50])
        self.assertEqual(fork(*question), self.dev(*question))
        for node in fork, self.dev:
            node("anvil_setNextBlockBaseFeePerGas", "0x1234")
        self.assertEqual(fork(*question)["baseFeePerGas"][-1], "0x1234")
        for node in fork, self.dev:
            send(node, BOB, maxPriorityFeePerGas="0x7", maxFeePerGas=hex(10**10))
        self.assertEqual(fork(*question), self.dev(*question))
        self.assertEqual(fork(*question)["reward"], [["0x0"], [hex(5 * 10**9)], ["0x7"]])

    def test_an_unlocked_account_loses_its_delegation(self):
        self.dev.set_code(BOB, "0xef0100" + PLACE[2:])
        self.dev("evm_mine")
        self.assertEqual(self.start("--fork", self.dev)("eth_getCode", BOB, "latest"), "0x")

    def test_resets(self):
        dev, note = self.dev, deploy(self.dev, NOTE)
        send(dev, note, data=data(1))
        other = self.start()
        taken = other.snapshot()
        other("hardhat_reset", {"forking": {"jsonRpcUrl": str(dev)}})
        self.assertEqual((other.height(), other.storage(note, 0), other.revert(taken)), (2, 1, False))
        other("anvil_reset", {"forking": {"blockNumber": 1}})
        self.assertEqual((other.height(), other.storage(note, 0)), (1, 0))
        self.assertIn("no such block", other.refusal("anvil_reset", {"forking": {"blockNumber": 9}}))
        self.assertIn("no such block", other.refusal("anvil_setRpcUrl", str(self.start())))
        other("anvil_setRpcUrl", f"{dev}/another")
        self.assertEqual(other("eth_getCode", note, "latest"), NOTE)
        other("anvil_reset", {"forking": {"blockNumber": None}})  # as viem sends it
        self.assertEqual((other.height(), other("eth_getCode", note, "latest")), (0, "0x"))
        for method, mines in ("anvil_reset", False), ("hardhat_reset", True):
            other("evm_setIntervalMining", 60_000)
            other(method)
            self.assertEqual([other("anvil_getAutomine"), other("anvil_getIntervalMining") is None], [mines] * 2)

    def test_the_forked_chain_goes_away(self):
        with Dev(TANDEM) as gone:
            note = deploy(gone, NOTE)
            fork = self.start("--fork", f"{gone}/secret-key-1234567890")
            send(fork, BOB)
        refusal = fork.refusal("eth_sendTransaction", {"to": note, "gas": "0x20000"})
        self.assertIn("the forked chain", refusal)
        self.assertNotIn("secret", refusal)
        self.assertEqual((fork.height(), fork.pool(), send(fork, BOB)["status"]), (2, [], "0x1"))

    def test_beside_a_validator(self):
        """It refuses the test methods, can be forked, and charges the same."""
        net = self.enterContext(Network(TANDEM))
        net.up("--l1", "off", "-n", 1, "--block-interval", 50)
        node, own = net.l2, methods("testnet/dev") - methods("node/rpc")
        self.assertGreater(len(own), 100)
        self.assertEqual({node.reply(method)["error"]["code"] for method in own}, {-32601})
        self.assertEqual(node("eth_accounts"), [])
        self.assertIn("anvil", run(TANDEM, "config", "check", "--home", net.home(), "--rpc.namespaces=eth,anvil",
                                   code=78).text())
        until("version 4", lambda: net.protocol() == 4)
        program = assemble(TANDEM, self.enterContext(scratch()) / "loop",
                           "li t0, 50000; 1: addi t0, t0, -1; bnez t0, 1b")
        key, chains = Key(FIRST_KEY), [node, self.dev]

        def on_all(to, text):
            raw = key.signed(unsigned(key.nonce, to, 0, 10**6, bytes.fromhex(text[2:])))
            key.nonce += 1
            receipts = [chain.receipt(chain("eth_sendRawTransaction", raw), every=0.02) for chain in chains]
            for receipt in receipts:
                self.assertEqual((receipt["status"], receipt["gasUsed"], receipt["tandem"]),
                                 ("0x1", receipts[0]["gasUsed"], receipts[0]["tandem"]))
            return receipts[0]
        native, note, seen = (on_all(None, code)["contractAddress"]
                              for code in (program, creation(NOTE), creation(SURROUNDINGS)))
        old = on_all(note, data(1))
        chains.append(fork := self.start("--fork", node))
        self.assertGreater(int(on_all(native, "0x")["tandem"]["nativeUsed"], 16), 100_000)
        on_all(note, data(2))
        on_all(seen, data(2))
        self.assertEqual(fork("eth_getTransactionReceipt", old["transactionHash"]), old)
        self.assertEqual(fork.logs(note)[1]["data"], data(1))

    def test_a_node_that_cannot_be_forked(self):
        net = self.enterContext(Network(TANDEM))
        net.make_homes("-n", 1, "--block-interval", 50)
        for namespaces, advice in ("eth", "rpc.namespaces"), ("eth,tandem", "storage.archive"):
            for journal in net.home().rglob("*.window"):  # with it goes the state of earlier blocks
                journal.unlink()
            with net.start_node(0, f"--rpc.namespaces={namespaces}") as node:
                node.until("blocks", lambda: net.head() > 2)
                self.assertIn(advice, run(TANDEM, "dev", "--port", 0, "--fork", net.l2, "--fork-block", 1, code=69,
                                          timeout=60).stderr)


class BadInput(Case):
    def test_refusals_say_why_and_change_nothing(self):
        dev = self.dev
        dev.set_code(PLACE, TOKEN)
        dev.set_code(BOB, REVERTS)
        typed = {"types": {"EIP712Domain": [], "A": [{"name": "x", "type": "int8"}]}, "primaryType": "A", "domain": {}}
        before = dev("anvil_dumpState"), dev.block()
        for text, *call in (
                ("want an address", "anvil_setBalance", "0x1", "0x1"),
                ("whole number", "anvil_setBalance", ALICE, "-1"),
                ("whole number", "anvil_setBalance", ALICE, hex(2**256)),
                ("whole number", "anvil_setBalance", ALICE, 1e30),
                ("whole number", "evm_increaseTime", 1.5),
                ("256 bits", "anvil_addBalance", ALICE, hex(2**256 - 1)),
                ("at most", "hardhat_setNonce", ALICE, hex(2**64)),
                ("even number", "anvil_setCode", ALICE, "0x1"),
                ("built into", "anvil_setCode", BRIDGE, "0x00"),
                ("required argument 2", "anvil_setStorageAt", PLACE, "0x0"),
                ("below 2^53", "hardhat_mine", hex(2**52), "0x10"),
                ("lower than previous", "evm_setTime", 1),
                ("below 2^128", "anvil_setNextBlockBaseFeePerGas", hex(2**128)),
                ("at least 21000", "evm_setBlockGasLimit", "0x0"),
                ("true or false", "evm_setAutomine", "no"),
                ("no slot", "anvil_dealERC20", ALICE, BOB, "0x1"),
                ("anvil_dumpState", "anvil_loadState", "0x1f8b"),
                ("balance", "anvil_loadState",
                 "0x" + json.dumps({ALICE: {"nonce": "0x1", "code": "0x"}}).encode().hex()),
                ("URL of a chain", "anvil_reset", {"forking": {"blockNumber": 1}}),
                ("http://", "anvil_reset", {"forking": {"jsonRpcUrl": "ws://localhost"}}),
                ("no fork", "anvil_setRpcUrl", str(dev)),
                ("--chain-id", "anvil_setChainId", 1),
                ("tandem testnet up", "eth_getProof", ALICE, [], "latest"),
                ("anvil_impersonateAccount", "eth_sendTransaction", {"from": STRANGER}),
                ("not an eoa", "eth_sendTransaction", {"from": BOB, "to": ALICE}),
                ("insufficient funds", "eth_sendTransaction", {"to": STRANGER, "value": hex(10**5 * ETHER)}),
                ("intrinsic gas", "eth_sendTransaction", {"to": STRANGER, "gas": "0x1"}),
                ("16777216", "eth_sendTransaction", {"to": STRANGER, "gas": hex(TX_GAS_MAX + 1)}),
                ("chainId", "eth_sendTransaction", {"to": STRANGER, "chainId": "0x1"}),
                ("can sign", "eth_sign", STRANGER, "0x"),
                ("typed data", "eth_signTypedData_v4", ALICE, "{"),
                ("x: it is missing", "eth_signTypedData_v4", ALICE, typed | {"message": {"x": 128}}),
                ("primaryType", "eth_signTypedData_v4", ALICE, typed | {"primaryType": "B"})):
            with self.subTest(call):
                self.assertIn(text, dev.refusal(*call))
        self.assertEqual((dev("anvil_dumpState"), dev.block(), dev.pool()), (*before, []))
        self.assertFalse(dev.revert("0x9"))

    def test_every_method_answers_any_arguments(self):
        """None may reach for the database that a node has, here or on a fork."""
        tx = send(self.dev, BOB)["transactionHash"]
        call, block = {"to": BOB}, self.dev.block()["hash"]
        lists = ([], [tx], [block], [block, "0x0"], ["0x1"], ["0x0", "0x0", 1], ["latest", False], ["pending"], [{}],
                 [None], [BOB], [BOB, "0x0"], [BOB, [], "0x1"], [call], [call, "0x0"], [call, "pending"],
                 [tx, ["trace"]], [[], 1])
        for node in self.start("--fork", self.dev), self.dev:
            for method in sorted(methods("node/rpc") | methods("testnet/dev")):
                if not re.search("reset|rollback|revert|IntervalMining", method):
                    codes = {reply.get("error", {}).get("code") for reply in node.replies(method, lists)}
                    self.assertNotIn(-32603, codes, method)

    def test_the_command_line(self):
        for code, text, *flags in ((64, "--port takes", "--port", 65536), (64, "--chain-id takes", "--chain-id", 0),
                                   (64, "needs --fork", "--fork-block", 1), (64, "no effect", "--rpc.gas_cap=1"),
                                   (69, "--port 0", "--port", self.dev.socket[1]),
                                   (69, "the forked chain", "--fork", f"http://{free_address()}"),
                                   (69, "no such block", "--fork", self.dev, "--fork-block", 5)):
            self.assertIn(text, run(TANDEM, "dev", *flags, code=code).stderr)
        with Process(TANDEM, "dev", "--port", 0, "--timestamp", 1000, "--allowed-host", "a,chain") as process:
            url = process.says(r"listening on (http://127\.0\.0\.1:\d+)")[1]
            self.assertEqual([exchange(url, request("eth_sendTransaction", {"to": BOB}), {"Host": name})[0]
                              for name in ("chain", "other")], [200, 403])
            pages = {"http://localhost:3000": 200, "http://127.0.0.1:5173": 200, "http://[::1]:80": 200,
                     "https://chain": 200, "chrome-extension://wallet": 200, "https://stranger.example": 403,
                     "http://localhost.stranger.example": 403, "http://203.0.113.7:80": 403, "null": 403}
            self.assertEqual({page: exchange(url, request("eth_chainId"), {"Origin": page})[0] for page in pages},
                             pages)
            process.says(r"block 1  0x\w{64}  21000 gas  success")
            self.assertIn(b'"timestamp":"0x3e8"', exchange(url, request("eth_getBlockByNumber", "0x0"))[1])


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
