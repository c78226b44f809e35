"""Remedies and hints that need an L1: one sequencer and a follower on anvil. No proof is made to its end."""
import re
import signal

from tests.advice.consensus import DIVERGENCE
from tests.lib import hints
from tests.lib.anvil import ETHEREUM, Anvil, build_contracts
from tests.lib.cli import ALICE, BINARY, BOB, NEW
from tests.lib.endpoint import Endpoint
from tests.lib.network import DEPLOY, PROVER, SETTLE, UPGRADE_S
from tests.lib.paths import ROOT, unpack_network
from tests.lib.postgres import Postgres
from tests.lib.shell import PATIENCE_S, Operator, follows
from tools.lib.abi import ETHER
from tools.lib.ports import flags, free_address, listening
from tools.lib.rpc import Refused
from tools.lib.waiting import until
from tools.lib.wallet import pay

SINGLE = ("--profile", "single", "--follower", 1, "--epoch-length", 64, "--faults")
START = "tandem start --mempool.idle_wait=200ms"
FAULT = "tandem testnet fault {} --dir net"


class OnL1(Operator):
    def setUp(self):
        super().setUp()
        build_contracts(BINARY)

    def begin(self, prover="off"):
        """With the contracts on L1, and nothing else running."""
        net = self.network()
        net.up(*SINGLE, "--prover", prover)
        for service in (SETTLE, SETTLE + 1, *([PROVER] if prover != "off" else [])):
            net.stop("services", service, signal.SIGKILL)
        for node in (0, 1):
            net.stop("processes", node)
        net.await_l1("the deployment ends", lambda: not net.is_running("services", DEPLOY))
        self.l1_status = f"tandem l1 status --l1 {net.l1}"

    def commits(self):
        before = self.net.status()["committed"]
        self.net.await_l1("a further batch", lambda: self.net.status()["committed"] > before, PATIENCE_S)

    def fund(self, text):
        self.net.l1("anvil_setBalance", re.search(r"(?:account|address) +(0x\w{40})", text)[1], hex(10 * ETHER))


