#!/usr/bin/env python3
"""The client of L1 against a real Ethereum node that is made to misbehave, and against false ones.

    test_client.py L1_DRIVE

Chain and contract are drive.py's.  Each test ends with what counts: the word was taken by exactly one transaction of ours."""
import json
import shutil
import sys
import threading
import time
import unittest

from tests.lib.anvil import NO_ANVIL
from tests.lib.counted import run_counted, skip_unless
from tests.lib.paths import ANVIL
from tests.settlement.drive import DRIVE, FINAL, Case, Chain, Drive, data
from tools.lib.abi import GWEI
from tools.lib.process import run
from tools.lib.rpc import fetch
from tools.lib.server import Server, error, response
from tools.lib.waiting import scaled, until

BUSY = 10


class Proxy(Server):
    """An endpoint before a node: `mode` says what it does to answers."""

    def __init__(self, url, mode="honest", tls=None):
        self.behind, self.mode, self.release = url, mode, threading.Event()
        super().__init__(self.answer, keep_alive=True, tls=tls)

    def __exit__(self, *_):
        self.release.set()
        super().__exit__()

    def answer(self, to):
        question = to.call
        if self.mode == "hang":
            self.release.wait(scaled(30))
            return
        if self.mode == "down":
            to.close_connection = True
            return
        reply, status = fetch(self.behind, question), 200
        if self.mode == "garbage":
            reply = b"<html>" + b"[" * 100000
        elif self.mode == "busy":
            status = 429
        elif self.mode == "picky" and question["method"] == "eth_getLogs":
            span = question["params"][0]
            if int(span["toBlock"], 16) - int(span["fromBlock"], 16) >= 3:
                reply = response(question, error("query exceeds max block range 3", -32005))
        elif self.mode == "lie":
            reply = self.lie(question, json.loads(reply))
        elif self.mode == "behind" and question["method"] == "eth_getBlockByNumber" and question["params"][0] == "latest":
            head = json.loads(reply)["result"]["number"]
            question["params"][0] = hex(int(head, 16) - 2)
            reply = fetch(self.behind, question)
        if self.mode != "huge":
            to.reply(reply, status)
            return
        to.send_response(status)
        to.send_header("Content-Length", str(1 << 40))
        to.end_headers()
        while not self.release.is_set():
            to.wfile.write(bytes(1 << 20))

    @staticmethod
    def lie(question, reply):
        """Everything happened, long ago, and is final."""
        if question["method"] == "eth_getBlockByNumber" and reply.get("result"):
            reply["result"]["number"] = hex(int(reply["result"]["number"], 16) + 1000)
        elif question["method"] == "eth_getTransactionCount":
            reply["result"] = "0xff"
        elif question["method"] == "eth_getTransactionReceipt":
            reply["result"] = None
        elif question["method"] == "eth_sendRawTransaction":
            reply = response(question, {"result": "0x" + "00" * 32})
        return reply


