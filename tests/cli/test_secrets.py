#!/usr/bin/env python3
"""Secrets are planted in every option and flag that takes a URL, and services repeat them in every form.  No output,
page or stored file may have one.  Usage: test_secrets.py TANDEM"""
import base64
import json
import sys
import tarfile
import urllib.parse

from tests.lib.cli import ALICE, BINARY, BOB, NEW, Case
from tests.lib.counted import run_counted
from tools.lib import ports
from tools.lib.process import Process
from tools.lib.rpc import page
from tools.lib.server import Server, error, response
from tools.lib.waiting import until

LONG, HOST, QUERY, PASSWORD, SHORT = "Zq7long0123456789abcdefXy", "zq7h0st9k3y", "Zq7+query/key=", "Zq7pass", "Zq7"
KEY = "0x" + "7a5e" * 16
BASIC = base64.b64encode(f"me:{PASSWORD}".encode()).decode()
# What the forms have in common.
TRACES = ("zq7", "%5a%71%37", "u005a", "&#90;", "abcdefxy", BASIC[:12].lower(), KEY[2:18])


def repeat(request):
    """Refuses, and quotes the request in the next of several ways."""
    path, header = request.path, request.headers.get("Authorization", "")
    plain = urllib.parse.unquote(path)
    forms = [path, plain.upper(), urllib.parse.quote(path, safe=""), header, f"key {LONG[:5]}...{LONG[-8:]}",
             "".join(f"%{ord(c):02X}" for c in SHORT), "".join(f"\\u{ord(c):04x}" for c in SHORT),
             "".join(f"&#{ord(c)};" for c in SHORT), "x" * 400 + path]
    repeat.count += 1
    text = " ".join(forms[repeat.count % len(forms):] + forms)
    status, body = [(200, response(request.call or {"id": 1}, error(text))), (401, text.encode()),
                    (302, {"message": text}), (200, {"error": {"code": 3, "message": "reverted", "data": "0x " + text}})
                    ][repeat.count % 4]
    request.reply(body, status)


repeat.count = 0


