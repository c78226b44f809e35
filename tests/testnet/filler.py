#!/usr/bin/env python3
"""`tandem fill` against two real chains: what it must not fill, its limits across a kill, each reason to stop, and its
repayment. Proofs are the mock prover's."""
import collections
import itertools
import json
import re
import shutil
import signal
import threading
import time

from tests.lib.anvil import RETURNS_TRUE
from tests.lib.bridge import SUBMIT, deposit
from tests.lib.counted import expect, passed
from tests.lib.endpoint import Endpoint
from tests.lib.governance import schedule
from tests.lib.network import RELAYER
from tests.lib.orders import DEADLINE_S, FILLED, ORDER, SEND, SETTLED, Orders
from tests.lib.two_chains import Pair
from tests.lib.walk import SWITCH, arguments, network, play
from tools.lib.abi import ETHER, GWEI, ZERO, address_of, calldata, encode, word
from tools.lib.ports import free_port
from tools.lib.rpc import page
from tools.lib.server import error
from tools.lib.waiting import until
from tools.lib.wallet import Key, unsigned

OPTIONS = arguments(__doc__, only={"help": "the stages to play after the first, with commas"},
                    repriced=SWITCH | {"help": "on Hardhat, at Glamsterdam's prices"})
OPTIONS.l1 = "hardhat" if OPTIONS.repriced else OPTIONS.l1
MESSENGER, COUNCIL, WALL = "0x" + "8002".rjust(40, "0"), "0x" + "c0" * 20, "0x" + "c1" * 20
FEE, LIMIT, TIP, DAY_S = ETHER // 100, 10 * ETHER, 50 * GWEI, 86400
OFFERS = """
[[offer]]
source = {source}
destination = {destination}
token = "{token}"
flat_fee = "0.001{unit}"
rate = "0.1%"
limit = "10{unit}"
"""
# Code of recipients. The second takes ether only without a tip, which is how a simulation sends it.
REFUSING, TWO_FACED, GREEDY = "5f5ffd", "483a11600757005b5f5ffd", "5a620493e010600a57fe5b00"


