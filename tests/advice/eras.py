"""Hints on the way from a halted chain to a new era, and those of a validium."""
import re

from tests.advice.walk import SINGLE, Walk
from tests.lib.cli import MISTYPED
from tests.lib.committee import member_rpc
from tests.lib.exits import settle_false_escape
from tests.lib.network import ESCAPE_FINALITY_S, FINALITY_S, MEMBER, OVERDUE_S, SEAL_S, SETTLE
from tests.lib.proofs import end_epoch, finalize, prove
from tests.lib.shell import PATIENCE_S, follows
from tools.lib.abi import ETHER
from tools.lib.ports import free_address
from tools.lib.rpc import exchange, page, request
from tools.lib.waiting import until


class Halting(Walk):
    @follows("raise --stake in steps", "Members who are gone can be evicted first", "collect the signatures for",
             "nothing was signed; --yes")
    def test_evict_and_restart(self):
        """The newcomer that the others need for a quorum is offline."""
        net = self.begin("--stake", 1, "--spare", 1, "--prover", "off", "--block-interval", 250)
        net.testnet("fault", "kill", "n4")
        net.await_commit(end_epoch(net))
        while net.status()["consumed"] < max(net.l1.read(net.chain, "origin()")[0], 1):  # the first commit makes one
            net.await_commit(end_epoch(net))
        prove(net)
        for node in (2, 3):  # another commit would show that the chain has not halted
            net.stop("processes", node)
        join = "tandem validator join --home net/n4 "
        said = self.type(join + "--stake 2ether", 1)
        for stake in (1, 2):
            self.type(f"{join}{self.quote(said, '--stake').split()[0]} {stake}ether")
            net.warp(SEAL_S)
        gone = re.search(r"0x\w{40}", self.type("tandem validator info --home net/n4"))[0]

        def signed(command):
            return [self.type(f"{command} --out {node}.sig --home net/n{node}") for node in range(4)][0]
        restart = "tandem validator restart"
        restart += " " + self.quote(self.type(restart, 1), "--yes").split()[0]
        signed(restart)
        send = "tandem validator restart --send ?.sig"
        evict = self.quote(self.type(send, 1), "tandem validator evict")
        self.type(self.quote(signed(f"{evict} {gone}"), "tandem validator evict --send") + f" {gone} ?.sig")
        signed(restart)
        self.type(send)
        self.assertEqual(net.l1.read(net.chain, "era()")[0], 1)

    @follows("see `tandem escape --status`", "`tandem bridge withdraw --force` makes one", "Run `tandem escape` first",
             "to claim: run `tandem start`", "to claim: this home's node follows", "is closed on L1: `tandem validator",
             "Use a home that has executed its batches", "did not publish its cursor")
    def test_escape(self):
        net = self.begin(*SINGLE, "--follower", 1)
        finalize(net, end_epoch(net))
        net.stop("services", SETTLE)
        net.stop("processes", 0)
        rebuild = f"tandem rebuild --from-l1 --l1 {net.l1} --contract {net.chain} --home "
        self.type(rebuild + "behind")
        requests = net.l1.read(net.chain, "origin()")[0]
        escape = "tandem escape --no-worker" + self.user
        force = self.quote(self.type(f"{escape} --request {requests}", 1), "tandem bridge withdraw")
        waiting = self.start_command(f"{force} 3ether --home net/n1 --rpc {net.rpc(1)}{self.user}")
        self.assertIn("overdue at", self.obey(self.hears(waiting, "if they do not"), "tandem escape --status"))
        waiting.stop()
        net.warp(SEAL_S + OVERDUE_S)
        first = self.quote(self.type("tandem validator restart --yes", 1), "tandem escape")
        escaping = self.start_command(f"{first} --no-worker --request {requests}{self.user}")
        self.hears(escaping, "can be settled at")
        net.warp(ESCAPE_FINALITY_S)
        said = self.ends(escaping)
        node = self.obey(said, "tandem start")
        node.until("it answers", lambda: net.head() >= 0)
        self.claims(said, 3)

        self.type(f"{force} 2ether --no-wait{self.user}")
        escaping = self.start_command(escape)
        self.hears(escaping, "can be settled at")
        net.warp(ESCAPE_FINALITY_S)
        self.claims(self.ends(escaping), 2)

        rewards = f"tandem rewards claim --rpc {net.l2}{self.user}"
        said = self.type(rewards + " --home behind", 69)
        self.type(self.quote(said, "tandem rebuild --from-l1") + " --home behind")
        self.type(f"{rewards} {self.quote(said, '--home DIR', DIR='behind')}")
        self.assertIn("undistributed  0", self.type("tandem rewards show" + self.user))

        self.type("tandem settle --l1.data=calldata")
        restart = self.quote(self.sees("is closed on L1", "tandem l1 status"), "tandem validator restart")
        self.type(f"{restart} --yes --out 0.sig; {restart} --send 0.sig{self.user}")
        net.await_l1("the next era", lambda: (self.home / "era.json").exists(), PATIENCE_S)
        self.works(node)

    @follows("Tell the chain's council")
    def test_a_false_escape_batch(self):
        net = self.begin(*SINGLE)
        finalize(net, end_epoch(net))
        net.stop("services", SETTLE)
        number = net.status()["proven"]
        height = int(net.l2("tandem_getBatch", hex(number - 1))["lastBlock"], 16)
        net.stop("processes", 0)
        self.type("tandem bridge withdraw 1ether --force --no-wait" + self.user)
        net.warp(OVERDUE_S)
        settle_false_escape(net.accounts[7])
        net.l1.hurry()
        rebuild = f"tandem rebuild --from-l1 --l1 {net.l1} --contract {net.chain} --home r "
        flags = re.search(r"council; (.*) gives", self.type(rebuild, 82))[1]
        self.assertIn(f"after {number} batches, at block {height}", self.type(rebuild + flags))

    def claims(self, said, ether):
        account, claim = self.net.accounts[1].address, self.quote(said, "tandem bridge claim") + self.user
        before = self.net.l1.balance(account)
        self.completes(claim)
        self.assertAlmostEqual(self.net.l1.balance(account) - before, ether * ETHER, delta=ETHER // 10)


class Validium(Walk):
    @follows("the member's key is not named", "another `tandem da serve` is using it", "name a member that has it",
             "name another one with --da.members", "or leave --snapshot out", "l1.beneficiary: not an address",
             "it needs tee.attester before", "name it in a node's tee.attester")
    def test_members_and_attester(self):
        self.begin(*SINGLE, "--data", "validium", "--follower", 1)
        finalize(self.net, end_epoch(self.net))
        self.walk(self.member, self.rebuild, self.beneficiary, self.attester)

    def member(self):
        serve = "tandem da serve --home net/l1/da3"
        serve += " " + self.quote(self.type(serve, 78), "--key FILE", FILE="net/l1/da3/key")
        self.type(serve, 83)
        self.net.stop("services", MEMBER + 3)
        self.start_command(serve).until("it is ready", lambda: page(f"{member_rpc(self.net, 3)}/healthz")[1] == "ready")

    def rebuild(self):
        net, member = self.net, member_rpc(self.net, 0)
        rebuild = f"rm -rf r; tandem rebuild --from-l1 --l1 {net.l1} --contract {net.chain} --home r "
        for wrong, code in (("", 66), (f"--da.members http://{free_address()}", 69)):
            self.type(rebuild + self.quote(self.type(rebuild + wrong, code), "--da.members URL", URL=member))
        self.type(f"{rebuild}--snapshot {self.before(member, tandem_getSnapshotPart={'result': None})}", 66)
        for instead in (f"--snapshot {member}", f"--da.members {member}"):
            self.type(rebuild + instead)

    def beneficiary(self):
        self.net.stop("services", SETTLE)
        self.type(f"tandem init --l1.beneficiary={MISTYPED}")
        self.set(self.type("tandem settle", 78), "l1.beneficiary", "")
        settle = self.type("tandem settle")
        finalize(self.net, end_epoch(self.net))
        settle.stop()

    def attester(self):
        net, address = self.net, free_address()
        attester = self.start_command(f"tandem attest --software --tee.listen {address}")
        attester.says("listening")
        for operation in ("tee-platform software", "tee-measurement software", "tee-on"):
            self.enact("tandem gov schedule " + operation)
        net.stop("processes", 1)
        self.said.append(exchange(f"http://{address}", request("eth_chainId"))[1].decode())
        self.set(self.said[-1], "tee.attester", address)
        settle = self.type("tandem settle")
        net.await_commit(end_epoch(net))
        prove(net)
        net.warp(FINALITY_S)
        self.set(self.sees("lacks the batch's witnesses", "tandem l1 status"), "tee.attester", address, "net/n1")
        settle.stop()
        self.type("rm -r net/n1/data/*")
        self.type("tandem start --home net/n1")
        self.type("tandem settle --home net/n1 --l1.keystore=../n0/l1/key.json --l1.password_file=../n0/password")
        until("finality", lambda: net.status()["finalized"] == net.status()["proven"], PATIENCE_S)
