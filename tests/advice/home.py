"""Hints about a home's files and options, each followed until the chain's only validator makes blocks."""
import re
import shutil
import socket

from tests.advice.consensus import LOST_KEY
from tests.lib import hints
from tests.lib.cli import ALICE, NEW
from tests.lib.shell import Operator, follows
from tools.lib import ports
from tools.lib.rpc import exchange

QUICK = "--storage.min_free_bytes=0 --prover.mode=off"


class Founding(Operator):
    def register_founder(self):
        init = f"tandem init --validator --genesis genesis.json {QUICK} " + " ".join(ports.flags(ports.listening()))
        self.type(init + " " + self.quote(self.type(init, 64), "--owner ADDRESS", ADDRESS=ALICE))
        self.type("tandem genesis add-validator .tandem/registration.json; tandem init --genesis genesis.json")

    @follows("make the file anew with --capacity UNITS", "set prover.max_lag_units to six hours",
             "can outrun its provers", "Name an account whose key is elsewhere")
    def test_a_chain_without_a_proving_capacity(self):
        new = f"tandem {' '.join(NEW)} --profile single --l1-chain-id 5 --deployer {ALICE}"
        flag = self.quote(self.type(new), "--capacity UNITS", UNITS="900000")
        new += " nativeTarget=131072"
        self.assertEqual(self.quote(self.type(f"rm genesis.json; {new}"), "--capacity UNITS", UNITS="900000"), flag)
        self.assertNotIn("warning", self.type(f"rm genesis.json; {new} {flag}"))
        self.type("sed -i /provingCapacity/d genesis.json")  # as release 0.2 wrote it
        self.register_founder()
        self.set(self.type("tandem doctor", None), "prover.max_lag_units", "19440000000")
        self.assertIn("transactions wait above 19440000000", self.type("tandem doctor", None))

    def test_a_stopped_validator_with_an_l1_account_is_started_with_settlement(self):
        self.type(f"tandem {' '.join(NEW)} --profile single --l1-chain-id 5 --deployer {ALICE}")
        self.register_founder()
        self.assertNotIn("--settle", self.type("tandem status", 69))  # `start` would refuse it without an endpoint
        with socket.socket() as l1:
            l1.bind(("127.0.0.1", 0))
            endpoint = f"--l1.endpoints http://127.0.0.1:{l1.getsockname()[1]}"
            self.assertIn("--settle", self.quote(self.type(f"tandem status {endpoint}", 69), "tandem start"))
            self.assertNotIn("--settle", self.type(f"tandem status {endpoint} --l1.keystore=", 69))

    @follows("`tandem genesis new` makes one", "or --no-l1", "Name another file: --genesis FILE", "add --validator",
             "who run tandem init --validator --genesis FILE", "this is a draft: tandem genesis add-validator",
             "`tandem init --validator` writes the right file", "then tandem init --genesis FINAL",
             "Start it: tandem start --home …")
    def test_from_nothing_to_blocks(self):
        new = self.quote(self.type(f"tandem genesis add-account {ALICE} 1ether", 66), "tandem genesis new")
        new += " " + " ".join(NEW[2:]) + " blockIntervalMs=100"
        new += " --profile development " + self.quote(self.type(new, 78), "--no-l1")
        made = self.type(new)
        self.type(new + " " + self.quote(self.type(new, 73), "--genesis FILE", FILE="other.json"))
        self.type("tandem init --genesis genesis.json", 78)
        self.type(f"tandem init {QUICK} " + " ".join(ports.flags(ports.listening())))
        registered = self.obey(made, "tandem init", FILE="genesis.json")
        add = self.quote(self.type("cp genesis.json .tandem; tandem start", 78), "tandem genesis add-validator")
        self.type(f"{add} .tandem/keys/validator.json", None)
        self.type(f"{add} .tandem/registration.json")
        self.obey(registered, "tandem init", FINAL="genesis.json")
        self.works(self.obey(self.type("tandem status", 69), "tandem start"))

    @follows("no folder …: tandem init --home …", "Get the chain's file, then: tandem init --home …",
             "Get the chain's file, then: tandem init --genesis FILE", "For a new validator: tandem init --validator",
             "with --validator for a validator, tandem init", 'set node.role = "follower"', "name one in p2p.seeds")
    def test_a_follower(self):
        self.start("v", self.found_alone())
        peer = re.search(r" as (\w{64})@", self.type("tandem init --home v"))[1]
        peer += "@" + re.search(r'^listen = "(.*)"', (self.folder / "v/tandem.toml").read_text(), re.M)[1]
        genesis = self.read("genesis.json")
        genesis["validators"][0]["host"] = ""
        self.write("bare.json", genesis)
        for home, asks in (("a", "tandem doctor"), ("b", "tandem start"), ("c", "tandem init")):
            own = " ".join([QUICK, *ports.flags(ports.listening())])
            self.obey(self.type(f"tandem doctor --home {home} {own}", 1), "tandem init --home")
            self.type(f"tandem init --home {home} {own}")
            made = self.obey(self.type(f"{asks} --home {home}", None), "tandem init", FILE="bare.json")
        self.obey(self.type("tandem start --home a", 66), "tandem init --validator")
        self.type("tandem guard show --home a")
        self.set(made, "node.role", home="c")
        self.set(self.type("tandem doctor --home c", 1), "p2p.seeds", peer, "c")
        self.works(self.obey(self.type("tandem init --home c"), "tandem start"), self.folder / "c", "follower")


