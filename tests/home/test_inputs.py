#!/usr/bin/env python3
"""Files and secrets as editors, spreadsheets and other tools write them: each gives the result of a clean file, or a
message that names the cause. Usage: test_inputs.py TANDEM"""
import json
import os
import pathlib
import re
import resource
import sys
import threading
import unittest

from tests.lib.counted import run_counted
from tests.lib.paths import FIXTURES, ROOT, scratch, secret
from tools.lib.ports import flags, listening
from tools.lib.process import Process, run
from tools.lib.rpc import exchange, request

BINARY = os.path.abspath(sys.argv.pop())
INPUTS = FIXTURES / "inputs"
GENESIS = INPUTS / "genesis.json"
KEY = "4c0883a69102937d6231471b5dbb6204fe5129617082792ae468d01a3f362318"
ADDRESS = "0x2c7536E3605D9C16a7a3D7b1898e529396a65c23"
ID = "ea04383aac70df7f7697c0d30578ec231107de672899ca98afdb23e45c6aed64"
BOM = "\ufeff"


class Case(unittest.TestCase):
    def setUp(self):
        self.folder = self.enterContext(scratch())
        self.home = self.folder / "home"
        self.count = 0

    def file(self, content, mode=0o600):
        """A new file of a text, of bytes or of a fixture's content."""
        self.count += 1
        content = content.read_bytes() if isinstance(content, pathlib.Path) else content
        return secret(self.folder / f"file{self.count}", content, mode)

    def pipe(self, text):
        """What a shell's <(…) is."""
        read, write = os.pipe()
        os.write(write, text.encode())
        os.close(write)
        os.set_inheritable(read, True)
        self.addCleanup(os.close, read)
        return f"/dev/fd/{read}"

    def tandem(self, *arguments, code=0, says="", env=None, text=""):
        done = run(BINARY, *arguments, code=code, input=text, env={"TANDEM_HOME": self.home, **(env or {})},
                   timeout=60, close_fds=False)
        self.assertIn(says, done.stderr if code else done.stdout)
        return done

    def init(self):
        self.tandem("init")
        (self.home / "genesis.json").write_bytes(GENESIS.read_bytes())


