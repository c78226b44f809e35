#!/usr/bin/env python3
"""Each check of a scenario fails under a planted fault, and a failure shrinks. Usage: test_checks.py TANDEM"""
import os
import pathlib
import re
import sys
import tomllib
import unittest

from tests.lib.counted import run_counted, skip_unless
from tests.lib.hints import blocks
from tests.lib.paths import ROOT, scratch
from tests.lib.simulator import command, digest, failed_checks, fault, obstacle, table
from tools.lib.process import run

TANDEM = pathlib.Path(sys.argv.pop()).resolve()
GUIDE = ROOT / "docs/use/simulator.md"
SEEDS = 8  # a power cut may happen to lose nothing
SMALL = '[network]\nsettle = "10s"\n'
PAIR = '[network]\nnodes = 2\ninterval = "2s"\n'
SLOW_PAIR = '[network]\nnodes = 1\nfollowers = 1\ninterval = "2s"\n'
ROLLUP = '[network]\nprover = "mock"\nprofile = "single"\nfollowers = 1\n'
PAYS = '[[user]]\ndoes = "pay"\nfor = "4s"\nnodes = "n0"\n'
ANYTHING = '[[expect]]\nmetric = "running"\nop = ">="\nvalue = 0\n'


def forgets(file, nodes="n0,n1,n2,n3"):
    return fault("io", io="no-sync", file=file, nodes=nodes) + fault("power", at="5s", for_="1s", nodes=nodes)