class Sending(OnL1):
    @follows("see the log of `tandem settle`", "`tandem settle` has not run",
             remedy=["L1: …", "the account cannot pay", "gas on L1 costs more than half of …"])
    def test_outage_funds_and_fees(self):
        self.begin()
        node = self.type(START)
        self.type(self.l1_status)
        settle = self.type("tandem settle")
        self.commits()
        self.type(FAULT.format("l1 outage"))
        self.sees("waits … L1: ", self.l1_status)
        node.says("code=T1406", PATIENCE_S)
        self.type(FAULT.format("clear --all"))
        self.commits()

        self.net.l1("anvil_setBalance", re.search(r"account +(0x\w+)", self.type(self.l1_status))[1], "0x0")
        self.fund(self.sees("the account cannot pay", self.l1_status))
        self.commits()

        self.type(FAULT.format("l1 gas x150"))
        self.sees("gas on L1 costs more than half", self.l1_status)
        self.set(hints.remedies()["gas on L1 costs more than half of …"], "l1.max_fee_gwei", 1000)
        settle.stop()
        self.type("tandem settle")
        self.commits()

    @follows("`tandem l1 status` says what it waits for", "`tandem status` lists the transactions",
             remedy=["If a transaction stays `sent`", "While L1 lags by more"])
    def test_a_lost_transaction_and_backpressure(self):
        self.begin()
        node = self.type(START + " --l1.max_lag_blocks=150")
        resubmit = self.quote(hints.remedies()["If a transaction stays `sent`"], "tandem l1 resubmit")
        self.obey(self.type(resubmit, 69), "tandem l1 status")

        def loses(method, params):
            if method == "eth_sendRawTransaction":
                return {"result": self.net.l1("web3_sha3", params[0])}
        endpoint = self.enterContext(Endpoint(self.net.l1.url, loses))
        settle = self.type(f"tandem settle --l1.resubmit_after=1h --l1.data=calldata --l1.endpoints={endpoint.url}")
        self.sees('"sent"')
        endpoint.quirk = None
        self.obey(self.type(resubmit), "tandem status")
        until("the first batch", lambda: self.net.status()["committed"] > 0)

        settle.stop()
        until("backpressure", lambda: self.net.page("/readyz")[0] == 503, PATIENCE_S)
        with self.assertRaisesRegex(Refused, "txpool is full"):
            pay(self.net.l2, ALICE, 1)
        self.type("tandem settle")
        self.net.l2.receipt(until("a payment", lambda: pay(self.net.l2, ALICE, 1), PATIENCE_S, 1, ignore=Refused))
        self.works(node)

    @follows("Set l1.keystore to the keystore", "tandem init --validator makes one", "--settle needs l1.endpoints",
             "name nodes of L1 in [l1] endpoints", "name one: tandem init --l1 URL", "set l1.endpoints",
             "fund the L1 account, then tandem start --settle")
    def test_endpoints_and_accounts(self):
        self.begin()
        unset = "sed -i '/^endpoints/d' .tandem/tandem.toml"
        self.type(unset)
        node = self.type(START)
        self.sees("does not read L1")
        node.says("block final")  # which L1 must get later
        self.set(node.says("code=T1401.*")[0], "l1.endpoints", self.net.l1)
        node.stop()
        for command, code in (("tandem start --settle", 78), ("tandem doctor", 1)):
            self.type(unset)
            self.obey(self.type(command, code), "tandem init --l1", URL=self.net.l1)
        self.type("sed -i '/^keystore/d' .tandem/tandem.toml; mv .tandem/l1/key.json old.json")
        self.type("tandem l1 account", 78)
        made = self.type(self.quote(self.type("tandem doctor", None), "tandem init --validator").split(" makes")[0])
        self.fund(made)
        self.env["TANDEM_MEMPOOL_IDLE_WAIT"] = "200ms"
        node = self.obey(made, "tandem start")
        self.commits()

        node.stop()
        rotate = hints.section("Rotate keys", ROOT / "docs/operate/join.md")
        self.fund(self.obey(rotate, "tandem keys new"))
        self.set(rotate, "l1.keystore")
        self.works(self.type("tandem start --settle"))
        self.commits()

    @follows(remedy="the sequencer does not sign")
    def test_the_start_check(self):
        self.begin()
        follower = re.search(r" as (\w{64})@", self.type("tandem init --home net/n1"))[1]
        self.set(hints.section("The start check", ROOT / "docs/operate/sequencer.md"), "sequencer.followers", follower)
        node = self.type(START)
        self.sees("the sequencer does not sign")
        self.type("tandem start --home net/n1")
        self.works(node)

    @follows(remedy=["batch … is not this chain's", DIVERGENCE])
    def test_a_follower_of_another_history(self):
        """The sequencer began again from the genesis before anything reached L1."""
        self.begin()
        follower = self.type("tandem start --home net/n1")
        node = self.type(START)
        until("a batch", lambda: self.net.head(1) > 70, PATIENCE_S)
        for process in (node, follower):
            process.stop()
        self.type("cd .tandem; rm -r data/* guard.db*; tandem guard new")
        self.type(START + " --home net/n0")
        self.type("tandem settle --home net/n0")
        self.commits()
        self.assertNotIn("is not this chain's", self.type(self.l1_status))

        self.home.unlink()
        self.home.symlink_to(self.net.home(1))
        settle = self.type("tandem settle")
        self.sees("is not this chain's", self.l1_status)
        settle.stop()
        self.works(self.type_block(DIVERGENCE), mode="follower")
        self.type("tandem settle")
        until("it follows L1", lambda: self.net.head(1) > 128, PATIENCE_S)
        self.assertNotIn("is not this chain's", self.sees("here … batches", self.l1_status))