class Client(Case):
    def test_once(self):
        with Chain() as chain, Drive([chain.url], self.path) as drive:
            self.assertEqual(drive.said, "ready")
            self.assertEqual(drive.add(chain, "one", 7), 0)
            self.assertEqual(drive.add(chain, "one", 8), 9, "the same intent")
            self.assertEqual(drive.get("one")[:2], ["waiting", "open"])
            self.assertEqual(drive.step(), 0)
            self.assertEqual(drive.get("one")[0], "sent")
            chain.mine()
            self.assertEqual(drive.step(), 0)
            self.assertEqual(drive.get("one")[:3], ["mined", "open", "1"])
            chain.mine(FINAL)
            self.assertEqual(drive.step(), 0)
            stage, outcome, _, sent, block, gas = drive.get("one")
            self.assertEqual((stage, outcome), ("finished", "done"))
            receipt = chain("eth_getTransactionReceipt", sent)
            self.assertEqual((int(receipt["blockNumber"], 16), int(receipt["gasUsed"], 16)), (int(block), int(gas)))
            self.assertEqual(chain.takes(7), (1, 1))

    def test_one_after_the_other(self):
        with Chain() as chain, Drive([chain.url], self.path) as drive:
            drive.add(chain, "one", 1)
            drive.add(chain, "two", 2, "one")
            self.assertEqual(drive.add(chain, "x", 3, "nobody"), 8)
            drive.step()
            self.assertEqual([drive.get(k)[0] for k in ("one", "two")], ["sent", "waiting"])
            self.assertTrue(self.finish(chain, drive, "one", "two"))
            self.assertEqual((chain.takes(1), chain.takes(2)), ((1, 1), (1, 1)))

    def test_blob(self):
        with Chain() as chain, Drive([chain.url], self.path, options=(1,)) as drive:
            self.assertEqual(drive.add(chain, "one", 1, "-", "blob"), 0)
            drive.add(chain, "two", 2)
            drive.step()
            until("anvil has loaded the trusted setup", lambda: drive.step() == 0 and chain.pending())
            self.assertEqual([drive.get(k)[0] for k in ("one", "two")], ["sent", "waiting"], "one kind at a time")
            first = chain.pending()[0]
            self.assertEqual((first["type"], len(first["blobVersionedHashes"])), ("0x3", 1))
            until("a raise", lambda: chain.dear() or drive.step() or drive.json("state")["raised"])
            # What a busy anvil did not take in time is sent again at the next step.
            second = until("the second", lambda: drive.step() == 0 and
                           [t for t in chain.pending() if t["hash"] != first["hash"]])[0]
            for fee in ("maxFeePerGas", "maxPriorityFeePerGas", "maxFeePerBlobGas"):
                self.assertGreaterEqual(int(second[fee], 16), 2 * int(first[fee], 16))
            self.assertTrue(self.finish(chain, drive, "one", "two"))
            self.assertEqual((chain.takes(1), chain.takes(2)), ((1, 1), (1, 1)))

    def test_somebody_else_was_first(self):
        with Chain() as chain, Drive([chain.url], self.path) as drive:
            chain("eth_sendTransaction", {"from": chain.other, "to": chain.contract, "data": data(5)})
            chain.mine()
            drive.add(chain, "five", 5)
            drive.step()
            self.assertEqual(drive.get("five")[0], "refused")
            drive.ask("need five no")
            drive.step()
            self.assertEqual(drive.get("five")[:2], ["finished", "not_needed"])
            self.assertEqual(chain.transactions(), [], "nothing was paid")

    def test_reverted(self):
        """Somebody else is first between our question and our block."""
        with Chain() as chain, Drive([chain.url], self.path) as drive:
            drive.add(chain, "five", 5)
            drive.add(chain, "six", 6, "five")
            drive.step()
            chain("eth_sendTransaction", {"from": chain.other, "to": chain.contract, "data": data(5),
                                          "maxPriorityFeePerGas": hex(50 * GWEI), "maxFeePerGas": hex(99 * GWEI)})
            self.assertTrue(self.finish(chain, drive, "five", "six"))
            self.assertEqual((drive.get("five")[1], drive.get("six")[1]), ("reverted", "blocked"))

    def test_killed_at_every_action(self):
        """Before each action of a life with two intents and a raise, then restarted until the end."""
        with Chain() as chain:
            for at in range(1, 60):
                path, words = self.path.with_name(f"{at}.db"), (1000 * at, 1000 * at + 1)
                with Drive([chain.url], path, options=(1,), L1_DIE_AT=str(at)) as drive:
                    for word in words:
                        drive.add(chain, str(word), word)
                    drive.step()
                    chain.dear()
                    survived = self.finish(chain, drive, *words)
                    raised = survived and drive.json("state")["raised"]
                if not survived:
                    with Drive([chain.url], path, options=(1,)) as drive:
                        for word in words:
                            drive.add(chain, str(word), word)
                        self.assertTrue(self.finish(chain, drive, *words))
                with self.subTest(at):
                    self.assertEqual([chain.takes(word) for word in words], [(1, 1)] * 2)
                if survived:
                    break
            self.assertTrue(survived)
            self.assertGreaterEqual(raised, 2)
            self.assertGreater(at, 15)

    def test_reorgs(self):
        for depth in (1, 2, 7):
            path = self.path.with_name(f"{depth}.db")
            with self.subTest(depth), Chain() as chain, Drive([chain.url], path) as drive:
                chain.mine(FINAL)
                drive.add(chain, "one", 1)
                drive.step()
                chain.mine(depth)
                drive.step()
                before = drive.get("one")
                self.assertEqual(before[0], "mined")
                chain("anvil_reorg", depth, [])
                for pending in chain.pending():
                    chain("anvil_dropTransaction", pending["hash"])
                self.assertEqual(chain.transactions(), [])
                drive.step()
                self.assertEqual(drive.get("one")[0], "sent")
                self.assertEqual([t["hash"] for t in chain.pending()], [before[3]], "the same bytes")
                self.assertTrue(self.finish(chain, drive, "one"))
                self.assertEqual(chain.takes(1), (1, 1))

    def test_snapshot_and_revert(self):
        with Chain() as chain, Drive([chain.url], self.path) as drive:
            snapshot = chain("evm_snapshot")
            drive.add(chain, "one", 1)
            drive.step()
            chain.mine(3)
            drive.step()
            self.assertEqual(drive.get("one")[0], "mined")
            self.assertTrue(chain("evm_revert", snapshot))
            self.assertTrue(self.finish(chain, drive, "one"))
            self.assertEqual(chain.takes(1), (1, 1))

    def test_dropped(self):
        with Chain() as chain, Drive([chain.url], self.path, options=(300,)) as drive:
            drive.add(chain, "one", 1)
            drive.step()
            sent = drive.get("one")[3]
            self.assertEqual([t["hash"] for t in chain.pending()], [sent])
            chain("anvil_dropTransaction", sent)
            chain.mine(2)
            time.sleep(0.4)
            drive.step()
            self.assertEqual([t["hash"] for t in chain.pending()], [sent], "the same bytes")
            self.assertTrue(self.finish(chain, drive, "one"))
            self.assertEqual(chain.takes(1), (1, 1))

    def test_nonce_used_by_somebody_else(self):
        with Chain() as chain, Drive([chain.url], self.path, options=(300,)) as drive:
            drive.add(chain, "one", 1)
            drive.add(chain, "two", 2)
            drive.step()
            stolen = chain.pending()[0]
            chain("anvil_dropTransaction", stolen["hash"])
            chain("eth_sendTransaction", {"from": chain.sender, "to": chain.other, "nonce": stolen["nonce"]})
            self.assertTrue(self.finish(chain, drive, "one", "two"))
            self.assertEqual((chain.takes(1), chain.takes(2)), ((1, 1), (1, 1)))
            self.assertEqual(drive.json("state")["stolen"], 1)

    def test_fees_times_fifty(self):
        with Chain() as chain, Drive([chain.url], self.path, options=(200, 100)) as drive:
            drive.add(chain, "one", 1)
            drive.step()
            first = chain.pending()[0]
            chain.dear()
            time.sleep(0.3)
            drive.add(chain, "two", 2)
            drive.step()
            self.assertTrue(drive.json("state")["too_dear"])
            self.assertEqual(drive.get("two")[0], "waiting")
            raised = chain.pending()[0]
            self.assertEqual((raised["nonce"], raised["input"]), (first["nonce"], first["input"]))
            self.assertEqual(int(raised["maxFeePerGas"], 16), 100 * GWEI)
            chain("anvil_setNextBlockBaseFeePerGas", hex(GWEI))
            self.assertTrue(self.finish(chain, drive, "one", "two"))
            self.assertEqual((chain.takes(1), chain.takes(2)), ((1, 1), (1, 1)))


