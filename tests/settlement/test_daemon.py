#!/usr/bin/env python3
"""`tandem settle` on the contracts of protocol version 2: data, freezes, competing proofs and rewards.

    test_daemon.py TANDEM L1_BATCHES [--l1 geth] [TEST...]

The chain is that of upgraded.py. The class Proving has a new local network instead, and one real proof."""
import json
import signal
import sys
import threading
import unittest

from testnet.l1.geth.beacon import Beacon
from tests.lib.anvil import ETHEREUM, RETURNS_TRUE, Anvil
from tests.lib.blobs import blobs_on, without_anvil_blobs
from tests.lib.counted import run_counted, skip_unless
from tests.lib.endpoint import Endpoint
from tests.lib.geth_l1 import GethL1
from tests.lib.network import PROOF_S, PROVER, Network
from tests.lib.paths import ANVIL, CONTRACTS
from tools.lib.abi import ETHER, GWEI, calldata
from tools.lib.process import Process, run
from tools.lib.server import error
from tools.lib.waiting import until
from tests.settlement.upgraded import (BATCHES, CHAIN, CHOSEN, CHUNK, DAY_S, DEPLOYER, L1, PATIENCE_S, STRANGER, TANDEM,
                                       Case)


class Osaka(Case):
    def publish(self, data):
        chunk = (len(data), self.l1("web3_sha3", "0x" + data.hex()), 0, 0, b"", data)
        self.send(calldata("publish((uint32,bytes32,bytes32,bytes32,bytes,bytes)[])", [chunk]))

    def test_a_chunk_is_found_thousands_of_blocks_before_its_commit(self):
        data = self.add(500)
        self.publish(data)
        for _ in range(42):
            self.l1.mine(100, 1)
        self.settle()
        self.committed()
        self.assertNotIn(data, self.sent("commit")[0].data)
        self.endpoint.quirk = lambda method, params: method == "eth_call" and params[0]["data"].startswith(
            calldata("publishedUntil((uint32,bytes32,bytes32,bytes32))")) and error("not served")
        self.assert_published(data, url=self.endpoint.url)

    def test_short_data_is_calldata_and_long_data_blobs_with_the_rest_ahead(self):
        short, long = self.add(400), self.add(13 * CHUNK + 100)
        self.settle()
        self.wait("the short batch", lambda: self.l1.read(CHAIN, "status()")[0] == 4)
        self.wait("two transactions before any block", lambda: len(self.sent("publish")) == 2, mining=False)
        self.committed()
        self.assertEqual((self.blobs("publish"), self.blobs("commit")), ([6, 1], [0, 6]))
        self.assertIn(long[-100:], self.sent("commit")[1].data)
        self.assert_published(short, number=3)
        self.assert_published(long)

    def test_blobs_are_read_from_a_beacon_api_or_a_node_and_checked(self):
        data = self.add(500)
        self.settle("--l1.data", "blobs")
        self.committed()
        self.stop()
        self.assertEqual(self.blobs("commit"), [1])
        blob = blobs_on(self.l1)[-1]
        wrong = blob._replace(data=blob.data[:-2] + ("00" if blob.data[-2:] != "00" else "01"))
        self.endpoint.quirk = without_anvil_blobs
        for route in Beacon.routes:
            with Beacon([wrong, blob]) as beacon:
                beacon.routes = [route]
                self.assert_published(data, beacon.url, url=self.endpoint.url)
        with Beacon([wrong]) as beacon, Endpoint(self.l1.url) as node:
            node.quirk = lambda method, _: {"result": "0x" + data[::-1].hex()}
            failed = self.fetch(beacon.url, node.url, url=self.endpoint.url)
            self.assertIn("no source has chunk 0 of batch 3", failed.stderr)
            node.quirk = lambda method, _: method == "tandem_getChunk" and {"result": "0x" + data.hex()}
            self.assert_published(data, beacon.url, node.url, url=self.endpoint.url)

    def test_the_data_of_a_secret_batch_outlives_its_blobs(self):
        self.add(500)
        secret = self.add(CHUNK + 600)
        self.settle("--l1.data", "blobs")
        self.committed()
        self.stop()
        mark = self.home / "data/l1/kept"
        unchecked = mark.read_bytes()
        self.prove(4)
        self.settle()
        self.wait("finality", lambda: self.l1.read(CHAIN, "status()")[2] == self.count)
        self.stop()
        mark.write_bytes(unchecked)
        (self.home / f"data/l1/batches/{4:020}").unlink()
        self.mine(121)
        self.endpoint.quirk, chunks = without_anvil_blobs, self.home / "data/l1/chunks"
        self.settle()
        self.process.says("T1428.*l1.beacon names no source")
        self.stop()
        follower = ["start", "--node.role=follower", *self.ports.listening(0), "--p2p.peers="]
        for command in (["settle"], follower):
            mark.write_bytes(unchecked)
            self.assertIn("no source has chunk 0", self.fetch(url=self.endpoint.url).stderr)
            with Beacon(blobs_on(self.l1)) as beacon, Process(
                    TANDEM, *command, "--home", self.home, "--l1.endpoints", self.endpoint.url,
                    "--l1.beacon", beacon.url) as keeper:
                keeper.says("kept the data.*batch=4 chunks=2")
            self.assert_published(secret, url=self.endpoint.url)
            self.assertEqual(len(list(chunks.iterdir())), 2)
            for path in chunks.iterdir():
                path.write_bytes(path.read_bytes()[::-1])

    def test_a_lost_blob_starts_no_search_and_is_found_once_published_again(self):
        data = self.add(500)
        self.settle("--l1.data", "blobs")
        self.committed()
        self.stop()
        self.l1.mine(40)
        ranges = []

        def watch(method, params):
            if method == "eth_getLogs" and len(params[0]["topics"]) > 1:  # by a chunk's hash
                ranges.append(int(params[0]["toBlock"], 16) - int(params[0]["fromBlock"], 16) + 1)
            return without_anvil_blobs(method, params)
        self.endpoint.quirk = watch
        self.assertIn("l1.beacon names no source", self.fetch(url=self.endpoint.url).stderr)
        self.assertEqual(ranges, [1])
        newest = calldata("publishedUntil((uint32,bytes32,bytes32,bytes32))")
        for refusal, says in (("header not found", "a source does not answer for.*header not found"),
                              ("not served", "a source does not answer for.*not served")):
            self.endpoint.quirk = lambda method, params, text=refusal: watch(method, params) or (
                method == "eth_call" and params[0]["data"].startswith(newest) and error(text))
            self.assertRegex(self.fetch(url=self.endpoint.url).stderr, says)
        self.endpoint.quirk = watch
        del ranges[1:]
        self.publish(data)
        self.l1.mine(40, 1)
        self.assert_published(data, url=self.endpoint.url)
        self.assertEqual(ranges, [1, 1, 1])

    def test_a_slow_source_of_blobs_holds_no_round_and_a_failed_one_is_asked_again(self):
        chain_id, released = 271828, threading.Event()
        self.addCleanup(released.set)
        beacon = self.enterContext(Beacon([], quirk=lambda _: released.wait() and (500, {})))
        self.endpoint.quirk = without_anvil_blobs
        self.add(400)
        (self.home / f"data/l1/cursors/{3:020}").unlink()
        self.settle("--l1.data", "blobs", "--l1.beacon", beacon.url)
        self.committed()
        self.prove(3)
        self.wait("finality", lambda: self.l1.read(CHAIN, "status()")[2] == self.count)
        missing, = self.l1.read(self.peer("bridge"), "unbacked(uint64)", chain_id)
        self.send(calldata("payIn(uint64)", chain_id), to=self.peer("bridge"), value=missing)
        self.wait("a request for the blob", lambda: beacon.asked)
        self.add(400)
        self.committed()
        self.assertEqual(len(beacon.asked), 1)
        self.assertNotIn("T1427", self.process.text())
        released.set()
        self.process.says("T1427.*HTTP status 500")
        beacon.blobs, beacon.quirk = blobs_on(self.l1), None
        self.wait("the reward", lambda: self.l1.read(self.peer("rewards"), "burned(uint64)", chain_id) == [3 * GWEI])

    def test_a_stale_chunk_is_published_again_and_a_fresh_one_is_not(self):
        data = self.add(2 * CHUNK + 400)
        self.endpoint.refuse = lambda tx: len(tx.data) > CHUNK + 1000 and "insufficient funds"  # the commit
        self.settle("--l1.data", "calldata")
        self.wait("a chunk is ahead", lambda: self.endpoint.rejected)
        self.stop()
        self.assertEqual(self.blobs("publish"), [0])
        for path in (self.home / "l1").glob("*.db*"):
            path.unlink()
        self.mine(7 * DAY_S + 1)
        self.endpoint.refuse = None
        self.settle("--l1.data", "calldata")
        self.committed()
        self.assertEqual((self.blobs("publish"), self.blobs("commit")), ([0, 0], [0]))
        self.assert_published(data)

    def test_blobs_outlive_a_kill_and_a_reorg(self):
        data = self.add(5000)
        self.settle()
        self.committed()
        self.stop()
        commit, = self.sent("commit")
        self.l1.reorg(1)
        self.assertEqual((commit.blobs, self.l1.read(CHAIN, "status()")[0]), (1, 3))
        self.settle()
        self.committed()
        self.assertEqual([(tx.nonce, tx.blobs) for tx in self.sent("commit")], [(commit.nonce, 1)])
        self.assert_published(data)

    def test_calldata_takes_over_where_pools_refuse_blobs(self):
        data = self.add(5000)
        self.endpoint.refuse = lambda tx: tx.blobs > 0 and "transaction type not supported"
        self.settle()
        self.committed()
        self.assertEqual(self.blobs("commit"), [0])
        self.assertRegex(self.process.text(), "T1425.*take no blobs|take no blobs.*T1425")
        self.assert_published(data)

    def test_calldata_takes_over_where_blobs_cannot_be_estimated_or_cost_more(self):
        def without_blobs(method, params):
            if method == "eth_estimateGas" and params[0].pop("blobVersionedHashes", None):
                return self.endpoint.forward(method, params)
            return None

        def dear_blobs(method, params):
            if method != "eth_feeHistory":
                return None
            answer = self.endpoint.forward(method, params)
            answer["result"]["baseFeePerBlobGas"][-1] = hex(90 * GWEI)
            return answer

        for self.endpoint.quirk in (without_blobs, dear_blobs):
            self.add(5000)
            self.settle()
            self.committed()
            self.stop()
        self.assertEqual((self.blobs("commit"), self.process.text().count("T1425")), ([0, 0], 1))

    def test_one_unknown_error_or_busy_fee_history_does_not_choose_calldata(self):
        def twice(failing, answer):
            """An estimate is two requests: at its block, and at the endpoint's head."""
            answers = [answer] * 2
            return lambda method, params: method == failing and answers and (
                method == "eth_feeHistory" or "blobVersionedHashes" in params[0]) and answers.pop()

        for self.endpoint.quirk in (twice("eth_estimateGas", error("something went wrong")),
                                    twice("eth_feeHistory", error("request timed out"))):
            self.add(5000)
            self.settle()
            self.committed()
            self.stop()
        self.assertEqual((self.blobs("commit"), self.process.text().count("T1425")), ([1, 1], 0))

    def test_what_a_stranger_left_out_of_a_version_1_batch_is_published(self):
        data = self.add(CHUNK + 5000, version=1)
        self.commit_without_data()
        self.assertIn("committed without its data", self.fetch().stderr)
        self.settle()
        self.wait("its data and cursor", lambda: len(self.sent("publish")) == 4)
        own = self.add(CHUNK + 9000, version=1)  # in pieces ahead of its commit
        self.committed()
        self.wait("the next cursor", lambda: len(self.sent("publish")) == 5)
        self.mine()
        self.assert_published(data, number=3)
        self.assert_published(own)

    def test_data_is_found_after_a_stranger_dropped_a_batch_and_committed_it_without(self):
        first = self.fetch(number=1).stdout.split()[0]
        self.mine(3601)
        self.send(calldata("dropUnproven()"))
        self.count = 2
        self.commit_without_data()
        self.assertEqual(self.fetch().stdout.split()[:1], [first])

    def test_commits_go_on_in_a_fault_freeze_and_stop_in_a_closed_era(self):
        self.send(calldata("faultFreeze()"), self.peer("council"))
        self.add(400)
        self.settle()
        self.committed()
        self.assertIn("frozen on L1", self.process.text())
        self.send(calldata("resume()"), self.peer("governor"))
        self.send(calldata("closeEra()"), self.peer("governor"))
        self.add(400)
        self.wait("the reason", lambda: "era 0 is closed on L1" in self.process.text())
        self.assertEqual(len(self.sent("commit")), 1)

    def test_the_standing_has_freezes_the_era_and_old_and_new_pending_upgrades(self):
        def standing():
            return json.loads(run(BATCHES, "standing", self.net, 0, self.l1.url).stdout)

        def schedule(salt):
            types = "address,uint256,bytes,bytes32,bytes32"
            self.send(calldata(f"schedule({types},uint256)", 1, 0, 6 * 32, 0, salt, DAY_S, 0), DEPLOYER, scheduler)
            return self.l1.read(timelock, f"hashOperation({types})", 1, 0, 5 * 32, 0, salt, 0)[0]

        timelock = self.peer("governor")
        scheduler = self.l1.address(self.peer("council"), "scheduler()")
        self.assertIn("disable entry 1", standing()["call"])
        end, = run(TANDEM, "gov", "list", "--json", "--home", self.home, "--l1", self.l1.url).json()["operations"]
        self.send(calldata("cancel(bytes32)", end["id"]), DEPLOYER, scheduler)
        self.assertEqual(standing(), {"closed": 0, "frozen": 0, "backed": 0, "complete": 1, "upgrades": 0, "call": ""})
        schedule(1)
        self.l1("anvil_mine", hex(70))
        schedule(2)
        self.send(calldata("cancel(bytes32)", schedule(3)), DEPLOYER, scheduler)
        self.send(calldata("closeEra()"), timelock)
        self.send(calldata("faultFreeze()"), self.peer("council"))
        self.assertEqual(standing(), {"closed": 1, "frozen": 1, "backed": 0, "complete": 1, "upgrades": 2,
                                      "call": f"0x{1:040} send 0wei, and call no function"})

    def test_a_cursor_is_dropped_with_its_proof_also_if_l1_fails_just_then(self):
        chain_id, rewards, bridge = 271828, self.peer("rewards"), self.peer("bridge")
        distribute, proofs = calldata("distribute(uint64,bytes)"), calldata("proofs()")
        trials, asked, failed = [], [], []

        def hold_back(method, params):
            if method == "eth_estimateGas" and params[0]["data"].startswith(distribute):
                trials.append(params[0]["data"])
                return error("not now")

        def fail_once(method, params):
            if method == "eth_call" and params[0]["data"] == calldata("nextProof(uint64)", chain_id):
                asked.append(params)
            elif method == "eth_call" and params[0]["data"] == proofs and asked and not failed:
                failed.append(params)
                return error("not now")
        self.endpoint.quirk = hold_back
        self.settle()
        for number in (3, 4):
            self.add(400)
            self.committed()
            self.prove(number)
            self.wait("finality", lambda: self.l1.read(CHAIN, "status()")[2] == self.count)
        self.wait("a cursor", lambda: trials)
        missing, = self.l1.read(bridge, "unbacked(uint64)", chain_id)
        self.send(calldata("payIn(uint64)", chain_id), to=bridge, value=missing)
        self.process.send_signal(signal.SIGSTOP)
        self.send(trials[-1], to=rewards)  # a stranger is first
        self.endpoint.quirk = fail_once
        self.process.send_signal(signal.SIGCONT)
        self.wait("the reward", lambda: self.l1.read(rewards, "burned(uint64)", chain_id) == [4 * GWEI])
        self.assertTrue(failed)

    def test_a_reward_follows_although_the_status_was_a_block_ahead_of_the_proof(self):
        """While anvil mines, it may answer a call at the previous block from the new state."""
        proof_of = calldata("proofOf(uint64)", self.l1.read(CHAIN, "proofs()")[1])  # the next one
        finalized_at, lagged = 2 + 6 * 64 - 1, []

        def lag_once(method, params):
            if method == "eth_call" and params[0]["data"].startswith(proof_of) and not lagged:
                proof = self.endpoint.forward(method, params)["result"]
                if proof[finalized_at] == "1":
                    lagged.append(proof)
                    return {"result": proof[:finalized_at] + "0" + proof[finalized_at + 1:]}
        missing, = self.l1.read(self.peer("bridge"), "unbacked(uint64)", 271828)
        self.send(calldata("payIn(uint64)", 271828), to=self.peer("bridge"), value=missing)
        self.endpoint.quirk = lag_once
        self.add(400)
        self.settle("--l1.data", "calldata")
        self.committed()
        self.prove(3)
        self.wait("the wrong answer", lambda: lagged)
        self.wait("the reward", lambda: self.l1.read(self.peer("rewards"), "burned(uint64)", 271828) == [3 * GWEI])
        self.assertIn("its answers do not fit together", self.process.text())

    def test_rewards_get_the_cursor_of_a_finalized_proof_once_the_chain_is_backed(self):
        chain_id, rewards, bridge = 271828, self.peer("rewards"), self.peer("bridge")
        for number in (3, 4):
            self.add(400)
            if number == 3:
                self.settle(*self.l1.blob_flags)
            else:
                (self.home / f"data/l1/cursors/{number:020}").unlink()  # then it comes from L1
            self.committed()
            self.prove(number)
            self.wait("finality", lambda: self.l1.read(CHAIN, "status()")[2] == self.count)
            missing, = self.l1.read(bridge, "unbacked(uint64)", chain_id)
            if missing:
                self.assertEqual(self.l1.read(rewards, "burned(uint64)", chain_id), [0])
                self.send(calldata("payIn(uint64)", chain_id), to=bridge, value=missing)
            self.wait("the reward", lambda: self.l1.read(rewards, "burned(uint64)", chain_id) == [number * GWEI])
        self.assertNotIn("would refuse", self.process.text())


