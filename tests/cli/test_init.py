#!/usr/bin/env python3
"""`tandem init`: one go, any order, and never an empty guard for a key that may have signed.  Also the addresses and
amounts that other commands take.  Usage: test_init.py TANDEM"""
import json
import os
import pathlib
import re
import shutil
import sys
import tarfile
import tomllib

from tests.lib.cli import ALICE, BOB, INPUTS, MISTYPED, NEW, Case
from tests.lib.counted import run_counted
from tests.lib.endpoint import Endpoint
from tools.lib import ports
from tools.lib.abi import ZERO


class Init(Case):
    def options(self, home):
        lines = self.assertExit(0, "config", "show", "--home", home).stdout.splitlines()
        section, values = "", {}
        for line in filter(None, lines):
            if line.startswith("["):
                section = line.strip("[]")
            elif not line.startswith("#"):
                values[f"{section}.{line.split(' = ')[0]}"] = line.split(" = ", 1)[1]
        return values

    def test_a_validator_in_one_go(self):
        self.assertExit(0, *NEW, "--l1-chain-id", "5", "--deployer", ALICE)
        url = "https://user:secret@127.0.0.1:1/v3/0123456789abcdef0123456789abcdef"
        made = self.register("v", "--address", "node.example:4000", "--l1", url, "--owner", BOB)
        options = self.options("v")
        self.assertEqual([options[k] for k in ("p2p.listen", "p2p.external_address", "l1.keystore")],
                         ['"0.0.0.0:4000"', '"node.example:4000"', '"l1/key.json"'])
        self.assertIn(url, (self.folder / "v/tandem.toml").read_text())
        for name in ("password", "l1/key.json", "keys/validator.json", "tandem.toml"):
            self.assertEqual((self.folder / "v" / name).stat().st_mode & 0o007, 0, name)
        self.assertExit(0, "l1", "account", "--home", "v", says=made["l1Account"])
        self.assertFalse((self.folder / "v/genesis.json").exists(), "a draft is not stored")
        self.assertExit(0, "init", "--home", "earlier")
        self.register("earlier", "--owner", BOB)
        self.assertEqual([self.options(home)["upgrade.version"] for home in ("v", "earlier")], ["4", "4"])
        for flags in (["--protocol", "3"], []):
            self.register("stays", "--owner", BOB, *flags)
            self.assertEqual(self.options("stays")["upgrade.version"], "3")
        self.assertExit(64, "init", "--home", "stays", "--protocol", "5", says="--protocol")
        files = {p: p.read_bytes() for p in (self.folder / "v").rglob("*") if p.is_file()}
        self.assertEqual(self.register("v"), made, "the owner too stays")
        self.assertEqual({p: p.read_bytes() for p in files}, files)

    def test_a_new_home_lists_the_chosen_options_and_the_usual_ten(self):
        def listed(home):
            text = (self.folder / home / "tandem.toml").read_text()
            self.assertLessEqual(len(text.splitlines()), 40)
            self.assertEqual([line for line in text.splitlines() if " = " in line and " # " not in line], [])
            return {f"{section}.{key}" for section, table in tomllib.loads(text).items() for key in table}
        usual = {"node.name", "node.role", "p2p.listen", "p2p.external_address", "p2p.peers", "rpc.http", "ops.listen",
                 "storage.prune", "prover.mode", "l1.endpoints"}
        self.assertExit(0, "init", "--home", "plain")
        self.assertEqual(listed("plain"), usual)
        self.assertExit(0, *NEW, "--l1-chain-id", "5", "--deployer", ALICE)
        self.register("v", "--address", "node.example:4000", "--l1", "http://127.0.0.1:1", "--log.level=info",
                      "--owner", BOB)
        self.assertEqual(listed("v") - usual, {"l1.keystore", "signer.password_file", "upgrade.version", "log.level"})
        self.assertExit(0, "init", "--home", "plain", "--mempool.max_txs=7", "--rpc.max_conns=8",
                        "--storage.prune=90000")
        self.assertEqual([self.options("plain")[name]
                          for name in ("mempool.max_txs", "rpc.max_conns", "storage.prune")],
                         ["7", "8", "90000"])

    def chosen(self, home):
        lines = self.assertExit(0, "config", "show", "--origin", "--home", home).stdout.splitlines()
        return {line.split(" = ")[0] for line in lines if "tandem.toml" in line}

    def old_home(self, name):
        """As release 0.4 made it, with one choice of its operator."""
        self.assertExit(0, "init", "--home", name)
        path = self.folder / name / "tandem.toml"
        text = self.assertExit(0, "config", "defaults").stdout
        for line, then in ((r"# Each value in this file.*", ""), ("device_memory = .*", ""),
                           ("in_flight = .*", "in_flight = 4"), ("tx_fee_cap_gwei = .*", "tx_fee_cap_gwei = 0"),
                           ("max_peers = .*", "max_peers = 77"), (r"\[prover]", "[prover]\nself_verify = true"),
                           (r"\[l1]", '[l1]\ncontract = ""')):
            text = re.sub(f"(?m)^{line}", then, text)
        path.write_text(text)
        return path

    def test_an_old_list_of_defaults_is_migrated_once(self):
        path = self.old_home("old")
        path.chmod(0o640)
        before = path.read_text()
        self.assertExit(0, "init", "--home", "old", "--rpc.gas_cap=50000000", says="tandem.toml.before-0.6")
        copy = path.with_name("tandem.toml.before-0.6")
        self.assertEqual((copy.read_text(), copy.stat().st_mode & 0o777), (before, 0o640))
        self.assertEqual((self.chosen("old"), path.stat().st_mode & 0o777), ({"max_peers", "gas_cap"}, 0o640))
        options = self.options("old")
        self.assertEqual([options[name] for name in ("rpc.tx_fee_cap_gwei", "prover.in_flight", "p2p.max_peers")],
                         ["1000000000", "0", "77"])
        pinned = path.read_text().replace("# gas_cap = ", "# ")
        path.write_text(re.sub(r"(?m)^# (?!self_verify|contract)(\w+ = )", r"\1", pinned))
        self.assertExit(0, "init", "--home", "old", "--node.name=again")
        self.assertEqual((self.options("old")["prover.in_flight"], copy.read_text()), ("4", before))

    def test_retired_options_are_commented_out_and_then_unknown(self):
        self.assertExit(0, "init", "--home", "few")
        path = self.folder / "few/tandem.toml"
        path.write_text("rpc.gas_cap = 50000000\n[upgrade]\nversion_2_height = 7\nversion = x\n")
        self.assertExit(78, "config", "check", "--home", "few", says="tandem.toml:4:")
        path.write_text(path.read_text().replace("= x", "= 4"))
        self.assertExit(0, "init", "--home", "few", "--node.name=few", says="tandem.toml.before-0.6")
        self.assertEqual(self.chosen("few"), {"gas_cap", "name", "version"})
        path.write_text(path.read_text().replace("# version_2_height", "version_2_height"))
        self.assertExit(78, "config", "check", "--home", "few", says='unknown option "upgrade.version_2_height"')

    def test_a_file_that_is_read_only_or_a_link_is_migrated_in_memory(self):
        self.old_home("fixed").chmod(0o444)
        link = self.old_home("linked")
        link.symlink_to(link.rename(self.folder / "shared.toml"))
        for home in ("fixed", "linked"):
            before = (self.folder / home / "tandem.toml").read_text()
            self.assertExit(0, "init", "--home", home)
            self.assertEqual((self.chosen(home), (self.folder / home / "tandem.toml").read_text()),
                             ({"max_peers"}, before))

    def test_a_choice_beside_a_default_in_an_inline_table_stays(self):
        path = self.old_home("inline")
        rest = re.sub(r"(?ms)^\[mempool\]$.*?(?=^\[)", "", path.read_text())
        default = self.options("none")["mempool.per_account"]
        path.write_text(f"mempool = {{ max_txs = 7, per_account = {default} }}\n{rest}")
        self.assertEqual(self.chosen("inline"), {"max_peers", "max_txs", "per_account"})

    def test_saved_defaults_of_this_release_hold(self):
        self.assertExit(0, "init", "--home", "saved")
        (self.folder / "saved/tandem.toml").write_text(self.assertExit(0, "config", "defaults").stdout)
        self.assertIn("gas_cap", self.chosen("saved"))

    def test_defaults_have_every_option(self):
        defaults = tomllib.loads(self.assertExit(0, "config", "defaults").stdout)
        listed = {f"{section}.{key}" for section, table in defaults.items() for key in table}
        self.assertEqual(set(self.options("none")), listed)

    def test_mistakes_make_nothing(self):
        self.assertExit(0, *NEW, "--l1-chain-id", "5", "--deployer", ALICE)
        init = ["init", "--home", "v", "--genesis", "genesis.json"]
        self.assertExit(78, *init, says="is a draft")
        self.assertExit(64, *init, "--validator", says="--owner ADDRESS")
        for code, flags, says in [(64, ["--owner", MISTYPED], "EIP-55"), (64, ["--owner", ZERO], "zero"),
                                  (64, ["--address", "a b"], "--address"), (78, ["--address", "0.0.0.0"], "dialled"),
                                  (78, ["--l1", "localhost:8545"], "URL"), (66, ["--password-file", "none"], "none")]:
            self.assertExit(code, *init, "--validator", *flags, *["--owner", BOB] * ("--owner" not in flags), says=says)
        self.assertFalse((self.folder / "v").exists())

    def test_no_key_of_the_home_owns_a_production_stake(self):
        self.assertExit(0, *NEW, "--l1-chain-id", "5", "--deployer", ALICE)
        made = self.register("v", "--owner", BOB)
        for hot in made["validator"], made["l1Account"]:
            self.assertExit(64, "init", "--home", "v", "--validator", "--genesis", "genesis.json", "--owner", hot,
                            says="may own the stake")
        self.assertEqual(self.read("v/registration.json")["owner"], BOB)
        self.assertExit(0, "genesis", "add-validator", "v/registration.json")
        register = ["l1", "register", "--home", "v", "--genesis", "genesis.json", "--registry", ALICE, "--owner"]
        for hot in made["validator"], made["l1Account"]:
            self.assertExit(64, *register, hot, says="may own the stake")
        self.assertExit(0, *register, BOB)
        self.write("v/l1/key.json", json.dumps({k: v for k, v in self.read("v/l1/key.json").items() if k != "address"}))
        self.assertExit(64, *register, made["l1Account"], says="may own the stake")

    def test_an_l1_account_is_encrypted_only_with_a_password_that_opens_the_validator_key(self):
        right, wrong = self.write("right", "secret\n"), self.write("wrong", "secert\n")
        self.assertExit(0, "init", "--home", "v")
        self.assertExit(0, "keys", "new", "--home", "v", "--no-guard", "--light", "--signer.password_file", right)
        config = (self.folder / "v/tandem.toml").read_text()
        init = ["init", "--home", "v", "--validator", "--light"]
        key = self.folder / "v/keys/validator.json"
        for flag in ("--password-file", "--signer.password_file"):
            self.assertExit(77, *init, flag, wrong, says="wrong password")
        key.chmod(0o644)
        self.assertExit(77, *init, says="chmod 600")
        key.chmod(0o600)
        self.assertFalse((self.folder / "v/l1/key.json").exists())
        self.assertEqual((self.folder / "v/tandem.toml").read_text(), config)
        self.assertExit(0, *init, "--password-file", right, says="l1/key.json")
        self.assertExit(77, *init, "--password-file", wrong, says="wrong password")
        self.assertEqual(self.options("v")["signer.password_file"], f'"{right}"')

    def test_random_bytes_stay_a_password_for_the_keys_that_they_encrypt(self):
        # Release 0.1 took such a file's first line as it is, although it begins like UTF-16.
        self.write("password", "").write_bytes(b"\xff\xfe\x81z\n")
        self.write("key.json", {"version": 3, "crypto": {  # of the private key 1
            "cipher": "aes-128-ctr", "cipherparams": {"iv": "00" * 16}, "kdf": "pbkdf2",
            "kdfparams": {"c": 1, "dklen": 32, "prf": "hmac-sha256", "salt": "01"},
            "ciphertext": "cbedaf2aa746f14d93bf04225824da7d64dd369c544c554c35e13da405000d08",
            "mac": "5469f0eb6aff3f16733c690d08cdee7f76f2bde69f5e02d00e665bcad7c597b7"}})
        self.write("new", "secret")
        self.assertExit(0, "keys", "import", "k", "key.json", "--home", "v", "--light", "--password-file", "new",
                        "--source-password-file", "password", says="0x7E5F4552091A69125d5DfCb7b8C2659029395Bdf")

    def test_a_final_genesis_is_compared_with_the_registration(self):
        self.assertExit(0, *NEW, "--l1-chain-id", "5", "--deployer", ALICE)
        homes = ["a", "b", "c", "d"]
        for port, home in enumerate(homes, 4000):
            self.register(home, "--address", f"node.example:{port}", "--owner", ALICE)
        shutil.copy(self.folder / "a/registration.json", self.folder / "outdated.json")
        self.register("a", "--owner", BOB)
        self.register("left-out", "--owner", BOB)
        self.assertExit(0, "genesis", "add-validator", "outdated.json", *(f"{h}/registration.json" for h in homes[1:]))
        genesis = self.read("genesis.json")
        by_port = {v["port"]: v for v in genesis["validators"]}
        by_port[4001]["transport"] = "0x" + "11" * 32  # neither is part of the hash
        by_port[4002]["host"] = "other.example"
        self.write("final.json", genesis)
        for home, says in [("a", "another owner"), ("b", "another transport id"), ("c", "another host or port"),
                           ("left-out", "does not have this validator")]:
            self.assertIn(says, self.assertExit(0, "init", "--home", home, "--genesis", "final.json").stderr)
        self.assertNotIn("registration", self.assertExit(0, "init", "--home", "d", "--genesis", "final.json").stderr)

    def test_a_node_listens_where_its_newest_address_says(self):
        for flags, listen in ((["--address", "localhost:4000"], "localhost:4000"),
                              (["--address", "[::1]:4000"], "[::1]:4000"),
                              (["--address", "node.example:4001"], "0.0.0.0:4001"),
                              (["--address", "node.example:4002"], "0.0.0.0:4002"),
                              (["--p2p.listen", "10.0.0.1:4003"], "10.0.0.1:4003"),
                              (["--address", "node.example:4004"], "10.0.0.1:4003")):
            self.assertExit(0, "init", "--home", "h", *flags)
            self.assertEqual(self.options("h")["p2p.listen"], f'"{listen}"')

    def test_a_named_file_is_made_and_a_home_may_begin_with_a_tilde(self):
        self.assertExit(0, "init", "--home", "h", "--config", "other.toml", "--node.name=other")
        self.assertExit(0, "config", "show", "--config", "other.toml", says='name = "other"')
        self.assertExit(0, "init", "--config", self.write("moved.toml", 'node.home = "~/moved"'))
        self.assertTrue((self.folder / "moved/keys").is_dir())

    def test_other_hints_are_not_dropped_and_the_profile_shows(self):
        self.found_alone()
        self.write("hints.json", self.read("genesis.json") | {"profile": "fast"})
        self.assertExit(73, "init", "--home", "v", "--genesis", "hints.json", says="other hints")
        self.assertExit(0, "init", "--home", "v", "--genesis", "hints.json", "--replace")
        self.assertEqual(self.options("v")["storage.snapshot_blocks"], "4096")

    def test_options_are_written_into_a_file_that_people_edited(self):
        (self.folder / "h").mkdir()
        self.write("h/tandem.toml",
                   '# mine\nnode.name = "a # b" # who\n[rpc] # wallets\nnamespaces = [\n  "eth", # x\n]\n')
        self.assertExit(0, "init", "--home", "h", "-v", "--node.name=c", "--node.role=follower",
                        "--rpc.namespaces=net,web3", "--rpc.max_conns=7", "--ops.metrics=false")
        options = self.options("h")
        self.assertEqual([options[k] for k in ("node.name", "node.role", "rpc.namespaces", "rpc.max_conns",
                                               "ops.metrics", "log.level")],
                         ['"c"', '"follower"', '["net", "web3"]', "7", "false", '"info"'])
        for comment in ("# mine", "# who", "# wallets"):
            self.assertIn(comment, (self.folder / "h/tandem.toml").read_text())
        inline = self.write("h/tandem.toml", "rpc = { max_conns = 1, rate_per_ip = 2 }\n").read_text()
        self.assertExit(78, "init", "--home", "h", "--rpc.rate_per_ip=3", says="nothing was changed")
        self.assertEqual((self.folder / "h/tandem.toml").read_text(), inline)


