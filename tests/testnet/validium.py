#!/usr/bin/env python3
"""A validium with one sequencer and the TEE factor, on a local network whose verifier accepts everything.

The committee stops, batches are attested, and a user escapes. In between the walk gives a member bad input, kills it,
makes it rewind, replaces the committee under a commit, and replaces the attester's key.
TD_VECTORS may name the folder of public test data."""
import json
import shutil
import signal

from tests.lib.bridge import withdraw
from tools.lib.abi import BATCH, ETHER, calldata, encode
from tests.lib.committee import (ATTESTED, PUBLISHED, committee_stops, member_command, member_home, member_rpc,
                                 next_commit, rebuild_from_last_member, start_member, stop_members)
from tests.lib.anvil import cast
from tests.lib.counted import check, passed
from tests.lib.endpoint import Endpoint
from tests.lib.exits import leave, rebuild
from tests.lib.governance import govern
from tests.lib.proofs import NO_PROVER, prove
from tests.lib.tee import QUOTE, expect_attested, finalize_attested, start_attester
from tests.lib.walk import arguments, network, play
from tools.lib.crypto import keccak
from tools.lib.rpc import page
from tools.lib.waiting import wait_for


def refused(text, rpc, method, *params):
    assert text in (said := rpc.refusal(method, *params)), (method, said)


def flipped(data, byte):
    changed = bytearray.fromhex(data[2:])
    changed[byte] ^= 1
    return "0x" + changed.hex()


