#!/usr/bin/env python3
"""Keys in a PKCS#11 token, with SoftHSM. Usage: tokens.py FAULTY_MODULE TANDEM"""
import os
import pathlib
import re
import shutil
import signal
import sys
import unittest

from tests.lib import bridge
from tests.lib.counted import run_counted, say
from tests.lib.network import SETTLE, Network
from tests.lib.paths import scratch, secret
from tests.lib.simulator import enter_simulator
from tests.lib.softhsm import PIN, SoftHsm
from tools.lib.abi import ETHER
from tools.lib.ports import free_address
from tools.lib.process import Process, run
from tools.lib.waiting import until
from tools.lib.wallet import Key

FAULTY, TANDEM = (pathlib.Path(word).resolve() for word in sys.argv[-2:])
KEY = "0x" + "5a" * 32
# The fault of tests/jitter/token.c, the flags that make the key, and who has that habit.
HABITS = (("only read-write", (), "AWS CloudHSM with SDK 5"),
          ("protected", (), "any write-protected token"),
          ("expiring", (), "YubiHSM 2, with an idle session"),
          ("beginning slowly", (), "a module that first reads all objects"),
          ("appearing", (), "a module that finds devices when the slots are counted, as the standard allows"),
          ("device lost", (), "a module that connects to its device only at its start"),
          ("no PIN", (), "a token that needs no login"),
          ("xplicit", (), "a curve that is stored by its parameters, as the standard allows"),
          ("unsearchable", (), "a token that refuses every search before the login"),
          ("valueless", (), "a token that finds a public key before the login, but does not give it"),
          ("", ("--always-auth",), "the signature key of a PIV card"))


class WithToken(unittest.TestCase):
    def setUp(self):
        self.folder = self.enterContext(scratch())
        self.hsm = SoftHsm(self.folder / "hsm", FAULTY)
        self.hsm.add_token()


