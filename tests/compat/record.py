#!/usr/bin/env python3
"""Records what this checkout stores, as tests/fixtures/release-RELEASE. Run it once, at the release, after
`make test-build`. Usage: record.py TANDEM RELEASE"""
import json
import lzma
import pathlib
import re
import subprocess
import sys
import tarfile

from tests.compat.layouts import layouts
from tests.lib import programs
from tests.lib.abi import ETHER, ZERO, calldata
from tests.lib.anvil import build_contracts
from tests.lib.bridge import deposit, withdraw
from tests.lib.committee import member_rpc
from tests.lib.network import PATIENCE_S, SETTLE
from tests.lib.paths import FIXTURES, FORGE_OUT, ROOT, scratch
from tests.lib.process import run
from tests.lib.proofs import prove
from tests.lib.rpc import Client
from tests.lib.two_chains import Pair
from tests.lib.waiting import until, wait_for
from tests.lib.wallet import FRIEND, PAYEE, Key, cast, pay, unsigned

TANDEM, FOLDER = pathlib.Path(sys.argv[1]).resolve(), FIXTURES / f"release-{sys.argv[2]}"
PRESET = 9  # its dictionary spans all homes


def settle_the_raise(net):
    """With a mock verifier, so that the waiting jobs are of the new version."""
    for chain in net.chains:
        chain.await_contracts()
        wait_for("the raise is committed", lambda: chain.protocol(block=hex(chain.status()["lastBlock"])) == 3)
    for chain in net.chains:
        prove(chain)


def use(chain, counter):
    leaver, user = chain.accounts[1:3]
    until("their ether", lambda: chain.l2.balance(leaver.address) and chain.l2.balance(user.address), PATIENCE_S)
    withdrawal = withdraw(leaver, "2ether", "--to", FRIEND, "--no-wait")
    program = user.create(chain.l2, counter)
    user.send(chain.l2, program, "increment()")
    cast("send", "--private-key", user.key, "-r", chain.l2, "--async", "--gas-limit", 10**5, program, "0x01")  # reverts
    nonce = chain.l2.nonce(user.address, "pending")
    burst = [Key(user.key).signed(unsigned(nonce + i, PAYEE, 1, chain=chain.chain_id)) for i in range(10)]
    # The last one lacks its predecessor, and so stays in the mempool.
    sent = [chain.l2("eth_sendRawTransaction", raw) for raw in burst[:-2] + burst[-1:]]
    deposit(chain.accounts[3], "1ether", "--to", PAYEE)
    return {"withdrawal": withdrawal, "program": program, "missing": burst[-2], "waiting": sent[-1]}


def use_volition_and_encryption(net):
    net.await_l1("off-chain storage opens", lambda: net.l2("tandem_status")["volition"]["open"])
    net.accounts[7].run("volition", "in", "3ether")
    twin = net.l2("tandem_getTwin", ZERO)["address"]
    net.accounts[7].send(net.l2, twin, "transfer(address,uint256)", FRIEND, ETHER)
    until("a key list", lambda: net.node_status()["envelopes"]["offered"], PATIENCE_S)
    net.l2.receipt(pay(Client(f"{net.l2}/encrypted"), PAYEE, 1))
    return {"twin": twin, "envelopeKeys": net.l2("tandem_getEnvelopeKeys")["hash"]}


def answers(chain, facts):
    """[method, parameters, result] of calls whose results cannot change."""
    status = chain.status()
    found, head = list(map(chain.l2.block, range(status["lastBlock"] + 1))), hex(status["lastBlock"])
    calls = [("eth_getBlockByNumber", block["number"], False) for block in found
             if block["transactions"] or int(block["number"], 16) % 16 == 0]
    calls += [("eth_getTransactionReceipt", tx) for block in found for tx in block["transactions"]]
    calls += [(method, who, head) for method in ("eth_getBalance", "eth_getTransactionCount")
              for who in (PAYEE, *(account.address for account in chain.accounts[1:3]))]
    calls += [("tandem_getBatch", hex(number)) for number in range(status["proven"], status["committed"])]
    calls += [("tandem_getWithdrawal", facts["withdrawal"]), ("eth_chainId",), ("tandem_getProtocol", head)]
    if "twin" in facts:
        calls += [("eth_call", {"to": facts["twin"], "data": calldata("balanceOf(address)", FRIEND)}, head),
                  ("ots_searchTransactionsBefore", PAYEE, status["lastBlock"], 25)]
    return [[method, params, chain.l2(method, *params)] for method, *params in calls]


