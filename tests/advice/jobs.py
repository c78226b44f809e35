"""Hints of `tandem prover` that need no proof to be made."""
import contextlib
import re
import socket
import sqlite3

from tests.advice.walk import Walk
from tests.lib.blocks import chain
from tests.lib.paths import CAST, FIXTURES, unpack_network
from tests.lib.shell import follows
from tools.lib.ports import free_address
from tools.lib.process import run
from tools.lib.rpc import page


class Jobs(Walk):
    @follows("no jobs: `tandem prover add`", "not a witness of", "are too little for any segment",
             "`tandem guest run` names the place", "then `tandem prover retry ID`", "the CPU takes over",
             "--ops.listen HOST:PORT names another address")
    def test_jobs(self):
        self.type("mkdir -p .tandem/data")
        self.write("block.json", chain(1))
        self.walk(self.add, self.retry, self.fault, self.device, self.fleet)

    @follows("For tests there is --setup")
    def test_no_set_up(self):
        keys = "tandem prover keys --wrap "
        self.assertIn("wrap", self.type(keys + self.quote(self.type(keys, 66), "--setup development")))

    @follows("of release 0.1 is for another program")
    def test_a_job_of_release_0_1(self):
        """The store gets the job that release 0.1 had for its example program."""
        self.home.symlink_to(unpack_network(self.folder) / "n0")
        proof, image, given = (FIXTURES / "release-0.1/proofs" / name
                               for name in ("hello.proof", "hello-guest.elf", "hello.input"))
        told = self.type(f"tandem prover inspect {proof}")
        key = re.search(r"key +0x(\w+)", told)[1]
        job = b"".join(bytes.fromhex(key[at:at + 8])[::-1] for at in range(0, len(key), 8))
        job += given.stat().st_size.to_bytes(4, "little") + given.read_bytes()
        with contextlib.closing(sqlite3.connect(self.home / "data/proofs.db")) as store, store:
            for column, content in (("input", job), ("proof", proof.read_bytes())):
                digest = bytes.fromhex(run(CAST, "keccak", input="0x" + content.hex()).stdout[2:])
                store.execute("INSERT INTO artefacts VALUES (?, ?)", (digest, content))
                store.execute(f"UPDATE jobs SET {column} = ? WHERE id = 1", (digest,))
        get = "tandem prover get 1 --out proof"
        self.type(f"{get} {self.quote(self.type(get, 78), '--elf')} {image}")
        self.assertEqual((self.folder / "proof").read_bytes(), proof.read_bytes())

    def add(self):
        idle = self.type("tandem prover work")
        empty = self.sees("no jobs: ", "tandem prover list")
        idle.stop()
        batch = self.quote(empty, "tandem prover batch")
        self.type(self.quote(self.type(batch + " block.json", 1), "tandem exec block") + " witness block.json")
        least = re.search(r"should be (\d+ GiB)", self.type(batch + " witness --prover.mem_limit=67108864", 84))[1]
        self.type(f"mkdir -p other/data; {batch} witness --prover.mem_limit='{least}' --home other")
        self.type(self.quote(empty, "tandem prover add") + " witness")
        self.assertIn("0 of 1 jobs proven", self.type("tandem prover list"))

    def retry(self):
        starved = self.type("tandem prover work --prover.mem_limit=67108864 --prover.retries=0")
        listed = self.sees("see why", "tandem prover list")
        starved.stop()
        self.obey(listed, "tandem prover retry", ID=1)
        self.assertNotIn("failed", self.type("tandem prover list"))

    def fault(self):
        said = self.type("tandem prover run block.json", 84)
        place = re.search(r"at pc (0x\w+)", said)[1]
        self.assertIn(place, self.type(self.quote(said, "tandem guest run") + " block.json", None))

    def device(self):
        self.type("mkdir -p idle/data")
        said = self.type("tandem prover work --home idle --device 15", 84)
        mode = re.search(r"With (prover.mode) (\w+)", said)
        self.type(f"tandem prover work --home idle --{mode[1]}={mode[2]}").says("proving on the")

    def fleet(self):
        with socket.create_server(("127.0.0.1", 0)) as taken:
            said = self.type(f"tandem prover fleet serve --ops.listen 127.0.0.1:{taken.getsockname()[1]}", 69)
        address = free_address()
        flag = self.quote(said, "--ops.listen", **{"HOST:PORT": address}).split(" names")[0]
        server = self.start_command("tandem prover fleet serve " + flag)
        server.until("metrics", lambda: page(f"http://{address}/metrics")[0] == 200)