class Proving(OnL1):
    @follows("`tandem prover list` says why", "allow more with prover.mem_limit",
             remedy=["waiting for a worker", "job … will be tried again"])
    def test_workers(self):
        self.begin("cpu")
        node = self.type(START)
        self.type("tandem settle")
        self.sees("waiting for a worker", self.l1_status)
        node.stop()
        work = self.quote(hints.remedies()["waiting for a worker"], "tandem prover work")
        starved = self.type(work + " --prover.mem_limit=67108864")
        self.assertIn("out of memory", self.obey(self.sees("will be tried again", self.l1_status),
                                                 "tandem prover list"))
        starved.stop()
        self.type(work)
        until("a segment is proven", lambda: self.net.settling()["proving"]["segments"]["done"] > 0, 5 * PATIENCE_S, 1)

    @follows(remedy="job store: …")
    def test_the_job_store(self):
        with Postgres() as server:
            self.begin("cpu")
            server.crash()
            self.type(f"tandem init --prover.queue={server.url}/postgres")
            self.type(START)
            settle = self.type("tandem settle")
            self.obey(self.sees("job store: ", self.l1_status), "tandem prover list", None)
            server.start()
            self.sees("waiting for a worker", self.l1_status)
            settle.stop()

    @follows("Another node has to prove it", remedy="no witnesses of batch …")
    def test_no_witnesses(self):
        self.begin("cpu")
        self.type("rm -r .tandem/data/l1 net/n1/data/*")
        self.type(START + " --prover.mode=off")
        self.set(hints.remedies()["no witnesses of batch …"], "prover.mode", "cpu", "net/n1")
        self.type("tandem start --home net/n1")
        self.type("tandem settle")
        self.sees("no witnesses of batch", self.l1_status)
        self.fund(self.type("tandem keys new account --no-guard --light --home net/n1 "
                            "--password-file .tandem/password"))
        self.type("tandem settle --home net/n1 --l1.keystore=keys/account.json --l1.password_file=../n0/password "
                  "--prover.takeover_after=0s")
        self.sees("waiting for a worker", self.l1_status + " --home net/n1")

    @follows("none is alive, so this node proves nothing")
    def test_no_worker_is_alive(self):
        self.begin("cpu")
        work = self.quote(self.type("tandem doctor", None), "tandem prover work")
        self.assertNotIn("none is alive", self.type("tandem doctor --prover.mode=off", None))
        self.type(work)
        self.sees("1 alive", "tandem doctor")

    @follows("(`tandem prover keys`)", remedy="L1 takes no proofs of this release's programs")
    def test_another_guest_image(self):
        self.begin("cpu")
        other = self.other_build()
        self.type(START)
        keys = self.quote(self.type("other/tandem settle", 78), "tandem prover keys")
        self.assertNotEqual(self.type(keys), self.type(keys.replace("tandem", other, 1)))
        self.type("tandem settle")
        self.sees("waiting for a worker", self.l1_status)

    @follows("this release proves version 2: `tandem l1 upgrade`", "or keep a node of release 0.1 proving",
             remedy="this release proves nothing until …")
    def test_a_chain_of_release_0_1(self):
        """On a local network, the manual's upgrade is `tandem testnet up`."""
        net = self.network(name="testnet")
        unpack_network(self.folder)
        net.up("--l1", "anvil")
        net.stop("services", PROVER)
        self.sees("this release proves nothing until", "tandem l1 status")
        until("the timelock", lambda: "waits in the timelock" in (net.dir / "l1/deploy.log").read_text(), PATIENCE_S)
        net.l1("evm_increaseTime", UPGRADE_S)
        self.sees("waiting for a worker", "tandem l1 status")