class Walk:
    def __init__(self, net):
        self.net, self.user = net, net.accounts[1]

    def settle(self, *options):
        self.daemon = self.net.restart_settle(0, NO_PROVER, *options)

    def mode(self):
        net = self.net
        deposit = self.user.start("bridge", "deposit", "1ether", "--no-wait")
        assert deposit.result()["dataMode"] == "validium" and "can freeze your funds" in deposit.text()
        shown = wait_for("the node has read L1", lambda: net.l2("tandem_status")["rollup"])
        assert (shown["dataMode"], shown["committeeQuorum"], shown["teeFactor"]) == ("validium", "0x3", False), shown
        assert net.node_status()["rollup"]["data"]["mode"] == "validium"
        # She claims it after the escape, with a proof from the member's data.
        withdraw(self.user, "2ether")
        passed("deposit, RPC and status show the mode")

    def record_offer(self):
        """The next batch, which no real member has seen. A commit that was under way may land first."""
        net, seen = self.net, {}

        def never_sign(method, params):
            seen[method] = params
            return {"result": True if method == "tandem_putChunk" else {"missing": [0]}}
        with Endpoint(None, never_sign) as member:
            self.settle("--da.members", member.url, "--da.fallback_after", "1h")
            self.daemon.says("0 of 3 data signatures")
            wait_for("the chunk is sent", lambda: "tandem_putChunk" in seen)
            self.daemon.stop()
        stop_members(net, [3])
        return seen["tandem_attestData"], seen["tandem_putChunk"][0]

    def kill_member(self):
        stop_members(self.net, [3], signal.SIGKILL)
        start_member(self.net, 3)

    def member(self):
        """It begins without any data, as a new member does."""
        net, rpc = self.net, member_rpc(self.net, 3)
        (certified, records), chunk = self.record_offer()
        number = int(certified[:66], 16)
        shutil.rmtree(member_home(net, 3) / "data")
        alone = net.start(*member_command(net, 3), "--da.members", "")
        alone.says("T4022.*no member is named")
        refused("no member is named", rpc, "tandem_attestData", certified, records)
        net.start(*member_command(net, 3)).finish(83)
        assert "--key FILE" in net.run("da", "serve", "--home", member_home(net, 3), code=78).text()
        alone.stop()
        start_member(net, 3)
        wait_for("it has loaded everything", lambda: page(f"{rpc}/healthz")[1] == "ready")

        refused("offered last", rpc, "tandem_putChunk", chunk)
        refused("BadSignature", rpc, "tandem_attestData", flipped(certified, 12 * 32), records)
        refused("BadSignature", rpc, "tandem_attestData", flipped(certified, -1), records)
        refused("daOn", rpc, "tandem_attestData", certified, flipped(records, 40))
        refused("no batch", rpc, "tandem_attestData", "0x00", records)
        refused("in hex", rpc, "tandem_attestData", 1, None)
        assert rpc("tandem_attestData", certified, records) == {"missing": [0]}
        refused("offered last", rpc, "tandem_putChunk", flipped(chunk, 1))
        assert rpc("tandem_attestData", certified, records) == {"missing": [0]}
        chunks = member_home(net, 3) / "data/da/chunks"
        away = chunks.rename(chunks.with_name("away"))
        refused("cannot store", rpc, "tandem_putChunk", chunk)
        wait_for("health says so", lambda: "cannot store" in page(f"{rpc}/healthz")[1])
        away.rename(chunks)
        assert rpc("tandem_putChunk", chunk)

        self.kill_member()
        assert rpc("tandem_dataStatus")["batches"] == number
        signature = rpc("tandem_attestData", certified, records)["signature"]
        self.kill_member()
        assert rpc("tandem_dataStatus")["batches"] == number + 1
        assert rpc("tandem_getChunk", cast("keccak", chunk)) == chunk
        assert rpc("tandem_attestData", certified, records)["signature"] == signature
        assert "tandem_da_rewinds_total 0" in page(f"{rpc}/metrics")[1]
        self.settle()
        passed("a new member loaded the history, refused bad offers and a wrong chunk, and lost nothing in two kills")

    def rewind(self):
        """The timelock takes proven batches back, and the same ones are committed again."""
        net = self.net
        net.await_commit(net.height())
        next_commit(net)
        self.daemon.stop()
        prove(net)
        status = net.status()
        govern(net, ["revert-to", status["finalized"] + 1])
        self.settle()
        wait_for("they are back", lambda: net.status()["committed"] >= status["proven"])
        assert "tandem_da_rewinds_total 1" in page(f"{member_rpc(net, 0)}/metrics")[1]
        assert status["finalized"] + 1 in net.events(ATTESTED)
        passed(f"after a revert the members went back to {status['finalized']} final batches, and signed again")

    def hold_commit(self):
        """The raw transaction of a signed commit that no block has. `tandem settle` is stopped."""
        net = self.net
        commit = calldata(f"commitAttested({BATCH},uint256,bytes,uint256,bytes)")
        with net.l1.paused():
            sent = net.await_pooled(lambda tx: tx["input"].startswith(commit))
            self.daemon.stop()
            raw = net.l1("eth_getRawTransactionByHash", sent)
            net.l1.drop(sent)
        return raw

    def new_committee(self):
        """It changes between the signatures and the block that takes their commit, and lacks a member at first."""
        net = self.net
        addresses = [member_rpc(net, member)("tandem_dataStatus")["address"] for member in range(4)]
        raw = self.hold_commit()
        govern(net, ["set-committee", ",".join(addresses[:2])])
        number = net.status()["committed"]
        sent = net.l1("eth_sendRawTransaction", raw)
        assert net.l1.receipt(sent)["status"] == "0x0"
        stop_members(net, [1])
        self.settle()
        net.l1.hurry()
        wait_for("the batch goes to L1", lambda: number in net.events(PUBLISHED))
        self.daemon.says("T4020.*1 of 2 signatures")
        start_member(net, 1)
        wait_for("committee 2 signs", lambda: any(int(log["data"][:66], 16) == 2
                                                  for log in net.events(ATTESTED).values()))
        wait_for("a former member knows", lambda: "not in the committee" in page(f"{member_rpc(net, 3)}/healthz")[1])
        passed(f"the committee was replaced under the commit of batch {number}, which went to L1; the new one signs")

    def attested(self):
        self.daemon = finalize_attested(self.net)

    def attester_keys(self):
        """The factor is off before and after. L1's clock stays, so only attestations can finalize in time."""
        net = self.net
        factor = net.l1.address(net.contracts["council"], "teeFactor()")

        def register_attester():
            attester = start_attester(net)
            key = attester.says("new key.*address=(0x[0-9a-fA-F]{40})")[1]
            wait_for("its key is registered", lambda: net.l1.read(factor, "valid(address)", key)[0])
            return attester, key

        govern(net, ["tee-on"])
        next_commit(net)
        prove(net)
        attester, key = register_attester()
        proven = net.status()["proven"]
        net.await_finality(proven)
        # The key expires: TeeFactor.keys is slot 3, and an expiry the lowest 64 bits of its word.
        slot = int.from_bytes(keccak(encode(key, 3)))
        net.l1.set_storage(factor, slot, net.l1.storage(factor, slot) >> 64 << 64 | 1)
        next_commit(net)
        prove(net)
        self.daemon.says("no TEE attestation.*KeyKnown.*restart")
        assert net.status()["finalized"] == proven
        attester.stop()
        attester, _ = register_attester()
        net.await_finality(net.status()["proven"])
        expect_attested(net, proven)
        attester.stop()
        govern(net, ["tee-off"])
        passed("an expired key was reported; the attester's next one was registered, and finalized the same batches")

    def snapshot(self):
        net, honest = self.net, member_rpc(self.net, 0)

        def lie(method, params):
            result = honest(method, *params)
            return {"result": flipped(result, -2) if method == "tandem_getSnapshotPart" else result}
        with Endpoint(None, lie) as liar:
            said = rebuild(net, net.folder / "quick", "--snapshot", liar.url, code=66).text()
        assert "not the state that L1 has" in said, said
        quick, whole = (rebuild(net, net.folder / home, "--json", source, honest).result()
                        for home, source in (("quick", "--snapshot"), ("whole", "--from")))
        assert quick["slots"] < whole["slots"] and quick["leaves"] == whole["leaves"], (quick, whole)
        net.run("db", "check", "--home", net.folder / "quick")
        passed("a rebuild refused a false snapshot, and took a true one")

    def verify(self):
        """The command as a whole always fails here, because of the mock verifier."""
        net = self.net

        def expect(good, text, *options, check="tee", home=net.home(0)):
            checks = net.start("l1", "verify", "--json", "--home", home, "--l1", net.l1, *options).result(1)["checks"]
            found = [line for line in checks if line["check"] == check]
            assert all(line["good"] for line in found) == good and text in str(found), checks
        expect(True, "platform 1 is the software key")
        production = net.folder / "production"
        production.mkdir()
        genesis = json.loads((net.home(0) / "genesis.json").read_text())
        (production / "genesis.json").write_text(json.dumps(genesis | {"development": False}))
        assert "development chains only" in net.run("attest", "--software", "--home", production, code=78).text()
        expect(False, "platform 1 is the software key", home=production)
        expect(False, "is published", check="data", home=production)
        if not QUOTE.exists():
            return passed("the software platform is refused outside development (no recorded quote in $TD_VECTORS)")
        govern(net, ["tee-revoke", 1], ["tee-platform", QUOTE], ["tee-on"])
        expect(False, "no certificate of platform 3")
        expect(True, "each certified by Intel", "--tee.quotes", QUOTE)
        quote, rootless = QUOTE.read_bytes(), net.folder / "rootless.dat"
        rootless.write_bytes(quote[:quote.rindex(b"-----BEGIN")])
        expect(False, "not certified by Intel", "--tee.quotes", rootless)
        passed("the software platform is refused outside development, and a real one is checked to Intel's root")

    def lose_sequencer(self):
        rebuild_from_last_member(self.user, "--snapshot", member_rpc(self.net, 0))
        check(sum(leave(self.user, ETHER)) == 3 * ETHER, "the user escaped, and claimed 3 ETH")

    def snapshot_after_escape(self):
        net, rpc = self.net, member_rpc(self.net, 0)
        final = net.status()["finalized"]
        wait_for("the escape is final at the member", lambda: rpc("tandem_dataStatus")["finalBatches"] == final)
        stop_members(net, [0])  # it would keep its earlier snapshot for an hour
        start_member(net, 0)
        done = rebuild(net, net.folder / "escaped", "--json", "--snapshot", rpc)
        assert done.result()["batches"] == final and "going on without the snapshot" in done.text()
        passed("after the escape, a rebuild said that it cannot use a snapshot, and went on without")


def main():
    options = arguments(__doc__, "tandem", "folder", protocol={"type": int, "default": 4})
    with network(options, proves=False) as net:
        net.begin("--prover", "cpu", "--data", "validium", "--profile", "single", "--protocol",
                  options.protocol)
        net.restart_node(0, "--mempool.idle_wait", "80ms").says("node ready")  # a batch in seconds
        net.await_l1("its version", lambda: net.protocol() == options.protocol)  # a mock verifier would prevent a raise
        net.mock_verifier()
        walk = Walk(net)
        play(walk.mode, lambda: committee_stops(net), walk.attested, walk.attester_keys, walk.member, walk.rewind,
             walk.new_committee, walk.snapshot, walk.verify, walk.lose_sequencer, walk.snapshot_after_escape)


if __name__ == "__main__":
    main()