class Guard(Case):
    def another(self):
        shutil.copy(self.folder / "genesis.json", self.folder / "other.json")
        return self.json("genesis", "add-account", "--genesis", "other.json", ALICE, "1")["hash"]

    def test_an_empty_guard_follows_the_genesis(self):
        ops, other = self.found_alone(), self.another()
        self.assertExit(73, "init", "--home", "v", "--genesis", "other.json", says="--replace")
        self.assertExit(0, "init", "--home", "v", "--genesis", "other.json", "--replace")
        self.assertEqual(self.json("guard", "show", "--home", "v")["genesis"], other)
        for command in (["init"], ["guard", "new"]):  # after the file was copied by hand
            shutil.copy(self.folder / ("genesis.json" if command == ["init"] else "other.json"),
                        self.folder / "v/genesis.json")
            self.assertExit(1, "doctor", "--home", "v", says="`tandem init --home v` binds it")
            self.assertExit(0, *command, "--home", "v")
            self.assertExit(0, "doctor", "--home", "v")
        self.start("v", ops)

    def test_a_guard_with_a_history_stays(self):
        node = self.start("v", self.found_alone())
        self.another()
        self.assertExit(0, "init", "--home", "v", "--genesis", "genesis.json")  # beside the node
        node.terminate()
        node.wait()
        history = self.assertExit(0, "guard", "export", "--home", "v").stdout
        replace = ["init", "--home", "v", "--genesis", "other.json", "--replace"]
        self.assertExit(73, *replace, says="has run here")
        shutil.rmtree(self.folder / "v/data")
        self.assertExit(80, *replace, says="has signed")
        (self.folder / "v/genesis.json").unlink()
        self.assertExit(80, *replace, says="has signed")
        shutil.copy(self.folder / "other.json", self.folder / "v/genesis.json")
        self.assertExit(0, "init", "--home", "v", says="has signed")
        self.assertExit(73, "guard", "new", "--home", "v")
        (self.folder / "v/genesis.json").unlink()
        self.assertExit(0, "init", "--home", "v", "--genesis", "genesis.json")
        self.assertEqual(self.assertExit(0, "guard", "export", "--home", "v").stdout, history)

    def test_an_exported_guard_signs_nothing_until_an_import(self) -> None:
        ops = self.found_alone()
        self.start("v", ops).stop()
        self.write("v/guard.db.halt", "T1004 conflicting certificates")
        self.assertEqual(self.assertExit(80, "guard", "export", "--home", "v", says="halted for safety").stdout, "")
        for code, command in (80, "signer"), (1, "doctor"):
            self.assertExit(code, command, "--home", "v", f"--signer.nodes={'ab' * 32}", says="halted for safety")
        (self.folder / "v/guard.db.halt").unlink()
        self.write("guard.json", self.assertExit(0, "guard", "export", "--home", "v").stdout)
        self.assertExit(1, "doctor", "--home", "v", says="has been exported")
        self.assertExit(80, "start", "--home", "v", says="has been exported")
        self.assertExit(0, "guard", "import", "guard.json", "--home", "v")
        self.start("v", ops, blocks=10)

    def test_a_large_genesis_is_built_once_and_anew_after_a_change(self):
        ops, cache, path = self.found_alone(), self.folder / "v/genesis.commitment", self.folder / "genesis.json"
        brief = cache.with_suffix(".brief")

        def cached(balance):
            genesis = json.loads(path.read_text())
            genesis["alloc"] |= {f"0x{(1 << 100) + i:040x}": {"balance": balance} for i in range(1 << 14)}
            path.write_text(json.dumps(genesis))
            self.assertExit(0, "init", "--home", "v", "--genesis", "genesis.json", "--replace")
            return cache.read_bytes()

        first, second = cached("1ether"), cached("2ether")
        self.assertNotEqual(first[:32], second[:32])
        for damaged in b"", second[:40], bytes(32) + second[32:], first:
            cache.write_bytes(damaged)
            brief.unlink(missing_ok=True)
            self.assertExit(0, "guard", "show", "--home", "v")
            self.assertEqual(cache.read_bytes(), second)
        shown, whole = self.assertExit(0, "guard", "show", "--home", "v").stdout, brief.read_bytes()
        for content in whole, whole[:40], whole[:70] + bytes(32) + whole[102:], whole.replace(b"  ", b" \n"):
            cache.unlink(missing_ok=True)  # which only a reading of the accounts makes again
            brief.write_bytes(content)
            self.assertEqual(self.assertExit(0, "guard", "show", "--home", "v").stdout, shown)
            self.assertEqual((cache.exists(), brief.read_bytes()), (content != whole, whole))
        text = (own := self.folder / "v/genesis.json").read_text()
        before = own.stat()
        own.write_text(text.replace('"2ether"', '"2other"', 1))
        os.utime(own, ns=(before.st_atime_ns, before.st_mtime_ns))
        self.assertExit(78, "guard", "show", "--home", "v", says="2other")
        own.write_text(text)
        inode = cache.stat().st_ino
        self.start("v", ops, blocks=5)  # a new database compares its state with the commitment
        self.assertEqual(cache.stat().st_ino, inode)

    def test_a_missing_guard_is_not_made_again(self):
        self.found_alone()
        (self.folder / "v/guard.db").unlink()
        self.assertExit(0, "init", "--home", "v", "--validator", "--genesis", "genesis.json", says="no sign guard")
        self.assertFalse((self.folder / "v/guard.db").exists())