class Users(OnL1):
    @follows("Add --l1 URL, or use a node's home", "Add --sender FILE, a keystore", "Name the chain with --rpc URL",
             "Name another: --l1 URL", "wait, or raise --max-fee", "add --gas-limit", "--token takes its address on L1",
             "`tandem bridge claim` without a hash", "Collect it on L1: tandem bridge claim",
             "`tandem gov list` shows them", "Anybody can then run: tandem gov execute",
             "Contracts on L1 (`tandem l1 verify`")
    def test_a_deposit_right_after_up(self):
        net = self.network()
        self.said.append(net.up("--profile", "single", "--prover", "off", waits=True))
        self.home.unlink()
        key, wrong = net.accounts[0].file, self.enterContext(Anvil("--chain-id", 5))
        away = f"--rpc http://{free_address()}"
        command = f"tandem bridge deposit 1ether --no-wait {away}"
        command += " " + self.quote(self.type(command, 64), "--l1 URL", URL=wrong)
        command += " " + self.quote(self.type(command, 64), "--sender FILE", FILE=key)
        command = command.replace(away, self.quote(self.type(command, 69), "--rpc URL", URL=net.l2))
        command = command.replace(f"--l1 {wrong}", self.quote(self.type(command, 78), "--l1 URL", URL=net.l1))
        self.type(command + " --max-fee 1wei", 1)
        self.type(command + " --max-fee 1ether")
        refuses = net.accounts[1].create(net.l2, "0x635f5ffd005f526004601cf3")
        self.type(f"{command} --to {refuses}", 1)
        self.type(f"{command} --to {refuses} --gas-limit 100000")

        where = f" --sender {key} --rpc {net.l2} --l1 {net.l1}"
        self.type(f"tandem bridge withdraw 1 --token {net.token}{where}", 1)
        unknown = self.type(f"tandem bridge claim 0x{'ab' * 32}{where}", 1)
        claim = self.quote(self.type("tandem bridge withdraw 1ether" + where), "tandem bridge claim")
        for command in (claim, self.quote(unknown, "tandem bridge claim")):
            self.type(f"{command} --no-wait{where}")

        net.await_contracts()
        self.type(self.quote(self.said[0], "tandem l1 verify") + " --home net/n0")
        governor = " --sender net/l1/deployer --home net/n0"
        execute = self.quote(self.type(f"tandem gov schedule admit {ALICE}{governor}"), "tandem gov execute")
        self.type(self.quote(self.type(f"tandem gov execute 0x{'ab' * 9}{governor}", 1), "tandem gov list") + governor)
        self.assertIn("the delay is not over", self.type(execute + governor, 1))

    def test_a_deposit_during_the_deployment(self):
        net = self.network()
        net.up("--profile", "single", "--prover", "off")
        until("the chain's contract", lambda: net.l1("eth_getCode", net.chain, "latest") != "0x", PATIENCE_S, 0.02)
        net.stop("services", DEPLOY, signal.SIGKILL)
        deposit = f"tandem bridge deposit 1ether --no-wait --sender {net.accounts[0].file}"
        self.assertIn("Wait until its deployment has ended", self.type(deposit, 1))
        net.testnet("down")
        net.up(waits=True)
        self.type(deposit)


