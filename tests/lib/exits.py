"""A user, an Account, rebuilds a chain from L1 and leaves it without its operators."""
import contextlib
import shutil

from tests.lib.bridge import claim, collect, force_withdrawal
from tests.lib.commands import Command
from tests.lib.counted import expect
from tests.lib.network import ESCAPE_FINALITY_S, OVERDUE_S, PROOF_S
from tests.lib.settlement import PROVE_GAS
from tools.lib.abi import BATCH, BATCH_FIELDS, ETHER, calldata
from tools.lib.waiting import PATIENCE_S

ESCAPE_PROVEN = "is proven, and can be settled at"


def delete_nodes(net, *nodes):
    """By default all."""
    for node in nodes or range(len(net.pids())):
        net.stop_nodes(node)
        shutil.rmtree(net.home(node))


def rebuild(net, home, *options, code=0) -> Command:
    return net.run("rebuild", "--from-l1", "--home", home, "--l1", net.l1, *net.l1.blob_flags, "--contract", net.chain,
                   *options, code=code)


def rebuild_anew(user, *options, code=0) -> str:
    """In place of the user's home. Returns what the command says."""
    shutil.rmtree(user.home, ignore_errors=True)
    return rebuild(user.net, user.home, *options, code=code).text()


def serve(net, home, *options, node=0) -> Command:
    """Starts a home on the ports of that node."""
    process = net.start("start", "--home", home, *net.listening(node), *options)
    process.says("node ready")
    return process


def start_escape(user, *options) -> Command:
    return user.net.start("escape", "--home", user.home, "--sender", user.file, *options)


def finish_escape(command: Command):
    command.says(ESCAPE_PROVEN, PROOF_S if command.net.proves else PATIENCE_S)
    command.net.warp(ESCAPE_FINALITY_S)
    command.finish().says("to claim")


def escape(user, after_s=OVERDUE_S):
    """From the user's rebuilt home, until the batch is final. Without a proof the guest still runs, unless the
    verifier is a mock already."""
    net, proven = user.net, user.net.status()["proven"]
    net.warp(after_s)
    command = start_escape(user, *([] if net.proves else ["--no-worker"]))
    command.says(f"jobs are proven|{ESCAPE_PROVEN}", PATIENCE_S)
    with contextlib.nullcontext() if net.proves else net.mocked():
        finish_escape(command)
    expect(net.status()["finalized"], proven + 1, "finalized batches")


def leave(user, wei, tokens=0, while_serving=lambda: None) -> list[int]:
    """Forces out ether and units of the test token, escapes, and claims by a node on n0's ports. Returns all amounts
    of ether that were paid."""
    net = user.net
    force_withdrawal(user, f"{wei}wei")
    if tokens:
        force_withdrawal(user, f"{tokens}wei", "--token", net.token)
    escape(user)
    expect(net.l1.read(net.chain, "currentEra()")[1], 1, "the era is closed")
    node = serve(net, user.home)
    held, owned = net.l1.balance(net.bridge), net.l1.balance(user.address)
    if tokens:
        collect(user, f"--token={net.token}", tokens, user.address, net.token)
    paid = claim(user)
    assert wei in paid and held - net.l1.balance(net.bridge) == sum(paid), paid
    assert net.l1.balance(user.address) > owned + sum(paid) - ETHER // 100, "the ether less gas did not arrive"
    while_serving()
    node.stop()
    return paid


def false_escape_batch(user) -> dict:
    """Opens a round, and returns a batch for it that only a verifier can refuse."""
    net = user.net
    user.send(net.l1, net.chain, "escape()")
    number, (opened, limit, *_) = net.status()["proven"], net.l1.read(net.chain, "round()")
    last = dict(zip(BATCH_FIELDS, net.batch(number - 1)))
    return dict.fromkeys(BATCH_FIELDS, 0) | {
        "number": number, "version": last["version"], "epoch": last["epoch"], "firstBlock": last["lastBlock"] + 1,
        "lastBlock": last["lastBlock"] + limit - last["inboxTo"], "firstTime": opened, "lastTime": opened,
        "inboxFrom": last["inboxTo"], "inboxTo": limit, "parent": net.read("chain", "batchHash(uint64)", number - 1),
        "preState": last["postState"], "postState": 0xbad, "lastBlockHash": 0xbad, "messages": 0xbad,
        "inputs": net.l1("web3_sha3", f"0x{b'escape'.hex()}{opened:016x}{limit:016x}"),
        "inboxAcc": net.read("chain", "accumulator(uint64)", limit)}


def settle_false_escape(user):
    """Needs the mock verifier."""
    batch = tuple(false_escape_batch(user).values())
    user.send(user.net.l1, "--gas-limit", PROVE_GAS, user.net.chain,
              calldata(f"settleEscape({BATCH},address)", batch, user.address))
