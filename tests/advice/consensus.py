"""Remedies for a validator among others, without an L1."""
import json
import re
import shutil
import signal

from tests.lib import hints
from tests.lib.shell import PATIENCE_S, Operator, follows
from tools.lib import ports
from tools.lib.waiting import until

LOST_GUARD, DIVERGENCE, DAMAGED = "Lost sign guard", "Divergence (exit 81)", "Damaged database (exit 82)"
SAFETY_HALT, LOST_KEY = "Safety halt (exit 80)", "Lost validator key"


def damage(path):
    """SQLite's header, so that every reader notices."""
    with open(path, "r+b") as file:
        file.write(bytes(4096))


class Validators(Operator):
    def setUp(self):
        super().setUp()
        self.network().make_homes("--block-interval", 200, "--epoch-length", 64)
        self.nodes = {}

    def run_nodes(self, *indices, flags=""):
        for i in indices:
            self.nodes[i] = self.type(f"tandem start --home {self.net.home(i)} {flags}")
        return self.nodes[indices[0]]

    def all_work(self, flags=""):
        return self.works(self.run_nodes(0, 1, 2, 3, flags=flags))

    def peer(self, i):
        printed = self.type(f"tandem init --home {self.net.home(i)}")
        return re.search(r" as (\w{64})@", printed)[1] + "@" + ports.listening(self.net.base + 10 * i)["p2p.listen"]

    @follows("see `tandem status`", remedy=["N of M online, need K", "the mode stays `starting`"])
    def test_too_few_validators(self):
        node = self.run_nodes(0, 1)
        hint = node.says("code=T1115.*")[0]
        self.assertIn("2 of 4 online, need 3", self.obey(hint.replace('"', "\n"), "tandem status"))
        self.sees("starting")
        self.run_nodes(*(int(v["name"][1]) for v in self.status()["validators"] if not v["online"]))
        self.works(node)

    @follows(remedy="this node has no peers")
    def test_no_peers(self):
        """Neither side has the other's address."""
        for i in range(4):
            genesis = json.loads((self.net.home(i) / "genesis.json").read_text())
            for validator in genesis["validators"]:
                validator["host"] = ""
            (self.net.home(i) / "genesis.json").write_text(json.dumps(genesis))
            (self.net.home(i) / "data/peers.txt").unlink(missing_ok=True)
        right = ",".join(map(self.peer, (1, 2, 3)))
        self.run_nodes(1, 2, 3)
        self.type(f"tandem init --p2p.listen={ports.free_address()} --p2p.peers={'ab' * 32}@{ports.free_address()}")
        node = self.run_nodes(0)
        self.sees("this node has no peers")
        node.stop()
        self.set(hints.remedies()["this node has no peers"], "p2p.peers", right)
        self.works(self.run_nodes(0))

    @follows(remedy="enough validators are online, but …")
    def test_slow_machines(self):
        node = self.all_work()
        for i in (1, 2):
            self.nodes[i].stop()
            self.net.fault(self.net.home(i), "clock", -3_600_000)
        self.nodes[3].stop()
        for i in (1, 2):
            self.net.fault(self.net.home(i), "disk", "slow")
        self.run_nodes(1, 2, flags="--fault.enabled=true")
        self.sees("enough validators are online, but")
        for i in (1, 2):
            shutil.rmtree(self.net.home(i) / "fault")
        self.works(node)

    @follows("first read docs/operate/troubleshooting.md",
             remedy=[LOST_GUARD, "this node signs nothing until the next epoch"])
    def test_lost_guard(self):
        node = self.all_work()
        until("early in an epoch", lambda: 4 < self.status()["latest"] % 64 < 20, PATIENCE_S)
        self.nodes[3].stop()
        node.stop(signal.SIGKILL)
        (self.home / "guard.db").unlink()
        advice = [self.type(command, code) for command, code in
                  (("tandem start", 66), ("tandem doctor", 1), ("tandem guard show", 66))]
        self.assertEqual(len({re.search("With an export.*?Lost sign guard", text.replace("\n", ". "))[0]
                              for text in advice}), 1, "they all say the same")
        self.type_block(LOST_GUARD, 0)
        node = self.type_block(LOST_GUARD, 1)
        self.sees("this node signs nothing until the next epoch")
        self.run_nodes(3)
        self.works(node)

    @follows(remedy=SAFETY_HALT)
    def test_safety_halt_for_a_damaged_guard(self):
        self.all_work().stop()
        self.type("tandem guard export > guard.json")
        damage(self.home / "guard.db")
        self.assertIn(LOST_GUARD, self.type("tandem start", 80))
        self.assertIn(LOST_GUARD, self.obey(hints.section(SAFETY_HALT), "tandem guard show", 82))
        self.type_block(LOST_GUARD, 0)
        self.obey(hints.section(LOST_GUARD), "tandem guard import", FILE="guard.json")
        node = self.works(self.type("tandem start"))
        self.assertNotIn("T1110", node.text())

    @follows("this node has halted for safety", remedy=SAFETY_HALT)
    def test_safety_halt_for_a_clone(self):
        """The machine is suspended, and its copy takes over for a while."""
        node = self.all_work()
        node.send_signal(signal.SIGSTOP)
        shutil.copytree(self.net.home(), self.folder / "clone")
        self.type("tandem init --home clone " + " ".join(ports.flags(ports.listening())))
        self.works(self.type("tandem start --home clone"), self.folder / "clone").stop()
        node.send_signal(signal.SIGCONT)
        self.assertEqual(node.wait(PATIENCE_S), 80)
        self.assertRegex(node.text(), "T1006.*Safety halt")
        self.assertIn("guard.db.halt", self.type("tandem start", 80))
        self.assertIn("guard.db.halt", self.type("tandem doctor", 1))
        self.obey(hints.section(SAFETY_HALT), "tandem guard show")
        self.works(self.type_block(SAFETY_HALT))

    @follows(remedy=DIVERGENCE)
    def test_divergence(self):
        """A sound program cannot be made to diverge, so the steps are taken on a healthy node."""
        self.all_work().stop()
        self.obey(hints.section(DIVERGENCE), "tandem db check")
        self.obey(hints.section(DIVERGENCE), "tandem version")
        for _ in range(2):
            self.works(self.type_block(DIVERGENCE)).stop()
        self.assertEqual(len(list(self.home.glob("diverged.*/data/chain.db"))), 2)

    @follows(remedy=DAMAGED)
    def test_damaged_database(self):
        node = self.all_work()
        self.type_block("Back up", page="move.md")
        for heading, page in (("Restore", "move.md"), (DAMAGED, "troubleshooting.md")):
            node.stop()
            damage(self.home / "data/chain.db")
            self.assertIn("docs/operate/troubleshooting.md", self.type("tandem start", 82))
            node = self.works(self.type_block(heading, page=page))
            self.assertNotIn("T1110", node.text(), "the guard stayed")

    @follows(remedy="Disk full")
    def test_disk_full(self):
        node = self.all_work("--fault.enabled=true")
        self.net.fault(self.home, "disk", "full")
        node.says("code=T1204")
        self.assertGreater(self.net.height(), 0)
        (self.home / "fault/disk").unlink()
        self.works(node)

    @follows("Make one: tandem init --home …", "correct p2p.peers")
    def test_rotated_transport_key(self):
        """n1 pins its id; n2 and n3 know it from the genesis file."""
        self.all_work()
        for node in self.nodes.values():
            node.stop()
        (self.home / "keys/transport.key").unlink()
        self.obey(self.type("tandem start", 66), "tandem init")
        self.run_nodes(2, 3, flags=f"--p2p.peers={self.peer(1)}")
        self.run_nodes(1)
        node = self.works(self.run_nodes(0))
        hint = self.nodes[1].says("code=T2004.*")[0]
        self.nodes[1].stop()
        self.set(hint, "p2p.peers", self.peer(0), self.net.home(1))
        self.works(self.run_nodes(1), self.net.home(1))
        self.works(node)
        for i in (1, 2, 3):
            self.assertNotRegex(self.nodes[i].text(), "T2004|T2010")

    @follows("List the transport id", "list its id in signer.nodes", "Check signer.remote here",
             "`tandem guard export > FILE` here", "Bring its history: tandem guard import",
             remedy="this node is without its remote signer")
    def test_remote_signer(self):
        """The key moves to a signer, which loses its guard. The quorum needs it."""
        listen, own = ports.free_address(), self.peer(0)[:64]
        self.type("umask 077; tandem guard export > guard.json; tandem keys export > key.json")
        made = self.type(f"tandem init --home s --genesis .tandem/genesis.json --signer.listen={listen} "
                         f"--signer.password_file={self.home}/password")
        self.obey(self.type("tandem keys import validator key.json --light --home s"), "tandem guard import",
                  FILE="guard.json")
        (self.home / "keys/validator.json").unlink()
        self.type(f"tandem init --signer.remote={re.search(r' as (.{64})@', made)[1]}@{listen}")
        self.set(self.type("tandem signer --home s", 78), "signer.nodes", "ab" * 32, "s")
        signer = self.type("tandem signer --home s")
        signer.says("ready")
        self.assertIn("signer.nodes", self.type("tandem doctor", 1))
        hint = signer.says("code=T6001.*")[0]
        signer.stop()
        self.set(hint, "signer.nodes", own, "s")
        signer = self.type("tandem signer --home s")
        node = self.works(self.run_nodes(0, 1, 2))

        signer.stop()
        self.sees("this node is without its remote signer")
        self.type("mv s/guard.db* $(mktemp -d lost.XXXX); tandem guard new --home s")
        signer = self.type("tandem signer --home s")
        hint = node.says("stop both.*")[0]
        for process in (node, signer):
            process.stop()
        self.obey(hint, "tandem guard export", FILE="copy.json")
        self.type(self.quote(hint, "tandem guard import", FILE="copy.json") + " --home s")
        self.type("tandem signer --home s")
        self.works(self.run_nodes(0))
