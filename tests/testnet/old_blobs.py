#!/usr/bin/env python3
"""A chain older than 18 days, whose blobs the beacon node has pruned, is rebuilt from an archive, and `tandem doctor`
tells the sources apart."""
import random
import sys
import unittest

from testnet.l1.geth.beacon import COLUMNS, Beacon, beacon_root
from tests.lib.blobs import Archiver, Blobscan, blobs_on, without_anvil_blobs
from tests.lib.counted import run_counted
from tests.lib.endpoint import Endpoint
from tests.lib.exits import serve
from tests.lib.network import SETTLE
from tests.lib.walk import arguments, network
from tools.lib.process import run

OPTIONS = arguments(__doc__)
BINARY = OPTIONS.tandem
DAY_S = 86_400
CODE = "00" + random.Random(1).randbytes(8191).hex()  # so much is cheaper as a blob
NO_SUPERNODE = "BAD_REQUEST: Insufficient data columns to reconstruct blobs: required 64, but only 4 were found."


def no_supernode(path):
    return "/blobs/" in path and (400, {"code": 400, "message": NO_SUPERNODE})


class OldBlobs(unittest.TestCase):
    has_epbs = False

    def test_a_chain_older_than_18_days(self):
        self.net = net = self.enterContext(network(OPTIONS, proves=False))
        net.up("--profile", "single", "--prover", "off")
        net.await_contracts()
        receipt = net.accounts[0].send(net.l2, "--create", "0x61200080600a5f395ff3" + CODE)
        self.batches = self.commit(int(receipt["blockNumber"], 16))
        last = net.status()["lastBlock"]
        net.stop("processes", 0)
        self.blobs = blobs_on(net.l1)
        self.assertTrue(self.blobs)
        self.l1 = self.enterContext(Endpoint(net.l1.url, self.as_ethereum))
        self.beacon = self.enterContext(Beacon(self.blobs, net.l1.time))
        self.full_node = self.enterContext(Beacon([], quirk=no_supernode))
        self.check_doctor_with_a_recent_blob()
        self.check_a_node_that_lacks_a_recent_blob()

        net.l1.pass_time(20 * DAY_S)
        self.check_refusals()
        busy = iter([(429, {})])
        with Archiver(self.blobs, lambda path: "/blob" in path and next(busy, None)) as archive:
            self.assertEqual(self.rebuild(0, self.beacon, archive).json()["block"], last)
        serve(net, net.folder / "new", "--l1.endpoints=")
        self.assertEqual(net.l2("eth_getCode", receipt["contractAddress"], "latest"), "0x" + CODE)
        self.check_doctor_with_an_old_blob()
        self.has_epbs = True
        self.check_doctor_with_an_old_blob()

    def commit(self, height):
        """Transactions make the blocks that close its batch come sooner."""
        net, user = self.net, self.net.accounts[0]
        while net.height() < height + 32:
            user.send(net.l2, user.address)
        net.await_commit(height)
        net.stop("services", SETTLE)
        net.l1.hurry()
        return net.status()["committed"]

    def as_ethereum(self, method, params):
        if method == "eth_getBlockByNumber" and (block := self.net.l1(method, *params)):
            if self.has_epbs:  # the parent beacon block may be one without a payload
                return {"result": block | {"parentBeaconBlockRoot": beacon_root(10**6),
                                           "slotNumber": hex(int(block["timestamp"], 16) - 1)}}
            return {"result": block | {"parentBeaconBlockRoot": beacon_root(int(block["number"], 16) - 1)}}
        return without_anvil_blobs(method, params)

    def rebuild(self, code, *sources):
        return run(BINARY, "rebuild", "--from-l1", "--json", "--home", self.net.folder / "new", "--l1", self.l1.url,
                   "--contract", self.net.chain, "--batches", self.batches,
                   "--l1.beacon", ",".join(source.url for source in sources), code=code)

    def check_a_node_that_lacks_a_recent_blob(self):
        now = self.net.l1.time()
        with Beacon(self.blobs, lambda: now) as beacon:
            beacon.behind = now - self.blobs[0].time + 1
            self.assertIn("still syncing", self.rebuild(69, beacon).stderr)
            beacon.behind, beacon.has_columns = 0, False
            self.assertIn("--semi-supernode", self.rebuild(66, beacon).stderr)

    def check_refusals(self):
        said = self.rebuild(66, self.beacon, self.full_node).stderr
        self.assertIn(f"{self.beacon.url}: HTTP status 404: {COLUMNS['blobs']} (it has pruned", said)
        self.assertIn(f"{self.full_node.url}: HTTP status 400: {NO_SUPERNODE} (it has pruned", said)
        self.assertIn("days", said)
        with Archiver(self.blobs, lambda _: (500, {"message": "Internal server error"})) as broken:
            self.assertIn("try again later", self.rebuild(69, self.beacon, broken).stderr)

    def doctor(self, *sources):
        rows = run(BINARY, "doctor", "--json", "--home", self.net.home(), "--l1.endpoints", self.l1.url,
                   "--l1.beacon", ",".join(source.url for source in sources), code=None).json()
        return [row for row in rows if row["check"] == "blob source"]

    def check_doctor_with_a_recent_blob(self):
        good, bad = self.doctor(self.beacon, self.full_node)
        self.assertEqual((good["good"], bad["good"]), (True, False))
        self.assertRegex(good["text"], r"gave a blob of block \d+$")
        self.assertIn(NO_SUPERNODE, bad["text"])

    def check_doctor_with_an_old_blob(self):
        """No source tells a slot, so the archivers are asked by what L1's blocks name."""
        other = [blob._replace(data="0x" + "00" * 131072) for blob in self.blobs]
        sources = [self.enterContext(source) for source in (
            Archiver(self.blobs), Archiver(self.blobs), Blobscan(self.blobs), Blobscan(self.blobs), Blobscan(other))]
        sources[1].routes, sources[3].serves_data = ["blob_sidecars"], False
        *good, false = [row["text"] for row in self.doctor(*sources)]
        self.assertEqual(good, [f"{source.url} gave a blob older than 18 days" for source in sources[:4]])
        self.assertIn("no blob in its answer has the versioned hash", false)


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
