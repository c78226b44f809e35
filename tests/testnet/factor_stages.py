"""Stages on a local validium: the committee stops, a batch is attested, and a user escapes with one member's data.

`net` is a Network of that chain, whose node 0 keeps witnesses (it runs with a prover mode). Call the stages in
the order of this file. Each returns a line that says what it has shown."""
import shutil

from tests.lib.abi import BATCH, ETHER, calldata, topic
from tests.lib.network import ESCAPE_FINALITY_S, FINALITY_S, MEMBER, OVERDUE_S, PATIENCE_S, PROOF_S, SETTLE, UPGRADE_S
from tests.lib.rpc import Client
from tests.lib.waiting import until

MEMBERS = 4
ATTESTED = "DataAttested(uint64,bytes32,uint64,uint256)"
PUBLISHED = "Recorded(uint64,bytes32,(uint32,bytes32,bytes32,bytes32)[])"
FINALIZED = "Finalized(uint64,bytes32,bytes32,bytes32)"


def member_rpc(net, member):
    return Client(f"http://127.0.0.1:{net.base + 2 + member}")


def member_home(net, member):
    return net.dir / f"l1/da{member}"


def slowly(what, condition):
    return until(what, condition, PATIENCE_S, 0.5)


def events(net, signature):
    """By batch number."""
    return {int(log["topics"][1], 16): log for log in net.l1.logs(net.chain, topic(signature))}


def next_commit(net):
    """The number of a batch whose commit was not yet built when this was called."""
    net.await_commit(net.height() + 1)
    return net.status()["committed"] - 1


def stop_members(net, members):
    for member in members:
        net.stop("services", MEMBER + member)
        if member in net.__dict__.setdefault("members", {}):
            net.members.pop(member).stop()


def serve(net, member, *options):
    home = member_home(net, member)
    return net.start("da", "serve", "--home", home, "--key", home / "key", *options)


def start_member(net, member):
    command = serve(net, member)
    net.__dict__.setdefault("members", {})[member] = command
    command.says("listening")
    return command


def govern(net, governor, *operations):
    ids = [governor.run("gov", "schedule", *words)["id"] for words in operations]
    net.warp(UPGRADE_S)
    for operation in ids:
        governor.run("gov", "execute", operation)


def committee_stops(net):
    """Two members stop and come back. `tandem settle` of node 0 must be running."""
    def fallback():
        return "\ntandem_da_fallback 1\n" in net.page("/metrics")[1]
    if not events(net, ATTESTED):
        next_commit(net)
    commit = events(net, ATTESTED).popitem()[1]["transactionHash"]
    gas = int(net.l1("eth_getTransactionReceipt", commit)["gasUsed"], 16)
    assert gas <= 250_000, gas
    stop_members(net, (2, 3))
    published = next_commit(net)
    assert published in events(net, PUBLISHED), "a commit with two of four members"
    slowly("the metrics show the fallback", fallback)
    slowly("health shows it", lambda: "the committee is absent" in net.page("/healthz")[1])
    for member in (2, 3):
        start_member(net, member)
    slowly("the committee signs again", lambda: max(events(net, ATTESTED)) > published)
    slowly("the metrics show that", lambda: not fallback())
    return (f"a commit with the committee's signatures took {gas:,} gas; two of four members stopped, batch "
            f"{published} went to L1, and they signed again after catching up")


def switch_tee_on(net, governor):
    """Before the proof whose batches `attested` finalizes. `governor` is the Account of the timelock's proposer."""
    govern(net, governor, ["tee-platform", "software"], ["tee-measurement", "software"], ["tee-on"])
    assert governor.run("gov", "tee")["on"]


def expect_attested(net, batch):
    sent = net.l1("eth_getTransactionByHash", events(net, FINALIZED)[batch]["transactionHash"])
    assert sent["input"][:10] == calldata(f"finalizeAttested({BATCH}[],(uint64,uint64,bytes32)[][],bytes)"), sent


def attested(net, governor, prove):
    """`prove()` gets all committed batches proven on L1, and neither moves L1's clock nor waits for finality. It is
    called once. Node 0's `tandem settle` is replaced by one that has an attester, and that one is returned as well."""
    port = net.base + 6
    attester = net.start("attest", "--software", "--home", net.home(0), "--tee.listen", f"127.0.0.1:{port}")
    attester.says("listening")
    prove()
    first, proven = (net.status()[name] for name in ("finalized", "proven"))
    assert first < proven, "nothing is left to finalize"
    net.stop("services", SETTLE)
    daemon = net.start("settle", "--home", net.home(0), "--prover.mode", "off", "--tee.attester", f"127.0.0.1:{port}")
    attester.says(f"batch attested.*batch={first}\\b", PATIENCE_S)
    net.warp(FINALITY_S)
    net.await_finality(proven)
    expect_attested(net, first)
    attester.stop()
    net.council_sends(governor, "tee-off")
    assert not governor.run("gov", "tee")["on"]
    return (f"batches {first} to {proven - 1} were finalized with attestations of the software platform; "
            "council and proposer switched the factor off"), daemon


def escape(net, user, amount=ETHER // 10, mock=False, daemon=None, snapshot=False):
    """`user` is an Account with more than `amount` wei in the proven state, and ether on L1. All nodes are deleted.
    `daemon` is what `attested` returned."""
    if daemon is not None:
        daemon.stop()
    proven = net.status()["proven"]
    slowly("member 0 has every batch", lambda: member_rpc(net, 0)("tandem_dataStatus")["batches"] >= proven)
    for node in range(len(net.pids())):
        net.stop("processes", node)
        net.stop("services", SETTLE + node)
        assert not net.is_running("processes", node)
        shutil.rmtree(net.home(node))
    stop_members(net, range(1, MEMBERS))
    shutil.rmtree(user.home, ignore_errors=True)
    rebuild = ["rebuild", "--from-l1", "--home", user.home, "--l1", net.l1, "--contract", net.chain]
    assert "with the validium's committee" in net.run(*rebuild, code=66).text()
    shutil.rmtree(user.home)
    net.run(*rebuild, "--da.members", f"{member_rpc(net, 1)},{member_rpc(net, 0)}",
            *(["--snapshot", member_rpc(net, 0)] if snapshot else []))
    user.run("bridge", "withdraw", f"{amount}wei", "--force", "--no-wait")
    net.warp(OVERDUE_S)
    command = net.start("escape", "--home", user.home, "--sender", user.file, *(["--no-worker"] if mock else []))
    command.says("is proven, and can be finalized", PROOF_S)
    net.warp(ESCAPE_FINALITY_S)
    command.finish()
    node = net.start("start", "--home", user.home, *net.listening(0))
    node.says("node ready")
    before = net.l1.balance(net.bridge)
    claimed = [int(claim["amount"]) for claim in user.run("bridge", "claim")["claims"] if claim["status"] == "claimed"]
    assert amount in claimed and before - net.l1.balance(net.bridge) == sum(claimed), claimed
    assert net.l1.read(net.chain, "currentEra()")[1] == 1, "the era is open"
    node.stop()
    return (f"the sequencer and three members disappeared; a user rebuilt {proven} batches from the fourth, escaped, "
            f"and claimed {sum(claimed) / ETHER:g} ETH")