class Typed(Case):
    def test_addresses_and_amounts_are_checked_before_l1_is_asked(self):
        self.assertExit(0, "init", "--genesis", INPUTS / "genesis-balance-only.json")
        for command in (["l1", "register", "--registry", BOB, "--owner"],
                        ["l1", "register", "--owner", BOB, "--registry"],
                        ["l1", "deploy", "--governor"], ["validator", "join", "--stake", "1ether", "--replace"],
                        ["prover", "verify", "proof", "--onchain", "--verifier"]):
            self.assertExit(64, *command, MISTYPED, says="EIP-55")
            self.assertExit(64, *command, ZERO, says="zero address")
        for command in (["validator", "join", "--stake"], ["l1", "deploy", "--governor", BOB, "--fund"],
                        ["l1", "deploy", "--governor", BOB, "--stake-unit"]):
            self.assertExit(64, *command, "1.5", says="no unit")
            self.assertNotEqual(self.assertExit(78, *command, "1.5ether").stderr, "")

    def test_a_flag_of_another_subcommand_is_refused(self):
        for *words, flag in (("l1", "upgrade", "--governor"), ("l1", "upgrade", "--admission"),
                             ("l1", "deploy", "--owner"), ("l1", "deploy", "--wait"), ("l1", "verify", "--council"),
                             ("l1", "register", "--sender"), ("l1", "status", "--fund"), ("l1", "account", "--l1"),
                             ("prover", "get", "1", "--verifier"), ("prover", "add", "input", "--out"),
                             ("prover", "work", "--set"), ("prover", "batch", "input", "--setup")):
            self.assertExit(64, *words, flag, BOB, says=f'unknown option "{flag}"')
        self.assertExit(64, "testnet", "fault", "pause", "n1", "--for", "10s", says="pause takes no --for")

    def test_a_flag_that_would_be_dropped_is_refused(self):
        first, second = "http://127.0.0.1:1", "http://127.0.0.1:2"
        for *words, flag in (("init", "--l1"), ("rebuild", "--from"), ("config", "show", "--l1.endpoints"),
                             ("l1", "deploy", "--council"), ("fill", "list", "--accept-operations")):
            self.assertExit(64, *words, flag, first, flag, second, says=f"{flag} is given twice")
        self.assertExit(0, "config", "show", "--log.level=warn", "--log.level=error", *[f"--l1.endpoints={first}"] * 2)
        for words in ("config show", "config check", "db check", "snapshot make file", "guard new", "guard import -",
                      "l1 account", "prover list", "testnet down", "testnet fault clear 1", "attest", f"fill {first}"):
            self.assertExit(64, *words.split(), "--json", says="no result in JSON")
        self.assertExit(64, "prover", "final", "input", "--setup", "development", says="for a proof with")
        self.assertExit(64, "fill", "list", "--l1", first, says="list takes no --l1")
        self.assertExit(64, "l1", "account", "--sender-password-file", "password", says="needs --sender")

    def test_an_option_that_would_only_seem_to_hold_is_refused(self):
        for line in ("status --rpc.http=a:1", "settle --log.file=log", "prover work --ops.listen=a:1",
                     "signer --p2p.listen=a:1", "bridge deposit 1 --l1.daily_budget_gwei=1",
                     "start --l1.max_fee_gwei=1", "start --settle --prover.devices=1",
                     "testnet up -n 0 --rpc.gas_cap=1"):
            self.assertExit(64, *line.split(), says="has no effect on this command")
        self.assertExit(64, "testnet", "up", "-n", "0", "--fresh", "--home", "h", says="that --fresh removes")

    def test_one_list_of_flags_serves_every_command(self):
        common = "--home", "h", "--config", "h/tandem.toml", "--log-level", "warn", "--log-format", "json", "-v"
        self.assertExit(0, "init", "--home", "h")
        self.assertExit(0, "testnet", "down", *common, says="warning: --home has no effect")
        self.assertExit(0, "sim", "rollup", "--print", *common, says="warning: --config has no effect")
        self.assertExit(64, "dev", "--port", "65536", *common, says="--port takes")
        # The flags of the log are none for the prover, which would need an L1.
        self.assertExit(64, "testnet", "up", "--l1", "off", "--data", "none", *common, says="--data")
        self.assertExit(0, "keys", "list", *common, "--p2p.listen=a:1", says="warning: --p2p.listen has no effect")

    def test_flags_that_cancel_each_other_are_refused(self):
        for line, says in (("genesis add-account --csv a --csv b", "given twice"),
                           ("genesis check a --genesis b", "not both"),
                           ("genesis new --no-l1 --sender-password-file p", "no key"),
                           ("init --protocol 3 --upgrade.version 4", "only one"),
                           ("init --replace", "with --genesis"),
                           ("keys export --password-file p", "with --unsafe-raw"),
                           ("start --node.role follower --replace-envelope-key", "follower"),
                           ("escape --status --no-worker", "proves nothing"),
                           ("prover list --device 1", "unknown option"),
                           ("prover keys --guest 0.5 --out f", "--wrap"),
                           ("prover fleet serve --json --prover.queue=none", "no result in JSON"),
                           ("testnet run kill_all --l1 geth", "has no L1"),
                           ("testnet run kill_all --virtual --base-port 9000", "no effect"),
                           ("exec block f --soft", "with --witness"),
                           ("sim --minutes 1 --nodes 4 --dead 1", "no use for"),
                           ("sim --minutes 1 --nodes 4 --swarm 2 --replay", "no use for"),
                           ("sim rollup --print --modes plain --old /bin/sh", "mode old")):
            self.assertExit(64, *line.split(), says=says)
        for words in (["name=other"], ["deltaMs=1", "deltaMs=2"], ["--profile", "single", "profile=fast"]):
            self.assertExit(78, *NEW, "--no-l1", *words)

    def test_an_endpoint_counts_once(self):
        with Endpoint(None, lambda *_: 503) as l1:
            self.assertExit(78, *NEW, "--deployer", ALICE, "--l1", f"{l1.url}/key,{l1.url}/other", says="one URL")
            self.found_alone()
            self.assertExit(78, "settle", "--home", "v", f"--l1.endpoints={l1.url},{l1.url}", says="vote twice")
            self.assertFalse(l1.calls)

    def test_a_block_of_l1_may_have_the_largest_size(self):
        block = {"number": "0x1", "hash": "0x" + "11" * 32, "parentHash": "0x" + "22" * 32, "baseFeePerGas": "0x1",
                 "timestamp": "0x1", "transactions": [{"input": "0x" + "00" * (8 << 20)}]}
        results = {"eth_chainId": "0x5", "eth_getBlockByNumber": block, "eth_getTransactionCount": "0x0"}
        with Endpoint(None, lambda method, _: {"result": results.get(method)}) as l1:
            self.assertExit(0, *NEW, "--deployer", ALICE, "--l1", l1.url, "--l1.max_head_age=0s")