class Planted(unittest.TestCase):
    def setUp(self):
        self.dir = self.enterContext(scratch())
        self.file = self.dir / "scenario.toml"

    def trips(self, checks, text, *flags):
        """Returns the first seed with which they all fail."""
        self.file.write_text(text + ANYTHING)
        for seed in range(1, SEEDS + 1):
            done = run(TANDEM, "testnet", "run", self.file, "--virtual", "--seed", seed, *flags, code=None,
                       env={"TMPDIR": self.dir, "PYTHONPATH": ROOT})
            if checks <= failed_checks(done).keys() or done.returncode > 1 or "no-sync" not in text:
                break
        self.assertLessEqual(checks, failed_checks(done).keys(), done.text())
        self.assertEqual(done.returncode, 1)
        self.assertIn("--stop-at", done.stdout)
        self.said = failed_checks(done)
        return seed

    def wrapped(self, script):
        """A [[node]] that runs these lines before n1 starts."""
        program = self.dir / "wrapper"
        program.write_text(f'#!/bin/sh\n{script}\nexec {TANDEM} "$@"\n')
        program.chmod(0o755)
        return table("node", nodes="n1", program=str(program))

    def test_a_disk_that_ignores_syncs_of_the_chain(self):
        self.trips({"blocks lost"}, SMALL + forgets("chain.db*"))

    def test_a_sequencer_whose_disk_ignores_all_syncs_signs_twice_and_forks(self):
        """Cut off from its follower, it does not learn what it has forgotten."""
        self.trips({"no double vote", "one chain"}, SMALL + "nodes = 1\nfollowers = 1\n" + forgets("*", "n0")
                   + fault("partition", at="5s", for_="10s", nodes="n0", to="n1"))
        self.assertRegex(self.said["no double vote"], "^n0 has sent two of")
        self.assertRegex(self.said["one chain"], "^differs at")

    def test_a_node_that_signs_twice(self):
        line = "printf 'vote 1 a\\nvote 1 b\\n' >>$TANDEM_HOME/fault/signed"
        self.trips({"no double vote"}, SMALL + table("command", name="twice", run=line))

    def test_a_node_that_signs_before_it_has_stored_the_block(self):
        line = "echo unstored parent of its vote >>$TANDEM_HOME/fault/signed"
        self.trips({"durability"}, SMALL + table("command", name="early", run=line))

    def test_a_code_that_forbids_a_start_that_succeeds(self):
        node = self.wrapped("echo >>/sim/starts; [ $(wc -l </sim/starts) = 2 ] && exit 82")
        self.trips({"processes", "exit codes"}, SMALL + node + fault("kill", nodes="n1", for_="1s"))

    def test_a_node_that_ignores_sigterm(self):
        node = self.wrapped(f'trap "" TERM; {TANDEM} "$@"')
        self.trips({"processes"}, PAIR + node)
        node = self.wrapped(f'mkdir /sim/once && trap "" TERM && {TANDEM} "$@"')
        self.trips({"processes"}, PAIR + node + fault("stop", nodes="n1", for_="1s"))

    def test_a_validator_that_lists_no_signatures(self):
        self.trips({"no double vote"}, SMALL + table("command", name="remove", run="rm $TANDEM_HOME/fault/signed"))

    def test_a_fault_that_never_strikes_and_a_command_that_fails(self):
        self.trips({"faults", "commands"}, SMALL + table("command", name="fails", run="false")
                   + fault("io", io="error", nodes="n1", file="none", for_="1s"))

    def test_a_follower_that_lies(self):
        node = table("node", nodes="n1", program=str(ROOT / "tests/sim/lying_node.py"))
        self.trips({"state roots", "certificates", "receipts", "state on L1", "tags"}, ROLLUP + node + PAYS,
                   "--env", f"TANDEM={TANDEM},LIES=state+certificate+receipt+tag")

    def test_balances_that_do_not_follow_from_traces(self):
        node = table("node", nodes="n0", program=str(ROOT / "tests/sim/lying_node.py"))
        self.trips({"balances"}, SMALL + node + PAYS, "--env", f"TANDEM={TANDEM},LIES=balance")

    def test_a_node_with_a_wrong_state_and_a_pool_that_never_drains(self):
        node = table("node", nodes="n1", program=str(ROOT / "tests/sim/lying_node.py"))
        self.trips({"answers", "health"}, SLOW_PAIR + node + PAYS, "--env", f"TANDEM={TANDEM},LIES=balance+pool")
        self.assertRegex(self.said["answers"], "^n1, eth_getBalance .*another node")
        self.assertRegex(self.said["health"], "^n1 has the nonce")

    def test_an_index_that_lacks_a_log(self):
        node = table("node", nodes="n1", program=str(ROOT / "tests/sim/lying_node.py"))
        self.trips({"answers"}, ROLLUP + node + table("user", does="withdraw", for_="1s", nodes="n0"),
                   "--env", f"TANDEM={TANDEM},LIES=logs")
        self.assertRegex(self.said["answers"], "^n1, eth_getLogs .*its blocks")

    def test_a_node_without_a_batch_a_certificate_or_the_index_of_a_withdrawal(self):
        for files, said in ("batches/*01", "but not the batch"), ("certs/*", "certificate is not in"):
            self.trips({"answers"}, ROLLUP + PAYS + command("lose", f"rm $TANDEM_HOME/data/l1/{files}", at="end"))
            self.assertIn(said, self.said["answers"])
        node = table("node", nodes="n1", program=str(ROOT / "tests/sim/lying_node.py"))
        self.trips({"answers"}, ROLLUP + node + table("user", does="withdraw", for_="1s", nodes="n0"),
                   "--env", f"TANDEM={TANDEM},LIES=withdrawal")
        self.assertIn("does not find it", self.said["answers"])

    def test_a_committee_that_is_passed_over_or_loses_its_data(self):
        validium = ROLLUP + 'data = "validium"\n'
        deaf = table("node", options=['da.members=http://127.0.0.1:9', "da.fallback_after=1s"])
        self.trips({"committee"}, validium + deaf + PAYS)
        self.assertIn("although a quorum was at work", self.said["committee"])
        lose = command("lose", "rm -f $TANDEM_TESTNET/l1/da?/data/da/chunks/*", at="end")
        self.trips({"committee"}, validium + PAYS + lose)
        self.assertIn("lacks its data", self.said["committee"])

    def test_a_recipient_with_another_amount_than_its_claim_reported(self):
        tip = ("import os, pathlib, time; from tools.lib.rpc import Client\n"
               "ledger = pathlib.Path(os.environ['TANDEM_TESTNET'], 'users/0/ledger')\n"
               "while 'claimed' not in ledger.read_text(): time.sleep(1)\n"
               "Client(os.environ['L1_RPC_URL'])('anvil_setBalance', '0x05e4' + '00' * 18, '0x1')")
        (self.dir / "tip.py").write_text(tip)
        self.trips({"money"}, ROLLUP + table("user", does="withdraw", for_="60s", every="4s")
                   + command("tip", f"{sys.executable} -B tip.py", at="2s"))
        self.assertIn("has reported 1000000000000000000 wei", self.said["money"])

    def test_a_lost_key_and_a_database_that_is_damaged_at_the_end(self):
        lose = command("lose", "rm $TANDEM_HOME/keys/envelope.key", at="5s")
        damage = command("damage", f"{sys.executable} -m sqlite3 $TANDEM_HOME/data/chain.db "
                         "'UPDATE txs SET sum = 0'", at="end")
        restart = fault("stop", nodes="n0", at="6s", for_="1s")
        self.trips({"alarms", "databases"}, SLOW_PAIR + PAYS + lose + damage + restart)

    def test_a_settlement_that_dies_strands_a_withdrawal(self):
        self.trips({"services", "liveness", "money"}, ROLLUP + table("user", does="withdraw", for_="2s")
                   + table("command", name="crash", run="pkill -SEGV -f '^[^ ]*tandem settle '"))

    def test_a_withdrawal_that_is_sent_twice_and_a_stray_wei_of_stake(self):
        again = ("sleep 3; tandem bridge withdraw 1ether --no-wait --home $TMPDIR --rpc $RPC_URL --l1 $L1_RPC_URL "
                 "--sender $TANDEM_TESTNET/users/0/key --to 0x05e4000000000000000000000000000000000000")
        stray = ("import os; from tools.lib.rpc import Client; l1 = Client(os.environ['L1_RPC_URL']); "
                 "l1('anvil_addBalance', l1.address(os.environ['L1_CONTRACT'], 'registry()'), '0x1')")
        self.trips({"money", "stake"}, ROLLUP + table("user", does="withdraw", for_="1s")
                   + table("command", name="again", run=again)
                   + table("command", name="stray", run=f'{sys.executable} -Bc "{stray}"'))
        self.assertIn("the registry's stakes and its balance differ", self.said["stake"])
        self.assertIn("the bridge holds too much", self.said["money"])

    def test_others_may_use_the_bridge_and_leave_a_withdrawal_unclaimed(self):
        both = ("set -e; cd; (umask 077; echo $PRIVATE_KEY >key); for way in deposit withdraw; do "
                "tandem bridge $way 3ether --no-wait --home . --sender key --rpc $RPC_URL --l1 $L1_RPC_URL; done")
        self.file.write_text(ROLLUP + "deposits = true\n" + PAYS + command("others", both))
        done = run(TANDEM, "testnet", "run", self.file, "--virtual", "--seed", 1, env={"TMPDIR": self.dir})
        self.assertIn("the bridge holds the difference, with what others may still claim", done.stdout)

    def test_an_order_that_nobody_fills_is_claimed_in_the_end(self):
        self.file.write_text(ROLLUP + "filler = true\n" + table("user", does="withdraw-fast", for_="1s")
                             + fault("l1", what="gas x2000", for_="20s"))
        run(TANDEM, "testnet", "run", self.file, "--virtual", "--seed", 1, "--dir", self.dir / "net")
        self.assertIn("waits for the order's fillBy", (self.dir / "net/users/0/log").read_text())

    def test_the_second_chain_has_the_same_checks(self):
        lines = "printf 'vote 1 a\\nvote 1 b\\nunstored block\\n' >>$TANDEM_TESTNET/chain2/n0/fault/signed"
        self.trips({"no double vote", "durability", "processes"}, ROLLUP + 'chains = 2\nsecond_profile = "single"\n'
                   + "restart = true\n" + command("plant", f"{lines}; pkill -SEGV -f 'tandem start .*chain2/n0$'"))
        self.assertTrue(all(text.startswith("chain 2: ") for text in self.said.values()), self.said)

    def test_a_network_that_serves_nobody(self):
        node = table("node", nodes="n0", program=str(ROOT / "tests/sim/lying_node.py"))
        self.trips({"liveness"}, '[network]\nnodes = 1\ninterval = "2s"\n' + node + PAYS,
                   "--env", f"TANDEM={TANDEM},LIES=silence")

    def test_a_second_chain_that_stands_still_strands_a_transfer(self):
        """The fault stops its sequencer, and the command keeps it from starting again."""
        two = ROLLUP + 'chains = 2\nsecond_profile = "single"\n' + table("user", does="transfer", for_="2s")
        self.trips({"money"}, two + fault("power", chain=2, nodes="n0", for_="2s")
                   + table("command", name="remove", at="1s", run="rm $TANDEM_TESTNET/chain2/n0/genesis.json"))

    def test_thirty_faults_shrink_to_their_cause(self):
        harmless = "".join(fault("clock", at=f"{100 * step}ms", for_="50ms", nodes="n2", skew="+1s")
                           for step in range(28))
        seed = self.trips({"blocks lost"}, SMALL + forgets("chain.db*") + harmless)
        done = run(TANDEM, "sim", "shrink", self.file, "--seed", seed, code=1)
        left = tomllib.loads((self.dir / "shrunk.toml").read_text())["fault"]
        self.assertEqual([one["kind"] for one in left], ["io", "power"], done.stdout)