class Configuration(Case):
    def shown(self, content, *flags, **more):
        return self.tandem("config", "show", "--config", self.file(content), *flags, **more).stdout

    def test_files_of_editors_and_containers_are_good(self):
        for name, line in {"bom": 'name = "Frankfurt one"', "dotted": 'role = "follower"',
                           "peer-underscore": '@tandem_node_1:11194"]'}.items():
            self.tandem("config", "check", "--config", INPUTS / f"{name}.toml", says="good")
            self.assertIn(line, self.shown(INPUTS / f"{name}.toml"))

    def test_every_spelling_gives_the_clean_result(self):
        clean = self.shown(f'[node]\nname = "a"\n[p2p]\nmax_peers = 200\npeers = ["{ID}@h_1:1"]\n')
        self.assertNotEqual(clean, self.shown(""))
        for text in (f'node.name = "a"\np2p.max_peers = 2e2\np2p.peers = [" 0x{ID.upper()}@h_1:1 "]',
                     f'node = {{name = """\na"""}}\n"p2p" = {{\'max_peers\' = 200.0, peers = [\'{ID}@h_1:1\']}}',
                     f'{BOM} [ node ] \r\n\tname="a" \r\n[p2p]\r\nmax_peers=200\r\npeers=[\r\n"{ID}@h_1:1",\r\n]'):
            self.assertEqual(self.shown(text), clean, text)
        env = {"TANDEM_NODE_NAME": "a\r", "TANDEM_P2P_MAX_PEERS": " 200\r", "TANDEM_P2P_PEERS": f"{ID}@h_1:1 ",
               "TANDEM_OPS_METRICS": "True", "TANDEM_LOG_LEVEL": "INFO"}
        self.assertEqual(self.shown("", env=env), clean)

    def test_refusals_name_the_cause(self):
        good = '[node]\nname = "Zürich"\n'
        for content, cause in ((good.encode("utf-16"), "UTF-16"), (good.encode("utf-16-be"), "UTF-16"),
                               (good.encode("utf-32"), "UTF-32"), (good.encode("latin-1"), "not UTF-8"),
                               (good.replace("\n", "\r"), "LF or CRLF"),
                               ("p2p.max_peers = 200.5", "not whole"), ("node.name = 2026-01-01", "in quotes"),
                               ('p2p.max_peers = "200"', "leave out the quotes"),
                               ('[log]\nnode.name = "a"', "top of the file"),
                               (f'p2p.peers = ["{ID}@a b:1"]', "a host name has only"),
                               (f'p2p.peers = ["{ID}@host"]', "port is missing"),
                               ('rpc.http = "http://h:1"', "scheme"), ('rpc.http = "::1:80"', "brackets"),
                               ('node."\\u001b[31m" = 1', "\\u001b[31m")):
            self.tandem("config", "check", "--config", self.file(content), code=78, says=cause)

    def test_variables_of_kubernetes_are_one_warning(self):
        env = {"TANDEM_PORT": "tcp://10.0.0.1:8645", "TANDEM_SERVICE_HOST": "10.0.0.1", "TANDEM_LOG_LEVL": "x",
               **{f"TANDEM_RPC_PORT_{port}_TCP_ADDR": "10.0.0.1" for port in range(8000, 8040)}}
        warning, = self.tandem("config", "show", env=env).stderr.splitlines()
        for part in ("warning", "TANDEM_PORT", "TANDEM_LOG_LEVL (did you mean TANDEM_LOG_LEVEL?)", " more"):
            self.assertIn(part, warning)
        logged = self.tandem("config", "show", "--log.format=json", env=env).stderr
        self.assertEqual(json.loads(logged)["code"], "T1090")
        self.assertEqual(self.tandem("config", "show").stderr, "")

    def test_a_running_node_escapes_its_name_and_refuses_dense_requests(self):
        self.init()
        servers = listening()
        options = ["--config", INPUTS / "name.toml", "--home", self.home, f"--ops.listen={servers['ops.listen']}"]
        node = self.enterContext(Process(BINARY, "start", *options, *flags(servers), "--node.role=follower",
                                         "--storage.min_free_bytes=0", "--storage.cache_bytes=1048576",
                                         "--log.format=json"))
        node.until("its status", lambda: run(BINARY, "status", *options, code=None).returncode == 0)
        outputs = [self.tandem(*words.split(), *options).stdout for words in ("status", "top", "config show")]
        body = json.dumps(request("eth_call", *[{}] * 600_001), separators=(",", ":")).encode()
        self.assertIn("tiny values", json.loads(exchange(f"http://{servers['rpc.http']}", body)[1])["error"]["message"])
        self.assertIn("Zürich?health ready?[31m", outputs[0])
        for output in outputs:
            self.assertNotIn("\x1b", output)
            self.assertNotIn("Zürich\n", output)
        self.assertEqual(json.loads(node.text().splitlines()[0])["node"], "Zürich\nhealth ready\x1b[31m")


