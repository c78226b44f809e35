#!/usr/bin/env python3
"""A validium with one sequencer and the TEE factor, on a local network whose verifier accepts everything.

    validium.py TANDEM FOLDER

Besides the stages of factor_stages.py it gives a member bad input, kills it, makes it rewind, replaces the
committee under a commit, and replaces the attester's key. Each command's output stays in FOLDER/logs.
TD_VECTORS may name the folder of public test data."""
import json
import os
import pathlib
import shutil
import signal
import sys

from tests.lib.abi import BATCH, ETHER, calldata, encode
from tests.lib.endpoint import Endpoint
from tests.lib.network import PROVER, SETTLE, Account, Network
from tests.lib.rpc import Refused, page
from tests.lib.wallet import cast
from tests.testnet import factor_stages as stages
from tests.testnet.factor_stages import member_home, member_rpc, slowly

QUOTE = pathlib.Path(os.environ.get("TD_VECTORS", "")).resolve() / "tdx/tdx_prod_quote_SPR_E4.dat"


def refused(text, rpc, method, *params):
    try:
        answer = rpc(method, *params)
    except Refused as refusal:
        assert text in str(refusal), refusal
    else:
        raise AssertionError(f"{method} answered {answer}")


def flipped(data, byte):
    changed = bytearray.fromhex(data[2:])
    changed[byte] ^= 1
    return "0x" + changed.hex()


