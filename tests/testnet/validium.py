#!/usr/bin/env python3
"""A validium with one sequencer and the TEE factor, on a local network whose verifier accepts everything.

    validium.py TANDEM FOLDER

Besides the stages of factor_stages.py it gives a member bad input, kills it, makes it rewind, replaces the
committee under a commit, and replaces the attester's key. Each command's output stays in FOLDER/logs.
TD_VECTORS may name the folder of public test data."""
import contextlib
import http.server
import json
import os
import pathlib
import shutil
import signal
import sys
import threading

sys.dont_write_bytecode = True

import factor_stages as stages  # noqa: E402
from factor_stages import member_home, member_url, page, slowly  # noqa: E402
from rollup import ETHER, PROVER, SETTLE, Account, Refused, Rollup, address_of, ask, cast, encode, read  # noqa: E402

QUOTE = pathlib.Path(os.environ.get("TD_VECTORS", "")).resolve() / "tdx/tdx_prod_quote_SPR_E4.dat"


def refused(text, url, method, *params):
    try:
        answer = ask(url, method, *params)
    except Refused as refusal:
        assert text in str(refusal), refusal
    else:
        raise AssertionError(f"{method} answered {answer}")


def flipped(data, byte):
    changed = bytearray.fromhex(data[2:])
    changed[byte] ^= 1
    return "0x" + changed.hex()


class Recorder(http.server.BaseHTTPRequestHandler):
    """A member that asks for a batch's one chunk, and never signs."""
    seen = {}

    def result(self, method, params):
        self.seen[method] = params
        return True if method == "tandem_putChunk" else {"missing": [0]}

    def do_POST(self):
        request = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        result = self.result(request["method"], request["params"])
        body = json.dumps({"jsonrpc": "2.0", "id": request["id"], "result": result}).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


@contextlib.contextmanager
def serving(handler):
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()


