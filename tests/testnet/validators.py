#!/usr/bin/env python3
"""Validators come and go on a local network with an L1, which takes the batches of every set, with their data whatever its size.
Nothing is proven here: where a finalized batch is needed, L1 is told what `finalize` would have written."""
import json
import re
import sys
import unittest

from tests.lib.anvil import cast
from tests.lib.committee import PUBLISHED
from tests.lib.counted import run_counted
from tests.lib.validators import info, mode, validator
from tests.lib.walk import arguments, network
from tools.lib.abi import ETHER, calldata, topic
from tools.lib.rpc import Refused
from tools.lib.waiting import wait_for

OPTIONS = arguments(__doc__)
LEAVER, LIAR, JOINER, SECOND = 1, 2, 4, 5
MESSENGER = f"0x{0x8002:040x}"
FINAL_EPOCH_SLOT = 7  # tests/settlement/l1/layout.txt


class Validators(unittest.TestCase):
    def read(self, contract, *call):
        return self.l1("eth_call", {"to": self.contracts[contract], "data": cast("calldata", *call)}, "latest")

    def committed(self, block=None):
        """The batch of that block, or of the next one, once L1 has it."""
        name = {"blockNumber": block or hex(self.l2.height() + 1)}
        wait_for("a batch on L1", lambda: (self.l2("tandem_getBatch", name) or {}).get("stage") == "committed")
        batch = self.l2("tandem_getBatch", name)
        self.assertEqual(self.read("chain", "batchHash(uint64)", batch["number"]), batch["hash"])
        return batch

    def test_validators_come_and_go(self):
        self.net = net = self.enterContext(network(OPTIONS, proves=False))
        net.begin("--prover", "off", "--block-interval", 250, "--stake", 1, "--spare", 2)
        self.dir, self.l1, self.l2, self.contracts = net.dir, net.l1, net.l2, net.contracts
        wait_for("the contracts", lambda: net.l2("tandem_l1Contracts")["registry"])
        self.check_refusals()
        self.check_join()
        self.check_exit()
        self.check_slash()
        self.check_data()
        self.check_withdrawal()

    def test_a_large_stake_joins_in_two_steps_and_keeps_encryption_on(self):
        net = self.enterContext(network(OPTIONS, proves=False))
        net.begin("--prover", "off", "--block-interval", 250, "--spare", 1)
        wait_for("encryption", lambda: net.node_status(JOINER).get("envelopes", {}).get("offered"))
        net.testnet("fault", "partition", "n0,n1,n2,n3", "/", f"n{JOINER}")
        net.restart_node(JOINER)
        wait_for("the node is behind", lambda: net.node_status(JOINER).get("syncing"))
        join = net.start("validator", "join", "--stake", 3 * ETHER, "--home", net.home(JOINER))
        net.await_text(join, "until this home's node has caught up")
        net.testnet("fault", "clear", "--all")
        self.assertIn("in two steps", join.finish().text())
        wait_for("all of its stake", lambda: [one["stake"] for one in net.node_status()["validators"]] == [3] * 5)
        wait_for("that epoch's keys", lambda: net.node_status()["envelopes"]["keyed_stake"] == 15)
        self.assertNotIn("encryption is off", net.log(0).split("encryption is on", 1)[1])

    def check_refusals(self):
        self.assertEqual((mode(self.net, JOINER), info(self.net, JOINER)["l1State"]), ("follower", "unknown"))
        for stake, why in ((1, "TooLittle"), (2 * ETHER, "AllowanceExceeded"), (11 * ETHER, "too little for stake and gas")):
            self.assertIn(why, validator(self.net, JOINER, "join", "--stake", stake, code=1))
        self.assertIn("not registered", validator(self.net, JOINER, "exit", code=1))
        self.assertIn("no evidence", validator(self.net, 0, "slash"))
        with self.assertRaisesRegex(Refused, calldata("DataTooLong()"), msg="more than a block takes"):
            self.read("chain", "request(uint8,address,uint64,bytes)", 1, MESSENGER, 0, "0x" + "00" * (16 * 1024 + 1))

    def check_join(self):
        """Killed with its transaction in L1's pool."""
        with self.l1.paused(), self.net.start("validator", "join", "--stake", ETHER, "--home", self.net.home(JOINER)):
            wait_for("a stake in the pool", lambda: hex(ETHER) in json.dumps(self.l1.pool()))
        validator(self.net, JOINER, "join", "--stake", ETHER)
        self.net.testnet("fault", "restart", f"n{JOINER}")
        wait_for("it signs", lambda: mode(self.net, JOINER) == "active")
        self.assertGreaterEqual(len(self.committed()["certificate"]["signatures"]), 4)
        told = info(self.net, JOINER)
        self.assertEqual((told["l1Stake"], told["l1FirstSet"], told["l1Signs"]), (str(ETHER), 1, True))
        self.assertEqual([int(self.read("chain", "setOf(uint64)", told["l1FirstEpoch"] - i), 16) for i in (1, 0)], [0, 1])

    def check_exit(self):
        self.assertIn("Unauthorized", validator(self.net, LEAVER, "exit", "--sender", self.dir / "l1/deployer", code=1))
        self.assertIn("keep the node running", validator(self.net, LEAVER, "exit"))
        self.assertIn("KeyUsed", validator(self.net, LEAVER, "join", "--stake", ETHER, code=1))
        wait_for("it follows", lambda: mode(self.net, LEAVER) == "follower")
        for node in range(6):
            self.net.testnet("fault", "restart", f"n{node}")
        wait_for("all are back", lambda: [mode(self.net, n) for n in (0, LEAVER, JOINER)] == ["active", "follower", "active"])
        self.net.testnet("fault", "stop", "n3")  # no quorum without the newcomer
        self.committed()
        self.net.testnet("fault", "clear", "--all")
        self.assertFalse(info(self.net, LEAVER)["l1Signs"])

    def check_slash(self):
        self.net.testnet("fault", "byz", f"n{LIAR}", "equivocate")
        wait_for("evidence", lambda: "evidence of misbehaviour" in self.net.log(0))
        self.net.testnet("fault", "clear", "--all")
        self.assertRegex(validator(self.net, 0, "slash"), r"evidence \d+: done")
        told = info(self.net, LIAR)
        self.assertEqual((told["l1State"], told["l1Penalty"]), ("slashed", str(ETHER * 3 // 4)))
        self.assertRegex(validator(self.net, 0, "slash"), r"evidence \d+: not sent \(AlreadySlashed\)")
        validator(self.net, SECOND, "join", "--stake", ETHER)
        wait_for("another takes its place", lambda: (mode(self.net, LIAR), mode(self.net, SECOND)) == ("follower", "active"))
        self.committed()
        validator(self.net, SECOND, "join", "--stake", 2 * ETHER)
        self.assertEqual(info(self.net, SECOND)["l1Weight"], 2)

    def published(self, batch):
        """A batch's data: the chunks that L1 has recorded for it, from a node."""
        topics = [topic(PUBLISHED), None, batch["hash"]]
        (log,) = self.l1.logs(self.contracts["chain"], *topics)
        words = re.findall("." * 64, log["data"][2:])[2:]  # four for each record, the second its chunk's hash
        chunks = [self.l2("tandem_getChunk", "0x" + word) for word in words[1::4]]
        self.assertEqual([self.l1("web3_sha3", chunk)[2:] for chunk in chunks], words[1::4])
        return b"".join(bytes.fromhex(chunk[2:]) for chunk in chunks)

    def check_data(self):
        """Messages of 12 KB, all at once: more than a transaction on L1 carries."""
        raw = [cast("mktx", "--private-key", self.net.keys[0], "--chain", 271828, "--nonce", i, "--gas-limit", 1_000_000,
                    "--gas-price", 10**10, "--priority-gas-price", 1, "-r", self.l2,
                    MESSENGER, "sendToL1(bytes)", "0x" + f"{i + 1:02x}" * 12_000) for i in range(24)]
        sent = [self.l2("eth_sendRawTransaction", tx) for tx in reversed(raw)]
        receipt = wait_for("the messages", lambda: self.l2("eth_getTransactionReceipt", sent[12]))
        batch = self.committed(receipt["blockNumber"])
        self.assertGreater(len(self.published(batch)), 128 * 1024)
        self.assertLess(len(self.published(self.l2("tandem_getBatch", "0x0"))), 128 * 1024)
        self.check_message(batch, self.l2("tandem_getMessageProof", sent[12]))
        self.committed()

    def check_message(self, batch, proof):
        chain = self.contracts["chain"]
        call = ["contains(uint64,uint64,uint64,address,bytes,bytes32[16])",
                *(proof[name] for name in ("chainId", "batch", "index", "sender", "payload")), f"[{','.join(proof['path'])}]"]
        self.assertEqual(int(self.read("messageHub", *call), 16), 0)
        self.l1.send(chain, self.contracts["messageHub"],
                     calldata("publish(uint64,uint64,bytes32)", proof["chainId"], batch["number"], batch["messages"]))
        self.assertEqual(int(self.read("messageHub", *call), 16), 1)

    def check_withdrawal(self):
        self.l1.pass_time(60)
        self.assertIn("Locked", validator(self.net, LEAVER, "exit"))
        told = info(self.net, LEAVER)
        before = self.l1.balance(told["l1Owner"])
        self.l1.set_storage(self.net.chain, FINAL_EPOCH_SLOT, told["l1Epoch"])
        self.l1.mine()
        self.assertIn("paid out", validator(self.net, LEAVER, "exit"))
        self.assertGreater(self.l1.balance(told["l1Owner"]), before + ETHER * 9 // 10)


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