class Walk:
    def __init__(self, pair):
        self.a, self.b = a, b = pair.chains
        a.up("--prover", "mock", "--profile", "single", "--second-profile", "single", "-n", 1, "--second-n", 1,
             "--l1-profile", "glamsterdam" if OPTIONS.repriced else "dev")
        a.await_contracts()
        b.await_contracts()
        self.user, self.owner = a.accounts[1], a.accounts[7]
        self.url, self.filler = f"127.0.0.1:{free_port()}", None
        self.l1_id = int(a.l1("eth_chainId"), 16)
        self.owner.home.mkdir()
        shutil.copy(a.home() / "genesis.json", self.owner.home)
        (self.owner.home / "offers.toml").write_text("".join(
            OFFERS.format(source=a.chain_id, destination=destination, token=token, unit=unit) + price
            for destination in (b.chain_id, '"l1"')
            for token, unit, price in (("ether", "ether", ""), (a.token, "", 'max_gas_price = "10gwei"\n'))))

    # ---- the filler

    def start(self, *options, l1=None, source=None, destination=None):
        self.stop()
        self.filler = self.a.start("fill", source or self.a.l2, destination or self.b.l2, "--l1", l1 or self.a.l1,
                                   "--sender", self.owner.file, "--home", self.owner.home, "--listen", self.url,
                                   "--l1.resubmit_after=5s", *options)

    def stop(self):
        if self.filler is not None:
            self.filler.stop()

    def command(self, *words, code=0):
        return self.a.run("fill", *words, "--home", self.owner.home, "--json", code=code)

    def stored(self):
        return {fill["id"] for fill in self.command("list").result()}

    def offer(self, destination=None, token=ZERO):
        self.filler.check_alive()
        offers = json.loads(page(f"http://{self.url}/offers")[1] or '{"offers": []}')["offers"]
        return next((offer for offer in offers if offer["destination"] == (destination or self.b.chain_id)
                     and (offer["token"] or ZERO).lower() == token), None)

    def available(self, *which):
        offer = self.offer(*which)
        return offer and int(offer["available"])

    def await_available(self, amount, *offer):
        self.a.await_l1(f"{amount} is available", lambda: self.available(*offer) == amount, 240)

    def await_health(self, reason):
        until(f"/healthz says {reason}", lambda: self.filler.check_alive() or re.search(
            reason, page(f"http://{self.url}/healthz")[1]), every=0.5)

    def high_tips(self, method, params):
        history = method == "eth_feeHistory" and self.a.l1(method, *params)
        return history and {"result": history | {"reward": [[hex(TIP)] * len(row) for row in history["reward"]]}}

    # ---- orders

    def order(self, amount=ETHER, destination=None, **changes):
        return self.orders.make(destination or self.b.chain_id, amount, FEE)._replace(**changes)

    def call(self, to, data, value=0, rpc=None, key=None):
        rpc, key = rpc or self.a.l2, key or self.orders.key
        raw = key.signed(unsigned(rpc.nonce(key.address), to, value, 10**6, bytes.fromhex(data[2:]),
                                  int(rpc("eth_chainId"), 16)))
        expect(rpc.receipt(rpc("eth_sendRawTransaction", raw))["status"], "0x1", "the transaction")

    def transfer(self, order, extra=b"", valid_s=DEADLINE_S):
        return calldata(SEND, order.destination, order.token, self.orders.advance, order.amount, order.message + extra,
                        self.a.l2.time() + valid_s)

    def send(self, order, **how):
        value = order.amount if order.token == ZERO else 0
        if order.destination == self.l1_id:
            self.call(self.orders.advance, calldata(f"withdraw({ORDER})", order), value)
        else:
            self.call(self.a.l2_bridge, self.transfer(order, **how), value)
        return order

    def force(self, order, **how):
        """Through L1's inbox, since the node refuses what would be lost."""
        a = self.a
        total = a.l2_bridge, "sent(uint64,address)", order.destination, ZERO
        before = a.l2.read(*total)
        data = encode(order.amount) + b"\0" + bytes.fromhex(self.transfer(order, **how)[2:])
        a.l1.send(self.user.address, a.chain, calldata(SUBMIT, 2, a.l2_bridge, 0, 10**6, data), ETHER // 10, 500_000)
        a.await_l1("the request", lambda: a.l2.read(*total) > before)
        return order

    def fills(self, order):
        return len(self.orders.events(self.a.l1 if order.destination == self.l1_id else self.b.l2, FILLED, order))

    def fill(self, order):
        self.send(order)
        until("the fill", lambda: self.filler.check_alive() or self.fills(order))
        return order

    def declines(self, order, reason):
        self.filler.says(f"declining an order order={order.id}.*{reason}")
        expect(self.fills(order), 0, "fills")

    def recipient(self, code):
        size = len(code) // 2
        return self.b.accounts[2].create(self.b.l2, f"0x{0x5f + size:02x}{code}5f5260{size:02x}60{32 - size:02x}f3")

    # ---- stages

    def waits_until_equipped(self):
        a, b = self.a, self.b
        self.start()
        self.filler.says(rf"can lose this.*source={a.chain_id} token=ether amount=20ether")
        self.await_health("L1: .*lacks the contract Advance")
        a.accounts[3].run("chain", "equip")
        self.await_health(f"chain {b.chain_id}: .*lacks the contract Advance")
        self.await_available(LIMIT, self.l1_id)
        expect(self.available(), 0, "for the chain without it")
        a.await_l1("funds on the second chain", lambda: b.owns(ZERO, b.accounts[3].address))
        b.accounts[3].run("chain", "equip")
        self.await_available(LIMIT)
        self.await_health("^ok")
        self.orders = Orders(a, self.user.key)
        deposit(self.user, "100", "--token", a.token)
        a.await_l1("the chains are connected", a.reaches_other)
        a.stop("services", RELAYER)
        passed("it waits for Advance on each layer, and says what it can lose")

    def refuses_a_chain_with_the_id_of_l1(self):
        a, other = self.a, self.a.accounts[5]
        other.home.mkdir(exist_ok=True)
        (other.home / "offers.toml").write_text("# none\n")
        with Endpoint(a.l1, lambda method, _: method == "eth_chainId" and {"result": hex(a.chain_id)}) as l1:
            filler = a.start("fill", a.l2, "--l1", l1.url, "--sender", other.file, "--home", other.home)
            filler.finish(78, 60).says(f"chain {a.chain_id} has L1's chain id")
        passed("it refuses a chain that has L1's chain id")

    def declines_bad_orders(self):
        a, b = self.a, self.b
        posed = self.order()
        self.call(MESSENGER, calldata("sendToL1(bytes)", b"\4" + posed.destination.to_bytes(8) + bytes(20) + 2 * word(
            posed.amount) + bytes.fromhex(posed.sender[2:] + self.orders.advance[2:]) + b"\x7f" * 8 + posed.message))
        published = self.order(destination=self.l1_id)
        self.call(MESSENGER, calldata("sendToL1(bytes)", encode(*published)))
        longer = self.force(self.order(), extra=b"\0")
        twin = a.l2("tandem_getTwin", ZERO)["address"]
        # By its own check: a chain's node would refuse the simulation as well, but L1 would not.
        self.declines(self.force(self.order(recipient=twin)), 'reason="its value would be lost.*off-chain twin')
        self.declines(self.send(self.order(), valid_s=359 * DAY_S), "less than 360 days")
        self.declines(self.send(self.order(fee=ETHER // 500 - 1)), "below the offer's")
        self.declines(self.send(self.order(LIMIT + 1, fee=10 * FEE)), "exceed the offer's limit")
        self.declines(self.send(self.order(destination=self.l1_id, fill_by=a.l2.time() + 50)), "too near")
        self.declines(self.send(self.order(recipient=self.recipient(REFUSING))), "PaymentRefused")
        self.declines(self.send(self.order(recipient=self.recipient(GREEDY))), "its fill would fail")
        self.declines(self.send(self.order(fill_by=a.l2.time() + 7200)), "over an hour ahead")
        lockbox = a.l2("tandem_l1Contracts")["lockbox"]
        self.declines(self.force(self.order(recipient=lockbox)), "lost: its recipient is the contract Lockbox")
        expect([order.id in self.filler.text() for order in (posed, published, longer)], [False] * 3, "judged")
        expect((b.l2.nonce(self.owner.address), self.stored()), (0, set()), "transactions and stored fills")
        passed("forged, malformed, cheap, short, late, lossy and failing orders cost it nothing")

    def keeps_its_limit_across_a_kill(self):
        first = self.fill(self.order(4 * ETHER))
        expect(self.b.l2.balance(first.recipient), first.amount - FEE, "the recipient has")
        self.send(first)
        self.start("--fault.enabled=true")
        self.await_available(6 * ETHER)
        self.a.fault(self.owner.home, "point", "before_send")
        second = self.send(self.order(5 * ETHER))
        self.filler.finish(-signal.SIGKILL)
        expect((self.stored(), self.fills(second)), ({first.id, second.id}, 0), "stored, and not sent")
        third = self.send(self.order(2 * ETHER))
        self.start()
        self.declines(third, "exceed the offer's limit")
        until("the stored fill is sent", lambda: self.fills(second))
        self.await_available(ETHER)
        expect(self.b.l2.nonce(self.owner.address), 2, "an order that is sent twice is filled once")
        self.command("write-off", second.id, code=83)
        self.stop()
        self.command("write-off", second.id)
        self.start()
        self.filler.says(f"declining an order order={second.id}.*filled or delivered already")
        until("the third order has room", lambda: self.fills(third))
        self.await_available(4 * ETHER)
        passed("a fill that was stored before a kill counts, is sent once, and can be written off")

    def stops_after_failed_fills(self):
        b, budget = self.b, ("--failure-budget", "0.000001ether")
        self.start(*budget)
        self.await_health("^ok")
        order = self.send(self.order(recipient=self.recipient(TWO_FACED)))
        self.filler.says(f"T4061.*{order.id}")
        self.start(*budget)
        self.declines(self.send(self.order(recipient=self.recipient(REFUSING))), "used up their budget")
        self.fill(self.order(ETHER // 10))
        raced = self.order(ETHER // 10)

        def overtake(method, _):
            if method == "eth_sendRawTransaction" and not self.fills(raced):
                b.accounts[2].send(b.l2, self.orders.advance, calldata(f"fill({ORDER})", raced), "--value",
                                   raced.amount - FEE)

        with Endpoint(b.l2, overtake) as destination:
            self.start(*budget, destination=destination.url)
            self.send(raced)
            self.filler.says(f"T4061.*{raced.id}")
            self.await_health("used up the daily budget")
            self.stop()
        nonce = b.l2.nonce(self.owner.address)
        self.start(*budget)
        self.await_available(LIMIT, self.l1_id)
        self.await_health(f"chain {b.chain_id}: failed fills")
        self.start()
        self.fill(self.order(ETHER // 10))
        expect(b.l2.nonce(self.owner.address), nonce + 1, "a failed fill is not tried again")
        expect({order.id, raced.id} <= self.stored(), True, "failures stay on disk")
        passed("contracts that make fills revert shut out only contracts, and lost races stop one destination")

    def bounds_simulations_and_gas(self):
        a, calls, dear = self.a, [], False
        fill = calldata(f"fill({ORDER})")

        def slow_and_dear(method, params):
            if method == "eth_estimateGas" and params[0]["data"].startswith(fill):
                calls.append(int(params[0].get("gas", "0x1000000"), 16))
                time.sleep(0.3)
            elif method == "eth_getBlockByNumber":
                calls.append(0)
            return self.high_tips(method, params) if dear else None

        self.stop()
        a.l1.set_code(WALL, "0x" + REFUSING)
        hostile = [self.send(self.order(ETHER // 10, self.l1_id, recipient=WALL)) for _ in range(6)]
        with Endpoint(a.l1, slow_and_dear) as l1:
            self.start(l1=l1.url)
            self.declines(hostile[-1], "PaymentRefused")
            turns = [gas for gas, _ in itertools.groupby(calls) if gas]
            expect(len(turns) > 1, True, "it reads L1 between slow simulations")
            self.fill(self.order(ETHER // 10, self.l1_id))
            expect(max(calls), 200_000, "the most gas of a simulation")
            dear = True
            self.start(l1=l1.url)
            self.await_health("L1: gas costs more than max_gas_price")
            expect(self.available(self.l1_id, a.token), 0, "of the token")
            self.declines(self.send(self.order(destination=self.l1_id, fee=ETHER // 500)), "does not cover the gas")
            self.stop()
        passed("simulations are bounded, and dear gas stops tokens and cheap orders of ether")

    def quotes_its_gas(self):
        a = self.a
        for answer in error("this endpoint serves no creations"), {"result": hex(10**6)}:
            with Endpoint(a.l1, lambda asked, params: asked == "eth_estimateGas" and "to" not in params[0]
                          and answer) as l1:
                self.start(l1=l1.url)
                self.await_health("L1: .*the price of storage is unknown")
                waiting = self.send(self.order(ETHER // 10, self.l1_id))
                self.declines(self.send(self.order(fee=1)), "below the offer's")  # so the first has been read
                expect(self.fills(waiting), 0, "fills without a price")
                l1.quirk = None
                a.await_l1("the waiting order is filled and collected",
                           lambda: self.orders.events(a.l1, SETTLED, waiting))
                self.stop()
        offers = self.owner.home / "offers.toml"
        whole = offers.read_text()
        offers.write_text(OFFERS.format(source=a.chain_id, destination=self.b.chain_id, token="ether", unit="ether"))
        with Endpoint(a.l1, lambda asked, _: asked == "eth_estimateGas" and 503) as l1:
            self.start(l1=l1.url)
            self.await_health("^ok")
            expect(l1.calls["eth_estimateGas"], 0, "estimates on L1 without an offer there")
            self.stop()
        offers.write_text(whole)
        passed("withdrawals wait for the price of storage, and other offers do not ask for it")
        with Endpoint(a.l1, self.high_tips) as l1:
            self.start(l1=l1.url)
            self.await_health("L1: gas costs more than max_gas_price")
            quoted = int(self.offer(self.l1_id)["flatFee"])
            order = self.fill(self.order(destination=self.l1_id, fee=quoted + ETHER // 1000))
            a.await_l1("it is collected", lambda: self.orders.events(a.l1, SETTLED, order))
            self.stop()
        used = [int(a.l1.receipt(self.orders.events(a.l1, event, order)[0]["transactionHash"])["gasUsed"], 16)
                for event in (FILLED, SETTLED)]
        expect(1.25 * sum(used) * TIP <= quoted <= 1.6 * sum(used) * TIP, True, f"{quoted} wei for the gas {used}")
        passed(f"its quoted fee covers a withdrawal to a new account, whose fill and collection took {used} gas")

    def stops_for_each_reason(self):
        """L1 and the source's node are shown through proxies that alter single words of their answers."""
        a, b, changes = self.a, self.b, {}

        def alter_l1(method, params):
            key = method == "eth_call" and (params[0]["to"].lower(), params[0].get("data", params[0].get("input"))[:10])
            if key not in changes:
                return None
            if changes[key] is None:
                return error("execution reverted", 3)
            index, value = changes[key]
            result = bytearray.fromhex(a.l1(method, *params)[2:])
            result[32 * index:32 * index + 32] = word(value)
            return {"result": "0x" + result.hex()}

        def age_blocks(method, params):
            if "old" in changes and method == "eth_getBlockByNumber" and params[0].startswith("0x"):
                return {"result": a.l2(method, *params) | {"timestamp": hex(a.l1.time() - DAY_S // 2 - 60)}}
            if method == "tandem_status":  # the node has read L1's new era, and may have entered it
                status = a.l2(method)
                return {"result": status | {"rollup": {"era": "0x1"}, "era": changes.get("era", status["era"])}}
            return None

        def stops(chain, reason, contract, function, change):
            changes[contract, calldata(function)] = change
            self.await_health(f"chain {chain.chain_id}: {reason}")
            expect(self.available(), 0, reason)

        with Endpoint(a.l1, alter_l1) as l1, Endpoint(a.l2, age_blocks) as source:
            self.start(l1=l1.url, source=source.url)
            self.await_health("^ok")
            # Each reason goes before those above it.
            stops(b, "the registry has no active validator", b.contracts["registry"], "active()", (0, 0))
            stops(b, "a request has been unproven for a day", b.chain, "overdueAt()", (0, a.l1.time() - DAY_S))
            stops(b, "the chain is halted", b.chain, "halted()", (0, 1))
            stops(b, "the chain's era is closed", b.chain, "currentEra()", (1, 1))
            stops(b, "the chain is frozen", b.chain, "status()", (7, 1))
            stops(b, "the chain cannot be read on L1", b.chain, "status()", None)
            expect(self.available(self.l1_id) > 0, True, "withdrawals from the other chain go on")
            # An order waits for that destination while its source enters an era. The second shows that it was read.
            waiting = self.send(self.order(ETHER // 10))
            self.declines(self.send(self.order(fee=1)), "below the offer's")
            changes["era"] = "0x1"
            changes[a.chain, calldata("currentEra()")] = 0, 1
            self.declines(waiting, "not in the chain's present era")
            changes.clear()
            stops(a, "its node is not in the chain's present era", a.chain, "currentEra()", (0, 1))
            changes["era"] = "0x1"
            self.await_health("^ok")
            changes["era"] = "0x0"  # as after a restore
            self.await_health("its node is not in the chain's present era")
            changes.clear()
            stops(a, "the chain cannot be read on L1", a.contracts["council"], "faultSince()", None)
            changes.clear()
            changes["old"] = True
            self.await_health(f"chain {a.chain_id}: a block has been unproven for twelve hours")
            stops(a, "the chain's genesis ether is not backed", a.bridge, "unbacked(uint64)", (0, 1))
            stops(a, "the council has frozen payouts", a.contracts["council"], "frozen()", (0, 1))
            # An upgrade names another council, which says 1 to every question.
            a.l1.set_code(COUNCIL, RETURNS_TRUE)
            stops(a, "a fault stands", a.chain, "council()", (0, COUNCIL))
            self.declines(self.send(self.order(destination=self.l1_id)), "a fault stands")
            changes.clear()
            self.await_health("^ok")
            self.stop()
        passed("it stops for each reason, also by a council that an upgrade has brought, and goes on afterwards")

    def stops_for_an_operation(self):
        a, later = self.a, {}

        def postpone(method, params):
            return method == "eth_call" and params[0]["data"].startswith(calldata("getTimestamp(bytes32)")) and later

        first = schedule(a, "close-era")
        with Endpoint(a.l1, postpone) as l1:
            later["result"] = "0x" + word(a.l1.time() + 2 * DAY_S).hex()
            self.start(l1=l1.url)
            self.await_health("^ok")
            later.clear()
            self.await_health(f"chain {a.chain_id}: an operation .* --accept-operations {first}")
            self.declines(self.send(self.order(ETHER // 10)), "an operation of the timelock is ready")
            later["result"] = "0x" + word(0).hex()  # it is cancelled in a block that a reorg then drops
            self.await_health("^ok")
            later.clear()
            self.await_health(f"--accept-operations {first}")
            self.stop()
        a.l1.mine(80, 0)
        cancelled = {"in": a.l1.height()}  # before the filler's start, and again in a block that is then dropped

        def cancel(method, params):
            if method != "eth_call" or not params[0]["data"].startswith(calldata("getTimestamp(bytes32)")):
                return None
            at = params[1]
            number = a.l1("eth_getBlockByHash", at["blockHash"], False)["number"] if isinstance(at, dict) else at
            return int(number, 16) >= cancelled["in"] and {"result": "0x" + word(0).hex()}

        with Endpoint(a.l1, cancel) as l1:
            self.start(l1=l1.url)
            self.await_health("^ok")
            cancelled["in"] = 2**64
            self.await_health(f"--accept-operations {first}")
            self.stop()
        self.a.run("fill", a.l2, "--accept-operations", first[:20], code=64).says("whole ids")
        self.start("--accept-operations", f"0x{'11' * 32},{first}")
        self.await_health("^ok")
        second = schedule(a, "resume")
        self.await_health(f"--accept-operations {second}")
        for operation in first, second:
            a.governor.run("gov", "cancel", operation)
        self.await_health("^ok")
        passed("it stops a day before an operation of the timelock that its operator has not accepted")

    def stops_for_pruned_events(self):
        a = self.a
        timelock = address_of(a.l1.read(a.chain, "governor()")[0])
        a.l1.mine(80, 0)
        oldest = int(a.l1("eth_blockNumber"), 16) - 70

        def refuse(params):
            return error("pruned history unavailable", 4444)

        def leave_out(params):
            return {"result": [log for log in a.l1("eth_getLogs", *params) if int(log["blockNumber"], 16) >= oldest]}

        for answer in refuse, leave_out:
            def prune(method, params, answer=answer):
                is_old = method == "eth_getLogs" and int(params[0]["fromBlock"], 16) < oldest
                return is_old and params[0]["address"].lower() == timelock and answer(params)

            with Endpoint(a.l1, prune) as l1:
                self.start(l1=l1.url)
                self.await_health("are pruned, .* --accept-operations pruned")
                self.stop()
                self.start("--accept-operations", "pruned", l1=l1.url)
                self.await_health("^ok")
                self.stop()
        passed("it does not take pruned events for the absence of an operation")

    def fills_after_an_error_of_l1(self):
        failed = []

        def fail_twice(method, params):
            if method == "eth_estimateGas" and params[0]["data"].startswith(calldata(f"fill({ORDER})")) and len(
                    failed) < 2:
                failed.append(method)
                return 500
            return None

        with Endpoint(self.a.l1, fail_twice) as l1:
            self.start(l1=l1.url)
            self.await_health("^ok")
            self.fill(self.order(ETHER // 10, self.l1_id))
            expect(len(failed), 2, "errors of L1")
            self.stop()
        passed("an order is filled although L1 fails while it is judged")

    def fills_after_a_top_up(self):
        l1, owner = self.a.l1, self.owner.address
        funds = l1.balance(owner)
        l1.set_balance(owner, ETHER // 20)
        self.start()
        order = self.send(self.order(ETHER // 10, self.l1_id))
        self.declines(order, "lacks the amount")
        l1.set_balance(owner, funds)
        until("the fill", lambda: self.filler.check_alive() or self.fills(order))
        self.stop()
        passed("an open order is filled once the account has the money")

    def takes_only_contracts_of_a_known_bridge(self):
        a, b = self.a, self.b
        # It passes every call on to the second chain's contract.
        a.l1.set_code(WALL, f"0x365f5f375f5f365f73{b.chain[2:]}5afa3d5f5f3e3d5ff3")
        lie = {"result": b.l2("tandem_l1Contracts") | {"chain": WALL}}
        with Endpoint(b.l2, lambda method, _: method == "tandem_l1Contracts" and lie) as destination:
            self.start("--contract", a.chain, destination=destination.url)
            self.await_health("not behind the known bridge")
            destination.quirk = None
            self.await_health("^ok")
            self.stop()
        a.l1.set_code(WALL, "0x")
        passed("it does not take a look-alike for a chain's contract")

    def stops_for_foreign_code(self):
        foreign = {self.orders.advance, self.owner.address}

        def show_code(method, params):
            return method == "eth_getCode" and params[0].lower() in foreign and {"result": RETURNS_TRUE}

        with Endpoint(self.b.l2, show_code) as destination:
            self.start(destination=destination.url)
            self.await_health(f"chain {self.b.chain_id}: it lacks the contract Advance")
            foreign.remove(self.orders.advance)
            self.await_health("the account has code")
            self.declines(self.send(self.order(ETHER // 10)), "the account has code")
            self.stop()
        passed("it pays nothing through another Advance than L1's, or from an account that has code")

    def fills_while_l1_hangs(self):
        answers, asked = threading.Event(), threading.Event()

        def hold(*_):
            if not answers.is_set():
                asked.set()
                answers.wait()

        answers.set()
        with Endpoint(self.a.l1, hold) as l1:
            self.start(l1=l1.url)
            self.await_health("^ok")
            answers.clear()
            try:
                until("a request to L1", asked.is_set)
                self.fill(self.order(ETHER // 10))
                self.await_health("cannot be read on L1")
                expect(self.available(), 0, "once the request has timed out")
            finally:
                answers.set()
            self.stop()
        passed("a fill between chains does not wait for L1")

    def is_not_fooled_about_repayment(self):
        a, b = self.a, self.b

        def forget(method, _):
            return {"result": None} if method == "tandem_getWithdrawal" else None

        self.stop()
        taken = self.send(self.order(ETHER // 10))
        b.accounts[2].send(b.l2, self.orders.advance, calldata(f"fill({ORDER})", taken), "--value", taken.amount - FEE)
        with Endpoint(a.l2, forget) as source:
            self.start(source=source.url)
            self.filler.says(f"declining an order order={taken.id}.*filled or delivered already")
            dropped = self.fill(self.order(destination=self.l1_id))
            self.filler.says(f"T4062.*{dropped.id}.*does not have the order's transaction")
            expect((taken.id in self.stored(), dropped.id in self.stored()), (False, True), "stored")
            expect(self.available(self.l1_id) <= LIMIT - dropped.amount, True, "it counts against the limit")
            self.stop()
            expect(f"settled order={dropped.id}" in self.filler.text(), False, "taken for repaid")
        passed("it leaves an order that another has filled, and keeps counting one that the source has lost")

    def collects_from_a_rebuilt_node(self):
        """It knows no transactions, and at first lacks the batch too."""
        asked = collections.Counter()

        def rebuilt(method, params):
            if method != "tandem_getWithdrawal":
                return None
            by_transaction = isinstance(params[0], str)
            asked[str(params[0])] += 1
            first = asked[str(params[0])] == 1
            return None if first == by_transaction else {"result": None}

        with Endpoint(self.a.l2, rebuilt) as source:
            self.start(source=source.url)
            order = self.fill(self.order(destination=self.l1_id))
            self.a.await_text(self.filler, f"settled order={order.id}", 180)
            self.stop()
        passed("it keeps a withdrawal's position when the source's node forgets the transaction")

    def fills_a_token_whose_recipient_spends_its_balance(self):
        a, b = self.a, self.b
        recipient = b.accounts[4]
        deposit(b.accounts[7], "1", "--token", a.token)
        deposit(recipient, "0.1", "--token", a.token)
        self.call(a.l2_token, calldata("approve(address,uint256)", self.orders.advance, ETHER))
        for rpc, token, destination in (b.l2, a.l2_token, b.chain_id), (a.l1, a.token, self.l1_id):
            held = [rpc.balance(recipient.address, token=token)]

            def spend(sent):
                if sent.to == self.orders.advance and held:
                    transfer = calldata("transfer(address,uint256)", WALL, held.pop())
                    self.call(token, transfer, rpc=rpc, key=Key(recipient.key))

            with Endpoint(rpc, refuse=spend) as node:
                self.start(**{"l1" if rpc is a.l1 else "destination": node.url})
                until("the approval", lambda: self.available(destination, a.token))
                order = self.send(self.order(ETHER // 2, destination, token=a.token, recipient=recipient.address))
                until("the fill ends", lambda: self.fills(order) or "T4061" in self.filler.text())
                expect(rpc.balance(recipient.address, token=token), order.amount - FEE, "the recipient has")
                self.stop()
        passed("a token's fill has the gas for a balance that was emptied after its estimate")

    def fills_tokens_and_is_repaid(self):
        a, b, owner = self.a, self.b, self.owner
        a.relay()
        self.start()
        deposit(b.accounts[7], "50", "--token", a.token)
        self.await_available(LIMIT, b.chain_id, a.token)
        self.await_available(LIMIT, self.l1_id, a.token)
        held = b.owns(a.token, owner.address), a.l1.balance(owner.address, token=a.token)
        self.call(a.l2_token, calldata("approve(address,uint256)", self.orders.advance, ETHER))
        moved, withdrawn = (self.fill(self.order(destination=to, token=a.token)) for to in (b.chain_id, self.l1_id))
        expect((b.owns(a.token, moved.recipient), a.l1.balance(withdrawn.recipient, token=a.token)), (ETHER - FEE,) * 2,
               "the recipients have")
        a.await_l1("both repayments", lambda: (b.owns(a.token, owner.address), a.l1.balance(
            owner.address, token=a.token)) == (held[0] + FEE, held[1] + FEE))
        for offer in ((b.chain_id, a.token), (self.l1_id, a.token), ()):
            self.await_available(LIMIT, *offer)
        a.await_l1("the files are gone", lambda: not self.stored() & {moved.id, withdrawn.id}, every=2)
        passed("it approves a token, fills it on both layers, and is repaid")

    def collects_after_a_reorg_and_a_claim(self):
        a, owner = self.a, self.owner

        def holds(who):
            return a.l1.balance(who, token=a.token)

        def paused(method, params):
            return error("execution reverted", 3) if method == "eth_call" and a.token in params[0]["to"].lower() and (
                params[0]["data"].startswith(calldata("balanceOf(address)"))) else None

        self.start()
        self.await_available(LIMIT, self.l1_id, a.token)
        self.call(a.l2_token, calldata("approve(address,uint256)", self.orders.advance, 3 * ETHER))
        order = self.fill(self.order(3 * ETHER, self.l1_id, token=a.token))
        block = int(self.orders.events(a.l1, FILLED, order)[0]["blockNumber"], 16)
        a.l1.reorg(a.l1.height() - block + 1)
        until("the fill is in a block again", lambda: self.fills(order))
        self.stop()
        expect((order.id in self.stored(), holds(order.recipient)), (True, order.amount - FEE), "the fill")
        tx = next(fill["transactionHash"] for fill in self.command("list").result() if fill["id"] == order.id)
        a.await_l1("the withdrawal is final", lambda: a.l2("tandem_getWithdrawal", tx)["stage"] == "finalized")
        claim = a.l2("tandem_getWithdrawal", tx)
        proof = claim["proof"]
        message = (a.chain_id, proof["batch"], proof["index"], proof["sender"], bytes.fromhex(proof["payload"][2:]),
                   tuple(proof["path"]))
        a.l1.send(self.user.address, a.bridge, calldata("withdraw((uint64,uint64,uint64,address,bytes,bytes32[16]))",
                                                        message))
        expect(holds(claim["to"]), order.amount, "the escrow holds")
        before = holds(owner.address)
        with Endpoint(a.l1, paused) as l1:
            self.start(l1=l1.url)
            self.filler.says(f"T4062.*{order.id}.*what the escrow holds", 60)
            self.stop()
        final = a.l1.block("finalized")
        with Endpoint(a.l1, lambda _, params: params[:1] == ["finalized"] and {"result": final}) as l1:
            self.start(l1=l1.url)
            a.await_text(self.filler, f"settled order={order.id}")
            checks = l1.calls["eth_getBalance"]
            until("it has read its funds twice more", lambda: l1.calls["eth_getBalance"] > checks + 4)
            expect((order.id in self.stored(), self.available(self.l1_id, a.token) <= LIMIT - order.amount),
                   (True, True), "stored and counted until the repayment is final")
            self.stop()
        self.start()
        a.await_l1("the file is gone", lambda: order.id not in self.stored(), every=2)
        expect((holds(claim["to"]), holds(owner.address)), (0, before + order.amount), "escrow and filler hold")
        passed("a fill outlasts a reorganization of L1, and is collected from the escrow after a stranger's claim")


def main():
    with network(OPTIONS, Pair, proves=False) as pair:
        walk = Walk(pair)
        stages = (walk.refuses_a_chain_with_the_id_of_l1, walk.declines_bad_orders, walk.keeps_its_limit_across_a_kill,
                  walk.stops_after_failed_fills, walk.bounds_simulations_and_gas, walk.quotes_its_gas,
                  walk.stops_for_each_reason, walk.stops_for_an_operation, walk.stops_for_pruned_events,
                  walk.fills_after_an_error_of_l1, walk.fills_after_a_top_up,
                  walk.takes_only_contracts_of_a_known_bridge, walk.stops_for_foreign_code, walk.fills_while_l1_hangs,
                  walk.is_not_fooled_about_repayment, walk.collects_from_a_rebuilt_node,
                  walk.fills_a_token_whose_recipient_spends_its_balance, walk.fills_tokens_and_is_repaid,
                  walk.collects_after_a_reorg_and_a_claim)
        play(walk.waits_until_equipped,
             *(stage for stage in stages if not OPTIONS.only or stage.__name__ in OPTIONS.only.split(",")))


if __name__ == "__main__":
    main()
