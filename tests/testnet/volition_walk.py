#!/usr/bin/env python3
"""Savings on L1 and spending money with a committee, until all off-chain data is lost and one member comes back.

The books and the three proofs are those of exit_walk.py."""
import shutil
from typing import Any

from tests.lib.bridge import Books, collect, collect_reward, deposit_both, new_user, withdraw
from tools.lib.abi import ETHER, GWEI, ZERO, calldata
from tests.lib.committee import (MEMBERS, attesters, member_home, member_rpc, set_byte_price, start_member,
                                 stop_members, volition)
from tests.lib.anvil import cast
from tests.lib.counted import check, expect, passed
from tests.lib.exits import delete_nodes, leave, rebuild, rebuild_anew
from tests.lib.governance import govern
from tests.lib.network import OVERDUE_S, PATIENCE_S, Network
from tests.lib.paths import WALLETS
from tests.lib.portal import Portal, build_portal
from tests.lib.proofs import NO_PROVER, finalize
from tests.lib.validators import NEWCOMERS, found_era, run_newcomers, validator
from tests.lib.walk import arguments, network, play
from tools.lib.process import run
from tools.lib.waiting import until, wait_for
from tools.lib.wallet import FRIEND

MISSING = "the off-chain storage is missing"


class Walk:
    def __init__(self, net: Network) -> None:
        self.net, self.books, self.alice, self.token = net, Books(net), new_user(net, "alice"), net.l2_token
        self.maker, self.staker = net.accounts[1:3]

    def viem(self, action: str) -> Any:
        return run("node", WALLETS / "dapps/volition.mjs", action, self.net.l2, self.maker.key, self.token,
                   timeout=PATIENCE_S).json()

    def spending(self, who: str) -> list[float]:
        """In ether and TEST."""
        return [self.net.l2.balance(who, token=twin) / ETHER for twin in self.twins]

    def attesters(self) -> int:
        self.net.await_commit(self.net.height())
        return attesters(self.net)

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
            page.open(f"{self.net.ops}/#/address/{self.alice.address}")
            page.awaits(".holdings", "Off-chain balances", "2.5 ETH.off", "60 TEST.off", self.token[:10])

    def fill(self) -> None:
        net = self.net
        deposit_both(self.books, self.alice, 10, self.maker, 1000)
        net.await_l1("off-chain storage opens", lambda: volition(self.net).get("open"))
        self.twins = [net.l2("tandem_getTwin", asset)["address"] for asset in (ZERO, self.token)]
        self.maker.send(net.l2, self.token, "transfer(address,uint256)", self.alice.address, 100 * ETHER)
        self.maker.run("volition", "in", "200", "--token", net.token)
        self.use_page()
        self.alice.run("volition", "in", "0.5ether")
        self.alice.run("volition", "out", "4ether", code=1)
        expect(self.viem("fill"), ["TEST.off", "Ether (off-chain)"], "what a wallet calls the twins")
        expect([self.spending(user.address) for user in (self.alice, self.maker)], [[3, 60], [2, 250]], "the twins")
        passed("ether and TEST went off chain and back: by command, on the page and with plain viem")

    def swap(self) -> None:
        expect(int(self.viem("swap")), 997 * 100 * ETHER // 100_997, "what the swap bought")
        self.usual_price = set_byte_price(self.net, 256 * 80 * GWEI)  # for the next stage
        assert self.attesters() >= 3, "the data went to L1"
        passed("one Uniswap transaction sold the twin for the token, and the committee signed for its data")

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
        set_byte_price(self.net, self.usual_price)
        passed("sending the token cost {:,} gwei, and sending its twin {:,}".format(*fees))

    def fall_back(self) -> None:
        expect(self.attesters(), 0, "signatures")
        finalize(self.net, plans=True)
        passed("two of four members had stopped, so that transfer's data went to L1; all batches are final")

    # ---- all off-chain data is lost

    def lose_data(self) -> None:
        net, alice = self.net, self.alice
        expect(volition(self.net)["open"], True, "the storage is open")
        unwrap = cast("mktx", "--private-key", alice.key, "--rpc-url", net.l2, self.twins[0],
                      "transfer(address,uint256)", self.twins[0], ETHER)
        stop_members(net, range(MEMBERS))
        member_home(net, 0).rename(net.folder / "backup")
        for member in range(1, MEMBERS):
            shutil.rmtree(member_home(net, member))
        delete_nodes(net)
        assert MISSING in rebuild_anew(alice)
        alice.run("force", unwrap, "--no-wait")
        check(leave(alice, 5 * ETHER, 40 * ETHER, self.check_frozen) == [5 * ETHER],
              "all validators and members were lost; a user escaped with savings of 5 ETH and 40 TEST")
        self.books.count(-5 * ETHER)
        self.books.count(-40 * ETHER, net.token)

    def check_frozen(self) -> None:
        state, call = volition(self.net), {"to": self.twins[0], "data": calldata("totalSupply()")}
        expect((state["open"], state["hasData"]), (False, False), "open, and has the data")
        expect(self.net.l2.balance(self.twins[0]), 5 * ETHER, "the twin's ether")
        assert "lacks the off-chain storage" in self.net.l2.refusal("eth_getStorageAt", self.twins[0], "0x2", "latest")
        assert "off-chain storage is closed" in self.net.l2.refusal("eth_call", call, "latest")
        assert "storage is closed" in self.alice.start("volition", "out", "1ether").finish(1).text()

    def closed_era(self) -> None:
        net = self.net
        found_era(self.staker, self.alice.home / "genesis.json", (1, 1, 2, 3, 4, 4, 5))
        run_newcomers(net)
        self.maker.send(net.l2, self.token, "transfer(address,uint256)", FRIEND, ETHER)
        self.check_frozen()
        assert MISSING in net.page("/healthz")[1]
        assert "\ntandem_off_chain_missing 1\n" in net.page("/metrics")[1]
        passed("two new validators run era 1 without the off-chain data: tokens move, and twins wait")

    def reopen(self) -> None:
        net, alice = self.net, self.alice
        (net.folder / "backup").rename(member_home(net, 0))
        start_member(net, 0)
        address = member_rpc(net, 0)("tandem_dataStatus")["address"]
        govern(net, ["set-volition-committee", address])
        net.stop_nodes(*NEWCOMERS)
        for node in NEWCOMERS:
            rebuild(net, net.home(node), "--da.members", member_rpc(net, 0))
        run_newcomers(net, "--da.members", member_rpc(net, 0))
        wait_for("off-chain storage opens", lambda: volition(self.net)["open"])
        expect(self.spending(alice.address), [3, 60], "her spending money")
        alice.run("volition", "out", "3ether")
        alice.run("volition", "out", "60", "--token", self.token)
        tx = withdraw(alice, "60", "--token", net.token, "--to", FRIEND)
        height = net.height()
        expect(self.attesters(), 1, "signatures")
        finalize(net, height, node=NEWCOMERS[0], plans=True)
        collect(alice, tx, 60 * ETHER, token=net.token)
        self.books.count(-60 * ETHER, net.token)
        passed("one member came back and became the committee; the storage opened, and 60 TEST left it for L1")

    def keep_needs_data(self) -> None:
        net, home = self.net, self.net.home(NEWCOMERS[1])
        self.maker.run("volition", "out", "1ether")
        expect(self.attesters(), 1, "signatures")
        net.stop_nodes(NEWCOMERS[1])
        stop_members(net, [0])
        shutil.rmtree(home / "data/l1")
        for file in home.glob("data/chain.db*"):
            shutil.rmtree(file) if file.is_dir() else file.unlink()
        net.warp(OVERDUE_S * 2 // 3)  # the chain counts as halted
        unproven = "--batches", net.status()["committed"]
        assert MISSING in rebuild(net, home, *unproven).text()
        refusal = validator(net, NEWCOMERS[1], "restart", "--yes", code=1)
        assert "could not prove" in refusal and "--discard" in refusal, refusal
        assert MISSING not in rebuild(net, home, *unproven, "--from", net.l2).text()
        passed("a validator refused to keep an unproven batch without its data, which one node then gave it")


def main() -> None:
    with network(arguments(__doc__, "tandem", "folder")) as net:
        build_portal(net.tandem)
        net.begin("--data", "volition", "--prover", "cpu", "--block-interval", 1000 if net.proves else 250,
                  settle=[NO_PROVER])
        net.run_at(1, "l1", "verify")
        walk = Walk(net)
        play(walk.fill, walk.swap, walk.pay, walk.fall_back, walk.lose_data, walk.closed_era, walk.reopen,
             lambda: collect_reward(walk.alice), walk.keep_needs_data, after_each=walk.books.check)


if __name__ == "__main__":
    main()