class Keys(WithToken):
    def setUp(self):
        super().setUp()
        self.uri, self.home = self.hsm.put("account", KEY), self.folder / "home"
        self.home.mkdir()

    def tandem(self, *words, code=0):
        return run(TANDEM, *words, "--home", self.home, code=code, stdin=-3).text()

    def account(self, uri, pin=None, code=0):
        return self.tandem("l1", "account", "--sender", uri, "--sender-password-file", pin or self.hsm.pin, code=code)

    def test_the_option_and_the_flag_name_the_same_account(self):
        own = "--l1.keystore", self.uri, "--l1.password_file", self.hsm.pin
        for said in self.account(self.uri), self.tandem("l1", "account", *own):
            self.assertIn(Key(KEY).address.lower(), said.lower())

    def test_what_is_no_single_key_of_secp256k1_is_refused(self):
        self.hsm.generate("twice")
        for uri, code, words in ((self.hsm.generate("p256", "prime256v1"), 78, "not on the curve secp256k1"),
                                 (self.hsm.generate("twice"), 78, "several public keys"),
                                 (self.hsm.uri("nothing"), 78, "no such private key"),
                                 (self.uri.replace("tandem;", "other;"), 69, "no such token"),
                                 (self.uri.replace("object", "key"), 78, "unknown attribute"),
                                 (self.uri + ".missing", 78, ".missing")):
            self.assertIn(words, self.account(uri, code=code), uri)
        self.account(self.hsm.uri("twice").replace("?", ";id=%02?"))

    def test_either_label_names_a_pair_whose_labels_differ(self):
        """As on PIV cards, where only the id is common."""
        self.hsm.relabel_public_key("account", "public")
        for label in "account", "public":
            self.assertIn(Key(KEY).address.lower(), self.account(self.hsm.uri(label)).lower())

    def test_no_pin_goes_to_a_token_that_may_be_another(self):
        self.hsm.add_token()
        self.assertIn("2 tokens match", self.account(self.uri, code=78))
        self.assertEqual(self.hsm.logins(), 0)

    def test_every_attribute_of_the_uri_holds_or_is_refused(self):
        for attribute in ("slot-id=7", "slot-description=back", "slot-manufacturer=other", "library-manufacturer=other",
                          "library-description=other", "library-version=99.9"):
            self.assertIn("no such token", self.account(self.uri.replace("?", f";{attribute}?"), code=69))
        self.assertIn("no such token", self.account(self.uri + "&module-name=other", code=69))
        for uri in self.uri + "&slot-id=7", self.uri.replace("?", ";type=cert?"):
            self.assertIn("unknown attribute", self.account(uri, code=78))
        self.assertEqual(self.hsm.logins(), 0)
        slot = int(re.search(r"^Slot (\d+)", run("softhsm2-util", "--show-slots").stdout, re.M)[1])
        self.account(self.uri.replace("?", f";slot-id={slot};library-manufacturer=SoftHSM;type=private?"))

    def test_a_pin_that_cannot_be_meant_costs_no_attempt(self):
        for name, text in ("empty", "\n"), ("space", f"{PIN} \n"):
            self.assertIn(name, self.account(self.uri, secret(self.folder / f"pin{len(text)}", text), code=77))
        self.assertEqual(self.hsm.logins(), 0)
        self.account(self.uri)

    def test_a_token_without_a_free_session_has_not_refused_the_pin(self):
        self.hsm.fault("full")
        self.account(self.uri, code=69)
        self.hsm.fault()
        self.account(self.uri)
        self.assertFalse(self.hsm.has_session())

    def test_a_signer_copes_with_the_habits_of_real_tokens(self):
        genesis = self.folder / "genesis.json"
        self.tandem("genesis", "new", "--profile", "development", "--no-l1", "--genesis", genesis)
        for number, (fault, flags, who) in enumerate(HABITS):
            with self.subTest(who):
                self.home, uri = self.folder / f"signer{number}", self.hsm.generate(f"k{number}", "secp256k1", *flags)
                self.hsm.fault(fault)
                self.tandem("init", "--validator", "--genesis", genesis, "--node", "ab" * 32, "--signer.keystore", uri,
                            "--signer.password_file", self.hsm.pin, "--signer.listen", free_address())
                final = shutil.copy(genesis, self.folder / "final.json")
                self.tandem("genesis", "add-validator", self.home / "registration.json", "--genesis", final)
                self.tandem("init", "--genesis", final)
                self.tandem("guard", "new", "--never-signed")
                with Process(TANDEM, "signer", "--home", self.home) as signer:
                    signer.says("signer ready")
                    self.assertEqual(signer.stop(), 0)
                self.assertFalse(self.hsm.has_session())

    def test_a_second_signer_does_not_get_the_key_of_a_token(self):
        genesis, homes = self.folder / "genesis.json", [self.home, self.folder / "copy"]
        self.tandem("genesis", "new", "--profile", "development", "--no-l1", "--genesis", genesis)
        self.tandem("init", "--validator", "--genesis", genesis, "--node", "ab" * 32, "--signer.keystore", self.uri,
                    "--signer.password_file", self.hsm.pin)
        self.tandem("genesis", "add-validator", self.home / "registration.json", "--genesis", genesis)
        self.tandem("init", "--genesis", genesis)
        self.tandem("guard", "new", "--never-signed")
        shutil.copytree(*homes)
        first, second = ((TANDEM, "signer", "--home", home, "--signer.listen", free_address()) for home in homes)
        with Process(*first) as signer:
            signer.says("signer ready")
            with Process(*second) as other:
                until("an end or a start", lambda: other.poll() is not None or "signer ready" in other.text())
                self.assertIn("another signer uses this key", other.text())
        with Process(*second) as other:
            other.says("signer ready")

    def test_a_pin_in_the_uri_is_refused_and_not_shown(self):
        for uri in f"{self.uri}&pin-value={PIN}", self.uri.replace("?", f";pin-value={PIN}?"):
            self.assertNotIn(PIN, self.account(uri, code=78))

    def test_a_refused_pin_is_not_tried_again(self):
        pin = secret(self.folder / "wrong", "111111\n")
        self.assertIn("refuses the PIN", self.account(self.uri, pin, code=77))
        for attempt in 1, 2:
            said = self.account(self.uri, secret(self.folder / f"copy{attempt}", "111111\n"), code=77)
            self.assertEqual(self.hsm.logins(), attempt)
            os.remove(re.search(r"remove (\S+)", said)[1])
            if attempt == 1:
                self.hsm.fault("late")
                self.account(self.uri, pin, code=69)
                self.hsm.fault()
        self.account(self.uri)

    def test_the_password_of_the_home_is_not_tried_as_a_pin(self):
        other = "--l1.password_file", secret(self.folder / "password", "open\n")
        self.assertIn("--sender-password-file", self.tandem("l1", "account", "--sender", self.uri, *other, code=66))
        self.assertEqual(self.hsm.logins(), 0)

    def test_a_faulty_token_ends_the_command(self):
        for fault, code, words in (("wrong", 78, "signs with another key"), ("removed", 69, "no such token"),
                                   ("hanging", 69, "not answered for 5 s")):
            self.hsm.fault(fault)
            self.assertIn(words, self.account(self.uri, code=code))

    def test_the_key_does_not_leave(self):
        named = "--signer.keystore", self.uri, "--signer.password_file", self.hsm.pin
        for words in ("export",), ("export", "--unsafe-raw"), ("import", "copy", self.uri):
            self.assertIn("stays there", self.tandem("keys", *words, *named, code=77))


