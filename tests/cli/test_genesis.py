#!/usr/bin/env python3
"""`tandem genesis`, and the genesis files that release 0.1 misread.  Usage: test_genesis.py TANDEM"""
import json
import os
import pty
import re
import shlex
import shutil
import sys

from tests.lib.cli import ALICE, BINARY, BOB, INPUTS, MISTYPED, NEW, PUBLISHED, Case
from tests.lib.counted import run_counted
from tests.lib.paths import ROOT
from tools.lib.abi import ZERO
from tools.lib.ports import flags, listening
from tools.lib.process import Process, run

L1 = ["--l1-chain-id", "11155111", "--deployer", ALICE]


def funded(genesis):
    """The balances of all accounts but the predeploys."""
    return {address: int(account["balance"], 16) for address, account in genesis["alloc"].items()
            if account["code"] == "0x" or account["balance"] != "0x0"}


class Draft(Case):
    def test_new_computes_the_contract_from_the_key_it_makes(self):
        sender = ["--sender-password-file", self.write("password", "open\n")]
        made = self.json(*NEW, "--l1-chain-id", "5", "--light", *sender, "batch.blocksMax=99", "baseFee=1.5gwei")
        shown = self.assertExit(0, "l1", "account", "--sender", "deployer.json", *sender).stdout
        self.assertEqual(re.findall(r"0x\w+", shown)[:2], [made["deployer"], made["contract"]])
        file = self.read("genesis.json")
        self.assertEqual((file["batch"]["blocksMax"], int(file["baseFee"], 16)), (99, 1_500_000_000))
        self.assertEqual((file["development"], funded(file), file["version"]), (False, {}, 2))
        self.assertGreater(len(file["alloc"]["0x4200000000000000000000000000000000000016"]["code"]), 100)
        self.assertExit(73, *NEW, *L1, says="exists")
        self.assertExit(77, "l1", "account", "--sender", "deployer.json", "--sender-password-file", self.write("bad",
                                                                                                               "x"))

    def test_new_reports_everything_at_once_and_makes_nothing(self):
        self.assertExit(78, "genesis", "new", "--fee-vault", MISTYPED, "deltaMs=0", "epochlength=64", "baseFee=1", "x",
                        "validatorsMax=3",
                        says=["--name is missing", "--chain-id is missing", "--l1 URL is missing", "EIP-55",
                              "deltaMs: 0 is not in 1 .. 3600000", "did you mean epochLength?",
                              "baseFee: base fee below",
                              '"x" is not KEY=VALUE', "validatorsMax: 3 is not in 4"])
        self.assertExit(78, *NEW, *L1, "--fee-vault", PUBLISHED, says="published")
        self.assertExit(78, *NEW, *L1, "--fee-vault", ZERO, says="fee vault is zero")
        self.assertExit(78, *NEW, *L1, "--deployer", ZERO, says="zero address")
        self.assertExit(66, *NEW, "--l1-chain-id", "5", says="--sender-password-file")
        self.assertExit(64, *NEW, "--profile", "prod")
        self.assertEqual(os.listdir(self.folder), [])

    def test_volition_needs_an_l1(self):
        volition = "--data", "volition"
        self.assertExit(64, *NEW, *L1, "--data", "validium", says="rollup or volition")
        self.assertExit(64, *NEW, "--no-l1", *volition, says="needs an L1")
        self.assertIn("l1 deploy --data volition --committee", self.assertExit(0, *NEW, *L1, *volition).text())
        self.assertEqual(self.read("genesis.json")["version"], 2)

    def capacity(self):
        file = self.read("genesis.json")
        (self.folder / "genesis.json").unlink()
        return file.get("provingCapacity"), file["nativeTarget"]

    def test_the_target_follows_the_proving_capacity(self):
        for words, expected, warning in (
                ([*L1, "--capacity", "5000000"], (5_000_000, 2_500_000), ""),
                ([*L1, "provingCapacity=5000000", "blockIntervalMs=2s"], (5_000_000, 5_000_000), ""),
                ([*L1, "--capacity", "100000000", "--profile", "single"], (10**8, 250_000), ""),
                ([*L1, "--capacity", "2000000", "--profile", "fast"], (2_000_000, 250_000), ""),
                (L1, (640_000, 320_000), "--capacity UNITS"),
                ([*L1, "--profile", "single"], (640_000, 2**17), "--capacity UNITS"),
                ([*L1, "nativePerGas=100"], (2_000_000, 1_000_000), "--capacity UNITS"),
                ([*L1, "blockIntervalMs=10"], (6_800_000, 2**17), "--capacity UNITS"),
                ([*L1, "nativeTarget=80000000", "--capacity", "640000"], (640_000, 80_000_000), "above the 320000"),
                ([*L1, "nativeTarget=80000000"], (None, 80_000_000), "--capacity UNITS"),
                ([*L1, "--profile", "development"], (None, 80_000_000), ""),
                (["--no-l1"], (None, 80_000_000), "")):
            said = self.assertExit(0, *NEW, *words, says=warning).stderr
            self.assertEqual((self.capacity(), bool(said)), (expected, bool(warning)), words)
        self.assertExit(78, *NEW, *L1, "--capacity", "639999", says="is below 640000")
        self.assertExit(78, *NEW, *L1, "--capacity", "fast", says="not a whole number")
        self.assertExit(78, *NEW, *L1, "--capacity", "640000", "blockIntervalMs=100", says="provingCapacity of 680000")

    def test_the_profile_fast_keeps_the_times_of_production(self):
        def by_time(*words):
            self.assertExit(0, *NEW, *L1, "--capacity", "1048576", *words)
            file, _ = self.read("genesis.json"), self.capacity()
            ms, batch = file["blockIntervalMs"], file["batch"]
            return ms, ([ms * blocks for blocks in (file["epochLength"], batch["blocksMin"], batch["blocksMax"])],
                        [1000 * file[key] / ms for key in ("nativeTarget", "dataTarget")], batch["msMax"])
        self.assertEqual(by_time("--profile", "fast"), (250, by_time()[1]))
        self.assertExit(78, *NEW, *L1, "--profile", "fast", "--capacity", "1048575", says="below 1048576")
        self.assertExit(0, *NEW, *L1, "--profile", "fast", says="the least, 1048576")

    def test_a_terminal_is_asked_for_load_time_and_capacity(self):
        master, terminal = pty.openpty()
        self.addCleanup(os.close, master)
        self.addCleanup(os.close, terminal)
        for words, typed, within_ms, capacity in (
                ([], b"\n\n 900000 \n", None, 900_000), ([], b"\n\n\n", None, 640_000),
                ([], b" 100\n2h\n\n", 7_200_000, 2_850_800), (["--load", "100"], b"\n\n", None, 2_850_800),
                (["--capacity", "700000", "--proven-within", "1h"], b"", None, 700_000)):
            os.write(master, typed)
            run(BINARY, *NEW, *L1, *words, cwd=self.folder, env=self.env, stdin=terminal, stderr=terminal)
            self.assertEqual(self.read("genesis.json").get("provenWithinMs"), within_ms)
            self.assertEqual(self.capacity(), (capacity, capacity // 2))

    def test_batches_and_capacity_follow_from_load_and_time(self):
        for words, blocks_min, capacity, warning in (
                (["--load", "20000/day"], 60, 640_000, "has the least"),
                (["--load", "100"], 60, 2_850_800, "must sustain 2850800"),
                (["--load", "100", "--capacity", "2850800"], 60, 2_850_800, ""),
                (["--load", "100", "--capacity", "640000"], 60, 640_000, "fees rise above 22.4 transfers"),
                (["--load", "1000"], 60, 28_508_000, "fees rise above 714.3 transfers"),
                (["--proven-within", "4m"], 40, 4_808_571, "must sustain"),
                (["--proven-within", "4m", "--capacity", "640000"], 40, 640_000, "a capacity of 4808571"),
                (["--proven-within", "4m", "--capacity", "4808571", "batch.blocksMin=50"], 50, 4_808_571, ""),
                (["blockIntervalMs=2s", "--capacity", "640000"], 30, 640_000, "")):
            said = self.assertExit(0, *NEW, *L1, *words, says=warning).stderr
            self.assertEqual((self.read("genesis.json")["batch"]["blocksMin"], self.capacity()[0], bool(said)),
                             (blocks_min, capacity, bool(warning)), words)
        for load in "0", "-1", "1e3", "nan", "0x10", "1,000", "5/hour", "0.5/day", "1000001", "1.2.3", "":
            self.assertExit(78, *NEW, *L1, "--load", load, says="is not transfers a second")
        self.assertExit(78, *NEW, *L1, "--proven-within", "12h", says="provenWithinMs")
        self.assertEqual(os.listdir(self.folder), [])

    def test_the_manual_has_the_bill(self):
        page = (ROOT / "docs/operate/costs.md").read_text()

        def bill(words):
            said = self.assertExit(0, *NEW, *L1, *shlex.split(words)).stdout
            (self.folder / "genesis.json").unlink()
            return said[said.index("Settling with"):said.index("\nNext:")]
        self.assertIn(bill(re.search(r"\\\n +(--load .*)", page)[1]), page)
        rows = re.findall(r"^\| `(--load .*?)` \| (.*) \|$", page, re.MULTILINE)
        self.assertGreater(len(rows), 4)
        for words, figures in rows:
            found = re.search(r"busy day .*, (.*)ether: (\d+) batches and (\S+) proofs\n.* pay (.*)ether", bill(words))
            self.assertEqual(" | ".join(found.group(2, 3, 1, 4)), figures, words)

    def test_the_development_profile_needs_no_flags(self):
        made = self.json("genesis", "new", "--profile", "development", "--no-l1")
        self.assertEqual((made["accounts"], made["supply"], made["draft"]), (10, str(10**23), True))

    def test_add_account(self):
        self.assertExit(0, *NEW, *L1)
        self.write("a.csv", f'\ufeffaddress,amount\r\n"{BOB}", 1.5 ether\r\n\r\n# none\r\n0x{"11" * 20};7')
        self.assertExit(0, "genesis", "add-account", ALICE, "32ether", "--csv", "a.csv")
        self.assertExit(0, "genesis", "add-account", ALICE, "32ether")
        before = self.read("genesis.json")
        self.assertEqual(funded(before), {ALICE.lower(): 32 * 10**18, BOB.lower(): 15 * 10**17, "0x" + "11" * 20: 7})
        self.write("b.csv", f"{MISTYPED},1\n0x{'22' * 20},1,000\n")
        self.assertExit(78, "genesis", "add-account", ZERO, "1.5", ALICE, "1ether", "--csv", "b.csv",
                        says=["zero address", "no unit", "already", "b.csv:1: ", "EIP-55", 'b.csv:2: "1,000"'])
        self.assertExit(78, "genesis", "add-account", PUBLISHED, "1", says="published")
        self.assertExit(78, "genesis", "add-account", *["0x" + "33" * 20, "1"] * 2, says="twice")
        self.assertExit(64, "genesis", "add-account", ALICE)
        self.assertEqual(self.read("genesis.json"), before)
        self.assertEqual(sorted(os.listdir(self.folder)), ["a.csv", "b.csv", "genesis.json"])

    def test_units_of_keys_and_of_balances(self):
        self.assertExit(0, *NEW, *L1, "blockIntervalMs=2s", "batch.msMax=0.5m", "maxBlockBytes=1MiB", "deltaMs=300")
        draft = self.read("genesis.json")
        self.assertEqual([draft["blockIntervalMs"], draft["batch"]["msMax"], draft["maxBlockBytes"], draft["deltaMs"]],
                         [2000, 30000, 1 << 20, 300])
        self.write("genesis.json", json.dumps({**draft, "alloc": {ALICE: {"balance": 2500}}}))
        self.assertExit(78, "genesis", "check", says="2500 without a unit is wei")

    def test_the_draft_of_a_factorys_chain(self):
        self.assertExit(0, "genesis", "new", "--profile", "development", "profile=single", "--factory", ALICE,
                        "--deployer", ALICE)
        draft = self.read("genesis.json")
        self.assertEqual(draft["alloc"], {})
        self.assertExit(78, "genesis", "add-account", ALICE, "1ether", says="tandem chain create --deposit")
        self.assertEqual(self.read("genesis.json"), draft)
        self.register("v")
        self.assertExit(0, "genesis", "add-validator", "v/registration.json", says="then tandem chain create")

    def test_the_accounts_of_geths_genesis(self):
        alloc = {ALICE[2:]: {"balance": "0x1", "secretKey": "0x", "privateKey": "01", "comment": {"any": "thing"}},
                 "0x0000F90827F1C53a10cb7A02335B175320002935": {"balance": "0x0", "nonce": "0x1", "code": "0x00"}}
        self.write("geth.json", {"config": {"chainId": 1}, "difficulty": "0x1", "gasLimit": "0x1", "alloc": alloc})
        done = self.assertExit(78, "genesis", "check", "geth.json", says="geth's format")
        self.assertLessEqual(len(done.text().splitlines()), 2)
        self.found_alone()
        self.write("own.json", self.read("genesis.json") | {"alloc": alloc})
        self.assertExit(0, "genesis", "check", "own.json", says="is ignored")

    def test_add_validator(self):
        self.assertExit(0, *NEW, *L1)
        homes = [self.register(f"v{i}", "--address", f"127.0.0.1:{4000 + i}", "--node.name", f"Zürich {i}",
                               "--owner", BOB if i else ALICE) for i in range(4)]
        files = [f"v{i}/registration.json" for i in range(4)]
        self.assertExit(0, "genesis", "add-validator", *files[:3], "--stake", "32ether", says="at least 4")
        self.assertExit(78, "genesis", "check", says="at least 4")
        self.assertExit(64, "genesis", "add-validator", files[3], "--stake", "32", says="whole number of ether")
        self.assertExit(0, "genesis", "add-validator", files[3], files[0])
        listed = {v["name"]: v for v in self.read("genesis.json")["validators"]}
        for i, home in enumerate(homes):
            v = listed[f"Zürich {i}"]
            self.assertEqual((v["address"], v["transport"], v["port"], v["stake"], v["owner"]),
                             (home["validator"].lower(), "0x" + home["transport"], 4000 + i, 32 if i < 3 else 1,
                              BOB if i else ALICE))
        checked = self.json("genesis", "check", "genesis.json")
        self.assertEqual(self.json("init", "--home", "v1", "--genesis", "genesis.json")["genesis"], checked["hash"])
        self.assertEqual(self.json("guard", "show", "--home", "v1")["genesis"], checked["hash"])
        joiner = ["init", "--home", "v5", "--validator", "--light", "--genesis", "genesis.json", "--owner", BOB]
        self.assertExit(64, *joiner, says="the account that pays")
        self.assertExit(0, *joiner, "--registration", "v5.json")
        self.assertEqual(self.read("v5.json")["owner"], BOB)
        # A stake cannot be diverted in the final file, and that is known before L1 is asked.
        self.write("stolen.json", (self.folder / "genesis.json").read_text().replace(f'"{BOB}"', f'"{ALICE}"'))
        self.assertExit(78, "genesis", "check", "stolen.json", says="not for this owner")
        self.assertExit(78, "l1", "deploy", "--genesis", "stolen.json", says="not for this owner")

    def test_a_validator_whose_absence_stops_the_chain_is_a_warning(self):
        self.assertExit(0, *NEW, *L1)
        homes = [self.register(f"v{i}", "--address", f"127.0.0.1:{4000 + i}", "--owner", BOB) for i in range(4)]
        others = [f"v{i}/registration.json" for i in range(3)]
        # Each of three validators has a third, and no choice of stakes mends that.
        added = self.assertExit(0, "genesis", "add-validator", *others, "--stake", "20ether")
        self.assertNotIn("a third", added.text())
        draft = self.read("genesis.json")
        for stake, warnings in (29, 0), (30, 1):
            self.write("genesis.json", draft)
            self.assertExit(0, "genesis", "add-validator", "v3/registration.json", "--stake", f"{stake}ether")
            said = self.assertExit(0, "genesis", "check").stderr
            self.assertEqual(said.count("a third"), warnings, said)
        self.assertIn(f"warning: validators: {homes[3]['validator']} has 30 of the total weight of 90", said)

    def test_a_registration_is_signed_whole_and_for_one_chain(self):
        self.assertExit(0, *NEW, *L1)
        self.register("v", "--address", "127.0.0.1:4000", "--owner", ALICE)
        good = self.read("v/registration.json")
        changes = {"host": "127.0.0.2", "port": 4001, "owner": BOB, "name": "x", "transport": "0x" + "11" * 32,
                   "address": BOB, "chainId": 78, "l1ChainId": 1, "contract": BOB, "registration": "0x" + "11" * 64}
        names = [self.write(f"{key}.json", good | {key: value}).name for key, value in changes.items()]
        self.assertExit(78, "genesis", "add-validator", *names, "v/keys/validator.json", *["v/registration.json"] * 2,
                        says=[f"{name}: its signature does not match" for name in names] + ["a keystore",
                                                                                            "same validator"])
        self.assertEqual(self.read("genesis.json")["validators"], [])
        self.assertExit(0, *NEW, *L1, "--genesis", "other.json", "--deployer", BOB)
        self.assertExit(78, "genesis", "add-validator", "--genesis", "other.json", "v/registration.json",
                        says="another l1.contract")


class Inputs(Case):
    def assertInit(self, code, name, *flags, says=()):
        return self.assertExit(code, "init", "--home", "h", "--genesis", INPUTS / f"genesis-{name}.json", *flags,
                               says=says)

    def assertWarned(self, name, text):
        """These files also fund the published keys, which is refused; alone, their flaw is a warning."""
        self.assertInit(78, name, says=["published", text])
        alone = self.write("alone.json", json.loads((INPUTS / f"genesis-{name}.json").read_text()) | {"alloc": {}})
        self.assertExit(0, "init", "--home", "h", "--genesis", alone, says=text)

    def test_published_keys_are_refused_by_name(self):
        said = self.assertInit(78, "production-public-keys", says="published").stderr.lower()
        for address in json.loads((INPUTS / "genesis-production-public-keys.json").read_text())["alloc"]:
            self.assertIn(address, said)
        self.assertFalse((self.folder / "h").exists())

    def test_a_bad_checksum_is_refused(self):
        self.assertInit(78, "bad-checksum", says="EIP-55 checksum")
        self.assertInit(0, "bad-checksum", "--existing-chain", says="warning: alloc.")

    def test_one_validator_with_an_l1_is_said_before_deploying(self):
        self.assertWarned("one-validator-with-l1", "warning: validators: a chain on L1 starts with at least 4")
        self.assertExit(78, "genesis", "check", "h/genesis.json", says="at least 4")
        self.assertExit(78, "l1", "deploy", "--home", "h", says="at least 4")

    def test_seconds_are_a_warning(self):
        self.assertWarned("timestamp-seconds", "warning: timestampMs: the unit is milliseconds")

    def test_an_id_as_init_prints_it(self):
        self.assertEqual(self.assertInit(0, "transport-as-printed").stderr, "")

    def test_an_account_with_only_a_balance(self):
        self.assertEqual(self.assertInit(0, "balance-only").stderr, "")

    def test_a_home_of_release_0_1_keeps_starting(self):
        for name, known in json.loads((INPUTS / "hashes-0.1.json").read_text()).items():
            with self.subTest(name):
                servers = listening()
                self.assertExit(0, "init", "--home", name, "--node.role=follower", "--storage.min_free_bytes=0",
                                *flags(servers))
                # Nobody runs these validators, so their addresses, which are only hints, are left out.
                file = json.loads((INPUTS / name).read_text())
                file["validators"] = [v | {"host": ""} for v in file["validators"]]
                self.write(f"{name}/genesis.json", file)
                given = self.write("given.json", file)
                self.assertEqual(self.json("init", "--home", name, "--genesis", given)["genesis"], known)
                with self.start(name, servers["ops.listen"], blocks=0) as node:
                    self.assertIn("T1091", node.text())

    def test_a_started_chain_is_not_edited(self):
        (self.folder / "data").mkdir()
        self.write("data/chain.db", "")
        shutil.copy(INPUTS / "genesis-balance-only.json", self.folder / "genesis.json")
        self.assertExit(73, "genesis", "add-account", ALICE, "1", says="has started")


class Sizes(Case):
    def peak_mib(self, code, path):
        with Process(BINARY, "genesis", "check", path, env=self.env) as child:
            _, status, usage = os.wait4(child.pid, 0)
            child.returncode = os.waitstatus_to_exitcode(status)
        self.assertEqual(child.returncode, code)
        return usage.ru_maxrss / 1024

    def large(self, marker, pieces):
        head, tail = (INPUTS / "genesis-balance-only.json").read_text().split(marker)
        with open(self.folder / "large.json", "w") as out:
            out.write(head + marker)
            out.writelines(pieces)
            out.write(tail)
        return self.folder / "large.json"

    def test_60_mb_of_empty_objects_take_no_memory(self):
        base = self.peak_mib(0, INPUTS / "genesis-balance-only.json")
        self.assertLess(self.peak_mib(78, self.large('"validators": [', ["{}," * 1000] * 20_000)), base + 16)

    def test_memory_is_proportional_to_accounts(self):
        """GENESIS_ACCOUNTS=1000000 runs it at full size.  The bound leaves room for sanitizers."""
        count = int(os.environ.get("GENESIS_ACCOUNTS", 50_000))
        base = self.peak_mib(0, INPUTS / "genesis-balance-only.json")
        lines = (f'"0xaa{i * 7919:038x}":{{"balance":"0x{i + 1:x}"}},\n' for i in range(count))
        self.assertLess(self.peak_mib(0, self.large('"alloc": {', lines)), base + count * 1000 / 2**20)

    def test_a_file_above_the_limit_is_refused_unread(self):
        with open(self.folder / "huge.json", "w") as out:
            out.truncate(2**30 + 1)
        self.assertExit(78, "genesis", "check", "huge.json", says="larger than 1024 MiB")


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
