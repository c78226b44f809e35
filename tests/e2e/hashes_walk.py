#!/usr/bin/env python3
"""Three libraries recompute the blocks of version 4. L1's verifier accepts everything.

dev       `tandem dev`, and answers that are changed afterwards
proven    a local network with every kind of entry; it loses its validators, a user escapes, and newcomers start an era
unproven  the same loss while version 4 is committed but not proven, which returns the chain to version 3"""
import copy

from tests.lib import hashes
from tests.lib.anvil import cast
from tests.lib.bridge import await_request, failing_deposit, force_withdrawal, submit
from tests.lib.bytecode import NOTE, PLACE, creation, data, deploy, send
from tests.lib.counted import check, expect, passed
from tests.lib.dev import Dev
from tests.lib.exits import delete_nodes, escape, rebuild_anew, serve
from tests.lib.proofs import NO_PROVER, finalize
from tests.lib.validators import NEWCOMERS, found_era, run_newcomers
from tests.lib.walk import arguments, network, play
from tools.lib.abi import BATCH_FIELDS, ETHER
from tools.lib.waiting import wait_for
from tools.lib.wallet import PAYEE, Key, unsigned

VERSION, LAST_BLOCK = map(BATCH_FIELDS.index, ("version", "lastBlock"))


def dev_chain(tandem):
    with Dev(tandem) as dev:
        note = deploy(dev, NOTE)
        dev("evm_setAutomine", False)
        for value in range(200):  # from index 128 on, a key has two bytes
            dev("eth_sendTransaction", {"to": note, "data": data(value), "gas": hex(100_000)})
        dev("anvil_mine", 400)
        dev("evm_setAutomine", True)
        send(dev, PLACE)
        expect(hashes.check(dev), dev.height() + 1, "the blocks that were checked")
        lines = hashes.fetch(dev)[2:3]
    false_root, lost_log = copy.deepcopy(lines), copy.deepcopy(lines)
    false_root[0]["block"]["transactionsRoot"] = lines[0]["block"]["tandem"]["payloadRoot"]
    lost_log[0]["receipts"][150]["logs"].clear()
    for library in hashes.PROGRAMS:
        for lie, field in (false_root, "hash"), (lost_log, "receiptsRoot"):
            try:
                hashes.compare(lie, library)
            except AssertionError as error:
                assert str(error).endswith(f"another {field}"), error
            else:
                raise AssertionError(f"{library} misses a false {field}")
    passed("`tandem dev` has Ethereum's hashes from block 0, and each library finds a false root and a missing log")