@unittest.skipIf(L1 == "geth", "this geth takes blobs only with Osaka's proofs")
class Prague(Case):
    FORK = "prague"

    def test_blobs_are_sent_with_the_proofs_that_the_pool_takes(self):
        data = self.add(5000)
        self.endpoint.refuse = lambda tx: tx.cell_proofs and "unexpected eip-7594 sidecar before osaka"
        self.settle()
        self.committed()
        self.add(5000)
        self.committed()
        self.assertEqual((self.blobs("commit"), len(self.endpoint.rejected)), ([1, 1], 1))
        self.assert_published(data, number=3)


class Proving(Case):
    BENEFICIARY = "0x00000000000000000000000000000000000000b1"

    @classmethod
    def setUpClass(cls):
        """Runs a network without a prover until two batches follow the one that consumes a request and the
        fee floor, which the first commit requests."""
        net = cls.enterClassContext(Network(TANDEM, l1=L1))
        cls.net, l2 = net.dir, net.l2

        def consumer():
            last = l2("tandem_getBatch", hex(consumer.next))
            consumer.next += last is not None and last["inboxTo"] != "0x2"
            return last is not None and last["inboxTo"] == "0x2"

        net.up("--prover", "cpu", "--epoch-length", 64, "--block-interval", 250)
        net.stop("services", PROVER, signal.SIGKILL)
        until("the contracts", lambda: l2("tandem_l1Contracts")["registry"], PATIENCE_S)
        until("the first batch", lambda: l2("tandem_getBatch", "0x0"), PATIENCE_S)
        net.l1.submit(STRANGER, CHAIN, calldata("request(uint8,address,uint64,bytes)", 0, 0xD0, 50_000, b""), ETHER,
                      300_000)
        consumer.next = 0
        until("a batch with a request", consumer, PATIENCE_S)
        cls.consumer = consumer.next
        until("the batches after it", lambda: net.status()["committed"] > cls.consumer + 2, PATIENCE_S)
        before, after = (int(l2("tandem_getBatch", hex(cls.consumer + n))["lastBlock"], 16) for n in (0, 2))
        cls.blocks_of_two = after - before
        net.testnet("down")
        cls.l1 = cls.enterClassContext(GethL1(folder=cls.net / "l1/geth", period=0) if L1 == "geth" else
                                       Anvil(*ETHEREUM, "--no-mining", "--load-state", cls.net / "l1/state.json"))

    def setUp(self):
        self.home, self.process = self.net / "n0", None
        for path in (self.home / "l1").glob("*.db*"):
            path.unlink()
        self.forget_proofs()
        self.endpoint = self.enterContext(Endpoint(self.l1.url))
        self.addCleanup(self.stop)

    def forget_proofs(self):
        data = self.home / "data"
        for path in (*data.glob("jobs.db*"), data / "l1/proving", data / "l1/status.json"):
            path.unlink(missing_ok=True)

    def proving(self):
        path = self.home / "data/l1/status.json"
        proving = json.loads(path.read_text())["proving"] if path.exists() else None
        return proving and proving["stage"] != "planning" and proving["batches"]

    def settle_in_proofs_of(self, blocks):
        self.stop()
        self.settle("--prover.batch_blocks", str(blocks), "--prover.takeover_after", "0s",
                    "--l1.beneficiary", self.BENEFICIARY)

    def test_a_proof_meets_an_escape_round_and_outlives_a_shorter_proof_and_a_drop(self):
        verifier = self.l1.address(self.peer("verifierHub"), "programOf(uint64)", 2)
        code = self.l1("eth_getCode", verifier, "latest")
        self.settle_in_proofs_of(1)
        self.wait("a proof of one batch", lambda: self.proving() == [0, 0])
        self.mine(601)
        self.send(calldata("escape()"))
        self.wait("a proof that consumes what is overdue", lambda: self.proving() == [0, self.consumer])

        first = self.consumer + 1
        self.stop()
        self.l1("anvil_setCode", verifier, RETURNS_TRUE)
        self.prove(self.consumer)
        self.forget_proofs()  # the next one, of one batch, is planned already
        self.settle_in_proofs_of(self.blocks_of_two)
        self.wait("a proof of the next two", lambda: self.proving() == [first, first + 1])
        self.stop()
        self.mine()
        self.prove(first)
        self.l1("anvil_setCode", verifier, code)
        committed = self.l1.read(CHAIN, "status()")[0]
        self.mine(3601)
        self.send(calldata("dropUnproven()"))
        not_open = {"error": {"code": 3, "message": "execution reverted", "data": calldata("EpochNotOpen()")}}
        self.endpoint.quirk = lambda method, params: (  # nobody commits them again
            method == "eth_estimateGas" and params[0]["data"].startswith(self.selector("commit")) and not_open)
        self.settle_in_proofs_of(self.blocks_of_two)
        with Process(TANDEM, "prover", "work", "--home", self.home):
            self.wait("the proof", lambda: (self.home / f"data/l1/proofs/{first:020}").exists(), False, PROOF_S)
        self.wait("L1 takes it", lambda: self.l1.read(CHAIN, "status()")[:2] == [committed, first + 2])
        last = self.l1.read(CHAIN, "proofs()")[1] - 1
        self.assertEqual(self.l1.read(CHAIN, "proofOf(uint64)", last)[2], int(self.BENEFICIARY, 16))
        self.wait("its reward", lambda: self.l1.read(self.peer("rewards"), "nextProof(uint64)", 271828) == [last + 1])


if __name__ == "__main__":
    skip_unless(ANVIL and CONTRACTS.exists(), "it needs anvil and the compiled contracts (`make l1-daemon`)")
    unittest.defaultTestLoader.testNamePatterns = [f"*{name}*" for name in CHOSEN] or None
    sys.exit(run_counted(__name__))
