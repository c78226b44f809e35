"""Hints about the machine, the installation and the tools, which need no L1."""
import contextlib
import re
import shutil
import socket
import sqlite3

from tests.lib.cli import BINARY
from tests.lib.paths import FIXTURES, ROOT
from tests.lib.shell import Operator, follows
from tools.lib import ports


class Machine(Operator):
    def setUp(self):
        super().setUp()
        self.ops, self.home = self.found_alone(), self.folder / "v"
        self.env["TANDEM_HOME"] = self.home

    def option(self, name):
        return re.search(rf'^{name} = "(.*?)"', self.type("tandem config show"), re.M)[1]

    @follows("ulimit -n, or lower rpc.max_conns", "ulimit -v, or lower storage.cache_bytes")
    def test_limits(self):
        for limit, option, large, small in (("-n 2048", "rpc.max_conns", 4000, 100),
                                            (f"-v {64 << 20}", "storage.cache_bytes", 64 << 30, 64 << 20)):
            self.type(f"tandem init --{option}={large}")
            self.set(self.type(f"ulimit {limit}; tandem doctor", 1), option, small)
            self.type(f"ulimit {limit}; tandem doctor")
            self.works(self.spawn(f"ulimit {limit}; exec tandem start")).stop()

    @follows("for a cap of 1 ether, set rpc.tx_fee_cap_gwei")
    def test_no_fee_cap(self):
        self.type("tandem init --rpc.tx_fee_cap_gwei=0")
        self.set(self.type("tandem doctor"), "rpc.tx_fee_cap_gwei")
        self.assertNotIn("fee cap", self.type("tandem doctor"))

    @follows("is no address of this machine; check [p2p] listen", "cannot listen on …:…: …; check [p2p] listen",
             "set p2p.external_address to an IP address", "no WebSocket at this port; see [rpc] ws")
    def test_addresses_of_this_machine(self):
        own = self.option("listen")
        for host in ("a..b", "[fe80::1]"):  # neither needs a name server
            self.type(f"tandem init --p2p.listen='{host}:{ports.free_port()}'")
            self.set(self.type("tandem start", 78), "p2p.listen", own)
        self.type("tandem init --p2p.external_address=a_b:1")
        node = self.type("tandem start")
        self.set(node.says(".*p2p.external_address.*")[0], "p2p.external_address", own)
        node.stop()
        self.assertNotIn("external_address", self.works(self.type("tandem start")).text())

        def upgrade(address):
            with socket.create_connection(address.split(":")) as connection:
                connection.sendall(f"GET / HTTP/1.1\r\nHost: {address}\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n"
                                   f"Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: {'A' * 22}==\r\n\r\n".encode())
                self.said.append(connection.recv(4096).decode())
            return self.said[-1]
        self.assertIn(" 101 ", upgrade(self.option(re.search(r"\[rpc\] (\w+)", upgrade(self.ops))[1])))

    @follows("`tandem keys import` writes a copy that does", "a key alone: --no-guard",
             "try again once `tandem status` says ready")
    def test_keys_and_a_snapshot(self):
        new = "tandem keys new --light --home empty --password-file v/password"
        self.type(f"mkdir -m 700 empty; {new} " + self.quote(self.type(new, 66), "--no-guard"))
        keystore = self.read("v/keys/validator.json")
        del keystore["address"]
        self.write("v/keys/validator.json", keystore)
        command = self.quote(self.type("tandem keys list", None), "tandem keys import")
        self.type(f"mv v/keys/validator.json old.json; {command} validator old.json --light")
        self.assertNotIn("names no address", self.type("tandem keys list"))
        self.works(self.type("tandem start")).stop()

        hint = self.type("tandem snapshot make state.snap", 1)
        self.type("tandem start")
        self.sees("health ready", self.quote(hint, "tandem status"))
        self.type("tandem snapshot make state.snap")


