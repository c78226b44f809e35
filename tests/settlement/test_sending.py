#!/usr/bin/env python3
"""The sender behind endpoints that are honest but limited, pruned or lagging.

    test_sending.py L1_DRIVE

Chain, contract and client are those of drive.py."""
import fcntl
import sqlite3
import sys

from tests.lib.anvil import NO_ANVIL
from tests.lib.counted import run_counted, skip_unless
from tests.lib.endpoint import Endpoint
from tests.lib.geth_errors import NO_HEADER, NO_STATE, RESERVED, REVERTED
from tests.lib.paths import ANVIL
from tests.settlement.drive import FINAL, Case, Chain, Drive, data
from tools.lib.abi import ETHER, GWEI, calldata
from tools.lib.server import error
from tools.lib.waiting import until


class Sending(Case):
    def setUp(self):
        super().setUp()
        self.chain = self.enterContext(Chain())

    def connect(self, quirk=None, refuse=None, **environment):
        self.endpoint = self.enterContext(Endpoint(self.chain.url, quirk, refuse))
        self.drive = self.enterContext(Drive([self.endpoint.url], self.path, options=(1,), **environment))
        return self.drive

    def add_data(self, key, size):
        self.assertEqual(self.drive.ask("add", key, "-", self.chain.other, "0x" + "ab" * size, 0), "0")

    def base_fee(self, gwei):
        self.chain("anvil_setNextBlockBaseFeePerGas", hex(gwei * GWEI))
        self.chain.mine()

    def lands(self, key):
        self.assertTrue(self.finish(self.chain, self.drive, key))
        self.assertEqual(self.drive.get(key)[1], "done")

    def test_gas_limits_are_estimated(self):
        self.connect().add(self.chain, "call", 1)
        self.add_data("piece", 120 << 10)
        self.lands("call")
        self.lands("piece")
        for key, sent in zip(("call", "piece"), self.endpoint.accepted):
            self.assertTrue(1 <= sent.gas / int(self.drive.get(key)[5]) <= 1.3, (key, sent.gas))

    def test_no_cap_of_a_fork_is_built_in(self):
        self.connect(lambda method, _: method == "eth_estimateGas" and {"result": hex(38_000_000)})
        self.drive.add(self.chain, "page", 1)
        self.drive.step()
        self.assertGreaterEqual(self.endpoint.accepted[0].gas, 38_000_000)

    def as_geth(self, method, params):
        """A call without fees runs at base fee 0."""
        free = method == "eth_estimateGas" and "maxFeePerGas" not in params[0]
        return free and self.endpoint.forward(method, [*params, None, {"baseFeePerGas": "0x0"}])

    def set_code(self, code):
        self.chain("anvil_setCode", self.chain.contract, "0x" + code)
        self.chain.mine()

    def test_estimates_offer_fees_and_a_poor_account_is_not_a_large_call(self):
        self.set_code("485f55")  # sstore(0, basefee)
        self.chain("anvil_setBalance", self.chain.sender, hex(30_000 * int(self.chain.block()["baseFeePerGas"], 16)))
        self.chain.mine()
        self.connect(self.as_geth).add(self.chain, "one", 1)
        self.assertIn("cannot pay for one", self.drive.ask("step"))
        self.assertEqual(self.drive.get("one")[0], "waiting")
        self.chain("anvil_setBalance", self.chain.sender, hex(ETHER))
        self.lands("one")

    def test_a_blob_call_offers_a_blob_fee_and_no_stale_revert_is_believed(self):
        asked = []

        def quirk(method, params):
            if method == "eth_estimateGas":
                asked.append(params[0])
                return NO_HEADER if len(params) > 1 else REVERTED

        self.connect(quirk).add(self.chain, "one", 1, "-", "blob")
        self.assertIn("from another block", self.drive.ask("step"))
        self.assertEqual({int(call["maxFeePerBlobGas"], 16) for call in asked}, {GWEI})

    def test_the_reserve_follows_the_price_of_a_slot(self):
        self.connect(self.estimates(50_000, 103_000)).add(self.chain, "one", 1, "-", "reserve")
        self.drive.step()
        self.assertEqual(self.endpoint.accepted[0].gas, (50_000 + 3 * 103_000) * 13 // 12)

    def estimates(self, call, slot):
        """Five bytes of a creation fill a slot."""
        return lambda method, params: method == "eth_estimateGas" and {
            "result": hex(call if "to" in params[0] else 200_000 + len(params[0]["data"]) // 10 * slot)}

    def test_an_implausible_price_of_a_slot_is_neither_used_nor_kept(self):
        self.connect()
        for word, slot in enumerate((2_000_000, 103_000)):
            self.endpoint.quirk = self.estimates(50_000, slot)
            self.drive.add(self.chain, str(word), word, "-", "reserve")
            self.drive.step()
        self.assertEqual([tx.gas for tx in self.endpoint.accepted], [50_000 * 13 // 12, 359_000 * 13 // 12])

    def test_a_price_of_a_slot_that_cannot_be_measured_again_expires(self):
        self.connect(self.estimates(50_000, 22_100)).step()
        self.assertEqual(self.drive.ask("slot", 0), "22100")
        self.endpoint.quirk = self.estimates(50_000, 0)
        self.assertEqual([self.drive.ask("slot", 2 * 3_600_000) for _ in range(2)], ["22100", "0"])
        self.endpoint.quirk = self.estimates(50_000, 103_000)
        self.assertEqual(self.drive.ask("slot", 0), "103000")

    def test_small_blocks_leave_a_reserve_at_osakas_price(self):
        self.chain("evm_setBlockGasLimit", hex(1_000_000))
        self.chain.mine()
        self.connect(self.estimates(50_000, 22_200))
        self.drive.add(self.chain, "small", 1, "-", "reserve")
        self.drive.step()
        self.assertEqual(self.endpoint.accepted[0].gas, (50_000 + 3 * 22_200) * 13 // 12)

    def test_a_ceiling_bounds_estimate_reserve_and_what_reverts_add(self):
        self.set_code("fe")  # burns all gas
        self.connect(self.estimates(100_000, 10_000))
        for word in range(3):
            self.drive.add(self.chain, str(word), word, "-", "reserve", 200_000)
            self.assertTrue(self.finish(self.chain, self.drive, str(word)))
        self.drive.add(self.chain, "dear", 3, "-", "reserve", 99_999)
        said = self.drive.ask("step")
        self.assertEqual([tx.gas for tx in self.endpoint.accepted], [g * 13 // 12 for g in (130_000, 200_000, 200_000)])
        self.assertIn("it needs 100000 gas, and may have 99999", said)

    def test_with_capped_estimates_a_revert_adds_gas_only_to_calls_with_a_reserve(self):
        self.set_code("fe")
        self.connect(self.estimates(100_000, 10_000), L1_CAPS_ESTIMATES="1")
        for word, more in enumerate(((), (), ("reserve", 200_000))):
            self.drive.add(self.chain, str(word), word, "-", *more)
            self.assertTrue(self.finish(self.chain, self.drive, str(word)))
        self.assertEqual([tx.gas for tx in self.endpoint.accepted], [g * 13 // 12 for g in (100_000, 100_000, 200_000)])
        self.assertEqual(["such call gets more" in self.drive.ask("why", key) for key in "12"], [False, True])

    def test_a_reserve_that_the_account_cannot_pay_takes_no_nonce(self):
        self.chain("anvil_setBalance", self.chain.sender, hex(200_000 * GWEI))
        self.chain.mine()
        self.connect(self.estimates(50_000, 900_000)).add(self.chain, "one", 1, "-", "reserve")
        self.assertIn("cannot pay", self.drive.ask("step"))
        self.assertEqual(self.drive.get("one")[0], "waiting")
        self.chain("anvil_setBalance", self.chain.sender, hex(ETHER))
        self.lands("one")

    def test_an_inner_call_that_the_balance_leaves_no_gas_for_is_lack_of_funds(self):
        def quirk(method, params):
            if method == "eth_estimateGas" and "maxFeePerGas" in params[0]:
                return {"error": {"code": 3, "message": "execution reverted", "data": calldata(name)}}

        self.connect(quirk)
        cases = [(name, 1, "waiting") for name in ("BadOpening(uint256)", "PaymentRefused()", "FailedCall()")]
        for word, (name, balance, stage) in enumerate((*cases, ("PaymentRefused()", ETHER, "refused"))):
            self.chain("anvil_setBalance", self.chain.sender, hex(balance))
            self.chain.mine()
            self.drive.add(self.chain, str(word), word)
            said = self.drive.ask("step")
            self.assertEqual((self.drive.get(str(word))[0], "cannot pay" in said), (stage, balance == 1), name)

    def prices_blobs(self, in_history, asked=None):
        """An endpoint that accepts every estimate; returns its URL."""
        def quirk(method, params):
            if method == "eth_estimateGas":
                self.offers.add(int(params[0]["maxFeePerBlobGas"], 16))
            history = {"baseFeePerGas": [hex(GWEI)], "baseFeePerBlobGas": [in_history and hex(in_history)]}
            result = {"eth_feeHistory": history, "eth_blobBaseFee": asked and hex(asked), "eth_estimateGas": "0xc350",
                      "eth_sendRawTransaction": data(0)}  # a blob would make anvil load its trusted setup
            return method in result and {"result": result[method]}

        return self.enterContext(Endpoint(self.chain.url, quirk)).url

    def test_one_endpoint_of_two_cannot_lower_the_blob_fee(self):
        for number, honest in enumerate(((5 * GWEI,), (None, 5 * GWEI))):
            self.offers, urls = set(), [self.prices_blobs(1), self.prices_blobs(*honest)]
            with self.subTest(honest), Drive(urls, self.path.with_name(f"{number}.db"), quorum=2) as drive:
                drive.add(self.chain, "one", 1, "-", "blob")
                drive.step()
                self.assertEqual(self.offers, {10 * GWEI})

    def test_one_endpoint_of_two_cannot_make_blobs_too_dear(self):
        self.offers, urls = set(), [self.prices_blobs(10**18), self.prices_blobs(1)]
        with Drive(urls, self.path.with_name("dear.db"), quorum=2) as drive:
            drive.add(self.chain, "one", 1, "-", "blob")
            drive.step()
            self.assertNotEqual(drive.get("one")[0], "waiting")

    def test_a_fee_that_the_estimate_finds_too_low_is_not_signed(self):
        def quirk(method, params):
            low = error("max fee per blob gas less than block blob gas fee")
            return method == "eth_estimateGas" and (low if "maxFeePerGas" in params[0] else {"result": hex(50_000)})

        self.connect(quirk).add(self.chain, "one", 1, "-", "blob")
        said = self.drive.ask("step")
        self.assertEqual(self.drive.get("one")[0], "waiting")
        self.assertIn("less than block blob gas fee", said)

    def test_a_call_that_ran_out_of_gas_gets_more(self):
        self.connect(lambda method, _: method == "eth_estimateGas" and {"result": hex(30_000)})
        self.drive.add(self.chain, "one", 1)
        self.assertTrue(self.finish(self.chain, self.drive, "one"))
        self.assertIn("out of gas at a limit of 32500", self.drive.ask("why", "one"))
        self.drive.add(self.chain, "again", 1)
        self.lands("again")

    def test_a_revert_in_a_block_has_its_reason_and_gets_no_more_gas(self):
        self.connect().add(self.chain, "one", 1)
        self.drive.step()
        code, reason = self.chain("eth_getCode", self.chain.contract, "latest"), calldata("Error(string)", b"paused")
        self.chain("anvil_setCode", self.chain.contract, "0x606480600a5f395ffd00" + reason[2:])  # reverts with that
        self.assertTrue(self.finish(self.chain, self.drive, "one"))
        self.assertIn('says "paused"', self.drive.ask("why", "one"))
        self.set_code(code[2:])
        self.drive.add(self.chain, "again", 2)
        self.lands("again")
        self.assertEqual(*(tx.gas for tx in self.endpoint.accepted))

    def test_fee_histories_need_not_be_alike(self):
        def says(tips, **more):
            history = {"baseFeePerGas": [hex(GWEI)] * 2, "reward": tips, **more}
            return Endpoint(self.chain.url, lambda method, _: method == "eth_feeHistory" and {"result": history})

        endpoints = [self.enterContext(e) for e in (
            says([[hex(2 * GWEI)]]), says([[], None, [hex(3 * GWEI)]], baseFeePerBlobGas=[None]), says([[hex(ETHER)]]))]
        with Drive([e.url for e in endpoints], self.path) as drive:
            drive.add(self.chain, "one", 1)
            drive.step()
        self.assertEqual(endpoints[0].accepted[0].tip, 3 * GWEI)

    def test_a_fee_cap(self):
        """Stated in ether, in wei, and not at all."""
        texts = ["tx fee (9.99 ether) exceeds the configured cap (0.25 ether)", "Transaction fee cap exceeded",
                 f"tx fee (9 wei) exceeds the configured cap ({ETHER // 4} wei)"]
        for number, text in enumerate(texts):
            with self.subTest(text):
                self.path = self.path.with_name(f"{number}.db")
                self.connect(refuse=lambda tx: tx.gas * tx.cap > ETHER // 4 and text)
                self.base_fee(40)
                self.add_data("piece", 120 << 10)
                self.drive.add(self.chain, "behind", number)
                for _ in range(4):
                    self.drive.step()
                self.assertTrue(self.endpoint.rejected)
                self.assertEqual(len(self.chain.pending()), 2)
                rejections = len(self.endpoint.rejected)
                self.drive.ask("resubmit")
                self.lands("behind")
                self.assertEqual(len(self.endpoint.rejected), rejections)

    def test_what_the_fee_cap_excludes_waits_without_a_nonce(self):
        self.connect(refuse=lambda tx: tx.gas * tx.cap > ETHER // 10 and "exceeds the configured cap (0.10 ether)")
        self.base_fee(12)
        self.add_data("first", 120 << 10)
        self.lands("first")
        self.base_fee(60)
        self.add_data("piece", 120 << 10)
        self.drive.add(self.chain, "small", 1)
        self.assertIn("fee cap", self.drive.ask("step"))
        self.assertEqual([self.drive.get(key)[0] for key in ("piece", "small")], ["waiting", "sent"])
        self.base_fee(1)
        self.lands("piece")

    def test_a_transaction_of_release_0_1_is_signed_again(self):
        """Its gas limit is in the intent; a fork has raised the calldata floor above it."""
        self.connect(lambda method, _: method == "eth_sendRawTransaction" and error("node is syncing"))
        self.drive.ask("add", "piece", "-", self.chain.other, "0x" + "ab" * 1000, 66_083)
        self.assertIn("node is syncing", self.drive.ask("step"))
        self.drive.process.kill()
        self.drive.process.wait()
        with sqlite3.connect(self.path) as db:
            self.assertEqual(db.execute("SELECT gas FROM txs").fetchall(), [(66_083,)])
            db.executescript("ALTER TABLE txs DROP COLUMN gas; ALTER TABLE txs DROP COLUMN cancels;"
                             "DROP TABLE anchor; PRAGMA user_version = 1")
        db.close()
        floor = 21000 + 64 * 1000
        self.connect(lambda method, _: method == "eth_estimateGas" and {"result": hex(floor)},
                     lambda tx: tx.gas < floor and "insufficient gas for floor data gas cost")
        self.lands("piece")
        self.assertEqual([tx.gas for tx in self.endpoint.rejected], [66_083])

    def test_what_no_pool_takes_frees_its_nonce(self):
        for number, refusal in enumerate(("oversized data: transaction size 50000, limit 32768", 413)):
            with self.subTest(refusal):
                self.path = self.path.with_name(f"{number}.db")
                self.connect(refuse=lambda tx: len(tx.data) > 32768 and refusal, L1_MAY_CANCEL="1")
                self.add_data("large", 50_000)
                self.drive.add(self.chain, "behind", number)
                self.lands("behind")
                self.assertEqual(self.drive.get("large")[:2], ["finished", "cancelled"])
                self.add_data("again", 50_000)
                self.assertIn("too large", self.drive.ask("step"))
                self.assertEqual(len(self.endpoint.rejected), 1)

    def test_every_obstacle_is_told(self):
        cases = [("eth_sendRawTransaction", "Upfront cost exceeds account balance", "cannot pay"),
                 ("eth_sendRawTransaction", "txpool is full", "txpool is full"),
                 ("eth_sendRawTransaction", "transaction underpriced", "underpriced"),
                 ("eth_estimateGas", "the method eth_estimateGas does not exist/is not available", "no gas estimate"),
                 ("eth_getTransactionReceipt", "transaction indexing is in progress", "indexing")]
        self.connect()
        for number, (failing, text, told) in enumerate(cases):
            with self.subTest(text):
                self.endpoint.quirk = lambda method, _: method == failing and error(text)
                self.drive.add(self.chain, str(number), number)
                self.drive.step()
                self.chain.mine()
                self.assertIn(told, self.drive.ask("step"))
                self.endpoint.quirk = None
                self.lands(str(number))
                self.assertEqual((self.drive.ask("step"), self.chain.takes(number)), ("0", (1, 1)))

    def test_an_endpoint_that_passes_nothing_on(self):
        self.connect(lambda method, _: method == "eth_sendRawTransaction" and {"result": data(0)})
        self.drive.add(self.chain, "one", 1)
        self.assertEqual(self.drive.ask("step"), "0")
        self.chain.mine(4)
        until("it is told", lambda: "no block of L1 has taken nonce 0" in self.drive.ask("step"), 20)

    def test_an_endpoint_without_block_argument_or_fee_history(self):
        def quirk(method, params):
            if method == "eth_feeHistory":
                return error("method not found", -32601)
            return method == "eth_estimateGas" and len(params) > 1 and error("too many arguments", -32602)

        self.connect(quirk).add(self.chain, "one", 1)
        self.lands("one")

    def test_an_estimate_from_before_the_contract_is_not_believed(self):
        def quirk(method, params):
            if method == "eth_estimateGas":
                return NO_HEADER if len(params) > 1 else {"result": hex(22000)}

        self.connect(quirk).add(self.chain, "one", 1)
        self.drive.step()
        self.assertEqual(self.endpoint.accepted, [])

    def test_a_revert_from_an_older_block_is_not_believed(self):
        def quirk(method, params):
            if method == "eth_estimateGas":
                return NO_HEADER if len(params) > 1 else REVERTED

        self.connect(quirk).add(self.chain, "one", 1)
        self.drive.ask("step")
        self.assertEqual(self.drive.get("one")[0], "waiting")

    def test_estimates_that_differ_and_one_that_lies(self):
        def says(gas):
            return Endpoint(self.chain.url, lambda method, _: method == "eth_estimateGas" and {"result": hex(gas)})

        urls = [self.enterContext(says(gas)) for gas in (1, 48_000, 48_600)]
        with Drive([e.url for e in urls], self.path) as drive:
            drive.add(self.chain, "one", 1)
            drive.step()
        self.assertEqual(urls[0].accepted[0].gas, 52_000)

    def only_recent_state(self, method, params):
        if method in ("eth_getTransactionCount", "eth_getBalance", "eth_call"):
            head = self.chain.block("latest")
            return params[1] != {"blockHash": head["hash"]} and NO_STATE

    def test_no_state_at_the_finalized_block(self):
        """Also a nonce that a stranger took, of which there is no receipt."""
        self.connect(self.only_recent_state).add(self.chain, "one", 1)
        self.lands("one")
        self.drive.add(self.chain, "two", 2)
        self.drive.step()
        stolen = self.chain.pending()[0]
        self.chain("anvil_dropTransaction", stolen["hash"])
        self.chain("eth_sendTransaction",
                   {"from": self.chain.sender, "to": self.chain.other, "nonce": stolen["nonce"]})
        self.lands("two")
        self.assertEqual((self.chain.takes(1), self.chain.takes(2)), ((1, 1), (1, 1)))

    def test_more_transactions_than_the_outbox_holds_while_finality_stalls(self):
        final = self.chain.block("finalized")

        def quirk(method, params):
            if params[:1] == ["finalized"]:
                return {"result": final}
            return method == "eth_getTransactionCount" and params[1] == {"blockHash": final["hash"]} and NO_STATE

        self.connect(quirk)
        for word in range(140):
            self.drive.add(self.chain, str(word), word)
        for _ in range(24):
            self.drive.step()
            self.chain.mine(6)
        self.assertEqual(self.chain.nonce(self.chain.sender), 140)
        self.assertEqual(self.drive.get("139")[0], "mined", "only as many as need room count as final")

    @staticmethod
    def no_index(method, _):
        return method == "eth_getTransactionReceipt" and {"result": None}

    def test_without_receipts_nothing_is_sent_twice(self):
        """Data passes every estimate.  First the endpoint has no index, then the process starts anew behind it."""
        self.connect(self.no_index)
        self.add_data("piece", 100)
        for _ in range(8):
            said = self.drive.ask("step")
            self.chain.mine(FINAL)
        self.assertIn("no receipt for nonce 0", said)
        self.drive.process.kill()
        self.drive.process.wait()
        self.connect(self.no_index)
        self.assertTrue(self.finish(self.chain, self.drive, "piece"))
        self.assertEqual((self.drive.get("piece")[1], len(self.chain.transactions())), ("unknown", 1))

    def test_a_receipt_that_is_pruned_after_it_was_seen(self):
        self.connect().add(self.chain, "one", 1)
        self.drive.step()
        self.chain.mine()
        self.drive.step()
        self.endpoint.quirk = self.no_index
        self.lands("one")

    def test_a_daemon_goes_on_without_a_pruned_receipt(self):
        pruned = {"error": {"code": 4444, "message": "pruned history unavailable"}}
        self.connect(L1_DAEMON="1").add(self.chain, "one", 1)
        self.drive.step()
        self.chain.mine()
        self.drive.step()
        self.endpoint.quirk = lambda method, _: method == "eth_getTransactionReceipt" and pruned
        self.lands("one")

    def test_a_refused_optional_request_holds_up_no_other(self):
        self.connect(lambda method, _: method in ("eth_feeHistory", "eth_getBalance") and 403)
        self.drive.add(self.chain, "one", 1)
        self.assertEqual((self.drive.ask("step"), len(self.endpoint.accepted)), ("0", 1))

    def pay(self, fee=2 * GWEI // 5):
        """As a wallet with the same key; by default for less than the sender's first offer, which is 0.63 gwei."""
        return self.chain("eth_sendTransaction", {"from": self.chain.sender, "to": self.chain.other, "nonce": "0x0",
                                                  "maxFeePerGas": hex(fee), "maxPriorityFeePerGas": hex(fee)})

    def assert_payment_outlasts_raises(self, payment):
        self.chain("evm_setBlockGasLimit", hex(20_000))  # blocks take nothing
        for _ in range(8):
            self.chain.mine(2)
            self.drive.step()
            self.drive.ask("resubmit")
        self.chain("evm_setBlockGasLimit", hex(60_000_000))
        self.assertIn("another program", self.drive.ask("step"))
        self.assertEqual(self.chain.pending()[0]["hash"], payment)
        self.lands("one")
        self.assertEqual([tx["input"] for tx in self.chain.transactions()], ["0x", data(1)])
        self.assertEqual(self.chain.transactions()[0]["hash"], payment)

    def test_a_waiting_payment_is_neither_replaced_nor_taken_for_a_gap(self):
        payment = self.pay()
        self.connect().add(self.chain, "one", 1)
        self.drive.step()
        self.assert_payment_outlasts_raises(payment)

    def test_a_payment_between_signing_and_sending(self):
        payments = []

        def quirk(_, params):
            if params[1:] == ["pending"] and not payments:
                payments.append(self.pay())
                return {"result": "0x0"}

        self.connect(quirk).add(self.chain, "one", 1)
        self.drive.step()
        self.assert_payment_outlasts_raises(payments[0])

    def test_a_payment_that_has_replaced_ours_is_not_outbid(self):
        self.connect().add(self.chain, "one", 1)
        self.drive.step()
        self.assert_payment_outlasts_raises(self.pay(GWEI))

    def test_a_failing_endpoint_is_no_empty_pool(self):
        self.connect(lambda _, params: params[1:] == ["pending"] and error("internal error")).add(self.chain, "one", 1)
        self.assertIn("no nonce for one", self.drive.ask("step"))
        self.assertEqual(self.endpoint.accepted, [])

    def test_the_gap_of_a_dropped_payment_is_filled(self):
        payment = self.pay()
        self.connect().add(self.chain, "one", 1)
        self.drive.step()
        self.chain("anvil_dropTransaction", payment)
        self.lands("one")
        self.assertEqual([tx["to"] for tx in self.chain.transactions()], [self.chain.sender, self.chain.contract])

    def test_a_pool_that_shows_a_payment_gets_nothing(self):
        """The other endpoint lacks the payment, or does not serve `pending`."""
        payment = self.pay()
        for number, pending in enumerate(({"result": "0x0"}, error("method not found", -32601))):
            def quirk(method, params):
                return {"result": data(0)} if method == "eth_sendRawTransaction" else "pending" in params and pending

            with self.subTest(pending), Endpoint(self.chain.url) as shows, Endpoint(self.chain.url, quirk) as other, \
                    Drive([shows.url, other.url], self.path.with_name(f"{number}.db"), options=(1,)) as drive:
                drive.add(self.chain, "one", 1)
                drive.step()
                drive.ask("resubmit")
                self.assertEqual([e.calls["eth_sendRawTransaction"] for e in (shows, other)], [0, (2, 0)[number]])
                self.assertEqual(self.chain.pending()[0]["hash"], payment)

    def test_one_endpoint_that_invents_a_payment_stops_nothing(self):
        def says(answer):
            return self.enterContext(Endpoint(self.chain.url, lambda _, params: "pending" in params and answer))

        for number, pending in enumerate((None, error("method not found", -32601))):
            urls = [says(answer).url for answer in ({"result": "0x9"}, pending, pending)]
            with self.subTest(pending), Drive(urls, self.path) as self.drive:
                self.drive.add(self.chain, str(number), number)
                self.lands(str(number))
        self.assertEqual(self.chain.nonce(self.chain.sender), 2)

    def lock(self, nonce):
        """As a command that is suspended; returns the file."""
        file = self.enterContext(self.path.with_name("nonces").open("w"))
        fcntl.lockf(file, fcntl.LOCK_EX, 1, nonce)
        return file.name

    def test_only_a_daemon_takes_a_locked_nonce_that_reaches_no_pool(self):
        locks = self.lock(0)
        with Drive([self.chain.url], self.path.with_name("command.db"), options=(1,), L1_LOCKS=locks) as command:
            command.add(self.chain, "two", 2)
            self.connect(L1_LOCKS=locks, L1_DAEMON="1").add(self.chain, "one", 1)
            self.drive.step()
            self.assertEqual(self.drive.get("one")[0], "waiting")
            for _ in range(8):
                command.step()
            self.assertEqual(command.get("two")[0], "waiting")
        self.lands("one")

    def test_a_daemon_fills_a_locked_gap(self):
        payment = self.pay()
        self.connect(L1_LOCKS=self.lock(0), L1_DAEMON="1").add(self.chain, "one", 1)
        self.drive.step()
        self.chain("anvil_dropTransaction", payment)
        self.lands("one")

    def test_blobs_that_a_queued_plain_transaction_keeps_out_are_cancelled(self):
        self.connect(refuse=lambda tx: tx.blobs and RESERVED, L1_MAY_CANCEL="1")
        self.chain("eth_sendTransaction", {"from": self.chain.sender, "to": self.chain.other, "nonce": "0x1"})
        self.endpoint.quirk = lambda method, _: method == "eth_estimateGas" and {"result": hex(50_000)}
        self.drive.add(self.chain, "blobs", 1, "-", "blob")
        self.assertTrue(self.finish(self.chain, self.drive, "blobs"))
        self.assertEqual((self.drive.get("blobs")[1], self.chain.nonce(self.chain.sender)), ("cancelled", 2))

    def interrupt(self):
        """The process ends before its transaction is final.  Returns the last block without it."""
        before = self.chain.block("latest")
        with Drive([self.chain.url], self.path) as drive:
            drive.add(self.chain, "one", 1)
            drive.step()
        self.chain.mine(FINAL)
        return before

    def test_a_head_from_before_our_transaction_is_no_sign_of_another(self):
        before = self.interrupt()
        self.connect(lambda method, _: method == "eth_getTransactionReceipt" and error("internal error")).step()
        self.endpoint.quirk = lambda method, params: self.no_index(method, params) or (
            params[:1] in (["latest"], ["finalized"]) and {"result": before})
        height = self.chain.height()
        until("the head is believed", lambda: self.drive.step() == 0 and self.drive.json("state")["head"] < height, 20)
        self.assertEqual(self.drive.json("state")["stolen"], 0)
        self.endpoint.quirk = None
        self.lands("one")

    def test_an_old_nonce_for_a_new_block_is_no_sign_of_another_transaction(self):
        self.interrupt()
        wrong = {"blockHash": self.chain.block(self.chain.height() - 1)["hash"]}
        self.connect(lambda method, params: self.no_index(method, params) or (
            method == "eth_getTransactionCount" and params[1] == wrong and {"result": "0x0"}))
        self.drive.step()
        self.assertEqual(self.drive.json("state")["stolen"], 0)
        self.endpoint.quirk = None
        self.lands("one")

    def test_receipts_that_come_late(self):
        late = [3]

        def quirk(method, _):
            if method == "eth_getTransactionReceipt" and late[0] > 0:
                late[0] -= 1
                return {"result": None}

        self.connect(quirk).add(self.chain, "one", 1)
        self.drive.step()
        self.chain.mine()
        until("the receipt is asked for again", lambda: self.drive.step() or self.drive.get("one")[0] == "mined", 20)
        late[0] = 3
        self.chain.mine(FINAL)
        self.lands("one")
        self.assertEqual((self.drive.json("state")["stolen"], len(self.endpoint.accepted)), (0, 1))
        self.assertEqual(self.endpoint.accepted[0].data.hex(), data(1)[2:])


if __name__ == "__main__":
    skip_unless(ANVIL, NO_ANVIL)
    sys.exit(run_counted(__name__))