class Governing(OnL1):
    @follows("--l1-chain-id N works without it", "--sender-password-file F",
             "It must send nothing before tandem l1 deploy",
             "run `tandem init --validator --genesis FILE` again", "no chain at …",
             "Name the deployer's key: --sender FILE", "sequencer.followers is empty",
             "pays that in (tandem l1 upgrade --back)", "Pay it: tandem l1 upgrade --back")
    def test_founding(self):
        l1 = self.enterContext(Anvil(*ETHEREUM, "--block-time", 1))
        away, servers = f"--l1 http://{free_address()}", listening()
        new = f"tandem {' '.join(NEW)} --profile single --light {away}"
        new = new.replace(away, self.quote(self.type(new, 69), "--l1-chain-id N", N=31337).split(" works")[0])
        new += " " + self.quote(self.type(new, 66), "--sender-password-file F", F=self.write("password", "secret"))
        self.type(new.replace("77", "78", 1) + " --genesis early.json")
        self.type(f"tandem init --validator --light --genesis early.json --l1 {l1} --storage.min_free_bytes=0 "
                  f"--owner {BOB} --prover.mode=off {' '.join(flags(servers))}; rm deployer.json")
        made = self.type(new)
        l1("anvil_setBalance", re.search(r"deployer +(0x\w+)", made)[1], hex(100 * ETHER))
        add = "tandem genesis add-validator .tandem/registration.json"
        self.obey(self.type(add, 78), "tandem init --validator", FILE="genesis.json")
        self.type(f"{add}; tandem genesis add-account {BOB} 1ether; tandem init --genesis genesis.json")
        deploy = self.quote(self.type("tandem l1 status", 1), "tandem l1 deploy")
        sender = " " + self.quote(self.type(deploy, 78), "--sender FILE", FILE="deployer.json")
        sender += " " + self.quote(self.type(deploy + sender, 77), "--sender-password-file F", F="password")
        governor = self.quote(self.type(deploy + sender, None), "--governor ADDRESS", ADDRESS=BOB).split(" is ")[0]
        self.type(f"{deploy}{sender} {governor} --no-council")
        self.type(self.quote(self.type("tandem l1 verify", 1), "tandem l1 upgrade --back") + sender)
        self.type("tandem l1 verify")
        made = self.type(f"tandem init --home follower --genesis genesis.json --node.role=follower --l1 {l1} "
                         f"--storage.min_free_bytes=0 --prover.mode=off {' '.join(flags(listening()))}")
        self.assertIn("sequencer.followers is empty", self.type("tandem doctor", 1))
        node = self.type("tandem start")
        hint = node.says("sequencer.followers is empty")[0]
        node.stop()
        self.set(hint, "sequencer.followers", re.search(r" as (\w{64})@", made)[1])
        own = re.search(r" as (\w{64})@", self.type("tandem init"))[1]
        self.type(f"tandem start --home follower --p2p.peers={own}@{servers['p2p.listen']}")
        self.works(self.type("tandem start"))

    @follows("not registered: tandem validator join", "Name that account: --sender FILE",
             'It needs node.role = "validator"', "Validators join it with",
             "`tandem validator info` says what it waits for",
             "so it needs `tandem validator join` after", "Name a total of at least", "For ether, write --stake")
    def test_joining(self):
        net = self.network()
        net.up("--prover", "off", "--spare", 1, waits=True)
        self.env["TANDEM_HOME"], owner = net.home(4), net.accounts[0].file
        self.type("tandem init")
        self.type("tandem genesis add-validator none.json --genesis net/n4/genesis.json", None)
        self.obey(self.type("tandem validator evict " + self.status()["validators"][0]["address"], None),
                  "tandem validator info")
        join = self.quote(self.sees("not registered", "tandem validator info"), "tandem validator join",
                          AMOUNT="1ether")
        self.type(join + " --node.role=follower", None)
        said = self.type(f"tandem validator join --stake 0.5ether --sender {owner}", 1)
        self.quote(said, "at least --stake 1ether")
        said = self.type(f"tandem validator join --stake 1 --sender {owner}", 1)
        self.type(f"tandem validator join {self.quote(said, '--stake 1ether')} --sender {owner}")
        self.type("tandem validator exit " + self.quote(self.type("tandem validator exit", 1), "--sender FILE",
                                                        FILE=owner))

    @follows("`tandem council status` lists the members", "Begin again with `tandem council new`",
             "Use the file that `tandem council new` wrote", "Name the chain with --contract ADDRESS",
             "Check the address, or add --genesis FILE", "Add --replace to set it aside",
             "choose another folder with --home DIR", "Next: tandem start serves this state",
             "or with --software for a development chain", "Make a quote on the machine")
    def test_council_rebuild_and_attester(self):
        self.begin()
        net, sender = self.net, f" --sender {self.net.accounts[0].file}"
        self.type("tandem council new freeze-short --out p.json --valid-for 1" + sender)
        net.l1.pass_time(5)
        new = self.quote(self.type("tandem council sign p.json" + sender, 1), "tandem council new")
        self.type(f"{new} freeze-short --out q.json{sender}")
        self.type("tandem council sign .tandem/genesis.json" + sender, None)
        self.obey(self.type("tandem council sign q.json" + sender, 1), "tandem council status")

        attest = self.quote(self.type("tandem gov schedule tee-platform p.json" + sender, None), "tandem attest",
                            FILE="quote")
        attest += " --tsm none"
        self.type(attest + " " + self.quote(self.type(attest, None), "--software").split()[0])
        self.assertTrue((self.folder / "quote").exists())

        rebuild = f"tandem rebuild --from-l1 --l1 {net.l1} --home "
        chain = self.quote(self.type(rebuild + "r", 64), "--contract ADDRESS", ADDRESS=net.chain)
        self.type(f"{rebuild} r --contract {ALICE}", 66)
        made = self.type(f"{rebuild} r {chain}")
        self.type(f"{rebuild} r --contract {ALICE}", 78)
        self.type(rebuild + ".tandem " + self.quote(self.type(rebuild + ".tandem", 73), "--replace").split()[0])
        start = self.quote(made, "tandem start").split(" serves")[0]
        self.type(f"{start} --home r --storage.min_free_bytes=0 {' '.join(net.listening(1))}")
        until("it answers", lambda: net.head(1) >= 0)