class Events(Case):
    def emit(self, chain, *words):
        """One block with an event for each word."""
        for word in words:
            chain("eth_sendTransaction", {"from": chain.other, "to": chain.contract, "data": data(word)})
        chain.mine()
        return chain.height()

    def read(self, drive):
        """Events as "block:word", the position after them, and how the last step ended."""
        events, position = [], None
        while True:
            words = drive.ask("read").split()
            if "next" in words:
                at = words.index("next")
                events, position, words = events + words[:at], words[at + 1:at + 3], words[at + 3:]
            if words[0] == "end":
                return events, position, int(words[1])

    def test_final_ones_in_order_and_once(self):
        with Chain() as chain, Drive([chain.url], self.path) as drive:
            drive.ask("watch", chain.contract, 0)
            first, second = self.emit(chain, 3, 1), self.emit(chain, 2)
            self.assertEqual(self.read(drive)[0], [], "not final yet")
            chain.mine(FINAL)
            third = self.emit(chain, 9)
            events, position, _ = self.read(drive)
            self.assertEqual(events, [f"{first}:3", f"{first}:1", f"{second}:2"])
            self.assertEqual(self.read(drive), ([], None, 0))
            chain.mine(FINAL)
            with Drive([chain.url], self.path.with_name("other")) as again:
                again.ask("watch", chain.contract, *position)
                again.ask("spoil")
                self.assertEqual(self.read(again)[2], BUSY, "events are missing")
                self.assertEqual(self.read(again)[0], [f"{third}:9"])

    def test_a_node_that_takes_small_questions_only(self):
        with Chain() as chain, Proxy(chain.url, "picky") as proxy, Drive([proxy.url], self.path) as drive:
            blocks = [self.emit(chain, word) for word in range(1, 9)]
            chain.mine(FINAL)
            drive.ask("watch", chain.contract, 0)
            self.assertEqual(self.read(drive)[0], [f"{b}:{w}" for w, b in enumerate(blocks, 1)])

    def test_what_was_final_is_no_more(self):
        with Chain() as chain, Drive([chain.url], self.path) as drive:
            snapshot = chain("evm_snapshot")
            self.emit(chain, 1)
            chain.mine(FINAL)
            drive.ask("watch", chain.contract, 0)
            self.assertEqual(self.read(drive)[2], 0)
            chain("evm_revert", snapshot)
            self.emit(chain, 2)
            chain.mine(2 * FINAL)
            self.assertEqual(self.read(drive), ([], None, 5))
            self.assertEqual(self.read(drive), ([], None, 5), "until somebody has looked at it")