class Keys(Case):
    def assert_imports(self, source, password="secret\n", **more):
        """`source` is a path; `password` opens it."""
        self.count += 1
        return self.tandem("keys", "import", f"k{self.count}", source, "--light", "--password-file", self.file("new"),
                           "--source-password-file", self.file(password), **{"says": ADDRESS, **more})

    def assert_exports(self, name, password, **more):
        return self.tandem("keys", "export", name, "--unsafe-raw", "--password-file", password, **{"says": KEY, **more})

    def keep(self, name, fixture):
        (self.home / "keys").mkdir(parents=True, exist_ok=True)
        self.file(INPUTS / f"keystore-{fixture}.json").rename(self.home / f"keys/{name}.json")

    def test_a_byte_order_mark_is_no_part_of_a_new_password(self):
        self.tandem("keys", "new", "--light", "--no-guard", "--password-file", self.file(INPUTS / "password-bom"))
        self.assert_exports("validator", self.file(INPUTS / "password-plain"), says="0x")
        self.assertEqual(self.assert_imports(self.file(INPUTS / "key-bom.hex")).stderr.count("white space"), 0)
        done = self.tandem("keys", "new", "b", "--light", "--no-guard", "--password-file", self.file("secret \n"))
        self.assertIn("white space", done.stderr)

    def test_a_key_that_release_0_1_made_with_the_mark_opens(self):
        self.keep("old", "0.1-bom")
        for name in ("password-bom", "password-plain"):
            self.assert_exports("old", self.file(INPUTS / name))
        self.assert_exports("old", self.file("secret  \n"))
        self.assert_exports("old", self.file("secre\n"), code=77, says="wrong password")

    def test_keys_in_hex(self):
        self.tandem("l1", "account", "--sender", self.file(INPUTS / "key-bom.hex"), says=ADDRESS)
        for text in (f"  0x{KEY} \r\n\r\n", f"0X{KEY.upper()}", f'{BOM}"0x{KEY}"\n', f"\n{KEY}\u00a0"):
            self.assert_imports(self.file(text))
        for content, cause in ((KEY.encode("utf-16"), "UTF-16"), (KEY[1:], "found 63"), (ADDRESS, "an address"),
                               (f"KEY={KEY}", "a name and a value"), (f"{KEY}\n{KEY}", "several lines"),
                               ("test " * 11 + "junk", "mnemonic"), ("", "nothing")):
            self.assertNotIn(KEY[8:16], self.assert_imports(self.file(content), code=78, says=cause).stderr)

    def test_keystores_of_other_tools(self):
        for name, password in (("foundry", "secret \r\n"), ("web3js", "secret\nsecond line\n"),
                               ("web3js-pbkdf2", "secret"), ("ethers", "Zu\u0308rich \ufb01\n"), ("ethers-empty", "")):
            self.assert_imports(self.file(INPUTS / f"keystore-{name}.json"), password)
        self.tandem("l1", "account", "--sender", self.file(INPUTS / "keystore-foundry.json"), "--l1.password_file",
                    self.file("secret"), says=ADDRESS)
        text = (INPUTS / "keystore-web3js.json").read_text()
        self.assert_imports(self.file(BOM + text.replace(",", ",\r\n").replace('"version":3', '"version":"3"')))
        for content, cause in ((text.encode("utf-16"), "UTF-16"), ('{"encseed": "00"}', "presale"),
                               ('{"crypto": {"checksum": {}}, "version": 4}', "EIP-2335")):
            self.assert_imports(self.file(content), code=78, says=cause)
        self.assert_imports(self.file(text), "secret".encode("utf-16"), code=78, says="UTF-16")
        self.assert_imports(self.file(text), "\nsecret", code=77, says="first line")

    def test_a_keystore_without_an_address_signs_in_place(self):
        self.init()
        self.keep("f", "foundry")
        self.assert_exports("f", self.file("secret"))
        self.tandem("guard", "new", "--signer.password_file", self.file("secret"))
        self.tandem("guard", "show", "--signer.password_file", self.pipe("secret"), says=ADDRESS)

    def test_links_and_pipes(self):
        self.keep("k", "web3js")
        link = self.folder / "link"
        link.symlink_to(self.file("secret"))
        self.assert_exports("k", link)
        link.chmod(0o644)
        self.assert_exports("k", link, code=77, says="chmod 600")
        self.assert_exports("k", self.pipe("secret\n"))
        self.assert_exports("k", "/dev/stdin", text="secret\n")
        fifo = self.folder / "fifo"
        os.mkfifo(fifo, 0o644)
        threading.Thread(target=fifo.write_text, args=["secret\n"], daemon=True).start()
        self.assert_exports("k", fifo)
        # Both are read twice: the keystore for its address and its key, the password to open and to encrypt.
        keystore = (INPUTS / "keystore-web3js.json").read_text()
        self.tandem("keys", "export", "--unsafe-raw", "--signer.keystore", self.pipe(keystore), "--password-file",
                    self.pipe("secret"), says=KEY)
        self.tandem("keys", "import", "p", self.pipe(keystore), "--light", "--password-file", self.pipe("secret"))
        self.assert_exports("p", self.file("secret"))
        self.tandem("keys", "import", "q", "-", "--password-file", "/dev/stdin", text=KEY, code=64, says="both")

    def test_the_group_may_read_credentials_only(self):
        self.keep("k", "web3js")
        folder = self.folder / "credentials"
        (folder / "..data").mkdir(parents=True)
        self.file("secret", 0o440).rename(folder / "..data/p")
        (folder / "p").symlink_to("..data/p")
        (folder / "outside").symlink_to(self.file("secret", 0o440))
        env = {"CREDENTIALS_DIRECTORY": str(folder)}
        self.assert_exports("k", folder / "p", env=env)
        self.assert_exports("k", folder / "p", code=77, says="$CREDENTIALS_DIRECTORY")
        self.assert_exports("k", folder / "outside", env=env, code=77, says="0440")
        for mode in (0o444, 0o460):
            (folder / "p").chmod(mode)
            self.assert_exports("k", folder / "p", env=env, code=77, says="chmod 600")

    def test_a_path_may_start_at_the_users_home(self):
        self.keep("k", "web3js")
        self.tandem("keys", "export", "--unsafe-raw", f"--signer.password_file=~/{self.file('secret').name}",
                    env={"HOME": str(self.folder)}, says=KEY)