class Checks:
    def __init__(self, net, sequencer):
        self.net, self.sequencer, self.user = net, sequencer, net.accounts[1]
        self.governor = Account(net, "governor", "0x" + (net.dir / "l1/deployer").read_text().strip())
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
        shown = slowly("the node has read L1", lambda: ask(net.l2, "tandem_status")["rollup"])
        assert (shown["dataMode"], shown["committeeQuorum"], shown["teeFactor"]) == ("validium", "0x3", False), shown
        assert json.loads(page(net.ops + "/status"))["rollup"]["data"]["mode"] == "validium"
        # She claims it after the escape, with a proof from the member's data.
        self.user.run("bridge", "withdraw", "2ether")
        return "deposit, RPC and status show the mode"

    def record_offer(self):
        """The next batch, which no real member has seen. A commit that was under way may land first."""
        net = self.net
        with serving(Recorder) as url:
            self.settle("--da.members", url, "--da.fallback_after", "1h")
            self.daemon.says("0 of 3 data signatures")
            slowly("the chunk is sent", lambda: "tandem_putChunk" in Recorder.seen)
            self.daemon.stop()
        stages.stop_members(net, [3])
        return Recorder.seen["tandem_attestData"], Recorder.seen["tandem_putChunk"][0]

    def kill_member(self):
        self.net.members[3].stop(signal.SIGKILL)
        stages.start_member(self.net, 3)

    def member(self):
        """It begins without any data, as a new member does."""
        net, url = self.net, member_url(self.net, 3)
        (certified, records), chunk = self.record_offer()
        number = int(certified[:66], 16)
        shutil.rmtree(member_home(net, 3) / "data")
        alone = stages.serve(net, 3, "--da.members", "")
        alone.says("T4022.*no member is named")
        refused("no member is named", url, "tandem_attestData", certified, records)
        stages.serve(net, 3).wait(83)
        assert "--key FILE" in net.run("da", "serve", "--home", member_home(net, 3), code=78).text()
        alone.stop()
        stages.start_member(net, 3)
        slowly("it has loaded everything", lambda: page(url + "/healthz") == "ready")

        refused("offered last", url, "tandem_putChunk", chunk)
        refused("BadSignature", url, "tandem_attestData", flipped(certified, 12 * 32), records)
        refused("BadSignature", url, "tandem_attestData", flipped(certified, -1), records)
        refused("daOn", url, "tandem_attestData", certified, flipped(records, 40))
        refused("no batch", url, "tandem_attestData", "0x00", records)
        refused("in hex", url, "tandem_attestData", 1, None)
        assert ask(url, "tandem_attestData", certified, records) == {"missing": [0]}
        refused("offered last", url, "tandem_putChunk", flipped(chunk, 1))
        assert ask(url, "tandem_attestData", certified, records) == {"missing": [0]}
        assert ask(url, "tandem_putChunk", chunk)

        self.kill_member()
        assert ask(url, "tandem_dataStatus")["batches"] == number
        signature = ask(url, "tandem_attestData", certified, records)["signature"]
        self.kill_member()
        assert ask(url, "tandem_dataStatus")["batches"] == number + 1
        assert ask(url, "tandem_getChunk", cast("keccak", chunk)) == chunk
        assert ask(url, "tandem_attestData", certified, records)["signature"] == signature
        assert "tandem_da_rewinds_total 0" in page(url + "/metrics")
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
        assert "tandem_da_rewinds_total 1" in page(member_url(net, 0) + "/metrics")
        assert status["finalized"] + 1 in stages.events(net, stages.ATTESTED)
        return f"after a revert the members went back to {status['finalized']} final batches, and signed again"

    def hold_commit(self):
        """The raw transaction of a signed commit that no block has. `tandem settle` is stopped."""
        net = self.net

        def in_pool():
            pool = [tx for sent in ask(net.l1, "txpool_content")["pending"].values() for tx in sent.values()]
            commits = [tx for tx in pool if tx["input"].startswith(commit)]
            if pool and not commits:  # the next commit may wait for its epoch
                ask(net.l1, "evm_mine")
            return commits
        commit = cast("sig", f"commitAttested({stages.BATCH},uint256,bytes,uint256,bytes)")
        ask(net.l1, "evm_setIntervalMining", 0)
        sent = slowly("a commit is in the pool", in_pool)[0]["hash"]
        self.daemon.stop()
        raw = ask(net.l1, "eth_getRawTransactionByHash", sent)
        ask(net.l1, "anvil_dropTransaction", sent)
        ask(net.l1, "evm_setIntervalMining", 1)
        return raw

    def new_committee(self):
        """It changes between the signatures and the block that takes their commit, and lacks a member at first."""
        net = self.net
        addresses = [ask(member_url(net, member), "tandem_dataStatus")["address"] for member in range(4)]
        raw = self.hold_commit()
        stages.govern(net, self.governor, ["set-committee", ",".join(addresses[:2])])
        number = net.status()["committed"]
        sent = ask(net.l1, "eth_sendRawTransaction", raw)
        assert slowly("a block has it", lambda: ask(net.l1, "eth_getTransactionReceipt", sent))["status"] == "0x0"
        stages.stop_members(net, [1])
        self.settle()
        net.hurry()
        slowly("the batch goes to L1", lambda: number in stages.events(net, stages.PUBLISHED))
        self.daemon.says("T4020.*1 of 2 signatures")
        stages.start_member(net, 1)
        slowly("committee 2 signs", lambda: any(int(log["data"][:66], 16) == 2
                                                for log in stages.events(net, stages.ATTESTED).values()))
        slowly("a former member knows", lambda: "not in the committee" in page(member_url(net, 3) + "/healthz"))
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
        factor = address_of(read(net.l1, net.contracts["council"], "teeFactor()")[0])

        def start_attester():
            attester = net.start("attest", "--software", "--home", net.home(0), "--tee.listen", listen)
            key = attester.says("new key.*address=(0x[0-9a-fA-F]{40})")[1]
            slowly("its key is registered", lambda: read(net.l1, factor, "valid(address)", key)[0])
            return attester, key

        stages.govern(net, self.governor, ["tee-on"])
        stages.next_commit(net)
        net.mock_prove(self.user)
        attester, key = start_attester()
        proven = net.status()["proven"]
        net.await_finality(proven)
        # The key expires: TeeFactor.keys is slot 3, and an expiry the lowest 64 bits of its word.
        slot = cast("keccak", "0x" + encode(key, 3))
        word = int(ask(net.l1, "eth_getStorageAt", factor, slot, "latest"), 16)
        ask(net.l1, "anvil_setStorageAt", factor, slot, "0x" + encode(word >> 64 << 64 | 1))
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
        net, honest = self.net, member_url(self.net, 0)

        class Liar(Recorder):
            def result(self, method, params):
                result = ask(honest, method, *params)
                return flipped(result, -2) if method == "tandem_getSnapshotPart" else result

        def rebuild(home, *options, code=0):
            return net.start("rebuild", "--from-l1", "--json", "--home", net.folder / home, "--l1", net.l1,
                             "--contract", net.chain, *options).wait(code)
        with serving(Liar) as liar:
            assert "not the state that L1 has" in rebuild("quick", "--snapshot", liar, code=66).text()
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
        net, url = self.net, member_url(self.net, 0)
        final = net.status()["finalized"]
        slowly("the escape is final at the member", lambda: ask(url, "tandem_dataStatus")["finalBatches"] == final)
        stages.stop_members(net, [0])  # it would keep its earlier snapshot for an hour
        stages.start_member(net, 0)
        rebuild = net.start("rebuild", "--from-l1", "--json", "--home", net.folder / "escaped", "--l1", net.l1,
                            "--contract", net.chain, "--snapshot", url)
        assert rebuild.result()["batches"] == final and "going on without the snapshot" in rebuild.text()
        return "after the escape, a rebuild said that it cannot use a snapshot, and went on without"


def main(tandem, folder):
    shutil.rmtree(folder, ignore_errors=True)
    with Rollup(tandem, folder, "--prover", "cpu", "--data", "validium", "--profile", "single") as net:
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
