"""What operators do with `tandem validator`: they join, sign together, and start eras."""
import contextlib
import itertools
import pathlib

from tests.lib.network import SEAL_S
from tests.lib.proofs import NO_PROVER
from tools.lib.abi import ETHER
from tools.lib.ports import listening
from tools.lib.waiting import wait_for

NEWCOMERS = 4, 5  # the nodes of found_era(), which have the ports of n0 and n1
REFILL_S = 10  # of the registry's allowance for new stake


def validator(net, node, *words, code=0) -> str:
    """Returns what the command says."""
    return net.run_at(node, "validator", *words, code=code).text()


def info(net, node):
    return net.run_at(node, "validator", "info", "--json").result()


def mode(net, node):
    """None while it is down."""
    with contextlib.suppress(OSError):
        return net.rpc(node)("tandem_consensus")["mode"]


def signatures(net, nodes, *words, says="") -> list[pathlib.Path]:
    """A file of each node, for --send. The last one's command must say that."""
    files = [net.dir / f"signature-{node}" for node in nodes]
    *_, said = (validator(net, node, *words, "--out", file) for node, file in zip(nodes, files))
    assert says in said, said
    return files


def start_era(net, nodes, says="") -> str:
    """These sign, and the first sends. Returns what that says."""
    return validator(net, nodes[0], "restart", "--send", *signatures(net, nodes, "restart", "--yes", says=says))


def found_era(staker, genesis, stakes):
    """By two new validators, which do not run yet. Nobody admits them: they raise their stakes to these numbers of
    ether in turn, as the allowance lets them, until they outweigh those who are gone."""
    net, peers = staker.net, []
    for place, node in enumerate(NEWCOMERS):
        made = net.run_at(node, "init", "--validator", "--light", "--json", "--genesis", genesis, "--l1", net.l1,
                          *net.l1.blob_flags, "--l1.resubmit_after=5s", "--fault.enabled=true", *net.listening(place),
                          *peers).result()
        peers.append(f"--p2p.peers={made['transport']}@{listening(net.base + 10 * place)['p2p.listen']}")
        staker.send(net.l1, made["l1Account"], "--value", 10 * ETHER)
    for node, stake in zip(itertools.cycle(NEWCOMERS), stakes):
        net.warp(REFILL_S if stake < stakes[-1] else SEAL_S)
        validator(net, node, "join", "--stake", f"{stake}ether", "--sender", staker.file)
    start_era(net, NEWCOMERS)


def run_newcomers(net, *settle_options):
    """The second one commits, and the first can prove."""
    base = net.status()["lastBlock"]
    for node in NEWCOMERS:
        net.set_clock(net.home(node))
        net.restart_node(node, "--prover.mode=cpu")
    net.restart_settle(NEWCOMERS[1], NO_PROVER, *settle_options)
    wait_for("blocks of the new era", lambda: net.head() > base)