class Pruning(Operator):
    @follows("run `tandem db check`; look at data/l1")
    def test_a_rotten_block(self):
        ops = self.found_alone("epochLength=64", "blockIntervalMs=20")
        self.env["TANDEM_HOME"] = self.folder / "v"
        self.start("v", ops, blocks=200).stop()
        with contextlib.closing(sqlite3.connect(self.folder / "v/data/chain.db", isolation_level=None)) as database:
            database.execute("UPDATE blocks SET sum = ~sum WHERE height = 5")
        node = self.type("tandem start --storage.prune=64 --storage.snapshot_blocks=64")
        hint = node.says("code=T1207.*")[0]
        node.stop()
        self.assertIn("row 5 of blocks is damaged", self.obey(hint, "tandem db check", 82))


class Large(Operator):
    @follows("stop the node, and run `tandem db convert --to log`", 'set storage.form = "log" and restart',
             "`tandem db backup --database` makes one file of both", "so the next start converts it again")
    def test_a_long_history(self):
        ops, self.home = self.found_alone(), self.folder / "v"
        self.env |= {"TANDEM_HOME": self.home, "TANDEM_STORAGE_FORM": "keep"}
        self.start("v", ops).stop()
        self.assertNotIn("page log", self.type("tandem doctor"))

        def sample(statement):
            """These 1,000 hashes are those that the estimate counts among 4 million."""
            with contextlib.closing(sqlite3.connect(self.home / "data/chain.db")) as database, database:
                database.executemany(statement, ([number.to_bytes(32, "big")] for number in range(1000)))
        sample("INSERT INTO txs VALUES (?, 1, 0, 0)")
        node = self.type("tandem start")
        hint = node.says("code=T1215.*")[0].replace('\\"', '"')
        node.stop()
        self.obey(self.type("tandem doctor"), "tandem db convert")
        self.assertIn("leaves in the page log", self.type("tandem doctor"))
        sample("DELETE FROM txs WHERE hash = ?")

        del self.env["TANDEM_STORAGE_FORM"]
        self.set(hint, "storage.form")
        self.type("tandem db convert --to rows")
        self.works(self.type("tandem start")).stop()
        self.type("mkdir old; mv v/data/chain.db* old")
        refusal = self.type("tandem db restore old/chain.db", 78)
        self.type(self.quote(refusal, "tandem db backup") + " old/chain.db copy; tandem db restore copy")
        self.works(self.type("tandem start"))


class Tools(Operator):
    @follows("`tandem guest run ……` must put out", "or name one with --elf FILE",
             "than those of release 0.1; name its image with --elf", "`tandem prover verify` says whether it is valid")
    def test_images_and_proofs(self):
        for name, flag in (("w", ""), ("soft", "--soft")):
            said = self.type(f"tandem exec block {flag} --witness {name} {ROOT}/tests/cli/block.json")
            self.assertIn(re.search("statement +(.*)", said)[1], self.obey(said, "tandem guest run"))
        alone = f"{shutil.copy(BINARY, self.folder)} guest run w"
        image = (ROOT / BINARY).with_name("tandem-guest.elf")
        self.type(f"{alone} " + self.quote(self.type(alone, 66), "--elf FILE", FILE=image))

        old = FIXTURES / "release-0.1/proofs"
        verify = self.quote(self.type(f"tandem prover inspect {old}/hello.proof"), "tandem prover verify")
        verify += f" {old}/hello.proof"
        self.type(f"{verify} {self.quote(self.type(verify, 1), '--elf')} {old}/hello-guest.elf")

    @follows("`… --help` lists the options", "Run `tandem-sim-planted --planted`")
    def test_the_simulator(self):
        self.assertIn("--seed", self.obey(self.type("tandem sim --sed 1", 64), "tandem sim --help"))
        planted = self.quote(self.type("tandem sim --planted", 64), "tandem-sim-planted")
        self.assertIn("found by", self.type(planted + " --only 1"))  # all of them take minutes
