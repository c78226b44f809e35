"""The data committee of a local validium, or of a chain with volition."""
import signal

from tests.lib.counted import passed
from tests.lib.exits import delete_nodes, rebuild_anew
from tests.lib.network import MEMBER
from tools.lib.abi import words
from tools.lib.rpc import Client
from tools.lib.waiting import wait_for

MEMBERS = 4
BYTE_PRICE_SLOT, BYTE_PRICE_BITS = 20, 96  # tests/settlement/l1/layout.txt
ATTESTED = "DataAttested(uint64,bytes32,uint64,uint256)"
PUBLISHED = "Recorded(uint64,bytes32,(uint32,bytes32,bytes32,bytes32)[])"
OFF_CHAIN = "OffChainRecorded(uint64,bytes32,uint256,(uint32,bytes32,bytes32,bytes32)[])"


def member_rpc(net, member):
    return Client(f"http://127.0.0.1:{net.base + 2 + member}")


def member_home(net, member):
    return net.dir / f"l1/da{member}"


def member_command(net, member) -> list:
    return ["da", "serve", "--home", member_home(net, member), "--key", member_home(net, member) / "key"]


def start_member(net, member):
    net.replace("services", MEMBER + member, *member_command(net, member)).says("listening")


def stop_members(net, members, how=signal.SIGTERM):
    for member in members:
        net.stop("services", MEMBER + member, how)


def volition(net):
    """The state of off-chain storage; empty before version 3."""
    return net.l2("tandem_status").get("volition", {})


def set_byte_price(net, price: int) -> int:
    """The chain's average of what L1 charges, in 1/256 wei, since local blobs are free. Returns the last one."""
    rest, last = divmod(net.l1.storage(net.chain, BYTE_PRICE_SLOT), 1 << BYTE_PRICE_BITS)
    net.l1.set_storage(net.chain, BYTE_PRICE_SLOT, rest << BYTE_PRICE_BITS | price)
    return last


def attesters(net) -> int:
    """How many members signed for the latest change of off-chain storage that is committed."""
    return words(net.events(OFF_CHAIN).popitem()[1]["data"])[0].bit_count()


def next_commit(net):
    """The number of a batch whose commit was not yet built when this was called."""
    return net.await_commit(net.height() + 1) - 1


def committee_stops(net):
    """Two members stop and come back. `tandem settle` of node 0 must be running."""
    def fallback():
        return "\ntandem_da_fallback 1\n" in net.page("/metrics")[1]
    if not net.events(ATTESTED):
        next_commit(net)
    commit = net.events(ATTESTED).popitem()[1]["transactionHash"]
    gas = int(net.l1("eth_getTransactionReceipt", commit)["gasUsed"], 16)
    assert gas <= 250_000, gas
    stop_members(net, (2, 3))
    published = next_commit(net)
    assert published in net.events(PUBLISHED), "a commit with two of four members"
    wait_for("the metrics show the fallback", fallback)
    wait_for("health shows it", lambda: "the committee is absent" in net.page("/healthz")[1])
    for member in (2, 3):
        start_member(net, member)
    wait_for("the committee signs again", lambda: max(net.events(ATTESTED)) > published)
    wait_for("the metrics show that", lambda: not fallback())
    passed(f"a commit with the committee's signatures took {gas:,} gas; two of four members stopped, batch "
           f"{published} went to L1, and they signed again after catching up")


def rebuild_from_last_member(user, *options):
    """All nodes are deleted, and all members but the first stop."""
    net, proven = user.net, user.net.status()["proven"]
    wait_for("member 0 has every batch", lambda: member_rpc(net, 0)("tandem_dataStatus")["batches"] >= proven)
    delete_nodes(net)
    stop_members(net, range(1, MEMBERS))
    assert "with the validium's committee" in rebuild_anew(user, code=66)
    rebuild_anew(user, "--da.members", f"{member_rpc(net, 1)},{member_rpc(net, 0)}", *options)
    passed(f"the sequencer and three members disappeared; a user rebuilt {proven} batches from the fourth")