class Guide(unittest.TestCase):
    def setUp(self):
        self.dir = self.enterContext(scratch())
        for name, heading in ("withdraw", "Write a scenario"), ("forget", "Read a failure"):
            (self.dir / f"{name}.toml").write_text("\n".join(blocks(heading, GUIDE)[0]) + "\n")

    def type(self, heading, index=0, code=0):
        return self.shell("\n".join(blocks(heading, GUIDE)[index]), code=code)

    def shell(self, script, **options):
        return run("bash", "-ec", script, cwd=self.dir, **options,
                   env={"PATH": f"{TANDEM.parent}:{os.environ['PATH']}", "TMPDIR": self.dir})

    def test_a_withdrawal_replays_in_another_folder(self):
        first = digest(self.type("Write a scenario", 1))
        (self.dir / "copy").mkdir()
        self.dir = (self.dir / "withdraw.toml").rename(self.dir / "copy/withdraw.toml").parent
        self.assertEqual(digest(self.type("Write a scenario", 1)), first)

    def test_the_fingerprint_has_a_folder_that_commands_run_in(self):
        fingerprints = set()
        for folder in self.dir / "one", self.dir / "another":
            folder.mkdir()
            (folder / "name").touch()
            (folder / "s.toml").write_text(PAIR + table("command", name="look", run="test -e name", at="1s"))
            said = run(TANDEM, "testnet", "run", "s.toml", "--virtual", "--seed", 1, cwd=folder).stdout
            fingerprints.add(re.search(r"fingerprint (\S+)", said)[1])
        self.assertEqual(len(fingerprints), 2)

    def test_a_failure_opens_in_gdb_and_shrinks(self):
        line = re.search(r"^  (tandem .*)", self.type("Read a failure", 1, code=1).stdout, re.M)[1]
        self.assertIn(" in scenario_check ", self.shell(line, input="kill\nquit\n", code=None).stdout)
        self.type("Shrink it", code=1)
        left = tomllib.loads((self.dir / "shrunk.toml").read_text())
        self.assertEqual([one["kind"] for one in left["fault"]], ["io", "power"])

    def test_a_network_runs_inside(self):
        self.assertIn("n3", self.type("Run your own test inside").stdout)

    def test_up_restarts_what_a_fault_has_started_too(self):
        script = """cd; tandem testnet up --l1 off --restart --signers n1 >log 2>&1 & sleep 5
            tandem testnet fault kill n1; tandem testnet fault clear --all; sleep 5
            pkill -KILL -f '^[^ ]*tandem (start .*/n[12]$|signer )'; sleep 10; cat log"""
        said = run(TANDEM, "sim", "run", "--", "sh", "-ec", script).stdout
        self.assertEqual(sorted(re.findall(r"(\w+) starts again", said)), ["n1", "n2", "signer1"], said)


if __name__ == "__main__":
    skip_unless(not obstacle(TANDEM), obstacle(TANDEM))
    sys.exit(run_counted(__name__))