class Walk:
    def __init__(self, net):
        self.net, self.user, self.sender, self.staker = net, *net.accounts[2:5]

    def await_version_4(self):
        self.net.await_l1("version 4", lambda: self.net.protocol() == 4)

    def send_all_types(self):
        net, key = self.net, Key(self.sender.key)
        note = self.sender.create(net.l2, creation(NOTE))
        for options in ["--legacy"], [], ["--auth", note]:
            cast("send", "--rpc-url", net.l2, "--private-key", self.sender.key, note, data(7), *options)
        nonce = net.l2.nonce(key.address)
        fields = unsigned(nonce, note, 0, 100_000)
        fields[-1] = [[bytes.fromhex(note[2:]), [bytes(32)]]]
        fields = [*fields[:2], *fields[3:]]  # type 1 has one price
        net.l2.receipt(net.l2("eth_sendRawTransaction", key.signed(fields, kind=1)))

    def traffic(self):
        net, user = self.net, self.user
        self.await_version_4()
        self.send_all_types()
        forced = Key(user.key).signed(unsigned(net.l2.nonce(user.address), PAYEE, 1))
        for signed in bytes.fromhex(forced[2:]), bytes.fromhex(forced[2:]), b"skipped":
            submit(user, 1, wei=3, gas=0, data=signed)
        failing_deposit(user, ETHER)
        submit(user, 2, data=bytes(32) + b"\x01" + bytes.fromhex(creation(NOTE)[2:]))
        await_request(net, submit(user, 0, PAYEE, ETHER))

    def recompute(self):
        lines = hashes.fetch(self.net.l2)
        sent = [tx for line in lines for tx in line["block"]["transactions"]]
        expect({tx["type"] for tx in sent}, {"0x0", "0x1", "0x2", "0x4", "0x7e"}, "the types of transactions")
        receipts = [receipt for line in lines for receipt in line["receipts"]]
        assert sum(int(line["block"]["tandem"]["entries"], 16) for line in lines) >= len(sent) + 2, "none is skipped"
        assert any(tx["type"] == "0x7e" and tx["to"] is None for tx in sent), "no deposit creates"
        assert any("signedHash" in one["tandem"] for one in receipts) and any(one["logs"] for one in receipts)
        assert any(one["type"] == "0x7e" and one["status"] == "0x0" for one in receipts), "no deposit fails"
        count = hashes.check(self.net.l2)
        check(0 < count < self.net.height(), f"the libraries agree on {count} blocks after the raise")

    def escape(self, version):
        """The user's node must go on from the last proven block."""
        net = self.net
        last = net.batch(net.status()["proven"] - 1)
        parent = net.l2.block(last[LAST_BLOCK])
        expect(last[VERSION], version, "the version of the last proven batch")
        delete_nodes(net)
        rebuild_anew(self.user)
        force_withdrawal(self.user, "1ether")
        escape(self.user)
        node = serve(net, self.user.home)
        wait_for("the user's node", lambda: net.height() == net.status()["lastBlock"])
        block = net.l2.block(last[LAST_BLOCK] + 1)
        expect((block["parentHash"], block["extraData"], block["tandem"]["protocolVersion"]),
               (parent["hash"], "0x", hex(version)), "the first escape block")
        expect(hashes.check(net.l2), 0, "blocks with an Ethereum header")
        self.escaped = net.l2.block()
        node.stop()
        passed(f"an escape of version {version} follows the served hash of the last proven block")

    def new_era(self, *options):
        """Returns the version that it begins with, and how many of its blocks were checked."""
        net, base = self.net, int(self.escaped["number"], 16)
        found_era(self.staker, self.user.home / "genesis.json", (1, 1, 2, 3, 4, 5))
        run_newcomers(net)
        net.restart_node(NEWCOMERS[0], *options).says("node ready")
        net.restart_node(NEWCOMERS[1], *options).says("node ready")
        first = net.l2.block(base + 1)
        expect(first["parentHash"], self.escaped["hash"], "the parent of the era's first block")
        self.await_version_4()
        self.sender.send(net.l2, PAYEE, "--value", 1)
        return int(first["tandem"]["protocolVersion"], 16), hashes.check(net.l2)


def with_version_4_proven(walk):
    def prove_all():
        finalize(walk.net, walk.net.height(), plans=True)

    def go_on():
        version, count = walk.new_era()
        check(version == 4 and count > 0, f"an era goes on at version 4, and the libraries agree on {count} blocks")
    return walk.traffic, walk.recompute, prove_all, lambda: walk.escape(4), go_on


def with_version_4_unproven(walk):
    net = walk.net

    def prove_version_3():
        walk.await_version_4()
        committed = net.await_commit(net.height())
        count = next(number for number in range(committed) if net.batch(number)[VERSION] == 4)
        with net.mocked():
            net.mock_prove(batches=count)

    def raise_again():
        version, count = walk.new_era("--upgrade.version=4")
        check(version == 3 and count > 0, f"an era raises from 3 again, and the libraries agree on {count} blocks")
    return prove_version_3, lambda: walk.escape(3), raise_again


NETWORKS = {"proven": with_version_4_proven, "unproven": with_version_4_unproven}


def main():
    options = arguments(__doc__, "tandem", part={"choices": ("dev", *NETWORKS), "nargs": "?", "default": "proven"})
    hashes.install()
    if options.part == "dev":
        return play(lambda: dev_chain(options.tandem))
    with network(options, proves=False) as net:
        net.begin("--prover", "cpu", "--block-interval", 250, settle=[NO_PROVER])
        play(*NETWORKS[options.part](Walk(net)))


if __name__ == "__main__":
    main()