class Secrets(Case):
    def setUp(self):
        super().setUp()
        self.address = self.enterContext(Server(repeat)).address
        self.url = f"http://me:{PASSWORD}@{self.address}/{SHORT}/{LONG}?key={urllib.parse.quote(QUERY, safe='')}"
        self.hosted = f"https://{HOST}.rpc.invalid/"  # only shown, never dialled
        self.queue = f"postgresql://me:{PASSWORD}@{self.address}/db?password={LONG}&sslmode=require&connect_timeout=2"

    def assertClean(self, where, text):
        leaks = [line for line in text.lower().splitlines() if any(trace in line for trace in TRACES)]
        self.assertEqual(leaks, [], where)

    def clean(self, *words, says=()):
        done = self.assertExit(None, *words, says=says)
        self.assertGreaterEqual(done.returncode, 0, words)
        self.assertClean(words, done.text())

    def test_mistakes_on_the_command_line_and_in_options(self):
        for secret in (self.url, self.hosted):
            for words in (["start", f"--l1.endpoint={secret}"], ["start", f"--rpc-url={secret}"], ["start", secret],
                          [f"--l1={secret}", "start"], [secret], ["l1", f"--l1={secret}", "status"],
                          ["bridge", f"--rpc={secret}", "deposit"], ["gov", f"--l1={secret}", "list"],
                          ["validator", f"--l1={secret}", "status"], ["config", f"--l1.beacon={secret}", "show"],
                          ["db", secret], ["db", "check", secret], ["db", "check", f"--l1={secret}"],
                          ["db", "check", "--genesis", secret], ["db", "check", "--database", secret],
                          ["rebuild", "--from-l1", "--contract", secret], ["init", "--genesis", secret],
                          ["config", "show", "--config", secret], ["config", "show", f"--l1.quorum={secret}"],
                          ["config", "show", f"--p2p.peers={secret}"], ["config", "show", f"--signer.remote={secret}"],
                          ["config", "check", f"--l1.endpoints=w{secret},{secret.split('//')[1]}"],
                          ["config", "check", f"--l1.beacon={secret},,{secret}"],
                          ["config", "show", f"--l1.beacon={secret},{secret}", f"--da.members={secret}"]):
                self.clean(*words)
            for line in (secret, f"endpoints = {secret}", f'endpoints = ["{secret}]', f'quorum = "{secret}"',
                         f'endpoints = "{secret}"', f'beacon = "{secret}" "{secret}"'):
                self.clean("config", "check", "--config", self.write("bad.toml", f"[l1]\n{line}\n"), says="bad.toml:2")
        for queue in (self.queue, f"host=db password = {PASSWORD}", f"postgresql://me:{PASSWORD}/db"):
            self.clean("config", "show", f"--prover.queue={queue}", f"--l1.keystore={KEY}", says="***")
        self.clean("start", KEY, says="keys are given as files")
        self.clean("start", f"--private-key={KEY}", says="--private-key")
        self.clean("keys", "import", "mine", KEY, says="***")
        self.clean("relay", self.url, self.url, "--l1", self.url, "--sender", KEY, says="***")

    def test_each_url_of_a_list_is_shown_as_itself(self):
        first, second = f"https://first.invalid/{LONG}", f"https://{PASSWORD}@second.invalid"
        self.clean("start", f"https://first.invalid/{SHORT},{second}",
                   says='"https://first.invalid/***,https://***@second.invalid"')
        self.clean("start", f"{first}abc, {second}", says="first.invalid")  # cut within the password
        self.clean("start", f"https://me:a,{PASSWORD}@first.invalid", says='"https://***@first.invalid"')

    def test_the_bundle_keeps_the_words_and_numbers_of_the_log(self):
        def log(chain, path, short, number, long):
            echo = f'127.0.0.1: "{short}" or {number} is no key for /{chain}/{path}'
            event = {"ts": "2026-10-01T12:00:01.001Z", "level": "WARN", "mod": "rpc", "msg": "rpc is slow", "h": 1,
                     "chain": 11155111, "rpc": "up", "why": echo}
            return (json.dumps(event, separators=(",", ":")) + f"\n{event['ts']} WARN rpc {long} is slow h=1 "
                    f"chain=11155111 why={json.dumps(echo)} key={short}\nanother program wrote {short}\n")
        self.write("log", log(1, "rpc", "abc", 11155111, LONG))
        self.assertExit(0, "debug", "bundle", "--home", ".", "--out", "bundle.tar", "--log.file=log",
                        f"--ops.listen={self.address}",
                        f"--l1.beacon=http://{self.address}/1/rpc/abc/{LONG}?chain=11155111")
        with tarfile.open(self.folder / "bundle.tar") as bundle:
            self.assertEqual(bundle.extractfile("tandem-debug/log.txt").read().decode(), log(*["***"] * 5))

    def test_services_that_repeat_what_they_were_sent(self):
        servers, home = ports.listening(), self.folder / "v"
        self.assertExit(0, *NEW, "--l1-chain-id", "31337", "--deployer", ALICE, "profile=single")
        self.register("v", *ports.flags(servers), "--storage.min_free_bytes=0", "--prover.mode=off", "--log.file=log",
                      "--log.level=debug", f"--l1.beacon={self.url}", f"--da.members={self.url}", "--owner", BOB)
        self.assertEqual((home / "tandem.toml").stat().st_mode & 0o007, 0)
        self.assertExit(0, "genesis", "add-validator", "v/registration.json")
        self.clean("init", "--home", "v", "--genesis", "genesis.json", "--l1", self.url)
        (home / "log").write_text(f"an earlier release wrote /{LONG}\n")
        key, ops = self.write("key", KEY), f"127.0.0.1:{ports.free_port()}"
        daemons = [self.start("v", servers["ops.listen"], blocks=0)] + [
            self.enterContext(Process(BINARY, *words, cwd=self.folder, env=self.env)) for words in (
                ["settle", "--home", "v"],
                ["relay", self.url, self.url + "2", "--l1", self.url, "--sender", key, "--listen", ops])]
        daemons[2].says(r"\*\*\*")
        until("the node's trouble", lambda: "HTTP status" in page(f"http://{servers['ops.listen']}/status")[1])
        until("settle's trouble", lambda: "***" in (home / "data/l1/status.json").read_text(), ignore=OSError)
        for words in (["doctor"], ["prover", "list", f"--prover.queue={self.queue}"]):
            self.clean(*words, "--home", "v", says="***")
        self.clean("rebuild", "--from-l1", "--home", "new", "--l1", self.url, "--contract", ALICE, says="***")
        self.clean("status", "--home", "v", "--json")
        self.assertExit(0, "debug", "bundle", "--home", "v", "--out", "bundle.tar")
        self.assertTrue(b"an earlier release wrote /***\n" in (self.folder / "bundle.tar").read_bytes())
        for address in (servers["ops.listen"], ops):
            for path in ("/", "/status", "/healthz", "/readyz", "/metrics"):
                self.assertClean(path, page(f"http://{address}{path}")[1])
        self.assertIn("***", json.dumps(page(f"http://{servers['ops.listen']}/status")))
        for daemon in daemons:
            daemon.stop()
            self.assertClean(daemon.words, daemon.text())
        self.assertClean("log", (home / "log").read_text().split("\n", 1)[1])
        for path in self.folder.rglob("*"):
            if path.is_file() and path.name not in ("tandem.toml", "key", "log"):
                # Keystores and databases are random bytes, in which three letters may occur by chance.
                text = path.read_bytes().decode("latin-1")
                self.assertFalse([trace for trace in (LONG, PASSWORD, "Zq7%2B", BASIC) if trace in text], path)


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