def hold_transactions(chains):
    """L1 makes no more blocks and will forget its pool, so only outboxes have a commit and a user's deposit."""
    chains[0].l1("evm_setIntervalMining", 0)
    chains[0].await_pooled(lambda tx: tx["to"] == chains[1].chain and len(tx["input"]) > 1500)
    user = chains[0].accounts[4]
    command = user.start("bridge", "deposit", "3ether", "--to", FRIEND, "--no-wait")
    sent = wait_for("the deposit in the pool", lambda: [tx for tx in chains[0].l1.pool() if tx["from"] == user.address])
    command.stop()
    return sent[0]["hash"]


def network(net):
    with scratch() as folder:
        counter = programs.build(TANDEM, folder / "counter", {})
    net.l1.hurry = lambda: None  # its empty blocks would be half of the archive
    net.resume("--epoch-length=64", "--data=volition", "--second-profile=single",
               "--second-data=validium")
    net.stop("processes", 3)
    serving = net.start_node(3, "--storage.snapshot_blocks=64")
    settle_the_raise(net)
    expected = {"chains": [use(chain, counter) for chain in net.chains]}
    expected["chains"][0].update(use_volition_and_encryption(net))
    makers = [net.start("snapshot", "make", "--home", chain.home(), chain.dir / "state.snap") for chain in net.chains]
    for chain, height in [(chain, chain.height()) for chain in net.chains]:
        chain.await_commit(height)
    for maker in makers:
        maker.finish()
    until("a snapshot for new nodes", lambda: list(net.home(3).glob("data/*.snapshot-[1-9]*")), PATIENCE_S)
    for chain, facts in zip(net.chains, expected["chains"]):
        facts.update(answers=answers(chain, facts), member=member_rpc(chain, 0)("tandem_dataStatus"))
    expected["deposit"] = hold_transactions(net.chains)
    for chain, facts in zip(net.chains, expected["chains"]):
        facts.update(l1=chain.status(), head=chain.height())
        chain.stop("services", SETTLE)
    serving.stop()
    net.testnet("down")
    (net.folder / "expected.json").write_text(json.dumps(expected))
    with tarfile.open(FOLDER / "volition.tar.xz", "w:xz", preset=PRESET) as archive:
        for path in sorted(net.folder.iterdir()):
            archive.add(path, path.name, filter=anonymous)


def anonymous(entry):
    """Leaves out logs, which name the machine's paths, and anvil's cache."""
    entry.uid, entry.gid, entry.uname, entry.gname = 0, 0, "", ""
    return None if re.search(r"(\blogs?|^screen|/l1/cache)$", entry.name) else entry


def main():
    build_contracts(TANDEM, FORGE_OUT)
    FOLDER.mkdir(exist_ok=True)
    for name, content in (("blocks.xz", subprocess.check_output(TANDEM.parent / "tests/compat/record_blocks")),
                          ("layouts.json.xz", json.dumps(layouts(ROOT), indent=1).encode())):
        (FOLDER / name).write_bytes(lzma.compress(content, preset=PRESET))
    (FOLDER / "keys.txt").write_text(run(TANDEM, "prover", "keys").stdout)
    (FOLDER / "guest.sha256").write_text(run("sha256sum", "tandem-guest.elf", cwd=TANDEM.parent).stdout)
    with Pair(TANDEM) as net:
        network(net)


if __name__ == "__main__":
    main()
