#!/usr/bin/env python3
"""Savings on L1 and spending money with a committee, until all off-chain data is lost and one member comes back.

Usage, books and the three proofs are those of exit_walk.py."""
import pathlib
import shutil
from typing import Any

from tests.lib.abi import ETHER, ZERO, calldata, word, words
from tests.lib.counted import expect
from tests.lib.network import OVERDUE_S, PATIENCE_S, Network
from tests.lib.paths import WALLETS
from tests.lib.process import run
from tests.lib.waiting import until
from tests.lib.wallet import cast
from tests.testnet import exit_walk
from tests.testnet.exit_walk import FRIEND, MOCK
from tests.testnet.factor_stages import (MEMBERS, events, govern, member_home, member_rpc, slowly, start_member,
                                         stop_members)
from tests.testnet.portal import Portal

RECORDED = "OffChainRecorded(uint64,bytes32,uint256,(uint32,bytes32,bytes32,bytes32)[])"
BYTE_PRICE_SLOT, BYTE_PRICE_BITS = 20, 96  # tests/settlement/l1/layout.txt
GWEI = 10**9
MISSING = "the off-chain storage is missing"


class Walk(exit_walk.Walk):

    def viem(self, action: str) -> Any:
        return run("node", WALLETS / "dapps/volition.mjs", action, self.net.l2, self.maker.key, self.token,
                   timeout=PATIENCE_S).json()

    def volition(self) -> dict[str, Any]:
        return self.net.l2("tandem_status").get("volition", {})

    def spending(self, who: str) -> list[float]:
        """In ether and TEST."""
        return [self.net.l2.balance(who, token=twin) / ETHER for twin in self.twins]

    def attesters(self) -> int:
        """How many members sign for the latest change of off-chain storage."""
        self.net.await_commit(self.net.height())
        return words(events(self.net, RECORDED).popitem()[1]["data"])[0].bit_count()

    def set_byte_price(self, price: int) -> int:
        """The chain's average of what L1 charges, in 1/256 wei, since anvil's blobs are free. Returns the last one."""
        place = self.net.chain, hex(BYTE_PRICE_SLOT)
        rest, last = divmod(int(self.net.l1("eth_getStorageAt", *place, "latest"), 16), 1 << BYTE_PRICE_BITS)
        self.net.l1("anvil_setStorageAt", *place, "0x" + word(rest << BYTE_PRICE_BITS | price).hex())
        return last

    def refusal(self, method: str, *params: Any) -> str:
        return self.net.l2.reply(method, *params, "latest")["error"]["message"]

    # ---- everyday use

    def use_page(self) -> None:
        with Portal(self.alice) as page:
            page.shows("no forced exit")
            page.press("show", "has no wallet")
            page.install_wallet()
            page.press("watch", "creates the twin")
            page.press("in", "Accept the risks", "1")
            page.click("#accepted")
            for refusal, amount, token in (("like 1.5", "1,5", ""), ("within your balance", "11", ""),
                                           ("an address", "1", "TEST"), ("no token", "1", FRIEND)):
                page.press("in", refusal, amount, token)
            page.press("in", "Moved off chain", "2.5")
            page.press("in", "Moved off chain", "70", self.token)
            page.press("watch", "Added", token=self.token)
            page.press("out", "Moved back", "10", self.token)
            expect(page.watched, self.twins[1:], "the wallet's tokens")
            page.photograph()

    def fill(self) -> None:
        net = self.net
        self.token = [command.result() for command in self.deposit()][1]["l2Token"]
        net.await_l1("off-chain storage opens", lambda: self.volition().get("open"))
        self.twins = [net.l2("tandem_getTwin", asset)["address"] for asset in (ZERO, self.token)]
        self.maker.send(net.l2, self.token, "transfer(address,uint256)", self.alice.address, 100 * ETHER)
        self.maker.run("volition", "in", "200", "--token", net.token)
        self.use_page()
        self.alice.run("volition", "in", "0.5ether")
        self.alice.run("volition", "out", "4ether", code=1)
        expect(self.viem("fill"), ["TEST.off", "Ether (off-chain)"], "what a wallet calls the twins")
        expect([self.spending(user.address) for user in (self.alice, self.maker)], [[3, 60], [2, 250]], "the twins")
        self.passed("ether and TEST went off chain and back: by command, on the page and with plain viem")

    def swap(self) -> None:
        expect(int(self.viem("swap")), 997 * 100 * ETHER // 100_997, "what the swap bought")
        self.usual_price = self.set_byte_price(256 * 80 * GWEI)  # for the next stage
        assert self.attesters() >= 3, "the data went to L1"
        self.passed("one Uniswap transaction sold the twin for the token, and the committee signed for its data")

    def pay(self) -> None:
        net = self.net
        net.await_l1("the fee floor rises", lambda: int(net.l2.block()["baseFeePerGas"], 16) > GWEI)
        stop_members(net, (2, 3))  # for the next stage

        def at_the_floor() -> list[int] | None:
            """Each commit may lower the floor, and the base fee takes some blocks to follow."""
            fees = []
            for share, figures in zip((1, 8), self.viem("pay")):
                paid, gas, price, base_fee = map(int, figures)
                expect(paid, gas * price, "the fee")
                if price != -(-base_fee // share):
                    return None
                fees.append(paid // GWEI)
            return fees
        fees = until("the twin's gas costs an eighth", at_the_floor, 120, 20)
        self.set_byte_price(self.usual_price)
        self.passed("sending the token cost {:,} gwei, and sending its twin {:,}".format(*fees))

    def fall_back(self) -> None:
        expect(self.attesters(), 0, "signatures")
        self.prove(self.net.home(0), self.net.status()["lastBlock"])
        self.passed("two of four members had stopped, so that transfer's data went to L1; all batches are final")

    # ---- all off-chain data is lost

    def lose_data(self) -> None:
        net, alice = self.net, self.alice
        expect(self.volition()["open"], True, "the storage is open")
        unwrap = cast("mktx", "--private-key", alice.key, "--rpc-url", net.l2, self.twins[0],
                      "transfer(address,uint256)", self.twins[0], ETHER)
        stop_members(net, range(MEMBERS))
        member_home(net, 0).rename(net.folder / "backup")
        for member in range(1, MEMBERS):
            shutil.rmtree(member_home(net, member))
        assert MISSING in self.lose_validators()
        alice.run("force", unwrap, "--no-wait")
        self.escape(self.check_frozen)

    def check_frozen(self) -> None:
        state, call = self.volition(), {"to": self.twins[0], "data": calldata("totalSupply()")}
        expect((state["open"], state["hasData"]), (False, False), "open, and has the data")
        expect(self.net.l2.balance(self.twins[0]), 5 * ETHER, "the twin's ether")
        assert "lacks the off-chain storage" in self.refusal("eth_getStorageAt", self.twins[0], "0x2")
        assert "off-chain storage is closed" in self.refusal("eth_call", call)
        assert "storage is closed" in self.alice.start("volition", "out", "1ether").finish(1).text()

    def closed_era(self) -> None:
        net = self.net
        self.homes = self.found_era((1, 1, 2, 3, 4, 4, 5))
        self.running = self.run_validators(self.homes)
        self.maker.send(net.l2, self.token, "transfer(address,uint256)", FRIEND, ETHER)
        self.check_frozen()
        assert MISSING in net.page("/healthz")[1]
        assert "\ntandem_off_chain_missing 1\n" in net.page("/metrics")[1]
        self.passed("two new validators run era 1 without the off-chain data: tokens move, and twins wait")

    def reopen(self) -> None:
        net, alice = self.net, self.alice
        (net.folder / "backup").rename(member_home(net, 0))
        start_member(net, 0)
        address = member_rpc(net, 0)("tandem_dataStatus")["address"]
        govern(net, self.governor, ["set-volition-committee", address])
        for process in self.running:
            process.stop()
        for home in self.homes:
            self.rebuild(home, "--da.members", member_rpc(net, 0))
        self.running = self.run_validators(self.homes, "--da.members", member_rpc(net, 0))
        slowly("off-chain storage opens", lambda: self.volition()["open"])
        expect(self.spending(alice.address), [3, 60], "her spending money")
        alice.run("volition", "out", "3ether")
        alice.run("volition", "out", "60", "--token", self.token)
        tx = alice.run("bridge", "withdraw", "60", "--token", net.token, "--to", FRIEND)["l2Transaction"]
        height = net.height()
        expect(self.attesters(), 1, "signatures")
        self.prove(self.homes[0], height)
        self.collect(alice, FRIEND, net.token, 60 * ETHER, "claim", tx)
        self.passed("one member came back and became the committee; the storage opened, and 60 TEST left it for L1")

    def keep_needs_data(self) -> None:
        net, home = self.net, self.homes[1]
        self.maker.run("volition", "out", "1ether")
        expect(self.attesters(), 1, "signatures")
        for process in self.running[1:]:
            process.stop()
        stop_members(net, [0])
        shutil.rmtree(home / "data/l1")
        for file in home.glob("data/chain.db*"):
            file.unlink()
        net.warp(OVERDUE_S * 2 // 3)  # the chain counts as halted
        unproven = "--batches", net.status()["committed"]
        assert MISSING in self.rebuild(home, *unproven)
        refusal = net.run("validator", "restart", "--yes", "--home", home, code=1).text()
        assert "could not prove" in refusal and "--discard" in refusal, refusal
        assert MISSING not in self.rebuild(home, *unproven, "--from", net.l2)
        self.passed("a validator refused to keep an unproven batch without its data, which one node then gave it")


def main(tandem: pathlib.Path, folder: pathlib.Path) -> None:
    with Network(tandem, folder) as net:
        net.up_with_l1("--data", "volition", "--prover", "cpu", *(["--block-interval", 250] if MOCK else []))
        walk = Walk(net, {})
        walk.go(walk.prepare, walk.fill, walk.swap, walk.pay, walk.fall_back, walk.lose_data, walk.closed_era,
                walk.reopen, walk.reward, walk.keep_needs_data)


if __name__ == "__main__":
    main(*exit_walk.arguments())
