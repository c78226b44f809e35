#!/usr/bin/env python3
"""A home folder from outside: init, keys, guard, config, doctor, status; their exit codes and that nothing is
ever replaced. Usage: test_home.py TANDEM"""
import grp
import json
import os
import socket
import struct
import sys
import unittest

from tests.lib.counted import run_counted
from tests.lib.endpoint import Endpoint
from tests.lib.home import ADDRESS, GENESIS, KEY
from tests.lib.paths import scratch, secret
from tests.lib.terminal import run_on_terminal
from tools.lib.crypto import keccak
from tools.lib.ports import flags, free_address, listening
from tools.lib.process import run
from tools.lib.server import Server

BINARY = sys.argv.pop()


def tandem(*arguments, home=None, text="", env=None):
    return run(BINARY, *arguments, *(["--home", home] if home else []), input=text, env=env, code=None, timeout=60)


class Home(unittest.TestCase):
    def setUp(self):
        self.folder = self.enterContext(scratch())
        self.home = self.folder / "home"
        self.genesis = self.folder / "g.json"
        self.genesis.write_text(json.dumps(GENESIS))
        self.password = secret(self.folder / "password", "open\n")

    def expect(self, code, done, text=""):
        self.assertEqual(done.returncode, code, (done.stdout, done.stderr))
        self.assertIn(text, done.stdout if code == 0 else done.stderr)
        if code:
            self.assertLessEqual(len(done.stderr.splitlines()), 3, done.stderr)
        return done

    def init(self):
        self.expect(0, tandem("init", "--genesis", self.genesis, home=self.home))

    def key(self, *more):
        return tandem("keys", "new", "--light", "--password-file", self.password, *more, home=self.home)

    # ---- init

    def test_init_makes_private_files_and_keeps_what_is_there(self):
        self.init()
        for name, mode in {".": 0o700, "keys": 0o700, "keys/transport.key": 0o600, "tandem.toml": 0o644}.items():
            self.assertEqual((self.home / name).stat().st_mode & 0o777, mode, name)
        before = {p: p.read_bytes() for p in self.home.rglob("*") if p.is_file()}
        self.init()
        self.assertEqual(before, {p: p.read_bytes() for p in self.home.rglob("*") if p.is_file()})
        self.expect(0, tandem("config", "check", home=self.home), "tandem.toml: good")

    def test_init_refuses_another_chain(self):
        self.init()
        self.genesis.write_text(json.dumps({**GENESIS, "chainId": 7}))
        self.expect(73, tandem("init", "--genesis", self.genesis, home=self.home), "another chain")
        self.genesis.write_text("{")
        self.expect(78, tandem("init", "--genesis", self.genesis, home=self.home))
        self.expect(66, tandem("init", "--genesis", self.folder / "none", home=self.home))

    def test_init_where_no_folder_can_be(self):
        self.home.write_text("")
        self.expect(73, tandem("init", home=self.home), "is no folder")

    # ---- keys

    def test_new_key_has_a_guard_of_its_own(self):
        self.init()
        made = json.loads(self.expect(0, self.key("--json")).stdout)
        self.assertTrue(made["guard"])
        shown = json.loads(self.expect(0, tandem("guard", "show", "--json", home=self.home)).stdout)
        self.assertEqual((shown["validator"], shown["vote"]), (made["address"], None))
        listed = json.loads(tandem("keys", "list", "--json", home=self.home).stdout)
        self.assertEqual(listed, [{"name": "validator", "address": made["address"], "good": True}])
        self.assertEqual((self.home / "keys/validator.json").stat().st_mode & 0o777, 0o600)

    def test_a_second_key_does_not_sign_here(self):
        self.init()
        self.expect(0, self.key())
        self.expect(73, self.key("other"), "--no-guard")
        self.assertFalse((self.home / "keys/other.json").exists())
        self.expect(0, self.key("other", "--no-guard"))
        self.expect(73, self.key("other", "--no-guard"), "stays as it is")
        self.expect(0, tandem("guard", "show", home=self.home))
        (self.home / "keys/validator.json").rename(self.home / "keys/signs.json")
        self.expect(78, tandem("guard", "show", home=self.home), "--signer.keystore keys/signs.json")
        self.expect(0, tandem("guard", "show", "--l1.keystore=keys/other.json", home=self.home))

    def test_no_new_key_takes_the_place_of_a_lost_one(self):
        self.init()
        self.expect(0, self.key())
        (self.home / "keys/validator.json").unlink()
        for words in (["start"], ["init", "--validator"], ["guard", "new"], ["start", "--signer.keystore=none"]):
            self.expect(66, tandem(*words, home=self.home), "put the key's backup there")
        self.expect(73, self.key(), "put the key's backup there")
        self.assertEqual([path.name for path in (self.home / "keys").iterdir()], ["transport.key"])

    def test_no_guard_is_made_under_the_log_of_an_earlier_one(self):
        self.init()
        self.expect(0, self.key())
        (self.home / "guard.db").rename(self.home / "guard.db-wal")
        self.expect(73, tandem("guard", "new", home=self.home), "move it away")

    def test_no_genesis_no_guard(self):
        self.expect(0, tandem("init", home=self.home))
        self.expect(66, self.key(), "--no-guard")
        self.assertFalse((self.home / "keys/validator.json").exists())
        self.expect(0, self.key("--no-guard"))
        self.assertFalse((self.home / "guard.db").exists())

    def test_a_key_without_its_guard_is_taken_back(self):
        self.init()
        self.expect(73, self.key("--signer.guard_db=/none/guard.db"), "not kept")
        self.assertFalse((self.home / "keys/validator.json").exists())

    def test_passwords(self):
        self.init()
        self.expect(66, tandem("keys", "new", home=self.home), "no terminal")
        self.expect(66, tandem("keys", "new", "--password-file", "/none", home=self.home))
        self.password.chmod(0o644)
        self.expect(77, self.key(), "chmod 600")
        empty = secret(self.folder / "empty", "\n")
        self.expect(78, tandem("keys", "new", "--password-file", empty, home=self.home), "1 to 1024")

    def test_names(self):
        for name in ("../x", ".x", "a/b", "a b", "x" * 65):
            self.expect(64, tandem("keys", "new", name, "--no-guard", "--password-file", self.password, home=self.home))
        self.assertFalse(self.home.exists())

    def test_import_and_export(self):
        self.init()
        source = secret(self.folder / "raw", KEY + "\n")
        done = tandem("keys", "import", "v", source, "--light", "--password-file", self.password, home=self.home)
        self.expect(0, done, ADDRESS)
        self.assertIn("guard import", done.stderr)
        self.assertFalse((self.home / "guard.db").exists())
        raw = ["keys", "export", "v", "--unsafe-raw", "--password-file"]
        self.assertEqual(tandem(*raw, self.password, home=self.home).stdout, KEY + "\n")
        wrong = secret(self.folder / "wrong", "shut\n")
        self.expect(77, tandem(*raw, wrong, home=self.home), "wrong password")
        stored = tandem("keys", "export", "v", home=self.home).stdout
        self.assertEqual(json.loads(stored)["address"], ADDRESS[2:].lower())
        again = ["keys", "import", "w", "-", "--light", "--password-file"]
        self.expect(0, tandem(*again, self.password, home=self.home, text=stored), ADDRESS)
        self.expect(66, tandem("keys", "export", "none", home=self.home))
        # The mac does not cover the iv: such a file opens, and to another key.
        iv = json.loads(stored)["crypto"]["cipherparams"]["iv"]
        damaged = stored.replace(iv, f"{int(iv, 16) ^ 1:032x}")
        self.expect(78, tandem("keys", "import", "x", "-", "--light", "--password-file", self.password, home=self.home,
                               text=damaged), "not its key's")
        self.assertFalse((self.home / "keys/x.json").exists())

    def test_a_file_of_another_address_is_not_opened(self):
        self.init()
        self.expect(0, self.key())
        path = self.home / "keys/validator.json"
        told = json.loads(path.read_text())
        path.write_text(json.dumps({**told, "address": ADDRESS[2:]}))
        self.expect(78, tandem("keys", "export", "--unsafe-raw", "--password-file", self.password, home=self.home),
                    "not its key's")

    def test_import_refuses_what_is_no_key(self):
        for content in ("", "0x12", "zz" * 32, "00" * 32, "f" * 64, "{", "{}", KEY + "0" * 5000):
            source = secret(self.folder / "raw", content)
            done = tandem("keys", "import", "v", source, "--password-file", self.password, home=self.home)
            self.expect(78, done)
            self.assertFalse((self.home / "keys/v.json").exists(), content)
        source.chmod(0o640)
        self.expect(77, tandem("keys", "import", "v", source, "--password-file", self.password, home=self.home))

    @unittest.skipUnless(os.geteuid() == 0, "only root can run a command in any group")
    def test_a_volume_of_kubernetes_works_unless_its_group_has_other_members(self):
        def after_mounting(group, groups, *words):
            run("chgrp", "-R", group, self.home)
            run("chmod", "-R", "ug+rwX", self.home)
            return run(BINARY, *words, "--home", self.home, extra_groups=groups, code=None)
        self.init()
        nameless, shared = 54321, grp.getgrnam("users").gr_gid
        for group, groups, code in ((nameless, [nameless], 0), (0, [], 0), (nameless, [], 77), (shared, [shared], 77)):
            self.expect(code, after_mounting(group, groups, "init"), "fsGroup" if code else "")
            self.assertEqual("others can look" in after_mounting(group, groups, "doctor").stdout, code != 0)
        self.expect(0, after_mounting(0, [], "init"))
        # The owner, one more user, the group, the mask and others, as `setfacl -m u:4321:rw` stores them.
        entries = (1, 6, -1), (2, 6, 4321), (4, 6, -1), (16, 6, -1), (32, 0, -1)
        os.setxattr(self.home / "keys/transport.key", "system.posix_acl_access",
                    struct.pack("<I", 2) + b"".join(struct.pack("<HHi", *entry) for entry in entries))
        self.expect(77, after_mounting(0, [], "init"), "lets others")

    def test_mock_proofs_are_only_for_a_deployed_development_chain(self):
        for development, code, text in ((False, 78, "only a development chain"), (True, 69, "not deployed there")):
            self.genesis.write_text(json.dumps(GENESIS | {"development": development, "nativeLimit": 5000000}))
            done = tandem("testnet", "mock", "--genesis", self.genesis, "--l1", f"http://{free_address()}")
            self.expect(code, done, text)

    def test_open_permissions_are_77(self):
        self.init()
        self.expect(0, self.key())
        (self.home / "keys/validator.json").chmod(0o644)
        self.expect(77, tandem("guard", "show", home=self.home), "chmod 600")
        self.expect(77, tandem("keys", "list", home=self.home))

    # ---- guard

    def test_guard_moves_with_its_key(self):
        self.init()
        source = secret(self.folder / "raw", KEY)
        for home, guard in ((self.home, ["--new-guard"]), (self.folder / "b", [])):
            self.expect(0, tandem("init", "--genesis", self.genesis, home=home))
            self.expect(0, tandem("keys", "import", "v", source, "--light", "--password-file", self.password, *guard,
                                  home=home))
        other = self.folder / "b"
        self.expect(66, tandem("guard", "show", home=other), "guard import")
        told = tandem("guard", "export", home=self.home).stdout
        self.assertEqual(json.loads(told)["validator"], ADDRESS)
        self.expect(0, tandem("guard", "import", "-", home=other, text=told))
        self.assertEqual(tandem("guard", "export", home=other).stdout, told)
        self.expect(0, tandem("guard", "import", "-", home=other, text=told))
        self.expect(73, tandem("guard", "new", home=other), "stays as it is")

    @staticmethod
    def voted(told, round_):
        """An exported guard whose key has voted in this round (consensus/guard.c has the layout)."""
        record = bytearray.fromhex(told["slots"]["0"][2:])[:-32]
        record[8 + 1] = 1
        record[136:144] = record[144:152] = round_.to_bytes(8, "big")
        return {**told, "slots": {"0": "0x" + (bytes(record) + keccak(bytes(record))).hex()}}

    def test_import_never_lowers(self):
        self.init()
        self.expect(0, self.key())
        empty = json.loads(tandem("guard", "export", home=self.home).stdout)
        steps = ((5, 0), (4, 80), (5, 0), (0, 80), (7, 0))
        for round_, code in steps:
            told = self.voted(empty, round_) if round_ else empty
            self.expect(code, tandem("guard", "import", "-", home=self.home, text=json.dumps(told)),
                        "a later vote" if code else "")
            shown = json.loads(tandem("guard", "show", "--json", home=self.home).stdout)
            self.assertEqual(shown["vote"]["round"], 7 if round_ == 7 else 5)

    def test_import_never_lowers_the_number_of_the_last_batch(self):
        self.init()
        self.expect(0, self.key())
        told = json.loads(tandem("guard", "export", home=self.home).stdout)
        for given, kept in (7, 7), (3, 7), (256, 256):
            told["slots"]["5"] = f"0x{given:032x}"
            self.expect(0, tandem("guard", "import", "-", home=self.home, text=json.dumps(told)))
            self.assertEqual(int(json.loads(tandem("guard", "export", home=self.home).stdout)["slots"]["5"], 16), kept)

    def test_guard_refuses_strange_files(self):
        self.init()
        self.expect(0, self.key())
        good = json.loads(tandem("guard", "export", home=self.home).stdout)
        record = good["slots"]["0"]
        bad = [
            {**good, "format": "x"}, {**good, "version": 2}, {**good, "validator": "0x" + "11" * 20},
            {**good, "genesis": "0x" + "11" * 32}, {**good, "slots": {}}, {**good, "slots": {"16": "0x00"}},
            {**good, "slots": {"00": record}}, {**good, "slots": {"0": record[:-2] + "00"}},
            {**good, "slots": {"0": record[:-2]}}, {**good, "slots": {"0": record, "1": "0x"}},
            {**good, "slots": {"0": record, "1": "0x" + "00" * 65537}}, [], {},
        ]
        before = (self.home / "guard.db").read_bytes()
        for case in bad:
            self.expect(78, tandem("guard", "import", "-", home=self.home, text=json.dumps(case)))
        self.expect(78, tandem("guard", "import", "-", home=self.home, text="[" * 100000))
        self.assertEqual(before, (self.home / "guard.db").read_bytes())

    def test_damaged_guard_is_82(self):
        self.init()
        self.expect(0, self.key())
        guard = self.home / "guard.db"
        guard.write_bytes(b"SQLite format 3\0" + b"\xff" * 4080)
        self.expect(82, tandem("guard", "show", home=self.home))

    # ---- config

    def test_precedence_and_origin(self):
        self.init()
        where = ["config", "show", "--origin"]
        with (self.home / "tandem.toml").open("w") as f:
            f.write("[rpc]\nmax_conns = 7\n")
        self.assertIn("max_conns = 7  # " + str(self.home), tandem(*where, home=self.home).stdout)
        env = {"TANDEM_RPC_MAX_CONNS": "8"}
        self.assertIn("max_conns = 8  # TANDEM_RPC_MAX_CONNS", tandem(*where, home=self.home, env=env).stdout)
        for flag in (["--rpc.max_conns=9"], ["--rpc.max_conns", "9"]):
            self.assertIn("max_conns = 9  # --rpc.max_conns",
                          tandem(*where, *flag, home=self.home, env=env).stdout)
        self.assertIn('level = "debug"', tandem("config", "show", "-v", home=self.home).stdout)

    def test_mistakes_are_78_with_their_place(self):
        self.init()
        (self.home / "tandem.toml").write_text("[rpc]\nmax_con = 7\n")
        self.expect(78, tandem("config", "check", home=self.home), 'tandem.toml:2:1: unknown option "rpc.max_con"')
        (self.home / "tandem.toml").unlink()
        self.expect(0, tandem("config", "check", home=self.home))
        self.expect(78, tandem("config", "check", "--rpc.max_conns=x", home=self.home), "--rpc.max_conns")
        self.assertIn("TANDEM_RPC_MAX", tandem("config", "check", home=self.home, env={"TANDEM_RPC_MAX": "1"}).stderr)
        self.expect(66, tandem("config", "check", "--config", "/none", home=self.home), "/none")
        self.expect(74, tandem("config", "check", "--config", self.folder, home=self.home))

    def test_only_followers_may_sync_less(self):
        self.init()
        less = "--storage.synchronous=normal"
        for command in (["config", "check"], ["start"]):
            self.expect(78, tandem(*command, less, home=self.home), "storage.synchronous")
        self.expect(0, tandem("config", "check", less, "--node.role=follower", home=self.home))

    def test_defaults_are_read_back(self):
        (self.folder / "d.toml").write_text(tandem("config", "defaults").stdout)
        self.expect(0, tandem("config", "check", "--config", self.folder / "d.toml", home=self.home))

    def test_home_comes_from_the_environment_or_the_user(self):
        env = {"HOME": str(self.folder)}
        self.expect(0, tandem("init", env=env))
        self.assertTrue((self.folder / ".tandem/keys").is_dir())
        self.expect(0, tandem("init", env={**env, "TANDEM_HOME": str(self.home)}))
        self.assertTrue((self.home / "keys").is_dir())

    def test_the_user_of_the_units_has_their_home(self):
        said = tandem("db", "check", "--storage.path=absent.db", env={"HOME": "/var/lib/tandem"}).stderr
        self.assertIn(" /var/lib/tandem/absent.db", said)

    def test_usage_is_64(self):
        for words in (["keys"], ["keys", "make"], ["keys", "new", "a", "b"], ["keys", "new", "--lihgt"], ["guard"],
                      ["config"], ["config", "x"], ["init", "x"], ["doctor", "x"], ["status", "--wacth"],
                      ["init", "--genesis"], ["init", "--home"], ["keys", "import", "v"], ["guard", "import"]):
            self.assertEqual(tandem(*words).returncode, 64, words)
        self.assertIn("did you mean --light?", tandem("keys", "new", "--lihgt").stderr)
        self.expect(0, tandem("keys", "new", "--help"), "usage: tandem keys new")

    # ---- doctor, status

    def doctor(self, code, *more):
        done = self.expect(code, tandem("doctor", "--json", "--storage.min_free_bytes=0", *flags(listening()), *more,
                                        "--signer.password_file", self.password, home=self.home))
        return {row["check"]: row for row in json.loads(done.stdout)}

    def test_doctor_says_what_is_missing(self):
        self.assertFalse(self.doctor(1)["home"]["good"])
        self.init()
        rows = self.doctor(1)
        self.assertEqual([n for n, row in rows.items() if not row["good"]], ["validator key", "sign guard"])
        self.assertIn(f"no key in {self.home}/keys. For a new validator: tandem init --validator --home {self.home}",
                      rows["validator key"]["text"])
        self.expect(0, self.key())
        self.doctor(0)

    def test_doctor_looks_at_l1(self):
        """One node that answers and one that is gone; an account that can pay, and one that cannot."""
        self.init()
        self.expect(0, self.key())
        chain, balance = ["0x7a69"], ["0xde0b6b3a7640000" + "0" * 3]

        def answer(method, _):
            head = {"number": "0x10", "timestamp": "0x1", "baseFeePerGas": "0x7", "hash": "0x" + "11" * 32,
                    "parentHash": "0x" + "22" * 32}
            results = {"eth_chainId": chain[0], "eth_getBlockByNumber": head, "eth_getBalance": balance[0]}
            return {"result": results[method]}

        url, gone = self.enterContext(Endpoint(None, answer)).url, "http://127.0.0.1:1"
        rows = self.doctor(0, f"--l1.endpoints={url}", "--l1.keystore=keys/validator.json")
        self.assertEqual(rows["L1"]["text"], "chain 31337, block 16 is finalized")
        self.assertRegex(rows["L1 account"]["text"], r"^0x\w{40} has 4096000000000 gwei$")
        balance[0] = "0x1"
        rows = self.doctor(1, f"--l1.endpoints={url},{gone}", "--l1.quorum=1", "--l1.keystore=keys/validator.json")
        self.assertEqual([n for n, row in rows.items() if not row["good"]], ["L1 endpoint", "L1 account"])
        self.assertIn("too little", rows["L1 account"]["text"])
        self.assertFalse(self.doctor(1, f"--l1.endpoints={url},{gone}")["L1"]["good"], "two must agree")
        chain[0] = "0x1"
        self.assertIn("genesis wants 31337", self.doctor(1, f"--l1.endpoints={url}")["L1"]["text"])

    def test_doctor_names_who_holds_a_port(self):
        with socket.socket() as s:
            s.bind(("127.0.0.1", 0))
            s.listen()
            port = s.getsockname()[1]
            done = tandem("doctor", f"--rpc.http=127.0.0.1:{port}", home=self.home)
            self.assertEqual(done.returncode, 1)
            self.assertIn(f"✗ port http     127.0.0.1:{port} is held by process {os.getpid()} (", done.stdout)

    def test_status_without_a_node_is_69(self):
        flag = f"--ops.listen={free_address()}"
        self.expect(69, tandem("status", flag, home=self.home), "tandem start")

    def test_status_reads_like_top_and_leaves_json_alone(self):
        told = {"health": "not_ready", "cause": "2 of 4 online, need 3", "latest": 7, "syncing": True,
                "highest_known": 90, "oldest": 5, "validators": [{"address": "0xaa", "online": False}] * 40,
                "l1_origin": {"block": 12, "age_ms": 61000},
                "l1_reader": {"endpoints": [{"name": "http://l1", "state": "busy"}]},
                "l1": {"balance_gwei": 1500000000, "waits": "no funds", "transactions": [{"name": "commit 3"}]},
                "rollup": {"l1_time": 100, "council_freeze_until": 7300, "backing": {"unbacked_wei": str(10**18)}}}
        with Server(lambda request: request.reply(told)) as ops:
            def status(code, *flags):
                return self.expect(code, tandem("status", f"--ops.listen={ops.address}", *flags, home=self.home)).stdout

            text = status(0)
            for part in ("\nhealth not_ready\ncause  2 of 4 online, need 3\n", "catching up to 90", "\noldest 5\n",
                         "origin 12, advanced 1 min 1 s ago", "endpoint http://l1  busy", "has 1.5ether",
                         "waits: no funds", "commit 3", "for another 2 h 0 min", "until 1ether of", "and 9 more"):
                self.assertIn(part, text)
            self.assertEqual(json.loads(status(0, "--json")), told)
            self.assertRegex(text, r"\nlatest 7 +safe 0 +finalized 0 ")
            shown = run_on_terminal(BINARY, "status", f"--ops.listen={ops.address}", "--home", self.home)
            self.assertRegex(shown, r"catching up to 90\nfinal 7 +committed 0 +proven 0 +settled 0\n")
            self.assertNotRegex(shown, r"latest|safe|finalized|TEE|volition|\bera\b|not found yet")
            status(1, "--ready")
            told["health"] = "affected"
            status(0, "--ready")


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