class Home(Operator):
    """The home is not ~/.tandem, so a hint that leaves out --home leads astray."""

    def setUp(self):
        super().setUp()
        self.ops, self.home = self.found_alone(), self.folder / "v"

    def refusal(self, code, flags=""):
        return self.type(f"tandem start --home v {flags}", code)

    def starts(self, flags=""):
        self.works(self.type(f"tandem start --home v {flags}")).stop()

    @follows("tandem keys new NAME --no-guard", "Name the validator's: tandem init --signer.keystore")
    def test_a_second_keystore(self):
        self.obey(self.type("tandem keys new --home v", 73), "tandem keys new NAME", NAME="account")
        self.starts()
        (self.home / "keys/validator.json").rename(self.home / "keys/signs.json")
        self.starts("--l1.keystore=keys/account.json")
        self.obey(self.refusal(78), "tandem init")
        self.starts()

    @follows("the validator key does not open; see what to do with tandem doctor", remedy=LOST_KEY)
    def test_lost_validator_key(self):
        self.starts()
        (self.home / "keys/validator.json").rename(self.folder / "validator.json")
        self.assertIn(LOST_KEY, self.obey(self.type("tandem init --home v"), "tandem doctor", 1))
        self.assertIn(LOST_KEY, self.refusal(66))
        self.type("tandem keys new --no-guard --light --home v")
        self.assertIn(LOST_KEY, self.refusal(None))
        (self.folder / ".tandem").symlink_to("v")
        self.works(self.type_block(LOST_KEY))

    @follows("Else `tandem guard new --home …`", "the key has no sign guard; see what to do with tandem doctor")
    def test_a_key_without_its_guard(self):
        (self.home / "guard.db").unlink()
        self.obey(self.obey(self.type("tandem init --home v"), "tandem doctor", 1), "tandem guard new")
        self.starts()
        self.type("tandem guard export --home v > guard.json; rm v/guard.db")
        self.obey(self.refusal(66), "tandem guard import", FILE="guard.json")
        self.starts()

    @follows("take its newest export: tandem guard import FILE")
    def test_an_exported_guard(self) -> None:
        self.type("tandem guard export --home v > guard.json")
        self.type(self.quote(self.refusal(80), "tandem guard import", FILE="guard.json") + " --home v")
        self.starts()

    @follows("For a new id, move it away and run: tandem init")
    def test_damaged_transport_key(self):
        self.write("v/keys/transport.key", "damaged")
        hint = self.refusal(78)
        self.type("mv v/keys/transport.key .")
        self.obey(hint, "tandem init")
        self.starts()

    @follows("whose first line it is: [signer] password_file", "set signer.password_file to a file",
             "opens it: --signer.password_file F")
    def test_passwords(self):
        for command, code in (("tandem start", 66), ("tandem doctor", 1)):
            self.type("tandem init --signer.password_file= --home v")
            self.set(self.type(f"{command} --home v", code), "signer.password_file", "password")
            self.starts()
        self.type(f"tandem init --signer.password_file={self.write('wrong', 'x')} --home v")
        self.starts(self.quote(self.refusal(77), "--signer.password_file", F="password"))

    @follows("`tandem keys import` makes one of a key in hex")
    def test_a_bare_key(self):
        self.type("umask 077; tandem keys export --unsafe-raw --home v > bare; cp bare v/keys/validator.json")
        command = self.quote(self.refusal(78), "tandem keys import")
        self.type(f"{command} validator bare --light --home v", 73)
        self.type(f"mv v/keys/validator.json old; {command} validator bare --light --home v")
        self.starts()

    def test_permissions(self):
        self.type("chmod 755 v/keys; chmod 644 v/password")
        self.obey(self.type("tandem doctor --home v", 1), "chmod 700")
        self.type(self.quote(self.refusal(77), "chmod 600").replace("on it", "v/password"))
        self.type("tandem doctor --home v")
        self.starts()

    @follows('Remove it, or set node.role = "validator"', "Set storage.prune = 0", 'Take "full", or node.role',
             "Set storage.archive = true", "Remove [fault]", 'or set prover.mode = "off"')
    def test_options_that_exclude_each_other(self):
        def refused(settings):
            config = (self.home / "tandem.toml").read_text()
            for name, value in settings.items():
                config = re.sub(rf"(?m)^#? ?{name} = .*", f"{name} = {value}", config, count=1)
            self.write("v/tandem.toml", config)
            return self.refusal(78)
        self.write("v/tandem.toml", self.type("tandem config show --home v"))  # so that every option has a line
        self.set(refused({"role": '"follower"', "remote": f'"{"ab" * 32}@{ports.free_address()}"'}), "node.role")
        self.type("tandem init --signer.remote= --home v")
        self.set(refused({"archive": "true", "prune": 100000}), "storage.prune")
        self.starts()
        hint = refused({"archive": "false"})
        self.set(hint, "storage.archive")
        self.starts()
        refused({"archive": "false"})
        self.starts(self.quote(hint, "--storage.drop_archive"))
        genesis = (self.home / "genesis.json").read_text()
        self.write("v/genesis.json", self.read("v/genesis.json") | {"development": False, "alloc": {}})
        self.set(refused({"synchronous": '"normal"'}), "storage.synchronous", "full")
        self.type(r"sed -i '/^\[fault\]/,$s/^#* *enabled = .*/enabled = true/' v/tandem.toml")
        self.refusal(78)
        self.write("v/genesis.json", genesis)
        self.type(r"sed -i '/^\[fault\]/,$d' v/tandem.toml")
        self.type("sed -i 's/^mode = .*/mode = \"cpu\"/; s/^#* *mem_limit = .*/mem_limit = 1073741824/' v/tandem.toml")
        self.set(self.type("tandem config check --home v", 78), "prover.mode")
        self.starts()

    @follows("`tandem config defaults` lists them", "can read: --config FILE",
             "`tandem config defaults` lists the options")
    def test_mistyped_options(self):
        self.write("bad.toml", "[rpc]\nnothing_like_it = 1\n")
        self.assertIn("[rpc]", self.obey(self.refusal(78, "--config bad.toml"), "tandem config defaults"))
        self.type("TANDEM_RPC_NOTHING=1 tandem config show --log-format json")
        self.starts(self.quote(self.refusal(66, "--config none.toml"), "--config FILE", FILE="v/tandem.toml"))

    @follows("Remove it; `tandem start` reads the era")
    def test_damaged_era(self):
        self.write("v/era.json", "{")
        self.refusal(78)
        (self.home / "era.json").unlink()
        self.starts()

    @follows("add --replace", "Choose another folder: tandem init", "Use a new one: tandem init",
             "`tandem init --home …` binds it")
    def test_another_genesis(self):
        shutil.copy(self.folder / "genesis.json", self.folder / "other.json")
        self.type(f"tandem genesis add-account --genesis other.json {ALICE} 1ether")
        init = "tandem init --home v --genesis other.json"
        self.type(init + " " + self.quote(self.type(init, 73), "--replace"))
        self.type("cp genesis.json v")
        self.obey(self.type("tandem doctor --home v", 1), "tandem init --home")
        self.starts()
        self.obey(self.type(init + " --replace", 73), "tandem init --genesis", FILE="other.json", DIR="second")
        self.type("mv v/data data")
        self.obey(self.type(init + " --replace", 80), "tandem init --validator", FILE="other.json", DIR="third")
        self.type("mv data v/data; tandem guard show --home third")
        self.starts()

    @follows("or change [p2p] listen", "add it to allowed_hosts")
    def test_addresses(self):
        with socket.create_server(("127.0.0.1", 0)) as other:
            self.type(f"tandem init --p2p.listen=127.0.0.1:{other.getsockname()[1]} --home v")
            self.set(self.refusal(None), "p2p.listen", ports.free_address())
        node = self.works(self.type("tandem start --home v"))

        def ask():
            self.said.append(exchange(f"http://{self.ops}/status", headers={"Host": "node.example"})[1].decode())
            return self.said[-1]
        self.assertIn("allowed_hosts under [rpc] or [ops]", ask())
        node.stop()
        self.type("tandem init --ops.allowed_hosts=node.example --home v")
        self.works(self.type("tandem start --home v"))
        self.assertIn('"latest"', ask())

    def test_the_db_commands_find_the_nodes_database(self):
        self.type("tandem init --storage.path=data/moved.db --home v")
        self.starts()
        self.env["TANDEM_HOME"] = self.home
        self.assertIn("moved.db: no damage", self.obey(hints.section("Divergence (exit 81)"), "tandem db check"))

    @follows("`tandem prover add` or `batch` makes some", "`tandem prover list` shows how far it is",
             "(`tandem prover work`)")
    def test_an_empty_job_store(self):
        self.env["TANDEM_HOME"] = self.home
        self.type(f"tandem exec block --witness w {hints.ROOT}/tests/cli/block.json")
        self.type(self.quote(self.type("tandem prover list", None), "tandem prover add") + " w")
        self.obey(self.type("tandem prover get 1 --out proof", None), "tandem prover list")


