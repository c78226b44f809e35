#!/usr/bin/env python3
"""Records what this checkout stores, as tests/fixtures/release-RELEASE. Run it once, at the release, after
`make test-build`. Usage: record.py TANDEM RELEASE"""
import hashlib
import json
import lzma
import pathlib
import re
import shutil
import subprocess
import sys
import tarfile

from tests.compat.layouts import layouts
from tests.lib import programs
from tests.lib.anvil import build_contracts, bytecode, cast
from tests.lib.bridge import deposit, withdraw
from tests.lib.committee import member_rpc
from tests.lib.dev import Dev
from tests.lib.network import PATIENCE_S, SETTLE
from tests.lib.paths import FIXTURES, FORGE_OUT, ROOT, scratch
from tests.lib.proofs import prove
from tests.lib.two_chains import Pair
from tools.lib.abi import ETHER, ZERO, calldata
from tools.lib.process import run
from tools.lib.rpc import Client, page
from tools.lib.waiting import until, wait_for
from tools.lib.wallet import FRIEND, PAYEE, Key, pay, unsigned

TANDEM, FOLDER = pathlib.Path(sys.argv[1]).resolve(), FIXTURES / f"release-{sys.argv[2]}"
PRESET = 9  # its dictionary spans all homes


def settle_the_raise(net):
    """With a mock verifier, so that the waiting jobs are of the new version."""
    for chain in net.chains:
        chain.await_contracts()
        wait_for("the raise is committed", lambda: chain.protocol(block=hex(chain.status()["lastBlock"])) == 4)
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


def use_orders_and_a_mirror(net):
    """Only withdrawals, since the deadline of a transfer would pass."""
    user, filler = net.accounts[5], f"http://127.0.0.1:{net.base + 6}"
    net.await_l1("the filler's offers", lambda: page(f"{filler}/healthz")[0] == 200)
    token = user.create(net.l2, bytecode("TestToken"), [user.address])
    mirror = user.run("bridge", "export", "--token", token)["mirror"].lower()
    user.run("bridge", "wrap", "300", "--token", token)
    fast = "bridge", "withdraw", "--to", PAYEE, "--fast"
    return {"token": token, "mirror": mirror, "mirrored": withdraw(user, "20", "--token", mirror, "--no-wait"),
            "filled": user.run(*fast, "5ether", "--filler", filler)["l2Transaction"],
            "unfilled": user.run(*fast, "4ether", "--fee", "1wei", "--no-wait")["l2Transaction"]}


def convert(net):
    net.restart_node(0, "--storage.form=log")
    until("the converted node", lambda: net.head() > 0, PATIENCE_S)


def answers(chain, facts):
    """[method, parameters, result] of calls whose results cannot change."""
    status = chain.status()
    found, head = list(map(chain.l2.block, range(status["lastBlock"] + 1))), hex(status["lastBlock"])
    calls = [("eth_getBlockByNumber", block["number"], False) for block in found
             if block["transactions"] or int(block["number"], 16) % 16 == 0]
    calls += [("eth_getBlockByHash", name, False) for name in (found[-1]["hash"], found[-1]["extraData"])]
    calls += [("tandem_getTurns", validator, head) for validator in sorted({block["miner"] for block in found[-8:]})]
    calls += [("eth_getTransactionReceipt", tx) for block in found for tx in block["transactions"]]
    calls += [(method, who, head) for method in ("eth_getBalance", "eth_getTransactionCount")
              for who in (PAYEE, *(account.address for account in chain.accounts[1:3]))]
    calls += [("tandem_getBatch", hex(number)) for number in range(status["proven"], status["committed"])]
    calls += [("tandem_getWithdrawal", facts["withdrawal"]), ("eth_chainId",), ("tandem_getProtocol", head)]
    if "twin" in facts:
        calls += [("eth_call", {"to": facts["twin"], "data": calldata("balanceOf(address)", FRIEND)}, head),
                  ("ots_searchTransactionsBefore", PAYEE, status["lastBlock"], 25)]
    if "mirror" in facts:
        calls += [("tandem_getWithdrawal", facts[name]) for name in ("mirrored", "filled", "unfilled")]
        calls += [("eth_getLogs", {"address": facts["token"], "fromBlock": "0x0", "toBlock": head})]
    answered = [[method, params, chain.l2(method, *params)] for method, *params in calls]
    for method, _, result in answered:
        if method == "eth_getTransactionReceipt":
            result["tandem"].pop("opHash", None)  # a restart forgets it
    return answered