class Mistakes(Case):
    def test_a_node_does_not_start_with_a_setting_that_cannot_hold(self):
        self.found_alone()
        guard = (self.folder / "v/guard.db").read_bytes()
        for flags, says in (("--rpc.namespaces=eth,debg", "no namespace"), ("--log.file=guard.db", "sign guard"),
                            ("--portal.tokens=USDC", "an address"),
                            ("--portal.enabled=true --portal.l1_rpc=https://user:key@l1.example", "would publish")):
            # A node that got past the check would end for want of this file.
            self.assertExit(78, "start", "--home", "v", "--signer.password_file=none", *flags.split(), says=says)
        self.assertEqual((self.folder / "v/guard.db").read_bytes(), guard)

    def test_only_a_development_chain_takes_the_newest_block_of_l1_as_final(self):
        self.assertExit(0, *NEW, "--no-l1")
        self.register("v")
        self.assertExit(0, "genesis", "add-validator", "v/registration.json")
        self.assertExit(0, "init", "--home", "v", "--genesis", "genesis.json")
        for command in ("start", "config check"):
            self.assertExit(78, *command.split(), "--home", "v", "--signer.password_file=none",
                            "--l1.confirmations=latest", says="for development chains")

    def test_a_check_names_options_without_effect(self):
        self.found_alone()
        self.assertEqual(self.assertExit(0, "config", "check", "--home", "v").stderr, "")
        for flag in "upgrade.height=5", "sequencer.gas_per_second=1", "rpc.js_tracers=true", "portal.name=x":
            self.assertExit(0, "config", "check", "--home", "v", "--upgrade.version=0", f"--{flag}",
                            says=f"{flag.split('=')[0]} has no effect")

    def test_a_bundle_examines_the_options_of_its_command_line(self):
        self.assertExit(0, "init", "--home", "h")
        self.assertExit(0, "debug", "bundle", "--home", "h", "--out", "b.tar", "--rpc.namespaces=debg",
                        *ports.flags(ports.listening()))
        with tarfile.open(self.folder / "b.tar") as bundle:
            self.assertIn(b"debg", bundle.extractfile("tandem-debug/doctor.json").read())

    def test_a_bundle_has_no_part_of_a_large_genesis(self):
        self.assertExit(0, "init", "--home", "h")
        with open(self.folder / "h/genesis.json", "wb") as genesis:
            genesis.truncate((64 << 20) + 1)
        self.assertExit(0, "debug", "bundle", "--home", "h", "--out", "b.tar", *ports.flags(ports.listening()),
                        says="is left out")
        with tarfile.open(self.folder / "b.tar") as bundle:
            self.assertNotIn("tandem-debug/genesis.json", bundle.getnames())


class Settle(Case):
    def family(self, pid):
        children = map(int, pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text().split())
        return [p for child in children for p in [child, *self.family(child)]]

    def test_start_runs_settle_and_takes_it_along(self):
        ops = self.found_alone()
        self.assertExit(78, "start", "--home", "v", "--settle", says="l1.endpoints")
        # Without its keystore, settle ends at once; the node goes on.
        node = self.start("v", ops, "--settle", f"--l1.endpoints=http://{ops}", "--l1.keystore=none", blocks=3)
        node.says("T1092")
        self.assertRegex(node.text(), r"(?s)tandem settle: .*T1092")
        family = self.family(node.pid)
        self.assertNotEqual(family, [])
        node.terminate()
        self.assertEqual(node.wait(), 0)
        self.assertEqual([p for p in family if pathlib.Path(f"/proc/{p}").exists()], [])


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