class Endpoints(Case):
    def test_outage(self):
        with Chain() as chain, Proxy(chain.url) as proxy, Drive([proxy.url], self.path) as drive:
            drive.add(chain, "one", 1)
            proxy.mode = "down"
            self.assertEqual(drive.step(), BUSY)
            self.assertEqual(drive.step(), BUSY)
            seen = drive.json("endpoints")[0]
            self.assertEqual((seen["unreachable"], seen["resting"]), (1, 1), "left alone for a while")
            proxy.mode = "honest"
            time.sleep(0.6)
            self.assertEqual(drive.step(), 0)
            proxy.mode = "down"
            chain.mine()
            self.assertEqual(drive.step(), BUSY)
            proxy.mode = "honest"
            time.sleep(0.6)
            self.assertTrue(self.finish(chain, drive, "one"))
            self.assertEqual(chain.takes(1), (1, 1))

    def test_one_of_three_is_bad(self):
        counted = {"lie": "outvoted", "hang": "late", "garbage": "garbage", "huge": "too_long", "busy": "status",
                   "down": "unreachable", "behind": None}
        with Chain() as chain:
            for number, (mode, trouble) in enumerate(counted.items()):
                with self.subTest(mode), Proxy(chain.url, mode) as bad, \
                        Drive([bad.url, chain.url, chain.url + "/"], self.path.with_name(mode)) as drive:
                    drive.add(chain, "one", 100 + number)
                    self.assertTrue(self.finish(chain, drive, "one"))
                    self.assertEqual(chain.takes(100 + number), (1, 1))
                    seen = drive.json("endpoints")
                    if trouble:
                        self.assertGreater(seen[0][trouble], 0)
                        self.assertEqual([e[trouble] for e in seen[1:]], [0, 0])

    def test_no_quorum(self):
        with Chain() as chain, Proxy(chain.url, "lie") as liar, \
                Drive([liar.url, chain.url], self.path) as drive:
            drive.add(chain, "one", 1)
            self.assertEqual(drive.step(), BUSY)
            self.assertEqual(drive.get("one")[0], "waiting")

    def test_settings(self):
        for urls, quorum, part in ((["ftp://user:secret@x"], 0, "not an address"), (["http://x"], 2, "cannot agree")):
            with self.subTest(part):
                done = run(DRIVE, ",".join(urls), quorum, self.path, code=1)
                self.assertIn(part, done.stdout)
                self.assertNotIn("secret", done.stdout)

    @unittest.skipIf(shutil.which("openssl") is None, "no openssl to make a certificate with")
    def test_tls(self):
        key, certificate = (str(self.path.with_name(name)) for name in ("key", "certificate"))
        run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes",
            "-keyout", key, "-out", certificate, "-subj", "/CN=test", "-addext", "subjectAltName=IP:127.0.0.1")
        with Chain() as chain, Proxy(chain.url, tls=(certificate, key)) as proxy:
            with Drive([proxy.url], self.path) as drive:
                self.assertIn("certificate", drive.ask("head latest"), "signed by nobody that we know")
            with Drive([proxy.url], self.path, SSL_CERT_FILE=certificate) as drive:
                self.assertTrue(drive.ask("head latest").startswith(f"{FINAL} 0x"))


if __name__ == "__main__":
    skip_unless(ANVIL, NO_ANVIL)
    sys.exit(run_counted(__name__))