class LocalNetwork(Operator):
    """Another network lies in the default folder, and no hint may touch it."""

    def setUp(self):
        super().setUp()
        self.net = self.network()
        self.flags = f"-n 1 --l1 off --block-interval 100 --detach --base-port {self.net.base}"
        self.up = "tandem testnet up --dir net " + self.flags
        self.addCleanup(self.type, "tandem testnet down --dir net", None)
        (self.folder / ".testnet").mkdir()
        self.write(".testnet/testnet.json", "precious")

    def again(self, hint):
        """With the hint's command, but detached and on this test's ports."""
        self.type(self.quote(hint, "tandem testnet up") + " " + self.flags)
        self.assertGreater(self.net.height(), 0)
        self.assertEqual((self.folder / ".testnet/testnet.json").read_text(), "precious")

    @follows("Start one: tandem testnet up --dir", "Stop it: tandem testnet down", "stop it with: tandem testnet down",
             "no node answers…", "n0 does not answer…", "start it with them: tandem testnet up --faults",
             "Start it: tandem testnet fault restart", "Which are: tandem testnet fault list",
             "Undo: tandem testnet fault clear")
    def test_starting_and_stopping(self):
        self.again(self.type("tandem testnet ps --dir net", 66))
        self.obey(self.type(self.up, 83), "tandem testnet down")
        for command in ("report", "load --tps 1 --seconds 1"):
            self.again(self.type(f"tandem testnet {command} --dir net", 69))
            self.obey(self.said[-1], "tandem testnet down")
        self.again(self.said[0])
        hint = self.type("tandem testnet fault clock n0 --skew +1s --dir net", 69)
        self.type("tandem testnet down --dir net")
        self.again(hint)
        self.obey(self.type("tandem testnet fault clock n0 --skew +1s --dir net"), "tandem testnet fault clear")
        self.obey(self.type("tandem testnet fault clear 9 --dir net", None), "tandem testnet fault list")
        self.type("tandem testnet fault stop n0 --dir net")
        self.obey(self.type("tandem testnet fault pause n0 --dir net", None), "tandem testnet fault restart")
        self.sees('"latest"')

    @follows("cannot be read…", "is damaged…", "ms a block…", "another profile or ordering…",
             "choose other ports: --base-port")
    def test_starting_anew(self):
        for command, code in ((self.up, 78), ("tandem testnet ps --dir net", 78)):
            self.type(self.up + " --fresh; tandem testnet down --dir net")
            self.write("net/testnet.json", "{")
            self.again(self.type(command, code))
            self.type("tandem testnet down --dir net")
        for flags in ("--ordering arrival", "-n 2"):
            self.type(f"{self.up} {flags} " + self.quote(self.type(f"{self.up} {flags}", 78), "--fresh"))
            self.type("tandem testnet down --dir net")
        with socket.create_server(("127.0.0.1", self.net.base)):
            hint = self.type(self.up + " --fresh", 69)
        self.type(f"{self.up.split(' --base-port')[0]} --fresh {self.quote(hint, '--base-port')} {ports.free_base()}")
