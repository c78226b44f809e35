"""The networks that releases left behind (tests/fixtures), continued by another build."""
import contextlib
import json
import re
import sqlite3
import struct

from tests.lib.paths import FIXTURES, ROOT, unpack
from tests.lib.two_chains import Pair
from tools.lib import ports

RELEASES = ("0.2", "0.3", "0.4")
GUESTS = {"0.2": 2, "0.3": 3, "0.5": 4}  # the releases that brought a guest image, and its protocol version


def key_of(release, name) -> list[int]:
    """The words of a line of its `tandem prover keys`."""
    line = re.search(name + r" +0x(\w+)", (FIXTURES / f"release-{release}/keys.txt").read_text())[1]
    return list(struct.unpack(">9I", bytes.fromhex(line)))


def program_of(version) -> list[int]:
    """The words by which L1 and jobs name the released guest of that protocol version."""
    line = re.search(r"PROGRAM=0x(\w+)", (ROOT / f"executor/guest/released/version-{version}.txt").read_text())[1]
    return list(struct.unpack(">9I", bytes.fromhex(line)))


def forget_ports(home, base):
    """Of the stored run, since another test may have them now. The address book is signed, and cannot be edited."""
    (home / "data/peers.txt").unlink(missing_ok=True)
    genesis = json.loads((home / "genesis.json").read_text())
    for node, validator in enumerate(genesis["validators"]):
        validator["port"] = base + 10 * node + ports.SERVERS["p2p.listen"]
    (home / "genesis.json").write_text(json.dumps(genesis))


class Stored(Pair):
    """Each of `chains` has `expected`, its part of expected.json, with a "withdrawal" of 2 ether to FRIEND."""

    def __init__(self, tandem, name, folder=None, release="0.2", **options):
        super().__init__(tandem, folder, **options)
        unpack(self.folder, release, name)
        expected = json.loads((self.folder / "expected.json").read_text())
        self.deposit = expected["deposit"]
        self.expected, self.chains[1].expected = expected["chains"]
        for chain in self.chains:
            for home in chain.dir.glob("n[0-9]"):
                forget_ports(home, chain.base)

    @classmethod
    def kind(cls, release, name):
        """For network() of tests/lib/walk.py."""
        return lambda tandem, folder, **options: cls(tandem, name, folder, release, **options)

    def jobs(self) -> dict[int, str]:
        """Of both chains, by id: the release whose program follows W in the input."""
        releases = {struct.pack("<9I", *program_of(version)): release for release, version in GUESTS.items()}
        with contextlib.closing(sqlite3.connect(self.home() / "data/jobs.db")) as store:
            return {job: releases[start] for job, start in store.execute(
                "SELECT id, substr(bytes, 37, 36) FROM jobs JOIN artefacts ON hash = input")}