def hold_transactions(chains):
    """L1 makes no more blocks and will forget its pool, so only outboxes have a commit and a user's deposit."""
    chains[0].l1("evm_setIntervalMining", 0)
    chain = chains[1].chain[2:]  # a refunded commit has it behind the call
    chains[0].await_pooled(lambda tx: chain in (tx["to"][2:], tx["input"][-40:]) and len(tx["input"]) > 1500)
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
               "--second-data=validium", "--filler=on")
    net.stop("processes", 3)
    serving = net.start_node(3, "--storage.snapshot_blocks=64")
    settle_the_raise(net)
    orders = use_orders_and_a_mirror(net)
    convert(net)
    expected = {"chains": [use(chain, counter) for chain in net.chains]}
    expected["chains"][0].update(orders | use_volition_and_encryption(net))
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
    net.stop("processes", 0)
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


def without_copyleft(folder):
    """A copy of the program whose new chains have only the well-known contracts that an installation has."""
    credited = (ROOT / "packaging/debian/copyright").read_text()
    known = json.loads(TANDEM.with_name("predeploys.json").read_text())
    (folder / "predeploys.json").write_text(json.dumps({at: code for at, code in known.items() if at in credited}))
    shutil.copy(TANDEM, folder)
    for path in TANDEM.parent.iterdir():
        if not (folder / path.name).exists():
            (folder / path.name).symlink_to(path)
    return folder / TANDEM.name


def dump_of_dev(tandem):
    with Dev(tandem, "--accounts", 1) as dev:
        dev.set_balance(FRIEND, ETHER)
        dev.set_code(PAYEE, "0x5f54")
        dev("anvil_setStorageAt", PAYEE, "0x0", "0x" + "5a" * 32)
        return dev("anvil_dumpState")


def store(name, content):
    (FOLDER / name).write_bytes(lzma.compress(content, preset=PRESET))


def record_the_layouts():
    """Unless an earlier release has the same."""
    current = layouts(ROOT)
    if all(json.loads(lzma.decompress(file.read_bytes())) != current for file in FIXTURES.glob("*/layouts.json.xz")):
        store("layouts.json.xz", json.dumps(current, indent=1).encode())


def record_the_guest():
    """Unless an earlier release has it, and so has its blocks and keys."""
    digest = hashlib.sha256((TANDEM.parent / "tandem-guest.elf").read_bytes()).hexdigest()
    if not any(digest in file.read_text() for file in FIXTURES.glob("*/guest.sha256") if file.parent != FOLDER):
        store("blocks.xz", subprocess.check_output(TANDEM.parent / "tests/compat/record_blocks"))
        (FOLDER / "keys.txt").write_text(run(TANDEM, "prover", "keys").stdout)
        (FOLDER / "guest.sha256").write_text(f"{digest}  tandem-guest.elf\n")


def main():
    build_contracts(TANDEM, FORGE_OUT)
    FOLDER.mkdir(exist_ok=True)
    record_the_layouts()
    record_the_guest()
    with scratch(dir=ROOT, prefix="build-") as folder:  # beside the build, so that it finds the checkout's files
        tandem = without_copyleft(folder)
        store("dev-state.xz", dump_of_dev(tandem).encode())
        with Pair(tandem) as net:
            network(net)


if __name__ == "__main__":
    main()