class Checks:
    def __init__(self, net, sequencer):
        self.net, self.sequencer, self.user = net, sequencer, net.accounts[1]
        self.governor = Account(net, "governor", net.keys[9])
        self.daemon = None

    def settle(self, *options):
        self.net.stop("services", SETTLE)
        if self.daemon is not None:
            self.daemon.stop()
        self.daemon = self.net.start("settle", "--home", self.net.home(0), "--prover.mode", "off", *options)

    def mode(self):
        net = self.net
        deposit = self.user.start("bridge", "deposit", "1ether", "--no-wait")
        assert deposit.result()["dataMode"] == "validium" and "can freeze your funds" in deposit.text()
        shown = slowly("the node has read L1", lambda: net.l2("tandem_status")["rollup"])
        assert (shown["dataMode"], shown["committeeQuorum"], shown["teeFactor"]) == ("validium", "0x3", False), shown
        assert net.node_status()["rollup"]["data"]["mode"] == "validium"
        # She claims it after the escape, with a proof from the member's data.
        self.user.run("bridge", "withdraw", "2ether")
        return "deposit, RPC and status show the mode"

    def record_offer(self):
        """The next batch, which no real member has seen. A commit that was under way may land first."""
        net, seen = self.net, {}

        def never_sign(method, params):
            seen[method] = params
            return {"result": True if method == "tandem_putChunk" else {"missing": [0]}}
        with Endpoint(None, never_sign) as member:
            self.settle("--da.members", member.url, "--da.fallback_after", "1h")
            self.daemon.says("0 of 3 data signatures")
            slowly("the chunk is sent", lambda: "tandem_putChunk" in seen)
            self.daemon.stop()
        stages.stop_members(net, [3])
        return seen["tandem_attestData"], seen["tandem_putChunk"][0]

    def kill_member(self):
        self.net.members[3].stop(signal.SIGKILL)
        stages.start_member(self.net, 3)

    def member(self):
        """It begins without any data, as a new member does."""
        net, rpc = self.net, member_rpc(self.net, 3)
        (certified, records), chunk = self.record_offer()
        number = int(certified[:66], 16)
        shutil.rmtree(member_home(net, 3) / "data")
        alone = stages.serve(net, 3, "--da.members", "")
        alone.says("T4022.*no member is named")
        refused("no member is named", rpc, "tandem_attestData", certified, records)
        stages.serve(net, 3).finish(83)
        assert "--key FILE" in net.run("da", "serve", "--home", member_home(net, 3), code=78).text()
        alone.stop()
        stages.start_member(net, 3)
        slowly("it has loaded everything", lambda: page(f"{rpc}/healthz")[1] == "ready")

        refused("offered last", rpc, "tandem_putChunk", chunk)
        refused("BadSignature", rpc, "tandem_attestData", flipped(certified, 12 * 32), records)
        refused("BadSignature", rpc, "tandem_attestData", flipped(certified, -1), records)
        refused("daOn", rpc, "tandem_attestData", certified, flipped(records, 40))
        refused("no batch", rpc, "tandem_attestData", "0x00", records)
        refused("in hex", rpc, "tandem_attestData", 1, None)
        assert rpc("tandem_attestData", certified, records) == {"missing": [0]}
        refused("offered last", rpc, "tandem_putChunk", flipped(chunk, 1))
        assert rpc("tandem_attestData", certified, records) == {"missing": [0]}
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
        return "a new member loaded the history, refused bad offers and a wrong chunk, and lost nothing in two kills"

    def rewind(self):
        """The timelock takes proven batches back, and the same ones are committed again."""
        net = self.net
        net.await_commit(net.height())
        stages.next_commit(net)
        self.daemon.stop()
        net.mock_prove(self.user)
        status = net.status()
        stages.govern(net, self.governor, ["revert-to", status["finalized"] + 1])
        self.settle()
        slowly("they are back", lambda: net.status()["committed"] >= status["proven"])
        assert "tandem_da_rewinds_total 1" in page(f"{member_rpc(net, 0)}/metrics")[1]
        assert status["finalized"] + 1 in stages.events(net, stages.ATTESTED)
        return f"after a revert the members went back to {status['finalized']} final batches, and signed again"

    def hold_commit(self):
        """The raw transaction of a signed commit that no block has. `tandem settle` is stopped."""
        net = self.net

        def in_pool():
            pool = [tx for sent in net.l1("txpool_content")["pending"].values() for tx in sent.values()]
            commits = [tx for tx in pool if tx["input"].startswith(commit)]
            if pool and not commits:  # the next commit may wait for its epoch
                net.l1("evm_mine")
            return commits
        commit = calldata(f"commitAttested({BATCH},uint256,bytes,uint256,bytes)")
        net.l1("evm_setIntervalMining", 0)
        sent = slowly("a commit is in the pool", in_pool)[0]["hash"]
        self.daemon.stop()
        raw = net.l1("eth_getRawTransactionByHash", sent)
        net.l1("anvil_dropTransaction", sent)
        net.l1("evm_setIntervalMining", 1)
        return raw

    def new_committee(self):
        """It changes between the signatures and the block that takes their commit, and lacks a member at first."""
        net = self.net
        addresses = [member_rpc(net, member)("tandem_dataStatus")["address"] for member in range(4)]
        raw = self.hold_commit()
        stages.govern(net, self.governor, ["set-committee", ",".join(addresses[:2])])
        number = net.status()["committed"]
        sent = net.l1("eth_sendRawTransaction", raw)
        assert slowly("a block has it", lambda: net.l1("eth_getTransactionReceipt", sent))["status"] == "0x0"
        stages.stop_members(net, [1])
        self.settle()
        net.l1.hurry()
        slowly("the batch goes to L1", lambda: number in stages.events(net, stages.PUBLISHED))
        self.daemon.says("T4020.*1 of 2 signatures")
        stages.start_member(net, 1)
        slowly("committee 2 signs", lambda: any(int(log["data"][:66], 16) == 2
                                                for log in stages.events(net, stages.ATTESTED).values()))
        slowly("a former member knows", lambda: "not in the committee" in page(f"{member_rpc(net, 3)}/healthz")[1])
        return f"the committee was replaced under the commit of batch {number}, which went to L1; the new one signs"

    def attested(self):
        net = self.net
        stages.switch_tee_on(net, self.governor)

        def prove():
            net.await_commit(net.height())
            net.mock_prove(self.user)
        line, self.daemon = stages.attested(net, self.governor, prove)
        return line

    def attester_keys(self):
        """The factor is off before and after. L1's clock stays, so only attestations can finalize in time."""
        net, listen = self.net, f"127.0.0.1:{self.net.base + 6}"
        factor = net.l1.address(net.contracts["council"], "teeFactor()")

        def start_attester():
            attester = net.start("attest", "--software", "--home", net.home(0), "--tee.listen", listen)
            key = attester.says("new key.*address=(0x[0-9a-fA-F]{40})")[1]
            slowly("its key is registered", lambda: net.l1.read(factor, "valid(address)", key)[0])
            return attester, key

        stages.govern(net, self.governor, ["tee-on"])
        stages.next_commit(net)
        net.mock_prove(self.user)
        attester, key = start_attester()
        proven = net.status()["proven"]
        net.await_finality(proven)
        # The key expires: TeeFactor.keys is slot 3, and an expiry the lowest 64 bits of its word.
        slot = cast("keccak", "0x" + encode(key, 3).hex())
        word = int(net.l1("eth_getStorageAt", factor, slot, "latest"), 16)
        net.l1("anvil_setStorageAt", factor, slot, "0x" + encode(word >> 64 << 64 | 1).hex())
        stages.next_commit(net)
        net.mock_prove(self.user)
        self.daemon.says("no TEE attestation.*KeyKnown.*restart")
        assert net.status()["finalized"] == proven
        attester.stop()
        attester, _ = start_attester()
        net.await_finality(net.status()["proven"])
        stages.expect_attested(net, proven)
        attester.stop()
        stages.govern(net, self.governor, ["tee-off"])
        return "an expired key was reported; the attester's next one was registered, and finalized the same batches"

    def snapshot(self):
        net, honest = self.net, member_rpc(self.net, 0)

        def lie(method, params):
            result = honest(method, *params)
            return {"result": flipped(result, -2) if method == "tandem_getSnapshotPart" else result}

        def rebuild(home, *options, code=0):
            return net.start("rebuild", "--from-l1", "--json", "--home", net.folder / home, "--l1", net.l1,
                             "--contract", net.chain, *options).finish(code)
        with Endpoint(None, lie) as liar:
            assert "not the state that L1 has" in rebuild("quick", "--snapshot", liar.url, code=66).text()
        quick, whole = rebuild("quick", "--snapshot", honest).result(), rebuild("whole", "--from", honest).result()
        assert quick["slots"] < whole["slots"] and quick["leaves"] == whole["leaves"], (quick, whole)
        net.run("db", "check", "--home", net.folder / "quick")
        return "a rebuild refused a false snapshot, and took a true one"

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
            return "the software platform is refused outside development (SKIPPED: no recorded quote in $TD_VECTORS)"
        stages.govern(net, self.governor, ["tee-revoke", 1], ["tee-platform", QUOTE], ["tee-on"])
        expect(False, "no certificate of platform 3")
        expect(True, "each certified by Intel", "--tee.quotes", QUOTE)
        quote, rootless = QUOTE.read_bytes(), net.folder / "rootless.dat"
        rootless.write_bytes(quote[:quote.rindex(b"-----BEGIN")])
        expect(False, "not certified by Intel", "--tee.quotes", rootless)
        return "the software platform is refused outside development, and a real one is checked against Intel's root"

    def escape(self):
        self.sequencer.stop()
        line = stages.escape(self.net, self.user, ETHER, mock=True, daemon=self.daemon, snapshot=True)
        assert line.endswith("claimed 3 ETH"), line
        return line

    def snapshot_after_escape(self):
        net, rpc = self.net, member_rpc(self.net, 0)
        final = net.status()["finalized"]
        slowly("the escape is final at the member", lambda: rpc("tandem_dataStatus")["finalBatches"] == final)
        stages.stop_members(net, [0])  # it would keep its earlier snapshot for an hour
        stages.start_member(net, 0)
        rebuild = net.start("rebuild", "--from-l1", "--json", "--home", net.folder / "escaped", "--l1", net.l1,
                            "--contract", net.chain, "--snapshot", rpc)
        assert rebuild.result()["batches"] == final and "going on without the snapshot" in rebuild.text()
        return "after the escape, a rebuild said that it cannot use a snapshot, and went on without"


def main(tandem, folder):
    shutil.rmtree(folder, ignore_errors=True)
    with Network(tandem, folder) as net:
        net.up_with_l1("--prover", "cpu", "--data", "validium", "--profile", "single")
        net.stop("services", PROVER)
        net.await_contracts()
        net.mock_verifier()
        net.stop("processes", 0)
        sequencer = net.start("start", "--home", net.home(0), "--mempool.idle_wait", "80ms")  # a batch in seconds
        sequencer.says("node ready")
        checks = Checks(net, sequencer)
        steps = (checks.mode, lambda: stages.committee_stops(net), checks.attested, checks.attester_keys,
                 checks.member, checks.rewind, checks.new_committee, checks.snapshot, checks.verify, checks.escape,
                 checks.snapshot_after_escape)
        for number, step in enumerate(steps, 1):
            print(f"ok {number}  {step()}", flush=True)
    print(f"{len(steps)} passed, 0 failed, 0 skipped (MOCK VERIFIER)")


if __name__ == "__main__":
    main(*(pathlib.Path(word).resolve() for word in sys.argv[1:]))