class Sizes(Case):
    def test_a_file_past_its_limit_is_refused_and_not_cut(self):
        scenario = (ROOT / "testnet/scenarios/delay.toml").read_text()
        toml = "#\n" * (128 << 10)
        self.tandem("config", "check", "--config", self.file(toml))
        self.tandem("config", "check", "--config", self.file(toml + "#"), code=78, says="256 KiB")
        self.tandem("config", "check", "--config", "/dev/zero", code=78, says="256 KiB")
        self.tandem("testnet", "run", self.file(scenario + toml), code=78, says="256 KiB")
        self.tandem("sim", "--wan", "/dev/zero", code=78, says="1 MiB")
        self.tandem("keys", "import", "k", "-", text=KEY + " " * 5000 + "x", code=78, says="4096 bytes")
        self.tandem("keys", "new", "--password-file", self.file("a\n" + "b" * 5000), code=78, says="4096 bytes")

    def test_megabytes_of_empty_objects_take_little_memory(self):
        self.init()
        self.tandem("keys", "new", "--light", "--password-file", self.file("secret"))
        for command, count in ((["exec", "block"], 20_000_000), (["exec", "block"], 10_000_000),
                               (["exec", "statetest"], 10_000_000), (["guard", "import"], 700_000),
                               (["init", "--home", self.folder / "other", "--genesis"], 20_000_000)):
            path = self.file(b"[")
            with path.open("ab") as file:
                file.writelines([b"{}," * 100_000] * (count // 100_000) + [b"{}]"])
            done = run(BINARY, *command, path, code=None, env={"TANDEM_HOME": self.home}, errors="replace")
            self.assertIn(done.returncode, (1, 66, 78), done.stderr)
            self.assertLess(resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss, 500 << 10, command)
            path.unlink()


class Accounts(Case):
    def test_no_row_of_a_table_is_dropped_silently(self):
        genesis = self.folder / "genesis.json"
        self.tandem("genesis", "new", "--profile", "development", "--no-l1", "--genesis", genesis)
        add = ["genesis", "add-account", "--genesis", genesis, "--csv"]
        for text in ("", "address,amount\r\n"):
            self.tandem(*add, self.file(text), code=78, says="no rows")
        self.tandem(*add, self.file(f"{BOM}address;amount;\r{ADDRESS};255;\r"))
        funded = {name.lower()[-40:]: account for name, account in json.loads(genesis.read_text())["alloc"].items()}
        self.assertEqual(int(funded[ADDRESS[2:].lower()]["balance"], 0), 255)

    def add(self, table, **more):
        """The balances that a table gives, in which A and B stand for two addresses; and the warnings."""
        genesis = self.folder / "genesis.json"
        genesis.unlink(missing_ok=True)
        self.tandem("genesis", "new", "--profile", "development", "--no-l1", "--genesis", genesis)
        text = re.sub(r"\b[AB]\b", lambda name: "0x" + name[0].lower() * 40, table)
        done = self.tandem("genesis", "add-account", "--genesis", genesis, "--csv", self.file(text), **more)
        alloc = json.loads(genesis.read_text())["alloc"]
        return [int(alloc[name]["balance"], 16) for name in ("0x" + "a" * 40, "0x" + "b" * 40) if name in alloc], done

    def test_columns_are_found_and_their_units_count(self):
        for table in ("address,amount (ETH)\nA,2500\nB,0.5", "address,amount,note\nA,2500ether,x\nB,.5 ETH",
                      'amount,address,note\n2500ether,A,"a, ""b""\nc"\n0.5ether,B,A',
                      "L1 address,amountGwei\nA,2500000000000\nB,0.5ether", "2500ether\tA\tteam\n0.5ether\tB",
                      f"{BOM}sep=;\r\nAllocation 2026;\r\n;\r\nETH address;Betrag in ETH\r\nA;2.500,00\r\nB;0,5",
                      '"id","wallet","Value (USD)","balance_eth"\n"1","A","7","2,500.00"\n"2","B","8","0.5"',
                      "address,amount,unit\nA,2500,ETH\nB,500000000,gwei", "A,2500,ether\nB,0.5,ether",
                      "address,ETH\nA,2500\naddress,amount (wei)\nB,500000000000000000"):
            balances, done = self.add(table)
            self.assertEqual((balances, "unit" in done.stderr), ([2500 * 10**18, 10**18 // 2], False), table)

    def test_a_bare_number_is_wei_and_dust_is_named(self):
        balances, done = self.add("address,amount\nA,2500\nB,1000000000")
        self.assertEqual(balances, [2500, 10**9])
        self.assertIn(":2: 2500 without a unit is wei, less than one gwei (1 such", done.stderr)
        self.assertNotIn("unit", self.add("address,amount (wei)\nA,2500")[1].stderr)

    def test_money_is_never_guessed_at(self):
        for table, cause in (('address,amount (ETH)\nA,"2,500"', "ambiguous"), ("address;ETH\nA;2.500", "ambiguous"),
                             ("address,wei\nA,1.000", "ambiguous"), ("address,amount (ETH)\nA,2,500", "3 fields"),
                             ("address,amount (ETH),note\nA,2,500", "one number"), ("1,A,5", "two amounts"),
                             ("address,amount,balance\nA,1ether,2ether", "two amounts"),
                             ("L1 address,L2 address,amount\nA,B,1ether", "several addresses"),
                             ("address,amount,note\n,1ether,A", "not an address"), ("alice.eth,1\nA,1", ":1: "),
                             ("address,amount (USD)\nA,5", "not clear"), ("address,amount (kETH)\nA,5", "not clear"),
                             ("address,ETH (000s)\nA,5", "not clear"), ("All in ETH\naddress,amount\nA,5", "not clear"),
                             ("address,amount,token\nA,5,USDC", "not clear"), ("address,ETH\nA,0x10", "hex"),
                             ("address,amount\nA,1.23457E+18", "rounded"), ("address,ETH\nA,-5", "not an amount"),
                             ('address,ETH,note\nA,1,"open\nB,2,x', "close its quote"),
                             ("address,ETH\nA,1\nTotal,1", ':3: "Total"'), ("address,ETH\nA,1\nA,2", "twice")):
            self.assertEqual(self.add(table, code=78, says=cause)[0], [], table)

    def refuses(self, cause, *tables):
        for table in tables:
            with self.subTest(table):
                self.assertEqual(self.add(table, code=78, says=cause)[0], [])

    def pays(self, wei, *tables):
        for table in tables:
            with self.subTest(table):
                self.assertEqual(self.add(table)[0], [wei])

    def test_a_table_has_one_column_of_addresses(self):
        self.refuses("several addresses", "owner,amount (ETH),delegated to\nA,5,B", "A,5ether\n,5ether,B",
                     "payee,amount (ETH),refund address\nA,5,B", "who,amount (ETH),backup wallet\nA,5,\n,5,B")
        self.refuses("not an address", *(f"address,amount (ETH),delegated to\n{cell},5,B"
                                         for cell in ("", "0xaaaa", "alice.eth")))
        self.refuses("no column of accounts", "who,amount (ETH),refund address\nalice.eth,5,B")
        self.pays(5 * 10**18, "address,amount (ETH),delegated to\nA,5,B", "recipient,wallet address,ETH\nAlice,A,5")

    def test_a_mention_of_ether_does_not_make_a_column_the_amount(self):
        self.pays(5 * 10**18, "address,share,fee (ETH)\nA,5ether,0.01", "address,team,grant (ETH)\nA,core,5")
        self.refuses("not clear", "address,ETH price,tokens\nA,3000,5", "address,ETH price\nA,3000")
        self.refuses("two amounts", "address,share,bonus (ETH)\nA,5ether,1\nB,,1")
        self.refuses("no column of amounts", "address,fee (ETH),share\nA,0.01,")

    def test_a_scaled_unit_is_not_ether(self):
        self.refuses("not clear", "address,amount,token,decimals\nA,5000000000000000000,ETH,18",
                     *(f"address,amount {unit}\nA,5" for unit in ("(1e-18 ETH)", "(nano ETH)", "(M ETH)", "in nano ETH",
                                                                  "1e-18 ETH", "(staked ETH)", "(DOGE)", "in DOGE")))
        self.refuses("looks like wei", "address,amount (ETH)\nA,1000000000000", "A,5000000000000000000,ETH")
        self.pays(10**30, "address,amount (ETH)\nA,1000000000000ether")

    def test_a_number_may_not_be_split_over_two_columns(self):
        self.refuses("one number", "address,amount (ETH),team\nA,1,500", "address,amount,team\nA,1,500.5 ETH")
        self.pays(10**18, "address,amount (ETH),months\nA,1,12", "address,amount,days\nA,1ether,500")

    def test_two_columns_are_address_and_wei_under_any_other_header(self):
        wei = 5 * 10**18
        self.pays(wei, *(f"{header}\nA,{wei}" for header in (
            "account name,balance", "name,amount", "ETH addresses,amounts", "ETH accounts,wei", "address,token",
            "address,balance (initial)", "address,balance in genesis", "ETH key,balance (at launch)", "ETH addresses",
            "name,amount,note")), f"A,0x{wei:040x}", f"A,{wei:040}", f"who,what\nA,0x{wei:040x}")
        self.pays(7, "ETH addresses,balance (initial)\nA,7")


class Wan(Case):
    HEADER = ["from", "to", "rtt_ms", "bandwidth_bps"]
    ROWS = [["a", "b c", "103.4", "300000000"], ["b c", "a", "80.25", "2000000"]]

    @staticmethod
    def table(rows, separator=",", end="\n", field="{}"):
        return "".join(separator.join(field.format(value) for value in row) + end for row in rows)

    def result(self, text):
        report = json.loads(self.tandem("sim", "--wan", self.file(text), "--nodes", 4, "--minutes", 1, "--json").stdout)
        return {**report, "wall_seconds": 0}

    def test_spreadsheets_give_the_clean_result(self):
        rows = [self.HEADER, *self.ROWS]
        clean = self.result(self.table(rows))
        self.assertNotEqual(clean, self.result(self.table(rows).replace("103.4", "103.5")))
        for text in (BOM + '# a "note\n' + self.table(rows, end="\r\n"), self.table(rows, field='"{}"'),
                     self.table(rows, end="\r", field=" {} "), self.table(self.ROWS, "\t"),
                     "sep=;\nLatencies;;;\n;;;\n" + self.table(rows, ";").replace(".", ","),
                     self.table([['"x,\n""y"""', *reversed(row)] for row in rows]).replace("rtt_ms", "RTT (ms)"),
                     self.table(rows).replace("300000000", '"300,000,000"').replace("2000000", "2.00E+06")):
            self.assertEqual(self.result(text), clean, text)

    def test_refusals_name_line_and_value(self):
        text = self.table([self.HEADER, *self.ROWS])
        for content, cause in ((text.encode("utf-16"), "UTF-16"), (text.replace("103.4", '"1,034"'), "ambiguous"),
                               (text.replace("103.4", "103,4"), ":2: 5 fields"), ("", "no rows"),
                               (text.replace("2000000", "-5"), ':3: bandwidth_bps "-5"'),
                               (text.replace("b c,a", "bc,a"), "from a to bc (first named in lines 2 and 3)"),
                               (text.replace("80.25", "n/a"), '"n/a" is not a number')):
            self.tandem("sim", "--wan", self.file(content), code=78, says=cause)


if __name__ == "__main__":
    sys.exit(run_counted(__name__))