class Networks(WithToken):
    def setUp(self):
        super().setUp()
        self.net = self.enterContext(Network(TANDEM))

    def start_signer(self, node):
        """Until it has logged in: SoftHSM may fail a login while another process writes the token's file."""
        signer = self.net.start("signer", "--home", self.net.home(node) / "signer", "--signer.keystore",
                                self.hsm.uri(f"n{node}"), "--signer.password_file", self.hsm.pin)
        signer.says("signer ready")
        return signer

    def move_keys(self):
        """Returns the signers, each of which has its key in the token."""
        for node in range(4):
            home = self.net.home(node) / "signer"
            self.hsm.put(f"n{node}", run(TANDEM, "keys", "export", "--unsafe-raw", "--home", home).stdout)
            (home / "keys/validator.json").unlink()
            self.net.testnet("fault", "stop", f"signer{node}")
        signers = [self.start_signer(node) for node in range(4)]
        self.grow()
        return signers

    def grow(self, blocks=5):
        goal = self.net.height() + blocks
        until(f"block {goal}", lambda: self.net.height() >= goal)

    def finality_ms(self):
        def totals():
            page = self.net.page("/metrics")[1]
            return [float(re.search(rf"^tandem_commit_latency_seconds_{part} (\S+)", page, re.M)[1])
                    for part in ("sum", "count")]
        before = totals()
        self.grow(20)
        seconds, blocks = (end - start for end, start in zip(totals(), before))
        return 1000 * seconds / blocks

    def test_validators_sign_through_faults_of_the_token(self):
        self.net.up("--l1", "off", "--signers", "n0,n1,n2,n3", "--faults")
        signers = self.move_keys()
        quick = self.finality_ms()
        self.hsm.fault("slow")
        added = self.finality_ms() - quick
        say(f"a token that takes 20 ms adds {added:.0f} ms to a finality of {quick:.0f} ms")
        if "TD_SIMULATED" in os.environ:  # no noise there
            self.assertTrue(20 <= added <= 80, added)
        for fault, words in ("removed", "no such token"), ("hanging", "not answered"), ("wrong", "another key"):
            self.hsm.fault(fault)
            until("two signers end", lambda: sum(signer.poll() is not None for signer in signers) >= 2)
            self.hsm.fault()
            for node, signer in enumerate(signers):
                if signer.poll() is not None:
                    self.assertEqual((signer.poll(), words in signer.text()), (74, True), signer.text())
                signer.stop()
                signers[node] = self.start_signer(node)
            self.grow()
        self.assertFalse(any(one["evidence"] for one in self.net.node_status()["validators"]))
        self.net.stop("processes", 0)
        said = self.net.run_at(0, "start", "--signer.remote=", "--signer.keystore", self.hsm.uri("n0"), code=78).text()
        self.assertIn("tandem signer", said)

    def test_a_signer_warns_of_a_token_that_is_too_slow_for_the_chain(self):
        self.net.up("--l1", "off", "--signers", "n0,n1,n2,n3", "--faults", "--block-interval", 250)
        signer = self.move_keys()[0]
        self.hsm.fault("crawling")
        signer.says("code=T6004")
        self.grow()
        for fault, state in ("crawling", "slow"), ("", "signing"):
            self.hsm.fault(fault)
            until(state, lambda: self.net.node_status()["duty"]["state"] == state)

    def test_a_withdrawal_is_settled_and_a_lost_transaction_sent_again_unchanged(self):
        net, uri = self.net, self.hsm.put("account", KEY)
        net.up("--prover", "mock", "--profile", "single", "--filler", "off", waits=True)
        net.l1.set_balance(Key(KEY).address, 100 * ETHER)
        options = "--l1.keystore", uri, "--l1.password_file", self.hsm.pin
        net.restart_settle(0, *options)

        def pooled():
            return [tx["hash"] for tx in net.l1("txpool_content")["pending"].get(Key(KEY).address.lower(), {}).values()]
        user = net.accounts[1]
        withdrawal = bridge.withdraw(user, "1ether", "--to", bridge.FRIEND)
        with net.l1.paused():
            user.send(net.l2, user.address)
            sent = until("a transaction", pooled)
            net.stop("services", SETTLE, signal.SIGKILL)
            for tx in sent:
                net.l1.drop(tx)
            net.restart_settle(0, *options)
            until("the same transaction", lambda: sent[0] in pooled())
        bridge.collect(user, withdrawal, ETHER)


if __name__ == "__main__":
    enter_simulator(TANDEM)
    del sys.argv[1:]
    sys.exit(run_counted(__name__))
